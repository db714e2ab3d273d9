//! Clones with their instances.

use std::iter::once;
use std::sync::Arc;

use rota_cib::resource::{AgentClass, CloneChild, Primitive};
use rota_cib::{Score, Text, options};

use super::{Inherited, Instance, Maker};
use super::{New, add, mark_orphan, meta};
use crate::model::{CloneConf, Kind, Node, NodeSort, Rid};
use crate::values::Pairs;

/// Limit on clone instances and bundle replicas. The configuration accepts any number, and each needs a table row.
pub(crate) const INSTANCES_MAX: usize = 1000;

impl<'a> Maker<'_, 'a> {
    /// The default `clone-max`. It excludes the nodes of bundles that are configured after the clone.
    pub(super) fn known_nodes(&self) -> usize {
        let known =
            |n: &&Node| n.sort != NodeSort::Ping && !(n.from_bundle && n.container.is_none());
        self.world.nodes.iter().filter(known).count()
    }

    pub fn clone_set(&mut self, c: &'a rota_cib::resource::Clone_) -> Rid {
        let said = self.said(&c.meta, None, &Pairs::new(), None);
        let pairs = self.with_defaults(said.clone(), None);
        let conf = self.clone_conf(c, &pairs);
        let CloneConf { max, unique, promotable, .. } = conf;
        let notify = options::NOTIFY.of(&pairs);
        let inherited = Inherited { meta: said, params: vec![c.parameters.iter().collect()] };
        let meta = Arc::new(meta(pairs, &self.world.opts, false, false, true));
        let whole = Instance { number: None, unique, notify, promotable };
        let new =
            New { id: &c.id, kind: Kind::Clone(Box::new(conf)), prim: None, parent: None, meta };
        let rid = add(self.world, new, whole);
        let prims = match &c.child {
            CloneChild::Primitive(p) => vec![self.conf(p, &inherited)],
            CloneChild::Group(g) => self.group_confs(g, &inherited),
        };
        let mut names: Vec<Text> = Vec::new();
        match &c.child {
            CloneChild::Primitive(p) => names.push(p.id.clone()),
            CloneChild::Group(g) => {
                names.extend(once(&g.id).chain(g.members.iter().map(|m| &m.id)).cloned());
            }
        }
        for name in names {
            self.world.clone_of.insert(name, rid);
        }
        // With `clone-max=0`, keep one orphan instance to represent anything still running.
        for n in 0..max.max(1) {
            let instance = Instance { number: Some(n), unique, notify, promotable };
            let child = match &c.child {
                CloneChild::Primitive(p) => {
                    self.primitive(p, prims[0], Some(rid), &inherited, instance)
                }
                CloneChild::Group(g) => self.group(g, &prims, Some(rid), &inherited, instance),
            };
            if max == 0 {
                mark_orphan(self.world, child);
            }
            self.world.rscs[rid].children.push(child);
        }
        rid
    }

    /// The options of a clone, from its meta attributes.
    fn clone_conf(&self, c: &rota_cib::resource::Clone_, pairs: &Pairs) -> CloneConf {
        let count = |score: Score| score.value().max(0) as usize;
        let promotable = c.written_as_master || options::PROMOTABLE.of(pairs);
        let per_node = count(options::CLONE_NODE_MAX.of(pairs));
        // "Pacemaker Explained", "Clone Options": by default true where a node may have several.
        let wants_unique = options::GLOBALLY_UNIQUE.said(pairs).unwrap_or(per_node > 1);
        let unique = wants_unique && !self.has_plain_service(&c.child);
        let members = self.known_nodes().max(1);
        // A clone that falls back to anonymous has at most one instance per node.
        let most = if wants_unique && !unique { members } else { INSTANCES_MAX.max(members) };
        let max = options::CLONE_MAX.said(pairs).map_or(members, count).min(most);
        CloneConf {
            max,
            node_max: if unique { per_node } else { per_node.min(1) },
            promoted_max: if promotable { count(options::PROMOTED_MAX.of(pairs)) } else { 0 },
            promoted_node_max: if promotable {
                count(options::PROMOTED_NODE_MAX.of(pairs))
            } else {
                0
            },
            promotable,
            unique,
            wants_unique,
            ordered: options::ORDERED.of(pairs),
            interleave: options::INTERLEAVE.of(pairs),
            min: count(options::CLONE_MIN.of(pairs)),
        }
    }

    /// Whether a service is cloned whose class cannot tell instances apart.
    pub(super) fn has_plain_service(&self, child: &CloneChild) -> bool {
        let plain = |p: &Primitive| {
            let template =
                p.template.as_ref().and_then(|t| self.templates.get(t.as_str()).copied());
            let class = p.class.as_ref().or(template.and_then(|t| t.class.as_ref()));
            matches!(class, Some(AgentClass::Lsb | AgentClass::Systemd | AgentClass::Service))
                || matches!(class, Some(AgentClass::Other(c)) if c == "upstart" || c == "nagios")
        };
        match child {
            CloneChild::Primitive(p) => plain(p),
            CloneChild::Group(g) => g.members.iter().any(plain),
        }
    }
}
