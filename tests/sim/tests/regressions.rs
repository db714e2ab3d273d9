//! Regression tests for faults that random runs found, as scripted scenarios.
//!
//! A seed number cannot serve as a regression test: one more message between nodes changes every
//! later random number, and the run no longer reaches the fault. See [`scenario`].

mod disks;
mod fencing;
mod manual_actions;
mod manual_fencing;
mod migration;
mod promotion;
mod quorum;
mod restart;
mod scenario;
mod shutdown;
mod transition;

use rota_engine::LogEvent;
use rota_engine::message::Message;
use rota_sim::admin::AdminAction;
use rota_sim::agent_models::AgentModel;
use rota_sim::agents::AgentFault;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::chaos::FaultEvent;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND};
use rota_sim::resources::{Dependency, ResourceKind, ResourceSpec};
use rota_sim::setup::ClusterSetup;
use rota_sim::world::SimEvent;

use scenario::{N1, N2, N3, Scenario, StepResult, check_scenario, require};

/// A resource whose slow operations take 16 seconds.
fn resource(id: &'static str, kind: ResourceKind) -> ResourceSpec {
    ResourceSpec { timeout_s: 20, ..ResourceSpec::new(id, kind) }
}

fn db_primitive() -> ResourceSpec {
    resource("db", ResourceKind::Single)
}

fn migratable_vm() -> ResourceSpec {
    resource("vm", ResourceKind::Migrating)
}

/// A promotable clone with notifications, whose agent can reload.
fn promotable_pg() -> ResourceSpec {
    let mut pg =
        ResourceSpec { timeout_s: 20, ..ResourceSpec::promotable("pg", AgentModel::Stateful) };
    pg.agent_options.reloads = true;
    pg
}

/// Three nodes with one resource.
fn setup_with(spec: ResourceSpec) -> ClusterSetup {
    ClusterSetup::from_resources(vec![spec], Vec::new())
}

/// Three nodes with two resources, of which the second starts after the first.
fn ordered_setup(
    first: ResourceSpec,
    then: ResourceSpec,
    colocation: Option<&'static str>,
) -> ClusterSetup {
    let dependency = Dependency { first: 0, then: 1, order: Some("Mandatory"), colocation };
    ClusterSetup::from_resources(vec![first, then], vec![dependency])
}

/// Three nodes on which `app` starts after `db`.
fn db_and_app() -> ClusterSetup {
    ordered_setup(db_primitive(), resource("app", ResourceKind::Single), None)
}

/// `db` with a monitor for the stopped role, and this `on-fail` for its monitors.
fn monitored_when_stopped(on_fail: &'static str) -> ResourceSpec {
    let mut db = ResourceSpec { on_fail: vec![("monitor", on_fail)], ..db_primitive() };
    db.agent_options.watched_off_s = Some(7);
    db
}
