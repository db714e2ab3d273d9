//! The gRPC services for remote nodes, and their authentication.

use std::sync::Arc;
use std::time::Duration;

use rota_cib::remote::Kind;
use rota_executor::remote::Gateway as Address;
use rota_ids::{NodeId, NodeName};
use rota_node::links::NO_LINK;
use rota_node::remotes::{Digest, RemoteEvent};
use rota_node::state::{ClusterState, NO_SUCH_TOKEN, Remote};
use rota_node::{Ask, Told};
use rota_settings::remote::{CertificateRequest, holder};
use rota_settings::secret_digest;
use rota_wire::admin::admin_server::AdminServer;
use rota_wire::remote::gateway_server::{Gateway, GatewayServer};
use rota_wire::remote::{CertifyReply, CertifyRequest, Frame};
use tokio::sync::Semaphore;
use tonic::metadata::MetadataMap;
use tonic::transport::Server;
use tonic::transport::server::{Router, TlsConnectInfo};
use tonic::{Extensions, Request, Response, Status, Streaming};

use super::streams::{Outgoing, Streams};
use crate::admin::restricted::{Authenticate, RestrictedAdmin};
use crate::inputs::Inputs;
use crate::peer::keys::Keys;
use crate::peer::server::{RemoteServices, Ticket};
use crate::rpc::{RequestGate, run_blocking, shutting_down};

/// A request for a session lists the definitions of all running instances.
const FRAME_MAX: usize = 1 << 20;

/// A tool's request holds one attribute.
const REQUEST_MAX: usize = 64 << 10;

/// How many attribute writes of all remote nodes may wait for their commit.
const PENDING_MAX: usize = 256;

/// After this time the host retries at another member.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(10);

const UNKNOWN: &str = "this host is not a remote node of the cluster: it was removed, or another host has joined in its place";

/// What all connections share.
#[derive(Clone)]
pub struct Services {
    inputs: Inputs,
    keys: Arc<Keys>,
    streams: Streams,
    gate: Arc<RequestGate>,
    pending: Arc<Semaphore>,
}

impl Services {
    /// Connects the services to the daemon.
    pub fn new(inputs: Inputs, keys: Arc<Keys>, streams: Streams, gate: Arc<RequestGate>) -> Self {
        Self { inputs, keys, streams, gate, pending: Arc::new(Semaphore::new(PENDING_MAX)) }
    }

    /// A server for the socket that only this replica's container can reach.
    pub fn for_replica(&self, name: NodeName, host: NodeId) -> Router {
        let (gateway, admin) = self.with(Proof::Socket { name, host });
        Server::builder().add_service(gateway).add_service(admin)
    }

    fn with(&self, proof: Proof) -> (GatewayServer<Endpoint>, AdminServer<RestrictedAdmin>) {
        let endpoint = Endpoint { services: self.clone(), proof };
        let admin = RestrictedAdmin {
            inputs: self.inputs.clone(),
            gate: Arc::clone(&self.gate),
            pending: Arc::clone(&self.pending),
            callers: Box::new(endpoint.clone()),
        };
        (
            GatewayServer::new(endpoint).max_decoding_message_size(FRAME_MAX),
            AdminServer::new(admin).max_decoding_message_size(REQUEST_MAX),
        )
    }
}

impl RemoteServices for Services {
    fn add_to(&self, router: Router, trusted_generation: u64) -> Router {
        let (gateway, admin) = self.with(Proof::Certificate { trusted_generation });
        router.add_service(gateway).add_service(admin)
    }
}

/// How a caller shows which node it is.
#[derive(Clone)]
enum Proof {
    Certificate { trusted_generation: u64 },
    Socket { name: NodeName, host: NodeId },
}

#[derive(Clone)]
struct Endpoint {
    services: Services,
    proof: Proof,
}

impl Endpoint {
    /// The first remote node that `find` returns.
    async fn find(
        &self,
        find: impl for<'s> FnOnce(&'s ClusterState) -> Option<&'s Remote> + Send + 'static,
        missing: &'static str,
    ) -> Result<Remote, Status> {
        let found =
            self.services.inputs.query(|node| (find(node.state()).cloned(), node.is_quorate()));
        match found.await.ok_or_else(shutting_down)? {
            (Some(remote), _) => Ok(remote),
            (None, true) => Err(Status::permission_denied(missing)),
            (None, false) => Err(Status::unavailable("this member has no quorum")),
        }
    }

    /// Uses a join token. A host whose reply was lost finds its key known.
    async fn admit(&self, digest: Digest, key: Digest) -> Result<Remote, Status> {
        let has_token = move |it: &&Remote| {
            it.key == Some(key) || it.token.is_some_and(|(known, _)| known == digest)
        };
        let remote = self.find(move |state| state.remotes().find(has_token), NO_SUCH_TOKEN).await?;
        if remote.key == Some(key) {
            return Ok(remote);
        }
        let _no_reload = self.services.gate.begin_write()?;
        let ask = Ask::Remote(RemoteEvent::Admitted { node: remote.node.id, digest, key });
        match tokio::time::timeout(COMMIT_TIMEOUT, self.services.inputs.ask(ask)).await {
            Ok(Some(Ok(Told::Done(_)))) => Ok(remote),
            Ok(Some(Err(why))) => Err(Status::permission_denied(why.to_string())),
            _ => Err(Status::unavailable(
                "the join was not committed in time; see 'rota status' on a member",
            )),
        }
    }
}

