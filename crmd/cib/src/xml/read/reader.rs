//! A generic XML element reader that enforces size limits. It has no knowledge of the CIB schema.

use std::hash::{BuildHasher, Hasher};

use quick_xml::Reader;
use quick_xml::events::{BytesStart, Event};
use rustc_hash::{FxBuildHasher, FxHashSet};

use super::super::error::{OffsetError, Problem};
use super::super::limits::DEPTH_MAX;
use super::attributes::Attrs;
use crate::Text;

/// The result type of the readers.
pub(super) type ReadResult<T> = Result<T, OffsetError>;

/// The parser state for one XML document.
pub(super) struct XmlReader<'a> {
    reader: Reader<&'a [u8]>,
    depth: usize,
    /// The ids seen so far, for detecting duplicates. None are collected while `check_ids` is false.
    ids: FxHashSet<Text>,
    /// Whether ids must be unique here (in the configuration, unless `validate-with="none"`).
    pub(super) check_ids: bool,
    /// Whether unknown elements and attributes are errors (unless `validate-with="none"`).
    pub(super) strict: bool,
    intern_cache: Vec<Text>,
}

/// A start tag.
pub(super) struct Element<'a> {
    /// The tag as it is written.
    pub(super) start_tag: BytesStart<'a>,
    is_empty: bool,
    /// The byte offset of the start tag in the document.
    pub(super) offset: usize,
}

impl Element<'_> {
    /// The element's name.
    pub(super) fn name(&self) -> &str {
        self.start_tag.name().0
    }

    /// Returns `problem` as an error located at this element.
    pub(super) fn error<T>(&self, problem: Problem) -> ReadResult<T> {
        Err(OffsetError::new(self.offset, problem))
    }
}

/// The size of the cache for repeated long strings, such as digests.
const INTERN_CACHE_SLOTS: usize = 4096;

/// The longest string that `Text` stores inline. Interning such strings would save nothing.
const INLINE_TEXT_BYTES: usize = 23;

impl<'a> XmlReader<'a> {
    /// Creates a reader positioned before the root element.
    pub(super) fn new(document: &'a str) -> Self {
        Self {
            reader: Reader::from_str(document),
            depth: 0,
            ids: FxHashSet::default(),
            check_ids: false,
            strict: true,
            intern_cache: vec![Text::default(); INTERN_CACHE_SLOTS],
        }
    }

    fn position(&self) -> usize {
        usize::try_from(self.reader.buffer_position()).unwrap_or(usize::MAX)
    }

