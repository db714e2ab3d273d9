//! Commands that ask the living cluster, by their rows in the grammar.

use std::process::ExitCode;
use std::sync::OnceLock;

use rota_node::report::NodeCondition;
use rota_settings::Directory;

use crate::as_pcs;
use crate::client::Client;
use crate::commands::{Asked, Live, Words};
use crate::compat::Tool;
use crate::error::Error;

/// Where a host keeps what it knows of its cluster, unless `--config` or this variable names another
/// place.
const DIRECTORY: &str = "/etc/rota";
/// See [`DIRECTORY`].
pub const VARIABLE: &str = "ROTA_CONFIG";

static CHOSEN: OnceLock<String> = OnceLock::new();

/// Makes this process use `path` as if [`VARIABLE`] named it.
pub fn choose_directory(path: String) {
    CHOSEN.get_or_init(|| path);
}

/// The directory that replaces the default one for this process, if any.
pub fn chosen_directory() -> Option<String> {
    CHOSEN.get().cloned().or_else(|| std::env::var(VARIABLE).ok()).filter(|path| !path.is_empty())
}

/// The directory that a command is about: `--config DIR`, if it was given.
pub fn directory(config: Option<&str>) -> Directory {
    Directory::at(
        config.map(str::to_owned).or_else(chosen_directory).unwrap_or_else(|| DIRECTORY.to_owned()),
    )
}

/// Runs one of them; `args` are all words behind `rota`.
///
/// # Errors
/// With what to do about it.
pub fn run(live: Live, asked: &Asked<'_>, args: &[String]) -> Result<ExitCode, Error> {
    let (words, behind_area) = (&asked.words, args.get(1..).unwrap_or_default());
    match live {
        Live::Cluster => {
            let (verb, rest) = behind_area.split_first().map_or(("", &[][..]), |(v, r)| (v, r));
            crate::cluster::run(verb, rest)?;
        }
        Live::Setup => crate::cluster::enroll::setup(words)?,
        Live::Destroy => crate::cluster::destroy::run(words)?,
        Live::NodeAdd => crate::cluster::enroll::add(words)?,
        Live::NodeRemove => crate::cluster::enroll::remove(words)?,
        Live::Start => crate::cluster::hosts::start(words)?,
        Live::Recover => return crate::cluster::store::recover(words),
        Live::Resync => return crate::cluster::store::resync(words),
        Live::ExportStore => return crate::cluster::store::export(words),
        Live::Enable => crate::cluster::boot::run(words, true)?,
        Live::Disable => crate::cluster::boot::run(words, false)?,
        Live::Trust => crate::cluster::enroll::trust(words)?,
        Live::Stop => crate::cluster::hosts::stop(words)?,
        Live::Rekey => crate::cluster::keys::rotate()?,
        Live::NodeRename => crate::cluster::rename::node(words)?,
        Live::NodeRenameCib => crate::cluster::rename::in_configuration(words)?,
        Live::Rename => crate::cluster::rename::cluster(words)?,
        Live::Links => crate::cluster::links::show()?,
        Live::LinkAdd => crate::cluster::links::add(words)?,
        Live::LinkRemove => crate::cluster::links::remove(words)?,
        Live::LinkUpdate => crate::cluster::links::update(words)?,
        Live::Timing => crate::cluster::timing::run(words)?,
        Live::ConfigUpdate => crate::cluster::timing::update(words)?,
        Live::Upgrade => crate::cluster::upgrade::status(words)?,
        Live::Finalize => crate::cluster::upgrade::finalize()?,
        Live::Backup => crate::backup::write(words)?,
        Live::Restore => crate::backup::restore(words)?,
        Live::Members => crate::cluster::members::show(words)?,
        Live::Debug => return debug(words, behind_area),
        Live::Report => crate::report::run(words)?,
        Live::CibQuery => crate::cib::query(words)?,
        Live::CibReplace => crate::cib::replace(words)?,
        Live::Import => crate::cluster::import::run(words)?,
        Live::Status if words.has("--watch") => crate::watch::run(words)?,
        Live::Status => match as_pcs::status(words)? {
            Some(shown) => return Ok(shown),
            None => crate::status::run(words)?,
        },
        Live::Monitor => crate::monitor::run()?,
        Live::Web => web()?,
        Live::StatusNodes => nodes(words)?,
        Live::StatusXml => return Ok(tool("crm_mon", &["-1", "-r", "--output-as=xml"])),
        Live::Wait => {
            let time = words.value("--timeout").or(words.words().first().copied());
            crate::wait::run(&time.map(str::to_owned).into_iter().collect::<Vec<_>>())?;
        }
        // `pcs` shows votes of a quorum device, too, and there is none.
        Live::Quorum if as_pcs::is_it() => return Ok(tool("corosync-quorumtool", &["-p"])),
        Live::Quorum => return Ok(tool("corosync-quorumtool", &["-s"])),
        Live::Fence => crate::stonith::fence(words)?,
        Live::Confirm => crate::stonith::confirm(words)?,
        Live::FenceCheck => return crate::stonith::check(words),
        Live::FencingHistory => crate::stonith::history(words)?,
        Live::History => crate::past::list(words)?,
        Live::HistoryShow => crate::past::show(words)?,
        Live::HistoryDiff => crate::past::diff(words)?,
        Live::HistoryUndo => crate::past::undo(words)?,
        Live::Events => crate::past::events(words)?,
        Live::Availability => crate::past::availability::run(words)?,
    }
    Ok(ExitCode::SUCCESS)
}

