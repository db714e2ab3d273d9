//! Prevents concurrent `cluster stop` commands from jointly causing a loss of quorum. Each command commits a claim on
//! the nodes it will stop and then rechecks quorum, so the later command sees the earlier claim. A command that finds
//! too many claims withdraws its own.

use std::time::Duration;

use rota_cib::change::NewValue;
use rota_client::client::{Client, OpHistory};
use rota_client::host::clock::now;
use rota_edit::error::Error;
use rota_status::{NodeReport, Status};

use super::start_stop;

/// The private transient attribute that marks a node as about to be stopped. Its value is a timestamp.
const CLAIM_ATTRIBUTE: &str = "#rota-about-to-leave";

/// A claim expires after this many seconds, in case its command was killed.
const CLAIM_TTL_S: u64 = 30;

/// Concurrent stop commands may both withdraw their claims. Each retries once, after this delay times its node's
/// position in the node list.
const RETRY_BACKOFF: Duration = Duration::from_millis(300);

/// Claims these nodes for shutdown, if `check_quorum` allows that given the nodes already leaving.
///
/// # Errors
/// When `check_quorum` refuses, or the cluster does not answer.
pub(super) fn claim_for_shutdown(
    client: &mut Client,
    report: &Status,
    names: &[&str],
    check_quorum: impl Fn(&[NodeReport], &[String]) -> Result<(), Error>,
) -> Result<(), Error> {
    let (cib, _) = client.cib_and_local_node(OpHistory::Omit)?;
    check_quorum(&report.nodes, &start_stop::shutting_down_nodes(&cib.status.nodes))?;
    let try_once = |client: &mut Client| {
        write_claims(client, names, &NewValue::Set(now().0.to_string().into()))?;
        let mut others = leaving_nodes(client)?;
        others.retain(|name| !names.contains(&name.as_str()));
        // Recheck quorum with a fresh status, because a node may have left since the first check.
        check_quorum(&client.status()?.nodes, &others)
            .or_else(|reason| write_claims(client, names, &NewValue::Unset).and(Err(reason)))
    };
    match try_once(client) {
        Err(Error::Refused(_)) => {
            let before = report.nodes.iter().take_while(|node| node.name != report.via);
            std::thread::sleep(before.map(|_| RETRY_BACKOFF).sum());
            try_once(client)
        }
        result => result,
    }
}

fn write_claims(client: &mut Client, names: &[&str], value: &NewValue) -> Result<(), Error> {
    names
        .iter()
        .try_for_each(|name| client.set_private_attribute(name, CLAIM_ATTRIBUTE, value).map(drop))
}

/// The nodes that are shutting down, or that a stop command has claimed for shutdown.
fn leaving_nodes(client: &mut Client) -> Result<Vec<String>, Error> {
    let is_fresh = |at: &str| at.parse().is_ok_and(|at| now().0.abs_diff(at) <= CLAIM_TTL_S);
    let claimed = client.private_attributes()?.attributes.into_iter();
    let claimed =
        claimed.filter(|attribute| attribute.name == CLAIM_ATTRIBUTE && is_fresh(&attribute.value));
    let mut all: Vec<String> = claimed.map(|attribute| attribute.node).collect();
    all.extend(start_stop::shutting_down_nodes(
        &client.cib_and_local_node(OpHistory::Omit)?.0.status.nodes,
    ));
    all.sort();
    all.dedup();
    Ok(all)
}
