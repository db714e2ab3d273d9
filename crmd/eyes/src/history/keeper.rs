//! Turns log entries into history records.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use rota_cib::change::{Author, Change, diff};
use rota_cib::resource::AgentClass;
use rota_cib::status::CANCELLED;
use rota_cib::{Cib, Config};
use rota_fencing::{HistoryEntry, Outcome, Proof, Verdict, Wish};
use rota_ids::{Incarnation, NodeId, NodeName, Text};
use rota_membership::ViewChange;
use rota_node::PlanTold;
use rota_node::entry::Entry;
use rota_node::links::LinkWish;
use rota_node::state::{ClusterState, News};
use rota_status::history::Operation;

use super::services::{Services, Turn};
use super::{Configured, Passage, PlanId, Record, What};
use crate::happening::{Happening, passage};
use crate::watcher::{Before, Me, Seen, Step, epoch};

/// How many transitions are kept, since the DC computes new ones during a slow stop.
const PLANS_MAX: usize = 16;

/// Produces history records.
#[derive(Debug)]
pub struct Keeper {
    /// The local node.
    me: Me,
    services: Services,
    /// The latest transitions, newest last, which supply the reasons for actions.
    plans: VecDeque<(PlanId, Box<PlanTold>)>,
    /// The resources whose unplanned outage is already recorded.
    missed: BTreeSet<Text>,
    /// When each node became unreachable while there was no quorum, in milliseconds since 1970.
    unheard: BTreeMap<NodeId, i64>,
}

/// The times used for new records.
#[derive(Clone, Copy, Debug)]
pub struct Clock {
    /// Now, in milliseconds since 1970.
    pub now_ms: i64,
    /// When this host's previous incarnation was last running.
    pub awake_ms: Option<i64>,
}

impl Keeper {
    /// A keeper on this node that has seen nothing yet.
    pub fn new(me: Me) -> Self {
        let (services, plans, missed, unheard) = Default::default();
        Self { me, services, plans, missed, unheard }
    }

    /// The records for an event. `state` already includes it.
    pub fn records(&mut self, seen: &Seen, state: &ClusterState, clock: Clock) -> Vec<Record> {
        match seen {
            Seen::Step(step) => self.step(step, state, clock),
            Seen::CaughtUp { before, .. } => self.caught_up(before.as_deref(), state, clock),
            Seen::Planned { dc, plan } => {
                let id = PlanId { term: plan.term.0, number: plan.number };
                let what = What::Planned {
                    plan: id,
                    dc: dc.clone(),
                    why: plan.why.clone(),
                    actions: plan.actions.clone(),
                };
                self.plans.push_back((id, plan.clone()));
                while self.plans.len() > PLANS_MAX {
                    self.plans.pop_front();
                }
                vec![Record { at_ms: clock.now_ms, via: Some(dc.clone()), what }]
            }
            Seen::Missing(all) => all.iter().filter_map(|one| self.missing(one, clock)).collect(),
        }
    }

    /// Records a change of reachability. Services are not marked down, since this node may be the isolated one.
    fn missing(&mut self, happening: &Happening, clock: Clock) -> Option<Record> {
        let Happening::Node { node, id, is_member } = happening else { return None };
        match is_member {
            true => self.unheard.remove(id),
            false => self.unheard.insert(*id, clock.now_ms),
        };
        let how = if *is_member { Passage::Heard } else { Passage::Unheard };
        Some(Record {
            at_ms: clock.now_ms,
            via: None,
            what: What::Node { node: node.clone(), how },
        })
    }

    fn caught_up(
        &mut self,
        before: Option<&Before>,
        state: &ClusterState,
        clock: Clock,
    ) -> Vec<Record> {
        let is_member = |name: &str| {
            let member = state.node_named(&NodeName::from(name));
            member.is_some_and(|member| state.incarnation_of(member.id).is_some())
        };
        let config = &state.cib.config;
        let services = Services::of(&state.cib, is_member);
        let earlier = std::mem::replace(&mut self.services, services);
        let Some(before) = before else { return Vec::new() };
        let why = Text::from("detected after a gap in this node's history");
        let turns = self.services.turns_since(&earlier, config);
        let turns = turns.into_iter().map(|turn| self.turned(turn, why.clone(), false));
        let changed = configured(before, &state.cib, Author::default(), true);
        let what = changed.into_iter().chain(turns);
        what.map(|what| Record { at_ms: clock.now_ms, via: None, what }).collect()
    }

