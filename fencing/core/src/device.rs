//! A fence device's agent, parameters, targets and timeouts.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_types::{NodeName, Text};
use serde::{Deserialize, Serialize};

use crate::agents;
use crate::limits::{ATTEMPTS_MIN, EXECUTORS_PER_ROUND};
use crate::request::{Action, RandomFraction};

/// The name of a configured fence device.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct DeviceId(pub Text);

impl From<&str> for DeviceId {
    fn from(name: &str) -> Self {
        Self(name.into())
    }
}

impl std::fmt::Display for DeviceId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

/// A configured fence device, built by [`Device::from_params`].
///
/// `Debug` omits the parameter values, which include the password.
#[derive(Clone, PartialEq, Eq)]
pub struct Device {
    /// The fence device's name.
    pub id: DeviceId,
    /// The fence agent, such as `fence_ipmilan`.
    pub agent: Text,
    /// The agent's parameters, plus the `pcmk_*` ones that the executing node interprets.
    pub params: Vec<(Text, Text)>,
    /// The nodes that the device can fence.
    pub targets: Targets,
    /// The names of nodes in the device's own list, where they differ (`pcmk_host_map`).
    pub aliases: BTreeMap<NodeName, Text>,
    /// How long each action may take.
    pub timeouts: Timeouts,
    /// How many attempts each action gets in one pass through the fencing levels.
    pub attempts: Attempts,
    /// The maximum number of concurrent actions on the device (`pcmk_action_limit`); `None` for no limit.
    pub action_limit: Option<u32>,
    /// The delay before fencing.
    pub delay: Delay,
    /// Whether "on" means unfencing (`automatic` in the agent's metadata), and so is not part of a reboot.
    pub unfences: bool,
    /// Whether a reboot leaves the host powered off (`pcmk_reboot_action=off`).
    pub stays_off: bool,
}

/// The nodes that a device can fence, with their plug names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Targets {
    /// From `pcmk_host_list` and `pcmk_host_map`. The plug text is passed on unchanged, and "2,3" means both outlets.
    Static(BTreeMap<NodeName, Text>),
    /// From the agent's `list` action, or `None` until that has run. Until then the device fences no node, because
    /// powering off the wrong host would count as successful fencing.
    Listed(Option<BTreeMap<NodeName, Text>>),
    /// `pcmk_host_check=none`: the device can fence every node. The map holds `pcmk_host_map`.
    Any(BTreeMap<NodeName, Text>),
    /// `pcmk_host_check=status`: the executing node first queries the target's status, and refuses if the device
    /// reports none. The map holds `pcmk_host_map`.
    Asked(BTreeMap<NodeName, Text>),
}

impl Targets {
    /// The node's plug name at the device; `None` if the device cannot fence the node.
    pub fn plug(&self, node: &NodeName) -> Option<Text> {
        match self {
            Self::Static(map) | Self::Listed(Some(map)) => map.get(node).cloned(),
            Self::Listed(None) => None,
            Self::Any(names) | Self::Asked(names) => {
                Some(names.get(node).unwrap_or(&node.0).clone())
            }
        }
    }
}

/// How long one attempt at each action may take (`pcmk_<action>_timeout`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timeouts {
    /// The timeout of "off", including its verification.
    pub off: Duration,
    /// The timeout of "on".
    pub on: Duration,
    /// The timeout of "status".
    pub status: Duration,
    /// The timeout of "monitor" and "list".
    pub monitor: Duration,
}

impl Default for Timeouts {
    fn default() -> Self {
        // The default of Pacemaker's `stonith-timeout`.
        let minute = Duration::from_secs(60);
        Self { off: minute, on: minute, status: minute, monitor: minute }
    }
}

impl Timeouts {
    /// The timeout of one attempt at `action`.
    pub fn for_action(&self, action: Action) -> Duration {
        match action {
            Action::Off => self.off,
            Action::On => self.on,
            Action::Status => self.status,
            Action::Monitor => self.monitor,
        }
    }
}

/// The total attempts per pass through the fencing levels (`pcmk_<action>_retries`); `None` if not configured.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Attempts {
    /// The number of attempts at "off".
    pub off: Option<u32>,
    /// The number of attempts at "on".
    pub on: Option<u32>,
}

impl Attempts {
    /// The attempts for this action. The executing node retries status and monitor itself.
    fn for_action(&self, action: Action) -> Option<u32> {
        match action {
            Action::Off => self.off,
            Action::On => self.on,
            Action::Status | Action::Monitor => Some(1),
        }
    }
}

/// The delay before fencing, which keeps both sides of a fence race from succeeding.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Delay {
    /// `pcmk_delay_base` for every target that has none of its own.
    pub base: Duration,
    /// `pcmk_delay_base` as a map from node to delay.
    pub base_by_node: BTreeMap<NodeName, Duration>,
    /// `pcmk_delay_max`: the base plus a random part never exceeds it. Zero: no random part.
    pub max: Duration,
}

