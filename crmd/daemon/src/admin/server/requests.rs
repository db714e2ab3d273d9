//! Authorizes the request of a client, adds what only the daemon may supply, and commits it.

use std::sync::Arc;
use std::time::Duration;

use rota_cib::change::Change;
use rota_cib::secret::redact_text;
use rota_engine::{ClientRequest, Submission};
use rota_fencing::FenceGoal;
use rota_protocol::command::TOOL_KEY;
use rota_protocol::links::LinkChangeRequest;
use rota_protocol::rolling::{RollingResult, RollingUpdate};
use rota_rpc::admin::ChangeReply;
use rota_types::NodeName;
use tonic::{Request, Response, Status};

use super::{AdminService, PENDING_MAX};
use crate::access::user::User;
use crate::access::{RequiredPermission, UserAccess};
use crate::admin::commit::{self, CommitWait};
use crate::admin::fence::{self, FenceWaiter};
use crate::admin::{cluster, node_ids};
use crate::inputs::NodeReply;
use crate::rpc::shutting_down_error;

pub(super) type SubmitResult = Result<Response<ChangeReply>, Status>;

/// An authenticated client, and the options of its call.
pub(super) struct Caller {
    pub user: User,
    access: UserAccess,
    is_tool: bool,
    wait: CommitWait,
    /// How long a request to fence a node waits for the result.
    pub fence_timeout: Duration,
}

impl AdminService {
    /// Authenticates the client of a call, and returns it with the call's message.
    pub(super) async fn accept<T: Sync>(&self, call: Request<T>) -> Result<(Caller, T), Status> {
        let (user, access) = self.authorize(&call, RequiredPermission::PerElement).await?;
        let (is_tool, wait) =
            (call.metadata().contains_key(TOOL_KEY), CommitWait::from_request(&call));
        Ok((
            Caller { user, access, is_tool, wait, fence_timeout: Duration::ZERO },
            call.into_inner(),
        ))
    }

    /// Checks the caller's permission, and carries out its request. Every request of a local client passes through here.
    pub(super) async fn execute(
        &self,
        caller: &Caller,
        mut request: ClientRequest,
    ) -> SubmitResult {
        tracing::debug!(user = caller.user.name(), "request to {}", request.audit_text());
        caller.access.require(self.inputs(), RequiredPermission::for_request(&request)?).await?;
        self.complete(caller, &mut request).await?;
        match request {
            ClientRequest::Change(change) => self.change_cib(caller, change).await,
            ClientRequest::Fence { target, goal, .. } => {
                self.fence_node(caller, target, goal).await
            }
            ClientRequest::Links(change) => self.change_links(caller, change).await,
            ClientRequest::CreateJoinToken(lifetime) => {
                self.create_join_token(caller, lifetime).await
            }
            ClientRequest::CreateRemoteToken(node, lifetime) => {
                self.create_remote_token(caller, &node, lifetime).await
            }
            ClientRequest::CreateApiToken(token) => self.create_api_token(caller, token).await,
            ClientRequest::AddQuorumDevice(store) => self.add_quorum_device(caller, &store).await,
            ClientRequest::ReportCommand(report) => self.record_command(caller, *report).await,
            request => self.commit(caller, request).await.map(commit::encode_reply),
        }
    }

