//! Fence device operations and the simulated BMCs.

use rota_fencing::roll_call::CutOff;
use rota_fencing::{Action, AttemptId, Reply};
use rota_ids::NodeId;
use rota_node::message::DeviceOrder;
use rota_node::{AgentOutcome, Event, RunId};
use rota_transition::ResourceOp;

use crate::bugs::Bug;
use crate::clock::{MS, SECOND, Time};
use crate::fence::Mood;
use crate::world::{CardOrder, What, World};

impl World {
    /// Starts or monitors a fence device by testing whether its BMC answers.
    pub(super) fn try_device(&mut self, place: usize, serial: u64, run: RunId, op: &ResourceOp) {
        let target = op.params.iter().find(|(name, _)| name == "pcmk_host_list");
        let otherwise =
            if op.resource.starts_with(crate::remotes::DEVICE) { Mood::Good } else { Mood::Dead };
        let card = target
            .and_then(|(_, value)| self.place_named(&value.as_str().into()))
            .map_or(otherwise, |target| self.hosts[target].card);
        let works = !matches!(card, Mood::Dead | Mood::Refusing) && !self.net.no_bmc[place];
        let timeout = u64::from(op.timeout_ms) * MS;
        let takes = if works { 50 * MS } else { timeout.min(5 * SECOND) };
        let outcome = AgentOutcome { rc: i32::from(!works), ..self.well_done(place) };
        self.later(takes, What::AgentSaid(place, serial, run, outcome));
    }

    pub(super) fn run_device(&mut self, place: usize, serial: u64, order: DeviceOrder) {
        let attempt = order.attempt;
        let Some(target) = self.place_named(&order.target) else {
            return self.switch_remote(place, serial, order);
        };
        let timeout = order.timeout_ms * MS;
        self.tell(format!(
            "{}: card of {} is told '{}' ({:?})",
            self.name(place),
            order.target,
            order.action.as_str(),
            self.hosts[target].card,
        ));
        if order.action == Action::Off {
            self.spring_on_driver(place);
        }
        if self.has(Bug::NoProof) && order.action == Action::Off {
            let reply = Reply::ProvenOff { how: "believe me".into() };
            return self.later(50 * MS, What::CardSaid(place, serial, attempt, reply));
        }
        let mood = if self.net.no_bmc[place] { Mood::Dead } else { self.hosts[target].card };
        let course = mood.course(&mut self.rng);
        let in_time = |at: &Time| *at < timeout;
        if course.answers_after.as_ref().is_none_or(|at| !in_time(at)) {
            let reply = Reply::TimedOut { why: "no answer in time".into() };
            self.later(timeout, What::CardSaid(place, serial, attempt, reply));
        }
        if matches!(mood, Mood::Refusing | Mood::Denies) {
            let reply = Reply::Refused { why: "not today".into() };
            self.later(100 * MS, What::CardSaid(place, serial, attempt, reply));
        }
        if let Some(acts) = course.acts_after {
            let answers_after =
                course.answers_after.filter(in_time).map(|answers| answers.saturating_sub(acts));
            let card = CardOrder {
                executor: place,
                serial,
                target,
                order,
                told_at: self.now,
                answers_after,
                mood,
            };
            self.later(acts, What::CardActs(Box::new(card)));
        }
    }

    /// Simulates the ARP check. Every connected host with power answers, and so does every BMC that is not dead.
    pub(super) fn call_the_roll(
        &mut self,
        place: usize,
        serial: u64,
        race: AttemptId,
        rival: NodeId,
    ) {
        let Some(rival) = self.hosts.iter().position(|host| host.id == rival) else { return };
        let is_gone = self.net.no_bmc[rival] || self.hosts[rival].boot.is_none();
        let who = match self.net.no_bmc[place] {
            true => CutOff::Caller,
            false if is_gone && self.hosts.iter().all(|host| host.card != Mood::Dead) => {
                CutOff::Rival
            }
            false => return,
        };
        self.later(100 * MS, What::RollCalled(place, serial, race, who));
    }

    pub(crate) fn roll_called(&mut self, place: usize, serial: u64, race: AttemptId, who: CutOff) {
        if self.is_life(place, serial) {
            self.event(place, Event::CutOff { race, who });
        }
    }

    pub(crate) fn card_acts(&mut self, card: CardOrder) {
        let CardOrder { executor, serial, mut target, order, told_at, answers_after, mood } = card;
        let next = (target + 1) % self.hosts.len();
        let is_dark = self.hosts[target].boot.is_none();
        if self.has(Bug::WrongPlug) && order.action == Action::Off {
            target = next;
        }
        let hits_another = matches!(mood, Mood::NextPlug | Mood::Elsewhere);
        if is_dark && mood == Mood::NextPlug || mood == Mood::Elsewhere {
            // Excuse the host that is hit by mistake.
            self.trouble(next);
            target = next;
        }
        let does_nothing = is_dark && mood == Mood::Liar;
        let attempt = order.attempt;
        // A cancellation works only if it arrives before the BMC acts.
        if self.cancelled_cards.remove(&(executor, attempt)).is_some() && self.rng.chance(500) {
            return;
        }
        let is_on = self.hosts[target].boot.is_some();
        let lives_on = !hits_another && self.switches_supply(target, &order);
        let reply = match order.action {
            Action::Off if lives_on => Reply::ProvenOff { how: "the outlet is off".into() },
            Action::Off => {
                // The cluster did not choose the host that a miswired BMC hits.
                if !hits_another {
                    self.expect_shot((executor, serial), target, told_at);
                }
                self.power_off(target);
                self.hosts[target].off_by_card = true;
                Reply::ProvenOff { how: "seen off".into() }
            }
            Action::On => {
                // The same applies to a power-on.
                if !hits_another {
                    self.expect_switched_on(executor, target, told_at);
                }
                let boots_for = self.rng.between(3 * SECOND, 12 * SECOND);
                if !self.has(Bug::NeverSwitchesOn) && !does_nothing {
                    self.power_on(target, boots_for);
                }
                Reply::On
            }
            Action::Status => {
                if is_on {
                    Reply::On
                } else {
                    Reply::Off
                }
            }
            Action::Monitor => Reply::Works,
        };
        if let Some(later) = answers_after {
            self.later(later, What::CardSaid(executor, serial, attempt, reply));
        }
    }

    /// Switches one of two power supplies. Returns whether the host still has power.
    fn switches_supply(&mut self, target: usize, order: &DeviceOrder) -> bool {
        let dead = &mut self.hosts[target].dead_supplies;
        match order.action {
            Action::Off if self.setup.supplies => dead.insert(order.device.clone()),
            Action::On => dead.remove(&order.device),
            Action::Off | Action::Status | Action::Monitor => false,
        };
        self.setup.supplies && dead.len() < crate::setup::SUPPLIES.len()
    }

    pub(crate) fn card_said(
        &mut self,
        place: usize,
        serial: u64,
        attempt: AttemptId,
        reply: Reply,
    ) {
        if self.is_life(place, serial) {
            self.event(place, Event::DeviceEnded { attempt, reply });
        }
    }
}
