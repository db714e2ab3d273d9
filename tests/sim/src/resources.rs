//! The resources of `--rough` runs ("pieces") and their constraints ("ties").

use rota_types::Text;

use crate::agent_models::{AgentModel, PING_ATTRIBUTE};
use crate::agent_options::AgentOptions;
use crate::rng::Rng;

/// The kind of a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResourceKind {
    /// A primitive.
    Single,
    /// A group of this size.
    Group(usize),
    /// A clone.
    Clone,
    /// A promotable clone with this `promoted-max`.
    Promotable(usize),
    /// A cloned group of this size.
    ClonedGroup(usize),
    /// A primitive that can migrate live.
    Migrating,
}

/// One configured service with all its options.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ResourceSpec {
    /// The id of the primitive, or the stem of those of a group.
    pub id: &'static str,
    /// Its kind.
    pub kind: ResourceKind,
    /// How its agent behaves.
    pub character: AgentModel,
    /// `notify`, for clones.
    pub notify: bool,
    /// `ordered`, for clones.
    pub ordered: bool,
    /// `interleave`, for clones.
    pub interleave: bool,
    /// Seconds between its monitors; none for no monitor.
    pub monitor_s: Option<u32>,
    /// Timeout of every operation, in seconds.
    pub timeout_s: u32,
    /// `on-fail` of operations, where it is given.
    pub on_fail: Vec<(&'static str, &'static str)>,
    /// `failure-timeout` in seconds.
    pub failure_timeout_s: Option<u32>,
    /// `migration-threshold`, where it is given.
    pub threshold: Option<u32>,
    /// `resource-stickiness`, where it is given.
    pub stickiness: Option<&'static str>,
    /// A parameter that needs a restart; administrators increment it.
    pub edition: u32,
    /// A parameter that is reloaded, if the agent supports that.
    pub level: u32,
    /// Optional behaviours of its agent.
    pub agent_options: AgentOptions,
    /// `target-role=Stopped`.
    pub disabled: bool,
    /// Its agent and operations come from a template.
    pub templated: bool,
}

/// An ordering, a colocation, or both, of `then` with `first`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dependency {
    /// The index of the first piece.
    pub first: usize,
    /// The index of the dependent piece. It is always higher, so there are no cycles.
    pub then: usize,
    /// Whether there is an order, and of which kind.
    pub order: Option<&'static str>,
    /// The colocation score, if any.
    pub colocation: Option<&'static str>,
}

/// All services of a rough world.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Workload {
    /// The services.
    pub pieces: Vec<ResourceSpec>,
    /// Their constraints.
    pub ties: Vec<Dependency>,
    /// The piece that runs only where [`AgentModel::Ping`] reaches others.
    pub pinged: Option<usize>,
}

impl ResourceSpec {
    /// A resource with a monitor and a plain agent.
    pub const fn new(id: &'static str, kind: ResourceKind) -> Self {
        Self {
            id,
            kind,
            character: AgentModel::Plain,
            notify: false,
            ordered: false,
            interleave: false,
            monitor_s: Some(3),
            timeout_s: 5,
            on_fail: Vec::new(),
            failure_timeout_s: None,
            threshold: None,
            stickiness: None,
            edition: 1,
            level: 1,
            agent_options: AgentOptions::NONE,
            disabled: false,
            templated: false,
        }
    }

    /// A promotable clone with notifications.
    pub fn promotable(id: &'static str, agent: AgentModel) -> Self {
        Self { character: agent, notify: true, ..Self::new(id, ResourceKind::Promotable(1)) }
    }

    /// Its primitives.
    pub fn primitive_ids(&self) -> Vec<Text> {
        match self.kind {
            ResourceKind::Group(count) | ResourceKind::ClonedGroup(count) => ["a", "b", "c"]
                .iter()
                .take(count)
                .map(|n| format!("{}{n}", self.id).into())
                .collect(),
            _ => vec![self.id.into()],
        }
    }

    /// Whether it runs on every node.
    pub const fn is_clone(&self) -> bool {
        matches!(
            self.kind,
            ResourceKind::Clone | ResourceKind::Promotable(_) | ResourceKind::ClonedGroup(_)
        )
    }

    /// Its ID in constraints.
    pub fn name(&self) -> String {
        if self.is_clone() { format!("{}-clone", self.id) } else { self.id.to_owned() }
    }

