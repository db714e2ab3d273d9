//! Compatibility with released daemons and types, which carry some facts only as text.

pub(crate) mod status_report;

use std::time::Duration;

use rota_cib::zone::Zone;
use rota_ids::NodeName;
use rota_protocol::internal::CommandRecord;

use crate::history::HistoryEvent;
use crate::history::availability::Outage;
use crate::impact::FailureImpact;
use crate::internal::Status;
use crate::problems::StatusProblem;
use crate::{Conditions, SchedulerContext, SchedulerContextSource, StatusReport};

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

/// Lists all problems in the status report, with times formatted in `zone`.
pub fn list_problems(
    report: &StatusReport,
    conditions: &Conditions,
    zone: &Zone,
) -> Vec<StatusProblem> {
    Status::from_released(report, conditions).problems(zone)
}

/// [`list_problems`] for a report without its conditions.
pub fn troubles(report: &StatusReport, zone: &Zone) -> Vec<StatusProblem> {
    Status::from(report).problems(zone)
}

/// Why the configuration may keep an unclean node from being fenced. Empty if no node is unclean.
pub fn fencing_blockers(report: &StatusReport, conditions: &Conditions) -> Vec<String> {
    Status::from_released(report, conditions).fencing_blockers()
}

/// [`fencing_blockers`] for a report without its conditions.
pub fn fencing_obstacles(report: &StatusReport) -> Vec<String> {
    Status::from(report).fencing_blockers()
}

impl FailureImpact {
    /// The impact of the current failures; none if the cluster has quorum, no unclean node and no affected service.
    pub fn assess(report: &StatusReport, conditions: &Conditions) -> Option<Self> {
        Status::from_released(report, conditions).impact()
    }

    /// [`Self::assess`] for a report without its conditions.
    pub fn of(report: &StatusReport) -> Option<Self> {
        Status::from(report).impact()
    }
}

/// The released [`HistoryEvent`] cannot gain a variant, so an interruption is stored as this attribute, with the value
/// `MILLISECONDS` or `MILLISECONDS xCOUNT`. Older releases display it as such.
const INTERRUPTION_ATTRIBUTE: &str = "#interruption (ms)";

/// Likewise, a command is stored as this attribute, with its record as JSON.
const COMMAND_ATTRIBUTE: &str = "#command";

#[doc(hidden)]
impl HistoryEvent {
    /// The event that a command has begun or ended on a node.
    pub fn command(node: NodeName, command: &CommandRecord) -> Self {
        let value = serde_json::to_string(command).ok().map(Into::into);
        Self::Attribute { node, name: COMMAND_ATTRIBUTE.into(), value }
    }

    /// The arguments of [`Self::command`], if that made this event.
    pub fn as_command(&self) -> Option<(&NodeName, CommandRecord)> {
        let Self::Attribute { node, name, value } = self else { return None };
        let value = value.as_deref().filter(|_| name == COMMAND_ATTRIBUTE)?;
        Some((node, serde_json::from_str(value).ok()?))
    }

    /// The event that a member was silent `count` times without being lost.
    pub fn interruption(node: NodeName, count: u32, longest: Duration) -> Self {
        let repeats = if count > 1 { format!(" x{count}") } else { String::new() };
        let value = format!("{}{repeats}", longest.as_millis());
        Self::Attribute { node, name: INTERRUPTION_ATTRIBUTE.into(), value: Some(value.into()) }
    }

    /// The arguments of [`Self::interruption`], if that made this event.
    pub fn as_interruption(&self) -> Option<(&NodeName, u32, Duration)> {
        let Self::Attribute { node, name, value } = self else { return None };
        let value = value.as_deref().filter(|_| name == INTERRUPTION_ATTRIBUTE)?;
        let (millis, count) = value.split_once(" x").unwrap_or((value, "1"));
        Some((node, count.parse().ok()?, Duration::from_millis(millis.parse().ok()?)))
    }
}

/// The released [`SchedulerContext::from_snapshot`] was not generic, so its callers may rely on deref coercion.
impl<T: std::ops::Deref<Target: SchedulerContextSource>> SchedulerContextSource for T {
    fn scheduler_context(&self) -> SchedulerContext {
        (**self).scheduler_context()
    }
}

pub(crate) mod root_aliases {
    pub use crate::PendingFencing as FencingNow;
}

pub(crate) mod history_availability_aliases {
    pub use crate::history::availability::AvailabilityReport as Account;
}

pub(crate) mod impact_aliases {
    pub use crate::impact::{AffectedService as Affected, FailureImpact as Impact};
}

pub(crate) mod problems_aliases {
    pub use crate::problems::{StatusProblem as Trouble, needs_attention as is_in_trouble};
}

pub(crate) mod removed_node_settings_aliases {
    pub use crate::removed_node_settings::{removal_notice as lost, restore_commands as again};
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use std::borrow::Cow;
    use std::collections::BTreeSet;

    use rota_cib::Cib;
    use rota_cib::zone::Zone;
    use rota_ids::{Text, WallTime};
    use rota_protocol::entry::Entry;

    use crate::history::availability::AvailabilityReport;
    use crate::history::{ConfigChange, Operation, Record};
    use crate::{NodeReport, SchedulerContext, SchedulerContextSource, StatusReport};

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl AvailabilityReport {
        pub fn of<'r>(
            resource: &str,
            records: impl Iterator<Item = &'r Record>,
            since_ms_and_until_ms: (i64, i64),
            is_available_now: bool,
        ) -> Self {
            Self::from_records(resource, records, since_ms_and_until_ms, is_available_now)
        }

        pub fn together(self, other: Self) -> Self {
            self.combine(other)
        }

        pub fn since_first_wanted(self) -> Self {
            self.since_first_enabled()
        }

        pub fn down_ms(&self, planned: bool) -> i64 {
            self.downtime_ms(planned)
        }

        pub fn failures(&self) -> usize {
            self.failure_count()
        }

        pub fn left_ms(&self, target: f64) -> i64 {
            self.remaining_budget_ms(target)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl ConfigChange {
        pub fn beyond_the_veil<'c>(&self, later: impl Iterator<Item = &'c Self>) -> BTreeSet<Text> {
            self.unrevertible_devices(later)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl NodeReport {
        pub fn is_well(&self) -> bool {
            self.is_healthy()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Operation {
        pub fn of(entry: &Entry) -> Option<Self> {
            Self::from_entry(entry)
        }

        pub fn went_well(&self) -> bool {
            self.succeeded()
        }

        pub fn outcome(&self) -> &'static str {
            self.outcome_text()
        }

        pub fn sentence(&self) -> String {
            self.describe()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl SchedulerContext {
        pub fn of(source: &impl SchedulerContextSource) -> Self {
            Self::from_snapshot(source)
        }

        pub fn foreseen<'c>(&self, cib: &'c Cib, now: WallTime, zone: &Zone) -> Cow<'c, Cib> {
            self.scheduler_input(cib, now, zone)
        }

        pub fn left_running(&self, resource: &str) -> Option<Text> {
            self.left_running_reason(resource)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl StatusReport {
        pub fn each_node(&self) -> impl Iterator<Item = &NodeReport> {
            self.all_nodes()
        }
    }
}
