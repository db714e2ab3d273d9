//! The input and the result of a command.

use std::borrow::Cow;

use rota_cib::change::{Author, Change, Configure, Edit, diff};
use rota_cib::fresh::Ids;
use rota_cib::validate::errors;
use rota_cib::validate::ids::doubled;
use rota_cib::{Cib, Config, Text};
use rota_ids::{WallTime, leaf};
use rota_policy::Options;
use rota_status::Restraint;

use super::agents::AgentMetadata;
use super::pointless;
use super::scores::MovedRole;
use crate::args::Words;
use crate::document::limits;
use crate::error::UserError;

/// The input of a command.
#[derive(Clone, Copy)]
pub struct Context<'a> {
    /// The cluster's state, or that of a file.
    pub cib: &'a Cib,
    /// Agent metadata.
    pub agents: &'a dyn AgentMetadata,
    /// The name of the node on which the command runs, if it is a cluster node.
    pub local_node: Option<&'a str>,
    /// The current time, for constraints that expire.
    pub now: WallTime,
    /// The DC's restrictions on fencing; `None` for a file.
    pub restraint: Option<&'a Restraint>,
}

impl Context<'_> {
    /// The scheduler options.
    pub(super) fn planning(&self) -> Options {
        let zone = rota_settings::system_zone();
        match self.restraint {
            Some(restraint) => restraint.clone().into_options(zone),
            None => Options { explain: true, zone, ..Options::default() },
        }
    }

    /// A CIB as the DC would pass it to the scheduler.
    pub(super) fn foreseen<'c>(&self, cib: &'c Cib) -> Cow<'c, Cib> {
        let zone = rota_settings::system_zone();
        self.restraint.map_or(Cow::Borrowed(cib), |known| known.foreseen(cib, self.now, &zone))
    }
}

/// The result of a command.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Outcome {
    /// The configuration after the command; none if it is to stay as it is.
    pub config: Option<Config>,
    /// Edits that need no base version.
    pub edits: Vec<Edit>,
    /// Changes of the status, to be made after that of the configuration.
    pub changes: Vec<Change>,
    /// The answer, for standard output.
    pub text: String,
    /// Remarks, for standard error; each a sentence.
    pub messages: Vec<String>,
    /// Whether to wait for the resulting actions.
    pub wait: Option<Wait>,
    /// Whether errors in the resulting configuration were accepted by `--force`.
    pub force: bool,
    /// Whether a question was asked and the answer is no.
    pub is_no: bool,
    /// The ids of temporary constraints or meta attribute sets, to remove after a move or the stop of a restart.
    pub remove_when_settled: Vec<String>,
    /// A promoted role that must stay on its new node after they are removed.
    pub moved_role: Option<MovedRole>,
    /// The restart, if the command is one.
    pub restart: Option<Restart>,
    /// An intermediate configuration that stops resources before their deletion.
    pub stopped_first: Option<Config>,
    /// The deleted resources, which must have stopped when the command returns.
    pub deleted: Vec<Text>,
    /// A new remote or guest node, for which a join token is printed.
    pub new_node: Option<Text>,
}

/// A restart: the resource to stop, and how many instances must run again.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Restart {
    /// The resource.
    pub resource: Text,
    /// The node where it is to stop; everywhere, if none was named.
    pub node: Option<Text>,
    /// The number of active instances before the restart.
    pub places: usize,
    /// The number of promoted instances before the restart.
    pub promoted: usize,
}

impl Restart {
    /// Whether an instance with this id and these parents belongs to the resource.
    pub fn is_about(&self, id: &str, parents: &[Text]) -> bool {
        leaf(id) == self.resource || parents.iter().any(|parent| leaf(parent) == self.resource)
    }
}

impl Outcome {
    /// The changes to commit, in order. Those derived from `cib` are refused if the configuration has changed since.
    pub fn changes_for(&self, cib: &Cib, author: Author) -> Vec<Change> {
        let configure = |base, edits| {
            let author = author.clone();
            Change::Configure(Configure { base, edits, force: self.force, author })
        };
        let worked_out = self
            .config
            .as_ref()
            .map(|config| configure(Some(cib.header.version), diff(&cib.config, config)));
        let simple = (!self.edits.is_empty()).then(|| configure(None, self.edits.clone()));
        worked_out.into_iter().chain(simple).chain(self.changes.iter().cloned()).collect()
    }
}

/// How long to wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wait {
    /// As long as it takes.
    Forever,
    /// At most this many seconds.
    Seconds(u64),
}

/// An output format.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Format {
    /// Plain text.
    Text,
    /// JSON.
    Json,
    /// Commands that recreate the configuration.
    Cmd,
}

