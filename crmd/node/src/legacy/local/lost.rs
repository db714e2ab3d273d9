//! Operations whose end nobody saw: the daemon was restarted, and their keeper died with it.

use rota_transition::ResourceOp;

use crate::event::{AgentOutcome, ExecStatus, Output, RunId};

use super::{Local, Run};

impl Local {
    /// The end of an operation is lost: look what it left behind, or do it again where that does no harm.
    pub(super) fn look_after(&mut self, run: Run, todo: &mut Vec<Output>) {
        let id = self.new_run();
        let lost = run.looks_for.unwrap_or_else(|| Box::new(run.op));
        // What still runs may have a stop before it that had not begun, and what runs well may never have
        // read its new parameters.
        if matches!(lost.operation.as_str(), "stop" | "reload" | "reload-agent") {
            todo.push(Output::RunAgent { run: id, op: lost.clone() });
            self.runs
                .insert(id, Run { order: run.order, op: *lost, looks_for: None, ended: false });
            return;
        }
        let look = ResourceOp {
            operation: "monitor".into(),
            interval: 0,
            is_probe: true,
            ..(*lost).clone()
        };
        self.runs.insert(
            id,
            Run { order: run.order, op: look.clone(), looks_for: Some(lost), ended: false },
        );
        todo.push(Output::RunAgent { run: id, op: Box::new(look) });
    }

    /// Agents of a resource run one after the other: when a look has ended, so has whatever began before it,
    /// and an end that nobody has told by then is lost. (Its monitors would wait for it for ever.)
    pub(super) fn miss_what_came_before(
        &mut self,
        look: RunId,
        op: &ResourceOp,
        outcome: &AgentOutcome,
        todo: &mut Vec<Output>,
    ) {
        // Fence devices stand in no line.
        let is_one = op.is_monitor() && op.interval == 0 && op.class != "stonith";
        if !is_one || outcome.status != ExecStatus::Done {
            return;
        }
        let is_lost =
            |run: &Run| !run.ended && run.op.interval == 0 && run.op.resource == op.resource;
        let before = self.runs.range(..look).filter(|(_, run)| is_lost(run));
        for lost in before.map(|(id, _)| *id).collect::<Vec<_>>() {
            if let Some(run) = self.runs.remove(&lost) {
                todo.push(Output::ForgetRun(lost));
                self.look_after(run, todo);
            }
        }
    }
}

/// What an operation whose end is lost must have done, judged by what a monitor says now.
pub(super) fn what_it_did(lost: &ResourceOp, monitor: i32) -> i32 {
    const OK: i32 = 0;
    const NOT_RUNNING: i32 = 7;
    const PROMOTED: i32 = 8;
    let good = match lost.operation.as_str() {
        "migrate_to" => monitor == NOT_RUNNING,
        "promote" => monitor == PROMOTED,
        "start" | "demote" | "migrate_from" => monitor == OK,
        _ => return monitor,
    };
    match (good, monitor) {
        (true, _) => lost.expected_rc,
        // A good code at the wrong place is still not what was wanted.
        (false, OK | PROMOTED) => 1,
        (false, rc) => rc,
    }
}
