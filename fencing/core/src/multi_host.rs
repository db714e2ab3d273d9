//! A device for several hosts must distinguish between them. Otherwise it powers off its only host for every target,
//! and wrongly confirms the fencing.

use rota_types::NodeName;

use crate::device::{Device, Targets};

/// The parameter that tells the executing node how a device's hosts are determined.
pub const HOST_CHECK: &str = "pcmk_host_check";

/// The [`HOST_CHECK`] value for a device that is configured for several hosts.
pub const MULTI_HOST: &str = "several";

/// The [`HOST_CHECK`] value for a device that lists its hosts itself.
pub const DYNAMIC_LIST: &str = "dynamic-list";

/// The parameter that carries the target's node name. A plug equal to that name counts as not configured.
pub const NODE_NAME: &str = "nodename";

/// The agents that accept a host name as the plug, although their metadata describes only an address.
const HOSTNAME_PLUG_AGENTS: [&str; 2] = ["fence_powerman", "fence_vmware"];

impl Device {
    /// Sets [`HOST_CHECK`] for the executing node if the device lists its hosts or covers several of these nodes.
    pub fn mark_multi_host<'a>(&mut self, nodes: impl IntoIterator<Item = &'a NodeName>) {
        if matches!(&self.targets, Targets::Static(hosts) if hosts.len() < 2) {
            return;
        }
        let hosts =
            nodes.into_iter().filter(|node| self.targets.plug(node).is_some()).take(2).count();
        let host_check = match self.targets {
            Targets::Listed(_) => DYNAMIC_LIST,
            Targets::Static(_) | Targets::Any(_) if hosts > 1 => MULTI_HOST,
            // A device with `pcmk_host_check=status` is already marked.
            Targets::Static(_) | Targets::Any(_) | Targets::Asked(_) => return,
        };
        self.params.push((HOST_CHECK.into(), host_check.into()));
    }
}

/// Whether a device acts on the same host for every target. `supports_param` tells which parameters the agent supports, and
/// `param_value` returns the configured values.
pub fn is_single_host<'a>(
    agent: &str,
    supports_param: impl Fn(&str) -> bool,
    param_value: impl Fn(&str) -> Option<&'a str>,
) -> bool {
    let param_value = |name: &str| param_value(name).filter(|value| !value.is_empty());
    let has_fixed_plug = param_value("plug").or_else(|| param_value("port")).is_some();
    let takes_address = param_value("port_as_ip").is_some_and(is_truthy);
    match agent {
        "fence_rota_ipmi" => true,
        "fence_rota_redfish" => {
            let system = param_value("systems_uri").or_else(|| param_value("systems-uri"));
            has_fixed_plug || (system.is_some() && !takes_address)
        }
        _ => {
            // Upstream agents whose plug can only be an address have no outlets.
            let has_no_plugs = supports_param("port_as_ip")
                && !takes_address
                && !HOSTNAME_PLUG_AGENTS.contains(&agent);
            match param_value("pcmk_host_argument") {
                None | Some("none") => has_fixed_plug || has_no_plugs,
                Some("plug" | "port") => has_no_plugs,
                Some(_) => false,
            }
        }
    }
}

pub(crate) fn is_truthy(value: &str) -> bool {
    matches!(value.to_ascii_lowercase().as_str(), "1" | "yes" | "on" | "true")
}
