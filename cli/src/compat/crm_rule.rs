//! `crm_rule`: whether a rule is in effect.

use rota_cib::Cib;
use rota_cib::evaluate::RuleContext;
use rota_cib::index::Index;
use rota_cib::rule::{Condition, Rule};
use rota_ids::WallTime;

use super::args::{Args, Spec, Takes::Nothing, Takes::Value};
use super::fail::{DATA, Failure, NO_SUCH, Outcome, USAGE};
use super::source::{Source, read};
use crate::host::clock::now;
use rota_tree::element;

/// The tool's options.
pub const SPECS: &[Spec] = &[
    ("check", "c", &["check"], Nothing),
    ("rule", "r", &["rule"], Value),
    ("date", "d", &["date"], Value),
    ("xml-text", "X", &["xml-text"], Value),
    ("output-as", "", &["output-as"], Value),
    ("text-fancy", "", &["text-fancy"], Nothing),
    ("output-to", "", &["output-to"], Value),
];

const UNKNOWN: u8 = 3;
const EXPIRED: u8 = 110;
const NOT_YET: u8 = 111;

/// Runs the tool.
pub fn run(words: &[String]) -> Outcome {
    let args = Args::parse("crm_rule", words, SPECS)?;
    if !args.has("check") {
        return Err(Failure::new(USAGE, "crm_rule: No mode operation given: give --check"));
    }
    if !args.has("rule") {
        return Err(Failure::new(USAGE, "crm_rule: --check requires use of --rule="));
    }
    let at = match args.value("date") {
        None => now(),
        Some(text) => {
            let date = rota_cib::date::parse(text, &rota_settings::system_zone());
            let wrong = || Failure::new(DATA, format!("crm_rule: '{text}' is not a valid date"));
            WallTime(date.ok_or_else(wrong)?)
        }
    };
    let cib = input(&args)?;
    let is_xml = args.value("output-as") == Some("xml");
    let mut root = super::result::begin("crm_rule", words);
    let mut last = 0;
    let ids = args.each().filter(|(key, _)| *key == "rule").filter_map(|(_, value)| value);
    for id in ids {
        let (code, line) = check(&cib, id, at);
        if is_xml {
            let rule = [("rule-id", id), ("rc", &code.to_string())];
            root.children.push(element("rule-check", &rule));
        } else if matches!(code, 0 | EXPIRED | NOT_YET) {
            out!("{line}");
        } else {
            eprintln!("{line}");
        }
        last = code;
    }
    if is_xml {
        return super::result::end(root, last, "");
    }
    if last == 0 { Ok(()) } else { Err(Failure::silent(last)) }
}

fn input(args: &Args) -> Result<Cib, Failure> {
    let text = match args.value("xml-text") {
        None => return Source::open()?.cib_without_history(),
        Some("-") => crate::host::input::xml("-").map_err(|error| {
            Failure::new(DATA, format!("crm_rule: could not read standard input: {error}"))
        })?,
        Some(text) => text.to_owned(),
    };
    read(&text).map_err(|failure| Failure::new(DATA, failure.words))
}

/// Whether a rule has a condition about the time, also in rules inside.
fn has_date(rule: &Rule) -> bool {
    rule.conditions.iter().any(|condition| match condition {
        Condition::Date(_) => true,
        Condition::Rule(inner) => has_date(inner),
        Condition::Attribute(_) | Condition::Resource { .. } | Condition::Operation { .. } => false,
    })
}

/// The exit code and message for a rule.
fn check(cib: &Cib, id: &str, at: WallTime) -> (u8, String) {
    let unclear = |why| format!("Could not determine whether rule {id} is in effect: {why}");
    let index = Index::new(&cib.config);
    let wanted = Rule { id_ref: Some(id.into()), ..Rule::default() };
    let Some(rule) = index.rule(&wanted) else { return (NO_SUCH, unclear("Rule not found")) };
    if !has_date(rule) {
        return (UNKNOWN, unclear("Rule does not have a date expression"));
    }
    let zone = rota_settings::system_zone();
    let context = RuleContext { zone: &zone, ..RuleContext::new(at, &index) };
    if rule.holds(&context) {
        (0, format!("Rule {id} is still in effect"))
    } else if rule.next_change(&context).is_some() {
        (NOT_YET, format!("Rule {id} has not yet taken effect"))
    } else {
        (EXPIRED, format!("Rule {id} is expired"))
    }
}