    /// Runs the request's own checks, resolves its node names, and replaces what a client must not choose.
    async fn complete(&self, caller: &Caller, request: &mut ClientRequest) -> Result<(), Status> {
        let resolve = |name: &NodeName| fence::resolve_node_name(self.inputs(), name.to_string());
        let author = caller.user.author();
        match request {
            ClientRequest::Fence { target, by, .. }
            | ClientRequest::CancelFencing { target, by } => {
                (*target, *by) = (resolve(target).await?, author);
            }
            ClientRequest::Confirm { target, by } => {
                (*target, *by) = (resolve(target).await?, author);
                fence::check_confirmation_loses_nothing(self.inputs(), target).await?;
            }
            ClientRequest::Unblock(target) => {
                *request = ClientRequest::Confirm { target: resolve(target).await?, by: author };
            }
            ClientRequest::ConfirmStopped(it) => {
                (it.node, it.by) = (resolve(&it.node).await?, author)
            }
            ClientRequest::Remove { node, keys } => {
                *node = resolve(node).await?;
                // The removed node still holds the keys, so they are rotated.
                *keys = Some(cluster::generate_keys(&self.settings.cluster)?);
            }
            ClientRequest::RotateKeys => {
                *request = ClientRequest::Rekey(cluster::generate_keys(&self.settings.cluster)?);
            }
            ClientRequest::Links(change) => {
                cluster::resolve_link_change(self.inputs(), change).await?
            }
            ClientRequest::Dampened(write) => write.delay = whole_millis(write.delay),
            ClientRequest::DetectionTime(time) => *time = time.map(whole_millis),
            ClientRequest::Finalize => cluster::await_comparison(self.inputs()).await,
            ClientRequest::Ticket(update) => {
                for action in update.actions.clone() {
                    let mut change = Change::Ticket { id: update.id.clone(), action };
                    caller.access.authorize_change(self.inputs(), &mut change).await?;
                }
            }
            ClientRequest::Rolling(update) => {
                if let RollingUpdate::End(_, RollingResult::Failed(reason)) = &mut **update {
                    *reason = redact_text(reason).into();
                }
            }
            _ => {}
        }
        Ok(())
    }

    async fn change_cib(&self, caller: &Caller, mut change: Change) -> SubmitResult {
        caller.user.set_change_author(&mut change, &self.settings.node);
        let translated = self.inputs().query(move |node| {
            node_ids::to_stored(&mut change, node.state());
            (change, Arc::clone(&node.state().cib))
        });
        let (mut change, cib) = translated.await.ok_or_else(shutting_down_error)?;
        caller.access.authorize_change_of(cib, self.inputs(), &mut change).await?;
        let attribute = |change| caller.user.request(ClientRequest::Change(change));
        let submission = match caller.is_tool {
            // An agent that calls a tool would wait for a validation that is queued behind its own action.
            true => Submission::from_tool(attribute(change)),
            false => commit::with_validation(self.inputs(), change, attribute).await?,
        };
        self.commit_submission(submission, caller.wait).await.map(commit::encode_reply)
    }

    async fn fence_node(&self, caller: &Caller, target: NodeName, goal: FenceGoal) -> SubmitResult {
        let by = caller.user.author();
        let waiter = FenceWaiter::new(self.inputs(), &target, goal).await?;
        let guard = fence::CancelOnDrop::new(self.inputs(), target.clone(), by.clone());
        let reply = self.commit(caller, ClientRequest::Fence { target, goal, by }).await?;
        if reply.is_err() {
            return Ok(commit::encode_reply(reply));
        }
        let result =
            waiter.wait(self.inputs(), &self.settings.node, caller.fence_timeout, guard).await?;
        Ok(match result.done {
            true => commit::encode_output(reply, result.message),
            false => commit::encode_failure(&result.message),
        })
    }

    async fn change_links(&self, caller: &Caller, change: LinkChangeRequest) -> SubmitResult {
        let reply = self.commit(caller, ClientRequest::Links(change)).await?;
        if reply.is_ok()
            && let (false, reason) = cluster::await_link_validation(self.inputs()).await
        {
            return Ok(commit::encode_failure(&reason));
        }
        Ok(commit::encode_reply(reply))
    }

    /// Commits a request in the caller's name. It checks no permission.
    pub(super) async fn commit(
        &self,
        caller: &Caller,
        request: ClientRequest,
    ) -> Result<NodeReply, Status> {
        self.commit_submission(caller.user.request(request), caller.wait).await
    }

    async fn commit_submission(
        &self,
        submission: Submission,
        wait: CommitWait,
    ) -> Result<NodeReply, Status> {
        let _no_reload = self.handlers.gate.begin_write()?;
        // Cap the pending requests, which would otherwise accumulate while there is no quorum.
        let Ok(_permit) = self.request_permits.try_acquire() else {
            return Err(Status::resource_exhausted(format!(
                "{PENDING_MAX} requests are already waiting for the cluster; see 'rota status'"
            )));
        };
        commit::submit(self.inputs(), submission, wait).await
    }
}

/// Limits a duration to the range and the resolution in which the cluster reports it.
fn whole_millis(time: Duration) -> Duration {
    Duration::from_millis(u64::try_from(time.as_millis()).unwrap_or(u64::MAX))
}
