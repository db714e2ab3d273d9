//! Replacements for Pacemaker's and Corosync's tools.
//!
//! Each tool has its own module, and follows the original tool's arguments and output format. Start-up time matters,
//! because agents call these tools several times per operation.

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
mod daemon_metadata;
mod dlm_stonith;
mod failure;
mod ineffective_options;
mod install;
mod iso8601;
mod list_options;
mod pacemakerd;

mod cib_source;
mod stonith_admin;
mod xml_output;

use std::process::ExitCode;

use rota_client::command::Command;
use rota_client::emulated_versions::{
    FEATURE_SET, PACEMAKER_BUILD, PACEMAKER_VERSION, PCS_PROGRAM,
};
use rota_client::status_view::StatusView;
use rota_client::{out, out_part};
use rota_edit::error::Error;

pub use corosync::expected_votes;
pub use crm_mon::StatusFilter;
pub use crm_simulate::prepare_input as prepare_simulation_input;
use failure::ToolResult;

/// A tool's entry point.
type ToolMain = fn(&[String]) -> ToolResult;

/// A tool's name, options and entry point.
type ToolEntry = (&'static str, &'static [args::FlagSpec], ToolMain);

/// All tools.
const TOOLS: &[ToolEntry] = &[
    ("attrd_updater", attrd_updater::OPTION_SPECS, attrd_updater::run),
    ("cibadmin", cibadmin::OPTION_SPECS, cibadmin::run),
    ("corosync-cfgtool", corosync::CFGTOOL_OPTIONS, corosync::cfgtool),
    ("corosync-cmapctl", corosync::CMAPCTL_OPTIONS, corosync::cmapctl),
    ("corosync-quorumtool", corosync::QUORUMTOOL_OPTIONS, corosync::quorumtool),
    ("crm_attribute", crm_attribute::OPTION_SPECS, crm_attribute::run),
    ("crm_diff", crm_diff::OPTION_SPECS, crm_diff::run),
    ("crm_error", crm_error::OPTION_SPECS, crm_error::run),
    ("crm_failcount", crm_failcount::OPTION_SPECS, crm_failcount::run),
    ("crm_master", crm_attribute::CRM_MASTER_OPTIONS, crm_attribute::run_crm_master),
    ("crm_mon", crm_mon::OPTION_SPECS, crm_mon::run),
    ("crm_node", crm_node::OPTION_SPECS, crm_node::run),
    ("crm_report", crm_report::OPTION_SPECS, crm_report::run),
    ("crm_resource", crm_resource::OPTION_SPECS, crm_resource::run),
    ("crm_rule", crm_rule::OPTION_SPECS, crm_rule::run),
    ("crm_shadow", crm_shadow::OPTION_SPECS, crm_shadow::run),
    ("crm_simulate", crm_simulate::OPTION_SPECS, crm_simulate::run),
    ("crm_standby", crm_attribute::CRM_STANDBY_OPTIONS, crm_attribute::run_crm_standby),
    ("crm_ticket", crm_ticket::OPTION_SPECS, crm_ticket::run),
    ("crm_verify", crm_verify::OPTION_SPECS, crm_verify::run),
    ("crmadmin", crmadmin::OPTION_SPECS, crmadmin::run),
    ("dlm_stonith", dlm_stonith::OPTION_SPECS, dlm_stonith::run),
    ("iso8601", iso8601::OPTION_SPECS, iso8601::run),
    ("pacemaker-based", daemon_metadata::OPTION_SPECS, daemon_metadata::run_pacemaker_based),
    ("pacemaker-controld", daemon_metadata::OPTION_SPECS, daemon_metadata::run_pacemaker_controld),
    ("pacemaker-fenced", daemon_metadata::OPTION_SPECS, daemon_metadata::run_pacemaker_fenced),
    (
        "pacemaker-schedulerd",
        daemon_metadata::OPTION_SPECS,
        daemon_metadata::run_pacemaker_schedulerd,
    ),
    ("pacemakerd", pacemakerd::OPTION_SPECS, pacemakerd::run),
    ("stonith_admin", stonith_admin::OPTION_SPECS, stonith_admin::run),
];

/// The maximum number of attempts when other clients change the configuration concurrently.
const MAX_ATTEMPTS: usize = 20;

