//! The tables for tenant networks, volumes, instance evacuation, fencing and shared keys.

use serde::Deserialize;
use toml::Spanned;

use super::SpannedString;

/// The table `[tenant-networks]`.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct TenantNetworks {
    /// Whether new routers use VRRP; by default they do.
    pub vrrp: Option<bool>,
    /// Whether new routers are distributed over the compute hosts.
    #[serde(default)]
    pub dvr: bool,
    /// The number of DHCP servers for each network.
    pub dhcp_agents: Option<Spanned<usize>>,
}

/// The table `[volumes]`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Volumes {
    pub mode: Spanned<VolumeMode>,
}

/// On how many hosts cinder-volume runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum VolumeMode {
    ActivePassive,
    ActiveActive,
}

/// The table `[masakari]`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Masakari {
    /// The monitors on the compute hosts. Rota itself reports lost hosts.
    #[serde(default)]
    pub monitors: Vec<MasakariMonitor>,
}

/// A monitor of masakari-monitors.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum MasakariMonitor {
    Instance,
    Process,
}

/// The table `[swift]`, which has no keys.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Swift {}

/// A value in `[fencing]`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum FencingAction {
    Reboot,
    Off,
}

/// The table `[keys]`: secrets that all copies of a service must share.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Keys {
    pub horizon: Option<SpannedString>,
    pub heat: Option<SpannedString>,
    pub metadata: Option<SpannedString>,
}
