//! What the failure detection has recorded: interruptions, the fence devices that report running nodes as on, and how
//! long they took to power a node off.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use rota_fencing::DeviceId;
use rota_types::{NodeId, NodeName, WallTime};
use serde::{Deserialize, Serialize};

use super::ClusterState;
use crate::protocol::observations::{Interruption, PowerReading};

/// For how many seconds an interruption counts as recent: a week, which covers weekly maintenance. Changing it changes
/// the effect of log entries, and so needs a feature level.
const RECENT_S: i64 = 7 * 24 * 3_600;

/// The interruptions of one member that ended before it was lost.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct InterruptionRecord {
    /// How many there were since the member was added.
    pub count: u64,
    longest: Duration,
    longest_at: WallTime,
}

impl InterruptionRecord {
    /// The longest recent interruption, and when it was recorded.
    pub fn longest_recent(&self, now: WallTime) -> Option<(Duration, WallTime)> {
        (now.0.saturating_sub(self.longest_at.0) < RECENT_S)
            .then_some((self.longest, self.longest_at))
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Observations {
    interruptions: BTreeMap<NodeId, InterruptionRecord>,
    /// For each node, the devices that last reported it as on, with the fingerprint of their configuration.
    reported_on: Arc<BTreeMap<NodeName, BTreeMap<DeviceId, u64>>>,
    /// How long each member's last power-off took.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    power_off_times: BTreeMap<NodeId, Duration>,
}

impl Observations {
    pub fn is_empty(&self) -> bool {
        self.interruptions.is_empty()
            && self.reported_on.is_empty()
            && self.power_off_times.is_empty()
    }
}

impl ClusterState {
    pub(super) fn record_interruptions(&mut self, interruptions: &[Interruption], at: WallTime) {
        let records = &mut self.observations.interruptions;
        for &Interruption { node, count, longest } in interruptions {
            let record = records.entry(node).or_default();
            record.count = record.count.saturating_add(count.into());
            if record.longest_recent(at).is_none_or(|(known, _)| known <= longest) {
                (record.longest, record.longest_at) = (longest, at);
            }
        }
        records.retain(|node, _| self.roster.contains_key(node));
    }

    pub(super) fn record_power_readings(&mut self, readings: &[PowerReading]) {
        let mut reported_on =
            Arc::unwrap_or_clone(std::mem::take(&mut self.observations.reported_on));
        for PowerReading { target, device, on_with } in readings {
            let devices = reported_on.entry(target.clone()).or_default();
            match on_with {
                Some(fingerprint) => devices.insert(device.clone(), *fingerprint),
                None => devices.remove(device),
            };
        }
        reported_on
            .retain(|target, devices| !devices.is_empty() && self.node_named(target).is_some());
        self.observations.reported_on = Arc::new(reported_on);
    }

    pub(super) fn record_power_off_time(&mut self, node: NodeId, time: Duration) {
        let times = &mut self.observations.power_off_times;
        times.insert(node, time);
        times.retain(|node, _| self.roster.contains_key(node));
    }

    /// The member whose last power-off took longest, and that time.
    pub(crate) fn slowest_power_off(&self) -> Option<(&NodeName, Duration)> {
        let times = self.observations.power_off_times.iter();
        times.filter_map(|(node, time)| Some((self.name_of(*node)?, *time))).max_by_key(|it| it.1)
    }

    /// The members that have been silent without being lost.
    pub fn interruptions(&self) -> impl Iterator<Item = (&NodeName, &InterruptionRecord)> {
        self.observations
            .interruptions
            .iter()
            .filter_map(|(node, it)| Some((self.name_of(*node)?, it)))
    }

    /// The fingerprint of the configuration with which a device last reported the node as on.
    pub(crate) fn reported_on_with(&self, target: &NodeName, device: &DeviceId) -> Option<u64> {
        self.observations.reported_on.get(target)?.get(device).copied()
    }

    /// The nodes that a device last reported as on.
    pub(crate) fn reported_on_by<'a>(
        &'a self,
        device: &'a DeviceId,
    ) -> impl Iterator<Item = &'a NodeName> {
        let all = self.observations.reported_on.iter();
        all.filter_map(|(target, devices)| devices.contains_key(device).then_some(target))
    }

    /// Whether any device last reported the node as on.
    pub fn has_power_reading(&self, target: &NodeName) -> bool {
        self.observations.reported_on.contains_key(target)
    }
}
