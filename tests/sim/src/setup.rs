//! What a world is made of: how many hosts and networks, and what the cluster is to run.

use rota_cib::change::{Edit, InsertPosition, Item};
use rota_cib::resource::{CloneChild, Resource};
use rota_types::Text;

use crate::resources::{Dependency, ResourceKind, ResourceSpec, Workload};
use crate::rng::Rng;

/// What a world is made of.
#[derive(Clone, Debug, PartialEq)]
pub struct ClusterSetup {
    /// How many hosts.
    pub hosts: usize,
    /// How many networks between them.
    pub links: usize,
    /// Whether there is a group.
    pub group: bool,
    /// Whether there is an anonymous clone.
    pub clone: bool,
    /// Whether there is a promotable clone, of which one instance may be promoted.
    pub promotable: bool,
    /// Whether there is a resource that can migrate.
    pub migratable: bool,
    /// Whether resources have a `failure-timeout`.
    pub forgets_failures: bool,
    /// The services of a rough world, in place of those above.
    pub pieces: Option<Workload>,
    /// `stonith-enabled`. Without it, a resource may run twice.
    pub fences: bool,
    /// `no-quorum-policy`, where it is given.
    pub no_quorum: Option<&'static str>,
    /// Whether the last host joins as a witness.
    pub witness: bool,
    /// `stonith-watchdog-timeout`, where it is given.
    pub watchdog_s: Option<u32>,
    /// The maximum timeout of the watchdog devices, in seconds.
    pub watchdog_has_s: u32,
    /// After how many entries the log is compacted, and how many are kept; none for the daemon's defaults.
    pub short_logs: Option<(u64, u64)>,
    /// Whether each host has two power supplies on separate PDUs.
    pub supplies: bool,
}

impl ClusterSetup {
    /// Three hosts, one network, one service of each kind.
    pub const SMALL: Self = Self {
        hosts: 3,
        links: 1,
        group: true,
        clone: false,
        promotable: false,
        migratable: false,
        forgets_failures: false,
        pieces: None,
        fences: true,
        no_quorum: None,
        witness: false,
        watchdog_s: None,
        watchdog_has_s: u32::MAX,
        short_logs: None,
        supplies: false,
    };

    /// Three hosts with these services.
    pub fn from_resources(specs: Vec<ResourceSpec>, dependencies: Vec<Dependency>) -> Self {
        let specs = Workload { pieces: specs, ties: dependencies, pinged: None };
        Self { pieces: Some(specs), ..Self::SMALL }
    }

    /// The rough setup of a seed.
    pub fn extended_from_seed(seed: u64) -> Self {
        let plain = Self::basic_from_seed(seed);
        let mut rng = Rng::new(seed ^ 0x0000_5ea7);
        // More hosts than Raft voters.
        let hosts = if rng.chance(30) { 8 + rng.index(2) } else { plain.hosts };
        let fences = !rng.chance(60);
        let policies = ["freeze", "demote", "stop"];
        let no_quorum = rng.chance(120).then(|| policies[rng.index(policies.len())]);
        Self { pieces: Some(Workload::from_seed(seed)), hosts, fences, no_quorum, ..plain }
    }

    /// On how many hosts services may run.
    pub fn service_host_count(&self) -> usize {
        self.hosts - usize::from(self.witness)
    }

    /// The edits that put a constraint into a configuration.
    pub(crate) fn constraint_edits(text: &str) -> Vec<Edit> {
        let none = Self::from_resources(Vec::new(), Vec::new());
        let edits = edits_from_xml(&none.cib_xml_with("", text)).into_iter();
        edits.filter(|edit| matches!(edit, Edit::Put { item, .. } if matches!(**item, Item::Constraint(_)))).collect()
    }

    /// The setup of a seed.
    pub fn from_seed(seed: u64) -> Self {
        let mut rng = Rng::new(seed ^ 0x00c1_0e5e);
        Self {
            promotable: rng.chance(600),
            migratable: rng.chance(400),
            ..Self::basic_from_seed(seed)
        }
    }

