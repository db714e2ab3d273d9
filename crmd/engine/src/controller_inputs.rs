//! Translates committed changes into events for the controller.

use rota_execution::transition::AbortReason;
use rota_membership::ViewChange;
use rota_types::NodeId;

use crate::consensus::proposals::ProposalPurpose;
use crate::context::Context;
use crate::controller::Input;
use crate::protocol::entry::{Entry, ExecutorEvent};
use crate::protocol::remote::LossResponse;
use crate::state::RemoteChange;

/// Translates a membership change into controller events. A lost node's actions count as in flight until it is fenced;
/// if fencing is disabled, the node is assumed to be down.
pub(crate) fn for_membership(change: &ViewChange, cx: &Context) -> Vec<Input<'static>> {
    let awaits_fencing = |node| cx.is_fencing_enabled() && !cx.state.is_idle_witness(node);
    let left = change.left.iter().map(|&(node, _)| Input::NodeDown(node));
    let lost = change.lost.iter().map(|&(node, _)| {
        if awaits_fencing(node) { Input::NodeLost(node) } else { Input::NodeDown(node) }
    });
    let restarted = change.restarted.iter().map(|&(node, _)| Input::DaemonRestarted(node));
    [Input::Abort(AbortReason::Membership)]
        .into_iter()
        .chain(left)
        .chain(lost)
        .chain(restarted)
        .collect()
}

/// Abandons the actions of lost nodes once fencing is disabled. Their resources would otherwise stay blocked forever.
pub(crate) fn for_disabled_fencing(cx: &Context) -> Vec<Input<'static>> {
    let lost = cx.state.lost_nodes().take_while(|_| !cx.is_fencing_enabled());
    lost.map(|(node, _)| Input::NodeDown(node)).collect()
}

/// If fencing is disabled, abandons a lost node's logged operation requests, so that they do not run on its return.
pub(crate) fn assume_lost_nodes_down(cx: &mut Context) {
    let table = cx.state.instance_table();
    for (node, incarnation) in cx.state.lost_nodes() {
        if table.rows_on(node).any(|(_, row)| !row.pending.is_empty())
            && !cx.proposals.has_pending(ProposalPurpose::AssumeDown(node))
            && !cx.is_fencing_enabled()
        {
            let entry = Entry::Executor { node, event: ExecutorEvent::AssumedDown(incarnation) };
            cx.proposals.submit(cx.now, entry, None, ProposalPurpose::AssumeDown(node));
        }
    }
}

/// The transition abort, if any, that a batch of remote node changes requires.
pub(crate) fn abort_for_remotes(changes: &[(NodeId, RemoteChange)]) -> Option<Input<'static>> {
    let reasons = changes.iter().filter_map(|(_, change)| match change {
        // No abort: the transition that stops a guest's parent resource expects the guest to go down.
        RemoteChange::Admitted | RemoteChange::Reconnected | RemoteChange::Stopped => None,
        // A transition that misses a join is still safe, so use an abort that cannot starve the scheduler.
        RemoteChange::Joined | RemoteChange::Left | RemoteChange::Network => {
            Some(AbortReason::Status)
        }
        RemoteChange::Added
        | RemoteChange::Removed
        | RemoteChange::Returned
        | RemoteChange::Lost(_) => Some(AbortReason::Membership),
    });
    reasons.max_by_key(|reason| matches!(reason, AbortReason::Membership)).map(Input::Abort)
}

pub(crate) fn for_remote(
    node: NodeId,
    change: RemoteChange,
    is_guest: bool,
    cx: &Context,
) -> Option<Input<'static>> {
    Some(match change {
        RemoteChange::Joined | RemoteChange::Returned => {
            Input::Adopt { node, in_flight: Vec::new() }
        }
        // A guest is fenced by stopping its parent resource, which must not wait for the guest's actions.
        RemoteChange::Lost(_) if is_guest => Input::NodeDown(node),
        RemoteChange::Lost(LossResponse::Recover) if !cx.is_fencing_enabled() => {
            Input::NodeDown(node)
        }
        RemoteChange::Lost(_) => Input::NodeLost(node),
        RemoteChange::Left | RemoteChange::Stopped | RemoteChange::Removed => {
            Input::RemoteLeft(node)
        }
        RemoteChange::Admitted
        | RemoteChange::Added
        | RemoteChange::Reconnected
        | RemoteChange::Network => return None,
    })
}
