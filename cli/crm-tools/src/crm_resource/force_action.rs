//! `--force-*` and `--validate`: run an agent on this host by hand.

use std::collections::BTreeMap;
use std::process::Command;
use std::time::Duration;

use rota_client::client::Client;
use rota_client::out;
use rota_client::status_view::{StatusView, matching_instances};
use rota_client::transaction::manual_run::ManualRun;
use rota_edit::TEMPORARY_CONSTRAINT_LIFETIME;
use rota_runner::{Action, Agent, Class, Config, OpId, Request, environment};
use rota_settings::Settings;
use rota_types::NodeName;

use super::super::args::Args;
use super::super::cib_source::{CibSource, host_name};
use super::super::crm_mon::history::rc_text;
use super::super::failure::{
    EXIT_TIMEOUT, EXIT_UNSAFE, EXIT_USAGE, Failure, ToolResult, exit_code_text,
};
use super::super::xml_output;
use super::agents::ocf_root;
use super::foreground::{self, AgentOutput};
use super::resolved_agent::ResolvedAgent;
use super::{TOOL_NAME, find_top_level};
use rota_cib::dom::{Element, element};

/// The agent action for each option.
const ACTION_OPTIONS: &[(&str, Action)] = &[
    ("force-start", Action::Start),
    ("force-stop", Action::Stop),
    ("force-promote", Action::Promote),
    ("force-demote", Action::Demote),
    ("force-check", Action::Monitor),
    ("validate", Action::ValidateAll),
];

const EXIT_UNIMPLEMENTED: u8 = 3;

/// The default operation timeout.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(20);

/// Whether an option runs an agent.
pub fn is_agent_command(command: &str) -> bool {
    ACTION_OPTIONS.iter().any(|(known, _)| *known == command)
}

/// Runs a resource's agent, or the one named by `--class`, `--provider` and `--agent`.
pub fn run(command: &str, args: &Args, argv: &[String]) -> ToolResult {
    let Some((_, action)) = ACTION_OPTIONS.iter().find(|(known, _)| *known == command) else {
        return Err(Failure::new(
            EXIT_USAGE,
            format!("{TOOL_NAME}: --{command} is not an agent action"),
        ));
    };
    let xml_argv = (args.value("output-as") == Some("xml")).then_some(argv);
    let overrides = parameter_overrides(args)?;
    let execute = |mut target: ResolvedAgent| {
        target.params.extend(overrides.clone());
        let agent_output = execute_agent(&target, *action, args, xml_argv.is_none())?;
        print_result(command, &target, &agent_output, xml_argv)
    };
    match (args.value("resource"), args.value("agent")) {
        (Some(id), _) => {
            let mut source = CibSource::open()?;
            let cib = source.cib()?;
            let primitives = find_top_level(&cib, id)?.primitives();
            let inner = primitives.iter().find(|primitive| primitive.id == id);
            let [primitive] = inner.map_or(primitives, std::slice::from_ref) else {
                let argv = format!("Sorry, the {command} option doesn't support group resources");
                return Err(unimplemented_failure(&argv));
            };
            let node = source.node_or_local(None)?;
            let target = ResolvedAgent::resolve(&cib, primitive, node.clone(), *action);
            let manual = ManualRun { cib: &cib, primitive, node: &node };
            match (source.client(), action) {
                (Some(client), Action::Start | Action::Promote) if target.class == "ocf" => {
                    activate(client, &manual, args.has("force"), || execute(target))
                }
                (Some(client), Action::Stop) if manual.is_held() => {
                    let result = execute(target);
                    manual.probe(client, result.is_ok())?;
                    result.and_then(|()| Ok(manual.release(client)?))
                }
                _ => execute(target),
            }
        }
        (None, Some(agent)) => execute(ResolvedAgent {
            id: None,
            node: None,
            class: args.value("class").unwrap_or("ocf").to_owned(),
            provider: args.value("provider").unwrap_or_default().to_owned(),
            agent: agent.to_owned(),
            params: params_from_env(),
            timeout: None,
        }),
        (None, None) => {
            Err(Failure::new(EXIT_USAGE, format!("{TOOL_NAME}: Must supply a resource id with -r")))
        }
    }
}

fn parameter_overrides(args: &Args) -> Result<Vec<(rota_cib::Text, rota_cib::Text)>, Failure> {
    let given = args.options().filter(|(key, _)| *key == "option").filter_map(|(_, value)| value);
    let pairs = given.chain(args.positionals.iter().map(String::as_str)).map(|pair| {
        let invalid =
            || Failure::new(EXIT_USAGE, format!("{TOOL_NAME}: '{pair}' is not NAME=VALUE"));
        pair.split_once('=').map(|(name, value)| (name.into(), value.into())).ok_or_else(invalid)
    });
    pairs.collect()
}

