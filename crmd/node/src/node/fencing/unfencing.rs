//! Periodic fencing work, and unfencing.

use std::collections::BTreeSet;
use std::time::Duration;

use rota_cib::change::NewValue;
use rota_fencing::lifecycle::PowerState;
use rota_fencing::{Action, AttemptId, Device, HistoryEntry, Mistaken, Outcome, Reply, Wish};
use rota_ids::{NodeName, Text};
use rota_replica::LogStore;

use crate::cib;
use crate::consensus::proposals::Purpose;
use crate::controller::Controller;
use crate::event::{Now, Shown};
use crate::fencing::{Step, configured, strangers};
use crate::protocol::entry::Entry;
use crate::protocol::message::DeviceOrder;
use crate::retries::Retry;
use rota_executor::order::Token;

use crate::node::Node;

impl<S: LogStore> Node<S> {
    /// Does the fencing work that is due.
    pub(in crate::node) fn advance_fencing(&mut self, now: Now) {
        if self.fencing.needs_refresh && self.fencing.fencer.jobs().next().is_some() {
            self.tell_fencer_the_world(now);
        }
        self.wake_fencer(now);
        self.advance_manual_requests(now);
        self.release_held_shots(now);
        self.note_strangers(now);
        self.switch_on_what_is_owed(now);
        self.let_in(now);
        if let Some(controller) = &self.controller {
            self.fencing.requested.repeat(now, controller.token(&self.state), &mut self.todo);
        }
    }

    /// Loads what earlier DCs recorded: devices that control the wrong host, and hosts that are to stay off.
    pub(in crate::node) fn recall_fencing(&mut self, now: Now) {
        let held = self.state.power_changes().filter(|(_, power)| *power == PowerState::HeldOff);
        for target in held.map(|(target, _)| target.clone()).collect::<Vec<_>>() {
            self.fencer_step(now, rota_fencing::Event::LeftOff { target });
        }
        let known = strangers::known(&self.state, now.wall, &self.zone).into_iter();
        for mistaken in known.chain(self.fencing.two_node.mistaken.clone()) {
            self.fencer_step(now, rota_fencing::Event::Mistaken(Box::new(mistaken)));
        }
    }

    /// Takes power status reports. A device that reports a reachable node as off controls another host, and is not used
    /// until it reports correctly.
    pub(in crate::node) fn devices_looked(&mut self, now: Now, shown: Vec<Shown>) {
        let devices = configured::devices(&self.state, now.wall, &self.zone);
        let topology = configured::topology(&self.state);
        let own = (self.config.me, self.config.life);
        let heard = self.neighbours.audible().chain([own]);
        let heard: BTreeSet<NodeName> =
            heard.filter_map(|(id, _)| self.state.name_of(id).cloned()).collect();
        for Shown { target, device, misleads } in shown {
            let is_it = |known: &Mistaken| known.target == target && known.device.id == device;
            if !misleads {
                self.fencing
                    .two_node
                    .mistaken
                    .retain(|known| !is_it(known) || !known.is_over(&heard));
                let heard = heard.clone();
                self.fencer_step(now, rota_fencing::Event::ShownOn { target, device, heard });
                continue;
            }
            // One of two power supplies may be off while the other one is not.
            let is_plain = |known: &&Device| {
                known.id == device && known.shows_power() && topology.stands_alone(&target, &device)
            };
            if let Some(device) = devices.iter().find(is_plain).cloned() {
                let names = self.state.roster.values().map(|member| &member.name);
                let silent = names.filter(|name| !heard.contains(*name)).cloned().collect();
                let is_same = |one: &Mistaken| is_it(one) && one.device == device;
                if self.fencing.two_node.mistaken.iter().any(is_same) {
                    continue;
                }
                self.fencing.two_node.mistaken.retain(|one| !is_it(one));
                let mistaken = Mistaken { target: target.clone(), device, silent: Some(silent) };
                self.fencing.two_node.mistaken.push(mistaken.clone());
                self.fencer_step(now, rota_fencing::Event::Mistaken(Box::new(mistaken)));
            }
        }
    }

