//! `rotad restore`, and the service that carries it out in the running daemon.

use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use rota_host::clock::now;
use rota_rpc::storage::storage_client::StorageClient;
use rota_rpc::storage::storage_server::Storage;
use rota_rpc::storage::{RestoreReply, RestoreRequest};
use rota_settings::ConfigDir;
use tonic::{Request, Response, Status};

use crate::access::user;
use crate::inputs::InputSender;
use crate::rpc::{self, run_blocking, shutting_down_error};
use crate::storage::saved_configs::SavedConfigurations;

/// How long the other nodes may take to replicate the new Raft log after a restore.
const JOIN_TIMEOUT: Duration = Duration::from_secs(60);

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Asks this host's daemon to restore the newest saved configuration.
pub fn run(config: &Path) -> Result<ExitCode> {
    let socket = ConfigDir::new(config).settings()?.run_dir.join("rota.sock");
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let reply = runtime.block_on(async {
        let channel = rpc::connect_local(&socket).await.context(
            "could not connect to rotad. Run 'rota cluster start' on all nodes, then repeat this command as root",
        )?;
        let reply = StorageClient::new(channel).restore(RestoreRequest {}).await;
        reply.map(Response::into_inner).map_err(|status| anyhow!("{}", status.message()))
    })?;
    println!("Restored the configuration from {}. All resources are being probed.", reply.path);
    if reply.maintenance {
        println!(
            "The cluster is in maintenance mode, because remote or guest nodes may be running resources. When \
             each of them is online or powered off, run: rota property set maintenance-mode=false"
        );
    }
    Ok(ExitCode::SUCCESS)
}

/// The gRPC service that performs `rotad restore` inside the running daemon.
pub struct RestoreService {
    /// The event loop's input queue.
    pub inputs: InputSender,
    /// The configuration backups that are stored on this host.
    pub saved_configs: SavedConfigurations,
}

#[tonic::async_trait]
impl Storage for RestoreService {
    async fn restore(
        &self,
        request: Request<RestoreRequest>,
    ) -> Result<Response<RestoreReply>, Status> {
        if !user::authenticate(&request, None)?.resolve_names().await.is_root() {
            return Err(Status::permission_denied("only root can restore a saved configuration"));
        }
        let saved = self.saved_configs.clone();
        let (copy, state) = run_blocking(move || {
            let none = "this node has no intact saved configuration; 'rota status' names a node that has one";
            let copy = saved.newest().ok_or_else(|| Status::failed_precondition(none))?;
            let state = rota_engine::import::replay(&copy.encoded_state, &[]).map_err(|it| Status::data_loss(it.to_string()))?;
            Ok((copy, state))
        })
        .await?;
        let (path, maintenance) = (copy.path.display().to_string(), state.remotes().len() > 0);
        let restored = self
            .inputs
            .update(move |node| node.restore_configuration(now(), state, copy.log_position));
        restored
            .await
            .ok_or_else(shutting_down_error)?
            .map_err(|it| Status::failed_precondition(it.to_string()))?;
        tracing::warn!("started a new Raft log from {path}");
        tokio::time::timeout(JOIN_TIMEOUT, self.await_voters()).await.map_err(|_| {
            Status::deadline_exceeded("the restore has begun, but not all nodes have stored the new Raft log yet; see 'rota status'")
        })?;
        Ok(Response::new(RestoreReply { path, maintenance }))
    }
}

impl RestoreService {
    async fn await_voters(&self) {
        let is_complete = |node: &rota_engine::Node| {
            let wanted = rota_status::votes::odd_voter_count(node.state().roster.len());
            node.is_quorate() && node.members().voters.len() >= wanted
        };
        while self.inputs.query(is_complete).await != Some(true) {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}
