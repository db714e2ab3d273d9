//! Evicts members that the cluster manager has stopped or fenced.
//!
//! Galera blocks all writes for 5 s before it drops a silent member; `evs.evict` ends that wait.
//! Every server start creates a new member ID, so an eviction never keeps a node from rejoining.
//!
//! Galera ignores evicted members when it restores a Primary component. A minority that evicted the rest would
//! therefore accept writes, and a wrong fencing confirmation would cause a split brain. So members are evicted only if
//! the others are a majority without them.

use std::collections::BTreeSet;
use std::thread::sleep;
use std::time::{Duration, Instant};

use super::provider::{ProviderOptions, row_value};
use super::server::Server;
use crate::node_attributes;
use crate::ocf::{AgentCall, Failure};

/// Why an eviction would be unsafe.
#[derive(Debug, thiserror::Error)]
enum EvictionError {
    #[error(
        "this database server is not in the Primary component (the Galera partition that has \
         quorum)"
    )]
    NotPrimary,
    #[error(
        "the Galera members have different weights (pc.weight), so the agent cannot tell \
         whether Galera would keep quorum after an eviction"
    )]
    UnequalWeights,
    #[error(
        "cannot evict the lost Galera members: the remaining {remaining} of {size} Galera members would not \
         be a majority"
    )]
    NoMajority { remaining: usize, size: usize },
}

/// The ID and name of every other member of the last Primary component.
const OTHER_MEMBERS: &str = "SELECT node_uuid, node_name FROM mysql.wsrep_cluster_members \
                             WHERE node_name <> @@wsrep_node_name";

const COMPONENT: &str = "SHOW GLOBAL STATUS WHERE Variable_name IN ('wsrep_cluster_status', \
                         'wsrep_cluster_size', 'wsrep_cluster_weight', 'wsrep_evs_evict_list')";

/// How long to wait for Galera's new membership after an eviction. It usually takes a tenth of this.
const VIEW_TIMEOUT: Duration = Duration::from_secs(2);

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Publishes this server's member ID, so that it is not mistaken for a member of the same name.
///
/// # Errors
/// When the server or the cluster manager does not answer.
pub fn publish_member_id(call: &AgentCall, server: &Server<'_>) -> Result<(), Failure> {
    let row = server.query("SHOW GLOBAL STATUS LIKE 'wsrep_gcomm_uuid'")?;
    row.split_once('\t')
        .map_or(Ok(()), |(_, id)| node_attributes::set_attribute(&member_attribute_name(call), id))
}

fn member_attribute_name(call: &AgentCall) -> String {
    format!("{}-galera-member", call.resource())
}

/// Evicts the members that a post-stop notification names, if a majority remains.
///
/// # Errors
/// When a statement fails. Galera's own failure detection applies then.
pub fn evict(call: &AgentCall, server: &Server<'_>) -> Result<(), Failure> {
    let provider = ProviderOptions::read(server)?;
    let evicted = evict_stopped(call, server, &provider);
    // Always clear the eviction list: a stale entry, even another member's, delays later view changes by 5 s.
    evicted.and(server.query(&provider.clear_evictions_sql()).map(drop))
}

fn evict_stopped(
    call: &AgentCall,
    server: &Server<'_>,
    provider: &ProviderOptions,
) -> Result<(), Failure> {
    let members = server.query(OTHER_MEMBERS)?;
    let stopped = stopped_members(call, &members)?;
    if stopped.is_empty() {
        return Ok(());
    }
    let names = Vec::from_iter(stopped.iter().copied()).join(", ");
    let component = server.query(COMPONENT)?;
    if let Err(reason) = check_majority(&component, &members, &stopped, provider.has_one_vote()) {
        eprintln!("not evicting {names}: {reason}");
        return Ok(());
    }
    let evictions: String = stopped.iter().map(|id| provider.evict_sql(id)).collect();
    server.query(&(provider.shorten_join_period_sql() + &evictions))?;
    eprintln!(
        "evicted {names} from the Galera cluster, because Rota has stopped the database on those \
         nodes or fenced them"
    );
    let started_at = Instant::now();
    let are_members = |members: String| stopped.iter().any(|id| members.contains(id));
    while server.query(OTHER_MEMBERS).is_ok_and(are_members) && started_at.elapsed() < VIEW_TIMEOUT
    {
        sleep(POLL_INTERVAL);
    }
    provider
        .restore_join_period_sql()
        .map_or(Ok(()), |statement| server.query(&statement).map(drop))
}

