//! The job of a rolling maintenance.

use rota_protocol::internal::rolling::RollingUpdate;
use rota_wire::admin::RollingUpdateRequest;
use rota_wire::admin::rolling_client::RollingClient;
use tonic::{Code, Response};

use super::calls::ActingUser;
use super::{Client, committed_version, encode_error};
use crate::error::Error;

impl Client {
    /// Commits the update. Returns `false` if the daemon or the feature level is too old to have jobs.
    ///
    /// # Errors
    /// [`Error::Stale`] if the job belongs to another runner.
    pub(crate) fn update_rolling_job(&self, update: &RollingUpdate) -> Result<bool, Error> {
        let request = RollingUpdateRequest { update: update.encode().map_err(encode_error)? };
        let user = ActingUser(crate::host::acting_user());
        let mut rolling = RollingClient::with_interceptor(self.channel.clone(), user);
        let reply = self.call_write(async |_| match rolling.update(request).await {
            Err(status) if status.code() == Code::Unimplemented => Ok(Response::new(None)),
            reply => Ok(Response::new(Some(reply?))),
        })?;
        Ok(reply.map(committed_version).transpose()?.is_some())
    }
}
