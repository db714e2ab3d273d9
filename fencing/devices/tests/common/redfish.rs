//! Redfish BMCs on loopback, each with a certificate of its own.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use rcgen::{BasicConstraints, Certificate, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
use rota_fencing_devices::redfish::server::{Behaviour, Bmc, Fate, Power, identity};
use rota_fencing_devices::{Action, Params, Reply, redfish};
use sha2::{Digest, Sha256};
use tokio::net::TcpListener;

/// A running BMC and its connection parameters.
pub struct Served {
    pub bmc: Arc<Bmc>,
    /// Address, user and pinned certificate.
    pub params: Params,
    /// The same without any TLS trust parameter.
    pub strict: Params,
    /// The issuer's certificate.
    pub authority: String,
}

pub async fn serve(behaviour: Behaviour) -> Served {
    serve_as("127.0.0.1", Power::Memory(true), behaviour).await
}

/// A BMC whose certificate is for this name.
pub async fn serve_as(name: &str, power: Power, behaviour: Behaviour) -> Served {
    let authority = CertifiedIssuer::self_signed(of_an_authority([]), key()).unwrap();
    let own_key = key();
    let shown = CertificateParams::new([name.to_owned()]).unwrap();
    let shown = shown.signed_by(&own_key, &authority).unwrap();
    serve_with(&shown, &own_key, authority.pem(), power, behaviour).await
}

/// A BMC with a self-signed certificate, as shipped from the factory.
pub async fn serve_self_signed(name: &str) -> Served {
    let own_key = key();
    let shown = of_an_authority([name.to_owned()]).self_signed(&own_key).unwrap();
    serve_with(&shown, &own_key, shown.pem(), Power::Memory(true), Behaviour::default()).await
}

fn key() -> KeyPair {
    KeyPair::generate().unwrap()
}

fn of_an_authority<const N: usize>(names: [String; N]) -> CertificateParams {
    let mut params = CertificateParams::new(names).unwrap();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params
}

async fn serve_with(
    shown: &Certificate,
    key: &KeyPair,
    authority: String,
    power: Power,
    behaviour: Behaviour,
) -> Served {
    let tls = identity(shown.pem().as_bytes(), key.serialize_pem().as_bytes()).unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let strict = at(listener.local_addr().unwrap().port());
    let bmc = Bmc::new(super::accounts(), power, behaviour);
    tokio::spawn(Arc::clone(&bmc).serve(listener, Some(tls)));
    let params = super::with(strict.clone(), &[("tls_fingerprint", &fingerprint(shown))]);
    Served { bmc, params, strict, authority }
}

/// A BMC without TLS, which is faster, for timing-sensitive tests.
pub async fn serve_plain(behaviour: Behaviour) -> (Arc<Bmc>, Params) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let params = at(listener.local_addr().unwrap().port());
    let bmc = Bmc::new(super::accounts(), Power::Memory(true), behaviour);
    tokio::spawn(Arc::clone(&bmc).serve(listener, None));
    (bmc, super::with(params, &[("plain_http", "1")]))
}

/// A certificate and its key in files of this directory (`cert.pem`, `key.pem`), and its fingerprint.
pub fn certificate_files(directory: &Path) -> (PathBuf, String) {
    let own_key = key();
    let shown = CertificateParams::new(["127.0.0.1".to_owned()]).unwrap();
    let shown = shown.self_signed(&own_key).unwrap();
    std::fs::write(directory.join("cert.pem"), shown.pem()).unwrap();
    std::fs::write(directory.join("key.pem"), own_key.serialize_pem()).unwrap();
    (directory.to_owned(), fingerprint(&shown))
}

fn fingerprint(shown: &Certificate) -> String {
    Sha256::digest(shown.der()).iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Parameters for this loopback port.
pub fn at(port: u16) -> Params {
    let port = port.to_string();
    Params::from([
        ("ip", "127.0.0.1"),
        ("ipport", &port),
        ("username", "oper"),
        ("password", "operpass"),
    ])
}

pub async fn run(params: &Params, action: Action) -> Reply {
    redfish::run(params, action, super::LONG).await
}

pub async fn run_for(millis: u64, params: &Params, action: Action) -> Reply {
    redfish::run(params, action, Duration::from_millis(millis)).await
}

/// Applies these faults to the first requests with this method, in order.
pub fn fated(method: &'static str, fates: impl IntoIterator<Item = Fate>) -> Behaviour {
    let mut fates: Vec<Fate> = fates.into_iter().collect();
    fates.reverse();
    Behaviour {
        whims: Box::new(move |asked, _| match asked == method {
            true => fates.pop().unwrap_or(Fate::Answered),
            false => Fate::Answered,
        }),
        ..Behaviour::default()
    }
}

/// Applies this fault to every request with this method.
pub fn always(method: &'static str, fate: Fate) -> Behaviour {
    Behaviour {
        whims: Box::new(
            move |asked, _| if asked == method { fate.clone() } else { Fate::Answered },
        ),
        ..Behaviour::default()
    }
}
