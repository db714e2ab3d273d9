//! Patterns of resource and node names (`rsc-pattern`, `target-pattern`): unanchored POSIX extended regular
//! expressions.
//!
//! Matching takes linear time, so backreferences are not supported.

use regex::{Regex, RegexBuilder};

use crate::Text;

/// A compiled pattern.
#[derive(Clone, Debug)]
pub struct Pattern(Regex);

/// Why a pattern is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PatternError {
    /// A group, a bracket or an interval is not closed.
    #[error("a bracket or parenthesis is not closed in the regular expression")]
    Open,
    /// `*`, `+`, `?` or an interval has nothing before it.
    #[error("nothing to repeat")]
    NothingToRepeat,
    /// A repetition count, character range or character class is invalid.
    #[error(
        "the regular expression has an invalid repetition count, character range or character \
         class"
    )]
    Meaningless,
    /// A backreference such as `\1`.
    #[error("backreferences are not supported")]
    BackReference,
    /// The compiled pattern exceeds the size limit.
    #[error("it is too large")]
    TooLarge,
}

impl Pattern {
    /// Compiles a pattern.
    ///
    /// # Errors
    /// If the pattern is invalid.
    pub fn new(text: &str) -> Result<Self, PatternError> {
        let translated = PosixTranslator::new(text).translate()?;
        RegexBuilder::new(&translated)
            .dot_matches_new_line(true)
            .build()
            .map(Self)
            .map_err(|_| PatternError::TooLarge)
    }

    /// Searches `text` and returns the whole match (`%0`) followed by the capture groups (`%1` …).
    pub fn find(&self, text: &str) -> Option<Vec<Text>> {
        let found = self.0.captures(text)?;
        Some(found.iter().map(|m| m.map_or_else(Text::default, |m| m.as_str().into())).collect())
    }
}

/// Whether a pattern matches anywhere in `text`. An invalid pattern never matches; validation reports it.
pub fn is_match(pattern: &str, text: &str) -> bool {
    Pattern::new(pattern).is_ok_and(|pattern| pattern.0.is_match(text))
}

/// Translates a POSIX expression into the syntax of the `regex` crate.
struct PosixTranslator<'t> {
    rest: std::iter::Peekable<std::str::Chars<'t>>,
    out: String,
    /// The offset of the previous atom, if it can be repeated.
    last_atom_start: Option<usize>,
    /// The offsets of the open groups.
    open_group_starts: Vec<usize>,
}

impl<'t> PosixTranslator<'t> {
    fn new(text: &'t str) -> Self {
        let rest = text.chars().peekable();
        Self { rest, out: String::new(), last_atom_start: None, open_group_starts: Vec::new() }
    }

    fn translate(mut self) -> Result<String, PatternError> {
        while let Some(c) = self.rest.next() {
            match c {
                '*' | '+' | '?' => self.apply_quantifier(&c.to_string())?,
                '{' => {
                    let interval = self.parse_interval()?;
                    self.apply_quantifier(&interval)?;
                }
                '(' => {
                    self.open_group_starts.push(self.out.len());
                    self.push_operator('(');
                }
                // An unmatched parenthesis is a literal.
                ')' => match self.open_group_starts.pop() {
                    Some(begin) => {
                        self.out.push(')');
                        self.last_atom_start = Some(begin);
                    }
                    None => self.push_literal(')'),
                },
                '|' | '^' => self.push_operator(c),
                '[' => {
                    let begin = self.out.len();
                    self.translate_bracket()?;
                    self.last_atom_start = Some(begin);
                }
                '\\' => self.translate_escape()?,
                '.' | '$' => self.push_atom(&c.to_string()),
                other => self.push_literal(other),
            }
        }
        if self.open_group_starts.is_empty() { Ok(self.out) } else { Err(PatternError::Open) }
    }

    /// Appends an operator that a quantifier cannot follow.
    fn push_operator(&mut self, c: char) {
        self.out.push(c);
        self.last_atom_start = None;
    }

    fn push_atom(&mut self, atom: &str) {
        self.last_atom_start = Some(self.out.len());
        self.out.push_str(atom);
    }

    fn push_literal(&mut self, c: char) {
        self.push_atom(&regex::escape(&c.to_string()));
    }

    /// Applies a quantifier. Consecutive ones nest, so `a+?` is not a lazy `a+`.
    fn apply_quantifier(&mut self, quantifier: &str) -> Result<(), PatternError> {
        let begin = self.last_atom_start.ok_or(PatternError::NothingToRepeat)?;
        self.out.insert_str(begin, "(?:");
        self.out.push(')');
        self.out.push_str(quantifier);
        Ok(())
    }

    /// Parses a repetition count: `{2}`, `{2,}`, `{,3}` or `{2,3}`.
    fn parse_interval(&mut self) -> Result<String, PatternError> {
        let mut inside = String::new();
        loop {
            match self.rest.next() {
                Some('}') => break,
                Some(c) => inside.push(c),
                None => return Err(PatternError::Open),
            }
        }
        let number = |text: &str| text.parse::<u16>().map_err(|_| PatternError::Meaningless);
        let (min, max) = match inside.split_once(',') {
            None => (number(&inside)?, Some(number(&inside)?)),
            Some((min, max)) => (
                if min.is_empty() { 0 } else { number(min)? },
                if max.is_empty() { None } else { Some(number(max)?) },
            ),
        };
        match max {
            Some(max) if max < min => Err(PatternError::Meaningless),
            Some(max) => Ok(format!("{{{min},{max}}}")),
            None => Ok(format!("{{{min},}}")),
        }
    }

