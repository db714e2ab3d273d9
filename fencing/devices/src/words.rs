//! Sanitises untrusted device output for log lines.

use crate::limits::WORDS_BYTES_MAX;

/// One line of bounded length.
pub(crate) fn for_a_line(said: &str) -> String {
    let mut words: String = said.chars().map(|c| if c.is_control() { ' ' } else { c }).collect();
    let end = (0..=words.len().min(WORDS_BYTES_MAX)).rev().find(|i| words.is_char_boundary(*i));
    words.truncate(end.unwrap_or(0));
    words
}
