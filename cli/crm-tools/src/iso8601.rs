//! `iso8601`: parses and formats dates, durations and periods.

use rota_cib::date;
use rota_cib::dom::{Element, element};
use rota_client::host::clock::now;
use rota_client::out;

use super::args::{Args, FlagSpec, OptionValue::Flag, OptionValue::Value};
use super::failure::{EXIT_ERROR, Failure, ToolResult};
use super::xml_output::{push_element, text_element};

/// The tool's options.
pub const OPTION_SPECS: &[FlagSpec] = &[
    ("now", "n", &["now"], Flag),
    ("date", "d", &["date"], Value),
    ("period", "p", &["period"], Value),
    ("duration", "D", &["duration"], Value),
    ("expected", "E", &["expected"], Value),
    ("epoch", "S", &["epoch"], Flag),
    ("local", "L", &["local"], Flag),
    ("seconds", "s", &["seconds"], Flag),
    ("ordinal", "O", &["ordinal"], Flag),
    ("week", "W", &["week"], Flag),
    ("output-as", "", &["output-as"], Value),
    ("output-to", "", &["output-to"], Value),
];

/// The exit code for invalid input.
const EXIT_INVALID: u8 = 2;

/// Duration units: whether the letter follows `T`, the letter, and the unit's name.
const DURATION_UNITS: &[(bool, char, &str)] = &[
    (false, 'Y', "years"),
    (false, 'M', "months"),
    (false, 'W', "weeks"),
    (false, 'D', "days"),
    (true, 'H', "hours"),
    (true, 'M', "minutes"),
    (true, 'S', "seconds"),
];

/// The components of a duration, each as a unit name and a count.
type DurationParts = Vec<(rota_cib::Text, rota_cib::Text)>;

/// Runs the tool.
pub fn run(argv: &[String]) -> ToolResult {
    let args = Args::parse("iso8601", argv, OPTION_SPECS)?;
    let invalid = |kind: &str, text: &str| {
        Failure::new(EXIT_INVALID, format!("iso8601: Invalid {kind} specified: {text}"))
    };
    let mut last = None;
    let mut print = |title: &str, tag: &str, moment: OffsetDateTime, is_local: bool| {
        let shown = format_date_time(moment, is_local, &args);
        out!("{title}: {shown}");
        push_element(text_element(tag, &shown));
        last = Some(shown);
    };
    let is_local = args.has("local");
    let begin = match args.value("date").or(args.has("now").then_some("now")) {
        // For a period, use its start.
        Some(text) => {
            let first = text.split('/').next().unwrap_or_default();
            let moment = parse_date_time(first).ok_or_else(|| invalid("date/time", text))?;
            let title = if first == "now" { "Current date/time" } else { "Date" };
            print(title, "date", moment, is_local);
            Some(moment)
        }
        None => None,
    };
    if let Some(text) = args.value("duration") {
        let parts = parse_duration_parts(text).ok_or_else(|| invalid("duration", text))?;
        out!("Duration: {}", format_duration(&parts));
        push_element(text_element("duration", &format_duration(&parts)));
        if let Some(end) = begin.and_then(|begin| begin.add_duration(&parts)) {
            print("Duration ends at", "duration_ends", end, true);
        }
    }
    if let Some(text) = args.value("period") {
        let (begin, end) = parse_period(text).ok_or_else(|| invalid("interval", text))?;
        let [begin, end] = [begin, end].map(|moment| format_date_time(moment, is_local, &args));
        out!("Period: {begin} to {end}");
        let children = vec![text_element("start", &begin), text_element("end", &end)];
        push_element(Element { children, ..element("period", &[]) });
    }
    match args.value("expected") {
        Some(expected) if last.is_some_and(|last| last != expected) => {
            Err(Failure::silent(EXIT_ERROR))
        }
        Some(_) | None => Ok(()),
    }
}

/// A point in time, with the UTC offset that it was written in. Both are in seconds.
#[derive(Clone, Copy)]
struct OffsetDateTime {
    epoch_s: i64,
    utc_offset_s: i64,
}

impl OffsetDateTime {
    /// Adds a duration, counting months on the calendar of this value's UTC offset.
    fn add_duration(self, parts: &DurationParts) -> Option<Self> {
        Some(Self {
            epoch_s: date::add_duration(self.epoch_s + self.utc_offset_s, parts)?
                - self.utc_offset_s,
            ..self
        })
    }
}

fn parse_date_time(text: &str) -> Option<OffsetDateTime> {
    let epoch_s = parse_epoch_seconds(text)?;
    let suffix = text.rfind(['+', '-', 'Z']).filter(|at| text[..*at].contains([':', 'T', ' ']));
    let written = suffix.and_then(|from| {
        date::parse(&format!("1970-01-01T00:00:00{}", &text[from..]), &rota_cib::zone::UTC)
    });
    Some(OffsetDateTime {
        epoch_s,
        utc_offset_s: written.map_or_else(
            || rota_client::host::clock::zone().offset_at(epoch_s).into(),
            |epoch| -epoch,
        ),
    })
}

