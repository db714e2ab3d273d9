//! Redundant routers and DHCP servers, and instance metadata.

use super::openstack::ConfigSnippet;
use super::{HostFiles, leak_path};
use crate::placement::ServiceTier;
use crate::site::INTERNAL_VIP;
use crate::spec::{Role, Service};

const L3_AGENT_DROP_IN: &str = "[Service]
# The routers' keepalived processes outlive a crash of the agent.
KillMode=process
# After a planned stop they exit, which hands the routers to another host.
ExecStopPost=-+/bin/sh -c '[ \"$$SERVICE_RESULT\" != success ] || { trap \"\" TERM; systemctl kill %n; }'
";

fn runs_routers(files: &HostFiles<'_>) -> bool {
    let networks = files.placement.site.cloud.networks.as_ref();
    networks.is_some_and(|it| {
        files.runs(ServiceTier::Network) || it.dvr && files.host.role == Role::Compute
    })
}

pub(super) fn set_neutron(snippet: &mut ConfigSnippet, files: &HostFiles<'_>) {
    let site = files.placement.site;
    if let Some(key) = &site.cloud.keys.metadata
        && (files.runs(ServiceTier::Network) || runs_routers(files))
    {
        snippet.set_literal("DEFAULT", "metadata_proxy_shared_secret", key.get_ref());
    }
    let Some(networks) = &site.cloud.networks else { return };
    if files.runs(ServiceTier::Api) {
        snippet.set("DEFAULT", "l3_ha", networks.vrrp);
        snippet.set("DEFAULT", "router_distributed", networks.dvr);
        snippet.set("DEFAULT", "allow_automatic_l3agent_failover", true);
        snippet.set("DEFAULT", "dhcp_agents_per_network", networks.dhcp_agents);
    }
    if !runs_routers(files) {
        return;
    }
    if networks.dvr {
        let mode = if files.host.role == Role::Compute { "dvr" } else { "dvr_snat" };
        snippet.set("DEFAULT", "agent_mode", mode);
        snippet.set("agent", "enable_distributed_routing", true);
        snippet.set("agent", "l2_population", true);
    }
    if let Some(vip) =
        site.vips_named(INTERNAL_VIP).next().filter(|_| site.openstack.contains(&Service::Nova))
    {
        snippet.set("DEFAULT", "nova_metadata_host", vip.address);
        snippet.set("DEFAULT", "nova_metadata_protocol", site.settings.internal_scheme());
    }
}

pub(super) fn add_l3_agent_drop_in(files: &mut HostFiles<'_>) {
    let agent = files.placement.services().find(|unit| unit.name == "neutron-l3-agent");
    if let Some(agent) = agent.filter(|_| runs_routers(files)) {
        let path = format!("/etc/systemd/system/{}.service.d/60-rota.conf", agent.systemd_stem());
        files.add(leak_path(path), L3_AGENT_DROP_IN);
    }
}
