//! Option parsing as in Pacemaker's tools: bundled letters, `--name=value`, values that begin with a dash, and optional
//! values.

use std::time::Duration;

use super::fail::{Failure, USAGE};

/// What follows an option.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Takes {
    /// Nothing.
    Nothing,
    /// A value, whatever it begins with.
    Value,
    /// A value, unless the next word is an option.
    Perhaps,
    /// The real tool has the option, and Rota refuses it for this reason.
    Refused(&'static str),
}

/// An option: its key, short names, long names and argument.
pub type Spec = (&'static str, &'static str, &'static [&'static str], Takes);

/// Options that every tool takes. A tool's own letters come first: some have another `-h`.
const COMMON: &[Spec] = &[
    ("version", "$", &["version"], Takes::Nothing),
    ("verbose", "V", &["verbose"], Takes::Nothing),
    ("help", "?h", &["help", "help-all"], Takes::Nothing),
];

/// A parsed command line.
#[derive(Clone, Debug, Default)]
pub struct Args {
    given: Vec<(&'static str, Option<String>)>,
    specs: &'static [Spec],
    /// The positional arguments.
    pub words: Vec<String>,
}

impl Args {
    /// Parses the arguments after a tool's name.
    ///
    /// # Errors
    /// With code 64, for unknown options and missing values.
    pub fn parse(tool: &str, words: &[String], specs: &'static [Spec]) -> Result<Self, Failure> {
        let mut args = Self { specs, ..Self::default() };
        let mut rest = words.iter().peekable();
        while let Some(word) = rest.next() {
            if word == "--" {
                args.words.extend(rest.cloned());
                break;
            }
            if let Some(long) = word.strip_prefix("--") {
                let (name, value) = match long.split_once('=') {
                    Some((name, value)) => (name, Some(value.to_owned())),
                    None => (long, None),
                };
                let spec = by_long(specs, name)
                    .ok_or_else(|| usage(tool, format!("Unknown option --{name}")))?;
                let value = match (value, spec.3) {
                    (_, Takes::Refused(why)) => return Err(unsupported(tool, spec, why)),
                    (None, Takes::Value) => Some(
                        rest.next()
                            .cloned()
                            .ok_or_else(|| usage(tool, format!("Missing argument for --{name}")))?,
                    ),
                    (None, Takes::Perhaps) => rest.next_if(|next| !next.starts_with('-')).cloned(),
                    (value, _) => value,
                };
                args.given.push((spec.0, value));
            } else if let Some(letters) = word.strip_prefix('-').filter(|l| !l.is_empty()) {
                let mut at = letters.char_indices();
                while let Some((index, letter)) = at.next() {
                    let spec = by_letter(specs, letter)
                        .ok_or_else(|| usage(tool, format!("Unknown option -{letter}")))?;
                    let behind = &letters[index + letter.len_utf8()..];
                    let value = match spec.3 {
                        Takes::Nothing => None,
                        Takes::Refused(why) => return Err(unsupported(tool, spec, why)),
                        Takes::Value | Takes::Perhaps if !behind.is_empty() => {
                            at = "".char_indices();
                            Some(behind.strip_prefix('=').unwrap_or(behind).to_owned())
                        }
                        Takes::Value => Some(rest.next().cloned().ok_or_else(|| {
                            usage(tool, format!("Missing argument for -{letter}"))
                        })?),
                        Takes::Perhaps => rest.next_if(|next| !next.starts_with('-')).cloned(),
                    };
                    args.given.push((spec.0, value));
                }
            } else {
                args.words.push(word.clone());
            }
        }
        Ok(args)
    }

    /// Whether `key` is declared. A mistyped key would never match.
    fn is_key(&self, key: &str) -> bool {
        self.specs.iter().chain(COMMON).any(|spec| spec.0 == key)
    }

    /// Whether an option was given.
    pub fn has(&self, key: &str) -> bool {
        debug_assert!(self.is_key(key), "no option has the key '{key}'");
        self.given.iter().any(|(known, _)| *known == key)
    }

    /// The last value given for an option.
    pub fn value(&self, key: &str) -> Option<&str> {
        debug_assert!(self.is_key(key), "no option has the key '{key}'");
        self.given.iter().rev().find(|(known, _)| *known == key).and_then(|(_, v)| v.as_deref())
    }

    /// Refuses an empty value for options that narrow a change, because it would select everything.
    pub(super) fn refuse_empty(&self, tool: &str, keys: &[&str]) -> Result<(), Failure> {
        let empty = keys.iter().find(|key| self.value(key) == Some(""));
        empty.map_or(Ok(()), |key| Err(usage(tool, format!("--{key} must not be empty"))))
    }

