//! `crm_report`: `rota cluster report` under Pacemaker's name.

use std::path::Path;

use super::args::{Args, Spec, Takes::Nothing, Takes::Value};
use super::fail::{Failure, Outcome, UNWRITABLE, USAGE};
use crate::host;
use crate::report;

/// The tool's options.
pub const SPECS: &[Spec] = &[
    ("from", "f", &["from"], Value),
    ("to", "t", &["to"], Value),
    ("dest", "", &["dest"], Value),
    ("nodes", "n", &["nodes"], Value),
    // A report always covers only this host.
    ("single", "S", &["single-node"], Nothing),
];

const TOOL: &str = "crm_report";

/// Runs the tool.
pub fn run(words: &[String]) -> Outcome {
    let args = Args::parse(TOOL, words, SPECS)?;
    let usage = |what: &str| Err(Failure::new(USAGE, format!("{TOOL}: {what}")));
    if args.has("nodes") {
        return usage("a report covers one host; omit --nodes, and run it on each");
    }
    let archive = match (args.value("dest"), args.words.as_slice()) {
        (Some(target), []) => report::archive(target),
        (None, [target]) => report::archive(target),
        (None, []) => report::archive(&format!("rota-{}", crate::host::clock::now().0)),
        _ => return usage("name one destination"),
    };
    if Path::new(&archive).exists() {
        let words = format!("{TOOL}: {archive} already exists; name another destination");
        return Err(Failure::new(UNWRITABLE, words));
    }
    Ok(report::write(&archive, &host::directory(None), args.value("from"), args.value("to"))?)
}
