//! `--force-*` and `--validate`: run an agent on this host, bypassing the cluster.

use std::collections::BTreeMap;
use std::process::Command;
use std::time::Duration;

use rota_ids::NodeName;
use rota_runner::{Action, Agent, Class, Config, OpId, Request, environment};
use rota_settings::Settings;

use super::super::args::Args;
use super::super::crm_mon::history::rc_text;
use super::super::fail::{Failure, Outcome, TIMEOUT as TIME_IS_UP, UNSAFE, USAGE, meaning};
use super::super::result;
use super::super::source::{Source, host_name};
use super::agents::ocf_root;
use super::before_eyes::{self, Ended};
use super::subject::Subject;
use super::{TOOL, find};
use crate::view::{View, meant};
use rota_tree::{Element, element};

/// The agent action for each option.
const ACTIONS: &[(&str, Action)] = &[
    ("force-start", Action::Start),
    ("force-stop", Action::Stop),
    ("force-promote", Action::Promote),
    ("force-demote", Action::Demote),
    ("force-check", Action::Monitor),
    ("validate", Action::ValidateAll),
];

const UNIMPLEMENTED: u8 = 3;

/// The default operation timeout.
const TIMEOUT: Duration = Duration::from_secs(20);

/// Whether an option runs an agent.
pub fn is_it(command: &str) -> bool {
    ACTIONS.iter().any(|(known, _)| *known == command)
}

/// Runs a resource's agent, or the one named by `--class`, `--provider` and `--agent`.
pub fn run(command: &str, args: &Args, words: &[String]) -> Outcome {
    let Some((_, action)) = ACTIONS.iter().find(|(known, _)| *known == command) else {
        return Err(Failure::new(USAGE, format!("{TOOL}: --{command} is not an agent action")));
    };
    let mut subject = match (args.value("resource"), args.value("agent")) {
        (Some(id), _) => {
            let mut source = Source::open()?;
            let cib = source.cib()?;
            let primitives = find(&cib, id)?.primitives();
            let inner = primitives.iter().find(|primitive| primitive.id == id);
            let [primitive] = inner.map_or(primitives, std::slice::from_ref) else {
                let words = format!("Sorry, the {command} option doesn't support group resources");
                return Err(unimplemented(&words));
            };
            if matches!(action, Action::Start | Action::Promote) && !args.has("force") {
                refuse_second(&mut source, &Source::open()?.view()?, id)?;
            }
            Subject::of(&cib, primitive, source.node_or_local(None)?, *action)
        }
        (None, Some(agent)) => Subject {
            id: None,
            node: None,
            class: args.value("class").unwrap_or("ocf").to_owned(),
            provider: args.value("provider").unwrap_or_default().to_owned(),
            agent: agent.to_owned(),
            params: inherited(),
            timeout: None,
        },
        (None, None) => {
            return Err(Failure::new(USAGE, format!("{TOOL}: Must supply a resource id with -r")));
        }
    };
    let given = args.each().filter(|(key, _)| *key == "option").filter_map(|(_, value)| value);
    for pair in given.chain(args.words.iter().map(String::as_str)) {
        let wrong = || Failure::new(USAGE, format!("{TOOL}: '{pair}' is not NAME=VALUE"));
        let (name, value) = pair.split_once('=').ok_or_else(wrong)?;
        subject.params.insert(name.into(), value.into());
    }
    let xml = (args.value("output-as") == Some("xml")).then_some(words);
    let ended = execute(&subject, *action, args, xml.is_none())?;
    report(command, &subject, &ended, xml)
}

/// The parameters that the caller exported as `OCF_RESKEY_*`.
fn inherited() -> BTreeMap<rota_cib::Text, rota_cib::Text> {
    let pairs = std::env::vars_os().filter_map(|(name, value)| {
        Some((name.to_str()?.strip_prefix("OCF_RESKEY_")?.into(), value.to_str()?.into()))
    });
    pairs.collect()
}

fn unimplemented(why: &str) -> Failure {
    let words = format!("{why}\n{TOOL}: Error performing operation: Unimplemented");
    Failure::new(UNIMPLEMENTED, words)
}

/// Refuses a resource that is active on another node.
fn refuse_second(source: &mut Source, view: &View, id: &str) -> Outcome {
    let here = source.node_or_local(None)?;
    let mut places = meant(view, id).into_iter().flat_map(|one| &one.nodes);
    match places.find(|node| **node != here) {
        Some(node) if source.client().is_some() => {
            let words = format!(
                "{TOOL}: {id} is active on {node}; a second instance could destroy its data. Disable the resource \
                 first, or use --force if you know that it is not running there"
            );
            Err(Failure::new(UNSAFE, words))
        }
        Some(_) | None => Ok(()),
    }
}

