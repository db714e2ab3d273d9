//! `crm_diff`: creates and applies CIB patches.

use super::args::{Args, Spec, Takes::Nothing, Takes::Value};
use super::fail::{DATA, ERROR, Failure, Outcome};
use crate::document::patchset::{Refused, Versions, apply, between};
use rota_tree::Element;

/// The tool's options.
pub const SPECS: &[Spec] = &[
    ("original", "o", &["original"], Value),
    ("original-text", "O", &["original-string"], Value),
    ("new", "n", &["new"], Value),
    ("new-text", "N", &["new-string"], Value),
    ("patch", "p", &["patch"], Value),
    // Everything is compared as a CIB.
    ("cib", "c", &["cib"], Nothing),
    ("stdin", "s", &["stdin"], Nothing),
    ("no-version", "u", &["no-version"], Nothing),
];

/// The exit code for an outdated patch.
const OLD: u8 = 103;

/// Runs the tool: 0 for equal documents and applied patches, 1 for a difference.
pub fn run(words: &[String]) -> Outcome {
    let args = Args::parse("crm_diff", words, SPECS)?;
    if args.has("cib") && args.has("no-version") {
        return Err(Failure::new(
            super::fail::USAGE,
            "crm_diff: --cib and --no-version are mutually exclusive",
        ));
    }
    let mut original = read(args.value("original"), args.value("original-text"), "first")?;
    let other = args.value("patch").or_else(|| args.value("new"));
    let other = read(other, args.value("new-text"), "second")?;
    if args.has("patch") {
        apply(&mut original, &other).map_err(|refused| {
            let code = if refused == Refused::Newer { OLD } else { ERROR };
            Failure::new(code, format!("Could not apply patch: {refused}"))
        })?;
        out!("{}", original.text().trim_end());
        return Ok(());
    }
    if original.name != other.name {
        let words = format!(
            "crm_diff: <{}> and <{}> are different elements and cannot be compared",
            original.name, other.name
        );
        return Err(Failure::new(DATA, words));
    }
    let versions = if args.has("no-version") { Versions::LeftOut } else { Versions::Told };
    let Some(diff) = between(&original, &other, versions) else { return Ok(()) };
    out!("{}", diff.text().trim_end());
    Err(Failure::silent(ERROR))
}

/// Parses a document from `text`, or else from a file (`-` is standard input).
fn read(path: Option<&str>, text: Option<&str>, which: &str) -> Result<Element, Failure> {
    let wrong = |why: String| {
        Failure::new(DATA, format!("Could not parse the {which} XML fragment: {why}"))
    };
    let text = match (path, text) {
        (_, Some(text)) => text.to_owned(),

        (Some(path), _) => {
            crate::host::input::xml(path).map_err(|error| wrong(format!("{path}: {error}")))?
        }
        (None, None) => return Err(wrong("no XML input was given; see --help".to_owned())),
    };
    Element::from_xml(&text).map_err(|error| wrong(error.to_string()))
}
