//! The checkers, which are simple and independent of the product.
//!
//! They observe the ground truth (active resources, power) and the answers to clients, and know nothing of how
//! decisions are made.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hasher};

use rota_cib::nvset::NvSet;
use rota_ids::{Incarnation, NodeId, Text};
use rota_node::Story;

use crate::clock::{SECOND, Time};
use crate::setup::Setup;
use crate::world::{World, seconds};

/// How long a host without a majority may keep its services: detection, lease, grace period, and slow sequential stops.
const MINORITY_MAY_RUN: Time = 40 * SECOND;

/// The interval in entries at which replicas are compared. A divergence persists, so none is missed.
const COMPARED_EVERY: u64 = 8;

/// What a checker found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The time.
    pub at: Time,
    /// The description.
    pub what: String,
}

/// The checkers' state.
pub struct Checks {
    pub(crate) latest: crate::table_check::LatestTable,
    /// Whether replicas are compared with each other, and their tables with the truth.
    pub(crate) compares_states: bool,
    /// How many actions the admission check refused.
    pub not_admitted: u64,
    unique: Vec<Text>,
    /// The unique resources, including the one that administrators add temporarily.
    never_two: Vec<Text>,
    everywhere: Vec<Text>,
    promotables: Vec<(Text, usize)>,
    /// Digest of the state at each applied index.
    digests: BTreeMap<u64, (usize, u64)>,
    /// Acknowledged writes: name, value, and the applied index of the node that answered.
    promised: Vec<(Text, Text, u64)>,
    /// The leader of each term.
    leaders: BTreeMap<u64, usize>,
    /// The incarnations recorded as ended that have been checked.
    ended: BTreeSet<(NodeId, Incarnation)>,
    /// The incarnations that shut down with nothing active.
    went_well: BTreeSet<Incarnation>,
    /// The time of the last transition, action, fencing or membership change.
    pub last_stir: Time,
    /// Its description.
    pub last_stir_what: String,
    /// Why the product's checker rejected a transition, which should never happen.
    pub refused: Option<Text>,
    /// The number of non-empty transitions.
    pub plans: u64,
    /// How many nodes were fenced.
    pub fenced: u64,
    /// The number of memberships installed.
    pub views: u64,
    /// The number of transitions, including empty ones.
    pub plannings: u64,
}

impl Checks {
    /// Checkers for a world of this setup.
    pub fn new(setup: &Setup) -> Self {
        Self {
            latest: Default::default(),
            compares_states: true,
            not_admitted: 0,
            unique: setup.unique(),
            never_two: setup.unique().into_iter().chain(["extra".into()]).collect(),
            everywhere: setup.everywhere(),
            promotables: setup.promotables(),
            digests: BTreeMap::new(),
            promised: Vec::new(),
            leaders: BTreeMap::new(),
            ended: BTreeSet::new(),
            went_well: BTreeSet::new(),
            last_stir: 0,
            last_stir_what: String::new(),
            refused: None,
            plans: 0,
            fenced: 0,
            views: 0,
            plannings: 0,
        }
    }

    /// Records an acknowledged write.
    pub fn promised(&mut self, name: Text, value: Text, applied: u64) {
        self.promised.push((name, value, applied));
    }

    /// The number of acknowledged writes.
    pub fn promises(&self) -> usize {
        self.promised.len()
    }

    /// Records a node's log message.
    pub fn tale(&mut self, now: Time, story: &Story) {
        let stirs = match story {
            Story::Planned { actions, .. } => {
                self.plannings += 1;
                self.plans += u64::from(!actions.is_empty());
                !actions.is_empty()
            }
            Story::Proven { .. } => {
                self.fenced += 1;
                true
            }
            Story::NotAdmitted { .. } => {
                self.not_admitted += 1;
                true
            }
            Story::View { .. } => {
                self.views += 1;
                true
            }
            Story::Ordered { .. } | Story::Fencing { .. } | Story::Leader { .. } => true,
            Story::Stuck { .. } | Story::QuorumLost | Story::Remotes { .. } => true,
            Story::RemoteRefused { .. } => {
                self.refused.get_or_insert_with(|| story.to_string().into());
                true
            }
            Story::NotFollowing { .. } | Story::NobodyFollows | Story::VotesAlone { .. } => true,
            Story::PlanRefused { why } => {
                self.refused.get_or_insert_with(|| why.clone());
                true
            }
            Story::InCharge { .. }
            | Story::LeftOut { .. }
            | Story::OtherMemory { .. }
            | Story::MemoryLost { .. }
            | Story::Refused { .. }
            | Story::Finished { .. }
            | Story::Ended { .. }
            | Story::PlanIsSlow { .. }
            | Story::StaysFor { .. }
            | Story::AwaitsPeer { .. }
            | Story::QuorumBack => false,
        };
        if stirs {
            self.last_stir = now;
            self.last_stir_what = story.to_string();
        }
    }
}

