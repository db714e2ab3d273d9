//! Routes the requests of local clients.

use rota_types::{NodeName, Text};

use super::Node;
use crate::event::{ClientRequest, Output, RequestId, Submission};
use crate::fencing::Fencing;
use crate::import::ImportWait;
use crate::limits::CLIENTS_MAX;
use crate::protocol::entry::Entry;
use crate::protocol::level::{FLOOR, RELEASE_0_5};
use crate::protocol::promotion_hold::HoldUpdate;
use crate::request_checks::{
    check_detection_time, check_entry, check_join, check_quorum_device, check_removal, refuse_if,
};
use crate::request_error::RequestError;
use crate::voting::is_hold_pending;
use crate::{fencing, tickets, upgrade};

impl Node {
    /// Handles a local client's request. A later output has the reply.
    pub(super) fn route_client_request(&mut self, id: RequestId, mut submission: Submission) {
        if let Some(wait) = self.import.wait(&self.cx, &self.health) {
            return self.refuse_until_imported(id, &submission.request, wait);
        }
        if std::mem::take(&mut submission.is_from_tool) {
            self.provisional.requested_by_tool(id, &self.cx);
        }
        let level = submission.request.level();
        let result = match submission.validations.take() {
            _ if level > FLOOR && self.cx.state.feature_level < level => {
                Err(RequestError::NotFinalized)
            }
            Some(calls) => self.parameter_checks.hold(id, calls, submission, &mut self.cx),
            None => self.route_request(id, *submission.request, submission.user),
        };
        if let Err(error) = result {
            self.cx.refuse(id, error);
        }
    }

    /// A node without a state can only leave. The cluster keeps its record of what runs here.
    fn refuse_until_imported(&mut self, id: RequestId, request: &ClientRequest, wait: ImportWait) {
        if *request == ClientRequest::Leave {
            self.execution.record_shutdown();
            self.cx.reply_done(id);
            self.cx.outputs.push(Output::Depart);
        } else {
            self.cx.refuse(id, RequestError::Importing(wait.to_string().into()));
        }
    }

    /// Proposals are sent in order, so the record precedes the command's changes. A command never waits for its record,
    /// and never fails because of it: it may be the command that restores quorum.
    fn record_command(&mut self, id: RequestId, record: Entry) {
        let cx = &mut self.cx;
        if cx.is_quorate() && cx.proposals.iter().count() < CLIENTS_MAX {
            cx.propose(record);
        }
        cx.reply_done(id);
    }

    fn route_request(
        &mut self,
        id: RequestId,
        request: ClientRequest,
        user: Option<Text>,
    ) -> Result<(), RequestError> {
        let cx = &mut self.cx;
        let entry = match request {
            ClientRequest::Change(change) => Entry::Change(change),
            // A fence agent's message about its target, such as a request to evacuate it, must survive the fencing.
            ClientRequest::Private { node, name, value }
                if cx.state.feature_level >= RELEASE_0_5 && self.fencing.is_powering_off(&node) =>
            {
                return self.submit_entry(id, Entry::LastingAttribute(node, name, value));
            }
            ClientRequest::Private { node, name, value } => Entry::Private { node, name, value },
            ClientRequest::Dampened(write) => Entry::Dampened(write),
            ClientRequest::Fence { target, goal, by } => {
                fencing::request_entry(target, goal, by, cx)?
            }
            ClientRequest::CancelFencing { target, by } => Entry::FencingCancelled { target, by },
            ClientRequest::Confirm { target, by } => return self.confirm_fencing(id, &target, by),
            ClientRequest::Token { digest, expires } => Entry::TokenCreated { digest, expires },
            ClientRequest::Admit { digest, name, links, witness } => {
                check_join(&digest, cx)?;
                refuse_if(cx.state.join_address_refusal(&name, &links))?;
                Entry::Admitted { digest, name, links, witness }
            }
            ClientRequest::Rekey(keys) => Entry::KeyRotationStarted(keys),
            ClientRequest::Links(change) => {
                refuse_if(cx.state.link_update_refusal(&change))?;
                Entry::LinkChangeRequested(change)
            }
            ClientRequest::DetectionTime(time) => {
                check_detection_time(time, cx)?;
                Entry::DetectionTime(time)
            }
            ClientRequest::ChangeSetting(setting) => Entry::SettingChanged(setting),
            ClientRequest::Remove { node, keys } => {
                let node = check_removal(node, cx)?;
                if let Some(keys) = keys {
                    self.host_settings.rotate_keys_after_removal(node, keys, cx.now.moment);
                }
                Entry::Removed { node, keys: None }
            }
            ClientRequest::Remote(event) => Entry::Remote(vec![event]),
            ClientRequest::Finalize => {
                upgrade::finalize_upgrade(id, user, cx, &self.health);
                return Ok(());
            }
            ClientRequest::WaitIdle => {
                let query = self.idle_waiters.add(id, cx);
                self.step_controller(query);
                return Ok(());
            }
            // Without quorum, the node stops its resources and leaves without a log entry.
            ClientRequest::Leave if self.quorum_loss.is_alone() => {
                self.shutdown.request(cx);
                cx.reply_done(id);
                return Ok(());
            }
            ClientRequest::Leave => self.shutdown.request(cx),
            other => return self.route_request_with_author(id, other, user.unwrap_or_default()),
        };
        self.submit_for_user(id, entry, user)
    }

