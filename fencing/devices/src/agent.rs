//! Runs unmodified upstream `fence_*` agents (see FenceAgentAPI.md in fence-agents).
//!
//! Parameters are passed as `name=value` lines on standard input, which keeps secrets out of the argument list. The
//! result is the exit code, with messages on standard error.

use std::path::Path;

use rota_cib::secret::Secrets;
use rota_cib::validate::corosync;
use rota_fencing::off_state::SETTLING_TIME;
use rota_fencing::{Action, Reply, agents};
use rota_system::process::metadata::Metadata;
use rota_types::Text;
use tokio::time::{Instant, sleep};
use zeroize::Zeroizing;

use crate::child::{self, ExitKind, ProcessResult};
use crate::device::DeviceCall;
use crate::host_list::HostList;
use crate::limits::RETRY_CUTOFF_FRACTION;
use crate::preflight::{MISSING_AS_OFF, is_falsy};
use crate::registry::ClusterToolPaths;
use crate::sanitize::sanitize_line;
use crate::{Error, Params, implied_parameters};

/// The exit code of "status" for a host that is off.
const STATUS_OFF: i32 = 2;

/// The message for an agent that cannot confirm a power-off.
pub(crate) const NO_STATUS: &str = "has no 'status' action, and pcmk_status_action names no other action that \
     reports the power: it cannot confirm that a host is off";

/// Hypervisor agents that report a suspended VM as off. "on" would resume the VM with its services still running, after
/// they were recovered elsewhere.
const SUSPENDABLE_VM_AGENTS: [&str; 7] = [
    "fence_pve",
    "fence_rhevm",
    "fence_vbox",
    "fence_virsh",
    "fence_vmware",
    "fence_vmware_rest",
    "fence_vmware_soap",
];

/// The upstream agent that reads only a Redfish system's power state, which can be "off" seconds before the power goes.
const REDFISH_AGENT: &str = "fence_redfish";

/// What upstream agents print for "off" when they sent no power command.
const ALREADY_OFF_OUTPUT: &str = "Already OFF";

/// An upstream agent bound to one device call.
pub(crate) struct ExternalAgent<'a> {
    pub path: &'a Path,
    pub metadata: &'a Metadata,
    pub call: &'a DeviceCall,
    pub tools: Option<&'a ClusterToolPaths>,
    pub deadline: Instant,
}

