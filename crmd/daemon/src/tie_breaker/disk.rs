//! Accesses a tie-breaker's shared disk through a child process.
//!
//! The protocol allows each node one exchange at a time. A write that hangs in the child of an earlier daemon could
//! otherwise land after later ones, and hide this node's claim. The child's lock prevents that.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use rota_membership::tie_breaker::Record;
use rota_protocol::quorum_device::{DeviceKey, Exchange, ExchangeResult, QuorumDevice};
use rota_tiebreaker::Connection;
use rota_types::Text;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use tokio::sync::mpsc;

use crate::device_process::{self, DeviceProcess, ProcessError};

/// The name of the process, and the argument that makes `rotad` run it.
pub const NAME: &str = "rota-tiebreaker";

const UNEXPECTED_REPLY: &str = "the process that accesses the disk did not answer the request";

#[derive(Serialize, Deserialize)]
enum Request {
    Initialise { path: String, cluster_id: String },
    Exchange { device: QuorumDevice, slot: usize, write: Option<Record> },
}

#[derive(Serialize, Deserialize)]
enum Reply {
    Initialised(DeviceKey),
    Records([Record; 2]),
    Failed(Text),
}

/// One node's access to one shared disk. Its process starts when needed, and again after it has died.
pub struct SharedDisk {
    lock: PathBuf,
    process: Option<(DeviceProcess, mpsc::UnboundedReceiver<Result<Reply, ProcessError>>)>,
}

impl SharedDisk {
    /// Each `identity` has its own lock, so that a hung disk does not block its replacement.
    pub fn new(run_dir: &Path, identity: &[u8]) -> Self {
        let digest = format!("{:x}", Sha256::digest(identity));
        Self { lock: run_dir.join(format!("tie-breaker-{digest:.16}.lock")), process: None }
    }

    /// Writes a new pair's records to the disk, and returns their key.
    pub async fn initialise(mut self, path: &str, cluster_id: &str) -> Result<DeviceKey, Text> {
        let request = Request::Initialise { path: path.into(), cluster_id: cluster_id.into() };
        match self.call(&request).await? {
            Reply::Initialised(key) => Ok(key),
            Reply::Failed(reason) => Err(reason),
            Reply::Records(_) => Err(UNEXPECTED_REPLY.into()),
        }
    }

    /// Runs an exchange, which takes as long as the disk needs.
    pub async fn exchange(&mut self, exchange: Exchange) -> ExchangeResult {
        let Exchange { device, slot, write, .. } = exchange;
        match self.call(&Request::Exchange { device, slot, write }).await? {
            Reply::Records(records) => Ok(records),
            Reply::Failed(reason) => Err(reason),
            Reply::Initialised(_) => Err(UNEXPECTED_REPLY.into()),
        }
    }

    async fn call(&mut self, request: &Request) -> Result<Reply, Text> {
        let reply = self.try_call(request).await.map_err(|error| error.to_string())?;
        reply.ok_or_else(|| UNEXPECTED_REPLY.into())
    }

    async fn try_call(&mut self, request: &Request) -> Result<Option<Reply>, ProcessError> {
        let (process, mut replies) = match self.process.take() {
            Some((process, replies)) => {
                process.send(request)?;
                (process, replies)
            }
            None => {
                let (sender, replies) = mpsc::unbounded_channel();
                let on_reply = move |reply| drop(sender.send(reply));
                (DeviceProcess::start(NAME, self.lock.clone(), request, on_reply)?, replies)
            }
        };
        let reply = replies.recv().await.transpose()?;
        self.process = Some((process, replies));
        Ok(reply)
    }
}

/// Runs the process.
pub fn main() -> ExitCode {
    let Ok(runtime) = tokio::runtime::Builder::new_current_thread().build() else {
        return ExitCode::FAILURE;
    };
    let mut connection = Connection::default();
    device_process::serve(NAME, move |request| {
        let reply = match request {
            Request::Initialise { path, cluster_id } => runtime
                .block_on(rota_tiebreaker::initialise_disk(&path, &cluster_id))
                .map(|(key, _)| Reply::Initialised(key)),
            Request::Exchange { device, slot, write } => runtime
                .block_on(connection.exchange(Exchange::new(device, slot, write)))
                .map(Reply::Records),
        };
        reply.unwrap_or_else(|error| Reply::Failed(error.to_string().into()))
    })
}
