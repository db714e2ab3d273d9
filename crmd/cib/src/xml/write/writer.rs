//! A low-level XML writer that handles tags, attributes, indentation and escaping.

use crate::xml::attribute_names::is_name_char;
use std::fmt::{Display, Write as _};

use rota_types::xml::Escaping;

use super::super::is_forbidden;
use crate::{Score, Text};

/// A document being written.
#[derive(Default)]
pub(super) struct XmlWriter {
    text: String,
    depth: usize,
    /// Whether the current start tag still lacks its closing `>`, so that attributes can be added.
    tag_is_open: bool,
    /// The name of the most recently started element, for error messages.
    current_element: String,
    current_id: String,
    tag_offset: usize,
    /// Whether the writer only checks text for [`Self::first_unwritable`], as it does for every CIB change. A dry run
    /// keeps only the current tag's attribute names.
    is_dry_run: bool,
    /// The location of the first text that XML could not represent.
    first_unwritable: Option<UnwritableText>,
}

/// The location of text that XML cannot represent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnwritableText {
    /// The element, with its id if it has one.
    pub element: String,
    /// The name of the attribute that cannot be written.
    pub attribute: String,
    /// A description of the invalid character or name.
    pub what: String,
}

impl Display for UnwritableText {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { element, attribute, what: problem } = self;
        write!(f, "attribute '{attribute}' of {element}: {problem}")
    }
}

impl XmlWriter {
    /// A writer that only checks for unrepresentable text.
    pub(super) fn dry_run() -> Self {
        Self { is_dry_run: true, text: String::with_capacity(512), ..Self::default() }
    }

    /// The finished document.
    pub(super) fn into_text(self) -> String {
        self.text
    }

    /// The first text that could not be written unchanged.
    pub(super) fn first_unwritable(self) -> Option<UnwritableText> {
        self.first_unwritable
    }

    /// Starts an element; attributes and elements inside may follow, then [`Self::end`].
    pub(super) fn start(&mut self, name: &str) {
        if self.is_dry_run {
            self.text.clear();
        } else {
            self.close_tag();
            self.indent();
            self.tag_offset = self.text.len();
            self.text.push('<');
            self.text.push_str(name);
        }
        name.clone_into(&mut self.current_element);
        self.current_id.clear();
        self.tag_is_open = true;
        self.depth += 1;
    }

    /// Ends the element.
    pub(super) fn end(&mut self, name: &str) {
        self.depth -= 1;
        if self.is_dry_run {
            return;
        }
        if self.tag_is_open {
            self.tag_is_open = false;
            self.text.push_str("/>\n");
            return;
        }
        self.indent();
        self.text.push_str("</");
        self.text.push_str(name);
        self.text.push_str(">\n");
    }

    fn close_tag(&mut self) {
        if self.tag_is_open {
            self.tag_is_open = false;
            self.text.push_str(">\n");
        }
    }

    fn indent(&mut self) {
        for _ in 0..self.depth {
            self.text.push_str("  ");
        }
    }

    /// Writes an attribute, escaping its value.
    pub(super) fn attr(&mut self, name: &str, value: &str) {
        // Fast path for nearly all attributes.
        if is_plain_name(name)
            && value.bytes().fold(true, |all, byte| all & needs_no_escaping(byte))
        {
            if name == "id" {
                value.clone_into(&mut self.current_id);
            }
            self.text.push(' ');
            self.text.push_str(name);
            self.text.push_str("=\"");
            if !self.is_dry_run {
                self.text.push_str(value);
                self.text.push('"');
            }
            return;
        }
        self.text.push(' ');
        if !is_valid_name(name) {
            self.record_unwritable(name, format!("{name:?} is not a valid attribute name"));
        }
        if name.is_empty() || !name.chars().all(|c| is_name_char(c) && !is_forbidden(c)) {
            self.text.push('_');
        }
        self.text.extend(name.chars().filter(|c| is_name_char(*c) && !is_forbidden(*c)));
        self.text.push_str("=\"");
        if name == "id" {
            value.clone_into(&mut self.current_id);
        }
        if let Some(c) = value.chars().find(|c| is_forbidden(*c)) {
            self.record_unwritable(
                name,
                format!("the value contains the character U+{:04X}", u32::from(c)),
            );
            let readable = |c: char| if is_forbidden(c) { char::REPLACEMENT_CHARACTER } else { c };
            Escaping::Whitespace
                .escape_into(&mut self.text, &value.chars().map(readable).collect::<String>());
        } else {
            Escaping::Whitespace.escape_into(&mut self.text, value);
        }
        self.text.push('"');
    }

