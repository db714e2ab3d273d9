//! Records when each resource becomes available or unavailable, and whether it is wanted meanwhile.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::Cib;
use rota_cib::zone::Zone;
use rota_engine::state::ClusterState;
use rota_scheduler::Options;
use rota_scheduler::services::{Demand, DemandTracker, Demands, is_held_elsewhere, services};
use rota_status::SchedulerContext;
use rota_types::{Text, WallTime, strip_instance_suffix};

use super::availability_tracker::{AvailabilityChange, AvailabilityTracker};
use super::{HistoryEvent, Record};
use crate::watcher::config_epoch;

/// The start of a new or re-enabled service is no outage, unless the cluster has done nothing for this long.
const IDLE_MS: i64 = 10_000;

/// What the history knows about the availability of resources.
#[derive(Debug, Default)]
pub(super) struct ServiceRecorder {
    pub tracker: AvailabilityTracker,
    pub demands: Demands,
    demand_tracker: DemandTracker,
    pub zone: Zone,
    /// The configuration's epoch and the other sites' tickets, from which `demands` was derived.
    demand_inputs: Option<((u64, u64), BTreeSet<Text>)>,
    /// The resources whose unplanned outage is already recorded.
    outages: BTreeSet<Text>,
    /// The services that are wanted and have not started yet, with the time since when they are wanted.
    starting: BTreeMap<Text, i64>,
    /// When the cluster was last known to be working towards their start.
    busy_at_ms: i64,
}

impl ServiceRecorder {
    /// Follows changes of the configuration and of the tickets.
    pub fn update_demands(&mut self, cib: &Cib, now_ms: i64) -> Vec<HistoryEvent> {
        let now = wall_time(now_ms);
        let elsewhere = cib.status.tickets.iter().filter(|it| is_held_elsewhere(it, now));
        let inputs = Some((config_epoch(cib), elsewhere.map(|it| it.id.clone()).collect()));
        if self.demand_inputs == inputs {
            return Vec::new();
        }
        self.demand_inputs = inputs;
        let before = std::mem::take(&mut self.demands);
        let after = self.demand_tracker.update(&before, cib, now, &self.zone);
        self.outages.retain(|id| after.contains_key(id));
        self.starting.retain(|id, _| after.contains_key(id));
        let changed = after.iter().filter(|(id, demand)| before.get(*id) != Some(demand));
        let events =
            changed.filter_map(|(id, it)| self.demand_changed(id, before.get(id), it, now_ms));
        let events = events.collect();
        self.demands = after;
        events
    }

    /// Makes the next update evaluate the configuration again, if it has rules, which may depend on the time.
    pub fn recheck_rules(&mut self, cib: &Cib) {
        cib.config.for_each_set(|_, _, set| {
            if set.rule.is_some() {
                self.demand_inputs = None;
            }
        });
    }

    fn demand_changed(
        &mut self,
        id: &Text,
        before: Option<&Demand>,
        demand: &Demand,
        now_ms: i64,
    ) -> Option<HistoryEvent> {
        let was_available = self.tracker.is_available(id, before.or(Some(demand)));
        let is_available = self.tracker.is_available(id, Some(demand));
        if is_available || demand.not_wanted.is_some() {
            self.outages.remove(id);
            self.starting.remove(id);
        } else {
            self.await_start(id, demand, now_ms);
        }
        let (why, still) = match (was_available, is_available, &demand.not_wanted) {
            (false, true, _) => ("it no longer needs a promoted instance".into(), false),
            (true, false, _) => ("it now needs a promoted instance".into(), false),
            (false, false, Some(why)) if demand.service.is_some() && is_wanted(before) => {
                (why.to_string().into(), true)
            }
            _ => return None,
        };
        let resource = id.clone();
        Some(HistoryEvent::Service {
            resource,
            up: is_available,
            why,
            wanted: !is_available,
            still,
        })
    }

    fn await_start(&mut self, id: &Text, demand: &Demand, now_ms: i64) {
        if demand.service.is_some() && !self.outages.contains(id) {
            self.starting.entry(id.clone()).or_insert(now_ms);
            self.busy_at_ms = now_ms;
        }
    }

