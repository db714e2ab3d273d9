//! Replacements for Pacemaker's and Corosync's tools.
//!
//! One file a tool; each parses its own arguments as the real tool does and answers in its
//! format. Start-up time matters here: agents call these several times per operation.

mod args;
mod attrd_updater;
mod attribute;
mod cibadmin;
mod corosync;
mod crm_attribute;
mod crm_diff;
mod crm_error;
mod crm_failcount;
mod crm_mon;
mod crm_node;
mod crm_report;
mod crm_resource;
mod crm_rule;
mod crm_shadow;
mod crm_simulate;
mod crm_ticket;
mod crm_verify;
mod crmadmin;
mod fail;
mod install;
mod iso8601;
mod metadata;
mod pacemakerd;

mod result;
mod source;
mod stonith_admin;

use std::process::ExitCode;

use crate::args::Command;
use crate::emulated::{BUILD, FEATURE_SET, PCS, VERSION};
use crate::error::Error;
use crate::view::View;
pub use crm_mon::Only;
pub use crm_simulate::prepared as prepared_for_simulation;
use fail::Outcome;

/// A tool's entry point.
type Run = fn(&[String]) -> Outcome;

/// A tool: its name, its options, how it is run.
type Known = (&'static str, &'static [args::Spec], Run);

/// All tools.
const TOOLS: &[Known] = &[
    ("attrd_updater", attrd_updater::SPECS, attrd_updater::run),
    ("cibadmin", cibadmin::SPECS, cibadmin::run),
    ("corosync-cfgtool", corosync::LINKS, corosync::cfgtool),
    ("corosync-cmapctl", corosync::KEYS, corosync::cmapctl),
    ("corosync-quorumtool", corosync::QUORUM, corosync::quorumtool),
    ("crm_attribute", crm_attribute::SPECS, crm_attribute::run),
    ("crm_diff", crm_diff::SPECS, crm_diff::run),
    ("crm_error", crm_error::SPECS, crm_error::run),
    ("crm_failcount", crm_failcount::SPECS, crm_failcount::run),
    ("crm_master", crm_attribute::MASTER, crm_attribute::master),
    ("crm_mon", crm_mon::SPECS, crm_mon::run),
    ("crm_node", crm_node::SPECS, crm_node::run),
    ("crm_report", crm_report::SPECS, crm_report::run),
    ("crm_resource", crm_resource::SPECS, crm_resource::run),
    ("crm_rule", crm_rule::SPECS, crm_rule::run),
    ("crm_shadow", crm_shadow::SPECS, crm_shadow::run),
    ("crm_simulate", crm_simulate::SPECS, crm_simulate::run),
    ("crm_standby", crm_attribute::STANDBY, crm_attribute::standby),
    ("crm_ticket", crm_ticket::SPECS, crm_ticket::run),
    ("crm_verify", crm_verify::SPECS, crm_verify::run),
    ("crmadmin", crmadmin::SPECS, crmadmin::run),
    ("iso8601", iso8601::SPECS, iso8601::run),
    ("pacemaker-based", metadata::SPECS, metadata::based),
    ("pacemaker-controld", metadata::SPECS, metadata::controld),
    ("pacemaker-fenced", metadata::SPECS, metadata::fenced),
    ("pacemaker-schedulerd", metadata::SPECS, metadata::schedulerd),
    ("pacemakerd", pacemakerd::SPECS, pacemakerd::run),
    ("stonith_admin", stonith_admin::SPECS, stonith_admin::run),
];

/// The maximum number of attempts when other clients change the configuration concurrently.
const ATTEMPTS: usize = 20;

