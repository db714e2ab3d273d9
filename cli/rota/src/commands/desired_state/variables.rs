//! Resolves the variables of a desired-state file, and keeps the secret ones out of the output.

use std::cell::RefCell;
use std::cmp::Reverse;
use std::path::Path;

use rota_cib::access::display::{is_sensitive, redact_message};
use rota_client::host::secrets::Secret;
use rota_edit::REDACTED;
use rota_edit::error::Error;
use rota_types::shell::quote;
use rota_types::xml::Escaping;

/// A shorter secret is redacted only in quotes or as a whole value, because it would match by chance.
const SECRET_BYTES_MIN: usize = 4;

/// The source of variables.
pub(super) struct Variables<'a> {
    /// Has one file for each variable.
    directory: Option<&'a str>,
    /// The secrets resolved so far, in plain and escaped forms, longest first.
    secrets: RefCell<Vec<String>>,
}

impl<'a> Variables<'a> {
    pub(super) fn new(directory: Option<&'a str>) -> Result<Self, Error> {
        if let Some(directory) = directory {
            std::fs::read_dir(directory)
                .map_err(|error| Error::File(format!("--secrets {directory}: {error}")))?;
        }
        Ok(Self { directory, secrets: RefCell::default() })
    }

    /// A variable's value from the directory, or else from the environment, or else, if it `may_be_stored`,
    /// [`REDACTED`], which stands for the stored value.
    pub(super) fn value(&self, name: &str, may_be_stored: bool) -> Result<String, String> {
        let file = self.directory.map(|directory| format!("{directory}/{name}"));
        let file = file.filter(|file| Path::new(file).symlink_metadata().is_ok());
        let value = match &file {
            Some(file) => Some(Secret::from_file(file).map_err(|error| error.to_string())?.text),
            None => std::env::var(name).ok(),
        };
        match value {
            Some(value) if value.is_empty() => Err(format!("the variable {name} is empty")),
            Some(value) => {
                if file.is_some() || is_sensitive(name, &value) {
                    let mut secrets = self.secrets.borrow_mut();
                    secrets.extend([Escaping::DoubleQuoted.escape(&value), value.clone()]);
                    // The difference quotes values for a shell.
                    secrets.push(quote(&value).trim_matches('\'').to_owned());
                    secrets.sort_by_key(|secret| Reverse(secret.len()));
                }
                Ok(value)
            }
            None if may_be_stored => {
                eprintln!(
                    "warning: the secret {name} is not provided, so its stored value is not compared"
                );
                Ok(REDACTED.to_owned())
            }
            None => Err(format!("the variable {name} is not set")),
        }
    }

    /// Redacts the resolved secrets, wherever the file has used them.
    pub(super) fn redact(&self, text: &str) -> String {
        let mut text = text.to_owned();
        for secret in self.secrets.borrow().iter() {
            let delimiters: &[(&str, &str)] = match secret.len() < SECRET_BYTES_MIN {
                true => &[("\"", "\""), ("'", "'"), ("=", "'"), ("=", " "), ("=", "\n")],
                false => &[("", "")],
            };
            for (open, close) in delimiters {
                text = text.replace(
                    &format!("{open}{secret}{close}"),
                    &format!("{open}{REDACTED}{close}"),
                );
            }
            if let Some(start) = text.strip_suffix(secret.as_str()).filter(|it| it.ends_with('=')) {
                text = format!("{start}{REDACTED}");
            }
        }
        redact_message(&text)
    }

    /// Replaces an error that quotes a secret.
    pub(super) fn redact_error(&self, error: Error) -> Error {
        let message = error.to_string();
        let redacted = self.redact(&message);
        if redacted == message { error } else { Error::Document(redacted) }
    }
}
