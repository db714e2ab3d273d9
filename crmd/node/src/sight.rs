//! What a node knows at one moment. Taken in its loop it costs next to nothing; reports and documents
//! are made of it elsewhere, however large the configuration is.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rota_cib::Cib;
use rota_cib::zone::Zone;
use rota_ids::{NodeId, Term, Text, WallTime};
use rota_membership::Hearing;
use rota_replica::LogStore;

use crate::cib;
use crate::consensus::consistency::ReplicaStatus;
use crate::consensus::stall::CommitStall;
use crate::node::Node;
use crate::protocol::doings::Doings;
use crate::protocol::entry::OperationResult;
use crate::state::ClusterState;
use crate::story::Story;

/// What a node knows at one moment.
#[derive(Clone, Debug)]
pub struct Sight {
    /// What the log has made; the Cib in it is shared.
    pub state: ClusterState,
    /// Who leads, if known.
    pub leader: Option<NodeId>,
    /// Whether this node may act.
    pub quorum: bool,
    /// The term of the log.
    pub term: Term,
    /// Who votes.
    pub voters: BTreeSet<NodeId>,
    /// Who hears whom.
    pub hearing: Hearing,
    /// Members that have said goodbye: without a majority no view follows.
    pub departed: BTreeSet<NodeId>,
    /// What is going on.
    pub doings: Doings,
    /// Why resources do not run or are left alone; known to the DC only.
    pub stuck: BTreeMap<Text, Text>,
    /// What dates without a zone mean.
    pub zone: Zone,
    /// The release and replica health of each reachable node that reports them.
    pub replicas: BTreeMap<NodeId, ReplicaStatus>,
    /// Without quorum: what this node did by itself and could tell nobody.
    untold: Vec<OperationResult>,
    /// Whether a two-node fence race is undecided.
    pub(crate) is_racing: bool,
    /// Why this node, the only voter, does not elect itself.
    pub(crate) awaited_peer: Option<Story>,
    /// Why nothing can be committed, if disks are the cause.
    pub(crate) stall: Option<CommitStall>,
}

impl Sight {
    /// What this node knows now.
    pub fn of<S: LogStore>(node: &Node<S>) -> Self {
        let quorum = node.is_quorate();
        let untold = node.execution.uncommitted().filter(|_| !quorum).cloned().collect();
        let members = &node.state().view.members;
        let departed = node.goodbyes().filter(|(peer, life)| members.get(peer) == Some(life));
        let replicas = node.replica_statuses();
        let is_sound = |id: &NodeId| replicas.get(id).is_none_or(|status| !status.diverged);
        Self {
            departed: departed.map(|(peer, _)| peer).collect(),
            state: node.state().clone(),
            leader: node.leader().filter(is_sound),
            quorum,
            term: node.replica().term(),
            voters: node.members().voters,
            hearing: node.hearing().clone(),
            doings: node.doings(),
            stuck: node.stuck(),
            zone: node.zone().clone(),
            replicas,
            untold,
            is_racing: node.is_racing(),
            awaited_peer: node.awaited_peer(),
            stall: node.commit_stall().cloned(),
        }
    }

    /// The highest feature level that a member supports; none if it has not reported one.
    pub fn supported_level(&self, node: NodeId) -> Option<u32> {
        self.state.view.members.get(&node)?;
        let announced = self.state.level_of(self.state.name_of(node)?);
        let is_current = announced > 0 && self.state.reached <= announced;
        self.replicas.get(&node).map(|status| status.level).or(is_current.then_some(announced))
    }

    /// The Cib as this node knows it: the log's, with what is under way, and without quorum also
    /// with what this node did by itself.
    pub fn cib(&self) -> Arc<Cib> {
        let mut cib = Arc::clone(&self.state.cib);
        for result in &self.untold {
            let Some(member) = self.state.node_named(&result.node) else { continue };
            for change in cib::changes_of_result(&cib, member.id, result) {
                // What does not apply is not worth hiding the rest of the status.
                let _ =
                    rota_cib::change::apply(Arc::make_mut(&mut cib), &change, WallTime::default());
            }
        }
        for change in self.uncommitted_losses() {
            let _ = rota_cib::change::apply(Arc::make_mut(&mut cib), &change, WallTime::default());
        }
        if self.doings.orders.iter().any(|going| going.begun.is_some()) {
            self.doings.write_into(Arc::make_mut(&mut cib));
        }
        cib
    }

    /// Without quorum no membership records a loss, and clients would see an unclean node as online.
    fn uncommitted_losses(&self) -> impl Iterator<Item = rota_cib::change::Change> {
        let is_lost = |node: &&NodeId| {
            !self.quorum && !self.hearing.rows.contains_key(node) && !self.departed.contains(node)
        };
        let lost = self.state.view.members.keys().filter(is_lost);
        lost.filter_map(|node| {
            Some(cib::node_lost(*node, self.state.name_of(*node)?, self.state.runs_nothing(*node)))
        })
        .flatten()
    }
}
