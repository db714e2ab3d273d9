//! Standard output. A closed pipe (`| head`) is not an error, and control characters are escaped so that text from an
//! agent or node cannot control the terminal.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt::Arguments;
use std::io::{IsTerminal as _, Write as _};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

pub use rota_ids::shell::quote;

/// Prints a line.
macro_rules! out {
    () => { $crate::output::line(format_args!("")) };
    ($($arg:tt)*) => { $crate::output::line(format_args!($($arg)*)) };
}

/// Prints without adding a newline.
macro_rules! out_part {
    ($($arg:tt)*) => { $crate::output::part(format_args!($($arg)*)) };
}

static IS_MUTED: AtomicBool = AtomicBool::new(false);

/// Discards text output, or stops doing so. A tool that answers in XML must print nothing else.
pub fn mute(is_muted: bool) {
    IS_MUTED.store(is_muted, Ordering::Relaxed);
}

static WRITE_ERROR: OnceLock<std::io::Error> = OnceLock::new();

/// Why the output is incomplete, if it is. `cibadmin -Q >FILE` must not succeed on a full disk.
pub fn write_error() -> Option<&'static std::io::Error> {
    WRITE_ERROR.get()
}

fn print(text: &str) {
    if !IS_MUTED.load(Ordering::Relaxed)
        && let Err(error) = std::io::stdout().write_all(text.as_bytes())
        && error.kind() != std::io::ErrorKind::BrokenPipe
    {
        WRITE_ERROR.get_or_init(|| error);
    }
}

/// See `out!`.
pub fn line(text: Arguments<'_>) {
    print(&shown(&format!("{text}\n")));
}

/// See `out_part!`.
pub fn part(text: Arguments<'_>) {
    print(&shown(&text.to_string()));
}

/// Redraws the whole terminal with `text`.
///
/// # Errors
/// When the output is closed.
pub fn screen(text: &StyledText) -> std::io::Result<()> {
    let mut terminal = std::io::stdout().lock();
    // Move home and erase below, which avoids the flicker of a separate clear.
    write!(terminal, "\u{1b}[H\u{1b}[J{}", painted(text))?;
    terminal.flush()
}

/// Prints lines, in colour on a terminal unless `NO_COLOR` is set (<https://no-color.org>).
pub fn lines(text: &StyledText) {
    print(&painted(text));
}

/// A highlight colour. The text always carries the same information.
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
pub(crate) struct StyledText {
    plain: String,
    colour_at_offset: BTreeMap<usize, Colour>,
}

impl StyledText {
    /// Sets the colour of the line that is written next.
    pub fn in_colour(&mut self, colour: impl Into<Option<Colour>>) -> &mut String {
        self.colour_at_offset.extend(Some(self.plain.len()).zip(colour.into()));
        &mut self.plain
    }

    pub fn push_str(&mut self, text: &str) {
        self.plain.push_str(text);
    }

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

/// Whether colours are wanted.
pub fn has_colours() -> bool {
    std::env::var_os("NO_COLOR").is_none_or(|set| set.is_empty())
}

fn painted(text: &StyledText) -> String {
    if !has_colours() || !std::io::stdout().is_terminal() {
        return shown(&text.plain).into_owned();
    }
    text.styled_lines().map(|(line, colour)| in_colour(&shown(line), colour)).collect()
}

fn in_colour(line: &str, colour: Option<Colour>) -> String {
    let (text, end) = line.strip_suffix('\n').map_or((line, ""), |text| (text, "\n"));
    // ECMA-48, "select graphic rendition".
    match colour {
        None => line.to_owned(),
        Some(Colour::Red) => format!("\u{1b}[31m{text}\u{1b}[0m{end}"),
        Some(Colour::Yellow) => format!("\u{1b}[33m{text}\u{1b}[0m{end}"),
        Some(Colour::Cyan) => format!("\u{1b}[36m{text}\u{1b}[0m{end}"),
    }
}

/// Escapes control characters in JSON's notation, so that JSON keeps its value. XML and shell commands arrive
/// escaped by their own writers.
fn shown(text: &str) -> Cow<'_, str> {
    // Without an early exit the loop is vectorised, which matters for megabytes of output.
    let is_plain = |byte: u8| matches!(byte, b' '..=b'~' | b'\n' | b'\t');
    if text.bytes().fold(true, |all, byte| all & is_plain(byte)) {
        return text.into();
    }
    let is_odd = |c: &char| c.is_control() && !matches!(c, '\n' | '\t');
    let mut shown = String::with_capacity(text.len());
    for c in text.chars() {
        match Some(c).filter(is_odd) {
            Some(odd) => shown.push_str(&format!("\\u{:04x}", u32::from(odd))),
            None => shown.push(c),
        }
    }
    shown.into()
}

/// Prints a text as whole lines, unless it is empty.
pub fn say(text: &str) {
    if !text.is_empty() {
        out!("{}", text.trim_end());
    }
}

/// Prints a single value: verbatim for a script, escaped on a terminal.
pub fn value(text: &str) {
    let text = if std::io::stdout().is_terminal() { shown(text) } else { text.into() };
    print(&format!("{text}\n"));
}

#[cfg(test)]
mod tests {
    use super::{Colour, StyledText, in_colour, shown};

    #[test]
    fn a_colour_applies_to_one_line_whatever_the_text_says() {
        let mut text = StyledText::from("UNCLEAN\n".to_owned());
        text.in_colour(Colour::Red).push_str("a\nb\n");
        let expected = [("UNCLEAN\n", None), ("a\n", Some(Colour::Red)), ("b\n", None)];
        assert_eq!(text.styled_lines().collect::<Vec<_>>(), expected);
    }

    #[test]
    fn a_colour_ends_with_its_line() {
        assert_eq!(in_colour("bad\n", Some(Colour::Red)), "\u{1b}[31mbad\u{1b}[0m\n");
        assert_eq!(in_colour("good\n", None), "good\n");
    }

    #[test]
    fn control_characters_are_escaped() {
        let steered = "\u{1b}]0;gone\u{7}red\u{9b}2J\n\tok ä";
        assert_eq!(shown(steered), "\\u001b]0;gone\\u0007red\\u009b2J\n\tok ä");
    }
}
