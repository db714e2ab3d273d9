//! What `rota-remoted` does around its state machine.

use rota_executor::remote::{Action, RemoteNode};
use rota_ids::{BootId, Incarnation, StartId};
use rota_node::{Now, RunId};

use super::Step;
use crate::agents::{Begun, RunState};
use crate::clock::{self, Clock, MS, Time};
use crate::world::{What, World};

impl World {
    /// Kills the daemon of a remote node, and starts it again after a while. Agents keep running.
    pub fn crash_remote(&mut self, at: usize, again_after: Time) {
        let Some(boot) = self.remotes.hosts[at].boot else { return };
        self.tell(format!("* daemon of {} is killed", self.remotes.hosts[at].name));
        self.end_remote_daemon(at);
        self.later(again_after, What::Remote(Step::Start(at, boot)));
    }

    /// Sends the daemon of a remote node SIGTERM.
    pub fn shut_down_remote(&mut self, at: usize) {
        self.tell(format!("* daemon of {} is shut down", self.remotes.hosts[at].name));
        self.with_remote(at, |node, _| node.leave());
    }

    fn end_remote_daemon(&mut self, at: usize) {
        self.close_stream(at);
        self.remotes.hosts[at].daemon = None;
    }

    pub(super) fn start_remote(&mut self, at: usize, boot: BootId) {
        let host = &mut self.remotes.hosts[at];
        if host.daemon.is_some() {
            return;
        }
        host.starts += 1;
        let own = (host.name.clone(), Incarnation { boot, start: StartId(host.starts) });
        host.daemon =
            Some(RemoteNode::new(own, host.saved.clone(), host.gateways.clone(), "sim".into()));
        let runs = host.services.runs.clone();
        self.with_remote(at, |node, now| {
            node.resume(now, &runs.keys().copied().collect());
            for (run, found) in runs {
                if let RunState::Ended(outcome) = found.state {
                    node.call_ended(now, run, outcome);
                }
            }
        });
    }

    pub(super) fn wake_remote(&mut self, at: usize) {
        let now = self.now;
        if self.remotes.hosts[at].wakes_at.take_if(|time| *time <= now).is_some() {
            self.with_remote(at, |_, _| {});
        }
    }

    pub(super) fn remote_agent_ends(&mut self, at: usize, run: RunId) {
        let services = &mut self.remotes.hosts[at].services;
        if matches!(services.runs.get(&run).map(|it| &it.state), Some(RunState::Running { .. })) {
            let next = services.end(&mut self.rng, self.now, run);
            self.remote_agent_ended(at, run, next);
        }
    }

    fn remote_agent_ended(&mut self, at: usize, run: RunId, next: Option<Begun>) {
        self.remote_agent_begun(at, next);
        if let Some(RunState::Ended(outcome)) =
            self.remotes.hosts[at].services.runs.get(&run).map(|it| it.state.clone())
        {
            self.with_remote(at, |node, now| node.call_ended(now, run, outcome));
        }
    }

    fn remote_agent_begun(&mut self, at: usize, begun: Option<Begun>) {
        let Some((begun, boot)) = begun.zip(self.remotes.hosts[at].boot) else { return };
        self.later(begun.takes, What::Remote(Step::AgentEnds(at, boot, begun.run)));
        if self.remotes.hosts[at]
            .services
            .runs
            .get(&begun.run)
            .is_some_and(|run| run.op.operation != "monitor")
        {
            self.check_remote_instances();
        }
    }

    /// Gives the daemon an input, if it runs, and performs what follows.
    pub(super) fn with_remote(&mut self, at: usize, input: impl FnOnce(&mut RemoteNode, Now)) {
        let clock = Clock::new(0, 0);
        let now = Now { moment: clock.local(self.now), wall: clock::wall(self.now, 0) };
        let host = &mut self.remotes.hosts[at];
        let (Some(node), Some(boot)) = (&mut host.daemon, host.boot) else { return };
        input(node, now);
        let actions = node.advance(now);
        let wake = clock.when(node.next_wake()).max(self.now + MS);
        if host.wakes_at.is_none_or(|known| known > wake) {
            host.wakes_at = Some(wake);
            self.later(wake - self.now, What::Remote(Step::Wake(at, boot)));
        }
        let mut cancelled = Vec::new();
        for action in actions {
            match action {
                Action::Cancel(run) => cancelled.push((
                    run,
                    self.remotes.hosts[at].services.cancel(&mut self.rng, self.now, run),
                )),
                other => self.perform(at, other),
            }
        }
        for (run, (_, next)) in cancelled.into_iter().filter(|(_, (was_running, _))| *was_running) {
            self.remote_agent_ended(at, run, next);
        }
    }

    fn perform(&mut self, at: usize, action: Action) {
        let host = &mut self.remotes.hosts[at];
        let name = host.name.clone();
        match action {
            Action::Save(saved) => host.saved = Some(*saved),
            Action::Call(run, op) => {
                let line = (op.interval == 0).then(|| format!("{name}: begins {}", op.key));
                self.remotes.starts += usize::from(op.operation == "start");
                let begun = host.services.ask(&mut self.rng, self.now, run, *op);
                line.into_iter().for_each(|line| self.tell(line));
                self.remote_agent_begun(at, begun);
            }
            Action::Cancel(_) => {}
            Action::Forget(run) => drop(host.services.runs.remove(&run)),
            Action::Connect(gateway) => self.open_stream(at, gateway.node),
            Action::Disconnect => self.close_stream(at),
            Action::Send(message) => self.send_to_gateway(at, message),
            Action::Configure(directory) => host.gateways = directory.gateways,
            Action::Log(notice) => self.tell(format!("{name}: {notice:?}")),
            Action::Exit => {
                self.tell(format!("* daemon of {name} has exited"));
                self.end_remote_daemon(at);
            }
        }
    }
}
