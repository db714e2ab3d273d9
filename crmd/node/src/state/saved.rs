//! The part of the cluster state that is saved outside the Raft log, and its way back.

use std::collections::BTreeMap;
use std::sync::Arc;

use rota_cib::Cib;
use rota_cib::nvset::{NvPair, NvSet};
use rota_ids::{Incarnation, NodeId, Text, ViewId, WallTime};

use super::ClusterState;

impl ClusterState {
    /// What administrators have configured: resources, nodes, keys and links. Whatever the cluster has
    /// observed is left out, because it would be outdated by the time of a restore.
    #[must_use]
    pub fn without_status(&self) -> Self {
        let mut header = self.cib.header.clone();
        (header.version.num_updates, header.dc_uuid) = (0, None);
        let cib = Cib { header, config: self.cib.config.clone(), status: Default::default() };
        Self {
            name: self.name.clone(),
            cib: Arc::new(cib),
            roster: self.roster.clone(),
            highest_id: self.highest_id,
            witnesses: self.witnesses.clone(),
            remotes: Arc::new(self.remotes.without_sessions(1)),
            instances: self.instances.as_ref().map(|_| Arc::default()),
            keys: self.keys.clone(),
            left_with_keys: self.left_with_keys.clone(),
            links: self.links.clone(),
            lost_after: self.lost_after,
            link_priorities: self.link_priorities.clone(),
            link_mode: self.link_mode,
            reached: self.reached,
            ..Self::default()
        }
    }

    /// Turns a [`Self::without_status`] into a state in which these members have just joined.
    /// Memberships and sessions are numbered from `serial`, which must exceed all earlier numbers.
    ///
    /// Remote nodes may be running resources, and cannot be probed until they have reconnected. A
    /// cluster that has any therefore resumes in maintenance mode.
    ///
    /// # Errors
    /// When the configuration contradicts the list of nodes.
    pub fn resumed(
        mut self,
        members: BTreeMap<NodeId, Incarnation>,
        serial: u64,
        at: WallTime,
    ) -> Result<Self, Text> {
        self.view.id = ViewId(serial);
        if self.remotes().len() > 0 {
            self.remotes = Arc::new(self.remotes.without_sessions(serial));
            let remotes: Vec<_> =
                self.remotes().map(|it| (it.node.id, it.node.name.clone())).collect();
            self.change_all(crate::cib::remotes_enrolled(&self.cib, &remotes), at)?;
            set_maintenance_mode(Arc::make_mut(&mut self.cib));
        }
        self.install(&self.view.next(members, &BTreeMap::new()), at, &mut Vec::new())?;
        self.project(at, &mut Vec::new());
        Ok(self)
    }
}

fn set_maintenance_mode(cib: &mut Cib) {
    const SET: &str = "cib-bootstrap-options";
    const NAME: &str = "maintenance-mode";
    let pair = NvPair {
        id: Some(format!("{SET}-{NAME}").into()),
        name: Some(NAME.into()),
        value: Some("true".into()),
        ..NvPair::default()
    };
    let sets = &mut cib.config.properties;
    match sets.iter_mut().find(|set| set.id.as_deref() == Some(SET)) {
        Some(set) => {
            set.pairs.retain(|old| old.name != pair.name);
            set.pairs.push(pair);
        }
        None => sets.push(NvSet { id: Some(SET.into()), pairs: vec![pair], ..NvSet::default() }),
    }
}
