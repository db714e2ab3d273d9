//! `crm_diff`: creates and applies CIB patches.

use super::args::{Args, FlagSpec, OptionValue::Flag, OptionValue::Value};
use super::failure::{EXIT_BAD_DATA, EXIT_ERROR, Failure, ToolResult};
use rota_cib::dom::Element;
use rota_client::out;
use rota_edit::document::patchset::{PatchError, VersionInfo, apply, create_patch};

/// The tool's options.
pub const OPTION_SPECS: &[FlagSpec] = &[
    ("original", "o", &["original"], Value),
    ("original-text", "O", &["original-string"], Value),
    ("new", "n", &["new"], Value),
    ("new-text", "N", &["new-string"], Value),
    ("patch", "p", &["patch"], Value),
    // `--cib` does not change the comparison, because all documents are compared as CIBs.
    ("cib", "c", &["cib"], Flag),
    ("stdin", "s", &["stdin"], Flag),
    ("no-version", "u", &["no-version"], Flag),
];

/// The exit code for an outdated patch.
const EXIT_OLD: u8 = 103;

/// Runs `crm_diff`. Exits with 0 if the documents are equal or the patch was applied, and 1 if they differ.
pub fn run(argv: &[String]) -> ToolResult {
    let args = Args::parse("crm_diff", argv, OPTION_SPECS)?;
    if args.has("cib") && args.has("no-version") {
        return Err(Failure::new(
            super::failure::EXIT_USAGE,
            "crm_diff: --cib and --no-version are mutually exclusive",
        ));
    }
    let mut original = read_document(args.value("original"), args.value("original-text"), "first")?;
    let other = args.value("patch").or_else(|| args.value("new"));
    let other = read_document(other, args.value("new-text"), "second")?;
    if args.has("patch") {
        apply(&mut original, &other).map_err(|refused| {
            let code = if refused == PatchError::DocumentNewer { EXIT_OLD } else { EXIT_ERROR };
            Failure::new(code, format!("Could not apply patch: {refused}"))
        })?;
        out!("{}", original.text().trim_end());
        return Ok(());
    }
    if original.name != other.name {
        let argv = format!(
            "crm_diff: <{}> and <{}> are different elements and cannot be compared",
            original.name, other.name
        );
        return Err(Failure::new(EXIT_BAD_DATA, argv));
    }
    let versions = if args.has("no-version") { VersionInfo::Omit } else { VersionInfo::Include };
    let Some(diff) = create_patch(&original, &other, versions) else { return Ok(()) };
    out!("{}", diff.text().trim_end());
    Err(Failure::silent(EXIT_ERROR))
}

/// Parses a document from `text`, or else from a file (`-` is standard input).
fn read_document(path: Option<&str>, text: Option<&str>, label: &str) -> Result<Element, Failure> {
    let parse_error = |reason: String| {
        Failure::new(EXIT_BAD_DATA, format!("Could not parse the {label} XML fragment: {reason}"))
    };
    let text = match (path, text) {
        (_, Some(text)) => text.to_owned(),

        (Some(path), _) => rota_client::host::input::read_xml(path)
            .map_err(|error| parse_error(format!("{path}: {error}")))?,
        (None, None) => return Err(parse_error("no XML input was given; see --help".to_owned())),
    };
    Element::from_xml(&text).map_err(|error| parse_error(error.to_string()))
}
