//! Validates and decodes an XML element's attributes, which readers then consume by name.

use std::borrow::Cow;

use quick_xml::XmlVersion;
use quick_xml::events::attributes::AttrError;

use super::reader::{Element, ReadResult, XmlReader, excerpt};
use crate::constraint::Role;
use crate::constraint::old_role_names::is_old_role_name;
use crate::value::{parse_bool, parse_score};
use crate::xml::attribute_names::{is_name_char, simple_name_len};
use crate::xml::error::{OffsetError, Problem};
use crate::xml::is_forbidden;
use crate::xml::limits::ATTRIBUTES_MAX;
use crate::{Score, Text};

/// The typical maximum number of attributes, reached by operation records.
const TYPICAL_ATTRIBUTE_COUNT: usize = 20;

/// A one-bit hash of a name, which avoids most comparisons in the duplicate check.
fn name_hash_bit(name: &str) -> u64 {
    let last = name.as_bytes().last().copied().unwrap_or_default();
    1 << ((name.len() * 7 + usize::from(last)) % 64)
}

/// Whether text needs no decoding: it has no entities and no whitespace other than spaces.
fn needs_no_decoding(raw: &str) -> bool {
    !super::has_byte(raw, |b| (b == b'&') | (b < b' '))
}

/// The names and decoded values of an element's attributes.
type AttributeList<'e> = Vec<(&'e str, Cow<'e, str>)>;

/// Fast path for valid attributes of the form ` name="value"` that need no decoding. A large document has a million,
/// and [`parse_slow_path`] takes twice as long.
fn parse_fast_path(mut raw: &str) -> Option<AttributeList<'_>> {
    let (mut list, mut seen): (AttributeList<'_>, _) =
        (Vec::with_capacity(TYPICAL_ATTRIBUTE_COUNT), 0);
    needs_no_decoding(raw).then_some(())?;
    while !raw.is_empty() {
        let rest = raw.strip_prefix(' ')?;
        let (name, rest) = rest.split_at(simple_name_len(rest)?);
        let rest = rest.strip_prefix("=\"")?;
        let (value, rest) = rest.split_at(rest.bytes().position(|byte| byte == b'"')?);
        let is_duplicate =
            seen & name_hash_bit(name) != 0 && list.iter().any(|(known, _)| *known == name);
        if is_duplicate || list.len() == ATTRIBUTES_MAX {
            return None;
        }
        seen |= name_hash_bit(name);
        list.push((name, Cow::Borrowed(value)));
        raw = &rest[1..];
    }
    Some(list)
}

/// Parses attributes in any valid syntax, or reports the error.
fn parse_slow_path<'e>(element: &'e Element<'_>) -> ReadResult<AttributeList<'e>> {
    let mut list = AttributeList::new();
    let mut attributes = element.start_tag.attributes();
    // Disable quick-xml's duplicate check; the loop below does its own and limits the attribute count.
    attributes.with_checks(false);
    for attribute in attributes {
        let attribute = attribute.map_err(|e| attribute_error(element, &e))?;
        let name = attribute.key.0;
        if !name.chars().all(is_name_char) {
            let why = format!("{name:?} is not a valid attribute name");
            return element.error(Problem::Malformed(why.into()));
        }
        if list.iter().any(|(known, _)| *known == name) {
            return element.error(Problem::Twice(name.into()));
        }
        if list.len() == ATTRIBUTES_MAX {
            return element.error(Problem::TooManyAttributes);
        }
        list.push((name, decode(element, attribute.value)?));
    }
    Ok(list)
}

/// The value of an attribute with entities resolved and white space normalised (XML 1.0 §3.3.3).
fn decode<'e>(element: &Element<'_>, raw: Cow<'e, str>) -> ReadResult<Cow<'e, str>> {
    if needs_no_decoding(&raw) {
        return Ok(raw);
    }
    let attribute = quick_xml::events::attributes::Attribute {
        key: quick_xml::name::QName("value"),
        value: raw,
    };
    match attribute.normalized_value(XmlVersion::Implicit1_0) {
        Ok(value) => match value.chars().find(|c| is_forbidden(*c)) {
            Some(c) => element.error(Problem::Character(u32::from(c))),
            None => Ok(value),
        },
        Err(quick_xml::Error::Escape(quick_xml::escape::EscapeError::UnrecognizedEntity(
            _,
            name,
        ))) => element.error(Problem::Entity(excerpt(&name))),
        Err(error) => element.error(Problem::Malformed(error.to_string().into())),
    }
}

fn attribute_error(element: &Element<'_>, error: &AttrError) -> OffsetError {
    OffsetError::new(element.offset, Problem::Malformed(error.to_string().into()))
}

/// The attributes of one element. A reader takes those it knows, then rejects the rest with [`Attrs::finish`] or keeps
/// them with [`Attrs::into_remaining`].
pub(super) struct Attrs<'e> {
    /// The attributes that have not been consumed yet.
    pub(super) remaining: AttributeList<'e>,
    element: &'e str,
    offset: usize,
    strict: bool,
}

impl<'e> Attrs<'e> {
    /// Parses and decodes an element's attributes.
    pub(super) fn parse(element: &'e Element<'_>, strict: bool) -> ReadResult<Self> {
        let remaining = parse_fast_path(element.start_tag.attributes_raw())
            .map_or_else(|| parse_slow_path(element), Ok)?;
        Ok(Self { remaining, element: element.name(), offset: element.offset, strict })
    }

