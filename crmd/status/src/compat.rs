//! Compatibility with released daemons and types, which carry some facts only as text.

use rota_cib::zone::Zone;

use crate::history::availability::Outage;
use crate::impact::{self, Impact};
use crate::trouble::{self, Trouble};
use crate::{Conditions, Restraint, SchedulerContextSource, StatusReport};

// Released clients match the first wording of each, so the daemon must keep it.
const MAINTENANCE_MODE: [&str; 1] = ["maintenance mode:"];
const NO_FENCE_DEVICE: [&str; 2] = [
    "fencing is enabled, but there is no fence device",
    "fencing is on, but there is no fence device",
];
const FENCING_FAILED: [&str; 2] = ["all fence devices failed", "no device could do it"];
const PEER_IS_POWERED: &str =
    ", which may have newer state: the peer is powered on, but does not respond.";

impl Conditions {
    /// Recovers them from the messages of a daemon that does not send them.
    pub fn from_text(report: &StatusReport) -> Self {
        let has_prefix =
            |text: &str, prefixes: &[&str]| prefixes.iter().any(|prefix| text.starts_with(prefix));
        let has_warning =
            |prefixes: &[&str]| report.warnings.iter().any(|text| has_prefix(text, prefixes));
        let names = report.nodes.iter().map(|node| &node.name);
        let history = report.fencing_history.iter().enumerate();
        let failed = history
            .filter(|(_, entry)| !entry.proven && has_prefix(&entry.outcome, &FENCING_FAILED));
        Self {
            maintenance_mode: has_warning(&MAINTENANCE_MODE),
            lacks_fence_device: has_warning(&NO_FENCE_DEVICE),
            powered_peer: report.warnings.iter().find_map(|text| {
                Some(text.split_once(PEER_IS_POWERED)?.0.rsplit_once("waiting for ")?.1.into())
            }),
            warned_nodes: names
                .filter(|name| has_warning(&[&format!("{name} ")]))
                .cloned()
                .collect(),
            failed_fencing_indices: failed.map(|(index, _)| index).collect(),
        }
    }
}

/// Splits [`crate::ResourceReport::why`], whose released format is `REASON` or `REASON -> COMMAND`.
pub fn split_remedy(text: &str) -> (&str, Option<&str>) {
    text.split_once(" -> ")
        .map_or((text, None), |(reason, command)| (reason.trim_end(), Some(command)))
}

/// The released type has no field that marks the time before a resource was first enabled.
const INITIAL_OUTAGE: &str = "before";

impl Outage {
    pub(crate) fn initial(from_ms: i64, to_ms: i64) -> Self {
        Self { from_ms, to_ms: Some(to_ms), why: INITIAL_OUTAGE.into(), wanted: true }
    }

    pub(crate) fn is_initial(&self) -> bool {
        self.wanted && self.why == INITIAL_OUTAGE
    }
}

/// [`trouble::list`] for a report without its conditions.
pub fn troubles(report: &StatusReport, zone: &Zone) -> Vec<Trouble> {
    trouble::list(report, &Conditions::from_text(report), zone)
}

/// [`impact::fencing_blockers`] for a report without its conditions.
pub fn fencing_obstacles(report: &StatusReport) -> Vec<String> {
    impact::fencing_blockers(report, &Conditions::from_text(report))
}

impl Impact {
    /// [`Self::assess`] for a report without its conditions.
    pub fn of(report: &StatusReport) -> Option<Self> {
        Self::assess(report, &Conditions::from_text(report))
    }
}

/// The released [`Restraint::of`] was not generic, so its callers may rely on deref coercion.
impl<T: std::ops::Deref<Target: SchedulerContextSource>> SchedulerContextSource for T {
    fn scheduler_context(&self) -> Restraint {
        (**self).scheduler_context()
    }
}
