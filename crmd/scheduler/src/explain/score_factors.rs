//! The contributions to a resource's score on a node.

use rota_cib::constraint::{Constraint, Role};
use rota_cib::rule::Rule;
use rota_cib::{Text, rule_format};
use smol_str::format_smolstr;

use super::encoding::ColocationSource;
use super::node::unavailable_reasons;
use super::reason::{NodeState, PlacementFactor, Reason};
use super::resource_wide::render_context;
use super::{failure, resource_wide, score_difference};
use crate::assign::{
    Assignment, ScoreChange, ScoreSource, colocs_as_dependent, fail_count, is_failure_ignored,
};
use crate::model::{
    Ban, BanReason, Coloc, HealthStrategy, LocationConstraint, NodeIdx, ResourceIdx, ResourceKind,
};
use crate::score::INF;

/// How many colocations an explanation follows.
const COLOCATION_DEPTH_MAX: usize = 4;

/// All contributions to a resource's score on a node, the strongest first.
pub(super) fn score_factors_on_node(
    world: &Assignment<'_>,
    rid: ResourceIdx,
    nid: NodeIdx,
) -> Vec<PlacementFactor> {
    factors_to_depth(world, rid, nid, COLOCATION_DEPTH_MAX)
}

/// Explains why `to` scores higher than `from`.
pub(super) fn explain_better_node(
    world: &Assignment<'_>,
    rid: ResourceIdx,
    from: NodeIdx,
    to: NodeIdx,
) -> Option<PlacementFactor> {
    score_difference::explain_difference(world, rid, from, to, |nid| {
        let mut facts = factors_to_depth(world, rid, nid, 0);
        for fact in &mut facts {
            if let Some(root) = preference_origin(world, fact, nid, COLOCATION_DEPTH_MAX) {
                fact.text = format!("{}, for {}", fact.text, root.text);
            }
        }
        facts
    })
}

/// Finds the location constraint behind a dependent's preference. Otherwise the explanation would say that each of two
/// colocated resources moves because of the other.
fn preference_origin(
    world: &Assignment<'_>,
    preference: &PlacementFactor,
    nid: NodeIdx,
    depth: usize,
) -> Option<PlacementFactor> {
    let is_positive = |fact: &PlacementFactor| fact.score.is_some_and(|score| score > 0);
    let Reason::WantedBy { by, .. } = &preference.reason else { return None };
    let depth = depth.checked_sub(1).filter(|_| is_positive(preference))?;
    let first = *world.leaves(*world.rsc_by_id.get(by)?).first()?;
    factors_to_depth(world, first, nid, 0).into_iter().filter(is_positive).find_map(|fact| {
        match fact.reason {
            Reason::Location { .. } => Some(fact),
            _ => preference_origin(world, &fact, nid, depth),
        }
    })
}

fn factors_to_depth(
    world: &Assignment<'_>,
    rid: ResourceIdx,
    nid: NodeIdx,
    depth: usize,
) -> Vec<PlacementFactor> {
    let mut found = FactorCollector { world, rid, nid, factors: Vec::new() };
    for reason in unavailable_reasons(world, nid) {
        found.push(reason, None);
    }
    found.add_locations();
    found.add_failures();
    found.add_health();
    found.add_colocations(depth);
    found.add_logged_changes();
    let mut facts = found.factors;
    facts.sort_by_key(|fact| {
        let strength = match (&fact.reason, fact.score) {
            (_, Some(score)) => i64::from(score).abs() * 2,
            (Reason::Colocation { .. } | Reason::GroupMember { .. }, None) => 0,
            (_, None) => i64::from(INF) * 3,
        };
        let against = i64::from(fact.score.is_some_and(|s| s < 0));
        -(strength + against)
    });
    for fact in &mut facts {
        fact.decisive = is_ban(fact);
    }
    facts
}

/// Whether a placement factor alone keeps the resource off the node.
pub(super) fn is_ban(fact: &PlacementFactor) -> bool {
    match fact.reason {
        Reason::Node { .. } | Reason::OptIn | Reason::Unsuitable => true,
        _ => fact.score.is_some_and(|s| s <= -INF),
    }
}

