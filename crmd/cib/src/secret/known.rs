//! Redacts secrets whose values are known, wherever a text quotes them.

use std::collections::BTreeSet;
use std::fmt;

use rota_types::xml::Escaping;

use super::patterns::{embedded_secrets, http_paths, redact_ranges, redact_text};
use super::reference::SecretReference;
use super::{REDACTED, is_sensitive_name};

/// Shorter values, as in `use_token=yes`, occur in ordinary text.
const SECRET_BYTES_MIN: usize = 4;

/// The secrets that a program was given, and may therefore print.
#[derive(Clone, Default)]
pub struct Secrets(BTreeSet<String>);

impl fmt::Debug for Secrets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(REDACTED)
    }
}

impl Secrets {
    /// Adds a parameter if it is secret, and the secrets inside its value, as in `user=u,password=p`.
    pub fn add_parameter(&mut self, name: &str, value: &str) {
        if SecretReference::parse(value).is_some() {
            return;
        }
        // A short password is still a password, whereas a short token is a switch.
        let is_password = super::is_password(name) && value.parse::<u8>().is_err();
        if is_sensitive_name(name) && (is_password || value.len() >= SECRET_BYTES_MIN) {
            self.add(value);
        }
        for secret in embedded_secrets(value).map(|range| &value[range]) {
            let first_item = secret.split([',', ';', '&']).next().unwrap_or_default();
            for secret in [secret, first_item].into_iter().filter(|it| it.len() >= SECRET_BYTES_MIN)
            {
                self.add(secret);
            }
        }
    }

    /// Adds the secrets in the recipient of an alert.
    pub fn add_recipient(&mut self, value: &str) {
        self.add_parameter("", value);
        for path in http_paths(value).map(|(_, path)| &value[path]) {
            // A short path, such as `api`, names a service and grants nothing.
            if path.len() >= 2 * SECRET_BYTES_MIN {
                self.add(path);
            }
        }
    }

    /// Adds a value that is secret whatever its name, with the forms that it has in JSON and XML.
    pub fn add(&mut self, value: &str) {
        let is_only_line = !value.trim().contains('\n');
        for line in value.lines().map(str::trim) {
            if line.len() >= SECRET_BYTES_MIN || (is_only_line && !line.is_empty()) {
                let in_json = line.replace('\\', "\\\\").replace('"', "\\\"");
                self.0.extend([line.to_owned(), in_json, Escaping::DoubleQuoted.escape(line)]);
            }
        }
    }

    /// Redacts these secrets, and those that their form gives away. A short secret is redacted only as a whole word.
    pub fn redact(&self, text: &str) -> String {
        let found = self.0.iter().flat_map(|secret| text.match_indices(secret.as_str()));
        let found = found.map(|(at, secret)| at..at + secret.len()).filter(|range| {
            let is_in_word = text[..range.start].ends_with(char::is_alphanumeric)
                || text[range.end..].starts_with(char::is_alphanumeric);
            range.len() >= SECRET_BYTES_MIN || !is_in_word
        });
        redact_text(&redact_ranges(text, found))
    }
}

impl<N: AsRef<str>, V: AsRef<str>> FromIterator<(N, V)> for Secrets {
    fn from_iter<T: IntoIterator<Item = (N, V)>>(parameters: T) -> Self {
        let mut secrets = Self::default();
        for (name, value) in parameters {
            secrets.add_parameter(name.as_ref(), value.as_ref());
        }
        secrets
    }
}
