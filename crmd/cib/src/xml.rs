//! Reads and writes the CIB as XML. XML elements and attributes are not exposed outside this module.

mod attribute_names;
mod error;
pub mod limits;
mod read;
mod upgrade;
mod write;

pub use error::{Error, Problem};
pub use read::{read, read_allowing_duplicate_ids};
pub use write::{
    UnwritableText, find_unwritable, find_unwritable_in_config, write, write_config,
    write_constraint, write_resource,
};

/// Whether XML 1.0 §2.2 forbids a character.
fn is_forbidden(c: char) -> bool {
    matches!(c, '\0'..='\u{8}' | '\u{b}' | '\u{c}' | '\u{e}'..='\u{1f}' | '\u{fffe}' | '\u{ffff}')
}
