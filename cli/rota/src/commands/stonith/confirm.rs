//! `rota stonith confirm NODE`: manual fencing confirmation. The power status is shown first.

use std::collections::BTreeSet;

use rota_client::client::Client;
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_fencing::Reply;
use rota_fencing::coverage::DeviceCheck;
use rota_status::{NodeCondition, NodeReport, Status};

use super::{DEFAULT_FENCE_TIMEOUT, single_node_arg};

/// The confirmation flag, chosen so that it is not typed by habit.
const VERIFIED_OFF_FLAG: &str = "--i-verified-it-is-off";

/// `rota stonith confirm NODE --i-verified-it-is-off`. `--force` skips the checks, for scripts.
///
/// # Errors
/// When a safety check fails, or the daemon refuses the confirmation.
pub fn confirm_fencing(args: &CommandArgs<'_>) -> Result<(), Error> {
    let node = single_node_arg(args)?;
    let mut client = Client::connect()?;
    if !args.has_option("--force") {
        let report = client.status()?;
        let Some(node) = super::find_node_name(&report, node) else {
            let reason = format!("{node} is not a node; 'rota status nodes' lists them");
            return Err(Error::Refused(reason));
        };
        if report.powered_peer == Some(node.into()) {
            return Err(Error::Refused(format!(
                "cannot confirm fencing: {node} is powered on, and may be running resources. Either power the \
                 node off and confirm again, or let it rejoin with 'rota cluster start'. If you have verified \
                 that neither rotad nor any resource runs there, use --force"
            )));
        }
        check_not_powered_on(&mut client, &report, node)?;
        if !args.has_option(VERIFIED_OFF_FLAG) && !args.has_option("--yes") {
            let loss = if report.awaited_nodes.contains(&node.into()) {
                " Changes that it made without this node will be set aside."
            } else {
                ""
            };
            let held = report
                .scheduler_context
                .held_promotions
                .iter()
                .filter(|(_, holder)| holder.as_str() == node);
            let held: String = held
                .map(|(id, _)| format!(" A replica of {id} will be promoted, and writes that only {node} has will be lost."))
                .collect();
            return Err(Error::Refused(format!(
                "if {node} is still running, its resources will run twice and data can be lost.{loss}{held} After verifying that \
                 it is off and stays off, run: rota stonith confirm {node} {VERIFIED_OFF_FLAG}"
            )));
        }
    }
    client.fence(node, "confirm", DEFAULT_FENCE_TIMEOUT)?;
    out!("Fencing of {node} is confirmed; its resources can now be recovered.");
    Ok(())
}

/// Prints what the fence devices report about a node, and fails if one reports it as powered on.
pub(crate) fn check_not_powered_on(
    client: &mut Client,
    report: &Status,
    node: &str,
) -> Result<(), Error> {
    let checks = query_power_status(client, report, node);
    checks.iter().for_each(|check| out!("{}", render_power_status(check)));
    if let Some(pending) = report.fencing_now.iter().find(|pending| pending.target.as_str() == node)
    {
        out!("fencing status: {}", pending.phase);
    }
    if checks.is_empty() {
        out!("warning: no fence device was queried, so {node} may still be powered on");
    }
    match checks.iter().find(|check| check.reply == Reply::On) {
        None => Ok(()),
        Some(check) => Err(Error::Refused(format!(
            "cannot confirm fencing: {node} is powered on according to {}. Power the node off first, or correct that \
             fence device's configuration. If you have verified that the node is off, use --force",
            check.device
        ))),
    }
}

/// Queries a node's power status from each online node in turn, until one succeeds.
fn query_power_status(client: &mut Client, report: &Status, node: &str) -> Vec<DeviceCheck> {
    let targets_node =
        |check: &DeviceCheck| check.target.as_ref().is_some_and(|name| name.as_str() == node);
    let known =
        client.test_fence_devices("", &[]).map(|coverage| coverage.checks).unwrap_or_default();
    let mut devices: BTreeSet<String> = known
        .iter()
        .filter(|check| targets_node(check))
        .map(|check| check.device.to_string())
        .collect();
    // Name all devices if none is known for the node: during fencing, the daemon queries only named devices.
    if devices.is_empty() {
        let all = report.resources.iter().filter(|it| it.agent.starts_with("stonith:"));
        devices.extend(all.map(|it| it.id.to_string()));
    }
    let devices: Vec<String> = devices.into_iter().collect();
    let mut found = Vec::new();
    // A node that is waiting for its peer is not online yet.
    let can_query = |it: &&NodeReport| it.state == NodeCondition::Online || it.name == report.via;
    for executor in report.nodes.iter().filter(can_query) {
        // Skip a node that cannot run the query; it may be busy fencing.
        let Ok(coverage) = client.test_fence_devices(executor.name.as_str(), &devices) else {
            continue;
        };
        found = coverage.checks;
        found.retain(|check| targets_node(check) && check.node == executor.name);
        if found.iter().any(DeviceCheck::succeeded) {
            break;
        }
    }
    found
}

fn render_power_status(check: &DeviceCheck) -> String {
    let DeviceCheck { node, device, reply, .. } = check;
    match reply {
        Reply::On => format!("{device}, queried from {node}: the power is ON"),
        Reply::Off => format!("{device}, queried from {node}: the power is off"),
        other => format!("{device}, asked from {node}: {other}"),
    }
}
