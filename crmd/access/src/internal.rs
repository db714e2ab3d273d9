//! Items that only the workspace needs. They are not public API, and change between releases.

pub use crate::command_line::RedactedCommand;
pub use crate::documents::{redact_element, redact_json};
pub use crate::references::new_secret_reference;
