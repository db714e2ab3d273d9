//! The heartbeats that the kernel has recently refused to send.

use std::collections::BTreeMap;
use std::io;

use nix::errno::Errno;
use rota_types::{LinkId, Moment, NodeId};

use crate::limits::SEND_FAILURE_WINDOW;

/// A heartbeat that could not be sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SendFailure {
    /// The link that it was sent on.
    pub link: LinkId,
    /// Its recipient.
    pub peer: NodeId,
    /// The kernel's error.
    pub cause: Errno,
}

/// The latest failure for each link and peer.
#[derive(Default)]
pub(crate) struct SendFailures(BTreeMap<(LinkId, NodeId), (Moment, Errno)>);

impl SendFailures {
    pub(crate) fn record(&mut self, link: LinkId, peer: NodeId, error: &io::Error, now: Moment) {
        self.0.insert((link, peer), (now, Errno::from_raw(error.raw_os_error().unwrap_or(0))));
    }

    /// The failures within [`SEND_FAILURE_WINDOW`], ordered by link.
    pub(crate) fn recent(&self, now: Moment) -> Vec<SendFailure> {
        let recent = self.0.iter().filter(|(_, (at, _))| now.since(*at) < SEND_FAILURE_WINDOW);
        recent.map(|(&(link, peer), &(_, cause))| SendFailure { link, peer, cause }).collect()
    }
}
