//! The downtime that a node's history reports lies between what clients certainly and possibly saw on the hosts.
//!
//! The hosts and the operator's own commands say when a service was down and when it was meant to run.

use std::collections::BTreeSet;

use rota_engine::ObserverEvent;
use rota_events::history::{HistoryRecorder, Record, RecordTimes};
use rota_events::{LocalNode, LogWatcher};
use rota_sim::agents::AgentFault;
use rota_sim::clock::{MS, SECOND, Time, wall_clock};
use rota_sim::operator::Cause;
use rota_sim::world::World;
use rota_status::history::availability::AvailabilityReport;

use crate::seeds::assert_seeds;
use crate::site::{Resource, Shape, Site};

/// The host whose history is read. It never fails.
const READER: usize = 0;

const SAMPLE: Time = 20 * MS;

/// Longer than the recovery from any event, with slow agents.
const EPISODE: Time = 70 * SECOND;

/// The time that results take from the agent to the history, at both ends of an episode's outages.
const LATENCY_MS: i64 = 250;

/// The longest times until a dead service and a dead host are noticed.
const MONITOR_MS: i64 = 3_200;
const DETECTION_MS: i64 = 10_000;

/// The history of one daemon, as its observer thread writes it.
struct History {
    watcher: LogWatcher,
    recorder: HistoryRecorder,
    records: Vec<Record>,
}

impl History {
    fn start(world: &mut World) -> Self {
        world.observed = Some(Vec::new());
        let host = &world.hosts[READER];
        let daemon = host.daemon.as_ref().expect("the daemon runs");
        let me = LocalNode { node: host.id, incarnation: daemon.incarnation };
        let (watcher, recorder) = (LogWatcher::new(me), HistoryRecorder::new(me));
        let mut history = Self { watcher, recorder, records: Vec::new() };
        let (at, state) = (daemon.node.replica().applied_index(), daemon.node.state().clone());
        history.record(world.now, ObserverEvent::Restored { at, state: Box::new(state) });
        history
    }

    fn record(&mut self, at: Time, event: ObserverEvent) {
        let Some(update) = self.watcher.process(event) else { return };
        let (state, clock) =
            (self.watcher.state(), RecordTimes { now_ms: wall_ms(at), awake_ms: None });
        self.records.extend(self.recorder.records_for(&update, state, clock));
    }

    fn catch_up(&mut self, world: &mut World) {
        for (at, host, event) in world.observed.replace(Vec::new()).unwrap() {
            if host == READER {
                self.record(at, event);
            }
        }
        let (state, now_ms) = (self.watcher.state(), wall_ms(world.now));
        if self.recorder.deadline_ms(state).is_some_and(|it| it <= now_ms) {
            self.records.extend(self.recorder.records_at(state, now_ms));
        }
    }
}

fn wall_ms(at: Time) -> i64 {
    wall_clock(0, 0).0 * 1_000 + i64::try_from(at / MS).unwrap()
}

/// How long a service was down on the hosts.
#[derive(Clone, Copy, Debug, Default)]
struct Downtime {
    /// No host had it in the required role.
    certain_ms: i64,
    /// Every host that had it was starting, stopping, promoting or demoting it.
    possible_ms: i64,
}

struct Run {
    site: Site,
    history: History,
    disabled: BTreeSet<usize>,
    /// The services that are meant to run and have not run since they were created or enabled.
    new: BTreeSet<usize>,
}

#[test]
fn reported_downtime_agrees_with_the_hosts() {
    assert_seeds(1..9, |seed| {
        let mut site = Site::new(seed);
        let (history, new) = (History::start(&mut site.world), (0..site.resources.len()).collect());
        let mut run = Run { site, history, disabled: BTreeSet::new(), new };
        let mut setup = vec!["property set stonith-action=off".to_owned()];
        setup.extend(run.site.commands.clone());
        run.episode(0, |site| setup.iter().for_each(|line| site.run(line)));
        for step in 0..8 {
            run.step(step);
        }
        run.site.world
    });
}

