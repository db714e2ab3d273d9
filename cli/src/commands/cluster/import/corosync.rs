//! What a corosync.conf(5) says: the hosts with their addresses, and options that mean nothing here.

use std::collections::BTreeMap;
use std::net::IpAddr;

use crate::error::Error;

const TIMING: &str = "a host is lost after 0.4 s; 'rota cluster timing TIME' changes that";
const MAJORITY: &str = "a majority of all nodes decides, always";
const ONE_VOTE: &str = "each node has one vote";

/// Options that change how a cluster behaves: where each stands, the value that asks for nothing, what holds here.
const NOT_HONOURED: [(&str, &str, &str); 10] = [
    ("totem.token", "", TIMING),
    ("totem.consensus", "", TIMING),
    (
        "totem.link_mode",
        "passive",
        "say it anew: rota cluster config update transport link_mode=MODE",
    ),
    (
        "totem.interface.knet_link_priority",
        "",
        "say it anew: rota cluster link update LINK options link_priority=N",
    ),
    ("quorum.expected_votes", "", ONE_VOTE),
    ("quorum.wait_for_all", "0", "a majority starts, and fences who is not there within 20 s"),
    ("quorum.last_man_standing", "0", MAJORITY),
    ("quorum.auto_tie_breaker", "0", MAJORITY),
    ("quorum.device.model", "", "let its host join as a witness: rota cluster join … --witness"),
    ("nodelist.node.quorum_votes", "1", ONE_VOTE),
];

/// A file's content.
#[derive(Debug, Default)]
pub(super) struct Conf {
    /// All values, with the sections around them: `totem.token`.
    values: Vec<(String, String)>,
    /// What is said of each host.
    nodes: Vec<BTreeMap<String, String>>,
}

impl Conf {
    /// Reads a file.
    pub(super) fn read(path: &str) -> Result<Self, Error> {
        Self::parse(&String::from_utf8_lossy(&crate::commands::cib::read(path)?))
            .map_err(|why| Error::File(format!("{path} is no corosync.conf: {why}")))
    }

    fn parse(text: &str) -> Result<Self, String> {
        const NODE: [&str; 2] = ["nodelist", "node"];
        let (mut conf, mut open) = (Self::default(), Vec::new());
        let lines = (1..).zip(text.lines().map(str::trim));
        for (number, line) in lines.filter(|(_, line)| !line.is_empty() && !line.starts_with('#')) {
            if let Some(section) = line.strip_suffix('{') {
                open.push(section.trim());
                conf.nodes.extend((open == NODE).then(BTreeMap::new));
            } else if let Some((name, value)) = line.split_once(':') {
                let (name, value) = (name.trim(), value.trim());
                conf.values.push((format!("{}.{name}", open.join(".")), value.to_owned()));
                if let Some(node) = conf.nodes.last_mut().filter(|_| open == NODE) {
                    node.insert(name.to_owned(), value.to_owned());
                }
            } else if line != "}" || open.pop().is_none() {
                return Err(format!(
                    "line {number} is neither 'name: value' nor the begin or end of a section"
                ));
            }
        }
        match open.pop() {
            Some(section) => Err(format!("the section '{section}' has no end")),
            None if conf.values.is_empty() => Err("it is empty".to_owned()),
            None => Ok(conf),
        }
    }

    /// A line for each option that has no effect here.
    pub(super) fn not_honoured(&self) -> impl Iterator<Item = String> {
        NOT_HONOURED.iter().filter_map(|(option, harmless, here)| {
            let (_, value) =
                self.values.iter().find(|(name, value)| name == option && value != harmless)?;
            Some(format!("no effect: Corosync's {option}={value}: {here}"))
        })
    }

    /// The hosts' names.
    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.nodes.iter().filter_map(name_of)
    }

    /// The commands that make a cluster of the same hosts on the same networks.
    pub(super) fn founding(&self) -> Vec<String> {
        let named = self.values.iter().find(|(name, _)| name == "totem.cluster_name");
        let cluster = named.map_or("NAME", |(_, value)| value);
        let line = |(place, name)| match place {
            0 => format!("{name}# rota cluster init {cluster} {}", self.host(name)),
            _ => format!("{name}# {}", self.joining(name)),
        };
        self.names().enumerate().map(line).collect()
    }

    /// The command by which a host joins.
    pub(super) fn joining(&self, name: &str) -> String {
        format!("rota cluster join LINE {}", self.host(name))
    }

    fn host(&self, name: &str) -> String {
        let said = self.nodes.iter().filter(|node| name_of(node) == Some(name)).flatten();
        let rings = said.filter(|(key, _)| key.starts_with("ring") && key.ends_with("_addr"));
        rings.fold(format!("--node {name}"), |words, (_, address)| {
            match address.parse::<IpAddr>() {
                Ok(_) => format!("{words} --link {address}"),
                Err(_) => format!("{words} --link ADDRESS-OF-{address}"),
            }
        })
    }
}

/// Before Corosync 3 a host was called by its first address.
fn name_of(node: &BTreeMap<String, String>) -> Option<&str> {
    node.get("name").or_else(|| node.get("ring0_addr")).map(String::as_str)
}

#[cfg(test)]
mod tests {
    use super::*;

    const CONF: &str = "# a cluster\r\ntotem {\r\n cluster_name: shop\n token: 5000\n link_mode: passive\n}\n\
        nodelist {\n node {\n ring1_addr: fd00::1\n ring0_addr: 10.0.0.1\n name: a\n }\n node {\n ring0_addr: b\n }\n}\n\
        quorum {\n device {\n model: net\n }\n}\n";

    #[test]
    fn hosts_keep_their_names_and_the_order_of_their_links() {
        assert_eq!(
            Conf::parse(CONF).unwrap().founding(),
            [
                "a# rota cluster init shop --node a --link 10.0.0.1 --link fd00::1",
                "b# rota cluster join LINE --node b --link ADDRESS-OF-b"
            ]
        );
    }

    #[test]
    fn only_what_asks_for_something_else_is_named() {
        let said: Vec<String> = Conf::parse(CONF).unwrap().not_honoured().collect();
        assert!(
            matches!(&said[..], [a, b] if a.contains("token=5000") && b.contains("--witness")),
            "{said:?}"
        );
    }

    #[test]
    fn another_kind_of_file_is_refused() {
        for (text, why) in
            [("<cib/>", "line 1"), ("a: b\n}", "line 2"), ("totem {", "no end"), ("", "empty")]
        {
            assert!(Conf::parse(text).unwrap_err().contains(why), "{text}");
        }
    }
}
