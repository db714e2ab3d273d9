//! Authenticates peers before their request bodies are read.

use std::collections::BTreeSet;

use rota_settings::node_of_certificate;
use rota_types::NodeId;
use tokio::sync::watch;
use tonic::service::interceptor::{InterceptedService, Interceptor};
use tonic::transport::server::TlsConnectInfo;
use tonic::{Request, Status};

use crate::peer::exclusion::ExclusionTracker;
use crate::peer::removed_node::removed_node_error;
use crate::peer::server::admission::ConnectionHandle;

/// Rejects requests from anything but a current node.
#[derive(Clone)]
pub(super) struct MemberInterceptor {
    removed_nodes: watch::Receiver<BTreeSet<NodeId>>,
    exclusion: ExclusionTracker,
}

impl Interceptor for MemberInterceptor {
    fn call(&mut self, request: Request<()>) -> Result<Request<()>, Status> {
        let (from, _) = identify_caller(&request)?;
        if self.removed_nodes.borrow().contains(&from) {
            self.exclusion.record_removed_caller(from, request.metadata());
            return Err(removed_node_error());
        }
        Ok(request)
    }
}

/// Restricts a service to current nodes. A check inside the service would run only after the whole
/// request had been buffered.
pub(super) fn restrict_to_members<S>(
    service: S,
    removed_nodes: watch::Receiver<BTreeSet<NodeId>>,
    exclusion: ExclusionTracker,
) -> InterceptedService<S, MemberInterceptor> {
    InterceptedService::new(service, MemberInterceptor { removed_nodes, exclusion })
}

/// The node that the client certificate names, and its connection.
pub(super) fn identify_caller<T>(
    request: &Request<T>,
) -> Result<(NodeId, ConnectionHandle), Status> {
    let connection = request.extensions().get::<TlsConnectInfo<ConnectionHandle>>();
    let certificates = connection.and_then(TlsConnectInfo::peer_certs);
    let certificate = certificates.as_ref().and_then(|chain| chain.first());
    let from = certificate.and_then(|certificate| node_of_certificate(certificate.as_ref()));
    from.zip(connection.map(|connection| connection.get_ref().clone()))
        .ok_or_else(|| Status::unauthenticated("a node certificate of this cluster is required"))
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;
    use std::future::Ready;
    use std::sync::Arc;
    use std::task::{Context, Poll};

    use rota_rpc::peer::DeviceChecks;
    use rota_rpc::peer::peer_client::PeerClient;
    use rota_rpc::peer::peer_server::PeerServer;
    use rota_settings::{CertificateAuthority, server_name};
    use tokio::net::TcpListener;
    use tonic::body::Body as Content;
    use tonic::codegen::{Service, http};
    use tonic::server::NamedService;
    use tonic::transport::{
        Certificate, ClientTlsConfig, Endpoint, Identity, Server, ServerTlsConfig,
    };

    use super::*;
    use crate::peer::server::PeerService;
    use crate::peer::server::admission::ConnectionLimiter;

    /// Returns an error that shows that the request reached the service.
    #[derive(Clone)]
    struct StubService;

    impl NamedService for StubService {
        const NAME: &'static str = <PeerServer<PeerService> as NamedService>::NAME;
    }

    impl Service<http::Request<Content>> for StubService {
        type Response = http::Response<Content>;
        type Error = Infallible;
        type Future = Ready<Result<Self::Response, Infallible>>;

        fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
            Poll::Ready(Ok(()))
        }

        fn call(&mut self, _: http::Request<Content>) -> Self::Future {
            std::future::ready(Ok(Status::data_loss("it is read").into_http()))
        }
    }

    #[tokio::test]
    async fn requests_of_anonymous_and_removed_peers_are_not_read() {
        let authority = CertificateAuthority::generate("test").unwrap();
        let root = Certificate::from_pem(&authority.certificate);
        let identity = |node| {
            let own = authority.issue(NodeId(node)).unwrap();
            Identity::from_pem(own.certificate, own.key)
        };
        let tls = ServerTlsConfig::new()
            .identity(identity(1))
            .client_ca_root(root.clone())
            .client_auth_optional(true);
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let removed = watch::Sender::new(BTreeSet::from([NodeId(3)]));
        let exclusion = ExclusionTracker::open(std::path::Path::new("/nonexistent"));
        let server = Server::builder().tls_config(tls).unwrap();
        let server = { server }.add_service(restrict_to_members(
            StubService,
            removed.subscribe(),
            exclusion.clone(),
        ));
        tokio::spawn(server.serve_with_incoming(
            Arc::new(ConnectionLimiter::default()).accept_connections(listener),
        ));

        let ask = async |identity: Option<Identity>| {
            let tls = ClientTlsConfig::new().ca_certificate(root.clone());
            let tls = tls.domain_name(server_name(NodeId(1)));
            let tls = identity.into_iter().fold(tls, ClientTlsConfig::identity);
            let route = Endpoint::from_shared(format!("https://{address}")).unwrap();
            let channel = route.tls_config(tls).unwrap().connect().await.unwrap();
            PeerClient::new(channel).hear_looks(DeviceChecks::default()).await.unwrap_err().code()
        };
        assert_eq!(ask(None).await, tonic::Code::Unauthenticated);
        assert_eq!(ask(Some(identity(3))).await, tonic::Code::PermissionDenied);
        assert_eq!(exclusion.findings().removed_hosts, ["node 3"]);
        assert_eq!(ask(Some(identity(2))).await, tonic::Code::DataLoss);
    }
}
