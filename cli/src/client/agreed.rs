//! Cluster-wide daemon settings.

use rota_wire::admin::{AgreedReply, AgreedRequest};

use super::Client;
use crate::error::Error;

impl Client {
    /// The failure detection time, and the feature levels of all nodes.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn agreed(&mut self) -> Result<AgreedReply, Error> {
        self.read(async |mut admin| admin.agreed(AgreedRequest {}).await)
    }
}
