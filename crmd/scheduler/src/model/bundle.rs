//! Queries about bundles and their replicas.

use crate::model::{NodeIdx, ResourceIdx, WorkingSet};

impl WorkingSet<'_> {
    /// Whether a resource is part of a bundle.
    pub(crate) fn in_bundle(&self, mut rid: ResourceIdx) -> bool {
        while let Some(parent) = self.rscs[rid].parent {
            if self.rscs[parent].is_bundle() {
                return true;
            }
            rid = parent;
        }
        false
    }

    /// Whether a resource runs inside a bundle's container.
    pub(crate) fn runs_inside_replica(&self, rid: ResourceIdx) -> bool {
        let rsc = &self.rscs[rid];
        rsc.container.is_some() && rsc.remote_node.is_none() && self.in_bundle(rid)
    }

    /// Whether a node is the guest node of a bundle replica.
    pub(crate) fn is_replica_node(&self, nid: NodeIdx) -> bool {
        self.nodes[nid].connection.is_some_and(|connection| self.in_bundle(connection))
    }

    /// The bundled instance that belongs to this replica node.
    pub(crate) fn replica_child(&self, clone: ResourceIdx, nid: NodeIdx) -> Option<ResourceIdx> {
        let bundle = self.rscs[self.rscs[clone].parent?].bundle_conf()?;
        bundle.replicas.iter().find(|r| r.node == Some(nid)).and_then(|r| r.child)
    }

    /// For a bundle replica's connection resource, the replica's container.
    pub(crate) fn connection_container(&self, rid: ResourceIdx) -> Option<ResourceIdx> {
        let rsc = &self.rscs[rid];
        rsc.container.filter(|_| rsc.remote_node.is_some() && self.in_bundle(rid))
    }
}