/// The role that a colocation requires of a promotable primary.
pub(super) fn role_of_primary(world: &Assignment<'_>, coloc: &Coloc) -> Option<Text> {
    let role = coloc.primary_role.filter(|_| world.rscs[coloc.primary].promotable)?;
    (role > Role::Started).then(|| role.as_str().to_lowercase().into())
}

/// The assigned node of a colocation's primary. For a clone, returns `preferred` if that node has an instance in the
/// required role.
pub(super) fn primary_node(
    world: &Assignment<'_>,
    coloc: &Coloc,
    preferred: NodeIdx,
) -> Option<NodeIdx> {
    let (rid, any) = (coloc.primary, role_of_primary(world, coloc).is_none());
    match &world.rscs[rid].kind {
        ResourceKind::Primitive => world.placement[rid].assigned,
        ResourceKind::Group { .. } => {
            world.rscs[rid].children.iter().find_map(|&c| world.placement[c].assigned)
        }
        ResourceKind::Clone(_) | ResourceKind::Bundle(_) => {
            let mut leaves = world.leaves(rid);
            leaves.retain(|&leaf| any || world.placement[leaf].next_role == coloc.primary_role);
            let nodes: Vec<NodeIdx> =
                leaves.iter().filter_map(|&l| world.placement[l].assigned).collect();
            nodes.iter().copied().find(|&p| p == preferred).or(nodes.first().copied())
        }
    }
}

/// Whether the constraints of `ancestor` apply to `rid`. A group's constraints apply only to its first member.
pub(super) fn constraints_apply_to(
    world: &Assignment<'_>,
    ancestor: ResourceIdx,
    rid: ResourceIdx,
) -> bool {
    constraint_owners(world, rid).contains(&ancestor)
}

/// A resource and the ancestors whose constraints apply to it.
fn constraint_owners(world: &Assignment<'_>, rid: ResourceIdx) -> Vec<ResourceIdx> {
    let mut found = vec![rid];
    let mut at = rid;
    while let Some(parent) = world.rscs[at].parent {
        if let ResourceKind::Group { colocated: true, .. } = world.rscs[parent].kind
            && world.rscs[parent].children.first() != Some(&at)
        {
            break;
        }
        found.push(parent);
        at = parent;
    }
    found
}

/// Describes a location constraint with its configured names.
pub(super) fn location_reason(
    world: &Assignment<'_>,
    location: &LocationConstraint,
    score: i32,
) -> Reason {
    let configured = world.cib.config.constraints.iter().find_map(|c| match c {
        Constraint::Location(l) if l.id == location.id => Some(l),
        _ => None,
    });
    // Report the resource that the constraint names, not the clone that contains it.
    let named = configured.and_then(|l| l.rsc.clone());
    let resource = named.unwrap_or_else(|| world.rscs[location.rid].id.clone());
    let rules = configured.map_or(&[][..], |l| &l.rules);
    let gives = |rule: &&Rule| rule.score.is_none_or(|s| s.value() == score);
    let rule = rules.iter().find(gives).map(|rule| rule_format::format_rule(rule).into());
    let (constraint, manual) = (location.id.clone(), location.id.starts_with("cli-"));
    Reason::Location { constraint, resource, manual, rule }
}

/// The amount that a recorded score change added to the score.
fn score_delta(entry: &ScoreChange) -> i32 {
    match (entry.before.is_candidate, entry.after.score) {
        (_, after) if after <= -INF => -INF,
        (_, after) if after >= INF => INF,
        (true, after) => after - entry.before.score,
        (false, after) => after,
    }
}

struct FactorCollector<'w, 'a> {
    world: &'w Assignment<'a>,
    rid: ResourceIdx,
    nid: NodeIdx,
    factors: Vec<PlacementFactor>,
}

