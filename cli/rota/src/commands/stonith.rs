//! `rota stonith fence | confirm | check | history`: manual fencing and fence device tests. Devices are configured by
//! the commands in [`rota_edit`].

pub(super) mod check;
pub(super) mod confirm;
pub mod watchdog;

use std::time::Duration;

use rota_client::client::Client;
use rota_client::command::Command;
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;

pub use check::check_fence_devices;
pub use confirm::confirm_fencing;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::new(
        "stonith fence",
        "NODE [--off | --on | --cancel] [--timeout TIME]",
        "Fence a node, by default with a reboot",
        fence,
    ),
    Command::with_exit_code(
        "stonith check",
        "[DEVICE|NODE] [--output-format FORMAT]",
        "Test every fence device from every node, without fencing",
        check_fence_devices,
    ),
    Command::new(
        "stonith confirm",
        "NODE [--i-verified-it-is-off | --yes] [--force]",
        "Confirm manually that a node is powered off\n\nIf the node is still running, this can \
         corrupt data.",
        confirm_fencing,
    ),
    Command::new(
        "stonith history",
        "[show] [NODE]\nupdate",
        "Show past and pending fencing",
        show_fencing_history,
    ),
];

/// The default timeout of `stonith fence`.
pub(super) const DEFAULT_FENCE_TIMEOUT: Duration = Duration::from_secs(120);

/// The node that a name on the command line refers to.
pub(crate) fn find_node_name<'a>(report: &'a rota_status::Status, name: &str) -> Option<&'a str> {
    rota_types::NodeName::resolve(name, report.all_nodes().map(|node| node.name.as_str()))
}

fn single_node_arg<'a>(args: &CommandArgs<'a>) -> Result<&'a str, Error> {
    match args.positionals() {
        [node] => Ok(node),
        _ => Err(Error::Usage(
            "name one node in this command; 'rota status nodes' lists them".to_owned(),
        )),
    }
}

/// `rota stonith fence NODE [--off | --on | --cancel] [--timeout TIME]`
///
/// # Errors
/// When the fencing request is refused or times out.
pub fn fence(args: &CommandArgs<'_>) -> Result<(), Error> {
    let node = single_node_arg(args)?;
    let action =
        match (args.has_option("--off"), args.has_option("--on"), args.has_option("--cancel")) {
            (true, true, _) => return Err(Error::Usage("give --off or --on, not both".to_owned())),
            (false, false, true) => "cancel",
            (_, _, true) => {
                return Err(Error::Usage(
                    "--cancel cannot be combined with other options".to_owned(),
                ));
            }
            (true, false, false) => "off",
            (false, true, false) => "on",
            (false, false, false) => "reboot",
        };
    let timeout = match args.value("--timeout") {
        None => DEFAULT_FENCE_TIMEOUT,
        Some(text) => rota_cib::value::parse_duration(text).ok_or_else(|| {
            Error::Usage(format!("'{text}' is not a valid time; give a number of seconds, or a number with a unit such as 5min"))
        })?,
    };
    let message = Client::connect()?.fence(node, action, timeout)?;
    match action {
        "cancel" => out!(
            "{node}: fencing cancelled. A request already sent to a device may still complete."
        ),
        _ => out!("{node}: {message}"),
    }
    Ok(())
}

/// `rota stonith history [show] [NODE]`, `rota stonith history update`
///
/// # Errors
/// When the daemon cannot answer, or the node is unknown.
pub fn show_fencing_history(args: &CommandArgs<'_>) -> Result<(), Error> {
    let report = Client::connect()?.status()?;
    if args.positionals() == ["update"] {
        out!("All nodes have the same history.");
        return Ok(());
    }
    let node = match args.positionals() {
        ["show", rest @ ..] | rest => rest.first(),
    };
    let node = node.map(|node| find_node_name(&report, node).unwrap_or(node));
    let known = || report.all_nodes().map(|node| node.name.as_str());
    if let Some(node) = node.filter(|node| !known().any(|known| known == *node)) {
        let all: Vec<&str> = known().collect();
        return Err(Error::Refused(format!(
            "there is no node '{node}'; the nodes are {}",
            all.join(", ")
        )));
    }
    let is_selected = |target: &str| node.is_none_or(|node| node == target);
    for event in report.fencing_history.iter().filter(|event| is_selected(event.target.as_str())) {
        let at = rota_client::host::clock::ctime(event.at.0);
        out!("{at}  {}: {}", event.target, event.outcome);
    }
    for pending in report.fencing_now.iter().filter(|pending| is_selected(pending.target.as_str()))
    {
        out!("now {}: {}", pending.target, pending.phase);
    }
    Ok(())
}
