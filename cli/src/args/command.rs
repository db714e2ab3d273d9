//! A command that does its own input and output.

use std::process::ExitCode;

use super::{Style, Syntax, Words};
use crate::error::{Error, UserError};

/// A command's syntax and handler.
pub struct Command {
    /// Its name and arguments.
    pub syntax: Syntax,
    /// What it works on.
    pub target: Target,
    handler: Handler,
}

/// What a command works on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target {
    /// The running cluster. It is refused with `-f` or `CIB_file`, whose user expects the cluster to stay untouched.
    Cluster,
    /// The cluster or a file.
    Any,
    /// Neither. It is refused with `-f`.
    Local,
}

#[derive(Clone, Copy)]
enum Handler {
    Plain(fn(&Words<'_>) -> Result<(), Error>),
    WithCode(fn(&Words<'_>) -> Result<ExitCode, Error>),
    /// Prints the description.
    None,
}

impl Command {
    /// A command on the running cluster.
    pub const fn new(
        name: &'static str,
        takes: &'static str,
        does: &'static str,
        run: fn(&Words<'_>) -> Result<(), Error>,
    ) -> Self {
        Self {
            syntax: Syntax::new(name, takes, does, Style::Plain),
            target: Target::Cluster,
            handler: Handler::Plain(run),
        }
    }

    /// As [`Command::new`], for a handler that chooses its exit code.
    pub const fn with_code(
        name: &'static str,
        takes: &'static str,
        does: &'static str,
        run: fn(&Words<'_>) -> Result<ExitCode, Error>,
    ) -> Self {
        Self {
            syntax: Syntax::new(name, takes, does, Style::Plain),
            target: Target::Cluster,
            handler: Handler::WithCode(run),
        }
    }

    /// A pcs command that is unnecessary with Rota. It prints `why` and succeeds.
    pub const fn unnecessary(name: &'static str, why: &'static str) -> Self {
        Self::foreign(name, why, Style::Hidden)
    }

    /// A command of another tool that is refused with advice.
    pub const fn unsupported(name: &'static str, advice: &'static str) -> Self {
        Self::foreign(name, "", Style::Unsupported(advice))
    }

    /// A command of another tool that has a different name in Rota.
    pub const fn renamed(name: &'static str, new: &'static str) -> Self {
        Self::foreign(name, "", Style::Renamed(new))
    }

    const fn foreign(name: &'static str, does: &'static str, style: Style) -> Self {
        Self {
            syntax: Syntax::new(name, "[ARGUMENT…]", does, style),
            target: Target::Any,
            handler: Handler::None,
        }
    }

    /// Sets the target.
    pub const fn on(self, target: Target) -> Self {
        Self { target, ..self }
    }

    /// Passes the arguments to the handler verbatim.
    pub const fn raw(mut self) -> Self {
        self.syntax.style = Style::Raw;
        self.on(Target::Local)
    }

    /// Omits the command from help.
    pub const fn hidden(mut self) -> Self {
        self.syntax.style = Style::Hidden;
        self
    }

    /// Sets [`Syntax::implied`].
    pub const fn implying(mut self, flags: &'static [&'static str]) -> Self {
        self.syntax.implied = flags;
        self
    }

    /// Runs the handler, unless a CIB file was named that it would ignore.
    pub fn run(&self, words: &Words<'_>) -> Result<ExitCode, Error> {
        let name = || self.syntax.path().collect::<Vec<_>>().join(" ");
        match (self.target, words.file_option()) {
            (Target::Cluster, _) if words.file().is_some() => {
                return Err(UserError::OnlyLive(name()).into());
            }
            (Target::Local, Some(file)) => {
                return Err(Error::Usage(format!(
                    "option -f does not apply to 'rota {}'. To run a Pacemaker-compatible tool \
                     ('rota compat') on a file, set the environment variable CIB_file={file}",
                    name()
                )));
            }
            _ => {}
        }
        match self.handler {
            Handler::Plain(run) => run(words)?,
            Handler::WithCode(run) => return run(words),
            Handler::None => out!("{}", self.syntax.does),
        }
        Ok(ExitCode::SUCCESS)
    }
}
