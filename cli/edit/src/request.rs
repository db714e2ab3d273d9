//! A parsed command on the CIB.

use super::command::{CibCommand, CibScope};
use super::goal::Goal;
use super::preview::{PreviewOptions, outage_warnings};
use super::session::{Context, EditSession, Outcome};
use super::{cib_commands, node_names, property};
use crate::args::{self, Arguments};
use crate::error::UserError;

/// A command with its arguments. The cluster, a file and a dry run all get their edit from [`EditRequest::run`].
pub struct EditRequest {
    /// The command.
    pub verb: &'static CibCommand,
    /// Its arguments.
    pub arguments: Arguments,
}

impl EditRequest {
    /// Parses a command line that Rota generated internally.
    pub fn parse(args: &[String]) -> Result<Self, UserError> {
        let (verbs, syntaxes): (Vec<_>, Vec<_>) =
            cib_commands().map(|verb| (verb, &verb.syntax)).unzip();
        let (index, arguments) = args::parse(&syntaxes, args)?;
        Ok(Self { verb: verbs[index], arguments })
    }

    /// Computes the command's output and changes.
    pub fn run(&self, context: &Context<'_>) -> Result<Outcome, UserError> {
        self.run_with_goal(context).map(|(outcome, _)| outcome)
    }

    /// Like [`Self::run`], and also returns what the command is meant to achieve.
    pub fn run_with_goal(&self, context: &Context<'_>) -> Result<(Outcome, Goal), UserError> {
        self.run_session(context, false).map(|(outcome, goal, _)| (outcome, goal))
    }

    /// Runs a command of a desired-state file. Also returns the problems in its arguments that `--force` overrode.
    pub(super) fn replay(
        &self,
        context: &Context<'_>,
    ) -> Result<(Outcome, Vec<String>), UserError> {
        self.run_session(context, true).map(|(outcome, _, overridden)| (outcome, overridden))
    }

    fn run_session(
        &self,
        context: &Context<'_>,
        is_replayed: bool,
    ) -> Result<(Outcome, Goal, Vec<String>), UserError> {
        let args = self.arguments.view();
        let mut session = EditSession { is_replayed, ..EditSession::new(context, &args) };
        let positionals =
            node_names::canonicalize_node_args(&session, &self.verb.syntax, args.positionals());
        let positionals: Vec<&str> = positionals.iter().map(String::as_str).collect();
        (self.verb.handler)(&mut session, &positionals).map_err(|error| match error {
            UserError::Form => UserError::Usage(self.verb.syntax.usage_lines()),
            error => error,
        })?;
        let preview = PreviewOptions::from_args(self.verb, &args);
        let overridden = session.overridden.take();
        let goal = std::mem::replace(&mut session.goal, Goal::Settled);
        let mut outcome = session.finish()?;
        if preview.needs_scheduler() {
            outcome = preview.preview_or_refuse(context, outcome, &positionals)?;
        } else if matches!(goal, Goal::Drained(_)) && !is_replayed {
            outcome.messages.extend(outage_warnings(context, &outcome)?);
        }
        Ok((outcome, goal, overridden))
    }

    /// The command's name, its positional arguments, and the names of its options.
    pub fn command_line(&self) -> Vec<String> {
        let options = self.arguments.options.iter().map(|(name, _)| (*name).to_owned());
        self.verb
            .syntax
            .path()
            .map(str::to_owned)
            .chain(self.arguments.tail.iter().cloned())
            .chain(options)
            .collect()
    }

    /// Whether the command requests a change, even one that turns out to be a no-op.
    pub fn is_change(&self) -> bool {
        let args = self.arguments.view();
        (self.verb.is_change)(args.positionals())
            && !args.has_option("--dry-run")
            && !args.has_option("--simulate")
    }

    /// The resource ids whose [`rota_cib::Config::excerpt`] suffices for this command. `None` if the whole CIB is
    /// needed, as it is whenever an option is given.
    pub fn excerpt_resource_ids(&self) -> Option<Vec<String>> {
        let ids = self.arguments.tail.iter().filter(|word| !word.contains('='));
        (self.verb.cib_scope == CibScope::Named && self.arguments.options.is_empty())
            .then(|| ids.cloned().collect())
    }

    /// How much of the CIB the command needs to read.
    pub fn required_cib_scope(&self) -> CibScope {
        match self.decisive_cib_scope() {
            // `--wait` needs the operation history, to report the nodes on which the resource ran.
            CibScope::Named if self.arguments.view().has_option("--wait") => CibScope::Histories,
            needs => needs,
        }
    }

    /// How much of the CIB decides what the command changes.
    pub fn decisive_cib_scope(&self) -> CibScope {
        let args = self.arguments.view();
        match self.verb.cib_scope {
            _ if PreviewOptions::from_args(self.verb, &args).needs_scheduler() => {
                CibScope::Histories
            }
            _ if self.verb.syntax.name == "property set" => {
                property::required_cib_scope(args.positionals())
            }
            needs => needs,
        }
    }
}
