//! Tests which devices can serve several hosts, and how they are marked for the executing node.

use rota_fencing::Device;
use rota_fencing::multi_host::{DYNAMIC_LIST, HOST_CHECK, MULTI_HOST, is_single_host};

#[test]
fn bmcs_have_one_host_and_pdus_have_many() {
    let bmc = ["ip", "plug", "port_as_ip"].as_slice();
    let pdu = ["ip", "plug"].as_slice();
    for (agent, takes, params, expected) in [
        ("fence_rota_ipmi", ["ip"].as_slice(), [("ip", "b")].as_slice(), true),
        ("fence_ipmilan", bmc, &[("ip", "b")], true),
        ("fence_ipmilan", bmc, &[("port_as_ip", "0")], true),
        ("fence_ipmilan", bmc, &[("port_as_ip", "1")], false),
        ("fence_ipmilan", bmc, &[("pcmk_host_argument", "ip")], false),
        ("fence_ipmilan", bmc, &[("pcmk_host_argument", "plug")], true),
        ("fence_powerman", bmc, &[("ip", "b")], false),
        ("fence_apc", pdu, &[("ip", "b")], false),
        ("fence_apc", pdu, &[("plug", "3")], true),
        ("fence_scsi", pdu, &[("devices", "/dev/x")], false),
        ("fence_rota_redfish", bmc, &[("ip", "b")], false),
        ("fence_rota_redfish", bmc, &[("systems_uri", "/redfish/v1/Systems/1")], true),
    ] {
        let given = |name: &str| params.iter().find(|(n, _)| *n == name).map(|(_, v)| *v);
        let found = is_single_host(agent, |name| takes.contains(&name), given);
        assert_eq!(found, expected, "{agent} {params:?}");
    }
}

#[test]
fn only_a_device_with_several_hosts_is_marked_as_multi_host() {
    let mark = |params: &[(&str, &str)]| {
        let (mut device, _) = Device::from_params("d".into(), "fence_x", params.iter().copied());
        device.mark_multi_host(&["n1".into(), "n2".into()]);
        let found = device.params.iter().find(|(name, _)| name == HOST_CHECK);
        found.map(|(_, how)| how.to_string())
    };
    assert_eq!(mark(&[("pcmk_host_list", "n1 n1.example.org")]), None);
    assert_eq!(mark(&[("pcmk_host_list", "n1 n2")]).as_deref(), Some(MULTI_HOST));
    assert_eq!(mark(&[("pcmk_host_check", "none")]).as_deref(), Some(MULTI_HOST));
    assert_eq!(mark(&[]).as_deref(), Some(DYNAMIC_LIST));
    assert_eq!(mark(&[("pcmk_host_check", "status")]).as_deref(), Some("status"));
}
