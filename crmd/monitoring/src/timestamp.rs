//! Formats timestamps with date(1) format strings.

use jiff::Zoned;
use jiff::fmt::strtime::{BrokenDownTime, Config};

/// Formats a time. Unknown directives are kept verbatim.
pub fn format_timestamp(time: &Zoned, format: &str) -> String {
    let format = expand_nanoseconds(format, time.subsec_nanosecond());
    let mut text = String::new();
    let config = Config::new().lenient(true);
    match BrokenDownTime::from(time).format_with_config(&config, &format, &mut text) {
        Ok(()) => text,
        Err(_) => format,
    }
}

/// Expands GNU date's `%N` in `format` to the nanoseconds, or to their leading digits (`%3N`, `%06N`).
fn expand_nanoseconds(format: &str, nanos: i32) -> String {
    let digits = format!("{nanos:09}");
    let (mut output, mut rest) = (String::new(), format);
    while let Some(at) = rest.find('%') {
        let (before, directive) = rest.split_at(at);
        output.push_str(before);
        let width = directive[1..].bytes().take_while(u8::is_ascii_digit).count();
        let (number, tail) = directive[1..].split_at(width);
        if let Some(tail) = tail.strip_prefix('N') {
            let precision = number.parse().unwrap_or(9).clamp(1, 9);
            output.push_str(&digits[..precision]);
            rest = tail;
        } else {
            // Consume the next character too, so that `%%N` stays literal.
            let letter = tail.chars().next().map_or(0, char::len_utf8);
            let end = 1 + width + letter;
            output.push_str(&directive[..end]);
            rest = &directive[end..];
        }
    }
    output + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamp_formats_match_the_date_command() {
        let time: Zoned = "2026-12-18T10:30:20.625396001+00:00[UTC]".parse().unwrap();
        for (format, expected) in [
            ("%H:%M:%S.%06N", "10:30:20.625396"),
            ("%Y-%m-%d,%H:%M:%S.%01N", "2026-12-18,10:30:20.6"),
            ("%s.%N", "1797589820.625396001"),
            ("%D %H:%M", "12/18/26 10:30"),
            ("100%% %%N", "100% %N"),
            ("", ""),
            ("%", "%"),
            ("ü%3Nü", "ü625ü"),
        ] {
            assert_eq!(format_timestamp(&time, format), expected, "{format}");
        }
    }
}
