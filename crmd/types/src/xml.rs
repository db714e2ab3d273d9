//! Escaping for XML and HTML output.

/// Selects the characters to escape. Rota's output formats use different sets, and must stay byte-identical.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Escaping {
    /// `<`, `>` and `&`, for element content.
    Content,
    /// Escapes `<`, `>`, `&` and `"`, for a double-quoted attribute value.
    DoubleQuoted,
    /// Escapes `<`, `>`, `&`, both kinds of quote and carriage returns.
    AnyQuoted,
    /// Escapes `<`, `>`, `&` and `"`, and also tabs and line ends, which parsers turn into spaces (XML 1.0 §3.3.3).
    Whitespace,
    /// Escapes markup, quotes and control characters. Those that XML 1.0 cannot represent become U+FFFD.
    Full,
}

impl Escaping {
    /// The escaped form of `text`.
    pub fn escape(self, text: &str) -> String {
        let mut out = String::with_capacity(text.len());
        self.escape_into(&mut out, text);
        out
    }

    /// Appends the escaped form of `text`.
    pub fn escape_into(self, out: &mut String, text: &str) {
        use Escaping::{AnyQuoted, Content, Full, Whitespace};
        for c in text.chars() {
            match (c, self) {
                ('<', _) => out.push_str("&lt;"),
                ('>', _) => out.push_str("&gt;"),
                ('&', _) => out.push_str("&amp;"),
                ('"', _) if self != Content => out.push_str("&quot;"),
                ('\'', AnyQuoted | Full) => out.push_str("&apos;"),
                ('\t', Whitespace | Full) => out.push_str("&#9;"),
                ('\n', Whitespace | Full) => out.push_str("&#10;"),
                ('\r', AnyQuoted | Whitespace | Full) => out.push_str("&#13;"),
                ('\0'..='\u{1f}', Full) => out.push(char::REPLACEMENT_CHARACTER),
                ('\u{7f}'..='\u{9f}', Full) => out.push_str(&format!("&#{};", u32::from(c))),
                _ => out.push(c),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Escaping;

    #[test]
    fn each_escaping_replaces_only_its_own_characters() {
        for (escaping, expected) in [
            (Escaping::Content, "&lt;&amp;&gt;\"'\n\0\u{80}"),
            (Escaping::DoubleQuoted, "&lt;&amp;&gt;&quot;'\n\0\u{80}"),
            (Escaping::AnyQuoted, "&lt;&amp;&gt;&quot;&apos;\n\0\u{80}"),
            (Escaping::Whitespace, "&lt;&amp;&gt;&quot;'&#10;\0\u{80}"),
            (Escaping::Full, "&lt;&amp;&gt;&quot;&apos;&#10;\u{fffd}&#128;"),
        ] {
            assert_eq!(escaping.escape("<&>\"'\n\0\u{80}"), expected);
        }
    }
}