/// The members that have a stopped node's name, unless another node has published their ID.
fn stopped_members<'a>(call: &AgentCall, members: &'a str) -> Result<BTreeSet<&'a str>, Failure> {
    let nodes = call.meta_attribute("notify_stop_uname").unwrap_or_default();
    let nodes: Vec<&str> = nodes.split_whitespace().collect();
    let mut running = node_attributes::query_all_nodes(&member_attribute_name(call))?;
    running.retain(|node, _| !nodes.contains(&node.as_str()));
    let ids = nodes.iter().filter_map(|node| member_id_on(node, members));
    Ok(ids.filter(|id| running.values().all(|own| own != id)).collect())
}

/// Checks that the component would be Primary without `stopped` by Galera's own quorum rule.
fn check_majority(
    component: &str,
    members: &str,
    stopped: &BTreeSet<&str>,
    has_one_vote: bool,
) -> Result<(), EvictionError> {
    let number = |name| row_value(component, name).and_then(|text| text.parse::<usize>().ok());
    let is_primary = row_value(component, "wsrep_cluster_status") == Some("Primary");
    let Some(size) = number("wsrep_cluster_size").filter(|_| is_primary) else {
        return Err(EvictionError::NotPrimary);
    };
    // Require a weight of 1 for every member, because Galera does not show other members' weights.
    if !has_one_vote || number("wsrep_cluster_weight").is_some_and(|weight| weight != size) {
        return Err(EvictionError::UnequalWeights);
    }
    let listed = row_value(component, "wsrep_evs_evict_list").unwrap_or_default().split(',');
    let pending = listed.map(str::trim).filter(|id| row_value(members, id).is_some());
    let evicted: BTreeSet<&str> = pending.chain(stopped.iter().copied()).collect();
    match size.saturating_sub(evicted.len()) {
        remaining if remaining * 2 > size => Ok(()),
        remaining => Err(EvictionError::NoMajority { remaining, size }),
    }
}

/// The ID of the Galera member named after `node` (the `wsrep_node_name` default), if exactly one matches.
fn member_id_on<'a>(node: &str, members: &'a str) -> Option<&'a str> {
    let host = |name: &str| name.split('.').next().map(str::to_ascii_lowercase);
    let rows = members.lines().filter_map(|row| row.split_once('\t'));
    let mut ids = rows.filter(|(_, name)| host(name) == host(node)).map(|(id, _)| id);
    let is_id = |id: &&str| id.chars().all(|letter| letter.is_ascii_hexdigit() || letter == '-');
    ids.next().filter(is_id).filter(|_| ids.next().is_none())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn members_are_evicted_only_if_a_majority_remains() {
        let members = "b\tnode2\nc\tnode3\nd\tnode4\ne\tnode5\n";
        for (status, size, weight, listed, stopped, is_allowed) in [
            ("Primary", 3, 3, "", "c", true),
            ("Primary", 3, 3, "c", "c", true),
            ("Primary", 3, 3, "f", "c", true),
            ("Primary", 5, 5, "", "d e", true),
            ("Primary", 3, 3, "", "b c", false),
            ("Primary", 2, 2, "", "b", false),
            ("Primary", 4, 4, "", "c d", false),
            ("Primary", 5, 5, "b,c", "d", false),
            ("Primary", 3, 5, "", "c", false),
            ("non-Primary", 3, 3, "", "c", false),
        ] {
            let component = format!(
                "wsrep_cluster_status\t{status}\nwsrep_cluster_size\t{size}\n\
                 wsrep_cluster_weight\t{weight}\nwsrep_evs_evict_list\t{listed}\n"
            );
            let stopped = stopped.split(' ').collect();
            let checked = check_majority(&component, members, &stopped, true);
            assert_eq!(checked.is_ok(), is_allowed, "{component}{stopped:?}");
            assert!(check_majority(&component, members, &stopped, false).is_err());
        }
    }

    #[test]
    fn an_ambiguous_name_is_not_evicted() {
        let members = "0a-1\tnode1.example.org\n0b-2\ttwin\n0c-3\ttwin\nx'y\todd\n";
        assert_eq!(member_id_on("node1", members), Some("0a-1"));
        for node in ["node", "node2", "twin", "odd"] {
            assert_eq!(member_id_on(node, members), None, "{node}");
        }
    }
}