    /// The same command line with another value of an option.
    pub fn with(&self, key: &'static str, value: &str) -> Self {
        debug_assert!(self.is_key(key), "no option has the key '{key}'");
        let mut args = self.clone();
        // The last one counts.
        args.given.push((key, Some(value.to_owned())));
        args
    }

    /// All options in the order in which they were given, with their values.
    pub fn each(&self) -> impl Iterator<Item = (&'static str, Option<&str>)> {
        self.given.iter().map(|(key, value)| (*key, value.as_deref()))
    }

    /// Whether XML is asked for, of a tool that has such an option.
    pub fn wants_xml(&self) -> bool {
        matches!(self.last_of(&["output-as"]), Some((_, Some("xml"))))
    }

    /// The value of an option that is a duration.
    pub fn duration(&self, key: &str) -> Result<Option<Duration>, Failure> {
        let parse = |text| {
            rota_cib::value::parse_duration(text).ok_or_else(|| {
                Failure::new(USAGE, format!("--{key}: '{text}' is not a valid duration"))
            })
        };
        self.value(key).map(parse).transpose()
    }

    /// The last given option among `keys`, with its value.
    pub fn last_of(&self, keys: &[&str]) -> Option<(&'static str, Option<&str>)> {
        let found = self.given.iter().rev().find(|(known, _)| keys.contains(known));
        found.map(|(key, value)| (*key, value.as_deref()))
    }
}

/// The text of `--help` and `--help-all`, which clients parse to detect features.
pub fn help(tool: &str, specs: &[Spec]) -> String {
    let version = super::VERSION;
    let mut text = format!(
        "{tool} of Rota, with the options of Pacemaker {version}'s {tool}:\n\nUsage:\n  {tool} \
         [OPTION?]\n\nOptions:\n"
    );
    for (key, letters, names, takes) in specs.iter().chain(COMMON) {
        let value = match takes {
            Takes::Nothing | Takes::Refused(_) => "",
            Takes::Value => "=VALUE",
            Takes::Perhaps => "=[VALUE]",
        };
        let is_its = |letter: &char| by_letter(specs, *letter).is_some_and(|spec| spec.0 == *key);
        let letters = letters.chars().filter(is_its).map(|letter| format!("-{letter}"));
        let names = names.iter().map(|name| format!("--{name}{value}"));
        let all: Vec<String> = letters.chain(names).collect();
        let note = match takes {
            Takes::Refused(why) => format!("  (not supported: {why})"),
            _ => String::new(),
        };
        text.push_str(&format!("  {}{note}\n", all.join(", ")));
    }
    text
}

fn by_long(specs: &[Spec], name: &str) -> Option<Spec> {
    let name = if name.starts_with("help-") { "help" } else { name };
    specs.iter().chain(COMMON).find(|spec| spec.2.contains(&name)).copied()
}

fn by_letter(specs: &[Spec], letter: char) -> Option<Spec> {
    specs.iter().chain(COMMON).find(|spec| spec.1.contains(letter)).copied()
}

fn unsupported(tool: &str, spec: Spec, why: &str) -> Failure {
    usage(tool, format!("--{} is not supported: {why}", spec.0))
}

fn usage(tool: &str, what: String) -> Failure {
    Failure::new(USAGE, format!("{tool}: {what}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const SPECS: &[Spec] = &[
        ("update", "v", &["update"], Takes::Value),
        ("promotion", "p", &["promotion"], Takes::Perhaps),
        ("once", "1", &["one-shot"], Takes::Nothing),
        ("xml", "X", &["as-xml"], Takes::Nothing),
    ];

    fn parse(line: &str) -> Result<Args, Failure> {
        let words: Vec<String> = line.split(' ').map(str::to_owned).collect();
        Args::parse("tool", &words, SPECS)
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
    fn own_short_option_overrides_help() {
        const OWN: &[Spec] = &[("last", "h", &["last"], Takes::Value)];
        assert!(parse("-X -h").unwrap().has("help"));
        let args = Args::parse("tool", &["-h".to_owned(), "n1".to_owned()], OWN).unwrap();
        assert_eq!((args.value("last"), args.has("help")), (Some("n1"), false));
        assert!(
            help("tool", OWN).contains("  -?, --help,") && help("tool", SPECS).contains("-?, -h")
        );
    }

    #[test]
    fn unknown_options_and_missing_values_are_usage_errors() {
        for line in ["--bogus", "-z", "-1z", "-v", "--update"] {
            assert_eq!(parse(line).unwrap_err().code, USAGE, "{line}");
        }
    }
}
