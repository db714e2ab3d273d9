//! What `rota` does around its pure parts, with a simulated daemon in place of the socket.

use rota_cib::Cib;
use rota_cib::change::{Author, Change};
use rota_edit::{
    AgentInfo, AgentMetadata, AgentSpec, Context, EditRequest, Goal, Outcome, Parameter,
};
use rota_engine::ClientRequest;
use rota_engine::status_snapshot::StatusSnapshot;
use rota_sim::client::ClientAction;
use rota_sim::clock::{SECOND, wall_clock};
use rota_sim::world::World;
use rota_status::Status;
use rota_types::WallTime;

/// The metadata of the simulator's agent.
pub struct SimulatedAgents;

impl AgentMetadata for SimulatedAgents {
    fn all(&self, _class: &str) -> Vec<AgentSpec> {
        Vec::new()
    }

    fn find(&self, _agent: &str) -> Vec<AgentSpec> {
        Vec::new()
    }

    fn objection(&self, _agent: &AgentSpec, _parameters: &[(&str, &str)]) -> Option<String> {
        None
    }

    fn describe(&self, agent: &AgentSpec) -> Option<AgentInfo> {
        let parameters = ["service", "edition"]
            .map(|name| Parameter { name: name.into(), ..Parameter::default() });
        (agent.agent == "Service")
            .then(|| AgentInfo { parameters: parameters.into(), ..AgentInfo::default() })
    }
}

/// What a client reads from one daemon.
pub struct View {
    pub cib: Cib,
    pub status: Status,
    pub now: WallTime,
}

impl View {
    /// The view of the DC, or else of any daemon.
    pub fn read(world: &World) -> Option<Self> {
        let working = (0..world.hosts.len()).filter(|it| world.hosts[*it].is_working(world.now));
        let host = working
            .max_by_key(|host| world.leaders().iter().find(|it| it.0 == *host).map(|it| it.1))?;
        let snapshot = StatusSnapshot::capture(&world.hosts[host].daemon.as_ref()?.node);
        let now = wall_clock(world.now, 0);
        let mut cib = Cib::clone(&snapshot.cib());
        (cib.header.have_quorum, cib.header.execution_date) = (Some(snapshot.quorum), Some(now.0));
        cib.header.dc_uuid = snapshot.leader.map(|id| id.to_string().into());
        let mut status = rota_engine::report::full_status(&snapshot, &world.name(host), now);
        status.problems = status.problems(&snapshot.zone);
        Some(Self { cib, status, now })
    }

    pub fn context(&self) -> Context<'_> {
        let (local_node, scheduler_context) =
            (Some(self.status.via.as_str()), Some(&self.status.scheduler_context));
        Context {
            cib: &self.cib,
            agents: &SimulatedAgents,
            local_node,
            now: self.now,
            scheduler_context,
            zone: &rota_cib::zone::UTC,
            softdog_device: || None,
        }
    }

    /// Runs the handler of a command line.
    pub fn evaluate(&self, line: &str) -> Result<(Outcome, Goal), String> {
        let words: Vec<String> = line.split_whitespace().map(str::to_owned).collect();
        let request = EditRequest::parse(&words).unwrap_or_else(|error| panic!("{line}: {error}"));
        request.run_with_goal(&self.context()).map_err(|error| error.to_string())
    }
}

/// Commits an outcome. Fails with the cluster's refusal.
pub fn commit(world: &mut World, outcome: &Outcome, base: &Cib) -> Result<(), String> {
    outcome
        .changes_to_commit(base, Author::default())
        .into_iter()
        .try_for_each(|it| commit_change(world, it))
}

pub fn commit_change(world: &mut World, change: Change) -> Result<(), String> {
    world.client.done.clear();
    world.client.refused.clear();
    world.submit_validated_change(change);
    let refusal = |world: &World| {
        world
            .client
            .refused
            .iter()
            .find(|it| it.0 == ClientAction::Admin)
            .map(|it| it.1.to_string())
    };
    let is_done = |world: &World| world.client.done.contains(&ClientAction::Admin);
    if !world.run_until_true(30 * SECOND, |it| is_done(it) || refusal(it).is_some()) {
        return Err("the change was not committed in time".to_owned());
    }
    refusal(world).map_or(Ok(()), Err)
}

/// Waits as `--wait` does. Returns whether the cluster became idle.
pub fn wait_idle(world: &mut World) -> bool {
    world.client.done.clear();
    let Some(host) = world.random_working_host() else { return false };
    world.send_request(host, ClientAction::Wait, ClientRequest::WaitIdle);
    world.run_until_true(120 * SECOND, |it| it.client.done.contains(&ClientAction::Wait))
}
