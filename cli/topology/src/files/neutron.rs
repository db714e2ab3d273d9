//! Redundant routers and DHCP servers, instance metadata, and Neutron's units.

use super::openstack::ConfigSnippet;
use super::{HostFiles, leak_path};
use crate::placement::ServiceTier;
use crate::site::INTERNAL_VIP;
use crate::spec::release::Release;
use crate::spec::{Distribution, Role, Service};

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

/// Whether OVN's metadata agent belongs on this host. Without the key, its settings are left to the operator.
pub(super) fn runs_ovn_metadata(files: &HostFiles<'_>) -> bool {
    let cloud = &files.placement.site.cloud;
    cloud.has_ovn && cloud.keys.metadata.is_some() && files.host.role == Role::Compute
}

pub(super) fn set_neutron(snippet: &mut ConfigSnippet, files: &HostFiles<'_>) {
    let site = files.placement.site;
    if let Some(key) = &site.cloud.keys.metadata
        && (files.runs(ServiceTier::Network) || runs_routers(files) || runs_ovn_metadata(files))
    {
        snippet.set_literal("DEFAULT", "metadata_proxy_shared_secret", key.get_ref());
    }
    if runs_ovn_metadata(files) {
        set_metadata_api(snippet, files);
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
    set_metadata_api(snippet, files);
}

fn set_metadata_api(snippet: &mut ConfigSnippet, files: &HostFiles<'_>) {
    let site = files.placement.site;
    if let Some(vip) =
        site.vips_named(INTERNAL_VIP).next().filter(|_| site.openstack.contains(&Service::Nova))
    {
        snippet.set("DEFAULT", "nova_metadata_host", vip.address);
        snippet.set("DEFAULT", "nova_metadata_protocol", site.settings.internal_scheme());
    }
}

/// Debian 13 has only init scripts for Neutron's workers. The units that systemd derives from them would stay active
/// after a crash, which the cluster would then not notice.
pub(super) fn add_worker_drop_ins(files: &mut HostFiles<'_>) {
    let site = files.placement.site;
    let is_debian_13 = site.settings.effective_distribution() == Distribution::Debian
        && site.cloud.release == Some(Release::EPOXY);
    if !is_debian_13 || !files.runs(ServiceTier::Api) {
        return;
    }
    for name in ["neutron-periodic-workers", "neutron-ovn-maintenance-worker"] {
        if site.units.iter().any(|unit| unit.systemd_stem() == name) {
            let text = format!(
                "[Service]\nPIDFile=/run/neutron/{name}.pid\nRemainAfterExit=no\nKillMode=control-group\n"
            );
            files.add(
                leak_path(format!("/etc/systemd/system/{name}.service.d/60-rota.conf")),
                &text,
            );
        }
    }
}

pub(super) fn add_l3_agent_drop_in(files: &mut HostFiles<'_>) {
    let agent = files.placement.services().find(|unit| unit.name == "neutron-l3-agent");
    if let Some(agent) = agent.filter(|_| runs_routers(files)) {
        let path = format!("/etc/systemd/system/{}.service.d/60-rota.conf", agent.systemd_stem());
        files.add(leak_path(path), L3_AGENT_DROP_IN);
    }
}
