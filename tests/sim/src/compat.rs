//! Items that only earlier releases used. New code must not use them.

use crate::injected_bugs::InjectedBug;

/// A selection of deliberate bugs. A world now takes a single [`InjectedBug`].
#[derive(Clone, Copy, Debug, Default)]
pub struct Bugs {
    /// Selects [`InjectedBug::NoProof`].
    pub no_proof: bool,
    /// Selects [`InjectedBug::ForgetsVote`].
    pub forgets_vote: bool,
    /// Selects [`InjectedBug::ObeysOldOrders`].
    pub obeys_old_orders: bool,
}

impl Bugs {
    /// The first selected bug, for [`crate::world::World::bug`].
    pub fn first(self) -> Option<InjectedBug> {
        self.no_proof
            .then_some(InjectedBug::NoProof)
            .or(self.forgets_vote.then_some(InjectedBug::ForgetsVote))
            .or(self.obeys_old_orders.then_some(InjectedBug::ObeysOldOrders))
    }
}

pub(crate) mod root_aliases {
    pub use crate::{
        agent_models as script, agent_options as habits, bmc as fence, injected_bugs as bugs,
        invariants as expect, resources as pieces,
    };
}

pub(crate) mod admin_aliases {
    pub use crate::admin::AdminAction as Deed;
}

pub(crate) mod agent_models_aliases {
    pub use crate::agent_models::{AgentModel as Character, AttributeWrite as Write};
}

pub(crate) mod agent_options_aliases {
    pub use crate::agent_options::AgentOptions as Habits;
}

pub(crate) mod agents_aliases {
    pub use crate::agents::{
        AgentFault as Trick, AgentRun as Run, HostServices as Services, StartedRun as Begun,
    };
}

pub(crate) mod bmc_aliases {
    pub use crate::bmc::{BmcBehaviour as Mood, CommandTiming as Course};
}

pub(crate) mod chaos_aliases {
    pub use crate::chaos::{FaultEvent as Undo, FaultProfile as Profile};
}

pub(crate) mod checks_aliases {
    pub use crate::checks::SafetyChecker as Checks;
}

pub(crate) mod client_aliases {
    pub use crate::client::{ClientAction as Step, host_name as name_of};
}

pub(crate) mod clock_aliases {
    pub use crate::clock::wall_clock as wall;
}

pub(crate) mod disk_aliases {
    pub use crate::disk::NO_SPACE_MESSAGE as NO_ROOM;
}

pub(crate) mod host_aliases {
    pub use crate::host::VolatileState as Volatile;
}

pub(crate) mod injected_bugs_aliases {
    pub use crate::injected_bugs::InjectedBug as Bug;
}

pub(crate) mod invariants_aliases {
    pub use crate::invariants::InvariantCheckers as Expect;
}

pub(crate) mod net_aliases {
    pub use crate::net::{MessageFaults as Post, NetworkPath as Path};
}

pub(crate) mod remotes_aliases {
    pub use crate::remotes::{
        FENCE_DEVICE_ID as DEVICE, RemoteEvent as Step, RemoteFleet as Fleet,
    };
}

pub(crate) mod remotes_scale_aliases {
    pub use crate::remotes::scale::ScaleMetrics as Figures;
}

pub(crate) mod resources_aliases {
    pub use crate::resources::{
        Dependency as Tie, ResourceKind as Kind, ResourceSpec as Piece, Workload as Pieces,
    };
}

pub(crate) mod run_aliases {
    pub use crate::run::RunOptions as Plan;
}

pub(crate) mod segregation_aliases {
    pub use crate::segregation::MissingAgentBan as Exile;
}

pub(crate) mod setup_aliases {
    pub use crate::setup::ClusterSetup as Setup;
}

pub(crate) mod world_aliases {
    pub use crate::world::{
        BmcCommand as CardOrder, DropFilter as Loses, SimEvent as What, WireMessage as Letter,
    };
}

