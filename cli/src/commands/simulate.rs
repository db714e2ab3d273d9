//! `rota simulate --explain`, `--plan` and `--output-format`: a transition with its reasons.
//!
//! All other options are those of `crm_simulate`; without one that names a CIB the live cluster's
//! is taken.

use std::borrow::Cow;
use std::fmt::Write;
use std::process::ExitCode;

use rota_policy::explain::{Explained, Reason};
use rota_policy::{Options, Plan, plan};
use rota_status::history::PlanId;

use crate::args::Command;
use crate::args::Target;
use crate::args::Words;
use crate::client::Client;
use crate::compat::prepared_for_simulation;
use crate::error::Error;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[Command::with_code(
    "simulate",
    "[--explain] [--output-format FORMAT] [--xml-file FILE | --plan PLAN] [OPTION…]",
    "Show what the scheduler would do (text, json or dot)\n\nThe other options are those of \
         crm_simulate; see 'rota compat crm_simulate --help'.",
    simulate,
)
.raw()
.on(Target::Any)];

/// The output format.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Format {
    Text,
    Json,
    Dot,
}

fn simulate(words: &Words<'_>) -> Result<ExitCode, Error> {
    let file = words.file_option().map(|file| format!("--xml-file={file}"));
    let args: Vec<String> = words.owned().iter().cloned().chain(file).collect();
    match run(&args) {
        Some(done) => done.map(|()| ExitCode::SUCCESS),
        None => {
            Ok(crate::compat::run("crm_simulate", &Vec::from_iter(args.iter().map(String::as_str))))
        }
    }
}

/// Runs `rota simulate ARGS` if they ask for something that `crm_simulate` does not have.
fn run(args: &[String]) -> Option<Result<(), Error>> {
    let (mut rest, mut format, mut explain) = (Vec::new(), None, false);
    let (mut words, mut past) = (args.iter(), None);
    while let Some(word) = words.next() {
        let name = word.split('=').next().unwrap_or_default();
        if (name == "--plan" && past.is_some()) || (name == "--output-format" && format.is_some()) {
            return Some(Err(Error::Usage(format!("'{name}' is given twice; give it once"))));
        }
        match word.split_once('=') {
            _ if word == "--explain" => explain = true,
            _ if word == "--output-format" => format = Some(words.next().cloned()),
            Some(("--output-format", value)) => format = Some(Some(value.to_owned())),
            _ if word == "--plan" => past = Some(words.next().map_or("", String::as_str)),
            Some(("--plan", value)) => past = Some(value),
            _ => rest.push(word.clone()),
        }
    }
    if !explain && format.is_none() && past.is_none() {
        return None;
    }
    let format = match format.as_ref().map(Option::as_deref) {
        None | Some(Some("text")) => Format::Text,
        Some(Some("json")) => Format::Json,
        Some(Some("dot")) => Format::Dot,
        Some(Some(other)) => {
            let message = format!("--output-format {other}: give text, json or dot");
            return Some(Err(Error::Usage(message)));
        }
        Some(None) => {
            let message = "--output-format needs a value: text, json or dot".to_owned();
            return Some(Err(Error::Usage(message)));
        }
    };
    Some(past.map(plan_id).transpose().and_then(|past| show(&rest, format, past)))
}

/// Parses a transition id: `TERM/NUMBER`.
fn plan_id(text: &str) -> Result<PlanId, Error> {
    let numbers = text.split_once('/').map(|(term, number)| (term.parse(), number.parse()));
    let Some((Ok(term), Ok(number))) = numbers else {
        return Err(Error::Usage(format!(
            "'{text}' is not a valid transition id for --plan; 'rota history transition' lists the ids, for \
             example 3/17"
        )));
    };
    Ok(PlanId { term, number })
}

