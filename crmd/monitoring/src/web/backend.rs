//! What the health endpoint and the HTTP API need from the daemon.

use std::pin::Pin;
use std::sync::Arc;

use rota_status::evaluation::HealthReport;

use super::{DocumentError, SessionUser};
use crate::HistoryStore;

/// The result of a call to a [`Backend`].
pub type BackendReply<T> = Pin<Box<dyn Future<Output = Result<T, DocumentError>> + Send>>;

/// The daemon behind a listener. The routes check permissions before they call it.
pub trait Backend: Send + Sync {
    /// Checks the cluster's health.
    fn health(self: Arc<Self>) -> BackendReply<HealthReport>;

    /// This node's event history, once it is open.
    fn history(&self) -> Option<HistoryStore>;

    /// Finds the user of the valid API token with this digest.
    fn authenticate(self: Arc<Self>, digest: [u8; 32]) -> BackendReply<Caller>;
}

/// The authenticated sender of one request.
pub struct Caller {
    /// The user, whose ACLs apply to documents and commands.
    pub user: Arc<SessionUser>,
    /// Whether the user may read the whole CIB, as the API's health and events require.
    pub may_read_all: bool,
    /// Why the caller may only read, regardless of ACLs.
    pub restriction: Option<Restriction>,
    /// The client's address, for the history.
    pub(super) address: Option<String>,
}

impl Caller {
    /// A caller who has only the user's documents and commands.
    pub const fn new(user: Arc<SessionUser>) -> Self {
        Self { user, may_read_all: false, restriction: None, address: None }
    }
}

/// Why a token cannot be used for changes or previews.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Restriction {
    /// The token was created read-only.
    ReadOnly,
    /// The node has no quorum, so it may have missed the token's revocation.
    NoQuorum,
}
