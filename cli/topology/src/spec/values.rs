//! Values that can be written in several ways, such as `"a b"` or `["a", "b"]`.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer};
use toml::{Spanned, Table, Value};

use super::SpannedString;

/// Why a value in the topology spec is invalid.
#[derive(Debug, thiserror::Error)]
pub(super) enum ValueError {
    #[error("expected a string or a number, found {0}")]
    NotScalar(&'static str),
    #[error("the value contains a line break or control character")]
    ControlCharacter,
    #[error("the list item '{text}' is empty or contains a space")]
    InvalidListItem { text: String },
    #[error(
        "invalid service in the topology spec: expected the name of a systemd unit, or false to omit the \
         service"
    )]
    InvalidUnitName,
    #[error("{name:?} is not a valid option name")]
    InvalidOptionName { name: String },
}

/// A duration, written as `300`, `"300s"`, `"5min"` or `"1h"`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(try_from = "Value")]
pub struct Seconds(pub u32);

/// The longest accepted duration: 24 days, just below HAProxy's limit of 31 bits of milliseconds.
const SECONDS_MAX: u32 = 24 * 86_400;

impl TryFrom<Value> for Seconds {
    type Error = String;

    fn try_from(value: Value) -> Result<Self, String> {
        let text = Scalar::try_from(value).map_err(|error| error.to_string())?.0;
        let (digits, unit) = text.split_at(text.bytes().take_while(u8::is_ascii_digit).count());
        let factor = match unit.trim() {
            "" | "s" => Some(1),
            "m" | "min" => Some(60),
            "h" => Some(3600),
            _ => None,
        };
        let seconds = factor.and_then(|factor| digits.parse::<u32>().ok()?.checked_mul(factor));
        seconds.filter(|seconds| *seconds <= SECONDS_MAX).map(Self).ok_or_else(|| {
            format!("'{text}' is not a duration of up to 24 days, such as 300, \"5min\" or \"1h\"")
        })
    }
}

/// One line of text, a number or a boolean.
#[derive(Deserialize)]
#[serde(try_from = "Value")]
pub(super) struct Scalar(pub String);

impl TryFrom<Value> for Scalar {
    type Error = ValueError;

    fn try_from(value: Value) -> Result<Self, ValueError> {
        match value {
            Value::String(text) => SingleLine::try_from(text).map(|line| Self(line.0)),
            Value::Integer(number) => Ok(Self(number.to_string())),
            Value::Float(number) => Ok(Self(number.to_string())),
            Value::Boolean(flag) => Ok(Self(flag.to_string())),
            other => Err(ValueError::NotScalar(other.type_str())),
        }
    }
}

/// A string without control characters. Numbers are refused, because `0x10` would become `16`.
#[derive(Deserialize)]
#[serde(try_from = "String")]
struct SingleLine(String);

impl TryFrom<String> for SingleLine {
    type Error = ValueError;

    fn try_from(text: String) -> Result<Self, ValueError> {
        match text.contains(char::is_control) {
            true => Err(ValueError::ControlCharacter),
            false => Ok(Self(text)),
        }
    }
}

/// Items separated by white space, from a string, a number or an array.
#[derive(Deserialize)]
#[serde(try_from = "Value")]
struct List(String);

impl TryFrom<Value> for List {
    type Error = ValueError;

    fn try_from(value: Value) -> Result<Self, ValueError> {
        let items = match value {
            Value::String(text) => return Ok(Self(text)),
            Value::Array(items) => items,
            item => vec![item],
        };
        let word = |item| match Scalar::try_from(item)?.0 {
            text if text.split_whitespace().count() == 1 => Ok(text),
            text => Err(ValueError::InvalidListItem { text }),
        };
        let words: Result<Vec<String>, ValueError> = items.into_iter().map(word).collect();
        Ok(Self(words?.join(" ")))
    }
}

/// A systemd unit name; empty if the spec says `false` to omit the service.
#[derive(Deserialize)]
#[serde(try_from = "Value")]
struct UnitName(String);

impl TryFrom<Value> for UnitName {
    type Error = ValueError;

    fn try_from(value: Value) -> Result<Self, ValueError> {
        match value {
            Value::String(name) => Ok(Self(name)),
            Value::Boolean(false) => Ok(Self(String::new())),
            _ => Err(ValueError::InvalidUnitName),
        }
    }
}

/// Names and values. Unquoted names may contain dots, as in `gcache.size = "1G"`.
#[derive(Deserialize)]
#[serde(try_from = "Table")]
struct Options(BTreeMap<String, String>);

impl TryFrom<Table> for Options {
    type Error = ValueError;

    fn try_from(table: Table) -> Result<Self, ValueError> {
        let mut options = BTreeMap::new();
        for (name, value) in table {
            let is_name = name.starts_with(|c: char| c.is_ascii_alphabetic())
                && name.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c));
            if !is_name {
                return Err(ValueError::InvalidOptionName { name });
            }
            if let Value::Table(table) = value {
                let nested = Self::try_from(table)?.0.into_iter();
                options.extend(nested.map(|(rest, value)| (format!("{name}.{rest}"), value)));
            } else {
                options.insert(name, Scalar::try_from(value)?.0);
            }
        }
        Ok(Self(options))
    }
}

fn to_spanned_string<T>(value: Spanned<T>, text: impl FnOnce(T) -> String) -> SpannedString {
    Spanned::new(value.span(), text(value.into_inner()))
}

pub(super) fn line<'de, D: Deserializer<'de>>(input: D) -> Result<String, D::Error> {
    Ok(SingleLine::deserialize(input)?.0)
}

pub(super) fn optional_line<'de, D: Deserializer<'de>>(
    input: D,
) -> Result<Option<SpannedString>, D::Error> {
    Ok(Some(to_spanned_string(Spanned::<SingleLine>::deserialize(input)?, |line| line.0)))
}

pub(super) fn list<'de, D: Deserializer<'de>>(input: D) -> Result<SpannedString, D::Error> {
    Ok(to_spanned_string(Spanned::<List>::deserialize(input)?, |list| list.0))
}

pub(super) fn optional_list<'de, D: Deserializer<'de>>(
    input: D,
) -> Result<Option<SpannedString>, D::Error> {
    list(input).map(Some)
}

pub(super) fn table_of_lists<'de, D: Deserializer<'de>>(
    input: D,
) -> Result<BTreeMap<String, SpannedString>, D::Error> {
    let table = BTreeMap::<String, Spanned<List>>::deserialize(input)?;
    Ok(table
        .into_iter()
        .map(|(key, value)| (key, to_spanned_string(value, |list| list.0)))
        .collect())
}

pub(super) fn unit_names<'de, D: Deserializer<'de>>(
    input: D,
) -> Result<BTreeMap<String, SpannedString>, D::Error> {
    let table = BTreeMap::<String, Spanned<UnitName>>::deserialize(input)?;
    Ok(table
        .into_iter()
        .map(|(key, value)| (key, to_spanned_string(value, |name| name.0)))
        .collect())
}

pub(super) fn options<'de, D: Deserializer<'de>>(
    input: D,
) -> Result<BTreeMap<String, String>, D::Error> {
    Ok(Options::deserialize(input)?.0)
}

pub(super) fn placed_options<'de, D: Deserializer<'de>>(
    input: D,
) -> Result<Option<Spanned<BTreeMap<String, String>>>, D::Error> {
    let options = Spanned::<Options>::deserialize(input)?;
    Ok(Some(Spanned::new(options.span(), options.into_inner().0)))
}