/// Starts or promotes a resource of a running cluster. A disabled resource stays unmanaged afterwards, because the
/// cluster would stop it at once.
fn activate(
    client: &mut Client,
    manual: &ManualRun<'_>,
    is_forced: bool,
    execute: impl FnOnce() -> ToolResult,
) -> ToolResult {
    let (id, check) = (&manual.primitive.id, |view: &StatusView| match is_forced {
        true => Ok(()),
        false => check_not_active_elsewhere(view, manual),
    });
    let view = |client: &mut Client| {
        client.cib_and_status().map(|(cib, status)| StatusView::new(cib, Some(status)))
    };
    let before = view(client)?;
    check(&before)?;
    if !before.has_quorum {
        let problem = format!(
            "{TOOL_NAME}: this node has no quorum, so the cluster cannot learn of an instance of {id}"
        );
        if !is_forced {
            return Err(Failure::new(
                EXIT_UNSAFE,
                format!("{problem}. Use --force to run the agent anyway"),
            ));
        }
        eprintln!("{problem}. Stop it before quorum returns");
        return execute();
    }
    manual.hold(client)?;
    // The cluster may have started the resource since the first check.
    let result = check(&view(client)?).and_then(|()| execute());
    manual.probe(client, result.is_ok())?;
    if result.is_ok() && matching_instances(&before, id).iter().any(|it| it.is_disabled()) {
        eprintln!(
            "{id} is unmanaged until you run 'rota resource debug-stop {id}' or 'rota resource enable {id}', and for at \
             most {} minutes.",
            TEMPORARY_CONSTRAINT_LIFETIME.as_secs() / 60
        );
    } else {
        manual.release(client)?;
    }
    result
}

/// The parameters that the caller exported as `OCF_RESKEY_*`.
fn params_from_env() -> BTreeMap<rota_cib::Text, rota_cib::Text> {
    let pairs = std::env::vars_os().filter_map(|(name, value)| {
        Some((name.to_str()?.strip_prefix("OCF_RESKEY_")?.into(), value.to_str()?.into()))
    });
    pairs.collect()
}

fn unimplemented_failure(reason: &str) -> Failure {
    let message = format!("{reason}\n{TOOL_NAME}: Error performing operation: Unimplemented");
    Failure::new(EXIT_UNIMPLEMENTED, message)
}

/// Refuses a resource that is active on another node.
fn check_not_active_elsewhere(view: &StatusView, manual: &ManualRun<'_>) -> ToolResult {
    let id = &manual.primitive.id;
    let mut nodes = matching_instances(view, id).into_iter().flat_map(|one| &one.nodes);
    let Some(node) = nodes.find(|node| **node != manual.node) else { return Ok(()) };
    let message = format!(
        "{TOOL_NAME}: {id} is active on {node}; a second instance could destroy its data. Disable the resource \
         first. Use --force if you know that it is not running there"
    );
    Err(Failure::new(EXIT_UNSAFE, message))
}

fn execute_agent(
    target: &ResolvedAgent,
    action: Action,
    args: &Args,
    echo: bool,
) -> Result<AgentOutput, Failure> {
    let unknown = || {
        Failure::new(
            EXIT_USAGE,
            format!("{TOOL_NAME}: {} is not a known resource", target.full_name()),
        )
    };
    if target.class != "ocf" {
        let id = target.id.as_deref().unwrap_or_default();
        let message = format!(
            "Operation {action} for {id} ({}) could not be executed (Error: Manual execution of \
             the {} standard is unsupported)",
            target.full_name(),
            target.class
        );
        return Err(unimplemented_failure(&message));
    }
    let agent = Agent::new(Class::Ocf, &target.provider, &target.agent).map_err(|_| unknown())?;
    let given = args.duration("timeout")?;
    let timeout = given.or(target.timeout).unwrap_or(DEFAULT_TIMEOUT);
    let mut params = target.params.clone();
    if let Some(level) = args.value("force-check").or_else(|| args.value("validate")) {
        params.insert("OCF_CHECK_LEVEL".into(), level.into());
    }
    let settings = rota_client::host::config_directory(None).settings().ok();
    let instance = target.id.clone().unwrap_or_else(|| "test".into());
    let configured = || settings.as_ref().map_or_else(host_name, |s| s.node.as_str().into());
    let node = target.node.clone().unwrap_or_else(configured);
    let mut request = Request {
        op: OpId(0),
        note: String::new(),
        resource: instance.clone(),
        instance,
        agent,
        action,
        interval: None,
        timeout,
        node_name: NodeName(node),
        node_uuid: settings.as_ref().map(|s| s.node_id.to_string().into()).unwrap_or_default(),
        params,
        meta: BTreeMap::new(),
    };
    let secrets = rota_runner::resolve_secrets(&mut request)
        .map_err(|error| Failure::new(EXIT_USAGE, format!("{TOOL_NAME}: {error}")))?;
    let config = daemon_runner_config(settings.as_ref());
    let path = config.ocf_root.join("resource.d").join(&target.provider).join(&target.agent);
    let mut command = Command::new(path);
    command.arg(action.as_str()).env_clear().envs(environment(&config, &request));
    if args.has("verbose") {
        // These variables enable debug output and tracing in the OCF shell library.
        command.env("HA_debug", "1").env("OCF_TRACE_RA", "1");
    }
    foreground::run_agent(command, timeout, echo, &secrets).map_err(|_| unknown())
}