    /// `on-fail` of an operation, if it was given.
    pub fn on_fail_of(&self, operation: &str) -> Option<&'static str> {
        self.on_fail.iter().find(|(name, _)| *name == operation).map(|(_, policy)| *policy)
    }

    /// Whether any of its operations has `on-fail=block`.
    pub fn may_block(&self) -> bool {
        self.on_fail.iter().any(|(_, policy)| *policy == "block")
    }

    fn operation_xml(&self, primitive: &str, name: &str, extra_attrs: &str) -> String {
        let policy = self.on_fail_of(name).map(|policy| format!(" on-fail='{policy}'"));
        format!(
            "<op id='{primitive}-{name}{}' name='{name}' timeout='{}s' {extra_attrs}{}/>",
            extra_attrs.replace(|c: char| !c.is_alphanumeric(), ""),
            self.timeout_s,
            policy.unwrap_or_default()
        )
    }

    fn primitive_xml(&self, primitive: &str) -> String {
        let mut operations: String = ["start", "stop", "promote", "demote", "notify", "migrate_to"]
            .map(|name| self.operation_xml(primitive, name, "interval='0'"))
            .concat();
        match (self.monitor_s, self.kind) {
            (Some(every), ResourceKind::Promotable(_)) => {
                for (role, every) in [("Promoted", every), ("Unpromoted", every + 1)] {
                    let extra_attrs = format!("interval='{every}s' role='{role}'");
                    let mut monitor = self.operation_xml(primitive, "monitor", &extra_attrs);
                    // Only a promoted instance can be demoted.
                    if role == "Unpromoted" {
                        monitor = monitor.replace(" on-fail='demote'", "");
                    }
                    operations += &monitor;
                }
            }
            (Some(every), _) => {
                operations +=
                    &self.operation_xml(primitive, "monitor", &format!("interval='{every}s'"));
            }
            (None, _) => {}
        }
        if let Some(every) = self.agent_options.watched_off_s {
            let extra_attrs = format!("interval='{every}s' role='Stopped'");
            operations += &self.operation_xml(primitive, "monitor", &extra_attrs);
        }
        let mut params = nvpair_xml(primitive, "edition", &self.edition.to_string());
        if self.agent_options.literal {
            params += &nvpair_xml(primitive, "literal", "true");
        }
        if self.agent_options.reloads {
            params += &nvpair_xml(primitive, "level", &self.level.to_string());
        }
        let mut meta = String::new();
        if self.kind == ResourceKind::Migrating {
            meta += &nvpair_xml(primitive, "allow-migrate", "true");
        }
        if self.disabled {
            meta += &nvpair_xml(primitive, "target-role", "Stopped");
        }
        if let Some(seconds) = self.failure_timeout_s {
            meta += &nvpair_xml(primitive, "failure-timeout", &format!("{seconds}s"));
        }
        if let Some(threshold) = self.threshold {
            meta += &nvpair_xml(primitive, "migration-threshold", &threshold.to_string());
        }
        if let Some(points) = self.stickiness {
            meta += &nvpair_xml(primitive, "resource-stickiness", points);
        }
        let agent = "class='ocf' provider='sim' type='Service'";
        if self.templated {
            return format!(
                "<template id='{primitive}-template' {agent}><operations>{operations}</operations>\
                 </template><primitive id='{primitive}' template='{primitive}-template'>\
                 <instance_attributes id='{primitive}-params'>{params}</instance_attributes>\
                 <meta_attributes id='{primitive}-meta'>{meta}</meta_attributes></primitive>",
            );
        }
        format!(
            "<primitive id='{primitive}' {agent}>\
             <instance_attributes id='{primitive}-params'>{params}</instance_attributes>\
             <meta_attributes id='{primitive}-meta'>{meta}</meta_attributes>\
             <operations>{operations}</operations></primitive>",
        )
    }

    /// The piece as CIB XML.
    pub fn xml(&self) -> String {
        let primitives: String =
            self.primitive_ids().iter().map(|primitive| self.primitive_xml(primitive)).collect();
        match self.kind {
            ResourceKind::Single | ResourceKind::Migrating => primitives,
            ResourceKind::Group(_) => format!("<group id='{}'>{primitives}</group>", self.id),
            ResourceKind::Clone | ResourceKind::Promotable(_) | ResourceKind::ClonedGroup(_) => {
                let name = self.name();
                let child = match self.kind {
                    ResourceKind::ClonedGroup(_) => {
                        format!("<group id='{}'>{primitives}</group>", self.id)
                    }
                    _ => primitives,
                };
                let mut meta = nvpair_xml(&name, "notify", &self.notify.to_string());
                // A group would inherit that, and start all at once.
                if self.ordered || !matches!(self.kind, ResourceKind::ClonedGroup(_)) {
                    meta += &nvpair_xml(&name, "ordered", &self.ordered.to_string());
                }
                meta += &nvpair_xml(&name, "interleave", &self.interleave.to_string());
                if let ResourceKind::Promotable(most) = self.kind {
                    meta += &nvpair_xml(&name, "promotable", "true");
                    meta += &nvpair_xml(&name, "promoted-max", &most.to_string());
                }
                format!(
                    "<clone id='{name}'><meta_attributes id='{name}-meta'>{meta}\
                     </meta_attributes>{child}</clone>"
                )
            }
        }
    }
}

