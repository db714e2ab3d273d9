//! How much of the time something served: the arithmetic of the nines.

use rota_ids::Text;

use super::record::{Passage, Record, What};

/// Stands for the cause of the time before something was first wanted.
const BEFORE: &str = "before";

/// A time in which something did not serve.
#[derive(Clone, Debug, PartialEq)]
pub struct Outage {
    /// When it began, in milliseconds since 1970.
    pub from_ms: i64,
    /// When it ended; none if it goes on.
    pub to_ms: Option<i64>,
    /// What began it.
    pub why: Text,
    /// Whether somebody wanted it so.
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

/// What a resource, or several that serve together, did in some time.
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
    /// The account of a resource. `serves_now` says how it is at the end, for resources of which the
    /// records do not speak.
    pub fn of<'r>(
        resource: &str,
        records: impl Iterator<Item = &'r Record>,
        (since_ms, until_ms): (i64, i64),
        serves_now: bool,
    ) -> Self {
        let mut outages: Vec<Outage> = Vec::new();
        let mut known = false;
        // Since when nobody could say what became of it.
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
            // It did not serve before the records begin.
            let before = || Outage {
                from_ms: since_ms.min(at_ms),
                to_ms: Some(at_ms),
                why: BEFORE.into(),
                wanted: true,
            };
            let begun =
                || Outage { from_ms: at_ms, to_ms: None, why: why.clone(), wanted: *wanted };
            let open = outages.last_mut().filter(|outage| outage.to_ms.is_none());
            match (up, open) {
                (true, Some(open)) => open.to_ms = Some(at_ms.max(open.from_ms)),
                (true, None) if !known => outages.push(before()),
                // People had stopped it, and want it back: from here on it is missed.
                (false, Some(open)) if open.wanted && !*wanted => {
                    open.to_ms = Some(at_ms.max(open.from_ms));
                    outages.push(begun());
                }
                (false, None) if *still && !known => outages.extend([before(), begun()]),
                (false, None) => outages.push(begun()),
                // Its node was given up by hand, and no view has ever lost it.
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

    /// Leaves out what is not between the beginning and the end.
    fn within(mut self) -> Self {
        let (since, until) = (self.since_ms, self.until_ms);
        self.outages.retain(|one| one.from_ms < until && one.to_ms.is_none_or(|to| to > since));
        for one in &mut self.outages {
            one.from_ms = one.from_ms.max(since);
            one.to_ms = one.to_ms.filter(|to| *to <= until);
        }
        self
    }

    /// The account of what serves only together with another.
    #[must_use]
    pub fn together(mut self, other: Self) -> Self {
        self.outages.extend(other.outages);
        self.outages.sort_by_key(|outage| outage.from_ms);
        let (stops, failures): (Vec<Outage>, Vec<Outage>) =
            self.outages.into_iter().partition(|outage| outage.wanted);
        let (stops, failures) = (merged(stops), merged(failures));
        // That people stopped one of them is no excuse for what fails beside it.
        let mut outages: Vec<Outage> =
            stops.iter().flat_map(|stop| outside(stop, &failures)).collect();
        outages.extend(failures);
        outages.sort_by_key(|outage| outage.from_ms);
        Self { outages, ..self }
    }

    /// Leaves out the time before it was first wanted: nobody has stopped what was not there yet.
    #[must_use]
    pub fn since_first_wanted(mut self) -> Self {
        let first = self.outages.first().filter(|one| one.wanted && one.why == BEFORE);
        if let Some(to_ms) = first.and_then(|one| one.to_ms) {
            self.since_ms = to_ms;
        }
        self.within()
    }

    /// The whole time, in milliseconds.
    pub fn total_ms(&self) -> i64 {
        (self.until_ms - self.since_ms).max(0)
    }

    /// The time in which it did not serve, in milliseconds: what was wanted, or what was not.
    pub fn down_ms(&self, wanted: bool) -> i64 {
        let outages = self.outages.iter().filter(|outage| outage.wanted == wanted);
        outages.map(|outage| outage.to_ms.unwrap_or(self.until_ms) - outage.from_ms).sum()
    }

    /// Outages that nobody wanted.
    pub fn failures(&self) -> usize {
        self.outages.iter().filter(|outage| !outage.wanted).count()
    }

    /// The part of the time in which it was wanted and served, between 0 and 1.
    pub fn availability(&self) -> f64 {
        let wanted = (self.total_ms() - self.down_ms(true)) as f64;
        if wanted <= 0.0 { 1.0 } else { 1.0 - self.down_ms(false) as f64 / wanted }
    }

    /// The mean time in which it served until it failed, in milliseconds; none if it never failed.
    pub fn mean_to_failure_ms(&self) -> Option<i64> {
        let up = self.total_ms() - self.down_ms(true) - self.down_ms(false);
        up.checked_div(i64::try_from(self.failures()).ok()?)
    }

    /// The mean time until it served again, in milliseconds; none if it never failed.
    pub fn mean_to_recovery_ms(&self) -> Option<i64> {
        self.down_ms(false).checked_div(i64::try_from(self.failures()).ok()?)
    }

    /// How long it may still fail in a time of this length without missing a target, in milliseconds;
    /// negative if the target is missed. The target is between 0 and 1.
    pub fn left_ms(&self, target: f64) -> i64 {
        let wanted = self.total_ms() - self.down_ms(true);
        ((1.0 - target) * wanted as f64) as i64 - self.down_ms(false)
    }
}

/// Outages in the order of their beginnings, those that overlap as one; what began it counts.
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

/// The parts of an outage in which none of the others goes on; those are in order, and apart.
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

    /// It was to start, and did not.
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
    fn a_time_without_a_quorum_counts_for_what_did_not_serve_at_its_end() {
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
    fn the_nines_are_counted_over_the_time_in_which_it_was_wanted() {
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
    fn what_the_records_do_not_tell_is_as_it_is_now() {
        assert!((account("quiet", &[]).availability() - 1.0).abs() < f64::EPSILON);
        let never = Account::of("off", [].iter(), (0, DAY), false);
        assert_eq!((never.down_ms(true), never.failures()), (DAY, 0));
        // Begun an hour ago: before that nobody wanted it.
        let new = account("new", &[turn(DAY - 3_600_000, "new", true, false)]);
        assert_eq!((new.down_ms(true), new.failures()), (DAY - 3_600_000, 0));
        let new = new.since_first_wanted();
        assert_eq!((new.down_ms(true), new.total_ms()), (0, 3_600_000));
    }

    /// `port=bad` stopped it on request, and for the hours in which it did not start again it had 100 %.
    #[test]
    fn what_people_stopped_is_missed_when_it_does_not_start_again() {
        let records = [
            turn(1_000, "web", false, true),
            failed_start(5_000, "web"),
            failed_start(6_000, "web"),
            turn(9_000, "web", true, false),
        ];
        let web = account("web", &records);
        assert_eq!((web.failures(), web.down_ms(false), web.down_ms(true)), (1, 4_000, 4_000));
        assert_eq!(web.outages[1].why, "a wrong port");
        // Nobody had it before.
        let never = Account::of("new", [failed_start(DAY / 2, "new")].iter(), (0, DAY), false);
        assert_eq!((never.down_ms(true), never.down_ms(false)), (DAY / 2, DAY / 2));
        assert!(never.availability() < f64::EPSILON);
    }

    #[test]
    fn only_the_part_within_the_time_counts() {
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
    fn of_several_that_people_stopped_only_the_time_counts_in_which_one_did_not_start() {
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
