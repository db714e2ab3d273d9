//! The documents that the daemon serves. They are not public API, and change between releases.

pub use crate::metrics::document::metrics_document;
pub use crate::web::status::status_document;
