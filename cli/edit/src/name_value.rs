//! Parsers for the `NAME=VALUE` lists in positional arguments.

use rota_cib::suggest::closest_match;

use crate::error::UserError;

/// Strips a `%` or `KIND%` prefix, which marks a name where a pattern is also allowed.
pub(super) fn strip_kind_prefix<'a>(arg: &'a str, kind: &str) -> &'a str {
    match arg.split_once('%') {
        Some((before, name)) if before.is_empty() || before == kind => name,
        _ => arg,
    }
}

/// Refuses a keyword without a value, or with an empty one. An unset shell variable must not select everything.
pub(super) fn require_values(keyword: &str, values: &[&str]) -> Result<(), UserError> {
    if values.is_empty() || values.contains(&"") {
        return Err(UserError::refused(
            format!("'{keyword}' has a missing or empty value"),
            "give a value; in a script, check for an unset variable",
        ));
    }
    Ok(())
}

/// The expression of `regexp%EXPRESSION`, if the word has that form.
pub(super) fn parse_regexp(arg: &str) -> Result<Option<&str>, UserError> {
    let Some(pattern) = arg.strip_prefix("regexp%") else { return Ok(None) };
    require_values("regexp%", &[pattern])?;
    Ok(Some(pattern))
}

/// Options as names and values.
pub(super) type NameValuePairs<'a> = Vec<(&'a str, &'a str)>;

/// Parses `name=value`. An empty value is allowed, and means that the option is unset.
pub(super) fn parse_pair(arg: &str) -> Result<(&str, &str), UserError> {
    match arg.split_once('=') {
        Some(("", _)) | None => Err(UserError::refused(
            format!("'{arg}' is not a valid option"),
            "write options as name=value, without blanks around '='",
        )),
        Some(pair) => Ok(pair),
    }
}

/// Whether any argument is a `name=value` pair.
pub(super) fn has_pair(args: &[&str]) -> bool {
    args.iter().any(|word| word.contains('='))
}

/// Parses every argument as `name=value`, and removes duplicates.
pub(super) fn parse_pairs<'a>(args: &[&'a str]) -> Result<NameValuePairs<'a>, UserError> {
    dedup_pairs(args.iter().map(|word| parse_pair(word)).collect::<Result<_, _>>()?)
}

/// Removes duplicate options.
///
/// # Errors
/// When an option is given twice with different values.
pub(super) fn dedup_pairs(pairs: NameValuePairs<'_>) -> Result<NameValuePairs<'_>, UserError> {
    for (at, (name, value)) in pairs.iter().enumerate() {
        if pairs[..at].iter().any(|(other, earlier)| other == name && earlier != value) {
            return Err(UserError::refused(
                format!("option '{name}' is given twice with different values"),
                "give it once",
            ));
        }
    }
    let mut unique = pairs;
    let mut seen = Vec::new();
    unique.retain(|(name, _)| {
        let is_new = !seen.contains(name);
        seen.push(*name);
        is_new
    });
    Ok(unique)
}

/// Takes the option `name=value` out of `pairs`.
pub(super) fn take_option<'a>(pairs: &mut NameValuePairs<'a>, name: &str) -> Option<&'a str> {
    let at = pairs.iter().position(|(known, _)| *known == name)?;
    Some(pairs.remove(at).1)
}

/// Fails if `pairs` still holds an option that the caller did not consume. The error suggests names from `known`.
pub(super) fn reject_unknown_options(
    pairs: &[(&str, &str)],
    known: &[&str],
) -> Result<(), UserError> {
    match pairs.first() {
        None => Ok(()),
        Some((name, _)) => Err(UserError::refused(
            format!("unknown option '{name}'"),
            match closest_match(name, known.iter().copied()) {
                Some(suggestion) => format!("did you mean '{suggestion}'?"),
                None => format!("valid options are {}", known.join(", ")),
            },
        )),
    }
}
