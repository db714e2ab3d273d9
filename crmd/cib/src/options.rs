//! The known options of the cluster, resources, operations and fence devices.
//!
//! Each category has one option table, used for defaults, validation, help and spelling suggestions. Old and new option
//! names are both accepted, and the CIB keeps the name as written.

mod cluster;
mod fence;
mod on_fail;
mod resource;

pub use crate::typed_options::*;
pub use crate::value::{parse_bool, parse_duration, parse_score};
pub use cluster::CLUSTER;
pub use fence::FENCE_DEVICE;
pub use on_fail::FailurePolicy;
pub use resource::{META, OPERATION};

use crate::Text;
use crate::evaluate::ResolvedValues;
use crate::suggest::closest_match;

/// One known option.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OptionSpec {
    /// The name that most documents use.
    pub name: &'static str,
    /// Other names of the same option.
    pub aliases: &'static [&'static str],
    /// The value type.
    pub kind: OptionType,
    /// The default value; empty if there is none.
    pub default: &'static str,
    /// A one-sentence description of the option.
    pub meaning: &'static str,
}

/// The value type of an option.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OptionType {
    /// A boolean value.
    Truth,
    /// A whole number.
    Integer,
    /// A whole number or an infinity.
    Score,
    /// A length of time.
    Duration,
    /// A number with an optional percent sign.
    Percentage,
    /// One of the listed keywords.
    Choice(&'static [&'static str]),
    /// Free-form text.
    Text,
}

impl OptionType {
    /// Whether `value` is valid for this option type.
    pub fn accepts(self, value: &str) -> bool {
        match self {
            Self::Truth => parse_bool(value).is_some(),
            Self::Integer => value.trim().parse::<i64>().is_ok(),
            Self::Score => parse_score(value).is_some(),
            // Some durations use -1 for "automatic" or "never".
            Self::Duration => rota_types::duration::parses_exactly(value) || value.trim() == "-1",
            Self::Percentage => {
                value.trim().strip_suffix('%').unwrap_or(value).parse::<f64>().is_ok()
            }
            Self::Choice(choices) => {
                choices.iter().any(|choice| choice.eq_ignore_ascii_case(value))
            }
            Self::Text => true,
        }
    }

    /// Describes the valid values, for error messages.
    pub fn expected(self) -> String {
        match self {
            Self::Truth => "'true' or 'false'".to_owned(),
            Self::Integer => "a whole number".to_owned(),
            Self::Score => "a whole number, INFINITY or -INFINITY".to_owned(),
            Self::Duration => "a duration such as 30s, 5min or PT1H".to_owned(),
            Self::Percentage => "a percentage such as 80%".to_owned(),
            Self::Choice(choices) => format!("one of {}", choices.join(", ")),
            Self::Text => "any text".to_owned(),
        }
    }
}

impl OptionSpec {
    const fn new(
        name: &'static str,
        kind: OptionType,
        default: &'static str,
        description: &'static str,
    ) -> Self {
        Self { name, aliases: &[], kind, default, meaning: description }
    }

    const fn with_aliases(self, aliases: &'static [&'static str]) -> Self {
        Self { aliases, ..self }
    }

    /// All names of the option, the usual one first.
    pub fn names(&self) -> impl Iterator<Item = &'static str> {
        std::iter::once(self.name).chain(self.aliases.iter().copied())
    }

    /// Whether one of its names is an underscore spelling, which has no effect since schema 3.0.
    pub fn is_obsolete_spelling(&self, name: &str) -> bool {
        name != self.name && name.contains('_')
    }

    /// The option's value in resolved sets, under its name or any alias that has an effect.
    pub fn value_in<'a>(&self, resolved: &ResolvedValues<'a>) -> Option<&'a Text> {
        self.names()
            .filter(|name| !self.is_obsolete_spelling(name))
            .find_map(|name| resolved.get(name))
    }
}

/// The option of this name or alias.
pub fn find(table: &'static [OptionSpec], name: &str) -> Option<&'static OptionSpec> {
    table.iter().find(|spec| spec.names().any(|spec| spec == name))
}

/// The option name that was probably meant.
pub fn suggest(table: &'static [OptionSpec], name: &str) -> Option<&'static str> {
    closest_match(name, table.iter().flat_map(OptionSpec::names))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn option_names_are_unique_and_defaults_are_valid() {
        for table in [CLUSTER, META, OPERATION, FENCE_DEVICE] {
            let mut names: Vec<&str> = table.iter().flat_map(OptionSpec::names).collect();
            let count = names.len();
            names.sort_unstable();
            names.dedup();
            assert_eq!(names.len(), count);
            for spec in table {
                let is_valid = spec.default.is_empty() || spec.kind.accepts(spec.default);
                assert!(is_valid, "{} = {}", spec.name, spec.default);
            }
        }
    }

    #[test]
    fn old_and_new_names_are_the_same_option() {
        let spec = find(CLUSTER, "fencing-enabled").unwrap();
        assert_eq!(spec.name, "stonith-enabled");
        assert_eq!(find(META, "master-max").unwrap().name, "promoted-max");
        assert_eq!(suggest(CLUSTER, "stonith-enable"), Some("stonith-enabled"));
    }
}
