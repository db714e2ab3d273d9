//! Computes availability from history records.

use rota_types::Text;

use super::record::{HistoryEvent, NodeChange, Record};

/// A period of unavailability.
#[derive(Clone, Debug, PartialEq)]
pub struct Outage {
    /// When the outage began, in milliseconds since 1970.
    pub from_ms: i64,
    /// When the outage ended; `None` if it is ongoing.
    pub to_ms: Option<i64>,
    /// The cause of the outage.
    pub why: Text,
    /// Whether the outage was a planned stop.
    pub wanted: bool,
}

impl Outage {
    fn without_quorum(from_ms: i64, to_ms: Option<i64>) -> Self {
        Self {
            from_ms,
            to_ms,
            why: "its node was unreachable, and there was no quorum".into(),
            wanted: false,
        }
    }

    fn end_ms(&self) -> i64 {
        self.to_ms.unwrap_or(i64::MAX)
    }
}

/// The outages of a resource, or of several together, in a period.
#[derive(Clone, Debug, PartialEq)]
pub struct AvailabilityReport {
    /// The start of the reporting period, in milliseconds since 1970.
    pub since_ms: i64,
    /// The end of the reporting period, in milliseconds since 1970.
    pub until_ms: i64,
    /// The outages in chronological order, without overlaps.
    pub outages: Vec<Outage>,
}