impl World {
    /// Never two active instances of a unique resource, never two promoted ones.
    pub(crate) fn check_instances(&mut self, changed: usize) {
        // There is no such guarantee without fencing.
        if !self.setup.fences {
            return;
        }
        for (resource, most) in &self.checks.promotables {
            let promoted = self.promoted(resource);
            if promoted.len() > *most {
                let names: Vec<String> =
                    promoted.iter().map(|host| self.name(*host).to_string()).collect();
                let what = format!("{resource} is promoted on {}", names.join(" and "));
                return self.violated(what);
            }
        }
        for place in 0..self.checks.never_two.len() {
            let resource = &self.checks.never_two[place];
            if !self.hosts[changed].run.services.active.contains(resource) {
                continue;
            }
            let active = self.active(resource);
            if active.len() > 1 {
                let names: Vec<String> =
                    active.iter().map(|host| self.name(*host).to_string()).collect();
                let what = format!("{resource} is active on {}", names.join(" and "));
                return self.violated(what);
            }
        }
        self.check_table(changed);
        self.check_remote_instances();
    }

    /// A node that shuts down leaves nothing running.
    pub(crate) fn check_goodbye(&mut self, place: usize) {
        let host = &self.hosts[place];
        let Some(life) = host.daemon.as_ref().map(|daemon| daemon.life) else { return };
        // Resources keep running in maintenance, which the DC may know of before this host.
        let daemons = self.hosts.iter().filter_map(|host| host.daemon.as_ref());
        let in_maintenance = daemons.map(|daemon| &daemon.node.state().cib).any(|cib| {
            let own = cib.config.nodes.iter().filter(|node| node.uname == host.name.0);
            let says = |set: &NvSet| set.get("maintenance").is_some_and(|word| word == "true");
            is_in_maintenance(cib) || own.flat_map(|node| &node.attributes).any(says)
        });
        // Without quorum it cannot know that a migration has arrived. A double start is still checked.
        let is_alone = host.daemon.as_ref().is_some_and(|daemon| !daemon.node.is_quorate());
        let is_known = |one: &&Text| !(is_alone && host.run.services.unannounced.contains(*one));
        let left = host.run.services.active.iter().find(is_known);
        if let Some(resource) = left.filter(|_| !in_maintenance) {
            let what = format!("{} says goodbye and leaves {resource} behind", host.name);
            return self.violated(what);
        }
        self.checks.went_well.insert(life);
        let services = &mut self.hosts[place].run.services;
        services.refreshed.extend(services.active.clone());
    }

    /// An incarnation that is recorded as ended starts nothing.
    pub(crate) fn check_start(&mut self, place: usize) {
        let host = &self.hosts[place];
        let Some(daemon) = &host.daemon else { return };
        if self.checks.ended.contains(&(host.id, daemon.life)) {
            let what = format!("{} starts something in a life that is over", host.name);
            self.violated(what);
        }
    }

    /// Checks a node's state after a round.
    pub(crate) fn after_round(&mut self, place: usize, serial: u64) {
        let Some(daemon) = &mut self.hosts[place].daemon else { return };
        if daemon.serial != serial {
            return;
        }
        let replica = daemon.node.replica();
        if replica.role() == rota_replica::Role::Leader {
            let term = replica.term().0;
            let known = *self.checks.leaders.entry(term).or_insert(place);
            if known != place {
                let what = format!("two leaders in term {term}: n{} and n{}", known + 1, place + 1);
                return self.violated(what);
            }
        }
        let applied = replica.applied().0;
        if applied <= daemon.checked || !self.checks.compares_states {
            return;
        }
        daemon.checked = applied;
        if applied % COMPARED_EVERY == 0 || self.bug.is_some() {
            let Ok(bytes) = daemon.node.state().encode() else { return };
            let mut hasher = DefaultHasher::new();
            hasher.write(&bytes);
            let digest = hasher.finish();
            let (other, known) = *self.checks.digests.entry(applied).or_insert((place, digest));
            if known != digest {
                let what = format!("n{} and n{} differ at entry {applied}", other + 1, place + 1);
                return self.violated(what);
            }
        }
        self.check_ended(place);
        self.note_table(place);
        if applied % 32 == 0 {
            self.check_promises(place);
        }
    }