    fn record_unwritable(&mut self, attribute: &str, problem: String) {
        let element = match self.current_id.as_str() {
            "" => self.current_element.clone(),
            id => format!("{} {:?}", self.current_element, id),
        };
        let attribute = attribute.escape_debug().to_string();
        self.first_unwritable.get_or_insert(UnwritableText { element, attribute, what: problem });
    }

    /// Writes an attribute if `value` is present.
    pub(super) fn opt_attr(&mut self, name: &str, value: &Option<Text>) {
        if let Some(value) = value {
            self.attr(name, value);
        }
    }

    /// Writes an attribute whose value needs no escaping.
    pub(super) fn raw_attr(&mut self, name: &str, value: impl Display) {
        // Writing into a String cannot fail.
        let _ = write!(self.text, " {name}=\"{value}\"");
    }

    /// Writes an attribute without escaping, if `value` is present.
    pub(super) fn opt_raw_attr(&mut self, name: &str, value: Option<impl Display>) {
        if let Some(value) = value {
            self.raw_attr(name, value);
        }
    }

    /// Writes a boolean attribute, if there is a value.
    pub(super) fn opt_bool(&mut self, name: &str, value: Option<bool>) {
        self.opt_raw_attr(name, value);
    }

    /// Writes the `score` attribute, if there is a score.
    pub(super) fn score(&mut self, score: Option<Score>) {
        self.opt_raw_attr("score", score);
    }

    /// Writes preserved attributes, skipping any that the element already has.
    pub(super) fn attrs(&mut self, attributes: &[(Text, Text)]) {
        for (name, value) in attributes {
            // The search for ` name="` cannot match inside a value, where quotes are escaped.
            if self.text[self.tag_offset..].contains(&format!(" {name}=\"")) {
                self.record_unwritable(
                    name,
                    "the element already has an attribute of that name".to_owned(),
                );
                continue;
            }
            self.attr(name, value);
        }
    }

    /// Writes a complete element that has no children.
    pub(super) fn empty_element(&mut self, name: &str, attributes: &[(Text, Text)]) {
        self.start(name);
        self.attrs(attributes);
        self.end(name);
    }
}

/// Fast check for a simple ASCII attribute name.
fn is_plain_name(name: &str) -> bool {
    let is_continuation = |byte: &u8| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-');
    matches!(name.as_bytes(), [first, rest @ ..] if first.is_ascii_alphabetic()
        && rest.iter().all(is_continuation))
}

/// Whether a byte needs no escaping in an attribute value.
fn needs_no_escaping(byte: u8) -> bool {
    matches!(byte, b' '..=b'~') && !matches!(byte, b'<' | b'>' | b'&' | b'"')
}

/// Whether this is a valid attribute name (XML 1.0 §2.3, omitting rarely used characters).
fn is_valid_name(name: &str) -> bool {
    let mut chars = name.chars();
    let is_first = |c: char| c.is_alphabetic() || matches!(c, '_' | ':');
    let is_continuation = |c: char| c.is_alphanumeric() || matches!(c, '_' | ':' | '-' | '.');
    chars.next().is_some_and(is_first) && chars.all(is_continuation)
}