fn execute(
    subject: &Subject,
    action: Action,
    args: &Args,
    is_shown: bool,
) -> Result<Ended, Failure> {
    let unknown =
        || Failure::new(USAGE, format!("{TOOL}: {} is not a known resource", subject.spec()));
    if subject.class != "ocf" {
        let id = subject.id.as_deref().unwrap_or_default();
        let words = format!(
            "Operation {action} for {id} ({}) could not be executed (Error: Manual execution of \
             the {} standard is unsupported)",
            subject.spec(),
            subject.class
        );
        return Err(unimplemented(&words));
    }
    let agent = Agent::new(Class::Ocf, &subject.provider, &subject.agent).map_err(|_| unknown())?;
    let given = args.duration("timeout")?;
    let timeout = given.or(subject.timeout).unwrap_or(TIMEOUT);
    let mut params = subject.params.clone();
    if let Some(level) = args.value("force-check").or_else(|| args.value("validate")) {
        params.insert("OCF_CHECK_LEVEL".into(), level.into());
    }
    let settings = crate::host::directory(None).settings().ok();
    let instance = subject.id.clone().unwrap_or_else(|| "test".into());
    let configured = || settings.as_ref().map_or_else(host_name, |s| s.node.as_str().into());
    let node = subject.node.clone().unwrap_or_else(configured);
    let request = Request {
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
    let config = as_daemon(settings.as_ref());
    let path = config.ocf_root.join("resource.d").join(&subject.provider).join(&subject.agent);
    let mut command = Command::new(path);
    command.arg(action.as_str()).env_clear().envs(environment(&config, &request));
    if args.has("verbose") {
        // These enable debug output and tracing in the OCF shell library.
        command.env("HA_debug", "1").env("OCF_TRACE_RA", "1");
    }
    before_eyes::run(command, timeout, is_shown).map_err(|_| unknown())
}

/// The environment that the daemon gives agents, so that a manual run fails in the same way.
fn as_daemon(settings: Option<&Settings>) -> Config {
    let mut config = Config { ocf_root: ocf_root(), ..Config::default() };
    if let Some(settings) = settings {
        config.tools = Some(settings.tools()).filter(|dir| dir.is_dir());
        config.extra_env = settings.agent_env.clone();
        let socket = settings.run_dir.join("rota.sock").to_string_lossy().into_owned();
        config.extra_env.insert("ROTA_SOCKET".to_owned(), socket);
    }
    if let Ok(socket) = std::env::var("ROTA_SOCKET") {
        config.extra_env.insert("ROTA_SOCKET".to_owned(), socket);
    }
    config
}

fn report(command: &str, subject: &Subject, ended: &Ended, xml: Option<&[String]>) -> Outcome {
    let code = if ended.was_ended { TIME_IS_UP } else { ended.code.unwrap_or(1) };
    let said = [("stdout", ended.stdout.as_str()), ("stderr", ended.stderr.as_str())];
    let prefix = "ocf-exit-reason:";
    let reason = ended.stderr.lines().filter_map(|line| line.strip_prefix(prefix)).next_back();
    let why = match code {
        0 => String::new(),
        TIME_IS_UP if ended.was_ended => {
            format!("{TOOL}: the agent was killed, by the operation's timeout or by Ctrl-C")
        }
        _ => format!("{TOOL}: Error performing operation: {}", meaning(code)),
    };
    let text = rc_text(i32::from(code));
    if let Some(words) = xml {
        let mut root = result::begin(TOOL, words);
        root.children.push(described(command, subject, code, reason, &said));
        return result::end(root, code, &why);
    }
    if ended.was_ended {
        return Err(Failure::new(code, why));
    }
    let id = subject.id.as_ref().map(|id| format!(" for {id}")).unwrap_or_default();
    let because = reason.map(|reason| format!(": {reason}")).unwrap_or_default();
    out!("Operation {command}{id} ({}) returned {code} ({text}{because})", subject.spec());
    if code == 0 { Ok(()) } else { Err(Failure::new(code, why)) }
}

/// The result as an XML element.
fn described(
    command: &str,
    subject: &Subject,
    code: u8,
    reason: Option<&str>,
    said: &[(&str, &str)],
) -> Element {
    let mut action = element(
        "resource-agent-action",
        &[("action", command), ("class", &subject.class), ("type", &subject.agent)],
    );
    if let Some(id) = &subject.id {
        action.set("rsc", id);
    }
    action.set("provider", &subject.provider);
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
    for (source, text) in said.iter().filter(|(_, text)| !text.is_empty()) {
        let output = element("output", &[("source", source)]);
        outputs.children.push(Element { text: (*text).to_owned(), ..output });
    }
    if !outputs.children.is_empty() {
        action.children.push(outputs);
    }
    action
}
