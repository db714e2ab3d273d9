//! Commands that restore the settings of removed nodes.

use rota_cib::node::Node;
use rota_cib::nvset::NvSet;
use rota_types::shell::quote;

/// A notice with the commands that restore these nodes' attributes and utilization; none if they have none. Rules may
/// depend on them, so a host that rejoins without them may run nothing.
pub fn removal_notice<'a>(entries: impl IntoIterator<Item = &'a Node>) -> Option<String> {
    let (mut names, mut lines) = (Vec::new(), Vec::new());
    for entry in entries {
        let commands = restore_commands(entry);
        if !commands.is_empty() {
            names.push(entry.uname.as_str());
            lines.extend(commands);
        }
    }
    (!lines.is_empty()).then(|| {
        format!(
            "The attributes and utilization of {} are removed too. Restore them after a node has rejoined, or \
             resources that depend on them will not start there:\n{}",
            names.join(" and "),
            lines.join("\n")
        )
    })
}

/// The indented commands that restore a node's settings.
pub fn restore_commands(entry: &Node) -> Vec<String> {
    let join = entry
        .is_witness()
        .then(|| format!("  rota cluster join … --witness  # on {}", entry.uname));
    join.into_iter().chain(attribute_commands(entry)).collect()
}

/// The indented commands that restore a node's attributes and utilization.
pub fn attribute_commands(entry: &Node) -> Vec<String> {
    let witness = entry.is_witness();
    let command = |subcommand: &str, sets: &[NvSet]| {
        let pairs = sets.iter().flat_map(|set| &set.pairs);
        let pairs = pairs.filter_map(|pair| Some((pair.name.as_ref()?, pair.value.as_ref()?)));
        // Joining as a witness implies standby.
        let pairs = pairs.filter(|(name, _)| !witness || *name != "standby");
        let arguments = pairs.map(|(name, value)| quote(&format!("{name}={value}")));
        let arguments: Vec<String> = arguments.collect();
        (!arguments.is_empty())
            .then(|| format!("  rota node {subcommand} {} {}", entry.uname, arguments.join(" ")))
    };
    let attributes = command("attribute", &entry.attributes);
    let utilization = command("utilization", &entry.utilization);
    attributes.into_iter().chain(utilization).collect()
}

#[cfg(test)]
mod tests {
    use rota_cib::nvset::NvPair;

    use super::*;

    fn attribute_set(name: &str, value: &str) -> Vec<NvSet> {
        let pair =
            NvPair { name: Some(name.into()), value: Some(value.into()), ..NvPair::default() };
        vec![NvSet { pairs: vec![pair], ..NvSet::default() }]
    }

    #[test]
    fn commands_restore_the_settings_of_a_removed_node() {
        let n2 = Node {
            uname: "n2".into(),
            attributes: attribute_set("rack", "it's b"),
            utilization: attribute_set("memory", "4096"),
            ..Node::default()
        };
        let notice = removal_notice([&n2, &Node::default()]).unwrap();
        let commands = [
            r"  rota node attribute n2 'rack=it'\''s b'",
            "  rota node utilization n2 memory=4096",
        ];
        assert!(notice.ends_with(&commands.join("\n")), "{notice}");
        assert_eq!(removal_notice([&Node::default()]), None);
    }

    #[test]
    fn a_removed_witness_is_told_to_rejoin_as_a_witness() {
        let mut attributes = attribute_set("standby", "on");
        attributes[0].id = Some("witness-3".into());
        let notice =
            removal_notice([&Node { uname: "n3".into(), attributes, ..Node::default() }]).unwrap();
        assert!(notice.ends_with(":\n  rota cluster join … --witness  # on n3"), "{notice}");
    }
}
