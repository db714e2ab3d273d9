//! Clears the failures of a fence device that responds again, so that its monitor resumes. A BMC
//! fails on every node while its host has no power.

use rota_cib::Cib;
use rota_cib::change::{Change, OperationFilter};
use rota_cib::failures::parse_name;
use rota_fencing::coverage::DeviceCheck;

/// The CIB changes that clear a fence device's failures on each node where its check now succeeds.
pub fn failure_cleanups(cib: &Cib, checks: &[DeviceCheck]) -> Vec<Change> {
    let mut changes = Vec::new();
    for state in &cib.status.nodes {
        let names =
            state.attributes.iter().flat_map(|set| &set.pairs).filter_map(|p| p.name.as_ref());
        let failed: Vec<&str> =
            names.filter_map(|name| parse_name(name)).map(|failure| failure.resource).collect();
        let passed = checks.iter().filter(|check| check.node.0 == state.uname && check.succeeded());
        let mut devices: Vec<_> = passed.map(|check| check.device.0.clone()).collect();
        devices.dedup();
        devices.retain(|device| failed.contains(&device.as_str()));
        changes.extend(devices.into_iter().map(|resource| Change::ForgetOperations {
            resource,
            node: Some(state.id.clone()),
            filter: OperationFilter::Failed,
        }));
    }
    changes
}

#[cfg(test)]
mod tests {
    use rota_fencing::Reply;
    use rota_types::WallTime;

    use super::*;

    fn device_check(node: &str, device: &str, reply: Reply) -> DeviceCheck {
        DeviceCheck {
            controls_wrong_host: false,
            node: node.into(),
            device: device.into(),
            target: Some("n3".into()),
            at: WallTime(0),
            reply,
            took_ms: 1,
            round_trip_us: None,
            session: None,
            warnings: Vec::new(),
        }
    }

    #[test]
    fn failures_are_cleared_where_the_device_responds_again() {
        let text = "<cib><configuration/><status><node_state id='1' uname='n1'>\
            <transient_attributes id='1'><instance_attributes id='s'>\
            <nvpair id='a' name='fail-count-bmc#start_0' value='INFINITY'/>\
            <nvpair id='b' name='fail-count-bmc2#start_0' value='INFINITY'/>\
            </instance_attributes></transient_attributes></node_state>\
            <node_state id='2' uname='n2'/></status></cib>";
        let cib = rota_cib::xml::read(text.as_bytes()).expect("a good document");
        let silent = Reply::Unreachable { why: "no answer".into() };
        let checks = [
            device_check("n1", "bmc", Reply::On),
            device_check("n1", "bmc2", silent),
            device_check("n2", "bmc", Reply::On),
            device_check("n1", "other", Reply::On),
        ];
        let expected = Change::ForgetOperations {
            resource: "bmc".into(),
            node: Some("1".into()),
            filter: OperationFilter::Failed,
        };
        assert_eq!(failure_cleanups(&cib, &checks), [expected]);
    }
}
