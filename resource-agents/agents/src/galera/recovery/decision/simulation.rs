//! Runs the decisions against a model of Galera, in random interleavings with faults and stale attributes.

use std::collections::VecDeque;

use super::*;

const NODES: usize = 3;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Owner {
    Idle,
    /// Runs `mariadb-recovery`, which the agents see in the journal.
    Recovers,
    /// The same without the journal's evidence.
    RecoversUnseen,
}

/// A Primary view that Galera restores once all its members run with it.
#[derive(Debug, Clone, PartialEq, Eq)]
struct View {
    id: u64,
    members: Vec<usize>,
}

struct Host {
    is_on: bool,
    /// `None` while the resource is stopped.
    phase: Option<Phase>,
    pending: VecDeque<Effect>,
    unit: UnitState,
    server: ServerState,
    saved_view: Option<View>,
    seqno: u64,
    is_torn: bool,
    starts: u128,
    is_owner_busy: bool,
    published: Option<Report>,
    seen: Cluster,
}

#[derive(Debug, PartialEq, Eq)]
enum Violation {
    TwoPrimaries,
    LostCommit,
}

struct World {
    hosts: Vec<Host>,
    random: u64,
    now: u64,
    committed: u64,
    owner: Owner,
    /// The next step of the owner's recovery; 0 if none is running.
    owner_step: usize,
    bootstraps: usize,
}

fn name(node: usize) -> String {
    format!("node{node}")
}

impl World {
    fn new(seed: u64, owner: Owner) -> Self {
        let host = |_| Host {
            is_on: true,
            phase: Some(Phase::IDLE),
            pending: VecDeque::new(),
            unit: UnitState::Active,
            server: ServerState::Primary,
            saved_view: None,
            seqno: 0,
            is_torn: false,
            starts: 0,
            is_owner_busy: false,
            published: None,
            seen: Cluster::default(),
        };
        let hosts = (0..NODES).map(host).collect();
        Self { hosts, random: seed, now: 0, committed: 0, owner, owner_step: 0, bootstraps: 0 }
    }

    fn below(&mut self, limit: usize) -> usize {
        self.random = self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (self.random >> 33) as usize % limit
    }

    fn primaries(&self) -> Vec<usize> {
        (0..NODES).filter(|node| self.hosts[*node].server == ServerState::Primary).collect()
    }

    fn install_view(&mut self) {
        let view = View { id: self.below(usize::MAX) as u64, members: self.primaries() };
        for node in &view.members {
            self.hosts[*node].saved_view = Some(view.clone());
        }
    }

    fn form_primary(&mut self, members: &[usize]) -> Result<(), Violation> {
        if !self.primaries().is_empty() {
            return Err(Violation::TwoPrimaries);
        }
        for node in members {
            let host = &mut self.hosts[*node];
            if host.is_torn || host.seqno < self.committed {
                return Err(Violation::LostCommit);
            }
            host.server = ServerState::Primary;
        }
        self.install_view();
        Ok(())
    }

    /// The survivors stay Primary or lose their quorum. Only a clean exit deletes the saved view.
    fn end_server(&mut self, node: usize) {
        let server = std::mem::replace(&mut self.hosts[node].server, ServerState::Absent);
        if self.below(2) == 0 {
            self.hosts[node].saved_view = None;
        }
        if server == ServerState::Primary && self.below(3) == 0 {
            for other in self.primaries() {
                self.hosts[other].server = ServerState::NotPrimary;
            }
        }
        self.install_view();
    }

