//! Manual confirmation of fencing.

use rota_fencing::Verdict;
use rota_ids::{NodeName, Text};
use rota_replica::LogStore;

use crate::node::Node;

impl<S: LogStore> Node<S> {
    /// The verdict for a manual confirmation. It is refused for a node that is still alive.
    pub(in crate::node) fn confirmation(
        &self,
        target: &NodeName,
        by: Text,
    ) -> Result<Verdict, Text> {
        let Some(member) = self.state.node_named(target) else {
            return Err(format!("{target} is not a node; 'rota status' lists them").into());
        };
        let heard = self.neighbours.audible_life_of(member.id);
        let unclean = self.state.node_state(member.id).lost();
        let displaced = heard.and_then(|heard| self.state.displaced_by(member.id, heard));
        let left = || self.state.life_left_behind(member.id);
        let rival = self.incarnation_of_rival(member.id);
        let Some(life) = unclean.or_else(left).or(displaced).or(rival) else {
            if heard.is_none() && !self.is_quorate() {
                return Err(format!(
                    "cannot confirm fencing of {target}: this partition has no quorum. Start another node, or run \
                     'rota cluster recover' if the majority is permanently lost"
                )
                .into());
            }
            return Err(format!(
                "{target} is not unclean: there is nothing to confirm ('rota status' shows it)"
            )
            .into());
        };
        let is_itself = |heard| !self.state.is_copy(member.id, heard) && displaced != Some(life);
        if heard.is_some_and(is_itself) {
            return Err(format!(
                "cannot confirm fencing: {target} is not off: it is sending heartbeats. Power \
                 the node off first"
            )
            .into());
        }
        if self.is_remote_alive(target) {
            return Err(format!(
                "cannot confirm fencing: {target} is not off: its rota-remoted daemon still \
                 answers over UDP, so resources may be running there. Power the node off first"
            )
            .into());
        }
        let proof = rota_fencing::Proof::Administrator { who: by };
        let in_place_of = heard.filter(|_| displaced == Some(life));
        Ok(Verdict { in_place_of, ..Verdict::new(target.clone(), Some(life), proof) })
    }
}
