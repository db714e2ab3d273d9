//! The parsed arguments of a command.

use std::cell::RefCell;
use std::time::Duration;

use rota_cib::value::parse_duration;

use crate::error::{Error, UserError};

/// A parsed command line, without the command's name.
#[derive(Clone, Debug, Default)]
pub struct Arguments {
    /// The positional arguments.
    pub tail: Vec<String>,
    /// The command's options with their dashes, and their values.
    pub options: Vec<(&'static str, Option<String>)>,
    /// The CIB file given with `-f`.
    pub file: Option<String>,
    /// The settings directory given with `--config-dir`.
    pub directory: Option<String>,
    /// `--request-timeout`, unless the command declares that option itself.
    pub request_timeout: Option<Duration>,
    /// Whether the program was called as `pcs`.
    pub is_pcs: bool,
}

impl Arguments {
    /// Borrows the arguments in the form that command handlers receive.
    pub fn view(&self) -> CommandArgs<'_> {
        CommandArgs {
            positionals: self.tail.iter().map(String::as_str).collect(),
            arguments: self,
            queried_options: RefCell::default(),
        }
    }
}

/// A handler's view of its arguments. It records which options the handler reads.
pub struct CommandArgs<'a> {
    arguments: &'a Arguments,
    positionals: Vec<&'a str>,
    queried_options: RefCell<Vec<&'static str>>,
}

impl<'a> CommandArgs<'a> {
    /// The time limit of `--wait` without a value.
    pub const DEFAULT_WAIT_TIMEOUT: Duration = Duration::from_secs(24 * 3600);

    /// The positional arguments.
    pub fn positionals(&self) -> &[&'a str] {
        &self.positionals
    }

    /// The positional arguments as a slice of `String`s.
    pub fn positional_strings(&self) -> &'a [String] {
        &self.arguments.tail
    }

    /// Whether an option was given.
    pub fn has_option(&self, name: &str) -> bool {
        let found = self.arguments.options.iter().find(|(known, _)| *known == name);
        self.queried_options.borrow_mut().extend(found.map(|(known, _)| known));
        found.is_some()
    }

    /// The value of an option.
    pub fn value(&self, name: &str) -> Option<&'a str> {
        self.values(name).pop()
    }

    /// The values of an option that may be repeated.
    pub fn values(&self, name: &str) -> Vec<&'a str> {
        self.has_option(name);
        let given = self.arguments.options.iter().filter(|(known, _)| *known == name);
        given.filter_map(|(_, value)| value.as_deref()).collect()
    }

    /// The time limit of `--wait`, if it was given.
    pub fn wait_timeout(&self) -> Result<Option<Duration>, Error> {
        let Some(text) = self.value("--wait") else {
            return Ok(self.has_option("--wait").then_some(Self::DEFAULT_WAIT_TIMEOUT));
        };
        parse_duration(text).map(Some).ok_or_else(|| Error::invalid_duration(text))
    }

    /// The value of `-f`.
    pub fn file_option(&self) -> Option<&'a str> {
        self.arguments.file.as_deref()
    }

    /// Whether the program was called as `pcs`.
    pub const fn is_pcs(&self) -> bool {
        self.arguments.is_pcs
    }

    /// Refuses options that the handler did not read, since they would have no effect.
    pub fn reject_unused_options(&self) -> Result<(), UserError> {
        let queried = self.queried_options.borrow();
        let is_read = |name| ["--force", "--wait"].contains(name) || queried.contains(name);
        match self.arguments.options.iter().find(|(name, _)| !is_read(name)) {
            None => Ok(()),
            Some((name, _)) => Err(UserError::refused(
                format!("'{name}' does not apply to this command"),
                "omit it",
            )),
        }
    }
}
