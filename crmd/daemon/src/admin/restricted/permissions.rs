//! What one remote node may write. That follows from the resources that it runs, not from their agents' names.

use std::collections::BTreeSet;
use std::time::Duration;

use rota_cib::Config;
use rota_cib::change::{AttributeKind, Change, Edit, InsertPosition, Item};
use rota_cib::constraint::Constraint;
use rota_cib::fencing::LevelTarget;
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::options::{self, CLUSTER};
use rota_cib::remote::{NETWORK_ATTRIBUTE, promoted_replicas};
use rota_cib::resource::{AgentClass, Primitive, Resource};
use rota_cib::rule::{Condition, Rule};
use rota_engine::ClientRequest;
use rota_engine::entry::DampenedWrite;
use rota_engine::state::{ClusterState, RemoteNode};
use rota_types::{NodeName, Text, strip_instance_suffix};

use super::scope::{bundle_id, redact};

/// Prefixes of attributes that remote nodes may not set: the cluster's own, and those that control fencing, shutdown or
/// evacuation.
const RESERVED_PREFIXES: [&str; 8] = [
    "terminate",
    "shutdown",
    "fail-count-",
    "last-failure-",
    NETWORK_ATTRIBUTE,
    "masakari-notified",
    "masakari-access-error",
    "evacuate",
];

/// The longest attribute dampening that a remote node may set, since it also delays other nodes' values.
const DELAY_MAX: Duration = Duration::from_secs(300);

/// A request that a remote node may not make. The text never includes a value, which could be a secret.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum Denial {
    #[error("set the attribute {name} of {node}")]
    Attribute { node: NodeName, name: Text },
    #[error("delay the attribute {0}")]
    Dampening(Text),
    #[error("set the property {0}")]
    Property(Text),
    #[error("edit {0}")]
    Edit(Text),
    #[error("change the cluster's configuration or status")]
    Change,
    #[error("fence {0}")]
    Fence(Text),
    /// No agent makes such a request, so the attempt is not recorded.
    #[error("administer the cluster")]
    Administration,
}

/// A primitive that the remote node runs.
struct Service<'s> {
    top_level: &'s Resource,
    primitive: &'s Primitive,
    /// The nodes on which the primitive's agent keeps its attributes.
    peers: BTreeSet<&'s NodeName>,
}

/// The write permissions of one remote node.
pub struct Permissions<'s> {
    caller: &'s NodeName,
    config: &'s Config,
    services: Vec<Service<'s>>,
}

impl<'s> Permissions<'s> {
    pub fn new(caller: &'s RemoteNode, state: &'s ClusterState) -> Self {
        let (config, table) = (&state.cib.config, state.instance_table());
        let running: BTreeSet<&str> = table
            .rows_on(caller.node.id)
            .filter(|(_, row)| row.may_be_active() || row.next_intent().is_some())
            .map(|(key, _)| strip_instance_suffix(&key.name))
            .collect();
        let mut services = Vec::new();
        for top_level in &config.resources {
            for primitive in top_level.primitives() {
                if running.contains(primitive.id.as_str()) && is_ocf(primitive, config) {
                    let peers = peers(top_level, primitive, state);
                    services.push(Service { top_level, primitive, peers });
                }
            }
        }
        Self { caller: &caller.node.name, config, services }
    }

    /// The allow-list. It denies every kind of request that it does not name, whatever permission that needs on a member.
    pub fn check_request(&self, request: &mut ClientRequest) -> Result<(), Denial> {
        match request {
            ClientRequest::Change(change) => self.check_change(change),
            ClientRequest::Private { node, name, .. } => self.check_attribute(node, name),
            ClientRequest::Dampened(write) => self.check_dampening(write),
            ClientRequest::Ticket(_) => Err(Denial::Change),
            ClientRequest::Fence { target, .. }
            | ClientRequest::CancelFencing { target, .. }
            | ClientRequest::Confirm { target, .. }
            | ClientRequest::Unblock(target) => Err(Denial::Fence(target.0.clone())),
            _ => Err(Denial::Administration),
        }
    }

