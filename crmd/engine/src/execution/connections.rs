//! The built-in agent of a guest's connection resource: it succeeds while the guest has a session.
//!
//! The pending operations on guest connection resources. The scheduler starts a guest's resources after its connection,
//! and restarts the virtual machine or container if the connection's start or monitor fails.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_execution::executor::{AgentOutcome, ExecStatus, Now, RunId};
use rota_execution::transition::ResourceOp;
use rota_instance::OcfCode;
use rota_types::{NodeName, OpKind};

use crate::state::ClusterState;

#[derive(Default)]
pub struct Connections(BTreeMap<RunId, (Now, Box<ResourceOp>)>);

impl Connections {
    pub fn call(&mut self, now: Now, run: RunId, op: Box<ResourceOp>) {
        self.0.insert(run, (now, op));
    }

    pub fn cancel(&mut self, run: RunId) {
        self.0.remove(&run);
    }

    /// Removes and returns the guest connection operations that have completed.
    pub fn take_ended(&mut self, now: Now, state: &ClusterState) -> Vec<(RunId, AgentOutcome)> {
        let outcome = |(run, (began, op)): (&RunId, &(Now, Box<ResourceOp>))| {
            Some((*run, outcome(op, *began, now, state)?))
        };
        let ended: Vec<_> = self.0.iter().filter_map(outcome).collect();
        ended.iter().for_each(|(run, _)| self.cancel(*run));
        ended
    }
}

fn outcome(op: &ResourceOp, began: Now, now: Now, state: &ClusterState) -> Option<AgentOutcome> {
    let guest = state.remote_named(&NodeName(op.resource.clone()));
    let is_connected = guest.is_some_and(|guest| state.is_online(guest.node.id));
    let is_in_maintenance =
        guest.is_some_and(|it| state.is_lost(it.node.id) && !it.is_being_recovered());
    let waited = now.moment.since(began.moment);
    let (code, status, reason) = match op.kind() {
        OpKind::Start | OpKind::MigrateFrom | OpKind::Monitor if is_connected => {
            (OcfCode::Success, ExecStatus::Done, "")
        }
        // A removed guest will never connect, and its connection is about to be stopped.
        _ if guest.is_none() => (OcfCode::Success, ExecStatus::Done, ""),
        OpKind::Monitor if is_in_maintenance => (OcfCode::Success, ExecStatus::Done, ""),
        OpKind::Monitor => (OcfCode::Error, ExecStatus::Done, "the guest node is not connected"),
        OpKind::Start | OpKind::MigrateFrom
            if waited < Duration::from_millis(op.timeout_ms.into()) =>
        {
            return None;
        }
        OpKind::Start | OpKind::MigrateFrom => {
            (OcfCode::Error, ExecStatus::TimedOut, "rota-remoted in the guest did not connect")
        }
        _ => (OcfCode::Success, ExecStatus::Done, ""),
    };
    let exec_ms = i64::try_from(waited.as_millis()).unwrap_or(i64::MAX);
    Some(AgentOutcome {
        status,
        reason: reason.into(),
        exec_ms,
        ..AgentOutcome::immediate(began, code.number())
    })
}
