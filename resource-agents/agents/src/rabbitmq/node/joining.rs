//! Joins the RabbitMQ cluster, and handles a node that formed its own.

use std::process::Command;
use std::time::Duration;

use super::{Node, Server, Word};
use crate::mark::Known;
use crate::ocf::Failure;
use crate::peers;
use crate::process::done;

/// How long it may take to reach another node. Most of that is the tool's own start.
const REACH: Duration = Duration::from_secs(30);

impl Node<'_> {
    /// Whether the database was left by a join that reached no peer. RabbitMQ then forms a single-node cluster, which
    /// would look legitimate at the next start.
    pub(super) fn is_blank(&self, members: &[String]) -> Result<bool, Failure> {
        Ok(members == [Server::name()] && self.server.mark().read()? == Some(Known::Joins))
    }

    /// Moves the database aside for another join. It is kept because clients may have used it.
    pub(super) fn move_aside(&self, peers: &[String]) -> Result<(), Failure> {
        let is_reached = |peer: &String| {
            let mut tool = Command::new("rabbitmqctl");
            tool.args(["-n", &Server::name_on(peer), "ping"]);
            done(&mut tool, REACH.min(self.call.time_left())).is_ok()
        };
        // Otherwise every failed attempt would leave another directory.
        if !peers.iter().any(is_reached) {
            return Err(unreached());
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
    pub(super) fn leave_old_place(&self) -> Result<(), Failure> {
        let me = Server::name();
        let words = peers::words(&self.attribute)?;
        let member = words.iter().find(|(_, word)| word.split(',').any(|member| member == me));
        let Some((peer, _)) = member else { return Ok(()) };
        eprintln!(
            "RabbitMQ on node {peer} still lists {me} as a member, but this broker has lost its \
             data; removing the old membership so that this broker can rejoin"
        );
        let mut tool = Command::new("rabbitmqctl");
        tool.args(["-n", &Server::name_on(peer), "forget_cluster_node", &me]);
        done(&mut tool, self.call.time_left()).map(drop)
    }

    /// Fails if a new node reached no peer and formed its own cluster, which would receive a share of the clients.
    pub(super) fn check_has_joined(&self) -> Result<(), Failure> {
        if self.members()? == [Server::name()] { Err(unreached()) } else { Ok(()) }
    }

    /// Fails if this node is a single-node cluster while another cluster is serving, because clients would be split
    /// between them. The agent cannot tell which data to keep.
    pub(super) fn check_is_no_stranger(&self, members: &[String]) -> Result<(), Failure> {
        let words = self.words()?;
        let me = self.call.node();
        let serves = words.iter().find(|(node, word)| **node != me && **word == Word::Serves);
        match serves {
            Some((other, _)) if members.len() == 1 && !self.is_member_for(other)? => {
                Err(Failure::generic(format!(
                    "{me} and {other} belong to separate RabbitMQ clusters. On the node whose \
                     queues you do not need, move everything out of mnesia/ in RabbitMQ's home; that node then joins the other"
                )))
            }
            _ => Ok(()),
        }
    }

    /// Whether `other` lists this node as a member. With Khepri, it may have joined since the local list was saved.
    fn is_member_for(&self, other: &str) -> Result<bool, Failure> {
        let words = peers::words(&self.attribute)?;
        let names_me = |word: &String| word.split(',').any(|member| member == Server::name());
        Ok(self.server.database().is_khepri() && words.get(other).is_some_and(names_me))
    }
}

fn unreached() -> Failure {
    Failure::generic(
        "RabbitMQ could not reach the other brokers to join them. Check that \
             .erlang.cookie is the same on all hosts, that their short names resolve, and \
             that ports 4369 and 25672 are open. The next start retries",
    )
}