impl ExternalAgent<'_> {
    /// Runs the action. "reboot" is never passed to an agent.
    ///
    /// Each outlet is switched and queried separately, because SNMP PDU agents report the state of the first outlet for
    /// all. A host still powered by its second outlet would count as off.
    pub async fn run(&self, action: Action) -> Reply {
        let outlets = match action {
            Action::Off | Action::On | Action::Status => self.calls_per_outlet(),
            Action::Monitor => Vec::new(),
        };
        if outlets.len() < 2 {
            return self.run_on_outlet(action).await;
        }
        let mut last = None;
        for call in outlets {
            let single = ExternalAgent { call: &call, ..*self };
            match (action, single.run_on_outlet(action).await) {
                (Action::Off, reply @ Reply::ProvenOff { .. })
                | (Action::On, reply @ Reply::On)
                | (Action::Status, reply @ Reply::Off) => last = Some(reply),
                // Stop at the first outlet that is on or that failed: the host may still have power.
                (_, other) => return other,
            }
        }
        last.unwrap_or(Reply::Works)
    }

    /// Splits the call into one per outlet of the host (`pcmk_host_map="n1:3,4"`, or `port=3,4`).
    fn calls_per_outlet(&self) -> Vec<DeviceCall> {
        let call = self.call;
        let fixed = ["port", "plug"].into_iter().find(|name| call.params.get(name).is_some());
        let all = match (host_argument(&call.params, self.metadata), fixed) {
            (Some(_), _) => call.plug.as_str(),
            (None, Some(name)) => call.params.get(name).unwrap_or_default(),
            (None, None) => return Vec::new(),
        };
        let named = all.split(',').map(str::trim).filter(|outlet| !outlet.is_empty());
        let single = |outlet: &str| {
            let mut single = DeviceCall { plug: outlet.into(), ..call.clone() };
            if let Some(name) = fixed {
                single.params.set(name, outlet);
            }
            single
        };
        named.map(single).collect()
    }

    async fn run_on_outlet(&self, action: Action) -> Reply {
        match action {
            Action::Off => self.power_off().await,
            Action::On => self.run_expecting_success("on", |_| Reply::On).await,
            Action::Status => self.status().await,
            // A single-host device exits with 2 while its host is off, which is not a failure.
            Action::Monitor => match self.invoke_with_retries("monitor").await {
                Ok(ProcessResult { end: ExitKind::Exited(0 | STATUS_OFF), .. }) => Reply::Works,
                Ok(output) => self.failure_reply("monitor", &output),
                Err(reply) => reply,
            },
        }
    }

    /// The nodes that the device lists, with their plug names.
    pub async fn list(&self) -> Result<HostList, Error> {
        match self.invoke_with_retries("list").await {
            Ok(ProcessResult { end: ExitKind::Exited(0), stdout: text, .. }) => {
                let plug = |line: &str| {
                    // Some agents print a space-separated table of name, number and state.
                    let name = || line.split_whitespace().next().unwrap_or_default().to_owned();
                    let (port, alias) = line.split_once(',').map_or_else(
                        || (name(), ""),
                        |(port, alias)| (port.trim().into(), alias.trim()),
                    );
                    (Text::from(port), Text::from(alias))
                };
                let usable = |line: &&str| !line.trim().is_empty() && *line != "N/A";
                Ok(HostList::from_ports(text.lines().filter(usable).map(plug)))
            }
            Ok(output) => Err(self.reply_to_error(&self.failure_reply("list", &output))),
            Err(reply) => Err(self.reply_to_error(&reply)),
        }
    }

    fn reply_to_error(&self, reply: &Reply) -> Error {
        Error::Agent { agent: self.call.agent.clone(), problem: reply.to_string().into() }
    }

    /// Powers off and confirms with a status query, unless the agent needs no confirmation.
    async fn power_off(&self) -> Reply {
        let agent = &self.call.agent;
        if agents::is_evacuation_agent(agent) {
            if self.call.params.get(agents::FENCING_CONFIRMED).is_some() {
                return self.run_expecting_success("off", |_| Reply::Works).await;
            }
            let why = format!(
                "{agent} powers nothing off, so it runs only after another device of its fencing level has fenced the \
                 host"
            );
            return Reply::Refused { why: why.into() };
        }
        if let Some(refused) = refuse_if_needs_corosync(agent) {
            return refused;
        }
        let output = match self.invoke_with_retries("off").await {
            Ok(output @ ProcessResult { end: ExitKind::Exited(0), .. }) => output,
            Ok(output) => return self.failure_reply("off", &output),
            Err(reply) => return reply,
        };
        if self.may_be_suspended(&output)
            && let Some(failed) = self.resume_and_power_off().await
        {
            return failed;
        }
        if agents::is_heuristic(agent) {
            return Reply::Works;
        }
        if agents::is_kdump_agent(agent) {
            let how = format!("{agent}: the host has crashed and is writing a crash dump");
            return Reply::ProvenOff { how: how.into() };
        }
        if !self.metadata.supports_action("status")
            && self.call.params.get("pcmk_status_action").is_none()
        {
            let why = format!("the power-off succeeded, but {agent} {NO_STATUS}");
            return Reply::Refused { why: why.into() };
        }
        match self.status().await {
            Reply::Off => {
                let how =
                    format!("{agent}: the power-off succeeded, and a status query confirmed it");
                Reply::ProvenOff { how: how.into() }
            }
            Reply::On => Reply::Refused {
                why: "the power-off succeeded, but a status query reports that the power is on"
                    .into(),
            },
            other => other,
        }
    }

    /// Whether a VM that was reported as already off may only be suspended. False with `missing_as_off`, because a
    /// missing VM could not be resumed.
    fn may_be_suspended(&self, output: &ProcessResult) -> bool {
        let (call, message) = (self.call, &output.stdout);
        message.contains(ALREADY_OFF_OUTPUT)
            && SUSPENDABLE_VM_AGENTS.contains(&call.agent.as_str())
            && call.params.get(MISSING_AS_OFF).is_none_or(is_falsy)
    }

    /// Powers a possibly suspended VM on and off again to discard its saved memory. This is safe because its resources
    /// are not recovered until fencing is confirmed. Returns the failure, if any.
    async fn resume_and_power_off(&self) -> Option<Reply> {
        for action in ["on", "off"] {
            match self.run_expecting_success(action, |_| Reply::Works).await {
                Reply::Works => {}
                failed => {
                    let why = format!(
                        "the host was already off but may only be suspended, and could not be \
                         resumed to power it off: {failed}"
                    );
                    return Some(Reply::Unreachable { why: why.into() });
                }
            }
        }
        None
    }

    /// The power state, for status queries and for the confirmation of a power-off.
    async fn status(&self) -> Reply {
        let reply = self.query_status().await;
        if reply != Reply::Off || self.call.agent != REDFISH_AGENT {
            return reply;
        }
        if Instant::now() + SETTLING_TIME >= self.deadline {
            let why =
                format!("the power is reported as off, which counts only after {SETTLING_TIME:?}");
            return Reply::TimedOut { why: why.into() };
        }
        sleep(SETTLING_TIME).await;
        self.query_status().await
    }

    async fn query_status(&self) -> Reply {
        match self.invoke_with_retries("status").await {
            Ok(ProcessResult { end: ExitKind::Exited(STATUS_OFF), .. }) => Reply::Off,
            Ok(ProcessResult { end: ExitKind::Exited(0), .. }) => Reply::On,
            Ok(output) => self.failure_reply("status", &output),
            Err(reply) => reply,
        }
    }

    async fn run_expecting_success(
        &self,
        action: &str,
        on_success: impl Fn(&ProcessResult) -> Reply,
    ) -> Reply {
        match self.invoke_with_retries(action).await {
            Ok(output @ ProcessResult { end: ExitKind::Exited(0), .. }) => on_success(&output),
            Ok(output) => self.failure_reply(action, &output),
            Err(reply) => reply,
        }
    }

    /// Runs the agent with retries. `pcmk_<action>_retries` is the total number of attempts.
    async fn invoke_with_retries(&self, action: &str) -> Result<ProcessResult, Reply> {
        let started_at = Instant::now();
        let last = started_at + (self.deadline - started_at).mul_f64(RETRY_CUTOFF_FRACTION);
        let mut left = self.max_attempts(action);
        loop {
            let output = self.invoke_once(action).await?;
            left = left.saturating_sub(1);
            let is_answer = matches!(output.end, ExitKind::Exited(0 | STATUS_OFF));
            if is_answer || left == 0 || Instant::now() >= last {
                return Ok(output);
            }
        }
    }

    /// How often the agent is run for `action` at most. Power commands get one attempt, because the fencer tries
    /// another node first. So does "status" by default, because recovery waits for it.
    fn max_attempts(&self, action: &str) -> u32 {
        let usual = match action {
            "monitor" | "list" => 2,
            "status" => 1,
            _ => return 1,
        };
        let set = self.call.params.get(&format!("pcmk_{action}_retries"));
        set.and_then(|set| set.trim().parse().ok()).unwrap_or(usual)
    }

    /// Runs the agent once. A failure outside the agent is returned as the final reply.
    async fn invoke_once(&self, action: &str) -> Result<ProcessResult, Reply> {
        let input = self
            .build_stdin(action)
            .map_err(|error| Reply::Refused { why: error.to_string().into() })?;
        let output = child::run(self.path, &[], &input, self.tools, self.deadline).await;
        match &output.end {
            ExitKind::TimedOut => {
                let why = format!("{action}: the agent timed out and was killed");
                Err(Reply::TimedOut { why: why.into() })
            }
            ExitKind::Failed(why) => {
                Err(Reply::Unreachable { why: format!("{}: {why}", self.path.display()).into() })
            }
            ExitKind::Exited(_) | ExitKind::Signaled(_) | ExitKind::Cancelled | ExitKind::Lost => {
                Ok(output)
            }
        }
    }

    /// The agent's standard input.
    fn build_stdin(&self, action: &str) -> Result<Zeroizing<String>, Error> {
        let (call, left) = (self.call, self.deadline - Instant::now());
        let alias = format!("pcmk_{action}_action");
        let mut lines = Zeroizing::new(String::new());
        let mut add = |name: &str, value: &str| -> Result<(), Error> {
            check_value(name, value)?;
            lines.push_str(name);
            lines.push('=');
            lines.push_str(value);
            lines.push('\n');
            Ok(())
        };
        for (name, value) in call.params.iter() {
            // An `action` device parameter is a legacy misconfiguration and would override the requested action.
            if !name.starts_with("pcmk_")
                && name != "action"
                && !agents::is_unsafe_parameter(&call.agent, name)
            {
                add(name, value)?;
            }
        }
        for (name, value) in
            implied_parameters::implied_values(&call.params, self.metadata, self.tools, left)
        {
            add(name, &value)?;
        }
        add("action", call.params.get(&alias).unwrap_or(action))?;
        if let Some(target) = &call.target {
            add("nodename", target.as_str())?;
            if let Some(argument) = host_argument(&call.params, self.metadata) {
                add(argument, &call.plug)?;
            }
        }
        Ok(lines)
    }

    /// Reports a failed agent run as unreachable. Exit code 1 can also mean refused, but another node may succeed.
    fn failure_reply(&self, action: &str, output: &ProcessResult) -> Reply {
        let code = match output.end {
            ExitKind::Exited(code) => format!("code {code}"),
            _ => "a signal".into(),
        };
        let message = last_error_line(output, &self.call.params);
        Reply::Unreachable { why: format!("{action} failed with {code}: {message}").into() }
    }
}

