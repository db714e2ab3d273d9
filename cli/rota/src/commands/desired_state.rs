//! `rota config diff` and `rota config apply`: the configuration as a desired-state file.

mod file;
mod output;
mod variables;

use std::process::ExitCode;

use rota_cib::Cib;
use rota_cib::change::Author;
use rota_client::client::Client;
use rota_client::command::{Command, CommandTarget};
use rota_client::host::clock::{now, zone};
use rota_client::host::input;
use rota_client::out;
use rota_client::transaction::Deletion;
use rota_client::transaction::verify::{StateBeforeCommand, verify_goal};
use rota_client::transaction::{Attempts, CibFile};
use rota_edit::args::{Arguments, CommandArgs};
use rota_edit::desired::{Desired, Plan, plan_change, replay, replay_export};
use rota_edit::error::Error;
use rota_edit::{Context, Outcome};
use rota_status::SchedulerContext;

use super::cib::check_replacement;
use super::topology::agent_cache::CachedAgents;
use file::Declaration;
use output::Format;
use variables::Variables;

pub(super) const COMMANDS: &[Command] = &[
    Command::with_exit_code(
        "config diff",
        "FILE [--prune] [--owner NAME] [--secrets DIR] [--force] [--output-format FORMAT]",
        "Show what 'config apply' would change; the exit code is 2 if there is a difference",
        |args| DesiredState::load(args)?.diff(),
    )
    .with_target(CommandTarget::Any),
    Command::with_exit_code(
        "config apply",
        "FILE [--prune] [--owner NAME] [--secrets DIR] [--force] [--wait[=TIME]] [--dry-run] [--output-format FORMAT]",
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

/// What `rota config apply` would commit for the file `path` with the content `text`. `flags` may hold `--prune` and
/// `--force`. Only the file's variables and password files are read from the host.
///
/// # Errors
/// When the file is invalid, or its change is refused.
pub fn apply_file(
    context: &Context<'_>,
    path: &str,
    text: &str,
    flags: &[&'static str],
) -> Result<Outcome, Error> {
    let options = flags.iter().map(|flag| (*flag, None)).collect();
    let arguments = Arguments { options, ..Arguments::default() };
    Ok(DesiredState::parse(&arguments.view(), path, text)?.plan_in(context)?.outcome)
}

struct DesiredState<'a> {
    args: &'a CommandArgs<'a>,
    path: &'a str,
    owner: String,
    format: Format,
    declaration: Declaration,
    variables: Variables<'a>,
    agents: CachedAgents,
}

impl<'a> DesiredState<'a> {
    fn load(args: &'a CommandArgs<'a>) -> Result<Self, Error> {
        let &[path] = args.positionals() else {
            return Err(Error::Usage("name a FILE, or '-' for standard input".to_owned()));
        };
        let text = input::read_xml(path).map_err(|error| Error::unreadable_file(path, &error))?;
        Self::parse(args, path, &text)
    }

    fn parse(args: &'a CommandArgs<'a>, path: &'a str, text: &str) -> Result<Self, Error> {
        let owner = args.value("--owner").map_or_else(|| file::default_owner(path), str::to_owned);
        if owner.is_empty() || owner.contains(char::is_control) {
            return Err(Error::Usage(
                "the file needs a printable name; give --owner NAME".to_owned(),
            ));
        }
        let format = Format::parse(args.value("--output-format"))?;
        let variables = Variables::new(args.value("--secrets"))?;
        let declaration =
            file::parse(path, text, &variables).map_err(|error| variables.redact_error(error))?;
        Ok(Self {
            args,
            path,
            owner,
            format,
            declaration,
            variables,
            agents: CachedAgents::default(),
        })
    }

    fn diff(&self) -> Result<ExitCode, Error> {
        let plan = match rota_client::host::cib_file(self.args) {
            Some(path) => self.plan(&CibFile::open(&path)?.cib, None)?,
            None => self.plan_live(&mut Client::connect()?)?.0,
        };
        self.print(&plan);
        Ok(if plan.differences.is_empty() { ExitCode::SUCCESS } else { ExitCode::from(EXIT_DRIFT) })
    }

    fn print(&self, plan: &Plan) {
        self.format.print(plan, &self.owner, &|text| self.variables.redact(text));
    }

    fn apply(&self) -> Result<(), Error> {
        if let Some(path) = rota_client::host::cib_file(self.args) {
            let file = CibFile::open(&path)?;
            let plan = self.plan(&file.cib, None)?;
            self.print(&plan);
            let changes = plan.outcome.changes_to_commit(&file.cib, Author::default());
            return file.commit(&changes);
        }
        let mut client = Client::connect()?;
        client.set_write_timeout(self.args.wait_timeout()?);
        client.catch_up()?;
        let mut attempts = Attempts::default();
        while attempts.begin() {
            let (plan, cib) = self.plan_live(&mut client)?;
            if attempts.is_first() {
                self.print(&plan);
            }
            let deletion = match Deletion::prepare(&mut client, &plan.outcome, &cib) {
                Ok(Some(deletion)) => deletion,
                Ok(None) => {
                    attempts.record_stop();
                    continue;
                }
                Err(Error::Stale(_)) => continue,
                Err(error) => {
                    eprintln!(
                        "The file was not applied. Only 'rota resource delete --force' deletes a resource that does not stop."
                    );
                    return Err(error);
                }
            };
            let changes = plan.outcome.changes_to_commit(&cib, Author::default());
            match changes.into_iter().try_for_each(|change| client.commit_step(change)) {
                Err(Error::Stale(_)) => {}
                Err(error) => return Err(error),
                Ok(()) => return self.finish(&mut client, &plan, &deletion, &cib),
            }
        }
        Err(attempts.exhausted(Error::Stale("the file was not applied, because other clients keep changing the configuration; try again".to_owned())))
    }

    fn finish(
        &self,
        client: &mut Client,
        plan: &Plan,
        deletion: &Deletion,
        before: &Cib,
    ) -> Result<(), Error> {
        if !plan.differences.is_empty() && self.format == Format::Text {
            out!("The file was applied.");
        }
        let timeout = self.args.wait_timeout()?;
        let before = StateBeforeCommand { cib: before, fenced: None };
        deletion.await_stops(client, timeout, &before)?;
        let Some(timeout) = timeout else { return Ok(()) };
        client.wait_idle(timeout)?;
        let lines = verify_goal(client, &plan.goal, &before)?;
        lines.iter().filter(|_| self.format == Format::Text).for_each(|line| out!("{line}"));
        Ok(())
    }

    fn plan_live(&self, client: &mut Client) -> Result<(Plan, Cib), Error> {
        let (cib, report) = client.cib_and_status()?;
        if !report.quorum {
            return Err(Error::Alone(
                "this node has no quorum, so its configuration may be out of date".to_owned(),
            ));
        }
        Ok((self.plan(&cib, Some(&report.scheduler_context))?, cib))
    }

    fn plan(&self, cib: &Cib, scheduler_context: Option<&SchedulerContext>) -> Result<Plan, Error> {
        let context = Context {
            cib,
            agents: &self.agents,
            local_node: None,
            now: now(),
            scheduler_context,
            zone: zone(),
            softdog_device: rota_client::host::watchdogs::selected_softdog,
        };
        self.plan_in(&context).map_err(|error| self.variables.redact_error(error))
    }

    fn plan_in(&self, context: &Context<'_>) -> Result<Plan, Error> {
        let force = self.args.has_option("--force");
        let ((config, source), (baseline, omitted)) = match &self.declaration {
            Declaration::Xml(config, source) => {
                (((**config).clone(), source.clone()), (context.cib.config.clone(), Vec::new()))
            }
            Declaration::Commands(commands) => (
                replay(context, commands, force)
                    .map_err(|error| file::invalid(self.path, error))?,
                replay_export(context),
            ),
        };
        let desired = Desired { owner: self.owner.clone(), config, baseline, source };
        let mut plan = plan_change(context, self.args, desired)?;
        plan.outcome.messages.extend(omitted);
        if let Some(config) = &plan.outcome.config {
            check_replacement(context.cib, config, force)?;
        }
        Ok(plan)
    }
}
