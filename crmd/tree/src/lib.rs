//! Documents as they stand: elements, attributes, and XPath to find them (pure).
//!
//! For what is about the document itself: the tools whose job is XML, and access rules.

mod tree;
mod xpath;

pub use tree::{Element, element, escape};
pub use xpath::{XPath, XPathError};
