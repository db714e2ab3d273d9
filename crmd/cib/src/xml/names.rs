//! Names of attributes.

/// Whether a character is allowed in an attribute name. The writer drops the others, so accepting them would break the
/// round trip.
pub(super) fn may_stand_in_name(c: char) -> bool {
    !(c.is_whitespace() || c.is_control() || "=<>/\"'&".contains(c))
}

/// The bytes that nearly all names are made of.
const USUAL: [bool; 256] = {
    let (mut usual, mut byte) = ([false; 256], 0_u8);
    while byte.is_ascii() {
        usual[byte as usize] = byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_';
        byte += 1;
    }
    usual
};

/// The length of the leading name in `text`, counting only the usual bytes.
pub(super) fn usual_name(text: &str) -> Option<usize> {
    text.bytes().position(|byte| !USUAL[usize::from(byte)]).filter(|length| *length > 0)
}
