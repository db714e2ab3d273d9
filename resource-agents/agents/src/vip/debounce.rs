//! Keepalived's `fall` and `rise`: a check changes its state only after several equal results.

use std::collections::BTreeMap;

use super::tracking_checks::FailedCheck;
use crate::node_attributes::log_and_ignore;
use crate::ocf::{AgentCall, Failure};
use crate::state_file::StateFile;

/// The consecutive results of a tracking check that is failing or down.
#[derive(Clone, Copy)]
enum Streak {
    /// The check has failed `failures` times in a row, but still counts as up.
    Falling { failures: u64 },
    /// The check is down, and has since passed `passes` times. `weight_factor` is from its last [`FailedCheck`].
    Down { passes: u64, weight_factor: u64 },
}

/// The parameters `track_fall` and `track_rise`.
pub struct Debounce {
    fall_threshold: u64,
    rise_threshold: u64,
}

impl Debounce {
    /// Reads the `track_fall` and `track_rise` parameters.
    ///
    /// # Errors
    /// If a parameter is invalid.
    pub fn from_call(call: &AgentCall) -> Result<Self, Failure> {
        let count = |name| match call.integer_param(name)? {
            Some(0) => Err(Failure::misconfigured(format!("'{name}' must be at least 1"))),
            count => Ok(count.unwrap_or(1)),
        };
        let debounce =
            Self { fall_threshold: count("track_fall")?, rise_threshold: count("track_rise")? };
        // Without a weight, each successful check would need a separate start, and all but the last would fail.
        if debounce.rise_threshold > 1 && call.param("track_weight").is_none() {
            return Err(Failure::misconfigured("'track_rise' requires 'track_weight'"));
        }
        Ok(debounce)
    }

    /// Records the faults that this call has found, and returns those of the checks that are down.
    pub fn apply(&self, call: &AgentCall, faults: Vec<FailedCheck>) -> Vec<FailedCheck> {
        let state_file = StateFile::for_resource(call, "vip-checks");
        if (self.fall_threshold, self.rise_threshold) == (1, 1) {
            log_and_ignore(state_file.remove());
            return faults;
        }
        let mut before = parse(&state_file.read().unwrap_or_default());
        // A start or probe has no earlier results, so its first failure marks the check as down.
        let fall = if call.is_probe() { 1 } else { self.fall_threshold };
        let (mut after, mut down) = (BTreeMap::new(), Vec::new());
        for fault in faults {
            let failures = match before.remove(&fault.check) {
                Some(Streak::Down { .. }) => fall,
                Some(Streak::Falling { failures }) => failures + 1,
                None => 1,
            };
            if failures < fall {
                eprintln!("ignoring failure {failures} of {fall}: {}", fault.message);
                after.insert(fault.check, Streak::Falling { failures });
            } else {
                after.insert(
                    fault.check.clone(),
                    Streak::Down { passes: 0, weight_factor: fault.weight_factor },
                );
                down.push(fault);
            }
        }
        for (check, streak) in before {
            if let Streak::Down { passes, weight_factor } = streak
                && passes + 1 < self.rise_threshold
            {
                let passes = passes + 1;
                after.insert(check.clone(), Streak::Down { passes, weight_factor });
                let message = format!(
                    "{check} has passed only {passes} of {} times in a row",
                    self.rise_threshold
                );
                down.push(FailedCheck { check, message, weight_factor });
            }
        }
        log_and_ignore(state_file.write(&format(&after)));
        down
    }
}

fn format(streaks: &BTreeMap<String, Streak>) -> String {
    let lines = streaks.iter().map(|(check, streak)| match streak {
        Streak::Falling { failures } => format!("{check} falling {failures}\n"),
        Streak::Down { passes, weight_factor } => {
            format!("{check} down {passes} {weight_factor}\n")
        }
    });
    lines.collect()
}

fn parse(text: &str) -> BTreeMap<String, Streak> {
    let entry = |line: &str| {
        let (check, state) = line.split_once(' ')?;
        let streak = match state.split(' ').collect::<Vec<_>>()[..] {
            ["falling", failures] => Streak::Falling { failures: failures.parse().ok()? },
            ["down", passes, weight_factor] => Streak::Down {
                passes: passes.parse().ok()?,
                weight_factor: weight_factor.parse().ok()?,
            },
            _ => return None,
        };
        Some((check.to_owned(), streak))
    };
    text.lines().filter_map(entry).collect()
}
