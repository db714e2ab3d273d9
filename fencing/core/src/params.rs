//! Parses a device's `pcmk_*` parameters, which configure the fencer.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_types::duration::parse as duration;
use rota_types::{NodeName, Text};

use self::ParameterError::{NotADuration, NotANumber};
use crate::agents;
use crate::device::{Attempts, Device, DeviceId, Targets, Timeouts};

/// Why the value of a device parameter is not used.
#[derive(Debug, thiserror::Error)]
enum ParameterError {
    #[error(
        "this parameter is ignored: with it, a host whose network is down would be reported as \
         powered off"
    )]
    FalseConfirmation,
    #[error(
        "\"{0}\" is not a valid value; use static-list, dynamic-list, status \
         or none"
    )]
    InvalidHostCheck(Text),
    #[error(
        "the value must be 'reboot' (a verified power-off followed by a power-on) or \
         'off' (the node stays off)"
    )]
    InvalidRebootAction,
    #[error("unknown parameter")]
    Unknown,
    #[error("not a number")]
    NotANumber,
    #[error("the value is not a time (30, 30s, 500ms, 2min, 1h)")]
    NotADuration,
    #[error("the host map is not of the form node:plug;node:plug")]
    InvalidHostMap,
}

/// An invalid device parameter. The device is built without it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{parameter}: {problem}")]
pub struct InvalidParameter {
    /// The parameter.
    pub parameter: Text,
    /// Why the parameter is invalid.
    pub problem: Text,
}

impl InvalidParameter {
    fn new(parameter: &str, error: &ParameterError) -> Self {
        Self { parameter: parameter.into(), problem: error.to_string().into() }
    }
}

/// The parameters that the executing node interprets, besides `pcmk_host_check=status` and every `pcmk_<action>_action`
/// other than reboot's.
const EXECUTOR_PARAMS: [&str; 4] =
    ["pcmk_host_argument", "pcmk_status_retries", "pcmk_list_retries", "pcmk_monitor_retries"];

/// The timeout of actions without a `pcmk_<action>_timeout`. It is a device parameter or a cluster property. Pass the
/// cluster property before the device's parameters.
pub const TIMEOUT: &str = "stonith-timeout";

impl Device {
    /// Builds a device from its configured parameters.
    ///
    /// `pcmk_*` parameters are interpreted here, and the rest go to the agent. An invalid one is returned as a finding,
    /// and its default applies.
    pub fn from_params<'a>(
        id: DeviceId,
        agent: impl Into<Text>,
        params: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> (Self, Vec<InvalidParameter>) {
        Self::for_nodes(id, agent, params, &[])
    }

    /// As [`Device::from_params`], with host names resolved to these nodes by [`NodeName::resolve`].
    /// That is faster if `nodes` is sorted.
    pub fn for_nodes<'a>(
        id: DeviceId,
        agent: impl Into<Text>,
        params: impl IntoIterator<Item = (&'a str, &'a str)>,
        nodes: &[&str],
    ) -> (Self, Vec<InvalidParameter>) {
        let mut device = Self::new(id, agent);
        let mut hosts = HostParams { nodes, ..HostParams::default() };
        let mut findings = Vec::new();
        let params: Vec<(&str, &str)> = params.into_iter().collect();
        for (_, value) in params.iter().filter(|(name, _)| *name == TIMEOUT) {
            if let Err(problem) = device.timeouts.set_all(value) {
                findings.push(InvalidParameter::new(TIMEOUT, &problem));
            }
        }
        let mut rest: Vec<_> = params.into_iter().filter(|(name, _)| *name != TIMEOUT).collect();
        // Apply `pcmk_reboot_*` first, because it provides the defaults that `pcmk_off_*` and `pcmk_on_*` override.
        rest.sort_by_key(|(name, _)| !name.starts_with("pcmk_reboot_"));
        for (name, value) in rest {
            if agents::is_unsafe_parameter(&device.agent, name) {
                findings.push(InvalidParameter::new(name, &ParameterError::FalseConfirmation));
            } else if name == "provides" {
                device.unfences |= value == "unfencing";
            } else if !name.starts_with("pcmk_") || is_executor_param(name) {
                if name.ends_with("_retries") && value.trim().parse::<u32>().is_err() {
                    findings.push(InvalidParameter::new(name, &NotANumber));
                    continue;
                }
                device.params.push((name.into(), value.into()));
            } else if let Err(problem) = apply_param(&mut device, &mut hosts, name, value) {
                findings.push(InvalidParameter::new(name, &problem));
            }
        }
        if hosts.host_check.as_deref() == Some("dynamic-list") {
            device.aliases.clone_from(&hosts.plugs);
        }
        if device.is_auxiliary() && hosts.host_check.is_none() && hosts.plugs.is_empty() {
            // The device applies to every node whose level includes it.
            hosts.host_check = Some("none".into());
        }
        match hosts.into_targets() {
            Ok(targets) => {
                if matches!(targets, Targets::Asked(_)) {
                    device.params.push(("pcmk_host_check".into(), "status".into()));
                }
                device.targets = targets;
            }
            Err(problem) => findings.push(InvalidParameter::new("pcmk_host_check", &problem)),
        }
        (device, findings)
    }
}

fn is_executor_param(name: &str) -> bool {
    EXECUTOR_PARAMS.contains(&name) || (name.ends_with("_action") && name != "pcmk_reboot_action")
}

#[derive(Default)]
struct HostParams<'a> {
    nodes: &'a [&'a str],
    plugs: BTreeMap<NodeName, Text>,
    host_check: Option<Text>,
}

