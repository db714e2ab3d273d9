//! XML parse errors with their location.

use std::fmt;

use quick_xml::Reader;
use quick_xml::events::{BytesStart, Event};

use super::limits::{ATTRIBUTES_MAX, DEPTH_MAX, DOCUMENT_BYTES_MAX};
use crate::Text;

/// An error in a CIB XML document, with its location. The whole document is rejected.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct Error {
    /// Line of the document, counted from 1.
    pub line: u32,
    /// The enclosing elements, outermost first, such as `cib/configuration/resources/primitive[vip]`.
    pub path: String,
    /// The cause of the error; its message includes a remedy.
    #[source]
    pub problem: Problem,
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}", self.line)?;
        if !self.path.is_empty() {
            write!(f, ", in {}", self.path)?;
        }
        Ok(())
    }
}

/// The cause of an XML parse error. The messages include a remedy.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Problem {
    /// The document is larger than [`DOCUMENT_BYTES_MAX`].
    #[error("the CIB document has {0} bytes, and the limit is {max}; remove old operation records from its <status> \
     section", max = DOCUMENT_BYTES_MAX)]
    TooLarge(usize),
    /// Elements are nested deeper than [`DEPTH_MAX`].
    #[error("elements are nested more than {max} deep; no CIB needs that", max = DEPTH_MAX)]
    TooDeep,
    /// More attributes in one element than [`ATTRIBUTES_MAX`].
    #[error("the element has more than {max} attributes; no CIB needs that", max = ATTRIBUTES_MAX)]
    TooManyAttributes,
    /// Invalid UTF-8.
    #[error("byte {0} is not UTF-8; save the document in UTF-8")]
    NotUtf8(usize),
    /// An encoding other than UTF-8 is declared.
    #[error(
        "the document declares the encoding '{0}'; convert it to UTF-8 and correct the declaration"
    )]
    Encoding(Text),
    /// A character that XML forbids.
    #[error("the character U+{0:04X} is forbidden in XML; remove it")]
    Character(u32),
    /// The document is not well-formed XML.
    #[error("not well-formed XML: {0}")]
    Malformed(Text),
    /// The document ends too early.
    #[error("the document ends inside an element; it may be truncated")]
    Truncated,
    /// The document has a DOCTYPE declaration, which a CIB may not contain.
    #[error("DOCTYPE declarations are not allowed in a CIB; remove <!DOCTYPE …>")]
    Doctype,
    /// An entity other than the five that XML predefines.
    #[error("unknown entity '&{0};'; write the character itself")]
    Entity(Text),
    /// Text between elements.
    #[error("unexpected text '{0}' between elements; remove it or make it a comment")]
    StrayText(Text),
    /// The root element is not `cib`.
    #[error("the root element is '{0}' and not 'cib'; give a whole CIB document")]
    NotACib(Text),
    /// The document has no root element.
    #[error("the XML document is empty; give a CIB document")]
    Empty,
    /// Content follows the root element.
    #[error("there is content after the end of the root element; remove it")]
    AfterTheEnd,
    /// An element that is not allowed inside its parent.
    #[error("element '{name}' does not belong in '{parent}'; {expected}")]
    UnknownElement {
        /// The name of the unexpected element.
        name: Text,
        /// The parent element.
        parent: Text,
        /// A description of what the parent element may contain.
        expected: &'static str,
    },
    /// An element or attribute occurs twice where only one is allowed.
    #[error("the element '{0}' may occur only once here; merge them")]
    Twice(Text),
    /// An attribute that is not allowed on its element.
    #[error(
        "element '{element}' does not allow an attribute '{name}'; remove the attribute or correct its name"
    )]
    UnknownAttribute {
        /// The name of the element that has the unknown attribute.
        element: Text,
        /// The name of the unknown attribute.
        name: Text,
    },
    /// A required attribute is missing.
    #[error("element '{element}' needs the attribute '{name}'; add it")]
    MissingAttribute {
        /// The name of the element that lacks the attribute.
        element: Text,
        /// The name of the missing attribute.
        name: &'static str,
    },
    /// A required child element is missing.
    #[error("element '{element}' needs an element '{child}' inside; add it")]
    MissingElement {
        /// The name of the element that lacks the child.
        element: Text,
        /// The missing child.
        child: &'static str,
    },
    /// An invalid attribute value.
    #[error("'{value}' is not a valid value for '{name}'; give {expected}")]
    BadValue {
        /// The name of the attribute whose value is invalid.
        name: Text,
        /// The invalid attribute value.
        value: Text,
        /// A description of the valid values.
        expected: &'static str,
    },
    /// An id that another element has already.
    #[error("the id '{0}' is in use already; ids must be unique, choose another one")]
    DuplicateId(Text),
}

/// A parse problem at a byte offset in the document; [`locate`] converts it to an [`Error`].
///
/// The contents are boxed to keep `Result`s small on the success path.
#[derive(Debug)]
pub(super) struct OffsetError(Box<(usize, Problem)>);

impl OffsetError {
    /// A problem at byte offset `offset`.
    pub(super) fn new(offset: usize, problem: Problem) -> Self {
        Self(Box::new((offset, problem)))
    }
}

/// Finds an error's line number and element path by parsing the document again up to the error's offset.
pub(super) fn locate(document: &str, fault: OffsetError) -> Error {
    let (offset, problem) = *fault.0;
    let line = document.as_bytes().iter().take(offset).filter(|&&b| b == b'\n').count() + 1;
    let line = u32::try_from(line).unwrap_or(u32::MAX);
    Error { line, path: path_at(document, offset), problem }
}

/// The path of the elements that enclose byte `offset`, including an element that starts at that byte.
fn path_at(document: &str, offset: usize) -> String {
    let mut reader = Reader::from_str(document);
    reader.config_mut().allow_unmatched_ends = true;
    reader.config_mut().check_end_names = false;
    let mut path: Vec<String> = Vec::new();
    loop {
        let start = usize::try_from(reader.buffer_position()).unwrap_or(usize::MAX);
        if start > offset || path.len() > DEPTH_MAX {
            break;
        }
        match reader.read_event() {
            Ok(Event::Start(element)) => path.push(element_label(&element)),
            Ok(Event::Empty(element)) if start == offset => path.push(element_label(&element)),
            Ok(Event::End(_)) if start < offset => drop(path.pop()),
            Ok(Event::Eof) | Err(_) => break,
            Ok(_) => {}
        }
    }
    path.join("/")
}

/// An element's name, with its id if it has one.
fn element_label(element: &BytesStart<'_>) -> String {
    let name = element.name().as_ref().to_owned();
    let id = element.attributes().flatten().find(|a| a.key.as_ref() == "id");
    match id {
        Some(id) if id.value.len() <= 80 => format!("{name}[{}]", id.value),
        _ => name,
    }
}
