//! `ocf:rota:galera`: a MariaDB Galera cluster, bootstrapped by the node with the newest data.
//!
//! An unpromoted instance has published its position and keeps its server stopped. A promoted instance is a member of
//! the Galera cluster. [`election`] chooses the bootstrap node.

mod damage;
mod election;
mod eviction;
mod meta;
mod node;
mod nodes;
mod place;
mod position;
mod provider;
mod server;
mod status;
mod word;

use std::time::Duration;

use crate::ocf::{Agent, Call, Failure, Meta, OcfCode, State};
use crate::peers;
use node::Node;
use status::Status;
pub use status::progress;
use word::Word;

/// The agent.
pub struct Galera;

/// How long to wait for the votes of nodes that are notified at the same time. The agent never waits for an instance
/// that has not started, because that start may be ordered after this action.
const VOTES: Duration = Duration::from_secs(5);

impl Agent for Galera {
    fn meta(&self) -> &'static Meta {
        &meta::META
    }

    fn validate_parameters(&self, call: &Call) -> Result<(), Failure> {
        nodes::of(call)?;
        let binary = call.needed("binary")?;
        if binary.ends_with("_safe") {
            return Err(Failure::configured(format!(
                "parameter 'binary' must be the server program (mariadbd or mysqld), not the \
                 wrapper script {binary}"
            )));
        }
        Ok(())
    }

    fn monitor(&self, call: &Call) -> Result<State, Failure> {
        let node = Node::of(call)?;
        match (node.word(), node.server.runs()?) {
            (None, false) => Ok(State::Stopped),
            (Some(Word::Waits(_)), false) => {
                if !call.is_probe() {
                    peers::not_needed(node.look_around(VOTES));
                }
                Ok(State::Running)
            }
            (Some(_), false) => {
                // Joining nodes must not wait for this server.
                peers::not_needed(node.serves_no_more());
                Err(Failure::new(
                    OcfCode::FailedPromoted,
                    "the database server exited unexpectedly",
                ))
            }
            (_, true) => node.check_serves(),
        }
    }

    fn start(&self, call: &Call) -> Result<(), Failure> {
        let node = Node::of(call)?;
        if node.word().is_some() {
            return Ok(());
        }
        if node.server.runs()? {
            let reason = "a database server is running that the cluster did not start; disable \
                 whatever starts it (systemctl disable --now mariadb)";
            return Err(Failure::generic(reason));
        }
        node.server.check_place()?;
        let has_cluster = node.has_cluster()?;
        nodes::check_known(call, has_cluster)?;
        node.server.prepare(has_cluster)?;
        node.begin_to_wait()?;
        // The next monitor retries.
        peers::not_needed(node.look_around(Duration::ZERO));
        Ok(())
    }

    fn promote(&self, call: &Call) -> Result<(), Failure> {
        let node = Node::of(call)?;
        if node.word() == Some(Word::Serves) && node.check_serves().is_ok() {
            return Ok(());
        }
        node.serve()
    }

    fn demote(&self, call: &Call) -> Result<(), Failure> {
        let node = Node::of(call)?;
        if matches!(node.word(), Some(Word::Waits(_))) && !node.server.runs()? {
            return Ok(());
        }
        node.fall_silent();
        node.server.stop()?;
        node.begin_to_wait()
    }

    fn stop(&self, call: &Call) -> Result<(), Failure> {
        let node = Node::of(call)?;
        node.fall_silent();
        node.server.stop()?;
        node.forget()
    }

    /// A running server learns of new members from Galera itself. The member list only matters to
    /// the next start and the next bootstrap, which read it again.
    fn reload_agent(&self, _: &Call) -> Result<(), Failure> {
        Ok(())
    }

    fn notify(&self, call: &Call) -> Result<(), Failure> {
        if call.meta_attribute("notify_type") != Some("post") {
            return Ok(());
        }
        let node = Node::of(call)?;
        match (node.word(), node.server.runs()?) {
            (Some(Word::Waits(_)), false) => node.look_around(VOTES),
            (word, true) if call.is_after("stop") => {
                peers::not_needed(eviction::evict(call, &node.server));
                // A server that has lost its majority cannot be joined by returning nodes.
                let is_apart = matches!(node.server.status(), Ok(Status::Apart(_)));
                if is_apart && word == Some(Word::Serves) { node.serves_no_more() } else { Ok(()) }
            }
            (_, true) if call.is_after("promote") => eviction::introduce(call, &node.server),
            _ => Ok(()),
        }
    }
}
