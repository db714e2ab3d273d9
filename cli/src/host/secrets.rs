//! Passwords of fence devices and services: from the terminal, standard input or a file. In an
//! argument every user of the host can read them while the command runs, and the shell keeps them.

use std::io::IsTerminal as _;

use ratatui::crossterm::event::{self, Event, KeyCode, KeyModifiers};
use ratatui::crossterm::terminal::{disable_raw_mode, enable_raw_mode};
use rota_cib::secret::is_secret;

use crate::error::Error;

/// The end of a name whose value is the path of a file with a password in it.
const FILE: &str = "_file";

/// Puts the passwords in their places: `password=-` asks for it, `password_file=PATH` reads it.
///
/// # Errors
/// When there is none to be had.
pub fn take_in(args: &mut [String]) -> Result<(), Error> {
    replace(args, |name| match std::io::stdin().is_terminal() {
        true => typed(name),
        false => line(&mut std::io::stdin().lock()),
    })?;
    Ok(())
}

/// A passphrase: the first line of a file or of standard input, or what somebody types; twice if it `is_new`.
///
/// # Errors
/// When there is none, or two different ones were typed.
pub fn passphrase(file: Option<&str>, is_new: bool) -> Result<String, Error> {
    let is_typed = file.is_none() && std::io::stdin().is_terminal();
    let found = match file {
        Some(path) => {
            std::fs::File::open(path).and_then(|file| line(&mut std::io::BufReader::new(file)))
        }
        None if is_typed => typed("passphrase"),
        None => line(&mut std::io::stdin().lock()),
    };
    let found =
        found.map_err(|error| Error::File(format!("{}: {error}", file.unwrap_or("passphrase"))))?;
    if found.is_empty() {
        let why = "no passphrase was given: type one, or name a file with --passphrase-file";
        return Err(Error::Usage(why.to_owned()));
    }
    if is_typed && is_new && typed("once more").ok().as_ref() != Some(&found) {
        return Err(Error::Refused("the two passphrases differ; nothing was written".to_owned()));
    }
    Ok(found)
}

fn replace(
    args: &mut [String],
    mut ask: impl FnMut(&str) -> std::io::Result<String>,
) -> Result<(), Error> {
    for arg in args.iter_mut() {
        let Some((name, value)) = arg.split_once('=') else { continue };
        let file = name.strip_suffix(FILE).filter(|name| is_secret(name) && name.contains("passw"));
        let (name, found) = match file {
            Some(name) => {
                let opened = std::fs::File::open(value);
                let found = opened.and_then(|file| line(&mut std::io::BufReader::new(file)));
                (name, found.map_err(|error| Error::File(format!("{value}: {error}")))?)
            }
            None if value == "-" && is_secret(name) => {
                let found =
                    ask(name).map_err(|error| Error::Refused(format!("{name}: {error}")))?;
                (name, found)
            }
            None => continue,
        };
        if found.is_empty() {
            return Err(Error::Refused(format!("{name}: nothing was given; nothing was changed")));
        }
        *arg = format!("{name}={found}");
    }
    Ok(())
}

/// The next line, without its end.
fn line(from: &mut impl std::io::BufRead) -> std::io::Result<String> {
    let mut line = String::new();
    from.read_line(&mut line)?;
    Ok(line.trim_end_matches(['\n', '\r']).to_owned())
}

/// What somebody types, which the terminal does not show.
fn typed(name: &str) -> std::io::Result<String> {
    /// Gives the terminal back whatever happens.
    struct Unseen;
    impl Drop for Unseen {
        fn drop(&mut self) {
            let _ = disable_raw_mode();
            eprintln!();
        }
    }
    eprint!("{name} (it is not shown): ");
    enable_raw_mode()?;
    let _unseen = Unseen;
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

    use super::replace;

    fn words(words: &[&str]) -> Vec<String> {
        words.iter().map(|word| (*word).to_owned()).collect()
    }

    #[test]
    fn a_password_comes_from_outside_and_all_else_stays() {
        let mut file = tempfile::NamedTempFile::new().expect("a file");
        writeln!(file, "from a file \nsecond line").expect("written");
        let path = format!("passwd_file={}", file.path().display());
        let mut args = words(&["stonith", "create", "f", "fence_x", "ip=-", "password=-", &path]);
        replace(&mut args, |name| Ok(format!("typed for {name}"))).expect("there are two");
        let wanted = ["ip=-", "password=typed for password", "passwd=from a file "];
        assert_eq!(args[4..], words(&wanted));
    }

    #[test]
    fn no_password_is_no_empty_one() {
        // An empty value would take the parameter away.
        let mut args = words(&["stonith", "update", "f", "password=-"]);
        assert!(replace(&mut args, |_| Ok(String::new())).is_err());
        let mut args = words(&["stonith", "update", "f", "password_file=/nowhere"]);
        assert!(replace(&mut args, |_| Ok(String::new())).is_err());
    }
}
