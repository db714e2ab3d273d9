//! An untyped tree of XML elements and attributes.
//!
//! Nothing is validated here. An edited tree is parsed as a CIB before it is used.

use quick_xml::Reader;
use quick_xml::events::{BytesStart, Event};

/// Deeper documents are refused; no CIB comes near.
const DEPTH_MAX: usize = 64;

/// An element.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Element {
    /// Its name.
    pub name: String,
    /// Its attributes in written order.
    pub attributes: Vec<(String, String)>,
    /// The elements inside, in order.
    pub children: Vec<Element>,
    /// The text content, for output only. The parser discards text.
    pub text: String,
}

impl Element {
    /// Parses a document or fragment.
    ///
    /// # Errors
    /// A message, if the text is not XML, does not have exactly one root, or is nested too deeply.
    pub fn parse(text: &str) -> Result<Self, String> {
        let mut reader = Reader::from_str(text);
        let mut open: Vec<Self> = Vec::new();
        let mut root = None;
        loop {
            let done = match reader.read_event().map_err(|error| error.to_string())? {
                Event::Start(start) => {
                    if open.len() >= DEPTH_MAX {
                        return Err(format!(
                            "the XML document is rejected: its elements are nested deeper than {DEPTH_MAX} levels"
                        ));
                    }
                    open.push(Self::started(&start)?);
                    None
                }
                Event::Empty(start) => Some(Self::started(&start)?),
                Event::End(_) => open.pop(),
                Event::Eof => break,
                Event::DocType(_) => {
                    return Err("DOCTYPE declarations are not supported".to_owned());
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
                None => return Err("the XML document has more than one root element".to_owned()),
            }
        }
        if !open.is_empty() {
            return Err("the XML document ends too early".to_owned());
        }
        root.ok_or_else(|| "the XML document has no root element".to_owned())
    }

    fn started(start: &BytesStart<'_>) -> Result<Self, String> {
        let mut element = Self { name: start.name().0.to_owned(), ..Self::default() };
        for attribute in start.attributes() {
            let attribute = attribute.map_err(|error| error.to_string())?;
            let value = quick_xml::escape::unescape(&attribute.value).map_err(|e| e.to_string())?;
            element.attributes.push((attribute.key.0.to_owned(), value.into_owned()));
        }
        Ok(element)
    }

    /// The value of an attribute.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.attributes.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }

    /// Gives an attribute a value.
    pub fn set(&mut self, name: &str, value: &str) {
        match self.attributes.iter_mut().find(|(known, _)| known == name) {
            Some((_, old)) => value.clone_into(old),
            None => self.attributes.push((name.to_owned(), value.to_owned())),
        }
    }

    /// Whether the names match, and the ids too if `other` has one.
    pub fn is_same_as(&self, other: &Self) -> bool {
        self.name == other.name && (other.get("id").is_none() || other.get("id") == self.get("id"))
    }

    /// The element at a path of positions.
    pub fn at(&self, path: &[usize]) -> Option<&Self> {
        path.iter().try_fold(self, |element, at| element.children.get(*at))
    }

    /// Mutable version of [`Self::at`].
    pub fn at_mut(&mut self, path: &[usize]) -> Option<&mut Self> {
        path.iter().try_fold(self, |element, at| element.children.get_mut(*at))
    }

    /// The path of the first element in document order that satisfies `is_it`.
    pub fn find(&self, is_it: &dyn Fn(&Self) -> bool) -> Option<Vec<usize>> {
        if is_it(self) {
            return Some(Vec::new());
        }
        self.children.iter().enumerate().find_map(|(at, child)| {
            child.find(is_it).map(|mut path| {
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
            escape(out, value);
            out.push('"');
        }
        if self.children.is_empty() && self.text.is_empty() {
            out.push_str("/>\n");
            return;
        }
        if !self.text.is_empty() {
            out.push('>');
            escape(out, &self.text);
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

/// An element with attributes and nothing inside.
pub fn element(name: &str, attributes: &[(&str, &str)]) -> Element {
    let pairs = attributes.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
    Element { name: name.to_owned(), attributes: pairs.collect(), ..Element::default() }
}

/// Appends a value, escaped for use in an attribute.
pub fn escape(out: &mut String, value: &str) {
    for c in value.chars() {
        match c {
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '&' => out.push_str("&amp;"),
            '"' => out.push_str("&quot;"),
            '\'' => out.push_str("&apos;"),
            '\n' => out.push_str("&#10;"),
            '\r' => out.push_str("&#13;"),
            '\t' => out.push_str("&#9;"),
            // XML 1.0 cannot represent these at all.
            '\0'..='\u{1f}' => out.push(char::REPLACEMENT_CHARACTER),
            '\u{7f}'..='\u{9f}' => out.push_str(&format!("&#{};", u32::from(c))),
            _ => out.push(c),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parsed_xml_round_trips() {
        let text = "<a x=\"1 &lt; 2 &amp; &quot;\">\n  <b id=\"i\"/>\n</a>\n";
        assert_eq!(Element::parse(text).unwrap().text(), text);
    }

    #[test]
    fn malformed_or_deeply_nested_xml_is_refused() {
        for text in ["", "<a", "<a><b></a>", "<a/><b/>", "<!DOCTYPE a []><a/>", "<a x=1/>"] {
            assert!(Element::parse(text).is_err(), "{text}");
        }
        let deep = "<a>".repeat(200);
        assert!(Element::parse(&deep).unwrap_err().contains("deeper"));
    }
}
