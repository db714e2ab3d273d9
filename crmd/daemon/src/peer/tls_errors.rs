//! Classifies TLS failures: different cluster keys, or a clock so wrong that no certificate is
//! valid.

use crate::warning::HostWarning;
use std::error::Error;

use tokio_rustls::rustls::{AlertDescription, CertificateError, Error as TlsError};

/// The side of a TLS connection whose wrong clock makes certificates appear invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WrongClock {
    /// This node's clock is wrong.
    Local,
    /// The peer's clock is wrong.
    Peer,
}

impl WrongClock {
    /// Determines from a TLS error whose clock is wrong; `None` if the connection failed for another reason.
    pub fn from_error(error: &(dyn Error + 'static)) -> Option<Self> {
        use CertificateError::{Expired, ExpiredContext, NotValidYet, NotValidYetContext};
        match tls_cause(error)? {
            TlsError::InvalidCertificate(
                NotValidYet | NotValidYetContext { .. } | Expired | ExpiredContext { .. },
            ) => Some(Self::Local),
            // This alert is also sent for a certificate that is not valid yet.
            TlsError::AlertReceived(AlertDescription::CertificateExpired) => Some(Self::Peer),
            _ => None,
        }
    }

    /// The warning for the status report.
    pub fn warning(self, peer: String) -> HostWarning {
        match self {
            Self::Local => HostWarning::LocalClockWrong,
            Self::Peer => HostWarning::PeerClockWrong { peer },
        }
    }
}

/// Whether a connection failed because either side distrusts the other's certificate.
pub fn is_certificate_error(error: &(dyn Error + 'static)) -> bool {
    tls_cause(error).is_some()
}

/// Whether an authenticated peer rejected this node's certificate: its cluster has rotated the keys
/// without this node.
pub fn is_certificate_rejected(error: &(dyn Error + 'static)) -> bool {
    // All CAs of a cluster have the same name, so an old certificate can look like a bad signature.
    const REFUSALS: [AlertDescription; 2] =
        [AlertDescription::UnknownCA, AlertDescription::DecryptError];
    matches!(tls_cause(error), Some(TlsError::AlertReceived(alert)) if REFUSALS.contains(alert))
}

/// The certificate error or alert in an error chain.
fn tls_cause<'a>(error: &'a (dyn Error + 'static)) -> Option<&'a TlsError> {
    let mut next = Some(error);
    while let Some(error) = next {
        // `io::Error` does not return the error that it wraps as its source.
        let wrapped = error.downcast_ref::<std::io::Error>().and_then(std::io::Error::get_ref);
        let tls = wrapped.and_then(|inner| inner.downcast_ref::<TlsError>());
        let tls = tls.or_else(|| error.downcast_ref());
        if let Some(TlsError::InvalidCertificate(_) | TlsError::AlertReceived(_)) = tls {
            return tls;
        }
        next = error.source();
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_validity_error_shows_whose_clock_is_wrong() {
        let classify = |error: TlsError| WrongClock::from_error(&std::io::Error::other(error));
        let not_yet = TlsError::InvalidCertificate(CertificateError::NotValidYet);
        assert_eq!(classify(not_yet), Some(WrongClock::Local));
        let refused = TlsError::AlertReceived(AlertDescription::CertificateExpired);
        assert_eq!(classify(refused), Some(WrongClock::Peer));
        let untrusted = TlsError::InvalidCertificate(CertificateError::UnknownIssuer);
        assert_eq!(classify(untrusted), None);
    }
}
