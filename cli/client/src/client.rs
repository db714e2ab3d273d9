//! The client for the local daemon's socket.

mod api_tokens;
mod calls;
mod cib;
mod cluster_settings;
pub mod command_record;
mod connect;
mod disks;
mod health;
mod history;
mod idle;
mod instances;
pub mod linked_commits;
mod release_0_4;
mod requests;
mod tokens;

use std::cell::Cell;
use std::path::{Path, PathBuf};
use std::time::Duration;

pub use history::HistoryRange;
use hyper_util::rt::TokioIo;
use rota_cib::Version;
use rota_edit::error::Error;
use rota_fencing::coverage::CoverageReport;
use rota_protocol::refusal::{Refusal, RefusalKind};
use rota_rpc::admin::admin_client::AdminClient;
use rota_rpc::admin::{
    ChangeReply, PrivateReply, PrivateRequest, StatusReply, StatusRequest, TryDevicesRequest,
};
use rota_settings::reload::Guard;
use rota_status::Status;
pub use tokens::DEFAULT_TOKEN_LIFETIME;
use tokio::runtime::LocalRuntime;
use tonic::Response;
use tonic::transport::{Channel, Endpoint, Uri};
use tower::service_fn;

use connect::connect;

const MAX_MESSAGE_BYTES: usize = 256 << 20;

/// The HTTP/2 frame size. With the default of 16 kB, a large CIB needs hundreds of system calls on each side.
const FRAME_BYTES: u32 = 256 << 10;

const SHADOW_CIB_ERROR: &str = "CIB_shadow is set, but this command would act on the live cluster. Unset it, or work on the \
 shadow copy: rota -f \"$(crm_shadow --file)\"";

/// The daemon's socket: `ROTA_SOCKET`, else the one from the settings in `ROTA_CONFIG`, else the default.
pub fn socket_path() -> PathBuf {
    let from_settings = || {
        crate::host::config_dir_override()?;
        Some(crate::host::config_directory(None).base_settings().ok()?.run_dir.join("rota.sock"))
    };
    let named = std::env::var_os("ROTA_SOCKET").map(PathBuf::from);
    named.or_else(from_settings).unwrap_or_else(|| "/run/rota/rota.sock".into())
}

/// Whether a CIB includes operation history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OpHistory {
    /// Include the operation history.
    Include,
    /// Omit the operation history, which makes the CIB much smaller.
    Omit,
}

/// A connection to the daemon; each call waits for its answer.
pub struct Client {
    runtime: LocalRuntime,
    admin: calls::Admin,
    /// The gRPC channel behind the `admin` client, shared with the socket's other services.
    channel: Channel,
    socket: PathBuf,
    /// How long a change may take to commit; see [`Client::set_write_timeout`].
    write_timeout: Option<Duration>,
    /// Blocks reloads until the next write has ended; see [`Client::read_before_write`].
    write_lock: Cell<Option<Guard>>,
    /// Whether changes wait for pending two-node fencing; see [`Client::await_fencing`].
    awaits_fencing: bool,
    /// See [`Client::identify_as_tool`].
    is_tool: bool,
    /// The CIB version that this command's first commit produced; see [`linked_commits`].
    first_commit_version: Option<Version>,
}

impl Client {
    /// Connects to the local daemon.
    ///
    /// # Errors
    /// When the daemon is not running, or access is denied.
    pub fn connect() -> Result<Self, Error> {
        // The user of a shadow CIB expects the live cluster to stay untouched.
        if std::env::var_os("CIB_shadow").is_some_and(|name| !name.is_empty()) {
            return Err(Error::Refused(SHADOW_CIB_ERROR.to_owned()));
        }
        Self::connect_to(&socket_path())
    }

