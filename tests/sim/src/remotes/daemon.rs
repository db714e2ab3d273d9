//! What `rota-remoted` does around its state machine.

use rota_engine::{Now, RunId};
use rota_execution::executor::remote::{RemoteEffect, RemoteNode};
use rota_types::{BootId, Incarnation, StartId};

use super::RemoteEvent;
use crate::agents::{RunState, StartedRun};
use crate::clock::{self, Clock, MS, Time};
use crate::world::{SimEvent, World};

impl World {
    /// Kills the daemon of a remote node, and starts it again after a while. Agents keep running.
    pub fn crash_remote(&mut self, remote_index: usize, restart_delay: Time) {
        let Some(boot) = self.remotes.hosts[remote_index].boot else { return };
        self.log(format!("* daemon of {} is killed", self.remotes.hosts[remote_index].name));
        self.end_remote_daemon(remote_index);
        self.schedule(restart_delay, SimEvent::Remote(RemoteEvent::Start(remote_index, boot)));
    }

    /// Sends the daemon of a remote node SIGTERM.
    pub fn shut_down_remote(&mut self, remote_index: usize) {
        self.log(format!("* daemon of {} is shut down", self.remotes.hosts[remote_index].name));
        self.step_remote(remote_index, |node, _| node.begin_shutdown());
    }

    fn end_remote_daemon(&mut self, remote_index: usize) {
        self.close_stream(remote_index);
        self.remotes.hosts[remote_index].daemon = None;
    }

    pub(super) fn start_remote(&mut self, remote_index: usize, boot: BootId) {
        let host = &mut self.remotes.hosts[remote_index];
        if host.daemon.is_some() {
            return;
        }
        host.daemon_starts += 1;
        let own = (host.name.clone(), Incarnation { boot, start: StartId(host.daemon_starts) });
        host.daemon = Some(RemoteNode::new(
            own,
            host.saved_state.clone(),
            host.gateways.clone(),
            "sim".into(),
        ));
        let runs = host.services.runs.clone();
        self.step_remote(remote_index, |node, now| {
            node.resume(now, &runs.keys().copied().collect());
            for (run, found) in runs {
                if let RunState::Ended(outcome) = found.state {
                    node.on_call_finished(now, run, outcome);
                }
            }
        });
    }

    pub(super) fn wake_remote(&mut self, remote_index: usize) {
        let now = self.now;
        if self.remotes.hosts[remote_index].wakes_at.take_if(|time| *time <= now).is_some() {
            self.step_remote(remote_index, |_, _| {});
        }
    }

    pub(super) fn finish_remote_agent(&mut self, remote_index: usize, run: RunId) {
        let services = &mut self.remotes.hosts[remote_index].services;
        if matches!(services.runs.get(&run).map(|it| &it.state), Some(RunState::Running { .. })) {
            let next = services.finish_run(&mut self.rng, self.now, run);
            self.report_remote_agent_result(remote_index, run, next);
        }
    }

    fn report_remote_agent_result(
        &mut self,
        remote_index: usize,
        run: RunId,
        next: Option<StartedRun>,
    ) {
        self.on_remote_agent_started(remote_index, next);
        if let Some(RunState::Ended(outcome)) =
            self.remotes.hosts[remote_index].services.runs.get(&run).map(|it| it.state.clone())
        {
            self.step_remote(remote_index, |node, now| node.on_call_finished(now, run, outcome));
        }
    }

    fn on_remote_agent_started(&mut self, remote_index: usize, started: Option<StartedRun>) {
        let Some((started, boot)) = started.zip(self.remotes.hosts[remote_index].boot) else {
            return;
        };
        self.schedule(
            started.takes,
            SimEvent::Remote(RemoteEvent::AgentEnds(remote_index, boot, started.run)),
        );
        if self.remotes.hosts[remote_index]
            .services
            .runs
            .get(&started.run)
            .is_some_and(|run| run.op.operation != "monitor")
        {
            self.check_remote_instances();
        }
    }

    /// Gives the daemon an input, if it runs, and performs what follows.
    pub(super) fn step_remote(
        &mut self,
        remote_index: usize,
        input: impl FnOnce(&mut RemoteNode, Now),
    ) {
        let clock = Clock::new(0, 0);
        let now = Now { moment: clock.to_local(self.now), wall: clock::wall_clock(self.now, 0) };
        let host = &mut self.remotes.hosts[remote_index];
        let (Some(node), Some(boot)) = (&mut host.daemon, host.boot) else { return };
        input(node, now);
        let actions = node.advance(now);
        let wake = clock.to_sim_time(node.next_wake()).max(self.now + MS);
        if host.wakes_at.is_none_or(|known| known > wake) {
            host.wakes_at = Some(wake);
            self.schedule(wake - self.now, SimEvent::Remote(RemoteEvent::Wake(remote_index, boot)));
        }
        let mut cancelled = Vec::new();
        for action in actions {
            match action {
                RemoteEffect::Cancel(run) => cancelled.push((
                    run,
                    self.remotes.hosts[remote_index].services.cancel(&mut self.rng, self.now, run),
                )),
                other => self.execute_remote_action(remote_index, other),
            }
        }
        for (run, (_, next)) in cancelled.into_iter().filter(|(_, (was_running, _))| *was_running) {
            self.report_remote_agent_result(remote_index, run, next);
        }
    }

    fn execute_remote_action(&mut self, remote_index: usize, action: RemoteEffect) {
        let host = &mut self.remotes.hosts[remote_index];
        let name = host.name.clone();
        match action {
            RemoteEffect::Save(saved) => host.saved_state = Some(*saved),
            RemoteEffect::Call(run, op) => {
                let line = (op.interval == 0).then(|| format!("{name}: begins {}", op.key));
                self.remotes.starts += usize::from(op.operation == "start");
                let started = host.services.enqueue(&mut self.rng, self.now, run, *op);
                line.into_iter().for_each(|line| self.log(line));
                self.on_remote_agent_started(remote_index, started);
            }
            RemoteEffect::Cancel(_) => {}
            RemoteEffect::Forget(run) => drop(host.services.runs.remove(&run)),
            RemoteEffect::Connect(gateway) => self.open_stream(remote_index, gateway.node),
            RemoteEffect::Disconnect => self.close_stream(remote_index),
            RemoteEffect::Send(message) => self.send_to_gateway(remote_index, message),
            RemoteEffect::GuardUnits(_) => {}
            RemoteEffect::Configure(directory) => host.gateways = directory.gateways,
            RemoteEffect::Log(notice) => self.log(format!("{name}: {notice:?}")),
            RemoteEffect::Exit => {
                self.log(format!("* daemon of {name} has exited"));
                self.end_remote_daemon(remote_index);
            }
        }
    }
}
