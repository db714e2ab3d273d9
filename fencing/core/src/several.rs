//! A device for several hosts must distinguish between them. Otherwise it powers off its only host for every target,
//! and wrongly confirms the fencing.

use rota_ids::NodeName;

use crate::device::{Device, Targets};

/// The parameter that tells the executing node how a device's hosts are determined.
pub const HOST_CHECK: &str = "pcmk_host_check";

/// The value for a device that is configured for several hosts.
pub const SEVERAL: &str = "several";

/// The value for a device that lists its hosts itself.
pub const LISTS: &str = "dynamic-list";

/// The parameter that carries the target's node name. A plug that equals it is a default, not a choice.
pub const NODE_NAME: &str = "nodename";

/// Agents that take a host's name as a plug although they describe it as an address only.
const TAKE_NAMES: [&str; 2] = ["fence_powerman", "fence_vmware"];

impl Device {
    /// Sets [`HOST_CHECK`] for the executing node if the device lists its hosts or covers several of these nodes.
    pub fn is_for<'a>(&mut self, nodes: impl IntoIterator<Item = &'a NodeName>) {
        if matches!(&self.targets, Targets::Static(hosts) if hosts.len() < 2) {
            return;
        }
        let hosts =
            nodes.into_iter().filter(|node| self.targets.plug(node).is_some()).take(2).count();
        let how = match self.targets {
            Targets::Listed(_) => LISTS,
            Targets::Static(_) | Targets::Any(_) if hosts > 1 => SEVERAL,
            // A device with `pcmk_host_check=status` is already marked.
            Targets::Static(_) | Targets::Any(_) | Targets::Asked(_) => return,
        };
        self.params.push((HOST_CHECK.into(), how.into()));
    }
}

/// Whether a device acts on the same host for every target. `takes` tells which parameters the agent supports, and
/// `given` returns the configured values.
pub fn has_one_host<'a>(
    agent: &str,
    takes: impl Fn(&str) -> bool,
    given: impl Fn(&str) -> Option<&'a str>,
) -> bool {
    let given = |name: &str| given(name).filter(|value| !value.is_empty());
    let has_fixed_plug = given("plug").or_else(|| given("port")).is_some();
    let takes_address = given("port_as_ip").is_some_and(is_yes);
    match agent {
        "fence_rota_ipmi" => true,
        "fence_rota_redfish" => {
            let system = given("systems_uri").or_else(|| given("systems-uri"));
            has_fixed_plug || (system.is_some() && !takes_address)
        }
        _ => {
            // Upstream agents whose plug can only be an address have no outlets.
            let has_no_plugs =
                takes("port_as_ip") && !takes_address && !TAKE_NAMES.contains(&agent);
            match given("pcmk_host_argument") {
                None | Some("none") => has_fixed_plug || has_no_plugs,
                Some("plug" | "port") => has_no_plugs,
                Some(_) => false,
            }
        }
    }
}

fn is_yes(value: &str) -> bool {
    matches!(value.to_ascii_lowercase().as_str(), "1" | "yes" | "on" | "true")
}
