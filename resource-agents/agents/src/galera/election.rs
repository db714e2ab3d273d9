//! Elects the node that bootstraps the Galera cluster when no server is running.
//!
//! Each waiting node publishes a random token that identifies its candidacy. To bootstrap, a node needs every other
//! configured node to vote for that token. A node that has voted keeps its server stopped and cannot bootstrap until it
//! takes a new token. Two nodes therefore never both bootstrap, however stale the attributes that they read: each would
//! need a vote that the other cast before taking the token that the first one voted for.

use std::collections::BTreeMap;

use super::position::Position;
use super::state_attribute::{PublishedState, WaitingState};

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
pub enum ElectionStep {
    /// Bootstrap the cluster. All other nodes have voted for this one.
    Bootstrap,
    /// Join: another node is running or has all votes.
    Join,
    /// Vote for the bootstrap candidate that published this token.
    Vote(String),
    /// Take a new token, because this node is now the best candidate but has voted for another.
    RenewToken,
    /// Wait for pending votes.
    AwaitVotes,
    /// No bootstrap node can be chosen yet, for the given reason. The administrator may have to act.
    Wait(String),
}

/// The next step of `local_node`, given the states that `nodes` have published.
pub fn next_step(
    local_node: &str,
    nodes: &[String],
    states: &BTreeMap<String, PublishedState>,
) -> ElectionStep {
    let mut others = states.iter().filter(|(node, _)| node.as_str() != local_node);
    if others.any(|(_, state)| !matches!(state, PublishedState::Waiting(_))) {
        return ElectionStep::Join;
    }
    let waiting: BTreeMap<&str, &WaitingState> = states
        .iter()
        .filter_map(|(node, state)| match state {
            PublishedState::Waiting(waiting) => Some((node.as_str(), waiting)),
            PublishedState::Bootstrapping
            | PublishedState::Connecting
            | PublishedState::Joining
            | PublishedState::Serving => None,
        })
        .collect();
    let bootstrap_node = match choose_bootstrap_node(nodes, &waiting) {
        Ok(bootstrap_node) => bootstrap_node,
        Err(reason) => return ElectionStep::Wait(reason.to_string()),
    };
    let Some((own, first)) = waiting.get(local_node).zip(waiting.get(bootstrap_node)) else {
        return ElectionStep::Wait(
            "this node has not reported its own Galera sequence number yet".to_owned(),
        );
    };
    let is_vote = |candidate: &WaitingState| candidate.voted_token.as_ref() == Some(&first.token);
    if local_node == bootstrap_node && own.voted_token.is_some() {
        return ElectionStep::RenewToken;
    }
    if local_node != bootstrap_node && !is_vote(own) {
        return ElectionStep::Vote(first.token.clone());
    }
    if first.voted_token.is_some() || !all_others_voted(bootstrap_node, &waiting, is_vote) {
        return ElectionStep::AwaitVotes;
    }
    if local_node == bootstrap_node { ElectionStep::Bootstrap } else { ElectionStep::Join }
}

fn all_others_voted(
    bootstrap_node: &str,
    waiting: &BTreeMap<&str, &WaitingState>,
    is_vote: impl Fn(&WaitingState) -> bool,
) -> bool {
    waiting.iter().all(|(node, candidate)| *node == bootstrap_node || is_vote(candidate))
}

/// The node with the newest data, or the one that the administrator has named.
fn choose_bootstrap_node<'a>(
    nodes: &[String],
    waiting: &BTreeMap<&'a str, &WaitingState>,
) -> Result<&'a str, ElectionError> {
    let forced: Vec<&str> = waiting
        .iter()
        .filter(|(_, candidate)| candidate.is_bootstrap_forced)
        .map(|(node, _)| *node)
        .collect();
    match forced[..] {
        [] => {}
        [candidate] => {
            return check_forced_bootstrap(candidate, &waiting[candidate].position, waiting)
                .map(|()| candidate);
        }
        _ => {
            return Err(ElectionError::SeveralChosen(
                forced.iter().map(ToString::to_string).collect(),
            ));
        }
    }
    let missing: Vec<String> =
        nodes.iter().filter(|node| !waiting.contains_key(node.as_str())).cloned().collect();
    if !missing.is_empty() {
        return Err(ElectionError::Unreported(missing));
    }
    node_with_newest_data(waiting)
}

