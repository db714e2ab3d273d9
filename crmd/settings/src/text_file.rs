//! Reads a settings file as an editor may have saved it.

use std::io;
use std::path::Path;

/// The text of a file in UTF-8, or in UTF-16 with a byte order mark, with `\n` as its line end.
pub(crate) fn read(path: &Path) -> io::Result<String> {
    decode(&std::fs::read(path)?).ok_or_else(|| {
        io::Error::new(io::ErrorKind::InvalidData, "the file is not valid text; save it as UTF-8")
    })
}

fn decode(bytes: &[u8]) -> Option<String> {
    let utf16 = |rest: &[u8], unit: fn([u8; 2]) -> u16| {
        let (pairs, []) = rest.as_chunks::<2>() else { return None };
        String::from_utf16(&Vec::from_iter(pairs.iter().copied().map(unit))).ok()
    };
    let text = match bytes {
        [0xff, 0xfe, rest @ ..] => utf16(rest, u16::from_le_bytes)?,
        [0xfe, 0xff, rest @ ..] => utf16(rest, u16::from_be_bytes)?,
        _ => String::from_utf8(bytes.to_vec()).ok()?,
    };
    Some(text.replace("\r\n", "\n").replace('\r', "\n"))
}
