//! Tests everything that fencing needs from a device, except the power command itself.

use std::time::Duration;

use rota_fencing::multi_host::NODE_NAME;
use rota_fencing::{Action, Reply};
use rota_types::Text;
use tokio::time::Instant;

use crate::agent::{NO_STATUS, refuse_if_needs_corosync};
use crate::builtin::BuiltIn;
use crate::device::{DeviceCall, Params};
use crate::ipmi;
use crate::metadata::is_trusted;
use crate::registry::Registry;

/// The result of a device test.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PreflightReport {
    /// The power state, or why it is not known.
    pub reply: Reply,
    /// The round-trip time of one request in an open session.
    pub round_trip: Option<Duration>,
    /// The connection details: cipher suite and privilege, or certificate.
    pub session: Option<Text>,
    /// Warnings about a device that responds.
    pub warnings: Vec<Text>,
}

impl From<Reply> for PreflightReport {
    fn from(reply: Reply) -> Self {
        Self { reply, round_trip: None, session: None, warnings: Vec::new() }
    }
}

/// The warning for a BMC that accepts cipher suite 0.
pub(crate) const CIPHER_ZERO_WARNING: &str = "the BMC accepts cipher suite 0, so anyone who can reach it can power this host off \
     without a password. Disable that suite in the BMC's settings";

/// The parameter that overrides the agent action used for power status queries.
const STATUS_ACTION_PARAM: &str = "pcmk_status_action";

/// Agent parameters that disable certificate verification.
const INSECURE_TLS_PARAMS: [&str; 2] = ["ssl_insecure", "tls_insecure"];

/// The agent parameter that reports a host unknown to the device as off.
pub(crate) const MISSING_AS_OFF: &str = "missing_as_off";

impl Registry {
    /// Tests a device within the deadline, without changing the power state.
    pub async fn preflight(&self, call: &DeviceCall, deadline: Duration) -> PreflightReport {
        let expires_at = Instant::now() + deadline;
        if let Err(reply) = self.check_multi_host(call, deadline).await {
            return reply.into();
        }
        let uses_status_check = call.params.get("pcmk_host_check") == Some("status");
        if uses_status_check
            && call.target.is_some()
            && let Err(reply) = self.check_target_known(call, deadline).await
        {
            return reply.into();
        }
        let call = &match crate::cluster_glue::translate_call(call, expires_at).await {
            Ok(call) => call,
            Err(reply) => return reply.into(),
        };
        let left = expires_at - Instant::now();
        match (BuiltIn::from_name(&call.agent), &call.target) {
            (Some(device), Some(_)) => device.preflight(&call.params_with_plug(), left).await,
            (Some(_), None) => self.run(call, Action::Monitor, left).await.into(),
            (None, _) => self.preflight_external(call, expires_at).await,
        }
    }

    async fn preflight_external(&self, call: &DeviceCall, expires_at: Instant) -> PreflightReport {
        if let Some(refused) = refuse_if_needs_corosync(&call.agent) {
            return refused.into();
        }
        let metadata = match self.agent_metadata(&call.agent).await {
            Ok(metadata) => metadata,
            Err(error) => return Reply::Unreachable { why: error.to_string().into() }.into(),
        };
        let has_state =
            metadata.supports_action("status") || call.params.get(STATUS_ACTION_PARAM).is_some();
        if !has_state && !is_trusted(&metadata) {
            return Reply::Refused { why: format!("{} {NO_STATUS}", call.agent).into() }.into();
        }
        let has_state = has_state && call.target.is_some();
        let action = if has_state { Action::Status } else { Action::Monitor };
        let mut report =
            PreflightReport::from(self.run(call, action, expires_at - Instant::now()).await);
        let is_set = |name: &&str| call.params.get(name).is_some_and(|value| !is_falsy(value));
        if let Some(name) = INSECURE_TLS_PARAMS.iter().find(|name| is_set(name)) {
            report.warnings.push(format!("the BMC's certificate is not verified ({name})").into());
        }
        if is_set(&MISSING_AS_OFF) {
            let why = format!(
                "a host that the device does not know counts as off ({MISSING_AS_OFF}): a renamed or moved host would be \
                 recovered while it is running"
            );
            report.warnings.push(why.into());
        }
        // Recognise IPMI agents by their parameters, because their names vary by vendor.
        let speaks_ipmi = ["cipher", "lanplus"].iter().all(|p| metadata.parameter(p).is_some());
        if speaks_ipmi && ipmi::accepts_cipher_zero(&call.params, expires_at).await {
            report.warnings.push(CIPHER_ZERO_WARNING.into());
        }
        report
    }
}

/// Whether fence agents read the value as false.
pub(crate) fn is_falsy(value: &str) -> bool {
    matches!(value.to_ascii_lowercase().as_str(), "" | "0" | "no" | "off" | "false")
}

impl DeviceCall {
    /// The device parameters with the target's `plug` added, unless a plug or port is already configured.
    pub(crate) fn params_with_plug(&self) -> Params {
        let mut params = self.params.clone();
        if let Some(target) = &self.target
            && params.get("plug").or(params.get("port")).is_none()
        {
            params.set("plug", &self.plug);
            if params.get(NODE_NAME).is_none() {
                params.set(NODE_NAME, target.as_str());
            }
        }
        params
    }
}
