//! The door for newcomers.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use rota_ids::NodeName;
use rota_membership::LINKS_MAX;
use rota_node::level::WITNESSES;
use rota_node::state::NO_SUCH_TOKEN;
use rota_node::{Ask, Told};
use rota_settings::{SECRET_LEN, secret_digest};
use rota_wire::join::join_server::{Join, JoinServer};
use rota_wire::join::{JoinReply, JoinRequest, Member};
use tokio::sync::Mutex;
use tonic::{Request, Response, Status};

use crate::alter;
use crate::keys::Keys;
use crate::node_loop::Inputs;

/// Lets newcomers in that bring a good secret.
pub struct Door {
    /// The node.
    pub inputs: Inputs,
    /// This host's keys, which are handed on.
    pub keys: Arc<Keys>,
    /// Newcomers are let in one at a time, whatever link they come by.
    pub turn: Arc<Mutex<()>>,
}

/// How long a newcomer waits for the log; it may ask again, or another member.
const ADMIT_PATIENCE: Duration = Duration::from_secs(10);

/// The largest request of a newcomer: a name, some addresses and a key.
const JOIN_REQUEST_MAX: usize = 64 << 10;

impl Door {
    /// As it is served.
    pub fn service(self) -> JoinServer<Self> {
        JoinServer::new(self).max_decoding_message_size(JOIN_REQUEST_MAX)
    }
}

#[tonic::async_trait]
impl Join for Door {
    async fn join(&self, request: Request<JoinRequest>) -> Result<Response<JoinReply>, Status> {
        let request = request.into_inner();
        let name = NodeName::from(request.name.as_str());
        if request.secret.len() != SECRET_LEN || request.links.len() > LINKS_MAX {
            return Err(Status::invalid_argument("this is no join request"));
        }
        name.check().map_err(|why| Status::invalid_argument(why.to_string()))?;
        let digest = secret_digest(&request.secret);
        // Anybody on the network may ask. What costs time is done for those alone who bring a secret.
        match self.inputs.look(move |node, _| node.state().knows_token(&digest)).await {
            Some(true) => {}
            Some(false) => return Err(Status::permission_denied(NO_SUCH_TOKEN)),
            None => return Err(ending()),
        }
        let _turn = self.turn.lock().await;
        let links = request
            .links
            .iter()
            .map(|link| link.parse::<SocketAddr>())
            .collect::<Result<Vec<_>, _>>()
            .map_err(|_| Status::invalid_argument("a link is no address with a port"))?;
        // Whether the request is well-formed is found out before the secret is used up.
        let trial = self.keys.for_newcomer(None).2.sign(&request.csr, rota_ids::NodeId(0));
        trial.map_err(|_| Status::invalid_argument("the certificate request is not one"))?;

        let witness = request.witness;
        if witness {
            // Who is older is named when the node refuses it.
            alter::older_than(&self.inputs, WITNESSES).await;
        }
        let _no_reload = crate::reload::begin_write()?;
        let ask = Ask::Admit { digest, name, links, witness };
        let told = tokio::time::timeout(ADMIT_PATIENCE, self.inputs.ask(ask)).await;
        let told = told.map_err(|_| {
            Status::unavailable("the cluster has not agreed in time; 'rota status' there says why")
        })?;
        let (newcomer, members) = match told {
            Some(Told::Admitted { newcomer, members }) => (newcomer, members),
            Some(Told::Refused(why)) => return Err(Status::permission_denied(why.to_string())),
            Some(Told::Done(_) | Told::Idle) | None => return Err(ending()),
        };
        tracing::info!(name = %newcomer.name, id = %newcomer.id, "a newcomer is let in");
        let known =
            self.inputs.look(|node, _| (node.state().keys.clone(), node.state().name.clone()));
        let (change, cluster) = known.await.ok_or_else(ending)?;
        let (key_number, link_key, authority) = self.keys.for_newcomer(change.as_ref());
        let certificate = authority.sign(&request.csr, newcomer.id).map_err(internal)?;
        let members = members
            .into_iter()
            .map(|member| Member {
                node_id: member.id.0,
                name: member.name.to_string(),
                links: member.links.iter().map(ToString::to_string).collect(),
            })
            .collect();
        Ok(Response::new(JoinReply {
            node_id: newcomer.id.0,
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

fn ending() -> Status {
    Status::unavailable("this node is about to end; ask another member")
}

fn internal(error: rota_settings::Error) -> Status {
    tracing::error!(%error, "a newcomer cannot be let in");
    Status::internal("this node's own files are damaged; its log says more")
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use rota_ids::NodeId;
    use rota_settings::{Authority, Directory, LinkKey};

    use super::*;

    fn door(host: &std::path::Path) -> Door {
        let directory = Directory::at(host);
        let text = "cluster = 'a'\nnode = 'n1'\nnode_id = 1\nlinks = []\nstate_dir = '/x'\nrun_dir = '/y'\n";
        std::fs::write(directory.settings_path(), text).unwrap();
        let authority = Authority::found("a").unwrap();
        let identity = authority.issue(NodeId(1)).unwrap();
        directory.write_keys(&authority, &identity, &LinkKey::random().unwrap()).unwrap();
        // A daemon that knows of no secret any more, for it has ended.
        let inputs = Inputs::new(mpsc::channel().0);
        let keys = Keys::open(&directory, &directory.settings().unwrap(), inputs.clone()).unwrap();
        Door { inputs, keys: keys.into(), turn: Arc::default() }
    }

    /// attacks.md A7, B6: requests of 4 MB each.
    #[tokio::test]
    async fn a_large_request_is_not_read() {
        let host = tempfile::tempdir().unwrap();
        let mut newcomer =
            rota_wire::join::join_client::JoinClient::new(door(host.path()).service());
        let request = JoinRequest { name: "n".repeat(100_000), ..JoinRequest::default() };
        assert_eq!(newcomer.join(request).await.unwrap_err().code(), tonic::Code::OutOfRange);
    }

    /// It was signed for first, on the thread that carries the letters of members.
    #[tokio::test]
    async fn nothing_is_worked_out_for_who_brings_no_secret() {
        let host = tempfile::tempdir().unwrap();
        let door = door(host.path());
        let request = JoinRequest {
            name: "n2".to_owned(),
            secret: vec![0; SECRET_LEN],
            csr: b"nonsense".to_vec(),
            ..JoinRequest::default()
        };
        let refused = door.join(Request::new(request)).await.unwrap_err();
        assert_eq!(refused.code(), tonic::Code::Unavailable, "{refused}");
    }
}