    /// The setup of a seed with nothing in it that can be promoted or migrate.
    pub fn basic_from_seed(seed: u64) -> Self {
        let mut rng = Rng::new(seed ^ 0x0005_e70b);
        Self {
            hosts: if rng.chance(150) { 5 } else { 3 },
            links: if rng.chance(400) { 2 } else { 1 },
            group: rng.chance(600),
            clone: rng.chance(400),
            promotable: false,
            migratable: false,
            forgets_failures: false,
            pieces: None,
            fences: true,
            no_quorum: None,
            witness: false,
            watchdog_s: None,
            watchdog_has_s: u32::MAX,
            short_logs: None,
            supplies: false,
        }
    }

    /// The configuration as CIB XML.
    fn cib_xml(&self) -> String {
        if let Some(specs) = &self.pieces {
            return self.cib_xml_with(&specs.resources_xml(), &specs.constraints_xml());
        }
        let mut resources = String::new();
        resources += &primitive_xml("vip", 10);
        resources += &primitive_xml("db", 1_000);
        resources += &primitive_xml("app", 2_000);
        if self.group {
            let members: String =
                ["g1", "g2", "g3"].map(|member| primitive_xml(member, 5_000)).concat();
            resources += &format!("<group id='g'>{members}</group>");
        }
        if self.clone {
            resources += &format!("<clone id='everywhere'>{}</clone>", primitive_xml("web", 1_000));
        }
        let mut constraints = String::new();
        if self.promotable {
            resources += &promotable_xml("pg");
            constraints += "<rsc_colocation id='vip-pg' rsc='vip' with-rsc='pg-clone' \
                            with-rsc-role='Promoted' score='INFINITY'/>\
                            <rsc_order id='pg-vip' first='pg-clone' first-action='promote' \
                            then='vip' then-action='start'/>";
        }
        if self.migratable {
            let allow = "<meta_attributes id='vm-meta'>\
                         <nvpair id='vm-migrate' name='allow-migrate' value='true'/>\
                         </meta_attributes>";
            resources += &primitive_xml("vm", 3_000)
                .replace("<operations>", &format!("{allow}<operations>"));
        }
        if self.forgets_failures {
            resources = add_failure_timeouts(&resources);
        }
        let constraints = format!(
            "<rsc_colocation id='app-db' rsc='app' with-rsc='db' score='INFINITY'/>\
             <rsc_order id='db-app' first='db' then='app'/>{constraints}"
        );
        self.cib_xml_with(&resources, &constraints)
    }

    pub(crate) fn cib_xml_with(&self, resources: &str, constraints: &str) -> String {
        let (devices, levels) = self.fencing_xml();
        let policy = self.no_quorum.map(|policy| {
            format!("<nvpair id='sim-quorum' name='no-quorum-policy' value='{policy}'/>")
        });
        let watchdog = self.watchdog_s.map(|seconds| {
            format!("<nvpair id='sim-watchdog' name='stonith-watchdog-timeout' value='{seconds}'/>")
        });
        let (fences, policy) =
            (self.fences, policy.into_iter().chain(watchdog).collect::<String>());
        format!(
            "<cib validate-with='pacemaker-3.9' admin_epoch='0' epoch='0' num_updates='0'>\
             <configuration><crm_config><cluster_property_set id='sim'>\
             <nvpair id='sim-stonith' name='stonith-enabled' value='{fences}'/>{policy}\
             </cluster_property_set></crm_config><nodes/>\
             <resources>{resources}{devices}</resources><constraints>\
             {constraints}</constraints>{levels}</configuration><status/></cib>"
        )
    }

    /// The fence devices, and their levels.
    fn fencing_xml(&self) -> (String, String) {
        let hosts = || 1..=self.hosts;
        if !self.supplies {
            return (hosts().map(|n| fence_device_xml(n, "", "8s")).collect(), String::new());
        }
        let pdus = |n| PDU_SUFFIXES.map(|supply| fence_device_xml(n, supply, "25s"));
        let level = |n| {
            let devices = PDU_SUFFIXES.map(|supply| format!("fence-n{n}{supply}")).join(",");
            format!("<fencing-level id='level-n{n}' target='n{n}' index='1' devices='{devices}'/>")
        };
        let levels: String = hosts().map(level).collect();
        (hosts().flat_map(pdus).collect(), format!("<fencing-topology>{levels}</fencing-topology>"))
    }