impl Run {
    fn step(&mut self, step: u32) {
        let site = &mut self.site;
        let (index, hosts) = (site.rng.index(site.resources.len()), site.world.hosts.len());
        let resource = site.resources[index].clone();
        let (id, top) = (resource.id.as_str(), resource.top_level_id());
        let host = providers(&site.world, &resource).first().copied().unwrap_or(READER);
        let node = site.world.name(host);
        match site.rng.below(9) {
            0 | 1 => {
                self.slow_down(id);
                if self.disabled.remove(&index) {
                    self.new.insert(index);
                    self.command(&format!("resource enable {id}"));
                } else {
                    self.disabled.insert(index);
                    self.command(&format!("resource disable {id}"));
                }
            }
            2 => {
                self.slow_down(id);
                self.command(&format!("node standby {node}"));
                self.command(&format!("node unstandby {node}"));
            }
            3 => {
                self.slow_down(id);
                self.command(&format!("resource update {id} edition=e{step}"));
            }
            4 => {
                self.command(&format!("constraint location add nowhere {top} {node} -INFINITY"));
                self.command("constraint delete nowhere");
            }
            5 => {
                // The service is enabled while no node may run it.
                self.disabled.insert(index);
                self.command(&format!("resource disable {id}"));
                self.command(&format!(
                    "constraint location {top} rule id=never score=-INFINITY defined #uname"
                ));
                self.disabled.remove(&index);
                self.new.insert(index);
                self.command(&format!("resource enable {id}"));
                self.command("constraint rule delete never");
            }
            6 => {
                for host in 0..hosts {
                    site.world.inject_one_shot_fault(host, id, "start", AgentFault::Unfit);
                }
                self.command(&format!("resource update {id} edition=e{step}"));
                self.command("resource cleanup");
            }
            7 if host != READER => {
                self.episode(DETECTION_MS, |site| {
                    site.world.record_cause(Cause::HostFailure(host));
                    site.world.power_off(host);
                });
                self.episode(0, |site| site.world.power_on(host, SECOND));
            }
            _ => self.episode(MONITOR_MS, |site| site.world.kill_service(host, id)),
        }
    }

    /// Makes the next start or stop of a service take many seconds.
    fn slow_down(&mut self, id: &str) {
        let operation = ["start", "stop"][self.site.rng.index(2)];
        for host in 0..self.site.world.hosts.len() {
            self.site.world.inject_one_shot_fault(host, id, operation, AgentFault::Slow);
        }
    }

    fn command(&mut self, line: &str) {
        self.episode(0, |site| site.run(line));
    }

    /// Causes an event, which the cluster may fail to notice for `unnoticed_ms`, and compares the downtimes after it.
    fn episode(&mut self, unnoticed_ms: i64, event: impl FnOnce(&mut Site)) {
        if self.site.world.violation.is_some() {
            return;
        }
        // Other tests judge whether a stop has a cause.
        for host in 0..self.site.world.hosts.len() {
            self.site.world.record_cause(Cause::Evacuation(host));
        }
        event(&mut self.site);
        let since_ms = wall_ms(self.site.world.now);
        let downtimes = self.watch();
        let Site { world, resources, .. } = &mut self.site;
        world.hosts.iter_mut().for_each(|host| host.run.services.one_time_faults.clear());
        for (index, (resource, mut real)) in resources.iter().zip(downtimes).enumerate() {
            let is_up = !providers(world, resource).is_empty();
            if self.new.remove(&index) && is_up || self.disabled.contains(&index) {
                real = Downtime::default();
            }
            let (records, period) = (self.history.records.iter(), (since_ms, wall_ms(world.now)));
            let report = AvailabilityReport::from_records(&resource.id, records, period, is_up);
            let expected =
                real.certain_ms - unnoticed_ms - LATENCY_MS..=real.possible_ms + LATENCY_MS;
            if !expected.contains(&report.downtime_ms(false)) {
                let (id, reported) = (&resource.id, report.downtime_ms(false));
                world.record_violation(format!("{id} had {real:?}, not {reported} ms: {report:?}"));
            }
        }
    }

    /// Runs one episode, and measures the downtime of each service.
    fn watch(&mut self) -> Vec<Downtime> {
        let Site { world, resources, .. } = &mut self.site;
        let mut downtimes = vec![Downtime::default(); resources.len()];
        let sample_ms = i64::try_from(SAMPLE / MS).unwrap();
        for _ in 0..EPISODE / SAMPLE {
            for (resource, downtime) in resources.iter().zip(&mut downtimes) {
                let hosts = providers(world, resource);
                let is_changing = |host: &usize| {
                    world.running_operations().any(|(at, op)| {
                        at == *host && op.resource == resource.id && op.operation != "monitor"
                    })
                };
                downtime.certain_ms += sample_ms * i64::from(hosts.is_empty());
                downtime.possible_ms += sample_ms * i64::from(hosts.iter().all(is_changing));
            }
            world.run_for(SAMPLE);
            self.history.catch_up(world);
        }
        downtimes
    }
}

fn providers(world: &World, resource: &Resource) -> Vec<usize> {
    match resource.shape {
        Shape::Promotable => world.promoted_hosts(&resource.id),
        _ => world.active_hosts(&resource.id),
    }
}
