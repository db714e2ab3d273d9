//! The systemd units that matter on a host, and which of them must be masked.
//!
//! Disabling a unit does not keep another unit from starting it. Debian's OpenStack units want those of MariaDB,
//! RabbitMQ and Keystone.

use crate::catalog::VOLUME_UNIT;
use crate::check::UnitFileState;
use crate::error::SpecError;
use crate::placement::{Placement, ServiceTier, Topology};
use crate::site::{Host, Site};
use crate::spec::{AgentProvider, DatabaseKind, Role};

const KEYSTONE_UNIT: &str = "keystone";

/// How the cluster uses a unit on one host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum UnitUse {
    /// The cluster starts the unit.
    Resource,
    /// An agent runs the service without its unit.
    ReplacedByAgent,
    /// The service runs on other hosts or in another unit, so this unit need not be installed.
    Elsewhere,
}

/// A systemd unit of one host.
#[derive(Clone, Debug)]
pub struct HostUnit {
    /// The unit's name.
    pub name: String,
    pub(crate) usage: UnitUse,
    /// Whether some spec would mask the unit. A mask on any other unit is the operator's.
    is_maskable: bool,
}

/// What `rota topology install` does to a unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MaskChange {
    /// The unit would run a copy of its service outside the cluster.
    Mask,
    /// The cluster starts the unit, which an earlier spec may have masked.
    Unmask,
}

impl HostUnit {
    /// The change that the unit needs in this state.
    pub fn mask_change(&self, state: UnitFileState) -> Option<MaskChange> {
        match (self.usage, state) {
            (UnitUse::Resource, UnitFileState::Masked) if self.is_maskable => {
                Some(MaskChange::Unmask)
            }
            (UnitUse::Resource, _) | (_, UnitFileState::Masked | UnitFileState::Missing) => None,
            (_, UnitFileState::Enabled | UnitFileState::Disabled) => Some(MaskChange::Mask),
        }
    }
}

/// The units of the host `name` that may need a [`MaskChange`]; none if the spec has no such host.
///
/// # Errors
/// Returns the first error in the spec.
pub fn maskable_units(
    topology: Topology,
    spec: &str,
    name: &str,
) -> Result<Vec<HostUnit>, SpecError> {
    let site = Site::parse(spec)?;
    let placement = Placement::new(topology, &site)?;
    let host = site.hosts.iter().find(|host| host.name == name);
    let units = host.into_iter().flat_map(|host| host_units(&placement, host));
    Ok(units.filter(|unit| unit.is_maskable).collect())
}

/// The units of the host's services, followed by those that they could start as dependencies.
pub(crate) fn host_units(placement: &Placement<'_>, host: &Host) -> Vec<HostUnit> {
    let site = placement.site;
    let [haproxy, mariadb, rabbitmq, volume] =
        ["haproxy", "mariadb", "rabbitmq-server", VOLUME_UNIT].map(|name| site.unit_name(name));
    let uses_rota_agents = site.agents == AgentProvider::Rota;
    let is_mariadb_unit = matches!(site.database.kind, DatabaseKind::Shared | DatabaseKind::Drbd);
    // Each entry: the systemd unit, its service tier, and whether an agent replaces the unit.
    let infrastructure = [
        (haproxy, ServiceTier::Balancer, uses_rota_agents),
        (mariadb, ServiceTier::Database, !is_mariadb_unit),
        (rabbitmq, ServiceTier::Queue, uses_rota_agents),
    ];
    let services = site.units.iter().chain([&site.memcached]).map(|unit| {
        (unit.systemd.as_str(), unit.job, site.uses_volume_agent() && unit.name == VOLUME_UNIT)
    });
    let mut units: Vec<(&str, UnitUse)> = infrastructure
        .into_iter()
        .chain(services)
        .filter(|(_, tier, _)| placement.host_runs(host, *tier))
        .map(|(unit, _, has_agent)| {
            (unit, if has_agent { UnitUse::ReplacedByAgent } else { UnitUse::Resource })
        })
        .collect();
    if host.role == Role::Compute {
        let compute = site.compute_units.iter();
        units.extend(compute.map(|unit| (unit.systemd.as_str(), UnitUse::Resource)));
    }
    // Other services' units stay unmasked: no package wants them, and the operator may run them on this host.
    let has_keystone = site.units.iter().any(|unit| unit.name == KEYSTONE_UNIT);
    let dependencies = [mariadb, rabbitmq].into_iter().chain(has_keystone.then_some(KEYSTONE_UNIT));
    for dependency in dependencies.clone() {
        if !units.iter().any(|(unit, _)| is_same_unit(unit, dependency)) {
            units.push((dependency, UnitUse::Elsewhere));
        }
    }
    let maskable = dependencies.chain([haproxy, volume]);
    let host_unit = |(name, usage): (&str, UnitUse)| HostUnit {
        name: name.to_owned(),
        usage,
        is_maskable: maskable.clone().any(|other| is_same_unit(name, other)),
    };
    units.into_iter().map(host_unit).collect()
}

fn is_same_unit(one: &str, other: &str) -> bool {
    unit_stem(one) == unit_stem(other)
}

/// A unit's name without `.service`.
pub(crate) fn unit_stem(name: &str) -> &str {
    name.strip_suffix(".service").unwrap_or(name)
}
