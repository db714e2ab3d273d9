//! Walking through a document: elements and limits. Knows XML, knows nothing of a CIB.

use std::hash::{BuildHasher, Hasher};

use quick_xml::Reader;
use quick_xml::events::{BytesStart, Event};
use rustc_hash::{FxBuildHasher, FxHashSet};

use super::super::error::{Fault, Problem};
use super::super::limits::DEPTH_MAX;
use super::attributes::Attrs;
use crate::Text;

/// The result type of the readers.
pub(super) type Read<T> = Result<T, Fault>;

/// A document being read.
pub(super) struct Doc<'a> {
    reader: Reader<&'a [u8]>,
    depth: usize,
    /// Ids claimed so far; none are collected while `check_ids` is off.
    ids: FxHashSet<Text>,
    /// Whether ids must be unique here (in the configuration, unless `validate-with="none"`).
    pub(super) check_ids: bool,
    /// Whether unknown elements and attributes are errors (unless `validate-with="none"`).
    pub(super) strict: bool,
    long_texts: Vec<Text>,
}

/// A start tag.
pub(super) struct Element<'a> {
    /// The tag as it is written.
    pub(super) start: BytesStart<'a>,
    is_empty: bool,
    /// Byte of the document where the tag starts.
    pub(super) at: usize,
}

impl Element<'_> {
    /// The element's name.
    pub(super) fn name(&self) -> &str {
        self.start.name().0
    }

    /// A problem with this element.
    pub(super) fn fault<T>(&self, problem: Problem) -> Read<T> {
        Err(Fault::new(self.at, problem))
    }
}

/// The size of the cache for repeated long strings, such as digests.
const LONG_TEXT_SLOTS: usize = 4096;

/// Texts up to this length are stored in place, so sharing them gains nothing.
const SHORT_TEXT_BYTES: usize = 23;

impl<'a> Doc<'a> {
    /// A walk that starts before the root.
    pub(super) fn new(document: &'a str) -> Self {
        Self {
            reader: Reader::from_str(document),
            depth: 0,
            ids: FxHashSet::default(),
            check_ids: false,
            strict: true,
            long_texts: vec![Text::default(); LONG_TEXT_SLOTS],
        }
    }

    fn position(&self) -> usize {
        usize::try_from(self.reader.buffer_position()).unwrap_or(usize::MAX)
    }

