//! An operator runs commands and hosts fail, one at a time. Nothing unrelated is harmed, and every preview, forecast
//! and verdict of `--wait` agrees with what the hosts then do.
//!
//! The expected values and all exemptions come from the simulated hosts and from the faults that the test injects.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::change::{Author, Change, Configure, Rules, apply_with, diff};
use rota_cib::zone::UTC;
use rota_client::transaction::verify::StateBeforeCommand;
use rota_client::transaction::{Observation, judge};
use rota_edit::Outcome;
use rota_engine::ClientRequest;
use rota_sim::agents::AgentFault;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::client::ClientAction;
use rota_sim::clock::SECOND;
use rota_sim::operator::Cause;
use rota_sim::world::World;
use rota_status::evaluation::{
    Assessment, Evaluator, FencingAbility, Forecast, SimulationCache, UnavailableService, Votes,
};

use crate::client::{View, commit, commit_change, wait_idle};
use crate::seeds::assert_seeds;
use crate::site::{Resource, Shape, Site};

/// How often a command may stop a related service on one host: for the command, and for each start that then fails.
const STOPS_PER_COMMAND: u32 = 3;

/// What the operator knows that a command must achieve.
enum Intent {
    Nothing,
    Stopped(usize),
    Running(usize),
    /// Running, unless the operator has disabled it.
    Configured(usize),
    On(usize, String),
    NotOn(usize, String),
    Drained(usize),
}

struct Run {
    site: Site,
    disabled: BTreeSet<usize>,
    editions: u32,
}

fn run_seed(seed: u64) -> World {
    let mut run = Run { site: Site::new(seed), disabled: BTreeSet::new(), editions: 0 };
    (0..run.site.resources.len()).for_each(|index| run.justify(index, 10));
    // A fenced host must stay off until its loss has been judged.
    run.site.run("property set stonith-action=off");
    for line in run.site.commands.clone() {
        run.site.run(&line);
    }
    for _ in 0..12 {
        run.site.settle();
        run.site.world.forget_causes();
        if run.site.world.violation.is_some() {
            break;
        }
        run.step();
    }
    run.site.world
}

#[test]
fn forecasts_and_verdicts_agree_with_the_outcome() {
    assert_seeds(1..25, run_seed);
}

#[test]
fn a_move_fails_if_a_dependent_service_does_not_start_again() {
    assert_seeds(9_500_089..9_500_090, run_seed);
}

#[test]
fn a_pair_that_cannot_fence_is_not_predicted_to_stop_anything() {
    assert_seeds(9_500_208..9_500_209, run_seed);
}

impl Run {
    fn step(&mut self) {
        let site = &mut self.site;
        let (index, host) =
            (site.rng.index(site.resources.len()), site.rng.index(site.world.hosts.len()));
        let (resource, node) = (site.resources[index].clone(), site.world.name(host).to_string());
        let (id, top) = (&resource.id, resource.top_level_id());
        let is_single = matches!(resource.shape, Shape::Primitive | Shape::Grouped);
        self.editions += 1;
        match site.rng.below(14) {
            0 => {
                self.disabled.insert(index);
                self.command(&format!("resource disable {id}"), Intent::Stopped(index));
            }
            1 | 2 => {
                let index = self.disabled.pop_first().unwrap_or(index);
                self.command(&format!("resource enable r{index}"), Intent::Running(index));
            }
            3 if is_single => {
                self.command(&format!("resource move {id} {node}"), Intent::On(index, node))
            }
            4 if is_single => {
                self.command(
                    &format!("resource move-with-constraint {id} {node}"),
                    Intent::On(index, node),
                );
                self.clear(index, id);
            }
            3..=5 => {
                let name = if is_single { id } else { &top };
                self.command(&format!("resource ban {name} {node}"), Intent::NotOn(index, node));
                self.clear(index, name);
            }
            6 => self.command(
                &format!("resource update {id} edition=v{}", self.editions),
                Intent::Configured(index),
            ),
            7 => self.mistype(&resource),
            8 => {
                self.command(&format!("node standby {node}"), Intent::Drained(host));
                self.step_while_reduced();
                self.justify_all();
                self.command(&format!("node unstandby {node}"), Intent::Nothing);
            }
            9 => {
                self.justify(index, STOPS_PER_COMMAND);
                self.command(
                    &format!("constraint location add c {top} {node} -INFINITY"),
                    Intent::Nothing,
                );
                self.site.settle();
                self.justify(index, STOPS_PER_COMMAND);
                self.command("constraint delete c", Intent::Nothing);
            }
            10 | 11 => self.shut_down(host, true),
            _ => self.cut_power(host),
        }
    }

