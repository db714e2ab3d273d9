//! `rota stonith confirm NODE`: manual fencing confirmation. The power status is shown first.

use std::collections::BTreeSet;

use rota_fencing::Reply;
use rota_fencing::reach::Look;
use rota_status::{NodeCondition, StatusReport};

use super::{PATIENCE, one_node};
use crate::args::Words;
use crate::client::Client;
use crate::error::Error;

/// The confirmation flag, chosen so that it is not typed by habit.
const VERIFIED: &str = "--i-verified-it-is-off";

/// `rota stonith confirm NODE --i-verified-it-is-off`. `--force` skips the checks, for scripts.
///
/// # Errors
/// When it is refused.
pub fn confirm(words: &Words<'_>) -> Result<(), Error> {
    let node = one_node(words)?;
    let mut client = Client::connect()?;
    if !words.has("--force") {
        let (report, conditions) = client.status_and_conditions()?;
        let Some(node) = super::node_named(&report, node) else {
            let why = format!("{node} is not a node; 'rota status nodes' lists them");
            return Err(Error::Refused(why));
        };
        if conditions.powered_peer == Some(node.into()) {
            return Err(Error::Refused(format!(
                "cannot confirm fencing: {node} is powered on, and may be running resources. Either power the \
                 node off and confirm again, or let it rejoin with 'rota cluster start'. If you have verified \
                 that neither rotad nor any resource runs there, use --force"
            )));
        }
        let looks = asked(&mut client, &report, node);
        looks.iter().for_each(|look| out!("{}", line(look)));
        if let Some(now) = report.fencing_now.iter().find(|now| now.target.as_str() == node) {
            out!("fencing status: {}", now.phase);
            if looks.is_empty() {
                out!("warning: no fence device was queried, so {node} may still be powered on");
            }
        }
        if let Some(look) = looks.iter().find(|look| look.reply == Reply::On) {
            return Err(Error::Refused(format!(
                "cannot confirm fencing: {node} is powered on according to {}. Power the node \
                 off first, or correct that fence device's configuration. If you have verified \
                 that the node is off, use --force",
                look.device
            )));
        }
        if !words.has(VERIFIED) {
            return Err(Error::Refused(format!(
                "if {node} is still running, its resources will run twice and data can be lost. After verifying that \
                 it is off and stays off, run: rota stonith confirm {node} {VERIFIED}"
            )));
        }
    }
    client.fence(node, "confirm", PATIENCE)?;
    out!("Fencing of {node} is confirmed; its resources can now be recovered.");
    Ok(())
}

/// Queries a node's power status from each online node in turn, until one succeeds.
fn asked(client: &mut Client, report: &StatusReport, node: &str) -> Vec<Look> {
    let is_about = |look: &Look| look.target.as_ref().is_some_and(|name| name.as_str() == node);
    let known = client.try_devices("", &[]).map(|reach| reach.looks).unwrap_or_default();
    let mut devices: BTreeSet<String> =
        known.iter().filter(|look| is_about(look)).map(|look| look.device.to_string()).collect();
    // The daemon queries devices during fencing only if they are named.
    if devices.is_empty() {
        let all = report.resources.iter().filter(|it| it.agent.starts_with("stonith:"));
        devices.extend(all.map(|it| it.id.to_string()));
    }
    let devices: Vec<String> = devices.into_iter().collect();
    let mut found = Vec::new();
    for via in report.nodes.iter().filter(|node| node.state == NodeCondition::Online) {
        // Skip a node that cannot run the query; it may be busy fencing.
        let Ok(reach) = client.try_devices(via.name.as_str(), &devices) else { continue };
        found = reach.looks;
        found.retain(|look| is_about(look) && look.node == via.name);
        if found.iter().any(Look::is_good) {
            break;
        }
    }
    found
}

fn line(look: &Look) -> String {
    let Look { node, device, reply, .. } = look;
    match reply {
        Reply::On => format!("{device}, queried from {node}: the power is ON"),
        Reply::Off => format!("{device}, queried from {node}: the power is off"),
        other => format!("{device}, asked from {node}: {other}"),
    }
}
