//! The time in a format of date(1).

use jiff::Zoned;
use jiff::fmt::strtime::{BrokenDownTime, Config};

/// Formats a time. Unknown directives are kept verbatim.
pub fn written(time: &Zoned, format: &str) -> String {
    let format = with_fraction(format, time.subsec_nanosecond());
    let mut text = String::new();
    let config = Config::new().lenient(true);
    match BrokenDownTime::from(time).format_with_config(&config, &format, &mut text) {
        Ok(()) => text,
        Err(_) => format,
    }
}

/// `%N`, which only GNU date knows: nanoseconds, or their first digits (`%3N`, `%06N`).
fn with_fraction(format: &str, nanos: i32) -> String {
    let digits = format!("{nanos:09}");
    let (mut done, mut rest) = (String::new(), format);
    while let Some(at) = rest.find('%') {
        let (before, directive) = rest.split_at(at);
        done.push_str(before);
        let width = directive[1..].bytes().take_while(u8::is_ascii_digit).count();
        let (number, behind) = directive[1..].split_at(width);
        if let Some(behind) = behind.strip_prefix('N') {
            let wanted = number.parse().unwrap_or(9).clamp(1, 9);
            done.push_str(&digits[..wanted]);
            rest = behind;
        } else {
            // Consume the next character too, so that `%%N` stays literal.
            let letter = behind.chars().next().map_or(0, char::len_utf8);
            let end = 1 + width + letter;
            done.push_str(&directive[..end]);
            rest = &directive[end..];
        }
    }
    done + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_are_those_of_date() {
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
            assert_eq!(written(&time, format), expected, "{format}");
        }
    }
}
