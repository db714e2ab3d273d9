//! Properties of upstream agents that the fencer needs before running them. All are from their manual pages.

/// Fabric fencing agents, which cut a host off from its storage or network and leave it on. Their "on" is unfencing. As
/// part of a reboot, it would restore a running host's access to resources that were recovered elsewhere.
const FABRIC_AGENTS: [&str; 7] = [
    "fence_brocade",
    "fence_cisco_mds",
    "fence_compute",
    "fence_ifmib",
    "fence_mpath",
    "fence_sanbox2",
    "fence_scsi",
];

/// Whether an agent performs fabric fencing.
pub(crate) fn is_fabric_agent(agent: &str) -> bool {
    FABRIC_AGENTS.contains(&agent)
}

/// Whether a parameter makes an agent unsafe: it reports a VM with its network cut as off, and "on" reconnects a VM
/// that may still be running.
pub fn is_unsafe_parameter(agent: &str, parameter: &str) -> bool {
    agent == "fence_azure_arm" && matches!(parameter, "network_fencing" | "network-fencing")
}

/// Whether an agent talks to a host's own management controller, and so needs no plug.
pub(crate) fn is_bmc_agent(agent: &str) -> bool {
    const FAMILIES: [&str; 8] =
        ["alom", "amt", "idrac", "ilo", "imm", "ipmilan", "redfish", "rota_"];
    let name = agent.strip_prefix("fence_").unwrap_or(agent);
    let is_single = matches!(name, "drac" | "rsa" | "rsb");
    is_single || FAMILIES.iter().any(|it| name.starts_with(it)) && name != "ilo_moonshot"
}

/// Whether an agent uses a cloud API, which accepts a request at once and executes it later.
pub(crate) fn is_cloud_agent(agent: &str) -> bool {
    const CLOUD_AGENTS: [&str; 7] = [
        "fence_aliyun",
        "fence_aws",
        "fence_azure_arm",
        "fence_gce",
        "fence_ibm_powervs",
        "fence_ibm_vpc",
        "fence_openstack",
    ];
    CLOUD_AGENTS.contains(&agent)
}

/// Whether an agent is a heuristic. Its "off" switches nothing, and only permits the other devices of its level to act.
pub fn is_heuristic(agent: &str) -> bool {
    agent.starts_with("fence_heuristics_") || agent == "fence_crosslink"
}

/// Whether an agent marks a host as down in OpenStack and evacuates its instances. That powers nothing off, and must
/// not happen before fencing is confirmed.
pub fn is_evacuation_agent(agent: &str) -> bool {
    matches!(agent, "fence_compute" | "fence_evacuate")
}

/// The parameter with which the fencer tells the executor of an evacuation agent that the target is already fenced. The
/// fencers of earlier releases do not wait for that, so their requests must be refused.
pub const FENCING_CONFIRMED: &str = "pcmk_fencing_confirmed";

/// Whether an agent waits for a message from the host's crash kernel. That confirms fencing, because nothing else runs
/// there and the host reboots after the dump.
pub fn is_kdump_agent(agent: &str) -> bool {
    agent == "fence_kdump"
}
