//! Reads passwords from the terminal, standard input or a file. Arguments are visible to every local user, and stay in
//! the shell's history.

use std::io::{BufRead as _, IsTerminal as _, Read as _};

use ratatui::crossterm::event::{self, Event, KeyCode, KeyModifiers};
use ratatui::crossterm::terminal::{disable_raw_mode, enable_raw_mode};
use rota_cib::secret::is_secret;
use rota_edit::error::Error;

use super::input;

/// The suffix of a parameter that names a password file.
const FILE_SUFFIX: &str = "_file";

/// Substitutes passwords: `password=-` prompts for one, and `password_file=PATH` reads it.
///
/// # Errors
/// When a password is empty or cannot be read.
pub fn resolve_passwords(args: &mut [String]) -> Result<(), Error> {
    substitute_passwords(args, |name| Ok(Secret::from_prompt_or_stdin(name)?.text))
}

/// The first line of a file or of standard input, or what the user typed.
#[derive(Default)]
pub struct Secret {
    /// The secret.
    pub text: String,
    /// The secret as earlier releases read it (keeping a byte order mark, up to the first `\n`), if that differs.
    pub legacy_text: Option<String>,
    has_more_lines: bool,
}

impl Secret {
    fn parse(bytes: &[u8]) -> std::io::Result<Self> {
        let first = bytes.split(|byte| *byte == b'\n').next().unwrap_or_default();
        // Fall back to decoding only the first line, because later lines may be in any encoding.
        let all = input::decode_text(bytes).or_else(|_| input::decode_text(first))?;
        let (text, rest) = all.split_once('\n').unwrap_or((&all, ""));
        let legacy = String::from_utf8_lossy(first).trim_end_matches('\r').to_owned();
        Ok(Self {
            text: text.to_owned(),
            legacy_text: (legacy != text).then_some(legacy),
            has_more_lines: !rest.trim().is_empty(),
        })
    }

    /// Reads the first line of a file.
    pub fn from_file(path: &str) -> Result<Self, Error> {
        let secret = input::read_small_file(path)
            .and_then(|bytes| Self::parse(&bytes))
            .map_err(|error| Error::File(format!("{path}: {error}")))?;
        if secret.has_more_lines {
            eprintln!("warning: only the first line of {path} is used");
        }
        Ok(secret)
    }

    fn from_prompt_or_stdin(name: &str) -> std::io::Result<Self> {
        if std::io::stdin().is_terminal() {
            return Ok(Self { text: prompt_hidden(name)?, ..Self::default() });
        }
        let (mut line, mut stdin) = (Vec::new(), std::io::stdin().lock().take(1 << 20));
        stdin.read_until(b'\n', &mut line)?;
        if stdin.limit() == 0 {
            return Err(std::io::Error::other("the input line exceeds the limit of 1 MiB"));
        }
        Self::parse(&line)
    }
}

/// The passphrase of an existing backup.
pub fn read_passphrase(file: Option<&str>) -> Result<Secret, Error> {
    let secret = match file {
        Some(path) => Secret::from_file(path)?,
        None => Secret::from_prompt_or_stdin("passphrase")
            .map_err(|error| Error::File(format!("passphrase: {error}")))?,
    };
    if secret.text.is_empty() && secret.legacy_text.is_none() {
        return Err(missing_passphrase_error());
    }
    Ok(secret)
}

fn missing_passphrase_error() -> Error {
    Error::Usage(
        "no backup passphrase was given: type one, or name a file with --passphrase-file"
            .to_owned(),
    )
}

/// Reads the passphrase for a new backup. On a terminal, the user must enter it twice.
pub fn read_new_passphrase(file: Option<&str>) -> Result<String, Error> {
    let Secret { text, has_more_lines, .. } = read_passphrase(file)?;
    if text.is_empty() {
        return Err(missing_passphrase_error());
    }
    if has_more_lines && text.starts_with('#') || text.starts_with("-----BEGIN") {
        let reason =
            "the first line is a comment or a PEM header; put the passphrase alone in the file";
        return Err(Error::Refused(reason.to_owned()));
    }
    if file.is_none()
        && std::io::stdin().is_terminal()
        && prompt_hidden("repeat the passphrase").ok().as_ref() != Some(&text)
    {
        return Err(Error::Refused("the two passphrases differ; nothing was written".to_owned()));
    }
    Ok(text)
}

