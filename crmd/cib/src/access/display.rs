//! Finds secrets in output for people. This covers more than [`crate::access::redaction`], and nothing restores these values, so
//! it must not be applied to a CIB that an agent reads or a client writes back.

pub use crate::secret::{is_sensitive, redact_text as redact_message, url_passwords};
