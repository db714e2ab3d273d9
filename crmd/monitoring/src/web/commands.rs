//! Runs `rota` commands for the web UI as the signed-in user, with the CLI's checks and previews. A browser selects an
//! entry of [`ALLOWED_COMMANDS`] and supplies positional arguments, but cannot pass options.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::process::Stdio;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::process::Command;

use super::error::RequestError;
use crate::limits::{COMMAND_TIMEOUT, NAME_BYTES_MAX, OUTPUT_BYTES_MAX};

/// A command that the web UI may run.
struct AllowedCommand {
    name: &'static str,
    /// The maximum number of positional arguments, such as node or resource names.
    names_max: usize,
    /// The option for a preview, if there is one.
    preview_flag: Option<&'static str>,
    /// The options that are passed when the command is executed rather than previewed.
    run_flags: &'static [&'static str],
    /// Whether the command only reads, so that a read-only token may run it.
    is_query: bool,
}

impl AllowedCommand {
    /// A command with a preview.
    const fn with_preview(name: &'static str, names_max: usize) -> Self {
        Self { name, names_max, preview_flag: Some("--dry-run"), run_flags: &[], is_query: false }
    }

    /// A command without a preview.
    const fn without_preview(
        name: &'static str,
        names_max: usize,
        run_flags: &'static [&'static str],
    ) -> Self {
        Self { name, names_max, preview_flag: None, run_flags, is_query: false }
    }

    const fn query(name: &'static str, names_max: usize, flags: &'static [&'static str]) -> Self {
        Self { is_query: true, ..Self::without_preview(name, names_max, flags) }
    }
}

const JSON: &str = "--output-format=json";

const ALLOWED_COMMANDS: &[AllowedCommand] = &[
    AllowedCommand::with_preview("node standby", 1),
    AllowedCommand::with_preview("node unstandby", 1),
    AllowedCommand::with_preview("node maintenance", 1),
    AllowedCommand::with_preview("node unmaintenance", 1),
    AllowedCommand::with_preview("resource enable", 1),
    AllowedCommand::with_preview("resource disable", 1),
    AllowedCommand::with_preview("resource restart", 2),
    AllowedCommand::with_preview("resource move", 2),
    AllowedCommand::with_preview("resource ban", 2),
    AllowedCommand::with_preview("resource clear", 1),
    AllowedCommand::with_preview("resource cleanup", 1),
    AllowedCommand::with_preview("resource manage", 1),
    AllowedCommand::with_preview("resource unmanage", 1),
    AllowedCommand::with_preview("resource delete", 1),
    AllowedCommand::with_preview("resource op delete", 1),
    AllowedCommand::with_preview("resource group add", 2),
    AllowedCommand::with_preview("resource group delete", 2),
    AllowedCommand::with_preview("resource clone", 1),
    AllowedCommand::with_preview("resource promotable", 1),
    AllowedCommand::with_preview("resource unclone", 1),
    AllowedCommand::with_preview("constraint delete", 1),
    AllowedCommand::with_preview("stonith enable", 1),
    AllowedCommand::with_preview("stonith disable", 1),
    AllowedCommand::with_preview("stonith delete", 1),
    AllowedCommand::query("config", 0, &[JSON]),
    AllowedCommand::query("resource list", 0, &["--nodesc"]),
    AllowedCommand::query("stonith list", 0, &["--nodesc"]),
    AllowedCommand::query("resource describe", 1, &[JSON]),
    AllowedCommand::query("stonith describe", 1, &[JSON]),
    AllowedCommand { run_flags: &["--yes"], ..AllowedCommand::with_preview("history undo", 1) },
    AllowedCommand::without_preview("stonith fence", 1, &[]),
    AllowedCommand::without_preview("stonith confirm", 1, &["--i-verified-it-is-off"]),
    AllowedCommand::query("stonith check", 0, &[JSON]),
    AllowedCommand::query("resource why", 1, &[]),
    AllowedCommand::query("history show", 1, &[]),
    AllowedCommand::query("history", 0, &["--changes", "--limit=200", JSON]),
    AllowedCommand::query("availability", 0, &[JSON]),
];

