//! Runs `rota` commands for the web UI as the signed-in user, with the CLI's checks and previews. A browser selects a
//! row of [`VERBS`] and its names, and cannot pass options.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::process::Stdio;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::process::Command;

use crate::limits::{ANSWER_BYTES_MAX, COMMAND_PATIENCE, NAME_BYTES_MAX};

/// A command that the web UI may run.
struct Verb {
    words: &'static str,
    /// How many names may follow.
    names_max: usize,
    /// The option for a preview, if there is one.
    plan: Option<&'static str>,
    /// The options for the real run.
    does: &'static [&'static str],
}

impl Verb {
    /// A command with a preview.
    const fn change(words: &'static str, names_max: usize) -> Self {
        Self { words, names_max, plan: Some("--dry-run"), does: &[] }
    }

    /// A command without a preview.
    const fn at_once(words: &'static str, names_max: usize, does: &'static [&'static str]) -> Self {
        Self { words, names_max, plan: None, does }
    }
}

const JSON: &str = "--output-format=json";

const VERBS: &[Verb] = &[
    Verb::change("node standby", 1),
    Verb::change("node unstandby", 1),
    Verb::change("node maintenance", 1),
    Verb::change("node unmaintenance", 1),
    Verb::change("resource enable", 1),
    Verb::change("resource disable", 1),
    Verb::change("resource restart", 1),
    Verb::change("resource move", 2),
    Verb::change("resource clear", 1),
    Verb::change("resource cleanup", 1),
    Verb::change("resource manage", 1),
    Verb::change("resource unmanage", 1),
    Verb::change("resource delete", 1),
    Verb::change("resource op delete", 1),
    Verb::change("resource group add", 2),
    Verb::change("resource group delete", 2),
    Verb::change("resource clone", 1),
    Verb::change("resource promotable", 1),
    Verb::change("resource unclone", 1),
    Verb::change("constraint delete", 1),
    Verb::change("stonith enable", 1),
    Verb::change("stonith disable", 1),
    Verb::change("stonith delete", 1),
    Verb::at_once("config", 0, &[JSON]),
    Verb::at_once("resource list", 0, &["--nodesc"]),
    Verb::at_once("stonith list", 0, &["--nodesc"]),
    Verb::at_once("resource describe", 1, &[JSON]),
    Verb::at_once("stonith describe", 1, &[JSON]),
    Verb { does: &["--yes"], ..Verb::change("history undo", 1) },
    Verb::at_once("stonith fence", 1, &[]),
    Verb::at_once("stonith confirm", 1, &["--i-verified-it-is-off"]),
    Verb::at_once("stonith check", 0, &[JSON]),
    Verb::at_once("resource why", 1, &[]),
    Verb::at_once("history show", 1, &[]),
    Verb::at_once("history", 0, &["--changes", "--limit=200", JSON]),
    Verb::at_once("availability", 0, &[JSON]),
];

/// Every possible command, with `x` for each name, for testing against the CLI's grammar.
pub fn all() -> impl Iterator<Item = Vec<&'static str>> {
    VERBS.iter().flat_map(|verb| {
        let names = std::iter::repeat_n("x", verb.names_max);
        let words: Vec<&str> = verb.words.split(' ').chain(names).collect();
        let planned = verb.plan.map(|plan| [words.as_slice(), &[plan]].concat());
        planned.into_iter().chain([[words.as_slice(), verb.does].concat()])
    })
}

/// A browser's command request.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Wanted {
    /// The command's name.
    command: String,
    /// Its arguments.
    #[serde(default)]
    names: Vec<String>,
    /// Whether to show only the preview.
    #[serde(default)]
    plan: bool,
}

/// Why a request is rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unknown {
    /// The command is unknown.
    #[error("the web UI has no such command; use the command line instead (see 'rota help')")]
    Command,
    /// Names are missing, surplus or invalid.
    #[error(
        "the web UI sent a command whose argument (a node, resource or history entry) is missing or invalid; reload \
     the page and try again"
    )]
    Names,
    /// The command has no preview.
    #[error("the web UI cannot preview the effect of this command")]
    Plan,
}

/// Whether `rota` reads the text as a name. A leading dash would make it an option, and `=` a setting.
pub(super) fn is_name(text: &str) -> bool {
    (1..=NAME_BYTES_MAX).contains(&text.len())
        && !text.starts_with('-')
        && !text.contains(|c: char| c == '=' || c.is_control())
}

impl Wanted {
    /// The arguments for `rota`.
    ///
    /// # Errors
    /// When the request is invalid.
    pub fn words(&self) -> Result<Vec<&str>, Unknown> {
        let verb = VERBS.iter().find(|verb| verb.words == self.command).ok_or(Unknown::Command)?;
        let count = self.names.len();
        if count > verb.names_max || (count == 0) != (verb.names_max == 0) {
            return Err(Unknown::Names);
        }
        if !self.names.iter().all(|name| is_name(name)) {
            return Err(Unknown::Names);
        }
        let options = match self.plan {
            true => std::slice::from_ref(verb.plan.as_ref().ok_or(Unknown::Plan)?),
            false => verb.does,
        };
        let names = self.names.iter().map(String::as_str);
        Ok(verb.words.split(' ').chain(names).chain(options.iter().copied()).collect())
    }
}