    /// Connects to the daemon at `path`.
    ///
    /// # Errors
    /// As [`Client::connect`].
    pub fn connect_to(path: &Path) -> Result<Self, Error> {
        if std::env::var_os("CIB_port").is_some_and(|port| !port.is_empty()) {
            let reason = "CIB_port selects a remote cluster, which is not supported; unset it and run the command on a node";
            return Err(Error::Refused(reason.to_owned()));
        }
        let (socket, path) = (path.to_owned(), path.to_owned());
        let shown = path.display().to_string();
        let runtime = crate::host::runtime::current_thread_runtime().map_err(|error| {
            Error::File(format!("could not initialise networking for this command: {error}"))
        })?;
        let connector = service_fn(move |_: Uri| {
            let path = path.clone();
            async move { connect(&path).await.map(TokioIo::new) }
        });
        let channel = runtime
            .block_on(async {
                // The host name is a placeholder and is never resolved: the connector opens the Unix socket.
                let daemon = Endpoint::from_static("http://rotad").max_frame_size(FRAME_BYTES);
                match daemon.connect_with_connector(connector.clone()).await {
                    // A daemon reload interrupted the handshake. Retrying is safe: no request was sent.
                    Err(error) if is_connection_closed(&error) => {
                        daemon.connect_with_connector(connector).await
                    }
                    connected => connected,
                }
            })
            .map_err(|error| connect_error(&shown, &error))?;
        let admin = AdminClient::with_interceptor(
            channel.clone(),
            calls::ActingUser(crate::host::acting_user()),
        )
        .max_decoding_message_size(MAX_MESSAGE_BYTES)
        .max_encoding_message_size(MAX_MESSAGE_BYTES);
        Ok(Self {
            runtime,
            admin,
            channel,
            socket,
            write_timeout: None,
            write_lock: Cell::new(None),
            awaits_fencing: false,
            is_tool: false,
            first_commit_version: None,
        })
    }

    /// The cluster status as this node sees it.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn status(&mut self) -> Result<Status, Error> {
        let request = StatusRequest::default();
        parse_status(&self.call_read(async |mut admin| admin.status(request).await)?)
    }

    /// The cluster status, with every member's link states.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn status_with_all_links(&mut self) -> Result<Status, Error> {
        let request = StatusRequest { all_links: true };
        let reply = self.call_read(async |mut admin| admin.status(request).await)?;
        parse_status(&reply)
    }

    /// The cluster status as unparsed JSON.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn status_json(&mut self) -> Result<String, Error> {
        let reply =
            self.call_read(async |mut admin| admin.status(StatusRequest::default()).await)?;
        Ok(reply.json)
    }

    /// Fetches the private attributes of all nodes, and the values whose dampening delay has not expired.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn private_attributes(&mut self) -> Result<PrivateReply, Error> {
        self.call_read(async |mut admin| admin.private(PrivateRequest {}).await)
    }

    /// Tests fence devices from `node` (all devices if none is named), and returns the latest results of all nodes. An
    /// empty `node` tests nothing.
    ///
    /// # Errors
    /// When the node is unreachable.
    pub fn test_fence_devices(
        &mut self,
        node: &str,
        devices: &[String],
    ) -> Result<CoverageReport, Error> {
        let request = TryDevicesRequest { node: node.to_owned(), devices: devices.to_vec() };
        let call = self.call_with_retry(async |mut admin| admin.try_devices(request.clone()).await);
        let reply = self.runtime.block_on(call).map_err(convert_rpc_error)?;
        serde_json::from_str(&reply.json)
            .map_err(|error| Error::Refused(format!("could not parse the daemon's reply: {error}")))
    }
}

fn parse_status(reply: &StatusReply) -> Result<Status, Error> {
    serde_json::from_str(&reply.json)
        .map_err(|error| Error::Refused(format!("could not parse the daemon's reply: {error}")))
}

fn committed_version(response: Response<ChangeReply>) -> Result<Version, Error> {
    let (metadata, reply, _) = response.into_parts();
    if !reply.refused.is_empty() {
        let name = metadata.get(RefusalKind::METADATA_KEY).and_then(|name| name.to_str().ok());
        // The relay of a remote node sends its own refusals without the metadata.
        let kind =
            name.map_or_else(|| Refusal::from_text(&reply.refused).kind, RefusalKind::from_name);
        return Err(match kind {
            RefusalKind::Stale => Error::Stale(reply.refused),
            RefusalKind::NoQuorum => Error::Alone(reply.refused),
            RefusalKind::NeedsForce => Error::NeedsForce(reply.refused),
            RefusalKind::InvalidToken | RefusalKind::Other => Error::Refused(reply.refused),
        });
    }
    Ok(Version {
        admin_epoch: reply.admin_epoch,
        epoch: reply.epoch,
        num_updates: reply.num_updates,
    })
}

