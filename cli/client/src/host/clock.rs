//! Parses and formats local times.

use std::sync::LazyLock;
use std::time::{SystemTime, UNIX_EPOCH};

use rota_cib::date;
use rota_cib::zone::Zone;
use rota_edit::error::Error;
use rota_types::WallTime;

/// The local time zone, loaded once because a listing may format thousands of timestamps.
static ZONE: LazyLock<Zone> = LazyLock::new(rota_settings::system_zone);

/// This host's time zone.
pub fn zone() -> &'static Zone {
    &ZONE
}

/// A time as `ctime(3)` writes it.
pub fn ctime(seconds: i64) -> String {
    date::ctime(ZONE.to_local(seconds)).unwrap_or_default()
}

/// Formats milliseconds since the Unix epoch as local time, with millisecond precision.
pub fn format_millis(at_ms: i64) -> String {
    let text = date::format_iso8601(ZONE.to_local(at_ms.div_euclid(1_000))).unwrap_or_default();
    format!("{}.{:03}", text.trim_end_matches('Z'), at_ms.rem_euclid(1_000))
}

/// The time by this host's clock.
pub fn now() -> WallTime {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    WallTime(i64::try_from(since.as_secs()).unwrap_or(i64::MAX))
}

/// Parses a duration that may be in days or weeks, such as `30d`.
pub fn parse_long_duration(text: &str) -> Option<std::time::Duration> {
    // Retry with a `P` prefix, because only ISO 8601 durations support days and weeks (P30D, P2W).
    let parse = rota_cib::value::parse_duration;
    parse(text).or_else(|| parse(&format!("P{}", text.to_uppercase())))
}

/// Parses an age or a date into milliseconds since 1970.
pub fn parse_since_ms(text: &str) -> Result<i64, Error> {
    let now = now().0;
    let ago = parse_long_duration(text);
    let ago = ago.and_then(|ago| i64::try_from(ago.as_secs()).ok()).map(|ago| now - ago);
    let zone = zone();
    let moment = ago.or_else(|| rota_cib::date::parse(&zero_pad_date(text), zone));
    moment.map(|moment| moment.saturating_mul(1_000)).ok_or_else(|| {
        Error::Usage(format!(
            "'{text}' is not a valid time; give how long ago (30min, 2h, 7d) or a date"
        ))
    })
}

/// Zero-pads single digits, as in 2026-1-5 9:00, which the examples of `crm_report` use.
fn zero_pad_date(text: &str) -> String {
    let is_gap = |c: char| !c.is_ascii_digit();
    let pad = |piece: &str| {
        let is_short = piece.trim_end_matches(is_gap).len() == 1;
        format!("{}{piece}", if is_short { "0" } else { "" })
    };
    text.split_inclusive(is_gap).map(pad).collect()
}
