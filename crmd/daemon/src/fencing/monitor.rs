//! The start and monitor operations of fence devices. Both test the device, and list its targets if
//! none are configured. A device with one target also reports that node's power state.

use std::time::Duration;

use rota_engine::{AgentOutcome, ExecStatus, LOGIN_REJECTED, MonitoredPower};
use rota_execution::transition::ResourceOp;
use rota_fencing::{Action, Device, Reply, Targets};
use rota_fencing_devices::{DeviceCall, MonitorResult, Registry};
use rota_types::{NodeName, Text};

use rota_host::clock::now;

/// Runs a start or monitor operation of a fence device. `nodes` are the cluster's node names. Also returns the
/// device's reply, for [`read_power`].
pub async fn run(
    registry: &Registry,
    op: &ResourceOp,
    nodes: &[NodeName],
) -> (AgentOutcome, Reply) {
    let started = now();
    let mut device = device_from_op(op, nodes);
    device.mark_multi_host(nodes);
    let needs_listing = matches!(device.targets, Targets::Listed(_));
    let params = super::secrets::resolve(&op.resource, device.params).await;
    let call = DeviceCall {
        agent: op.agent.clone(),
        params: params.clone().unwrap_or_default(),
        target: None,
        plug: Text::default(),
    };
    let timeout = Duration::from_millis(u64::from(op.timeout_ms));
    let elapsed = || now().moment.since(started.moment);
    let MonitorResult { reply, is_login_rejected } = match params {
        Ok(_) => registry.monitor(&call, timeout).await,
        Err(reply) => reply.into(),
    };
    let succeeded = matches!(reply, Reply::Works | Reply::On | Reply::Off);
    let mut reason = if succeeded { Text::default() } else { reply.to_string().into() };
    if !succeeded {
        tracing::warn!("{} of {} failed: {reply}", op.operation, op.resource);
    }
    let mut listed = None;
    // List the targets on every start and monitor, because outlets can be rewired.
    if succeeded && needs_listing {
        match registry.list_targets(&call, timeout.saturating_sub(elapsed())).await {
            Ok(found) => {
                if let Some(warning) = found.duplicate_warning() {
                    if op.operation == "start" {
                        tracing::warn!(device = %op.resource, "{warning}");
                    }
                    reason = warning.into();
                }
                listed = Some(found.hosts);
            }
            Err(error) => {
                reason = format!("could not list the fence device's targets: {error}").into()
            }
        }
    }
    let outcome = AgentOutcome {
        rc: if is_login_rejected { LOGIN_REJECTED } else { i32::from(!succeeded) },
        status: ExecStatus::Done,
        reason,
        started: started.wall,
        exec_ms: i64::try_from(elapsed().as_millis()).unwrap_or(i64::MAX),
        queue_ms: 0,
        agent: None,
        listed,
    };
    (outcome, reply)
}

/// What the operation that ended with `reply` shows about the power. Most agents' tests do not reveal it, so they get a
/// status query, which is not part of the operation and cannot fail it.
pub async fn read_power(
    registry: &Registry,
    op: &ResourceOp,
    nodes: &[NodeName],
    mut reply: Reply,
) -> MonitoredPower {
    let device = device_from_op(op, nodes);
    let mut targets =
        nodes.iter().filter_map(|node| Some((node.clone(), device.targets.plug(node)?)));
    let only = targets.next().filter(|_| targets.next().is_none() && device.reports_power_state());
    if let (Some((target, plug)), Reply::Works) = (only.clone(), &reply) {
        reply = match super::secrets::resolve(&op.resource, device.params).await {
            Ok(params) => {
                let call = DeviceCall { agent: device.agent, params, target: Some(target), plug };
                registry.run(&call, Action::Status, device.timeouts.status).await
            }
            Err(reply) => reply,
        };
    }
    let (target, is_start) = (only.map(|(target, _)| target), op.operation == "start");
    MonitoredPower { device: device.id, target, reply, is_start }
}

/// Builds the fence device for `op`, separating the fencer's own options from the agent's parameters.
fn device_from_op(op: &ResourceOp, nodes: &[NodeName]) -> Device {
    let pairs = op.params.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    let nodes: Vec<&str> = nodes.iter().map(NodeName::as_str).collect();
    Device::for_nodes(op.resource.as_str().into(), op.agent.clone(), pairs, &nodes).0
}

