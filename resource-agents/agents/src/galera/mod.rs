//! `ocf:rota:galera`: a MariaDB Galera cluster, founded anew by the node with the newest data.
//!
//! Started means: the data's position is known and told to the others, the server is stopped.
//! Promoted means: the server is a member of the cluster. [`election`] decides who founds it.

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

use crate::ocf::{Agent, Call, Code, Failure, Meta, State};
use crate::peers;
use node::Node;
use status::Status;
pub use status::progress;
use word::Word;

/// The agent.
pub struct Galera;

/// How long votes may take of nodes that are notified at the same time. Nobody ever waits here for a
/// node that has not started: the cluster manager may start it only when this has ended.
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
                // Whoever is to join it need not wait for it.
                peers::not_needed(node.serves_no_more());
                Err(Failure::new(Code::FailedPromoted, "the database server exited unexpectedly"))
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
        // The next monitor looks again.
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
                // Left without a majority, it is no cluster that those who come back could join.
                let is_apart = matches!(node.server.status(), Ok(Status::Apart(_)));
                if is_apart && word == Some(Word::Serves) { node.serves_no_more() } else { Ok(()) }
            }
            (_, true) if call.is_after("promote") => eviction::introduce(call, &node.server),
            _ => Ok(()),
        }
    }
}
