//! Redacts every secret in a document. Unlike in [`crate::access::redaction`], nothing restores these values.

use crate::dom::Element;
use crate::secret::{REDACTED, is_sensitive, redact_recipient, redact_text};
use serde_json::Value;

/// Redacts an element of a CIB, and its descendants.
pub fn redact_element(element: &mut Element) {
    let own_name = element.get("name").unwrap_or_default().to_owned();
    for (name, value) in &mut element.attributes {
        // Other attributes can hold a secret too, such as the container options of a bundle.
        if is_sensitive(if name == "value" { &own_name } else { name }, value) {
            REDACTED.clone_into(value);
        } else if element.name == "recipient" && name == "value" {
            *value = redact_recipient(value);
        }
    }
    element.children.iter_mut().for_each(redact_element);
}

/// Redacts a configuration or a history record in JSON, where a parameter is a name/value object, a pair or a field.
pub fn redact_json(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            let own_name =
                fields.get("name").and_then(Value::as_str).unwrap_or_default().to_owned();
            for (name, field) in fields {
                match (name.as_str(), &mut *field) {
                    ("value", Value::String(text)) if is_sensitive(&own_name, text) => {
                        REDACTED.clone_into(text)
                    }
                    (name, Value::String(text))
                        if is_sensitive(name, "") && is_sensitive(name, text) =>
                    {
                        REDACTED.clone_into(text);
                    }
                    ("recipients", Value::Array(all)) => {
                        for text in all.iter_mut().filter_map(|it| it.get_mut("value")) {
                            *text = text.as_str().map(redact_recipient).into();
                        }
                    }
                    _ => {}
                }
                redact_json(field);
            }
        }
        Value::Array(all) => match all.as_mut_slice() {
            [Value::String(name), Value::String(value)] if is_sensitive(name, value) => {
                REDACTED.clone_into(value);
            }
            all => all.iter_mut().for_each(redact_json),
        },
        Value::String(text) => *text = redact_text(text),
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}
