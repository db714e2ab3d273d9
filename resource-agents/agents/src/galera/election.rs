//! Who begins the cluster anew when no server runs.
//!
//! A founder needs the vote of every other node that is configured, for this very wait of its own.
//! Who votes has a stopped server, and cannot found anything before it has begun a new wait. So
//! there are never two founders, however old the words are that a node reads: each would need a vote
//! that the other gave before it began the wait in which it got the first one's.

use std::collections::BTreeMap;

use super::position::Position;
use super::word::{Waiting, Word};

/// What a waiting node does next.
#[derive(Debug, PartialEq, Eq)]
pub enum Course {
    /// Begin the cluster anew: everybody will follow.
    Found,
    /// Start the server as a member: somebody serves, or has all votes.
    Join,
    /// Vote for the wait with this token.
    Follow(String),
    /// Begin a new wait: it has voted for one that is no longer the best.
    WaitAnew,
    /// Nothing: votes are on their way.
    Expect,
    /// Nothing, until something changes that takes its time or an administrator; why.
    Wait(String),
}

/// The next step of `me`, one of `nodes`, by what is known of them.
pub fn course(me: &str, nodes: &[String], words: &BTreeMap<String, Word>) -> Course {
    let mut others = words.iter().filter(|(node, _)| node.as_str() != me);
    if others.any(|(_, word)| !matches!(word, Word::Waits(_))) {
        return Course::Join;
    }
    let waiting: BTreeMap<&str, &Waiting> = words
        .iter()
        .filter_map(|(node, word)| match word {
            Word::Waits(waiting) => Some((node.as_str(), waiting)),
            Word::Founds | Word::Connects | Word::Joins | Word::Serves => None,
        })
        .collect();
    let founder = match founder(nodes, &waiting) {
        Ok(founder) => founder,
        Err(reason) => return Course::Wait(reason),
    };
    let Some((own, first)) = waiting.get(me).zip(waiting.get(founder)) else {
        return Course::Wait(
            "this node has not reported its own Galera sequence number yet".to_owned(),
        );
    };
    let is_vote = |one: &Waiting| one.follows.as_ref() == Some(&first.token);
    if me == founder && own.follows.is_some() {
        return Course::WaitAnew;
    }
    if me != founder && !is_vote(own) {
        return Course::Follow(first.token.clone());
    }
    if first.follows.is_some() || !others_agree(founder, &waiting, is_vote) {
        return Course::Expect;
    }
    if me == founder { Course::Found } else { Course::Join }
}

fn others_agree(
    founder: &str,
    waiting: &BTreeMap<&str, &Waiting>,
    is_vote: impl Fn(&Waiting) -> bool,
) -> bool {
    waiting.iter().all(|(node, one)| *node == founder || is_vote(one))
}

/// The node with the newest data, or the one that the administrator has named.
fn founder<'a>(nodes: &[String], waiting: &BTreeMap<&'a str, &Waiting>) -> Result<&'a str, String> {
    let told: Vec<&str> =
        waiting.iter().filter(|(_, one)| one.is_told).map(|(node, _)| *node).collect();
    match told[..] {
        [] => {}
        [one] => return check_told(one, &waiting[one].position, waiting).map(|()| one),
        _ => {
            return Err(format!(
                "only one node can bootstrap the Galera cluster, but several were chosen: {}",
                told.join(" and ")
            ));
        }
    }
    let missing: Vec<&str> =
        nodes.iter().map(String::as_str).filter(|node| !waiting.contains_key(node)).collect();
    if !missing.is_empty() {
        return Err(format!(
            "{} may have newer data and has not reported its Galera sequence number yet, so the \
             bootstrap has to wait",
            missing.join(", ")
        ));
    }
    newest(waiting)
}

