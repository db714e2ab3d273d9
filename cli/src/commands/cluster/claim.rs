//! Keeps concurrent stop commands from losing quorum together. Each commits a claim on its nodes and then rechecks, so
//! the later command sees the earlier. A command that finds too many claims withdraws its own.

use std::time::Duration;

use rota_cib::change::NewValue;
use rota_status::{NodeReport, StatusReport};

use super::hosts;
use crate::client::{Client, Histories};
use crate::error::Error;
use crate::host::clock::now;

/// The claim: a private transient attribute of the node to stop, holding a timestamp.
const ATTRIBUTE: &str = "#rota-about-to-leave";

/// A claim expires after this many seconds, in case its command was killed.
const HOLDS_FOR_S: u64 = 30;

/// Both commands may have withdrawn. Each retries once, after this delay times its node's position.
const STEP_BACK: Duration = Duration::from_millis(300);

/// Claims these nodes for shutdown, if `may` allows that given the nodes already leaving.
///
/// # Errors
/// When `may` refuses, or the cluster does not answer.
pub(super) fn claim(
    client: &mut Client,
    report: &StatusReport,
    names: &[&str],
    may: impl Fn(&[NodeReport], &[String]) -> Result<(), Error>,
) -> Result<(), Error> {
    let (cib, _) = client.cib_and_name(Histories::LeftOut)?;
    may(&report.nodes, &hosts::leaving(&cib.status.nodes))?;
    let try_once = |client: &mut Client| {
        write(client, names, &NewValue::Set(now().0.to_string().into()))?;
        let mut others = on_the_way_out(client)?;
        others.retain(|name| !names.contains(&name.as_str()));
        // A node may have left meanwhile.
        may(&client.status()?.nodes, &others)
            .or_else(|why| write(client, names, &NewValue::Unset).and(Err(why)))
    };
    match try_once(client) {
        Err(Error::Refused(_)) => {
            let before = report.nodes.iter().take_while(|node| node.name != report.via);
            std::thread::sleep(before.map(|_| STEP_BACK).sum());
            try_once(client)
        }
        done => done,
    }
}

fn write(client: &mut Client, names: &[&str], value: &NewValue) -> Result<(), Error> {
    names.iter().try_for_each(|name| client.set_private(name, ATTRIBUTE, value).map(drop))
}

/// The nodes that are claimed or shutting down.
fn on_the_way_out(client: &mut Client) -> Result<Vec<String>, Error> {
    let is_fresh = |at: &str| at.parse().is_ok_and(|at| now().0.abs_diff(at) <= HOLDS_FOR_S);
    let claimed = client.private()?.attributes.into_iter();
    let claimed = claimed.filter(|one| one.name == ATTRIBUTE && is_fresh(&one.value));
    let mut all: Vec<String> = claimed.map(|one| one.node).collect();
    all.extend(hosts::leaving(&client.cib_and_name(Histories::LeftOut)?.0.status.nodes));
    all.sort();
    all.dedup();
    Ok(all)
}
