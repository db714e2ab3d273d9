//! Reads nodes, addresses and unsupported options from corosync.conf(5).

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr};

use rota_cib::Config;
use rota_cib::node::NodeKind;
use rota_client::host::input;
use rota_edit::error::Error;
use rota_types::shell::quote;

use crate::commands::cluster::token_timeout::TokenTimeout;

const ONE_VOTE_ADVICE: &str = "each node has one vote";

/// Options that are not imported: the path, the value that needs no warning, and advice.
const IGNORED_OPTIONS: [(&str, &str, &str); 10] = [
    ("totem.consensus", "", "Rota derives its other timers from the failure detection time"),
    (
        "totem.link_mode",
        "passive",
        "set it with: rota cluster config update transport link_mode=MODE",
    ),
    (
        "totem.interface.knet_link_priority",
        "",
        "set it with: rota cluster link update LINK options link_priority=N",
    ),
    ("quorum.expected_votes", "", ONE_VOTE_ADVICE),
    (
        "quorum.wait_for_all",
        "0",
        "Rota starts resources once a majority is present, and fences the nodes that have not joined within \
         dc-deadtime",
    ),
    ("quorum.last_man_standing", "0", "set it with: rota quorum update last_man_standing=1"),
    (
        "quorum.auto_tie_breaker",
        "0",
        "more than two nodes have this by default; choose the side with: rota quorum update auto_tie_breaker_node=NODE,…",
    ),
    (
        "quorum.device.model",
        "",
        "replace qnetd with 'systemctl enable --now rota-arbiter' and 'rota arbiter token ADDRESS' on its host. With \
         more than two nodes, let that host join as a witness: rota cluster join … --witness",
    ),
    (
        "quorum.device.heuristics.mode",
        "off",
        "a tie-breaker runs no heuristics. To keep resources off a node that has lost its network, use \
         ocf:pacemaker:ping and a location rule",
    ),
    ("nodelist.node.quorum_votes", "1", ONE_VOTE_ADVICE),
];

/// A parsed corosync.conf.
#[derive(Debug, Default)]
pub struct CorosyncConf {
    /// All values by path, such as `totem.token`.
    values: Vec<(String, String)>,
    /// The entries of the node list.
    nodes: Vec<BTreeMap<String, String>>,
    /// Messages about the token timeout, and about differences between corosync.conf and the CIB.
    pub remarks: Vec<String>,
}

impl CorosyncConf {
    /// Reads a file, and completes its node list from the CIB.
    pub(super) fn read(path: &str, cib: &Config) -> Result<Self, Error> {
        let bytes = input::read_small_file(path)
            .map_err(|error| Error::File(format!("{path}: {error}")))?;
        // Comments may be in any encoding.
        let text = input::decode_text(&bytes)
            .unwrap_or_else(|_| String::from_utf8_lossy(&bytes).into_owned());
        let mut conf = Self::parse(&text).map_err(|reason| {
            Error::File(format!("{path} is not a valid corosync.conf: {reason}"))
        })?;
        conf.fill_nodes_from_cib(cib);
        let invalid = "warning: Corosync's token or token_coefficient is not a number, so the token timeout is not \
                       carried over; set it with 'rota cluster timing TIME'";
        conf.remarks
            .push(conf.token_timeout().map_or_else(|| invalid.to_owned(), TokenTimeout::describe));
        Ok(conf)
    }

    fn fill_nodes_from_cib(&mut self, cib: &Config) {
        let members =
            Vec::from_iter(cib.nodes.iter().filter(|node| node.kind != Some(NodeKind::Remote)));
        if self.nodes.is_empty() {
            self.remarks.push(
                "corosync.conf has no node list, so the node names are taken from the CIB; fill in the addresses"
                    .to_owned(),
            );
            let rings = self
                .values
                .iter()
                .filter(|(name, _)| name == "totem.interface.bindnetaddr")
                .count()
                .max(1);
            for node in &members {
                let addresses =
                    (0..rings).map(|ring| (format!("ring{ring}_addr"), node.uname.to_string()));
                self.nodes.push(addresses.collect());
            }
        }
        for node in &mut self.nodes {
            // Without a nodeid, Corosync derives one from the IPv4 address, optionally without its high bit.
            let derived = node
                .get("ring0_addr")
                .and_then(|address| address.parse::<Ipv4Addr>().ok())
                .map(u32::from);
            let ids = node.get("nodeid").map_or_else(
                || {
                    derived
                        .iter()
                        .flat_map(|id| [id.to_string(), (id & (u32::MAX >> 1)).to_string()])
                        .collect()
                },
                |id| vec![id.clone()],
            );
            if let Some(known) = members.iter().find(|known| ids.iter().any(|id| known.id == *id)) {
                node.entry("name".to_owned()).or_insert_with(|| known.uname.to_string());
            }
        }
        let listed: BTreeSet<String> = self.node_names().map(str::to_lowercase).collect();
        let configured: BTreeSet<String> =
            members.iter().map(|node| node.uname.to_lowercase()).collect();
        for name in listed.symmetric_difference(&configured) {
            let file = if listed.contains(name) { "corosync.conf" } else { "the CIB" };
            self.remarks.push(format!("warning: node {name} is only in {file}; constraints and fence devices need the CIB's names"));
        }
    }

