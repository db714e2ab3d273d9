//! `crm_verify`: whether a configuration is valid.

use rota_cib::validate::{Problem, Severity, spoiling, validate};
use rota_cib::value::lenient_score;

use super::args::{Args, Spec, Takes::Nothing, Takes::Value};
use super::fail::{CONFIG, ERROR, Failure, Outcome, USAGE};
use super::result;
use super::source::{Source, read};
use crate::document::schema;
use crate::edit::unfenced;
use crate::host::clock::now;
use crate::host::files::write_private;
use crate::host::input;

/// The tool's options.
pub const SPECS: &[Spec] = &[
    ("live", "L", &["live-check"], Nothing),
    ("xml-file", "x", &["xml-file"], Value),
    ("xml-pipe", "p", &["xml-pipe"], Nothing),
    ("xml-text", "X", &["xml-text"], Value),
    ("save", "S", &["save-xml"], Value),
    ("quiet", "Qq", &["quiet"], Nothing),
    ("output-as", "", &["output-as"], Value),
    ("output-to", "", &["output-to"], Value),
    ("text-fancy", "", &["text-fancy"], Nothing),
];

/// Whether an invalid value is ignored entirely. One with a numeric prefix is still used.
fn means_nothing(problem: &Problem) -> bool {
    matches!(problem, Problem::BadValue { value, .. } if lenient_score(value).is_none())
}

const NOT_A_CIB: u8 = 76;

/// Runs the tool.
pub fn run(words: &[String]) -> Outcome {
    let args = Args::parse("crm_verify", words, SPECS)?;
    let text = if let Some(path) = args.value("xml-file") {
        input::xml(path).map_err(|error| {
            let why = if error.kind() == std::io::ErrorKind::NotFound {
                String::new()
            } else {
                format!(": {error}")
            };
            Failure::new(ERROR, format!("crm_verify: Couldn't parse input file: {path}{why}"))
        })?
    } else if let Some(text) = args.value("xml-text") {
        text.to_owned()
    } else if args.has("xml-pipe") {
        input::xml("-").map_err(|error| {
            Failure::new(ERROR, format!("crm_verify: could not read standard input: {error}"))
        })?
    } else if args.has("live") {
        Source::open()?.text()?
    } else {
        let words = "crm_verify: No configuration source specified. Use --help for usage \
                     information.";
        return Err(Failure::new(USAGE, words));
    };
    if let Some(path) = args.value("save") {
        write_private(path, text.as_bytes())
            .map_err(|error| Failure::new(73, format!("crm_verify: {path}: {error}")))?;
    }
    let root = rota_tree::Element::from_xml(&text).unwrap_or_default();
    let cib = read(&text).map_err(|failure| {
        Failure::new(if root.name == "cib" { CONFIG } else { NOT_A_CIB }, failure.words)
    })?;
    let violations = schema::violations(&root);
    violations.iter().for_each(|violation| eprintln!("error: {violation}"));
    let mut errors = violations.len();
    let spoiling = spoiling(&cib.config);
    for finding in validate(&cib.config) {
        let is_error = finding.severity == Severity::Error
            || means_nothing(&finding.problem)
            || spoiling.contains(&finding);
        errors += usize::from(is_error);
        if args.has("verbose") {
            eprintln!("{}: {finding}", if is_error { "error" } else { "warning" });
        }
    }
    if let Some(warning) = unfenced(&cib, now()).filter(|_| !args.has("quiet")) {
        eprintln!("warning: {warning}");
    }
    let xml = args.wants_xml().then(|| result::begin("crm_verify", words));
    if errors == 0 {
        return xml.map_or(Ok(()), |answer| result::end(answer, 0, ""));
    }
    let hint = if args.has("verbose") {
        ""
    } else {
        "\ncrm_verify: Errors found during check: config not valid\n-V may provide more details"
    };
    if let Some(answer) = xml {
        eprintln!("{}", hint.trim_start());
        return result::end(answer, CONFIG, "");
    }
    Err(Failure::new(CONFIG, hint.trim_start()))
}
