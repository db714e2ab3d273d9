//! The input and the result of a command.

use std::borrow::Cow;
use std::cell::RefCell;
use std::path::PathBuf;

use rota_cib::change::{Author, Change, Configure, Edit, diff};
use rota_cib::id_generator::IdGenerator;
use rota_cib::validate::errors;
use rota_cib::validate::ids::duplicates;
use rota_cib::zone::Zone;
use rota_cib::{Cib, Config, Text};
use rota_scheduler::Options;
use rota_status::SchedulerContext;
use rota_status::evaluation::Evaluator;
use rota_types::{WallTime, strip_instance_suffix};

use super::agents::AgentMetadata;
use super::goal::Goal;
use super::lint;
use super::promotion_scores::PromotedRoleMove;
use crate::args::CommandArgs;
use crate::document::limits;
use crate::error::UserError;

/// The input of a command.
#[derive(Clone, Copy)]
pub struct Context<'a> {
    /// The current CIB, from the cluster or from a file.
    pub cib: &'a Cib,
    /// Agent metadata.
    pub agents: &'a dyn AgentMetadata,
    /// The name of the node on which the command runs, if it is a cluster node.
    pub local_node: Option<&'a str>,
    /// The current time, for constraints that expire.
    pub now: WallTime,
    /// The time zone of dates that name none.
    pub zone: &'a Zone,
    /// Returns this host's watchdog device if it is `softdog`. Only an edit that enables watchdogs calls it.
    pub softdog_device: fn() -> Option<PathBuf>,
    /// Scheduler input that is not in the CIB, such as the DC's restrictions on fencing; `None` for a file.
    pub scheduler_context: Option<&'a SchedulerContext>,
}

impl Context<'_> {
    /// The evaluator for this CIB. A saved CIB is evaluated at its execution date.
    pub(super) fn evaluator(&self) -> Evaluator<'_> {
        let now = self.cib.header.execution_date.map_or(self.now, WallTime);
        Evaluator::new(self.scheduler_context, now, self.zone.clone())
    }

    /// The scheduler options.
    pub(super) fn scheduler_options(&self) -> Options {
        let zone = self.zone;
        match self.scheduler_context {
            Some(scheduler_context) => scheduler_context.clone().into_options(zone.clone()),
            None => Options { explain: true, zone: zone.clone(), ..Options::default() },
        }
    }

    /// A CIB as the DC would pass it to the scheduler.
    pub(super) fn scheduler_input<'c>(&self, cib: &'c Cib) -> Cow<'c, Cib> {
        let zone = self.zone;
        self.scheduler_context
            .map_or(Cow::Borrowed(cib), |known| known.scheduler_input(cib, self.now, zone))
    }
}

/// The result of a command.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Outcome {
    /// The configuration after the command; `None` if it is unchanged.
    pub config: Option<Config>,
    /// Edits that apply to any configuration version, and so are committed without a version check.
    pub edits: Vec<Edit>,
    /// Changes to the status section, committed after the configuration change.
    pub changes: Vec<Change>,
    /// The text to print on standard output.
    pub text: String,
    /// Warnings and notes to print on standard error, one sentence each.
    pub messages: Vec<String>,
    /// How long `--wait` waits for the resulting actions; `None` without `--wait`.
    pub wait: Option<WaitTimeout>,
    /// Whether errors in the resulting configuration were accepted by `--force`.
    pub force: bool,
    /// Whether the command was a yes/no query (`rota status query`) whose answer is no.
    pub is_no: bool,
    /// The ids of temporary constraints or meta attribute sets, to remove once the resource has moved or stopped.
    pub remove_when_settled: Vec<String>,
    /// A moved promoted role, which must stay on its new node after the temporary constraints are removed.
    pub moved_role: Option<PromotedRoleMove>,
    /// The restart to wait for, if the command restarts a resource.
    pub restart: Option<Restart>,
    /// Whether resources are deleted even if the cluster cannot stop them.
    pub skips_stop: bool,
    /// The deleted resources, which must have stopped when the command returns.
    pub deleted: Vec<Text>,
    /// A new remote or guest node, for which a join token is printed.
    pub new_node: Option<Text>,
}

