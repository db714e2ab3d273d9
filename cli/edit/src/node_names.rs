//! Node names on the command line match without regard to case.

use rota_types::NodeName;

use super::find;
use super::node::node_names;
use super::session::EditSession;
use crate::args::Syntax;

/// The positional arguments, with node names converted to the cluster's spelling.
pub(super) fn canonicalize_node_args(
    session: &EditSession<'_>,
    syntax: &Syntax,
    args: &[&str],
) -> Vec<String> {
    let mut canonical: Vec<String> = args.iter().map(|word| (*word).to_owned()).collect();
    if !syntax.takes.contains("NODE") {
        return canonical;
    }
    let nodes = node_names(session);
    let resolve = |name| NodeName::resolve(name, nodes.iter().map(String::as_str));
    for (at, word) in args.iter().enumerate() {
        // Matching the usage is slow, and only a word that may name a node needs it.
        if word.split('=').all(|part| resolve(part).is_none()) {
            continue;
        }
        let expected = syntax.next_tokens(&args[..at]);
        let may_be = |placeholder: &str| {
            expected.iter().any(|one| one.trim_start_matches('[') == placeholder)
        };
        let spelled = match word.split_once('=') {
            Some(("node", name)) if may_be("node=NODE") => {
                resolve(name).map(|name| format!("node={name}"))
            }
            Some((name, score)) if may_be("NODE[=SCORE]") => {
                resolve(name).map(|name| format!("{name}={score}"))
            }
            // Where a resource or a node is allowed, an exact resource id takes precedence.
            None if may_be("RESOURCE") && find::resource_exists(&session.config, word) => None,
            None if may_be("NODE") || may_be("NODE[=SCORE]") => resolve(word).map(str::to_owned),
            _ => None,
        };
        if let Some(spelled) = spelled {
            canonical[at] = spelled;
        }
    }
    canonical
}
