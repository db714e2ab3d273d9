//! `crm_verify`: whether a configuration is valid.

use std::io::Read;

use rota_cib::validate::{Problem, Severity, spoiling, validate};
use rota_cib::value::lenient_score;

use super::args::{Args, Spec, Takes::Nothing, Takes::Value};
use super::fail::{CONFIG, ERROR, Failure, Outcome, USAGE};
use super::result;
use super::source::{Source, read};
use crate::edit::unfenced;
use crate::host::clock::now;
use crate::host::files::write_private;

/// Its options.
pub const SPECS: &[Spec] = &[
    ("live", "L", &["live-check"], Nothing),
    ("xml-file", "x", &["xml-file"], Value),
    ("xml-pipe", "p", &["xml-pipe"], Nothing),
    ("xml-text", "X", &["xml-text"], Value),
    ("save", "S", &["save-xml"], Value),
    ("quiet", "Qq", &["quiet"], Nothing),
    ("output-as", "", &["output-as"], Value),
    ("output-to", "", &["output-to"], Value),
];

/// Whether a value was written of which nothing comes: whoever asks before a change wants to hear it. Numbers
/// are read as far as they go.
fn means_nothing(problem: &Problem) -> bool {
    matches!(problem, Problem::BadValue { value, .. } if lenient_score(value).is_none())
}

/// Runs the tool.
pub fn run(words: &[String]) -> Outcome {
    let args = Args::parse("crm_verify", words, SPECS)?;
    let text = if let Some(path) = args.value("xml-file") {
        std::fs::read_to_string(path).map_err(|_| {
            Failure::new(ERROR, format!("crm_verify: Couldn't parse input file: {path}"))
        })?
    } else if let Some(text) = args.value("xml-text") {
        text.to_owned()
    } else if args.has("xml-pipe") {
        let mut text = String::new();
        std::io::stdin()
            .read_to_string(&mut text)
            .map_err(|_| Failure::new(ERROR, "crm_verify: Couldn't parse input from STDIN."))?;
        text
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
    let cib = read(&text)?;
    let mut errors = 0;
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
