//! ISO 8601 dates in rules, and date specifications such as "weekdays 1-5".
//!
//! All times are Unix times. A date without a zone is interpreted in the caller's [`Zone`].

use jiff::SignedDuration;
use jiff::civil::{Date, ISOWeekDate, Weekday};

use crate::Text;
use crate::zone::Zone;

const SECONDS_PER_DAY: i64 = 86_400;
const EPOCH: Date = Date::constant(1970, 1, 1);

/// Parses an ISO 8601 calendar date (`2024-05-01`, `20240501`), ordinal date (`2024-122`) or week date (`2024-W18-3`)
/// into Unix time. A time (after `T` or a space) and a zone (`Z`, `+02:00`, `-0500`) are optional.
pub fn parse(text: &str, default_zone: &Zone) -> Option<i64> {
    let text = text.trim();
    let (date, rest) = match text.find(['T', ' ']) {
        Some(at) => (&text[..at], text[at + 1..].trim()),
        // A date without a time may still have the zone suffix `Z`.
        None => match text.strip_suffix('Z') {
            Some(date) => (date, "Z"),
            None => (text, ""),
        },
    };
    let (time_of_day, zone) = match rest.find(['Z', '+', '-']) {
        Some(at) => rest.split_at(at),
        None => (rest, ""),
    };
    let seconds =
        if time_of_day.trim().is_empty() { 0 } else { parse_time_of_day(time_of_day.trim())? };
    let local = day_start(parse_date(date)?) + seconds;
    if zone.is_empty() {
        return Some(default_zone.to_unix(local));
    }
    Some(local - parse_zone(zone)?)
}

fn parse_digits<T: std::str::FromStr>(digits: &str) -> Option<T> {
    digits.bytes().all(|b| b.is_ascii_digit()).then(|| digits.parse().ok())?
}

fn parse_date(text: &str) -> Option<Date> {
    if !text.is_ascii() || text.len() < 4 {
        return None;
    }
    let (year, rest) = text.split_at(4);
    let year: i16 = parse_digits(year)?;
    let rest = rest.strip_prefix('-').unwrap_or(rest);
    if let Some(week) = rest.strip_prefix('W') {
        let (week, day) = week.split_at_checked(2)?;
        let day: i8 = match day.strip_prefix('-').unwrap_or(day) {
            "" => 1,
            day => parse_digits(day)?,
        };
        let weekday = Weekday::from_monday_one_offset(day).ok()?;
        return ISOWeekDate::new(year, parse_digits(week)?, weekday).ok().map(ISOWeekDate::date);
    }
    let from_month = |month: &str, day: i8| Date::new(year, parse_digits(month)?, day).ok();
    match rest.len() {
        0 => from_month("1", 1),
        2 => from_month(rest, 1),
        3 => from_month("1", 1)?.with().day_of_year(parse_digits(rest)?).build().ok(),
        4 => from_month(&rest[..2], parse_digits(&rest[2..])?),
        5 if rest.as_bytes()[2] == b'-' => from_month(&rest[..2], parse_digits(&rest[3..])?),
        _ => None,
    }
}

/// Seconds since midnight of `12:30`, `12:30:15`, `1230` or `123015`; a fraction is cut off.
fn parse_time_of_day(text: &str) -> Option<i64> {
    let text = text.split(['.', ',']).next()?;
    let digits: String = text.chars().filter(|c| *c != ':').collect();
    let part = |at: usize, max: i64| -> Option<i64> {
        let value = match digits.get(at..at + 2) {
            Some(part) => parse_digits(part)?,
            None if digits.len() == at => 0,
            None => return None,
        };
        (value <= max).then_some(value)
    };
    if digits.len() > 6 || digits.is_empty() {
        return None;
    }
    let (hours, minutes, seconds) =
        (part(0, 24)?, part(2.min(digits.len()), 59)?, part(4.min(digits.len()), 60)?);
    let minutes = if digits.len() > 2 { minutes } else { 0 };
    let seconds = if digits.len() > 4 { seconds } else { 0 };
    let total = hours * 3600 + minutes * 60 + seconds;
    (total <= SECONDS_PER_DAY).then_some(total)
}

/// Parses a time zone suffix such as `Z` or `+02:00` into seconds east of UTC.
fn parse_zone(text: &str) -> Option<i64> {
    let (sign, time_of_day) = match text.split_at_checked(1)? {
        ("Z", "") => return Some(0),
        ("+", time_of_day) => (1, time_of_day),
        ("-", time_of_day) => (-1, time_of_day),
        _ => return None,
    };
    Some(sign * parse_time_of_day(time_of_day.trim())?)
}

