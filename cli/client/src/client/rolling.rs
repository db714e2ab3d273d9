//! The job of a rolling maintenance.

use rota_edit::error::Error;
use rota_protocol::rolling::RollingUpdate;
use rota_wire::admin::RollingUpdateRequest;
use rota_wire::admin::rolling_client::RollingClient;

use super::calls::ActingUser;
use super::{Client, committed_version, encode_error, keep_metadata};

impl Client {
    /// Commits the update.
    ///
    /// # Errors
    /// [`Error::Stale`] if the job belongs to another runner.
    pub fn update_rolling_job(&self, update: &RollingUpdate) -> Result<(), Error> {
        let request = RollingUpdateRequest { update: update.encode().map_err(encode_error)? };
        let user = ActingUser(crate::host::acting_user());
        let mut rolling = RollingClient::with_interceptor(self.channel.clone(), user);
        let reply = self.call_write(async |_| rolling.update(request).await.map(keep_metadata))?;
        committed_version(reply).map(drop)
    }
}