    fn check_dampening(
        &self,
        DampenedWrite { name, delay, write, .. }: &DampenedWrite,
    ) -> Result<(), Denial> {
        let delays_promotions = name.starts_with("master-") && !delay.is_zero();
        let is_node_mode = ["standby", "maintenance"].contains(&name.as_str());
        match write {
            Some((node, _)) if *delay <= DELAY_MAX && !delays_promotions && !is_node_mode => {
                self.check_attribute(node, name)
            }
            _ => Err(Denial::Dampening(name.clone())),
        }
    }

    /// Authorizes the write of a node attribute. The instances of a clone elect their primary through each other's.
    pub fn check_attribute(&self, node: &NodeName, name: &str) -> Result<(), Denial> {
        let is_reserved = name.starts_with('#') && !name.starts_with("#health")
            || RESERVED_PREFIXES.iter().any(|prefix| name.starts_with(prefix));
        let is_allowed = !is_reserved && (node == self.caller || self.may_set_on_peer(node, name));
        is_allowed
            .then_some(())
            .ok_or_else(|| Denial::Attribute { node: node.clone(), name: name.into() })
    }

    fn may_set_on_peer(&self, node: &NodeName, name: &str) -> bool {
        let mut shared = self.services.iter().filter(|it| it.peers.contains(node)).peekable();
        if shared.peek().is_none() || controls_node(self.config, name) {
            return false;
        }
        match owner(self.config, name) {
            Some(owner) => shared.any(|it| it.top_level.id() == owner.id()),
            None => !name.starts_with("master-") && !affects_placement(self.config, name),
        }
    }

    /// Authorizes a change, and restores the secrets that the remote node has read in redacted form.
    pub fn check_change(&self, change: &mut Change) -> Result<(), Denial> {
        match change {
            Change::SetAttribute(request) => {
                let entry = self.config.nodes.iter().find(|it| it.id == request.node);
                let node = NodeName(entry.ok_or(Denial::Change)?.uname.clone());
                if request.kind == AttributeKind::Utilization && node != *self.caller {
                    return Err(Denial::Attribute { node, name: request.name.clone() });
                }
                self.check_attribute(&node, &request.name)
            }
            Change::Configure(request) if !request.force => {
                request.edits.iter_mut().try_for_each(|edit| self.check_edit(edit))
            }
            _ => Err(Denial::Change),
        }
    }

    fn check_edit(&self, edit: &mut Edit) -> Result<(), Denial> {
        let Edit::Put { item, place: InsertPosition::Same } = edit else {
            return Err(Denial::Change);
        };
        let denial = Denial::Edit(item.key().1);
        match &mut **item {
            Item::Properties(set) => self.check_properties(set),
            Item::Resource(new) => self.utilization_update(new).map(|it| *new = it).ok_or(denial),
            _ => Err(denial),
        }
    }

    fn check_properties(&self, new: &NvSet) -> Result<(), Denial> {
        let empty = NvSet { id: new.id.clone(), ..NvSet::default() };
        let old = self.config.properties.iter().find(|set| set.id == new.id).unwrap_or(&empty);
        let is_protected = |pair: &&NvPair| !self.may_set_property(pair, old);
        let [before, after] = [old, new].map(|set| NvSet {
            pairs: set.pairs.iter().filter(is_protected).cloned().collect(),
            ..set.clone()
        });
        if before == after {
            return Ok(());
        }
        let mut pairs = after.pairs.iter().chain(&before.pairs);
        let changed = pairs.find(|it| before.pairs.contains(it) != after.pairs.contains(it));
        Err(changed.and_then(|it| it.name.clone()).map_or(Denial::Change, Denial::Property))
    }

