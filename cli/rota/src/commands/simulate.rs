//! `rota simulate --explain`, `--plan` and `--output-format`: a transition with its reasons.
//!
//! All other options are those of `crm_simulate`. The live CIB is used unless an option names a file.

use std::borrow::Cow;
use std::fmt::Write;
use std::process::ExitCode;

use rota_client::client::Client;
use rota_client::command::Command;
use rota_client::command::CommandTarget;
use rota_crm_tools::prepare_simulation_input;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_scheduler::explain::{ActionExplanation, Reason};
use rota_scheduler::{Options, Plan, plan};
use rota_status::history::TransitionId;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[Command::with_exit_code(
    "simulate",
    "[--explain] [--output-format FORMAT] [--xml-file FILE | --plan PLAN] [OPTION…]",
    "Show what the scheduler would do (text, json or dot)\n\nThe other options are those of \
         crm_simulate; see 'rota compat crm_simulate --help'.",
    simulate,
)
.with_raw_args()
.with_target(CommandTarget::Any)];

/// The output format.
#[derive(Clone, Copy, PartialEq, Eq)]
enum OutputFormat {
    Text,
    Json,
    Dot,
}

fn simulate(command_args: &CommandArgs<'_>) -> Result<ExitCode, Error> {
    let file = command_args.file_option().map(|file| format!("--xml-file={file}"));
    let args: Vec<String> = command_args.positional_strings().iter().cloned().chain(file).collect();
    match try_run_native(&args) {
        Some(result) => result.map(|()| ExitCode::SUCCESS),
        None => Ok(rota_crm_tools::run_tool(
            "crm_simulate",
            &Vec::from_iter(args.iter().map(String::as_str)),
        )),
    }
}

/// Runs the simulation if `args` use an option that `crm_simulate` lacks. Otherwise returns `None`.
fn try_run_native(args: &[String]) -> Option<Result<(), Error>> {
    let (mut rest, mut format, mut explain) = (Vec::new(), None, false);
    let (mut remaining, mut transition_id) = (args.iter(), None);
    while let Some(word) = remaining.next() {
        let name = word.split('=').next().unwrap_or_default();
        if (name == "--plan" && transition_id.is_some())
            || (name == "--output-format" && format.is_some())
        {
            return Some(Err(Error::Usage(format!("'{name}' is given twice; give it once"))));
        }
        match word.split_once('=') {
            _ if word == "--explain" => explain = true,
            _ if word == "--output-format" => format = Some(remaining.next().cloned()),
            Some(("--output-format", value)) => format = Some(Some(value.to_owned())),
            _ if word == "--plan" => {
                transition_id = Some(remaining.next().map_or("", String::as_str))
            }
            Some(("--plan", value)) => transition_id = Some(value),
            _ => rest.push(word.clone()),
        }
    }
    if !explain && format.is_none() && transition_id.is_none() {
        return None;
    }
    let format = match format.as_ref().map(Option::as_deref) {
        None | Some(Some("text")) => OutputFormat::Text,
        Some(Some("json")) => OutputFormat::Json,
        Some(Some("dot")) => OutputFormat::Dot,
        Some(Some(other)) => {
            let message = format!("--output-format {other}: give text, json or dot");
            return Some(Err(Error::Usage(message)));
        }
        Some(None) => {
            let message = "--output-format needs a value: text, json or dot".to_owned();
            return Some(Err(Error::Usage(message)));
        }
    };
    Some(
        transition_id
            .map(parse_transition_id)
            .transpose()
            .and_then(|transition_id| print_transition(&rest, format, transition_id)),
    )
}

/// Parses a transition id: `TERM/NUMBER`.
fn parse_transition_id(text: &str) -> Result<TransitionId, Error> {
    let numbers = text.split_once('/').map(|(term, number)| (term.parse(), number.parse()));
    let Some((Ok(term), Ok(number))) = numbers else {
        return Err(Error::Usage(format!(
            "'{text}' is not a valid transition id for --plan; 'rota history transition' lists the ids, for \
             example 3/17"
        )));
    };
    Ok(TransitionId { term, number })
}

fn print_transition(
    args: &[String],
    format: OutputFormat,
    transition_id: Option<TransitionId>,
) -> Result<(), Error> {
    let (mut saved_input, mut scheduler_context) = transition_id
        .map(|transition_id| Client::connect()?.scheduler_input(transition_id))
        .transpose()?
        .unzip();
    let live = || {
        if let Some(cib) = saved_input.take() {
            return Ok(cib);
        }
        let mut client = Client::connect().map_err(|error| {
            Error::Refused(format!(
                "{error}; name a CIB with --xml-file FILE to simulate without a cluster"
            ))
        })?;
        scheduler_context = client.status().ok().map(|report| report.scheduler_context);
        client.cib().map_err(|error| Error::Refused(error.to_string()))
    };
    let (cib, now) = prepare_simulation_input(args, live)?;
    if saved_input.is_some() {
        return Err(Error::Usage("--plan and --xml-file are mutually exclusive".to_owned()));
    }
    let scores = format == OutputFormat::Json;
    let zone = rota_settings::system_zone();
    let cib = scheduler_context
        .as_ref()
        .map_or(Cow::Borrowed(&cib), |known| known.scheduler_input(&cib, now, &zone));
    let options = match scheduler_context {
        Some(scheduler_context) => scheduler_context.into_options(zone),
        None => Options { explain: true, zone, ..Options::default() },
    };
    let plan = plan(&cib, now, &Options { scores, ..options });
    rota_client::output::print_block(&match format {
        OutputFormat::Text => render_text(&plan),
        OutputFormat::Dot => rota_execution::transition::dot::render(&plan.graph),
        OutputFormat::Json => render_json(&plan)?,
    });
    Ok(())
}

/// The transition as JSON: changes, reasons and graph.
fn render_json(plan: &Plan) -> Result<String, Error> {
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
        "stuck": plan.blocked_reasons,
        "warnings": plan.warnings,
        "graph": plan.graph,
    });
    serde_json::to_string_pretty(&all).map_err(|error| Error::Refused(error.to_string()))
}

/// The transition as text.
fn render_text(plan: &Plan) -> String {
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
    for (tasks, cause) in group_by_cause(&plan.explained) {
        writeln!(out, "  {tasks}\n      {cause}")?;
    }
    if !plan.blocked_reasons.is_empty() {
        writeln!(out, "\nStopped, blocked or unmanaged resources:")?;
    }
    for stuck in &plan.blocked_reasons {
        writeln!(out, "  {}: {}", stuck.resource, stuck.to_line())?;
    }
    Ok(())
}

/// Groups actions by cause, in order of first occurrence.
fn group_by_cause(actions: &[ActionExplanation]) -> Vec<(String, &str)> {
    let mut groups: Vec<(String, &str)> = Vec::new();
    for action in actions {
        let node = action.node.as_deref().map_or_else(String::new, |n| format!(" on {n}"));
        let resource = action.resource.as_deref().map_or_else(String::new, |r| format!(" {r}"));
        let probe = action.cause == Reason::Unknown;
        let verb = if probe { "probe" } else { action.task.as_str() };
        let task = format!("{verb}{resource}{node}");
        match groups.iter_mut().find(|(_, text)| *text == action.text) {
            Some((tasks, _)) => *tasks = format!("{tasks}, {task}"),
            None => groups.push((task, &action.text)),
        }
    }
    groups
}