/// Parses a date, a time of today, `now` or `epoch`.
fn parse_epoch_seconds(text: &str) -> Option<i64> {
    let zone = rota_settings::system_zone();
    match text {
        "now" => Some(now().0),
        "epoch" => Some(0),
        _ => date::parse(text, &zone).or_else(|| {
            let time = text.strip_prefix('T').unwrap_or(text);
            let today =
                date::format_iso8601(zone.to_local(now().0)).filter(|_| time.contains(':'))?;
            date::parse(&format!("{}T{time}", today.get(..10)?), &zone)
        }),
    }
}

/// Parses a period into start and end. Either may be given as a duration.
fn parse_period(text: &str) -> Option<(OffsetDateTime, OffsetDateTime)> {
    let (first, second) = text.split_once('/')?;
    if let Some(before) = parse_duration_parts(first) {
        let end = parse_date_time(second)?;
        let negated = before
            .into_iter()
            .map(|(unit, number)| (unit, format!("-{number}").replace("--", "").into()));
        return Some((end.add_duration(&negated.collect::<DurationParts>())?, end));
    }
    let begin = parse_date_time(first)?;
    let end = parse_duration_parts(second)
        .map_or_else(|| parse_date_time(second), |parts| begin.add_duration(&parts));
    Some((begin, end?))
}

fn format_date_time(
    OffsetDateTime { epoch_s, utc_offset_s }: OffsetDateTime,
    is_local: bool,
    args: &Args,
) -> String {
    const YEAR_1_TO_EPOCH: i64 = 62_135_596_800;
    if args.has("seconds") {
        return (epoch_s + YEAR_1_TO_EPOCH).to_string();
    }
    if args.has("epoch") {
        return epoch_s.to_string();
    }
    let offset = if is_local { utc_offset_s } else { 0 };
    let format = match args.last_of(&["week", "ordinal"]) {
        Some(("week", _)) => "%G-W%V-%u %T",
        Some(_) => "%Y-%j %T",
        None => "%F %T",
    };
    let text = jiff::Timestamp::from_second(epoch_s + offset)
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

/// Parses an ISO 8601 duration such as `P1DT2H` for [`date::add_duration`]. Returns `None` if it is invalid.
pub fn parse_duration_parts(text: &str) -> Option<DurationParts> {
    let mut rest = text.strip_prefix('P')?;
    let mut parts = DurationParts::new();
    let mut is_time = false;
    while !rest.is_empty() {
        if let Some(time) = rest.strip_prefix('T') {
            (rest, is_time) = (time, true);
            continue;
        }
        let at = rest
            .find(|c: char| !c.is_ascii_digit() && c != '-')
            .filter(|at| (1..=DIGITS_MAX).contains(at))?;
        let (number, suffix) = rest.split_at(at);
        number.parse::<i32>().ok()?;
        let letter = suffix.chars().next()?;
        let unit =
            DURATION_UNITS.iter().find(|(time, known, _)| *time == is_time && *known == letter)?;
        parts.push((unit.2.into(), number.into()));
        rest = &suffix[letter.len_utf8()..];
    }
    (!parts.is_empty()).then_some(parts)
}

fn format_duration(parts: &DurationParts) -> String {
    let number = |wanted: &str| {
        let found = parts.iter().find(|(unit, _)| unit == wanted);
        found.and_then(|(_, number)| number.parse::<i64>().ok()).unwrap_or(0)
    };
    let format_unit = |count: i64, width: usize, unit: &str| match count {
        0 => String::new(),
        1 => format!("{count:width$} {unit} "),
        _ => format!("{count:width$} {unit}s "),
    };
    let (hours, minutes, seconds) = (number("hours"), number("minutes"), number("seconds"));
    let total_s = hours * 3600 + minutes * 60 + seconds;
    let days = number("weeks") * 7 + number("days");
    let mut text = format_unit(number("years"), 4, "year");
    text.push_str(&format_unit(number("months"), 2, "month"));
    text.push_str(&format_unit(days, 2, "day"));
    if total_s != 0 {
        text.push_str(&format!("{total_s} seconds"));
    }
    let total_s = total_s.abs();
    if total_s >= 60 {
        let each =
            [(total_s / 3600, "hour"), (total_s / 60 % 60, "minute"), (total_s % 60, "second")];
        let each = each.map(|(count, unit)| format_unit(count, 0, unit));
        text.push_str(&format!(" ({})", each.concat().trim_end()));
    }
    text
}
