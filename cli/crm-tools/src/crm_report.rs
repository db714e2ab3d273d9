//! `crm_report`: `rota cluster report` under Pacemaker's name.

use std::path::Path;

use rota_client::host;
use rota_client::report;

use super::args::{Args, FlagSpec, OptionValue::Flag, OptionValue::Value};
use super::failure::{EXIT_UNWRITABLE, EXIT_USAGE, Failure, ToolResult};

/// The tool's options.
pub const OPTION_SPECS: &[FlagSpec] = &[
    ("from", "f", &["from"], Value),
    ("to", "t", &["to"], Value),
    ("dest", "", &["dest"], Value),
    ("nodes", "n", &["nodes"], Value),
    // `--single-node` has no effect, because a report always covers only this host.
    ("single", "S", &["single-node"], Flag),
    ("version", "v", &[], Flag),
    ("features", "", &["features"], Flag),
];

const TOOL_NAME: &str = "crm_report";

/// Runs the tool.
pub fn run(argv: &[String]) -> ToolResult {
    let args = Args::parse(TOOL_NAME, argv, OPTION_SPECS)?;
    let usage = |problem: &str| Err(Failure::new(EXIT_USAGE, format!("{TOOL_NAME}: {problem}")));
    if args.has("features") {
        return super::pacemakerd::run(&["--features".to_owned()]);
    }
    if args.has("nodes") {
        return usage("a report covers one host; omit --nodes, or use 'rota cluster report'");
    }
    let archive = match (args.value("dest"), args.positionals.as_slice()) {
        (Some(target), []) => report::archive_name(target),
        (None, [target]) => report::archive_name(target),
        (None, []) => report::archive_name(&format!("rota-{}", rota_client::host::clock::now().0)),
        _ => return usage("name one destination"),
    };
    if Path::new(&archive).exists() {
        let argv = format!("{TOOL_NAME}: {archive} already exists; name another destination");
        return Err(Failure::new(EXIT_UNWRITABLE, argv));
    }
    let period = report::Period::parse(args.value("from"), args.value("to"))?;
    Ok(report::Report::collect(&host::config_directory(None), period)?.write_archive(&archive)?)
}
