//! Computes availability from history records.

use rota_ids::Text;

use super::record::{Passage, Record, What};

/// A period of unavailability.
#[derive(Clone, Debug, PartialEq)]
pub struct Outage {
    /// When it began, in milliseconds since 1970.
    pub from_ms: i64,
    /// When it ended; `None` if it is ongoing.
    pub to_ms: Option<i64>,
    /// Its cause.
    pub why: Text,
    /// Whether it was planned.
    pub wanted: bool,
}

impl Outage {
    fn unseen(from_ms: i64, to_ms: Option<i64>) -> Self {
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
pub struct Account {
    /// The beginning, in milliseconds since 1970.
    pub since_ms: i64,
    /// The end.
    pub until_ms: i64,
    /// In order, without overlaps.
    pub outages: Vec<Outage>,
}

impl Account {
    /// The account of a resource. `serves_now` is its current availability, used where records are missing.
    pub fn of<'r>(
        resource: &str,
        records: impl Iterator<Item = &'r Record>,
        (since_ms, until_ms): (i64, i64),
        serves_now: bool,
    ) -> Self {
        let mut outages: Vec<Outage> = Vec::new();
        let mut known = false;
        // Since when its state has been unknown for lack of quorum.
        let mut blind_ms = None;
        for record in records {
            match record.what {
                What::Node { how: Passage::Unheard, .. } => {
                    blind_ms = blind_ms.or(Some(record.at_ms));
                }
                What::Node { how: Passage::Heard | Passage::Came | Passage::Lost, .. } => {
                    blind_ms = None;
                }
                _ => {}
            }
            let What::Service { resource: of, up, why, wanted, still } = &record.what else {
                continue;
            };
            if of != resource {
                continue;
            }
            let at_ms = record.at_ms;
            // The resource was unavailable before its first record.
            let before = || Outage::initial(since_ms.min(at_ms), at_ms);
            let begun =
                || Outage { from_ms: at_ms, to_ms: None, why: why.clone(), wanted: *wanted };
            let open = outages.last_mut().filter(|outage| outage.to_ms.is_none());
            match (up, open) {
                (true, Some(open)) => open.to_ms = Some(at_ms.max(open.from_ms)),
                (true, None) if !known => outages.push(before()),
                // A planned stop becomes an unplanned outage when the next start fails.
                (false, Some(open)) if open.wanted && !*wanted => {
                    open.to_ms = Some(at_ms.max(open.from_ms));
                    outages.push(begun());
                }
                (false, None) if *still && !known => outages.extend([before(), begun()]),
                (false, None) => outages.push(begun()),
                // Its node was removed manually, so no membership change recorded the loss.
                (true, None) => outages.extend(blind_ms.map(|ms| Outage::unseen(ms, Some(at_ms)))),
                (false, Some(_)) => {}
            }
            (known, blind_ms) = (true, None);
        }
        if known && !serves_now && outages.last().is_none_or(|last| last.to_ms.is_some()) {
            outages.extend(blind_ms.map(|ms| Outage::unseen(ms, None)));
        }
        if !known && !serves_now {
            let why = "the resource has not been available since the history began".into();
            outages.push(Outage { from_ms: since_ms, to_ms: None, why, wanted: true });
        }
        Self { since_ms, until_ms, outages }.within()
    }

    /// Clips the outages to the period.
    fn within(mut self) -> Self {
        let (since, until) = (self.since_ms, self.until_ms);
        self.outages.retain(|one| one.from_ms < until && one.to_ms.is_none_or(|to| to > since));
        for one in &mut self.outages {
            one.from_ms = one.from_ms.max(since);
            one.to_ms = one.to_ms.filter(|to| *to <= until);
        }
        self
    }

    /// Combines two accounts: the result is available only when both are.
    #[must_use]
    pub fn together(mut self, other: Self) -> Self {
        self.outages.extend(other.outages);
        self.outages.sort_by_key(|outage| outage.from_ms);
        let (stops, failures): (Vec<Outage>, Vec<Outage>) =
            self.outages.into_iter().partition(|outage| outage.wanted);
        let (stops, failures) = (merged(stops), merged(failures));
        // A failure counts even during a planned stop of the other resource.
        let mut outages: Vec<Outage> =
            stops.iter().flat_map(|stop| outside(stop, &failures)).collect();
        outages.extend(failures);
        outages.sort_by_key(|outage| outage.from_ms);
        Self { outages, ..self }
    }

    /// Excludes the time before the resource was first enabled.
    #[must_use]
    pub fn since_first_wanted(mut self) -> Self {
        let first = self.outages.first().filter(|one| one.is_initial());
        if let Some(to_ms) = first.and_then(|one| one.to_ms) {
            self.since_ms = to_ms;
        }
        self.within()
    }

    /// The whole time, in milliseconds.
    pub fn total_ms(&self) -> i64 {
        (self.until_ms - self.since_ms).max(0)
    }

    /// The planned (`wanted`) or unplanned downtime, in milliseconds.
    pub fn down_ms(&self, wanted: bool) -> i64 {
        let outages = self.outages.iter().filter(|outage| outage.wanted == wanted);
        outages.map(|outage| outage.to_ms.unwrap_or(self.until_ms) - outage.from_ms).sum()
    }

    /// The number of unplanned outages.
    pub fn failures(&self) -> usize {
        self.outages.iter().filter(|outage| !outage.wanted).count()
    }

    /// The availability between 0 and 1, excluding planned downtime.
    pub fn availability(&self) -> f64 {
        let wanted = (self.total_ms() - self.down_ms(true)) as f64;
        if wanted <= 0.0 { 1.0 } else { 1.0 - self.down_ms(false) as f64 / wanted }
    }

    /// The mean time to failure in milliseconds; `None` if it never failed.
    pub fn mean_to_failure_ms(&self) -> Option<i64> {
        let up = self.total_ms() - self.down_ms(true) - self.down_ms(false);
        up.checked_div(i64::try_from(self.failures()).ok()?)
    }

    /// The mean time to recovery in milliseconds; `None` if it never failed.
    pub fn mean_to_recovery_ms(&self) -> Option<i64> {
        self.down_ms(false).checked_div(i64::try_from(self.failures()).ok()?)
    }

    /// The remaining downtime budget in milliseconds for a target between 0 and 1; negative if exceeded.
    pub fn left_ms(&self, target: f64) -> i64 {
        let wanted = self.total_ms() - self.down_ms(true);
        ((1.0 - target) * wanted as f64) as i64 - self.down_ms(false)
    }
}

/// Merges overlapping outages, which must be sorted by start. The first cause is kept.
fn merged(outages: Vec<Outage>) -> Vec<Outage> {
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
fn outside(outage: &Outage, others: &[Outage]) -> Vec<Outage> {
    let mut parts = Vec::new();
    let mut from_ms = outage.from_ms;
    let is_beside =
        |other: &&Outage| other.end_ms() > outage.from_ms && other.from_ms < outage.end_ms();
    for other in others.iter().filter(is_beside) {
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

#[cfg(test)]
mod tests {
    use super::*;

    fn turn(at_ms: i64, resource: &str, up: bool, wanted: bool) -> Record {
        let why = format!("{resource} at {at_ms}").into();
        let what = What::Service { resource: resource.into(), up, why, wanted, still: false };
        Record { at_ms, via: None, what }
    }

    fn failed_start(at_ms: i64, resource: &str) -> Record {
        let (resource, why) = (resource.into(), "a wrong port".into());
        let what = What::Service { resource, up: false, why, wanted: false, still: true };
        Record { at_ms, via: None, what }
    }

    const DAY: i64 = 24 * 3_600_000;

    fn account(resource: &str, records: &[Record]) -> Account {
        Account::of(resource, records.iter(), (0, DAY), true)
    }

    #[test]
    fn time_without_quorum_counts_if_the_resource_was_down_afterwards() {
        let what = What::Node { node: "n2".into(), how: Passage::Unheard };
        let mut records =
            vec![turn(0, "web", true, false), Record { at_ms: 1_000, via: None, what }];
        let down_ms = |records: &[Record], serves_now| {
            Account::of("web", records.iter(), (0, 10_000), serves_now).down_ms(false)
        };
        assert_eq!([down_ms(&records, true), down_ms(&records, false)], [0, 9_000]);
        records.push(turn(4_000, "web", true, false));
        assert_eq!(down_ms(&records, true), 3_000);
    }

    #[test]
    fn availability_excludes_planned_downtime() {
        let records = [
            turn(1_000_000, "web", false, false),
            turn(1_000_500, "db", false, true),
            turn(1_004_320, "web", true, false),
            turn(50_000_000, "web", false, true),
            turn(50_000_000 + DAY / 4, "web", true, true),
            turn(DAY - 4_320, "web", false, false),
        ];
        let web = account("web", &records);
        assert_eq!((web.failures(), web.down_ms(false), web.down_ms(true)), (2, 8_640, DAY / 4));
        let expected = 1.0 - 8_640.0 / (0.75 * DAY as f64);
        assert!((web.availability() - expected).abs() < 1e-12);
        assert_eq!(web.mean_to_recovery_ms(), Some(4_320));
        assert_eq!(web.mean_to_failure_ms(), Some((DAY - DAY / 4 - 8_640) / 2));
        assert_eq!(web.left_ms(0.999), 64_800 - 8_640);
        assert!(web.left_ms(0.9999) < 0);
        assert_eq!(web.outages.last().and_then(|outage| outage.to_ms), None);
    }

    #[test]
    fn current_state_applies_without_records() {
        assert!((account("quiet", &[]).availability() - 1.0).abs() < f64::EPSILON);
        let never = Account::of("off", [].iter(), (0, DAY), false);
        assert_eq!((never.down_ms(true), never.failures()), (DAY, 0));
        // First started an hour ago.
        let new = account("new", &[turn(DAY - 3_600_000, "new", true, false)]);
        assert_eq!((new.down_ms(true), new.failures()), (DAY - 3_600_000, 0));
        let new = new.since_first_wanted();
        assert_eq!((new.down_ms(true), new.total_ms()), (0, 3_600_000));
    }

    #[test]
    fn failed_start_after_a_planned_stop_is_an_outage() {
        let records = [
            turn(1_000, "web", false, true),
            failed_start(5_000, "web"),
            failed_start(6_000, "web"),
            turn(9_000, "web", true, false),
        ];
        let web = account("web", &records);
        assert_eq!((web.failures(), web.down_ms(false), web.down_ms(true)), (1, 4_000, 4_000));
        assert_eq!(web.outages[1].why, "a wrong port");
        // A resource that has never run.
        let never = Account::of("new", [failed_start(DAY / 2, "new")].iter(), (0, DAY), false);
        assert_eq!((never.down_ms(true), never.down_ms(false)), (DAY / 2, DAY / 2));
        assert!(never.availability() < f64::EPSILON);
    }

    #[test]
    fn outages_are_clipped_to_the_period() {
        let records = [turn(-5_000, "a", false, false), turn(5_000, "a", true, false)];
        assert_eq!(account("a", &records).down_ms(false), 5_000);
        let records = [turn(-5_000, "a", false, false), turn(-1_000, "a", true, false)];
        assert_eq!(account("a", &records).outages, []);
    }

    #[test]
    fn together_is_down_when_one_of_them_is() {
        let records = [
            turn(1_000, "vip", false, false),
            turn(1_200, "web", false, false),
            turn(2_000, "vip", true, false),
            turn(3_000, "web", true, false),
            turn(9_000, "web", false, false),
            turn(9_500, "web", true, false),
        ];
        let both = account("vip", &records).together(account("web", &records));
        assert_eq!((both.failures(), both.down_ms(false)), (2, 2_500));
        assert_eq!(both.outages[0].why, "vip at 1000");
    }

    #[test]
    fn combined_planned_stop_counts_only_the_failed_start() {
        let records = [
            turn(1_000, "vip", false, true),
            turn(1_000, "web", false, true),
            failed_start(5_000, "vip"),
            turn(6_000, "vip", true, false),
            turn(8_000, "web", true, false),
        ];
        let both = account("vip", &records).together(account("web", &records));
        assert_eq!((both.failures(), both.down_ms(false), both.down_ms(true)), (1, 1_000, 6_000));
        let other = account("web", &records).together(account("vip", &records));
        assert_eq!(both.down_ms(true), other.down_ms(true));
    }
}
