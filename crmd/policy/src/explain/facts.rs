//! The contributions to a resource's score on a node.

use rota_cib::constraint::{Constraint, Role};
use rota_cib::rule::Rule;
use rota_cib::{Text, rule_words};
use smol_str::format_smolstr;

use super::encoding::ColocationSource;
use super::node::states;
use super::reason::{Fact, Reason};
use super::whole::about;
use super::{compare, failure, whole};
use crate::assign::{Assignment, Entry, Source, colocs_as_dependent, fail_count, is_ignored};
use crate::model::{Banned, Coloc, Health, Kind, LocationC, Nid, Rid};
use crate::score::INF;

/// How many colocations an explanation follows.
const DEPTH: usize = 4;

/// All contributions, the strongest first.
pub(super) fn of(world: &Assignment<'_>, rid: Rid, nid: Nid) -> Vec<Fact> {
    with_depth(world, rid, nid, DEPTH)
}

/// Explains why `to` scores higher than `from`.
pub(super) fn better(world: &Assignment<'_>, rid: Rid, from: Nid, to: Nid) -> Option<Fact> {
    compare::better(world, rid, from, to, |nid| {
        let mut facts = with_depth(world, rid, nid, 0);
        for fact in &mut facts {
            if let Some(root) = root_of_wish(world, fact, nid, DEPTH) {
                fact.text = format!("{}, for {}", fact.text, root.text);
            }
        }
        facts
    })
}

/// The location constraint behind a dependent's preference. Without it, each resource would be said to move because of
/// the other.
fn root_of_wish(world: &Assignment<'_>, wish: &Fact, nid: Nid, depth: usize) -> Option<Fact> {
    let is_for = |fact: &Fact| fact.score.is_some_and(|score| score > 0);
    let Reason::WantedBy { by, .. } = &wish.reason else { return None };
    let depth = depth.checked_sub(1).filter(|_| is_for(wish))?;
    let first = *world.leaves(*world.by_id.get(by)?).first()?;
    with_depth(world, first, nid, 0).into_iter().filter(is_for).find_map(|fact| match fact.reason {
        Reason::Location { .. } => Some(fact),
        _ => root_of_wish(world, &fact, nid, depth),
    })
}

fn with_depth(world: &Assignment<'_>, rid: Rid, nid: Nid, depth: usize) -> Vec<Fact> {
    let mut found = Found { world, rid, nid, facts: Vec::new() };
    for reason in states(world, nid) {
        found.push(reason, None);
    }
    found.locations();
    found.failures();
    found.health();
    found.colocations(depth);
    found.others();
    let mut facts = found.facts;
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
        fact.decisive = bars(fact);
    }
    facts
}

