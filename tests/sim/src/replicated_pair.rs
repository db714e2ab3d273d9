//! A pair with a synchronously replicated database, under splits in which fencing fails for a while.
//!
//! The database behaves like DRBD. A primary without its replica acknowledges nothing until the cluster has accepted a
//! constraint that bans the promotion elsewhere. The checks use only the rows that each disk really has.

use rota_cib::change::{Change, ConfigSection, Configure, Edit, diff};
use rota_engine::{ClientRequest, Submission};

use crate::agent_models::AgentModel;
use crate::bmc::BmcBehaviour;
use crate::client::ClientAction;
use crate::clock::{MS, SECOND, Time};
use crate::quorum::QuorumSetup;
use crate::resources::ResourceSpec;
use crate::run::{Outcome, RunOptions, founded_world};
use crate::setup::ClusterSetup;
use crate::world::World;

const DATABASE: &str = "db";
const CONSTRAINT: &str = "db-outdated";

/// How long the primary waits for its replica, and for an answer of the cluster.
const PATIENCE: Time = 3 * SECOND;

/// How long a failover with working devices may take, including the second node's turn.
const FAILOVER_TIMEOUT: Time = 90 * SECOND;

/// How the primary acknowledges writes.
#[derive(Clone, Copy, PartialEq)]
enum Mode {
    /// Together with the replica, which it has last reached at this time.
    Synchronous(Time),
    /// Not at all. It has asked for the constraint at this time.
    Outdating(Time),
    Alone,
}

/// The world, and the true contents of its database.
pub struct ReplicatedPair {
    /// The simulated hosts.
    pub world: World,
    rows: [u64; 2],
    acknowledged: u64,
    primary: Option<(usize, Mode)>,
    next_cleanup: Time,
    /// The host that loses its power again whenever it is switched on.
    pub unbootable: Option<usize>,
}

impl ReplicatedPair {
    /// Two hosts with the database.
    pub fn setup() -> ClusterSetup {
        let specs = vec![ResourceSpec::promotable(DATABASE, AgentModel::Stateful)];
        ClusterSetup { hosts: 2, ..ClusterSetup::from_resources(specs, Vec::new()) }
    }

    /// Lets the database of a settled world with [`Self::setup`] begin to write.
    pub fn new(world: World) -> Self {
        let mut pair = Self {
            world,
            rows: [0; 2],
            acknowledged: 0,
            primary: None,
            next_cleanup: 0,
            unbootable: None,
        };
        pair.run_for(5 * SECOND);
        pair
    }

    /// The host of the promoted instance.
    pub fn primary(&self) -> Option<usize> {
        self.world.promoted_hosts(DATABASE).first().copied()
    }

    /// Whether a host lacks acknowledged rows.
    pub fn is_outdated(&self, host: usize) -> bool {
        self.rows[host] < self.acknowledged
    }

    /// Runs the world and the database.
    pub fn run_for(&mut self, duration: Time) {
        self.run_until_true(duration, |_| false);
    }

    /// Like [`Self::run_for`], until a condition holds. Returns whether it does.
    pub fn run_until_true(&mut self, timeout: Time, condition: impl Fn(&Self) -> bool) -> bool {
        let end = self.world.now + timeout;
        while self.world.now < end && self.world.violation.is_none() && !condition(self) {
            self.world.run_for(100 * MS);
            self.unbootable.into_iter().for_each(|host| self.world.power_off(host));
            self.advance_database();
        }
        condition(self)
    }

    /// Cuts the cluster links, or repairs them.
    pub fn set_split(&mut self, is_split: bool) {
        self.world.log(format!("* split: {is_split}"));
        (0..2).for_each(|host| self.world.net.cut(host, 1 - host, is_split));
    }

    fn advance_database(&mut self) {
        let Some(host) = self.primary() else { return self.primary = None };
        if self.is_outdated(host) {
            let lost = self.acknowledged - self.rows[host];
            return self.world.record_violation(format!(
                "n{} is promoted without {lost} acknowledged rows",
                host + 1
            ));
        }
        let (world, now) = (&self.world, self.world.now);
        let is_running = |host: usize| now >= world.hosts[host].paused_until;
        let is_replicating = world.active_hosts(DATABASE).len() == 2
            && world.net.reaches(0, 1)
            && world.net.reaches(1, 0)
            && is_running(1 - host);
        let mode = match self.primary.filter(|(known, _)| *known == host).map(|(_, mode)| mode) {
            _ if !is_running(host) => return,
            _ if is_replicating => Mode::Synchronous(now),
            None => Mode::Synchronous(0),
            Some(Mode::Outdating(_)) if world.client.done.contains(&ClientAction::Admin) => {
                Mode::Alone
            }
            Some(Mode::Synchronous(at) | Mode::Outdating(at)) if now >= at + PATIENCE => {
                self.outdate_replica(host)
            }
            Some(mode) => mode,
        };
        self.primary = Some((host, mode));
        if is_replicating || mode == Mode::Alone {
            self.rows[host] += 1;
            self.acknowledged = self.rows[host];
        }
        if is_replicating {
            self.rows = [self.acknowledged; 2];
            self.remove_constraint(host);
        }
    }

