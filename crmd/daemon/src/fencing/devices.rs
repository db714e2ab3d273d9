//! Executes fence device actions for the fencer.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use rota_engine::Input;
use rota_engine::message::FenceDeviceRequest;
use rota_fencing::{AttemptId, Reply};
use rota_fencing_devices::{DeviceCall, Registry};
use tokio::task::AbortHandle;

use super::secrets;
use crate::inputs::{InputSender, LoopInput};

/// The device actions in flight on this node.
pub struct FenceDeviceRunner {
    registry: Registry,
    inputs: InputSender,
    running: Arc<Mutex<BTreeMap<AttemptId, AbortHandle>>>,
}

impl FenceDeviceRunner {
    /// Creates a runner with no fence device actions in flight.
    pub fn new(inputs: InputSender, registry: Registry) -> Self {
        Self { registry, inputs, running: Arc::default() }
    }

    /// Starts a fence device action. The device's reply arrives as an event.
    pub fn run(&self, request: FenceDeviceRequest) {
        let attempt = request.attempt;
        let (registry, inputs) = (self.registry.clone(), self.inputs.clone());
        let running = Arc::clone(&self.running);
        let task = tokio::spawn(async move {
            let deadline = Duration::from_millis(request.timeout_ms);
            tracing::info!(
                device = %request.device, target = %request.target, action = request.action.as_str(),
                "calling fence device"
            );
            let reply = match to_device_call(&request).await {
                Ok(call) => registry.run(&call, request.action, deadline).await,
                Err(reply) => reply,
            };
            tracing::info!(device = %request.device, target = %request.target, %reply, "fence device replied");
            running.lock().unwrap_or_else(PoisonError::into_inner).remove(&attempt);
            inputs.send(LoopInput::Node(Input::DeviceEnded { attempt, reply }));
        });
        self.running
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .insert(attempt, task.abort_handle());
    }

    /// Aborts an action.
    pub fn cancel(&self, attempt: AttemptId) {
        let task = self.running.lock().unwrap_or_else(PoisonError::into_inner).remove(&attempt);
        if let Some(task) = task {
            task.abort();
        }
    }
}

async fn to_device_call(request: &FenceDeviceRequest) -> Result<DeviceCall, Reply> {
    Ok(DeviceCall {
        agent: request.agent.clone(),
        params: secrets::resolve(request.device.as_str(), request.params.clone()).await?,
        target: Some(request.target.clone()),
        plug: request.plug.clone(),
    })
}