impl AvailabilityReport {
    /// Computes a resource's outages from history records. `is_available_now` is used where records are missing.
    pub fn from_records<'r>(
        resource: &str,
        records: impl Iterator<Item = &'r Record>,
        (since_ms, until_ms): (i64, i64),
        is_available_now: bool,
    ) -> Self {
        let mut outages: Vec<Outage> = Vec::new();
        let mut known = false;
        // When the resource's state became unknown because quorum was lost.
        let mut unknown_since_ms = None;
        for record in records {
            match record.what {
                HistoryEvent::Node { how: NodeChange::Unreachable, .. } => {
                    unknown_since_ms = unknown_since_ms.or(Some(record.at_ms));
                }
                HistoryEvent::Node {
                    how: NodeChange::Reachable | NodeChange::Joined | NodeChange::Lost,
                    ..
                } => {
                    unknown_since_ms = None;
                }
                _ => {}
            }
            let HistoryEvent::Service {
                resource: record_resource,
                up,
                why,
                wanted: planned,
                still: was_down,
            } = &record.what
            else {
                continue;
            };
            if record_resource != resource {
                continue;
            }
            // An outage is dated back to its beginning, but never into the previous one.
            let previous_end = outages.last().and_then(|it| it.to_ms);
            let at_ms = previous_end.map_or(record.at_ms, |end| end.max(record.at_ms));
            // The resource was unavailable before its first record.
            let before = || Outage::initial(since_ms.min(at_ms), at_ms);
            let started =
                || Outage { from_ms: at_ms, to_ms: None, why: why.clone(), wanted: *planned };
            let open = outages.last_mut().filter(|outage| outage.to_ms.is_none());
            match (up, open) {
                (true, Some(open)) => open.to_ms = Some(at_ms.max(open.from_ms)),
                (true, None) if !known => outages.push(before()),
                // The resource has become wanted and does not start, or it is no longer wanted.
                (false, Some(open)) if open.wanted != *planned => {
                    let from_ms = at_ms.max(open.from_ms);
                    open.to_ms = Some(from_ms);
                    outages.push(Outage { from_ms, ..started() });
                }
                (false, None) if *was_down && !known => outages.extend([before(), started()]),
                (false, None) => outages.push(started()),
                // The resource's node was removed manually, so no membership change recorded the loss.
                (true, None) => outages
                    .extend(unknown_since_ms.map(|ms| Outage::without_quorum(ms, Some(at_ms)))),
                (false, Some(_)) => {}
            }
            (known, unknown_since_ms) = (true, None);
        }
        if known && !is_available_now && outages.last().is_none_or(|last| last.to_ms.is_some()) {
            outages.extend(unknown_since_ms.map(|ms| Outage::without_quorum(ms, None)));
        }
        if !known && !is_available_now {
            let cause = "the resource has not been available since the history began".into();
            outages.push(Outage { from_ms: since_ms, to_ms: None, why: cause, wanted: true });
        }
        Self { since_ms, until_ms, outages }.clip_to_period()
    }

    /// Clips the outages to the period.
    fn clip_to_period(mut self) -> Self {
        let (since, until) = (self.since_ms, self.until_ms);
        self.outages
            .retain(|outage| outage.from_ms < until && outage.to_ms.is_none_or(|to| to > since));
        for outage in &mut self.outages {
            outage.from_ms = outage.from_ms.max(since);
            outage.to_ms = outage.to_ms.filter(|to| *to <= until);
        }
        self
    }

    /// Combines two availability reports: the result is available only when both resources are.
    #[must_use]
    pub fn combine(mut self, other: Self) -> Self {
        self.outages.extend(other.outages);
        self.outages.sort_by_key(|outage| outage.from_ms);
        let (stops, failures): (Vec<Outage>, Vec<Outage>) =
            self.outages.into_iter().partition(|outage| outage.wanted);
        let (stops, failures) = (merge_overlapping(stops), merge_overlapping(failures));
        // A failure counts even during a planned stop of the other resource.
        let mut outages: Vec<Outage> =
            stops.iter().flat_map(|stop| subtract_outages(stop, &failures)).collect();
        outages.extend(failures);
        outages.sort_by_key(|outage| outage.from_ms);
        Self { outages, ..self }
    }

    /// Excludes the time before the resource was first enabled.
    #[must_use]
    pub fn since_first_enabled(mut self) -> Self {
        let first = self
            .outages
            .first()
            .filter(|outage| outage.is_initial() && outage.from_ms <= self.since_ms);
        if let Some(to_ms) = first.and_then(|outage| outage.to_ms) {
            self.since_ms = to_ms;
        }
        self.clip_to_period()
    }

    /// The length of the reporting period, in milliseconds.
    pub fn total_ms(&self) -> i64 {
        (self.until_ms - self.since_ms).max(0)
    }

    /// The planned (`planned`) or unplanned downtime, in milliseconds.
    pub fn downtime_ms(&self, planned: bool) -> i64 {
        let outages = self.outages.iter().filter(|outage| outage.wanted == planned);
        outages.map(|outage| outage.to_ms.unwrap_or(self.until_ms) - outage.from_ms).sum()
    }

    /// The number of unplanned outages.
    pub fn failure_count(&self) -> usize {
        self.outages.iter().filter(|outage| !outage.wanted).count()
    }

    /// The availability between 0 and 1, excluding planned downtime.
    pub fn availability(&self) -> f64 {
        let required_ms = (self.total_ms() - self.downtime_ms(true)) as f64;
        if required_ms <= 0.0 { 1.0 } else { 1.0 - self.downtime_ms(false) as f64 / required_ms }
    }

    /// The mean time to failure in milliseconds; `None` if there was no failure.
    pub fn mean_to_failure_ms(&self) -> Option<i64> {
        let up = self.total_ms() - self.downtime_ms(true) - self.downtime_ms(false);
        up.checked_div(i64::try_from(self.failure_count()).ok()?)
    }

    /// The mean time to recovery in milliseconds; `None` if there was no failure.
    pub fn mean_to_recovery_ms(&self) -> Option<i64> {
        self.downtime_ms(false).checked_div(i64::try_from(self.failure_count()).ok()?)
    }

    /// The remaining downtime budget in milliseconds for a target between 0 and 1; negative if exceeded.
    pub fn remaining_budget_ms(&self, target: f64) -> i64 {
        let required_ms = self.total_ms() - self.downtime_ms(true);
        ((1.0 - target) * required_ms as f64) as i64 - self.downtime_ms(false)
    }
}