/// A restart: the resource to stop, and how many instances must run again.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Restart {
    /// The id of the resource to restart.
    pub resource: Text,
    /// The node on which to restart the resource; `None` means all nodes.
    pub node: Option<Text>,
    /// The number of active instances before the restart.
    pub places: usize,
    /// The number of promoted instances before the restart.
    pub promoted: usize,
}

impl Restart {
    /// Whether an instance with this id and these parents belongs to the resource.
    pub fn includes_instance(&self, id: &str, parents: &[Text]) -> bool {
        strip_instance_suffix(id) == self.resource
            || parents.iter().any(|parent| strip_instance_suffix(parent) == self.resource)
    }
}

impl Outcome {
    /// The changes to commit, in order. Edits computed from `cib` are refused if the configuration has changed since.
    pub fn changes_to_commit(&self, cib: &Cib, author: Author) -> Vec<Change> {
        let configure = |base, edits| {
            let author = author.clone();
            Change::Configure(Configure { base, edits, force: self.force, author })
        };
        let versioned = self
            .config
            .as_ref()
            .map(|config| configure(Some(cib.header.version), diff(&cib.config, config)));
        let unversioned = (!self.edits.is_empty()).then(|| configure(None, self.edits.clone()));
        versioned.into_iter().chain(unversioned).chain(self.changes.iter().cloned()).collect()
    }
}

/// The time limit of `--wait`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WaitTimeout {
    /// Wait without a time limit.
    Forever,
    /// Wait for at most this many seconds.
    Seconds(u64),
}

/// An output format.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OutputFormat {
    /// Plain text.
    Text,
    /// JSON.
    Json,
    /// Commands that recreate the configuration.
    Cmd,
}

/// A running command: its working copy of the configuration, and its result so far.
pub struct EditSession<'a> {
    /// The command's input: the current CIB, agent metadata and time.
    pub(super) context: Context<'a>,
    /// The command line.
    pub(super) args: &'a CommandArgs<'a>,
    /// The working copy of the configuration, which the command edits.
    pub(super) config: Config,
    /// The output and changes collected so far; see [`Outcome`].
    pub(super) outcome: Outcome,
    /// What the command is meant to achieve.
    pub(super) goal: Goal,
    /// Whether the command is one of a desired-state file, and so sees an incomplete configuration.
    pub(super) is_replayed: bool,
    /// The problems that `--force` has overridden.
    pub(super) overridden: RefCell<Vec<String>>,
}

impl<'a> EditSession<'a> {
    /// Starts from a copy of the current configuration.
    pub(super) fn new(context: &Context<'a>, args: &'a CommandArgs<'a>) -> Self {
        let (config, outcome) = (context.cib.config.clone(), Outcome::default());
        Self {
            context: *context,
            args,
            config,
            outcome,
            goal: Goal::Settled,
            is_replayed: false,
            overridden: RefCell::default(),
        }
    }

    /// Whether an option was given.
    pub(super) fn has_option(&self, option: &str) -> bool {
        self.args.has_option(option)
    }

    /// Marks options as read, so that they are accepted even when they change nothing.
    pub(super) fn accept_options(&self, options: &[&str]) {
        for option in options {
            self.args.has_option(option);
        }
    }

    /// Whether `--force` was given.
    pub(super) fn is_forced(&self) -> bool {
        self.args.has_option("--force")
    }

    /// Creates an id generator that avoids all ids in the working configuration.
    pub(super) fn id_allocator(&self) -> IdGenerator {
        IdGenerator::avoiding_all_ids(&self.config)
    }

    /// Adds a message for standard error.
    pub(super) fn add_message(&mut self, message: impl Into<String>) {
        self.outcome.messages.push(message.into());
    }

