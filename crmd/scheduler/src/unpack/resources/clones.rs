//! Unpacks clones and creates their instances.

use std::iter::once;
use std::sync::Arc;

use rota_cib::resource::{AgentClass, CloneChild, Primitive};
use rota_cib::{Score, Text, options};

use super::{CloneFlags, InheritedAttributes, ResourceBuilder};
use super::{NewResource, add_resource, copy_instance, mark_orphan, parse_meta};
use crate::model::{CloneConf, Node, NodeType, ResourceIdx, ResourceKind};
use crate::nvset_resolver::NvPairs;

/// Limit on clone instances and bundle replicas. The configuration accepts any number, and each needs a table row.
pub(crate) const INSTANCES_MAX: usize = 1000;

impl<'a> ResourceBuilder<'_, 'a> {
    /// The default `clone-max`. It excludes the nodes of bundles that are configured after the clone.
    pub(super) fn default_clone_max(&self) -> usize {
        let known =
            |n: &&Node| n.kind != NodeType::Ping && !(n.from_bundle && n.container.is_none());
        self.world.nodes.iter().filter(known).count()
    }

    pub fn add_clone(&mut self, c: &'a rota_cib::resource::Clone_) -> ResourceIdx {
        let explicit_meta = self.explicit_meta(&c.meta, None, &NvPairs::new(), None);
        let pairs = self.with_defaults(explicit_meta.clone(), None);
        let conf = self.clone_conf(c, &pairs);
        let CloneConf { max, unique, promotable, .. } = conf;
        let notify = options::NOTIFY.get_or_default(&pairs);
        let inherited = InheritedAttributes {
            meta: explicit_meta,
            params: vec![c.parameters.iter().collect()],
        };
        let meta = Arc::new(parse_meta(pairs, &self.world.props, false, false, true));
        let clone_flags = CloneFlags { instance_number: None, unique, notify, promotable };
        let new = NewResource {
            id: &c.id,
            kind: ResourceKind::Clone(Box::new(conf)),
            primitive_index: None,
            parent: None,
            meta,
        };
        let rid = add_resource(self.world, new, clone_flags);
        let prims = match &c.child {
            CloneChild::Primitive(p) => vec![self.add_primitive_conf(p, &inherited)],
            CloneChild::Group(g) => self.add_member_confs(g, &inherited),
        };
        let mut names: Vec<Text> = Vec::new();
        match &c.child {
            CloneChild::Primitive(p) => names.push(p.id.clone()),
            CloneChild::Group(g) => {
                names.extend(once(&g.id).chain(g.members.iter().map(|m| &m.id)).cloned());
            }
        }
        for name in names {
            self.world.clone_by_child_id.insert(name, rid);
        }
        let flags = CloneFlags { instance_number: Some(0), ..clone_flags };
        let first = match &c.child {
            CloneChild::Primitive(p) => {
                self.add_primitive(p, prims[0], Some(rid), &inherited, flags)
            }
            CloneChild::Group(g) => self.add_group(g, &prims, Some(rid), &inherited, flags),
        };
        self.world.rscs[rid].children.push(first);
        // With `clone-max=0`, keep one orphan instance to represent anything still running.
        if max == 0 {
            mark_orphan(self.world, first);
        }
        for number in 1..max {
            copy_instance(self.world, first, rid, number);
        }
        rid
    }

    /// The options of a clone, from its meta attributes.
    fn clone_conf(&self, c: &rota_cib::resource::Clone_, pairs: &NvPairs) -> CloneConf {
        let count = |score: Score| score.value().max(0) as usize;
        let promotable = c.written_as_master || options::PROMOTABLE.get_or_default(pairs);
        let per_node = count(options::CLONE_NODE_MAX.get_or_default(pairs));
        // `globally-unique` defaults to true if `clone-node-max` > 1 ("Pacemaker Explained", "Clone Options").
        let unique_requested = options::GLOBALLY_UNIQUE.get(pairs).unwrap_or(per_node > 1);
        let unique = unique_requested && !self.lacks_unique_support(&c.child);
        let members = self.default_clone_max().max(1);
        // A clone that falls back to anonymous has at most one instance per node.
        let limit = if unique_requested && !unique { members } else { INSTANCES_MAX.max(members) };
        let max = options::CLONE_MAX.get(pairs).map_or(members, count).min(limit);
        CloneConf {
            max,
            node_max: if unique { per_node } else { per_node.min(1) },
            promoted_max: if promotable {
                count(options::PROMOTED_MAX.get_or_default(pairs))
            } else {
                0
            },
            promoted_node_max: if promotable {
                count(options::PROMOTED_NODE_MAX.get_or_default(pairs))
            } else {
                0
            },
            promotable,
            unique,
            unique_requested,
            ordered: options::ORDERED.get_or_default(pairs),
            interleave: options::INTERLEAVE.get_or_default(pairs),
            min: count(options::CLONE_MIN.get_or_default(pairs)),
        }
    }

    /// Whether the cloned resource has an agent class, such as `systemd`, that cannot support `globally-unique`.
    pub(super) fn lacks_unique_support(&self, child: &CloneChild) -> bool {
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