/// Every possible command, with `x` for each name, for testing against the CLI's grammar.
pub fn example_commands() -> impl Iterator<Item = Vec<&'static str>> {
    ALLOWED_COMMANDS.iter().flat_map(|allowed| {
        let names = std::iter::repeat_n("x", allowed.names_max);
        let args: Vec<&str> = allowed.name.split(' ').chain(names).collect();
        let planned = allowed.preview_flag.map(|plan| [args.as_slice(), &[plan]].concat());
        planned.into_iter().chain([[args.as_slice(), allowed.run_flags].concat()])
    })
}

/// The commands that do more than read.
pub(super) fn change_names() -> impl Iterator<Item = &'static str> {
    ALLOWED_COMMANDS.iter().filter(|allowed| !allowed.is_query).map(|allowed| allowed.name)
}

/// A browser's command request.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CommandRequest {
    /// The command's name.
    pub(super) command: String,
    /// The command's positional arguments, such as node or resource names.
    #[serde(default)]
    pub(super) names: Vec<String>,
    /// Whether to show only the preview.
    #[serde(default)]
    #[serde(rename = "plan")]
    pub(super) dry_run: bool,
}

/// Why a request is rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidCommand {
    /// The command is unknown.
    #[error("the web UI has no such command; use the command line instead (see 'rota help')")]
    Command,
    /// The command has missing, extra or invalid arguments.
    #[error(
        "an argument of the command (a node, resource or history entry) is missing, surplus or invalid"
    )]
    Names,
    /// A preview was requested, but the command has none.
    #[error("this command has no preview")]
    Plan,
}

/// Whether `rota` reads the text as a name. A leading dash would make it an option, and `=` a setting.
pub(super) fn is_valid_name(text: &str) -> bool {
    (1..=NAME_BYTES_MAX).contains(&text.len())
        && !text.starts_with('-')
        && !text.contains(|c: char| c == '=' || c.is_control())
}

impl CommandRequest {
    /// The arguments for `rota`.
    ///
    /// # Errors
    /// When the request is invalid.
    pub fn to_args(&self) -> Result<Vec<&str>, InvalidCommand> {
        let allowed = ALLOWED_COMMANDS
            .iter()
            .find(|allowed| allowed.name == self.command)
            .ok_or(InvalidCommand::Command)?;
        let count = self.names.len();
        if count > allowed.names_max || (count == 0) != (allowed.names_max == 0) {
            return Err(InvalidCommand::Names);
        }
        if !self.names.iter().all(|name| is_valid_name(name)) {
            return Err(InvalidCommand::Names);
        }
        let options = match self.dry_run {
            true => {
                std::slice::from_ref(allowed.preview_flag.as_ref().ok_or(InvalidCommand::Plan)?)
            }
            false => allowed.run_flags,
        };
        let names = self.names.iter().map(String::as_str);
        Ok(allowed.name.split(' ').chain(names).chain(options.iter().copied()).collect())
    }
}

/// Runs `rota` as a user.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CliRunner {
    /// The program and its leading arguments, which begin with `setpriv` for another user.
    pub program: Vec<String>,
    /// The command's complete environment; nothing is inherited from the daemon.
    pub environment: BTreeMap<String, String>,
}

/// A command's result.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub struct CommandOutput {
    /// Whether the command exited successfully.
    #[serde(rename = "good")]
    succeeded: bool,
    /// The command's standard output.
    #[serde(rename = "text")]
    pub(super) stdout: String,
    /// The command's standard error.
    #[serde(rename = "notes")]
    pub(super) stderr: String,
}

impl CommandOutput {
    pub(super) fn into_result(self) -> Result<Self, RequestError> {
        if self.succeeded { Ok(self) } else { Err(RequestError::from_command(&self.stderr)) }
    }

    fn failed(stderr: String) -> Self {
        Self { succeeded: false, stdout: String::new(), stderr }
    }
}

impl CliRunner {
    /// Runs `rota` with `args` until it exits or times out.
    pub async fn run(&self, args: &[impl AsRef<OsStr> + Sync]) -> CommandOutput {
        self.run_with_input(args, "").await
    }

