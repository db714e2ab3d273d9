//! Names of attributes.

/// Whether a character is allowed in an attribute name. The writer drops the others, so accepting them would break the
/// round trip.
pub(super) fn is_name_char(c: char) -> bool {
    !(c.is_whitespace() || c.is_control() || "=<>/\"'&".contains(c))
}

/// The bytes that nearly all names are made of.
const IS_SIMPLE_NAME_BYTE: [bool; 256] = {
    let (mut usual, mut byte) = ([false; 256], 0_u8);
    while byte.is_ascii() {
        usual[byte as usize] = byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_';
        byte += 1;
    }
    usual
};

/// The length of the leading name in `text`, counting only the usual bytes.
pub(super) fn simple_name_len(text: &str) -> Option<usize> {
    text.bytes()
        .position(|byte| !IS_SIMPLE_NAME_BYTE[usize::from(byte)])
        .filter(|length| *length > 0)
}
