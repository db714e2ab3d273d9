//! Checks that a BMC holds the key of its certificate. Whether the certificate is trusted is decided in `trust`.

use rustls::client::danger::HandshakeSignatureValid;
use rustls::crypto::{self, WebPkiSupportedAlgorithms};
use rustls::pki_types::CertificateDer;
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, Error};
use x509_parser::public_key::PublicKey;
use x509_parser::x509::SubjectPublicKeyInfo;

/// The shortest RSA modulus that rustls verifies with.
const RSA_BITS_MIN: usize = 2048;

/// Rejects a short RSA key with a clear message; it would otherwise be reported as a bad signature.
pub(super) fn check_key_length(certificate: &CertificateDer<'_>) -> Result<(), Error> {
    let Some(key) = public_key(certificate) else { return Ok(()) };
    let Ok(PublicKey::RSA(rsa)) = key.parsed() else { return Ok(()) };
    let bits = 8 * rsa.modulus.iter().skip_while(|byte| **byte == 0).count();
    if bits >= RSA_BITS_MIN {
        return Ok(());
    }
    Err(Error::General(format!(
        "has a {bits}-bit RSA key, and this agent needs at least {RSA_BITS_MIN} bits. Install a new certificate"
    )))
}

pub(super) fn verify_tls12_signature(
    message: &[u8],
    certificate: &CertificateDer<'_>,
    signed: &DigitallySignedStruct,
    algorithms: &WebPkiSupportedAlgorithms,
) -> Result<HandshakeSignatureValid, Error> {
    let Some(key) = legacy_certificate_key(certificate) else {
        return crypto::verify_tls12_signature(message, certificate, signed, algorithms);
    };
    // Try each algorithm of the scheme, because TLS 1.2 does not fix the curve. Each rejects other key types.
    let of_scheme = algorithms.mapping.iter().filter(|(scheme, _)| *scheme == signed.scheme);
    of_scheme
        .flat_map(|(_, candidates)| *candidates)
        .find(|algorithm| {
            algorithm
                .verify_signature(&key.subject_public_key.data, message, signed.signature())
                .is_ok()
        })
        .map(|_| HandshakeSignatureValid::assertion())
        .ok_or(CertificateError::BadSignature.into())
}

pub(super) fn verify_tls13_signature(
    message: &[u8],
    certificate: &CertificateDer<'_>,
    signed: &DigitallySignedStruct,
    algorithms: &WebPkiSupportedAlgorithms,
) -> Result<HandshakeSignatureValid, Error> {
    match legacy_certificate_key(certificate) {
        Some(key) => crypto::verify_tls13_signature_with_raw_key(
            message,
            &key.raw.into(),
            signed,
            algorithms,
        ),
        None => crypto::verify_tls13_signature(message, certificate, signed, algorithms),
    }
}

/// The key of a certificate that rustls cannot parse, such as X.509 v1.
fn legacy_certificate_key<'a>(
    certificate: &'a CertificateDer<'_>,
) -> Option<SubjectPublicKeyInfo<'a>> {
    ParsedCertificate::try_from(certificate).err().and_then(|_| public_key(certificate))
}

fn public_key<'a>(certificate: &'a CertificateDer<'_>) -> Option<SubjectPublicKeyInfo<'a>> {
    let (_, parsed) = x509_parser::parse_x509_certificate(certificate).ok()?;
    Some(parsed.tbs_certificate.subject_pki)
}
