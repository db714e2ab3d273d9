//! Node certificates, the cluster CA and the link key.

use rcgen::{
    BasicConstraints, CertificateParams, CertificateSigningRequestParams, DnType, IsCa, Issuer,
    KeyPair, KeyUsagePurpose, PKCS_ECDSA_P256_SHA256, PKCS_ED25519,
};
use rota_types::NodeId;

use crate::files::Error;

/// The name in a node's certificate, by which its peers know it.
pub fn server_name(node: NodeId) -> String {
    format!("node-{node}.rota")
}

/// A name in every node's certificate, for joining nodes that do not know the node IDs yet.
pub const ANY_MEMBER: &str = "member.rota";

/// The node that a DER certificate names, or `None` if it is not a node certificate from a [`CertificateAuthority`].
///
/// The caller must have verified the signature.
pub fn node_of_certificate(der: &[u8]) -> Option<NodeId> {
    let (_, certificate) = x509_parser::parse_x509_certificate(der).ok()?;
    let name = certificate.subject().iter_common_name().next()?.as_str().ok()?;
    let number = name.strip_prefix("node-")?.strip_suffix(".rota")?;
    number.parse().ok().map(NodeId)
}

/// The cluster's certificate authority. Every full node has it, so that any of them can admit new nodes.
#[derive(Clone)]
pub struct CertificateAuthority {
    /// The certificate, PEM.
    pub certificate: String,
    /// The private key, PEM.
    pub key: String,
}

/// A node's own certificate and key.
#[derive(Clone)]
pub struct Identity {
    /// The certificate, PEM.
    pub certificate: String,
    /// The private key, PEM.
    pub key: String,
}

/// The key that encrypts datagrams between nodes.
#[derive(Clone)]
pub struct LinkKey(pub [u8; 32]);

impl LinkKey {
    /// A new random key.
    ///
    /// # Errors
    /// If the kernel returns no random bytes.
    pub fn random() -> Result<Self, Error> {
        let mut key = [0; 32];
        getrandom::fill(&mut key).map_err(|source| Error::Random { source })?;
        Ok(Self(key))
    }
}

impl CertificateAuthority {
    /// Creates the CA of a new cluster.
    ///
    /// # Errors
    /// If key generation fails.
    pub fn generate(cluster: &str) -> Result<Self, Error> {
        let key = KeyPair::generate_for(&PKCS_ED25519).map_err(Error::certificate)?;
        let name = format!("Rota cluster {cluster}");
        let params = authority_params(name, BasicConstraints::Constrained(0))?;
        let certificate = params.self_signed(&key).map_err(Error::certificate)?;
        Ok(Self { certificate: certificate.pem(), key: key.serialize_pem() })
    }

    /// Generates a key and a certificate for a node, such as the bootstrap node.
    ///
    /// # Errors
    /// If the CA's files are damaged.
    pub fn issue(&self, node: NodeId) -> Result<Identity, Error> {
        let key = KeyPair::generate_for(&PKCS_ED25519).map_err(Error::certificate)?;
        let issuer = self.issuer()?;
        let certificate =
            node_params(node)?.signed_by(&key, &issuer).map_err(Error::certificate)?;
        Ok(Identity { certificate: certificate.pem(), key: key.serialize_pem() })
    }

    /// Signs a joining node's certificate request. Only the public key is used, because the cluster assigns the name.
    ///
    /// # Errors
    /// If the request is invalid or does not prove possession of its key.
    pub fn sign(&self, request: &[u8], node: NodeId) -> Result<String, Error> {
        let request = CertificateSigningRequestParams::from_der(&request.to_vec().into())
            .map_err(Error::certificate)?;
        let certificate = node_params(node)?
            .signed_by(&request.public_key, &self.issuer()?)
            .map_err(Error::certificate)?;
        Ok(certificate.pem())
    }

    /// Cross-signs `successor`, so that nodes that know only this CA can verify the successor's certificates. Returns
    /// PEM.
    ///
    /// # Errors
    /// If either CA's files are damaged.
    pub fn cross_sign(&self, successor: &Self) -> Result<String, Error> {
        let key = KeyPair::from_pem(&successor.key).map_err(Error::certificate)?;
        let name = common_name(&successor.certificate).unwrap_or_default();
        let params = authority_params(name, BasicConstraints::Unconstrained)?;
        let certificate = params.signed_by(&key, &self.issuer()?).map_err(Error::certificate)?;
        Ok(certificate.pem())
    }

    pub(crate) fn issuer(&self) -> Result<Issuer<'static, KeyPair>, Error> {
        let key = KeyPair::from_pem(&self.key).map_err(Error::certificate)?;
        Issuer::from_ca_cert_pem(&self.certificate, key).map_err(Error::certificate)
    }
}

impl Identity {
    /// A new key and its certificate request (DER).
    ///
    /// # Errors
    /// If key generation fails.
    pub fn generate_csr() -> Result<(String, Vec<u8>), Error> {
        let key = KeyPair::generate_for(&PKCS_ED25519).map_err(Error::certificate)?;
        let params = CertificateParams::new(Vec::new()).map_err(Error::certificate)?;
        let request = params.serialize_request(&key).map_err(Error::certificate)?;
        Ok((key.serialize_pem(), request.der().to_vec()))
    }

    /// The node that the certificate names, if any.
    pub fn node(&self) -> Option<NodeId> {
        let pem = x509_parser::pem::parse_x509_pem(self.certificate.as_bytes()).ok()?.1;
        node_of_certificate(&pem.contents)
    }

    /// A self-signed P-256 certificate for the web UI. Browsers do not accept Ed25519, so [`CertificateAuthority`] cannot sign it.
    ///
    /// # Errors
    /// If a name is not valid in a certificate.
    pub fn self_signed(names: Vec<String>) -> Result<Self, Error> {
        let key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).map_err(Error::certificate)?;
        let common = names.first().cloned().unwrap_or_default();
        let mut params = CertificateParams::new(names).map_err(Error::certificate)?;
        params.distinguished_name.push(DnType::CommonName, common);
        let certificate = params.self_signed(&key).map_err(Error::certificate)?;
        Ok(Self { certificate: certificate.pem(), key: key.serialize_pem() })
    }
}

fn authority_params(
    name: String,
    constraints: BasicConstraints,
) -> Result<CertificateParams, Error> {
    let mut params = CertificateParams::new(Vec::new()).map_err(Error::certificate)?;
    params.distinguished_name.push(DnType::CommonName, name);
    params.is_ca = IsCa::Ca(constraints);
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    Ok(params)
}

fn common_name(pem: &str) -> Option<String> {
    let pem = x509_parser::pem::parse_x509_pem(pem.as_bytes()).ok()?.1;
    let certificate = pem.parse_x509().ok()?;
    let name = certificate.subject().iter_common_name().next()?.as_str().ok()?.to_owned();
    Some(name)
}

fn node_params(node: NodeId) -> Result<CertificateParams, Error> {
    let mut params = CertificateParams::new(vec![server_name(node), ANY_MEMBER.to_owned()])
        .map_err(Error::certificate)?;
    params.distinguished_name.push(DnType::CommonName, server_name(node));
    Ok(params)
}
