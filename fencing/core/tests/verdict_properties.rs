//! Property tests: every verdict has a proof and matches a request.
//!
//! Random devices, levels, nodes and events drive the fencer. An independent oracle records the device replies and
//! manual confirmations. proptest prints the seed.

use std::collections::{BTreeMap, BTreeSet};

use proptest::prelude::*;
use rota_fencing::*;
use rota_types::{BootId, Incarnation, Moment, NodeId, NodeName, StartId};

use crate::common::*;

const DEVICES: [&str; 4] = ["a", "b", "c", "d"];

#[derive(Clone, Debug)]
enum TestInput {
    Request { target: u8, boot: u64, goal: u8 },
    Reply { attempt_index: usize, kind: u8 },
    AdvanceTime { millis: u64 },
    Nodes { mask: u8 },
    Levels { shape: u8 },
    Confirm { target: u8, boot: Option<u64> },
    NewBoot { target: u8, boot: u64 },
    Withdraw { target: u8 },
}

fn arb_input() -> impl Strategy<Value = TestInput> {
    let target = || 3..5u8;
    let boot = || 1..4u64;
    prop_oneof![
        4 => (target(), boot(), 0..3u8).prop_map(|(target, boot, goal)| TestInput::Request { target, boot, goal }),
        12 => (any::<usize>(), 0..6u8).prop_map(|(attempt_index, kind)| TestInput::Reply { attempt_index, kind }),
        4 => (1..30_000u64).prop_map(|millis| TestInput::AdvanceTime { millis }),
        1 => any::<u8>().prop_map(|mask| TestInput::Nodes { mask }),
        1 => any::<u8>().prop_map(|shape| TestInput::Levels { shape }),
        1 => (target(), proptest::option::of(boot())).prop_map(|(target, boot)| TestInput::Confirm { target, boot }),
        1 => (target(), boot()).prop_map(|(target, boot)| TestInput::NewBoot { target, boot }),
        1 => target().prop_map(|target| TestInput::Withdraw { target }),
    ]
}

fn node_name(target: u8) -> NodeName {
    NodeName(format!("n{target}").into())
}

fn incarnation(boot: u64) -> Incarnation {
    Incarnation { boot: BootId(boot), start: StartId(1) }
}

fn levels(shape: u8) -> Vec<Vec<&'static str>> {
    match shape % 4 {
        0 => vec![],
        1 => vec![vec!["a", "b"], vec!["c"]],
        2 => vec![vec!["a", "b"], vec!["b", "c", "d"]],
        _ => vec![vec!["a"], vec!["b", "d"]],
    }
}

/// The requests, replies and confirmations that were actually sent.
#[derive(Default)]
struct Oracle {
    attempts: BTreeMap<AttemptId, (DeviceId, NodeName, Action, usize)>,
    requests: Vec<(NodeName, u64)>,
    /// Device, target and how many requests had been made when the attempt began.
    verified_off: Vec<(DeviceId, NodeName, usize)>,
    manually_confirmed: BTreeSet<NodeName>,
    observed_boots: BTreeSet<(NodeName, u64)>,
    topology_shapes: Vec<u8>,
}

impl Oracle {
    fn check(&self, verdict: &Verdict) -> Result<(), TestCaseError> {
        let target = &verdict.target;
        match &verdict.proof {
            Proof::Watchdog { .. } => prop_assert!(false, "the fencer counts no time"),
            Proof::Administrator { .. } => prop_assert!(self.manually_confirmed.contains(target)),
            Proof::NewBoot { seen } => {
                prop_assert!(self.observed_boots.contains(&(target.clone(), seen.boot.0)));
                prop_assert_ne!(verdict.incarnation.map(|i| i.boot), Some(seen.boot));
            }
            Proof::PoweredOff { devices } => {
                let boot = verdict.incarnation.expect("these tests always name a life").boot.0;
                let asked = self.requests.iter().position(|ask| *ask == (target.clone(), boot));
                let asked = asked.expect("a life nobody asked about was proven over");
                let named: BTreeSet<&str> = devices.iter().map(|d| d.device.0.as_str()).collect();
                for device in &named {
                    let was_verified = self.verified_off.iter().any(|(d, t, request_count)| {
                        d.0.as_str() == *device && t == target && *request_count > asked
                    });
                    prop_assert!(
                        was_verified,
                        "{device} never showed {target} off after the request"
                    );
                }
                let a_level = self.topology_shapes.iter().any(|shape| match levels(*shape) {
                    none if none.is_empty() => named.len() == 1,
                    some => {
                        some.iter().any(|l| l.iter().copied().collect::<BTreeSet<_>>() == named)
                    }
                });
                prop_assert!(a_level, "{named:?} is no level");
            }
        }
        Ok(())
    }
}

struct PropertyRun {
    harness: FencerHarness,
    oracle: Oracle,
}

impl PropertyRun {
    fn send(&mut self, event: Event) -> Result<(), TestCaseError> {
        let mut todo = Vec::new();
        self.harness.fencer.step(self.harness.now, event, &mut todo);
        for effect in todo {
            match effect {
                Effect::Run { attempt, device, action, target, .. } => {
                    prop_assert_ne!(action, Action::Status);
                    let request_count = self.oracle.requests.len();
                    let new = self
                        .oracle
                        .attempts
                        .insert(attempt, (device, target, action, request_count));
                    prop_assert!(new.is_none(), "attempt ids are used once");
                }
                Effect::Proven(verdict) => self.oracle.check(&verdict)?,
                Effect::Cancel { .. }
                | Effect::Exhausted { .. }
                | Effect::Note(_)
                | Effect::WakeAt(_) => {}
            }
        }
        Ok(())
    }

