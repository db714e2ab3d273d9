//! Gives a fence device the secrets that its parameters refer to.

use std::time::Duration;

use rota_cib::secret::{SecretReference, Secrets};
use rota_fencing::Reply;
use rota_fencing_devices::Params;
use rota_runner::SecretStore;
use rota_types::Text;

/// A stalled disk must not keep the fencer from trying another node or device.
const READ_TIMEOUT: Duration = Duration::from_secs(5);

/// The parameters for a call of `device`, or the reply that the call cannot be made on this node.
pub async fn resolve(device: &str, mut params: Vec<(Text, Text)>) -> Result<Params, Reply> {
    if params.iter().all(|(_, value)| SecretReference::parse(value).is_none()) {
        return Ok(params.into());
    }
    let device = device.to_owned();
    let read = tokio::task::spawn_blocking(move || {
        let pairs = params.iter_mut().map(|(name, value)| (&*name, value));
        SecretStore::default().resolve(&device, pairs, &mut Secrets::default()).map(|()| params)
    });
    let why = match tokio::time::timeout(READ_TIMEOUT, read).await {
        Ok(Ok(Ok(params))) => return Ok(params.into()),
        Ok(Ok(Err(error))) => error.to_string(),
        _ => "timed out while reading the device's secrets".to_owned(),
    };
    Err(Reply::Unreachable { why: why.into() })
}
