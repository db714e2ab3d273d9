//! Untyped XML trees and XPath (pure).
//!
//! Used where the document structure matters: the XML-based tools and ACLs.

mod tree;
mod xpath;

pub use tree::{Element, XmlError, element};
pub use xpath::{XPath, XPathError};
