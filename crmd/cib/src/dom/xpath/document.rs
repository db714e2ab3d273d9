//! The XPath data model of an element tree: nodes in document order, below a separate root node.

use crate::dom::tree::Element;

/// An XPath node: the document, an element or an attribute. Nodes compare in document order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Node {
    /// The element's index in document order; 0 is the document.
    element_index: usize,
    /// The attribute's position within the element, counted from 1; 0 for the element itself.
    attribute_number: usize,
}

/// An element in the flattened document.
struct Entry<'d> {
    /// The XML element; `None` for the document's root node.
    element: Option<&'d Element>,
    parent: usize,
    /// The index after the last descendant.
    subtree_end: usize,
    /// The position among the children of the parent.
    sibling_index: usize,
}

/// All elements of a document.
pub struct Document<'d>(Vec<Entry<'d>>);

impl<'d> Document<'d> {
    /// The root, above the outermost element.
    pub const ROOT: Node = Node { element_index: 0, attribute_number: 0 };

    /// Flattens a tree into document order.
    pub fn new(root: &'d Element) -> Self {
        let mut document =
            Self(vec![Entry { element: None, parent: 0, subtree_end: 0, sibling_index: 0 }]);
        document.add(root, 0, 0);
        document.0[0].subtree_end = document.0.len();
        document
    }

    fn add(&mut self, element: &'d Element, parent: usize, sibling_index: usize) {
        let at = self.0.len();
        self.0.push(Entry { element: Some(element), parent, subtree_end: 0, sibling_index });
        for (position, child) in element.children.iter().enumerate() {
            self.add(child, at, position);
        }
        self.0[at].subtree_end = self.0.len();
    }

    fn element(&self, node: Node) -> Option<&'d Element> {
        self.0[node.element_index].element
    }

    /// The number of elements.
    pub fn size(&self) -> usize {
        self.0.len()
    }

    /// Whether `node` is an attribute node.
    pub const fn is_attribute(node: Node) -> bool {
        node.attribute_number > 0
    }

    /// The name of an element or attribute; empty for the document's root node.
    pub fn name(&self, node: Node) -> &'d str {
        let Some(element) = self.element(node) else { return "" };
        match node.attribute_number {
            0 => &element.name,
            number => &element.attributes[number - 1].0,
        }
    }

    /// The value of an attribute. Elements of a CIB have no text of their own.
    pub fn value(&self, node: Node) -> &'d str {
        let attribute = node.attribute_number.checked_sub(1);
        let pair = attribute.and_then(|number| self.element(node)?.attributes.get(number));
        pair.map_or("", |(_, value)| value)
    }

    /// The attributes of an element.
    pub fn attributes(&self, node: Node) -> Vec<Node> {
        let count = if Self::is_attribute(node) {
            0
        } else {
            self.element(node).map_or(0, |element| element.attributes.len())
        };
        (1..=count).map(|attribute_number| Node { attribute_number, ..node }).collect()
    }

    /// The parent of an element, or the element of an attribute.
    pub fn parent(&self, node: Node) -> Option<Node> {
        if Self::is_attribute(node) {
            return Some(Node { attribute_number: 0, ..node });
        }
        (node.element_index > 0)
            .then(|| Node { element_index: self.0[node.element_index].parent, attribute_number: 0 })
    }

    /// The child elements of `node`.
    pub fn children(&self, node: Node) -> Vec<Node> {
        let mut children = Vec::new();
        let (mut element_index, end) = self.descendant_range(node);
        while element_index < end {
            children.push(Node { element_index, attribute_number: 0 });
            element_index = self.0[element_index].subtree_end;
        }
        children
    }

    /// All descendant elements of `node`, at any depth.
    pub fn descendants(&self, node: Node) -> Vec<Node> {
        let (begin, end) = self.descendant_range(node);
        (begin..end).map(|element_index| Node { element_index, attribute_number: 0 }).collect()
    }

    /// All elements that begin after the end of this one.
    pub fn following(&self, node: Node) -> Vec<Node> {
        let begin = if Self::is_attribute(node) {
            node.element_index + 1
        } else {
            self.0[node.element_index].subtree_end
        };
        (begin..self.0.len())
            .map(|element_index| Node { element_index, attribute_number: 0 })
            .collect()
    }

    /// All elements that end before this one begins, the nearest first.
    pub fn preceding(&self, node: Node) -> Vec<Node> {
        let ended = (1..node.element_index)
            .rev()
            .filter(|at| self.0[*at].subtree_end <= node.element_index);
        ended.map(|element_index| Node { element_index, attribute_number: 0 }).collect()
    }

    fn descendant_range(&self, node: Node) -> (usize, usize) {
        if Self::is_attribute(node) {
            (0, 0)
        } else {
            (node.element_index + 1, self.0[node.element_index].subtree_end)
        }
    }

    /// The child positions from the root element to this element or attribute's element. `None` for the document.
    pub fn path(&self, node: Node) -> Option<Vec<usize>> {
        let mut path = Vec::new();
        let mut at = node.element_index;
        while at > 1 {
            path.push(self.0[at].sibling_index);
            at = self.0[at].parent;
        }
        path.reverse();
        (node.element_index > 0).then_some(path)
    }
}
