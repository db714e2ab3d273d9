//! How calls survive a reload of the daemon: reads are repeated, and writes never overlap with it.

use std::time::{Duration, Instant};

use rota_edit::error::Error;
use rota_protocol::refusal::RefusalKind;
use rota_rpc::admin::AgreedRequest;
use rota_rpc::admin::admin_client::AdminClient;
use rota_settings::reload::{Guard, Locks, START_TIMEOUT};
use tonic::metadata::MetadataValue;
use tonic::service::interceptor::{InterceptedService, Interceptor};
use tonic::transport::Channel;
use tonic::{Request, Response, Status};

use super::{Client, convert_rpc_error, is_connection_lost};

/// How long the daemon may take to answer from its own state.
const READ_TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum number of retries after a lost connection, in case the call itself crashes the daemon.
pub(super) const RETRIES_MAX: usize = 4;

/// The delay before a retry, which lets the gRPC channel notice that its connection is closed.
pub(super) const RETRY_DELAY: Duration = Duration::from_millis(20);

pub(super) type Admin = AdminClient<InterceptedService<Channel, ActingUser>>;
type Reply<T> = Result<Response<T>, Status>;

/// A gRPC interceptor that tells the daemon whose ACLs to apply, and that this client understands `RefusalKind`.
#[derive(Clone)]
pub(super) struct ActingUser(pub Option<String>);

impl Interceptor for ActingUser {
    fn call(&mut self, mut request: Request<()>) -> Result<Request<()>, Status> {
        // Without this key, a daemon of release 0.4.0 appends fixed sentences to its refusals.
        request.metadata_mut().insert(RefusalKind::METADATA_KEY, MetadataValue::from_static("1"));
        if std::env::var("OCF_RESKEY_CRM_meta_interval").is_ok_and(|it| it != "0") {
            request
                .metadata_mut()
                .insert(rota_settings::MONITOR_KEY, MetadataValue::from_static("1"));
        }
        if let Some(user) = &self.0 {
            request.metadata_mut().insert_bin(
                rota_cib::access::ACTING_USER_KEY,
                MetadataValue::from_bytes(user.as_bytes()),
            );
        }
        Ok(request)
    }
}

impl Client {
    /// Limits how long a change may take to be committed. The daemon's own limit is 30 s.
    pub fn set_write_timeout(&mut self, timeout: Option<Duration>) {
        // Treat zero as no timeout, because `--wait=0` must still commit the change.
        self.write_timeout = timeout.filter(|timeout| !timeout.is_zero());
    }

    /// Lets one of two nodes accept attribute writes provisionally while it waits for its peer.
    pub const fn identify_as_tool(&mut self) {
        self.is_tool = true;
    }

    /// Lets changes wait past the daemon's commit timeout while a two-node cluster fences its lost node.
    pub const fn await_fencing(&mut self) {
        self.awaits_fencing = true;
    }

    /// Makes an idempotent call that the daemon answers from its own state.
    pub(super) fn call_read<T>(&self, call: impl AsyncFn(Admin) -> Reply<T>) -> Result<T, Error> {
        self.runtime.block_on(self.call_read_async(call))
    }

    /// The async form of [`Client::call_read`]. It times out, so that status commands do not hang when the Raft log's
    /// disk stalls.
    pub(super) async fn call_read_async<T>(
        &self,
        call: impl AsyncFn(Admin) -> Reply<T>,
    ) -> Result<T, Error> {
        let started_at = Instant::now();
        let mut reply = std::pin::pin!(self.call_with_retry(call));
        loop {
            if let Ok(reply) = tokio::time::timeout(READ_TIMEOUT, &mut reply).await {
                return reply.map_err(convert_rpc_error);
            }
            if started_at.elapsed() >= START_TIMEOUT
                || !Locks::for_socket(&self.socket).is_reloading()
            {
                return Err(Error::NoDaemon(format!(
                    "the daemon has been unresponsive for {} s: the disk that holds its state \
                     directory may be stalled. See the kernel log ('journalctl -k')",
                    READ_TIMEOUT.as_secs()
                )));
            }
        }
    }

    /// Makes an idempotent call, and repeats it if the connection breaks.
    pub(super) async fn call_with_retry<T>(
        &self,
        call: impl AsyncFn(Admin) -> Reply<T>,
    ) -> Result<T, Status> {
        for _ in 0..RETRIES_MAX {
            match call(self.admin.clone()).await {
                Err(status) if is_connection_lost(&status) => tokio::time::sleep(RETRY_DELAY).await,
                reply => return reply.map(Response::into_inner),
            }
        }
        call(self.admin.clone()).await.map(Response::into_inner)
    }

    /// Makes a read that a write follows at once. Reloads are blocked from now on, so the read tests the connection.
    pub fn read_before_write<T>(
        &mut self,
        read: impl FnOnce(&mut Self) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let lock = self.write_lock.take().or_else(|| self.block_reloads());
        let reply = read(self)?;
        self.write_lock.set(lock);
        Ok(reply)
    }

    /// Errors are ignored: early releases have no lock file.
    fn block_reloads(&self) -> Option<Guard> {
        Locks::for_socket(&self.socket).begin_write().ok()
    }

    /// Reconnects if the daemon has been replaced. Any reply, even a refusal, shows that the connection works.
    fn test_connection(&self) -> Result<(), Error> {
        let read = self.call_with_retry(async |mut admin| admin.agreed(AgreedRequest {}).await);
        match self.runtime.block_on(read) {
            Err(status) if std::error::Error::source(&status).is_some() => {
                Err(convert_rpc_error(status))
            }
            _ => Ok(()),
        }
    }

    /// Makes a call that must not be repeated.
    pub(super) fn call_once<T>(
        &self,
        call: impl AsyncFnOnce(Admin) -> Reply<T>,
    ) -> Result<T, Error> {
        let _no_reload = match self.write_lock.take() {
            Some(lock) => Some(lock),
            None => {
                let lock = self.block_reloads();
                self.test_connection()?;
                lock
            }
        };
        self.runtime.block_on(async {
            let reply = tokio::time::timeout(
                self.write_timeout.unwrap_or(Duration::MAX),
                call(self.admin.clone()),
            )
            .await;
            let timeout_message = "the change was not committed in time, and may still be made; \
                        check the quorum with 'rota status'";
            reply
                .map_err(|_| Error::TimedOut(timeout_message.to_owned()))?
                .map(Response::into_inner)
                .map_err(convert_rpc_error)
        })
    }
}
