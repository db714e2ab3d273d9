//! Keepalived's `fall` and `rise`: a check changes its state only after several equal results.

use std::collections::BTreeMap;

use super::track::Fault;
use crate::note::Note;
use crate::ocf::{Call, Failure};
use crate::peers::not_needed;

/// The recent results of a check that is not simply up.
#[derive(Clone, Copy)]
enum Streak {
    /// Still up, after this many failures.
    Falling { failures: u64 },
    /// Down, after this many passes. `times` is that of the last [`Fault`].
    Down { passes: u64, times: u64 },
}

/// The parameters `track_fall` and `track_rise`.
pub struct Debounce {
    fall: u64,
    rise: u64,
}

impl Debounce {
    /// Reads the parameters.
    ///
    /// # Errors
    /// If they are invalid.
    pub fn read(call: &Call) -> Result<Self, Failure> {
        let count = |name| match call.integer(name)? {
            Some(0) => Err(Failure::configured(format!("'{name}' must be at least 1"))),
            count => Ok(count.unwrap_or(1)),
        };
        let debounce = Self { fall: count("track_fall")?, rise: count("track_rise")? };
        // Without a weight, each pass would need a start of its own, and all but the last would fail.
        if debounce.rise > 1 && call.text("track_weight").is_none() {
            return Err(Failure::configured("'track_rise' requires 'track_weight'"));
        }
        Ok(debounce)
    }

    /// Records the faults that this call has found, and returns those of the checks that are down.
    pub fn apply(&self, call: &Call, found: Vec<Fault>) -> Vec<Fault> {
        let note = Note::of(call, "vip-checks");
        if (self.fall, self.rise) == (1, 1) {
            not_needed(note.remove());
            return found;
        }
        let mut before = parse(&note.read().unwrap_or_default());
        // A start or probe has no earlier pass to rely on.
        let fall = if call.is_probe() { 1 } else { self.fall };
        let (mut after, mut down) = (BTreeMap::new(), Vec::new());
        for fault in found {
            let failures = match before.remove(&fault.check) {
                Some(Streak::Down { .. }) => fall,
                Some(Streak::Falling { failures }) => failures + 1,
                None => 1,
            };
            if failures < fall {
                eprintln!("ignoring failure {failures} of {fall}: {}", fault.what);
                after.insert(fault.check, Streak::Falling { failures });
            } else {
                after.insert(fault.check.clone(), Streak::Down { passes: 0, times: fault.times });
                down.push(fault);
            }
        }
        for (check, streak) in before {
            if let Streak::Down { passes, times } = streak
                && passes + 1 < self.rise
            {
                let passes = passes + 1;
                after.insert(check.clone(), Streak::Down { passes, times });
                let what =
                    format!("{check} has passed only {passes} of {} times in a row", self.rise);
                down.push(Fault { check, what, times });
            }
        }
        not_needed(note.write(&format(&after)));
        down
    }
}

fn format(streaks: &BTreeMap<String, Streak>) -> String {
    let lines = streaks.iter().map(|(check, streak)| match streak {
        Streak::Falling { failures } => format!("{check} falling {failures}\n"),
        Streak::Down { passes, times } => format!("{check} down {passes} {times}\n"),
    });
    lines.collect()
}

fn parse(text: &str) -> BTreeMap<String, Streak> {
    let entry = |line: &str| {
        let (check, state) = line.split_once(' ')?;
        let streak = match state.split(' ').collect::<Vec<_>>()[..] {
            ["falling", failures] => Streak::Falling { failures: failures.parse().ok()? },
            ["down", passes, times] => {
                Streak::Down { passes: passes.parse().ok()?, times: times.parse().ok()? }
            }
            _ => return None,
        };
        Some((check.to_owned(), streak))
    };
    text.lines().filter_map(entry).collect()
}
