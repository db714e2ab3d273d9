//! Standard output. A closed pipe (`| head`) is not an error, and control characters are escaped so that text from an
//! agent or node cannot control the terminal.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt::Arguments;
use std::io::{IsTerminal as _, Write as _};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

/// Prints a line.
#[macro_export]
macro_rules! out {
    () => { $crate::output::print_line(format_args!("")) };
    ($($arg:tt)*) => { $crate::output::print_line(format_args!($($arg)*)) };
}

/// Prints without adding a newline.
#[macro_export]
macro_rules! out_part {
    ($($arg:tt)*) => { $crate::output::print_fragment(format_args!($($arg)*)) };
}

static IS_MUTED: AtomicBool = AtomicBool::new(false);

/// Mutes or unmutes text output. A tool that produces XML must print nothing else.
pub fn set_muted(is_muted: bool) {
    IS_MUTED.store(is_muted, Ordering::Relaxed);
}

static WRITE_ERROR: OnceLock<std::io::Error> = OnceLock::new();

/// The first error in writing standard output, if any. It makes `cibadmin -Q >FILE` fail on a full disk.
pub fn first_write_error() -> Option<&'static std::io::Error> {
    WRITE_ERROR.get()
}

fn write_stdout(text: &str) {
    if !IS_MUTED.load(Ordering::Relaxed)
        && let Err(error) = std::io::stdout().write_all(text.as_bytes())
        && error.kind() != std::io::ErrorKind::BrokenPipe
    {
        WRITE_ERROR.get_or_init(|| error);
    }
}

/// Prints a line with control characters escaped. Implements `out!`.
pub fn print_line(text: Arguments<'_>) {
    write_stdout(&escape_control_chars(&format!("{text}\n")));
}

/// Prints text without a newline, with control characters escaped. Implements `out_part!`.
pub fn print_fragment(text: Arguments<'_>) {
    write_stdout(&escape_control_chars(&text.to_string()));
}

/// Redraws the whole terminal with `text`.
///
/// # Errors
/// When the output is closed.
pub fn redraw_screen(text: &StyledText) -> std::io::Result<()> {
    let mut terminal = std::io::stdout().lock();
    // Move home and erase below, which avoids the flicker of a separate clear.
    write!(terminal, "\u{1b}[H\u{1b}[J{}", colourize(text))?;
    terminal.flush()
}

/// Prints lines, in colour on a terminal unless `NO_COLOR` is set (<https://no-color.org>).
pub fn print_coloured(text: &StyledText) {
    write_stdout(&colourize(text));
}

/// A highlight colour. Colour only adds emphasis; the text must be complete without it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Colour {
    /// Something is wrong.
    Red,
    /// An unusual state.
    Yellow,
    /// A suggested command.
    Cyan,
}

/// Text in which single lines have a colour.
#[derive(Default)]
pub struct StyledText {
    plain: String,
    colour_at_offset: BTreeMap<usize, Colour>,
}

impl StyledText {
    /// Sets the colour of the line that is written next.
    pub fn in_colour(&mut self, colour: impl Into<Option<Colour>>) -> &mut String {
        self.colour_at_offset.extend(Some(self.plain.len()).zip(colour.into()));
        &mut self.plain
    }

    /// Appends text.
    pub fn push_str(&mut self, text: &str) {
        self.plain.push_str(text);
    }

    /// Returns the text without its colours.
    pub fn into_plain(self) -> String {
        self.plain
    }

    fn styled_lines(&self) -> impl Iterator<Item = (&str, Option<Colour>)> {
        self.plain.split_inclusive('\n').scan(0, |offset, line| {
            let colour = self.colour_at_offset.get(offset).copied();
            *offset += line.len();
            Some((line, colour))
        })
    }
}

impl From<String> for StyledText {
    fn from(plain: String) -> Self {
        Self { plain, ..Self::default() }
    }
}

impl std::fmt::Write for StyledText {
    fn write_str(&mut self, text: &str) -> std::fmt::Result {
        self.plain.write_str(text)
    }
}

/// Whether coloured output is allowed, which is the case unless `NO_COLOR` is set.
pub fn colours_enabled() -> bool {
    std::env::var_os("NO_COLOR").is_none_or(|set| set.is_empty())
}

fn colourize(text: &StyledText) -> String {
    if !colours_enabled() || !std::io::stdout().is_terminal() {
        return escape_control_chars(&text.plain).into_owned();
    }
    text.styled_lines()
        .map(|(line, colour)| colour_line(&escape_control_chars(line), colour))
        .collect()
}

fn colour_line(line: &str, colour: Option<Colour>) -> String {
    let (text, end) = line.strip_suffix('\n').map_or((line, ""), |text| (text, "\n"));
    // The colour codes are ECMA-48 "select graphic rendition" sequences.
    match colour {
        None => line.to_owned(),
        Some(Colour::Red) => format!("\u{1b}[31m{text}\u{1b}[0m{end}"),
        Some(Colour::Yellow) => format!("\u{1b}[33m{text}\u{1b}[0m{end}"),
        Some(Colour::Cyan) => format!("\u{1b}[36m{text}\u{1b}[0m{end}"),
    }
}

/// Escapes control characters in JSON's notation, so that JSON keeps its value. XML and shell commands arrive
/// escaped by their own writers.
fn escape_control_chars(text: &str) -> Cow<'_, str> {
    // Without an early exit the loop is vectorised, which matters for megabytes of output.
    let is_plain = |byte: u8| matches!(byte, b' '..=b'~' | b'\n' | b'\t');
    if text.bytes().fold(true, |all, byte| all & is_plain(byte)) {
        return text.into();
    }
    let needs_escape = |c: &char| c.is_control() && !matches!(c, '\n' | '\t');
    let mut escaped = String::with_capacity(text.len());
    for c in text.chars() {
        match Some(c).filter(needs_escape) {
            Some(control) => escaped.push_str(&format!("\\u{:04x}", u32::from(control))),
            None => escaped.push(c),
        }
    }
    escaped.into()
}

/// Prints a text as whole lines, unless it is empty.
pub fn print_block(text: &str) {
    if !text.is_empty() {
        out!("{}", text.trim_end());
    }
}

/// Prints a single value: verbatim for a script, escaped on a terminal.
pub fn print_value(text: &str) {
    let text =
        if std::io::stdout().is_terminal() { escape_control_chars(text) } else { text.into() };
    write_stdout(&format!("{text}\n"));
}

#[cfg(test)]
mod tests {
    use super::{Colour, StyledText, colour_line, escape_control_chars};

    #[test]
    fn colour_applies_to_one_line_regardless_of_its_content() {
        let mut text = StyledText::from("UNCLEAN\n".to_owned());
        text.in_colour(Colour::Red).push_str("a\nb\n");
        let expected = [("UNCLEAN\n", None), ("a\n", Some(Colour::Red)), ("b\n", None)];
        assert_eq!(text.styled_lines().collect::<Vec<_>>(), expected);
    }

    #[test]
    fn a_colour_ends_with_its_line() {
        assert_eq!(colour_line("bad\n", Some(Colour::Red)), "\u{1b}[31mbad\u{1b}[0m\n");
        assert_eq!(colour_line("good\n", None), "good\n");
    }

    #[test]
    fn control_characters_are_escaped() {
        let hostile = "\u{1b}]0;gone\u{7}red\u{9b}2J\n\tok ä";
        assert_eq!(escape_control_chars(hostile), "\\u001b]0;gone\\u0007red\\u009b2J\n\tok ä");
    }
}
