//! Names of attributes.

/// Whether a character can stand in one: the writer leaves out what cannot, so that a document that
/// was read with it would not be the one that is written.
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

/// How long the name is with which a text begins, as far as it is made of the usual bytes.
pub(super) fn usual_name(text: &str) -> Option<usize> {
    text.bytes().position(|byte| !USUAL[usize::from(byte)]).filter(|length| *length > 0)
}