    /// Like [`Self::run`], with this standard input.
    pub async fn run_with_input(
        &self,
        args: &[impl AsRef<OsStr> + Sync],
        input: &str,
    ) -> CommandOutput {
        let Some((program, first)) = self.program.split_first() else {
            return CommandOutput::failed("the program 'rota' was not found".to_owned());
        };
        let mut command = Command::new(program);
        command.args(first).args(args).env_clear().envs(&self.environment).current_dir("/");
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = match command.spawn() {
            Ok(child) => child,
            Err(error) => {
                return CommandOutput::failed(format!("{program} cannot be run: {error}"));
            }
        };
        let (out, stderr) = (child.stdout.take(), child.stderr.take());
        let stdin = child.stdin.take();
        let write = async move {
            // A command that fails early closes the pipe, and reports its own error.
            if let Some(mut stdin) = stdin {
                let _ = stdin.write_all(input.as_bytes()).await;
            }
        };
        let all = async {
            let ((), text, stderr, status) =
                tokio::join!(write, read_limited(out), read_limited(stderr), child.wait());
            (text, stderr, status)
        };
        match tokio::time::timeout(COMMAND_TIMEOUT, all).await {
            Ok((stdout, stderr, Ok(status))) => {
                CommandOutput { succeeded: status.success(), stdout, stderr }
            }
            Ok((_, stderr, Err(error))) => CommandOutput::failed(format!("{stderr}{error}")),
            Err(_) => {
                // Send SIGTERM, so that `rota` can remove temporary constraints, such as a restart's bans.
                if let Some(pid) = child.id().and_then(|id| i32::try_from(id).ok()) {
                    // Ignore errors: the command may have just exited.
                    let _ = kill(Pid::from_raw(pid), Signal::SIGTERM);
                }
                CommandOutput::failed(format!(
                    "the command timed out after {} s; its actions continue, see the pending actions",
                    COMMAND_TIMEOUT.as_secs()
                ))
            }
        }
    }
}

/// Reads a pipe up to the size limit, then closes it.
async fn read_limited(pipe: Option<impl AsyncRead + Unpin>) -> String {
    let mut bytes = Vec::new();
    if let Some(pipe) = pipe {
        // On a read error, keep the output that was read so far.
        let _ = pipe.take(OUTPUT_BYTES_MAX).read_to_end(&mut bytes).await;
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn command_line(json: &str) -> Result<String, InvalidCommand> {
        let request: CommandRequest = serde_json::from_str(json).expect("a question");
        request.to_args().map(|args| args.join(" "))
    }

    #[test]
    fn browser_selects_commands_and_names_but_no_options() {
        let planned = command_line(r#"{"command":"node standby","names":["n1"],"plan":true}"#);
        assert_eq!(planned.as_deref(), Ok("node standby n1 --dry-run"));
        let moved = command_line(r#"{"command":"resource move","names":["web","n2"]}"#);
        assert_eq!(moved.as_deref(), Ok("resource move web n2"));
        let undone = command_line(r#"{"command":"history undo","names":["47"]}"#);
        assert_eq!(undone.as_deref(), Ok("history undo 47 --yes"));

        for (json, why) in [
            (r#"{"command":"cluster destroy"}"#, InvalidCommand::Command),
            (r#"{"command":"node standby"}"#, InvalidCommand::Names),
            (r#"{"command":"node standby","names":["--all"]}"#, InvalidCommand::Names),
            (r#"{"command":"node standby","names":["a","b"]}"#, InvalidCommand::Names),
            (r#"{"command":"resource move","names":["web","lifetime=1s"]}"#, InvalidCommand::Names),
            (r#"{"command":"resource why","names":[""]}"#, InvalidCommand::Names),
            (r#"{"command":"stonith fence","names":["n1"],"plan":true}"#, InvalidCommand::Plan),
        ] {
            assert_eq!(command_line(json), Err(why), "{json}");
        }
    }

    #[tokio::test]
    async fn runner_returns_output_and_exit_status() {
        let sh = ["/bin/sh", "-c", "echo \"$0 $1\"; echo but >&2; exit $2"].map(str::to_owned);
        let runner = CliRunner { program: sh.to_vec(), ..CliRunner::default() };
        let expected =
            |succeeded| CommandOutput { succeeded, stdout: "a b\n".into(), stderr: "but\n".into() };
        assert_eq!(runner.run(&["a", "b", "0"]).await, expected(true));
        assert_eq!(runner.run(&["a", "b", "3"]).await, expected(false));
    }
}
