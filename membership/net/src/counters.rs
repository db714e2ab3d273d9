//! Counters of sent, received and rejected datagrams. Those that the kernel drops in a flood (see `flood_filter.rs`) are not
//! counted.

use crate::crypto::RejectReason;

/// Datagram counters for all links, since the heartbeat thread started.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counters {
    /// Heartbeats given to the kernel.
    pub sent: u64,
    /// Heartbeats that the kernel did not take (no route, interface down, buffer full).
    pub send_failed: u64,
    /// Datagrams received, including rejected ones.
    pub received: u64,
    /// Receive errors.
    pub receive_failed: u64,
    /// Datagrams rejected as too short or too long for an encrypted heartbeat.
    pub rejected_size: u64,
    /// Datagrams rejected for an unknown format or version.
    pub rejected_version: u64,
    /// Datagrams rejected for an unconfigured sender, the wrong recipient or the wrong link number.
    pub rejected_address: u64,
    /// Failed authentication: a wrong key or a modified datagram.
    pub rejected_key: u64,
    /// Datagrams rejected as replayed, or as older than the replay window.
    pub rejected_replayed: u64,
    /// Datagrams that passed authentication, but are not valid heartbeats.
    pub rejected_content: u64,
}

impl Counters {
    /// All datagrams that were dropped.
    pub const fn rejected(&self) -> u64 {
        self.rejected_size
            + self.rejected_version
            + self.rejected_address
            + self.rejected_key
            + self.rejected_replayed
            + self.rejected_content
    }

    pub(crate) fn reject(&mut self, reason: RejectReason) {
        let counter = match reason {
            RejectReason::Size => &mut self.rejected_size,
            RejectReason::Version => &mut self.rejected_version,
            RejectReason::Stranger | RejectReason::Misdirected => &mut self.rejected_address,
            RejectReason::Key => &mut self.rejected_key,
            RejectReason::Replayed => &mut self.rejected_replayed,
            RejectReason::Content => &mut self.rejected_content,
        };
        *counter += 1;
    }
}