pub(crate) fn nvpair_xml(owner_id: &str, name: &str, value: &str) -> String {
    format!("<nvpair id='{owner_id}-{name}' name='{name}' value='{value}'/>")
}

impl Workload {
    /// The piece that a primitive belongs to.
    pub fn find_by_primitive(&self, primitive: &str) -> Option<&ResourceSpec> {
        self.index_of(primitive).map(|index| &self.pieces[index])
    }

    /// The index of the piece that a primitive belongs to.
    pub fn index_of(&self, primitive: &str) -> Option<usize> {
        let has = |spec: &ResourceSpec| {
            primitive == spec.id
                || matches!(spec.kind, ResourceKind::Group(_) | ResourceKind::ClonedGroup(_))
                    && primitive.len() == spec.id.len() + 1
                    && primitive.starts_with(spec.id)
        };
        self.pieces.iter().position(has)
    }

    /// The resources as CIB XML.
    pub fn resources_xml(&self) -> String {
        self.pieces.iter().map(ResourceSpec::xml).collect()
    }

    /// The constraints as CIB XML.
    pub fn constraints_xml(&self) -> String {
        let mut text: String =
            self.pieces.iter().filter_map(ResourceSpec::missing_agent_ban_xml).collect();
        for (number, dependency) in self.ties.iter().enumerate() {
            let (first, then) = (&self.pieces[dependency.first], &self.pieces[dependency.then]);
            let promoted = matches!(first.kind, ResourceKind::Promotable(_));
            if let Some(kind) = dependency.order {
                let action = if promoted { "promote" } else { "start" };
                text += &format!(
                    "<rsc_order id='order-{number}' first='{}' first-action='{action}' \
                     then='{}' then-action='start' kind='{kind}'/>",
                    first.name(),
                    then.name()
                );
            }
            if let Some(score) = dependency.colocation {
                let role = if promoted { " with-rsc-role='Promoted'" } else { "" };
                text += &format!(
                    "<rsc_colocation id='with-{number}' rsc='{}' with-rsc='{}'{role} \
                     score='{score}'/>",
                    then.name(),
                    first.name()
                );
            }
        }
        if let Some(pinged) = self.pinged {
            text += &format!(
                "<rsc_location id='pinged' rsc='{}'><rule id='pinged-rule' score='-INFINITY' \
                 boolean-op='or'><expression id='pinged-none' attribute='{PING_ATTRIBUTE}' \
                 operation='not_defined'/><expression id='pinged-low' attribute='{PING_ATTRIBUTE}' \
                 operation='lt' type='number' value='1'/></rule></rsc_location>",
                self.pieces[pinged].name()
            );
        }
        text
    }

    /// The services of a seed.
    pub fn from_seed(seed: u64) -> Self {
        let mut rng = Rng::new(seed ^ 0x0070_1ece);
        let mut specs = vec![random_resource(&mut rng, "vip", ResourceKind::Single)];
        let promoted = if rng.chance(250) { 2 } else { 1 };
        let kinds = [
            ("db", ResourceKind::Single, 600),
            ("g", ResourceKind::Group(2 + rng.index(2)), 600),
            ("web", ResourceKind::Clone, 500),
            ("pg", ResourceKind::Promotable(promoted), 700),
            ("vm", ResourceKind::Migrating, 400),
            ("app", ResourceKind::Single, 600),
            ("mq", ResourceKind::Clone, 300),
        ];
        for (id, kind, permille) in kinds {
            if rng.chance(permille) {
                let spec = random_resource(&mut rng, id, kind);
                specs.push(spec);
            }
        }
        let mut dependencies = Vec::new();
        for then in 1..specs.len() {
            // A clone depends only on clones.
            let may = |first: &usize| !specs[then].is_clone() || specs[*first].is_clone();
            let firsts: Vec<usize> = (0..then).filter(may).collect();
            if firsts.is_empty() || rng.chance(400) {
                continue;
            }
            let first = firsts[rng.index(firsts.len())];
            let orders = [None, Some("Mandatory"), Some("Mandatory"), Some("Optional")];
            let scores = [None, Some("INFINITY"), Some("100"), Some("-50")];
            let order = orders[rng.index(4)];
            let colocation = scores[rng.index(4)].filter(|_| !specs[then].is_clone());
            dependencies.push(Dependency { first, then, order, colocation });
        }
        Self { pieces: specs, ties: dependencies, pinged: None }.with_options(seed)
    }

