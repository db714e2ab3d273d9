//! Option parsing as in Pacemaker's tools: bundled letters, `--name=value`, values that begin with a dash, and optional
//! values.

use std::time::Duration;

use super::failure::{EXIT_USAGE, Failure};
use super::ineffective_options;

/// Whether a command-line option takes a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OptionValue {
    /// The option takes no value.
    Flag,
    /// The option requires a value, which may begin with a dash.
    Value,
    /// The option takes the next argument as its value, unless that argument is an option.
    OptionalValue,
    /// Pacemaker's tool has this option, but Rota refuses it for the given reason.
    Unsupported(&'static str),
}

/// An option: its key, short names, long names and argument.
pub type FlagSpec = (&'static str, &'static str, &'static [&'static str], OptionValue);

/// Options that every tool accepts. A tool's own short options take precedence, since some redefine `-h`.
const COMMON_OPTIONS: &[FlagSpec] = &[
    ("version", "$", &["version"], OptionValue::Flag),
    ("verbose", "V", &["verbose"], OptionValue::Flag),
    ("help", "?h", &["help", "help-all"], OptionValue::Flag),
];

/// A parsed command line.
#[derive(Clone, Debug, Default)]
pub struct Args {
    options: Vec<(&'static str, Option<String>)>,
    specs: &'static [FlagSpec],
    /// The positional arguments.
    pub positionals: Vec<String>,
}

impl Args {
    /// Parses the arguments after a tool's name.
    ///
    /// # Errors
    /// With code 64, for unknown options and missing values.
    pub fn parse(tool: &str, argv: &[String], specs: &'static [FlagSpec]) -> Result<Self, Failure> {
        let mut args = Self { specs, ..Self::default() };
        let mut rest = argv.iter().peekable();
        while let Some(word) = rest.next() {
            if word == "--" {
                args.positionals.extend(rest.cloned());
                break;
            }
            if let Some(long) = word.strip_prefix("--") {
                let (name, value) = match long.split_once('=') {
                    Some((name, value)) => (name, Some(value.to_owned())),
                    None => (long, None),
                };
                let spec = find_long_option(specs, name)
                    .ok_or_else(|| usage_error(tool, format!("Unknown option --{name}")))?;
                let value = match (value, spec.3) {
                    (_, OptionValue::Unsupported(reason)) => {
                        return Err(unsupported_error(tool, spec, reason));
                    }
                    (None, OptionValue::Value) => Some(rest.next().cloned().ok_or_else(|| {
                        usage_error(tool, format!("Missing argument for --{name}"))
                    })?),
                    (None, OptionValue::OptionalValue) => {
                        rest.next_if(|next| !next.starts_with('-')).cloned()
                    }
                    (value, _) => value,
                };
                args.options.push((spec.0, value));
            } else if let Some(letters) = word.strip_prefix('-').filter(|l| !l.is_empty()) {
                let mut at = letters.char_indices();
                while let Some((index, letter)) = at.next() {
                    let spec = find_short_option(specs, letter)
                        .ok_or_else(|| usage_error(tool, format!("Unknown option -{letter}")))?;
                    let attached = &letters[index + letter.len_utf8()..];
                    let value = match spec.3 {
                        OptionValue::Flag => None,
                        OptionValue::Unsupported(reason) => {
                            return Err(unsupported_error(tool, spec, reason));
                        }
                        OptionValue::Value | OptionValue::OptionalValue if !attached.is_empty() => {
                            at = "".char_indices();
                            Some(attached.strip_prefix('=').unwrap_or(attached).to_owned())
                        }
                        OptionValue::Value => Some(rest.next().cloned().ok_or_else(|| {
                            usage_error(tool, format!("Missing argument for -{letter}"))
                        })?),
                        OptionValue::OptionalValue => {
                            rest.next_if(|next| !next.starts_with('-')).cloned()
                        }
                    };
                    args.options.push((spec.0, value));
                }
            } else {
                args.positionals.push(word.clone());
            }
        }
        Ok(args)
    }

    /// Whether `key` is declared. A mistyped key would never match.
    fn is_declared(&self, key: &str) -> bool {
        self.specs.iter().chain(COMMON_OPTIONS).any(|spec| spec.0 == key)
    }

    /// Reports each given option that has no effect.
    pub(super) fn warn_of_ineffective_options(&self, tool: &str) {
        for (key, letters, names, _) in self.specs.iter().filter(|spec| self.has(spec.0)) {
            if let Some(reason) = ineffective_options::reason(tool, key) {
                let option =
                    names.first().map_or_else(|| format!("-{letters}"), |name| format!("--{name}"));
                ineffective_options::warn(self, &option, reason);
            }
        }
    }

    /// Whether an option was given.
    pub fn has(&self, key: &str) -> bool {
        debug_assert!(self.is_declared(key), "no option has the key '{key}'");
        self.options.iter().any(|(known, _)| *known == key)
    }

    /// The last value given for an option.
    pub fn value(&self, key: &str) -> Option<&str> {
        debug_assert!(self.is_declared(key), "no option has the key '{key}'");
        self.options.iter().rev().find(|(known, _)| *known == key).and_then(|(_, v)| v.as_deref())
    }

    /// Refuses an empty value for options that narrow a change, because it would select everything.
    pub(super) fn reject_empty_values(&self, tool: &str, keys: &[&str]) -> Result<(), Failure> {
        let empty = keys.iter().find(|key| self.value(key) == Some(""));
        empty.map_or(Ok(()), |key| Err(usage_error(tool, format!("--{key} must not be empty"))))
    }

