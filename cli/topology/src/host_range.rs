//! Expands ranges: `ctl[1-3]` is `ctl1 ctl2 ctl3`.

/// Why a host range is invalid.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RangeError {
    #[error("the host range is empty: give at least one host name")]
    Empty,
    #[error("'{word}' lacks a ]")]
    Unclosed { word: String },
    #[error("'{digits}' in '{word}' is not a number")]
    NotANumber { digits: String, word: String },
    #[error("'{part}' in '{word}' is not an ascending range of at most {NAMES_MAX} hosts")]
    InvalidBounds { part: String, word: String },
}

/// The maximum number of host names in one range.
const NAMES_MAX: u32 = 1000;

/// Expands whitespace-separated names, each with at most one bracketed list of numbers.
///
/// # Errors
/// If the text is empty or a range is invalid.
pub(crate) fn expand(text: &str) -> Result<Vec<String>, RangeError> {
    let mut names = Vec::new();
    for pattern in text.split_whitespace() {
        names.extend(expand_pattern(pattern)?);
    }
    if names.is_empty() { Err(RangeError::Empty) } else { Ok(names) }
}

fn expand_pattern(pattern: &str) -> Result<Vec<String>, RangeError> {
    let Some((before, rest)) = pattern.split_once('[') else { return Ok(vec![pattern.to_owned()]) };
    let (inside, after) =
        rest.split_once(']').ok_or(RangeError::Unclosed { word: pattern.into() })?;
    let mut names = Vec::new();
    for part in inside.split(',') {
        let (first, last) = part.split_once('-').unwrap_or((part, part));
        let number = |digits: &str| {
            digits
                .parse::<u32>()
                .map_err(|_| RangeError::NotANumber { digits: digits.into(), word: pattern.into() })
        };
        let (from, to) = (number(first)?, number(last)?);
        if to < from || to - from >= NAMES_MAX {
            return Err(RangeError::InvalidBounds { part: part.into(), word: pattern.into() });
        }
        // Preserve zero padding, as in [01-12].
        let width = first.len();
        names.extend((from..=to).map(|number| format!("{before}{number:0width$}{after}")));
    }
    Ok(names)
}

#[cfg(test)]
mod tests {
    use super::expand;

    #[test]
    fn ranges_and_lists_are_expanded() {
        let names = |text| expand(text).unwrap().join(" ");
        assert_eq!(names("ctl[1-3]"), "ctl1 ctl2 ctl3");
        assert_eq!(names("10.3.1.[100,200]"), "10.3.1.100 10.3.1.200");
        assert_eq!(names("rack[08-10]-db alone"), "rack08-db rack09-db rack10-db alone");
    }

    #[test]
    fn invalid_ranges_are_rejected() {
        for text in ["", "ctl[1-3", "ctl[a-b]", "ctl[3-1]", "ctl[1-4000000000]", "ctl[]"] {
            assert!(expand(text).is_err(), "{text}");
        }
    }
}