impl crate::world::World {
    /// Queues a released event for a host's next round.
    pub fn push_event(&mut self, host_index: usize, event: rota_node::Event) {
        self.push_input(host_index, event.into());
    }
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use std::collections::BTreeSet;

    use rota_cib::change::Change;
    use rota_executor::RunId;
    use rota_ids::{Moment, NodeId, NodeName, Text};
    use rota_node::{ClientRequest, Event, LogEvent, RequestId};
    use rota_transition::ResourceOp;

    use crate::admin::AdminAction;
    use crate::agent_models::AttributeWrite;
    use crate::agents::{AgentFault, HostServices, StartedRun};
    use crate::bmc::{BmcBehaviour, CommandTiming};
    use crate::chaos::FaultProfile;
    use crate::checks::SafetyChecker;
    use crate::client::{Client, ClientAction};
    use crate::clock::{Clock, Time};
    use crate::disk::SimDisk;
    use crate::host::Host;
    use crate::net::{MessageFaults, Net, NetworkPath};
    use crate::resources::{Dependency, ResourceKind, ResourceSpec, Workload};
    use crate::rng::Rng;
    use crate::run::{Outcome, RunOptions};
    use crate::setup::ClusterSetup;
    use crate::world::{SimEvent, World};

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl BmcBehaviour {
        pub fn course(self, rng: &mut Rng) -> CommandTiming {
            self.random_timing(rng)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Client {
        pub fn forget(&mut self, host_index: usize) {
            self.drop_requests_to(host_index)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Clock {
        pub fn local(&self, now: Time) -> Moment {
            self.to_local(now)
        }

        pub fn when(&self, moment: Moment) -> Time {
            self.to_sim_time(moment)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl ClusterSetup {
        pub fn with_a_primary(self) -> Self {
            self.with_promotable()
        }

        pub fn with_a_migrant(self) -> Self {
            self.with_migratable()
        }

        pub fn with_habits(self, seed: u64) -> Self {
            self.with_agent_options(seed)
        }

        pub fn of_pieces(specs: Vec<ResourceSpec>, dependencies: Vec<Dependency>) -> Self {
            Self::from_resources(specs, dependencies)
        }

        pub fn rough(seed: u64) -> Self {
            Self::extended_from_seed(seed)
        }

        pub fn serving(&self) -> usize {
            self.service_host_count()
        }

        pub fn of_seed(seed: u64) -> Self {
            Self::from_seed(seed)
        }

        pub fn plain(seed: u64) -> Self {
            Self::basic_from_seed(seed)
        }

        pub fn unique(&self) -> Vec<Text> {
            self.singleton_resources()
        }

        pub fn is_watched(&self, primitive: &str) -> bool {
            self.recovers_on_failure(primitive)
        }

        pub fn forgets_what_it_ignores(&self) -> bool {
            self.expires_ignored_failures()
        }

        pub fn everywhere(&self) -> Vec<Text> {
            self.cloned_resources()
        }

        pub fn leaves(&self) -> Vec<Text> {
            self.primitive_ids()
        }

        pub fn with_short_logs(self, seed: u64) -> Self {
            self.with_frequent_snapshots(seed)
        }

        pub fn tangled(self, seed: u64) -> Self {
            self.with_extra_constraints(seed)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl FaultProfile {
        pub const CALM: Self = Self::NO_FAULTS;

        pub fn of_seed(seed: u64) -> Self {
            Self::from_seed(seed)
        }

        pub fn rough(seed: u64) -> Self {
            Self::extended_from_seed(seed)
        }

        pub fn moving(self) -> Self {
            self.with_migrations()
        }

        pub fn meddling(self) -> Self {
            self.with_role_interference()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Host {
        pub fn follows(&self, now: Time) -> bool {
            self.is_responsive(now)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl HostServices {
        pub fn ask(
            &mut self,
            rng: &mut Rng,
            now: Time,
            run: RunId,
            op: ResourceOp,
        ) -> Option<StartedRun> {
            self.enqueue(rng, now, run, op)
        }

        pub fn end(&mut self, rng: &mut Rng, now: Time, id: RunId) -> Option<StartedRun> {
            self.finish_run(rng, now, id)
        }

        pub fn lose(&mut self, rng: &mut Rng, now: Time, id: RunId) -> Option<StartedRun> {
            self.kill_run(rng, now, id)
        }

        pub fn lose_all(&mut self, rng: &mut Rng) -> BTreeSet<Text> {
            self.kill_all_runs(rng)
        }

        pub fn leave(&mut self, resource: &Text) {
            self.deactivate(resource)
        }

        pub fn spoil(&mut self, id: RunId) {
            self.fail_run(id)
        }

        pub fn migrates_to(&self, id: RunId) -> Option<(Text, NodeName)> {
            self.migration_target(id)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl MessageFaults {
        pub const GOOD: Self = Self::NONE;
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Net {
        pub fn post(&mut self, from: usize, to: usize) -> &mut MessageFaults {
            self.message_faults_mut(from, to)
        }

        pub fn hear_each_other(&self, a: usize, b: usize) -> bool {
            self.exchange_heartbeats(a, b)
        }

        pub fn understand_each_other(&self, a: usize, b: usize) -> bool {
            self.fully_connected(a, b)
        }

        pub fn delivers(&self, from: usize, to: usize) -> bool {
            self.delivers_all(from, to)
        }

        pub fn answers(&self, from: usize, to: usize) -> bool {
            self.delivers_small(from, to)
        }

        pub fn datagram(&self, rng: &mut Rng, link: usize, from: usize, to: usize) -> Option<Time> {
            self.datagram_delay(rng, link, from, to)
        }

        pub fn letter(
            &mut self,
            rng: &mut Rng,
            now: Time,
            link: usize,
            from_and_to: (usize, usize),
            bytes: usize,
        ) -> Vec<Time> {
            self.message_arrivals(rng, now, link, from_and_to, bytes)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl NetworkPath {
        pub const GOOD: Self = Self::HEALTHY;
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Outcome {
        pub fn tail(&self, lines: usize) -> String {
            self.log_tail(lines)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl ResourceSpec {
        pub const fn plain(id: &'static str, kind: ResourceKind) -> Self {
            Self::new(id, kind)
        }

        pub fn leaves(&self) -> Vec<Text> {
            self.primitive_ids()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Rng {
        pub fn any(&mut self) -> u64 {
            self.next_u64()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl RunOptions {
        pub fn rough(seed: u64, minutes: u64) -> Self {
            Self::extended(seed, minutes)
        }

        pub fn of(seed: u64, minutes: u64) -> Self {
            Self::new(seed, minutes)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl SafetyChecker {
        pub fn promised(&mut self, name: Text, value: Text, applied: u64) {
            self.record_acked_write(name, value, applied)
        }

        pub fn promises(&self) -> usize {
            self.acked_write_count()
        }

        pub fn tale(&mut self, now: Time, event: &LogEvent) {
            self.record_event(now, event)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl SimDisk {
        pub fn unsynced(&self) -> usize {
            self.unsynced_steps()
        }

        pub fn lose(&self, id: u64) {
            self.wipe(id)
        }

        pub fn fill(&self, full: bool) {
            self.set_full(full)
        }

        pub fn slow(&self, latency: Time) {
            self.set_sync_latency(latency)
        }

        pub fn takes(&self) -> Time {
            self.sync_latency()
        }

        pub fn syncs(&self) -> u64 {
            self.sync_count()
        }

        pub fn is_ill(&self) -> bool {
            self.is_faulty()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Workload {
        pub fn of(&self, primitive: &str) -> Option<&ResourceSpec> {
            self.find_by_primitive(primitive)
        }

        pub fn place_of(&self, primitive: &str) -> Option<usize> {
            self.index_of(primitive)
        }

        pub fn resources(&self) -> String {
            self.resources_xml()
        }

        pub fn constraints(&self) -> String {
            self.constraints_xml()
        }

        pub fn of_seed(seed: u64) -> Self {
            Self::from_seed(seed)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl World {
        pub fn administer(&mut self, action: AdminAction) {
            self.run_admin_action(action)
        }

        pub fn change(&mut self, change: Change) {
            self.submit_change(change)
        }

        pub fn client_asks_to_reboot(&mut self, requester: usize, target: usize) {
            self.request_reboot(requester, target)
        }

        pub fn client_takes_back(&mut self, requester: usize, target: usize) {
            self.cancel_fence_request(requester, target)
        }

        pub fn trick(&mut self, host: usize, resource: &str, operation: &str, fault: AgentFault) {
            self.inject_one_shot_fault(host, resource, operation, fault)
        }

        pub fn break_package(&mut self, resource: &str, operation: &str, fault: AgentFault) {
            self.break_agent_everywhere(resource, operation, fault)
        }

        pub fn disk_full(&mut self, host: usize, full: bool) {
            self.set_disk_full(host, full)
        }

        pub fn disk_slow(&mut self, host: usize, latency: Time) {
            self.set_sync_latency(host, latency)
        }

        pub fn unleash(&mut self) {
            self.start_faults()
        }

        pub fn check_peace(&mut self, quiet_for: Time) {
            self.check_converged(quiet_for)
        }

        pub fn unrest(&self, quiet_for: Time) -> Option<String> {
            self.convergence_problem(quiet_for)
        }

        pub fn ask(
            &mut self,
            host_index: usize,
            action: ClientAction,
            command: ClientRequest,
        ) -> bool {
            self.send_request(host_index, action, command)
        }

        pub fn some_working(&mut self) -> Option<usize> {
            self.random_working_host()
        }

        pub fn found(&mut self) {
            self.bootstrap()
        }

        pub fn note_outsiders(&mut self) {
            self.record_fenceable_hosts()
        }

        pub fn since_calm(&self) -> Option<(u64, u64)> {
            self.activity_since_heal()
        }

        pub fn remotes_unsettled(&self) -> Option<String> {
            self.remote_convergence_problem()
        }

        pub fn remote_named(&self, name: &str) -> usize {
            self.remote_index(name)
        }

        pub fn holders(&self, resource: &str) -> Vec<NodeName> {
            self.active_nodes(resource)
        }

        pub fn primaries(&self, resource: &str) -> Vec<NodeName> {
            self.promoted_nodes(resource)
        }

        pub fn remote_on(&mut self, remote_index: usize, boot_time: Time) {
            self.power_on_remote(remote_index, boot_time)
        }

        pub fn remote_off(&mut self, remote_index: usize) {
            self.power_off_remote(remote_index)
        }

        pub fn event(&mut self, host_index: usize, event: Event) {
            self.push_event(host_index, event)
        }

        pub fn writes_now(
            &mut self,
            host_index: usize,
            write: AttributeWrite,
        ) -> Option<RequestId> {
            self.submit_attribute_write(host_index, write)
        }

        pub fn daemon_gone(&mut self, host_index: usize) {
            self.terminate_daemon(host_index)
        }

        pub fn later(&mut self, delay: Time, event: SimEvent) {
            self.schedule(delay, event)
        }

        pub fn tell(&mut self, line: String) {
            self.log(line)
        }

        pub fn violated(&mut self, description: impl Into<String>) {
            self.record_violation(description)
        }

        pub fn run_till(&mut self, timeout: Time, predicate: impl FnMut(&Self) -> bool) -> bool {
            self.run_until_true(timeout, predicate)
        }

        pub fn place_of(&self, id: NodeId) -> Option<usize> {
            self.index_by_id(id)
        }

        pub fn place_named(&self, name: &NodeName) -> Option<usize> {
            self.index_by_name(name)
        }

        pub fn active(&self, resource: &str) -> Vec<usize> {
            self.active_hosts(resource)
        }

        pub fn promoted(&self, resource: &str) -> Vec<usize> {
            self.promoted_hosts(resource)
        }
    }
}