    /// Removes the attribute `name` and returns its value.
    pub(super) fn take(&mut self, name: &str) -> Option<Cow<'e, str>> {
        let index = self.remaining.iter().position(|(known, _)| *known == name)?;
        Some(self.remaining.remove(index).1)
    }

    /// Removes the attribute `name` and returns its value as owned text.
    pub(super) fn take_text(&mut self, name: &str) -> Option<Text> {
        self.take(name).map(Text::from)
    }

    /// Removes and returns the attribute `name`. Fails if it is missing.
    pub(super) fn required(&mut self, name: &'static str) -> ReadResult<Text> {
        self.take_text(name).ok_or_else(|| {
            let element = self.element.into();
            OffsetError::new(self.offset, Problem::MissingAttribute { element, name })
        })
    }

    /// Removes and returns the `id` attribute. Fails if it is missing or a duplicate.
    pub(super) fn id(&mut self, doc: &mut XmlReader<'_>) -> ReadResult<Text> {
        let id = self.required("id")?;
        doc.register_id(&id, self.offset)?;
        Ok(id)
    }

    /// Removes and returns the `id` attribute, if present. Fails if it is a duplicate.
    pub(super) fn optional_id(&mut self, doc: &mut XmlReader<'_>) -> ReadResult<Option<Text>> {
        let id = self.take_text("id");
        if let Some(id) = &id {
            doc.register_id(id, self.offset)?;
        }
        Ok(id)
    }

    /// Removes and parses the value of `name`. An invalid value is an error.
    pub(super) fn take_parsed<T>(
        &mut self,
        name: &str,
        expected: &'static str,
        parse: impl Fn(&str) -> Option<T>,
    ) -> ReadResult<Option<T>> {
        let Some(value) = self.take(name) else { return Ok(None) };
        match parse(&value) {
            Some(parsed) => Ok(Some(parsed)),
            None => Err(self.bad_value(name, &value, expected)),
        }
    }

    /// Like [`Self::take_parsed`], but a missing attribute is an error.
    pub(super) fn require_parsed<T>(
        &mut self,
        name: &'static str,
        expected: &'static str,
        parse: impl Fn(&str) -> Option<T>,
    ) -> ReadResult<T> {
        let value = self.required(name)?;
        parse(&value).ok_or_else(|| self.bad_value(name, &value, expected))
    }

    /// Removes and parses the value of `name`. An invalid value is left for [`Self::into_remaining`].
    pub(super) fn take_if_valid<T>(
        &mut self,
        name: &str,
        parse: impl Fn(&str) -> Option<T>,
    ) -> Option<T> {
        let index = self.remaining.iter().position(|(known, _)| *known == name)?;
        let parsed = parse(&self.remaining[index].1)?;
        self.remaining.remove(index);
        Some(parsed)
    }

    /// Removes and parses a role attribute. A legacy value (`Master`, `Slave`) is left for [`Self::into_remaining`], so
    /// that it is written back unchanged.
    pub(super) fn role(&mut self, name: &str) -> Option<Role> {
        let is_old =
            |(known, value): &(_, Cow<'_, str>)| *known == name && is_old_role_name(name, value);
        let Some(index) = self.remaining.iter().position(is_old) else {
            return self.take_if_valid(name, Role::parse);
        };
        // Move the role attribute to the end: the writer reorders it, so its position must not matter.
        self.remaining[index..].rotate_left(1);
        Role::parse(&self.remaining.last()?.1)
    }

    /// Removes and parses the `score` attribute.
    pub(super) fn score(&mut self) -> ReadResult<Option<Score>> {
        self.take_parsed("score", "a whole number, INFINITY or -INFINITY", parse_score)
    }

    /// Removes and parses a boolean. An invalid value is left for [`Self::into_remaining`].
    pub(super) fn take_bool(&mut self, name: &str) -> Option<bool> {
        self.take_if_valid(name, parse_bool)
    }

    fn bad_value(&self, name: &str, value: &str, expected: &'static str) -> OffsetError {
        let (name, value) = (name.into(), excerpt(value));
        OffsetError::new(self.offset, Problem::BadValue { name, value, expected })
    }

    /// The remaining attributes, in document order.
    pub(super) fn into_remaining(self) -> Vec<(Text, Text)> {
        self.remaining.into_iter().map(|(name, value)| (name.into(), value.into())).collect()
    }

    /// In strict mode, fails if any attribute was not consumed.
    pub(super) fn finish(self) -> ReadResult<()> {
        match self.remaining.first() {
            Some((name, _)) if self.strict => {
                let (element, name) = (self.element.into(), (*name).into());
                Err(OffsetError::new(self.offset, Problem::UnknownAttribute { element, name }))
            }
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Tries every concatenation of up to five fragments.
    #[test]
    fn fast_path_agrees_with_the_xml_library_or_declines() {
        let pieces = [" ", "a", "=", "\"", "'", "é", " a=\"", " b=\"x\"", "&amp;"];
        let (mut texts, mut found) = (vec![String::new()], 0);
        for _ in 0..5 {
            texts = texts
                .iter()
                .flat_map(|text| pieces.map(|piece| format!("{text}{piece}")))
                .collect();
            for text in &texts {
                let document = format!("<e{text}/>");
                let Ok(element) = XmlReader::new(&document).root() else { continue };
                if let Some(quick) = parse_fast_path(element.start_tag.attributes_raw()) {
                    assert_eq!(Some(quick), parse_slow_path(&element).ok(), "{document}");
                    found += 1;
                }
            }
        }
        assert!(found > 100, "{found}");
    }
}
