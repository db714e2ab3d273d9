//! Fence device operations and the simulated BMCs.

use rota_engine::message::FenceDeviceRequest;
use rota_engine::{AgentOutcome, Input, MonitoredPower, RunId};
use rota_execution::transition::ResourceOp;
use rota_fencing::arp_check::IsolatedHost;
use rota_fencing::{Action, AttemptId, Reply};
use rota_types::NodeId;

use crate::bmc::BmcBehaviour;
use crate::clock::{MS, SECOND, Time};
use crate::injected_bugs::InjectedBug;
use crate::world::{BmcCommand, SimEvent, World};

impl World {
    /// Starts or monitors a fence device by testing whether its BMC answers.
    pub(super) fn monitor_fence_device(
        &mut self,
        host_index: usize,
        daemon_serial: u64,
        run: RunId,
        op: &ResourceOp,
    ) {
        let target = op.params.iter().find(|(name, _)| name == "pcmk_host_list");
        let otherwise = if op.resource.starts_with(crate::remotes::FENCE_DEVICE_ID) {
            BmcBehaviour::Good
        } else {
            BmcBehaviour::Dead
        };
        let target = target.and_then(|(_, value)| self.index_by_name(&value.as_str().into()));
        let bmc = target.map_or(otherwise, |target| self.hosts[target].bmc);
        let works = !matches!(bmc, BmcBehaviour::Dead | BmcBehaviour::Refusing)
            && !self.net.no_bmc[host_index];
        let timeout = u64::from(op.timeout_ms) * MS;
        let duration = if works { 50 * MS } else { timeout.min(5 * SECOND) };
        let outcome = AgentOutcome { rc: i32::from(!works), ..self.success_outcome(host_index) };
        self.schedule(duration, SimEvent::AgentReplied(host_index, daemon_serial, run, outcome));
        let reply = match target {
            _ if !works => Reply::Unreachable { why: "no answer".into() },
            Some(target) => self.monitored_power(target),
            None => Reply::Works,
        };
        let power = MonitoredPower {
            device: op.resource.as_str().into(),
            target: target.map(|it| self.name(it)),
            reply,
            is_start: op.operation == "start",
        };
        self.schedule(
            duration,
            SimEvent::CardMonitored(host_index, daemon_serial, Box::new(power)),
        );
    }

    pub(crate) fn on_monitored(
        &mut self,
        host_index: usize,
        daemon_serial: u64,
        power: MonitoredPower,
    ) {
        if self.is_current_daemon(host_index, daemon_serial) {
            self.push_input(host_index, Input::DeviceMonitored(power));
        }
    }

    pub(super) fn run_fence_device(
        &mut self,
        host_index: usize,
        daemon_serial: u64,
        order: FenceDeviceRequest,
    ) {
        let attempt = order.attempt;
        // Attempt IDs repeat after a reboot, and a cancellation may have come too late for its command.
        self.cancelled_bmc_commands.remove(&(host_index, attempt));
        let Some(target) = self.index_by_name(&order.target) else {
            return self.send_remote_bmc_command(host_index, daemon_serial, order);
        };
        let timeout = order.timeout_ms * MS;
        self.log(format!(
            "{}: card of {} is told '{}' ({:?})",
            self.name(host_index),
            order.target,
            order.action.as_str(),
            self.hosts[target].bmc,
        ));
        if order.action == Action::Off {
            self.maybe_kill_fence_executor(host_index);
        }
        if self.has_bug(InjectedBug::NoProof) && order.action == Action::Off {
            let reply = Reply::ProvenOff { how: "believe me".into() };
            return self.schedule(
                50 * MS,
                SimEvent::BmcReplied(host_index, daemon_serial, attempt, reply),
            );
        }
        let behaviour =
            if self.net.no_bmc[host_index] { BmcBehaviour::Dead } else { self.hosts[target].bmc };
        // Fence agents retry until a restarting BMC answers.
        let restart = self.hosts[target].firmware.restarting_until.saturating_sub(self.now);
        let timing = behaviour.random_timing(&mut self.rng).delayed_by(restart);
        let in_time = |at: &Time| *at < timeout;
        let times_out = timing.answers_after.as_ref().is_none_or(|at| !in_time(at));
        if order.action == Action::Off && (times_out || behaviour == BmcBehaviour::Refusing) {
            // The command that asked for the power-off may fail, and then promises nothing.
            self.record_fence_cancellation(target);
        }
        if times_out {
            let reply = Reply::TimedOut { why: "no answer in time".into() };
            self.schedule(timeout, SimEvent::BmcReplied(host_index, daemon_serial, attempt, reply));
        }
        if matches!(behaviour, BmcBehaviour::Refusing | BmcBehaviour::Denies) {
            let reply = Reply::Refused { why: "not today".into() };
            self.schedule(
                100 * MS,
                SimEvent::BmcReplied(host_index, daemon_serial, attempt, reply),
            );
        }
        if let Some(acts) = timing.acts_after {
            let answers_after =
                timing.answers_after.filter(in_time).map(|answers| answers.saturating_sub(acts));
            let command = BmcCommand {
                executor: host_index,
                serial: daemon_serial,
                target,
                order,
                told_at: self.now,
                answers_after,
                mood: behaviour,
            };
            self.schedule(acts, SimEvent::CardActs(Box::new(command)));
        }
    }