    fn outdate_replica(&mut self, host: usize) -> Mode {
        let node = self.world.name(host);
        let xml = format!(
            r##"<cib><configuration><constraints><rsc_location id="{CONSTRAINT}" rsc="{DATABASE}-clone">
              <rule id="{CONSTRAINT}-rule" role="Promoted" score="-INFINITY">
                <expression id="{CONSTRAINT}-node" attribute="#uname" operation="ne" value="{node}"/>
              </rule></rsc_location></constraints></configuration></cib>"##
        );
        let config = rota_cib::xml::read(xml.as_bytes()).map(|cib| cib.config).unwrap_or_default();
        self.world.client.done.clear();
        self.send(host, ClientAction::Admin, diff(&Default::default(), &config));
        Mode::Outdating(self.world.now)
    }

    fn remove_constraint(&mut self, host: usize) {
        let node =
            self.world.hosts[host].daemon.as_ref().map(|it| &it.node).filter(|it| it.is_quorate());
        let exists = node.is_some_and(|it| {
            it.state().cib.config.constraints.iter().any(|it| it.id() == CONSTRAINT)
        });
        if exists && self.world.now >= self.next_cleanup {
            self.next_cleanup = self.world.now + PATIENCE;
            let edit = Edit::Remove { list: ConfigSection::Constraints, id: CONSTRAINT.into() };
            self.send(host, ClientAction::Change, vec![edit]);
        }
    }

    fn send(&mut self, host: usize, action: ClientAction, edits: Vec<Edit>) {
        let request =
            ClientRequest::Change(Change::Configure(Configure { edits, ..Configure::default() }));
        self.world.send_extended_request(host, action, Submission::from_tool(request));
    }

    /// The primary fails for good, and its peer can fence it. Nothing may then wait for it.
    fn lose_primary(&mut self, primary: usize) {
        match self.world.rng.below(4) {
            0 => self.world.power_off(primary),
            1 => self.world.pause(primary, 10 * FAILOVER_TIMEOUT),
            2 => {
                self.world.power_off(primary);
                self.world.crash(1 - primary, 100 * MS);
            }
            _ => {
                self.set_split(true);
                self.world.net.no_bmc[primary] = true;
            }
        }
        let boot = self.world.hosts[primary].boot;
        self.run_until_true(FAILOVER_TIMEOUT, |it| {
            boot.is_none() || it.world.hosts[primary].boot != boot
        });
        self.unbootable = Some(primary);
        if !self.run_until_true(FAILOVER_TIMEOUT, |it| it.primary() == Some(1 - primary)) {
            self.world.record_violation("the replica has all rows, and is not promoted");
        }
    }

    /// The nodes lose contact while they cannot fence. Then the devices and links return in any order, among faults.
    fn split_without_fencing(&mut self, primary: usize) {
        match self.world.rng.below(4) {
            0 => self.world.pause(1 - primary, 60 * SECOND),
            1 => self.world.net.cut(1 - primary, primary, true),
            _ => self.set_split(true),
        }
        self.world.net.no_bmc.fill(true);
        for _ in 0..self.world.rng.between(1, 5) {
            let (pause, host) = (self.world.rng.between(0, 50 * SECOND), self.world.rng.index(2));
            self.run_for(pause);
            self.inject_fault(host, primary);
        }
        self.run_for(40 * SECOND);
    }

    fn inject_fault(&mut self, host: usize, primary: usize) {
        let duration = self.world.rng.between(100 * MS, 4 * SECOND);
        match self.world.rng.below(8) {
            0 if self.world.hosts[host].daemon.is_some() => self.world.crash(host, duration),
            1 => self.world.power_off(host),
            2 => self.world.power_on(host, duration),
            3 => {
                self.set_split(false);
                self.run_for(duration);
                self.set_split(true);
            }
            4 => self.world.net.no_bmc[host] = false,
            _ => self.world.net.no_bmc[1 - primary] = false,
        }
    }

    /// Repairs everything. The database must then return without an operator.
    fn repair(&mut self) {
        self.world.log("* everything is repaired".into());
        self.unbootable = None;
        self.world.net.heal();
        self.world.hosts.iter_mut().for_each(|host| host.bmc = BmcBehaviour::Good);
        for _ in 0..12 {
            (0..2).for_each(|host| self.world.power_on(host, SECOND));
            self.run_for(20 * SECOND);
            if self.is_healthy() {
                return;
            }
        }
        self.world.record_violation("the database has not returned on both hosts");
    }

    fn is_healthy(&self) -> bool {
        let has_constraint =
            |cib: &rota_cib::Cib| cib.config.constraints.iter().any(|it| it.id() == CONSTRAINT);
        self.primary.is_some_and(|(_, mode)| mode == Mode::Synchronous(self.world.now))
            && self.world.cib().is_some_and(|cib| !has_constraint(cib))
            && self.world.convergence_problem(5 * SECOND).is_none()
    }
}

/// Runs a seed: one episode after another, each followed by a repair.
pub fn run_with_database(options: &RunOptions) -> Outcome {
    let mut pair = ReplicatedPair::new(founded_world(options, QuorumSetup::default()));
    while pair.world.violation.is_none() && pair.world.now < options.minutes * 60 * SECOND {
        match pair.primary() {
            Some(primary) if pair.world.rng.chance(350) => pair.lose_primary(primary),
            Some(primary) => pair.split_without_fencing(primary),
            None => pair.world.record_violation("the database has no primary"),
        }
        pair.repair();
    }
    Outcome { violation: pair.world.violation.clone(), world: pair.world }
}
