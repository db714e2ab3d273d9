//! What a device says of its hosts.

use std::collections::{BTreeMap, BTreeSet};

use rota_ids::{NodeName, Text};

/// The hosts that a device lists.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Listing {
    /// Each host's name at the device.
    pub hosts: BTreeMap<NodeName, Text>,
    /// Hosts that it lists more than once, with all their names there. They are left out above: one of
    /// two outlets switched off leaves its host on.
    pub doubtful: BTreeMap<NodeName, BTreeSet<Text>>,
}

impl Listing {
    /// Of ports and what is written on them. A host is known by that, and else by the port: virtual machines have their
    /// name there, and beside it a number that nobody knows them by.
    pub(crate) fn of_ports(lines: impl IntoIterator<Item = (Text, Text)>) -> Self {
        let lines: Vec<(Text, Text)> = lines.into_iter().collect();
        let written: BTreeSet<&Text> = lines.iter().map(|(_, alias)| alias).collect();
        let is_name = |port: &Text| port.parse::<u64>().is_err() && !written.contains(port);
        let pairs = lines.iter().flat_map(|(port, alias)| {
            let by_port = (alias.is_empty() || is_name(port)).then_some(port);
            let by_alias = Some(alias).filter(|alias| !alias.is_empty());
            by_port
                .into_iter()
                .chain(by_alias)
                .map(move |name| (NodeName(name.clone()), port.clone()))
        });
        Self::of(pairs)
    }

    pub(crate) fn of(pairs: impl IntoIterator<Item = (NodeName, Text)>) -> Self {
        let mut all: BTreeMap<NodeName, BTreeSet<Text>> = BTreeMap::new();
        for (host, plug) in pairs {
            all.entry(host).or_default().insert(plug);
        }
        let mut found = Self::default();
        for (host, mut plugs) in all {
            match plugs.pop_first() {
                Some(plug) if plugs.is_empty() => {
                    found.hosts.insert(host, plug);
                }
                first => {
                    plugs.extend(first);
                    found.doubtful.insert(host, plugs);
                }
            }
        }
        // Node names ignore case, so another spelling would stand in for the host that was left out.
        let doubtful = || found.doubtful.keys().map(NodeName::as_str);
        found.hosts.retain(|host, _| {
            !doubtful().any(|name| NodeName::resolve(name, [host.as_str()]).is_some())
        });
        found
    }

    /// What people should know of it.
    pub fn concern(&self) -> Option<String> {
        let map = |(host, plugs): (&NodeName, &BTreeSet<Text>)| {
            let plugs: Vec<&str> = plugs.iter().map(Text::as_str).collect();
            format!("{host}:{}", plugs.join(","))
        };
        let map: Vec<String> = self.doubtful.iter().map(map).collect();
        (!map.is_empty()).then(|| {
            format!(
                "the device lists some hosts on several outlets, and does not fence them: if these outlets are \
                 correct, set pcmk_host_map={}",
                map.join(";")
            )
        })
    }
}
