//! Items that only earlier releases used. New code must not use them.

use rota_ids::xml::Escaping;

use crate::Element;

impl Element {
    /// [`Self::from_xml`], with the error as text.
    pub fn parse(text: &str) -> Result<Self, String> {
        Self::from_xml(text).map_err(|error| error.to_string())
    }
}

/// Appends a value, escaped for use in an attribute.
pub fn escape(out: &mut String, value: &str) {
    Escaping::Full.escape_into(out, value);
}
