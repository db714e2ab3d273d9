//! `rota config diff` and `rota config apply`: the configuration as a desired-state file.

mod file;
mod variables;

use std::process::ExitCode;

use rota_cib::Cib;
use rota_cib::change::Author;
use rota_ids::strip_instance_suffix;
use rota_status::SchedulerContext;

use super::cib::check_replacement;
use super::topology::agent_cache::CachedAgents;
use crate::args::{Command, CommandArgs, CommandTarget};
use crate::client::Client;
use crate::edit::desired::{plan_change, replay, replay_export};
use crate::edit::{Context, Outcome};
use crate::error::Error;
use crate::host::clock::now;
use crate::transaction::{CibFile, MAX_ATTEMPTS, stop_before_delete};
use file::Declaration;
use variables::Variables;

pub(super) const COMMANDS: &[Command] = &[
    Command::with_exit_code(
        "config diff",
        "FILE [--prune] [--secrets DIR] [--force]",
        "Show what 'config apply' would change; the exit code is 2 if there is a difference",
        |args| DesiredState::load(args)?.diff(),
    )
    .with_target(CommandTarget::Any),
    Command::with_exit_code(
        "config apply",
        "FILE [--prune] [--secrets DIR] [--force] [--wait[=TIME]] [--dry-run]",
        "Make the configuration match a file, as one change\n\nFILE holds CIB XML, or commands as printed by 'rota config --output-format cmd'.",
        |args| match args.has_option("--dry-run") {
            true => DesiredState::load(args)?.diff(),
            false => DesiredState::load(args)?.apply().map(|()| ExitCode::SUCCESS),
        },
    )
    .with_target(CommandTarget::Any),
];

/// The exit code when the configuration differs from the file.
const EXIT_DRIFT: u8 = 2;

struct DesiredState<'a> {
    args: &'a CommandArgs<'a>,
    path: &'a str,
    declaration: Declaration,
    variables: Variables<'a>,
    agents: CachedAgents,
}

impl<'a> DesiredState<'a> {
    fn load(args: &'a CommandArgs<'a>) -> Result<Self, Error> {
        let &[path] = args.positionals() else {
            return Err(Error::Usage("name a FILE, or '-' for standard input".to_owned()));
        };
        let variables = Variables::new(args.value("--secrets"))?;
        let declaration =
            file::read(path, &variables).map_err(|error| variables.redact_error(error))?;
        Ok(Self { args, path, declaration, variables, agents: CachedAgents::default() })
    }

    fn diff(&self) -> Result<ExitCode, Error> {
        let outcome = match self.args.cib_file() {
            Some(path) => self.plan(&CibFile::open(&path)?.cib, None)?,
            None => self.plan_live(&mut Client::connect()?)?.0,
        };
        print_plan(&outcome);
        Ok(if outcome.config.is_some() { ExitCode::from(EXIT_DRIFT) } else { ExitCode::SUCCESS })
    }

    fn apply(&self) -> Result<(), Error> {
        if let Some(path) = self.args.cib_file() {
            let file = CibFile::open(&path)?;
            let outcome = self.plan(&file.cib, None)?;
            print_plan(&outcome);
            let changes = outcome.changes_to_commit(&file.cib, Author::default());
            return file.commit(&changes);
        }
        let mut client = Client::connect()?;
        client.set_write_timeout(self.args.wait_timeout()?);
        client.catch_up()?;
        for attempt in 1..=MAX_ATTEMPTS {
            let (outcome, cib) = self.plan_live(&mut client)?;
            if attempt == 1 {
                print_plan(&outcome);
            }
            let stopped = stop_before_delete(&mut client, &crate::edit::goal::Goal::Settled, &outcome, &cib).inspect_err(|_| {
                eprintln!("The file was not applied. Only 'rota resource delete --force' deletes a resource that does not stop.");
            });
            if stopped? {
                continue;
            }
            let changes = outcome.changes_to_commit(&cib, Author::default());
            match changes.into_iter().try_for_each(|change| client.commit_step(change)) {
                Err(Error::Stale(_)) => {}
                result => return result.and_then(|()| self.finish(&mut client, &outcome, &cib)),
            }
        }
        Err(Error::Stale("the file was not applied, because other clients keep changing the configuration; try again".to_owned()))
    }

    fn finish(&self, client: &mut Client, outcome: &Outcome, before: &Cib) -> Result<(), Error> {
        if outcome.config.is_some() {
            out!("The file was applied.");
        }
        let Some(timeout) = self.args.wait_timeout()? else { return Ok(()) };
        client.wait_idle(timeout)?;
        verify_changed_resources(client, before)
    }

    fn plan_live(&self, client: &mut Client) -> Result<(Outcome, Cib), Error> {
        let (cib, report) = client.cib_and_status()?;
        if !report.quorum {
            return Err(Error::Alone(
                "this node has no quorum, so its configuration may be out of date".to_owned(),
            ));
        }
        Ok((self.plan(&cib, Some(&report.restraint))?, cib))
    }

    fn plan(&self, cib: &Cib, restraint: Option<&SchedulerContext>) -> Result<Outcome, Error> {
        let mut outcome = self
            .plan_unredacted(cib, restraint)
            .map_err(|error| self.variables.redact_error(error))?;
        for text in outcome.messages.iter_mut().chain([&mut outcome.text]) {
            *text = self.variables.redact(text);
        }
        Ok(outcome)
    }

    fn plan_unredacted(
        &self,
        cib: &Cib,
        restraint: Option<&SchedulerContext>,
    ) -> Result<Outcome, Error> {
        let context =
            Context { cib, agents: &self.agents, local_node: None, now: now(), restraint };
        let force = self.args.has_option("--force");
        let ((desired, notes), (baseline, omitted)) = match &self.declaration {
            Declaration::Xml(config) => {
                (((**config).clone(), Vec::new()), (cib.config.clone(), Vec::new()))
            }
            Declaration::Commands(commands) => (
                replay(&context, commands, force)
                    .map_err(|error| file::invalid(self.path, error))?,
                replay_export(&context),
            ),
        };
        let mut outcome = plan_change(&context, self.args, &baseline, desired)?;
        outcome.messages.extend(omitted);
        if let Some(config) = &outcome.config {
            check_replacement(cib, config, force)?;
            outcome.messages.extend(notes);
        }
        Ok(outcome)
    }
}

/// Fails if a new or changed resource should run but does not.
fn verify_changed_resources(client: &mut Client, before: &Cib) -> Result<(), Error> {
    let (cib, report) = client.cib_and_status()?;
    let absent = report.absent_nodes();
    let is_changed =
        |id: &str| cib.config.top_level_resource(id) != before.config.top_level_resource(id);
    let mut failing =
        report.resources.iter().filter(|instance| instance.health(&absent).needs_attention());
    // A clone is available as long as one instance runs.
    let is_available = |id: &str| {
        report
            .resources
            .iter()
            .any(|it| strip_instance_suffix(&it.id) == id && it.is_active(&absent) && !it.failed)
    };
    match failing.find(|it| {
        is_changed(strip_instance_suffix(&it.id)) && !is_available(strip_instance_suffix(&it.id))
    }) {
        Some(instance) => Err(Error::Unsettled(format!(
            "{} does not run: {}",
            instance.id,
            instance.why.as_deref().unwrap_or("it has failed")
        ))),
        None => Ok(()),
    }
}

fn print_plan(outcome: &Outcome) {
    outcome.messages.iter().for_each(|message| eprintln!("{message}"));
    match outcome.config {
        Some(_) => crate::output::print_block(&outcome.text),
        None => out!("No change: the configuration matches the file."),
    }
}