/// Runs `rota` as a user.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Runner {
    /// The program and its leading arguments, which begin with `setpriv` for another user.
    pub program: Vec<String>,
    /// All of its environment.
    pub environment: BTreeMap<String, String>,
}

/// A command's result.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub struct Answer {
    /// Whether it succeeded.
    good: bool,
    /// Its output.
    text: String,
    /// Its error output.
    notes: String,
}

impl Answer {
    fn failed(notes: String) -> Self {
        Self { good: false, text: String::new(), notes }
    }
}

impl Runner {
    /// Runs `rota WORDS…` until it exits or times out.
    pub async fn run(&self, words: &[impl AsRef<OsStr> + Sync]) -> Answer {
        self.run_with_input(words, "").await
    }

    /// Like [`Self::run`], with this standard input.
    pub async fn run_with_input(&self, words: &[impl AsRef<OsStr> + Sync], input: &str) -> Answer {
        let Some((program, first)) = self.program.split_first() else {
            return Answer::failed("the program 'rota' was not found".to_owned());
        };
        let mut command = Command::new(program);
        command.args(first).args(words).env_clear().envs(&self.environment).current_dir("/");
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = match command.spawn() {
            Ok(child) => child,
            Err(error) => return Answer::failed(format!("{program} cannot be run: {error}")),
        };
        let (out, notes) = (child.stdout.take(), child.stderr.take());
        let stdin = child.stdin.take();
        let write = async move {
            // A command that fails early closes the pipe, and reports its own error.
            if let Some(mut stdin) = stdin {
                let _ = stdin.write_all(input.as_bytes()).await;
            }
        };
        let all = async {
            let ((), text, notes, status) =
                tokio::join!(write, read(out), read(notes), child.wait());
            (text, notes, status)
        };
        match tokio::time::timeout(COMMAND_PATIENCE, all).await {
            Ok((text, notes, Ok(status))) => Answer { good: status.success(), text, notes },
            Ok((_, notes, Err(error))) => Answer::failed(format!("{notes}{error}")),
            Err(_) => {
                // SIGTERM lets it remove temporary constraints, such as the bans of a restart.
                if let Some(pid) = child.id().and_then(|id| i32::try_from(id).ok()) {
                    // It may have ended just now.
                    let _ = kill(Pid::from_raw(pid), Signal::SIGTERM);
                }
                Answer::failed(format!(
                    "the command timed out after {} s; its actions continue, see the pending actions",
                    COMMAND_PATIENCE.as_secs()
                ))
            }
        }
    }
}

/// Reads a pipe up to the size limit, then closes it.
async fn read(pipe: Option<impl AsyncRead + Unpin>) -> String {
    let mut bytes = Vec::new();
    if let Some(pipe) = pipe {
        // What was read before an error counts.
        let _ = pipe.take(ANSWER_BYTES_MAX).read_to_end(&mut bytes).await;
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(json: &str) -> Result<String, Unknown> {
        let wanted: Wanted = serde_json::from_str(json).expect("a question");
        wanted.words().map(|words| words.join(" "))
    }

    #[test]
    fn browser_selects_commands_and_names_but_no_options() {
        let planned = words(r#"{"command":"node standby","names":["n1"],"plan":true}"#);
        assert_eq!(planned.as_deref(), Ok("node standby n1 --dry-run"));
        let moved = words(r#"{"command":"resource move","names":["web","n2"]}"#);
        assert_eq!(moved.as_deref(), Ok("resource move web n2"));
        let undone = words(r#"{"command":"history undo","names":["47"]}"#);
        assert_eq!(undone.as_deref(), Ok("history undo 47 --yes"));

        for (json, why) in [
            (r#"{"command":"cluster destroy"}"#, Unknown::Command),
            (r#"{"command":"node standby"}"#, Unknown::Names),
            (r#"{"command":"node standby","names":["--all"]}"#, Unknown::Names),
            (r#"{"command":"node standby","names":["a","b"]}"#, Unknown::Names),
            (r#"{"command":"resource move","names":["web","lifetime=1s"]}"#, Unknown::Names),
            (r#"{"command":"resource why","names":[""]}"#, Unknown::Names),
            (r#"{"command":"stonith fence","names":["n1"],"plan":true}"#, Unknown::Plan),
        ] {
            assert_eq!(words(json), Err(why), "{json}");
        }
    }

    #[tokio::test]
    async fn runner_returns_output_and_exit_status() {
        let sh = ["/bin/sh", "-c", "echo \"$0 $1\"; echo but >&2; exit $2"].map(str::to_owned);
        let runner = Runner { program: sh.to_vec(), ..Runner::default() };
        let wanted = |good| Answer { good, text: "a b\n".into(), notes: "but\n".into() };
        assert_eq!(runner.run(&["a", "b", "0"]).await, wanted(true));
        assert_eq!(runner.run(&["a", "b", "3"]).await, wanted(false));
    }
}
