//! Queries about bundles and their replicas.

use crate::model::{Nid, Rid, World};

impl World<'_> {
    /// Whether a resource is part of a bundle.
    pub(crate) fn in_bundle(&self, mut rid: Rid) -> bool {
        while let Some(parent) = self.rscs[rid].parent {
            if self.rscs[parent].is_bundle() {
                return true;
            }
            rid = parent;
        }
        false
    }

    /// Whether a resource runs inside a bundle's container.
    pub(crate) fn is_inside_of_replica(&self, rid: Rid) -> bool {
        let rsc = &self.rscs[rid];
        rsc.container.is_some() && rsc.serves.is_none() && self.in_bundle(rid)
    }

    /// Whether a node is the guest node of a bundle replica.
    pub(crate) fn is_replica(&self, nid: Nid) -> bool {
        self.nodes[nid].connection.is_some_and(|connection| self.in_bundle(connection))
    }

    /// The bundled instance that belongs to this replica node.
    pub(crate) fn replica_child(&self, clone: Rid, nid: Nid) -> Option<Rid> {
        let bundle = self.rscs[self.rscs[clone].parent?].bundle_conf()?;
        bundle.replicas.iter().find(|r| r.node == Some(nid)).and_then(|r| r.child)
    }

    /// The container of the replica that a connection leads to.
    pub(crate) fn replica_behind(&self, rid: Rid) -> Option<Rid> {
        let rsc = &self.rscs[rid];
        rsc.container.filter(|_| rsc.serves.is_some() && self.in_bundle(rid))
    }
}
