//! Sanitises untrusted device output for log lines.

use crate::limits::MESSAGE_BYTES_MAX;

/// Replaces control characters with spaces, and truncates the text to the message size limit.
pub(crate) fn sanitize_line(text: &str) -> String {
    let mut line: String = text.chars().map(|c| if c.is_control() { ' ' } else { c }).collect();
    let end = (0..=line.len().min(MESSAGE_BYTES_MAX)).rev().find(|i| line.is_char_boundary(*i));
    line.truncate(end.unwrap_or(0));
    line
}
