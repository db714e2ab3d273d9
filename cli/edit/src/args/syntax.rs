//! The declaration of a command's name and arguments.

use super::usage::next_tokens;

/// The syntax of one command.
#[derive(Debug)]
pub struct Syntax {
    /// The command path. `a|b` declares an alias. A last word in brackets is the default subcommand.
    pub name: &'static str,
    /// The usage, one form per line. It declares the options: `--flag`, `--name VALUE` or `--name[=VALUE]`.
    pub takes: &'static str,
    /// The command's help text: a summary, optionally followed by a blank line and details.
    pub does: &'static str,
    /// How the arguments are parsed.
    pub style: ParseStyle,
    /// pcs flags that are accepted and ignored, because they request Rota's default. Help omits them.
    pub implied: &'static [&'static str],
}

/// How a command's arguments are parsed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ParseStyle {
    /// Arguments are parsed according to the command's usage string.
    Plain,
    /// The command accepts its declared arguments, plus `--force`, `--wait` and `--dry-run`.
    Edit,
    /// Arguments are not parsed; the handler receives them verbatim.
    Raw,
    /// Arguments are parsed according to the usage string, but help omits the command.
    Hidden,
    /// The command belongs to another tool, and is refused with this advice.
    Unsupported(&'static str),
    /// The command is refused with a pointer to its Rota name, which this variant holds.
    Renamed(&'static str),
}

/// A long option.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct OptionSpec {
    /// The option's name, including the leading dashes.
    pub name: &'static str,
    pub value: OptionValue,
    pub may_repeat: bool,
}

/// Whether an option takes a value, and the value's placeholder in help.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OptionValue {
    None,
    /// The option needs a value: `--name VALUE` or `--name=VALUE`.
    Required(&'static str),
    /// The value may be omitted: `--name` or `--name=VALUE`.
    Optional(&'static str),
}

impl Syntax {
    /// Declares a command.
    pub const fn new(
        name: &'static str,
        usage: &'static str,
        description: &'static str,
        style: ParseStyle,
    ) -> Self {
        Self { name, takes: usage, does: description, style, implied: &[] }
    }

    /// Whether help shows the command.
    pub const fn is_visible(&self) -> bool {
        matches!(self.style, ParseStyle::Plain | ParseStyle::Edit | ParseStyle::Raw)
    }

    /// The words of the command's name, without aliases.
    pub fn path(&self) -> impl Iterator<Item = &'static str> {
        self.name_segments().map(NameSegment::name)
    }

    /// The usage lines.
    pub fn usage_lines(&self) -> String {
        let shown = |part: NameSegment| {
            if part.is_default { format!("[{}]", part.name()) } else { part.name().to_owned() }
        };
        let name = self.name_segments().map(shown).collect::<Vec<_>>().join(" ");
        let lines = self
            .takes
            .split('\n')
            .map(|usage_line| format!("rota {name} {usage_line}").trim_end().to_owned());
        lines.collect::<Vec<_>>().join("\n")
    }

    /// The keywords and placeholders that may follow these positional arguments.
    pub fn next_tokens(&self, args: &[&str]) -> Vec<&'static str> {
        self.takes.lines().flat_map(|usage_line| next_tokens(usage_line, args)).collect()
    }

    /// The number of leading words in `args` that form this command's name; `None` if they do not match.
    pub fn matched_name_len(&self, args: &[&str]) -> Option<usize> {
        // Rules out most commands without splitting their names. First words have no aliases.
        if !self.name.starts_with(args.first()?) {
            return None;
        }
        let mut count = 0;
        for part in self.name_segments() {
            match args.get(count) {
                Some(word) if part.names().any(|name| name == *word) => count += 1,
                None if part.is_default => break,
                _ => return None,
            }
        }
        Some(count)
    }

    pub(super) fn name_segments(&self) -> impl Iterator<Item = NameSegment> {
        self.name.split(' ').map(|part| NameSegment {
            text: part.trim_matches(['[', ']']),
            is_default: part.starts_with('['),
        })
    }

    /// The documented options, each once.
    pub(super) fn options(&self) -> Vec<OptionSpec> {
        let common = if self.style == ParseStyle::Edit {
            "[--force] [--wait[=TIME]] [--dry-run]"
        } else {
            ""
        };
        let mut tokens = self.takes.split_whitespace().chain(common.split_whitespace()).peekable();
        let bare = |token: &'static str| token.trim_matches(['[', ']', '(', ')', '…']);
        let mut options: Vec<OptionSpec> = Vec::new();
        while let Some(token) = tokens.next() {
            let next = tokens.peek().copied().unwrap_or_default();
            let has_value =
                !token.ends_with(']') && next.starts_with(|c: char| c.is_ascii_uppercase());
            let (name, value) = match bare(token).split_once('=') {
                Some((name, value)) if name.ends_with('[') => {
                    (bare(name), OptionValue::Optional(value))
                }
                Some((name, value)) => (name, OptionValue::Required(value)),
                None if has_value => (bare(token), OptionValue::Required(bare(next))),
                None => (bare(token), OptionValue::None),
            };
            if name.starts_with("--") && options.iter().all(|known| known.name != name) {
                options.push(OptionSpec {
                    name,
                    value,
                    may_repeat: has_value && next.ends_with("]…"),
                });
            }
        }
        options
    }

    /// The maximum number of positional arguments; `None` if unlimited.
    pub(super) fn max_positionals(&self) -> Option<usize> {
        self.takes.lines().map(count_positionals).try_fold(0, |most, count| Some(count?.max(most)))
    }
}

/// The number of positional arguments in a usage line; `None` if one is repeatable.
fn count_positionals(usage_line: &str) -> Option<usize> {
    let (mut count, mut after_option) = (0, false);
    for token in usage_line.split_whitespace().map(|token| token.trim_start_matches(['[', '('])) {
        let is_value = after_option && token.starts_with(|c: char| c.is_ascii_uppercase());
        let is_option = token.starts_with("--");
        after_option = is_option && !token.ends_with(']') && !token.contains('=');
        match is_value || is_option || token == "|" {
            true => {}
            false if token.contains('…') => return None,
            false => count += 1,
        }
    }
    Some(count)
}

/// One word of a command's name.
#[derive(Clone, Copy)]
pub(super) struct NameSegment {
    text: &'static str,
    pub is_default: bool,
}

impl NameSegment {
    pub fn name(self) -> &'static str {
        self.names().next().unwrap_or_default()
    }

    /// The word's primary spelling, followed by its aliases.
    pub fn names(self) -> impl Iterator<Item = &'static str> {
        self.text.split('|')
    }
}
