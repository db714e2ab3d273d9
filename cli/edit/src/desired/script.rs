//! Splits a file of commands into arguments, as a shell would. No shell runs, and shell syntax other than quoting,
//! comments, variables and their assignment is an error. The crate `shlex` would lose the difference between `$A` and `'$A'`.

use std::collections::BTreeMap;

/// One command of a file.
pub struct ScriptCommand {
    /// The line on which the command begins.
    pub line: usize,
    /// The words of the command, without their quotes.
    pub words: Vec<String>,
}

/// An error in a file of commands.
#[derive(Debug, thiserror::Error)]
#[error("line {line}: {problem}")]
pub struct ScriptError {
    /// The line on which the error was found.
    pub line: usize,
    /// The description of the error.
    pub problem: String,
}

/// Returns the value of a variable, given its name and the part of the word before it.
type Variables<'v> = &'v dyn Fn(&str, &str) -> Result<String, String>;

/// Splits `text` into commands.
pub fn split_commands(
    text: &str,
    variables: Variables<'_>,
) -> Result<Vec<ScriptCommand>, ScriptError> {
    let mut lexer = Lexer { rest: text, line: 1, variables, assigned: BTreeMap::new() };
    let mut commands = Vec::new();
    while !lexer.rest.is_empty() {
        let line = lexer.line;
        let words = lexer.command().map_err(|problem| ScriptError { line, problem })?;
        if let Some((name, value)) = assignment(&words) {
            lexer.assigned.insert(name.to_owned(), value.to_owned());
        } else if !words.is_empty() {
            commands.push(ScriptCommand { line, words });
        }
    }
    Ok(commands)
}

/// The name and value of `NAME=VALUE` or `export NAME=VALUE`.
fn assignment(words: &[String]) -> Option<(&str, &str)> {
    let word = match words {
        [word] => word,
        [keyword, word] if keyword == "export" => word,
        _ => return None,
    };
    word.split_once('=').filter(|(name, _)| !name.is_empty() && name.chars().all(is_name))
}

const fn is_name(character: char) -> bool {
    character.is_ascii_alphanumeric() || character == '_'
}

struct Lexer<'t> {
    rest: &'t str,
    line: usize,
    variables: Variables<'t>,
    assigned: BTreeMap<String, String>,
}

impl Lexer<'_> {
    fn advance(&mut self) -> Option<char> {
        let next = self.rest.chars().next()?;
        self.rest = &self.rest[next.len_utf8()..];
        self.line += usize::from(next == '\n');
        Some(next)
    }

    fn command(&mut self) -> Result<Vec<String>, String> {
        let (mut words, mut word) = (Vec::new(), None::<String>);
        while let Some(next) = self.advance() {
            match next {
                '\n' | ';' => break,
                ' ' | '\t' => words.extend(word.take()),
                '#' if word.is_none() => self.rest = self.rest.trim_start_matches(|c| c != '\n'),
                '\'' | '"' => self.quoted(next, word.get_or_insert_default())?,
                '$' => self.expand(word.get_or_insert_default())?,
                '\\' => match self.advance() {
                    Some('\n') if !self.rest.is_empty() => {}
                    Some('\n') | None => return Err("the file ends within a command".to_owned()),
                    Some(' ' | '\t') if word.is_none() => {
                        return Err("remove the blank after the backslash".to_owned());
                    }
                    Some(escaped) => word.get_or_insert_default().push(escaped),
                },
                // Typographic quotes and spaces come from pasted text, and would silently become part of a value.
                _ if "|&<>()`‘’“”".contains(next) || next.is_whitespace() || next.is_control() =>
                {
                    return Err(unexpected(next));
                }
                _ => word.get_or_insert_default().push(next),
            }
        }
        words.extend(word);
        Ok(words)
    }

    fn quoted(&mut self, quote: char, word: &mut String) -> Result<(), String> {
        loop {
            match self.advance().ok_or_else(|| format!("the closing {quote} is missing"))? {
                next if next == quote => return Ok(()),
                next if quote == '\'' => word.push(next),
                '$' => self.expand(word)?,
                '`' => return Err(unexpected('`')),
                '\\' if self.rest.starts_with(['$', '`', '"', '\\', '\n']) => {
                    word.extend(self.advance().filter(|escaped| *escaped != '\n'));
                }
                next => word.push(next),
            }
        }
    }

    /// Appends the value of what follows a `$`.
    fn expand(&mut self, word: &mut String) -> Result<(), String> {
        let rest = self.rest;
        // This is how the export writes a control character.
        if let Some((octal, after)) =
            rest.strip_prefix("(printf '\\").and_then(|it| it.split_once("')"))
        {
            let bytes: Option<Vec<u8>> =
                octal.split('\\').map(|byte| u8::from_str_radix(byte, 8).ok()).collect();
            word.push_str(
                &bytes
                    .and_then(|bytes| String::from_utf8(bytes).ok())
                    .ok_or_else(|| unexpected('$'))?,
            );
            self.rest = after;
            return Ok(());
        }
        let (name, after) = match rest.strip_prefix('{').and_then(|it| it.split_once('}')) {
            Some((name, after)) => (name.strip_suffix(":?").unwrap_or(name), after),
            None => rest.split_at(rest.find(|c| !is_name(c)).unwrap_or(rest.len())),
        };
        if name.is_empty() || !name.chars().all(is_name) {
            return Err(unexpected('$'));
        }
        self.rest = after;
        let value = match self.assigned.get(name) {
            Some(value) => value.clone(),
            None => (self.variables)(name, word)?,
        };
        word.push_str(&value);
        Ok(())
    }
}

fn unexpected(character: char) -> String {
    format!(
        "unexpected character {character:?}; if it is part of a value, put the value in single quotes"
    )
}
