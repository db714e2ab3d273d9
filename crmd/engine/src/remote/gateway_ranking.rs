//! Which members a remote node should use as its gateway.
//!
//! Location constraints on the remote node's connection resource rank the members. The node uses any member if it
//! cannot reach the preferred ones.

use std::collections::BTreeMap;

use rota_cib::constraint::{Constraint, Location};
use rota_cib::evaluate::RuleContext;
use rota_cib::index::Index;
use rota_cib::remote::DEFAULT_PORT;
use rota_cib::value::parse_bool;
use rota_cib::zone::Zone;
use rota_cib::{Cib, Score};
use rota_execution::executor::remote::{Gateway, GatewayDirectory};
use rota_types::{NodeId, NodeName, Text, WallTime};

use super::settings::RemoteSettings;
use crate::cib;
use crate::protocol::entry::Member;
use crate::protocol::links::NO_LINK;
use crate::state::{ClusterState, RemoteNode};

#[derive(Default)]
pub struct GatewayPreferences {
    /// The members, and whether each is online and not in standby or shutting down.
    members: Vec<(Member, bool)>,
    /// The scores of the members, for the connections that have constraints.
    scores: BTreeMap<Text, Vec<Score>>,
}

impl GatewayPreferences {
    /// Reloads the members, and the location scores if the configuration or the members have changed. Returns whether
    /// any remote node's gateway list may have changed.
    pub fn refresh(
        &mut self,
        (state, settings): (&ClusterState, &RemoteSettings),
        is_edited: bool,
        (now, zone): (WallTime, &Zone),
    ) -> bool {
        let is_available = |member: &Member| {
            let standby = cib::node_attribute_by_id(&state.cib, member.id, "standby");
            state.is_online(member.id)
                && standby.is_none_or(|value| parse_bool(value) != Some(true))
                && !cib::has_shutdown_request(&state.cib, member.id)
        };
        let members: Vec<_> =
            state.roster.values().map(|it| (it.clone(), is_available(it))).collect();
        if !is_edited && members == self.members {
            return false;
        }
        self.members = members;
        self.scores.clear();
        let index = Index::new(&state.cib.config);
        let context = RuleContext { zone, ..RuleContext::new(now, &index) };
        for constraint in &state.cib.config.constraints {
            let Constraint::Location(location) = constraint else { continue };
            for id in connections(location, settings) {
                let none = || vec![Score::ZERO; self.members.len()];
                let scores = self.scores.entry(id.clone()).or_insert_with(none);
                for (sum, (member, _)) in scores.iter_mut().zip(&self.members) {
                    *sum = *sum + score(location, &member.name, &state.cib, &context);
                }
            }
        }
        true
    }

    /// The ranked list of gateways that the member `me` sends to a remote node.
    pub fn directory(
        &self,
        remote: &RemoteNode,
        settings: &RemoteSettings,
        me: NodeId,
    ) -> GatewayDirectory {
        let scores = self.scores.get(&remote.node.name.0);
        let rank = |at: usize| {
            let score = scores.and_then(|it| it.get(at)).copied().unwrap_or(Score::ZERO);
            (self.members[at].1, score)
        };
        let mut order: Vec<usize> = (0..self.members.len()).collect();
        // Rotate by node ID, so that remote nodes without constraints spread over the members.
        order.rotate_left(remote.node.id.0 as usize % self.members.len().max(1));
        order.sort_by_key(|at| std::cmp::Reverse(rank(*at)));
        let own = self.members.iter().position(|(member, _)| member.id == me);
        let gateways = order.iter().map(|at| &self.members[*at].0).map(|member| Gateway {
            node: member.id,
            addresses: member.links.iter().copied().filter(|it| *it != NO_LINK).collect(),
        });
        GatewayDirectory {
            gateways: gateways.collect(),
            should_move: own.zip(order.first()).is_some_and(|(own, best)| rank(*best) > rank(own)),
            check_port: settings.definition_of(remote).map_or(DEFAULT_PORT, |it| it.port),
        }
    }
}

fn connections<'a>(location: &'a Location, settings: &'a RemoteSettings) -> Vec<&'a Text> {
    let in_sets = location.sets.iter().flat_map(|set| &set.resources);
    let is_connection = |id: &&Text| settings.definitions.contains_key(&NodeName((*id).clone()));
    let mut ids: Vec<&Text> = location.rsc.iter().chain(in_sets).filter(is_connection).collect();
    if let Some(written) = &location.rsc_pattern {
        let (is_inverted, text) =
            written.strip_prefix('!').map_or((false, &**written), |it| (true, it));
        if let Ok(pattern) = rota_cib::pattern::Pattern::new(text) {
            let names = settings.definitions.keys().map(|name| &name.0);
            ids.extend(names.filter(|name| pattern.find(name).is_some() != is_inverted));
        }
    }
    ids
}

fn score(location: &Location, member: &NodeName, cib: &Cib, base: &RuleContext<'_>) -> Score {
    if let Some(node) = &location.node {
        let is_meant = node.eq_ignore_ascii_case(member.as_str());
        return location.score.filter(|_| is_meant).unwrap_or(Score::ZERO);
    }
    let entry = cib.config.nodes.iter().find(|entry| entry.uname == member.0);
    let attribute = |name: &str| match name {
        "#uname" => Some(member.as_str()),
        "#kind" => Some("cluster"),
        _ => entry?.attributes.iter().find_map(|set| set.get(name)).map(Text::as_str),
    };
    let context = RuleContext {
        attribute: Some(&attribute),
        zone: base.zone,
        ..RuleContext::new(base.now, base.index)
    };
    let holding = location.rules.iter().filter(|rule| rule.holds(&context));
    holding.filter_map(|rule| rule.score).fold(Score::ZERO, |sum, score| sum + score)
}