impl FactorCollector<'_, '_> {
    fn push(&mut self, reason: Reason, score: Option<i32>) {
        let mut fact =
            PlacementFactor::new(reason, score, render_context(self.world, self.rid, self.nid));
        // Without quorum, only the status knows whether a confirmation would be accepted.
        if !self.world.quorum
            && matches!(fact.reason, Reason::Node { state: NodeState::Unclean, .. })
        {
            fact.command = Some("rota status".to_owned());
        }
        if !self.factors.contains(&fact) {
            self.factors.push(fact);
        }
    }

    /// The sum of the score changes that `source` made on this node.
    fn logged_score(&self, source: ScoreSource) -> Option<i32> {
        let score_log = self.world.score_log.as_ref()?;
        let entries = score_log.changes_on(self.rid, self.nid).filter(|e| e.source == source);
        entries.map(score_delta).reduce(crate::score::sum)
    }

    fn add_locations(&mut self) {
        let (world, nid) = (self.world, self.nid);
        let Some(score_log) = &world.score_log else { return };
        let mut indices: Vec<usize> = constraint_owners(world, self.rid)
            .iter()
            .flat_map(|&r| score_log.locations_of(r))
            .collect();
        indices.sort_unstable();
        for location in indices.into_iter().map(|i| &world.constraints.locations[i]) {
            if location.role.is_some() {
                continue;
            }
            for &(_, score) in location.node_scores.iter().filter(|&&(n, s)| n == nid && s != 0) {
                self.push(location_reason(world, location, score), Some(score));
            }
        }
    }

    fn add_failures(&mut self) {
        let world = self.world;
        let nid = self.nid;
        for ban in world.constraints.bans.iter().filter(|ban| ban.nid == nid) {
            if constraints_apply_to(world, ban.rid, self.rid) {
                self.push(self.ban_reason(ban), Some(-INF));
            }
        }
        let siblings = match world.rscs[self.rid].anonymous {
            _ if !world.nodes[nid]
                .transient_attributes
                .iter()
                .any(|it| it.0.starts_with("fail-count-")) =>
            {
                return;
            }
            true => world.instance_owner(self.rid).map_or_else(Vec::new, |o| world.leaves(o)),
            false => world.leaves(self.rid),
        };
        for leaf in siblings {
            let rsc = &world.rscs[leaf];
            let limit = rsc.meta.migration_threshold;
            let count = fail_count(world, leaf, self.nid);
            if limit > 0 && count >= limit && !is_failure_ignored(world, leaf) {
                let last = rsc.fail_counts.iter().find(|(n, _)| *n == self.nid).map(|(_, c)| c);
                let timeout = rsc.failure_timeout_s();
                let expires = last
                    .filter(|c| timeout > 0 && c.last_failure > 0)
                    .map(|c| c.last_failure + timeout);
                let failure = failure::latest_on_node(world, leaf, self.nid);
                // Omit the failure if it was already reported as a ban.
                let reported = |fact: &PlacementFactor| match &fact.reason {
                    Reason::Failed { failure: reported, .. } => *reported == failure,
                    _ => false,
                };
                let failure = failure.clone().filter(|_| !self.factors.iter().any(reported));
                let reason = Reason::Threshold { count, limit, failure, expires };
                self.push(reason, Some(-INF));
            }
        }
    }

    fn ban_reason(&self, ban: &Ban) -> Reason {
        let consequence = match ban.reason {
            BanReason::StopFailed => "it could not be stopped",
            BanReason::HardError => "the resource cannot run there as configured",
            BanReason::OnFailBan => "on-fail=ban",
            BanReason::OnFailStop => "on-fail=stop",
            BanReason::ServiceNotRunning => {
                let (world, node) = (self.world, &self.world.nodes[ban.nid].name);
                let mut leaves = world.leaves(ban.rid).into_iter();
                let why = leaves.find_map(|leaf| world.why_not_running(leaf, ban.nid));
                let why = why.cloned().unwrap_or_default();
                let words = format_smolstr!("the observed service does not run on {node}: {why}");
                return Reason::Other { words };
            }
        };
        Reason::Failed { failure: self.find_failure(ban.rid), consequence: consequence.into() }
    }

