//! Keeps IPMI sessions open to the BMCs that this node would use for fencing.

use rota_fencing::{Device, keeps_session};
use rota_fencing_devices::{Params, ipmi};
use rota_ids::NodeId;
use rota_node::fences;
use rota_node::sight::Sight;

use crate::inputs::Inputs;
use rota_host::clock::now;

/// Runs until the daemon ends.
pub async fn maintain(inputs: Inputs, me: NodeId) {
    // A BMC that rejected the login is skipped until its parameters change. Its monitor reports the
    // error.
    let mut refusing: Vec<Params> = Vec::new();
    loop {
        tokio::time::sleep(ipmi::KEEP_WARM_EVERY).await;
        let Some(sight) = inputs.query(Sight::of).await else { return };
        let Ok(mut wanted) = tokio::task::spawn_blocking(move || wanted(&sight, me)).await else {
            return;
        };
        refusing.retain(|params| wanted.contains(params));
        wanted.retain(|params| !refusing.contains(params));
        refusing.extend(ipmi::keep_warm(&wanted).await.into_iter().map(|at| wanted[at].clone()));
    }
}

fn wanted(sight: &Sight, me: NodeId) -> Vec<Params> {
    let Some(dc) = sight.leader else { return Vec::new() };
    let params = |device: &Device| Params::from(device.params.clone());
    let mut devices = fences::devices(&sight.state, now().wall, &sight.zone);
    devices.retain(|device| device.agent == ipmi::NAME && ipmi::keeps_session(&params(device)));
    if devices.is_empty() {
        return Vec::new();
    }
    let nodes = fences::executors(&sight.state);
    devices.iter().filter(|device| keeps_session(device, &nodes, dc, me)).map(params).collect()
}