/// Merges overlapping outages, which must be sorted by start. The first cause is kept.
fn merge_overlapping(outages: Vec<Outage>) -> Vec<Outage> {
    let mut merged: Vec<Outage> = Vec::new();
    for outage in outages {
        match merged.last_mut() {
            Some(last) if last.end_ms() >= outage.from_ms => {
                last.to_ms = last.to_ms.zip(outage.to_ms).map(|(a, b)| a.max(b));
            }
            _ => merged.push(outage),
        }
    }
    merged
}

/// The parts of an outage not covered by `others`, which must be sorted and disjoint.
fn subtract_outages(outage: &Outage, others: &[Outage]) -> Vec<Outage> {
    let mut parts = Vec::new();
    let mut from_ms = outage.from_ms;
    let overlaps =
        |other: &&Outage| other.end_ms() > outage.from_ms && other.from_ms < outage.end_ms();
    for other in others.iter().filter(overlaps) {
        if other.from_ms > from_ms {
            parts.push(Outage { from_ms, to_ms: Some(other.from_ms), ..outage.clone() });
        }
        from_ms = other.end_ms();
    }
    if from_ms < outage.end_ms() {
        parts.push(Outage { from_ms, ..outage.clone() });
    }
    parts
}

/// The reason of the outage that covers the time before a resource was first enabled.
const INITIAL_OUTAGE: &str = "before";

impl Outage {
    pub(crate) fn initial(from_ms: i64, to_ms: i64) -> Self {
        Self { from_ms, to_ms: Some(to_ms), why: INITIAL_OUTAGE.into(), wanted: true }
    }

