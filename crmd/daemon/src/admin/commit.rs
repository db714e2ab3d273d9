//! Submits client requests with a commit timeout, and encodes the replies to changes.

use std::time::{Duration, Instant};

use rota_cib::change::Change;
use rota_engine::planner::{may_change_parameters, required_validations};
use rota_engine::{ClientReply, Node, Submission};
use rota_host::clock::now;
use rota_protocol::refusal::{Refusal, RefusalKind};
use rota_rpc::admin::ChangeReply;
use rota_settings::AWAIT_FENCING_KEY;
use tonic::metadata::MetadataValue;
use tonic::{Request, Response, Status};

use crate::inputs::{InputSender, NodeReply};
use crate::rpc::{run_blocking, shutting_down_error};

/// How long a request may wait for its commit when the failure detection time has its default value.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(30);

const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// How long a request waits for its commit before the client is told that there is no quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CommitWait {
    /// The request fails when the commit timeout expires.
    Limited,
    /// Like `Limited`, but the commit timeout does not run while this node is waiting to fence its only peer.
    ThroughFencing,
}

impl CommitWait {
    /// Reads the client's choice of wait mode from the request metadata.
    pub fn from_request<T>(request: &Request<T>) -> Self {
        let is_requested = request.metadata().contains_key(AWAIT_FENCING_KEY);
        if is_requested { Self::ThroughFencing } else { Self::Limited }
    }
}

/// The gRPC reply to a change.
pub fn encode_reply(reply: NodeReply) -> Response<ChangeReply> {
    let mut response = Response::new(ChangeReply::default());
    let body = response.get_mut();
    match reply {
        Ok(ClientReply::Done(version)) => {
            (body.admin_epoch, body.epoch, body.num_updates) =
                (version.admin_epoch, version.epoch, version.num_updates);
        }
        Ok(_) => {}
        Err(refusal) => {
            body.refused = refusal.to_string();
            let kind = MetadataValue::from_static(refusal.kind.name());
            response.metadata_mut().insert(RefusalKind::METADATA_KEY, kind);
        }
    }
    response
}

/// The gRPC reply to a request that produces text for its client. A refused request reveals none.
pub fn encode_output(reply: NodeReply, output: String) -> Response<ChangeReply> {
    let output = if reply.is_ok() { output } else { String::new() };
    encode_reply(reply).map(|reply| ChangeReply { output, ..reply })
}

/// The gRPC reply to a request that was committed, and then did not have its effect.
pub fn encode_failure(reason: &str) -> Response<ChangeReply> {
    // Clients take an empty reason for success.
    let reason = if reason.is_empty() { "the request failed" } else { reason };
    encode_reply(Err(Refusal::new(RefusalKind::Other, reason)))
}

/// Builds the request for a change, which the agents validate first if it edits the parameters of running instances.
pub async fn with_validation(
    inputs: &InputSender,
    change: Change,
    to_request: impl FnOnce(Change) -> Submission,
) -> Result<Submission, Status> {
    if !may_change_parameters(&change) {
        return Ok(to_request(change));
    }
    let known = inputs.query(|node| (node.state().clone(), node.zone().clone())).await;
    let (state, zone) = known.ok_or_else(shutting_down_error)?;
    let find = move || Ok((required_validations(&state, &change, now().wall, &zone), change));
    let (calls, change) = run_blocking(find).await?;
    let request = to_request(change);
    Ok(if calls.as_ref().is_ok_and(Vec::is_empty) {
        request
    } else {
        Submission::validated(request, calls)
    })
}

/// Submits a request and waits for the node's reply.
pub async fn submit(
    inputs: &InputSender,
    request: Submission,
    wait: CommitWait,
) -> Result<NodeReply, Status> {
    tokio::select! {
        reply = inputs.submit(request) => reply.ok_or_else(shutting_down_error),
        (limit, cause) = await_commit_timeout(inputs, wait) => Err(Status::unavailable(format!(
            "the change was not committed within {} s: {cause}; see 'rota status'. The change may \
             still be made later",
            limit.as_secs()
        ))),
    }
}

/// Completes when the client has waited long enough, and returns the limit that applied and the cause.
async fn await_commit_timeout(inputs: &InputSender, wait: CommitWait) -> (Duration, String) {
    let mut cause = None;
    let (mut since, mut limit) = (Instant::now(), COMMIT_TIMEOUT);
    while since.elapsed() < limit {
        tokio::time::sleep(POLL_INTERVAL).await;
        let query = inputs.query(|node| {
            (node.timers(), awaits_fencing(node), node.commit_stall().map(ToString::to_string))
        });
        // Bound the query, so that the commit timeout expires even if the event loop has stalled.
        let remaining = limit.saturating_sub(since.elapsed());
        if let Ok(Some((timers, is_fencing, stall))) = tokio::time::timeout(remaining, query).await
        {
            cause = stall;
            limit = COMMIT_TIMEOUT + timers.grace();
            if is_fencing && wait == CommitWait::ThroughFencing {
                since = Instant::now();
            }
        }
    }
    (limit, cause.unwrap_or_else(|| "there is no quorum, or no leader".to_owned()))
}

/// Whether this node is one of two voters, and regains quorum once its peer is fenced.
fn awaits_fencing(node: &Node) -> bool {
    !node.is_quorate()
        && node.members().voters.len() == 2
        && (node.serves_without_peer() || !node.pending_actions().fencing.is_empty())
}
