//! `rota cluster cib`, `cluster cib-push` and `rota cib query`, `replace`: the configuration as XML.

mod scope;

use std::io::Write;

use rota_cib::change::{Author, Change, ReplaceConfig};
use rota_cib::node::{Node, NodeKind};
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::{Cib, Config, xml};

use crate::args::Command;
use crate::args::Words;
use crate::client::{Client, Histories};
use crate::commands::cib::scope::Scope;
use crate::document::{limits, schema};
use crate::edit::{VEIL, objection_for_lost_nodes, pointless};
use crate::error::Error;
use crate::host::files::write_private;
use crate::host::input;
use crate::transaction::merge::merge;
use rota_tree::Element;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::new(
        "cluster cib",
        "[FILE] [scope=SCOPE | --config]",
        "Export the CIB as XML\n\nSCOPE is a section, such as resources, constraints or nodes.",
        query,
    ),
    Command::new(
        "cluster cib-push",
        "FILE [diff-against=FILE | scope=SCOPE | --config] [--force] [--wait[=TIME]]",
        "Replace the configuration with that of a file\n\nWith diff-against=, only the \
         differences between the two files are applied.",
        replace,
    ),
    Command::new("cib query", "[FILE]", "Print the CIB, or write it to a file", query),
    Command::new(
        "cib replace|push",
        "FILE [diff-against=FILE] [--force] [--wait[=TIME]]",
        "Replace the configuration with that of a file ('-' for standard input)",
        replace,
    ),
];

/// The maximum number of attempts when other clients change the configuration concurrently.
const ATTEMPTS: usize = 20;

/// Prints the CIB or a part of it, or writes it to a file that only its owner reads: it holds the
/// passwords of fence devices.
///
/// # Errors
/// When the daemon or the file refuses.
pub fn query(words: &Words<'_>) -> Result<(), Error> {
    let (path, scope) = match words.words() {
        [] => (None, None),
        [scope] if scope.starts_with("scope=") => (None, Some(*scope)),
        [path] => (Some(*path), None),
        [path, scope] => (Some(*path), Some(*scope)),
        _ => return Err(Error::Usage("rota cluster cib [FILE] [scope=SCOPE | --config]".into())),
    };
    let scope = Scope::asked(scope, words.has("--config"))?;
    let mut client = Client::connect()?;
    let text = match scope {
        None => client.cib_xml()?,
        Some(scope) => scope.write(&client.cib()?)?.into_bytes(),
    };
    if holds_veils(&text) {
        eprintln!(
            "fence device passwords are redacted in this export; run as root to include them"
        );
    }
    match path {
        Some(path) => write_private(path, &text).map_err(|e| Error::File(format!("{path}: {e}"))),
        None => match std::io::stdout().write_all(&text) {
            // A reader that has gone away is no error.
            Err(error) if error.kind() != std::io::ErrorKind::BrokenPipe => {
                Err(Error::File(error.to_string()))
            }
            Ok(()) | Err(_) => Ok(()),
        },
    }
}

/// Whether a CIB has redacted passwords, and so cannot be used to recreate the cluster.
pub fn holds_veils(text: &[u8]) -> bool {
    let veil = format!("value=\"{VEIL}\"");
    text.windows(veil.len()).any(|part| part == veil.as_bytes())
}

/// Replaces the configuration with that of a file. The status section is ignored, because probes determine it.
///
/// # Errors
/// When the file is not a CIB, the cluster refuses it, or the configuration has changed since the export.
pub fn replace(words: &Words<'_>) -> Result<(), Error> {
    let usage =
        || Error::Usage("rota cluster cib-push FILE [diff-against=FILE | scope=SCOPE]".into());
    let (path, option) = match words.words() {
        [path] => (*path, None),
        [path, option] => (*path, Some(*option)),
        _ => return Err(usage()),
    };
    let text = read(path)?;
    let mut client = Client::connect()?;
    match option.and_then(|option| option.split_once('=')) {
        Some(("diff-against", original)) => {
            let (original, mine) = (parse(original, &read(original)?)?, parse(path, &text)?);
            push(&mut client, words, |now| Ok((merge(&original.config, &mine.config, now)?, now)))?;
        }
        None if option.is_none() && !words.has("--config") => {
            let mine = parse(path, &text)?;
            push(&mut client, words, |now| whole(path, &mine, now, words.has("--force")))?;
        }
        Some(("scope", _)) | None => {
            let scope = Scope::asked(option, words.has("--config"))?.ok_or_else(usage)?;
            push(&mut client, words, |now| {
                let part = scope.read(path, &text, now)?;
                if !words.has("--force") && part.as_of != Some(as_of(now)) {
                    let advice = "export the section again and repeat your change";
                    return Err(stale(path, part.as_of.as_deref(), now, advice));
                }
                Ok((part.config, now))
            })?;
        }
        Some(_) => return Err(usage()),
    }
    crate::transaction::wait_if_asked(&mut client, words)
}