/// Whether a fact alone keeps the resource off the node.
pub(super) fn bars(fact: &Fact) -> bool {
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

/// The assigned node of a colocation's primary. For a clone, `seen_from` is preferred if it has an instance in the
/// required role.
pub(super) fn place_of(world: &Assignment<'_>, coloc: &Coloc, seen_from: Nid) -> Option<Nid> {
    let (rid, any) = (coloc.primary, role_of_primary(world, coloc).is_none());
    match &world.rscs[rid].kind {
        Kind::Primitive => world.choice[rid].assigned,
        Kind::Group { .. } => {
            world.rscs[rid].children.iter().find_map(|&c| world.choice[c].assigned)
        }
        Kind::Clone(_) | Kind::Bundle(_) => {
            let mut leaves = world.leaves(rid);
            leaves.retain(|&leaf| any || world.choice[leaf].next_role == coloc.primary_role);
            let places: Vec<Nid> =
                leaves.iter().filter_map(|&l| world.choice[l].assigned).collect();
            places.iter().copied().find(|&p| p == seen_from).or(places.first().copied())
        }
    }
}

/// Whether the constraints of `of` apply to `rid`. Those of a group apply to its first member.
pub(super) fn speaks_for(world: &Assignment<'_>, of: Rid, rid: Rid) -> bool {
    speakers(world, rid).contains(&of)
}

/// A resource and the ancestors whose constraints apply to it.
fn speakers(world: &Assignment<'_>, rid: Rid) -> Vec<Rid> {
    let mut found = vec![rid];
    let mut at = rid;
    while let Some(parent) = world.rscs[at].parent {
        if let Kind::Group { colocated: true, .. } = world.rscs[parent].kind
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
pub(super) fn location_reason(world: &Assignment<'_>, location: &LocationC, score: i32) -> Reason {
    let configured = world.cib.config.constraints.iter().find_map(|c| match c {
        Constraint::Location(l) if l.id == location.id => Some(l),
        _ => None,
    });
    // The resource as the constraint names it, not the clone around it.
    let named = configured.and_then(|l| l.rsc.clone());
    let resource = named.unwrap_or_else(|| world.rscs[location.rid].id.clone());
    let rules = configured.map_or(&[][..], |l| &l.rules);
    let gives = |rule: &&Rule| rule.score.is_none_or(|s| s.value() == score);
    let rule = rules.iter().find(gives).map(|rule| rule_words::to_words(rule).into());
    let (constraint, manual) = (location.id.clone(), location.id.starts_with("cli-"));
    Reason::Location { constraint, resource, manual, rule }
}

/// The amount that a ledger entry added to the score.
fn effect(entry: &Entry) -> i32 {
    match (entry.before.present, entry.after.score) {
        (_, after) if after <= -INF => -INF,
        (_, after) if after >= INF => INF,
        (true, after) => after - entry.before.score,
        (false, after) => after,
    }
}

struct Found<'w, 'a> {
    world: &'w Assignment<'a>,
    rid: Rid,
    nid: Nid,
    facts: Vec<Fact>,
}

impl Found<'_, '_> {
    fn push(&mut self, reason: Reason, score: Option<i32>) {
        let fact = Fact::new(reason, score, about(self.world, self.rid, self.nid));
        if !self.facts.contains(&fact) {
            self.facts.push(fact);
        }
    }

    /// The sum of one source's ledger entries on this node.
    fn entered(&self, wanted: Source) -> Option<i32> {
        let ledger = self.world.ledger.as_ref()?;
        let entries = ledger.of(self.rid, self.nid).filter(|e| e.source == wanted);
        entries.map(effect).reduce(crate::score::sum)
    }

    fn locations(&mut self) {
        let (world, nid) = (self.world, self.nid);
        let Some(ledger) = &world.ledger else { return };
        let mut indices: Vec<usize> =
            speakers(world, self.rid).iter().flat_map(|&r| ledger.locations_of(r)).collect();
        indices.sort_unstable();
        for location in indices.into_iter().map(|i| &world.constraints.locations[i]) {
            if location.role.is_some() {
                continue;
            }
            for &(_, score) in location.nodes.iter().filter(|&&(n, s)| n == nid && s != 0) {
                self.push(location_reason(world, location, score), Some(score));
            }
        }
    }

    fn failures(&mut self) {
        let world = self.world;
        let nid = self.nid;
        for ban in world.constraints.bans.iter().filter(|ban| ban.nid == nid) {
            if speaks_for(world, ban.rid, self.rid) {
                let failure = self.failure(ban.rid);
                let consequence = Text::new_static(match ban.why {
                    Banned::StopFailed => "it could not be stopped",
                    Banned::HardError => "the resource cannot run there as configured",
                    Banned::OnFailBan => "on-fail=ban",
                    Banned::OnFailStop => "on-fail=stop",
                });
                self.push(Reason::Failed { failure, consequence }, Some(-INF));
            }
        }
        let alike = match world.rscs[self.rid].anonymous {
            _ if !world.nodes[nid].transient.iter().any(|it| it.0.starts_with("fail-count-")) => {
                return;
            }
            true => world.instance_owner(self.rid).map_or_else(Vec::new, |o| world.leaves(o)),
            false => world.leaves(self.rid),
        };
        for leaf in alike {
            let rsc = &world.rscs[leaf];
            let limit = rsc.meta.migration_threshold;
            let count = fail_count(world, leaf, self.nid);
            if limit > 0 && count >= limit && !is_ignored(world, leaf) {
                let last = rsc.fail_counts.iter().find(|(n, _)| *n == self.nid).map(|(_, c)| c);
                let timeout = rsc.failure_timeout_s();
                let expires = last
                    .filter(|c| timeout > 0 && c.last_failure > 0)
                    .map(|c| c.last_failure + timeout);
                let failure = failure::find(world, leaf, self.nid);
                // Omit the failure if it was already reported as a ban.
                let told = |fact: &Fact| match &fact.reason {
                    Reason::Failed { failure: told, .. } => *told == failure,
                    _ => false,
                };
                let failure = failure.clone().filter(|_| !self.facts.iter().any(told));
                let reason = Reason::Threshold { count, limit, failure, expires };
                self.push(reason, Some(-INF));
            }
        }
    }

    fn failure(&self, rid: Rid) -> Option<failure::Failure> {
        self.world.leaves(rid).iter().find_map(|&l| failure::find(self.world, l, self.nid))
    }

    fn health(&mut self) {
        let (world, node) = (self.world, &self.world.nodes[self.nid]);
        let strategy = match world.opts.health {
            Health::None => return,
            Health::MigrateOnRed => "migrate-on-red",
            Health::OnlyGreen => "only-green",
            Health::Progressive => "progressive",
            Health::Custom => "custom",
        };
        let top = whole::top_of(world, self.rid);
        if node.health == 0 || world.rscs[top].meta.allow_unhealthy {
            return;
        }
        let mut attributes: Vec<Text> = node
            .attributes
            .iter()
            .filter(|(name, value)| name.starts_with("#health") && *value != "green")
            .map(|(name, value)| format_smolstr!("{name}={value}"))
            .collect();
        attributes.sort();
        let score = node.health;
        self.push(Reason::Health { attributes, strategy: strategy.into() }, Some(score));
    }

    fn colocations(&mut self, depth: usize) {
        let world = self.world;
        for i in colocs_as_dependent(world, self.rid) {
            let coloc = &world.constraints.colocations[i];
            let place = place_of(world, coloc, self.nid);
            let single =
                !matches!(world.rscs[coloc.primary].kind, Kind::Clone(_) | Kind::Bundle(_));
            let plain = coloc.dependent_role.is_none()
                && coloc.primary_role.is_none()
                && coloc.attribute.is_none();
            let known = match place {
                _ if !single || !plain => None,
                // A mandatory colocation bans the other nodes and adds nothing here.
                Some(p) if p == self.nid && coloc.score >= INF => Some(None),
                Some(p) if p == self.nid => Some(Some(coloc.score)),
                Some(_) | None if coloc.score >= INF => Some(Some(-INF)),
                Some(_) | None => None,
            };
            let entered = self.entered(Source::Colocation(i)).map(Some);
            let Some(score) = entered.or(known) else { continue };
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
            let mut fact = Fact::new(reason, score, about(world, self.rid, self.nid));
            if score.is_some_and(|s| s <= -INF) && coloc.score > 0 && depth > 0 {
                fact.because = match place {
                    // The primary is on this node, but has failed and is blocked.
                    Some(p) if p == self.nid => blocked_here(world, coloc.primary, p),
                    Some(_) | None => not_here(world, coloc.primary, self.nid, depth - 1),
                };
            }
            self.facts.push(fact);
        }
    }

    /// Adds the contributions that only the ledger records.
    fn others(&mut self) {
        let world = self.world;
        let rsc = &world.rscs[self.rid];
        if !world.choice[self.rid].allowed[self.nid].present {
            let reason = if world.opts.symmetric { Reason::Unsuitable } else { Reason::OptIn };
            self.push(reason, None);
        }
        let Some(ledger) = &world.ledger else { return };
        let entries: Vec<Entry> = ledger.of(self.rid, self.nid).copied().collect();
        for entry in &entries {
            let reason = match entry.source {
                Source::Lock => {
                    let node = rsc.lock_node.map(|n| world.nodes[n].name.clone());
                    Reason::Locked { node: node.unwrap_or_default() }
                }
                Source::NodeScore => Reason::NodeScore,
                Source::Discovery => Reason::Exclusive,
                Source::Stickiness if rsc.is_blocked() => {
                    let failure = failure::anywhere(world, self.rid);
                    Reason::Blocked { failure, why: rsc.control.why_spared().into() }
                }
                Source::Stickiness if !rsc.is_managed() => whole::unmanaged(world, self.rid),
                Source::Stickiness if world.asked.held.contains(&rsc.id) => Reason::Held,
                Source::Stickiness => Reason::Stickiness,
                Source::NotOnItself => Reason::Unsuitable,
                Source::WantedBy(i) => {
                    let coloc = &world.constraints.colocations[i];
                    let by = world.rscs[coloc.dependent].id.clone();
                    let constraint = match coloc.id.as_str() {
                        "#group-members" => {
                            ColocationSource::Group(&whole::parent_name(world, coloc.dependent))
                                .encode()
                        }
                        _ => coloc.id.clone(),
                    };
                    Reason::WantedBy { constraint, by }
                }
                Source::Utilization => whole::utilization(world, self.rid, self.nid),
                Source::Promotion => {
                    Reason::Promotion { attribute: format_smolstr!("master-{}", rsc.conf_id) }
                }
                Source::Location(_)
                | Source::Ban
                | Source::Threshold
                | Source::Health
                | Source::Ticket
                | Source::Colocation(_)
                | Source::Stopped
                | Source::CloneNode
                | Source::CloneEnough
                | Source::Undone => continue,
            };
            self.push(reason, Some(effect(entry)));
        }
    }
}

/// Why a primary on this node is blocked and accepts no dependents.
fn blocked_here(world: &Assignment<'_>, rid: Rid, nid: Nid) -> Vec<Fact> {
    let mut leaves = world.leaves(rid).into_iter();
    let here =
        leaves.find(|&l| world.choice[l].assigned == Some(nid) && world.rscs[l].is_blocked());
    here.map_or_else(Vec::new, |leaf| whole::of(world, leaf))
}

/// The decisive reasons why a resource is not on a node.
fn not_here(world: &Assignment<'_>, rid: Rid, nid: Nid, depth: usize) -> Vec<Fact> {
    let is_here =
        |leaf: &Rid| world.choice[*leaf].assigned == Some(nid) && world.choice[*leaf].is_to_run();
    // An instance is here in another role, which the scores of other instances do not explain.
    if matches!(world.rscs[rid].kind, Kind::Clone(_)) && world.leaves(rid).iter().any(is_here) {
        return Vec::new();
    }
    let leaf = world.leaves(rid).first().copied().unwrap_or(rid);
    let rsc = &world.rscs[leaf];
    let fixed = rsc.is_blocked() || !rsc.is_managed();
    if fixed || world.choice[leaf].next_role.unwrap_or(Role::Stopped) == Role::Stopped {
        let facts = whole::of(world, leaf);
        if !facts.is_empty() {
            return facts;
        }
    }
    let mut facts = with_depth(world, leaf, nid, depth);
    facts.retain(bars);
    if facts.is_empty()
        && let Some(there) = world.choice[leaf].assigned
    {
        facts.extend(better(world, leaf, nid, there));
    }
    facts
}
