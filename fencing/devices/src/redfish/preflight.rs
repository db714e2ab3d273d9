//! Tests a BMC's certificate, reset types and account privileges without changing the power state.

use tokio::time::Instant;

use super::client::Client;
use super::power::OFF_RESET_TYPES;
use super::trust::TlsTrust;
use crate::failure::DeviceFailure;
use crate::preflight::PreflightReport;

const UNVERIFIED: &str = "could not verify that the account may power the system off: the BMC did not show its \
                          privileges. Test it once with 'rota stonith fence'";

impl Client {
    /// Checks that the BMC supports fencing, and returns the power state, connection details and warnings.
    pub(crate) async fn preflight(&mut self) -> Result<PreflightReport, DeviceFailure> {
        let reply = self.status().await?;
        let system = self.target_system().await?;
        system.select_reset_type(self, &OFF_RESET_TYPES).await?;
        let began = Instant::now();
        self.get_system(&system.path).await?;
        let round_trip = Some(began.elapsed());
        let fingerprint = self.certificate().map(|print| print.to_string()).unwrap_or_default();
        let (session, warning) = match &self.options.trust {
            None => {
                ("HTTP".to_owned(), Some("the password is sent in the clear (plain_http)".into()))
            }
            Some(TlsTrust::Insecure) => (
                "TLS".to_owned(),
                Some(format!(
                    "the BMC's certificate is not verified (tls_insecure). To pin it, set tls_fingerprint={fingerprint}"
                )),
            ),
            Some(TlsTrust::Pinned(_)) => (format!("TLS, pinned certificate {fingerprint}"), None),
            Some(TlsTrust::File(_) | TlsTrust::System) => {
                (format!("TLS, signed certificate {fingerprint}"), None)
            }
        };
        let unverified = match self.may_reset().await {
            Some(true) => None,
            Some(false) => {
                return Err(DeviceFailure::Refused(format!(
                    "the BMC account may read the power state ({}) but not change it, so fencing \
                     would fail: give the account the Operator role",
                    system.power
                )));
            }
            None => Some(UNVERIFIED.to_owned()),
        };
        let warnings = warning.into_iter().chain(unverified).map(Into::into).collect();
        Ok(PreflightReport { reply, round_trip, session: Some(session.into()), warnings })
    }
}
