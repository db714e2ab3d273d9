//! Tags, attributes, indentation, escapes.

use crate::xml::names::may_stand_in_name;
use std::fmt::{Display, Write as _};

use rota_ids::xml::Escaping;

use super::super::is_forbidden;
use crate::{Score, Text};

/// A document being written.
#[derive(Default)]
pub(super) struct Out {
    text: String,
    depth: usize,
    /// Whether a start tag still lacks its end, because attributes may follow.
    tag_is_open: bool,
    /// The element that was begun last, and its id.
    element: String,
    id: String,
    tag_at: usize,
    /// Whether this is a dry run for [`Self::unwritable`], which keeps only the current tag's names. Every change is
    /// checked this way.
    is_trial: bool,
    /// The first text that had to be substituted.
    unwritable: Option<Unwritable>,
}

/// The location of text that XML cannot represent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unwritable {
    /// The element, with its id if it has one.
    pub element: String,
    /// The attribute.
    pub attribute: String,
    /// A description of the invalid character or name.
    pub what: String,
}

impl Display for Unwritable {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { element, attribute, what } = self;
        write!(f, "attribute '{attribute}' of {element}: {what}")
    }
}

impl Out {
    /// A writer that only checks for unrepresentable text.
    pub(super) fn trial() -> Self {
        Self { is_trial: true, text: String::with_capacity(512), ..Self::default() }
    }

    /// The finished document.
    pub(super) fn into_text(self) -> String {
        self.text
    }

    /// The first text that could not be written unchanged.
    pub(super) fn unwritable(self) -> Option<Unwritable> {
        self.unwritable
    }

    /// Starts an element; attributes and elements inside may follow, then [`Self::end`].
    pub(super) fn start(&mut self, name: &str) {
        if self.is_trial {
            self.text.clear();
        } else {
            self.close_tag();
            self.indent();
            self.tag_at = self.text.len();
            self.text.push('<');
            self.text.push_str(name);
        }
        name.clone_into(&mut self.element);
        self.id.clear();
        self.tag_is_open = true;
        self.depth += 1;
    }

    /// Ends the element.
    pub(super) fn end(&mut self, name: &str) {
        self.depth -= 1;
        if self.is_trial {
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

    /// An attribute.
    pub(super) fn attr(&mut self, name: &str, value: &str) {
        // Fast path for nearly all attributes.
        if is_plain_name(name) && value.bytes().fold(true, |all, byte| all & is_plain(byte)) {
            if name == "id" {
                value.clone_into(&mut self.id);
            }
            self.text.push(' ');
            self.text.push_str(name);
            self.text.push_str("=\"");
            if !self.is_trial {
                self.text.push_str(value);
                self.text.push('"');
            }
            return;
        }
        self.text.push(' ');
        if !is_name(name) {
            self.note(name, format!("{name:?} is not a valid attribute name"));
        }
        if name.is_empty() || !name.chars().all(|c| may_stand_in_name(c) && !is_forbidden(c)) {
            self.text.push('_');
        }
        self.text.extend(name.chars().filter(|c| may_stand_in_name(*c) && !is_forbidden(*c)));
        self.text.push_str("=\"");
        if name == "id" {
            value.clone_into(&mut self.id);
        }
        if let Some(c) = value.chars().find(|c| is_forbidden(*c)) {
            self.note(name, format!("the value contains the character U+{:04X}", u32::from(c)));
            let readable = |c: char| if is_forbidden(c) { char::REPLACEMENT_CHARACTER } else { c };
            Escaping::Whitespace
                .escape_into(&mut self.text, &value.chars().map(readable).collect::<String>());
        } else {
            Escaping::Whitespace.escape_into(&mut self.text, value);
        }
        self.text.push('"');
    }

    fn note(&mut self, attribute: &str, what: String) {
        let element = match self.id.as_str() {
            "" => self.element.clone(),
            id => format!("{} {:?}", self.element, id),
        };
        let attribute = attribute.escape_debug().to_string();
        self.unwritable.get_or_insert(Unwritable { element, attribute, what });
    }

    /// An attribute, if there is a value.
    pub(super) fn opt(&mut self, name: &str, value: &Option<Text>) {
        if let Some(value) = value {
            self.attr(name, value);
        }
    }

    /// An attribute whose value has nothing to escape.
    pub(super) fn number(&mut self, name: &str, value: impl Display) {
        // Writing into a String cannot fail.
        let _ = write!(self.text, " {name}=\"{value}\"");
    }

    /// A number, if there is one.
    pub(super) fn opt_number(&mut self, name: &str, value: Option<impl Display>) {
        if let Some(value) = value {
            self.number(name, value);
        }
    }

    /// Writes a boolean attribute, if there is a value.
    pub(super) fn opt_bool(&mut self, name: &str, value: Option<bool>) {
        self.opt_number(name, value);
    }

    /// The attribute `score`, if there is one.
    pub(super) fn score(&mut self, score: Option<Score>) {
        self.opt_number("score", score);
    }

    /// Writes preserved attributes, skipping any that the element already has.
    pub(super) fn attrs(&mut self, attributes: &[(Text, Text)]) {
        for (name, value) in attributes {
            // This cannot match inside a value, where quotes are escaped.
            if self.text[self.tag_at..].contains(&format!(" {name}=\"")) {
                self.note(name, "the element already has an attribute of that name".to_owned());
                continue;
            }
            self.attr(name, value);
        }
    }

    /// A whole element without elements inside.
    pub(super) fn leaf(&mut self, name: &str, attributes: &[(Text, Text)]) {
        self.start(name);
        self.attrs(attributes);
        self.end(name);
    }
}

/// Fast check for a simple ASCII attribute name.
fn is_plain_name(name: &str) -> bool {
    let goes_on = |byte: &u8| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-');
    matches!(name.as_bytes(), [first, rest @ ..] if first.is_ascii_alphabetic()
        && rest.iter().all(goes_on))
}

/// Whether a byte needs no escaping in an attribute value.
fn is_plain(byte: u8) -> bool {
    matches!(byte, b' '..=b'~') && !matches!(byte, b'<' | b'>' | b'&' | b'"')
}

/// Whether this is a valid attribute name (XML 1.0 §2.3, omitting rarely used characters).
fn is_name(name: &str) -> bool {
    let mut chars = name.chars();
    let is_first = |c: char| c.is_alphabetic() || matches!(c, '_' | ':');
    let goes_on = |c: char| c.is_alphanumeric() || matches!(c, '_' | ':' | '-' | '.');
    chars.next().is_some_and(is_first) && chars.all(goes_on)
}