    /// Sometimes loses another host while one is drained or down.
    fn step_while_reduced(&mut self) {
        self.site.settle();
        let host = self.site.rng.index(self.site.world.hosts.len());
        match self.site.rng.below(4) {
            _ if self.site.world.hosts[host].daemon.is_none()
                || self.site.world.violation.is_some() => {}
            0 => self.shut_down(host, false),
            1 => self.cut_power(host),
            _ => {}
        }
        self.site.settle();
    }

    fn justify(&mut self, index: usize, stops: u32) {
        for related in self.site.resources[index].related.clone() {
            self.site.world.record_cause(Cause::Service(
                self.site.resources[related].id.as_str().into(),
                stops,
            ));
        }
    }

    /// Justifies the stops of the services that are related to one on this host.
    fn justify_host(&mut self, host: usize) {
        for index in 0..self.site.resources.len() {
            if self.site.world.active_hosts(&self.site.resources[index].id).contains(&host) {
                self.justify(index, STOPS_PER_COMMAND);
            }
        }
    }

    /// A returning host may let a stopped service start, which its relatives then follow.
    fn justify_all(&mut self) {
        for index in 0..self.site.resources.len() {
            let resource = &self.site.resources[index];
            if resource.related.len() > 1 {
                self.justify(index, STOPS_PER_COMMAND);
            }
        }
    }

    fn clear(&mut self, index: usize, name: &str) {
        self.site.settle();
        self.justify(index, STOPS_PER_COMMAND);
        self.site.run(&format!("resource clear {name}"));
    }

    fn fail(&mut self, what: String) {
        self.site.world.record_violation(what);
    }

    fn serving(&self) -> BTreeMap<String, BTreeSet<String>> {
        let all = self.site.resources.iter().map(|it| (it.id.clone(), self.site.serving(it)));
        all.filter(|(_, nodes)| !nodes.is_empty()).collect()
    }

    /// Runs a command with `--wait`, sometimes while an agent's starts fail.
    fn command(&mut self, line: &str, intent: Intent) {
        self.site.world.log(format!("* rota {line}"));
        let (view, served) = (View::read(&self.site.world).expect("a daemon runs"), self.serving());
        let (outcome, goal) = match view.evaluate(line) {
            Ok(evaluated) => evaluated,
            Err(refusal) if line.starts_with("resource move ") => {
                return self.site.world.log(refusal);
            }
            Err(refusal) => return self.fail(format!("'{line}' was refused: {refusal}")),
        };
        let preview =
            view.evaluate(&format!("{line} --dry-run")).map(|it| it.0.text).unwrap_or_default();
        let forecast = forecast(&view, &outcome);
        match intent {
            Intent::Nothing => {}
            Intent::Drained(host) => self.justify_host(host),
            Intent::Stopped(index) | Intent::Running(index) | Intent::Configured(index) => {
                self.justify(index, STOPS_PER_COMMAND)
            }
            Intent::On(index, _) | Intent::NotOn(index, _) => {
                self.justify(index, STOPS_PER_COMMAND)
            }
        }
        let broken = self.site.rng.chance(200).then(|| self.break_starts());
        if let Err(refusal) = commit(&mut self.site.world, &outcome, &view.cib) {
            return self.fail(format!("'{line}' was refused: {refusal}"));
        }
        if !wait_idle(&mut self.site.world) || !self.remove_temporary(&outcome) {
            return self.fail(format!("the cluster did not become idle after '{line}'"));
        }
        let after = View::read(&self.site.world).expect("a daemon runs");
        let before = StateBeforeCommand { cib: &view.cib, fenced: None };
        let verdict =
            judge(&goal, Observation { before: &before, cib: after.cib, status: after.status });
        let has_failed = broken.is_some_and(|index| self.repair_starts(index));
        self.check_verdict(
            line,
            &intent,
            verdict.map_err(|it| it.to_string()),
            (&forecast, &served, has_failed),
        );
        self.site.settle();
        if has_failed {
            self.justify_all();
            self.site.run("resource cleanup");
        } else if outcome.remove_when_settled.is_empty() {
            self.check_outages(line, &served, &forecast.outages);
            self.check_placement(line, &forecast, false);
            if let Some(it) = forecast
                .outages
                .iter()
                .find(|it| !preview.contains(&format!("{} would be unavailable", it.resource)))
            {
                self.fail(format!(
                    "the preview of '{line}' omits the outage of {}: {preview}",
                    it.resource
                ));
            }
        }
    }

