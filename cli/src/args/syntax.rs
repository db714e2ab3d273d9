//! The declaration of a command's name and arguments.

use super::forms::next;

/// The syntax of one command.
#[derive(Debug)]
pub struct Syntax {
    /// The command path. `a|b` declares an alias. A last word in brackets is the default subcommand.
    pub name: &'static str,
    /// The usage, one form per line. It declares the options: `--flag`, `--name VALUE` or `--name[=VALUE]`.
    pub takes: &'static str,
    /// A summary, optionally followed by a blank line and details.
    pub does: &'static str,
    /// How the arguments are parsed.
    pub style: Style,
    /// pcs flags that ask for what Rota does anyway. Help omits them.
    pub implied: &'static [&'static str],
}

/// How a command's arguments are parsed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Style {
    /// By its usage.
    Plain,
    /// By its usage, plus `--force`, `--wait` and `--dry-run`.
    Edit,
    /// Not at all: the handler gets them verbatim.
    Raw,
    /// By its usage, but help omits the command.
    Hidden,
    /// The command belongs to another tool, and is refused with this advice.
    Unsupported(&'static str),
    /// The command is refused, and has this name in Rota.
    Renamed(&'static str),
}

/// A long option.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct OptionSpec {
    /// The name, with its dashes.
    pub name: &'static str,
    pub takes: Takes,
    pub may_repeat: bool,
}

/// An option's value, with its placeholder.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Takes {
    Nothing,
    /// `--name VALUE` or `--name=VALUE`.
    Value(&'static str),
    /// `--name` or `--name=VALUE`.
    Optional(&'static str),
}

impl Syntax {
    /// Declares a command.
    pub const fn new(
        name: &'static str,
        takes: &'static str,
        does: &'static str,
        style: Style,
    ) -> Self {
        Self { name, takes, does, style, implied: &[] }
    }

    /// Whether help shows the command.
    pub const fn is_visible(&self) -> bool {
        matches!(self.style, Style::Plain | Style::Edit | Style::Raw)
    }

    /// The words of the command's name, without aliases.
    pub fn path(&self) -> impl Iterator<Item = &'static str> {
        self.parts().map(Part::name)
    }

    /// The usage lines.
    pub fn forms(&self) -> String {
        let shown = |part: Part| {
            if part.is_default { format!("[{}]", part.name()) } else { part.name().to_owned() }
        };
        let name = self.parts().map(shown).collect::<Vec<_>>().join(" ");
        let lines =
            self.takes.split('\n').map(|form| format!("rota {name} {form}").trim_end().to_owned());
        lines.collect::<Vec<_>>().join("\n")
    }

    /// The keywords and placeholders that may follow these positional arguments.
    pub fn next(&self, given: &[&str]) -> Vec<&'static str> {
        self.takes.lines().flat_map(|form| next(form, given)).collect()
    }

    /// How many leading words name this command, if they do.
    pub fn named_by(&self, words: &[&str]) -> Option<usize> {
        // Rules out most commands without splitting their names. First words have no aliases.
        if !self.name.starts_with(words.first()?) {
            return None;
        }
        let mut count = 0;
        for part in self.parts() {
            match words.get(count) {
                Some(word) if part.names().any(|name| name == *word) => count += 1,
                None if part.is_default => break,
                _ => return None,
            }
        }
        Some(count)
    }

    pub(super) fn parts(&self) -> impl Iterator<Item = Part> {
        self.name.split(' ').map(|part| Part {
            text: part.trim_matches(['[', ']']),
            is_default: part.starts_with('['),
        })
    }

    /// The documented options, each once.
    pub(super) fn options(&self) -> Vec<OptionSpec> {
        let common =
            if self.style == Style::Edit { "[--force] [--wait[=TIME]] [--dry-run]" } else { "" };
        let mut tokens = self.takes.split_whitespace().chain(common.split_whitespace()).peekable();
        let bare = |token: &'static str| token.trim_matches(['[', ']', '(', ')', '…']);
        let mut options: Vec<OptionSpec> = Vec::new();
        while let Some(token) = tokens.next() {
            let next = tokens.peek().copied().unwrap_or_default();
            let has_value =
                !token.ends_with(']') && next.starts_with(|c: char| c.is_ascii_uppercase());
            let (name, takes) = match bare(token).split_once('=') {
                Some((name, value)) if name.ends_with('[') => (bare(name), Takes::Optional(value)),
                Some((name, value)) => (name, Takes::Value(value)),
                None if has_value => (bare(token), Takes::Value(bare(next))),
                None => (bare(token), Takes::Nothing),
            };
            if name.starts_with("--") && options.iter().all(|known| known.name != name) {
                options.push(OptionSpec {
                    name,
                    takes,
                    may_repeat: has_value && next.ends_with("]…"),
                });
            }
        }
        options
    }

    /// The maximum number of positional arguments; `None` if unlimited.
    pub(super) fn words_max(&self) -> Option<usize> {
        self.takes.lines().map(words_in).try_fold(0, |most, count| Some(count?.max(most)))
    }
}

/// The number of positional arguments in a usage line; `None` if one is repeatable.
fn words_in(form: &str) -> Option<usize> {
    let (mut count, mut after_option) = (0, false);
    for token in form.split_whitespace().map(|token| token.trim_start_matches(['[', '('])) {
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
pub(super) struct Part {
    text: &'static str,
    pub is_default: bool,
}

impl Part {
    pub fn name(self) -> &'static str {
        self.names().next().unwrap_or_default()
    }

    /// The name, then its aliases.
    pub fn names(self) -> impl Iterator<Item = &'static str> {
        self.text.split('|')
    }
}
