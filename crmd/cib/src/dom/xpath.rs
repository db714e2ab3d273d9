//! XPath 1.0, as callers of `cibadmin` use it: all axes, operators and functions of the core
//! library, on documents without text and namespaces.

mod document;
mod evaluate;
mod syntax;

use crate::dom::tree::Element;
use document::Document;
use evaluate::{Budget, Context, Value};
use syntax::{DEPTH_MAX, Expression, OPERANDS_MAX};

/// A parsed XPath expression.
#[derive(Clone, Debug, PartialEq)]
pub struct XPath(Expression);

/// The maximum length of an XPath expression, in bytes.
const LENGTH_MAX: usize = 4096;

/// The fixed part of the evaluation budget. Searching a whole document takes about ten steps per element.
const STEPS_BASE: usize = 2_000_000;
const STEPS_PER_ELEMENT: usize = 500;

/// Why an expression was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum XPathError {
    /// The expression is not valid XPath.
    Syntax,
    /// The expression exceeds the length limit.
    TooLong,
    /// The expression is nested too deeply or has too many operators.
    TooComplex,
    /// Evaluating the expression takes too many steps.
    TooExpensive,
}

impl std::fmt::Display for XPathError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Syntax => f.write_str("the XPath expression is not valid"),
            Self::TooLong => {
                write!(f, "the XPath expression exceeds the limit of {LENGTH_MAX} bytes")
            }
            Self::TooComplex => write!(
                f,
                "the XPath expression exceeds the limit of {DEPTH_MAX} levels or {OPERANDS_MAX} operands"
            ),
            Self::TooExpensive => {
                f.write_str("the XPath expression exceeds the work limit; avoid nested searches")
            }
        }
    }
}

impl std::error::Error for XPathError {}

impl XPath {
    /// Parses an expression. [`XPath::try_parse`] also gives the reason for a failure.
    pub fn parse(text: &str) -> Option<Self> {
        Self::try_parse(text).ok()
    }

    /// Parses an expression.
    pub fn try_parse(text: &str) -> Result<Self, XPathError> {
        if text.len() > LENGTH_MAX {
            return Err(XPathError::TooLong);
        }
        syntax::parse(text).map(Self)
    }

    /// Returns the selected elements in document order, as paths of child indexes. An attribute selects its element;
    /// numbers and text select nothing. The work is unbounded, so use [`XPath::try_select`] for expressions from users.
    pub fn select(&self, root: &Element) -> Vec<Vec<usize>> {
        self.evaluate(&Document::new(root), &Budget::new(usize::MAX))
    }

    /// As [`XPath::select`], with work that is at most linear in the document's size.
    pub fn try_select(&self, root: &Element) -> Result<Vec<Vec<usize>>, XPathError> {
        let document = Document::new(root);
        let budget = Budget::new(STEPS_BASE + STEPS_PER_ELEMENT * document.size());
        let paths = self.evaluate(&document, &budget);
        if budget.spend(0) { Ok(paths) } else { Err(XPathError::TooExpensive) }
    }