    fn step(&mut self, step: &Step, state: &ClusterState, clock: Clock) -> Vec<Record> {
        let entry = &step.proposal.entry;
        let at_ms =
            if step.is_live { clock.now_ms } else { step.proposal.at.0.saturating_mul(1_000) };
        let at_ms = done_alone_ms(entry).map_or(at_ms, |then| then.min(at_ms));
        let mut lost_ms = at_ms;
        let mut all: Vec<What> = Vec::new();
        if let Some(before) = &step.before {
            all.extend(configured(before, &state.cib, author(entry), false));
        }
        for news in &step.news {
            if let News::View(change) = news {
                // If all nodes were down, no node recorded the loss, so services ended when this host last ran. The
                // loss of the current incarnation is only a partition, and is dated normally.
                let is_before = |(node, life): &(NodeId, Incarnation)| {
                    *node == self.me.node && *life != self.me.life
                };
                let has_anybody_stayed = change.joined.len() < state.view.members.len();
                let were_all_away = change.lost.iter().any(is_before) && !has_anybody_stayed;
                if let Some(awake) = clock.awake_ms.filter(|_| were_all_away) {
                    lost_ms = awake;
                }
                // Without quorum the membership change was delayed, so backdate the loss.
                let since = change.lost.iter().filter_map(|(node, _)| self.unheard.remove(node));
                lost_ms = since.min().filter(|_| step.is_live).unwrap_or(lost_ms);
                all.extend(self.view(change, state));
            }
            if let News::Remotes(changes) = news {
                for &(node, change) in changes {
                    all.extend(
                        passage(change).into_iter().flat_map(|how| self.node(node, how, state)),
                    );
                }
            }
        }
        if let Some(operation) = Operation::of(entry).filter(|_| step.is_done) {
            all.extend(self.operation(operation, entry, &state.cib));
        }
        all.extend(word_of(step, state));
        // Failures have their own records, so skip their counters.
        let counts =
            |name: &str| name.starts_with("fail-count-") || name.starts_with("last-failure-");
        let attributes = step.attributes.iter().filter(|news| !counts(&news.name));
        all.extend(attributes.map(|news| What::Attribute {
            node: news.node.clone(),
            name: news.name.clone(),
            value: news.value.clone(),
        }));
        let via = state.name_of(step.proposal.id.node).cloned();
        let record = |what| {
            let is_loss = matches!(
                what,
                What::Node { how: Passage::Lost, .. } | What::Service { up: false, .. }
            );
            let at_ms = if is_loss { lost_ms } else { at_ms };
            Record { at_ms, via: via.clone(), what }
        };
        all.into_iter().map(record).collect()
    }

    fn view(&mut self, change: &ViewChange, state: &ClusterState) -> Vec<What> {
        let kinds = [
            (Passage::Lost, &change.lost),
            (Passage::Left, &change.left),
            (Passage::Came, &change.joined),
            (Passage::Restarted, &change.restarted),
        ];
        let nodes =
            kinds.into_iter().flat_map(|(how, nodes)| nodes.iter().map(move |it| (it.0, how)));
        nodes.flat_map(|(node, how)| self.node(node, how, state)).collect()
    }

    /// A node's arrival or departure, and the resources that become available or unavailable with it.
    fn node(&mut self, node: NodeId, how: Passage, state: &ClusterState) -> Vec<What> {
        let (Some(node), config) = (state.name_of(node), &state.cib.config) else {
            return Vec::new();
        };
        let (turns, why) = match how {
            Passage::Lost => (self.services.node_gone(node, config), "was lost"),
            Passage::Left => (self.services.node_gone(node, config), "left"),
            // A node that was only cut off still runs its resources. A new boot has no history.
            _ => {
                let own = state.cib.status.nodes.iter().find(|own| {
                    how == Passage::Came && own.uname == node.0 && !own.history.is_empty()
                });
                (own.map(|own| self.services.node_back(own, config)).unwrap_or_default(), "is back")
            }
        };
        let turns = turns
            .into_iter()
            .map(|turn| self.turned(turn, format!("{node} {why}").into(), how == Passage::Left));
        [What::Node { node: node.clone(), how }].into_iter().chain(turns).collect()
    }

