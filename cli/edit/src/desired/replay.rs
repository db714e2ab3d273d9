//! Builds a configuration from commands.

use std::collections::BTreeSet;

use rota_cib::change::{Author, apply};
use rota_cib::node::Node;
use rota_cib::resource::{Primitive, Resource};
use rota_cib::validate::unsupported::is_remote;
use rota_cib::{Cib, Config, Text};

use super::script::{ScriptCommand, ScriptError, split_commands};
use super::source::SourceMap;
use super::workspace::Workspace;
use crate::error::UserError;
use crate::nvsets::{first_value, remove_value};
use crate::remote_nodes::TRUSTED;
use crate::{CibScope, Context, EditRequest, export};

/// The configuration that `commands` create on an empty cluster.
pub fn replay(
    context: &Context<'_>,
    commands: &[ScriptCommand],
    force: bool,
) -> Result<(Config, SourceMap), ScriptError> {
    let (mut workspace, mut source) = (starting_point(&context.cib.config), SourceMap::default());
    for command in commands {
        let (findings, ids) = run_command(context, &mut workspace, &command.words, force)
            .map_err(|error| ScriptError { line: command.line, problem: error.to_string() })?;
        source.add(command, ids, &findings.overridden, findings.messages);
    }
    let mut config = workspace.into_config();
    keep_secrets_allowed(&mut config, &context.cib.config, commands);
    Ok((config, source))
}

/// `add-remote` and `add-guest` restrict only new nodes. An unchanged file must not take services from an existing one.
fn keep_secrets_allowed(desired: &mut Config, current: &Config, commands: &[ScriptCommand]) {
    let is_unrestricted = |it: &&Primitive| {
        (is_remote(it) || first_value(&it.meta, "remote-node").is_some())
            && first_value(&it.meta, TRUSTED).is_none()
    };
    let mut ids: BTreeSet<&str> =
        current.all_primitives().filter(is_unrestricted).map(|it| it.id.as_str()).collect();
    let explicit = commands.iter().filter(|it| it.words.iter().any(|it| it.starts_with(TRUSTED)));
    for word in explicit.flat_map(|command| &command.words) {
        ids.remove(word.as_str());
    }
    for primitive in desired.resources.iter_mut().flat_map(Resource::primitives_mut) {
        if ids.contains(primitive.id.as_str()) {
            remove_value(&mut primitive.meta, TRUSTED);
            primitive.meta.retain(|set| !set.pairs.is_empty());
        }
    }
}

/// The current configuration as far as commands can express it, and a warning for each omitted part.
pub fn replay_export(context: &Context<'_>) -> (Config, Vec<String>) {
    let (mut workspace, mut omitted) = (starting_point(&context.cib.config), Vec::new());
    for line in export::export_config(&context.cib.config, true) {
        let commands = split_commands(&line, &|_, _| Ok(String::new())).unwrap_or_default();
        omitted.extend(match commands.first() {
            Some(command) => run_command(context, &mut workspace, &command.words, true)
                .err()
                .map(|error| error.to_string()),
            None => line.strip_prefix("# ").map(str::to_owned),
        });
    }
    let warning =
        |reason| format!("warning: a part of the configuration is not compared ({reason})");
    (workspace.into_config(), omitted.into_iter().map(warning).collect())
}

/// The reasons for which unforced commands would refuse to create `config`. Each comes with the first words of its
/// command, which name the element.
pub(super) fn refusals(context: &Context<'_>, config: &Config) -> Vec<(Vec<String>, String)> {
    let (mut workspace, mut found) = (starting_point(config), Vec::new());
    for line in export::export_config(config, true) {
        for command in split_commands(&line, &|_, _| Ok(String::new())).unwrap_or_default() {
            let problems = match run_command(context, &mut workspace, &command.words, true) {
                Ok((findings, _)) => findings.overridden,
                // The export may have omitted the element. References are validated on the whole configuration.
                Err(UserError::NotFound { .. }) => Vec::new(),
                Err(error) => vec![error.to_string()],
            };
            let words = command.words.iter().skip(1);
            let subject =
                words.take_while(|it| !it.contains('=')).filter(|it| !it.starts_with("--"));
            let subject = subject.take_while(|it| !matches!(it.as_str(), "op" | "meta"));
            found.extend(problems.into_iter().map(|it| (subject.clone().cloned().collect(), it)));
        }
    }
    found
}

/// What commands can refer to but not create: nodes, templates, and the resources that use a template.
fn starting_point(config: &Config) -> Workspace {
    let bare =
        |node: &Node| Node { attributes: Vec::new(), utilization: Vec::new(), ..node.clone() };
    let nodes = config.nodes.iter().map(bare).collect();
    let unbundled = config.resources.iter().filter(|it| !matches!(it, Resource::Bundle(_)));
    let derived = unbundled.flat_map(Resource::primitives).filter(|it| it.template.is_some());
    let resources = Vec::from_iter(derived.cloned().map(Resource::from)).into();
    let templates = config.templates.clone();
    Workspace::new(Config { nodes, resources, templates, ..Config::default() })
}

/// What a command reported.
struct Findings {
    messages: Vec<String>,
    /// The problems that need `--force`.
    overridden: Vec<String>,
}

/// Runs one command, and also returns the ids that it creates.
fn run_command(
    context: &Context<'_>,
    workspace: &mut Workspace,
    words: &[String],
    force: bool,
) -> Result<(Findings, Vec<Text>), UserError> {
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
    // A standby reads the history only to warn of outages.
    let is_standby = request.verb.syntax.name == "node standby"
        && !request.arguments.view().has_option("--dry-run");
    if !request.is_change() || request.required_cib_scope() == CibScope::Histories && !is_standby {
        return Err(UserError::refused(
            "this command does not define configuration",
            "remove it from the file",
        ));
    }
    request.arguments.is_pcs = program == "pcs";
    let mut forced = EditRequest { verb: request.verb, arguments: request.arguments.clone() };
    forced.arguments.options.push(("--force", None));
    workspace.edit(request.verb.syntax.name, args, |cib| {
        // Only a change needs --force, and changes are validated after the merge.
        run_request(context, cib, if force { &forced } else { &request }).or_else(|error| {
            match error {
                UserError::NeedsForce(_) => run_request(context, cib, &forced),
                error => Err(error),
            }
        })
    })
}

fn run_request(
    context: &Context<'_>,
    cib: &mut Cib,
    request: &EditRequest,
) -> Result<Findings, UserError> {
    let (outcome, overridden) =
        request.replay(&Context { cib, local_node: None, scheduler_context: None, ..*context })?;
    for change in outcome.changes_to_commit(cib, Author::default()) {
        apply(cib, &change, context.now)
            .map_err(|error| UserError::refused(error.to_string(), "correct the command"))?;
    }
    let mut messages = outcome.messages;
    messages.retain(|message| !overridden.iter().any(|problem| message.ends_with(problem)));
    Ok(Findings { messages, overridden })
}
