//! `pacemaker-based metadata` and similar commands: cluster options in agent metadata format.

use rota_cib::options::{CLUSTER, FENCE_DEVICE, Kind, Known};

use super::args::Spec;
use super::fail::{Failure, Outcome, USAGE};
use super::{BUILD, VERSION};
use rota_tree::{Element, element};

/// These daemons have commands, and no options.
pub const SPECS: &[Spec] = &[];

/// The options that `pacemaker-based` lists.
const OF_BASED: &[&str] = &["enable-acl", "cluster-ipc-limit"];

/// The options that `pacemaker-controld` lists.
const OF_CONTROLD: &[&str] = &[
    "dc-version",
    "cluster-infrastructure",
    "cluster-name",
    "dc-deadtime",
    "cluster-recheck-interval",
    "load-threshold",
    "node-action-limit",
    "fence-reaction",
    "election-timeout",
    "shutdown-escalation",
    "join-integration-timeout",
    "join-finalization-timeout",
    "transition-delay",
    "stonith-watchdog-timeout",
    "stonith-max-attempts",
];

/// `pacemaker-based`.
pub fn based(words: &[String]) -> Outcome {
    let options = CLUSTER.iter().filter(|known| OF_BASED.contains(&known.name));
    describe("pacemaker-based", "Options of the CIB manager", options, words)
}

/// `pacemaker-controld`.
pub fn controld(words: &[String]) -> Outcome {
    let options = CLUSTER.iter().filter(|known| OF_CONTROLD.contains(&known.name));
    describe("pacemaker-controld", "Options of the controller", options, words)
}

/// `pacemaker-schedulerd`.
pub fn schedulerd(words: &[String]) -> Outcome {
    let is_of_others = |name| OF_BASED.contains(&name) || OF_CONTROLD.contains(&name);
    let options = CLUSTER.iter().filter(|known| !is_of_others(known.name));
    describe("pacemaker-schedulerd", "Options of the scheduler", options, words)
}

/// `pacemaker-fenced`.
pub fn fenced(words: &[String]) -> Outcome {
    describe("pacemaker-fenced", "Parameters of all fence devices", FENCE_DEVICE.iter(), words)
}

fn text(name: &str, text: &str) -> Element {
    Element { text: text.to_owned(), ..element(name, &[("lang", "en")]) }
}

fn describe(
    daemon: &str,
    title: &str,
    options: impl Iterator<Item = &'static Known>,
    words: &[String],
) -> Outcome {
    if words == ["version"] {
        out!("CRM Version: {VERSION} ({BUILD})");
        return Ok(());
    }
    if words != ["metadata"] {
        let words = format!("{daemon}: give 'metadata'; the cluster is started by 'rota cluster'");
        return Err(Failure::new(USAGE, words));
    }
    let mut root = element("resource-agent", &[("name", daemon), ("version", VERSION)]);
    let mut parameters = element("parameters", &[]);
    parameters.children = options.map(parameter).collect();
    root.children = vec![
        Element { text: "1.1".to_owned(), ..element("version", &[]) },
        text("longdesc", title),
        text("shortdesc", title),
        parameters,
    ];
    out!("<?xml version=\"1.0\"?>\n{}", root.text().trim_end());
    Ok(())
}

fn parameter(known: &Known) -> Element {
    let (kind, choices): (_, &[&str]) = match known.kind {
        Kind::Truth => ("boolean", &[]),
        Kind::Integer | Kind::Score => ("integer", &[]),
        Kind::Duration => ("time", &[]),
        Kind::Percentage => ("percentage", &[]),
        Kind::Choice(words) => ("select", words),
        Kind::Text => ("string", &[]),
    };
    let mut content = element("content", &[("type", kind), ("default", known.default)]);
    content.children = choices.iter().map(|word| element("option", &[("value", word)])).collect();
    let mut parameter = element("parameter", &[("name", known.name)]);
    parameter.children =
        vec![text("longdesc", known.meaning), text("shortdesc", known.meaning), content];
    parameter
}
