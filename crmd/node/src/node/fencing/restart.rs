//! Runs the check of a sole voter's log; see [`crate::fencing::RestartCheck`].

use std::time::Duration;

use rota_executor::order::Token;
use rota_fencing::lifecycle::NodeState;
use rota_fencing::two_node::{LogState, is_own_latest_log};
use rota_fencing::{Action, Reply};
use rota_ids::{NodeId, NodeName, Text};
use rota_replica::{LogStore, Role};

use crate::event::{Effect, Now};
use crate::node::Node;
use crate::protocol::level::INSTANCES;
use crate::protocol::message::Message;
use crate::retries::Retry;
use crate::story::{PEER_IS_ON, Story};

/// How long the peer may take to respond where fencing is disabled, as after any cold start.
const WAIT_WITHOUT_FENCING: Duration = Duration::from_secs(20);

/// A running peer has responded by then, so a wait is worth reporting.
const REPORT_AFTER: Duration = Duration::from_secs(2);

impl<S: LogStore> Node<S> {
    /// Lets this node elect itself once its log is known to be current.
    pub(in crate::node) fn check_restart(&mut self, now: Now) {
        if self.fencing.restart.is_none() {
            return;
        }
        if self.replica.is_sole_voter() {
            if let Some(peer) = self.unchecked_peer() {
                return self.check_peer(now, peer);
            }
        // A node that is catching up may pass through an old membership in which it voted alone.
        } else if !self.state.is_member(self.config.me, self.config.life) {
            self.fencing.restart.iter_mut().for_each(|check| check.obstacle = None);
            return;
        }
        self.fencing.restart = None;
        self.replica.allow_self_election(true);
    }

    /// A node that may have been in charge since this node's log was written.
    fn unchecked_peer(&self) -> Option<NodeId> {
        let (check, state) = (self.fencing.restart.as_ref()?, &self.state);
        let is_current = is_own_latest_log(state.node_state(self.config.me), self.config.life);
        // An earlier release does not answer the query.
        if is_current || state.level() < INSTANCES || !self.replica.is_sole_voter() {
            return None;
        }
        state.roster.keys().copied().find(|node| {
            *node != self.config.me
                && !state.is_witness(*node)
                && state.node_state(*node) != NodeState::Unknown
                && !check.cleared.contains(node)
        })
    }

    fn check_peer(&mut self, now: Now, peer: NodeId) {
        let is_reachable = self.neighbours.audible_life_of(peer).is_some();
        if self.retries.take_turn(Retry::QueryLog, now.moment) {
            self.todo.push(Effect::Peer { to: peer, message: Message::QueryLog });
        }
        let Some(check) = &mut self.fencing.restart else { return };
        let (waited, result) = (now.moment.since(check.since), check.take_result());
        if is_reachable {
            return;
        }
        match result {
            Some((off, None)) => check.cleared.extend([off]),
            Some((peer, Some(Reply::On))) => self.wait_for(peer, PEER_IS_ON.into()),
            Some((peer, Some(reply))) => {
                self.wait_for(peer, format!("the peer's power status is unknown: {reply}").into());
            }
            None if !rota_policy::fences(&self.state.cib, now.wall, &self.zone) => {
                check.cleared.extend((waited >= WAIT_WITHOUT_FENCING).then_some(peer));
            }
            None if check.is_query_due(now.moment)
                && !self.query_power(now, peer)
                && waited >= REPORT_AFTER =>
            {
                self.wait_for(
                    peer,
                    "the peer does not respond, and no fence device reports its power status"
                        .into(),
                );
            }
            None => {}
        }
    }

    /// Asks the peer's fence devices for its power status. Returns whether it has any.
    fn query_power(&mut self, now: Now, peer: NodeId) -> bool {
        let Some(name) = self.state.name_of(peer).cloned() else { return false };
        let devices = self.race_devices(now, &name).into_iter();
        let devices: Vec<_> = devices
            .filter(|device| device.fences(&name))
            .filter_map(|device| Some((device.targets.plug(&name)?, device)))
            .collect();
        let Some(check) = self.fencing.restart.as_mut().filter(|_| !devices.is_empty()) else {
            return false;
        };
        let me = self.config.me;
        let token = Token { term: self.replica.term(), view: self.state.view.id, transition: 0 };
        for (attempt, (plug, device)) in
            check.begin_query(peer, devices.len()).into_iter().zip(devices)
        {
            let run = rota_fencing::Effect::Run {
                attempt,
                executor: me,
                timeout: device.timeouts.status,
                device: device.id,
                action: Action::Status,
                target: name.clone(),
                plug,
            };
            if let Some((_, order)) = self.device_order(now, run, token, |_| false) {
                self.drive(now, me, order);
            }
        }
        true
    }

    fn wait_for(&mut self, peer: NodeId, why: Text) {
        let Some(check) = &mut self.fencing.restart else { return };
        let obstacle = Some((peer, why));
        if check.obstacle != obstacle {
            check.obstacle = obstacle;
            self.todo.extend(self.awaited_peer().map(Effect::Tale));
        }
    }

    /// Why this node, the only voter, does not elect itself.
    pub(crate) fn awaited_peer(&self) -> Option<Story> {
        let (peer, why) = self.fencing.restart.as_ref()?.obstacle.clone()?;
        Some(Story::AwaitsPeer { peer: self.state.name_of(peer)?.clone(), why })
    }

    /// Answers [`Message::QueryLog`].
    pub(in crate::node) fn report_log_state(&mut self, to: NodeId) {
        self.todo.push(Effect::Peer { to, message: Message::LogState(self.log_state()) });
    }

    fn log_state(&self) -> LogState {
        let (last, is_sole_voter) = (self.replica.last_position(), self.replica.is_sole_voter());
        let leads = matches!(self.replica.role(), Role::Leader | Role::Elected);
        LogState {
            last: (last.term, last.index.0),
            is_sole_voter,
            is_in_charge: leads || is_sole_voter && self.fencing.restart.is_none(),
        }
    }

    /// The peer has answered [`Message::QueryLog`].
    pub(in crate::node) fn compare_logs(&mut self, peer: NodeId, theirs: LogState) {
        if self.unchecked_peer() != Some(peer) {
            return;
        }
        if self.log_state().supersedes(theirs, self.config.me < peer) {
            self.fencing.restart.iter_mut().for_each(|check| check.cleared.extend([peer]));
        } else {
            self.wait_for(peer, "the peer has a newer Raft log, or is already the DC".into());
        }
    }

    /// An administrator confirms that a node is down. Returns whether the check was waiting for that.
    pub(in crate::node) fn confirm_peer_down(&mut self, target: &NodeName) -> bool {
        let peer = self.unchecked_peer().filter(|peer| {
            self.state.name_of(*peer) == Some(target)
                && self.neighbours.audible_life_of(*peer).is_none()
        });
        peer.zip(self.fencing.restart.as_mut())
            .is_some_and(|(peer, check)| check.cleared.insert(peer))
    }
}
