//! Finds the passwords that a spec has kept from its example.

use toml::{Table, Value};

/// The password in the example specs.
pub const EXAMPLE_PASSWORD: &str = "CHANGE-ME";

/// The keys that still have the example's password, such as `bmc.password`.
pub fn keys_with_example_password(spec: &str) -> Vec<String> {
    // Parsing the spec reports its syntax errors.
    spec.parse().map(|table| keys_in(&table)).unwrap_or_default()
}

fn keys_in(table: &Table) -> Vec<String> {
    let keys = table.iter().flat_map(|(key, value)| match value {
        Value::String(text) if text.contains(EXAMPLE_PASSWORD) => vec![key.clone()],
        Value::Table(inner) => keys_in(inner).iter().map(|rest| format!("{key}.{rest}")).collect(),
        _ => Vec::new(),
    });
    keys.collect()
}