    /// The root element.
    pub(super) fn root(&mut self) -> Read<Element<'a>> {
        match self.next()? {
            Next::Element(root) => Ok(root),
            Next::Close | Next::Eof => Err(Fault::new(self.position(), Problem::Empty)),
        }
    }

    /// Checks that nothing but comments follows the root.
    pub(super) fn end(&mut self) -> Read<()> {
        match self.next()? {
            Next::Eof => Ok(()),
            Next::Element(element) => element.fault(Problem::AfterTheEnd),
            Next::Close => Err(Fault::new(self.position(), Problem::AfterTheEnd)),
        }
    }

    /// Gives each element inside `parent` to `child`, which must read it to its end.
    pub(super) fn children(
        &mut self,
        parent: &Element<'_>,
        mut child: impl FnMut(&mut Self, Element<'a>) -> Read<()>,
    ) -> Read<()> {
        if parent.is_empty {
            return Ok(());
        }
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            return parent.fault(Problem::TooDeep);
        }
        loop {
            match self.next()? {
                Next::Element(element) => child(self, element)?,
                Next::Close => break,
                Next::Eof => return Err(Fault::new(parent.at, Problem::Truncated)),
            }
        }
        self.depth -= 1;
        Ok(())
    }

    /// Checks that an element has no elements inside.
    pub(super) fn no_children(&mut self, parent: &Element<'_>) -> Read<()> {
        let name = parent.name();
        self.children(parent, |doc, child| doc.unknown(&child, name, "that element must be empty"))
    }

    /// An element that the schema does not know there: an error, or passed over if not strict.
    pub(super) fn unknown(
        &mut self,
        element: &Element<'a>,
        parent: &str,
        expected: &'static str,
    ) -> Read<()> {
        if self.strict {
            let (name, parent) = (element.name().into(), parent.into());
            return element.fault(Problem::UnknownElement { name, parent, expected });
        }
        self.skip(element)
    }

    /// Passes over an element and all inside.
    pub(super) fn skip(&mut self, element: &Element<'a>) -> Read<()> {
        self.children(element, |doc, child| doc.skip(&child))
    }

    /// The next tag. Non-blank text, DOCTYPE declarations and entities are errors.
    fn next(&mut self) -> Read<Next<'a>> {
        loop {
            let at = self.position();
            let event = match self.reader.read_event() {
                Ok(event) => event,
                Err(error) => return Err(self.malformed(&error)),
            };
            match event {
                Event::Start(start) => {
                    return Ok(Next::Element(Element { start, is_empty: false, at }));
                }
                Event::Empty(start) => {
                    return Ok(Next::Element(Element { start, is_empty: true, at }));
                }
                Event::End(_) => return Ok(Next::Close),
                Event::Eof => return Ok(Next::Eof),
                Event::Text(text) => only_blank(&text.into_inner(), at)?,
                Event::CData(text) => only_blank(&text.into_inner(), at)?,
                Event::GeneralRef(name) => {
                    let stray = format!("&{};", name.into_inner());
                    return Err(Fault::new(at, Problem::StrayText(excerpt(&stray))));
                }
                Event::DocType(_) => return Err(Fault::new(at, Problem::Doctype)),
                Event::Decl(declaration) => {
                    if let Some(Ok(encoding)) = declaration.encoding()
                        && !["utf-8", "utf8", "us-ascii"]
                            .iter()
                            .any(|known| encoding.eq_ignore_ascii_case(known))
                    {
                        return Err(Fault::new(at, Problem::Encoding(excerpt(&encoding))));
                    }
                }
                Event::Comment(_) | Event::PI(_) => {}
            }
        }
    }

    fn malformed(&self, error: &quick_xml::Error) -> Fault {
        let at = usize::try_from(self.reader.error_position()).unwrap_or(usize::MAX);
        Fault::new(at, Problem::Malformed(error.to_string().into()))
    }

    /// The element's attributes, values decoded.
    pub(super) fn attributes<'e>(&self, element: &'e Element<'_>) -> Read<Attrs<'e>> {
        Attrs::of(element, self.strict)
    }

    /// A text that shares its memory with earlier equal ones, if it is long.
    pub(super) fn shared(&mut self, text: &str) -> Text {
        if text.len() <= SHORT_TEXT_BYTES {
            return Text::from(text);
        }
        let mut hasher = FxBuildHasher.build_hasher();
        hasher.write(text.as_bytes());
        // The upper bits of this hash are better distributed.
        let slot = (hasher.finish() >> 32) as usize % LONG_TEXT_SLOTS;
        match self.long_texts.get_mut(slot) {
            Some(known) if known == text => known.clone(),
            Some(known) => {
                *known = Text::from(text);
                known.clone()
            }
            None => Text::from(text),
        }
    }

    /// Notes an id; an error if another element has it.
    pub(super) fn claim(&mut self, id: &Text, at: usize) -> Read<()> {
        if self.check_ids && !self.ids.insert(id.clone()) {
            return Err(Fault::new(at, Problem::DuplicateId(id.clone())));
        }
        Ok(())
    }
}

/// What comes next in a document.
enum Next<'a> {
    /// A start tag.
    Element(Element<'a>),
    /// The end of the surrounding element.
    Close,
    /// The end of the document.
    Eof,
}

fn only_blank(text: &str, at: usize) -> Read<()> {
    let text = text.trim_ascii();
    if text.is_empty() {
        return Ok(());
    }
    Err(Fault::new(at, Problem::StrayText(excerpt(text))))
}

/// The beginning of a text, for a message.
pub(super) fn excerpt(text: &str) -> Text {
    text.chars().take(40).collect()
}