/// A Pacemaker or Corosync tool that Rota emulates.
#[derive(Clone, Copy)]
pub struct Tool(&'static Known);

impl Tool {
    /// The tool of this name, if there is one.
    pub fn by_name(name: &str) -> Option<Self> {
        TOOLS.iter().find(|(known, ..)| *known == name).map(Self)
    }

    /// Runs the tool with the arguments after its name.
    pub fn run(self, args: &[String]) -> ExitCode {
        let (name, specs, run) = *self.0;
        // A help or version flag anywhere prevents execution. As the first argument it works even if parsing fails.
        let parsed = args::Args::parse(name, args, specs).ok();
        let asks = |key: &str, words: &[&str]| {
            parsed.as_ref().is_some_and(|parsed| parsed.has(key))
                || args.first().is_some_and(|first| words.contains(&first.as_str()))
        };
        if asks("version", &["-$", "--version"]) {
            out!("Pacemaker {VERSION}");
            // The agents' shell library takes the second word of every line with "Pacemaker ", so
            // that there must be only one.
            out!("(provided by Rota for compatibility)");
            return ExitCode::SUCCESS;
        }
        if asks("help", &["--help", "--help-all", "-?"]) {
            out_part!("{}", args::help(name, specs));
            return ExitCode::SUCCESS;
        }
        // `crm_mon` manages its own output, because it rewrites it repeatedly.
        let framed = parsed.filter(|_| name != "crm_mon");
        if let Some(Err(failure)) = framed.map(|parsed| result::prepare(name, &parsed)) {
            return exit_code(Err(failure));
        }
        // Retry after a concurrent change.
        let mut attempts = (1..ATTEMPTS).map(|_| run(args));
        let done = attempts.find(|done| !matches!(done, Err(failure) if failure.is_stale));
        exit_code(result::finish(name, args, done.unwrap_or_else(|| run(args))))
    }
}

/// The names of all tools.
pub fn names() -> impl Iterator<Item = &'static str> {
    TOOLS.iter().map(|(name, ..)| *name)
}

/// Makes links for all tools in a directory.
///
/// # Errors
/// When the directory cannot be written.
pub fn install(directory: &std::path::Path) -> Result<(), Error> {
    install::links(directory, None).map(drop).map_err(|failure| Error::File(failure.words))
}

/// The resource list in `crm_mon` format, filtered by `only` and optionally with inactive resources.
///
/// # Errors
/// When the daemon cannot answer.
pub fn resource_list(inactive: bool, only: Only<'_>) -> Result<String, Error> {
    let view = source::Source::cluster().and_then(|mut source| source.view());
    let wanted = crm_mon::Wanted { inactive, ..crm_mon::Wanted::resources() };
    let list = |mut view: View| {
        only.narrow(&mut view, false);
        crm_mon::text::list(&view, &wanted, true)
    };
    view.map(list).map_err(|failure| Error::Refused(failure.words))
}

/// The `rota compat` commands.
pub const COMMANDS: &[Command] = &[
    Command::with_code(
        "compat install",
        "DIR [pcs]",
        "Create links in DIR under the names of Pacemaker's and Corosync's tools",
        |words| Ok(exit_code(install::run(words.owned()))),
    )
    .raw(),
    Command::new("compat list", "", "List the compatibility tools", |_| {
        names().for_each(|name| out!("{name}"));
        Ok(())
    })
    .raw(),
    Command::with_code(
        "compat corosync.conf",
        "",
        "Print a corosync.conf for programs that read the node list from it",
        |_| Ok(exit_code(corosync::configuration())),
    )
    .raw(),
    Command::with_code(
        "compat",
        "TOOL [ARGUMENT…]",
        "Run a compatibility tool, as in 'rota compat crm_mon -1'",
        |words| match words.words() {
            [name, args @ ..] if Tool::by_name(name).is_some() => Ok(run(name, args)),
            [name, ..] => {
                Err(Error::Usage(format!("no tool named '{name}'; see 'rota compat list'")))
            }
            [] => Err(Error::Usage("name a tool; see 'rota compat list'".to_owned())),
        },
    )
    .raw(),
];

fn exit_code(outcome: Outcome) -> ExitCode {
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => {
            if !failure.words.is_empty() {
                eprintln!("{}", failure.words);
            }
            ExitCode::from(failure.code)
        }
    }
}

/// Runs a tool on behalf of a `rota` command.
pub fn run(name: &str, args: &[&str]) -> ExitCode {
    let args: Vec<String> = args.iter().map(|arg| (*arg).to_owned()).collect();
    Tool::by_name(name).map_or(ExitCode::FAILURE, |tool| tool.run(&args))
}