    /// A copy of the parsed command line in which option `key` has `value`.
    pub fn with_option(&self, key: &'static str, value: &str) -> Self {
        debug_assert!(self.is_declared(key), "no option has the key '{key}'");
        let mut args = self.clone();
        // Appending is enough, because the last value of an option wins.
        args.options.push((key, Some(value.to_owned())));
        args
    }

    /// All options in the order in which they were given, with their values.
    pub fn options(&self) -> impl Iterator<Item = (&'static str, Option<&str>)> {
        self.options.iter().map(|(key, value)| (*key, value.as_deref()))
    }

    /// Whether the command line requests XML output with `--output-as=xml`.
    pub fn wants_xml(&self) -> bool {
        matches!(self.last_of(&["output-as"]), Some((_, Some("xml"))))
    }

    /// The value of an option that is a duration.
    pub fn duration(&self, key: &str) -> Result<Option<Duration>, Failure> {
        let parse = |text| {
            rota_cib::value::parse_duration(text).ok_or_else(|| {
                Failure::new(EXIT_USAGE, format!("--{key}: '{text}' is not a valid duration"))
            })
        };
        self.value(key).map(parse).transpose()
    }

    /// The last given option among `keys`, with its value.
    pub fn last_of(&self, keys: &[&str]) -> Option<(&'static str, Option<&str>)> {
        let found = self.options.iter().rev().find(|(known, _)| keys.contains(known));
        found.map(|(key, value)| (*key, value.as_deref()))
    }
}

/// The text of `--help` and `--help-all`, which clients parse to detect features.
pub fn render_help(tool: &str, specs: &[FlagSpec]) -> String {
    let version = super::PACEMAKER_VERSION;
    let mut text = format!(
        "{tool} of Rota, with the options of Pacemaker {version}'s {tool}:\n\nUsage:\n  {tool} \
         [OPTION?]\n\nOptions:\n"
    );
    for (key, letters, names, takes) in specs.iter().chain(COMMON_OPTIONS) {
        let value = match takes {
            OptionValue::Flag | OptionValue::Unsupported(_) => "",
            OptionValue::Value => "=VALUE",
            OptionValue::OptionalValue => "=[VALUE]",
        };
        let is_own_letter =
            |letter: &char| find_short_option(specs, *letter).is_some_and(|spec| spec.0 == *key);
        let letters = letters.chars().filter(is_own_letter).map(|letter| format!("-{letter}"));
        let names = names.iter().map(|name| format!("--{name}{value}"));
        let all: Vec<String> = letters.chain(names).collect();
        let note = match takes {
            OptionValue::Unsupported(reason) => format!("  (not supported: {reason})"),
            _ => ineffective_options::reason(tool, key)
                .map(|reason| format!("  (no effect: {reason})"))
                .unwrap_or_default(),
        };
        text.push_str(&format!("  {}{note}\n", all.join(", ")));
    }
    text
}

fn find_long_option(specs: &[FlagSpec], name: &str) -> Option<FlagSpec> {
    let name = if name.starts_with("help-") { "help" } else { name };
    specs.iter().chain(COMMON_OPTIONS).find(|spec| spec.2.contains(&name)).copied()
}

fn find_short_option(specs: &[FlagSpec], letter: char) -> Option<FlagSpec> {
    specs.iter().chain(COMMON_OPTIONS).find(|spec| spec.1.contains(letter)).copied()
}

fn unsupported_error(tool: &str, spec: FlagSpec, reason: &str) -> Failure {
    usage_error(tool, format!("--{} is not supported: {reason}", spec.0))
}

fn usage_error(tool: &str, message: String) -> Failure {
    Failure::new(EXIT_USAGE, format!("{tool}: {message}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const OPTION_SPECS: &[FlagSpec] = &[
        ("update", "v", &["update"], OptionValue::Value),
        ("promotion", "p", &["promotion"], OptionValue::OptionalValue),
        ("once", "1", &["one-shot"], OptionValue::Flag),
        ("xml", "X", &["as-xml"], OptionValue::Flag),
    ];

    fn parse(line: &str) -> Result<Args, Failure> {
        let argv: Vec<String> = line.split(' ').map(str::to_owned).collect();
        Args::parse("tool", &argv, OPTION_SPECS)
    }

    #[test]
    fn values_may_begin_with_a_dash_and_letters_may_be_bundled() {
        let args = parse("-1X -v -1 -p -v=7 --promotion=db").unwrap();
        assert!(args.has("once") && args.has("xml"));
        assert_eq!(args.value("update"), Some("7"));
        assert_eq!(args.value("promotion"), Some("db"));
        assert_eq!(parse("--update -1").unwrap().value("update"), Some("-1"));
    }

    #[test]
    fn tool_specific_short_option_overrides_the_help_flag() {
        const OWN: &[FlagSpec] = &[("last", "h", &["last"], OptionValue::Value)];
        assert!(parse("-X -h").unwrap().has("help"));
        let args = Args::parse("tool", &["-h".to_owned(), "n1".to_owned()], OWN).unwrap();
        assert_eq!((args.value("last"), args.has("help")), (Some("n1"), false));
        assert!(
            render_help("tool", OWN).contains("  -?, --help,")
                && render_help("tool", OPTION_SPECS).contains("-?, -h")
        );
    }

    #[test]
    fn unknown_options_and_missing_values_are_usage_errors() {
        for line in ["--bogus", "-z", "-1z", "-v", "--update"] {
            assert_eq!(parse(line).unwrap_err().exit_code, EXIT_USAGE, "{line}");
        }
    }
}