fn millis(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

fn connect_error(socket: &str, error: &(dyn std::error::Error + 'static)) -> Error {
    let mut deepest = error;
    while let Some(source) = deepest.source() {
        deepest = source;
    }
    let denied = std::io::ErrorKind::PermissionDenied;
    if deepest.downcast_ref::<std::io::Error>().is_some_and(|error| error.kind() == denied) {
        return Error::NoDaemon(format!(
            "only root and the group haclient may connect to {socket}: use sudo, or become a member of the \
             group"
        ));
    }
    Error::NoDaemon(format!(
        "rotad does not answer at {socket} ({deepest}). Start it with 'rota cluster start', or check its log"
    ))
}

/// Whether the daemon closed a connection that it had accepted.
fn is_connection_closed(error: &(dyn std::error::Error + 'static)) -> bool {
    use std::io::ErrorKind::{BrokenPipe, ConnectionReset};
    let causes = std::iter::successors(Some(error), |error| error.source());
    let mut causes = causes.filter_map(|cause| cause.downcast_ref::<std::io::Error>());
    causes.any(|cause| matches!(cause.kind(), BrokenPipe | ConnectionReset))
}

/// Whether the connection broke during a call. Errors returned by the daemon itself have no source.
fn is_connection_lost(status: &tonic::Status) -> bool {
    status.code() != tonic::Code::Unavailable && std::error::Error::source(status).is_some()
}

/// Whether the server does not have the call. The relay of a remote node serves only the `Admin` service.
fn is_unknown_call(status: &tonic::Status) -> bool {
    status.code() == tonic::Code::Unimplemented && status.message().is_empty()
}

fn convert_rpc_error(status: tonic::Status) -> Error {
    match status.code() {
        // Do not report a lost connection as a refusal, which would imply that nothing was changed.
        _ if is_connection_lost(&status) => Error::NoDaemon(format!(
            "the daemon closed the connection before it answered ({}). The request may have been applied: see 'rota \
             status'",
            status.message()
        )),
        tonic::Code::Unavailable => Error::NoDaemon(status.message().to_owned()),
        tonic::Code::PermissionDenied => Error::Forbidden(status.message().to_owned()),
        _ if is_unknown_call(&status) => Error::Refused(
            "the daemon on this host is older than this 'rota' program, and does not support the \
             request; restart rotad so that the installed release runs"
                .to_owned(),
        ),
        _ => Error::Refused(status.message().to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use tonic::metadata::MetadataValue;

    use super::*;

    #[test]
    fn the_refusal_kind_selects_the_error_and_the_text_is_the_fallback() {
        let error = |text: &str, kind: Option<&'static str>| {
            let mut response =
                Response::new(ChangeReply { refused: text.into(), ..ChangeReply::default() });
            if let Some(kind) = kind {
                response.metadata_mut().insert("rota-refusal", MetadataValue::from_static(kind));
            }
            committed_version(response).unwrap_err()
        };
        let relayed = "there is no quorum: attributes of this boot are not written";
        assert!(matches!(error("reworded", Some("stale")), Error::Stale(_)));
        assert!(matches!(error("reworded", Some("no-quorum")), Error::Alone(_)));
        assert!(matches!(error(relayed, Some("future-kind")), Error::Refused(_)));
        assert!(matches!(error(relayed, None), Error::Alone(_)));
    }

    #[test]
    fn a_status_with_an_unknown_fencing_cause_is_readable() {
        let json = r#"{"cluster": "c", "via": "n1", "quorum": false, "fencing": true, "term": 1, "view": 1,
            "nodes": [], "resources": [], "failures": [], "fencing_now": [], "pending": [], "warnings": [],
            "fencing_history": [{"target": "n2", "at": 0, "proven": false, "outcome": "no device could do it: x"}],
            "lacks_fence_device": true, "fencing_causes": [{"kind": "future"}]}"#;
        assert!(parse_status(&StatusReply { json: json.into() }).unwrap().lacks_fence_device);
    }
}