    /// The agents of replicated services record their primary in a property that means nothing to the cluster.
    fn may_set_property(&self, pair: &NvPair, set: &NvSet) -> bool {
        let Some(name) = pair.name.as_deref().filter(|_| pair.id_ref.is_none()) else {
            return false;
        };
        if options::find(CLUSTER, name).is_some() || is_referenced(self.config, set) {
            return false;
        }
        let mut services = self.services.iter().map(|it| it.top_level);
        match owner(self.config, name) {
            Some(owner) => services.any(|it| it.id() == owner.id()),
            None => {
                set.id.as_deref() != Some("cib-bootstrap-options")
                    && services.any(|it| is_promotable(it, self.config))
            }
        }
    }

    /// The configured resource with the utilization of `new`, if only that of the caller's services differs.
    fn utilization_update(&self, new: &Resource) -> Option<Resource> {
        let mut updated =
            self.services.iter().find(|it| it.top_level.id() == new.id())?.top_level.clone();
        let is_literal =
            |set: &NvSet| set.id_ref.is_none() && set.pairs.iter().all(|it| it.id_ref.is_none());
        for (old, new) in updated.primitives_mut().into_iter().zip(new.primitives()) {
            if self.services.iter().any(|it| it.primitive.id == old.id)
                && new.utilization.iter().all(is_literal)
            {
                old.utilization.clone_from(&new.utilization);
            }
        }
        let mut visible = updated.clone();
        visible.primitives_mut().into_iter().for_each(|it| redact(&mut it.parameters));
        (visible == *new).then_some(updated)
    }
}

/// Only OCF agents call the cluster's tools, so a cloned systemd unit such as `nova-compute` grants nothing.
fn is_ocf(primitive: &Primitive, config: &Config) -> bool {
    let template = config.templates.iter().find(|it| primitive.template.as_ref() == Some(&it.id));
    template.unwrap_or(primitive).class == Some(AgentClass::Ocf)
}

fn is_promotable(resource: &Resource, config: &Config) -> bool {
    match resource {
        Resource::Clone(clone) => config.is_promotable(clone),
        Resource::Bundle(bundle) => promoted_replicas(bundle) > 0,
        Resource::Primitive(_) | Resource::Group(_) => false,
    }
}

fn peers<'s>(
    top_level: &Resource,
    primitive: &Primitive,
    state: &'s ClusterState,
) -> BTreeSet<&'s NodeName> {
    match top_level {
        Resource::Clone(_) => {
            let rows = state.instance_table().rows_of(&primitive.id);
            let probed = rows.map(|(key, _)| key.node);
            // The cluster forgets what ran on an offline node, but a primary must mark that replica as outdated.
            let nodes = state.roster.keys().copied().chain(state.remotes().map(|it| it.node.id));
            let has_primary = is_promotable(top_level, &state.cib.config);
            let offline = nodes.filter(|node| has_primary && !state.is_online(*node));
            probed.chain(offline).filter_map(|node| state.name_of(node)).collect()
        }
        Resource::Bundle(bundle) => {
            let mut meta =
                primitive.meta.iter().chain(&bundle.meta).chain(&state.cib.config.rsc_defaults);
            let target = meta.find_map(|set| set.get("container-attribute-target"));
            let hosts = state.roster.values().filter(|_| target.is_some_and(|it| it == "host"));
            let replicas = state.remotes().filter(|it| bundle_id(it) == Some(&bundle.id));
            hosts.chain(replicas.map(|it| &it.node)).map(|it| &it.name).collect()
        }
        Resource::Primitive(_) | Resource::Group(_) => BTreeSet::new(),
    }
}

