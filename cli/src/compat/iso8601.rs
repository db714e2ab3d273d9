//! `iso8601`: dates, durations and periods, read and written.

use rota_cib::date;
use rota_cib::value::parse_duration;

use super::args::{Args, Spec, Takes::Nothing, Takes::Value};
use super::fail::{ERROR, Failure, Outcome};
use crate::host::clock::now;

/// Its options.
pub const SPECS: &[Spec] = &[
    ("now", "n", &["now"], Nothing),
    ("date", "d", &["date"], Value),
    ("period", "p", &["period"], Value),
    ("duration", "D", &["duration"], Value),
    ("expected", "E", &["expected"], Value),
    ("epoch", "S", &["epoch"], Nothing),
    ("local", "L", &["local"], Nothing),
];

/// The exit code for what cannot be read.
const INVALID: u8 = 2;

/// The letters of a duration, before and behind its `T`, and what they mean.
const UNITS: &[(bool, char, &str)] = &[
    (false, 'Y', "years"),
    (false, 'M', "months"),
    (false, 'W', "weeks"),
    (false, 'D', "days"),
    (true, 'H', "hours"),
    (true, 'M', "minutes"),
    (true, 'S', "seconds"),
];

/// Names of units and their numbers.
type Parts = Vec<(rota_cib::Text, rota_cib::Text)>;

/// Runs the tool.
pub fn run(words: &[String]) -> Outcome {
    let args = Args::parse("iso8601", words, SPECS)?;
    let invalid = |what: &str, text: &str| {
        Failure::new(INVALID, format!("iso8601: Invalid {what} specified: {text}"))
    };
    let mut last = None;
    let mut say = |title: &str, moment: i64| {
        let shown = shown(moment, &args);
        out!("{title}: {shown}");
        last = Some(shown);
    };
    if args.has("now") {
        say("Current date/time", now().0);
    }
    let begin = match args.value("date") {
        // Of a period its beginning.
        Some(text) => {
            let first = text.split('/').next().unwrap_or_default();
            let moment = moment(first).ok_or_else(|| invalid("date/time", text))?;
            say(if first == "now" { "Current date/time" } else { "Date" }, moment);
            Some(moment)
        }
        None => None,
    };
    if let Some(text) = args.value("duration") {
        let parts = parts(text).ok_or_else(|| invalid("duration", text))?;
        out!("Duration: {}", duration(&parts));
        if let Some(end) = begin.and_then(|begin| date::add(begin, &parts)) {
            say("Duration ends at", end);
        }
    }
    if let Some(text) = args.value("period") {
        let (begin, end) = period(text).ok_or_else(|| invalid("interval", text))?;
        out!("Period: {} to {}", shown(begin, &args), shown(end, &args));
    }
    match args.value("expected") {
        Some(expected) if last.as_deref() != Some(expected) => Err(Failure::silent(ERROR)),
        Some(_) | None => Ok(()),
    }
}

/// What a date means, a time of today, or a word for one.
fn moment(text: &str) -> Option<i64> {
    let zone = rota_settings::system_zone();
    match text {
        "now" => Some(now().0),
        "epoch" => Some(0),
        _ => date::parse(text, &zone).or_else(|| {
            let time = text.strip_prefix('T').unwrap_or(text);
            let today = date::iso(zone.local(now().0)).filter(|_| time.contains(':'))?;
            date::parse(&format!("{}T{time}", today.get(..10)?), &zone)
        }),
    }
}

/// Beginning and end of a period, one of which may be given by how far it is from the other.
fn period(text: &str) -> Option<(i64, i64)> {
    let (first, second) = text.split_once('/')?;
    if let Some(before) = parts(first) {
        let end = moment(second)?;
        let back = before.into_iter().map(|(unit, number)| (unit, format!("-{number}").into()));
        return Some((date::add(end, &back.collect::<Parts>())?, end));
    }
    let begin = moment(first)?;
    let end = parts(second).map_or_else(|| moment(second), |parts| date::add(begin, &parts));
    Some((begin, end?))
}

fn shown(moment: i64, args: &Args) -> String {
    if args.has("epoch") {
        return moment.to_string();
    }
    if !args.has("local") {
        return date::iso(moment).unwrap_or_default();
    }
    let zone = rota_settings::system_zone();
    let offset = zone.offset_at(moment);
    let local = date::iso(zone.local(moment)).unwrap_or_default();
    if offset == 0 {
        return local;
    }
    let sign = if offset < 0 { '-' } else { '+' };
    let minutes = offset.abs() / 60;
    format!("{} {sign}{:02}:{:02}", local.trim_end_matches('Z'), minutes / 60, minutes % 60)
}

/// Longer numbers are no length of time.
const DIGITS_MAX: usize = 9;

/// The parts of `P1DT2H`, as [`date::add`] takes them; none if it is no duration.
pub fn parts(text: &str) -> Option<Parts> {
    parse_duration(text)?;
    let mut rest = text.strip_prefix('P')?;
    let mut parts = Parts::new();
    let mut is_time = false;
    while !rest.is_empty() {
        if let Some(time) = rest.strip_prefix('T') {
            (rest, is_time) = (time, true);
            continue;
        }
        let at =
            rest.find(|c: char| !c.is_ascii_digit()).filter(|at| (1..=DIGITS_MAX).contains(at))?;
        let (number, behind) = rest.split_at(at);
        let letter = behind.chars().next()?;
        let unit = UNITS.iter().find(|(time, known, _)| *time == is_time && *known == letter)?;
        parts.push((unit.2.into(), number.into()));
        rest = &behind[letter.len_utf8()..];
    }
    Some(parts)
}

fn duration(parts: &Parts) -> String {
    let number = |wanted: &str| {
        let found = parts.iter().find(|(unit, _)| unit == wanted);
        found.and_then(|(_, number)| number.parse::<u64>().ok()).unwrap_or(0)
    };
    let counted = |count: u64, width: usize, unit: &str| match count {
        0 => String::new(),
        1 => format!("{count:width$} {unit} "),
        _ => format!("{count:width$} {unit}s "),
    };
    let (hours, minutes, seconds) = (number("hours"), number("minutes"), number("seconds"));
    let all = hours * 3600 + minutes * 60 + seconds;
    let days = number("weeks") * 7 + number("days");
    let mut text = counted(number("years"), 4, "year");
    text.push_str(&counted(number("months"), 2, "month"));
    text.push_str(&counted(days, 2, "day"));
    if all > 0 {
        text.push_str(&format!("{all} seconds"));
    }
    if all >= 60 {
        let each = [(hours, "hour"), (minutes, "minute"), (seconds, "second")];
        let each = each.map(|(count, unit)| counted(count, 0, unit));
        text.push_str(&format!(" ({})", each.concat().trim_end()));
    }
    text
}