#[cfg(test)]
mod tests {
    use rota_test_programs::write_program;

    use super::*;

    /// Runs an operation on a PDU agent that lists these outlets.
    async fn run_pdu_operation(
        operation: &str,
        list: &str,
        params: &[(&str, &str)],
    ) -> AgentOutcome {
        let directory = tempfile::tempdir().unwrap();
        let agent = format!(
            "#!/bin/sh\nif [ \"$2\" = metadata ]; then echo '<resource-agent name=\"fence_strip\">\
             <parameters><parameter name=\"port\"><content type=\"string\"/></parameter></parameters>\
             <actions><action name=\"list\"/></actions></resource-agent>'; exit 0; fi\n\
             grep -q '^action=list$' && printf '{list}'\nexit 0\n"
        );
        write_program(&directory.path().join("fence_strip"), &agent);
        let op = ResourceOp {
            resource: "strip".into(),
            class: "stonith".into(),
            agent: "fence_strip".into(),
            operation: operation.into(),
            timeout_ms: 20_000,
            params: params.iter().map(|(n, v)| ((*n).into(), (*v).into())).collect(),
            ..ResourceOp::default()
        };
        let nodes = ["n1".into(), "n2".into()];
        run(&Registry::with_directory(directory.path()), &op, &nodes).await.0
    }

    /// The monitor of an upstream agent succeeds whatever the power state is.
    #[tokio::test]
    async fn the_power_of_a_single_target_is_read() {
        let directory = tempfile::tempdir().unwrap();
        let agent = "#!/bin/sh\n[ \"$2\" = metadata ] && exec echo '<resource-agent name=\"fence_bmc\"/>'\n\
                     grep -q '^action=status$' && exit 2\nexit 0\n";
        write_program(&directory.path().join("fence_bmc"), agent);
        let (registry, nodes) =
            (Registry::with_directory(directory.path()), ["n1".into(), "n2".into()]);
        for (hosts, target, reply) in
            [("n2", Some("n2"), Reply::Off), ("n1 n2", None, Reply::Works)]
        {
            let op = ResourceOp {
                agent: "fence_bmc".into(),
                timeout_ms: 20_000,
                params: [("pcmk_host_list".into(), hosts.into())].into_iter().collect(),
                ..ResourceOp::default()
            };
            let (_, tested) = run(&registry, &op, &nodes).await;
            let power = read_power(&registry, &op, &nodes, tested).await;
            assert_eq!((power.target, power.reply), (target.map(NodeName::from), reply));
        }
    }

    #[tokio::test]
    async fn every_start_and_monitor_lists_the_targets() {
        for operation in ["start", "monitor"] {
            let outcome = run_pdu_operation(operation, "1,n2\\n2,n1\\n", &[]).await;
            let hosts = outcome.listed.unwrap_or_default();
            assert_eq!(hosts.get(&"n1".into()), Some(&"2".into()), "{operation}: {hosts:?}");
        }
        let configured = run_pdu_operation("monitor", "1,n2\\n", &[("pcmk_host_list", "n1")]).await;
        assert_eq!(configured.listed, None, "it was told");
    }

    #[tokio::test]
    async fn a_host_on_two_outlets_is_fenced_by_none_of_them() {
        let outcome = run_pdu_operation("start", "1,n1\\n2,n2\\n3,n1\\n", &[]).await;
        let hosts = outcome.listed.unwrap_or_default();
        assert!(hosts.keys().eq([&"n2".into()]), "{hosts:?}");
        assert!(outcome.reason.ends_with("pcmk_host_map=n1:1,3"), "{}", outcome.reason);
    }

    #[tokio::test]
    async fn single_outlet_cannot_fence_two_hosts() {
        let both = ("pcmk_host_list", "n1 n2");
        assert_eq!(run_pdu_operation("start", "", &[both]).await.rc, 0);
        let outcome = run_pdu_operation("start", "", &[both, ("port", "3")]).await;
        assert_eq!(outcome.rc, 1);
        assert!(outcome.reason.contains("create one device for each"), "{}", outcome.reason);
    }
}
