//! Finds the passwords in the commands that agents take as parameters, such as health checks.

use std::ops::Range;

use super::patterns::{quoted, word};

/// A part of a program's name, and what precedes the password among its arguments. `-p` alone usually means a port.
const PASSWORD_OPTIONS: [(&str, &str); 8] = [
    ("mysql", " -p"),
    ("mariadb", " -p"),
    ("sshpass", " -p "),
    ("ipmitool", " -P "),
    ("redis-cli", " -a "),
    ("valkey-cli", " -a "),
    ("curl", " -u "),
    ("", " --password "),
];

/// The positions of the passwords that a text passes as options.
pub(super) fn passwords(text: &str) -> impl Iterator<Item = Range<usize>> {
    PASSWORD_OPTIONS.into_iter().flat_map(move |(program, option)| {
        text.match_indices(option).filter_map(move |(at, _)| {
            let start = at + option.len();
            let value = quoted(text, start).or_else(|| word(text, start))?;
            let command = text[..at].rsplit(['\n', ';', '|', '"']).next()?;
            // Neither a variable nor the next option is a secret.
            let is_literal = !text[value.clone()].starts_with(['$', '-']);
            (is_literal && command.contains(program)).then_some(value)
        })
    })
}
