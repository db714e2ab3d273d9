//! The checkers, which are simple and independent of the product.
//!
//! They observe the ground truth (active resources, power) and the answers to clients, and know nothing of how
//! decisions are made.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hasher};

use rota_cib::nvset::NvSet;
use rota_cib::resource::Resource;
use rota_engine::LogEvent;
use rota_raft::LogStore as _;
use rota_types::{Incarnation, NodeId, Text};

use crate::clock::{SECOND, Time};
use crate::setup::ClusterSetup;
use crate::world::{World, seconds};

/// How long a host without a majority may keep its services: detection, lease, grace period, and slow sequential stops.
const MINORITY_STOP_TIMEOUT: Time = 40 * SECOND;

/// The interval in entries at which replicas are compared. A divergence persists, so none is missed.
const REPLICA_COMPARE_INTERVAL: u64 = 8;

/// What a checker found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The time.
    pub at: Time,
    /// The description.
    pub what: String,
}

/// The checkers' state.
pub struct SafetyChecker {
    pub(crate) latest_table: crate::table_check::LatestTable,
    /// Whether replicas are compared with each other, and their tables with the truth.
    pub(crate) compares_states: bool,
    /// How many actions the admission check refused.
    pub not_admitted: u64,
    singleton_resources: Vec<Text>,
    /// The unique resources, including the one that administrators add temporarily.
    exclusive_resources: Vec<Text>,
    cloned_resources: Vec<Text>,
    promotables: Vec<(Text, usize)>,
    /// Digest of the state at each applied index; for each term of that entry if the log may fork.
    digests: BTreeMap<(u64, u64), (usize, u64)>,
    /// Acknowledged writes: name, value, and the applied index of the node that answered.
    acked_writes: Vec<(Text, Text, u64)>,
    /// The leader of each term.
    leader_by_term: BTreeMap<u64, usize>,
    /// The incarnations recorded as ended that have been checked.
    ended_incarnations: BTreeSet<(NodeId, Incarnation)>,
    /// The incarnations that shut down with nothing active.
    clean_shutdowns: BTreeSet<Incarnation>,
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

impl SafetyChecker {
    /// Checkers for a world of this setup.
    pub fn new(setup: &ClusterSetup) -> Self {
        Self {
            latest_table: Default::default(),
            compares_states: true,
            not_admitted: 0,
            singleton_resources: setup.singleton_resources(),
            exclusive_resources: setup
                .singleton_resources()
                .into_iter()
                .chain(["extra".into()])
                .collect(),
            cloned_resources: setup.cloned_resources(),
            promotables: setup.promotables(),
            digests: BTreeMap::new(),
            acked_writes: Vec::new(),
            leader_by_term: BTreeMap::new(),
            ended_incarnations: BTreeSet::new(),
            clean_shutdowns: BTreeSet::new(),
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
    pub fn record_acked_write(&mut self, name: Text, value: Text, applied: u64) {
        self.acked_writes.push((name, value, applied));
    }

    /// Accepts the loss of the writes so far, which a recovery from an older state entails.
    pub(crate) fn forget_acked_writes(&mut self) {
        self.acked_writes.clear();
    }

    /// Accepts the loss of these writes, which a history that is set aside has acknowledged.
    pub(crate) fn forget_acked_writes_of(&mut self, names: &[Text]) {
        self.acked_writes.retain(|(name, ..)| !names.contains(name));
    }

    /// The number of acknowledged writes.
    pub fn acked_write_count(&self) -> usize {
        self.acked_writes.len()
    }

    /// Records a node's log message.
    pub fn record_event(&mut self, now: Time, event: &LogEvent) {
        let is_activity = match event {
            LogEvent::Planned { actions, .. } => {
                self.plannings += 1;
                self.plans += u64::from(!actions.is_empty());
                !actions.is_empty()
            }
            LogEvent::Proven { .. } => {
                self.fenced += 1;
                true
            }
            LogEvent::NotAdmitted { .. } => {
                self.not_admitted += 1;
                true
            }
            LogEvent::View { .. } => {
                self.views += 1;
                true
            }
            LogEvent::Ordered { .. } | LogEvent::Fencing { .. } | LogEvent::Leader { .. } => true,
            LogEvent::Stuck { .. } | LogEvent::QuorumLost | LogEvent::Remotes { .. } => true,
            LogEvent::RemoteRefused { .. } => {
                self.refused.get_or_insert_with(|| event.to_string().into());
                true
            }
            LogEvent::NotFollowing { .. }
            | LogEvent::NobodyFollows
            | LogEvent::VotesAlone { .. } => true,
            LogEvent::PlanRefused { why } => {
                self.refused.get_or_insert_with(|| why.clone());
                true
            }
            LogEvent::InCharge { .. }
            | LogEvent::LeftOut { .. }
            | LogEvent::OtherMemory { .. }
            | LogEvent::MemoryLost { .. }
            | LogEvent::Refused { .. }
            | LogEvent::Finished { .. }
            | LogEvent::Ended { .. }
            | LogEvent::PlanIsSlow { .. }
            | LogEvent::StaysFor { .. }
            | LogEvent::AwaitsPeer { .. }
            | LogEvent::QuorumBack => false,
        };
        if is_activity {
            self.last_stir = now;
            self.last_stir_what = event.to_string();
        }
    }
}

impl World {
    /// Never two active instances of a unique resource, never two promoted ones.
    pub(crate) fn check_instances(&mut self, changed_host: usize) {
        // There is no such guarantee without fencing.
        if !self.setup.fences {
            return;
        }
        for (resource, promoted_max) in &self.checks.promotables {
            let promoted = self.promoted_hosts(resource);
            if promoted.len() > *promoted_max {
                let names: Vec<String> =
                    promoted.iter().map(|host| self.name(*host).to_string()).collect();
                let description = format!("{resource} is promoted on {}", names.join(" and "));
                return self.record_violation(description);
            }
        }
        for host_index in 0..self.checks.exclusive_resources.len() {
            let resource = &self.checks.exclusive_resources[host_index];
            if !self.hosts[changed_host].run.services.active.contains(resource) {
                continue;
            }
            let active = self.active_hosts(resource);
            if active.len() > 1 {
                let names: Vec<String> =
                    active.iter().map(|host| self.name(*host).to_string()).collect();
                let description = format!("{resource} is active on {}", names.join(" and "));
                return self.record_violation(description);
            }
        }
        self.check_instance_table(changed_host);
        self.check_remote_instances();
    }

    /// A node that shuts down leaves nothing running.
    pub(crate) fn check_clean_shutdown(&mut self, host_index: usize) {
        let host = &self.hosts[host_index];
        let Some(incarnation) = host.daemon.as_ref().map(|daemon| daemon.incarnation) else {
            return;
        };
        // Resources keep running in maintenance, which the DC may know of before this host.
        let daemons = self.hosts.iter().filter_map(|host| host.daemon.as_ref());
        let in_maintenance = daemons.map(|daemon| &daemon.node.state().cib).any(|cib| {
            let own = cib.config.nodes.iter().filter(|node| node.uname == host.name.0);
            let says = |set: &NvSet| set.get("maintenance").is_some_and(|value| value == "true");
            is_in_maintenance(cib) || own.flat_map(|node| &node.attributes).any(says)
        });
        // Without quorum it cannot know that a migration has arrived. A double start is still checked.
        let is_alone = host.daemon.as_ref().is_some_and(|daemon| !daemon.node.is_quorate());
        let is_known = |one: &&Text| !(is_alone && host.run.services.unannounced.contains(*one));
        let left = host.run.services.active.iter().find(is_known);
        if let Some(resource) = left.filter(|_| !in_maintenance) {
            let description = format!("{} says goodbye and leaves {resource} behind", host.name);
            return self.record_violation(description);
        }
        self.checks.clean_shutdowns.insert(incarnation);
        let services = &mut self.hosts[host_index].run.services;
        services.refreshed.extend(services.active.clone());
    }

    /// An incarnation that is recorded as ended starts nothing.
    pub(crate) fn check_start(&mut self, host_index: usize) {
        let host = &self.hosts[host_index];
        let Some(daemon) = &host.daemon else { return };
        if self.checks.ended_incarnations.contains(&(host.id, daemon.incarnation)) {
            let description = format!("{} starts something in a life that is over", host.name);
            self.record_violation(description);
        }
    }

    /// Checks a node's state after a round.
    pub(crate) fn check_replica(&mut self, host_index: usize, daemon_serial: u64) {
        let may_fork = self.may_fork();
        let Some(daemon) = &mut self.hosts[host_index].daemon else { return };
        if daemon.serial != daemon_serial {
            return;
        }
        let replica = daemon.node.replica();
        if replica.role() == rota_raft::Role::Leader {
            let term = replica.term().0;
            let known = *self.checks.leader_by_term.entry(term).or_insert(host_index);
            if known != host_index {
                let description =
                    format!("two leaders in term {term}: n{} and n{}", known + 1, host_index + 1);
                return self.record_violation(description);
            }
        }
        let applied = replica.applied_index().0;
        let term = if may_fork { replica.store().term(applied).ok() } else { Some(0) };
        if applied <= daemon.checked || daemon.node.is_importing() || !self.checks.compares_states {
            return;
        }
        daemon.checked = applied;
        if let Some(term) = term
            && (applied % REPLICA_COMPARE_INTERVAL == 0 || self.bug.is_some())
        {
            let Ok(bytes) = daemon.node.state().encode() else { return };
            let mut hasher = DefaultHasher::new();
            hasher.write(&bytes);
            let digest = hasher.finish();
            let (other, known) =
                *self.checks.digests.entry((term, applied)).or_insert((host_index, digest));
            if known != digest {
                let description =
                    format!("n{} and n{} differ at entry {applied}", other + 1, host_index + 1);
                return self.record_violation(description);
            }
        }
        self.check_ended_incarnations(host_index);
        self.update_latest_table(host_index);
        // A forked history lacks the writes of the other until they have merged.
        if applied % 32 == 0 && !may_fork {
            self.check_acked_writes(host_index);
        }
    }

    /// An incarnation that is recorded as ended has really ended.
    fn check_ended_incarnations(&mut self, host_index: usize) {
        let Some(daemon) = &self.hosts[host_index].daemon else { return };
        let state = daemon.node.state();
        let nodes = state.roster.keys().copied().chain(state.remotes().map(|it| it.node.id));
        let ended = Vec::from_iter(
            nodes.filter_map(|node| Some((node, state.last_ended_incarnation(node)?))),
        );
        // A cluster shutdown is committed before the nodes exit.
        let view = &daemon.node.state().view;
        let together = if view.members.is_empty() { view.left.clone() } else { BTreeMap::new() };
        for (node, incarnation) in ended {
            if !self.checks.ended_incarnations.insert((node, incarnation)) {
                continue;
            }
            let Some(host) = self.index_by_id(node).map(|host_index| &self.hosts[host_index])
            else {
                continue;
            };
            let same_boot = host.boot == Some(incarnation.boot);
            let leaves = together.get(&node) == Some(&incarnation);
            // A watchdog does not reset an empty host; `check_start` ensures that it stays empty.
            let is_empty = self.setup.watchdog_s.is_some() && host.run.services.active.is_empty();
            if same_boot
                && !leaves
                && !is_empty
                && !self.checks.clean_shutdowns.contains(&incarnation)
            {
                let description =
                    format!("{} is held for off and is not: {incarnation}", host.name);
                return self.record_violation(description);
            }
        }
    }

    /// No acknowledged write is lost.
    fn check_acked_writes(&mut self, host_index: usize) {
        let Some(daemon) = &self.hosts[host_index].daemon else { return };
        let applied = daemon.node.replica().applied_index().0;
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
        let lost = self.checks.acked_writes.iter().find(|(name, value, since)| {
            (*since <= applied || self.may_fork())
                && !there.contains(&(name.as_str(), value.as_str()))
        });
        if let Some((name, _, since)) = lost {
            let description =
                format!("n{} has lost {name}, promised at entry {since}", host_index + 1);
            self.record_violation(description);
        }
    }

    /// Rechecks a host's isolation when a message arrives, because the periodic check may miss a short contact.
    pub(crate) fn recheck_isolation(&mut self, host_index: usize) {
        if self.hosts[host_index].alone_since.is_some() && !self.is_in_minority(host_index) {
            self.hosts[host_index].alone_since = None;
        }
    }

    /// The periodic check that a host without a majority stops its resources.
    pub(crate) fn check_minority_stops(&mut self) {
        for host_index in 0..self.hosts.len() {
            let alone = self.is_in_minority(host_index);
            let now = self.now;
            let host = &mut self.hosts[host_index];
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
            let can_stop = |resource: &&Text| !cannot.contains(&(host_index, (*resource).clone()));
            // The host cannot stop a migrated resource that it does not know of.
            let is_told = |resource: &Text| {
                host.daemon
                    .iter()
                    .any(|it| it.node.state().incoming_migrations(&host.name).contains(resource))
            };
            let is_known = |one: &&Text| !services.unannounced.contains(*one) || is_told(one);
            let is_managed =
                |one: &&Text| !host.daemon.iter().any(|it| is_unmanaged(&it.node.state().cib, one));
            let active = services.active.iter().filter(can_stop).filter(is_known);
            let mut active = active.filter(is_managed);
            let found = match self.setup.no_quorum {
                Some("freeze") => None,
                // Unpromoted instances may keep running.
                Some("demote") => active.find(|resource| {
                    let may_stay = self.setup.promotables().iter().any(|(one, _)| one == *resource);
                    !may_stay || services.promoted.contains(*resource)
                }),
                _ => active.next(),
            };
            if now - since > MINORITY_STOP_TIMEOUT
                && let Some(resource) = found
            {
                let description = format!(
                    "{} cannot reach a majority for {:.1} s and still runs {resource}",
                    host.name,
                    seconds(now - since)
                );
                return self.record_violation(description);
            }
        }
    }

    /// Whether the network keeps a working daemon from reaching a majority, even indirectly.
    fn is_in_minority(&self, host_index: usize) -> bool {
        let works = |host: usize| {
            let host = &self.hosts[host];
            host.boot.is_some() && host.is_responsive(self.now)
        };
        if !works(host_index) {
            return false;
        }
        let mut reached = vec![host_index];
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
        if voters.len() == 2 || self.may_fork() {
            // One of two nodes keeps its resources until it is fenced.
            return false;
        }
        let votes = reached.iter().filter(|host| voters.contains(host)).count();
        votes * 2 <= voters.len()
    }

    /// Checks that the cluster has converged and is quiet, some time after all faults have ended.
    pub fn check_converged(&mut self, quiet_for: Time) {
        let found = self.convergence_problem(quiet_for);
        if let Some(description) = found {
            self.record_violation(format!("no peace after healing: {description}"));
        }
        for host_index in 0..self.hosts.len() {
            self.check_acked_writes(host_index);
        }
    }

    /// A resource that an administrator added and deleted again, and that still runs.
    fn find_active_orphan(&self) -> Option<String> {
        let resources = &self.cib()?.config.resources;
        let there = resources.iter().any(|resource| resource.id() == "extra");
        // The cluster cannot know of it where `/run` was emptied.
        let forgets = |host_index: &usize| self.hosts[*host_index].has_lost_memory;
        let host_index =
            self.active_hosts("extra").into_iter().find(|host_index| !forgets(host_index))?;
        (!there).then(|| format!("extra is active on {}, and was deleted", self.name(host_index)))
    }

    /// How the cluster differs from its healthy state, if it does.
    pub fn convergence_problem(&self, quiet_for: Time) -> Option<String> {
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
        let applied = node.replica().applied_index();
        let view = &node.state().view;
        for host in &self.hosts {
            let daemon = host.daemon.as_ref()?;
            if view.members.get(&host.id) != Some(&daemon.incarnation) {
                return Some(format!("{} is not in the view of the leader", host.name));
            }
            if daemon.node.replica().applied_index() != applied {
                return Some(format!("{} is behind", host.name));
            }
            if !daemon.node.is_quorate() {
                return Some(format!("{} has no quorum", host.name));
            }
        }
        if let Some(pending) = node.pending_action_lines().first() {
            return Some(format!("still pending: {pending}"));
        }
        if let Some((target, _)) = node.fencing_jobs().first() {
            return Some(format!("still fencing {target}"));
        }
        if !node.is_idle() {
            return Some("the DC is not idle, and does not say why".to_owned());
        }
        for resource in &self.checks.singleton_resources {
            let active = self.active_hosts(resource);
            if active.len() != 1 && !self.may_stay_down(resource) {
                return Some(format!("{resource} is active {} times", active.len()));
            }
        }
        for resource in &self.checks.cloned_resources {
            let active = self.active_hosts(resource).len();
            if active != self.setup.service_host_count() && !self.may_stay_down(resource) {
                return Some(format!("{resource} is active {active} times"));
            }
        }
        for (resource, wanted) in &self.checks.promotables {
            let promoted = self.promoted_hosts(resource).len();
            if promoted != *wanted && !self.may_stay_down(resource) {
                return Some(format!("{resource} is promoted {promoted} times"));
            }
        }
        if let Some(found) = self.find_active_orphan().or_else(|| self.find_config_mismatch()) {
            return Some(found);
        }
        if self.now < self.checks.last_stir + quiet_for && !self.setup.expires_ignored_failures() {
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
    sets.filter_map(|set| set.get("maintenance-mode")).any(|value| value == "true")
}

/// Whether a top-level primitive has `is-managed=false`, which also exempts it from `no-quorum-policy`.
fn is_unmanaged(cib: &rota_cib::Cib, resource: &str) -> bool {
    let Some(Resource::Primitive(primitive)) = cib.config.top_level_resource(resource) else {
        return false;
    };
    primitive.meta.iter().filter_map(|set| set.get("is-managed")).any(|value| value == "false")
}