/// The refusal for an agent that cannot confirm fencing without Corosync.
pub(crate) fn refuse_if_needs_corosync(agent: &str) -> Option<Reply> {
    let dependency = corosync::dependency_warning(None, agent)?;
    Some(Reply::Refused { why: format!("{agent} needs {dependency}").into() })
}

/// The last meaningful line of the agent's output, with secrets redacted.
fn last_error_line(output: &ProcessResult, params: &Params) -> String {
    let text = if output.stderr.is_empty() { &output.stdout } else { &output.stderr };
    // Upstream agents end every error with a usage hint.
    let is_meaningful = |line: &&str| !line.is_empty() && !line.ends_with("'-h' for usage");
    let last = text.lines().map(str::trim).rfind(is_meaningful).unwrap_or("no output");
    // Strip the timestamp, so that identical errors compare equal.
    let message = last.split_once(" ERROR: ").map_or(last, |(_, why)| why);
    sanitize_line(&Secrets::from_iter(params.iter()).redact(message))
}

/// The parameter that carries the target: `pcmk_host_argument` if set, otherwise `port` or `plug` if the agent supports
/// one.
fn host_argument<'a>(params: &'a Params, metadata: &Metadata) -> Option<&'a str> {
    match params.get("pcmk_host_argument") {
        Some("none") => None,
        Some(named) => Some(named),
        // A value that the administrator gave is not overridden.
        None if params.get("port").or(params.get("plug")).is_some() => None,
        None => ["port", "plug"].into_iter().find(|name| metadata.parameter(name).is_some()),
    }
}

/// Rejects values that the agents' line format cannot carry.
pub(crate) fn check_value(name: &str, value: &str) -> Result<(), Error> {
    let problem = if value.contains(['\n', '\r', '\0']) || name.contains(['\n', '\r', '=', '\0']) {
        "the value contains a line break, which would inject another parameter"
    } else if value != value.trim_end() {
        "the value ends with a blank, which fence agents cut off"
    } else if value.len() > 1 && value.starts_with('"') && value.ends_with('"') {
        "the value is quoted, and fence agents take the quotes away"
    } else {
        return Ok(());
    };
    Err(Error::Parameter { name: name.into(), problem: problem.into() })
}