    /// Routes the requests whose entries name their author themselves.
    fn route_request_with_author(
        &mut self,
        id: RequestId,
        request: ClientRequest,
        user: Text,
    ) -> Result<(), RequestError> {
        let entry = match request {
            ClientRequest::Ticket(update) => Entry::Ticket(update, user),
            ClientRequest::ApiToken(change) => Entry::ApiToken(change, user),
            ClientRequest::Rolling(update) => Entry::Rolling(update, user),
            ClientRequest::ConfirmStopped(confirmation) => Entry::ConfirmStopped(confirmation),
            ClientRequest::QuorumDevice(device) => {
                if device.is_some() {
                    check_quorum_device(&self.cx)?;
                }
                Entry::QuorumDevice(device, user)
            }
            ClientRequest::RecordCommand(command) => {
                self.record_command(id, Entry::Command(command));
                return Ok(());
            }
            other => return Err(RequestError::Unroutable(other.audit_text())),
        };
        self.submit_entry(id, entry)
    }

    fn confirm_fencing(
        &mut self,
        id: RequestId,
        target: &NodeName,
        administrator: Text,
    ) -> Result<(), RequestError> {
        if self.voting.is_removed() {
            return Err(RequestError::HostRemoved);
        }
        let verdict =
            self.with_voting(|it, cx, deps| it.continue_without(target, &administrator, cx, &deps));
        let release = self.release_of_promotions(target, &administrator);
        let verdict = match verdict {
            Some(verdict) => verdict,
            None => match (
                Fencing::confirm(target, administrator.clone(), &self.cx, &self.remotes),
                &release,
            ) {
                // The node is fenced already, or has left.
                (Err(RequestError::NotUnclean(_)), Some(release)) => {
                    return self.submit_entry(id, release.clone());
                }
                (verdict, _) => Some(verdict?),
            },
        };
        release.into_iter().for_each(|release| self.cx.propose(release));
        match verdict {
            Some(verdict) => {
                self.submit_for_user(id, Entry::Verdict(verdict), Some(administrator))?
            }
            None => self.cx.reply_done(id),
        }
        Ok(())
    }

    /// The entry with which a confirmation permits the promotions that wait for a node, unless that node is alive.
    fn release_of_promotions(&self, target: &NodeName, administrator: &Text) -> Option<Entry> {
        let (cx, node) = (&self.cx, self.cx.state.node_named(target)?.id);
        let is_held = cx.state.promotion_hold(node).is_some() || is_hold_pending(node, cx);
        let is_alive = node == cx.config.me || cx.peers.heartbeat_incarnation(node).is_some();
        let update = HoldUpdate::Confirmed(administrator.clone());
        (is_held && !is_alive).then_some(Entry::PromotionHold(node, update))
    }

    fn submit_entry(&mut self, id: RequestId, entry: Entry) -> Result<(), RequestError> {
        self.submit_for_user(id, entry, None)
    }

    fn submit_for_user(
        &mut self,
        id: RequestId,
        entry: Entry,
        user: Option<Text>,
    ) -> Result<(), RequestError> {
        check_entry(&entry, self.quorum_loss.is_alone(), &self.cx, &self.health)?;
        tickets::withdraw_superseded(&entry, &mut self.cx);
        self.proposer.submit_for_client(id, (entry, user), &mut self.cx, &self.health);
        Ok(())
    }
}