    fn find_failure(&self, rid: ResourceIdx) -> Option<failure::Failure> {
        self.world
            .leaves(rid)
            .iter()
            .find_map(|&l| failure::latest_on_node(self.world, l, self.nid))
    }

    fn add_health(&mut self) {
        let (world, node) = (self.world, &self.world.nodes[self.nid]);
        let strategy = match world.props.health {
            HealthStrategy::None => return,
            HealthStrategy::MigrateOnRed => "migrate-on-red",
            HealthStrategy::OnlyGreen => "only-green",
            HealthStrategy::Progressive => "progressive",
            HealthStrategy::Custom => "custom",
        };
        let top = world.top_level_of(self.rid);
        if node.health_score == 0 || world.rscs[top].meta.allow_unhealthy {
            return;
        }
        let mut attributes: Vec<Text> = node
            .attributes
            .iter()
            .filter(|(name, value)| name.starts_with("#health") && *value != "green")
            .map(|(name, value)| format_smolstr!("{name}={value}"))
            .collect();
        attributes.sort();
        let score = node.health_score;
        self.push(Reason::Health { attributes, strategy: strategy.into() }, Some(score));
    }

    fn add_colocations(&mut self, depth: usize) {
        let world = self.world;
        for i in colocs_as_dependent(world, self.rid) {
            let coloc = &world.constraints.colocations[i];
            let place = primary_node(world, coloc, self.nid);
            let single = !matches!(
                world.rscs[coloc.primary].kind,
                ResourceKind::Clone(_) | ResourceKind::Bundle(_)
            );
            let plain = coloc.dependent_role.is_none()
                && coloc.primary_role.is_none()
                && coloc.node_attribute.is_none();
            let known = match place {
                _ if !single || !plain => None,
                // A mandatory colocation bans the other nodes and adds nothing here.
                Some(p) if p == self.nid && coloc.score >= INF => Some(None),
                Some(p) if p == self.nid => Some(Some(coloc.score)),
                Some(_) | None if coloc.score >= INF => Some(Some(-INF)),
                Some(_) | None => None,
            };
            let logged = self.logged_score(ScoreSource::Colocation(i)).map(Some);
            let Some(score) = logged.or(known) else { continue };
            let with_node = place.map(|p| world.nodes[p].name.clone());
            let with = world.rscs[coloc.primary].id.clone();
            let reason = match world.rscs[self.rid].parent {
                Some(parent) if coloc.id == "#group-members" => {
                    let group = world.rscs[parent].conf_id.clone();
                    Reason::GroupMember { group, with, with_node }
                }
                _ => {
                    let (constraint, score) = (coloc.id.clone(), coloc.score);
                    let with_role = role_of_primary(world, coloc);
                    Reason::Colocation { constraint, with, with_role, with_node, score }
                }
            };
            let mut fact =
                PlacementFactor::new(reason, score, render_context(world, self.rid, self.nid));
            if score.is_some_and(|s| s <= -INF) && coloc.score > 0 && depth > 0 {
                fact.because = match place {
                    // The primary is on this node, but has failed and is blocked.
                    Some(p) if p == self.nid => why_blocked_on(world, coloc.primary, p),
                    Some(_) | None => why_not_on_node(world, coloc.primary, self.nid, depth - 1),
                };
            }
            self.factors.push(fact);
        }
    }