/// The Unix time of midnight UTC on a date.
fn day_start(date: Date) -> i64 {
    date.duration_since(EPOCH).as_secs()
}

/// Splits a Unix time into its UTC date and the seconds since midnight.
fn split_date_time(timestamp: i64) -> Option<(Date, i64)> {
    let days = i32::try_from(timestamp.div_euclid(SECONDS_PER_DAY)).ok()?;
    let date = EPOCH.checked_add(SignedDuration::from_hours(i64::from(days) * 24)).ok()?;
    Some((date, timestamp.rem_euclid(SECONDS_PER_DAY)))
}

/// `timestamp` plus the parts of a duration: years, months, weeks, days, hours, minutes, seconds.
///
/// Adding months keeps the day of the month, clamped to the month's last day. Returns `None` if a part is not a number
/// or the result is out of range.
pub fn add_duration(timestamp: i64, duration: &[(Text, Text)]) -> Option<i64> {
    let part = |name: &str| -> Option<i64> {
        duration.iter().find(|(n, _)| n == name).map_or(Some(0), |(_, v)| v.trim().parse().ok())
    };
    let months = part("years")?.checked_mul(12)?.checked_add(part("months")?)?;
    let (date, time_of_day) = split_date_time(timestamp)?;
    let month = i64::from(date.year()) * 12 + i64::from(date.month()) - 1 + months;
    let (year, month) = (month.div_euclid(12), month.rem_euclid(12));
    let first = Date::new(year.try_into().ok()?, (month + 1).try_into().ok()?, 1).ok()?;
    let day = date.day().min(first.days_in_month());
    let shifted = day_start(first) + i64::from(day - 1) * SECONDS_PER_DAY + time_of_day;
    let units = [
        ("weeks", 7 * SECONDS_PER_DAY),
        ("days", SECONDS_PER_DAY),
        ("hours", 3600),
        ("minutes", 60),
        ("seconds", 1),
    ];
    units
        .iter()
        .try_fold(shifted, |sum, (name, unit)| sum.checked_add(part(name)?.checked_mul(*unit)?))
}

/// Formats a Unix time as `Fri Jul 13 13:51:17 2012` in UTC; `None` if it is out of range.
pub fn ctime(timestamp: i64) -> Option<String> {
    let (date, time_of_day) = split_date_time(timestamp)?;
    Some(format!(
        "{} {:2} {:02}:{:02}:{:02} {}",
        date.strftime("%a %b"),
        date.day(),
        time_of_day / 3600,
        time_of_day / 60 % 60,
        time_of_day % 60,
        date.year()
    ))
}

/// Formats a Unix time as `2012-07-13 13:51:17Z`; `None` if it is out of range.
pub fn format_iso8601(timestamp: i64) -> Option<String> {
    let (date, time_of_day) = split_date_time(timestamp)?;
    let (hours, minutes, seconds) = (time_of_day / 3600, time_of_day / 60 % 60, time_of_day % 60);
    let sign = if date.year() < 0 { "-" } else { "" };
    let (year, month, day) = (date.year().abs(), date.month(), date.day());
    Some(format!("{sign}{year:04}-{month:02}-{day:02} {hours:02}:{minutes:02}:{seconds:02}Z"))
}

/// A parsed `date_spec`, which matches the times that are within all of its ranges.
pub struct DateSpec {
    ranges: Vec<(Field, i64, i64)>,
}

/// The unit of a range, from the finest to the coarsest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Field {
    Second,
    Minute,
    Hour,
    Weekday,
    Monthday,
    Yearday,
    Week,
    Month,
    Weekyear,
    Year,
}

/// The number of steps after which [`DateSpec::next_change`] stops searching.
const CALENDAR_STEPS_MAX: usize = 20_000;

impl DateSpec {
    /// Parses the attributes of a `date_spec`; `None` if a range is invalid.
    pub fn parse(spec: &[(Text, Text)]) -> Option<Self> {
        let mut ranges = Vec::new();
        for (name, value) in spec {
            let field = match name.as_str() {
                "seconds" => Field::Second,
                "minutes" => Field::Minute,
                "hours" => Field::Hour,
                "weekdays" => Field::Weekday,
                "monthdays" => Field::Monthday,
                "yeardays" | "yearsdays" => Field::Yearday,
                "weeks" => Field::Week,
                "months" => Field::Month,
                "weekyears" => Field::Weekyear,
                "years" => Field::Year,
                // Skip the id and `moon`, which Pacemaker dropped.
                _ => continue,
            };
            let (low, high) = parse_range(value)?;
            ranges.push((field, low, high));
        }
        Some(Self { ranges })
    }

