//! Unfences a node before resources start on it (`provides=unfencing`).
//!
//! The devices run one after the other, and each is retried until it succeeds. They run on the target itself, because
//! some work only there.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_execution::executor::action_request::FencingToken;
use rota_fencing::{
    Action, AttemptId, Device, DeviceId, FenceGoal, HistoryEntry, Outcome, Reply, Topology,
};
use rota_types::{Moment, NodeName};

use super::configured;
use super::devices::{DeviceRunner, configured_devices};
use super::targets::logged_incarnation;
use crate::cib;
use crate::consensus::proposals::ProposalPurpose;
use crate::context::Context;
use crate::controller::Controller;
use crate::limits::UNFENCE_RETRY_DELAY;
use crate::protocol::entry::Entry;
use crate::protocol::message::FenceDeviceRequest;

/// The progress of each unfencing in the current transition.
#[derive(Default)]
pub(super) struct Unfencing {
    jobs: BTreeMap<NodeName, UnfenceJob>,
    attempt_count: u64,
}

#[derive(Default)]
struct UnfenceJob {
    succeeded_devices: BTreeSet<DeviceId>,
    /// The running attempt and its deadline.
    in_flight: Option<(AttemptId, DeviceId, Moment)>,
    retry_at: Option<Moment>,
    has_reported_failure: bool,
}

impl Unfencing {
    /// Advances the unfencing of each node that the controller waits for.
    pub fn advance(
        &mut self,
        controller: Option<&Controller>,
        cx: &mut Context,
        runner: &mut DeviceRunner,
    ) {
        let Some(controller) = controller else { return self.jobs.clear() };
        let targets = controller.pending_unfencing();
        self.jobs.retain(|target, _| targets.iter().any(|(name, _)| name == target));
        for (target, purpose) in targets {
            self.advance_job(target, (purpose, controller.fencing_token(&cx.state)), cx, runner);
        }
    }

    pub fn device_replied(&mut self, attempt: AttemptId, reply: &Reply, cx: &mut Context) {
        for (target, job) in &mut self.jobs {
            if let Some(error) = job.record_reply(attempt, reply, cx.now.moment) {
                record_outcome(target, error, cx);
            }
        }
    }

    fn advance_job(
        &mut self,
        target: NodeName,
        (purpose, token): (ProposalPurpose, FencingToken),
        cx: &mut Context,
        runner: &mut DeviceRunner,
    ) {
        let (job, now) = (self.jobs.entry(target.clone()).or_default(), cx.now.moment);
        if !job.is_due(now) {
            return;
        }
        let Some(node) = cx.state.node_named(&target).map(|member| member.id) else { return };
        let topology = configured::topology(&cx.state);
        let Some(devices) = unfencing_devices(configured_devices(cx), &topology, &target) else {
            let error = format!(
                "no unfencing device is configured for {target}: add the node to the pcmk_host_list of one"
            );
            if let Some(outcome) = job.record_failure(error, now) {
                record_outcome(&target, outcome, cx);
            }
            return;
        };
        let Some(device) = job.next_device(&devices).cloned() else {
            // Schedule a retry, in case the proposal that marks the node as unfenced is lost.
            job.retry_at = Some(now + UNFENCE_RETRY_DELAY);
            cx.propose_for(purpose, Entry::Change(cib::mark_unfenced(node, cx.now.wall)));
            if !devices.is_empty() {
                record_outcome(&target, Outcome::TurnedOn, cx);
            }
            return;
        };
        self.attempt_count += 1;
        // Bit 62 keeps the ID distinct from those of the fencer and of local power-ons.
        let attempt = AttemptId((1 << 62) | (token.term.0 << 32) | self.attempt_count);
        job.in_flight = Some((attempt, device.id.clone(), now + device.timeouts.on));
        let request = FenceDeviceRequest {
            attempt,
            token,
            device: device.id.0,
            agent: device.agent,
            params: device.params,
            action: Action::On,
            plug: device.targets.plug(&target).unwrap_or_default(),
            target,
            timeout_ms: u64::try_from(device.timeouts.on.as_millis()).unwrap_or(u64::MAX),
            then_on: false,
        };
        // The DC runs the device for a remote node, which must never get a fence device's credentials.
        let executor = if cx.state.remote(node).is_some() { cx.config.me } else { node };
        runner.run_on(executor, Box::new(request), cx);
    }
}

