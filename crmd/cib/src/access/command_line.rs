//! Removes the secrets from a command line, so that the history can record it.

use crate::secret::{REDACTED, Secrets, is_sensitive, redact_recipient};

/// Longer arguments are documents or join tokens, which may hold secrets in any form.
const ARGUMENT_BYTES_MAX: usize = 200;

/// The length at which a command line or its error is cut off.
const TEXT_CHARS_MAX: usize = 500;

/// A command line without its secrets.
#[derive(Debug)]
pub struct RedactedCommand {
    words: Vec<String>,
    secrets: Secrets,
}

impl RedactedCommand {
    /// Redacts a program's name and its arguments.
    pub fn new(arguments: &[String]) -> Self {
        // Pacemaker's tools take a name and its value in separate options, in either order.
        let is_tool = !matches!(arguments.first().map(String::as_str), Some("rota" | "pcs"));
        let hides_values = is_tool && arguments.iter().any(|it| names_secret(it));
        let mut secrets = Secrets::default();
        let mut redact = |(index, argument): (usize, &String)| {
            let (name, value) = split_value(argument);
            secrets.add_recipient(argument);
            secrets.add_parameter(name.trim_end_matches('='), value);
            let is_hidden = value.len() > ARGUMENT_BYTES_MAX
                || value.contains('<')
                || (hides_values && index > 0)
                || (name.ends_with('=') && is_sensitive(name.trim_end_matches('='), value));
            match is_hidden && !value.is_empty() {
                true => format!("{name}{REDACTED}"),
                false => redact_recipient(argument),
            }
        };
        Self { words: arguments.iter().enumerate().map(&mut redact).collect(), secrets }
    }

    /// The command as one line.
    pub fn line(&self) -> String {
        let quote = |word: &String| match word.is_empty() || word.contains(char::is_whitespace) {
            true => format!("\"{word}\""),
            false => word.clone(),
        };
        one_line(&Vec::from_iter(self.words.iter().map(quote)).join(" "))
    }

    /// The first line of the command's error, which may quote its arguments.
    pub fn redact_error(&self, error: &str) -> String {
        one_line(self.secrets.redact(error).lines().next().unwrap_or_default())
    }
}

/// Splits `name=value`, `--option=value` and `-ovalue` before the value. A long option alone has no value.
fn split_value(argument: &str) -> (&str, &str) {
    let name_end = argument.find(|c: char| !c.is_alphanumeric() && !"-_.".contains(c));
    let at = match name_end {
        _ if argument.starts_with('-') && !argument.starts_with("--") => 2,
        Some(end) if argument[end..].starts_with('=') => end + 1,
        None if argument.starts_with("--") => argument.len(),
        _ => 0,
    };
    argument.split_at_checked(at).unwrap_or(("", argument))
}

fn names_secret(argument: &str) -> bool {
    is_sensitive(split_value(argument).1, "")
}

/// Replaces control characters, with which a user could forge further lines of the history.
fn one_line(text: &str) -> String {
    let mut characters = text.chars().map(|c| if c.is_control() { ' ' } else { c });
    let line: String = characters.by_ref().take(TEXT_CHARS_MAX).collect();
    if characters.next().is_some() { line + "…" } else { line }
}
