//! The attributes of an element: checked, decoded, and taken out one by one.

use std::borrow::Cow;

use quick_xml::XmlVersion;
use quick_xml::events::attributes::AttrError;

use super::doc::{Doc, Element, Read, excerpt};
use crate::constraint::Role;
use crate::constraint::spelling::is_old_role_name;
use crate::value::{parse_bool, parse_score};
use crate::xml::error::{Fault, Problem};
use crate::xml::is_forbidden;
use crate::xml::limits::ATTRIBUTES_MAX;
use crate::xml::names::{may_stand_in_name, usual_name};
use crate::{Score, Text};

/// The typical maximum number of attributes, reached by operation records.
const USUAL: usize = 20;

/// A one-bit hash of a name, which avoids most comparisons in the duplicate check.
fn mark(name: &str) -> u64 {
    let last = name.as_bytes().last().copied().unwrap_or_default();
    1 << ((name.len() * 7 + usize::from(last)) % 64)
}

/// Whether text needs no decoding: it has no entities and no whitespace other than spaces.
fn is_plain(raw: &str) -> bool {
    !super::has_byte(raw, |b| (b == b'&') | (b < b' '))
}

/// Names and values.
type List<'e> = Vec<(&'e str, Cow<'e, str>)>;

/// Fast path for valid attributes of the form ` name="value"` that need no decoding. A large document has a million,
/// and [`any`] takes twice as long.
fn as_usual(mut raw: &str) -> Option<List<'_>> {
    let (mut list, mut seen): (List<'_>, _) = (Vec::with_capacity(USUAL), 0);
    is_plain(raw).then_some(())?;
    while !raw.is_empty() {
        let rest = raw.strip_prefix(' ')?;
        let (name, rest) = rest.split_at(usual_name(rest)?);
        let rest = rest.strip_prefix("=\"")?;
        let (value, rest) = rest.split_at(rest.bytes().position(|byte| byte == b'"')?);
        let is_twice = seen & mark(name) != 0 && list.iter().any(|(known, _)| *known == name);
        if is_twice || list.len() == ATTRIBUTES_MAX {
            return None;
        }
        seen |= mark(name);
        list.push((name, Cow::Borrowed(value)));
        raw = &rest[1..];
    }
    Some(list)
}

/// Parses attributes in any valid syntax, or reports the error.
fn any<'e>(element: &'e Element<'_>) -> Read<List<'e>> {
    let mut list = List::new();
    let mut attributes = element.start.attributes();
    // Names are compared below, where the number of attributes is limited.
    attributes.with_checks(false);
    for attribute in attributes {
        let attribute = attribute.map_err(|e| attribute_fault(element, &e))?;
        let name = attribute.key.0;
        if !name.chars().all(may_stand_in_name) {
            let why = format!("{name:?} is not a valid attribute name");
            return element.fault(Problem::Malformed(why.into()));
        }
        if list.iter().any(|(known, _)| *known == name) {
            return element.fault(Problem::Twice(name.into()));
        }
        if list.len() == ATTRIBUTES_MAX {
            return element.fault(Problem::TooManyAttributes);
        }
        list.push((name, decode(element, attribute.value)?));
    }
    Ok(list)
}

/// The value of an attribute with entities resolved and white space normalised (XML 1.0 §3.3.3).
fn decode<'e>(element: &Element<'_>, raw: Cow<'e, str>) -> Read<Cow<'e, str>> {
    if is_plain(&raw) {
        return Ok(raw);
    }
    let attribute = quick_xml::events::attributes::Attribute {
        key: quick_xml::name::QName("value"),
        value: raw,
    };
    match attribute.normalized_value(XmlVersion::Implicit1_0) {
        Ok(value) => match value.chars().find(|c| is_forbidden(*c)) {
            Some(c) => element.fault(Problem::Character(u32::from(c))),
            None => Ok(value),
        },
        Err(quick_xml::Error::Escape(quick_xml::escape::EscapeError::UnrecognizedEntity(
            _,
            name,
        ))) => element.fault(Problem::Entity(excerpt(&name))),
        Err(error) => element.fault(Problem::Malformed(error.to_string().into())),
    }
}

fn attribute_fault(element: &Element<'_>, error: &AttrError) -> Fault {
    Fault::new(element.at, Problem::Malformed(error.to_string().into()))
}

/// The attributes of one element. Readers take out what they know and say what becomes of the
/// rest: [`Attrs::finish`] or [`Attrs::rest`].
pub(super) struct Attrs<'e> {
    /// Names and values not taken yet.
    pub(super) list: List<'e>,
    element: &'e str,
    at: usize,
    strict: bool,
}

