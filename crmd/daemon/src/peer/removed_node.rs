//! The error with which peers reject a node that was removed from the cluster.

use tonic::{Code, Status};

/// Part of the protocol: all releases compare this text.
const REMOVED: &str = "this host is no longer a node of the cluster";

/// The error that a removed node receives.
pub fn removed_node_error() -> Status {
    Status::permission_denied(REMOVED)
}

/// Whether a peer rejected this node as removed.
pub fn is_removed_node_error(status: &Status) -> bool {
    status.code() == Code::PermissionDenied && status.message() == REMOVED
}