    /// Expects the start of every wanted service that is unavailable, after this node has resynchronised.
    pub fn await_all_starts(&mut self, now_ms: i64) {
        let demands = std::mem::take(&mut self.demands);
        for (id, demand) in &demands {
            if demand.not_wanted.is_none() && !self.tracker.is_available(id, Some(demand)) {
                self.await_start(id, demand, now_ms);
            }
        }
        self.demands = demands;
    }

    /// Notes that the cluster is working, or that this node cannot tell.
    pub const fn note_activity(&mut self, now_ms: i64) {
        self.busy_at_ms = now_ms;
    }

    /// The record of a change. The time after a stop counts as an outage if the resource is wanted.
    pub fn changed(&mut self, change: AvailabilityChange, why: Text) -> HistoryEvent {
        let is_outage = !change.is_available && is_wanted(self.demands.get(&change.resource));
        self.changed_as(change, why, is_outage)
    }

    /// Like [`Self::changed`], for a caller that knows whether an outage begins.
    pub fn changed_as(
        &mut self,
        AvailabilityChange { resource, is_available: up }: AvailabilityChange,
        why: Text,
        is_outage: bool,
    ) -> HistoryEvent {
        self.starting.remove(&resource);
        match is_outage {
            true => self.outages.insert(resource.clone()),
            false => self.outages.remove(&resource),
        };
        HistoryEvent::Service { resource, up, why, wanted: !up && !is_outage, still: false }
    }

    /// Begins the outage of a wanted resource that is not available, unless it has begun.
    pub fn failed_to_start(&mut self, resource: Text, why: Text) -> Option<HistoryEvent> {
        let demand = self.demands.get(&resource);
        if !is_wanted(demand) || self.tracker.is_available(&resource, demand) {
            return None;
        }
        self.starting.remove(&resource);
        let is_new = self.outages.insert(resource.clone());
        is_new.then_some(HistoryEvent::Service {
            resource,
            up: false,
            why,
            wanted: false,
            still: true,
        })
    }

    /// When the time alone changes something: a start is overdue, or another site's ticket expires.
    pub fn deadline_ms(&self, cib: &Cib) -> Option<i64> {
        let elsewhere = self.demand_inputs.as_ref().map(|(_, tickets)| tickets);
        let tickets = cib.status.tickets.iter();
        let tickets = tickets.filter(|it| elsewhere.is_some_and(|all| all.contains(&it.id)));
        let expiries = tickets.filter_map(|it| Some(it.expires()?.0.saturating_mul(1_000)));
        expiries.chain((!self.starting.is_empty()).then_some(self.busy_at_ms + IDLE_MS)).min()
    }

    /// Begins the outages of the services that the cluster does not start. They count from when they became wanted.
    pub fn overdue_starts(&mut self, state: &ClusterState, now_ms: i64) -> Vec<Record> {
        if self.starting.is_empty() || now_ms < self.busy_at_ms + IDLE_MS {
            return Vec::new();
        }
        self.note_activity(now_ms);
        let mut rows = state.instance_table().rows();
        if rows.any(|(_, instance)| instance.next_intent().is_some()) {
            return Vec::new();
        }
        let now = wall_time(now_ms);
        let options = Options {
            quorum: Some(true),
            ..SchedulerContext::default().into_options(self.zone.clone())
        };
        let services = services(&state.cib, now, &options, &BTreeSet::new());
        let stuck = rota_scheduler::plan(&state.cib, now, &options).blocked_reasons;
        let reasons: BTreeMap<&str, &str> = stuck
            .iter()
            .map(|it| (strip_instance_suffix(&it.resource), it.text.as_str()))
            .collect();
        let overdue = std::mem::take(&mut self.starting).into_iter().filter_map(|(id, at_ms)| {
            let service = services.get(self.demands.get(&id)?.service.as_ref()?)?;
            let why = match reasons.get(id.as_str()) {
                _ if !service.is_down() => return None,
                Some(reason) => reason,
                None if service.needs_promotion => "no instance was promoted",
                None => "it was not started",
            };
            Some(Record { at_ms, via: None, what: self.failed_to_start(id, why.into())? })
        });
        overdue.collect()
    }
}

fn is_wanted(demand: Option<&Demand>) -> bool {
    demand.is_some_and(|it| it.not_wanted.is_none())
}

const fn wall_time(ms: i64) -> WallTime {
    WallTime(ms.div_euclid(1_000))
}