/// An XML file's content as UTF-8. `-` is standard input.
pub fn read(path: &str) -> Result<Vec<u8>, Error> {
    input::xml(path).map(String::into_bytes).map_err(|error| Error::unreadable(path, &error))
}

/// Parses a CIB file.
///
/// # Errors
/// When it is invalid or has no configuration section.
pub fn parse(path: &str, text: &[u8]) -> Result<Cib, Error> {
    let cib = xml::read(text).map_err(|error| Error::document(path, &error))?;
    let root = Element::from_xml(&String::from_utf8_lossy(text));
    let has_any = |root: Element| root.children.iter().any(|part| part.name == "configuration");
    if !root.is_ok_and(has_any) {
        return Err(Error::Document(format!(
            "file {path} contains no configuration section, so applying it would erase the \
             cluster's configuration. Nothing was changed; 'rota cluster cib FILE' exports a \
             complete CIB"
        )));
    }
    Ok(cib)
}

/// Commits the configuration that `work_out` derives from the current one. Retries after a concurrent change.
///
/// # Errors
/// When `work_out` or the cluster refuses.
pub fn push(
    client: &mut Client,
    words: &Words<'_>,
    work_out: impl for<'c> Fn(&'c Cib) -> Result<(Config, &'c Cib), Error>,
) -> Result<(), Error> {
    client.set_write_timeout(words.wait()?);
    // The document may have been read at a node that is ahead of this one.
    client.catch_up()?;
    for attempt in 1..=ATTEMPTS {
        let (now, _) = client.cib_and_name(Histories::LeftOut)?;
        let (config, base) = work_out(&now)?;
        keeps_something(&config, &now.config, words.has("--force"))?;
        keeps_fencing(&now, &config, words.has("--force"))?;
        limits::check(&now.config, &config)?;
        if !words.has("--force") {
            schema::check(&now.config, &config)?;
        }
        let left_out = strangers(&config, &now.config);
        let warnings = pointless::new_in(&config, &now.config);
        let asked = ReplaceConfig {
            base: Some(base.header.version),
            config: Box::new(config),
            force: words.has("--force"),
            author: Author { client: "rota".into(), ..Author::default() },
            ..ReplaceConfig::default()
        };
        match client.change(&Change::ReplaceConfig(asked)) {
            Err(Error::Stale(_)) if attempt < ATTEMPTS => {}
            done => {
                done?;
                warnings.iter().for_each(|warning| eprintln!("{warning}"));
                if let Some(names) = left_out {
                    eprintln!(
                        "the configuration was applied, but these nodes are not in this cluster: {names}. Their \
                         attributes and utilization were skipped. To set those too, join the nodes and push the \
                         file again (with --force, because the file is then older than the cluster's \
                         configuration)"
                    );
                }
                return Ok(());
            }
        }
    }
    Err(Error::Refused("the change was not applied, because other clients keep changing the configuration; try again".to_owned()))
}

/// The nodes that have attributes or utilization in `wanted` but are not in this cluster.
fn strangers(wanted: &Config, now: &Config) -> Option<String> {
    let says_something = |node: &&Node| !node.attributes.is_empty() || !node.utilization.is_empty();
    let is_known = |node: &&Node| now.nodes.iter().any(|known| known.uname == node.uname);
    let full = wanted.nodes.iter().filter(|node| node.kind != Some(NodeKind::Remote));
    let names: Vec<&str> = full
        .filter(|node| !is_known(node))
        .filter(says_something)
        .map(|node| node.uname.as_str())
        .collect();
    (!names.is_empty()).then(|| names.join(", "))
}

/// Checks that a new configuration does not cancel the fencing of lost nodes as a side effect.
///
/// # Errors
/// When it does, unless `force` is set.
pub fn keeps_fencing(now: &Cib, wanted: &Config, force: bool) -> Result<(), Error> {
    match objection_for_lost_nodes(now, wanted, crate::host::clock::now()) {
        Some(why) if !force => Err(Error::Doubted(format!("{why}. To do it anyway, use --force"))),
        _ => Ok(()),
    }
}

/// Refuses to delete all resources without `--force`, so that a truncated or empty file stops nothing.
fn keeps_something(wanted: &Config, now: &Config, force: bool) -> Result<(), Error> {
    if !wanted.resources.is_empty() || now.resources.is_empty() {
        return Ok(());
    }
    let ids: Vec<&str> = now.resources.iter().map(|resource| resource.id().as_str()).collect();
    let ids = ids.join(", ");
    if !force {
        return Err(Error::Doubted(format!(
            "the new configuration defines no resources, so no resource would be left: {ids} \
             would be stopped and deleted. Nothing was changed; if that is intended, use --force"
        )));
    }
    eprintln!("deleting all resources: {ids}");
    Ok(())
}