    /// Simulates the ARP check. Every connected host with power answers, and so does every BMC that is not dead.
    pub(super) fn run_arp_check(
        &mut self,
        host_index: usize,
        daemon_serial: u64,
        race: AttemptId,
        peer: NodeId,
    ) {
        let Some(peer) = self.hosts.iter().position(|host| host.id == peer) else { return };
        let is_gone = self.net.no_bmc[peer] || self.hosts[peer].boot.is_none();
        let isolated = match self.net.no_bmc[host_index] {
            true => IsolatedHost::Caller,
            false if is_gone && self.hosts.iter().all(|host| host.bmc != BmcBehaviour::Dead) => {
                IsolatedHost::Rival
            }
            false => return,
        };
        self.schedule(100 * MS, SimEvent::RollCalled(host_index, daemon_serial, race, isolated));
    }

    pub(crate) fn on_arp_check_result(
        &mut self,
        host_index: usize,
        daemon_serial: u64,
        race: AttemptId,
        isolated: IsolatedHost,
    ) {
        if self.is_current_daemon(host_index, daemon_serial) {
            self.push_input(host_index, Input::ArpChecked { race, isolated });
        }
    }

    pub(crate) fn execute_bmc_command(&mut self, command: BmcCommand) {
        let BmcCommand {
            executor,
            serial: daemon_serial,
            mut target,
            ref order,
            told_at: requested_at,
            answers_after,
            mood: behaviour,
        } = command;
        let next = (target + 1) % self.hosts.len();
        let is_off = self.hosts[target].boot.is_none();
        if self.has_bug(InjectedBug::WrongPlug) && order.action == Action::Off {
            target = next;
        }
        let hits_another = matches!(behaviour, BmcBehaviour::NextPlug | BmcBehaviour::Elsewhere);
        if is_off && behaviour == BmcBehaviour::NextPlug || behaviour == BmcBehaviour::Elsewhere {
            // Excuse the host that is hit by mistake.
            self.record_fence_cause(next);
            target = next;
        }
        let does_nothing = is_off && behaviour == BmcBehaviour::Liar;
        let attempt = order.attempt;
        // A cancellation works only if it arrives before the BMC acts.
        if self.cancelled_bmc_commands.remove(&(executor, attempt)).is_some()
            && self.rng.chance(500)
        {
            return;
        }
        let still_powered = !hits_another && self.switch_power_supply(target, order);
        let reply = match order.action {
            Action::Off if still_powered => Reply::ProvenOff { how: "the outlet is off".into() },
            Action::Off => {
                // The cluster did not choose the host that a miswired BMC hits.
                if !hits_another {
                    self.check_fencing_justified((executor, daemon_serial), target, requested_at);
                }
                self.begin_power_off(target);
                return self.answer_from_power_state(BmcCommand { target, ..command });
            }
            Action::On => {
                // The same applies to a power-on.
                if !hits_another {
                    self.check_power_on_allowed(executor, target, requested_at);
                }
                let boot_time = self.rng.between(3 * SECOND, 12 * SECOND);
                if !self.has_bug(InjectedBug::NeverSwitchesOn) && !does_nothing {
                    self.power_on(target, boot_time);
                }
                Reply::On
            }
            Action::Status => {
                return self.answer_from_power_state(BmcCommand { target, ..command });
            }
            Action::Monitor => Reply::Works,
        };
        if let Some(later) = answers_after {
            self.schedule(later, SimEvent::BmcReplied(executor, daemon_serial, attempt, reply));
        }
    }

    /// Switches one of two power supplies. Returns whether the host still has power.
    fn switch_power_supply(&mut self, target: usize, order: &FenceDeviceRequest) -> bool {
        let dead = &mut self.hosts[target].dead_supplies;
        match order.action {
            Action::Off if self.setup.supplies => dead.insert(order.device.clone()),
            Action::On => dead.remove(&order.device),
            Action::Off | Action::Status | Action::Monitor => false,
        };
        self.setup.supplies && dead.len() < crate::setup::PDU_SUFFIXES.len()
    }

    pub(crate) fn on_bmc_reply(
        &mut self,
        host_index: usize,
        daemon_serial: u64,
        attempt: AttemptId,
        reply: Reply,
    ) {
        if self.is_current_daemon(host_index, daemon_serial) {
            self.push_input(host_index, Input::DeviceEnded { attempt, reply });
        }
    }
}
