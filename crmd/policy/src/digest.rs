//! Digests of operation parameters, as recorded in histories.

use md5::{Digest, Md5};
use rota_cib::Text;

/// The MD5 of the parameters, serialized as an XML element with sorted attributes.
pub fn of(pairs: &[(Text, Text)]) -> Text {
    let mut sorted: Vec<&(Text, Text)> = pairs.iter().collect();
    sorted.sort_by(|a, b| a.0.cmp(&b.0));
    let mut text = String::from(" <parameters");
    for (name, value) in sorted {
        text.push(' ');
        text.push_str(name);
        text.push_str("=\"");
        escape(value, &mut text);
        text.push('"');
    }
    text.push_str("/>\n");
    let hash = Md5::digest(text.as_bytes());
    let mut hex = String::with_capacity(32);
    for byte in hash {
        const DIGITS: &[u8; 16] = b"0123456789abcdef";
        hex.push(char::from(DIGITS[usize::from(byte >> 4)]));
        hex.push(char::from(DIGITS[usize::from(byte & 15)]));
    }
    hex.into()
}

fn escape(value: &str, into: &mut String) {
    for c in value.chars() {
        match c {
            '<' => into.push_str("&lt;"),
            '>' => into.push_str("&gt;"),
            '&' => into.push_str("&amp;"),
            '"' => into.push_str("&quot;"),
            '\n' => into.push_str("&#10;"),
            '\r' => into.push_str("&#13;"),
            '\t' => into.push_str("&#9;"),
            other => into.push(other),
        }
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn empty_parameters_have_the_known_digest() {
        assert_eq!(super::of(&[]), "f2317cad3d54cec5d7d7aa7d0bf35cf8");
    }
}
