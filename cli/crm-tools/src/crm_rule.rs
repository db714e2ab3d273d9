//! `crm_rule`: whether a rule is in effect.

use rota_cib::Cib;
use rota_cib::evaluate::RuleContext;
use rota_cib::index::Index;
use rota_cib::rule::{Condition, Rule};
use rota_client::host::clock::now;
use rota_client::out;
use rota_types::WallTime;

use super::args::{Args, FlagSpec, OptionValue::Flag, OptionValue::Value};
use super::cib_source::{CibSource, parse_cib};
use super::failure::{EXIT_BAD_DATA, EXIT_NOT_FOUND, EXIT_USAGE, Failure, ToolResult};
use rota_cib::dom::element;

/// The tool's options.
pub const OPTION_SPECS: &[FlagSpec] = &[
    ("check", "c", &["check"], Flag),
    ("rule", "r", &["rule"], Value),
    ("date", "d", &["date"], Value),
    ("xml-text", "X", &["xml-text"], Value),
    ("output-as", "", &["output-as"], Value),
    ("text-fancy", "", &["text-fancy"], Flag),
    ("output-to", "", &["output-to"], Value),
];

const EXIT_UNDETERMINED: u8 = 3;
const EXIT_EXPIRED: u8 = 110;
const EXIT_NOT_YET_IN_EFFECT: u8 = 111;

/// Runs the tool.
pub fn run(argv: &[String]) -> ToolResult {
    let args = Args::parse("crm_rule", argv, OPTION_SPECS)?;
    if !args.has("check") {
        return Err(Failure::new(EXIT_USAGE, "crm_rule: No mode operation given: give --check"));
    }
    if !args.has("rule") {
        return Err(Failure::new(EXIT_USAGE, "crm_rule: --check requires use of --rule="));
    }
    let at = match args.value("date") {
        None => now(),
        Some(text) => {
            let date = rota_cib::date::parse(text, &rota_settings::system_zone());
            let invalid =
                || Failure::new(EXIT_BAD_DATA, format!("crm_rule: '{text}' is not a valid date"));
            WallTime(date.ok_or_else(invalid)?)
        }
    };
    let cib = read_input_cib(&args)?;
    let is_xml = args.value("output-as") == Some("xml");
    let mut root = super::xml_output::new_envelope("crm_rule", argv);
    let mut last = 0;
    let ids = args.options().filter(|(key, _)| *key == "rule").filter_map(|(_, value)| value);
    for id in ids {
        let (code, line) = check_rule(&cib, id, at);
        if is_xml {
            let rule = [("rule-id", id), ("rc", &code.to_string())];
            root.children.push(element("rule-check", &rule));
        } else if matches!(code, 0 | EXIT_EXPIRED | EXIT_NOT_YET_IN_EFFECT) {
            out!("{line}");
        } else {
            eprintln!("{line}");
        }
        last = code;
    }
    if is_xml {
        return super::xml_output::print_envelope(root, last, "");
    }
    if last == 0 { Ok(()) } else { Err(Failure::silent(last)) }
}

fn read_input_cib(args: &Args) -> Result<Cib, Failure> {
    let text = match args.value("xml-text") {
        None => return CibSource::open()?.cib_without_history(),
        Some("-") => rota_client::host::input::read_xml("-").map_err(|error| {
            Failure::new(EXIT_BAD_DATA, format!("crm_rule: could not read standard input: {error}"))
        })?,
        Some(text) => text.to_owned(),
    };
    parse_cib(&text).map_err(|failure| Failure::new(EXIT_BAD_DATA, failure.message))
}

/// Whether a rule, or any rule nested in it, has a date expression.
fn has_date_expression(rule: &Rule) -> bool {
    rule.conditions.iter().any(|condition| match condition {
        Condition::Date(_) => true,
        Condition::Rule(inner) => has_date_expression(inner),
        Condition::Attribute(_) | Condition::Resource { .. } | Condition::Operation { .. } => false,
    })
}

/// The exit code and message for a rule.
fn check_rule(cib: &Cib, id: &str, at: WallTime) -> (u8, String) {
    let undetermined =
        |reason| format!("Could not determine whether rule {id} is in effect: {reason}");
    let index = Index::new(&cib.config);
    let reference = Rule { id_ref: Some(id.into()), ..Rule::default() };
    let Some(rule) = index.resolve_rule(&reference) else {
        return (EXIT_NOT_FOUND, undetermined("Rule not found"));
    };
    if !has_date_expression(rule) {
        return (EXIT_UNDETERMINED, undetermined("Rule does not have a date expression"));
    }
    let zone = rota_settings::system_zone();
    let context = RuleContext { zone: &zone, ..RuleContext::new(at, &index) };
    if rule.holds(&context) {
        (0, format!("Rule {id} is still in effect"))
    } else if rule.next_change(&context).is_some() {
        (EXIT_NOT_YET_IN_EFFECT, format!("Rule {id} has not yet taken effect"))
    } else {
        (EXIT_EXPIRED, format!("Rule {id} is expired"))
    }
}
