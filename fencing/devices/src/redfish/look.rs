//! Tests a BMC's certificate, reset types and account privileges without changing the power state.

use tokio::time::Instant;

use super::client::Client;
use super::power::OFF;
use super::trust::Trust;
use crate::failure::Failure;
use crate::looked::Looked;

const UNVERIFIED: &str = "could not verify that the account may power the system off: the BMC did not show its \
                          privileges. Test it once with 'rota stonith fence'";

impl Client {
    /// Checks that the BMC supports fencing, and returns the power state, connection details and warnings.
    pub(crate) async fn examine(&mut self) -> Result<Looked, Failure> {
        let reply = self.status().await?;
        let system = self.system().await?;
        system.reset(self, &OFF).await?;
        let began = Instant::now();
        self.look(&system.path).await?;
        let round_trip = Some(began.elapsed());
        let shown = self.certificate().map(|print| print.to_string()).unwrap_or_default();
        let (session, concern) = match &self.options.trust {
            None => {
                ("HTTP".to_owned(), Some("the password is sent in the clear (plain_http)".into()))
            }
            Some(Trust::Anyone) => (
                "TLS".to_owned(),
                Some(format!(
                    "the BMC's certificate is not verified (tls_insecure). To pin it, set tls_fingerprint={shown}"
                )),
            ),
            Some(Trust::Pinned(_)) => (format!("TLS, pinned certificate {shown}"), None),
            Some(Trust::File(_) | Trust::System) => {
                (format!("TLS, signed certificate {shown}"), None)
            }
        };
        let unverified = match self.may_reset().await {
            Some(true) => None,
            Some(false) => {
                return Err(Failure::Refused(format!(
                    "the BMC account may read the power state ({}) but not change it, so fencing \
                     would fail: give the account the Operator role",
                    system.power
                )));
            }
            None => Some(UNVERIFIED.to_owned()),
        };
        let concerns = concern.into_iter().chain(unverified).map(Into::into).collect();
        Ok(Looked { reply, round_trip, session: Some(session.into()), concerns })
    }
}