    /// The edits that make a new cluster's configuration this one.
    pub fn edits(&self) -> Vec<Edit> {
        edits_from_xml(&self.cib_xml())
    }

    /// Resources of which at most one may be active anywhere.
    pub fn singleton_resources(&self) -> Vec<Text> {
        if let Some(specs) = &self.pieces {
            let single = specs.pieces.iter().filter(|spec| !spec.is_clone());
            return single.flat_map(ResourceSpec::primitive_ids).collect();
        }
        let mut unique: Vec<Text> = vec!["vip".into(), "db".into(), "app".into()];
        if self.group {
            unique.extend(["g1", "g2", "g3"].map(Text::from));
        }
        if self.migratable {
            unique.push("vm".into());
        }
        unique
    }

    /// Whether a resource is monitored and is recovered when it dies.
    pub fn recovers_on_failure(&self, primitive: &str) -> bool {
        let spec = self.pieces.as_ref().and_then(|specs| specs.find_by_primitive(primitive));
        spec.is_none_or(|spec| {
            let is_left = matches!(spec.on_fail_of("monitor"), Some("ignore" | "block" | "stop"));
            spec.monitor_s.is_some() && !is_left
        })
    }

    /// Whether a service may stay dead and be probed again each time that its failure expires.
    pub fn expires_ignored_failures(&self) -> bool {
        self.pieces.iter().flat_map(|specs| &specs.pieces).any(|spec| {
            spec.failure_timeout_s.is_some() && spec.on_fail_of("monitor") == Some("ignore")
        })
    }

    /// Resources that run everywhere.
    pub fn cloned_resources(&self) -> Vec<Text> {
        if let Some(specs) = &self.pieces {
            // An instance that is ordered after a promotion runs only where there is one.
            let waits = |index: usize| {
                specs.ties.iter().any(|dependency| {
                    let is_promoted =
                        matches!(specs.pieces[dependency.first].kind, ResourceKind::Promotable(_));
                    dependency.then == index && dependency.order.is_some() && is_promoted
                })
            };
            let clones = specs.pieces.iter().enumerate();
            let clones = clones.filter(|(index, spec)| spec.is_clone() && !waits(*index));
            return clones.flat_map(|(_, spec)| spec.primitive_ids()).collect();
        }
        let mut everywhere: Vec<Text> = Vec::new();
        if self.clone {
            everywhere.push("web".into());
        }
        everywhere.extend(self.promotable().cloned());
        everywhere
    }

    /// The resource of which at most one instance may be promoted anywhere.
    pub fn promotable(&self) -> Option<&'static Text> {
        static PG: std::sync::LazyLock<Text> = std::sync::LazyLock::new(|| "pg".into());
        (self.promotable && self.pieces.is_none()).then(|| &*PG)
    }

    /// What can be promoted, and how many instances of it may be.
    pub fn promotables(&self) -> Vec<(Text, usize)> {
        let plain = self.promotable().map(|pg| (pg.clone(), 1));
        let specs = self.pieces.iter().flat_map(|specs| &specs.pieces);
        let rough = specs.filter_map(|spec| match spec.kind {
            ResourceKind::Promotable(most) => Some((spec.id.into(), most)),
            _ => None,
        });
        plain.into_iter().chain(rough).collect()
    }

    /// All resources that have a history.
    pub fn primitive_ids(&self) -> Vec<Text> {
        let mut primitives = Vec::new();
        for edit in self.edits() {
            if let Edit::Put { item, .. } = edit
                && let Item::Resource(resource) = *item
            {
                primitives.extend(primitive_ids_of(&resource));
            }
        }
        primitives
    }
}

/// The edits that put everything in a document into a configuration.
///
/// # Panics
/// When the document is invalid.
#[expect(clippy::panic, reason = "the document is part of this program")]
pub(crate) fn edits_from_xml(document: &str) -> Vec<Edit> {
    let cib = match rota_cib::xml::read(document.as_bytes()) {
        Ok(cib) => cib,
        Err(error) => panic!("the simulator's own configuration is wrong: {error}"),
    };
    let put = |item| Edit::Put { item: Box::new(item), place: InsertPosition::Same };
    let properties = cib.config.properties.into_iter().map(Item::Properties);
    let templates = cib.config.templates.into_iter().map(Item::Template);
    let resources = cib.config.resources.iter().cloned().map(Item::Resource);
    let constraints = cib.config.constraints.into_iter().map(Item::Constraint);
    let levels = cib.config.fencing_topology.into_iter().map(Item::Level);
    properties.chain(templates).chain(resources).chain(constraints).chain(levels).map(put).collect()
}