    /// Adds the score contributions that are known only from the score log.
    fn add_logged_changes(&mut self) {
        let world = self.world;
        let rsc = &world.rscs[self.rid];
        if !world.placement[self.rid].scores[self.nid].is_candidate {
            let reason = if world.props.symmetric { Reason::Unsuitable } else { Reason::OptIn };
            self.push(reason, None);
        }
        let Some(score_log) = &world.score_log else { return };
        let entries: Vec<ScoreChange> = score_log.changes_on(self.rid, self.nid).copied().collect();
        for entry in &entries {
            let reason = match entry.source {
                ScoreSource::ShutdownLock => {
                    let node = rsc.lock_node.map(|n| world.nodes[n].name.clone());
                    Reason::Locked { node: node.unwrap_or_default() }
                }
                ScoreSource::NodeScore => Reason::NodeScore,
                ScoreSource::Secret => Reason::Secret,
                ScoreSource::Discovery => Reason::Exclusive,
                ScoreSource::Stickiness if rsc.is_blocked() => {
                    let failure = failure::on_any_node(world, self.rid);
                    Reason::Blocked { failure, why: rsc.management.why_not_fenced().into() }
                }
                ScoreSource::Stickiness if !rsc.is_managed() => {
                    resource_wide::unmanaged_reason(world, self.rid)
                }
                ScoreSource::Stickiness if world.options.held.contains(&rsc.id) => Reason::Held,
                ScoreSource::Stickiness => Reason::Stickiness,
                ScoreSource::RemoteNodeBan => Reason::Unsuitable,
                ScoreSource::LostLink(cut_off) => lost_link_reason(world, cut_off),
                ScoreSource::DependentPreference(i) => {
                    let coloc = &world.constraints.colocations[i];
                    let by = world.rscs[coloc.dependent].id.clone();
                    let constraint = match coloc.id.as_str() {
                        "#group-members" => ColocationSource::Group(&resource_wide::parent_name(
                            world,
                            coloc.dependent,
                        ))
                        .encode(),
                        _ => coloc.id.clone(),
                    };
                    Reason::WantedBy { constraint, by }
                }
                ScoreSource::Utilization => {
                    resource_wide::utilization_reason(world, self.rid, self.nid)
                }
                ScoreSource::Promotion => {
                    Reason::Promotion { attribute: format_smolstr!("master-{}", rsc.conf_id) }
                }
                ScoreSource::Location(_)
                | ScoreSource::Ban
                | ScoreSource::MigrationThreshold
                | ScoreSource::Health
                | ScoreSource::Ticket
                | ScoreSource::Colocation(_)
                | ScoreSource::Stopped
                | ScoreSource::CloneNodeMax
                | ScoreSource::CloneMax
                | ScoreSource::Reverted => continue,
            };
            self.push(reason, Some(score_delta(entry)));
        }
    }
}

fn lost_link_reason(world: &Assignment<'_>, cut_off: NodeIdx) -> Reason {
    let node = &world.nodes[cut_off].name;
    let words = format_smolstr!("{node} has lost all its peers on the address's network");
    Reason::Other { words }
}

/// Why a primary on this node is blocked and accepts no dependents.
fn why_blocked_on(world: &Assignment<'_>, rid: ResourceIdx, nid: NodeIdx) -> Vec<PlacementFactor> {
    let mut leaves = world.leaves(rid).into_iter();
    let here =
        leaves.find(|&l| world.placement[l].assigned == Some(nid) && world.rscs[l].is_blocked());
    here.map_or_else(Vec::new, |leaf| resource_wide::factors(world, leaf))
}

/// The decisive reasons why a resource is not on a node.
fn why_not_on_node(
    world: &Assignment<'_>,
    rid: ResourceIdx,
    nid: NodeIdx,
    depth: usize,
) -> Vec<PlacementFactor> {
    let is_here = |leaf: &ResourceIdx| {
        world.placement[*leaf].assigned == Some(nid) && world.placement[*leaf].will_run()
    };
    // An instance runs on this node in another role, so the other instances' scores explain nothing.
    if matches!(world.rscs[rid].kind, ResourceKind::Clone(_))
        && world.leaves(rid).iter().any(is_here)
    {
        return Vec::new();
    }
    let leaf = world.leaves(rid).first().copied().unwrap_or(rid);
    let rsc = &world.rscs[leaf];
    let fixed = rsc.is_blocked() || !rsc.is_managed();
    if fixed || world.placement[leaf].next_role.unwrap_or(Role::Stopped) == Role::Stopped {
        let facts = resource_wide::factors(world, leaf);
        if !facts.is_empty() {
            return facts;
        }
    }
    let mut facts = factors_to_depth(world, leaf, nid, depth);
    facts.retain(is_ban);
    if facts.is_empty()
        && let Some(there) = world.placement[leaf].assigned
    {
        facts.extend(explain_better_node(world, leaf, nid, there));
    }
    facts
}
