//! Adds the tie-breaker of a pair.

use std::path::Path;
use std::time::{Duration, Instant};

use rota_engine::{ClientRequest, Node, Submission};
use rota_protocol::quorum_device::{
    DeviceHealth, DeviceKey, DeviceStore, NewDeviceStore, QuorumDevice,
};
use rota_types::{NodeId, Text};
use tonic::Status;

use super::AdminService;
use super::requests::{Caller, SubmitResult};
use crate::admin::commit::{self, CommitWait};
use crate::inputs::InputSender;
use crate::rpc::shutting_down_error;
use crate::tie_breaker::disk::SharedDisk;

/// How long the initialisation may take, and then both nodes' first access.
const TEST_TIMEOUT: Duration = Duration::from_secs(15);

const POLL_INTERVAL: Duration = Duration::from_millis(50);

impl AdminService {
    pub(super) async fn add_quorum_device(
        &self,
        caller: &Caller,
        store: &NewDeviceStore,
    ) -> SubmitResult {
        let nodes = self
            .inputs()
            .query(Node::pair_for_quorum_device)
            .await
            .ok_or_else(shutting_down_error)?;
        let nodes = nodes.map_err(Status::failed_precondition)?;
        let cluster = self
            .handlers
            .reporter
            .directory
            .cluster_id()
            .map_err(|it| Status::internal(it.to_string()))?;
        let initialise = initialise(store, &cluster, &self.handlers.reporter.settings.run_dir);
        let (key, store) = tokio::time::timeout(TEST_TIMEOUT, initialise)
            .await
            .map_err(|_| Status::failed_precondition("the disk does not respond"))?
            .map_err(|error| Status::failed_precondition(error.to_string()))?;
        let device = Box::new(QuorumDevice::new(key, nodes, store));
        let reply = self.commit(caller, ClientRequest::QuorumDevice(Some(device))).await?;
        if reply.is_ok() {
            // Use a task, so that a client that disconnects does not leave an unusable tie-breaker behind.
            let test = tokio::spawn(remove_unless_usable(
                self.inputs().clone(),
                nodes,
                caller.user.author(),
            ));
            test.await.map_err(|_| shutting_down_error())??;
        }
        Ok(commit::encode_reply(reply))
    }
}

async fn initialise(
    store: &NewDeviceStore,
    cluster_id: &str,
    run_dir: &Path,
) -> Result<(DeviceKey, DeviceStore), Text> {
    match store {
        NewDeviceStore::Disk(path) => {
            let key =
                SharedDisk::new(run_dir, path.as_bytes()).initialise(path, cluster_id).await?;
            Ok((key, DeviceStore::Disk(path.as_str().into())))
        }
        NewDeviceStore::ArbiterToken(token) => {
            rota_tiebreaker::register_with_arbiter(token).await.map_err(|it| it.to_string().into())
        }
    }
}

async fn remove_unless_usable(
    inputs: InputSender,
    nodes: [NodeId; 2],
    user: Text,
) -> Result<(), Status> {
    let deadline = Instant::now() + TEST_TIMEOUT;
    let problem = loop {
        match inputs
            .query(move |node| first_problem(node, nodes))
            .await
            .ok_or_else(shutting_down_error)?
        {
            None => return Ok(()),
            Some((name, Some(error))) => {
                break format!("{name} cannot use the tie-breaker: {error}");
            }
            Some((name, None)) if Instant::now() > deadline => {
                break format!("{name} did not test the tie-breaker in time");
            }
            Some((_, None)) => tokio::time::sleep(POLL_INTERVAL).await,
        }
    };
    let removal = commit::submit(
        &inputs,
        Submission::by_user(ClientRequest::QuorumDevice(None), user),
        CommitWait::Limited,
    )
    .await;
    Err(Status::failed_precondition(match removal {
        Ok(_) => format!("{problem}. It was not added; an arbiter needs a new token"),
        Err(_) => format!("{problem}. Remove it with 'rota quorum device remove'"),
    }))
}

/// The first node that has not used the tie-breaker successfully, and its error if it has tried.
fn first_problem(node: &Node, nodes: [NodeId; 2]) -> Option<(Text, Option<Text>)> {
    let statuses = node.replica_statuses();
    nodes.iter().find_map(|id| {
        let name = node.state().name_of(*id)?.0.clone();
        match statuses.get(id).and_then(|it| it.quorum_device.as_ref()) {
            Some(DeviceHealth::Failed(error)) => Some((name, Some(error.clone()))),
            Some(_) => None,
            None => Some((name, None)),
        }
    })
}
