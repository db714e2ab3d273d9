//! `rota sandbox status` and `log`: hosts, cluster and service at a glance.

use std::collections::BTreeSet;
use std::io::Write;
use std::sync::mpsc;
use std::time::Duration;

use rota_client::client::Client;
use rota_client::{out, out_part};
use rota_edit::error::Error;
use rota_status::{NodeCondition, Status};

use super::layout::{Host, LINK_COUNT, Sandbox, file_error};
use super::processes::{ProcessFilter, find_processes, process_state};
use super::relay::{self, LinkCut};
use super::{power, service};

/// A daemon that does not answer within this time is treated as frozen.
const QUERY_TIMEOUT: Duration = Duration::from_secs(2);

/// What one host's daemon reports; none if it does not answer.
pub fn host_status(sandbox: &Sandbox, host: Host) -> Option<Status> {
    let socket = sandbox.socket_path(host);
    if !socket.exists() {
        return None;
    }
    let (sender, receiver) = mpsc::channel();
    // Query in a detached thread, because a frozen daemon never answers.
    std::thread::spawn(move || {
        let report = Client::connect_to(&socket).and_then(|mut client| client.status());
        drop(sender.send(report.ok()));
    });
    receiver.recv_timeout(QUERY_TIMEOUT).ok().flatten()
}

/// The most authoritative report: prefers quorum, then the latest membership, then the DC.
pub fn authoritative_status(sandbox: &Sandbox) -> Option<Status> {
    Host::MEMBERS
        .into_iter()
        .filter_map(|host| host_status(sandbox, host))
        .max_by_key(|report| (report.quorum, report.view, report.dc.as_ref() == Some(&report.via)))
}

/// Whether the host would be fenced if it were lost.
pub fn would_be_fenced(sandbox: &Sandbox, host: Host) -> bool {
    let Some(report) = authoritative_status(sandbox) else { return false };
    let found = report.all_nodes().find(|node| node.name.as_str() == host.name());
    let has_joined = |state| !matches!(state, NodeCondition::Offline | NodeCondition::Pending);
    report.fencing && found.is_some_and(|node| !node.witness && has_joined(node.state))
}

/// The host that currently answers requests to the virtual IP.
pub fn serving_host(sandbox: &Sandbox) -> Option<String> {
    let response = service::http_get(sandbox.virtual_ip_addr(), QUERY_TIMEOUT)?;
    response.split_whitespace().next().map(str::to_owned)
}

/// Prints the sandbox's status.
///
/// # Errors
/// When the sandbox is not running.
pub fn print_status(sandbox: &Sandbox) -> Result<(), Error> {
    out_part!("{}", render_status(sandbox)?);
    Ok(())
}

/// The sandbox's status as text.
///
/// # Errors
/// When the network relay does not answer.
pub fn render_status(sandbox: &Sandbox) -> Result<String, Error> {
    let cuts = relay::current_cuts(sandbox)?;
    let mut out = format!("Sandbox in {}\n", sandbox.dir().display());
    for host in sandbox.hosts() {
        let name = host.name();
        out.push_str(&format!("  {name}  {}", host_state(sandbox, host)));
        out.push_str(&describe_cut_links(host, &cuts));
        out.push('\n');
    }
    let response = service::http_get(sandbox.virtual_ip_addr(), QUERY_TIMEOUT);
    let response = response.unwrap_or_else(|| "no response".to_owned());
    out.push_str(&format!("  http://{}: {response}\n\n", sandbox.virtual_ip_addr()));
    match authoritative_status(sandbox) {
        Some(report) => out.push_str(&crate::commands::status::render_report(&report)),
        None => out.push_str("No daemon answers.\n"),
    }
    Ok(out)
}

/// Describes a host's cut links.
fn describe_cut_links(host: Host, cuts: &BTreeSet<LinkCut>) -> String {
    let mut out = String::new();
    let is_cut_off = |host: Host, link| {
        relay::isolating_cuts(host, &[link]).iter().all(|cut| cuts.contains(cut))
    };
    for link in 0..LINK_COUNT {
        if is_cut_off(host, link) {
            out.push_str(&format!(", cable {link} cut"));
            continue;
        }
        for other in Host::MEMBERS.into_iter().filter(|other| *other != host) {
            // If the other host's link is cut entirely, report that only on the other host.
            let is_cut = cuts.contains(&relay::cut_between(host, other, link));
            if is_cut && !is_cut_off(other, link) {
                out.push_str(&format!(", cable {link} does not reach {}", other.name()));
            }
        }
    }
    out
}

fn host_state(sandbox: &Sandbox, host: Host) -> &'static str {
    if power::is_off(sandbox, host) {
        return "power off";
    }
    let found = find_processes(ProcessFilter::ExactDir(&sandbox.host_dir(host)));
    if !found.is_empty() && found.iter().all(|pid| process_state(*pid) == Some('T')) {
        "FROZEN"
    } else if sandbox.socket_path(host).exists() {
        "power on"
    } else {
        "booting"
    }
}

/// Prints the daemon logs.
///
/// # Errors
/// When there is no such host or log.
pub fn print_logs(sandbox: &Sandbox, args: &[&str]) -> Result<(), Error> {
    let hosts = match args {
        [] => sandbox.hosts().collect(),
        [name] => vec![sandbox.host(name)?],
        _ => return Err(Error::Usage("rota sandbox log [HOST]".to_owned())),
    };
    for host in hosts {
        let path = sandbox.log_path(host);
        let text = std::fs::read(&path).map_err(|error| file_error("reading", &path, &error))?;
        out!("== {}", path.display());
        std::io::stdout().write_all(&text).map_err(|error| file_error("showing", &path, &error))?;
    }
    Ok(())
}