    /// Whether a time matches in the given zone.
    pub fn matches(&self, timestamp: i64, zone: &Zone) -> bool {
        split_date_time(zone.to_local(timestamp))
            .is_some_and(|(date, time_of_day)| self.coarsest_mismatch(date, time_of_day).is_none())
    }

    /// The coarsest field that does not match.
    fn coarsest_mismatch(&self, date: Date, time_of_day: i64) -> Option<Field> {
        let week_date = date.iso_week_date();
        let value = |field| match field {
            Field::Second => time_of_day % 60,
            Field::Minute => time_of_day / 60 % 60,
            Field::Hour => time_of_day / 3600,
            Field::Weekday => i64::from(date.weekday().to_monday_one_offset()),
            Field::Monthday => i64::from(date.day()),
            Field::Yearday => i64::from(date.day_of_year()),
            Field::Week => i64::from(week_date.week()),
            Field::Month => i64::from(date.month()),
            Field::Weekyear => i64::from(week_date.year()),
            Field::Year => i64::from(date.year()),
        };
        let mismatches = self.ranges.iter().filter(|(field, low, high)| {
            let value = value(*field);
            value < *low || value > *high
        });
        mismatches.map(|(field, ..)| *field).max()
    }

    /// The next time at which the result of [`Self::matches`] may change; `None` if it is constant for decades.
    pub fn next_change(&self, timestamp: i64, zone: &Zone) -> Option<i64> {
        let finest = self.ranges.iter().map(|(field, ..)| *field).min()?;
        let (mut at, mut unit) = (timestamp, 0);
        let matched = self.matches(timestamp, zone);
        for _ in 0..CALENDAR_STEPS_MAX {
            let local = zone.to_local(at);
            let (date, time_of_day) = split_date_time(local)?;
            let mismatch = self.coarsest_mismatch(date, time_of_day);
            if mismatch.is_none() != matched {
                return Some(at);
            }
            // While a coarse field does not match, nothing changes until that field does.
            unit = step_seconds(mismatch.unwrap_or(finest));
            let next = at.checked_add(unit - local.rem_euclid(unit))?;
            // Stop at daylight saving changes, where hours are skipped or repeated.
            at = zone.next_change(at).map_or(next, |zone_change| zone_change.min(next));
        }
        // Step limit reached. Sub-day steps cover little time, so recheck at `at`; day steps covered decades.
        (unit < SECONDS_PER_DAY).then_some(at)
    }
}

fn step_seconds(field: Field) -> i64 {
    match field {
        Field::Second => 1,
        Field::Minute => 60,
        Field::Hour => 3600,
        _ => SECONDS_PER_DAY,
    }
}

