//! Verifies the BMC's certificate before the password is sent.
//!
//! Most BMCs have a self-signed certificate, so pinning is the normal case. In every mode, the BMC must prove that it
//! holds the certificate's key.

use std::fmt;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

use rustls::client::VerifierBuilderError;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{WebPkiServerVerifier, verify_server_name};
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
};
use sha2::{Digest, Sha256};

use super::tls_signature::{check_key_length, verify_tls12_signature, verify_tls13_signature};

/// Which certificates to accept.
#[derive(Clone, Debug)]
pub(crate) enum TlsTrust {
    /// The host's trust store.
    System,
    /// The certificates in this PEM file, and those signed by them.
    File(PathBuf),
    /// One certificate, regardless of its names and validity dates.
    Pinned(Fingerprint),
    /// Any certificate.
    Insecure,
}

/// The SHA-256 of a certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Fingerprint([u8; 32]);

impl Fingerprint {
    fn from_certificate(certificate: &CertificateDer<'_>) -> Self {
        Self(Sha256::digest(certificate).into())
    }

    /// Parses 64 hexadecimal digits, with or without the colons that `openssl x509 -fingerprint` prints.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let text = text.trim();
        let text = text.rsplit_once('=').map_or(text, |(_, fingerprint)| fingerprint);
        let digits: Vec<u8> = text.bytes().filter(|byte| *byte != b':').collect();
        let (pairs, []) = digits.as_chunks::<2>() else { return None };
        let digit = |byte: u8| char::from(byte).to_digit(16).and_then(|d| u8::try_from(d).ok());
        let byte = |[high, low]: &[u8; 2]| Some(digit(*high)? << 4 | digit(*low)?);
        let bytes: Option<Vec<u8>> = pairs.iter().map(byte).collect();
        bytes?.try_into().ok().map(Self)
    }
}

impl fmt::Display for Fingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (i, byte) in self.0.iter().enumerate() {
            write!(f, "{}{byte:02X}", if i == 0 { "" } else { ":" })?;
        }
        Ok(())
    }
}

/// Verifies a BMC's certificate, and records its fingerprint for error messages.
#[derive(Debug)]
pub(crate) struct CertificateVerifier {
    rule: TrustRule,
    provider: Arc<CryptoProvider>,
    last_fingerprint: Mutex<Option<Fingerprint>>,
}

#[derive(Debug)]
enum TrustRule {
    /// Accepts a certificate that is signed by one of `roots`, or is one of them (self-signed).
    Signed {
        verifier: Arc<WebPkiServerVerifier>,
        roots: Vec<CertificateDer<'static>>,
    },
    Pinned(Fingerprint),
    Any,
}

/// Why the trusted certificates could not be loaded.
#[derive(Debug, thiserror::Error)]
pub(crate) enum TrustError {
    #[error("this host trusts no certificate authority ({0}): give tls_fingerprint")]
    NoSystemAuthority(VerifierBuilderError),
    #[error("tls_ca_file {0}: {1}")]
    UnreadableCaFile(PathBuf, rustls::pki_types::pem::Error),
    #[error("tls_ca_file {0}: {1}")]
    UnusableCaFile(PathBuf, VerifierBuilderError),
}

impl CertificateVerifier {
    /// Loads the trusted certificates.
    pub(crate) fn new(trust: &TlsTrust) -> Result<Arc<Self>, TrustError> {
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let rule = match trust {
            TlsTrust::Insecure => TrustRule::Any,
            TlsTrust::Pinned(fingerprint) => TrustRule::Pinned(*fingerprint),
            TlsTrust::System => {
                let found = rustls_native_certs::load_native_certs();
                ca_trust_rule(found.certs, &provider).map_err(TrustError::NoSystemAuthority)?
            }
            TlsTrust::File(path) => {
                let certificates = CertificateDer::pem_file_iter(path)
                    .and_then(Iterator::collect::<Result<Vec<_>, _>>)
                    .map_err(|error| TrustError::UnreadableCaFile(path.clone(), error))?;
                ca_trust_rule(certificates, &provider)
                    .map_err(|error| TrustError::UnusableCaFile(path.clone(), error))?
            }
        };
        Ok(Arc::new(Self { rule, provider, last_fingerprint: Mutex::default() }))
    }

    /// A TLS 1.2 and 1.3 configuration with this verifier.
    pub(crate) fn config(self: &Arc<Self>) -> Result<ClientConfig, Error> {
        let builder = ClientConfig::builder_with_provider(Arc::clone(&self.provider));
        let verifier: Arc<dyn ServerCertVerifier> = Arc::<Self>::clone(self);
        Ok(builder
            .with_safe_default_protocol_versions()?
            .dangerous()
            .with_custom_certificate_verifier(verifier)
            .with_no_client_auth())
    }

    /// The fingerprint of the certificate that the BMC presented last.
    pub(crate) fn last_fingerprint(&self) -> Option<Fingerprint> {
        *self.last_fingerprint.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn ca_trust_rule(
    trusted: Vec<CertificateDer<'static>>,
    provider: &Arc<CryptoProvider>,
) -> Result<TrustRule, VerifierBuilderError> {
    let mut roots = RootCertStore::empty();
    // A system trust store usually has some certificates that are too old to parse.
    roots.add_parsable_certificates(trusted.iter().cloned());
    let verifier =
        WebPkiServerVerifier::builder_with_provider(Arc::new(roots), Arc::clone(provider))
            .build()?;
    Ok(TrustRule::Signed { verifier, roots: trusted })
}

impl ServerCertVerifier for CertificateVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let fingerprint = Fingerprint::from_certificate(end_entity);
        *self.last_fingerprint.lock().unwrap_or_else(PoisonError::into_inner) = Some(fingerprint);
        check_key_length(end_entity)?;
        match &self.rule {
            TrustRule::Any => Ok(ServerCertVerified::assertion()),
            TrustRule::Pinned(wanted) if *wanted == fingerprint => {
                Ok(ServerCertVerified::assertion())
            }
            TrustRule::Pinned(_) => Err(CertificateError::ApplicationVerificationFailure.into()),
            TrustRule::Signed { roots, .. } if roots.contains(end_entity) => {
                verify_server_name(&ParsedCertificate::try_from(end_entity)?, name)?;
                Ok(ServerCertVerified::assertion())
            }
            TrustRule::Signed { verifier, .. } => {
                verifier.verify_server_cert(end_entity, intermediates, name, ocsp, now)
            }
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        verify_tls12_signature(message, certificate, signature, algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.provider.signature_verification_algorithms;
        verify_tls13_signature(message, certificate, signature, algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider.signature_verification_algorithms.supported_schemes()
    }
}
