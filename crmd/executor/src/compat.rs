//! Items that only earlier releases used. New code must not use them.

pub(crate) mod root_aliases {
    pub use crate::{
        ExecutionPermit as Permit, PersistentState as Memory, PlugsByNode as Plugs,
        action_request as order, notifications as notices,
    };
}

pub(crate) mod action_request_aliases {
    pub use crate::action_request::{
        ActionRequest as Order, ActionRequestId as OrderId, FencingToken as Token,
        RequestedAction as OrderTask,
    };
}

pub(crate) mod notifications_aliases {
    pub use crate::notifications::{PostNotifications as Notices, WorkUnitId as UnitName};
}

pub(crate) mod record_aliases {
    pub use crate::record::{
        blank_record as blank, completed_record as completed, ocf_code as code,
    };
}

pub(crate) mod remote_aliases {
    pub use crate::remote::{
        DownstreamMessage as Downstream, GatewayDirectory as Directory, IDLE_TIMEOUT as SILENCE,
        RemoteEffect as Action, RemoteLogEvent as Notice, RemoteSavedState as Saved,
        UpstreamMessage as Upstream,
    };
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use rota_ids::{BootId, NodeName, Term, Text};
    use rota_instance::Op;
    use rota_transition::ResourceOp;

    use crate::action_request::{ActionRequest, ActionRequestId, FencingToken};
    use crate::notifications::PostNotifications;
    use crate::remote::{DownstreamMessage, RemoteNode};
    use crate::{
        AgentOutcome, Definition, Executor, Instance, Now, PersistentState, Report, RunId,
    };

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl ActionRequest {
        pub fn brings_up(&self) -> bool {
            self.is_activation()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl ActionRequestId {
        pub fn of_own(term: Term, boot: BootId, run: RunId) -> Self {
            Self::for_local_action(term, boot, run)
        }

        pub fn is_own(self) -> bool {
            self.is_local()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl AgentOutcome {
        pub fn at_once(now: Now, rc: i32) -> Self {
            Self::immediate(now, rc)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Definition {
        pub fn of(op: &ResourceOp) -> Self {
            Self::from_op(op)
        }

        pub fn has_agent_of(&self, op: &ResourceOp) -> bool {
            self.has_same_agent(op)
        }

        pub fn address(&self, op: &ResourceOp) -> ResourceOp {
            self.apply_to(op)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Executor {
        pub fn follow(&mut self, instance: &Text, row: Option<&Instance>) {
            self.update_row(instance, row)
        }

        pub fn follow_all<'r>(&mut self, rows: impl Iterator<Item = (&'r Text, &'r Instance)>) {
            self.replace_rows(rows)
        }

        pub fn continue_after(&mut self, sequence: i64) {
            self.advance_sequence(sequence)
        }

        pub fn committed(&mut self, report: &Report) {
            self.on_committed(report)
        }

        pub fn sequence_committed(&mut self, instance: &Text, sequence: i64) {
            self.on_sequence_committed(instance, sequence)
        }

        pub fn run_alone(
            &mut self,
            now: Now,
            op: Op,
            request: ResourceOp,
            token: FencingToken,
        ) -> Option<RunId> {
            self.run_unlogged(now, op, request, token)
        }

        pub fn call_ended(&mut self, now: Now, run: RunId, outcome: AgentOutcome) {
            self.on_call_finished(now, run, outcome)
        }

        pub fn uncommitted(&self) -> impl Iterator<Item = &Report> {
            self.uncommitted_reports()
        }

        pub fn own_orders(&self) -> impl Iterator<Item = &ActionRequest> {
            self.unlogged_requests()
        }

        pub const fn memory(&self) -> &PersistentState {
            self.persistent_state()
        }

        pub fn take_unsaved(&mut self) -> bool {
            self.take_dirty()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl PostNotifications {
        pub fn each(&self) -> impl Iterator<Item = (&NodeName, ResourceOp)> {
            self.iter()
        }

        pub fn keep(&mut self, predicate: impl Fn(&NodeName, &ResourceOp) -> bool) -> bool {
            self.retain(predicate)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl RemoteNode {
        pub fn connected(&mut self, now: Now) {
            self.on_connected(now)
        }

        pub fn disconnected(&mut self, now: Now) {
            self.on_disconnected(now)
        }

        pub fn received(&mut self, now: Now, message: DownstreamMessage) {
            self.on_message(now, message)
        }

        pub fn call_ended(&mut self, now: Now, run: RunId, outcome: AgentOutcome) {
            self.on_call_finished(now, run, outcome)
        }

        pub fn leave(&mut self) {
            self.begin_shutdown()
        }
    }
}