    fn step_server(&mut self, node: usize) -> Result<(), Violation> {
        let (has_primary, committed) = (!self.primaries().is_empty(), self.committed);
        let can_restore = |view: &View| {
            view.members.iter().map(|member| &self.hosts[*member]).all(|host| {
                host.server == ServerState::NotPrimary && host.saved_view.as_ref() == Some(view)
            })
        };
        let restored = self.hosts[node].saved_view.clone().filter(can_restore);
        let host = &mut self.hosts[node];
        match (&host.server, restored) {
            (ServerState::Absent, _) if host.unit == UnitState::Active => {
                host.server = ServerState::NotPrimary;
                host.starts += 1;
            }
            (ServerState::NotPrimary, Some(view)) => self.form_primary(&view.members)?,
            // A state transfer takes two steps, so that it can be interrupted.
            (ServerState::NotPrimary, None) if has_primary && !host.is_torn => {
                (host.is_torn, host.saved_view) = (true, None);
            }
            (ServerState::NotPrimary, None) if has_primary => {
                (host.is_torn, host.seqno, host.server) = (false, committed, ServerState::Primary);
                self.install_view();
            }
            (ServerState::Primary, _) => {
                self.committed += 1;
                self.primaries().into_iter().for_each(|it| self.hosts[it].seqno = committed + 1);
            }
            _ => {}
        }
        Ok(())
    }

    fn local(&self, node: usize) -> Local {
        let host = &self.hosts[node];
        Local {
            server: host.server,
            unit: host.unit,
            is_owner_busy: host.is_owner_busy,
            data_version: DataVersion(host.starts),
            now: self.now,
        }
    }

    fn step_agent(&mut self, node: usize) {
        let Some(phase) = self.hosts[node].phase.clone() else { return };
        if let Some(effect) = self.hosts[node].pending.pop_front() {
            return self.apply(node, effect);
        }
        let nodes = (0..NODES).map(name).collect();
        let settings = Settings { local_node: name(node), nodes, grace_secs: 3 };
        let local = self.local(node);
        let host = &mut self.hosts[node];
        match decide(&settings, &phase, &local, &host.seen) {
            Decision::Act(effects) => host.pending = effects.into(),
            Decision::Wait(_) => host.published = Some(report(&phase, &local)),
        }
    }

    fn apply(&mut self, node: usize, effect: Effect) {
        let id = self.below(usize::MAX) as u64;
        let host = &mut self.hosts[node];
        match effect {
            Effect::Enter(phase) => host.phase = Some(phase),
            Effect::StartUnit => host.unit = UnitState::Active,
            Effect::StopUnit => {
                host.unit = UnitState::Stopped;
                self.end_server(node);
            }
            Effect::DeleteSavedView => host.saved_view = None,
            Effect::ReadPosition => {
                let (uuid, seqno) = ("u".to_owned(), host.seqno);
                let position = match host.is_torn {
                    true => Position::Incomplete { uuid, seqno },
                    false => Position::At { uuid, seqno },
                };
                let (token, voted_token) = (id.to_string(), None);
                let candidate =
                    WaitingState { token, position, voted_token, is_bootstrap_forced: false };
                let data_version = DataVersion(host.starts);
                host.phase = Some(Phase::Electing { candidate, data_version });
            }
            Effect::BeginNewHistory => panic!("complete data needs no new history"),
            Effect::SaveOwnView => {
                host.saved_view = Some(View { id, members: vec![node] });
                self.bootstraps += 1;
            }
        }
    }

    fn deliver(&mut self, from: usize, to: usize) {
        match self.hosts[from].published.clone() {
            Some(report) => self.hosts[to].seen.reports.insert(name(from), report),
            None => self.hosts[to].seen.reports.remove(&name(from)),
        };
    }

    fn stop_resource(&mut self, node: usize) {
        let Some(phase) = self.hosts[node].phase.clone() else { return };
        for effect in decide_stop(&phase, &self.local(node)) {
            self.apply(node, effect);
        }
        let host = &mut self.hosts[node];
        (host.phase, host.published, host.pending) = (None, None, VecDeque::new());
    }

    fn cut_power(&mut self, node: usize) {
        self.end_server(node);
        self.end_owner();
        let host = &mut self.hosts[node];
        (host.is_on, host.unit, host.seen) = (false, UnitState::Stopped, Cluster::default());
        (host.phase, host.published, host.pending) = (None, None, VecDeque::new());
    }

    fn boot_and_start_resource(&mut self, node: usize) {
        let host = &mut self.hosts[node];
        if !std::mem::replace(&mut host.is_on, true) {
            host.unit = UnitState::Active;
        }
        host.phase.get_or_insert(Phase::IDLE);
    }

