//! What a fence device is: its agent, its parameters, whom it can reach, how patient to be.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_ids::{NodeName, Text};
use serde::{Deserialize, Serialize};

use crate::agents;
use crate::limits::{ATTEMPTS_MIN, EXECUTORS_PER_ROUND};
use crate::request::{Action, Chance};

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

/// A configured fence device. [`Device::from_params`] builds one from the parameters people write.
///
/// Its `Debug` form names the parameters and never their values: there is a password among them.
#[derive(Clone, PartialEq, Eq)]
pub struct Device {
    /// Its name.
    pub id: DeviceId,
    /// The agent that drives it, such as `fence_ipmilan`.
    pub agent: Text,
    /// What the agent is given; the `pcmk_*` parameters are not among them.
    pub params: Vec<(Text, Text)>,
    /// Whom it can fence.
    pub targets: Targets,
    /// What nodes are called in its own list, where that is not their name (`pcmk_host_map`).
    pub aliases: BTreeMap<NodeName, Text>,
    /// How long each action may take.
    pub timeouts: Timeouts,
    /// Attempts in one round.
    pub attempts: Attempts,
    /// Actions that may run on it at once (`pcmk_action_limit`); `None` is no limit.
    pub action_limit: Option<u32>,
    /// The pause before it fences.
    pub delay: Delay,
    /// Its "on" is unfencing (`automatic` in its meta-data), so it is not part of a reboot.
    pub unfences: bool,
    /// A host that was to be rebooted stays off (`pcmk_reboot_action=off`).
    pub stays_off: bool,
}

/// Whom a device can fence, and under which name it knows them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Targets {
    /// `pcmk_host_list` and `pcmk_host_map`: the node and the plug(s) it hangs on. The plug text
    /// goes to the agent as it is ("2,3" means both, in the agents' own language).
    Static(BTreeMap<NodeName, Text>),
    /// The agent's `list` action knows; `None` until the caller has asked it. A device whose list
    /// is unknown fences nobody: shooting the wrong host would be taken for a proof.
    Listed(Option<BTreeMap<NodeName, Text>>),
    /// `pcmk_host_check=none`: the administrator says that it reaches every node. Some have
    /// another name there (`pcmk_host_map`).
    Any(BTreeMap<NodeName, Text>),
    /// `pcmk_host_check=status`: whoever runs the device asks it for the node's state first, and
    /// refuses where it knows none. Some have another name there.
    Asked(BTreeMap<NodeName, Text>),
}

impl Targets {
    /// The plug under which the device knows the node, if it does; `None` when it cannot fence it.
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
    /// Off, verification included.
    pub off: Duration,
    /// On.
    pub on: Duration,
    /// Status.
    pub status: Duration,
    /// Monitor and list.
    pub monitor: Duration,
}

impl Default for Timeouts {
    fn default() -> Self {
        // Pacemaker's stonith-timeout.
        let minute = Duration::from_secs(60);
        Self { off: minute, on: minute, status: minute, monitor: minute }
    }
}

impl Timeouts {
    /// The time one attempt at this action has.
    pub fn of(&self, action: Action) -> Duration {
        match action {
            Action::Off => self.off,
            Action::On => self.on,
            Action::Status => self.status,
            Action::Monitor => self.monitor,
        }
    }
}

/// How often an action is tried in one round (`pcmk_<action>_retries`, which counts attempts, not repeats);
/// `None` where nobody says.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Attempts {
    /// Off.
    pub off: Option<u32>,
    /// On.
    pub on: Option<u32>,
}

impl Attempts {
    /// Those at this action; others are repeated by whoever drives the agent.
    fn at(&self, action: Action) -> Option<u32> {
        match action {
            Action::Off => self.off,
            Action::On => self.on,
            Action::Status | Action::Monitor => Some(1),
        }
    }
}

/// The pause before fencing, so that two sides that shoot at each other do not both hit.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Delay {
    /// `pcmk_delay_base` for every target that has none of its own.
    pub base: Duration,
    /// `pcmk_delay_base` as a map from node to pause.
    pub base_by_node: BTreeMap<NodeName, Duration>,
    /// `pcmk_delay_max`: the base plus a random part never exceeds it. Zero: no random part.
    pub max: Duration,
}

impl Delay {
    /// The pause before this target is fenced, given the dice's answer.
    pub fn before(&self, target: &NodeName, chance: Chance) -> Duration {
        let base = self.base_by_node.get(target).copied().unwrap_or(self.base);
        base + chance.of(self.max.saturating_sub(base))
    }
}

impl Device {
    /// A device with Pacemaker's defaults that reaches nobody yet.
    pub fn new(id: impl Into<DeviceId>, agent: impl Into<Text>) -> Self {
        let agent = agent.into();
        Self {
            id: id.into(),
            unfences: agents::shuts_out(&agent),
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

    /// Whether it switches nothing: its "off" says whether the others of its level may.
    pub fn only_permits(&self) -> bool {
        agents::only_permits(&self.agent)
    }

    /// Whether it can make this node harmless.
    pub fn fences(&self, node: &NodeName) -> bool {
        !self.only_permits() && self.targets.plug(node).is_some()
    }

    /// How often it is asked for an action in one round, where so many nodes can drive it.
    pub(crate) fn attempts_from(&self, nodes: usize, action: Action) -> usize {
        if let Some(given) = self.attempts.at(action) {
            return given.max(1) as usize;
        }
        // A crashed host tells all nodes at once: who has heard nothing in a minute need not ask the next
        // one.
        let is_word_to_all = agents::hears_a_crash(&self.agent);
        if is_word_to_all { 1 } else { nodes.clamp(ATTEMPTS_MIN, EXECUTORS_PER_ROUND) }
    }

    /// Whether "unreachable" from it means just that. Others' agents end alike for a wrong password, and for an
    /// action that they do not have.
    pub fn knows_silence(&self) -> bool {
        self.agent.starts_with("fence_rota_")
    }

    /// Whether what it was told may happen long after it has answered.
    pub fn acts_later(&self) -> bool {
        agents::acts_later(&self.agent)
    }

    /// Whether a node that it shows off is off. One that is shut out of its disks lives on.
    pub fn shows_power(&self) -> bool {
        !self.unfences && !self.only_permits() && !agents::hears_a_crash(&self.agent)
    }

    /// Whether its "on" belongs to a reboot.
    pub fn switches_on_again(&self) -> bool {
        let has_none = self.only_permits() || agents::hears_a_crash(&self.agent);
        !(has_none || self.unfences || self.stays_off)
    }

    /// The device has listed its hosts. Only one that is to know them by itself is believed.
    pub fn has_listed(&mut self, hosts: &BTreeMap<NodeName, Text>) {
        let Targets::Listed(known) = &mut self.targets else { return };
        let mut hosts = hosts.clone();
        for (node, alias) in &self.aliases {
            let is_meant = |(name, plug): &(&NodeName, &Text)| name.0 == *alias || *plug == alias;
            if let Some(plug) = hosts.iter().find(is_meant).map(|(_, plug)| plug.clone()) {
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
