//! The pending requests for one target. Duplicates are merged, and a proof completes the requests for the incarnations
//! that it covers.

use std::time::Duration;

use rota_types::{BootId, Incarnation, NodeName, Text};

use crate::history::{HistoryEntry, Outcome};
use crate::request::{FenceGoal, Request, RequestDelay};

/// All requests for one target.
#[derive(Debug, Default)]
pub(crate) struct PendingRequests {
    pending: Vec<NumberedRequest>,
    /// The last completed request, so that the history entry of the power-on can name its requester.
    last_completed: Option<Request>,
    /// "Off" was requested and no manual request has overridden it, so a transition's reboot does not power the host
    /// on.
    stay_off: bool,
    latest_number: u64,
}

#[derive(Debug)]
struct NumberedRequest {
    number: u64,
    request: Request,
}

impl PendingRequests {
    /// Adds a request. Returns `false` for a duplicate.
    pub fn insert(&mut self, request: Request) -> bool {
        let same = |r: &Request| {
            r.goal == request.goal
                && r.incarnation == request.incarnation
                && r.requested_by == request.requested_by
        };
        if self.iter().any(same) {
            return false;
        }
        self.stay_off = request.goal == FenceGoal::Off || (self.stay_off && !request.must_repeat);
        self.latest_number += 1;
        self.pending.push(NumberedRequest { number: self.latest_number, request });
        true
    }

    /// The sequence number of the newest request, which is also the number of requests so far.
    pub fn latest_number(&self) -> u64 {
        self.latest_number
    }

    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &Request> {
        self.pending.iter().map(|s| &s.request)
    }

    pub fn is_empty(&self) -> bool {
        self.pending.is_empty()
    }

    pub fn clear(&mut self) {
        self.pending.clear();
    }

    pub fn needs_power_off(&self) -> bool {
        self.iter().any(|r| r.goal.needs_off())
    }

    pub fn needs_power_on(&self) -> bool {
        self.iter().any(|r| r.goal == FenceGoal::On)
    }

    /// Suppresses the power-on of a reboot.
    pub fn suppress_power_on(&mut self) {
        self.stay_off = true;
    }

    pub fn must_stay_off(&self) -> bool {
        self.stay_off
    }

    /// The target boots of the requests up to number `request_number`.
    ///
    /// A power-off that began after request `request_number` fences the returned boots. A boot that was requested later
    /// may have started after the power-off.
    pub fn boots_requested_up_to(&self, request_number: u64) -> Vec<Option<BootId>> {
        self.pending
            .iter()
            .filter(|s| s.number <= request_number && s.request.goal.needs_off())
            .map(|s| s.request.incarnation.map(|i| i.boot))
            .collect()
    }

    /// Removes the off and reboot requests whose incarnation has ended, and returns them grouped by incarnation.
    pub fn take_completed(
        &mut self,
        covers: impl Fn(Option<Incarnation>) -> bool,
    ) -> Vec<(Option<Incarnation>, Vec<Request>)> {
        let mut groups: Vec<(Option<Incarnation>, Vec<Request>)> = Vec::new();
        let mut remaining = Vec::new();
        for pending in self.pending.drain(..) {
            let incarnation = pending.request.incarnation;
            if !(pending.request.goal.needs_off() && covers(incarnation)) {
                remaining.push(pending);
                continue;
            }
            self.last_completed = Some(pending.request.clone());
            match groups.iter_mut().find(|(known, _)| *known == incarnation) {
                Some((_, group)) => group.push(pending.request),
                None => groups.push((incarnation, vec![pending.request])),
            }
        }
        self.pending = remaining;
        groups
    }

    /// The shortest extra delay of the pending requests; `None` if any of them skips all delays.
    pub fn delay(&self) -> Option<Duration> {
        let mut shortest: Option<Duration> = None;
        for request in self.iter() {
            match request.delay {
                RequestDelay::Skip => return None,
                RequestDelay::Add(delay) => {
                    shortest = Some(shortest.map_or(delay, |s| s.min(delay)));
                }
            }
        }
        Some(shortest.unwrap_or_default())
    }

    /// A history entry for the pending requests, or else for the last completed one.
    pub fn history_entry(
        &self,
        target: &NodeName,
        outcome: Outcome,
        elapsed: Duration,
    ) -> HistoryEntry {
        let mut requests: Vec<&Request> = self.iter().collect();
        if requests.is_empty() {
            requests.extend(&self.last_completed);
        }
        self.history_entry_for(&requests, target, outcome, elapsed)
    }

    /// A history entry for these requests.
    pub fn history_entry_for(
        &self,
        requests: &[&Request],
        target: &NodeName,
        outcome: Outcome,
        elapsed: Duration,
    ) -> HistoryEntry {
        let last = requests.last();
        let goal = last.map_or(FenceGoal::Off, |r| r.goal);
        HistoryEntry {
            target: target.clone(),
            incarnation: last.and_then(|r| r.incarnation),
            // Record the actual action, because "reboot" obliges any leader to power the host on.
            goal: if self.stay_off && goal == FenceGoal::Reboot { FenceGoal::Off } else { goal },
            requested_by: join_unique(requests.iter().map(|r| &r.requested_by)),
            why: join_unique(requests.iter().map(|r| &r.why)),
            outcome,
            took: elapsed,
        }
    }
}

fn join_unique<'a>(texts: impl Iterator<Item = &'a Text>) -> Text {
    let mut seen: Vec<&str> = Vec::new();
    for text in texts {
        if !seen.contains(&text.as_str()) {
            seen.push(text);
        }
    }
    seen.join(", ").into()
}
