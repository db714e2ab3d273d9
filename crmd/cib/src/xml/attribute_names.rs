//! Character classes for XML attribute names.

/// Whether a character is allowed in an attribute name. The writer drops the others, so accepting them would break the
/// round trip.
pub(super) fn is_name_char(c: char) -> bool {
    !(c.is_whitespace() || c.is_control() || "=<>/\"'&".contains(c))
}

/// A lookup table of the bytes in common attribute names: ASCII letters, digits, `-` and `_`.
const IS_SIMPLE_NAME_BYTE: [bool; 256] = {
    let (mut usual, mut byte) = ([false; 256], 0_u8);
    while byte.is_ascii() {
        usual[byte as usize] = byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_';
        byte += 1;
    }
    usual
};

/// The length of the name at the start of `text`, counting only ASCII letters, digits, `-` and `_`.
pub(super) fn simple_name_len(text: &str) -> Option<usize> {
    text.bytes()
        .position(|byte| !IS_SIMPLE_NAME_BYTE[usize::from(byte)])
        .filter(|length| *length > 0)
}