    /// An incarnation that is recorded as ended has really ended.
    fn check_ended(&mut self, place: usize) {
        let Some(daemon) = &self.hosts[place].daemon else { return };
        let ended: Vec<_> =
            daemon.node.state().ended.iter().map(|(node, life)| (*node, *life)).collect();
        // A cluster shutdown is committed before the nodes exit.
        let view = &daemon.node.state().view;
        let together = if view.members.is_empty() { view.left.clone() } else { BTreeMap::new() };
        for (node, life) in ended {
            if !self.checks.ended.insert((node, life)) {
                continue;
            }
            let Some(host) = self.place_of(node).map(|place| &self.hosts[place]) else { continue };
            let same_boot = host.boot == Some(life.boot);
            let leaves = together.get(&node) == Some(&life);
            // A watchdog does not reset an empty host; `check_start` ensures that it stays empty.
            let is_empty = self.setup.watchdog_s.is_some() && host.run.services.active.is_empty();
            if same_boot && !leaves && !is_empty && !self.checks.went_well.contains(&life) {
                let what = format!("{} is held for off and is not: {life}", host.name);
                return self.violated(what);
            }
        }
    }

    /// No acknowledged write is lost.
    fn check_promises(&mut self, place: usize) {
        let Some(daemon) = &self.hosts[place].daemon else { return };
        let applied = daemon.node.replica().applied().0;
        let there: BTreeSet<(&str, &str)> = daemon
            .node
            .state()
            .cib
            .config
            .nodes
            .iter()
            .flat_map(|node| &node.attributes)
            .flat_map(|set| &set.pairs)
            .filter_map(|pair| Some((pair.name.as_deref()?, pair.value.as_deref()?)))
            .collect();
        let lost = self.checks.promised.iter().find(|(name, value, since)| {
            *since <= applied && !there.contains(&(name.as_str(), value.as_str()))
        });
        if let Some((name, _, since)) = lost {
            let what = format!("n{} has lost {name}, promised at entry {since}", place + 1);
            self.violated(what);
        }
    }

    /// Rechecks a host's isolation when a message arrives, because the periodic check may miss a short contact.
    pub(crate) fn heard_something(&mut self, place: usize) {
        if self.hosts[place].alone_since.is_some() && !self.is_alone(place) {
            self.hosts[place].alone_since = None;
        }
    }

    /// The periodic check that a host without a majority stops its resources.
    pub(crate) fn look(&mut self) {
        for place in 0..self.hosts.len() {
            let alone = self.is_alone(place);
            let now = self.now;
            let host = &mut self.hosts[place];
            if !alone {
                host.alone_since = None;
                continue;
            }
            let since = *host.alone_since.get_or_insert(now);
            // A host that last knew of maintenance mode stops nothing.
            if host
                .daemon
                .as_ref()
                .is_some_and(|daemon| is_in_maintenance(&daemon.node.state().cib))
            {
                continue;
            }
            let services = &host.run.services;
            // A resource whose stop failed runs until the host is fenced.
            let cannot = &self.expect.failed_to_stop;
            let can_stop = |resource: &&Text| !cannot.contains(&(place, (*resource).clone()));
            // The host cannot stop a migrated resource that it does not know of.
            let is_told = |resource: &Text| {
                host.daemon
                    .iter()
                    .any(|it| it.node.state().migrating_to(&host.name).contains(resource))
            };
            let is_known = |one: &&Text| !services.unannounced.contains(*one) || is_told(one);
            let mut active = services.active.iter().filter(can_stop).filter(is_known);
            let found = match self.setup.no_quorum {
                Some("freeze") => None,
                // Unpromoted instances may keep running.
                Some("demote") => active.find(|resource| {
                    let may_stay = self.setup.promotables().iter().any(|(one, _)| one == *resource);
                    !may_stay || services.promoted.contains(*resource)
                }),
                _ => active.next(),
            };
            if now - since > MINORITY_MAY_RUN
                && let Some(resource) = found
            {
                let what = format!(
                    "{} cannot reach a majority for {:.1} s and still runs {resource}",
                    host.name,
                    seconds(now - since)
                );
                return self.violated(what);
            }
        }
    }

