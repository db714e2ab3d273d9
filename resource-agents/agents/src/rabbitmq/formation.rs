//! Decides how a node without data enters a RabbitMQ cluster. A node with data already knows its cluster.
//!
//! A new RabbitMQ node that finds no peer forms its own cluster, even if the others are about to start with their data.
//! It is therefore started only once there is a cluster to join, or no node has data.

use std::collections::BTreeMap;

/// The state that a node publishes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PublishedState {
    /// The node has no RabbitMQ data.
    Empty,
    /// The node is starting as the first broker of a new cluster.
    Bootstrapping,
    /// The node has data, but its broker is not serving clients.
    Member,
    /// The node's broker accepts clients.
    Serving,
}

impl PublishedState {
    /// The attribute value.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Empty => "empty",
            Self::Bootstrapping => "founds",
            Self::Member => "member",
            Self::Serving => "serves",
        }
    }

    /// Parses an attribute value, ignoring everything after a comma.
    pub fn parse(text: &str) -> Option<Self> {
        let text = text.split(',').next()?;
        let all = [Self::Empty, Self::Bootstrapping, Self::Member, Self::Serving];
        all.into_iter().find(|state| state.as_str() == text)
    }
}

/// What a node without data does next.
#[derive(Debug, PartialEq, Eq)]
pub enum FormationStep {
    /// Start as the first node of a new cluster.
    Bootstrap,
    /// Start the broker and join the listed nodes.
    Join(Vec<String>),
    /// Wait while another node bootstraps the cluster.
    AwaitBootstrap,
    /// Wait for another node, for this reason.
    Wait(String),
}

/// Decides whether `local_node`, which has no data, bootstraps the RabbitMQ cluster, joins it or waits.
pub fn next_step(
    local_node: &str,
    nodes: &[String],
    states: &BTreeMap<String, PublishedState>,
) -> FormationStep {
    let peers_in_state = |state| {
        let found =
            states.iter().filter(|(node, published)| **published == state && *node != local_node);
        found.map(|(node, _)| node.clone()).collect::<Vec<_>>()
    };
    let serving = peers_in_state(PublishedState::Serving);
    if !serving.is_empty() {
        return FormationStep::Join(serving);
    }
    let unreported: Vec<&str> =
        nodes.iter().filter(|node| !states.contains_key(*node)).map(String::as_str).collect();
    if !unreported.is_empty() {
        return FormationStep::Wait(format!(
            "{} may have data and has not reported its state",
            unreported.join(", ")
        ));
    }
    let members = peers_in_state(PublishedState::Member);
    if !members.is_empty() {
        return FormationStep::Wait(format!("{} has data but is not running", members.join(", ")));
    }
    let is_first = nodes.iter().min().is_some_and(|first| first == local_node);
    if is_first && peers_in_state(PublishedState::Bootstrapping).is_empty() {
        FormationStep::Bootstrap
    } else {
        FormationStep::AwaitBootstrap
    }
}

/// Members of the RabbitMQ cluster, such as `rabbit@node1`, whose host is none of these nodes.
pub fn unknown_members(members: &[String], nodes: &[String]) -> Vec<String> {
    let is_known = |member: &String| {
        let host = member.split_once('@').map(|(_, host)| short_hostname(host));
        nodes.iter().any(|node| Some(short_hostname(node)) == host)
    };
    members.iter().filter(|member| !is_known(member)).cloned().collect()
}

/// RabbitMQ members that are no longer in the cluster manager's node list.
///
/// The result is empty if most members are unknown, because broker and node names then do not correspond.
pub fn removed_members(members: &[String], nodes: &[String]) -> Vec<String> {
    let unknown = unknown_members(members, nodes);
    if unknown.len() * 2 > members.len() { Vec::new() } else { unknown }
}

/// A host's name without its domain.
pub fn short_hostname(name: &str) -> &str {
    name.split('.').next().unwrap_or(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(names: &[&str]) -> Vec<String> {
        names.iter().map(|name| (*name).to_owned()).collect()
    }

    /// Checks the next step of each empty node. `known` has one letter per node, or `-` for no published state.
    fn assert_steps(known: &str, expected: &[FormationStep]) {
        let nodes = names(&["node1", "node2", "node3"]);
        let state = |letter| match letter {
            'e' => Some(PublishedState::Empty),
            'f' => Some(PublishedState::Bootstrapping),
            'm' => Some(PublishedState::Member),
            's' => Some(PublishedState::Serving),
            _ => None,
        };
        let published = nodes.iter().zip(known.chars());
        let states: BTreeMap<String, PublishedState> =
            published.filter_map(|(node, letter)| Some((node.clone(), state(letter)?))).collect();
        let empty = nodes.iter().filter(|node| states.get(*node) == Some(&PublishedState::Empty));
        let steps: Vec<FormationStep> =
            empty.map(|local_node| next_step(local_node, &nodes, &states)).collect();
        assert_eq!(steps, expected, "{known}");
    }

    #[test]
    fn first_node_by_name_bootstraps_if_none_has_data() {
        use FormationStep::{AwaitBootstrap, Bootstrap};
        assert_steps("eee", &[Bootstrap, AwaitBootstrap, AwaitBootstrap]);
        assert_steps("fee", &[AwaitBootstrap, AwaitBootstrap]);
        let join = || FormationStep::Join(names(&["node1"]));
        assert_steps("see", &[join(), join()]);
    }

    #[test]
    fn no_bootstrap_while_a_node_may_have_data() {
        let wait = |why: &str| FormationStep::Wait(why.to_owned());
        let unreported = || wait("node3 may have data and has not reported its state");
        assert_steps("ee-", &[unreported(), unreported()]);
        let has = || wait("node2 has data but is not running");
        assert_steps("eme", &[has(), has()]);
    }

    #[test]
    fn removed_nodes_are_detected() {
        let members = names(&["rabbit@node1", "rabbit@node2", "rabbit@node3"]);
        let found = |nodes: &[&str]| removed_members(&members, &names(nodes));
        assert_eq!(found(&["node1", "node2.example.org"]), ["rabbit@node3"]);
        assert!(found(&["node1", "node2", "node3"]).is_empty());
        assert!(found(&["a", "b", "node3"]).is_empty());
    }
}