    fn apply(&mut self, input: TestInput) -> Result<(), TestCaseError> {
        let event = match input {
            TestInput::Request { target, boot, goal } => {
                let goal = [FenceGoal::Off, FenceGoal::Reboot, FenceGoal::On][usize::from(goal)];
                if goal.needs_off() {
                    self.oracle.requests.push((node_name(target), boot));
                }
                let request = Request { target: node_name(target), ..request("", goal, boot) };
                Event::Asked { request, chance: RandomFraction(0) }
            }
            TestInput::Reply { attempt_index, kind } => {
                let ids: Vec<AttemptId> = self.oracle.attempts.keys().copied().collect();
                // Any attempt ever given out may answer, in any order, even twice.
                let Some(id) = ids.get(attempt_index % ids.len().max(1)) else { return Ok(()) };
                let (device, target, action, request_count) = self.oracle.attempts[id].clone();
                let reply = match kind {
                    0 | 1 if action == Action::Off => {
                        self.oracle.verified_off.push((device, target, request_count));
                        off_reply()
                    }
                    0..=2 => Reply::On,
                    3 => Reply::Off,
                    4 => Reply::Refused { why: "no".into() },
                    _ => unreachable_reply(),
                };
                Event::Replied { attempt: *id, reply }
            }
            TestInput::AdvanceTime { millis } => {
                self.harness.now = self.harness.now + std::time::Duration::from_millis(millis);
                Event::Woken
            }
            TestInput::Nodes { mask } => Event::Nodes(
                (1..5u32).filter(|i| mask & (1 << i) != 0).map(|i| node(i, &["b"])).collect(),
            ),
            TestInput::Levels { shape } => {
                self.oracle.topology_shapes.push(shape);
                devices_event(shape)
            }
            TestInput::Confirm { target, boot } => {
                self.oracle.manually_confirmed.insert(node_name(target));
                let incarnation = boot.map(incarnation);
                Event::Confirmed { target: node_name(target), incarnation, who: "root".into() }
            }
            TestInput::NewBoot { target, boot } => {
                self.oracle.observed_boots.insert((node_name(target), boot));
                Event::NewIncarnation { target: node_name(target), incarnation: incarnation(boot) }
            }
            TestInput::Withdraw { target } => Event::Withdrawn { target: node_name(target) },
        };
        self.send(event)
    }
}

fn devices_event(shape: u8) -> Event {
    let devices = DEVICES.iter().map(|d| device(d, "n3 n4")).collect();
    let mut topology = Topology::new();
    for (i, level) in levels(shape).into_iter().enumerate() {
        for target in ["n3", "n4"] {
            let number = u8::try_from(i + 1).expect("few levels");
            topology.add(target.into(), number, level.iter().map(|d| DeviceId::from(*d)));
        }
    }
    Event::Devices { devices, topology }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 3000, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn fencing_is_never_confirmed_without_evidence(
        shape in any::<u8>(),
        inputs in proptest::collection::vec(arb_input(), 1..60),
    ) {
        let harness = FencerHarness { fencer: Fencer::new(NodeId(1), AttemptId(1)), now: Moment::ORIGIN };
        let mut run = PropertyRun { harness, oracle: Oracle::default() };
        run.oracle.topology_shapes.push(shape);
        run.send(devices_event(shape))?;
        run.send(Event::Nodes((1..5).map(|i| node(i, &["a"])).collect()))?;
        for input in inputs {
            run.apply(input)?;
        }
    }

    #[test]
    fn every_fencing_request_is_confirmed_once_the_devices_respond(
        shape in any::<u8>(),
        inputs in proptest::collection::vec(arb_input(), 1..30),
    ) {
        let harness = FencerHarness { fencer: Fencer::new(NodeId(1), AttemptId(1)), now: Moment::ORIGIN };
        let mut run = PropertyRun { harness, oracle: Oracle::default() };
        run.oracle.topology_shapes.push(shape);
        run.send(devices_event(shape))?;
        for input in inputs {
            run.apply(input)?;
        }
        run.send(Event::Nodes(vec![node(1, &[])]))?;
        // From here every attempt succeeds; a minute of waiting is the longest pause.
        let mut answered: BTreeSet<AttemptId> = run.oracle.attempts.keys().copied().collect();
        for _ in 0..60 {
            let open: Vec<AttemptId> =
                run.oracle.attempts.keys().copied().filter(|id| answered.insert(*id)).collect();
            for id in open {
                let (device, target, action, request_count) = run.oracle.attempts[&id].clone();
                let reply = if action == Action::Off {
                    run.oracle.verified_off.push((device, target, request_count));
                    off_reply()
                } else {
                    Reply::On
                };
                run.send(Event::Replied { attempt: id, reply })?;
            }
            run.apply(TestInput::AdvanceTime { millis: 61_000 })?;
        }
        prop_assert_eq!(run.harness.jobs(), Vec::<String>::new());
    }
}
