//! The gRPC services for remote nodes, and their authentication.

use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use rota_cib::remote::Kind;
use rota_engine::links::NO_LINK;
use rota_engine::remotes::{Digest, RemoteEvent};
use rota_engine::state::{ClusterState, NO_SUCH_TOKEN, RemoteNode};
use rota_engine::{ClientReply, ClientRequest};
use rota_execution::executor::remote::Gateway as Address;
use rota_rpc::admin::admin_server::AdminServer;
use rota_rpc::remote::gateway_server::{Gateway, GatewayServer};
use rota_rpc::remote::{CertifyReply, CertifyRequest, Frame};
use rota_settings::remote::{CertificateRequest, parse_remote_identity};
use rota_settings::secret_digest;
use rota_types::{NodeId, NodeName};
use tokio::sync::Semaphore;
use tonic::codegen::{Service, http};
use tonic::metadata::MetadataMap;
use tonic::server::NamedService;
use tonic::transport::Server;
use tonic::transport::server::{Router, TlsConnectInfo};
use tonic::{Extensions, Request, Response, Status, Streaming};

use super::streams::{OutgoingFrames, RemoteStreams};
use crate::admin::restricted::{Authenticate, RestrictedAdmin};
use crate::inputs::InputSender;
use crate::peer::keys::KeyManager;
use crate::peer::server::{ConnectionHandle, RemoteServices};
use crate::rpc::{RequestGate, run_blocking, shutting_down_error};

/// The size limit of a message from a remote node. A session request has the definitions of all running instances.
const MESSAGE_MAX: usize = 256 << 20;

/// The size limit of an admin request from a remote node, which is that of one change.
const REQUEST_MAX: usize = 16 << 20;

/// The size limit of a request without a certificate, which needs to hold only a certificate signing request.
const ANONYMOUS_MAX: usize = 64 << 10;

/// How many attribute writes of all remote nodes may wait for their commit.
const PENDING_MAX: usize = 256;

/// How long a remote node's join waits for its commit before the host retries at another member.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(10);

const UNKNOWN_REMOTE_MESSAGE: &str = "this host is not a remote node of the cluster: it was removed, or another host has joined in its place";

/// The state shared by all connections from remote nodes to this member.
#[derive(Clone)]
pub struct GatewayServices {
    inputs: InputSender,
    keys: Arc<KeyManager>,
    streams: RemoteStreams,
    gate: Arc<RequestGate>,
    write_permits: Arc<Semaphore>,
}

impl GatewayServices {
    /// Connects the services to the daemon.
    pub fn new(
        inputs: InputSender,
        keys: Arc<KeyManager>,
        streams: RemoteStreams,
        gate: Arc<RequestGate>,
    ) -> Self {
        Self { inputs, keys, streams, gate, write_permits: Arc::new(Semaphore::new(PENDING_MAX)) }
    }

    /// A server for the socket that only this replica's container can reach.
    pub fn replica_router(&self, name: NodeName, host: NodeId) -> Router {
        let (gateway, admin) = self.build_servers(AuthMethod::Socket { name, host });
        Server::builder().add_service(gateway).add_service(admin)
    }

    fn build_servers(
        &self,
        auth_method: AuthMethod,
    ) -> (GatewayServer<GatewayEndpoint>, AdminServer<RestrictedAdmin>) {
        let endpoint = GatewayEndpoint { services: self.clone(), auth_method };
        let admin = RestrictedAdmin {
            inputs: self.inputs.clone(),
            gate: Arc::clone(&self.gate),
            write_permits: Arc::clone(&self.write_permits),
            authenticator: Box::new(endpoint.clone()),
        };
        (
            GatewayServer::new(endpoint).max_decoding_message_size(MESSAGE_MAX),
            AdminServer::new(admin).max_decoding_message_size(REQUEST_MAX),
        )
    }
}

impl RemoteServices for GatewayServices {
    fn add_services(&self, router: Router, trusted_generation: u64) -> Router {
        let (gateway, admin) = self.build_servers(AuthMethod::Certificate { trusted_generation });
        let gateway = SizeLimited {
            anonymous: gateway.clone().max_decoding_message_size(ANONYMOUS_MAX),
            certified: gateway,
        };
        let admin = SizeLimited {
            anonymous: admin.clone().max_decoding_message_size(ANONYMOUS_MAX),
            certified: admin,
        };
        router.add_service(gateway).add_service(admin)
    }
}

/// A service with a lower size limit for callers without a certificate, since requests are read before authorization.
#[derive(Clone)]
struct SizeLimited<S> {
    anonymous: S,
    certified: S,
}

impl<S: NamedService> NamedService for SizeLimited<S> {
    const NAME: &'static str = S::NAME;
}

impl<B, S: Service<http::Request<B>>> Service<http::Request<B>> for SizeLimited<S> {
    type Response = S::Response;
    type Error = S::Error;
    type Future = S::Future;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        ready!(self.anonymous.poll_ready(context))?;
        self.certified.poll_ready(context)
    }

    fn call(&mut self, request: http::Request<B>) -> S::Future {
        match tls_connect_info(request.extensions()).and_then(TlsConnectInfo::peer_certs) {
            Some(_) => self.certified.call(request),
            None => self.anonymous.call(request),
        }
    }
}

