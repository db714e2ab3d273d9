//! Servers that the cluster manager knows to be stopped, or fenced.
//!
//! Galera waits 5 s for a member that says nothing, and nobody's write is answered meanwhile. Here
//! somebody has proof after half a second, so the others need not wait: they evict it (Galera's
//! documentation, `evs.evict`). An evicted member still counts as missing, so this makes no minority a
//! majority, and each start of a server is a new member, so it keeps nobody out.

use std::thread::sleep;
use std::time::{Duration, Instant};

use super::server::Server;
use crate::ocf::{Call, Failure};
use crate::peers;

/// Rows of an id and a name: all members but this one.
const OTHERS: &str = "SELECT node_uuid, node_name FROM mysql.wsrep_cluster_members \
                      WHERE node_name <> @@wsrep_node_name";

/// How soon members that do not agree yet on who is left tell each other again; a second, as a rule.
const REPETITION: &str = "evs.join_retrans_period";

/// How long the members may take to agree. They need a tenth of it, unless no majority is left.
const AGREEMENT: Duration = Duration::from_secs(2);

/// How often it is looked whether they have.
const LOOK: Duration = Duration::from_millis(100);

/// Tells the others which member this node's server is, so that nobody takes it for a namesake.
///
/// # Errors
/// When the server or the cluster manager does not answer.
pub fn introduce(call: &Call, server: &Server<'_>) -> Result<(), Failure> {
    let row = server.query("SHOW GLOBAL STATUS LIKE 'wsrep_gcomm_uuid'")?;
    row.split_once('\t').map_or(Ok(()), |(_, id)| peers::say(&attribute(call), id))
}

fn attribute(call: &Call) -> String {
    format!("{}-galera-member", call.resource())
}

/// Has this server stop waiting for those of whose stop this notification tells.
///
/// # Errors
/// When it does not take the word. It finds out by itself then.
pub fn evict(call: &Call, server: &Server<'_>) -> Result<(), Failure> {
    let evicted = stopped(call, server)
        .and_then(|ids| if ids.is_empty() { Ok(()) } else { evict_members(server, &ids) });
    // Who stays in the list is waited for at each later change, for 5 s. Another server may have put
    // him there before this one was notified.
    evicted.and(server.query(&set("evs.evict=")).map(drop))
}

/// The members that are called as a stopped node is, and that no other node says it is.
fn stopped(call: &Call, server: &Server<'_>) -> Result<Vec<String>, Failure> {
    let nodes = call.meta_attribute("notify_stop_uname").unwrap_or_default();
    let nodes: Vec<&str> = nodes.split_whitespace().collect();
    let members = server.query(OTHERS)?;
    let mut living = peers::words(&attribute(call))?;
    living.retain(|node, _| !nodes.contains(&node.as_str()));
    let ids = nodes.iter().filter_map(|node| member_on(node, &members));
    Ok(ids.filter(|id| living.values().all(|own| own != id)).map(str::to_owned).collect())
}

fn evict_members(server: &Server<'_>, ids: &[String]) -> Result<(), Failure> {
    let mut statements = set(&format!("{REPETITION}=PT0.1S"));
    ids.iter().for_each(|id| statements += &set(&format!("evs.evict={id}")));
    let options = server.query(&format!("SELECT @@wsrep_provider_options; {statements}"))?;
    eprintln!("does not wait for {}: known to be stopped", ids.join(", "));
    let begun = Instant::now();
    let are_there = |members: String| ids.iter().any(|id| members.contains(id));
    while server.query(OTHERS).is_ok_and(are_there) && begun.elapsed() < AGREEMENT {
        sleep(LOOK);
    }
    let before = options.split("; ").find(|option| option.starts_with(REPETITION));
    before.map_or(Ok(()), |option| server.query(&set(option)).map(drop))
}

/// What sets one of Galera's options; the others stay.
fn set(option: &str) -> String {
    format!("SET GLOBAL wsrep_provider_options = '{option}';")
}

/// The member that is called as this node is, as Galera has it unless `wsrep_node_name` is set. Where
/// a configuration was copied, name and all, nobody can tell which one is meant.
fn member_on<'a>(node: &str, members: &'a str) -> Option<&'a str> {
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
    fn only_who_is_meant_beyond_doubt_is_evicted() {
        let members = "0a-1\tnode1.example.org\n0b-2\ttwin\n0c-3\ttwin\nx'y\todd\n";
        assert_eq!(member_on("node1", members), Some("0a-1"));
        for node in ["node", "node2", "twin", "odd"] {
            assert_eq!(member_on(node, members), None, "{node}");
        }
    }
}
