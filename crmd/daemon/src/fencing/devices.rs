//! Executes fence device actions for the fencer.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use rota_fencing::AttemptId;
use rota_fencing_devices::{DeviceCall, Params, Registry};
use rota_node::Event;
use rota_node::message::DeviceOrder;
use tokio::task::AbortHandle;

use crate::inputs::{Input, Inputs};

/// The device actions in flight on this node.
pub struct Devices {
    registry: Registry,
    inputs: Inputs,
    running: Arc<Mutex<BTreeMap<AttemptId, AbortHandle>>>,
}

impl Devices {
    /// Starts with no action in flight.
    pub fn new(inputs: Inputs, registry: Registry) -> Self {
        Self { registry, inputs, running: Arc::default() }
    }

    /// Runs an action. The reply arrives as an event.
    pub fn run(&self, order: DeviceOrder) {
        let attempt = order.attempt;
        let (registry, inputs) = (self.registry.clone(), self.inputs.clone());
        let running = Arc::clone(&self.running);
        let task = tokio::spawn(async move {
            let call = call(&order);
            let deadline = Duration::from_millis(order.timeout_ms);
            tracing::info!(
                device = %order.device, target = %order.target, action = order.action.as_str(),
                "calling fence device"
            );
            let reply = registry.run(&call, order.action, deadline).await;
            tracing::info!(device = %order.device, target = %order.target, %reply, "fence device replied");
            running.lock().unwrap_or_else(PoisonError::into_inner).remove(&attempt);
            inputs.send(Input::Event(Event::DeviceEnded { attempt, reply }));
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

fn call(order: &DeviceOrder) -> DeviceCall {
    DeviceCall {
        agent: order.agent.clone(),
        params: Params::from(order.params.clone()),
        target: Some(order.target.clone()),
        plug: order.plug.clone(),
    }
}
