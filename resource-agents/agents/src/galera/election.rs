//! Elects the node that bootstraps the Galera cluster when no server is running.
//!
//! Each waiting node publishes a token for its current wait. To bootstrap, a node needs every other configured node to
//! vote for that token. A node that has voted keeps its server stopped and cannot bootstrap until it takes a new token.
//! Two nodes therefore never both bootstrap, however stale the attributes that they read: each would need a vote that
//! the other cast before taking the token that the first one voted for.

use std::collections::BTreeMap;

use super::position::Position;
use super::word::{Waiting, Word};

/// Why no node can be elected yet.
#[derive(Debug, thiserror::Error)]
enum ElectionError {
    #[error("only one node can bootstrap the Galera cluster, but several were chosen: {}", .0.join(" and "))]
    SeveralChosen(Vec<String>),
    #[error("{} may have newer data and has not reported its Galera sequence number yet, so the \
         bootstrap has to wait", .0.join(", "))]
    Unreported(Vec<String>),
    #[error(
        "{node} may have newer data than {chosen}, which was chosen to bootstrap Galera, but that data is from \
         a backup or an interrupted state transfer. To use it, choose {node}; to discard it, stop the \
         resource on {node}"
    )]
    ChosenBehindIncompleteData { node: String, chosen: String },
    #[error(
        "{node} has newer data than {chosen}, which was chosen to bootstrap Galera; choose \
         {node} instead, or the newer transactions would be lost"
    )]
    ChosenOutdated { node: String, chosen: String },
    #[error(
        "{chosen} has no database to bootstrap from; choose another node to bootstrap \
         Galera"
    )]
    ChosenWithoutDatabase { chosen: String },
    #[error("no node is waiting to start Galera")]
    NoCandidate,
    #[error(
        "{node} may have newer data than {best}, but the data on {node} may be incomplete \
         (restored backup or interrupted state transfer); choose the Galera bootstrap node \
         manually"
    )]
    NewestDataIncomplete { node: String, best: String },
    #[error(
        "no node has a database: create one with mariadb-install-db, or set \
         enable_creation=true"
    )]
    NoDatabase,
    #[error(
        "cannot choose a Galera bootstrap node automatically: the database on {node} \
         is damaged, and may have had the newest data"
    )]
    Damaged { node: String },
    #[error(
        "{first} and {node} both have data that never belonged to a Galera cluster, \
         so the agent cannot tell whose data is newer; choose the bootstrap node \
         manually"
    )]
    BothStandalone { first: String, node: String },
    #[error(
        "{first} and {node} have data from different Galera clusters, so the \
         agent cannot tell whose data is newer; choose the bootstrap node \
         manually"
    )]
    DifferentClusters { first: String, node: String },
}

/// What a waiting node does next.
#[derive(Debug, PartialEq, Eq)]
pub enum Course {
    /// Bootstrap the cluster. All other nodes have voted for this one.
    Found,
    /// Join: another node is running or has all votes.
    Join,
    /// Vote for the wait with this token.
    Follow(String),
    /// Take a new token, because this node is now the best candidate but has voted for another.
    WaitAnew,
    /// Wait for pending votes.
    Expect,
    /// Wait for a slow change or for the administrator, for this reason.
    Wait(String),
}

/// The next step of `me`, given the states that `nodes` have published.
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
        Err(reason) => return Course::Wait(reason.to_string()),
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
fn founder<'a>(
    nodes: &[String],
    waiting: &BTreeMap<&'a str, &Waiting>,
) -> Result<&'a str, ElectionError> {
    let told: Vec<&str> =
        waiting.iter().filter(|(_, one)| one.is_told).map(|(node, _)| *node).collect();
    match told[..] {
        [] => {}
        [one] => return check_told(one, &waiting[one].position, waiting).map(|()| one),
        _ => {
            return Err(ElectionError::SeveralChosen(
                told.iter().map(ToString::to_string).collect(),
            ));
        }
    }
    let missing: Vec<String> =
        nodes.iter().filter(|node| !waiting.contains_key(node.as_str())).cloned().collect();
    if !missing.is_empty() {
        return Err(ElectionError::Unreported(missing));
    }
    newest(waiting)
}

/// Checks the administrator's choice. It overrides missing nodes and incomparable data, but must not discard newer data
/// on another waiting node.
fn check_told(
    told: &str,
    own: &Position,
    waiting: &BTreeMap<&str, &Waiting>,
) -> Result<(), ElectionError> {
    match waiting.iter().find(|(_, other)| has_more(&other.position, own)) {
        Some((node, other)) if is_torn(&other.position) => {
            Err(ElectionError::ChosenBehindIncompleteData {
                node: (*node).into(),
                chosen: told.into(),
            })
        }
        Some((node, _)) => {
            Err(ElectionError::ChosenOutdated { node: (*node).into(), chosen: told.into() })
        }
        None if *own == Position::Nothing => {
            Err(ElectionError::ChosenWithoutDatabase { chosen: told.into() })
        }
        None => Ok(()),
    }
}

/// Whether a node at `other` would lose data in a state transfer from a node at `own`.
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

/// The node with the newest data. Incomplete data never replaces complete data.
fn newest<'a>(waiting: &BTreeMap<&'a str, &Waiting>) -> Result<&'a str, ElectionError> {
    let all = || waiting.iter().map(|(node, one)| (*node, &one.position));
    let Some((best, whole)) = best(all().filter(|(_, position)| !is_torn(position)))? else {
        let torn = best(all())?;
        return torn.map(|(node, _)| node).ok_or(ElectionError::NoCandidate);
    };
    // A node with another history was in the middle of receiving this one.
    let is_ahead = |position: &Position| match (position, whole.place()) {
        (Position::Torn { history, change }, Some((of, has))) => history == of && *change > has,
        (position, _) => is_torn(position),
    };
    match all().find(|(_, position)| is_ahead(position)) {
        Some((node, _)) => {
            Err(ElectionError::NewestDataIncomplete { node: node.into(), best: best.into() })
        }
        None if *whole == Position::Nothing => Err(ElectionError::NoDatabase),
        None => Ok(best),
    }
}

/// Ties are broken by name, so that all nodes make the same choice.
fn best<'a, 'p>(
    nodes: impl Iterator<Item = (&'a str, &'p Position)>,
) -> Result<Option<(&'a str, &'p Position)>, ElectionError> {
    let mut best: Option<(&str, &Position)> = None;
    for (node, position) in nodes {
        let Some((first, newest)) = best else {
            best = Some((node, position));
            continue;
        };
        let is_newer = match (position, newest) {
            (Position::Damaged, _) => {
                return Err(ElectionError::Damaged { node: node.into() });
            }
            (_, Position::Damaged) => {
                return Err(ElectionError::Damaged { node: first.into() });
            }
            (Position::Alone, Position::Alone) => {
                return Err(ElectionError::BothStandalone {
                    first: first.into(),
                    node: node.into(),
                });
            }
            _ => match (position.place(), newest.place()) {
                (Some((a, _)), Some((b, _))) if a != b => {
                    return Err(ElectionError::DifferentClusters {
                        first: first.into(),
                        node: node.into(),
                    });
                }
                (Some((_, change)), Some((_, has))) if change != has => change > has,
                // Otherwise use the order of `Position`, which ranks cluster data above standalone data.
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
