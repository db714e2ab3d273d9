//! `crm_verify`: whether a configuration is valid.

use rota_cib::validate::{Problem, Severity, duplicate_findings, validate};
use rota_cib::value::lenient_score;
use rota_client::host::clock::{now, zone};
use rota_client::host::files::write_private;
use rota_client::host::input;
use rota_edit::document::schema;
use rota_edit::no_fencing_warning;

use super::args::{Args, FlagSpec, OptionValue::Flag, OptionValue::Value};
use super::cib_source::{CibSource, parse_cib};
use super::failure::{EXIT_BAD_CONFIG, EXIT_ERROR, EXIT_USAGE, Failure, ToolResult};
use super::xml_output;

/// The tool's options.
pub const OPTION_SPECS: &[FlagSpec] = &[
    ("live", "L", &["live-check"], Flag),
    ("xml-file", "x", &["xml-file"], Value),
    ("xml-pipe", "p", &["xml-pipe"], Flag),
    ("xml-text", "X", &["xml-text"], Value),
    ("save", "S", &["save-xml"], Value),
    ("quiet", "Qq", &["quiet"], Flag),
    ("output-as", "", &["output-as"], Value),
    ("output-to", "", &["output-to"], Value),
    ("text-fancy", "", &["text-fancy"], Flag),
];

/// Whether the problem is an invalid value that the cluster ignores. A value with a numeric prefix is still used.
fn is_ignored_value(problem: &Problem) -> bool {
    matches!(problem, Problem::BadValue { value, .. } if lenient_score(value).is_none())
}

const EXIT_NOT_A_CIB: u8 = 76;

/// Runs the tool.
pub fn run(argv: &[String]) -> ToolResult {
    let args = Args::parse("crm_verify", argv, OPTION_SPECS)?;
    let text = if let Some(path) = args.value("xml-file") {
        input::read_xml(path).map_err(|error| {
            let reason = if error.kind() == std::io::ErrorKind::NotFound {
                String::new()
            } else {
                format!(": {error}")
            };
            Failure::new(
                EXIT_ERROR,
                format!("crm_verify: Couldn't parse input file: {path}{reason}"),
            )
        })?
    } else if let Some(text) = args.value("xml-text") {
        text.to_owned()
    } else if args.has("xml-pipe") {
        input::read_xml("-").map_err(|error| {
            Failure::new(EXIT_ERROR, format!("crm_verify: could not read standard input: {error}"))
        })?
    } else if args.has("live") {
        CibSource::open()?.cib_xml()?
    } else {
        let argv = "crm_verify: No configuration source specified. Use --help for usage \
                     information.";
        return Err(Failure::new(EXIT_USAGE, argv));
    };
    if let Some(path) = args.value("save") {
        write_private(path, text.as_bytes())
            .map_err(|error| Failure::new(73, format!("crm_verify: {path}: {error}")))?;
    }
    let root = rota_cib::dom::Element::from_xml(&text).unwrap_or_default();
    let cib = parse_cib(&text).map_err(|failure| {
        Failure::new(
            if root.name == "cib" { EXIT_BAD_CONFIG } else { EXIT_NOT_A_CIB },
            failure.message,
        )
    })?;
    let violations = schema::violations(&root);
    violations.iter().for_each(|violation| eprintln!("error: {violation}"));
    let mut errors = violations.len();
    let fatal = duplicate_findings(&cib.config);
    for finding in validate(&cib.config) {
        let is_error = finding.severity == Severity::Error
            || is_ignored_value(&finding.problem)
            || fatal.contains(&finding);
        errors += usize::from(is_error);
        if args.has("verbose") {
            eprintln!("{}: {finding}", if is_error { "error" } else { "warning" });
        }
    }
    if let Some(warning) = no_fencing_warning(&cib, now(), zone()).filter(|_| !args.has("quiet")) {
        eprintln!("warning: {warning}");
    }
    let xml = args.wants_xml().then(|| xml_output::new_envelope("crm_verify", argv));
    if errors == 0 {
        return xml.map_or(Ok(()), |envelope| xml_output::print_envelope(envelope, 0, ""));
    }
    let hint = if args.has("verbose") {
        ""
    } else {
        "\ncrm_verify: Errors found during check: config not valid\n-V may provide more details"
    };
    if let Some(envelope) = xml {
        eprintln!("{}", hint.trim_start());
        return xml_output::print_envelope(envelope, EXIT_BAD_CONFIG, "");
    }
    Err(Failure::new(EXIT_BAD_CONFIG, hint.trim_start()))
}
