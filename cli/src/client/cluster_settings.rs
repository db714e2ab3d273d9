//! Cluster-wide daemon settings.

use rota_wire::admin::{AgreedReply, AgreedRequest};

use super::Client;
use crate::error::Error;

impl Client {
    /// The failure detection time, and the feature levels of all nodes.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn cluster_settings(&mut self) -> Result<AgreedReply, Error> {
        self.call_read(async |mut admin| admin.agreed(AgreedRequest {}).await)
    }
}
