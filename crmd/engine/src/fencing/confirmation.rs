//! Manual confirmation of fencing.

use rota_fencing::{Proof, Verdict};
use rota_types::{NodeName, Text};

use crate::context::Context;
use crate::remote::Remotes;
use crate::request_error::RequestError;

/// Builds the fencing result for a manual confirmation. Fails if the target node is still alive.
pub(super) fn verdict(
    target: &NodeName,
    administrator: Text,
    cx: &Context,
    remotes: &Remotes,
) -> Result<Verdict, RequestError> {
    let (state, target) = (&cx.state, target.clone());
    let Some(node) = state.node_named(&target).map(|member| member.id) else {
        return Err(RequestError::UnknownNode(target));
    };
    let alive = cx.peers.heartbeat_incarnation(node);
    let displaced = alive.and_then(|alive| state.displaced_incarnation(node, alive));
    let unclean = state.node_state(node).lost().or_else(|| state.departed_with_resources(node));
    let Some(incarnation) = unclean.or(displaced) else {
        return Err(match (cx.is_quorate(), alive) {
            (true, _) => RequestError::NotUnclean(target),
            (false, Some(_)) => RequestError::MemberIsAlive(target),
            (false, None) => RequestError::ConfirmWithoutQuorum(target),
        });
    };
    let is_displaced = displaced == Some(incarnation);
    if alive.is_some_and(|alive| !state.is_on_other_hardware(node, alive) && !is_displaced) {
        return Err(RequestError::MemberIsAlive(target));
    }
    if remotes.is_alive(&target, state) {
        return Err(RequestError::RemoteIsAlive(target));
    }
    let proof = Proof::Administrator { who: administrator };
    Ok(Verdict {
        in_place_of: alive.filter(|_| is_displaced),
        ..Verdict::new(target, Some(incarnation), proof)
    })
}