    fn evaluate(&self, document: &Document<'_>, budget: &Budget) -> Vec<Vec<usize>> {
        let context = Context { document, budget, node: Document::ROOT, position: 1, last: 1 };
        let Value::Nodes(nodes) = context.eval(&self.0) else { return Vec::new() };
        let mut paths: Vec<Vec<usize>> =
            nodes.into_iter().filter_map(|node| document.path(node)).collect();
        paths.dedup();
        paths
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DOC: &str = "<cib><status>\
        <node_state id=\"1\" crmd=\"online\"><t><nvpair id=\"a\" name=\"rmq\"/></t></node_state>\
        <node_state id=\"2\" crmd=\"offline\"><t><nvpair id=\"b\" name=\"rmq\"/></t></node_state>\
        <node_state id=\"10\"/>\
        </status></cib>";

    fn ids(expression: &str) -> Vec<String> {
        let root = Element::from_xml(DOC).unwrap();
        let found = XPath::parse(expression).expect(expression).select(&root);
        let id = |path: &Vec<usize>| root.at(path).unwrap().get("id").unwrap_or("-").to_owned();
        found.iter().map(id).collect()
    }

    #[test]
    fn queries_used_by_agents_select_the_right_elements() {
        assert_eq!(ids("//node_state//nvpair[@name='rmq']"), ["a", "b"]);
        assert_eq!(ids("//node_state[@crmd='online']//nvpair[@name=\"rmq\"]"), ["a"]);
        assert_eq!(ids("/cib/status/node_state[2]"), ["2"]);
        assert_eq!(ids("//node_state[@id='1' or @id='2']/@crmd"), ["1", "2"]);
        assert_eq!(ids("//nvpair[starts-with(@id,'b') and not(@x)]"), ["b"]);
        assert_eq!(ids("//nvpair[@id='b']/../.."), ["2"]);
        assert_eq!(ids("//*[@id='a'] | //node_state[@id='2']"), ["a", "2"]);
        assert!(ids("//nvpair[@name='none']").is_empty());
    }

    #[test]
    fn all_axes_work_with_positional_predicates() {
        assert_eq!(ids("//status/descendant::nvpair[@id='b']"), ["b"]);
        assert_eq!(ids("//status/descendant::nvpair[1]"), ["a"]);
        assert_eq!(ids("//status//nvpair[1]"), ["a", "b"]);
        assert_eq!(ids("(//nvpair)[last()]"), ["b"]);
        assert_eq!(ids("//nvpair[@id='b']/ancestor::*[@id]"), ["2"]);
        assert_eq!(ids("//nvpair[@id='b']/ancestor::*[1]"), ["-"]);
        assert_eq!(ids("//nvpair[@id='b']/preceding::nvpair"), ["a"]);
        assert_eq!(ids("//nvpair[@id='a']/following::*[@id]"), ["2", "b", "10"]);
        assert_eq!(ids("//node_state[@id='10']/preceding-sibling::node_state[1]"), ["2"]);
        assert_eq!(ids("/cib/status/node_state[1]/following-sibling::*"), ["2", "10"]);
        assert_eq!(ids("//nvpair/ancestor-or-self::node()[@id='1']"), ["1"]);
        assert_eq!(ids("//self::nvpair | //t/child::nvpair/self::*"), ["a", "b"]);
        assert_eq!(ids("//node_state/attribute::crmd/parent::*"), ["1", "2"]);
    }

    #[test]
    fn functions_and_arithmetic_are_evaluated() {
        assert_eq!(ids("//node_state[count(t/nvpair) = 0]"), ["10"]);
        assert_eq!(ids("//node_state[@id > 1 + 2 * 3 and @id <= 20 div 2]"), ["10"]);
        assert_eq!(ids("//*[name() = 'node_state'][position() mod 2 = 1]"), ["1", "10"]);
        assert_eq!(ids("//nvpair[concat(@id, '-', @name) = 'a-rmq']"), ["a"]);
        assert_eq!(
            ids("//nvpair[substring(@name, 2, 1) = 'm'][string-length(@id) = 1]"),
            ["a", "b"]
        );
        assert_eq!(ids("//node_state[translate(@crmd, 'ON', 'on') != 'online']"), ["2", "10"]);
        assert_eq!(ids("//node_state[.//nvpair/@id = 'b']"), ["2"]);
        assert!(ids("count(//nvpair)").is_empty());
    }

    #[test]
    fn invalid_xpath_expressions_are_rejected() {
        let deep = "(".repeat(4000);
        for text in [
            "",
            "//",
            "//a[",
            "//a[@]",
            "//a[@b='c]",
            "//a]",
            "//a[foo(@b)]",
            "a b",
            "up::a",
            "/a[",
            "(a b",
            "count()//a",
            &deep,
        ] {
            assert_eq!(XPath::parse(text), None, "{text}");
        }
    }
}