    fn end_owner(&mut self) {
        self.owner_step = 0;
        self.hosts.iter_mut().for_each(|host| host.is_owner_busy = false);
    }

    /// `mariadb-recovery`: logs a task, stops the servers, reads the positions, bootstraps and starts the rest.
    fn step_owner(&mut self) -> Result<(), Violation> {
        // Its first task precedes its stop by seconds, and the agent's effects take a fraction of that.
        let is_starting = |host: &Host| host.pending.contains(&Effect::StartUnit);
        let is_serving = !self.primaries().is_empty();
        if self.hosts.iter().any(|host| !host.is_on || self.owner_step == 1 && is_starting(host)) {
            return Ok(());
        }
        self.owner_step += 1;
        match self.owner_step {
            1 => self
                .hosts
                .iter_mut()
                .for_each(|it| it.is_owner_busy = self.owner == Owner::Recovers),
            2 => (0..NODES).for_each(|node| {
                // It skips a unit that is between two restarts. With a saved view, that is a race of its own.
                let host = &mut self.hosts[node];
                if host.server != ServerState::Absent || host.saved_view.is_some() {
                    (host.unit, host.saved_view) = (UnitState::Stopped, None);
                    self.end_server(node);
                }
            }),
            // It cannot read the position of a running server.
            3 if is_serving => self.end_owner(),
            3 => {}
            4 => {
                let rank = |node: &usize| (!self.hosts[*node].is_torn, self.hosts[*node].seqno);
                let newest = (0..NODES).max_by_key(rank).unwrap();
                self.form_primary(&[newest])?;
                self.hosts.iter_mut().for_each(|host| host.unit = UnitState::Active);
            }
            _ => self.end_owner(),
        }
        Ok(())
    }

    fn step_randomly(&mut self) -> Result<(), Violation> {
        let (node, other) = (self.below(NODES), self.below(NODES));
        match self.below(1000) {
            0..3 => self.cut_power(node),
            3..5 => (0..NODES).for_each(|node| self.cut_power(node)),
            5..10 => self.end_server(node),
            10..13 => self.stop_resource(node),
            13..30 => self.hosts[node].pending.clear(),
            30..45 if self.owner != Owner::Idle => self.step_owner()?,
            45..110 => self.boot_and_start_resource(node),
            110..210 => self.now += 1,
            210..300 => self.step_server(node)?,
            300..550 => self.deliver(other, node),
            _ => self.step_agent(node),
        }
        Ok(())
    }

    /// Ends the faults, and lets everything run in turn.
    fn settle(&mut self) -> Result<(), Violation> {
        self.end_owner();
        for _ in 0..150 {
            self.now += 10;
            for node in 0..NODES {
                self.boot_and_start_resource(node);
                (0..NODES).for_each(|other| self.deliver(other, node));
                self.step_agent(node);
                self.step_server(node)?;
            }
        }
        Ok(())
    }
}

fn run(seed: u64, owner: Owner) -> Result<World, Violation> {
    let mut world = World::new(seed, owner);
    (0..2000).try_for_each(|_| world.step_randomly())?;
    world.settle()?;
    Ok(world)
}

const SEEDS: std::ops::Range<u64> = 0..300;

#[test]
fn every_outage_ends_with_one_primary_component_and_all_commits() {
    let mut bootstraps = 0;
    for seed in SEEDS {
        let world = run(seed, Owner::Idle).unwrap_or_else(|it| panic!("seed {seed}: {it:?}"));
        assert_eq!(world.primaries().len(), NODES, "seed {seed}");
        bootstraps += world.bootstraps;
    }
    assert!(bootstraps > SEEDS.count(), "only {bootstraps} bootstraps");
}

#[test]
fn a_concurrent_recovery_by_the_owner_is_safe() {
    for seed in SEEDS {
        assert_eq!(run(seed, Owner::Recovers).err(), None, "seed {seed}");
    }
}

#[test]
fn the_model_finds_two_primaries_if_the_owner_goes_unnoticed() {
    let mut violations = (0..5000).map(|seed| run(seed, Owner::RecoversUnseen).err());
    assert!(violations.any(|it| it == Some(Violation::TwoPrimaries)));
}