    pub(crate) fn is_initial(&self) -> bool {
        self.wanted && self.why == INITIAL_OUTAGE
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn availability_record(at_ms: i64, resource: &str, up: bool, planned: bool) -> Record {
        let cause = format!("{resource} at {at_ms}").into();
        let event = HistoryEvent::Service {
            resource: resource.into(),
            up,
            why: cause,
            wanted: planned,
            still: false,
        };
        Record { at_ms, via: None, what: event }
    }

    fn failed_start(at_ms: i64, resource: &str) -> Record {
        let (resource, cause) = (resource.into(), "a wrong port".into());
        let event =
            HistoryEvent::Service { resource, up: false, why: cause, wanted: false, still: true };
        Record { at_ms, via: None, what: event }
    }

    const DAY: i64 = 24 * 3_600_000;

    fn availability_report(resource: &str, records: &[Record]) -> AvailabilityReport {
        AvailabilityReport::from_records(resource, records.iter(), (0, DAY), true)
    }

    #[test]
    fn time_without_quorum_counts_if_the_resource_was_down_afterwards() {
        let event = HistoryEvent::Node { node: "n2".into(), how: NodeChange::Unreachable };
        let mut records = vec![
            availability_record(0, "web", true, false),
            Record { at_ms: 1_000, via: None, what: event },
        ];
        let down_ms = |records: &[Record], is_available_now| {
            AvailabilityReport::from_records("web", records.iter(), (0, 10_000), is_available_now)
                .downtime_ms(false)
        };
        assert_eq!([down_ms(&records, true), down_ms(&records, false)], [0, 9_000]);
        records.push(availability_record(4_000, "web", true, false));
        assert_eq!(down_ms(&records, true), 3_000);
    }

    #[test]
    fn availability_excludes_planned_downtime() {
        let records = [
            availability_record(1_000_000, "web", false, false),
            availability_record(1_000_500, "db", false, true),
            availability_record(1_004_320, "web", true, false),
            availability_record(50_000_000, "web", false, true),
            availability_record(50_000_000 + DAY / 4, "web", true, true),
            availability_record(DAY - 4_320, "web", false, false),
        ];
        let web = availability_report("web", &records);
        assert_eq!(
            (web.failure_count(), web.downtime_ms(false), web.downtime_ms(true)),
            (2, 8_640, DAY / 4)
        );
        let expected = 1.0 - 8_640.0 / (0.75 * DAY as f64);
        assert!((web.availability() - expected).abs() < 1e-12);
        assert_eq!(web.mean_to_recovery_ms(), Some(4_320));
        assert_eq!(web.mean_to_failure_ms(), Some((DAY - DAY / 4 - 8_640) / 2));
        assert_eq!(web.remaining_budget_ms(0.999), 64_800 - 8_640);
        assert!(web.remaining_budget_ms(0.9999) < 0);
        assert_eq!(web.outages.last().and_then(|outage| outage.to_ms), None);
    }

    #[test]
    fn current_state_applies_without_records() {
        assert!((availability_report("quiet", &[]).availability() - 1.0).abs() < f64::EPSILON);
        let never = AvailabilityReport::from_records("off", [].iter(), (0, DAY), false);
        assert_eq!((never.downtime_ms(true), never.failure_count()), (DAY, 0));
        // First started an hour ago.
        let new =
            availability_report("new", &[availability_record(DAY - 3_600_000, "new", true, false)]);
        assert_eq!((new.downtime_ms(true), new.failure_count()), (DAY - 3_600_000, 0));
        let new = new.since_first_enabled();
        assert_eq!((new.downtime_ms(true), new.total_ms()), (0, 3_600_000));
    }

    #[test]
    fn failed_start_after_a_planned_stop_is_an_outage() {
        let records = [
            availability_record(1_000, "web", false, true),
            failed_start(5_000, "web"),
            failed_start(6_000, "web"),
            availability_record(9_000, "web", true, false),
        ];
        let web = availability_report("web", &records);
        assert_eq!(
            (web.failure_count(), web.downtime_ms(false), web.downtime_ms(true)),
            (1, 4_000, 4_000)
        );
        assert_eq!(web.outages[1].why, "a wrong port");
        // A resource that has never run.
        let never = AvailabilityReport::from_records(
            "new",
            [failed_start(DAY / 2, "new")].iter(),
            (0, DAY),
            false,
        );
        assert_eq!((never.downtime_ms(true), never.downtime_ms(false)), (DAY / 2, DAY / 2));
        assert!(never.availability() < f64::EPSILON);
    }

    #[test]
    fn outages_are_clipped_to_the_period() {
        let records = [
            availability_record(-5_000, "a", false, false),
            availability_record(5_000, "a", true, false),
        ];
        assert_eq!(availability_report("a", &records).downtime_ms(false), 5_000);
        let records = [
            availability_record(-5_000, "a", false, false),
            availability_record(-1_000, "a", true, false),
        ];
        assert_eq!(availability_report("a", &records).outages, []);
    }

    #[test]
    fn a_combined_report_has_an_outage_when_either_resource_is_down() {
        let records = [
            availability_record(1_000, "vip", false, false),
            availability_record(1_200, "web", false, false),
            availability_record(2_000, "vip", true, false),
            availability_record(3_000, "web", true, false),
            availability_record(9_000, "web", false, false),
            availability_record(9_500, "web", true, false),
        ];
        let both =
            availability_report("vip", &records).combine(availability_report("web", &records));
        assert_eq!((both.failure_count(), both.downtime_ms(false)), (2, 2_500));
        assert_eq!(both.outages[0].why, "vip at 1000");
    }

    #[test]
    fn combined_planned_stop_counts_only_the_failed_start() {
        let records = [
            availability_record(1_000, "vip", false, true),
            availability_record(1_000, "web", false, true),
            failed_start(5_000, "vip"),
            availability_record(6_000, "vip", true, false),
            availability_record(8_000, "web", true, false),
        ];
        let both =
            availability_report("vip", &records).combine(availability_report("web", &records));
        assert_eq!(
            (both.failure_count(), both.downtime_ms(false), both.downtime_ms(true)),
            (1, 1_000, 6_000)
        );
        let other =
            availability_report("web", &records).combine(availability_report("vip", &records));
        assert_eq!(both.downtime_ms(true), other.downtime_ms(true));
    }
}