/// How a remote node authenticates: with a TLS certificate, or through its bundle container's socket.
#[derive(Clone)]
enum AuthMethod {
    Certificate { trusted_generation: u64 },
    Socket { name: NodeName, host: NodeId },
}

#[derive(Clone)]
struct GatewayEndpoint {
    services: GatewayServices,
    auth_method: AuthMethod,
}

impl GatewayEndpoint {
    /// Looks up a remote node with `find`. If there is none, fails with `missing`, or as unavailable without quorum.
    async fn find_remote(
        &self,
        find: impl for<'s> FnOnce(&'s ClusterState) -> Option<&'s RemoteNode> + Send + 'static,
        missing: &'static str,
    ) -> Result<RemoteNode, Status> {
        let found =
            self.services.inputs.query(|node| (find(node.state()).cloned(), node.is_quorate()));
        match found.await.ok_or_else(shutting_down_error)? {
            (Some(remote), _) => Ok(remote),
            (None, true) => Err(Status::permission_denied(missing)),
            (None, false) => Err(Status::unavailable("this member has no quorum")),
        }
    }

    /// Redeems a remote node's join token. A retry after a lost reply succeeds, because the key is already registered.
    async fn redeem_token(&self, digest: Digest, key: Digest) -> Result<RemoteNode, Status> {
        let has_token = move |it: &&RemoteNode| {
            it.key == Some(key) || it.token.is_some_and(|(known, _)| known == digest)
        };
        let remote =
            self.find_remote(move |state| state.remotes().find(has_token), NO_SUCH_TOKEN).await?;
        if remote.key == Some(key) {
            return Ok(remote);
        }
        let _no_reload = self.services.gate.begin_write()?;
        let request =
            ClientRequest::Remote(RemoteEvent::Admitted { node: remote.node.id, digest, key });
        match tokio::time::timeout(COMMIT_TIMEOUT, self.services.inputs.submit(request)).await {
            Ok(Some(Ok(ClientReply::Done(_)))) => Ok(remote),
            Ok(Some(Err(reason))) => Err(Status::permission_denied(reason.to_string())),
            _ => Err(Status::unavailable(
                "the join was not committed in time; see 'rota status' on a member",
            )),
        }
    }
}

fn tls_connect_info(extensions: &Extensions) -> Option<&TlsConnectInfo<ConnectionHandle>> {
    extensions.get()
}

#[tonic::async_trait]
impl Authenticate for GatewayEndpoint {
    async fn identify_caller(&self, extensions: &Extensions) -> Result<RemoteNode, Status> {
        if let AuthMethod::Socket { name, host } = self.auth_method.clone() {
            let runs_here = move |state: &ClusterState, remote: &RemoteNode| {
                let Kind::Replica(container) = &remote.kind else { return false };
                state
                    .instance_table()
                    .rows_of(container)
                    .any(|(key, row)| key.node == host && row.may_be_active())
            };
            let reason = "the cluster has not started this container on this host";
            return self
                .find_remote(
                    move |state| state.remote_named(&name).filter(|it| runs_here(state, it)),
                    reason,
                )
                .await;
        }
        let chain = tls_connect_info(extensions).and_then(TlsConnectInfo::peer_certs);
        let (node, key) =
            chain.and_then(|chain| parse_remote_identity(chain.first()?)).ok_or_else(|| {
                Status::unauthenticated("the certificate of a remote node is required")
            })?;
        let remote = self
            .find_remote(
                move |state| state.remote(node).filter(|it| it.key == Some(key)),
                UNKNOWN_REMOTE_MESSAGE,
            )
            .await?;
        tls_connect_info(extensions).inspect(|it| it.get_ref().mark_authenticated());
        Ok(remote)
    }
}

#[tonic::async_trait]
impl Gateway for GatewayEndpoint {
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
            self.find_remote(
                move |state| state.remotes().find(|it| it.key == Some(key)),
                UNKNOWN_REMOTE_MESSAGE,
            )
            .await?
        } else {
            self.redeem_token(secret_digest(&secret), key).await?
        };
        let known = self.services.inputs.query(|node| {
            let state = node.state();
            let gateways = state.roster.values().map(|member| Address {
                node: member.id,
                addresses: member.links.iter().copied().filter(|it| *it != NO_LINK).collect(),
            });
            (state.keys.clone(), state.name.clone(), gateways.collect::<Vec<_>>())
        });
        let (change, cluster, gateways) = known.await.ok_or_else(shutting_down_error)?;
        let keys = &self.services.keys;
        let (authority, authorities_pem) =
            (keys.for_joining_node(change.as_ref()).2, keys.ca_certificates());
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

    type SessionStream = OutgoingFrames;

    async fn session(
        &self,
        request: Request<Streaming<Frame>>,
    ) -> Result<Response<OutgoingFrames>, Status> {
        let (_, extensions, incoming): (MetadataMap, _, _) = request.into_parts();
        let node = self.identify_caller(&extensions).await?.node.id;
        let address = tls_connect_info(&extensions).map(|it| it.get_ref().source());
        let (auth_method, mut oldest_trusted) =
            (self.auth_method.clone(), self.services.keys.incoming_generation());
        let is_expired = move |oldest: &u64| matches!(auth_method, AuthMethod::Certificate { trusted_generation } if *oldest > trusted_generation);
        let expired = async move { drop(oldest_trusted.wait_for(is_expired).await) };
        Ok(Response::new(self.services.streams.attach((node, address), incoming, expired)))
    }
}