    /// Adds options and pieces from a separate generator, so that existing seeds keep their services.
    fn with_options(mut self, seed: u64) -> Self {
        let mut rng = Rng::new(seed ^ 0x0009_7105);
        for spec in &mut self.pieces {
            spec.threshold = rng.chance(150).then(|| [1, 2, 3][rng.index(3)]);
            spec.stickiness = rng.chance(250).then(|| ["0", "100", "INFINITY"][rng.index(3)]);
            let may_demote = matches!(spec.kind, ResourceKind::Promotable(_));
            if rng.chance(150) && may_demote && spec.on_fail_of("monitor").is_none() {
                spec.on_fail.push(("monitor", "demote"));
            }
        }
        if rng.chance(150) {
            let spec = random_resource(&mut rng, "cg", ResourceKind::ClonedGroup(2));
            self.pieces.push(ResourceSpec { character: AgentModel::Plain, ..spec });
        }
        if rng.chance(150) {
            let ping = ResourceSpec::new("ping", ResourceKind::Clone);
            self.pieces.push(ResourceSpec {
                character: AgentModel::Ping,
                monitor_s: Some(2),
                ..ping
            });
            self.pinged = Some(0);
        }
        self
    }
}

fn random_resource(rng: &mut Rng, id: &'static str, kind: ResourceKind) -> ResourceSpec {
    let is_clone = matches!(
        kind,
        ResourceKind::Clone | ResourceKind::Promotable(_) | ResourceKind::ClonedGroup(_)
    );
    let mut on_fail = Vec::new();
    let policies: [(&str, &[&str]); 4] = [
        ("start", &["restart", "stop", "block", "fence", "standby", "ignore"]),
        ("stop", &["fence", "block"]),
        ("monitor", &["restart", "stop", "block", "fence", "standby", "ignore"]),
        ("promote", &["restart", "block", "demote"]),
    ];
    for (operation, policies) in policies {
        if rng.chance(200) {
            on_fail.push((operation, policies[rng.index(policies.len())]));
        }
    }
    let agent = match kind {
        ResourceKind::Promotable(1) => [
            AgentModel::Stateful,
            AgentModel::Redis,
            AgentModel::Mariadb,
            AgentModel::Paf,
            AgentModel::Galera,
        ][rng.index(5)],
        ResourceKind::Promotable(_) => [AgentModel::Stateful, AgentModel::Galera][rng.index(2)],
        ResourceKind::Clone => [AgentModel::Plain, AgentModel::Rabbit][rng.index(2)],
        _ => [AgentModel::Plain, AgentModel::Plain, AgentModel::Rabbit][rng.index(3)],
    };
    // Promotable agents set their scores in the monitor.
    let needs_monitor = matches!(kind, ResourceKind::Promotable(_));
    ResourceSpec {
        id,
        kind,
        character: agent,
        notify: is_clone && (needs_monitor || rng.chance(500)),
        ordered: is_clone && rng.chance(300),
        interleave: is_clone && rng.chance(500),
        monitor_s: (needs_monitor || rng.chance(700)).then(|| [1, 2, 3, 5][rng.index(4)]),
        timeout_s: [4, 5, 8][rng.index(3)],
        on_fail,
        failure_timeout_s: rng.chance(350).then_some([7, 20, 45][rng.index(3)]),
        threshold: None,
        stickiness: None,
        edition: 1,
        level: 1,
        agent_options: AgentOptions::NONE,
        disabled: false,
        templated: matches!(kind, ResourceKind::Single | ResourceKind::Migrating)
            && rng.chance(200),
    }
}
