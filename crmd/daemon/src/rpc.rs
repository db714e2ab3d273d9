//! Helpers shared by the admin and peer gRPC services.

use hyper_util::rt::TokioIo;
use tokio::net::UnixStream;
use tokio::sync::{RwLock, RwLockReadGuard, RwLockWriteGuard, SetOnce};
use tonic::Status;
use tonic::transport::{Channel, Endpoint, Uri};

/// How much of a reply the client needs; see [`rota_settings::BRIEF_REPLY_KEY`].
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Detail {
    Full,
    Brief,
}

impl Detail {
    pub(crate) fn for_request<T>(request: &tonic::Request<T>) -> Self {
        let is_brief = request.metadata().contains_key(rota_settings::BRIEF_REPLY_KEY);
        if is_brief { Self::Brief } else { Self::Full }
    }
}

/// The error for a request that arrives after the event loop has exited.
pub fn shutting_down_error() -> Status {
    Status::unavailable("rotad is shutting down")
}

/// Runs slow work on another thread, because the one that serves requests also carries peer messages.
pub async fn run_blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, Status> + Send + 'static,
) -> Result<T, Status> {
    let result = tokio::task::spawn_blocking(work).await;
    result.map_err(|error| Status::internal(error.to_string()))?
}

/// Holds back client requests before and after a reload.
#[derive(Default)]
pub struct RequestGate {
    opened: SetOnce<()>,
    /// Each write in flight holds this lock in shared mode, even if its client does not use the reload lock file.
    writes: RwLock<()>,
}

impl RequestGate {
    /// Begins to answer clients.
    pub fn open(&self) {
        let _ = self.opened.set(());
    }

    /// Waits for [`Self::open`].
    pub async fn wait_until_open(&self) {
        self.opened.wait().await;
    }

    /// Keeps the daemon from being replaced during a write. Fails if a reload has begun.
    pub fn begin_write(&self) -> Result<RwLockReadGuard<'_, ()>, Status> {
        self.writes.try_read().map_err(|_| {
            Status::unavailable("rotad is reloading and did not apply the request; send it again")
        })
    }

    /// Waits for the writes in flight, and rejects new ones until the guard is dropped.
    pub async fn pause_writes(&self) -> RwLockWriteGuard<'_, ()> {
        self.writes.write().await
    }
}

/// Connects to a daemon's admin socket.
pub async fn connect_local(socket: &std::path::Path) -> Option<Channel> {
    let socket = socket.to_owned();
    let connector = tower::service_fn(move |_: Uri| {
        let socket = socket.clone();
        async move { UnixStream::connect(socket).await.map(TokioIo::new) }
    });
    Endpoint::from_static("http://rotad").connect_with_connector(connector).await.ok()
}
