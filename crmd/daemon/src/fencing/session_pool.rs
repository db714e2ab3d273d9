//! Keeps IPMI sessions open to the BMCs that this node would use for fencing.

use rota_engine::status_snapshot::StatusSnapshot;
use rota_engine::{fences, recorded_rejection};
use rota_fencing::{Device, should_keep_session};
use rota_fencing_devices::{Params, ipmi};
use rota_types::NodeId;

use crate::inputs::InputSender;
use rota_host::clock::now;

/// Periodically refreshes the IPMI sessions that this node needs for fencing, until the daemon exits.
pub async fn maintain_ipmi_sessions(inputs: InputSender, me: NodeId) {
    // A BMC that rejected the login is skipped until its parameters change. Its monitor reports the
    // error.
    let mut rejected: Vec<Params> = Vec::new();
    loop {
        tokio::time::sleep(ipmi::SESSION_REFRESH_INTERVAL).await;
        let Some(snapshot) = inputs.query(StatusSnapshot::capture).await else { return };
        let Ok(mut wanted) =
            tokio::task::spawn_blocking(move || required_sessions(&snapshot, me)).await
        else {
            return;
        };
        rejected.retain(|params| wanted.contains(params));
        wanted.retain(|params| !rejected.contains(params));
        rejected
            .extend(ipmi::refresh_sessions(&wanted).await.into_iter().map(|at| wanted[at].clone()));
    }
}

fn required_sessions(snapshot: &StatusSnapshot, me: NodeId) -> Vec<Params> {
    let Some(dc) = snapshot.leader else { return Vec::new() };
    let params = |device: &Device| Params::from(device.params.clone());
    let mut devices = fences::devices(&snapshot.state, now().wall, &snapshot.zone);
    devices.retain(|device| device.agent == ipmi::NAME && ipmi::keeps_session(&params(device)));
    devices.retain(|device| recorded_rejection(&snapshot.state.cib, &device.id).is_none());
    if devices.is_empty() {
        return Vec::new();
    }
    let nodes = fences::executors(&snapshot.state);
    devices
        .iter()
        .filter(|device| should_keep_session(device, &nodes, dc, me))
        .map(params)
        .collect()
}
