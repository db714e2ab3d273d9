//! What the daemons themselves go by.

use rota_wire::admin::{AgreedReply, AgreedRequest};

use super::Client;
use super::soon::soon;
use crate::error::Error;

impl Client {
    /// The detection time, and the levels of all nodes.
    ///
    /// # Errors
    /// When the daemon cannot answer.
    pub fn agreed(&mut self) -> Result<AgreedReply, Error> {
        Ok(self.runtime.block_on(soon(self.admin.agreed(AgreedRequest {})))?.into_inner())
    }
}
