//! What the health endpoint and the HTTP API need from the daemon.

use std::pin::Pin;
use std::sync::Arc;

use rota_health::HealthReport;

use super::DocumentError;

/// The result of a call to a [`Backend`].
pub type BackendReply<T> = Pin<Box<dyn Future<Output = Result<T, DocumentError>> + Send>>;

/// The daemon behind a listener. The routes check permissions before they call it.
pub trait Backend: Send + Sync {
    /// Checks the cluster's health.
    fn health(self: Arc<Self>) -> BackendReply<HealthReport>;
}