/// `rota web`: a link by which a browser signs in as whoever runs this.
fn web() -> Result<(), Error> {
    let (link, fingerprint) = Client::connect()?.web_link()?;
    out!("{link}");
    eprintln!(
        "It opens once, within five minutes. Whoever opens it may do in the browser what you may do here."
    );
    if !fingerprint.is_empty() {
        eprintln!(
            "If the browser does not know the certificate, its SHA-256 fingerprint must be\n{fingerprint}"
        );
    }
    Ok(())
}

/// Runs one of the tools that monitors call.
fn tool(name: &str, args: &[&str]) -> ExitCode {
    let args: Vec<String> = args.iter().map(|arg| (*arg).to_owned()).collect();
    Tool::by_name(name).map_or(ExitCode::FAILURE, |tool| tool.run(&args))
}

/// `rota resource debug-start | debug-stop | debug-promote | debug-demote | debug-monitor ID`
fn debug(words: &Words<'_>, behind_area: &[String]) -> Result<ExitCode, Error> {
    let [id] = words.words() else {
        return Err(Error::Usage("name one resource; 'rota resource' lists them".to_owned()));
    };
    let verbs = behind_area.iter().find_map(|word| word.strip_prefix("debug-"));
    let action = match verbs.unwrap_or_default() {
        "monitor" => "--force-check".to_owned(),
        action => format!("--force-{action}"),
    };
    let mut args = vec![action.as_str(), "--resource", id];
    args.extend(words.has("--full").then_some("--verbose"));
    args.extend(words.has("--force").then_some("--force"));
    Ok(tool("crm_resource", &args))
}

/// `rota status nodes`: names by what the nodes are.
fn nodes(words: &Words<'_>) -> Result<(), Error> {
    let report = Client::connect()?.status()?;
    if let Some(text) = as_pcs::nodes(&report, words.words()).filter(|_| as_pcs::is_it()) {
        out_part!("{text}");
        return Ok(());
    }
    let heading = match words.words() {
        [] | ["both"] => "Nodes:",
        ["corosync"] => "Members:",
        ["config"] => "Configured Nodes:",
        _ => return Err(Error::Usage("rota status nodes [corosync | both | config]".to_owned())),
    };
    out!("{heading}");
    if words.words() == ["config"] {
        let names: Vec<&str> = report.nodes.iter().map(|node| node.name.as_str()).collect();
        out!(" {}", names.join(" "));
        return Ok(());
    }
    for (title, condition) in [
        ("Online", NodeCondition::Online),
        ("Standby", NodeCondition::Standby),
        ("Maintenance", NodeCondition::Maintenance),
        ("Joining", NodeCondition::Pending),
        ("Unclean", NodeCondition::Unclean),
        ("Offline", NodeCondition::Offline),
    ] {
        let names = report.nodes.iter().filter(|node| node.state == condition);
        let names: Vec<String> = names.map(|node| format!(" {}", node.name)).collect();
        out!(" {title}:{}", names.concat());
    }
    Ok(())
}