    /// Ends a move as `rota resource move` does.
    fn remove_temporary(&mut self, outcome: &Outcome) -> bool {
        if outcome.remove_when_settled.is_empty() {
            return true;
        }
        let before = View::read(&self.site.world).expect("a daemon runs").cib.config;
        let mut after = before.clone();
        after.constraints.retain(|it| !outcome.remove_when_settled.contains(&it.id().to_string()));
        let change =
            Change::Configure(Configure { edits: diff(&before, &after), ..Configure::default() });
        commit_change(&mut self.site.world, change).is_ok() && wait_idle(&mut self.site.world)
    }

    /// Makes the next start of one service fail on every host.
    fn break_starts(&mut self) -> usize {
        let index = self.site.rng.index(self.site.resources.len());
        let id = self.site.resources[index].id.clone();
        self.site.world.log(format!("* the starts of {id} fail"));
        (0..self.site.world.hosts.len()).for_each(|it| {
            self.site.world.inject_one_shot_fault(it, &id, "start", AgentFault::Fail)
        });
        index
    }

    /// Returns whether a start has failed.
    fn repair_starts(&mut self, index: usize) -> bool {
        let hosts = self.site.world.hosts.iter_mut();
        let unused = hosts
            .map(|host| std::mem::take(&mut host.run.services.one_time_faults).len())
            .sum::<usize>();
        self.justify(index, STOPS_PER_COMMAND);
        unused < self.site.world.hosts.len()
    }

    fn check_verdict(
        &mut self,
        line: &str,
        intent: &Intent,
        verdict: Result<Vec<String>, String>,
        (forecast, served, has_failed): (&Forecast, &BTreeMap<String, BTreeSet<String>>, bool),
    ) {
        let active = |index: &usize| self.site.active(&self.site.resources[*index]);
        let is_configured = |index| active(index).is_empty() == self.disabled.contains(index);
        let is_reached = match intent {
            Intent::Nothing => true,
            Intent::Stopped(index) => active(index).is_empty(),
            Intent::Running(index) => !active(index).is_empty(),
            Intent::Configured(index) => is_configured(index),
            Intent::On(index, node) => is_configured(index) && active(index).contains(node),
            Intent::NotOn(index, node) => is_configured(index) && !active(index).contains(node),
            Intent::Drained(host) => self.site.world.hosts[*host].run.services.active.is_empty(),
        };
        let serving = self.serving();
        let is_lost = |id: &&String| {
            !serving.contains_key(*id) && forecast.providers.contains_key(id.as_str())
        };
        match (verdict, served.keys().find(is_lost)) {
            (Ok(_), _) if !is_reached => {
                self.fail(format!("'{line} --wait' succeeds without its goal"))
            }
            (Ok(_), Some(id)) => {
                self.fail(format!("'{line} --wait' succeeds, although {id} is unexpectedly down"))
            }
            (Err(error), None) if is_reached && !has_failed => {
                self.fail(format!("'{line} --wait' fails: {error}"))
            }
            _ => {}
        }
    }

    /// Checks that exactly the predicted services were lost, apart from those that the operator has disabled.
    fn check_outages(
        &mut self,
        event: &str,
        served: &BTreeMap<String, BTreeSet<String>>,
        outages: &[UnavailableService],
    ) {
        let serving = self.serving();
        let is_disabled =
            |id: &str| self.disabled.iter().any(|it| self.site.resources[*it].id == id);
        let lost = served.keys().filter(|id| !serving.contains_key(*id) && !is_disabled(id));
        let (lost, predicted) =
            (BTreeSet::from_iter(lost), BTreeSet::from_iter(outages.iter().map(|it| &it.resource)));
        if lost != predicted {
            self.fail(format!(
                "after {event}, {lost:?} are down, but the forecast was {outages:?}"
            ));
        }
    }