/// An administrator decides between what cannot be compared, and about who is missing. Nobody wants
/// to lose what another node that waits has beyond the one that was named.
fn check_told(
    told: &str,
    own: &Position,
    waiting: &BTreeMap<&str, &Waiting>,
) -> Result<(), String> {
    match waiting.iter().find(|(_, other)| has_more(&other.position, own)) {
        Some((node, other)) if is_torn(&other.position) => Err(format!(
            "{node} may have newer data than {told}, which was chosen to bootstrap Galera, but that data is from \
             a backup or an interrupted state transfer. To use it, choose {node}; to discard it, stop the \
             resource on {node}"
        )),
        Some((node, _)) => Err(format!(
            "{node} has newer data than {told}, which was chosen to bootstrap Galera; choose \
                 {node} instead, or the newer transactions would be lost"
        )),
        None if *own == Position::Nothing => Err(format!(
            "{told} has no database to bootstrap from; choose another node to bootstrap \
                 Galera"
        )),
        None => Ok(()),
    }
}

/// Whether a node would lose something when it gets the data of one with `own`.
fn has_more(other: &Position, own: &Position) -> bool {
    match (other.place(), own.place()) {
        (Some((a, change)), Some((b, has))) => {
            a == b && (change > has || change == has && is_torn(own) && !is_torn(other))
        }
        (Some(_), None) => matches!(own, Position::Damaged | Position::Empty),
        (None, _) => matches!((other, own), (Position::Alone, Position::Empty)),
    }
}

fn is_torn(position: &Position) -> bool {
    matches!(position, Position::Torn { .. })
}

/// The node with the newest data. What is half a copy never replaces what is whole.
fn newest<'a>(waiting: &BTreeMap<&'a str, &Waiting>) -> Result<&'a str, String> {
    let all = || waiting.iter().map(|(node, one)| (*node, &one.position));
    let Some((best, whole)) = best(all().filter(|(_, position)| !is_torn(position)))? else {
        let torn = best(all())?;
        return torn
            .map(|(node, _)| node)
            .ok_or_else(|| "no node is waiting to start Galera".to_owned());
    };
    // With another history it was about to get this one.
    let is_ahead = |position: &Position| match (position, whole.place()) {
        (Position::Torn { history, change }, Some((of, has))) => history == of && *change > has,
        (position, _) => is_torn(position),
    };
    match all().find(|(_, position)| is_ahead(position)) {
        Some((node, _)) => Err(format!(
            "{node} may have newer data than {best}, but the data on {node} may be incomplete \
             (restored backup or interrupted state transfer); choose the Galera bootstrap node \
             manually"
        )),
        None if *whole == Position::Nothing => {
            Err("no node has a database: create one with mariadb-install-db, or set \
             enable_creation=true"
                .to_owned())
        }
        None => Ok(best),
    }
}

/// Of nodes with the same data the first by name: the choice has to be everybody's.
fn best<'a, 'p>(
    nodes: impl Iterator<Item = (&'a str, &'p Position)>,
) -> Result<Option<(&'a str, &'p Position)>, String> {
    let mut best: Option<(&str, &Position)> = None;
    for (node, position) in nodes {
        let Some((first, newest)) = best else {
            best = Some((node, position));
            continue;
        };
        let is_newer = match (position, newest) {
            (Position::Damaged, _) => {
                return Err(format!(
                    "cannot choose a Galera bootstrap node automatically: the database on {node} \
                     is damaged, and may have had the newest data"
                ));
            }
            (_, Position::Damaged) => {
                return Err(format!(
                    "cannot choose a Galera bootstrap node automatically: the database on \
                     {first} is damaged, and may have had the newest data"
                ));
            }
            (Position::Alone, Position::Alone) => {
                return Err(format!(
                    "{first} and {node} both have data that never belonged to a Galera cluster, \
                     so the agent cannot tell whose data is newer; choose the bootstrap node \
                     manually"
                ));
            }
            _ => match (position.place(), newest.place()) {
                (Some((a, _)), Some((b, _))) if a != b => {
                    return Err(format!(
                        "{first} and {node} have data from different Galera clusters, so the \
                         agent cannot tell whose data is newer; choose the bootstrap node \
                         manually"
                    ));
                }
                (Some((_, change)), Some((_, has))) if change != has => change > has,
                // Who joins a cluster takes its data; what was never in one stays behind.
                _ => position > newest,
            },
        };
        if is_newer {
            best = Some((node, position));
        }
    }
    Ok(best)
}

#[cfg(test)]
mod tests;
