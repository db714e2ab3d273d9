//! Decides what is a secret. All redaction derives from this module.

mod command_options;
pub(crate) mod known;
pub(crate) mod patterns;
pub(crate) mod reference;

pub use known::Secrets;
pub use patterns::{is_sensitive, redact_recipient, redact_text, url_passwords};
pub use reference::SecretReference;

/// Substrings of secret parameter names, as in `secret_key` or SNMP's `community`.
const SECRET_NAME_PARTS: [&str; 9] = [
    "passphrase",
    "secret",
    "token",
    "community",
    "apikey",
    "api_key",
    "access_key",
    "private_key",
    "hexadecimal_kg",
];

/// Abbreviations that count only at the end of a name, as in `test_pass`, `dbpass` or `MYSQL_PWD`.
const PASSWORD_SUFFIXES: [&str; 3] = ["pass", "pwd", "_pw"];

/// Suffixes of parameters that hold only the location of a secret.
const SECRET_LOCATION_SUFFIXES: [&str; 3] = ["_script", "_file", "_path"];

/// The placeholder for a redacted secret.
pub const REDACTED: &str = "********";

/// Whether a parameter's name marks it as a secret.
pub fn is_secret(name: &str) -> bool {
    let name = name.to_ascii_lowercase().replace('-', "_");
    (is_password(&name) || SECRET_NAME_PARTS.iter().any(|part| name.contains(part)))
        && !SECRET_LOCATION_SUFFIXES.iter().any(|end| name.ends_with(end))
}

/// Whether a name in lower case has the word "password", or an abbreviation of it.
fn is_password(name: &str) -> bool {
    name.contains("passw")
        || PASSWORD_SUFFIXES.iter().any(|end| name.ends_with(end)) && !name.ends_with("bypass")
}

/// Whether a parameter is secret by name or its value assigns a secret, as container options (`-e DB_PASSWORD=x`) and
/// mount options (`username=u,password=x`) can.
pub fn contains_secret(name: &str, value: &str) -> bool {
    is_secret(name)
        || patterns::assignments(value).any(|(key, _)| is_secret(key))
        || command_options::passwords(value).next().is_some()
}

/// Whether the values of this name must not be displayed. This adds shared secrets such as `erlang_cookie`, which agents
/// read from the CIB, to [`is_secret`].
fn is_sensitive_name(name: &str) -> bool {
    is_secret(name) || name.to_ascii_lowercase().ends_with(patterns::COOKIE)
}