    /// Checks the predicted nodes. This agent sets its promotion score when it starts, which no forecast can know, so
    /// the relatives of a promotable resource may serve although they were not predicted to.
    ///
    /// If `is_replanned`, a new DC has scheduled a half-finished transition again, and may break ties differently.
    fn check_placement(&mut self, event: &str, forecast: &Forecast, is_replanned: bool) {
        for resource in self.site.resources.clone() {
            let predicted = forecast.providers.get(resource.id.as_str()).into_iter().flatten();
            let (predicted, serving) = (
                BTreeSet::from_iter(predicted.map(ToString::to_string)),
                self.site.serving(&resource),
            );
            let depends_on_score = resource
                .related
                .iter()
                .any(|it| self.site.resources[*it].shape == Shape::Promotable);
            let agrees =
                if is_replanned { predicted.len() == serving.len() } else { predicted == serving };
            if !agrees && (!depends_on_score || serving.is_empty()) {
                self.fail(format!(
                    "after {event}, {} serves on {serving:?}, but the forecast was {predicted:?}",
                    resource.id
                ));
            }
        }
    }

    /// A mistyped value is refused while the service runs, and nothing stops.
    fn mistype(&mut self, resource: &Resource) {
        if self.site.active(resource).is_empty() {
            return;
        }
        let typo = format!("typo{}", self.editions);
        self.site.world.record_cause(Cause::Typo(typo.as_str().into()));
        let (view, line) = (
            View::read(&self.site.world).expect("a daemon runs"),
            format!("resource update {} edition={typo}", resource.id),
        );
        self.site.world.log(format!("* rota {line}"));
        let (outcome, _) = view.evaluate(&line).unwrap();
        if commit(&mut self.site.world, &outcome, &view.cib).is_ok() {
            self.fail(format!("'{line}' was accepted"));
        }
    }

    fn is_quorate(&self) -> bool {
        let daemons = self.site.world.hosts.iter().filter_map(|host| host.daemon.as_ref());
        daemons.into_iter().any(|it| it.node.is_quorate())
    }

    /// `rota cluster stop`, with `--force` if it predicts the loss of quorum.
    fn shut_down(&mut self, host: usize, may_nest: bool) {
        let (view, served) = (View::read(&self.site.world).expect("a daemon runs"), self.serving());
        let node = self.site.world.name(host).to_string();
        if self.site.world.hosts.iter().filter(|it| it.daemon.is_some()).count() < 2 {
            return;
        }
        let votes =
            Votes { nodes: &view.status.nodes, stalled: &BTreeSet::new(), tie_breaker: None };
        let problem = votes.after_shutdown(|name| name == node);
        let forecast = Evaluator::new(Some(&view.status.scheduler_context), view.now, UTC.clone())
            .shutdown(&view.cib, &[&node]);
        let is_dc = self.site.world.leaders().iter().any(|(leader, _)| *leader == host);
        self.site.world.log(format!("* rota cluster stop {node}: {problem:?}"));
        self.justify_host(host);
        self.justify_quorum_loss(problem.is_some());
        self.site.world.send_request(host, ClientAction::Leave(host), ClientRequest::Leave);
        if !self.site.world.run_until_true(120 * SECOND, |it| it.hosts[host].departed) {
            return self.fail(format!("{node} did not shut down"));
        }
        self.site.world.run_for(20 * SECOND);
        self.site.settle();
        if self.is_quorate() != problem.is_none() {
            self.fail(format!("the forecast for the quorum without {node} was {problem:?}"));
        } else if problem.is_none() {
            self.check_outages(&format!("the shutdown of {node}"), &served, &forecast.outages);
            self.check_placement(&format!("the shutdown of {node}"), &forecast, is_dc);
            if may_nest {
                self.step_while_reduced();
            }
        }
        self.justify_all();
        self.site.world.start_daemon(host);
        self.await_return();
    }

