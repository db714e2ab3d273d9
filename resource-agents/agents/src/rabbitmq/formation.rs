//! Decides how a node without data enters a RabbitMQ cluster. A node with data already knows its cluster.
//!
//! A new RabbitMQ node that finds no peer forms its own cluster, even if the others are about to start with their data.
//! It is therefore started only once there is a cluster to join, or no node has data.

use std::collections::BTreeMap;

/// The state that a node publishes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Word {
    /// It has no data.
    Empty,
    /// It starts as the first node of a new cluster.
    Founds,
    /// It has data but is not running, or not yet.
    Member,
    /// It answers clients.
    Serves,
}

impl Word {
    /// The attribute value.
    pub fn text(self) -> &'static str {
        match self {
            Self::Empty => "empty",
            Self::Founds => "founds",
            Self::Member => "member",
            Self::Serves => "serves",
        }
    }

    /// Parses an attribute value, ignoring everything after a comma.
    pub fn read(text: &str) -> Option<Self> {
        let text = text.split(',').next()?;
        let all = [Self::Empty, Self::Founds, Self::Member, Self::Serves];
        all.into_iter().find(|word| word.text() == text)
    }
}

/// What a node without data does next.
#[derive(Debug, PartialEq, Eq)]
pub enum Course {
    /// Start as the first node of a new cluster.
    Found,
    /// Start, and join these.
    Join(Vec<String>),
    /// Wait while another node bootstraps the cluster.
    Expect,
    /// Wait for another node, for this reason.
    Wait(String),
}

/// The next step of `me`, one of `nodes`.
pub fn course(me: &str, nodes: &[String], words: &BTreeMap<String, Word>) -> Course {
    let who_says = |word| {
        let found = words.iter().filter(|(node, said)| **said == word && *node != me);
        found.map(|(node, _)| node.clone()).collect::<Vec<_>>()
    };
    let serving = who_says(Word::Serves);
    if !serving.is_empty() {
        return Course::Join(serving);
    }
    let silent: Vec<&str> =
        nodes.iter().filter(|node| !words.contains_key(*node)).map(String::as_str).collect();
    if !silent.is_empty() {
        return Course::Wait(format!(
            "{} may have data and has not reported its state",
            silent.join(", ")
        ));
    }
    let members = who_says(Word::Member);
    if !members.is_empty() {
        return Course::Wait(format!("{} has data but is not running", members.join(", ")));
    }
    let is_first = nodes.iter().min().is_some_and(|first| first == me);
    if is_first && who_says(Word::Founds).is_empty() { Course::Found } else { Course::Expect }
}

/// Members of the RabbitMQ cluster, such as `rabbit@node1`, whose host is none of these nodes.
pub fn unknown(members: &[String], nodes: &[String]) -> Vec<String> {
    let is_known = |member: &String| {
        let host = member.split_once('@').map(|(_, host)| short(host));
        nodes.iter().any(|node| Some(short(node)) == host)
    };
    members.iter().filter(|member| !is_known(member)).cloned().collect()
}

/// RabbitMQ members that are no longer in the cluster manager's node list.
///
/// Empty if most members are unknown, which means that the names do not correspond.
pub fn strangers(members: &[String], nodes: &[String]) -> Vec<String> {
    let unknown = unknown(members, nodes);
    if unknown.len() * 2 > members.len() { Vec::new() } else { unknown }
}

/// A host's name without its domain.
pub fn short(name: &str) -> &str {
    name.split('.').next().unwrap_or(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(names: &[&str]) -> Vec<String> {
        names.iter().map(|name| (*name).to_owned()).collect()
    }

    /// Checks the next step of each empty node. `known` has one letter per node, or `-` for no published state.
    fn check(known: &str, expected: &[Course]) {
        let nodes = names(&["node1", "node2", "node3"]);
        let word = |letter| match letter {
            'e' => Some(Word::Empty),
            'f' => Some(Word::Founds),
            'm' => Some(Word::Member),
            's' => Some(Word::Serves),
            _ => None,
        };
        let said = nodes.iter().zip(known.chars());
        let words: BTreeMap<String, Word> =
            said.filter_map(|(node, letter)| Some((node.clone(), word(letter)?))).collect();
        let empty = nodes.iter().filter(|node| words.get(*node) == Some(&Word::Empty));
        let courses: Vec<Course> = empty.map(|me| course(me, &nodes, &words)).collect();
        assert_eq!(courses, expected, "{known}");
    }

    #[test]
    fn first_node_by_name_bootstraps_if_none_has_data() {
        use Course::{Expect, Found};
        check("eee", &[Found, Expect, Expect]);
        check("fee", &[Expect, Expect]);
        let join = || Course::Join(names(&["node1"]));
        check("see", &[join(), join()]);
    }

    #[test]
    fn no_bootstrap_while_a_node_may_have_data() {
        let wait = |why: &str| Course::Wait(why.to_owned());
        let silent = || wait("node3 may have data and has not reported its state");
        check("ee-", &[silent(), silent()]);
        let has = || wait("node2 has data but is not running");
        check("eme", &[has(), has()]);
    }

    #[test]
    fn removed_nodes_are_detected() {
        let members = names(&["rabbit@node1", "rabbit@node2", "rabbit@node3"]);
        let found = |nodes: &[&str]| strangers(&members, &names(nodes));
        assert_eq!(found(&["node1", "node2.example.org"]), ["rabbit@node3"]);
        assert!(found(&["node1", "node2", "node3"]).is_empty());
        assert!(found(&["a", "b", "node3"]).is_empty());
    }
}
