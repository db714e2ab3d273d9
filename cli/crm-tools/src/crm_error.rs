//! `crm_error`: what an exit code means.

use std::collections::BTreeMap;

use rota_cib::dom::element;
use rota_client::out;

use super::args::{Args, FlagSpec, OptionValue::Flag, OptionValue::Value};
use super::failure::{EXIT_CODES, EXIT_USAGE, Failure, ToolResult, exit_code_text};

/// The tool's options.
pub const OPTION_SPECS: &[FlagSpec] = &[
    ("name", "n", &["name"], Flag),
    ("list", "l", &["list"], Flag),
    ("exit", "X", &["exit"], Flag),
    ("rc", "r", &["rc"], Flag),
    ("output-as", "", &["output-as"], Value),
    ("output-to", "", &["output-to"], Value),
    ("text-fancy", "", &["text-fancy"], Flag),
];

/// Pacemaker's return codes from -1001 downwards, and its legacy codes from 201 upwards.
const RETURN_CODES: &str = "error unknown_format bad_nvpair already node_unknown multiple cib_corrupt \
    cib_save cib_backup cib_modified diff_resync diff_failed old_data transform_failed \
    schema_unchanged schema_validation no_quorum ipc_unauthorized ipc_unresponsive ipc_pid_only \
    op_unsatisfied undetermined before_range within_range after_range no_output no_input underflow \
    dot_error graph_error invalid_transition unpack_error duplicate_id";
const LEGACY_CODES: &str = "generic no_quorum schema_validation transform_failed old_data diff_failed \
    diff_resync cib_modified cib_backup cib_save schema_unchanged cib_corrupt multiple node_unknown \
    already bad_nvpair unknown_format";

/// Runs the tool.
pub fn run(argv: &[String]) -> ToolResult {
    let args = Args::parse("crm_error", argv, OPTION_SPECS)?;
    let (known, is_list) = (code_table(&args), args.has("list") || args.positionals.is_empty());
    let parse = |arg: &String| {
        arg.parse()
            .map_err(|_| Failure::new(EXIT_USAGE, format!("crm_error: '{arg}' is not a number")))
    };
    let numbers: Vec<i32> = if is_list {
        known.keys().copied().collect()
    } else {
        args.positionals.iter().map(parse).collect::<Result<_, _>>()?
    };
    for number in numbers {
        let found = known
            .get(&number)
            .or_else(|| known.get(&number.saturating_abs()).filter(|_| !args.has("exit")));
        let (name, text) = match found {
            Some(found) => found.clone(),
            None if args.has("exit") => {
                ("CRM_EX_UNKNOWN".to_owned(), exit_code_text(u8::MAX).to_owned())
            }
            None => ("Unknown".to_owned(), errno_text(number)),
        };
        let mut shown = element("result-code", &[("code", &number.to_string())]);
        if args.has("name") {
            shown.set("name", &name);
        }
        shown.set("description", &text);
        super::xml_output::push_element(shown);
        match (is_list, args.has("name")) {
            (true, true) => out!("{number:>5}: {name:<27} {text}"),
            (true, false) => out!("{number:>5}: {text}"),
            (false, true) => out!("{name} - {text}"),
            (false, false) => out!("{text}"),
        }
    }
    Ok(())
}

/// Names and descriptions of the selected kind of code.
fn code_table(args: &Args) -> BTreeMap<i32, (String, String)> {
    if args.has("exit") {
        return EXIT_CODES
            .iter()
            .map(|&(code, name, text)| (code.into(), (name.into(), text.into())))
            .collect();
    }
    let (ok, prefix, names, first, step) = if args.has("rc") {
        ("pcmk_rc_ok", "pcmk_rc", RETURN_CODES, -1001, -1)
    } else {
        ("pcmk_ok", "pcmk_err", LEGACY_CODES, 201, 1)
    };
    let pacemaker_codes = (0..).zip(names.split(' ')).map(|(at, name)| {
        (first + step * at, (format!("{prefix}_{name}"), name.replace('_', " ")))
    });
    let system = (1..=133).map(|number| {
        (number, (format!("{:?}", nix::errno::Errno::from_raw(number)), errno_text(number)))
    });
    pacemaker_codes.chain(system).chain([(0, (ok.to_owned(), errno_text(0)))]).collect()
}

/// The system's description of an errno value.
fn errno_text(number: i32) -> String {
    if number == 0 {
        return "OK".to_owned();
    }
    let text = std::io::Error::from_raw_os_error(number).to_string();
    text.split(" (os error").next().unwrap_or_default().to_owned()
}