fn show(args: &[String], format: Format, past: Option<PlanId>) -> Result<(), Error> {
    let (mut kept, mut restraint) =
        past.map(|past| Client::connect()?.plan_input(past)).transpose()?.unzip();
    let live = || {
        if let Some(cib) = kept.take() {
            return Ok(cib);
        }
        let mut client = Client::connect().map_err(|error| {
            Error::Refused(format!(
                "{error}; name a CIB with --xml-file FILE to simulate without a cluster"
            ))
        })?;
        restraint = client.status().ok().map(|report| report.restraint);
        client.cib().map_err(|error| Error::Refused(error.to_string()))
    };
    let (cib, now) = prepared_for_simulation(args, live)?;
    if kept.is_some() {
        return Err(Error::Usage("--plan and --xml-file are mutually exclusive".to_owned()));
    }
    let scores = format == Format::Json;
    let zone = rota_settings::system_zone();
    let cib =
        restraint.as_ref().map_or(Cow::Borrowed(&cib), |known| known.foreseen(&cib, now, &zone));
    let options = match restraint {
        Some(restraint) => restraint.into_options(zone),
        None => Options { explain: true, zone, ..Options::default() },
    };
    let plan = plan(&cib, now, &Options { scores, ..options });
    crate::output::say(&match format {
        Format::Text => text(&plan),
        Format::Dot => rota_transition::dot::render(&plan.graph),
        Format::Json => json(&plan)?,
    });
    Ok(())
}

/// The transition as JSON: changes, reasons and graph.
fn json(plan: &Plan) -> Result<String, Error> {
    let placements: Vec<_> = plan
        .placements
        .iter()
        .map(|placed| {
            serde_json::json!({
                "resource": placed.resource,
                "from": placed.from,
                "role": placed.role,
                "node": placed.node,
                "next_role": placed.next_role,
            })
        })
        .collect();
    let all = serde_json::json!({
        "summary": plan.summary,
        "placements": placements,
        "scores": plan.scores,
        "actions": plan.explained,
        "stuck": plan.stuck,
        "warnings": plan.warnings,
        "graph": plan.graph,
    });
    serde_json::to_string_pretty(&all).map_err(|error| Error::Refused(error.to_string()))
}

/// The transition as text.
fn text(plan: &Plan) -> String {
    let mut out = String::new();
    // Writing into a String cannot fail.
    let _ = write_text(&mut out, plan);
    out
}

fn write_text(out: &mut String, plan: &Plan) -> std::fmt::Result {
    writeln!(out, "What will change:")?;
    if plan.summary.is_empty() {
        writeln!(out, "  nothing")?;
    }
    for line in &plan.summary {
        writeln!(out, "  {line}")?;
    }
    writeln!(out, "\nActions and their causes:")?;
    if plan.explained.is_empty() {
        writeln!(out, "  none")?;
    }
    for (tasks, cause) in grouped(&plan.explained) {
        writeln!(out, "  {tasks}\n      {cause}")?;
    }
    if !plan.stuck.is_empty() {
        writeln!(out, "\nStopped, blocked or unmanaged resources:")?;
    }
    for stuck in &plan.stuck {
        writeln!(out, "  {}: {}", stuck.resource, stuck.line())?;
    }
    Ok(())
}

/// Groups actions by cause, in order of first occurrence.
fn grouped(all: &[Explained]) -> Vec<(String, &str)> {
    let mut groups: Vec<(String, &str)> = Vec::new();
    for action in all {
        let node = action.node.as_deref().map_or_else(String::new, |n| format!(" on {n}"));
        let what = action.resource.as_deref().map_or_else(String::new, |r| format!(" {r}"));
        let probe = action.cause == Reason::Unknown;
        let verb = if probe { "probe" } else { action.task.as_str() };
        let task = format!("{verb}{what}{node}");
        match groups.iter_mut().find(|(_, text)| *text == action.text) {
            Some((tasks, _)) => *tasks = format!("{tasks}, {task}"),
            None => groups.push((task, &action.text)),
        }
    }
    groups
}
