//! Formatting of timestamps and durations.

/// Formats a Unix time as `2016-10-05 07:32:34Z`, or as `@SECONDS` if its year has more than four digits.
pub fn date_text(timestamp: i64) -> String {
    rota_cib::date::format_iso8601(timestamp).unwrap_or_else(|| format!("@{timestamp}"))
}

/// Formats a duration in the largest unit that divides it, such as `5 min`.
pub(crate) fn format_duration(seconds: i64) -> String {
    match seconds {
        s if s % 3600 == 0 && s > 0 => format!("{} h", s / 3600),
        s if s % 60 == 0 && s > 0 => format!("{} min", s / 60),
        s => format!("{s} s"),
    }
}
