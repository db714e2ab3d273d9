//! Describes a fencing in progress for status reports.

use rota_fencing::Phase;
use rota_status::PendingFencing;
use rota_types::{NodeName, Text};

/// Describes the current phase of a node's fencing for the status report.
pub fn progress(target: NodeName, phase: &Phase) -> PendingFencing {
    let (words, is_blocked): (Text, bool) = match phase {
        Phase::Delaying { .. } => ("waiting for the fencing delay".into(), false),
        Phase::Trying { level, failures } if failures.is_empty() => {
            (format!("trying level {level}").into(), false)
        }
        Phase::Trying { level, failures } => {
            (format!("trying level {level}; failures so far: {failures}").into(), true)
        }
        Phase::Exhausted { why, .. } => (why.clone(), true),
        Phase::TurningOn => ("powered off; power-on in progress".into(), false),
        Phase::Ended => ("finished".into(), false),
    };
    PendingFencing { target, phase: words, is_blocked }
}
