//! Builds a configuration from commands.

use rota_cib::change::{Author, apply};
use rota_cib::node::Node;
use rota_cib::resource::Resource;
use rota_cib::{Cib, Config};

use super::script::{ScriptCommand, ScriptError, split_commands};
use crate::edit::{CibScope, Context, EditRequest, export};
use crate::error::UserError;

/// The configuration that `commands` create on an empty cluster, and their messages.
pub(crate) fn replay(
    context: &Context<'_>,
    commands: &[ScriptCommand],
    force: bool,
) -> Result<(Config, Vec<String>), ScriptError> {
    let (mut cib, mut messages) = (starting_point(&context.cib.config), Vec::new());
    for ScriptCommand { line, words } in commands {
        // Only a change needs --force, and changes are validated after the merge.
        let added = run_command(context, &mut cib, words, force)
            .or_else(|error| match error {
                UserError::Doubted(_) => run_command(context, &mut cib, words, true),
                error => Err(error),
            })
            .map_err(|error| ScriptError { line: *line, problem: error.to_string() })?;
        messages.extend(added.messages.iter().map(|message| format!("line {line}: {message}")));
    }
    Ok((cib.config, messages))
}

/// The current configuration as far as commands can express it, and a warning for each omitted part.
pub(crate) fn replay_export(context: &Context<'_>) -> (Config, Vec<String>) {
    let (mut cib, mut omitted) = (starting_point(&context.cib.config), Vec::new());
    for line in export::export_config(&context.cib.config, true) {
        let commands = split_commands(&line, &|_, _| Ok(String::new())).unwrap_or_default();
        omitted.extend(match commands.first() {
            Some(command) => run_command(context, &mut cib, &command.words, true)
                .err()
                .map(|error| error.to_string()),
            None => line.strip_prefix("# ").map(str::to_owned),
        });
    }
    let warning =
        |reason| format!("warning: a part of the configuration is not compared ({reason})");
    (cib.config, omitted.into_iter().map(warning).collect())
}

/// The reasons for which unforced commands would refuse to create `config`, each with its element.
pub(super) fn refusals(context: &Context<'_>, config: &Config) -> Vec<String> {
    let (mut cib, mut found) = (starting_point(config), Vec::new());
    for line in export::export_config(config, true) {
        for command in split_commands(&line, &|_, _| Ok(String::new())).unwrap_or_default() {
            let problems = match run_command(context, &mut cib, &command.words, true) {
                Ok(findings) => findings.overridden,
                // The export may have omitted the element. References are validated on the whole configuration.
                Err(UserError::NotFound { .. }) => Vec::new(),
                Err(error) => vec![error.to_string()],
            };
            let words = command.words.iter().skip(1).map(String::as_str);
            let subject =
                words.take_while(|it| !it.contains('=')).filter(|it| !it.starts_with("--"));
            let subject =
                Vec::from_iter(subject.take_while(|it| !matches!(*it, "op" | "meta"))).join(" ");
            found.extend(problems.iter().map(|problem| format!("{subject}: {problem}")));
        }
    }
    found
}

/// What commands can refer to but not create: nodes, templates, and the resources that use a template.
fn starting_point(config: &Config) -> Cib {
    let bare =
        |node: &Node| Node { attributes: Vec::new(), utilization: Vec::new(), ..node.clone() };
    let nodes = config.nodes.iter().map(bare).collect();
    let unbundled = config.resources.iter().filter(|it| !matches!(it, Resource::Bundle(_)));
    let derived = unbundled.flat_map(Resource::primitives).filter(|it| it.template.is_some());
    let resources = Vec::from_iter(derived.cloned().map(Resource::from)).into();
    Cib {
        config: Config {
            nodes,
            resources,
            templates: config.templates.clone(),
            ..Config::default()
        },
        ..Cib::default()
    }
}

/// What a command reported.
struct Findings {
    messages: Vec<String>,
    /// The problems that need `--force`.
    overridden: Vec<String>,
}

fn run_command(
    context: &Context<'_>,
    cib: &mut Cib,
    words: &[String],
    force: bool,
) -> Result<Findings, UserError> {
    let Some((program, args)) =
        words.split_first().filter(|(first, _)| matches!(first.as_str(), "rota" | "pcs"))
    else {
        return Err(UserError::refused(
            "this is not a command of rota",
            "begin a command with 'rota', and a comment with '#'",
        ));
    };
    let mut request = EditRequest::parse(args)?;
    let has_target = request.arguments.file.is_some() || request.arguments.directory.is_some();
    if has_target || request.arguments.view().has_option("--wait") {
        return Err(UserError::refused(
            "-f, --config-dir and --wait do not apply to a single command of the file",
            "give them to 'rota config apply'",
        ));
    }
    if !request.is_change() || request.required_cib_scope() == CibScope::Histories {
        return Err(UserError::refused(
            "this command does not define configuration",
            "remove it from the file",
        ));
    }
    request.arguments.is_pcs = program == "pcs";
    request.arguments.options.extend(force.then_some(("--force", None)));
    let (outcome, overridden) = request.replay(&Context {
        cib,
        agents: context.agents,
        now: context.now,
        local_node: None,
        restraint: None,
    })?;
    for change in outcome.changes_to_commit(cib, Author::default()) {
        apply(cib, &change, context.now)
            .map_err(|error| UserError::refused(error.to_string(), "correct the command"))?;
    }
    let mut messages = outcome.messages;
    messages.retain(|message| !overridden.iter().any(|problem| message.ends_with(problem)));
    Ok(Findings { messages, overridden })
}
