//! `pacemakerd`: the emulated Pacemaker version and the daemon's status.

use super::args::{Args, Spec, Takes::Nothing};
use super::fail::{Failure, Outcome, USAGE};
use super::source::Source;
use super::{BUILD, FEATURE_SET, VERSION};

/// The tool's options. `--status` is Rota's addition, and has no `-S`, which means shutdown in Pacemaker.
pub const SPECS: &[Spec] = &[
    ("features", "F", &["features"], Nothing),
    ("shutdown", "S", &["shutdown"], Nothing),
    ("status", "", &["status"], Nothing),
];

/// Runs the tool.
pub fn run(words: &[String]) -> Outcome {
    let args = Args::parse("pacemakerd", words, SPECS)?;
    if args.has("shutdown") {
        let words = "pacemakerd: nothing was stopped; 'rota cluster stop' moves resources away and \
                     ends the daemon";
        return Err(Failure::new(USAGE, words));
    }
    if args.has("features") {
        out!("Pacemaker {VERSION} (Build: {BUILD})");
        out!(" Supporting v{FEATURE_SET}: remote systemd");
        return Ok(());
    }
    if args.has("status") {
        Source::cluster()?;
        out!("Status of pacemakerd: 'Pacemaker is running'");
        return Ok(());
    }
    Err(Failure::new(USAGE, "pacemakerd: start the cluster with 'rota cluster start'"))
}
