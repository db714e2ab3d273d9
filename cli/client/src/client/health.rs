//! The daemon's health check.

use rota_edit::error::Error;
use rota_rpc::admin::HealthRequest;
use rota_rpc::admin::health_client::HealthClient;
use rota_status::evaluation::HealthReport;

use super::Client;
use super::calls::ActingUser;

impl Client {
    /// Checks the cluster's health. With `forecast`, the daemon also simulates the loss of each node.
    pub fn health(&self, forecast: bool) -> Result<HealthReport, Error> {
        let reply = self.call_read(async |_| {
            let user = ActingUser(crate::host::acting_user());
            HealthClient::with_interceptor(self.channel.clone(), user)
                .max_decoding_message_size(super::MAX_MESSAGE_BYTES)
                .check(HealthRequest { forecast })
                .await
        })?;
        serde_json::from_str(&reply.json).map_err(|error| {
            Error::Refused(format!("could not decode the daemon's health report: {error}"))
        })
    }
}
