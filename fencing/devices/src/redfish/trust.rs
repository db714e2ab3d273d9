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

use super::key::{check_length, verify_tls12_signature, verify_tls13_signature};

/// Which certificates to accept.
#[derive(Clone, Debug)]
pub(crate) enum Trust {
    /// The host's trust store.
    System,
    /// The certificates in this PEM file, and those signed by them.
    File(PathBuf),
    /// One certificate, regardless of its names and validity dates.
    Pinned(Fingerprint),
    /// Any certificate.
    Anyone,
}

/// The SHA-256 of a certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Fingerprint([u8; 32]);

impl Fingerprint {
    fn of(certificate: &CertificateDer<'_>) -> Self {
        Self(Sha256::digest(certificate).into())
    }

    /// 64 hexadecimal digits, with or without the colons that `openssl x509 -fingerprint` prints.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let text = text.trim();
        let text = text.rsplit_once('=').map_or(text, |(_, print)| print);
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
pub(crate) struct Judge {
    rule: Rule,
    provider: Arc<CryptoProvider>,
    seen: Mutex<Option<Fingerprint>>,
}

#[derive(Debug)]
enum Rule {
    /// Signed by one of these certificates, or equal to one, as a self-signed BMC certificate is.
    Signed {
        by: Arc<WebPkiServerVerifier>,
        known: Vec<CertificateDer<'static>>,
    },
    Is(Fingerprint),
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

impl Judge {
    /// Loads the trusted certificates.
    pub(crate) fn new(trust: &Trust) -> Result<Arc<Self>, TrustError> {
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let rule = match trust {
            Trust::Anyone => Rule::Any,
            Trust::Pinned(print) => Rule::Is(*print),
            Trust::System => {
                let found = rustls_native_certs::load_native_certs();
                signed(found.certs, &provider).map_err(TrustError::NoSystemAuthority)?
            }
            Trust::File(path) => {
                let certificates = CertificateDer::pem_file_iter(path)
                    .and_then(Iterator::collect::<Result<Vec<_>, _>>)
                    .map_err(|error| TrustError::UnreadableCaFile(path.clone(), error))?;
                signed(certificates, &provider)
                    .map_err(|error| TrustError::UnusableCaFile(path.clone(), error))?
            }
        };
        Ok(Arc::new(Self { rule, provider, seen: Mutex::default() }))
    }

    /// A TLS 1.2 and 1.3 configuration with this verifier.
    pub(crate) fn config(self: &Arc<Self>) -> Result<ClientConfig, Error> {
        let builder = ClientConfig::builder_with_provider(Arc::clone(&self.provider));
        let judge: Arc<dyn ServerCertVerifier> = Arc::<Self>::clone(self);
        Ok(builder
            .with_safe_default_protocol_versions()?
            .dangerous()
            .with_custom_certificate_verifier(judge)
            .with_no_client_auth())
    }

    /// The certificate that the BMC showed last.
    pub(crate) fn seen(&self) -> Option<Fingerprint> {
        *self.seen.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn signed(
    known: Vec<CertificateDer<'static>>,
    provider: &Arc<CryptoProvider>,
) -> Result<Rule, VerifierBuilderError> {
    let mut roots = RootCertStore::empty();
    // A system trust store usually has some certificates that are too old to parse.
    roots.add_parsable_certificates(known.iter().cloned());
    let by = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), Arc::clone(provider))
        .build()?;
    Ok(Rule::Signed { by, known })
}

impl ServerCertVerifier for Judge {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let print = Fingerprint::of(end_entity);
        *self.seen.lock().unwrap_or_else(PoisonError::into_inner) = Some(print);
        check_length(end_entity)?;
        match &self.rule {
            Rule::Any => Ok(ServerCertVerified::assertion()),
            Rule::Is(wanted) if *wanted == print => Ok(ServerCertVerified::assertion()),
            Rule::Is(_) => Err(CertificateError::ApplicationVerificationFailure.into()),
            Rule::Signed { known, .. } if known.contains(end_entity) => {
                verify_server_name(&ParsedCertificate::try_from(end_entity)?, name)?;
                Ok(ServerCertVerified::assertion())
            }
            Rule::Signed { by, .. } => {
                by.verify_server_cert(end_entity, intermediates, name, ocsp, now)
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
