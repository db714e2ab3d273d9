//! Activity reports, which the DC sends to the other members.

use std::collections::BTreeMap;

use rota_ids::Text;
use rota_replica::LogStore;

use crate::event::{Effect, Now};
use crate::fencing::progress;
use crate::protocol::doings::Doings;
use crate::protocol::message::Message;

use super::Node;

impl<S: LogStore> Node<S> {
    /// The cluster's current activity, as far as this node knows.
    pub fn doings(&self) -> Doings {
        let mut doings = match &self.controller {
            Some(controller) => {
                let fencing = self.fencing_jobs();
                let fencing = fencing.into_iter().map(|(node, phase)| {
                    self.starving(&node, &phase).unwrap_or_else(|| progress(node, &phase))
                });
                let fencing = fencing.chain(self.waiting_requests()).collect();
                Doings { fencing, ..controller.doings(&self.state) }
            }
            None => self.heard.doings().clone(),
        };
        doings.fencing.extend(self.race_now());
        doings
    }

    /// Why resources are stopped or blocked; empty unless this node is the DC.
    pub fn stuck(&self) -> BTreeMap<Text, Text> {
        self.controller.as_ref().map(|controller| controller.stuck().clone()).unwrap_or_default()
    }

    /// The current activity as text.
    pub fn pending(&self) -> Vec<Text> {
        self.doings().in_words()
    }

    pub(super) fn tell_doings(&mut self, now: Now) {
        self.heard.forget_what_is_old(now.moment);
        let Some(controller) = &self.controller else { return };
        let is_idle = controller.is_idle() && !controller.was_refused() && self.fencing.is_idle();
        let mut teller = std::mem::take(&mut self.teller);
        let told = teller.due(now.moment, is_idle, || self.doings());
        self.teller = teller;
        let Some(doings) = told else { return };
        let members = self.state.view.members.keys().copied();
        for to in members.filter(|node| *node != self.config.me) {
            let message = Message::Doings(Box::new(doings.clone()));
            self.todo.push(Effect::Peer { to, message });
        }
    }
}
