//! Dispatch to the built-in fence devices.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_fencing::{Action, Reply};
use rota_system::process::metadata::Metadata;
use rota_types::{NodeName, Text};

use crate::device::Params;
use crate::preflight::PreflightReport;
use crate::{Error, ipmi, redfish};

/// A fence device that needs no external agent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BuiltIn {
    /// `fence_rota_ipmi`.
    Ipmi,
    /// `fence_rota_redfish`.
    Redfish,
}

impl BuiltIn {
    /// All built-in devices.
    pub const ALL: [Self; 2] = [Self::Ipmi, Self::Redfish];

    /// The device with this agent name.
    pub fn from_name(agent: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|device| device.name() == agent)
    }

    /// The agent name.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Ipmi => ipmi::NAME,
            Self::Redfish => redfish::NAME,
        }
    }

    /// The agent metadata.
    pub fn agent_metadata(self) -> Metadata {
        match self {
            Self::Ipmi => ipmi::agent_metadata(),
            Self::Redfish => redfish::agent_metadata(),
        }
    }

    /// Validates parameters without contacting the device.
    ///
    /// # Errors
    /// The first missing or invalid parameter.
    pub fn validate_params(self, params: &Params) -> Result<(), Error> {
        match self {
            Self::Ipmi => ipmi::validate_params(params),
            Self::Redfish => redfish::validate_params(params),
        }
    }

    /// Runs one action within the deadline.
    pub async fn run(self, params: &Params, action: Action, deadline: Duration) -> Reply {
        match self {
            Self::Ipmi => ipmi::run(params, action, deadline).await,
            Self::Redfish => redfish::run(params, action, deadline).await,
        }
    }

    /// Tests the device within the deadline, without changing the power state.
    pub(crate) async fn preflight(self, params: &Params, deadline: Duration) -> PreflightReport {
        match self {
            Self::Ipmi => ipmi::preflight(params, deadline).await,
            Self::Redfish => redfish::preflight(params, deadline).await,
        }
    }

    /// The hosts that the device controls, with their plug names.
    ///
    /// # Errors
    /// If the query fails.
    pub async fn list(
        self,
        params: &Params,
        deadline: Duration,
    ) -> Result<BTreeMap<NodeName, Text>, Error> {
        match self {
            Self::Ipmi => Ok(BTreeMap::new()),
            Self::Redfish => redfish::list(params, deadline).await,
        }
    }
}
