//! `rota sandbox status` and `log`: hosts, cluster and service at a glance.

use std::collections::BTreeSet;
use std::io::Write;
use std::sync::mpsc;
use std::time::Duration;

use rota_status::{Conditions, NodeCondition, StatusReport};

use super::place::{Host, LINKS, Place, file};
use super::processes::{Whose, find, state};
use super::wires::{self, Cut};
use super::{power, service};
use crate::client::Client;
use crate::error::Error;

/// A daemon that takes longer than this to answer is frozen, or as good as.
const PATIENCE: Duration = Duration::from_secs(2);

/// What one host's daemon reports; none if it does not answer.
pub fn report_of(place: &Place, host: Host) -> Option<(StatusReport, Conditions)> {
    let socket = place.socket(host);
    if !socket.exists() {
        return None;
    }
    let (into, answer) = mpsc::channel();
    // A frozen daemon never answers: the thread that waits for it ends with this program.
    std::thread::spawn(move || {
        let report =
            Client::connect_to(&socket).and_then(|mut client| client.status_and_conditions());
        drop(into.send(report.ok()));
    });
    answer.recv_timeout(PATIENCE).ok().flatten()
}

/// The most authoritative report: prefers quorum, then the latest membership, then the DC.
pub fn best_report(place: &Place) -> Option<(StatusReport, Conditions)> {
    Host::MEMBERS.into_iter().filter_map(|host| report_of(place, host)).max_by_key(|(report, _)| {
        (report.quorum, report.view, report.dc.as_ref() == Some(&report.via))
    })
}

/// Whether the host would be fenced if it were lost.
pub fn would_be_fenced(place: &Place, host: Host) -> bool {
    let Some((report, _)) = best_report(place) else { return false };
    let found = report.each_node().find(|node| node.name.as_str() == host.name());
    let is_there = |state| !matches!(state, NodeCondition::Offline | NodeCondition::Pending);
    report.fencing && found.is_some_and(|node| !node.witness && is_there(node.state))
}

/// The host that answers for the service now.
pub fn holder(place: &Place) -> Option<String> {
    let said = service::ask(place.service(), PATIENCE)?;
    said.split_whitespace().next().map(str::to_owned)
}

/// Prints the sandbox's status.
///
/// # Errors
/// When the sandbox is not running.
pub fn status(place: &Place) -> Result<(), Error> {
    out_part!("{}", text(place)?);
    Ok(())
}

/// The sandbox's status as text.
///
/// # Errors
/// When the network relay does not answer.
pub fn text(place: &Place) -> Result<String, Error> {
    let cuts = wires::cuts(place)?;
    let mut out = format!("Sandbox in {}\n", place.dir().display());
    for host in place.hosts() {
        let name = host.name();
        out.push_str(&format!("  {name}  {}", condition(place, host)));
        out.push_str(&cables(host, &cuts));
        out.push('\n');
    }
    let said = service::ask(place.service(), PATIENCE);
    let said = said.unwrap_or_else(|| "no response".to_owned());
    out.push_str(&format!("  http://{}: {said}\n\n", place.service()));
    match best_report(place) {
        Some((report, conditions)) => {
            out.push_str(&crate::commands::status::render_report(&report, &conditions))
        }
        None => out.push_str("No daemon answers.\n"),
    }
    Ok(out)
}

/// Describes a host's cut links.
fn cables(host: Host, cuts: &BTreeSet<Cut>) -> String {
    let mut out = String::new();
    let is_cut_off =
        |host: Host, link| wires::all_of(host, &[link]).iter().all(|cut| cuts.contains(cut));
    for link in 0..LINKS {
        if is_cut_off(host, link) {
            out.push_str(&format!(", cable {link} cut"));
            continue;
        }
        for other in Host::MEMBERS.into_iter().filter(|other| *other != host) {
            // A fully cut cable is reported only on its own host.
            let deaf = cuts.contains(&wires::between(host, other, link));
            if deaf && !is_cut_off(other, link) {
                out.push_str(&format!(", cable {link} does not reach {}", other.name()));
            }
        }
    }
    out
}

fn condition(place: &Place, host: Host) -> &'static str {
    if power::is_off(place, host) {
        return "power off";
    }
    let found = find(Whose::Of(&place.host_dir(host)));
    if !found.is_empty() && found.iter().all(|pid| state(*pid) == Some('T')) {
        "FROZEN"
    } else if place.socket(host).exists() {
        "power on"
    } else {
        "booting"
    }
}

/// Prints the daemon logs.
///
/// # Errors
/// When there is no such host or log.
pub fn log(place: &Place, words: &[&str]) -> Result<(), Error> {
    let hosts = match words {
        [] => place.hosts().collect(),
        [name] => vec![place.host(name)?],
        _ => return Err(Error::Usage("rota sandbox log [HOST]".to_owned())),
    };
    for host in hosts {
        let path = place.log(host);
        let text = std::fs::read(&path).map_err(|error| file("reading", &path, &error))?;
        out!("== {}", path.display());
        std::io::stdout().write_all(&text).map_err(|error| file("showing", &path, &error))?;
    }
    Ok(())
}
