//! Joins the RabbitMQ cluster, and handles a node that formed its own.

use std::process::Command;
use std::time::Duration;

use super::{Node, PublishedState, Server};
use crate::data_marker::DataState;
use crate::node_attributes;
use crate::ocf::Failure;
use crate::process::run_checked;

/// The timeout of `rabbitmqctl ping`, which spends most of its time starting up.
const PING_TIMEOUT: Duration = Duration::from_secs(30);

impl Node<'_> {
    /// Whether the database was left by a join that reached no peer. RabbitMQ then forms a single-node cluster, which
    /// would look legitimate at the next start.
    pub(super) fn is_failed_join(&self, members: &[String]) -> Result<bool, Failure> {
        Ok(members == [Server::local_node_name()]
            && self.server.data_marker().read()? == Some(DataState::Joins))
    }

    /// Moves the database aside for another join. It is kept because clients may have used it.
    pub(super) fn move_database_aside(&self, peers: &[String]) -> Result<(), Failure> {
        let is_reached = |peer: &String| {
            let mut tool = Command::new("rabbitmqctl");
            tool.args(["-n", &Server::node_name_for(peer), "ping"]);
            run_checked(&mut tool, PING_TIMEOUT.min(self.call.time_left())).is_ok()
        };
        // Require a reachable peer first, or every failed attempt would leave another directory behind.
        if !peers.iter().any(is_reached) {
            return Err(peers_unreachable());
        }
        let moved = self.server.database().move_aside();
        let aside = moved.map_err(|error| {
            Failure::generic(format!(
                "this RabbitMQ broker needs an empty database to join the others, but its current database \
                 directory could not be moved aside: {error}"
            ))
        })?;
        eprintln!(
            "this broker's standalone database was moved to {}, so that the broker can join the \
             RabbitMQ cluster with an empty database",
            aside.display()
        );
        Ok(())
    }

    /// Removes the old membership of a node that has lost its data, because the others would refuse its join.
    pub(super) fn remove_stale_membership(&self) -> Result<(), Failure> {
        let me = Server::local_node_name();
        let states = node_attributes::query_all_nodes(&self.state_attribute)?;
        let member = states.iter().find(|(_, state)| state.split(',').any(|member| member == me));
        let Some((peer, _)) = member else { return Ok(()) };
        eprintln!(
            "RabbitMQ on node {peer} still lists {me} as a member, but this broker has lost its \
             data; removing the old membership so that this broker can rejoin"
        );
        let mut tool = Command::new("rabbitmqctl");
        tool.args(["-n", &Server::node_name_for(peer), "forget_cluster_node", &me]);
        run_checked(&mut tool, self.call.time_left()).map(drop)
    }

    /// Fails if a new node reached no peer and formed its own cluster, which would receive a share of the clients.
    pub(super) fn check_has_joined(&self) -> Result<(), Failure> {
        if self.members()? == [Server::local_node_name()] {
            Err(peers_unreachable())
        } else {
            Ok(())
        }
    }

    /// Fails if this node is a single-node cluster while another cluster is serving, because clients would be split
    /// between them. The agent cannot tell which data to keep.
    pub(super) fn check_not_separate_cluster(&self, members: &[String]) -> Result<(), Failure> {
        let states = self.published_states()?;
        let me = self.call.node();
        let serves =
            states.iter().find(|(node, state)| **node != me && **state == PublishedState::Serving);
        match serves {
            Some((other, _)) if members.len() == 1 && !self.is_listed_by(other)? => {
                Err(Failure::generic(format!(
                    "{me} and {other} belong to separate RabbitMQ clusters. On the node whose \
                     queues you do not need, move everything out of mnesia/ in RabbitMQ's home; that node then joins the other"
                )))
            }
            _ => Ok(()),
        }
    }

    /// Whether `other` lists this node as a member. With Khepri, it may have joined since the local list was saved.
    fn is_listed_by(&self, other: &str) -> Result<bool, Failure> {
        let states = node_attributes::query_all_nodes(&self.state_attribute)?;
        let names_me =
            |state: &String| state.split(',').any(|member| member == Server::local_node_name());
        Ok(self.server.database().is_khepri() && states.get(other).is_some_and(names_me))
    }
}

fn peers_unreachable() -> Failure {
    Failure::generic(
        "RabbitMQ could not reach the other brokers to join them. Check that \
             .erlang.cookie is the same on all hosts, that their short names resolve, and \
             that ports 4369 and 25672 are open. The next start retries",
    )
}
