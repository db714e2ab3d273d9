//! Cluster-wide daemon settings.

use rota_edit::error::Error;
use rota_wire::admin::{AgreedReply, AgreedRequest};

use super::Client;

impl Client {
    /// Fetches the cluster-wide daemon settings, such as the failure detection time and each node's feature level.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn cluster_settings(&mut self) -> Result<AgreedReply, Error> {
        self.call_read(async |mut admin| admin.agreed(AgreedRequest {}).await)
    }
}
