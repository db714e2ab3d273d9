//! A tree of elements as XPath sees it: nodes in document order, below a root of their own.

use crate::tree::Element;

/// A node: the document, an element, or an attribute of one. Their order is that of the document.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Node {
    /// The element's index in document order; 0 is the document.
    at: usize,
    /// Which attribute it is, counted from 1; 0 for the element itself.
    attribute: usize,
}

/// An element in the flattened document.
struct Entry<'d> {
    /// None for the document.
    element: Option<&'d Element>,
    parent: usize,
    /// The index after the last descendant.
    end: usize,
    /// The position among the children of the parent.
    position: usize,
}

/// All elements of a document.
pub struct Document<'d>(Vec<Entry<'d>>);

impl<'d> Document<'d> {
    /// The root, above the outermost element.
    pub const ROOT: Node = Node { at: 0, attribute: 0 };

    /// Flattens a tree into document order.
    pub fn new(root: &'d Element) -> Self {
        let mut document = Self(vec![Entry { element: None, parent: 0, end: 0, position: 0 }]);
        document.add(root, 0, 0);
        document.0[0].end = document.0.len();
        document
    }

    fn add(&mut self, element: &'d Element, parent: usize, position: usize) {
        let at = self.0.len();
        self.0.push(Entry { element: Some(element), parent, end: 0, position });
        for (position, child) in element.children.iter().enumerate() {
            self.add(child, at, position);
        }
        self.0[at].end = self.0.len();
    }

    fn element(&self, node: Node) -> Option<&'d Element> {
        self.0[node.at].element
    }

    /// The number of elements.
    pub fn size(&self) -> usize {
        self.0.len()
    }

    /// Whether it is an attribute.
    pub const fn is_attribute(node: Node) -> bool {
        node.attribute > 0
    }

    /// The name; empty for the document.
    pub fn name(&self, node: Node) -> &'d str {
        let Some(element) = self.element(node) else { return "" };
        match node.attribute {
            0 => &element.name,
            one => &element.attributes[one - 1].0,
        }
    }

    /// The value of an attribute. Elements of a CIB have no text of their own.
    pub fn value(&self, node: Node) -> &'d str {
        let attribute = node.attribute.checked_sub(1);
        let pair = attribute.and_then(|one| self.element(node)?.attributes.get(one));
        pair.map_or("", |(_, value)| value)
    }

    /// The attributes of an element.
    pub fn attributes(&self, node: Node) -> Vec<Node> {
        let count = if Self::is_attribute(node) {
            0
        } else {
            self.element(node).map_or(0, |element| element.attributes.len())
        };
        (1..=count).map(|attribute| Node { attribute, ..node }).collect()
    }

    /// The parent of an element, or the element of an attribute.
    pub fn parent(&self, node: Node) -> Option<Node> {
        if Self::is_attribute(node) {
            return Some(Node { attribute: 0, ..node });
        }
        (node.at > 0).then(|| Node { at: self.0[node.at].parent, attribute: 0 })
    }

    /// The elements directly inside.
    pub fn children(&self, node: Node) -> Vec<Node> {
        let mut children = Vec::new();
        let (mut at, end) = self.inside(node);
        while at < end {
            children.push(Node { at, attribute: 0 });
            at = self.0[at].end;
        }
        children
    }

    /// All elements inside, at any depth.
    pub fn descendants(&self, node: Node) -> Vec<Node> {
        let (begin, end) = self.inside(node);
        (begin..end).map(|at| Node { at, attribute: 0 }).collect()
    }

    /// All elements that begin after the end of this one.
    pub fn following(&self, node: Node) -> Vec<Node> {
        let begin = if Self::is_attribute(node) { node.at + 1 } else { self.0[node.at].end };
        (begin..self.0.len()).map(|at| Node { at, attribute: 0 }).collect()
    }

    /// All elements that end before this one begins, the nearest first.
    pub fn preceding(&self, node: Node) -> Vec<Node> {
        let ended = (1..node.at).rev().filter(|at| self.0[*at].end <= node.at);
        ended.map(|at| Node { at, attribute: 0 }).collect()
    }

    fn inside(&self, node: Node) -> (usize, usize) {
        if Self::is_attribute(node) { (0, 0) } else { (node.at + 1, self.0[node.at].end) }
    }

    /// The child positions from the root element to this element or attribute's element. `None` for the document.
    pub fn path(&self, node: Node) -> Option<Vec<usize>> {
        let mut path = Vec::new();
        let mut at = node.at;
        while at > 1 {
            path.push(self.0[at].position);
            at = self.0[at].parent;
        }
        path.reverse();
        (node.at > 0).then_some(path)
    }
}