    /// Whether the network keeps a working daemon from reaching a majority, even indirectly.
    fn is_alone(&self, place: usize) -> bool {
        let works = |host: usize| {
            let host = &self.hosts[host];
            host.boot.is_some() && host.follows(self.now)
        };
        if !works(place) {
            return false;
        }
        let mut reached = vec![place];
        let mut next = 0;
        while let Some(&from) = reached.get(next) {
            next += 1;
            for other in 0..self.hosts.len() {
                let both_ways = self.net.reaches(from, other) && self.net.reaches(other, from);
                if !reached.contains(&other) && works(other) && both_ways {
                    reached.push(other);
                }
            }
        }
        let voters = self.voters();
        if voters.len() == 2 && self.setup.fences {
            // One of two nodes keeps its resources until it is fenced.
            return false;
        }
        let votes = reached.iter().filter(|host| voters.contains(host)).count();
        votes * 2 <= voters.len()
    }

    /// Checks that the cluster has converged and is quiet, some time after all faults have ended.
    pub fn check_peace(&mut self, quiet_for: Time) {
        let found = self.unrest(quiet_for);
        if let Some(what) = found {
            self.violated(format!("no peace after healing: {what}"));
        }
        for place in 0..self.hosts.len() {
            self.check_promises(place);
        }
    }

    /// A resource that an administrator added and deleted again, and that still runs.
    fn deleted_and_active(&self) -> Option<String> {
        let resources = &self.cib()?.config.resources;
        let there = resources.iter().any(|resource| resource.id() == "extra");
        // The cluster cannot know of it where `/run` was emptied.
        let forgets = |place: &usize| self.hosts[*place].has_lost_memory;
        let place = self.active("extra").into_iter().find(|place| !forgets(place))?;
        (!there).then(|| format!("extra is active on {}, and was deleted", self.name(place)))
    }

    /// How the cluster differs from its healthy state, if it does.
    pub fn unrest(&self, quiet_for: Time) -> Option<String> {
        for host in &self.hosts {
            if host.daemon.is_none() {
                return Some(format!("{} has no daemon", host.name));
            }
        }
        let leaders = self.leaders();
        let [(leader, _)] = leaders.as_slice() else {
            return Some(format!("there are {} leaders", leaders.len()));
        };
        let node = &self.hosts[*leader].daemon.as_ref()?.node;
        let applied = node.replica().applied();
        let view = &node.state().view;
        for host in &self.hosts {
            let daemon = host.daemon.as_ref()?;
            if view.members.get(&host.id) != Some(&daemon.life) {
                return Some(format!("{} is not in the view of the leader", host.name));
            }
            if daemon.node.replica().applied() != applied {
                return Some(format!("{} is behind", host.name));
            }
            if !daemon.node.is_quorate() {
                return Some(format!("{} has no quorum", host.name));
            }
        }
        if let Some(pending) = node.pending().first() {
            return Some(format!("still pending: {pending}"));
        }
        if let Some((target, _)) = node.fencing_jobs().first() {
            return Some(format!("still fencing {target}"));
        }
        if !node.is_idle() {
            return Some("the DC is not idle, and does not say why".to_owned());
        }
        for resource in &self.checks.unique {
            let active = self.active(resource);
            if active.len() != 1 && !self.may_be_dead(resource) {
                return Some(format!("{resource} is active {} times", active.len()));
            }
        }
        for resource in &self.checks.everywhere {
            let active = self.active(resource).len();
            if active != self.setup.serving() && !self.may_be_dead(resource) {
                return Some(format!("{resource} is active {active} times"));
            }
        }
        for (resource, wanted) in &self.checks.promotables {
            let promoted = self.promoted(resource).len();
            if promoted != *wanted && !self.may_be_dead(resource) {
                return Some(format!("{resource} is promoted {promoted} times"));
            }
        }
        if let Some(found) = self.deleted_and_active().or_else(|| self.untruth()) {
            return Some(found);
        }
        if self.now < self.checks.last_stir + quiet_for && !self.setup.forgets_what_it_ignores() {
            return Some(format!(
                "{:.1} s ago: {}",
                seconds(self.now - self.checks.last_stir),
                self.checks.last_stir_what
            ));
        }
        None
    }
}

pub(crate) fn is_in_maintenance(cib: &rota_cib::Cib) -> bool {
    let sets = cib.config.properties.iter();
    sets.filter_map(|set| set.get("maintenance-mode")).any(|word| word == "true")
}