    /// The format that `--output-format` asks for; `supported` are those that the command can write.
    pub(super) fn output_format(
        &self,
        supported: &[OutputFormat],
    ) -> Result<OutputFormat, UserError> {
        let name = |format: OutputFormat| match format {
            OutputFormat::Text => "text",
            OutputFormat::Json => "json",
            OutputFormat::Cmd => "cmd",
        };
        let Some(requested) = self.args.value("--output-format") else {
            return Ok(OutputFormat::Text);
        };
        supported.iter().copied().find(|format| name(*format) == requested).ok_or_else(|| {
            let supported: Vec<&str> = supported.iter().map(|format| name(*format)).collect();
            let advice = format!("use {}", supported.join(", "));
            UserError::refused(
                format!("this command does not support the format '{requested}'"),
                advice,
            )
        })
    }

    /// Writes JSON or commands if `--output-format` asks for them. Returns whether it did.
    pub(super) fn write_json_or_commands(
        &mut self,
        json: impl FnOnce(&Config) -> serde_json::Value,
        commands: impl FnOnce(&Config) -> Vec<String>,
    ) -> Result<bool, UserError> {
        match self.output_format(&[OutputFormat::Text, OutputFormat::Json, OutputFormat::Cmd])? {
            OutputFormat::Text => return Ok(false),
            OutputFormat::Json => self.write_json(&json(&self.config)),
            OutputFormat::Cmd => {
                commands(&self.config).iter().for_each(|line| self.write_line(line))
            }
        }
        Ok(true)
    }

    /// Appends JSON to the output.
    pub(super) fn write_json(&mut self, value: &serde_json::Value) {
        self.write_line(format!("{value:#}"));
    }

    /// Appends a line to the output.
    pub(super) fn write_line(&mut self, line: impl AsRef<str>) {
        self.outcome.text.push_str(line.as_ref());
        self.outcome.text.push('\n');
    }

    /// Records `problem` as overridden if `--force` was given. Returns whether it was.
    pub(super) fn try_override(&self, problem: String) -> bool {
        self.overridden.borrow_mut().extend(self.is_forced().then_some(problem));
        self.is_forced()
    }

    /// Fails with `problem`, or with `--force` only warns.
    pub(super) fn fail_unless_forced(
        &mut self,
        problem: impl Into<String>,
    ) -> Result<(), UserError> {
        let problem = problem.into();
        if !self.try_override(problem.clone()) {
            return Err(UserError::needs_force(problem));
        }
        self.add_message(format!("warning: {problem}"));
        Ok(())
    }

    /// Ends the session: validates the edited configuration, and returns the command's outcome.
    pub(super) fn finish(mut self) -> Result<Outcome, UserError> {
        self.args.reject_unused_options()?;
        self.outcome.force = self.is_forced();
        self.outcome.wait = self.wait_timeout()?;
        if self.config == self.context.cib.config {
            return Ok(self.outcome);
        }
        limits::check_size_limits(&self.context.cib.config, &self.config)?;
        super::guards::check(&mut self)?;
        let mut found = errors(&self.config);
        if !found.is_empty() && !self.is_forced() {
            let before = errors(&self.context.cib.config);
            found.retain(|finding| !before.contains(finding));
            if !found.is_empty() {
                return Err(UserError::Invalid(found));
            }
        }
        // A duplicate id makes the configuration unreadable, so it cannot be forced.
        let before = std::cell::LazyCell::new(|| duplicates(&self.context.cib.config));
        if let Some(new) = duplicates(&self.config).into_iter().find(|one| !before.contains(one)) {
            return Err(UserError::Taken(new.id.to_string()));
        }
        self.outcome.messages.extend(lint::new_warnings(&self.config, &self.context.cib.config));
        self.outcome.config = Some(self.config);
        Ok(self.outcome)
    }

    fn wait_timeout(&self) -> Result<Option<WaitTimeout>, UserError> {
        if !self.args.has_option("--wait") {
            return Ok(None);
        }
        let Some(text) = self.args.value("--wait") else { return Ok(Some(WaitTimeout::Forever)) };
        match rota_cib::value::parse_duration(text) {
            Some(time) => Ok(Some(WaitTimeout::Seconds(time.as_secs()))),
            None => Err(UserError::refused(
                format!("'{text}' is not a valid time"),
                "write --wait, --wait=30 or --wait=2min",
            )),
        }
    }
}
