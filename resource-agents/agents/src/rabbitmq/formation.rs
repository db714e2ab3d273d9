//! How a node without data gets into a cluster. One with data is in one already: RabbitMQ knows it.
//!
//! Left to itself, a new RabbitMQ node that finds nobody makes a cluster of its own, also when the
//! others are about to start with all their data. So it is started only when it is known whom it
//! joins, or that there is nothing to join.

use std::collections::BTreeMap;

/// What nodes tell each other.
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
    /// As it stands in an attribute.
    pub fn text(self) -> &'static str {
        match self {
            Self::Empty => "empty",
            Self::Founds => "founds",
            Self::Member => "member",
            Self::Serves => "serves",
        }
    }

    /// The other way; what follows after a comma is not of interest here.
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
    /// Nothing: another one founds it now.
    Expect,
    /// Nothing, until some node does something; why.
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

/// Members that the cluster manager does not know any more, by its list of nodes.
///
/// Nobody when it does not know most of them: then names do not correspond.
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

    /// What those of three nodes do that have no data, when this is known: a letter a node, `-` for
    /// one that has not said anything.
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
    fn the_first_by_name_founds_when_nobody_has_data() {
        use Course::{Expect, Found};
        check("eee", &[Found, Expect, Expect]);
        check("fee", &[Expect, Expect]);
        let join = || Course::Join(names(&["node1"]));
        check("see", &[join(), join()]);
    }

    #[test]
    fn nobody_founds_while_somebody_may_have_data() {
        let wait = |why: &str| Course::Wait(why.to_owned());
        let silent = || wait("node3 may have data and has not reported its state");
        check("ee-", &[silent(), silent()]);
        let has = || wait("node2 has data but is not running");
        check("eme", &[has(), has()]);
    }

    #[test]
    fn who_was_removed_from_the_cluster_is_a_stranger() {
        let members = names(&["rabbit@node1", "rabbit@node2", "rabbit@node3"]);
        let found = |nodes: &[&str]| strangers(&members, &names(nodes));
        assert_eq!(found(&["node1", "node2.example.org"]), ["rabbit@node3"]);
        assert!(found(&["node1", "node2", "node3"]).is_empty());
        assert!(found(&["a", "b", "node3"]).is_empty());
    }
}
