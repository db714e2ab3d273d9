//! What a command works on, and what comes out of it.

use std::borrow::Cow;

use rota_cib::change::{Author, Change, Configure, Edit, diff};
use rota_cib::fresh::Ids;
use rota_cib::validate::errors;
use rota_cib::validate::ids::doubled;
use rota_cib::{Cib, Config, Text};
use rota_ids::{WallTime, leaf};
use rota_node::report::Restraint;
use rota_policy::Options;

use super::agents::AgentMetadata;
use super::pointless;
use super::scores::MovedRole;
use crate::args::Words;
use crate::document::limits;
use crate::error::UserError;

/// What a command may know.
#[derive(Clone, Copy)]
pub struct Context<'a> {
    /// The cluster's state, or that of a file.
    pub cib: &'a Cib,
    /// What agents there are and what they take.
    pub agents: &'a dyn AgentMetadata,
    /// The name of the node on which the command runs, if it is a cluster node.
    pub local_node: Option<&'a str>,
    /// The time (for constraints with an end).
    pub now: WallTime,
    /// Whom the DC does not fence, if the Cib is that of a living cluster.
    pub restraint: Option<&'a Restraint>,
}

impl Context<'_> {
    /// What plans for the Cib are made with.
    pub(super) fn planning(&self) -> Options {
        let zone = rota_settings::system_zone();
        match self.restraint {
            Some(restraint) => restraint.clone().into_options(zone),
            None => Options { explain: true, zone, ..Options::default() },
        }
    }

    /// A Cib as the DC would plan with it.
    pub(super) fn foreseen<'c>(&self, cib: &'c Cib) -> Cow<'c, Cib> {
        let zone = rota_settings::system_zone();
        self.restraint.map_or(Cow::Borrowed(cib), |known| known.foreseen(cib, self.now, &zone))
    }
}

/// What comes out of a command.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Outcome {
    /// The configuration after the command; none if it is to stay as it is.
    pub config: Option<Config>,
    /// Edits that are right whatever the configuration is by the time they are made.
    pub edits: Vec<Edit>,
    /// Changes of the status, to be made after that of the configuration.
    pub changes: Vec<Change>,
    /// The answer, for standard output.
    pub text: String,
    /// Remarks, for standard error; each a sentence.
    pub messages: Vec<String>,
    /// Whether to wait until the cluster has done what follows from it.
    pub wait: Option<Wait>,
    /// Whether errors in the resulting configuration were accepted by `--force`.
    pub force: bool,
    /// Whether a question was asked and the answer is no.
    pub is_no: bool,
    /// Constraints to be removed once the cluster has settled (those of a move), or what they stop has stopped
    /// (those of a restart, which also may be a set of meta attributes).
    pub remove_when_settled: Vec<String>,
    /// A role that moves, and is to stay where it went when those constraints are gone.
    pub moved_role: Option<MovedRole>,
    /// What is to be restarted, if the command is about that.
    pub restart: Option<Restart>,
    /// The configuration that is to have stopped what is deleted before it is.
    pub stopped_first: Option<Config>,
    /// Resources that are gone from the configuration, and are not to run any more when the command ends.
    pub deleted: Vec<Text>,
    /// A new remote or guest node, for which a join token is printed.
    pub new_node: Option<Text>,
}

/// A restart: what has to stop, and how much of it is to run again.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Restart {
    /// The resource.
    pub resource: Text,
    /// The node where it is to stop; everywhere, if none was named.
    pub node: Option<Text>,
    /// In how many places it was active.
    pub places: usize,
    /// In how many of them it was promoted.
    pub promoted: usize,
}

impl Restart {
    /// Whether an instance is the resource or a part of it, by its id and those around it.
    pub fn is_about(&self, id: &str, parents: &[Text]) -> bool {
        leaf(id) == self.resource || parents.iter().any(|parent| leaf(parent) == self.resource)
    }
}

impl Outcome {
    /// The changes to ask the cluster for, in order; `cib` is the one that the command worked on.
    /// What was worked out on it is refused by the cluster if the configuration has changed since
    /// then.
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

/// How an answer is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Format {
    /// For people.
    Text,
    /// For programs.
    Json,
    /// As commands that would make the same.
    Cmd,
}

/// A command at work: a copy of the configuration to be changed, and what has come out so far.
pub struct Work<'a> {
    /// What may be known.
    pub(super) context: Context<'a>,
    /// The command line.
    pub(super) words: &'a Words<'a>,
    /// The configuration that results.
    pub(super) config: Config,
    /// See [`Outcome`].
    pub(super) out: Outcome,
}

impl<'a> Work<'a> {
    /// The beginning.
    pub(super) fn new(context: &Context<'a>, words: &'a Words<'a>) -> Self {
        let (config, out) = (context.cib.config.clone(), Outcome::default());
        Self { context: *context, words, config, out }
    }

    /// Whether an option is there.
    pub(super) fn has(&self, option: &str) -> bool {
        self.words.has(option)
    }

    /// Options that ask for what is done in any case, or for more of what there may be none of.
    pub(super) fn does_anyway(&self, options: &[&str]) {
        for option in options {
            self.words.has(option);
        }
    }

    /// Whether `--force` is there.
    pub(super) fn forced(&self) -> bool {
        self.words.has("--force")
    }

    /// Makes new ids for the configuration as it is now.
    pub(super) fn ids(&self) -> Ids {
        Ids::all(&self.config)
    }

    /// A remark for people.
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

    /// The answer for a program, if `--output-format` asks for one.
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

    /// An object as the answer.
    pub(super) fn json(&mut self, value: &serde_json::Value) {
        self.line(format!("{value:#}"));
    }

    /// A line of the answer.
    pub(super) fn line(&mut self, line: impl AsRef<str>) {
        self.out.text.push_str(line.as_ref());
        self.out.text.push('\n');
    }

    /// Something that is wrong, but can be forced.
    pub(super) fn unless_forced(&mut self, what: impl Into<String>) -> Result<(), UserError> {
        let what = what.into();
        if !self.forced() {
            return Err(UserError::unless_forced(what));
        }
        self.remark(format!("warning: {what}"));
        Ok(())
    }

    /// Checks the result and gives it out.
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
        // Nobody could read the configuration any more: that is not forced.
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