/// The resource that an attribute or property is named after: the longest primitive ID that is a word of the name.
fn owner<'c>(config: &'c Config, name: &str) -> Option<&'c Resource> {
    let name = name.strip_prefix("master-").unwrap_or(name);
    let is_word = |id: &str| {
        name.match_indices(id).any(|(at, _)| {
            !name[..at].ends_with(char::is_alphanumeric)
                && !name[at + id.len()..].starts_with(char::is_alphanumeric)
        })
    };
    let named = config.all_primitives().filter(|it| is_word(&it.id));
    config.top_level_resource(&named.max_by_key(|it| it.id.len())?.id)
}

/// Whether an attribute decides if a node may run resources, or how it is fenced.
fn controls_node(config: &Config, name: &str) -> bool {
    let mut targets = config.fencing_topology.iter().map(|level| &level.target);
    name.starts_with('#')
        || ["standby", "maintenance", "resource-discovery-enabled", "site-name"].contains(&name)
        || targets.any(|it| matches!(it, LevelTarget::Attribute(known, _) if known == name))
}

/// Whether a rule or a colocation reads an attribute.
fn affects_placement(config: &Config, name: &str) -> bool {
    let mut is_read = config.constraints.iter().any(|constraint| match constraint {
        Constraint::Location(it) => it.rules.iter().any(|rule| reads(rule, name)),
        Constraint::Colocation(it) => it.node_attribute.as_deref() == Some(name),
        Constraint::Order(_) | Constraint::Ticket(_) => false,
    });
    config.for_each_set(|_, _, set| is_read |= set.rule.iter().any(|rule| reads(rule, name)));
    is_read
}

fn reads(rule: &Rule, name: &str) -> bool {
    rule.score_attribute.as_deref() == Some(name)
        || rule.conditions.iter().any(|condition| match condition {
            Condition::Rule(inner) => reads(inner, name),
            Condition::Attribute(test) => test.attribute == name,
            _ => false,
        })
}

/// Whether another part of the configuration takes values from a set.
fn is_referenced(config: &Config, source: &NvSet) -> bool {
    let is_source = |id: &Option<Text>| {
        id.is_some() && (*id == source.id || source.pairs.iter().any(|it| it.id == *id))
    };
    let mut found = false;
    config.for_each_set(|_, _, set| {
        found |= is_source(&set.id_ref) || set.pairs.iter().any(|it| is_source(&it.id_ref));
    });
    found
}

#[cfg(test)]
mod tests {
    use rota_cib::change::{Configure, NewValue, TicketAction, diff};
    use rota_cib::secret::REDACTED;
    use rota_protocol::ticket::TicketUpdate;

    use super::*;
    use crate::access::sample_requests;

    const CIB: &str = "<cib><configuration><crm_config>
        <cluster_property_set id='cib-bootstrap-options'><nvpair id='p0' name='site' value='v0'/></cluster_property_set>
        <cluster_property_set id='replication'><nvpair id='p1' name='db_REPL_INFO' value='v1'/>
          <nvpair id='p2' name='db-2_REPL_INFO' value='v2'/><nvpair id='p3' name='OVN_REPL_INFO' value='v3'/>
        </cluster_property_set></crm_config><resources>
        <master id='ms'><primitive id='db' class='ocf' provider='t' type='a'>
          <instance_attributes id='i'><nvpair id='i1' name='password' value='hidden'/></instance_attributes>
          <utilization id='u'><nvpair id='u1' name='cpu' value='11'/></utilization></primitive></master>
        <primitive id='db-2' class='ocf' provider='t' type='b'>
          <utilization id='w'><nvpair id='w1' name='cpu' value='22'/></utilization></primitive></resources>
        <constraints><rsc_location id='l' rsc='db-2'><rule id='r' score='1'>
          <expression id='e' attribute='rack' operation='defined'/></rule></rsc_location></constraints>
        </configuration></cib>";

    fn parse(xml: &str) -> Config {
        rota_cib::xml::read(xml.as_bytes()).unwrap().config
    }

