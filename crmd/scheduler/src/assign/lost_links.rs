//! Moves an address from a node whose link to the address's network has failed silently (`move-on-link-loss`).
//!
//! The evidence comes from the node's peers. The node's own view cannot tell its fault from theirs, and neither can
//! that of a single peer. The other nodes get a preference rather than this one a ban, so the address never stops.

use std::net::IpAddr;

use rota_cib::options::MOVE_ON_LINK_LOSS;
use rota_cib::{LOST_LINKS_ATTRIBUTE, LostLink};

use super::address_preference::related_resources;
use super::initial_scores::apply_scores;
use super::{Assignment, ScoreSource};
use crate::model::{Discovery, NodeIdx, PrimitiveConf, ResourceIdx};
use crate::nvset_resolver::get;

/// Outweighs ordinary preferences and stickiness, but not a mandatory constraint.
const CONNECTED_SCORE: i32 = 100_000;

/// Each online member, with the links on which it misses peers.
type Reports = Vec<(NodeIdx, Vec<LostLink>)>;

/// Raises the scores of addresses on the nodes that can still serve them.
pub(super) fn prefer_connected_nodes(world: &mut Assignment<'_>) {
    let members = world.nodes.enumerate().filter(|(_, it)| !it.is_remote() && it.status.online);
    let reports: Reports = members
        .map(|(nid, node)| {
            let value = node.transient_attributes.get(LOST_LINKS_ATTRIBUTE);
            (nid, value.into_iter().flat_map(|it| LostLink::parse_list(it)).collect())
        })
        .collect();
    if reports.iter().all(|(_, links)| links.is_empty()) {
        return;
    }
    for rid in world.rscs.ids() {
        let addresses = followed_addresses(world, rid);
        let cut_off: Vec<NodeIdx> =
            addresses.into_iter().flat_map(|it| cut_off_nodes(world, &reports, it)).collect();
        let Some(&first) = cut_off.first() else { continue };
        let moved = world.rscs[rid].parent.unwrap_or(rid);
        // A negative score keeps a resource off a node, which the preference must not change.
        let is_allowed = |nid: &NodeIdx| world.placement[moved].scores[*nid].effective() >= 0;
        let connected = reports.iter().map(|(nid, _)| *nid).filter(|nid| !cut_off.contains(nid));
        let scores: Vec<_> = connected.filter(is_allowed).map(|it| (it, CONNECTED_SCORE)).collect();
        apply_scores(world, moved, &scores, Discovery::Always, true);
        world.record_tree_scores(moved, ScoreSource::LostLink(first));
    }
}

/// The addresses of a resource for which `move-on-link-loss` is in effect.
fn followed_addresses(world: &Assignment<'_>, rid: ResourceIdx) -> Vec<IpAddr> {
    let is_vip = |rid: ResourceIdx| world.conf(rid).is_some_and(PrimitiveConf::is_rota_vip);
    // A short link failure is no reason to restart a service or to change a database's primary.
    let moves_alone = || {
        related_resources(world, rid).into_iter().all(|other| {
            let rsc = &world.rscs[other];
            let is_clone = rsc.is_clone() || world.instance_owner(other).is_some();
            is_vip(other) || rsc.is_group() || is_clone && !rsc.promotable
        })
    };
    let setting = MOVE_ON_LINK_LOSS.get(&world.rscs[rid].meta.pairs);
    if !setting.unwrap_or_else(|| is_vip(rid) && moves_alone())
        || world.instance_owner(rid).is_some()
    {
        return Vec::new();
    }
    let params = world.params(rid, None);
    let lists = ["ip", "ipv6addr"].into_iter().filter_map(|name| get(&params, name));
    let entries = lists.flat_map(|list| list.split([' ', ',']));
    entries.filter_map(|entry| entry.split('/').next()?.parse().ok()).collect()
}

/// The members that all others miss on the network of `address`, if two of those others reach each other there.
fn cut_off_nodes(world: &Assignment<'_>, reports: &Reports, address: IpAddr) -> Vec<NodeIdx> {
    let misses = |links: &[LostLink], nid: NodeIdx| {
        let name = &world.nodes[nid].name;
        links.iter().any(|link| link.contains(address) && link.missing.contains(name))
    };
    let is_cut_off = |&nid: &NodeIdx| {
        let others = || reports.iter().filter(move |(other, _)| *other != nid);
        let reaches_another = |(one, links): &(NodeIdx, Vec<LostLink>)| {
            others()
                .any(|(two, theirs)| one != two && !misses(links, *two) && !misses(theirs, *one))
        };
        others().all(|(_, links)| misses(links, nid)) && others().any(reaches_another)
    };
    reports.iter().map(|(nid, _)| *nid).filter(is_cut_off).collect()
}