/// The devices that unfence `target`; `None` if it lacks one. An evacuation device concerns only the nodes that have it
/// in a fencing level, so it does not make the other nodes need a device.
fn unfencing_devices(
    mut devices: Vec<Device>,
    topology: &Topology,
    target: &NodeName,
) -> Option<Vec<Device>> {
    devices.retain(|device| device.unfences);
    let needs_none = !devices.is_empty() && devices.iter().all(Device::is_evacuator);
    let in_levels = topology.levels_of(target).unwrap_or_default().concat();
    devices.retain(|it| it.can_fence(target) || it.is_evacuator() && in_levels.contains(&it.id));
    (needs_none || !devices.is_empty()).then_some(devices)
}

impl UnfenceJob {
    fn is_due(&self, now: Moment) -> bool {
        let deadline = self.in_flight.as_ref().map(|(.., deadline)| *deadline);
        deadline.max(self.retry_at).is_none_or(|due| now >= due)
    }

    fn next_device<'a>(&self, devices: &'a [Device]) -> Option<&'a Device> {
        devices.iter().find(|it| !self.succeeded_devices.contains(&it.id))
    }

    /// Records a device's reply. Returns an outcome for the fencing history if it is the job's first failure.
    fn record_reply(&mut self, attempt: AttemptId, reply: &Reply, now: Moment) -> Option<Outcome> {
        let (_, device, _) = self.in_flight.take_if(|(id, ..)| *id == attempt)?;
        if *reply != Reply::On {
            return self.record_failure(format!("{device}: {reply}"), now);
        }
        self.succeeded_devices.insert(device);
        None
    }

    fn record_failure(&mut self, error: String, now: Moment) -> Option<Outcome> {
        self.retry_at = Some(now + UNFENCE_RETRY_DELAY);
        let is_first = !std::mem::replace(&mut self.has_reported_failure, true);
        is_first.then(|| Outcome::OnFailed { why: error.into() })
    }
}

fn record_outcome(target: &NodeName, outcome: Outcome, cx: &mut Context) {
    cx.propose(Entry::FencingNote(HistoryEntry {
        target: target.clone(),
        incarnation: logged_incarnation(target, &cx.state),
        goal: FenceGoal::On,
        requested_by: cx.config.name.0.clone(),
        why: "it must be unfenced before resources start there".into(),
        outcome,
        took: Duration::ZERO,
    }));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_evacuation_device_unfences_only_the_nodes_that_have_it_in_a_level() {
        let mut topology = Topology::new();
        topology.add("compute".into(), 1, ["bmc".into(), "x".into()]);
        let count = |agent: &str, node: &str| {
            unfencing_devices(vec![Device::new("x", agent)], &topology, &node.into())
                .map(|it| it.len())
        };
        assert_eq!(count("fence_compute", "compute"), Some(1));
        assert_eq!(count("fence_compute", "controller"), Some(0));
        assert_eq!(count("fence_scsi", "controller"), None);
    }

    #[test]
    fn each_device_is_retried_until_it_has_unfenced_the_node() {
        let at = |seconds: u64| Moment::from_millis(seconds * 1_000);
        let devices = ["a", "b"].map(|id| Device::new(id, "fence_scsi"));
        let mut job = UnfenceJob::default();
        let mut run = |start, device, reply: &Reply| {
            assert!(job.is_due(at(start)));
            let id = job.next_device(&devices).expect("a device remains").id.clone();
            assert_eq!(id.to_string(), device);
            job.in_flight = Some((AttemptId(start), id, at(start + 20)));
            assert!(!job.is_due(at(start + 1)), "devices run one at a time");
            assert!(job.is_due(at(start + 20)), "the reply may be lost");
            let outcome = job.record_reply(AttemptId(start), reply, at(start + 1));
            assert_eq!(job.is_due(at(start + 2)), *reply == Reply::On, "a retry is delayed");
            outcome
        };
        let refusal = Reply::Refused { why: "no such disk".into() };
        assert_eq!(run(0, "a", &Reply::On), None);
        assert_eq!(
            run(1, "b", &refusal),
            Some(Outcome::OnFailed { why: "b: refused: no such disk".into() })
        );
        assert_eq!(run(60, "b", &refusal), None, "only the first failure is reported");
        assert_eq!(run(600, "b", &Reply::On), None);
        assert_eq!(job.next_device(&devices), None);
    }
}
