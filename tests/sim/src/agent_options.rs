//! Additional agent behaviours. They are drawn separately, so that existing seeds keep their services.

use rota_engine::AgentParams;
use rota_execution::transition::ResourceOp;
use rota_types::Text;

use crate::resources::{ResourceKind, Workload};
use crate::rng::Rng;
use crate::segregation::MissingAgentBan;
use crate::setup::ClusterSetup;
use crate::world::World;

/// Optional behaviours of an agent, which it gets as parameters.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct AgentOptions {
    /// It sees only the service that its parameters name, like the agents for addresses and file systems. With another
    /// `edition` it reports "not running" and stops nothing.
    pub literal: bool,
    /// It can reload its `level` parameter (`reload-agent`).
    pub reloads: bool,
    /// The interval in seconds of its monitor with `role=Stopped`.
    pub watched_off_s: Option<u32>,
    /// It is running before the cluster is created.
    pub begun_before: bool,
    /// It is not installed on one host.
    pub exile: Option<MissingAgentBan>,
}

impl AgentOptions {
    /// None of them.
    pub const NONE: Self = Self {
        literal: false,
        reloads: false,
        watched_off_s: None,
        begun_before: false,
        exile: None,
    };

    fn random(rng: &mut Rng, kind: ResourceKind) -> Self {
        let stands_alone = kind == ResourceKind::Single;
        let literal =
            matches!(kind, ResourceKind::Single | ResourceKind::Group(_)) && rng.chance(500);
        Self {
            literal,
            reloads: rng.chance(300),
            watched_off_s: (stands_alone && rng.chance(150)).then_some(7),
            begun_before: stands_alone && rng.chance(250),
            exile: None,
        }
    }
}

impl ClusterSetup {
    /// The same with the habits of a seed.
    pub fn with_agent_options(mut self, seed: u64) -> Self {
        self.pieces.iter_mut().for_each(|specs| specs.randomize_agent_options(seed));
        self
    }
}

impl Workload {
    fn randomize_agent_options(&mut self, seed: u64) {
        let mut rng = Rng::new(seed ^ 0x000a_b175);
        for spec in &mut self.pieces {
            spec.agent_options = AgentOptions::random(&mut rng, spec.kind);
            // Not drawn from the generator, which would change the later pieces of existing seeds.
            spec.agent_options.literal |= spec.kind == ResourceKind::Migrating && seed % 2 == 1;
        }
    }
}

/// The value of a parameter; empty if it is not given.
pub(crate) fn parameter(op: &ResourceOp, name: &str) -> Text {
    let given = op.params.iter().find(|(known, _)| known == name);
    given.map(|(_, value)| value.clone()).unwrap_or_default()
}

/// What the meta-data of an agent says of its parameters.
pub(crate) fn meta_data(op: &ResourceOp) -> Option<AgentParams> {
    let reloads = !parameter(op, "level").is_empty();
    let fixed = Some(vec!["edition".into(), "literal".into()]);
    reloads.then(|| AgentParams { fixed, secret: Vec::new() })
}

impl World {
    /// Starts the services that run before the cluster is created.
    pub(crate) fn start_preexisting_services(&mut self) {
        let specs = self.setup.pieces.iter().flat_map(|specs| &specs.pieces);
        let early: Vec<Text> = specs
            .filter(|spec| spec.agent_options.begun_before)
            .map(|spec| spec.id.into())
            .collect();
        for (number, resource) in early.into_iter().enumerate() {
            let host = number % self.setup.service_host_count();
            self.log(format!("* {resource} runs on {} already", self.name(host)));
            let services = &mut self.hosts[host].run.services;
            services.editions.insert(resource.clone(), "1".into());
            services.levels.insert(resource.clone(), "1".into());
            services.active.insert(resource);
        }
    }
}