/// Identifies the configuration that a document was exported from. `rota -f FILE …` does not change this value.
pub fn as_of(cib: &Cib) -> String {
    let version = cib.header.version;
    let written = cib.header.other.iter().find(|(name, _)| name == "cib-last-written");
    let written = written.map(|(_, date)| format!(", written {date}")).unwrap_or_default();
    format!("{}.{}{written}", version.admin_epoch, version.epoch)
}

/// Accepts a whole document unless it is based on an outdated configuration.
fn whole<'c>(
    path: &str,
    mine: &Cib,
    now: &'c Cib,
    force: bool,
) -> Result<(Config, &'c Cib), Error> {
    let is_same = mine.config == now.config;
    if force || is_same || as_of(mine) == as_of(now) || has_nothing_to_lose(&now.config) {
        return Ok((mine.config.clone(), now));
    }
    let advice = format!(
        "to push only what you changed, name the file as it was before you edited it: rota cluster \
         cib-push {path} diff-against=ORIGINAL"
    );
    Err(stale(path, Some(&as_of(mine)), now, &advice))
}

/// Whether the configuration is still that of a new cluster, which any document may replace.
pub fn has_nothing_to_lose(config: &Config) -> bool {
    let begins_so = |sets: &[NvSet]| sets.iter().flat_map(|set| &set.pairs).all(is_of_founding);
    let is_bare = |node: &Node| {
        // A witness starts with one attribute: standby.
        let said: usize = node.attributes.iter().map(|set| set.pairs.len()).sum();
        node.utilization.is_empty() && said <= usize::from(node.is_witness())
    };
    let known = Config {
        properties: config.properties.clone(),
        nodes: config.nodes.clone(),
        rsc_defaults: config.rsc_defaults.clone(),
        ..Config::default()
    };
    *config == known
        && begins_so(&config.properties)
        && begins_so(&config.rsc_defaults)
        && config.nodes.iter().all(is_bare)
}

/// Whether this value is set when a cluster is created.
fn is_of_founding(pair: &NvPair) -> bool {
    match pair.name.as_deref() {
        Some("cluster-infrastructure" | "cluster-name" | "have-watchdog") => true,
        Some("resource-stickiness") => pair.value.as_deref() == Some("1"),
        _ => false,
    }
}

fn stale(path: &str, held: Option<&str>, now: &Cib, advice: &str) -> Error {
    let held =
        held.map_or_else(|| "an unknown version".to_owned(), |held| format!("version {held}"));
    Error::Stale(format!(
        "file {path} is out of date: it is based on {held} of the configuration, but the cluster has version {}: \
         newer changes would be lost. Nothing was changed; {advice}. To replace everything anyway, use --force",
        as_of(now)
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn redacted_passwords_are_detected() {
        let device =
            |password: &str| format!("<nvpair id=\"p\" name=\"passwd\" value=\"{password}\"/>");
        assert!(holds_veils(device(VEIL).as_bytes()));
        assert!(!holds_veils(device("a***b").as_bytes()));
    }

    /// A backup must be accepted by a cluster that was recreated after the loss of all hosts.
    #[test]
    fn initial_configuration_may_be_replaced() {
        let set = |pairs: &[(&str, &str)]| {
            let pair = |(name, value): &(&str, &str)| NvPair {
                name: Some((*name).into()),
                value: Some((*value).into()),
                ..NvPair::default()
            };
            vec![NvSet { pairs: pairs.iter().map(pair).collect(), ..NvSet::default() }]
        };
        let mut witness = set(&[("standby", "on")]);
        witness[0].id = Some("witness-3".into());
        let founded = Config {
            properties: set(&[("cluster-name", "shop"), ("have-watchdog", "false")]),
            rsc_defaults: set(&[("resource-stickiness", "1")]),
            nodes: vec![Node::default(), Node { attributes: witness, ..Node::default() }],
            ..Config::default()
        };
        assert!(has_nothing_to_lose(&founded));
        let of_people = [
            Config { properties: set(&[("batch-limit", "7")]), ..founded.clone() },
            Config { rsc_defaults: set(&[("resource-stickiness", "100")]), ..founded.clone() },
            Config { op_defaults: set(&[("timeout", "60s")]), ..founded.clone() },
            Config {
                nodes: vec![Node { attributes: set(&[("rack", "a")]), ..Node::default() }],
                ..founded
            },
        ];
        assert!(of_people.iter().all(|config| !has_nothing_to_lose(config)));
    }
}
