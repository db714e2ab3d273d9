//! Untyped XML trees and XPath (pure).
//!
//! Used where the document structure matters: the XML-based tools and ACLs.

mod compat;
mod tree;
mod xpath;

pub use compat::escape;
pub use tree::{Element, XmlError, element};
pub use xpath::{XPath, XPathError};