/// The environment that the daemon gives agents, so that a manual run fails in the same way.
fn daemon_runner_config(settings: Option<&Settings>) -> Config {
    let mut config = Config { ocf_root: ocf_root(), ..Config::default() };
    if let Some(settings) = settings {
        config.tools = Some(settings.effective_tools_dir()).filter(|dir| dir.is_dir());
        config.extra_env = settings.agent_env.clone();
        let socket = settings.run_dir.join("rota.sock").to_string_lossy().into_owned();
        config.extra_env.insert("ROTA_SOCKET".to_owned(), socket);
    }
    if let Ok(socket) = std::env::var("ROTA_SOCKET") {
        config.extra_env.insert("ROTA_SOCKET".to_owned(), socket);
    }
    config
}

fn print_result(
    command: &str,
    target: &ResolvedAgent,
    agent_output: &AgentOutput,
    xml_argv: Option<&[String]>,
) -> ToolResult {
    let code =
        if agent_output.was_killed { EXIT_TIMEOUT } else { agent_output.exit_code.unwrap_or(1) };
    let streams =
        [("stdout", agent_output.stdout.as_str()), ("stderr", agent_output.stderr.as_str())];
    let prefix = "ocf-exit-reason:";
    let reason =
        agent_output.stderr.lines().filter_map(|line| line.strip_prefix(prefix)).next_back();
    let message = match code {
        0 => String::new(),
        EXIT_TIMEOUT if agent_output.was_killed => {
            format!("{TOOL_NAME}: the agent was killed, by the operation's timeout or by Ctrl-C")
        }
        _ => format!("{TOOL_NAME}: Error performing operation: {}", exit_code_text(code)),
    };
    let text = rc_text(i32::from(code));
    if let Some(words) = xml_argv {
        let mut root = xml_output::new_envelope(TOOL_NAME, words);
        root.children.push(result_element(command, target, code, reason, &streams));
        return xml_output::print_envelope(root, code, &message);
    }
    if agent_output.was_killed {
        return Err(Failure::new(code, message));
    }
    let id = target.id.as_ref().map(|id| format!(" for {id}")).unwrap_or_default();
    let because = reason.map(|reason| format!(": {reason}")).unwrap_or_default();
    out!("Operation {command}{id} ({}) returned {code} ({text}{because})", target.full_name());
    if code == 0 { Ok(()) } else { Err(Failure::new(code, message)) }
}

/// Builds the `resource-agent-action` XML element that reports an agent's result.
fn result_element(
    command: &str,
    target: &ResolvedAgent,
    code: u8,
    reason: Option<&str>,
    streams: &[(&str, &str)],
) -> Element {
    let mut action = element(
        "resource-agent-action",
        &[("action", command), ("class", &target.class), ("type", &target.agent)],
    );
    if let Some(id) = &target.id {
        action.set("rsc", id);
    }
    action.set("provider", &target.provider);
    let code = code.to_string();
    let mut status = element(
        "agent-status",
        &[
            ("code", &code),
            ("message", rc_text(code.parse().unwrap_or(1))),
            ("execution_code", "0"),
            ("execution_message", "complete"),
        ],
    );
    if let Some(reason) = reason {
        status.set("reason", reason);
    }
    action.children = vec![element("overrides", &[]), status];
    let mut outputs = element("command", &[("code", &code)]);
    for (source, text) in streams.iter().filter(|(_, text)| !text.is_empty()) {
        let output = element("output", &[("source", source)]);
        outputs.children.push(Element { text: (*text).to_owned(), ..output });
    }
    if !outputs.children.is_empty() {
        action.children.push(outputs);
    }
    action
}
