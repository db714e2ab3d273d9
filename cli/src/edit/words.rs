//! Parsers for the `NAME=VALUE` lists in positional arguments.

use rota_cib::near::nearest;

use crate::error::UserError;

/// Strips a `%` or `KIND%` prefix, which marks a name where a pattern is also allowed.
pub(super) fn plain_name<'a>(word: &'a str, kind: &str) -> &'a str {
    match word.split_once('%') {
        Some((before, name)) if before.is_empty() || before == kind => name,
        _ => word,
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
pub(super) fn pattern(word: &str) -> Result<Option<&str>, UserError> {
    let Some(pattern) = word.strip_prefix("regexp%") else { return Ok(None) };
    require_values("regexp%", &[pattern])?;
    Ok(Some(pattern))
}

/// Options as names and values.
pub(super) type Pairs<'a> = Vec<(&'a str, &'a str)>;

/// `name=value`; an empty value means "none".
pub(super) fn pair(word: &str) -> Result<(&str, &str), UserError> {
    match word.split_once('=') {
        Some(("", _)) | None => Err(UserError::refused(
            format!("'{word}' is not a valid option"),
            "write options as name=value, without blanks around '='",
        )),
        Some(pair) => Ok(pair),
    }
}

/// Whether any argument is a `name=value` pair.
pub(super) fn has_value(words: &[&str]) -> bool {
    words.iter().any(|word| word.contains('='))
}

/// All words as `name=value`.
pub(super) fn pairs<'a>(words: &[&'a str]) -> Result<Pairs<'a>, UserError> {
    each_once(words.iter().map(|word| pair(word)).collect::<Result<_, _>>()?)
}

/// Removes duplicate options.
///
/// # Errors
/// When an option is given twice with different values.
pub(super) fn each_once(pairs: Pairs<'_>) -> Result<Pairs<'_>, UserError> {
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
pub(super) fn take<'a>(pairs: &mut Pairs<'a>, name: &str) -> Option<&'a str> {
    let at = pairs.iter().position(|(known, _)| *known == name)?;
    Some(pairs.remove(at).1)
}

/// Refuses options that are left over.
pub(super) fn nothing_left(pairs: &[(&str, &str)], known: &[&str]) -> Result<(), UserError> {
    match pairs.first() {
        None => Ok(()),
        Some((name, _)) => Err(UserError::refused(
            format!("unknown option '{name}'"),
            match nearest(name, known.iter().copied()) {
                Some(near) => format!("did you mean '{near}'?"),
                None => format!("valid options are {}", known.join(", ")),
            },
        )),
    }
}