    fn translate_escape(&mut self) -> Result<(), PatternError> {
        match self.rest.next().ok_or(PatternError::Open)? {
            '1'..='9' => return Err(PatternError::BackReference),
            // GNU extensions.
            c @ ('w' | 'W' | 's' | 'S' | 'b' | 'B' | '<' | '>') => {
                self.push_atom(&format!("\\{c}"))
            }
            '`' => self.push_atom("\\A"),
            '\'' => self.push_atom("\\z"),
            other => self.push_literal(other),
        }
        Ok(())
    }

    /// Translates a bracket expression (`[abc]`, `[^a-z]`, `[[:digit:]_]`), in which a backslash is a literal.
    fn translate_bracket(&mut self) -> Result<(), PatternError> {
        self.out.push('[');
        if self.rest.next_if_eq(&'^').is_some() {
            self.out.push('^');
        }
        let mut first = true;
        loop {
            let c = self.rest.next().ok_or(PatternError::Open)?;
            if c == ']' && !first {
                self.out.push(']');
                return Ok(());
            }
            first = false;
            if c == '[' && self.rest.next_if_eq(&':').is_some() {
                self.translate_class()?;
                continue;
            }
            let from = self.parse_bracket_char(c)?;
            self.out.push_str(&format!("\\x{{{:x}}}", u32::from(from)));
            if let Some(to) = self.range_end()? {
                if to < from {
                    return Err(PatternError::Meaningless);
                }
                self.out.push_str(&format!("-\\x{{{:x}}}", u32::from(to)));
            }
        }
    }

    /// The end of a range, if one follows. A `-` before the `]` is a literal.
    fn range_end(&mut self) -> Result<Option<char>, PatternError> {
        let mut ahead = self.rest.clone();
        if ahead.next() != Some('-') || matches!(ahead.next(), Some(']') | None) {
            return Ok(None);
        }
        self.rest.next();
        let c = self.rest.next().ok_or(PatternError::Open)?;
        self.parse_bracket_char(c).map(Some)
    }

    /// Parses one character in a bracket expression, including the forms `[.x.]` and `[=x=]`.
    fn parse_bracket_char(&mut self, c: char) -> Result<char, PatternError> {
        let Some(mark) = self.rest.next_if(|n| c == '[' && matches!(n, '.' | '=')) else {
            return Ok(c);
        };
        let member = self.rest.next().ok_or(PatternError::Open)?;
        let closed = self.rest.next() == Some(mark) && self.rest.next() == Some(']');
        if closed { Ok(member) } else { Err(PatternError::Meaningless) }
    }

    fn translate_class(&mut self) -> Result<(), PatternError> {
        const CLASSES: [&str; 12] = [
            "alnum", "alpha", "blank", "cntrl", "digit", "graph", "lower", "print", "punct",
            "space", "upper", "xdigit",
        ];
        let mut name = String::new();
        while let Some(c) = self.rest.next_if(char::is_ascii_lowercase) {
            name.push(c);
        }
        let closed = self.rest.next() == Some(':') && self.rest.next() == Some(']');
        if !closed || !CLASSES.contains(&name.as_str()) {
            return Err(PatternError::Meaningless);
        }
        self.out.push_str(&format!("[:{name}:]"));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::{Pattern, PatternError, is_match};

    #[test]
    fn groups_are_captured() {
        let pattern = Pattern::new("^rsc-(.*)-([0-9]+)$").expect("a pattern");
        assert_eq!(pattern.find("rsc-web-12").expect("found"), ["rsc-web-12", "web", "12"]);
    }

    /// The expected results come from glibc's `regcomp` and `regexec`.
    #[test]
    fn matching_agrees_with_glibc() {
        for (pattern, text) in [
            ("a|b", "xxb"),
            (r"\bA", "A"),
            (r"\<A\>", "the A one"),
            (r"\w", "A"),
            ("A{,3}", "A"),
            ("^A++$", "AA"),
            ("^a+?$", "aa"),
            ("^(ab){2}{2}$", "abababab"),
            ("[[.A.]]", "A"),
            ("[[=A=]]", "A"),
            (r"[\w]", "w"),
            ("[a&&b]", "&"),
            ("[]a]", "]"),
            ("[a-]", "-"),
            ("[--z]", "a"),
            (r"\d", "d"),
            ("a)", "a)"),
            ("(|a)", "x"),
            ("^(a*a*a*a*a*c|a*A)$", &format!("{}A", "a".repeat(40))),
        ] {
            assert!(is_match(pattern, text), "{pattern} in {text}");
        }
        for (pattern, text) in [
            (r"[\w]", "x"),
            (r"\d", "5"),
            ("$a", "$a"),
            ("^(a+)+$", &format!("{}b", "a".repeat(99))),
        ] {
            assert!(!is_match(pattern, text), "{pattern} in {text}");
        }
    }

    #[test]
    fn invalid_patterns_report_the_cause() {
        use PatternError::{BackReference, Meaningless, NothingToRepeat, Open, TooLarge};
        for (text, error) in [
            ("*a", NothingToRepeat),
            ("a|*b", NothingToRepeat),
            ("^*a", NothingToRepeat),
            ("(?:a)", NothingToRepeat),
            ("(a", Open),
            ("[a", Open),
            ("a{1", Open),
            ("a\\", Open),
            ("a{2,1}", Meaningless),
            ("[z-a]", Meaningless),
            ("[[:word:]]", Meaningless),
            (r"(a)\1", BackReference),
            ("((a{999}){999}){999}", TooLarge),
        ] {
            assert_eq!(Pattern::new(text).map(|_| ()), Err(error), "{text}");
        }
    }
}