/// A running command: its working copy of the configuration, and its result so far.
pub struct Work<'a> {
    /// The input.
    pub(super) context: Context<'a>,
    /// The command line.
    pub(super) words: &'a Words<'a>,
    /// The configuration that results.
    pub(super) config: Config,
    /// See [`Outcome`].
    pub(super) out: Outcome,
}

impl<'a> Work<'a> {
    /// Starts from a copy of the current configuration.
    pub(super) fn new(context: &Context<'a>, words: &'a Words<'a>) -> Self {
        let (config, out) = (context.cib.config.clone(), Outcome::default());
        Self { context: *context, words, config, out }
    }

    /// Whether an option was given.
    pub(super) fn has(&self, option: &str) -> bool {
        self.words.has(option)
    }

    /// Marks options as read, so that they are accepted even when they change nothing.
    pub(super) fn does_anyway(&self, options: &[&str]) {
        for option in options {
            self.words.has(option);
        }
    }

    /// Whether `--force` was given.
    pub(super) fn forced(&self) -> bool {
        self.words.has("--force")
    }

    /// Makes new ids for the configuration as it is now.
    pub(super) fn ids(&self) -> Ids {
        Ids::all(&self.config)
    }

    /// Adds a message for standard error.
    pub(super) fn remark(&mut self, message: impl Into<String>) {
        self.out.messages.push(message.into());
    }

    /// The format that `--output-format` asks for; `known` are those that the command can write.
    pub(super) fn format(&self, known: &[Format]) -> Result<Format, UserError> {
        let name = |format: Format| match format {
            Format::Text => "text",
            Format::Json => "json",
            Format::Cmd => "cmd",
        };
        let Some(asked) = self.words.value("--output-format") else { return Ok(Format::Text) };
        known.iter().copied().find(|format| name(*format) == asked).ok_or_else(|| {
            let known: Vec<&str> = known.iter().map(|format| name(*format)).collect();
            let advice = format!("use {}", known.join(", "));
            UserError::refused(
                format!("this command does not support the format '{asked}'"),
                advice,
            )
        })
    }

    /// Writes JSON or commands if `--output-format` asks for them. Returns whether it did.
    pub(super) fn for_programs(
        &mut self,
        json: impl FnOnce(&Config) -> serde_json::Value,
        commands: impl FnOnce(&Config) -> Vec<String>,
    ) -> Result<bool, UserError> {
        match self.format(&[Format::Text, Format::Json, Format::Cmd])? {
            Format::Text => return Ok(false),
            Format::Json => self.json(&json(&self.config)),
            Format::Cmd => commands(&self.config).iter().for_each(|line| self.line(line)),
        }
        Ok(true)
    }

    /// Appends JSON to the output.
    pub(super) fn json(&mut self, value: &serde_json::Value) {
        self.line(format!("{value:#}"));
    }

    /// Appends a line to the output.
    pub(super) fn line(&mut self, line: impl AsRef<str>) {
        self.out.text.push_str(line.as_ref());
        self.out.text.push('\n');
    }

    /// Fails with `what`, or with `--force` only warns.
    pub(super) fn unless_forced(&mut self, what: impl Into<String>) -> Result<(), UserError> {
        let what = what.into();
        if !self.forced() {
            return Err(UserError::unless_forced(what));
        }
        self.remark(format!("warning: {what}"));
        Ok(())
    }

    /// Validates and returns the result.
    pub(super) fn finish(mut self) -> Result<Outcome, UserError> {
        self.words.refuse_unread()?;
        self.out.force = self.forced();
        self.out.wait = self.wait()?;
        if self.config == self.context.cib.config {
            return Ok(self.out);
        }
        limits::check(&self.context.cib.config, &self.config)?;
        let mut found = errors(&self.config);
        if !found.is_empty() && !self.forced() {
            let before = errors(&self.context.cib.config);
            found.retain(|finding| !before.contains(finding));
            if !found.is_empty() {
                return Err(UserError::Invalid(found));
            }
        }
        // A duplicate id makes the configuration unreadable, so it cannot be forced.
        let before = std::cell::LazyCell::new(|| doubled(&self.context.cib.config));
        if let Some(new) = doubled(&self.config).into_iter().find(|one| !before.contains(one)) {
            return Err(UserError::Taken(new.id.to_string()));
        }
        self.out.messages.extend(pointless::new_in(&self.config, &self.context.cib.config));
        self.out.config = Some(self.config);
        Ok(self.out)
    }

    fn wait(&self) -> Result<Option<Wait>, UserError> {
        if !self.words.has("--wait") {
            return Ok(None);
        }
        let Some(text) = self.words.value("--wait") else { return Ok(Some(Wait::Forever)) };
        match rota_cib::value::parse_duration(text) {
            Some(time) => Ok(Some(Wait::Seconds(time.as_secs()))),
            None => Err(UserError::refused(
                format!("'{text}' is not a valid time"),
                "write --wait, --wait=30 or --wait=2min",
            )),
        }
    }
}