/// Checks the administrator's choice. It overrides missing nodes and incomparable data, but must not discard newer data
/// on another waiting node.
fn check_forced_bootstrap(
    forced: &str,
    own: &Position,
    waiting: &BTreeMap<&str, &WaitingState>,
) -> Result<(), ElectionError> {
    match waiting.iter().find(|(_, other)| has_newer_data(&other.position, own)) {
        Some((node, other)) if is_incomplete(&other.position) => {
            Err(ElectionError::ChosenBehindIncompleteData {
                node: (*node).into(),
                chosen: forced.into(),
            })
        }
        Some((node, _)) => {
            Err(ElectionError::ChosenOutdated { node: (*node).into(), chosen: forced.into() })
        }
        None if *own == Position::NoDatabase => {
            Err(ElectionError::ChosenWithoutDatabase { chosen: forced.into() })
        }
        None => Ok(()),
    }
}

/// Whether a node at `other` would lose data in a state transfer from a node at `own`.
fn has_newer_data(other: &Position, own: &Position) -> bool {
    match (other.uuid_and_seqno(), own.uuid_and_seqno()) {
        (Some((a, seqno)), Some((b, base_seqno))) => {
            a == b
                && (seqno > base_seqno
                    || seqno == base_seqno && is_incomplete(own) && !is_incomplete(other))
        }
        (Some(_), None) => matches!(own, Position::Damaged | Position::Empty),
        (None, _) => matches!((other, own), (Position::Standalone, Position::Empty)),
    }
}

fn is_incomplete(position: &Position) -> bool {
    matches!(position, Position::Incomplete { .. })
}

/// The node with the newest data. Incomplete data never replaces complete data.
fn node_with_newest_data<'a>(
    waiting: &BTreeMap<&'a str, &WaitingState>,
) -> Result<&'a str, ElectionError> {
    let all = || waiting.iter().map(|(node, candidate)| (*node, &candidate.position));
    let Some((best, complete)) =
        highest_position(all().filter(|(_, position)| !is_incomplete(position)))?
    else {
        let incomplete = highest_position(all())?;
        return incomplete.map(|(node, _)| node).ok_or(ElectionError::NoCandidate);
    };
    // Incomplete data with another cluster UUID is not ahead: that node was still receiving the current data.
    let is_ahead = |position: &Position| match (position, complete.uuid_and_seqno()) {
        (Position::Incomplete { uuid, seqno }, Some((base_uuid, base_seqno))) => {
            uuid == base_uuid && *seqno > base_seqno
        }
        (position, _) => is_incomplete(position),
    };
    match all().find(|(_, position)| is_ahead(position)) {
        Some((node, _)) => {
            Err(ElectionError::NewestDataIncomplete { node: node.into(), best: best.into() })
        }
        None if *complete == Position::NoDatabase => Err(ElectionError::NoDatabase),
        None => Ok(best),
    }
}

/// Finds the node with the highest Galera position. Ties are broken by name, so that all nodes agree.
fn highest_position<'a, 'p>(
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
            (Position::Standalone, Position::Standalone) => {
                return Err(ElectionError::BothStandalone {
                    first: first.into(),
                    node: node.into(),
                });
            }
            _ => match (position.uuid_and_seqno(), newest.uuid_and_seqno()) {
                (Some((a, _)), Some((b, _))) if a != b => {
                    return Err(ElectionError::DifferentClusters {
                        first: first.into(),
                        node: node.into(),
                    });
                }
                (Some((_, seqno)), Some((_, base_seqno))) if seqno != base_seqno => {
                    seqno > base_seqno
                }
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