impl Delay {
    /// The fencing delay for `target`. `jitter` selects the random part.
    pub fn for_target(&self, target: &NodeName, jitter: RandomFraction) -> Duration {
        let base = self.base_by_node.get(target).copied().unwrap_or(self.base);
        base + jitter.scale(self.max.saturating_sub(base))
    }
}

impl Device {
    /// A device with Pacemaker's defaults and no targets.
    pub fn new(id: impl Into<DeviceId>, agent: impl Into<Text>) -> Self {
        let agent = agent.into();
        Self {
            id: id.into(),
            unfences: agents::is_fabric_agent(&agent),
            agent,
            params: Vec::new(),
            targets: Targets::Listed(None),
            aliases: BTreeMap::new(),
            timeouts: Timeouts::default(),
            attempts: Attempts::default(),
            action_limit: Some(1),
            delay: Delay::default(),
            stays_off: false,
        }
    }

    /// Whether this is a heuristic, whose "off" only permits the other devices of its level to act.
    pub fn is_heuristic(&self) -> bool {
        agents::is_heuristic(&self.agent)
    }

    /// Whether the device has a host's instances evacuated, once the other devices of its level have fenced the host.
    pub fn is_evacuator(&self) -> bool {
        agents::is_evacuation_agent(&self.agent)
    }

    /// Whether the device fences nothing itself, and acts only before or after the other devices of a level.
    pub fn is_auxiliary(&self) -> bool {
        self.is_heuristic() || self.is_evacuator()
    }

    /// Whether the device can fence this node.
    pub fn can_fence(&self, node: &NodeName) -> bool {
        !self.is_auxiliary() && self.targets.plug(node).is_some()
    }

    /// The number of attempts per pass through the fencing levels, when `nodes` nodes can use the device.
    pub(crate) fn attempts_per_round(&self, nodes: usize, action: Action) -> usize {
        if let Some(configured) = self.attempts.for_action(action) {
            return configured.max(1) as usize;
        }
        // A crash kernel notifies all nodes at once, so waiting again on another node is pointless.
        let is_broadcast = agents::is_kdump_agent(&self.agent);
        if is_broadcast { 1 } else { nodes.clamp(ATTEMPTS_MIN, EXECUTORS_PER_ROUND) }
    }

    /// Whether "unreachable" from this device is reliable. External agents return the same code for a wrong password or
    /// an unsupported action.
    pub fn detects_unreachable(&self) -> bool {
        self.agent.starts_with("fence_rota_")
    }

    /// Whether a command may take effect long after the device has replied.
    pub fn acts_asynchronously(&self) -> bool {
        agents::is_cloud_agent(&self.agent)
    }

    /// Whether the device's status is the node's power state. A fabric-fenced node keeps running.
    pub fn reports_power_state(&self) -> bool {
        !self.unfences && !self.is_auxiliary() && !agents::is_kdump_agent(&self.agent)
    }

    /// Whether a fencing reboot ends with an "on" action on this device.
    pub fn powers_on_in_reboot(&self) -> bool {
        let lacks_power_on = self.is_auxiliary() || agents::is_kdump_agent(&self.agent);
        !(lacks_power_on || self.unfences || self.stays_off)
    }

    /// Records the result of the `list` action. It is ignored unless the device uses a dynamic list.
    pub fn set_listed_hosts(&mut self, hosts: &BTreeMap<NodeName, Text>) {
        let Targets::Listed(known) = &mut self.targets else { return };
        let mut hosts = hosts.clone();
        for (node, alias) in &self.aliases {
            let matches_alias =
                |(name, plug): &(&NodeName, &Text)| name.0 == *alias || *plug == alias;
            if let Some(plug) = hosts.iter().find(matches_alias).map(|(_, plug)| plug.clone()) {
                hosts.insert(node.clone(), plug);
            }
        }
        *known = Some(hosts);
    }
}

impl std::fmt::Debug for Device {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self {
            id,
            agent,
            params,
            targets,
            aliases,
            timeouts,
            attempts,
            action_limit,
            delay,
            unfences,
            stays_off,
        } = self;
        let names: Vec<&Text> = params.iter().map(|(name, _)| name).collect();
        f.debug_struct("Device")
            .field("id", id)
            .field("agent", agent)
            .field("params", &names)
            .field("targets", targets)
            .field("aliases", aliases)
            .field("timeouts", timeouts)
            .field("attempts", attempts)
            .field("action_limit", action_limit)
            .field("delay", delay)
            .field("unfences", unfences)
            .field("stays_off", stays_off)
            .finish()
    }
}
