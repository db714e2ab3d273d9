//! `pacemakerd`: the emulated Pacemaker version and the daemon's status.

use rota_cib::dom::{Element, element};
use rota_client::out;

use super::args::{
    Args, FlagSpec, OptionValue::Flag, OptionValue::Unsupported, OptionValue::Value,
};
use super::cib_source::CibSource;
use super::failure::{EXIT_USAGE, Failure, ToolResult};
use super::xml_output::{push_element, text_element};
use super::{FEATURE_SET, PACEMAKER_BUILD, PACEMAKER_VERSION};

/// The tool's options. `--status` is Rota's addition, and has no `-S`, which means shutdown in Pacemaker.
pub const OPTION_SPECS: &[FlagSpec] = &[
    ("features", "F", &["features"], Flag),
    ("shutdown", "S", &["shutdown"], Flag),
    ("status", "", &["status"], Flag),
    ("output-as", "", &["output-as"], Value),
    ("output-to", "", &["output-to"], Value),
    ("foreground", "f", &["foreground"], Unsupported(START_ADVICE)),
    ("pid-file", "p", &["pid-file"], Unsupported(START_ADVICE)),
    ("standby", "s", &["standby"], Unsupported(START_ADVICE)),
];

const START_ADVICE: &str = "start the cluster with 'rota cluster start'";

const FEATURES: [&str; 2] = ["remote", "systemd"];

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
        out!(" Supporting v{FEATURE_SET}: {}", FEATURES.join(" "));
        let children = FEATURES.map(|name| text_element("feature", name)).to_vec();
        let features = Element { children, ..element("features", &[]) };
        let versions = [
            ("version", PACEMAKER_VERSION),
            ("build", PACEMAKER_BUILD),
            ("feature_set", FEATURE_SET),
        ];
        push_element(Element { children: vec![features], ..element("pacemakerd", &versions) });
        return Ok(());
    }
    if args.has("status") {
        CibSource::connect()?;
        out!("Status of pacemakerd: 'Pacemaker is running'");
        return Ok(());
    }
    Err(Failure::new(EXIT_USAGE, format!("pacemakerd: {START_ADVICE}")))
}
