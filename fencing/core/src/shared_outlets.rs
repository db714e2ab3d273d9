//! Finds devices that would switch the same host for two nodes. One of them would power off a healthy host, and that
//! would count as the fencing of a running one.

use std::collections::BTreeMap;

use rota_types::{NodeName, Text};

use crate::agents::is_bmc_agent;
use crate::device::{Device, DeviceId, Targets};

/// The ports that IPMI and Redfish use if none is given. A BMC controls the same host through both.
const DEFAULT_PORTS: [&str; 2] = ["623", "443"];

/// What a device switches for one node.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Outlet<'a> {
    host: String,
    port: Option<&'a str>,
    /// The system or plug; none for a BMC's only host.
    plug: Option<&'a str>,
}

/// Describes each pair of nodes that the devices would fence through the same address, port and system or plug.
pub fn conflicts(devices: &[Device]) -> Vec<String> {
    let mut users: BTreeMap<Outlet<'_>, (&DeviceId, &NodeName)> = BTreeMap::new();
    let mut conflicts = Vec::new();
    for device in devices.iter().filter(|it| it.reports_power_state()) {
        let Targets::Static(targets) = &device.targets else { continue };
        for (node, plugs) in targets {
            for outlet in outlets(device, (node, plugs), targets.len()) {
                let (other, other_node) =
                    *users.entry(outlet.clone()).or_insert((&device.id, node));
                // A single-host device with several targets has a check of its own.
                if other_node != node
                    && (*other != device.id || outlet.plug.is_some_and(|it| plugs.contains(it)))
                {
                    let plug = outlet
                        .plug
                        .map(|it| format!(" and system or plug ({it})"))
                        .unwrap_or_default();
                    conflicts.push(format!(
                        "'{}' for {node} has the same address ({}){plug} as '{other}' for {other_node}, so one of \
                         them would power off the wrong host",
                        device.id, outlet.host
                    ));
                }
            }
        }
    }
    conflicts
}

fn outlets<'a>(
    device: &'a Device,
    (node, mapped): (&NodeName, &'a Text),
    target_count: usize,
) -> Vec<Outlet<'a>> {
    let param = |names: &[&str]| {
        let found = device
            .params
            .iter()
            .rfind(|(name, value)| names.contains(&name.as_str()) && !value.is_empty());
        found.map(|(_, value)| value.as_str())
    };
    let fixed_plug = param(&["plug", "port"]);
    let takes_address = param(&["port_as_ip"]).is_some_and(crate::multi_host::is_truthy);
    let address =
        if takes_address { fixed_plug.or(Some(mapped.as_str())) } else { param(&["ip", "ipaddr"]) };
    let Some((host, port)) = address.map(split_port) else { return Vec::new() };
    let port = port.or(param(&["ipport"])).filter(|port| !DEFAULT_PORTS.contains(port));
    // The built-in Redfish agent selects a system by its plug, unless that is merely the name of its only target.
    let selects_system = device.agent == "fence_rota_redfish"
        && (fixed_plug.is_some()
            || target_count > 1
            || !mapped.eq_ignore_ascii_case(node.as_str()));
    let has_plugs = !takes_address && (selects_system || !is_bmc_agent(&device.agent));
    let system = param(&["systems_uri", "systems-uri", "target"]);
    let plugs: Vec<Option<&str>> =
        match system.and_then(|it| it.trim_end_matches('/').rsplit('/').next()) {
            Some(system) => vec![Some(system)],
            None if has_plugs => {
                fixed_plug.unwrap_or(mapped).split(',').map(|it| Some(it.trim())).collect()
            }
            None => vec![None],
        };
    plugs.into_iter().map(|plug| Outlet { host: host.to_ascii_lowercase(), port, plug }).collect()
}

/// Splits `HOST:PORT` and `[ADDRESS]:PORT`. A bare IPv6 address has no port.
fn split_port(address: &str) -> (&str, Option<&str>) {
    let with_port =
        address.rsplit_once(':').filter(|(host, _)| host.ends_with(']') || !host.contains(':'));
    let (host, port) = with_port.map_or((address, None), |(host, port)| (host, Some(port)));
    (host.trim_matches(['[', ']']), port)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// How many conflicts devices have, each given as its agent and its parameters.
    fn count(devices: &[&str]) -> usize {
        let parse = |(number, text): (usize, &&str)| {
            let (agent, params) = text.split_once(' ').unwrap();
            let params = params.split(' ').map(|pair| pair.split_once('=').unwrap());
            Device::from_params(format!("f{number}").as_str().into(), agent, params).0
        };
        conflicts(&devices.iter().enumerate().map(parse).collect::<Vec<_>>()).len()
    }

    #[test]
    fn a_bmc_serves_one_node() {
        for (second, expected) in [
            ("fence_rota_ipmi ip=bmc pcmk_host_list=n2", 1),
            ("fence_ipmilan ipaddr=BMC ipport=623 pcmk_host_list=n2", 1),
            ("fence_rota_redfish ip=bmc:443 pcmk_host_list=n2", 1),
            ("fence_ipmilan port_as_ip=1 pcmk_host_map=n2:bmc", 1),
            ("fence_rota_redfish ip=bmc pcmk_host_list=n1", 0),
            ("fence_rota_ipmi ip=bmc ipport=6230 pcmk_host_list=n2", 0),
            ("fence_rota_ipmi ip=other pcmk_host_list=n2", 0),
        ] {
            assert_eq!(
                count(&["fence_rota_ipmi ip=bmc pcmk_host_list=n1", second]),
                expected,
                "{second}"
            );
        }
    }

    #[test]
    fn a_system_or_plug_serves_one_node() {
        let first =
            "fence_rota_redfish ip=bmc systems_uri=/redfish/v1/Systems/1/ pcmk_host_list=n1";
        assert_eq!(count(&[first, "fence_rota_redfish ip=bmc plug=1 pcmk_host_list=n2"]), 1);
        assert_eq!(count(&[first, "fence_rota_redfish ip=bmc pcmk_host_map=n2:2"]), 0);
        assert_eq!(count(&["fence_apc ip=pdu pcmk_host_map=n1:3,4;n2:4,5"]), 1);
        assert_eq!(
            count(&[
                "fence_apc ip=pdu pcmk_host_map=n1:3",
                "fence_apc ip=pdu port=3 pcmk_host_list=n2"
            ]),
            1
        );
        assert_eq!(
            count(&[
                "fence_virsh ip=host pcmk_host_list=n1",
                "fence_virsh ip=host pcmk_host_list=n2"
            ]),
            0
        );
    }
}