    fn operation(&mut self, operation: Operation, entry: &Entry, cib: &Cib) -> Vec<What> {
        let is_device = cib.config.all_primitives().any(|primitive| {
            primitive.id == operation.resource() && primitive.class == Some(AgentClass::Stonith)
        });
        let plan = plan_of(entry);
        let served = if is_device { None } else { self.served(&operation, plan, cib) };
        let is_noise = operation.status == CANCELLED
            || operation.task == "notify"
            || !operation.is_worth_telling();
        let operation =
            (!is_noise).then(|| What::Operation { operation: Box::new(operation), plan });
        operation.into_iter().chain(served).collect()
    }

    /// The change of availability that an operation causes, if any.
    fn served(&mut self, operation: &Operation, plan: Option<PlanId>, cib: &Cib) -> Option<What> {
        let Some(turn) = self.services.operation(operation, &cib.config) else {
            return self.stays_away(operation, &cib.config);
        };
        // A promotable resource becomes unavailable with its demotion.
        let is_stop = matches!(operation.task.as_str(), "stop" | "demote") && operation.went_well();
        let planned = self.plans.iter().find(|(id, _)| Some(*id) == plan);
        let Operation { instance, task, interval_ms, node, .. } = operation;
        // The action's name in the transition.
        let key = format!("{instance}_{task}_{interval_ms} on {node}");
        let reason = planned.and_then(|(_, told)| {
            let action = told.actions.iter().find(|(action, _)| *action == key);
            action.and_then(|(_, why)| why.clone())
        });
        let by_people =
            planned.is_some_and(|(_, told)| told.by_people) || is_asked_to_leave(cib, node);
        let why = match reason {
            Some(reason) if operation.went_well() => {
                format!("{}: {reason}", operation.sentence())
            }
            _ => operation.sentence(),
        };
        Some(self.turned(turn, why.into(), is_stop && by_people))
    }

    /// Records an unplanned outage when the start or promotion of an unavailable resource fails.
    fn stays_away(&mut self, operation: &Operation, config: &Config) -> Option<What> {
        let resource = Text::from(operation.resource());
        let has_failed = matches!(operation.task.as_str(), "start" | "promote")
            && operation.status != CANCELLED
            && !operation.went_well();
        if !has_failed
            || self.services.has(&resource, config)
            || !self.missed.insert(resource.clone())
        {
            return None;
        }
        let why = operation.sentence().into();
        Some(What::Service { resource, up: false, why, wanted: false, still: true })
    }

    fn turned(&mut self, Turn { resource, up }: Turn, why: Text, wanted: bool) -> What {
        match up || wanted {
            true => self.missed.remove(&resource),
            false => self.missed.insert(resource.clone()),
        };
        What::Service { resource, up, why, wanted, still: false }
    }
}

/// The time of an operation that ran without quorum, and was logged later.
fn done_alone_ms(entry: &Entry) -> Option<i64> {
    let result = entry.result()?;
    let is_own = result.order.is_some_and(|order| order.is_own());
    result.record.last_rc_change.filter(|_| is_own).map(|at| at.saturating_mul(1_000))
}

/// Whether a node's shutdown was requested, which is recorded in its status and not in the configuration.
fn is_asked_to_leave(cib: &Cib, node: &NodeName) -> bool {
    let own = cib.status.nodes.iter().filter(|state| state.uname == node.0);
    let mut asked = own.flat_map(|state| &state.attributes).filter_map(|set| set.get("shutdown"));
    asked.any(|at| at != "0")
}

/// The change of the configuration, if there is one.
fn configured(before: &Before, cib: &Cib, by: Author, several: bool) -> Option<What> {
    let to = epoch(cib);
    if before.epoch == to {
        return None;
    }
    let (edits, back) = (diff(&before.config, &cib.config), diff(&cib.config, &before.config));
    let other_passwords = Some(rota_status::history::devices_with_changed_passwords(&edits, &back));
    let from = before.epoch;
    let change = Configured { by, from, to, edits, back, several, other_passwords };
    Some(What::Configured(Box::new(change)))
}

