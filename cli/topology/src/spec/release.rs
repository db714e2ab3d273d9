//! Releases of OpenStack and RabbitMQ.

use std::fmt;

use serde::Deserialize;

use super::Distribution;
use super::values::Scalar;

/// The number and name of each supported OpenStack release, oldest first.
const RELEASES: [(&str, &str); 9] = [
    ("2022.2", "zed"),
    ("2023.1", "antelope"),
    ("2023.2", "bobcat"),
    ("2024.1", "caracal"),
    ("2024.2", "dalmatian"),
    ("2025.1", "epoxy"),
    ("2025.2", "flamingo"),
    ("2026.1", "gazpacho"),
    ("2026.2", "hibiscus"),
];

/// Why a release is invalid.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ReleaseError {
    #[error("'{0}' is not a supported OpenStack release: use \"zed\", or \"2023.1\" to \"2026.2\"")]
    OpenStack(String),
    #[error("'{0}' is not a release of RabbitMQ 3 or 4, such as \"4.1\"")]
    RabbitMq(String),
}

/// An OpenStack release, written as its number or name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(try_from = "Scalar")]
pub(crate) struct Release(usize);

impl Release {
    /// Debian 12's release.
    pub const ZED: Self = Self(0);
    /// The first release that can replicate reply and fanout queues.
    pub const CARACAL: Self = Self(3);
    /// Debian 13's release, and the first whose Neutron needs separate workers beside a WSGI API.
    pub const EPOXY: Self = Self(5);
    /// The first release without the programs `neutron-server`, `nova-api`, `heat-api` and `heat-api-cfn`.
    pub const FLAMINGO: Self = Self(6);
    /// The first release whose cache backends share the option `socket_timeout`.
    pub const GAZPACHO: Self = Self(7);
    /// The first release without Glance's standalone API.
    pub const HIBISCUS: Self = Self(8);

    /// Whether a test starts this release's services from the distribution's packages.
    pub fn is_tested_on(self, distribution: Distribution) -> bool {
        distribution == Distribution::Debian && [Self::ZED, Self::EPOXY].contains(&self)
    }
}

impl fmt::Display for Release {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(RELEASES[self.0].0)
    }
}

impl TryFrom<Scalar> for Release {
    type Error = ReleaseError;

    fn try_from(Scalar(text): Scalar) -> Result<Self, ReleaseError> {
        let is_meant =
            |(number, name): &(&str, &str)| *number == text || name.eq_ignore_ascii_case(&text);
        RELEASES.iter().position(is_meant).map(Self).ok_or(ReleaseError::OpenStack(text))
    }
}

/// RabbitMQ's major release.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(try_from = "Scalar")]
pub(crate) enum RabbitMqRelease {
    #[default]
    Three,
    Four,
}

impl TryFrom<Scalar> for RabbitMqRelease {
    type Error = ReleaseError;

    fn try_from(Scalar(text): Scalar) -> Result<Self, ReleaseError> {
        let numbers: Result<Vec<u16>, _> = text.split('.').map(str::parse).collect();
        match numbers.as_deref() {
            Ok([3, ..]) => Ok(Self::Three),
            Ok([4, ..]) => Ok(Self::Four),
            _ => Err(ReleaseError::RabbitMq(text)),
        }
    }
}