/// A Pacemaker or Corosync tool that Rota emulates.
#[derive(Clone, Copy)]
pub struct Tool(&'static ToolEntry);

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
        let has_flag = |key: &str, spellings: &[&str]| {
            parsed.as_ref().is_some_and(|parsed| parsed.has(key))
                || args.first().is_some_and(|first| spellings.contains(&first.as_str()))
        };
        if has_flag("version", &["-$", "--version"]) {
            out!("Pacemaker {PACEMAKER_VERSION}");
            // Avoid "Pacemaker " in this line: the OCF shell library reads a version from every line that contains it.
            out!("(provided by Rota for compatibility)");
            return ExitCode::SUCCESS;
        }
        if has_flag("help", &["--help", "--help-all", "-?"]) {
            out_part!("{}", args::render_help(name, specs));
            return ExitCode::SUCCESS;
        }
        if let Some(parsed) = &parsed {
            parsed.warn_of_ineffective_options(name);
        }
        // `crm_mon` manages its own output, because it rewrites it repeatedly.
        let framed = parsed.filter(|_| name != "crm_mon");
        if let Some(Err(failure)) = framed.map(|parsed| xml_output::prepare_output(name, &parsed)) {
            return exit_code(Err(failure));
        }
        // Retry after a concurrent change.
        let mut attempts = (1..MAX_ATTEMPTS).map(|_| run(args));
        let result =
            attempts.find(|result| !matches!(result, Err(failure) if failure.is_retryable));
        exit_code(xml_output::finish_output(name, args, result.unwrap_or_else(|| run(args))))
    }
}

/// The names of all tools.
pub fn tool_names() -> impl Iterator<Item = &'static str> {
    TOOLS.iter().map(|(name, ..)| *name)
}

/// Makes links for all tools in a directory.
///
/// # Errors
/// When the directory cannot be written.
pub fn install_symlinks(directory: &std::path::Path) -> Result<(), Error> {
    install::create_symlinks(directory, None)
        .map(drop)
        .map_err(|failure| Error::File(failure.message))
}

/// The resource list in `crm_mon` format, filtered by `filter` and optionally with inactive resources.
///
/// # Errors
/// When the daemon cannot answer.
pub fn render_resource_list(
    file: Option<String>,
    include_inactive: bool,
    filter: StatusFilter<'_>,
) -> Result<String, Error> {
    let source = file.map_or_else(cib_source::CibSource::connect, |path| {
        Ok(cib_source::CibSource::File { path: path.into() })
    });
    let view = source.and_then(|mut source| source.status_view());
    let display = crm_mon::MonitorOptions {
        show_inactive: include_inactive,
        ..crm_mon::MonitorOptions::resources_only()
    };
    let list = |mut view: StatusView| {
        filter.apply(&mut view, false);
        crm_mon::text::render_resources(&view, &display, true)
    };
    view.map(list).map_err(|failure| Error::Refused(failure.message))
}

/// The `rota compat` commands.
pub const COMMANDS: &[Command] = &[
    Command::with_exit_code(
        "compat install",
        "DIR [pcs]",
        "Create links in DIR under the names of Pacemaker's and Corosync's tools",
        |args| Ok(exit_code(install::run(args.positional_strings()))),
    )
    .with_raw_args(),
    Command::new("compat list", "", "List the compatibility tools", |_| {
        tool_names().for_each(|name| out!("{name}"));
        Ok(())
    })
    .with_raw_args(),
    Command::with_exit_code(
        "compat corosync.conf",
        "[--dlm]",
        "Print a corosync.conf for programs that read the node list from it, or with --dlm for a real Corosync",
        |args| match args.positionals() {
            [] => Ok(exit_code(corosync::print_corosync_conf())),
            ["--dlm"] => Ok(exit_code(corosync::print_dlm_conf())),
            _ => Err(Error::Usage("the only option is --dlm".to_owned())),
        },
    )
    .with_raw_args(),
    Command::with_exit_code(
        "compat",
        "TOOL [ARGUMENT…]",
        "Run a compatibility tool, as in 'rota compat crm_mon -1'",
        |args| match args.positionals() {
            [name, args @ ..] if Tool::by_name(name).is_some() => Ok(run_tool(name, args)),
            [name, ..] => {
                Err(Error::Usage(format!("no tool named '{name}'; see 'rota compat list'")))
            }
            [] => Err(Error::Usage("name a tool; see 'rota compat list'".to_owned())),
        },
    )
    .with_raw_args(),
];

fn exit_code(outcome: ToolResult) -> ExitCode {
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => {
            if !failure.message.is_empty() {
                eprintln!("{}", failure.message);
            }
            ExitCode::from(failure.exit_code)
        }
    }
}

/// Runs a tool on behalf of a `rota` command.
pub fn run_tool(name: &str, args: &[&str]) -> ExitCode {
    let args: Vec<String> = args.iter().map(|arg| (*arg).to_owned()).collect();
    Tool::by_name(name).map_or(ExitCode::FAILURE, |tool| tool.run(&args))
}
