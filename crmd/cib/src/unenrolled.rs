//! Remote nodes, guests and bundle replicas that are configured but not enrolled (registered with the cluster), because
//! the definition is invalid or the feature level is too low. They are neither scheduled nor fenced.

use std::collections::BTreeSet;

use crate::node::NodeKind;
use crate::nvset::NvPair;
use crate::resource::{CloneChild, Resource};
use crate::validate::unsupported::{is_remote, unsupported_features};
use crate::{Cib, Text, remote};

/// Removes unenrolled remote nodes and the histories of their connection resources from the scheduler's input, so that
/// a failed connection start does not cause a stop.
pub fn remove_unenrolled_nodes(cib: &mut Cib) {
    let all_members = cib.config.nodes.iter().all(|node| is_member(node.kind));
    if all_members
        && !remote::has_remote_nodes(&cib.config)
        && unsupported_features(&cib.config).is_empty()
    {
        return;
    }
    let states = cib.status.nodes.iter().filter(|state| state.is_enrolled_remote());
    let enrolled: BTreeSet<Text> = states.map(|state| state.uname.clone()).collect();
    retain_enrolled(cib, &enrolled);
}

/// Removes the remote and guest nodes that have no valid definition from an imported CIB.
pub fn remove_invalid_remotes(cib: &mut Cib) {
    let valid = remote::definitions(&cib.config, rota_types::WallTime(0), &crate::zone::UTC);
    retain_enrolled(cib, &valid.into_iter().map(|it| it.name.0).collect());
}

fn retain_enrolled(cib: &mut Cib, enrolled: &BTreeSet<Text>) {
    let mut removed_ids: BTreeSet<Text> = BTreeSet::new();
    let config = &mut cib.config;
    let remote = config.templates.iter().filter(|primitive| is_remote(primitive));
    let templates: BTreeSet<Text> = remote.map(|primitive| primitive.id.clone()).collect();
    let is_connection = |primitive: &crate::resource::Primitive| {
        is_remote(primitive)
            || primitive.template.as_ref().is_some_and(|template| templates.contains(template))
    };
    config.resources.retain_mut(|resource| {
        let connections = resource.primitives().iter().filter(|p| is_connection(p));
        let connections: Vec<Text> = connections.map(|primitive| primitive.id.clone()).collect();
        removed_ids.extend(connections.iter().cloned());
        match resource {
            Resource::Group(group) => {
                group.members.retain(|member| !connections.contains(&member.id));
                !group.members.is_empty()
            }
            Resource::Clone(clone) => match &mut clone.child {
                CloneChild::Group(group) => {
                    group.members.retain(|member| !connections.contains(&member.id));
                    !group.members.is_empty()
                }
                CloneChild::Primitive(_) => connections.is_empty(),
            },
            Resource::Primitive(it) => connections.is_empty() || enrolled.contains(&it.id),
            // A bundle with a primitive cannot be scheduled without its guest nodes.
            Resource::Bundle(bundle) => match &bundle.primitive {
                Some(inside)
                    if !remote::replicas(bundle).all(|it| enrolled.contains(&it.name.0)) =>
                {
                    removed_ids.extend([bundle.id.clone(), inside.id.clone()]);
                    false
                }
                _ => true,
            },
        }
    });
    removed_ids.extend(remove_unenrolled_guests(cib, enrolled));
    removed_ids.retain(|name| !enrolled.contains(name));
    let members: BTreeSet<Text> =
        cib.config.nodes.iter().filter(|n| is_member(n.kind)).map(|n| n.uname.clone()).collect();
    cib.config.nodes.retain(|node| is_member(node.kind) || enrolled.contains(&node.uname));
    cib.status.nodes.retain(|state| {
        let is_remote = state.other.iter().any(|(name, _)| name == "remote_node");
        enrolled.contains(&state.uname)
            || !is_remote
                && (members.contains(&state.uname) || !belongs_to_any(&removed_ids, &state.uname))
    });
    if removed_ids.is_empty() {
        return;
    }
    let remaining_ids: BTreeSet<&str> =
        cib.config.resources.iter().flat_map(Resource::ids).collect();
    for state in &mut cib.status.nodes {
        state.history.retain(|history| {
            remaining_ids.contains(&*history.id) || !belongs_to_any(&removed_ids, &history.id)
        });
    }
}

fn is_member(kind: Option<NodeKind>) -> bool {
    kind != Some(NodeKind::Remote)
}

/// Removes `remote-node` for unenrolled guests and returns the guests' names. Their parent resources remain.
fn remove_unenrolled_guests(cib: &mut Cib, enrolled: &BTreeSet<Text>) -> Vec<Text> {
    let mut names = Vec::new();
    let primitives = cib.config.resources.iter_mut().flat_map(Resource::primitives_mut);
    let sets = primitives
        .chain(&mut cib.config.templates)
        .flat_map(|primitive| &mut primitive.meta)
        .chain(&mut cib.config.rsc_defaults);
    for set in sets {
        let guest = |pair: &NvPair| {
            pair.name.as_deref() == Some("remote-node")
                && pair.value.as_ref().is_none_or(|name| !enrolled.contains(name))
        };
        let values = set.pairs.iter().filter(|pair| guest(pair));
        names.extend(values.filter_map(|pair| pair.value.clone()));
        set.pairs.retain(|pair| !guest(pair));
    }
    names
}

/// Whether `id` names a removed resource, an instance of one (`a:1`), or a bundle part (`a-0`, `a-docker-0`).
fn belongs_to_any(removed_ids: &BTreeSet<Text>, id: &str) -> bool {
    removed_ids.iter().any(|name| {
        id.strip_prefix(name.as_str()).is_some_and(|rest| {
            let is_number = |text: &str| text.bytes().all(|b| b.is_ascii_digit());
            let last = rest.rsplit(['-', ':']).next().unwrap_or_default();
            rest.is_empty() || rest.starts_with([':', '-']) && !last.is_empty() && is_number(last)
        })
    })
}
