//! Who calls is known before anything is read of what is said.

use std::collections::BTreeSet;

use rota_ids::NodeId;
use rota_settings::node_of_certificate;
use tokio::sync::watch;
use tonic::service::interceptor::{InterceptedService, Interceptor};
use tonic::transport::server::TlsConnectInfo;
use tonic::{Request, Status};

use crate::gate::Pass;
use crate::gone_on::{self, GoneOn};

/// Looks at a request of which nothing has been read.
#[derive(Clone)]
pub(super) struct Doorkeeper {
    removed: watch::Receiver<BTreeSet<NodeId>>,
    gone_on: GoneOn,
}

impl Interceptor for Doorkeeper {
    fn call(&mut self, request: Request<()>) -> Result<Request<()>, Status> {
        let (from, _) = caller(&request)?;
        if self.removed.borrow().contains(&from) {
            self.gone_on.refused(from, request.metadata());
            return Err(gone_on::refusal());
        }
        Ok(request)
    }
}

/// A service for nodes alone: those who show a certificate of our authority, and were not taken out. The
/// service itself sees a request only when the whole of it is in memory, and anybody could fill that.
pub(super) fn of_members<S>(
    service: S,
    removed: watch::Receiver<BTreeSet<NodeId>>,
    gone_on: GoneOn,
) -> InterceptedService<S, Doorkeeper> {
    InterceptedService::new(service, Doorkeeper { removed, gone_on })
}

/// Who calls, by the certificate that our authority gave, and its connection.
pub(super) fn caller<T>(request: &Request<T>) -> Result<(NodeId, Pass), Status> {
    let connection = request.extensions().get::<TlsConnectInfo<Pass>>();
    let certificates = connection.and_then(TlsConnectInfo::peer_certs);
    let certificate = certificates.as_ref().and_then(|chain| chain.first());
    let from = certificate.and_then(|certificate| node_of_certificate(certificate.as_ref()));
    from.zip(connection.map(|connection| connection.get_ref().clone()))
        .ok_or_else(|| Status::unauthenticated("only nodes of this cluster may talk to nodes"))
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;
    use std::future::Ready;
    use std::sync::Arc;
    use std::task::{Context, Poll};

    use rota_settings::{Authority, server_name};
    use rota_wire::peer::Looks;
    use rota_wire::peer::peer_client::PeerClient;
    use rota_wire::peer::peer_server::PeerServer;
    use tokio::net::TcpListener;
    use tonic::body::Body as Content;
    use tonic::codegen::{Service, http};
    use tonic::server::NamedService;
    use tonic::transport::{
        Certificate, ClientTlsConfig, Endpoint, Identity, Server, ServerTlsConfig,
    };

    use super::*;
    use crate::ears::Ears;
    use crate::gate::Gate;

    /// Says that it would have read whatever came in.
    #[derive(Clone)]
    struct Reader;

    impl NamedService for Reader {
        const NAME: &'static str = <PeerServer<Ears> as NamedService>::NAME;
    }

    impl Service<http::Request<Content>> for Reader {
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
    async fn nothing_is_read_of_who_shows_no_certificate_or_was_taken_out() {
        let authority = Authority::found("test").unwrap();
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
        let gone_on = GoneOn::open(std::path::Path::new("/nonexistent"));
        let server = Server::builder().tls_config(tls).unwrap();
        let server =
            { server }.add_service(of_members(Reader, removed.subscribe(), gone_on.clone()));
        tokio::spawn(server.serve_with_incoming(Arc::new(Gate::default()).open(listener)));

        let ask = async |identity: Option<Identity>| {
            let tls = ClientTlsConfig::new().ca_certificate(root.clone());
            let tls = tls.domain_name(server_name(NodeId(1)));
            let tls = identity.into_iter().fold(tls, ClientTlsConfig::identity);
            let way = Endpoint::from_shared(format!("https://{address}")).unwrap();
            let line = way.tls_config(tls).unwrap().connect().await.unwrap();
            PeerClient::new(line).hear_looks(Looks::default()).await.unwrap_err().code()
        };
        assert_eq!(ask(None).await, tonic::Code::Unauthenticated);
        assert_eq!(ask(Some(identity(3))).await, tonic::Code::PermissionDenied);
        assert_eq!(gone_on.told().outside, ["node 3"], "people are told of it");
        assert_eq!(ask(Some(identity(2))).await, tonic::Code::DataLoss);
    }
}
