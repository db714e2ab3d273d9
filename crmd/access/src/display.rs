//! Finds secrets in output for people. This covers more than [`crate::redaction`], and nothing restores these values, so
//! it must not be applied to a CIB that an agent reads or a client writes back.

use std::ops::Range;

use rota_cib::secret::{REDACTED, contains_secret};

/// The end of the name of a shared secret such as `erlang_cookie`.
const COOKIE: &str = "cookie";

/// Whether a value must not be displayed, because of its name or because it embeds a secret.
pub fn is_sensitive(name: &str, value: &str) -> bool {
    contains_secret(name, value)
        || name.to_ascii_lowercase().ends_with(COOKIE)
        || value.to_ascii_lowercase().contains("cookie=")
        || url_passwords(value).next().is_some()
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

/// Redacts the passwords in URLs, and cookies, in a message such as a stored history entry.
pub fn redact_message(text: &str) -> String {
    let mut secrets: Vec<_> = url_passwords(text).chain(cookie_values(text)).collect();
    secrets.sort_by_key(|secret| secret.start);
    let (mut redacted, mut done) = (String::new(), 0);
    for secret in secrets {
        if let Some(before) = text.get(done..secret.start) {
            redacted.extend([before, REDACTED]);
        }
        done = done.max(secret.end);
    }
    redacted + &text[done..]
}

/// The positions of cookies in assignments, and in the scheduler's descriptions of changed parameters.
fn cookie_values(text: &str) -> Vec<Range<usize>> {
    let word_after = |at: usize, separator: &str| {
        let word = text[at..].strip_prefix(separator)?.split(is_delimiter).next()?;
        let start = at + separator.len();
        (!word.is_empty()).then(|| start..start + word.trim_end_matches([',', ')', '\\']).len())
    };
    let mut found = Vec::new();
    for (at, _) in text.to_ascii_lowercase().match_indices(COOKIE) {
        let end = at + COOKIE.len();
        found.extend(["=", " added, ", " removed, "].iter().find_map(|it| word_after(end, it)));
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
