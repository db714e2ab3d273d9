//! Adds new nodes to the cluster.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use rota_engine::state::NO_SUCH_TOKEN;
use rota_engine::{ClientReply, ClientRequest};
use rota_membership::LINKS_MAX;
use rota_rpc::join::join_server::{Join, JoinServer};
use rota_rpc::join::{JoinReply, JoinRequest, Member};
use rota_settings::{SECRET_LEN, secret_digest};
use rota_types::NodeName;
use tokio::sync::Mutex;
use tonic::{Request, Response, Status};

use crate::inputs::InputSender;
use crate::peer::keys::KeyManager;
use crate::rpc::RequestGate;

/// Admits hosts that present a valid join token.
pub struct JoinService {
    /// The event loop's input queue.
    pub inputs: InputSender,
    /// The cluster keys that a joining node receives.
    pub keys: Arc<KeyManager>,
    /// Keeps a join from overlapping with a reload.
    pub gate: Arc<RequestGate>,
    /// Serializes joins across all links.
    pub join_lock: Arc<Mutex<()>>,
}

/// How long a join waits for its commit. Afterwards the host may retry, at this or another member.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(10);

/// The size limit of a join request, which holds only a name, addresses and a certificate request.
const JOIN_REQUEST_MAX: usize = 64 << 10;

impl JoinService {
    /// The gRPC service, with its size limit.
    pub fn into_server(self) -> JoinServer<Self> {
        JoinServer::new(self).max_decoding_message_size(JOIN_REQUEST_MAX)
    }
}

#[tonic::async_trait]
impl Join for JoinService {
    async fn join(&self, request: Request<JoinRequest>) -> Result<Response<JoinReply>, Status> {
        let request = request.into_inner();
        let name = NodeName::from(request.name.as_str());
        if request.secret.len() != SECRET_LEN || request.links.len() > LINKS_MAX {
            return Err(Status::invalid_argument("malformed join request"));
        }
        name.validate().map_err(|reason| Status::invalid_argument(reason.to_string()))?;
        let digest = secret_digest(&request.secret);
        // The client is unauthenticated, so the token is checked before any expensive work.
        match self.inputs.query(move |node| node.state().has_join_token(&digest)).await {
            Some(true) => {}
            Some(false) => return Err(Status::permission_denied(NO_SUCH_TOKEN)),
            None => return Err(shutting_down_error()),
        }
        let _guard = self.join_lock.lock().await;
        let links = request
            .links
            .iter()
            .map(|link| link.parse::<SocketAddr>())
            .collect::<Result<Vec<_>, _>>()
            .map_err(|_| {
                Status::invalid_argument("a link address in the join request is not ADDRESS:PORT")
            })?;
        // Validate the certificate request before the token is consumed.
        let trial = self.keys.for_joining_node(None).2.sign(&request.csr, rota_types::NodeId(0));
        trial.map_err(|_| Status::invalid_argument("malformed certificate request"))?;

        let witness = request.witness;

        let _no_reload = self.gate.begin_write()?;
        let admission = ClientRequest::Admit { digest, name, links, witness };
        let reply = tokio::time::timeout(COMMIT_TIMEOUT, self.inputs.submit(admission)).await;
        let reply = reply.map_err(|_| {
            Status::unavailable("the join was not committed in time; see 'rota status' on a member")
        })?;
        let (new_node, members) = match reply {
            Some(Ok(ClientReply::Admitted { newcomer: new_node, members })) => (new_node, members),
            Some(Err(reason)) => return Err(Status::permission_denied(reason.to_string())),
            Some(Ok(_)) | None => return Err(shutting_down_error()),
        };
        tracing::info!(name = %new_node.name, id = %new_node.id, "node added");
        let known =
            self.inputs.query(|node| (node.state().keys.clone(), node.state().name.clone()));
        let (change, cluster) = known.await.ok_or_else(shutting_down_error)?;
        let (key_number, link_key, authority) = self.keys.for_joining_node(change.as_ref());
        let certificate = authority.sign(&request.csr, new_node.id).map_err(signing_error)?;
        let members = members
            .into_iter()
            .map(|member| Member {
                node_id: member.id.0,
                name: member.name.to_string(),
                links: member.links.iter().map(ToString::to_string).collect(),
            })
            .collect();
        Ok(Response::new(JoinReply {
            node_id: new_node.id.0,
            cluster_name: cluster.into(),
            ca_certificate_pem: authority.certificate,
            ca_key_pem: authority.key,
            certificate_pem: certificate,
            link_key: link_key.0.to_vec(),
            members,
            key_number,
            witness,
        }))
    }
}

fn shutting_down_error() -> Status {
    Status::unavailable("this node is shutting down; try another member")
}

fn signing_error(error: rota_settings::Error) -> Status {
    tracing::error!(%error, "could not sign the certificate of a joining node");
    Status::internal("this node's key files are damaged; see its log")
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use rota_settings::{CertificateAuthority, ConfigDir, LinkKey};
    use rota_types::NodeId;

    use super::*;

    fn join_service(host: &std::path::Path) -> JoinService {
        let directory = ConfigDir::new(host);
        let text = "cluster = 'a'\nnode = 'n1'\nnode_id = 1\nlinks = []\nstate_dir = '/x'\nrun_dir = '/y'\n";
        std::fs::write(directory.settings_path(), text).unwrap();
        let authority = CertificateAuthority::generate("a").unwrap();
        let identity = authority.issue(NodeId(1)).unwrap();
        directory.write_keys(&authority, &identity, &LinkKey::random().unwrap()).unwrap();
        // The event loop has exited, so no token is valid.
        let inputs = InputSender::new(mpsc::channel().0);
        let keys =
            KeyManager::open(&directory, &directory.settings().unwrap(), inputs.clone()).unwrap();
        JoinService { inputs, keys: keys.into(), gate: Arc::default(), join_lock: Arc::default() }
    }

    #[tokio::test]
    async fn oversized_join_request_is_rejected() {
        let host = tempfile::tempdir().unwrap();
        let mut new_node =
            rota_rpc::join::join_client::JoinClient::new(join_service(host.path()).into_server());
        let request = JoinRequest { name: "n".repeat(100_000), ..JoinRequest::default() };
        assert_eq!(new_node.join(request).await.unwrap_err().code(), tonic::Code::OutOfRange);
    }

    /// Signing runs on the thread that also carries peer messages.
    #[tokio::test]
    async fn nothing_is_signed_without_a_valid_token() {
        let host = tempfile::tempdir().unwrap();
        let join_service = join_service(host.path());
        let request = JoinRequest {
            name: "n2".to_owned(),
            secret: vec![0; SECRET_LEN],
            csr: b"nonsense".to_vec(),
            ..JoinRequest::default()
        };
        let refused = join_service.join(Request::new(request)).await.unwrap_err();
        assert_eq!(refused.code(), tonic::Code::Unavailable, "{refused}");
    }
}
