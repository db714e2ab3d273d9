//! Resources that stand for a service which another tool owns; see [`observer`].

use std::collections::BTreeMap;

use rota_cib::constraint::Role;
use rota_cib::zone::Zone;
use rota_cib::{Cib, Text};
use rota_instance::observer;
use rota_types::{OpKind, WallTime};

use crate::model::{BanReason, NodeIdx, OpConf, PrimitiveConf, ResourceIdx, WorkingSet};
use crate::options::Options;
use crate::unpack::constraints;

/// The interval of an observer that has no monitor.
const DEFAULT_INTERVAL_MS: u32 = 10_000;

/// Gives an observer a monitor both where it is started and where it is stopped, since only monitors see the service.
pub(crate) fn add_missing_monitors(ops: &mut Vec<OpConf<'_>>) {
    for role in [None, Some(Role::Stopped)] {
        let is_monitor = |op: &&OpConf<'_>| op.interval_ms > 0 && op.name == OpKind::Monitor.name();
        let mut monitors = ops.iter().filter(is_monitor);
        let model = monitors.clone().next().cloned();
        if monitors.any(|op| (op.role == Some(Role::Stopped)) == role.is_some()) {
            continue;
        }
        let mut op = model.unwrap_or_else(|| OpConf {
            name: OpKind::Monitor.into(),
            interval_ms: DEFAULT_INTERVAL_MS,
            role,
            enabled: true,
            sets_on_fail: false,
            options: Vec::new(),
            source: None,
            is_duplicate: false,
        });
        // The history tells monitors apart by their intervals.
        while ops.iter().any(|other| other.interval_ms == op.interval_ms) {
            op.interval_ms = op.interval_ms.wrapping_add(1);
        }
        op.role = role;
        op.options.retain(|(name, _)| name != "role");
        op.options.extend(role.map(|_| ("role".into(), "Stopped".into())));
        ops.push(op);
    }
}

/// The nodes on which a cloned observer is meant to run and its service does not, by observer and reason.
pub fn missing_services(
    cib: &Cib,
    now: WallTime,
    zone: &Zone,
) -> BTreeMap<(Text, Text), Vec<Text>> {
    let prefix = observer::attribute("");
    let mut pairs = cib.status.nodes.iter().flat_map(|it| &it.attributes).flat_map(|it| &it.pairs);
    let mut missing = BTreeMap::<_, Vec<Text>>::new();
    if !pairs.any(|pair| {
        pair.name.as_ref().is_some_and(|name| name.starts_with(&prefix))
            && pair.value.as_deref() != Some(observer::RUNNING)
    }) {
        return missing;
    }
    let options = Options { zone: zone.clone(), ..Options::default() };
    let mut world = crate::input::unpack_state(cib, now, &options);
    constraints::unpack(&mut world);
    for rid in world.observers().into_iter().filter(|&rid| world.rscs[rid].anonymous) {
        for nid in world.nodes.ids().filter(|&nid| world.is_wanted_on(rid, nid)) {
            if let Some(reason) = world.why_not_running(rid, nid) {
                let key = (world.rscs[rid].conf_id.clone(), reason.clone());
                missing.entry(key).or_default().push(world.nodes[nid].name.clone());
            }
        }
    }
    missing
}

impl WorkingSet<'_> {
    /// Whether a clone instance is enabled, and neither the node's state nor a location constraint keeps it off a node.
    fn is_wanted_on(&self, rid: ResourceIdx, nid: NodeIdx) -> bool {
        let (owner, node) = (self.ban_target(rid), &self.nodes[nid]);
        let own = self.constraints.locations.iter().filter(|it| self.ban_target(it.rid) == owner);
        let scores = own.flat_map(|it| &it.node_scores).filter(|(on, _)| *on == nid);
        let score = scores.map(|(_, score)| *score).reduce(crate::score::sum);
        score.map_or(self.props.symmetric, |score| score >= 0)
            && self.rscs[rid].meta.target_role != Some(Role::Stopped)
            && node.can_run(&node.status)
    }

    /// The configured observers. The first instance of an anonymous clone stands for all.
    pub(crate) fn observers(&self) -> Vec<ResourceIdx> {
        let is_observer = |&rid: &ResourceIdx| {
            !self.rscs[rid].orphan && self.conf(rid).is_some_and(PrimitiveConf::is_observer)
        };
        let mut all: Vec<ResourceIdx> = self.rscs.ids().filter(is_observer).collect();
        all.sort_by_key(|&rid| self.rscs[rid].primitive_index);
        all.dedup_by_key(|rid| self.rscs[*rid].history_id.clone());
        all
    }

    /// Why an observer's service does not run on a node; `None` if it runs, or has not been probed.
    pub(crate) fn why_not_running(&self, observer: ResourceIdx, nid: NodeIdx) -> Option<&Text> {
        let name = observer::attribute(&self.rscs[observer].conf_id);
        let state = self.nodes[nid].transient_attributes.get(name.as_str());
        state.filter(|state| *state != observer::RUNNING)
    }

    /// Bans each observer from the nodes on which its service does not run.
    pub(crate) fn ban_observers(&mut self) {
        for rid in self.observers() {
            for nid in self.nodes.ids() {
                if self.why_not_running(rid, nid).is_some() {
                    self.ban(self.ban_target(rid), nid, BanReason::ServiceNotRunning);
                }
            }
        }
    }
}
