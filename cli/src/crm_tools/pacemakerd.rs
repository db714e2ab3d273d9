//! `pacemakerd`: the emulated Pacemaker version and the daemon's status.

use super::args::{Args, FlagSpec, OptionValue::Flag};
use super::cib_source::CibSource;
use super::failure::{EXIT_USAGE, Failure, ToolResult};
use super::{FEATURE_SET, PACEMAKER_BUILD, PACEMAKER_VERSION};

/// The tool's options. `--status` is Rota's addition, and has no `-S`, which means shutdown in Pacemaker.
pub const OPTION_SPECS: &[FlagSpec] = &[
    ("features", "F", &["features"], Flag),
    ("shutdown", "S", &["shutdown"], Flag),
    ("status", "", &["status"], Flag),
];

/// Runs the tool.
pub fn run(argv: &[String]) -> ToolResult {
    let args = Args::parse("pacemakerd", argv, OPTION_SPECS)?;
    if args.has("shutdown") {
        let argv = "pacemakerd: nothing was stopped; 'rota cluster stop' moves resources away and \
                     ends the daemon";
        return Err(Failure::new(EXIT_USAGE, argv));
    }
    if args.has("features") {
        out!("Pacemaker {PACEMAKER_VERSION} (Build: {PACEMAKER_BUILD})");
        out!(" Supporting v{FEATURE_SET}: remote systemd");
        return Ok(());
    }
    if args.has("status") {
        CibSource::connect()?;
        out!("Status of pacemakerd: 'Pacemaker is running'");
        return Ok(());
    }
    Err(Failure::new(EXIT_USAGE, "pacemakerd: start the cluster with 'rota cluster start'"))
}
