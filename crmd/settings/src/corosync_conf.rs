//! The `corosync.conf` from which Pacemaker's clients read the cluster's name and nodes.

use crate::settings::{Member, Roster};

/// The file's name in the settings directory. `rota-pacemaker-compat` links `/etc/corosync/corosync.conf` to it.
pub(crate) const FILE: &str = "corosync.conf";

pub(crate) fn render(cluster: &str, roster: &Roster) -> String {
    format!(
        "# Rota rewrites this file for programs that read it. Editing it has no effect on the cluster.\n\
         totem {{\n    version: 2\n    cluster_name: {}\n    transport: knet\n}}\n\n\
         nodelist {{\n{}}}\n\nquorum {{\n    provider: corosync_votequorum\n}}\n",
        value(cluster),
        String::from_iter(roster.members.iter().map(node_section))
    )
}

fn node_section(member: &Member) -> String {
    // Ansible's pcs modules take the node names from `ring0_addr`, where pcs puts them by default.
    // A removed link keeps its number, with an unspecified address.
    let links = member.links.iter().enumerate().skip(1).filter(|(_, it)| !it.ip().is_unspecified());
    let rings = links.map(|(number, it)| format!("        ring{number}_addr: {}\n", it.ip()));
    let name = value(&member.name);
    format!(
        "    node {{\n        ring0_addr: {name}\n{}        name: {name}\n        nodeid: {}\n    }}\n",
        String::from_iter(rings),
        member.node_id.0
    )
}

/// The format has no quoting, so the characters that would end a value or a section are replaced.
fn value(text: &str) -> String {
    text.replace(|it: char| it.is_control() || it == '{' || it == '}', "_")
}

#[cfg(test)]
mod tests {
    use rota_types::NodeId;

    use super::*;

    #[test]
    fn links_keep_their_numbers_and_a_name_cannot_open_a_section() {
        let links = ["0.0.0.0:0", "[fd00::1]:7610"].map(|it| it.parse().unwrap()).to_vec();
        let members = vec![Member { node_id: NodeId(7), name: "n1".to_owned(), links }];
        let text = render("a\nb {", &Roster { members });
        assert!(text.contains("cluster_name: a_b _\n"), "{text}");
        let node = "node {\n        ring0_addr: n1\n        ring1_addr: fd00::1\n        name: n1\n        nodeid: 7\n    }";
        assert!(text.contains(node), "{text}");
    }
}
