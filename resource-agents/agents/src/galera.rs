//! `ocf:rota:galera`: a MariaDB Galera cluster, bootstrapped by the node with the newest data.
//!
//! An unpromoted instance has published its position and keeps its server stopped. A promoted instance is a member of
//! the Galera cluster. [`election`] chooses the bootstrap node.

mod cluster_address;
mod corruption;
mod datadir;
mod election;
mod eviction;
mod meta;
mod node;
mod position;
mod provider;
pub(crate) mod recovery;
mod server;
mod state_attribute;
mod status;

use std::time::Duration;

use crate::node_attributes;
use crate::ocf::{Agent, AgentCall, AgentMetadata, Failure, OcfCode, ResourceState};
use node::Node;
pub use recovery::GaleraRecovery;
use state_attribute::PublishedState;
use status::Status;
pub use status::parse_progress;

/// The `ocf:rota:galera` resource agent.
pub struct Galera;

/// How long to wait for the votes of nodes that are notified at the same time. The agent never waits for an instance
/// that has not started, because that start may be ordered after this action.
const VOTE_TIMEOUT: Duration = Duration::from_secs(5);

impl Agent for Galera {
    fn meta(&self) -> &'static AgentMetadata {
        &meta::META
    }

    fn validate_parameters(&self, call: &AgentCall) -> Result<(), Failure> {
        cluster_address::configured_nodes(call)?;
        let binary = call.required_param("binary")?;
        if binary.ends_with("_safe") {
            return Err(Failure::misconfigured(format!(
                "parameter 'binary' must be the server program (mariadbd or mysqld), not the \
                 wrapper script {binary}"
            )));
        }
        Ok(())
    }

    fn monitor(&self, call: &AgentCall) -> Result<ResourceState, Failure> {
        let node = Node::from_call(call)?;
        match (node.local_state(), node.server.is_running()?) {
            (None, false) => Ok(ResourceState::Stopped),
            (Some(PublishedState::Waiting(_)), false) => {
                if !call.is_probe() {
                    node_attributes::log_and_ignore(node.run_election(VOTE_TIMEOUT));
                }
                Ok(ResourceState::Running)
            }
            (Some(_), false) => {
                // Withdraw the published state, so that joining nodes do not wait for this dead server.
                node_attributes::log_and_ignore(node.unpublish_state());
                Err(Failure::new(
                    OcfCode::FailedPromoted,
                    "the database server exited unexpectedly",
                ))
            }
            (_, true) => node.check_membership(),
        }
    }

    fn start(&self, call: &AgentCall) -> Result<(), Failure> {
        let node = Node::from_call(call)?;
        if node.local_state().is_some() {
            return Ok(());
        }
        if node.server.is_running()? {
            let reason = "a database server is running that the cluster did not start; disable \
                 whatever starts it (systemctl disable --now mariadb)";
            return Err(Failure::generic(reason));
        }
        node.server.check_datadir()?;
        let has_cluster = node.is_cluster_running()?;
        cluster_address::check_nodes_exist(call, has_cluster)?;
        node.server.prepare_datadir(has_cluster)?;
        node.enter_waiting()?;
        // An election error does not fail the start, because the next monitor retries the election.
        node_attributes::log_and_ignore(node.run_election(Duration::ZERO));
        Ok(())
    }

    fn promote(&self, call: &AgentCall) -> Result<(), Failure> {
        let node = Node::from_call(call)?;
        if node.local_state() == Some(PublishedState::Serving) && node.check_membership().is_ok() {
            return Ok(());
        }
        node.join_or_bootstrap()
    }

    fn demote(&self, call: &AgentCall) -> Result<(), Failure> {
        let node = Node::from_call(call)?;
        if matches!(node.local_state(), Some(PublishedState::Waiting(_)))
            && !node.server.is_running()?
        {
            return Ok(());
        }
        node.clear_attributes();
        node.server.stop()?;
        node.enter_waiting()
    }

    fn stop(&self, call: &AgentCall) -> Result<(), Failure> {
        let node = Node::from_call(call)?;
        node.clear_attributes();
        node.server.stop()?;
        node.remove_state_file()
    }

    /// Does nothing: a running server learns of new members from Galera, and the next start or bootstrap reads the
    /// member list again.
    fn reload_agent(&self, _: &AgentCall) -> Result<(), Failure> {
        Ok(())
    }

    fn notify(&self, call: &AgentCall) -> Result<(), Failure> {
        if call.meta_attribute("notify_type") != Some("post") {
            return Ok(());
        }
        let node = Node::from_call(call)?;
        match (node.local_state(), node.server.is_running()?) {
            (Some(PublishedState::Waiting(_)), false) => node.run_election(VOTE_TIMEOUT),
            (state, true) if call.is_post_notify("stop") => {
                node_attributes::log_and_ignore(eviction::evict(call, &node.server));
                // A server that has lost its majority cannot be joined by returning nodes.
                let is_non_member = matches!(node.server.status(), Ok(Status::NotMember(_)));
                if is_non_member && state == Some(PublishedState::Serving) {
                    node.unpublish_state()
                } else {
                    Ok(())
                }
            }
            (_, true) if call.is_post_notify("promote") => {
                eviction::publish_member_id(call, &node.server)
            }
            _ => Ok(()),
        }
    }
}