    /// Reads the start tag of the root element.
    pub(super) fn root(&mut self) -> ReadResult<Element<'a>> {
        match self.next()? {
            Token::Element(root) => Ok(root),
            Token::Close | Token::Eof => Err(OffsetError::new(self.position(), Problem::Empty)),
        }
    }

    /// Checks that nothing but comments follows the root.
    pub(super) fn expect_eof(&mut self) -> ReadResult<()> {
        match self.next()? {
            Token::Eof => Ok(()),
            Token::Element(element) => element.error(Problem::AfterTheEnd),
            Token::Close => Err(OffsetError::new(self.position(), Problem::AfterTheEnd)),
        }
    }

    /// Calls `child` for each child element of `parent`. The callback must consume the whole element.
    pub(super) fn for_each_child(
        &mut self,
        parent: &Element<'_>,
        mut child: impl FnMut(&mut Self, Element<'a>) -> ReadResult<()>,
    ) -> ReadResult<()> {
        if parent.is_empty {
            return Ok(());
        }
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            return parent.error(Problem::TooDeep);
        }
        loop {
            match self.next()? {
                Token::Element(element) => child(self, element)?,
                Token::Close => break,
                Token::Eof => return Err(OffsetError::new(parent.offset, Problem::Truncated)),
            }
        }
        self.depth -= 1;
        Ok(())
    }

    /// Checks that an element has no elements inside.
    pub(super) fn expect_no_children(&mut self, parent: &Element<'_>) -> ReadResult<()> {
        let name = parent.name();
        self.for_each_child(parent, |doc, child| {
            doc.unknown_element(&child, name, "that element must be empty")
        })
    }

    /// Handles an element that is not allowed in `parent`: fails in strict mode, and skips it otherwise.
    pub(super) fn unknown_element(
        &mut self,
        element: &Element<'a>,
        parent: &str,
        expected: &'static str,
    ) -> ReadResult<()> {
        if self.strict {
            let (name, parent) = (element.name().into(), parent.into());
            return element.error(Problem::UnknownElement { name, parent, expected });
        }
        self.skip(element)
    }

    /// Skips an element and all of its descendants.
    pub(super) fn skip(&mut self, element: &Element<'a>) -> ReadResult<()> {
        self.for_each_child(element, |doc, child| doc.skip(&child))
    }

    /// The next tag. Non-blank text, DOCTYPE declarations and entities are errors.
    fn next(&mut self) -> ReadResult<Token<'a>> {
        loop {
            let offset = self.position();
            let event = match self.reader.read_event() {
                Ok(event) => event,
                Err(error) => return Err(self.malformed(&error)),
            };
            match event {
                Event::Start(start_tag) => {
                    return Ok(Token::Element(Element { start_tag, is_empty: false, offset }));
                }
                Event::Empty(start_tag) => {
                    return Ok(Token::Element(Element { start_tag, is_empty: true, offset }));
                }
                Event::End(_) => return Ok(Token::Close),
                Event::Eof => return Ok(Token::Eof),
                Event::Text(text) => expect_blank(&text.into_inner(), offset)?,
                Event::CData(text) => expect_blank(&text.into_inner(), offset)?,
                Event::GeneralRef(name) => {
                    let stray = format!("&{};", name.into_inner());
                    return Err(OffsetError::new(offset, Problem::StrayText(excerpt(&stray))));
                }
                Event::DocType(_) => return Err(OffsetError::new(offset, Problem::Doctype)),
                Event::Decl(declaration) => {
                    if let Some(Ok(encoding)) = declaration.encoding()
                        && !["utf-8", "utf8", "us-ascii"]
                            .iter()
                            .any(|known| encoding.eq_ignore_ascii_case(known))
                    {
                        return Err(OffsetError::new(
                            offset,
                            Problem::Encoding(excerpt(&encoding)),
                        ));
                    }
                }
                Event::Comment(_) | Event::PI(_) => {}
            }
        }
    }

    fn malformed(&self, error: &quick_xml::Error) -> OffsetError {
        let offset = usize::try_from(self.reader.error_position()).unwrap_or(usize::MAX);
        OffsetError::new(offset, Problem::Malformed(error.to_string().into()))
    }

    /// The element's attributes, values decoded.
    pub(super) fn attributes<'e>(&self, element: &'e Element<'_>) -> ReadResult<Attrs<'e>> {
        Attrs::parse(element, self.strict)
    }

    /// Interns `text`, so that equal long strings share one allocation.
    pub(super) fn intern(&mut self, text: &str) -> Text {
        if text.len() <= INLINE_TEXT_BYTES {
            return Text::from(text);
        }
        let mut hasher = FxBuildHasher.build_hasher();
        hasher.write(text.as_bytes());
        // The upper bits of this hash are better distributed.
        let slot = (hasher.finish() >> 32) as usize % INTERN_CACHE_SLOTS;
        match self.intern_cache.get_mut(slot) {
            Some(known) if known == text => known.clone(),
            Some(known) => {
                *known = Text::from(text);
                known.clone()
            }
            None => Text::from(text),
        }
    }

    /// Records an id for the duplicate check. Fails if another element already has it.
    pub(super) fn register_id(&mut self, id: &Text, offset: usize) -> ReadResult<()> {
        if self.check_ids && !self.ids.insert(id.clone()) {
            return Err(OffsetError::new(offset, Problem::DuplicateId(id.clone())));
        }
        Ok(())
    }
}

/// What comes next in a document.
enum Token<'a> {
    /// A start tag.
    Element(Element<'a>),
    /// The end of the surrounding element.
    Close,
    /// The end of the document.
    Eof,
}

fn expect_blank(text: &str, offset: usize) -> ReadResult<()> {
    let text = text.trim_ascii();
    if text.is_empty() {
        return Ok(());
    }
    Err(OffsetError::new(offset, Problem::StrayText(excerpt(text))))
}

/// Truncates `text` to 40 characters for an error message.
pub(super) fn excerpt(text: &str) -> Text {
    text.chars().take(40).collect()
}
