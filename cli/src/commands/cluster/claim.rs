//! Two who stop a node each at the same moment must not each count on the other one's. Each says in the log whom it
//! means to stop, and looks then: the later one sees the earlier. Whoever sees too many steps back.

use std::time::Duration;

use rota_cib::change::NewValue;
use rota_node::report::{NodeReport, StatusReport};

use super::hosts;
use crate::client::{Client, Histories};
use crate::error::Error;
use crate::host::clock::now;

/// A private attribute of the node that is meant, which ends with it: when that was said.
const ATTRIBUTE: &str = "#rota-about-to-leave";

/// The word of a command that was killed counts for so many seconds.
const HOLDS_FOR_S: u64 = 30;

/// Both may have stepped back: each looks once more, after this for each node before its own.
const STEP_BACK: Duration = Duration::from_millis(300);

/// Says that these nodes are about to leave, if `may` lets them beside those that are on the way out.
///
/// # Errors
/// With what `may` holds against it, or when the cluster does not answer.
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
        // Somebody may be gone by now.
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

/// Who is about to leave, or is leaving.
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