fn primitive_ids_of(resource: &Resource) -> Vec<Text> {
    match resource {
        Resource::Primitive(primitive) => vec![primitive.id.clone()],
        Resource::Group(group) => group.members.iter().map(|member| member.id.clone()).collect(),
        Resource::Clone(clone) => match &clone.child {
            CloneChild::Primitive(primitive) => vec![primitive.id.clone()],
            CloneChild::Group(group) => {
                group.members.iter().map(|member| member.id.clone()).collect()
            }
        },
        Resource::Bundle(_) => Vec::new(),
    }
}

pub(crate) fn primitive_xml(id: &str, interval_ms: u32) -> String {
    let interval = interval_ms.max(1_000);
    format!(
        "<primitive id='{id}' class='ocf' provider='sim' type='Service'><operations>\
         <op id='{id}-m' name='monitor' interval='{interval}ms' timeout='4s'/>\
         <op id='{id}-a' name='start' interval='0' timeout='5s'/>\
         <op id='{id}-o' name='stop' interval='0' timeout='5s'/>\
         </operations></primitive>"
    )
}

pub(crate) fn promotable_xml(id: &str) -> String {
    let roles = [("Promoted", 5), ("Unpromoted", 6)].map(|(role, seconds)| {
        format!(
            "<op id='{id}-{role}' name='monitor' role='{role}' interval='{seconds}s' timeout='4s'/>"
        )
    });
    let once = ["start", "stop", "promote", "demote"]
        .map(|name| format!("<op id='{id}-{name}' name='{name}' interval='0' timeout='5s'/>"));
    format!(
        "<clone id='{id}-clone'><meta_attributes id='{id}-meta'>\
         <nvpair id='{id}-promotable' name='promotable' value='true'/></meta_attributes>\
         <primitive id='{id}' class='ocf' provider='sim' type='Stateful'><operations>{}{}\
         </operations></primitive></clone>",
        roles.concat(),
        once.concat(),
    )
}

/// Adds a `failure-timeout` of 20 s to the resources that have no meta attributes.
fn add_failure_timeouts(resources: &str) -> String {
    let forgets = |primitive: &str| {
        if primitive.contains("<meta_attributes") {
            return primitive.to_owned();
        }
        let id = primitive.split('\'').next().unwrap_or_default();
        let meta = format!(
            "<meta_attributes id='{id}-forgets'><nvpair id='{id}-timeout' \
             name='failure-timeout' value='20s'/></meta_attributes><operations>"
        );
        primitive.replacen("<operations>", &meta, 1)
    };
    let mut parts = resources.split("<primitive id='");
    let head = parts.next().unwrap_or_default().to_owned();
    parts.fold(head, |text, part| text + "<primitive id='" + &forgets(part))
}

/// The name suffixes of a host's PDUs.
pub(crate) const PDU_SUFFIXES: [&str; 2] = ["-a", "-b"];

fn fence_device_xml(number: usize, supply: &str, timeout: &str) -> String {
    let id = format!("fence-n{number}{supply}");
    let pair = |name: &str, value: &str| {
        format!("<nvpair id='{id}-{name}' name='{name}' value='{value}'/>")
    };
    format!(
        "<primitive id='{id}' class='stonith' type='fence_rota_sim'>\
         <instance_attributes id='{id}-i'>{}{}{}{}</instance_attributes>\
         <operations><op id='{id}-m' name='monitor' interval='60s' timeout='10s'/></operations>\
         </primitive>",
        pair("pcmk_host_list", &format!("n{number}")),
        pair("ip", &format!("10.9.0.{number}")),
        pair("pcmk_off_timeout", timeout),
        pair("pcmk_on_timeout", timeout),
    )
}
