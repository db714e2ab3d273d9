//! Redfish BMCs on loopback, each with a certificate of its own.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use rcgen::{BasicConstraints, Certificate, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
use rota_fencing_devices::redfish::server::{
    Behaviour, Bmc, PowerBackend, RequestFault, tls_acceptor,
};
use rota_fencing_devices::{Action, Params, Reply, redfish};
use sha2::{Digest, Sha256};
use tokio::net::TcpListener;

/// A running BMC and its connection parameters.
pub struct RunningBmc {
    pub bmc: Arc<Bmc>,
    /// Address, user and pinned certificate.
    pub params: Params,
    /// The same without any TLS trust parameter.
    pub unpinned_params: Params,
    /// The issuer's certificate.
    pub ca_pem: String,
}

pub async fn serve(behaviour: Behaviour) -> RunningBmc {
    serve_with_name("127.0.0.1", PowerBackend::Memory(true), behaviour).await
}

/// A BMC whose certificate is for this name.
pub async fn serve_with_name(name: &str, power: PowerBackend, behaviour: Behaviour) -> RunningBmc {
    let authority = CertifiedIssuer::self_signed(ca_params([]), generate_key()).unwrap();
    let own_key = generate_key();
    let certificate = CertificateParams::new([name.to_owned()]).unwrap();
    let certificate = certificate.signed_by(&own_key, &authority).unwrap();
    serve_with(&certificate, &own_key, authority.pem(), power, behaviour).await
}

/// A BMC with a self-signed certificate, as shipped from the factory.
pub async fn serve_self_signed(name: &str) -> RunningBmc {
    let own_key = generate_key();
    let certificate = ca_params([name.to_owned()]).self_signed(&own_key).unwrap();
    serve_with(
        &certificate,
        &own_key,
        certificate.pem(),
        PowerBackend::Memory(true),
        Behaviour::default(),
    )
    .await
}

fn generate_key() -> KeyPair {
    KeyPair::generate().unwrap()
}

fn ca_params<const N: usize>(names: [String; N]) -> CertificateParams {
    let mut params = CertificateParams::new(names).unwrap();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params
}

async fn serve_with(
    certificate: &Certificate,
    key: &KeyPair,
    ca_pem: String,
    power: PowerBackend,
    behaviour: Behaviour,
) -> RunningBmc {
    let tls = tls_acceptor(certificate.pem().as_bytes(), key.serialize_pem().as_bytes()).unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let unpinned_params = params_for_port(listener.local_addr().unwrap().port());
    let bmc = Bmc::new(super::accounts(), power, behaviour);
    tokio::spawn(Arc::clone(&bmc).serve(listener, Some(tls)));
    let params = super::with_params(
        unpinned_params.clone(),
        &[("tls_fingerprint", &fingerprint(certificate))],
    );
    RunningBmc { bmc, params, unpinned_params, ca_pem }
}

/// A BMC without TLS, which is faster, for timing-sensitive tests.
pub async fn serve_plain(behaviour: Behaviour) -> (Arc<Bmc>, Params) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let params = params_for_port(listener.local_addr().unwrap().port());
    let bmc = Bmc::new(super::accounts(), PowerBackend::Memory(true), behaviour);
    tokio::spawn(Arc::clone(&bmc).serve(listener, None));
    (bmc, super::with_params(params, &[("plain_http", "1")]))
}

/// A certificate and its key in files of this directory (`cert.pem`, `key.pem`), and its fingerprint.
pub fn certificate_files(directory: &Path) -> (PathBuf, String) {
    let own_key = generate_key();
    let certificate = CertificateParams::new(["127.0.0.1".to_owned()]).unwrap();
    let certificate = certificate.self_signed(&own_key).unwrap();
    std::fs::write(directory.join("cert.pem"), certificate.pem()).unwrap();
    std::fs::write(directory.join("key.pem"), own_key.serialize_pem()).unwrap();
    (directory.to_owned(), fingerprint(&certificate))
}

fn fingerprint(certificate: &Certificate) -> String {
    Sha256::digest(certificate.der()).iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Parameters for this loopback port.
pub fn params_for_port(port: u16) -> Params {
    let port = port.to_string();
    Params::from([
        ("ip", "127.0.0.1"),
        ("ipport", &port),
        ("username", "oper"),
        ("password", "operpass"),
    ])
}

pub async fn run(params: &Params, action: Action) -> Reply {
    redfish::run(params, action, super::LONG_TIMEOUT).await
}

pub async fn run_with_timeout(millis: u64, params: &Params, action: Action) -> Reply {
    redfish::run(params, action, Duration::from_millis(millis)).await
}

/// Applies these faults to the first requests with this method, in order.
pub fn with_fault_sequence(
    method: &'static str,
    faults: impl IntoIterator<Item = RequestFault>,
) -> Behaviour {
    let mut faults: Vec<RequestFault> = faults.into_iter().collect();
    faults.reverse();
    Behaviour {
        fault_injector: Box::new(move |requested, _| match requested == method {
            true => faults.pop().unwrap_or(RequestFault::Answered),
            false => RequestFault::Answered,
        }),
        ..Behaviour::default()
    }
}

/// Applies this fault to every request with this method.
pub fn with_permanent_fault(method: &'static str, fault: RequestFault) -> Behaviour {
    Behaviour {
        fault_injector: Box::new(move |requested, _| {
            if requested == method { fault.clone() } else { RequestFault::Answered }
        }),
        ..Behaviour::default()
    }
}