fn connection(extensions: &Extensions) -> Option<&TlsConnectInfo<Ticket>> {
    extensions.get()
}

#[tonic::async_trait]
impl Authenticate for Endpoint {
    async fn caller(&self, extensions: &Extensions) -> Result<Remote, Status> {
        if let Proof::Socket { name, host } = self.proof.clone() {
            let runs_here = move |state: &ClusterState, remote: &Remote| {
                let (Kind::Replica(container), Some(table)) = (&remote.kind, state.table()) else {
                    return false;
                };
                table.rows_of(container).any(|(key, row)| key.node == host && row.may_be_active())
            };
            let why = "the cluster has not started this container on this host";
            return self
                .find(move |state| state.remote_named(&name).filter(|it| runs_here(state, it)), why)
                .await;
        }
        let chain = connection(extensions).and_then(TlsConnectInfo::peer_certs);
        let (node, key) = chain.and_then(|chain| holder(chain.first()?)).ok_or_else(|| {
            Status::unauthenticated("the certificate of a remote node is required")
        })?;
        let remote = self
            .find(move |state| state.remote(node).filter(|it| it.key == Some(key)), UNKNOWN)
            .await?;
        connection(extensions).inspect(|it| it.get_ref().mark_authenticated());
        Ok(remote)
    }
}

#[tonic::async_trait]
impl Gateway for Endpoint {
    async fn certify(
        &self,
        request: Request<CertifyRequest>,
    ) -> Result<Response<CertifyReply>, Status> {
        let CertifyRequest { secret, csr } = request.into_inner();
        let malformed = |_| Status::invalid_argument("malformed certificate request");
        let request =
            run_blocking(move || CertificateRequest::parse(&csr).map_err(malformed)).await?;
        let key = request.key_digest();
        let remote = if secret.is_empty() {
            self.find(move |state| state.remotes().find(|it| it.key == Some(key)), UNKNOWN).await?
        } else {
            self.admit(secret_digest(&secret), key).await?
        };
        let known = self.services.inputs.query(|node| {
            let state = node.state();
            let gateways = state.roster.values().map(|member| Address {
                node: member.id,
                addresses: member.links.iter().copied().filter(|it| *it != NO_LINK).collect(),
            });
            (state.keys.clone(), state.name.clone(), gateways.collect::<Vec<_>>())
        });
        let (change, cluster, gateways) = known.await.ok_or_else(shutting_down)?;
        let keys = &self.services.keys;
        let (authority, authorities_pem) =
            (keys.for_joining_node(change.as_ref()).2, keys.authorities());
        let reply = run_blocking(move || {
            let internal = |error: &dyn std::error::Error| Status::internal(error.to_string());
            Ok(CertifyReply {
                node_id: remote.node.id.0,
                name: remote.node.name.to_string(),
                cluster_name: cluster.into(),
                authorities_pem,
                certificate_pem: request
                    .sign(&authority, remote.node.id)
                    .map_err(|it| internal(&it))?,
                gateways: Address::encode_list(&gateways).map_err(|it| internal(&it))?,
            })
        });
        reply.await.map(Response::new)
    }

    type SessionStream = Outgoing;

    async fn session(
        &self,
        request: Request<Streaming<Frame>>,
    ) -> Result<Response<Outgoing>, Status> {
        let (_, extensions, incoming): (MetadataMap, _, _) = request.into_parts();
        let node = self.caller(&extensions).await?.node.id;
        let address = connection(&extensions).map(|it| it.get_ref().source());
        let (proof, mut oldest_trusted) =
            (self.proof.clone(), self.services.keys.incoming_generation());
        let is_expired = move |oldest: &u64| matches!(proof, Proof::Certificate { trusted_generation } if *oldest > trusted_generation);
        let expired = async move { drop(oldest_trusted.wait_for(is_expired).await) };
        Ok(Response::new(self.services.streams.attach((node, address), incoming, expired)))
    }
}