    /// Updates the log's record of devices that control the wrong host to match the fencer's.
    fn note_strangers(&mut self, now: Now) {
        if self.controller.is_none() || !self.retries.is_due(Retry::TellStrangers, now.moment) {
            return;
        }
        let strangers = self.fencing.fencer.suspected();
        let noted =
            self.state.private.iter().filter(|(_, it)| it.contains_key(strangers::ATTRIBUTE));
        let mut names: BTreeSet<&NodeName> = noted.map(|(name, _)| name).collect();
        names.extend(strangers.filter_map(|name| Some(&self.state.node_named(name)?.name)));
        let known = names.into_iter().map(|name| {
            (
                name,
                strangers::words(self.fencing.fencer.strangers().filter(|one| one.target == *name)),
            )
        });
        let is_news = |(name, words): &(&NodeName, Text)| {
            strangers::noted(&self.state, name) != words.as_str()
        };
        let news: Vec<(NodeName, Text)> =
            known.filter(is_news).map(|(name, words)| (name.clone(), words)).collect();
        for (node, words) in news {
            self.retries.take_turn(Retry::TellStrangers, now.moment);
            let value = if words.is_empty() { NewValue::Unset } else { NewValue::Set(words) };
            let name = strangers::ATTRIBUTE.into();
            self.proposals.submit(now, Entry::Private { node, name, value }, Purpose::Plain);
        }
    }

    /// Takes the reply to a device request that this node made as the DC.
    pub(in crate::node) fn device_replied(&mut self, now: Now, attempt: AttemptId, reply: Reply) {
        if let Some((target, why)) = self.fencing.unfencing.answered(attempt, &reply, now.moment) {
            self.note_letting_in(now, &target, Outcome::OnFailed { why });
        }
        self.race_answered(now, attempt, &reply);
        self.wake_fencer(now);
        self.fencer_step(now, rota_fencing::Event::Replied { attempt, reply });
    }

    fn let_in(&mut self, now: Now) {
        let wanted = self.controller.as_ref().map(Controller::to_be_let_in).unwrap_or_default();
        self.fencing.unfencing.keep(|target| wanted.iter().any(|(name, _)| name == target));
        for (target, purpose) in wanted {
            if self.fencing.unfencing.is_due(&target, now.moment) {
                self.let_in_one(now, &target, purpose);
            }
        }
    }

    fn let_in_one(&mut self, now: Now, target: &NodeName, purpose: Purpose) {
        let Some(node) = self.state.node_named(target).map(|member| member.id) else { return };
        let Some(controller) = &self.controller else { return };
        let mut devices = configured::devices(&self.state, now.wall, &self.zone);
        devices.retain(|device| device.unfences && device.fences(target));
        if devices.is_empty() {
            let why = Text::from(format!(
                "no unfencing device is configured for {target}: add the node to the pcmk_host_list of one"
            ));
            if self.fencing.unfencing.failed(target, now.moment) {
                self.note_letting_in(now, target, Outcome::OnFailed { why });
            }
            return;
        }
        match self.fencing.unfencing.go_on(target, &devices, now.moment, controller.term()) {
            Step::Ask(attempt, device) => {
                let token = controller.token(&self.state);
                let order = Box::new(to_let_in(attempt, token, device, target));
                // A remote node never gets the credentials of a fence device.
                if node == self.config.me || self.state.remote(node).is_some() {
                    self.drive(now, self.config.me, order);
                } else {
                    let effect = self.fencing.requested.ask(now, node, order);
                    self.todo.push(effect);
                }
            }
            Step::Passed => {
                let change = cib::let_in(node, now.wall);
                self.proposals.submit(now, Entry::Change(change), purpose);
                self.note_letting_in(now, target, Outcome::TurnedOn);
            }
        }
    }

    fn note_letting_in(&mut self, now: Now, target: &NodeName, outcome: Outcome) {
        let note = HistoryEntry {
            target: target.clone(),
            incarnation: self.life_of(target),
            wish: Wish::On,
            requested_by: self.config.name.0.clone(),
            why: "it must be unfenced before resources start there".into(),
            outcome,
            took: Duration::ZERO,
        };
        self.proposals.submit(now, Entry::FencingNote(note), Purpose::Plain);
    }
}

/// The device request that unfences a node.
fn to_let_in(attempt: AttemptId, token: Token, device: &Device, target: &NodeName) -> DeviceOrder {
    DeviceOrder {
        attempt,
        token,
        device: device.id.0.clone(),
        agent: device.agent.clone(),
        params: device.params.clone(),
        action: Action::On,
        target: target.clone(),
        plug: device.targets.plug(target).unwrap_or_default(),
        timeout_ms: u64::try_from(device.timeouts.on.as_millis()).unwrap_or(u64::MAX),
        then_on: false,
    }
}