/// Parses an inclusive range: `5`, `5-7`, `5-` or `-7`.
fn parse_range(text: &str) -> Option<(i64, i64)> {
    let text = text.trim();
    match text.split_once('-') {
        None => text.parse().ok().map(|n| (n, n)),
        Some(("", "")) => None,
        Some((low, "")) => Some((low.trim().parse().ok()?, i64::MAX)),
        Some(("", high)) => Some((i64::MIN, high.trim().parse().ok()?)),
        Some((low, high)) => Some((low.trim().parse().ok()?, high.trim().parse().ok()?)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::zone::UTC;

    fn spec(pairs: &[(&str, &str)]) -> Vec<(Text, Text)> {
        pairs.iter().map(|(n, v)| (Text::from(*n), Text::from(*v))).collect()
    }

    #[test]
    fn calendar_ordinal_and_week_dates_parse() {
        // 2024-05-01 is day 122 and the Wednesday of week 18.
        let midnight = Some(1_714_521_600);
        for text in ["2024-05-01", "20240501", "2024-122", "2024122", "2024-W18-3", "2024W183"] {
            assert_eq!(parse(text, &UTC), midnight, "{text}");
        }
        for text in ["2024-05-01T00:00:00Z", "2024-05-01 02:00:00 +02:00", "20240430T190000-0500"] {
            assert_eq!(parse(text, &Zone::fixed(12_345)), midnight, "{text}");
        }
        assert_eq!(
            parse("2024-05-01 12:30", &Zone::fixed(3600)),
            Some(1_714_521_600 + 11 * 3600 + 1800)
        );
        for text in ["", "yesterday", "2024-13-01", "2024-02-30", "2024-W60-1", "2024-05-01 25:00"]
        {
            assert_eq!(parse(text, &UTC), None, "{text}");
        }
    }

    #[test]
    fn timestamps_round_trip() {
        assert_eq!(format_iso8601(1_342_187_477).as_deref(), Some("2012-07-13 13:51:17Z"));
        assert_eq!(parse("2012-07-13 13:51:17Z", &Zone::fixed(99)), Some(1_342_187_477));
        assert_eq!(ctime(1_342_187_477).as_deref(), Some("Fri Jul 13 13:51:17 2012"));
    }

    #[test]
    fn adding_months_clamps_to_the_last_day_of_the_month() {
        let at = |text| parse(text, &UTC).unwrap();
        let months = spec(&[("id", "d"), ("months", "1")]);
        assert_eq!(add_duration(at("2024-01-31"), &months), Some(at("2024-02-29")));
        let mixed = spec(&[("years", "1"), ("weeks", "1"), ("hours", "2")]);
        assert_eq!(add_duration(at("2023-12-30"), &mixed), Some(at("2025-01-06 02:00")));
        assert_eq!(add_duration(0, &spec(&[("hours", "many")])), None);
    }

    #[test]
    fn next_change_of_an_hour_range_is_its_start_or_end() {
        let office = DateSpec::parse(&spec(&[("hours", "9-16"), ("weekdays", "1-5")])).unwrap();
        let at = |text| parse(text, &UTC).unwrap();
        // 2024-05-03 is a Friday.
        assert!(office.matches(at("2024-05-03 16:59:59"), &UTC));
        assert!(!office.matches(at("2024-05-03 17:00"), &UTC));
        assert!(office.matches(at("2024-05-03 17:00"), &Zone::fixed(-3600)));
        assert_eq!(office.next_change(at("2024-05-03 10:10"), &UTC), Some(at("2024-05-03 17:00")));
        assert_eq!(office.next_change(at("2024-05-03 17:00"), &UTC), Some(at("2024-05-06 09:00")));
        assert_eq!(
            office.next_change(at("2024-05-03 17:00"), &Zone::fixed(3600)),
            Some(at("2024-05-06 08:00"))
        );
    }

    #[test]
    fn past_and_open_ended_years_have_no_next_change() {
        let past = DateSpec::parse(&spec(&[("years", "2020")])).unwrap();
        assert_eq!(past.next_change(parse("2024-05-03", &UTC).unwrap(), &UTC), None);
        let open = DateSpec::parse(&spec(&[("years", "2020-")])).unwrap();
        assert_eq!(open.next_change(parse("2024-05-03", &UTC).unwrap(), &UTC), None);
        assert!(DateSpec::parse(&spec(&[("hours", "late")])).is_none());
    }

    #[test]
    fn date_specs_follow_daylight_saving_time() {
        // Central Europe in 2026. The hours are local, and the times are UTC.
        let zone = Zone::new(3600, vec![(1_774_746_000, 7200), (1_792_890_000, 3600)]);
        let at = |text| parse(text, &UTC).unwrap();
        let hour = |hours| DateSpec::parse(&spec(&[("hours", hours)])).unwrap();
        assert!(hour("8").matches(at("2026-03-28 07:30"), &zone));
        assert!(hour("8").matches(at("2026-03-30 06:30"), &zone));
        assert!(!hour("8").matches(at("2026-03-30 07:30"), &zone));
        // Across the change: eight o'clock comes an hour earlier, by UTC.
        let evening = at("2026-03-28 22:00");
        assert_eq!(hour("8").next_change(evening, &zone), Some(at("2026-03-29 06:00")));
        // The skipped hour never matches on that day, and the repeated hour matches twice.
        assert_eq!(hour("2").next_change(evening, &zone), Some(at("2026-03-30 00:00")));
        let autumn = at("2026-10-24 22:30");
        assert_eq!(hour("2").next_change(autumn, &zone), Some(at("2026-10-25 00:00")));
        assert_eq!(
            hour("2").next_change(at("2026-10-25 00:00"), &zone),
            Some(at("2026-10-25 02:00"))
        );
        // Dates without a zone are local time, in winter and in summer.
        assert_eq!(parse("2026-01-15 12:00", &zone), Some(at("2026-01-15 11:00")));
        assert_eq!(parse("2026-07-15 12:00", &zone), Some(at("2026-07-15 10:00")));
        assert_eq!(parse("2026-07-15 12:00Z", &zone), Some(at("2026-07-15 12:00")));
    }
}