    /// r1 runs `db`, as does r2.
    fn with_permissions<T>(test: impl FnOnce(&Permissions<'_>) -> T) -> T {
        let (config, caller, peer) = (&parse(CIB), &"r1".into(), "r2".into());
        let top_level = &config.resources[0];
        let service =
            Service { top_level, primitive: &top_level.primitives()[0], peers: [&peer].into() };
        test(&Permissions { caller, config, services: vec![service] })
    }

    fn edit(from: &str, to: &str) -> Result<Change, Denial> {
        let visible = CIB.replace("hidden", REDACTED);
        let edits = diff(&parse(&visible), &parse(&visible.replace(from, to)));
        let mut change = Change::Configure(Configure { edits, ..Configure::default() });
        with_permissions(|it| it.check_change(&mut change)).map(|()| change)
    }

    #[test]
    fn a_remote_node_submits_only_what_is_on_the_allow_list() {
        let is_allowed =
            |mut request| with_permissions(|it| it.check_request(&mut request).is_ok());
        let ticket = TicketUpdate::new("T".into(), vec![TicketAction::Grant]);
        let others =
            vec![ClientRequest::Ticket(ticket), ClientRequest::ReportCommand(Box::default())];
        for request in
            [sample_requests::administrative(), sample_requests::daemon_only(), others].concat()
        {
            assert!(!is_allowed(request.clone()), "{request:?}");
        }
        let dampened = |name: &str, seconds| {
            let (delay, write) =
                (Duration::from_secs(seconds), Some(("r1".into(), NewValue::Unset)));
            ClientRequest::Dampened(DampenedWrite {
                name: name.into(),
                delay,
                sets_delay: true,
                write,
            })
        };
        assert!(is_allowed(dampened("pingd", 5)));
        assert!(!is_allowed(dampened("pingd", 301)));
        assert!(!is_allowed(dampened("master-db", 5)));
        assert!(!is_allowed(dampened("terminate", 0)));
    }

    #[test]
    fn a_clone_instance_sets_only_its_own_attributes_on_its_peers() {
        let may_set = |node: &str, name| {
            with_permissions(|it| it.check_attribute(&node.into(), name).is_ok())
        };
        for name in ["master-db", "master-db:1", "db-bootstrap", "lsn_location"] {
            assert!(may_set("r2", name) && !may_set("n1", name), "{name}");
        }
        for name in ["master-db-2", "db-2-bootstrap", "master-dbx", "rack", "standby", "#health-db"]
        {
            assert!(may_set("r1", name) && !may_set("r2", name), "{name}");
        }
        for name in ["terminate", "fail-count-db", "masakari-notified", "evacuate", "#rota-denied"]
        {
            assert!(!may_set("r1", name) && !may_set("r2", name), "{name}");
        }
    }

    #[test]
    fn a_promotable_instance_sets_no_property_of_the_cluster_or_of_another_resource() {
        assert!(edit("v1", "r1").is_ok() && edit("v3", "r1").is_ok());
        for (from, to, name) in [
            ("v0", "x", "site"),
            ("v2", "r1", "db-2_REPL_INFO"),
            ("OVN_REPL_INFO", "stonith-enabled", "stonith-enabled"),
        ] {
            assert_eq!(edit(from, to), Err(Denial::Property(name.into())));
        }
        assert!(edit("id='replication'", "id='replication' score='9'").is_err());
    }

    #[test]
    fn a_utilization_update_keeps_the_secrets_and_changes_nothing_else() {
        let Ok(Change::Configure(allowed)) = edit("'11'", "'12'") else { panic!("denied") };
        assert_eq!(allowed.edits, diff(&parse(CIB), &parse(&CIB.replace("'11'", "'12'"))));
        assert_eq!(edit("'22'", "'23'"), Err(Denial::Edit("db-2".into())));
        assert!(edit("type='a'", "type='c'").is_err());
        assert!(edit("id='u1' name='cpu' value='11'", "id-ref='i1'").is_err());
    }
}