    /// Parses the text of a file.
    pub fn parse(text: &str) -> Result<Self, String> {
        const NODE: [&str; 2] = ["nodelist", "node"];
        let (mut conf, mut open) = (Self::default(), Vec::new());
        if text.lines().count() > 10_000 {
            return Err("corosync.conf is too long: it exceeds the limit of 10000 lines".to_owned());
        }
        let lines = (1..).zip(text.lines().map(str::trim));
        for (number, line) in lines.filter(|(_, line)| !line.is_empty() && !line.starts_with('#')) {
            if let Some(section) = line.strip_suffix('{') {
                if open.len() >= 16 || section.len() > 255 {
                    return Err(format!(
                        "corosync.conf cannot be read at line {number}: the limit is 16 nested sections, and 255 \
                         bytes per name"
                    ));
                }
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
                    "line {number} is neither 'name: value' nor the start or end of a section"
                ));
            }
        }
        match open.pop() {
            Some(section) => Err(format!("the section '{section}' is not closed")),
            None if conf.values.is_empty() => Err("the file is empty".to_owned()),
            None => Ok(conf),
        }
    }

    /// A warning for each configured Corosync option that has no effect in Rota.
    pub(super) fn ignored_option_warnings(&self) -> impl Iterator<Item = String> {
        IGNORED_OPTIONS.iter().filter_map(|(option, harmless, advice)| {
            let (_, value) =
                self.values.iter().find(|(name, value)| name == option && value != harmless)?;
            Some(format!("no effect: Corosync's {option}={value}: {advice}"))
        })
    }

    /// The token timeout; `None` if no file was read, or if it has an option that is not a number.
    pub(super) fn token_timeout(&self) -> Option<TokenTimeout> {
        let number = |option| {
            let found = self.values.iter().rfind(|(name, _)| name == option);
            found.map(|(_, value)| value.parse()).transpose().ok()
        };
        let (token, coefficient) = (number("totem.token")?, number("totem.token_coefficient")?);
        (!self.values.is_empty()).then(|| TokenTimeout::new(token, coefficient, self.nodes.len()))
    }

    /// The node names in the Corosync node list.
    pub(super) fn node_names(&self) -> impl Iterator<Item = &str> {
        self.nodes.iter().filter_map(node_name)
    }

    pub(super) fn cluster_name(&self) -> Option<&str> {
        let named = self.values.iter().find(|(name, _)| name == "totem.cluster_name");
        named.map(|(_, value)| value.as_str())
    }

    /// The commands that create a Rota cluster with the nodes, networks and token timeout of this corosync.conf.
    pub fn setup_commands(&self) -> Vec<String> {
        let cluster = quote(self.cluster_name().unwrap_or("NAME"));
        let line = |(index, name)| match index {
            0 => format!("{name}# rota cluster init {cluster} {}", self.host_options(name)),
            _ => format!("{name}# {}", self.join_command(name)),
        };
        let mut commands: Vec<String> = self.node_names().enumerate().map(line).collect();
        let timing = self.token_timeout().and_then(TokenTimeout::command);
        if let Some((first, timing)) = self.node_names().next().zip(timing) {
            commands.insert(1, format!("{first}# {timing}"));
        }
        commands
    }

    /// The `rota cluster join` command to run on node `name`.
    pub(super) fn join_command(&self, name: &str) -> String {
        format!("rota cluster join LINE {}", self.host_options(name))
    }

    fn host_options(&self, name: &str) -> String {
        let entries = self.nodes.iter().filter(|node| node_name(node) == Some(name)).flatten();
        let rings = entries.filter(|(key, _)| key.starts_with("ring") && key.ends_with("_addr"));
        rings.fold(format!("--node {}", quote(name)), |options, (_, address)| {
            match address.parse::<IpAddr>() {
                Ok(_) => format!("{options} --link {address}"),
                Err(_) => format!("{options} --link ADDRESS-OF-{}", quote(address)),
            }
        })
    }
}

/// A node's `name`, or else its `ring0_addr`, which served as the name before Corosync 3.
fn node_name(node: &BTreeMap<String, String>) -> Option<&str> {
    node.get("name").or_else(|| node.get("ring0_addr")).map(String::as_str)
}

#[cfg(test)]
mod tests {
    use super::*;

    const CONF: &str = "# a cluster\r\ntotem {\r\n cluster_name: shop\n token: 5000\n link_mode: passive\n}\n\
        nodelist {\n node {\n ring1_addr: fd00::1\n ring0_addr: 10.0.0.1\n name: a\n }\n node {\n ring0_addr: b\n }\n}\n\
        quorum {\n device {\n model: net\n }\n}\n";

    #[test]
    fn qdevice_heuristics_are_reported() {
        let conf = CorosyncConf::parse("quorum {\n device {\n heuristics {\n mode: on\n }\n }\n}");
        let warnings = Vec::from_iter(conf.unwrap().ignored_option_warnings());
        assert!(warnings.concat().contains("heuristics.mode=on"), "{warnings:?}");
    }

    #[test]
    fn node_names_and_link_order_are_kept() {
        assert_eq!(
            CorosyncConf::parse(CONF).unwrap().setup_commands(),
            [
                "a# rota cluster init shop --node a --link 10.0.0.1 --link fd00::1",
                "b# rota cluster join LINE --node b --link ADDRESS-OF-b"
            ]
        );
    }

    #[test]
    fn only_options_that_change_behaviour_are_reported() {
        let entries: Vec<String> =
            CorosyncConf::parse(CONF).unwrap().ignored_option_warnings().collect();
        assert!(matches!(&entries[..], [only] if only.contains("--witness")), "{entries:?}");
    }

    #[test]
    fn invalid_files_are_refused() {
        for (text, reason) in
            [("<cib/>", "line 1"), ("a: b\n}", "line 2"), ("totem {", "not closed"), ("", "empty")]
        {
            assert!(CorosyncConf::parse(text).unwrap_err().contains(reason), "{text}");
        }
    }
}
