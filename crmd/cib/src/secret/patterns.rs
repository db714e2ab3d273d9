//! Finds secrets by their form: in assignments, in commands, and in URLs.

use std::ops::Range;

use super::reference::SecretReference;
use super::{REDACTED, is_sensitive_name};

/// The end of the name of a shared secret such as `erlang_cookie`.
pub(super) const COOKIE: &str = "cookie";

/// The quotes around a value, in plain text, JSON and XML.
const QUOTES: [&str; 4] = ["\"", "'", "\\\"", "&quot;"];

/// Whether a value must not be displayed, because of its name or because it embeds a secret.
pub fn is_sensitive(name: &str, value: &str) -> bool {
    !names_location(value) && (is_sensitive_name(name) || embedded_secrets(value).next().is_some())
}

/// Whether a value only says where a secret is, which the administrator needs to see.
fn names_location(value: &str) -> bool {
    matches!(
        SecretReference::parse(value),
        Some(SecretReference::File(_) | SecretReference::Credential(_))
    )
}

/// Redacts the secrets that their form gives away.
pub fn redact_text(text: &str) -> String {
    redact_ranges(text, embedded_secrets(text).chain(cookies_in_released_reasons(text)))
}

/// Redacts everything after the host of each HTTP URL. The path of an alert's recipient is often its only credential.
pub fn redact_recipient(text: &str) -> String {
    redact_ranges(text, embedded_secrets(text).chain(http_paths(text).map(|(_, path)| path)))
}

pub(super) fn redact_ranges(text: &str, ranges: impl Iterator<Item = Range<usize>>) -> String {
    let mut ranges = Vec::from_iter(ranges);
    ranges.sort_by_key(|range| range.start);
    let (mut redacted, mut done) = (String::new(), 0);
    for range in ranges {
        if let Some(before) = text.get(done..range.start) {
            redacted.extend([before, REDACTED]);
        }
        done = done.max(range.end);
    }
    redacted + &text[done..]
}

/// The positions of the secrets inside a text.
pub(super) fn embedded_secrets(text: &str) -> impl Iterator<Item = Range<usize>> {
    let assigned = assignments(text).filter(|(_, value)| {
        let value = &text[value.clone()];
        !value.starts_with("${") && !names_location(value)
    });
    let webhooks = http_paths(text).filter(|(host, path)| {
        let mut segments = text[path.clone()].split('/');
        host.starts_with("hooks.") || segments.any(|it| it == "hooks" || it.starts_with("webhook"))
    });
    url_passwords(text)
        .chain(assigned.map(|(_, value)| value))
        .chain(super::command_options::passwords(text))
        .chain(webhooks.map(|(_, path)| path))
}

/// The key and the position of the value in each `key=value` with a sensitive key. Since a password may contain commas, a value extends to
/// the end of its word or of its quotes.
pub(super) fn assignments(text: &str) -> impl Iterator<Item = (&str, Range<usize>)> {
    let is_name_char = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-');
    text.match_indices('=').filter_map(move |(at, _)| {
        let key = text[..at].rsplit(|c| !is_name_char(c)).next()?;
        let value = || quoted(text, at + 1).or_else(|| word(text, at + 1));
        Some((key, is_sensitive_name(key).then(value)??))
    })
}

pub(super) fn quoted(text: &str, start: usize) -> Option<Range<usize>> {
    let quote = QUOTES.into_iter().find(|quote| text[start..].starts_with(quote))?;
    let start = start + quote.len();
    let (value, _) = text[start..].lines().next()?.split_once(quote)?;
    // After an empty value, a quote closes the enclosing string.
    let is_value = value.starts_with(|c: char| !c.is_whitespace() && !",}]".contains(c));
    is_value.then(|| start..start + value.len())
}

pub(super) fn word(text: &str, start: usize) -> Option<Range<usize>> {
    let word = text[start..].split(is_delimiter).next()?.trim_end_matches([',', ')', '\\', '\'']);
    (!word.is_empty()).then(|| start..start + word.len())
}

/// The position of the password in each `scheme://user:password@host`.
pub fn url_passwords(text: &str) -> impl Iterator<Item = Range<usize>> {
    text.match_indices("://").filter_map(|(at, separator)| {
        let start = at + separator.len();
        let url = text[start..].split(is_delimiter).next()?.split(separator).next()?;
        // Passwords often contain an unescaped `/` or `@`, which a URL parser would take for their end.
        let (user, password) = url.rsplit_once('@')?.0.split_once(':')?;
        let start = start + user.len() + 1;
        (!user.contains(['/', '[']) && !password.is_empty()).then(|| start..start + password.len())
    })
}

/// The host of each HTTP URL, and the position of what follows it.
pub(super) fn http_paths(text: &str) -> impl Iterator<Item = (&str, Range<usize>)> {
    text.match_indices("://").filter_map(|(at, separator)| {
        let is_http = ["http", "https"].iter().any(|scheme| text[..at].ends_with(scheme));
        let url = word(text, at + separator.len()).filter(|_| is_http)?;
        let (host, path) = text[url.clone()].split_once(['/', '?'])?;
        (!path.is_empty()).then(|| (host, url.end - path.len()..url.end))
    })
}

/// The positions of cookies in the descriptions of changed parameters, as the history of release 0.3.0 stores them.
fn cookies_in_released_reasons(text: &str) -> Vec<Range<usize>> {
    let word_after = |at: usize, separator: &str| {
        text[at..].starts_with(separator).then(|| word(text, at + separator.len()))?
    };
    let mut found = Vec::new();
    for (at, _) in text.to_ascii_lowercase().match_indices(COOKIE) {
        let end = at + COOKIE.len();
        found.extend([" added, ", " removed, "].iter().find_map(|it| word_after(end, it)));
        if let Some(old) = word_after(end, ", ")
            && let Some(new) = word_after(old.end, " -> ")
        {
            found.extend([old, new]);
        }
    }
    found
}

const fn is_delimiter(character: char) -> bool {
    character.is_whitespace() || character == '"'
}