    /// Whether quorum is really lost is checked afterwards.
    fn justify_quorum_loss(&mut self, is_expected: bool) {
        for host in (0..self.site.world.hosts.len()).filter(|_| is_expected) {
            self.site.world.record_cause(Cause::Evacuation(host));
        }
    }

    fn await_return(&mut self) {
        let all_quorate = |world: &World| {
            world.hosts.iter().filter_map(|it| it.daemon.as_ref()).all(|it| it.node.is_quorate())
        };
        self.site.world.run_for(10 * SECOND);
        if !self.site.world.run_until_true(120 * SECOND, all_quorate)
            || !wait_idle(&mut self.site.world)
        {
            self.fail("the cluster did not recover".to_owned());
        }
    }

    /// Compares `rota health` with a power cut. If the BMC is dead too, the operator then follows the status's advice.
    fn cut_power(&mut self, host: usize) {
        let (view, served) = (View::read(&self.site.world).expect("a daemon runs"), self.serving());
        let (node, has_bmc) = (self.site.world.name(host), self.site.rng.chance(700));
        if self.site.world.hosts.iter().filter(|it| it.daemon.is_some()).count() < 2 {
            return;
        }
        let predict = |ability| {
            let mut check = Assessment::from_status(&view.status, &view.cib, view.now, &UTC);
            check.fencing.insert(node.clone(), ability);
            let losses = check.with_forecast(&mut SimulationCache::default(), || true).node_losses;
            losses
                .into_iter()
                .find(|it| it.node == node.as_str())
                .expect("each member has a forecast")
        };
        let (fenced, unfenced) =
            (predict(FencingAbility::Power), predict(FencingAbility::Failing("dead".to_owned())));
        let loss = if has_bmc { &fenced } else { &unfenced };
        self.site.world.log(format!("* power cut: {loss:?}"));
        self.justify_host(host);
        self.justify_quorum_loss(loss.quorum_problem.is_some());
        self.site.world.record_cause(Cause::HostFailure(host));
        self.site.world.hosts[host].bmc =
            if has_bmc { BmcBehaviour::Good } else { BmcBehaviour::Dead };
        self.site.world.power_off(host);
        self.site.world.run_for(45 * SECOND);
        self.site.settle();
        self.check_outages(&format!("the loss of {node}"), &served, &loss.stays_down);
        let is_pair = self.site.world.hosts.len() == 2;
        if (has_bmc || !is_pair) && self.is_quorate() != loss.quorum_problem.is_none() {
            self.fail(format!(
                "the forecast for the quorum without {node} was {:?}",
                loss.quorum_problem
            ));
        }
        if !has_bmc && loss.quorum_problem.is_none() {
            self.confirm_if_advised(host);
            self.check_outages(
                &format!("the confirmed loss of {node}"),
                &served,
                &fenced.stays_down,
            );
        }
        self.justify_all();
        self.site.world.hosts[host].bmc = BmcBehaviour::Good;
        self.site.world.power_on(host, SECOND);
        self.await_return();
    }

    fn confirm_if_advised(&mut self, host: usize) {
        let (status, target) = (
            View::read(&self.site.world).expect("a daemon runs").status,
            self.site.world.name(host),
        );
        let command = format!("stonith confirm {target}");
        if !format!("{:?}", status.problems).contains(&command) {
            return self
                .fail(format!("the status does not advise '{command}': {:?}", status.problems));
        }
        let at = self.site.world.index_by_name(&status.via).expect("the status names its node");
        self.site.world.send_request(
            at,
            ClientAction::Confirm(host),
            ClientRequest::Confirm { target, by: "admin".into() },
        );
        self.site.world.run_for(10 * SECOND);
        self.site.settle();
    }
}

fn forecast(view: &View, outcome: &Outcome) -> Forecast {
    let mut after = view.cib.clone();
    for change in outcome.changes_to_commit(&view.cib, Author::default()) {
        apply_with(&mut after, &change, view.now, Rules::Live).unwrap();
    }
    Evaluator::new(Some(&view.status.scheduler_context), view.now, UTC.clone())
        .change(&view.cib, after)
}
