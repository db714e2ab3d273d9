//! Unfences a node before resources start on it (`provides=unfencing`).
//!
//! The devices run one after the other, and each is retried until it succeeds. They run on the target itself, because
//! some work only there.

use std::collections::{BTreeMap, BTreeSet};

use rota_fencing::{AttemptId, DeviceId, Reply};
use rota_ids::{Moment, NodeName, Term, Text};

use crate::limits::LET_IN_PAUSE;

/// The progress of each unfencing in the current transition.
#[derive(Default)]
pub struct Doors {
    doors: BTreeMap<NodeName, Door>,
    next: u64,
}

#[derive(Default)]
struct Door {
    /// The devices that have succeeded.
    passed: BTreeSet<DeviceId>,
    /// The running attempt and its deadline.
    under_way: Option<(AttemptId, DeviceId, Moment)>,
    /// The earliest time of the next attempt.
    due: Option<Moment>,
    /// Whether a failure has been reported.
    is_told: bool,
}

/// What comes next for a node.
#[derive(Debug, PartialEq, Eq)]
pub enum Step<'a> {
    /// Run this device.
    Ask(AttemptId, &'a rota_fencing::Device),
    /// All devices have succeeded.
    Passed,
}

impl Doors {
    /// Drops the nodes that no longer need unfencing.
    pub fn keep(&mut self, is_wanted: impl Fn(&NodeName) -> bool) {
        self.doors.retain(|target, _| is_wanted(target));
    }

    /// Whether there is something to do for a node.
    pub fn is_due(&mut self, target: &NodeName, now: Moment) -> bool {
        let door = self.doors.entry(target.clone()).or_default();
        let is_over = |(_, _, until): &(AttemptId, DeviceId, Moment)| now >= *until;
        door.under_way.as_ref().is_none_or(is_over) && door.due.is_none_or(|due| now >= due)
    }

    /// Returns the next step. `devices` are those that must unfence the node.
    pub fn go_on<'a>(
        &mut self,
        target: &NodeName,
        devices: &'a [rota_fencing::Device],
        now: Moment,
        term: Term,
    ) -> Step<'a> {
        let door = self.doors.entry(target.clone()).or_default();
        let Some(device) = devices.iter().find(|device| !door.passed.contains(&device.id)) else {
            // Repeat later, in case the proposal is lost.
            door.due = Some(now + LET_IN_PAUSE);
            return Step::Passed;
        };
        self.next += 1;
        // Bit 62 keeps the ID distinct from those of the fencer and of local power-ons.
        let attempt = AttemptId((1 << 62) | (term.0 << 32) | self.next);
        let until = now + device.timeouts.on;
        door.under_way = Some((attempt, device.id.clone(), until));
        Step::Ask(attempt, device)
    }

    /// Takes a device's reply. Returns the target and the error of a failure that is not reported yet.
    pub fn answered(
        &mut self,
        attempt: AttemptId,
        reply: &Reply,
        now: Moment,
    ) -> Option<(NodeName, Text)> {
        let is_it = |door: &Door| door.under_way.as_ref().is_some_and(|(id, ..)| *id == attempt);
        let (target, door) = self.doors.iter_mut().find(|(_, door)| is_it(door))?;
        let (_, device, _) = door.under_way.take()?;
        if *reply == Reply::On {
            door.passed.insert(device);
            return None;
        }
        let why = format!("{device}: {reply}");
        let target = target.clone();
        self.failed(&target, now).then(|| (target, why.into()))
    }

    /// Schedules a retry. Returns whether this is the first failure.
    pub fn failed(&mut self, target: &NodeName, now: Moment) -> bool {
        let door = self.doors.entry(target.clone()).or_default();
        door.due = Some(now + LET_IN_PAUSE);
        !std::mem::replace(&mut door.is_told, true)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use rota_fencing::Device;

    use super::*;

    fn at(seconds: u64) -> Moment {
        Moment::since_origin(Duration::from_secs(seconds))
    }

    fn asked(step: Step<'_>) -> (AttemptId, String) {
        match step {
            Step::Ask(attempt, device) => (attempt, device.id.to_string()),
            Step::Passed => panic!("nobody is asked"),
        }
    }

    #[test]
    fn each_device_is_retried_until_it_has_unfenced_the_node() {
        let target = NodeName::from("n3");
        let devices = ["a", "b"].map(|id| Device::new(id, "fence_scsi"));
        let mut doors = Doors::default();
        assert!(doors.is_due(&target, at(0)));
        let (first, device) = asked(doors.go_on(&target, &devices, at(0), Term(3)));
        assert_eq!(device, "a");
        assert!(!doors.is_due(&target, at(1)), "one at a time");
        assert_eq!(doors.answered(first, &Reply::On, at(1)), None);
        assert!(doors.is_due(&target, at(1)));
        let (second, device) = asked(doors.go_on(&target, &devices, at(1), Term(3)));
        assert_eq!(device, "b");
        let no = Reply::Refused { why: "no such disk".into() };
        let told = doors.answered(second, &no, at(2));
        assert_eq!(told, Some((target.clone(), "b: refused: no such disk".into())));
        assert!(!doors.is_due(&target, at(3)), "after a while");
        let (third, device) = asked(doors.go_on(&target, &devices, at(60), Term(3)));
        assert_eq!(device, "b", "the first one has done it");
        assert_eq!(doors.answered(third, &no, at(61)), None, "that is no news");
        assert!(doors.is_due(&target, at(600)), "its answer was lost");
        let (last, _) = asked(doors.go_on(&target, &devices, at(600), Term(3)));
        assert_eq!(doors.answered(last, &Reply::On, at(601)), None);
        assert_eq!(doors.go_on(&target, &devices, at(601), Term(3)), Step::Passed);
        doors.keep(|_| false);
        assert_eq!(asked(doors.go_on(&target, &devices, at(700), Term(3))).1, "a", "another boot");
    }
}
