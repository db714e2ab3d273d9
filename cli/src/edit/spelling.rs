//! Node names on the command line match without regard to case.

use rota_ids::NodeName;

use super::find;
use super::node::node_names;
use super::work::Work;
use crate::args::Syntax;

/// The positional arguments, with each one that the usage declares as a node spelled as the cluster does.
pub(super) fn with_known_nodes(work: &Work<'_>, syntax: &Syntax, given: &[&str]) -> Vec<String> {
    let mut words: Vec<String> = given.iter().map(|word| (*word).to_owned()).collect();
    if !syntax.takes.contains("NODE") {
        return words;
    }
    let nodes = node_names(work);
    let known = |name| NodeName::resolve(name, nodes.iter().map(String::as_str));
    for (at, word) in given.iter().enumerate() {
        let expected = syntax.next(&given[..at]);
        let may_be =
            |wanted: &str| expected.iter().any(|one| one.trim_start_matches('[') == wanted);
        let spelled = match word.split_once('=') {
            Some(("node", name)) if may_be("node=NODE") => {
                known(name).map(|name| format!("node={name}"))
            }
            Some((name, score)) if may_be("NODE[=SCORE]") => {
                known(name).map(|name| format!("{name}={score}"))
            }
            // Where either is allowed, an exact resource id takes precedence.
            None if may_be("RESOURCE") && find::exists(&work.config, word) => None,
            None if may_be("NODE") || may_be("NODE[=SCORE]") => known(word).map(str::to_owned),
            _ => None,
        };
        if let Some(spelled) = spelled {
            words[at] = spelled;
        }
    }
    words
}