fn author(entry: &Entry) -> Author {
    match entry {
        Entry::Change(Change::Configure(asked)) => asked.author.clone(),
        Entry::Change(Change::ReplaceConfig(asked)) => asked.author.clone(),
        _ => Author::default(),
    }
}

/// An operation's transition, from its key `action:transition:expected-rc:uuid`. The UUID ends with the DC's term.
fn plan_of(entry: &Entry) -> Option<PlanId> {
    let result = entry.result()?;
    result.order?;
    let key = result.record.transition_key.as_deref()?;
    let mut parts = key.split(':').skip(1);
    let number = parts.next()?.parse().ok()?;
    let term = u64::from_str_radix(parts.nth(1)?.rsplit('-').next()?, 16).ok()?;
    Some(PlanId { term, number })
}

/// The record for a fencing event or an administrative request.
fn word_of(step: &Step, state: &ClusterState) -> Option<What> {
    Some(match &step.proposal.entry {
        _ if !step.is_done => return None,
        Entry::FencingNote(note) if !step.is_repeated => fencing(note, state),
        Entry::FenceAsked { target, by, .. } => {
            What::FenceAsked { target: target.clone(), by: by.clone() }
        }
        // A manual confirmation has no fencing note, and the recovery would look unfenced without this.
        Entry::Verdict(Verdict { target, proof: proof @ Proof::Administrator { who }, .. }) => {
            What::Fencing {
                target: target.clone(),
                action: "off".into(),
                asked_by: who.clone(),
                why: "fencing was confirmed manually".into(),
                outcome: format!("fenced: {proof}").into(),
                took_ms: 0,
            }
        }
        Entry::Agreed(common) => What::Agreed { common: common.clone() },
        Entry::Finalize { level } => {
            What::Altered { words: format!("upgrade finalized: feature level {level}").into() }
        }
        Entry::KeysMade(_) => What::Altered { words: "cluster keys rotated".into() },
        Entry::LinksWanted(wish) => What::Altered { words: link_wish(wish).into() },
        Entry::LinksTried { refused: Some(why), .. } => {
            What::Altered { words: format!("link change rejected: {why}").into() }
        }
        Entry::LostAfter(time) => {
            What::Timing { lost_after_ms: time.and_then(|time| time.as_millis().try_into().ok()) }
        }
        _ => return None,
    })
}

/// Describes a link change as a request, because any node that fails to apply it cancels it.
fn link_wish(wish: &LinkWish) -> String {
    let all = |addresses: &BTreeMap<NodeName, std::net::SocketAddr>| {
        addresses.iter().map(|(node, address)| format!(" {node}={address}")).collect::<String>()
    };
    match wish {
        LinkWish::Add(addresses) => format!("new link requested:{}", all(addresses)),
        LinkWish::Remove(link) => format!("removal of link {link} requested"),
        LinkWish::Update(link, addresses) => {
            format!("new addresses requested for link {link}:{}", all(addresses))
        }
    }
}

fn fencing(note: &HistoryEntry, state: &ClusterState) -> What {
    let outcome = match &note.outcome {
        Outcome::Proven(proof) => format!("fenced: {}", state.proof_in_words(proof)),
        Outcome::TurnedOn => "powered on".to_owned(),
        Outcome::OnFailed { why } => {
            format!("power-on failed: {}", crate::with_node_names(why, state))
        }
        Outcome::Exhausted { why } => {
            format!("all fence devices failed: {}", crate::with_node_names(why, state))
        }
        Outcome::Withdrawn => "cancelled".to_owned(),
    };
    let action = match note.wish {
        Wish::Off => "off",
        Wish::Reboot => "reboot",
        Wish::On => "on",
    };
    What::Fencing {
        target: note.target.clone(),
        action: action.into(),
        asked_by: note.requested_by.clone(),
        why: note.why.clone(),
        outcome: outcome.into(),
        took_ms: u64::try_from(note.took.as_millis()).unwrap_or(u64::MAX),
    }
}