impl<'e> Attrs<'e> {
    /// Parses and decodes an element's attributes.
    pub(super) fn of(element: &'e Element<'_>, strict: bool) -> Read<Self> {
        let list = as_usual(element.start.attributes_raw()).map_or_else(|| any(element), Ok)?;
        Ok(Self { list, element: element.name(), at: element.at, strict })
    }

    /// Takes out the value of `name`.
    pub(super) fn take(&mut self, name: &str) -> Option<Cow<'e, str>> {
        let index = self.list.iter().position(|(known, _)| *known == name)?;
        Some(self.list.remove(index).1)
    }

    /// Takes out the value of `name` as text.
    pub(super) fn text(&mut self, name: &str) -> Option<Text> {
        self.take(name).map(Text::from)
    }

    /// Takes out the value of `name`, which must be there.
    pub(super) fn required(&mut self, name: &'static str) -> Read<Text> {
        self.text(name).ok_or_else(|| {
            let element = self.element.into();
            Fault::new(self.at, Problem::MissingAttribute { element, name })
        })
    }

    /// Takes out the id, which must be there and unique.
    pub(super) fn id(&mut self, doc: &mut Doc<'_>) -> Read<Text> {
        let id = self.required("id")?;
        doc.claim(&id, self.at)?;
        Ok(id)
    }

    /// Takes out the id, which must be unique if it is there.
    pub(super) fn optional_id(&mut self, doc: &mut Doc<'_>) -> Read<Option<Text>> {
        let id = self.text("id");
        if let Some(id) = &id {
            doc.claim(id, self.at)?;
        }
        Ok(id)
    }

    /// Removes and parses the value of `name`. An invalid value is an error.
    pub(super) fn word<T>(
        &mut self,
        name: &str,
        expected: &'static str,
        parse: impl Fn(&str) -> Option<T>,
    ) -> Read<Option<T>> {
        let Some(value) = self.take(name) else { return Ok(None) };
        match parse(&value) {
            Some(meaning) => Ok(Some(meaning)),
            None => Err(self.bad_value(name, &value, expected)),
        }
    }

    /// As [`Self::word`], and the value must be there.
    pub(super) fn required_word<T>(
        &mut self,
        name: &'static str,
        expected: &'static str,
        parse: impl Fn(&str) -> Option<T>,
    ) -> Read<T> {
        let value = self.required(name)?;
        parse(&value).ok_or_else(|| self.bad_value(name, &value, expected))
    }

    /// Removes and parses the value of `name`. An invalid value is left for [`Self::rest`].
    pub(super) fn word_if<T>(
        &mut self,
        name: &str,
        parse: impl Fn(&str) -> Option<T>,
    ) -> Option<T> {
        let index = self.list.iter().position(|(known, _)| *known == name)?;
        let meaning = parse(&self.list[index].1)?;
        self.list.remove(index);
        Some(meaning)
    }

    /// Takes out a role. An old role name also stays for [`Self::rest`], so that it reads back as written.
    pub(super) fn role(&mut self, name: &str) -> Option<Role> {
        let is_old =
            |(known, value): &(_, Cow<'_, str>)| *known == name && is_old_role_name(name, value);
        let Some(index) = self.list.iter().position(is_old) else {
            return self.word_if(name, Role::parse);
        };
        // The writer puts it elsewhere, so its position must not matter.
        self.list[index..].rotate_left(1);
        Role::parse(&self.list.last()?.1)
    }

    /// Takes out the score.
    pub(super) fn score(&mut self) -> Read<Option<Score>> {
        self.word("score", "a whole number, INFINITY or -INFINITY", parse_score)
    }

    /// Removes and parses a boolean. An invalid value is left for [`Self::rest`].
    pub(super) fn truth(&mut self, name: &str) -> Option<bool> {
        self.word_if(name, parse_bool)
    }

    fn bad_value(&self, name: &str, value: &str, expected: &'static str) -> Fault {
        let (name, value) = (name.into(), excerpt(value));
        Fault::new(self.at, Problem::BadValue { name, value, expected })
    }

    /// The remaining attributes, in document order.
    pub(super) fn rest(self) -> Vec<(Text, Text)> {
        self.list.into_iter().map(|(name, value)| (name.into(), value.into())).collect()
    }

    /// Checks that everything was taken.
    pub(super) fn finish(self) -> Read<()> {
        match self.list.first() {
            Some((name, _)) if self.strict => {
                let (element, name) = (self.element.into(), (*name).into());
                Err(Fault::new(self.at, Problem::UnknownAttribute { element, name }))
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
                let Ok(element) = Doc::new(&document).root() else { continue };
                if let Some(quick) = as_usual(element.start.attributes_raw()) {
                    assert_eq!(Some(quick), any(&element).ok(), "{document}");
                    found += 1;
                }
            }
        }
        assert!(found > 100, "{found}");
    }
}
