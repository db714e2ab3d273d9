//! A command that does its own input and output.

use std::process::ExitCode;

use rota_edit::args::{CommandArgs, ParseStyle, Syntax};
use rota_edit::error::{Error, UserError};

/// A command's syntax and handler.
pub struct Command {
    /// The command's name and accepted arguments.
    pub syntax: Syntax,
    /// Whether the command works on the running cluster, on a CIB file, or on neither.
    pub target: CommandTarget,
    handler: Handler,
}

/// What a command works on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CommandTarget {
    /// The command needs the running cluster. It is refused with `-f` or `CIB_file`, because the user then expects the
    /// cluster to stay untouched.
    Cluster,
    /// The command works on either the running cluster or a CIB file.
    Any,
    /// The command uses neither the cluster nor a CIB file, and is refused with `-f`.
    Local,
}

#[derive(Clone, Copy)]
enum Handler {
    Plain(fn(&CommandArgs<'_>) -> Result<(), Error>),
    WithExitCode(fn(&CommandArgs<'_>) -> Result<ExitCode, Error>),
    /// The command only prints its own description.
    PrintDescription,
}

impl Command {
    /// Declares a command that works on the running cluster.
    pub const fn new(
        name: &'static str,
        usage: &'static str,
        description: &'static str,
        run: fn(&CommandArgs<'_>) -> Result<(), Error>,
    ) -> Self {
        Self {
            syntax: Syntax::new(name, usage, description, ParseStyle::Plain),
            target: CommandTarget::Cluster,
            handler: Handler::Plain(run),
        }
    }

    /// As [`Command::new`], for a handler that chooses its exit code.
    pub const fn with_exit_code(
        name: &'static str,
        usage: &'static str,
        description: &'static str,
        run: fn(&CommandArgs<'_>) -> Result<ExitCode, Error>,
    ) -> Self {
        Self {
            syntax: Syntax::new(name, usage, description, ParseStyle::Plain),
            target: CommandTarget::Cluster,
            handler: Handler::WithExitCode(run),
        }
    }

    /// A pcs command that is unnecessary with Rota. It prints `reason` and succeeds.
    pub const fn no_op(name: &'static str, reason: &'static str) -> Self {
        Self::without_handler(name, reason, ParseStyle::Hidden)
    }

    /// A command of another tool that is refused with advice.
    pub const fn unsupported(name: &'static str, advice: &'static str) -> Self {
        Self::without_handler(name, "", ParseStyle::Unsupported(advice))
    }

    /// A command of another tool that has a different name in Rota.
    pub const fn renamed(name: &'static str, new_name: &'static str) -> Self {
        Self::without_handler(name, "", ParseStyle::Renamed(new_name))
    }

    const fn without_handler(
        name: &'static str,
        description: &'static str,
        style: ParseStyle,
    ) -> Self {
        Self {
            syntax: Syntax::new(name, "[ARGUMENT…]", description, style),
            target: CommandTarget::Any,
            handler: Handler::PrintDescription,
        }
    }

    /// Sets whether the command works on the running cluster, on a CIB file, or on neither.
    pub const fn with_target(self, target: CommandTarget) -> Self {
        Self { target, ..self }
    }

    /// Passes the arguments to the handler verbatim.
    pub const fn with_raw_args(mut self) -> Self {
        self.syntax.style = ParseStyle::Raw;
        self.with_target(CommandTarget::Local)
    }

    /// Omits the command from help.
    pub const fn hidden(mut self) -> Self {
        self.syntax.style = ParseStyle::Hidden;
        self
    }

    /// Sets [`Syntax::implied`]: the pcs flags that are accepted but have no effect.
    pub const fn with_implied_flags(mut self, flags: &'static [&'static str]) -> Self {
        self.syntax.implied = flags;
        self
    }

    /// Runs the command's handler. Fails if the user named a CIB file that the command would ignore.
    pub fn run(&self, args: &CommandArgs<'_>) -> Result<ExitCode, Error> {
        let name = || self.syntax.path().collect::<Vec<_>>().join(" ");
        match (self.target, args.file_option()) {
            (CommandTarget::Cluster, _) if crate::host::cib_file(args).is_some() => {
                return Err(UserError::OnlyLive(name()).into());
            }
            (CommandTarget::Local, Some(file)) => {
                return Err(Error::Usage(format!(
                    "option -f does not apply to 'rota {}'. To run a Pacemaker-compatible tool \
                     ('rota compat') on a file, set the environment variable CIB_file={file}",
                    name()
                )));
            }
            _ => {}
        }
        match self.handler {
            Handler::Plain(run) => run(args)?,
            Handler::WithExitCode(run) => return run(args),
            Handler::PrintDescription => out!("{}", self.syntax.does),
        }
        Ok(ExitCode::SUCCESS)
    }
}
