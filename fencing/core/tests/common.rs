//! A test harness that drives a fencer and renders its effects as lines.

use std::collections::BTreeSet;
use std::time::Duration;

use rota_fencing::*;
use rota_types::{BootId, Incarnation, Moment, NodeId, NodeName, StartId};

pub const fn boot_incarnation(boot: u64) -> Option<Incarnation> {
    Some(Incarnation { boot: BootId(boot), start: StartId(1) })
}

pub fn device(id: &str, hosts: &str) -> Device {
    let params = [("pcmk_host_list", hosts), ("pcmk_off_timeout", "10s")];
    Device::from_params(id.into(), "fence_test", params).0
}

pub fn device_with_params(id: &str, params: &[(&str, &str)]) -> Device {
    let (device, findings) = Device::from_params(id.into(), "fence_test", params.iter().copied());
    assert_eq!(findings, []);
    device
}

pub fn node(id: u32, verified: &[&str]) -> Executor {
    Executor {
        id: NodeId(id),
        name: NodeName(format!("n{id}").into()),
        verified: verified.iter().map(|d| DeviceId::from(*d)).collect(),
        barred: BTreeSet::new(),
    }
}

pub fn request(target: &str, goal: FenceGoal, boot: u64) -> Request {
    Request {
        target: target.into(),
        incarnation: boot_incarnation(boot),
        goal,
        delay: RequestDelay::Add(Duration::ZERO),
        must_repeat: false,
        requested_by: "policy".into(),
        why: "lost".into(),
    }
}

pub fn off_reply() -> Reply {
    Reply::ProvenOff { how: "off twice".into() }
}

pub fn unreachable_reply() -> Reply {
    Reply::Unreachable { why: "no answer".into() }
}

pub struct FencerHarness {
    pub fencer: Fencer,
    pub now: Moment,
}

impl FencerHarness {
    /// The local node is n1.
    pub fn new(devices: Vec<Device>, topology: Topology, nodes: Vec<Executor>) -> Self {
        let mut harness =
            Self { fencer: Fencer::new(NodeId(1), AttemptId(1)), now: Moment::from_millis(0) };
        assert_eq!(harness.send(Event::Devices { devices, topology }), [""; 0]);
        assert_eq!(harness.send(Event::Nodes(nodes)), [""; 0]);
        harness
    }

    pub fn send(&mut self, event: Event) -> Vec<String> {
        let mut effects = Vec::new();
        self.fencer.step(self.now, event, &mut effects);
        // Omit wake-ups, because the tests advance the time themselves.
        effects.iter().filter(|e| !matches!(e, Effect::WakeAt(_))).map(render_effect).collect()
    }

    pub fn submit(&mut self, request: Request) -> Vec<String> {
        self.send(Event::Asked { request, chance: RandomFraction(u32::MAX / 2) })
    }

    pub fn reply(&mut self, attempt: u64, reply: Reply) -> Vec<String> {
        self.send(Event::Replied { attempt: AttemptId(attempt), reply })
    }

    /// Wakes the fencer every second until `ms`, and returns all effects.
    pub fn tick_until(&mut self, ms: u64) -> Vec<String> {
        let (mut lines, end) = (Vec::new(), Moment::from_millis(ms));
        while self.now < end {
            self.now = (self.now + Duration::from_secs(1)).min(end);
            lines.extend(self.send(Event::Woken));
        }
        lines
    }

    pub fn wake_at(&mut self, millis: u64) -> Vec<String> {
        self.now = Moment::from_millis(millis);
        self.send(Event::Woken)
    }

    pub fn jobs(&self) -> Vec<String> {
        self.fencer.jobs().map(|job| format!("{} {:?}", job.target, job.phase)).collect()
    }
}

pub fn render_effect(effect: &Effect) -> String {
    match effect {
        Effect::Run { attempt, executor, device, action, target, plug, .. } => {
            let plug = if *plug == target.0 { String::new() } else { format!(" plug {plug}") };
            format!("run {} on n{executor}: {device} {} {target}{plug}", attempt.0, action.as_str())
        }
        Effect::Cancel { attempt, executor } => format!("cancel {} on n{executor}", attempt.0),
        Effect::Proven(Verdict { target, incarnation, proof, .. }) => {
            format!("PROVEN {target} {}: {proof}", render_boot(*incarnation))
        }
        Effect::Exhausted { target, why, retry_at } => {
            format!("exhausted {target} until {}: {why}", retry_at.elapsed().as_millis())
        }
        Effect::Note(HistoryEntry { target, incarnation, goal, requested_by, outcome, .. }) => {
            let outcome = match outcome {
                Outcome::Proven(_) => "proven".into(),
                Outcome::TurnedOn => "turned on".into(),
                Outcome::OnFailed { why } => format!("on failed: {why}"),
                Outcome::Exhausted { .. } => "exhausted".into(),
                Outcome::Withdrawn => "withdrawn".into(),
            };
            format!(
                "note {target} {} {goal:?} by {requested_by}: {outcome}",
                render_boot(*incarnation)
            )
        }
        Effect::WakeAt(at) => format!("wake at {}", at.elapsed().as_millis()),
    }
}

fn render_boot(incarnation: Option<Incarnation>) -> String {
    incarnation.map_or("unseen".into(), |incarnation| format!("boot {}", incarnation.boot.0))
}
