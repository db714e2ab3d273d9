//! The validated settings for releases, tenant networks, volumes, compute hosts and fencing.

use std::collections::BTreeSet;
use std::ops::Range;

use toml::Spanned;

use crate::error::SpannedError;
use crate::placement::role_name;
use crate::spec::cloud::{FencingAction, Keys, TenantNetworks};
use crate::spec::release::{RabbitMqRelease, Release};
use crate::spec::{QueueType, Role, Service, SpecDocument};

/// How routers and DHCP servers survive the loss of a network host.
#[derive(Debug)]
pub(crate) struct NetworkRedundancy {
    pub vrrp: bool,
    pub dvr: bool,
    pub dhcp_agents: usize,
}

/// The settings of the services beyond the control plane's infrastructure.
#[derive(Debug)]
pub(crate) struct CloudSettings {
    pub release: Option<Release>,
    pub rabbitmq_release: RabbitMqRelease,
    /// Whether reply and fanout queues are replicated, and so durable.
    pub replicates_all_queues: bool,
    /// `None` without Neutron's agents.
    pub networks: Option<NetworkRedundancy>,
    pub has_ovn: bool,
    pub is_volume_active_active: bool,
    pub has_masakari: bool,
    pub has_swift: bool,
    /// The roles whose hosts stay off after fencing.
    pub roles_left_off: BTreeSet<Role>,
    pub keys: Keys,
}

impl CloudSettings {
    pub(super) fn new(spec: &SpecDocument) -> Result<Self, SpannedError> {
        check_requirements(spec)?;
        check_keys(spec)?;
        Ok(Self {
            release: spec.release,
            rabbitmq_release: spec.rabbitmq_release,
            replicates_all_queues: spec.queue.kind == Some(QueueType::Quorum)
                && spec.release >= Some(Release::CARACAL),
            networks: network_redundancy(spec)?,
            has_ovn: spec.has_ovn(),
            is_volume_active_active: spec.is_volume_active_active(),
            has_masakari: spec.masakari.is_some(),
            has_swift: spec.swift.is_some(),
            roles_left_off: roles_left_off(spec)?,
            keys: spec.keys.clone(),
        })
    }
}

fn span<T>(value: &Option<Spanned<T>>) -> Option<Range<usize>> {
    value.as_ref().map(Spanned::span)
}

/// Refuses settings that would have no effect without another one.
fn check_requirements(spec: &SpecDocument) -> Result<(), SpannedError> {
    let has = |service| spec.openstack.contains(&service);
    let has_computes =
        has(Service::Nova) && spec.compute.remote && spec.hosts.contains_key(&Role::Compute);
    let computes = "\"nova\" in 'openstack', compute hosts, and remote = true in [compute]";
    let managed = span(&spec.compute.managed).filter(|_| spec.manages_computes());
    let monitors = spec.masakari.as_ref().filter(|table| !table.get_ref().monitors.is_empty());
    let volumes = spec.volumes.as_ref().map(|volumes| volumes.mode.span());
    let has_password =
        ["horizon", "database"].iter().any(|name| spec.passwords.contains_key(*name));
    let has_metadata = has(Service::Nova) && has(Service::Neutron);
    let Keys { horizon, heat, metadata } = &spec.keys;
    for (at, setting, is_met, requirement) in [
        (managed, "'managed'", has_computes, computes),
        (span(&spec.masakari), "[masakari]", has_computes, computes),
        (
            monitors.map(Spanned::span),
            "'monitors'",
            spec.manages_computes(),
            "managed = true in [compute]",
        ),
        (volumes, "[volumes]", has(Service::Cinder), "\"cinder\" in 'openstack'"),
        (
            span(&spec.tenant_networks),
            "[tenant-networks]",
            spec.has_network_agents(),
            "Neutron with Open vSwitch",
        ),
        (span(horizon), "Horizon's key", has(Service::Horizon), "\"horizon\" in 'openstack'"),
        (span(horizon), "Horizon's key", has_password, "a database password for the sessions"),
        (span(heat), "Heat's key", has(Service::Heat), "\"heat\" in 'openstack'"),
        (
            span(metadata),
            "the metadata key",
            has_metadata,
            "\"nova\" and \"neutron\" in 'openstack'",
        ),
    ] {
        if let Some(at) = at.filter(|_| !is_met) {
            let remedy = format!("add that, or remove {setting}");
            return Err(SpannedError::new(at, format!("{setting} needs {requirement}"), remedy));
        }
    }
    match spec.cinder.as_ref().and_then(|cinder| span(&cinder.backends)) {
        Some(at) if spec.is_volume_active_active() => {
            let problem = "'backends' would give all active/active volume services one name";
            Err(SpannedError::new(at, problem, "remove it"))
        }
        _ => Ok(()),
    }
}

fn check_keys(spec: &SpecDocument) -> Result<(), SpannedError> {
    let Keys { horizon, heat, metadata } = &spec.keys;
    let remedy = "create one with 'openssl rand -hex 16'";
    let is_plain = |c: char| c.is_ascii_graphic() && !"\\'\"".contains(c);
    for key in [horizon, heat, metadata].into_iter().flatten() {
        if key.get_ref().is_empty() || !key.get_ref().chars().all(is_plain) {
            let problem = "a key must be printable ASCII without spaces, quotes and backslashes";
            return Err(SpannedError::new(key.span(), problem, remedy));
        }
    }
    match heat.as_ref().filter(|key| key.get_ref().len() < 32) {
        Some(key) => Err(SpannedError::new(key.span(), "Heat's key needs 32 characters", remedy)),
        None => Ok(()),
    }
}

fn network_redundancy(spec: &SpecDocument) -> Result<Option<NetworkRedundancy>, SpannedError> {
    let table = match &spec.tenant_networks {
        Some(table) => table.get_ref(),
        None if spec.has_network_agents() => &TenantNetworks::default(),
        None => return Ok(None),
    };
    if let Some(count) = table.dhcp_agents.as_ref().filter(|count| *count.get_ref() == 0) {
        return Err(SpannedError::new(count.span(), "'dhcp-agents' is 0", "use 2 or more"));
    }
    let dhcp_agents = table.dhcp_agents.as_ref().map_or(2, |count| *count.get_ref());
    Ok(Some(NetworkRedundancy { vrrp: table.vrrp.unwrap_or(true), dvr: table.dvr, dhcp_agents }))
}

fn roles_left_off(spec: &SpecDocument) -> Result<BTreeSet<Role>, SpannedError> {
    // Nova does not evacuate a host that has booted again.
    let mut roles = BTreeSet::from_iter(spec.masakari.as_ref().map(|_| Role::Compute));
    for (role, action) in &spec.fencing {
        let is_node = match role {
            Role::ObjectProxy | Role::ObjectStorage => false,
            Role::Compute => spec.compute.remote,
            _ => true,
        };
        if !is_node || !spec.hosts.contains_key(role) {
            let problem = format!("the cluster fences no {} hosts", role_name(*role));
            return Err(SpannedError::new(action.span(), problem, "remove the line"));
        }
        match action.get_ref() {
            FencingAction::Off => roles.insert(*role),
            FencingAction::Reboot => roles.remove(role),
        };
    }
    Ok(roles)
}
