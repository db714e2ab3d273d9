//! The certificates of remote nodes. They carry no member's name, so no peer service accepts them.

use rcgen::{
    CertificateParams, CertificateSigningRequestParams, DnType, ExtendedKeyUsagePurpose, KeyPair,
    PublicKeyData,
};
use rota_types::NodeId;
use sha2::{Digest, Sha256};

use crate::files::Error;
use crate::identity::CertificateAuthority;

/// A certificate request that has proved possession of its key.
pub struct CertificateRequest(CertificateSigningRequestParams);

impl CertificateRequest {
    /// Parses and verifies DER.
    pub fn parse(der: &[u8]) -> Result<Self, Error> {
        CertificateSigningRequestParams::from_der(&der.to_vec().into())
            .map(Self)
            .map_err(Error::certificate)
    }

    /// Creates a DER certificate signing request for an existing PEM key.
    pub fn for_key(key: &str) -> Result<Vec<u8>, Error> {
        let key = KeyPair::from_pem(key).map_err(Error::certificate)?;
        let request =
            CertificateParams::default().serialize_request(&key).map_err(Error::certificate)?;
        Ok(request.der().to_vec())
    }

    /// The SHA-256 digest of the request's public key.
    pub fn key_digest(&self) -> [u8; 32] {
        Sha256::digest(self.0.public_key.der_bytes()).into()
    }

    /// A client certificate for a remote node, PEM.
    pub fn sign(&self, authority: &CertificateAuthority, node: NodeId) -> Result<String, Error> {
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, format!("remote-{node}.rota"));
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
        let certificate = params.signed_by(&self.0.public_key, &authority.issuer()?);
        Ok(certificate.map_err(Error::certificate)?.pem())
    }
}

/// The remote node that a verified certificate (DER) names, and the digest of its public key.
pub fn parse_remote_identity(der: &[u8]) -> Option<(NodeId, [u8; 32])> {
    let (_, certificate) = x509_parser::parse_x509_certificate(der).ok()?;
    let name = certificate.subject().iter_common_name().next()?.as_str().ok()?;
    let node = name.strip_prefix("remote-")?.strip_suffix(".rota")?.parse().ok()?;
    Some((NodeId(node), Sha256::digest(&certificate.public_key().subject_public_key.data).into()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Identity, node_of_certificate};

    fn der(pem: &str) -> Vec<u8> {
        x509_parser::pem::parse_x509_pem(pem.as_bytes()).unwrap().1.contents
    }

    #[test]
    fn certificates_of_members_and_remote_nodes_are_not_interchangeable() {
        let authority = CertificateAuthority::generate("test").unwrap();
        let (key, first) = Identity::generate_csr().unwrap();
        let first = CertificateRequest::parse(&first).unwrap();
        let renewal =
            CertificateRequest::parse(&CertificateRequest::for_key(&key).unwrap()).unwrap();
        let remote = der(&renewal.sign(&authority, NodeId(9)).unwrap());
        assert_eq!(parse_remote_identity(&remote), Some((NodeId(9), first.key_digest())));
        assert_eq!(node_of_certificate(&remote), None);
        assert_eq!(
            parse_remote_identity(&der(&authority.issue(NodeId(9)).unwrap().certificate)),
            None
        );
    }
}
