//! `iso8601`: dates, durations and periods, read and written.

use rota_cib::date;

use super::args::{Args, Spec, Takes::Nothing, Takes::Value};
use super::fail::{ERROR, Failure, Outcome};
use crate::host::clock::now;

/// The tool's options.
pub const SPECS: &[Spec] = &[
    ("now", "n", &["now"], Nothing),
    ("date", "d", &["date"], Value),
    ("period", "p", &["period"], Value),
    ("duration", "D", &["duration"], Value),
    ("expected", "E", &["expected"], Value),
    ("epoch", "S", &["epoch"], Nothing),
    ("local", "L", &["local"], Nothing),
    ("seconds", "s", &["seconds"], Nothing),
    ("ordinal", "O", &["ordinal"], Nothing),
    ("week", "W", &["week"], Nothing),
];

/// The exit code for invalid input.
const INVALID: u8 = 2;

/// Duration units: whether the letter follows `T`, the letter, and the unit's name.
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
    let mut say = |title: &str, moment: Moment, is_local: bool| {
        let shown = shown(moment, is_local, &args);
        out!("{title}: {shown}");
        last = Some(shown);
    };
    let is_local = args.has("local");
    let begin = match args.value("date").or(args.has("now").then_some("now")) {
        // For a period, use its start.
        Some(text) => {
            let first = text.split('/').next().unwrap_or_default();
            let moment = moment(first).ok_or_else(|| invalid("date/time", text))?;
            say(if first == "now" { "Current date/time" } else { "Date" }, moment, is_local);
            Some(moment)
        }
        None => None,
    };
    if let Some(text) = args.value("duration") {
        let parts = parts(text).ok_or_else(|| invalid("duration", text))?;
        out!("Duration: {}", duration(&parts));
        if let Some(end) = begin.and_then(|begin| begin.plus(&parts)) {
            say("Duration ends at", end, true);
        }
    }
    if let Some(text) = args.value("period") {
        let (begin, end) = period(text).ok_or_else(|| invalid("interval", text))?;
        out!("Period: {} to {}", shown(begin, is_local, &args), shown(end, is_local, &args));
    }
    match args.value("expected") {
        Some(expected) if last.is_some_and(|last| last != expected) => Err(Failure::silent(ERROR)),
        Some(_) | None => Ok(()),
    }
}

/// A point in time, with the UTC offset that it was written in. Both are in seconds.
#[derive(Clone, Copy)]
struct Moment {
    at: i64,
    offset: i64,
}

impl Moment {
    /// Months are added on the local calendar.
    fn plus(self, parts: &Parts) -> Option<Self> {
        Some(Self { at: date::add(self.at + self.offset, parts)? - self.offset, ..self })
    }
}

fn moment(text: &str) -> Option<Moment> {
    let at = seconds(text)?;
    let suffix = text.rfind(['+', '-', 'Z']).filter(|at| text[..*at].contains([':', 'T', ' ']));
    let written = suffix.and_then(|from| {
        date::parse(&format!("1970-01-01T00:00:00{}", &text[from..]), &rota_cib::zone::UTC)
    });
    Some(Moment {
        at,
        offset: written
            .map_or_else(|| crate::host::clock::zone().offset_at(at).into(), |epoch| -epoch),
    })
}

/// Parses a date, a time of today, `now` or `epoch`.
fn seconds(text: &str) -> Option<i64> {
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

/// Parses a period into start and end. Either may be given as a duration.
fn period(text: &str) -> Option<(Moment, Moment)> {
    let (first, second) = text.split_once('/')?;
    if let Some(before) = parts(first) {
        let end = moment(second)?;
        let back = before
            .into_iter()
            .map(|(unit, number)| (unit, format!("-{number}").replace("--", "").into()));
        return Some((end.plus(&back.collect::<Parts>())?, end));
    }
    let begin = moment(first)?;
    let end = parts(second).map_or_else(|| moment(second), |parts| begin.plus(&parts));
    Some((begin, end?))
}

fn shown(Moment { at, offset }: Moment, is_local: bool, args: &Args) -> String {
    const YEAR_1_TO_EPOCH: i64 = 62_135_596_800;
    if args.has("seconds") {
        return (at + YEAR_1_TO_EPOCH).to_string();
    }
    if args.has("epoch") {
        return at.to_string();
    }
    let offset = if is_local { offset } else { 0 };
    let format = match args.last_of(&["week", "ordinal"]) {
        Some(("week", _)) => "%G-W%V-%u %T",
        Some(_) => "%Y-%j %T",
        None => "%F %T",
    };
    let text = jiff::Timestamp::from_second(at + offset)
        .map(|time| time.strftime(format).to_string())
        .unwrap_or_default();
    let (sign, minutes) = (if offset < 0 { '-' } else { '+' }, offset.abs() / 60);
    if offset == 0 {
        format!("{text}Z")
    } else {
        format!("{text} {sign}{:02}:{:02}", minutes / 60, minutes % 60)
    }
}

/// The maximum length of a number in a duration.
const DIGITS_MAX: usize = 9;

/// The parts of `P1DT2H`, as [`date::add`] takes them; none if it is no duration.
pub fn parts(text: &str) -> Option<Parts> {
    let mut rest = text.strip_prefix('P')?;
    let mut parts = Parts::new();
    let mut is_time = false;
    while !rest.is_empty() {
        if let Some(time) = rest.strip_prefix('T') {
            (rest, is_time) = (time, true);
            continue;
        }
        let at = rest
            .find(|c: char| !c.is_ascii_digit() && c != '-')
            .filter(|at| (1..=DIGITS_MAX).contains(at))?;
        let (number, behind) = rest.split_at(at);
        number.parse::<i32>().ok()?;
        let letter = behind.chars().next()?;
        let unit = UNITS.iter().find(|(time, known, _)| *time == is_time && *known == letter)?;
        parts.push((unit.2.into(), number.into()));
        rest = &behind[letter.len_utf8()..];
    }
    (!parts.is_empty()).then_some(parts)
}

fn duration(parts: &Parts) -> String {
    let number = |wanted: &str| {
        let found = parts.iter().find(|(unit, _)| unit == wanted);
        found.and_then(|(_, number)| number.parse::<i64>().ok()).unwrap_or(0)
    };
    let counted = |count: i64, width: usize, unit: &str| match count {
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
    if all != 0 {
        text.push_str(&format!("{all} seconds"));
    }
    let all = all.abs();
    if all >= 60 {
        let each = [(all / 3600, "hour"), (all / 60 % 60, "minute"), (all % 60, "second")];
        let each = each.map(|(count, unit)| counted(count, 0, unit));
        text.push_str(&format!(" ({})", each.concat().trim_end()));
    }
    text
}