impl HostParams<'_> {
    fn resolve_node(&self, name: &str) -> NodeName {
        match self.nodes.binary_search(&name) {
            Ok(_) => name.into(),
            Err(_) => NodeName::canonical(name, self.nodes.iter().copied()),
        }
    }

    /// Parses a host map and resolves its node names. Exact spellings come last, so that they override others.
    fn resolve_map(&self, value: &str) -> Result<Vec<(NodeName, Text)>, ParameterError> {
        let mut entries = parse_host_map(value)?;
        entries.sort_by_cached_key(|(host, _)| self.nodes.contains(&host.as_str()));
        Ok(entries
            .into_iter()
            .map(|(host, text)| (self.resolve_node(host.as_str()), text))
            .collect())
    }

    fn into_targets(self) -> Result<Targets, ParameterError> {
        match self.host_check.as_deref() {
            None if self.plugs.is_empty() => Ok(Targets::Listed(None)),
            None | Some("static-list") => Ok(Targets::Static(self.plugs)),
            Some("dynamic-list") => Ok(Targets::Listed(None)),
            Some("none") => Ok(Targets::Any(self.plugs)),
            Some("status") => Ok(Targets::Asked(self.plugs)),
            Some(other) => Err(ParameterError::InvalidHostCheck(other.into())),
        }
    }
}

fn apply_param(
    device: &mut Device,
    hosts: &mut HostParams<'_>,
    name: &str,
    value: &str,
) -> Result<(), ParameterError> {
    match name {
        "pcmk_host_list" => {
            for host in value.split([' ', ',', ';', '\t']).filter(|h| !h.is_empty()) {
                let node = hosts.resolve_node(host);
                hosts.plugs.entry(node.clone()).or_insert(node.0);
            }
        }
        "pcmk_host_map" => {
            let map = hosts.resolve_map(value)?;
            if device.agent == "fence_rota_redfish"
                && map.iter().any(|(node, plug)| node.0 == *plug)
            {
                // An empty `nodename` marks the plug as explicit although it equals the node's name. A configured one
                // wins.
                device.params.insert(0, (crate::multi_host::NODE_NAME.into(), Text::default()));
            }
            hosts.plugs.extend(map);
        }
        "pcmk_host_check" => hosts.host_check = Some(value.into()),
        "pcmk_delay_base" if value.contains(':') => {
            for (node, delay) in hosts.resolve_map(value)? {
                device.delay.base_by_node.insert(node, duration(&delay).ok_or(NotADuration)?);
            }
        }
        "pcmk_delay_base" => device.delay.base = duration(value).ok_or(NotADuration)?,
        "pcmk_delay_max" => device.delay.max = duration(value).ok_or(NotADuration)?,
        "pcmk_action_limit" => {
            let limit: i64 = value.trim().parse().map_err(|_| NotANumber)?;
            device.action_limit = u32::try_from(limit).ok().filter(|limit| *limit > 0);
        }
        "pcmk_reboot_action" => match value {
            "off" => device.stays_off = true,
            "reboot" => {}
            _ => {
                return Err(ParameterError::InvalidRebootAction);
            }
        },
        "pcmk_off_timeout" => set_timeout(&mut device.timeouts.off, value)?,
        "pcmk_on_timeout" => set_timeout(&mut device.timeouts.on, value)?,
        "pcmk_status_timeout" => set_timeout(&mut device.timeouts.status, value)?,
        "pcmk_monitor_timeout" | "pcmk_list_timeout" => {
            set_timeout(&mut device.timeouts.monitor, value)?;
        }
        "pcmk_reboot_timeout" => {
            set_timeout(&mut device.timeouts.off, value)?;
            set_timeout(&mut device.timeouts.on, value)?;
        }
        "pcmk_reboot_retries" => {
            let tries = Some(value.trim().parse().map_err(|_| NotANumber)?);
            device.attempts = Attempts { off: tries, on: tries };
        }
        "pcmk_off_retries" => {
            device.attempts.off = Some(value.trim().parse().map_err(|_| NotANumber)?);
        }
        "pcmk_on_retries" => {
            device.attempts.on = Some(value.trim().parse().map_err(|_| NotANumber)?);
        }
        _ => return Err(ParameterError::Unknown),
    }
    Ok(())
}

impl Timeouts {
    fn set_all(&mut self, text: &str) -> Result<(), ParameterError> {
        let Self { off, on, status, monitor } = self;
        [off, on, status, monitor].into_iter().try_for_each(|timeout| set_timeout(timeout, text))
    }
}

/// Sets a timeout. A value of 0 keeps the default.
fn set_timeout(timeout: &mut Duration, text: &str) -> Result<(), ParameterError> {
    let parsed = duration(text).ok_or(NotADuration)?;
    if !parsed.is_zero() {
        *timeout = parsed;
    }
    Ok(())
}

/// Parses `n1:1;n2:2,3`. Entries are separated by `;` or whitespace, and a backslash escapes the next character.
fn parse_host_map(value: &str) -> Result<Vec<(NodeName, Text)>, ParameterError> {
    let mut entries = Vec::new();
    let (mut node, mut text) = (None, String::new());
    let mut chars = value.chars().chain([';']);
    while let Some(c) = chars.next() {
        match c {
            '\\' => text.extend(chars.next()),
            ':' | '=' if node.is_none() => node = Some(std::mem::take(&mut text)),
            ';' | ' ' | '\t' | '\n' => match node.take() {
                Some(name) if !name.is_empty() && !text.is_empty() => {
                    entries.push((NodeName(name.into()), std::mem::take(&mut text).into()));
                }
                None if text.is_empty() => {}
                Some(_) | None => {
                    return Err(ParameterError::InvalidHostMap);
                }
            },
            other => text.push(other),
        }
    }
    Ok(entries)
}
