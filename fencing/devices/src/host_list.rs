//! The result of a device's "list" action.

use std::collections::{BTreeMap, BTreeSet};

use rota_types::{NodeName, Text};

/// The hosts that a device lists.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HostList {
    /// Each host's name at the device.
    pub hosts: BTreeMap<NodeName, Text>,
    /// Hosts that are listed more than once, with all their plugs. They are omitted from `hosts`, because switching off
    /// one of two outlets leaves the host on.
    pub doubtful: BTreeMap<NodeName, BTreeSet<Text>>,
}

impl HostList {
    /// Builds the listing from `(port, alias)` pairs. A host is known by its alias, and also by its port if that is a
    /// name: hypervisor agents list the VM name as the port and an ID as the alias.
    pub(crate) fn from_ports(lines: impl IntoIterator<Item = (Text, Text)>) -> Self {
        let lines: Vec<(Text, Text)> = lines.into_iter().collect();
        let aliases: BTreeSet<&Text> = lines.iter().map(|(_, alias)| alias).collect();
        let is_name = |port: &Text| port.parse::<u64>().is_err() && !aliases.contains(port);
        let pairs = lines.iter().flat_map(|(port, alias)| {
            let by_port = (alias.is_empty() || is_name(port)).then_some(port);
            let by_alias = Some(alias).filter(|alias| !alias.is_empty());
            by_port
                .into_iter()
                .chain(by_alias)
                .map(move |name| (NodeName(name.clone()), port.clone()))
        });
        Self::from_pairs(pairs)
    }

    pub(crate) fn from_pairs(pairs: impl IntoIterator<Item = (NodeName, Text)>) -> Self {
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
        // Node names ignore case, so also drop other spellings of an ambiguous host, which would still match it.
        let ambiguous = || found.doubtful.keys().map(NodeName::as_str);
        found.hosts.retain(|host, _| {
            !ambiguous().any(|name| NodeName::resolve(name, [host.as_str()]).is_some())
        });
        found
    }

    /// A warning about hosts that are listed more than once.
    pub fn duplicate_warning(&self) -> Option<String> {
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