/// Like [`resolve_passwords`], with `prompt` as the source for `password=-`.
pub fn substitute_passwords(
    args: &mut [String],
    mut prompt: impl FnMut(&str) -> std::io::Result<String>,
) -> Result<(), Error> {
    for arg in args.iter_mut() {
        let Some((name, value)) = arg.split_once('=') else { continue };
        let file =
            name.strip_suffix(FILE_SUFFIX).filter(|name| is_secret(name) && name.contains("passw"));
        let (name, password) = match file {
            Some(name) => (name, Secret::from_file(value)?.text),
            None if value == "-" && is_secret(name) => {
                let password =
                    prompt(name).map_err(|error| Error::Refused(format!("{name}: {error}")))?;
                (name, password)
            }
            None => continue,
        };
        if password.is_empty() {
            return Err(Error::Refused(format!("{name}: the value is empty; nothing was changed")));
        }
        *arg = format!("{name}={password}");
    }
    Ok(())
}

/// Prompts for input without echo.
fn prompt_hidden(name: &str) -> std::io::Result<String> {
    /// Restores the terminal on drop.
    struct RawModeGuard;
    impl Drop for RawModeGuard {
        fn drop(&mut self) {
            let _ = disable_raw_mode();
            eprintln!();
        }
    }
    eprint!("{name} (input is hidden): ");
    enable_raw_mode()?;
    let _guard = RawModeGuard;
    let mut text = String::new();
    loop {
        let Event::Key(key) = event::read()? else { continue };
        let control = key.modifiers.contains(KeyModifiers::CONTROL);
        match key.code {
            _ if !key.is_press() => {}
            KeyCode::Enter => return Ok(text),
            KeyCode::Esc => return Ok(String::new()),
            KeyCode::Char('c' | 'd') if control => return Ok(String::new()),
            KeyCode::Char('u') if control => text.clear(),
            KeyCode::Char(letter) if !control => text.push(letter),
            KeyCode::Backspace => drop(text.pop()),
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use super::substitute_passwords;

    fn owned_args(args: &[&str]) -> Vec<String> {
        args.iter().map(|word| (*word).to_owned()).collect()
    }

    #[test]
    fn only_password_arguments_are_substituted() {
        let mut file = tempfile::NamedTempFile::new().expect("a file");
        writeln!(file, "from a file \nsecond line").expect("written");
        let path = format!("passwd_file={}", file.path().display());
        let mut args =
            owned_args(&["stonith", "create", "f", "fence_x", "ip=-", "password=-", &path]);
        substitute_passwords(&mut args, |name| Ok(format!("typed for {name}")))
            .expect("there are two");
        let expected = ["ip=-", "password=typed for password", "passwd=from a file "];
        assert_eq!(args[4..], owned_args(&expected));
    }

    #[test]
    fn a_byte_order_mark_is_dropped_but_old_backups_can_still_be_opened() {
        let secret = super::Secret::parse("\u{feff}word\r\n".as_bytes()).unwrap();
        assert_eq!((&*secret.text, secret.legacy_text.as_deref()), ("word", Some("\u{feff}word")));
    }

    #[test]
    fn empty_or_unreadable_password_is_an_error() {
        // An empty value would take the parameter away.
        let mut args = owned_args(&["stonith", "update", "f", "password=-"]);
        assert!(substitute_passwords(&mut args, |_| Ok(String::new())).is_err());
        let mut args = owned_args(&["stonith", "update", "f", "password_file=/nowhere"]);
        assert!(substitute_passwords(&mut args, |_| Ok(String::new())).is_err());
    }
}
