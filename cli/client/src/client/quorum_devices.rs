//! Requests about the tie-breaker of a pair.

use rota_edit::error::Error;
use rota_wire::admin::add_quorum_device_request::Store;
use rota_wire::admin::quorum_devices_client::QuorumDevicesClient;
use rota_wire::admin::{AddQuorumDeviceRequest, RemoveQuorumDeviceRequest};

use super::Client;
use super::calls::ActingUser;

impl Client {
    /// Adds a tie-breaker on this store, or removes the tie-breaker.
    pub fn set_quorum_device(&self, store: Option<Store>) -> Result<(), Error> {
        let user = ActingUser(crate::host::acting_user());
        let mut devices = QuorumDevicesClient::with_interceptor(self.channel.clone(), user);
        let reply = self.call_write(async |_| match store {
            Some(_) => devices.add(AddQuorumDeviceRequest { store }).await,
            None => devices.remove(RemoveQuorumDeviceRequest {}).await,
        })?;
        if reply.refused.is_empty() { Ok(()) } else { Err(Error::Refused(reply.refused)) }
    }
}
