//! An untyped tree of XML elements and attributes.
//!
//! Nothing is validated here. An edited tree is parsed as a CIB before it is used.

use quick_xml::Reader;
use quick_xml::events::{BytesStart, Event};
use rota_types::xml::Escaping;

/// Why a text is not an acceptable XML document.
#[derive(Debug, thiserror::Error)]
pub enum XmlError {
    /// The elements are nested too deeply.
    #[error("the XML document is rejected: its elements are nested deeper than {DEPTH_MAX} levels")]
    TooDeep,
    /// The document has a DOCTYPE declaration.
    #[error("DOCTYPE declarations are not supported")]
    Doctype,
    /// The document has more than one root.
    #[error("the XML document has more than one root element")]
    SeveralRoots,
    /// An element is not closed.
    #[error("the XML document ends too early")]
    Truncated,
    /// The document has no element.
    #[error("the XML document has no root element")]
    NoRoot,
    /// The text is not well-formed.
    #[error(transparent)]
    Syntax(Box<dyn std::error::Error + Send + Sync>),
}

/// The maximum nesting depth of a document, far above that of any CIB.
const DEPTH_MAX: usize = 64;

/// An XML element with its attributes and children.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Element {
    /// The element's tag name.
    pub name: String,
    /// The element's attributes, in document order.
    pub attributes: Vec<(String, String)>,
    /// The child elements, in document order.
    pub children: Vec<Element>,
    /// The text content, for output only. The parser discards text.
    pub text: String,
}

impl Element {
    /// Parses a document or fragment.
    ///
    /// # Errors
    /// If the text is not XML, does not have exactly one root, or is nested too deeply.
    pub fn from_xml(text: &str) -> Result<Self, XmlError> {
        let mut reader = Reader::from_str(text);
        let mut open: Vec<Self> = Vec::new();
        let mut root = None;
        loop {
            let done = match reader.read_event().map_err(|error| XmlError::Syntax(error.into()))? {
                Event::Start(start) => {
                    if open.len() >= DEPTH_MAX {
                        return Err(XmlError::TooDeep);
                    }
                    open.push(Self::from_start_tag(&start)?);
                    None
                }
                Event::Empty(start) => Some(Self::from_start_tag(&start)?),
                Event::End(_) => open.pop(),
                Event::Eof => break,
                Event::DocType(_) => {
                    return Err(XmlError::Doctype);
                }
                Event::Text(_)
                | Event::CData(_)
                | Event::Comment(_)
                | Event::Decl(_)
                | Event::PI(_)
                | Event::GeneralRef(_) => None,
            };
            let Some(done) = done else { continue };
            match open.last_mut() {
                Some(parent) => parent.children.push(done),
                None if root.is_none() => root = Some(done),
                None => return Err(XmlError::SeveralRoots),
            }
        }
        if !open.is_empty() {
            return Err(XmlError::Truncated);
        }
        root.ok_or(XmlError::NoRoot)
    }

    fn from_start_tag(start: &BytesStart<'_>) -> Result<Self, XmlError> {
        let mut element = Self { name: start.name().0.to_owned(), ..Self::default() };
        for attribute in start.attributes() {
            let attribute = attribute.map_err(|error| XmlError::Syntax(error.into()))?;
            let value = quick_xml::escape::unescape(&attribute.value)
                .map_err(|error| XmlError::Syntax(error.into()))?;
            element.attributes.push((attribute.key.0.to_owned(), value.into_owned()));
        }
        Ok(element)
    }

    /// The value of an attribute.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.attributes.iter().find(|(key, _)| key == name).map(|(_, value)| value.as_str())
    }

    /// Gives an attribute a value.
    pub fn set(&mut self, name: &str, value: &str) {
        match self.attributes.iter_mut().find(|(key, _)| key == name) {
            Some((_, old)) => value.clone_into(old),
            None => self.attributes.push((name.to_owned(), value.to_owned())),
        }
    }

    /// Whether the names match, and the ids too if `other` has one.
    pub fn is_same_as(&self, other: &Self) -> bool {
        self.name == other.name && (other.get("id").is_none() || other.get("id") == self.get("id"))
    }

    /// The descendant reached by following the child indexes in `path`.
    pub fn at(&self, path: &[usize]) -> Option<&Self> {
        path.iter().try_fold(self, |element, at| element.children.get(*at))
    }

    /// Mutable version of [`Self::at`].
    pub fn at_mut(&mut self, path: &[usize]) -> Option<&mut Self> {
        path.iter().try_fold(self, |element, at| element.children.get_mut(*at))
    }

    /// The path of the first element in document order that satisfies `predicate`.
    pub fn find(&self, predicate: &dyn Fn(&Self) -> bool) -> Option<Vec<usize>> {
        if predicate(self) {
            return Some(Vec::new());
        }
        self.children.iter().enumerate().find_map(|(at, child)| {
            child.find(predicate).map(|mut path| {
                path.insert(0, at);
                path
            })
        })
    }

    /// Serializes the element, one per line, indented by two spaces per level.
    pub fn write(&self, out: &mut String, depth: usize) {
        let indent = "  ".repeat(depth);
        out.push_str(&indent);
        out.push('<');
        out.push_str(&self.name);
        for (name, value) in &self.attributes {
            out.push(' ');
            out.push_str(name);
            out.push_str("=\"");
            Escaping::Full.escape_into(out, value);
            out.push('"');
        }
        if self.children.is_empty() && self.text.is_empty() {
            out.push_str("/>\n");
            return;
        }
        if !self.text.is_empty() {
            out.push('>');
            Escaping::Full.escape_into(out, &self.text);
            out.push_str(&format!("</{}>\n", self.name));
            return;
        }
        out.push_str(">\n");
        self.children.iter().for_each(|child| child.write(out, depth + 1));
        out.push_str(&indent);
        out.push_str("</");
        out.push_str(&self.name);
        out.push_str(">\n");
    }

    /// Serializes the element without initial indentation.
    pub fn text(&self) -> String {
        let mut out = String::new();
        self.write(&mut out, 0);
        out
    }
}

/// Creates an element with attributes and no content.
pub fn element(name: &str, attributes: &[(&str, &str)]) -> Element {
    let pairs = attributes.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
    Element { name: name.to_owned(), attributes: pairs.collect(), ..Element::default() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parsed_xml_round_trips() {
        let text = "<a x=\"1 &lt; 2 &amp; &quot;\">\n  <b id=\"i\"/>\n</a>\n";
        assert_eq!(Element::from_xml(text).unwrap().text(), text);
    }

    #[test]
    fn malformed_or_deeply_nested_xml_is_refused() {
        for text in ["", "<a", "<a><b></a>", "<a/><b/>", "<!DOCTYPE a []><a/>", "<a x=1/>"] {
            assert!(Element::from_xml(text).is_err(), "{text}");
        }
        let deep = "<a>".repeat(200);
        assert!(Element::from_xml(&deep).unwrap_err().to_string().contains("deeper"));
    }
}
