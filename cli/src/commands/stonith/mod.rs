//! `rota stonith fence | confirm | check | history`: fencing by hand, and whether it would work. Devices are configured by the
//! commands in [`crate::edit`].

mod check;
mod confirm;
pub mod watchdog;

use std::time::Duration;

pub use check::check;
pub use confirm::confirm;

use crate::args::Command;
use crate::args::Words;
use crate::client::Client;
use crate::error::Error;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::new(
        "stonith fence",
        "NODE [--off | --on | --cancel] [--timeout TIME]",
        "Fence a node, by default with a reboot",
        fence,
    ),
    Command::with_code(
        "stonith check",
        "[DEVICE|NODE] [--output-format FORMAT]",
        "Test every fence device from every node, without fencing",
        check,
    ),
    Command::new(
        "stonith confirm",
        "NODE [--i-verified-it-is-off] [--force]",
        "Confirm manually that a node is powered off\n\nIf the node is still running, this can \
         corrupt data.",
        confirm,
    ),
    Command::new(
        "stonith history",
        "[show] [NODE]\nupdate",
        "Show past and pending fencing",
        history,
    ),
];

/// The default timeout of `stonith fence`.
const PATIENCE: Duration = Duration::from_secs(120);

/// The node that a name on the command line refers to.
pub fn node_named<'a>(report: &'a rota_status::StatusReport, written: &str) -> Option<&'a str> {
    rota_ids::NodeName::resolve(written, report.each_node().map(|node| node.name.as_str()))
}

fn one_node<'a>(words: &Words<'a>) -> Result<&'a str, Error> {
    match words.words() {
        [node] => Ok(node),
        _ => Err(Error::Usage(
            "name one node in this command; 'rota status nodes' lists them".to_owned(),
        )),
    }
}

/// `rota stonith fence NODE [--off | --on | --cancel] [--timeout TIME]`
///
/// # Errors
/// When it is refused, or not done in time.
pub fn fence(words: &Words<'_>) -> Result<(), Error> {
    let node = one_node(words)?;
    let action = match (words.has("--off"), words.has("--on"), words.has("--cancel")) {
        (true, true, _) => return Err(Error::Usage("give --off or --on, not both".to_owned())),
        (false, false, true) => "cancel",
        (_, _, true) => {
            return Err(Error::Usage("--cancel cannot be combined with other options".to_owned()));
        }
        (true, false, false) => "off",
        (false, true, false) => "on",
        (false, false, false) => "reboot",
    };
    let patience = match words.value("--timeout") {
        None => PATIENCE,
        Some(text) => rota_cib::value::parse_duration(text).ok_or_else(|| {
            Error::Usage(format!("'{text}' is not a valid time; give a number of seconds, or a number with a unit such as 5min"))
        })?,
    };
    let done = Client::connect()?.fence(node, action, patience)?;
    match action {
        "cancel" => out!(
            "{node}: fencing cancelled. A request already sent to a device may still complete."
        ),
        _ => out!("{node}: {done}"),
    }
    Ok(())
}

/// `rota stonith history [show] [NODE]`, `rota stonith history update`
///
/// # Errors
/// When the daemon cannot answer, or the node is unknown.
pub fn history(words: &Words<'_>) -> Result<(), Error> {
    let report = Client::connect()?.status()?;
    if words.words() == ["update"] {
        out!("All nodes have the same history.");
        return Ok(());
    }
    let node = match words.words() {
        ["show", rest @ ..] | rest => rest.first(),
    };
    let node = node.map(|node| node_named(&report, node).unwrap_or(node));
    let known = || report.each_node().map(|node| node.name.as_str());
    if let Some(node) = node.filter(|node| !known().any(|known| known == *node)) {
        let all: Vec<&str> = known().collect();
        return Err(Error::Refused(format!(
            "there is no node '{node}'; the nodes are {}",
            all.join(", ")
        )));
    }
    let wanted = |target: &str| node.is_none_or(|node| node == target);
    for past in report.fencing_history.iter().filter(|past| wanted(past.target.as_str())) {
        let at = crate::host::clock::ctime(past.at.0);
        out!("{at}  {}: {}", past.target, past.outcome);
    }
    for now in report.fencing_now.iter().filter(|now| wanted(now.target.as_str())) {
        out!("now {}: {}", now.target, now.phase);
    }
    Ok(())
}
