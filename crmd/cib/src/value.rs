//! Parsers for booleans, scores and durations, shared by XML, the CLI and the scheduler.

pub use rota_types::duration::{
    parse as parse_duration, parse_timeout, parses_exactly as is_tidy_duration,
};

use crate::Score;

/// Parses a boolean case-insensitively: true, on, yes, y, 1 or false, off, no, n, 0.
pub fn parse_bool(text: &str) -> Option<bool> {
    const TRUE: [&str; 5] = ["true", "on", "yes", "y", "1"];
    const FALSE: [&str; 5] = ["false", "off", "no", "n", "0"];
    let is = |name: &&str| text.eq_ignore_ascii_case(name);
    if TRUE.iter().any(is) {
        Some(true)
    } else if FALSE.iter().any(is) {
        Some(false)
    } else {
        None
    }
}

/// Parses an integer or a case-insensitive INFINITY, with an optional sign.
///
/// Out-of-range numbers saturate.
pub fn parse_score(text: &str) -> Option<Score> {
    let text = text.trim();
    let (negative, magnitude) = match text.as_bytes().first() {
        Some(b'-') => (true, &text[1..]),
        Some(b'+') => (false, &text[1..]),
        _ => (false, text),
    };
    let score = if magnitude.eq_ignore_ascii_case("INFINITY") {
        Score::INFINITY
    } else {
        parse_digits(magnitude).map(|n| Score::new(i32::try_from(n).unwrap_or(i32::MAX)))?
    };
    Some(if negative { -score } else { score })
}

/// Like [`parse_score`], but falls back to the leading integer: `5x` and `5.5` are 5.
///
/// Pacemaker 2.1.5 was observed to read option and attribute values this way. Constraint scores must be valid.
pub fn lenient_score(text: &str) -> Option<Score> {
    parse_score(text).or_else(|| {
        let text = text.trim();
        let sign = usize::from(text.starts_with(['-', '+']));
        let digits = text.bytes().skip(sign).take_while(u8::is_ascii_digit).count();
        parse_score(text.get(..sign + digits)?)
    })
}

/// The whole number that a text begins with.
pub fn lenient_integer(text: &str) -> Option<i64> {
    let text = text.trim_start();
    let (negative, digits) = match text.as_bytes().first() {
        Some(b'-') => (true, &text[1..]),
        Some(b'+') => (false, &text[1..]),
        _ => (false, text),
    };
    let end = digits.bytes().position(|b| !b.is_ascii_digit()).unwrap_or(digits.len());
    if end == 0 {
        return None;
    }
    let value = digits[..end].parse::<i64>().unwrap_or(i64::MAX);
    Some(if negative { -value } else { value })
}

/// Parses decimal digits, saturating on overflow.
fn parse_digits(digits: &str) -> Option<u64> {
    if digits.is_empty() || !digits.bytes().all(|b| b.is_ascii_digit()) {
        return None;
    }
    Some(digits.bytes().fold(0u64, |n, b| n.saturating_mul(10).saturating_add(u64::from(b - b'0'))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lenient_score_uses_the_leading_integer() {
        let score = |text| lenient_score(text).map(Score::value);
        for text in ["5", "5x", " 5 ", "5.5", "5e3", "+5"] {
            assert_eq!(score(text), Some(5), "{text}");
        }
        assert_eq!(score("-INFINITY"), Some(-1_000_000));
        assert_eq!(score("-7 or so"), Some(-7));
        assert_eq!(score("0x10"), Some(0));
        for text in ["", "x5", "--5", "- 5", "red"] {
            assert_eq!(score(text), None, "{text}");
        }
    }

    #[test]
    fn booleans_parse_as_in_pacemaker() {
        for text in ["true", "TRUE", "on", "Yes", "y", "1"] {
            assert_eq!(parse_bool(text), Some(true), "{text}");
        }
        for text in ["false", "off", "No", "n", "0"] {
            assert_eq!(parse_bool(text), Some(false), "{text}");
        }
        for text in ["", "2", "maybe", "tru"] {
            assert_eq!(parse_bool(text), None, "{text}");
        }
    }

    #[test]
    fn scores_saturate_at_the_infinities() {
        assert_eq!(parse_score("100"), Some(Score::new(100)));
        assert_eq!(parse_score("-5"), Some(Score::new(-5)));
        assert_eq!(parse_score("+INFINITY"), Some(Score::INFINITY));
        assert_eq!(parse_score("-infinity"), Some(Score::NEG_INFINITY));
        assert_eq!(parse_score("99999999999999999999"), Some(Score::INFINITY));
        assert_eq!(parse_score("-99999999999999999999"), Some(Score::NEG_INFINITY));
        for text in ["", "-", "1.5", "1e3", "five", "--1", "+-1"] {
            assert_eq!(parse_score(text), None, "{text}");
        }
    }
}
