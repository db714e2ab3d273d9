//! The test behind a fence device's start and monitor operations.

use std::time::Duration;

use rota_fencing::{Action, Reply};
use tokio::time::Instant;

use crate::builtin::BuiltIn;
use crate::device::DeviceCall;
use crate::failure::DeviceFailure;
use crate::registry::Registry;
use crate::{cluster_glue, ipmi, redfish};

/// The result of [`Registry::monitor`].
#[derive(Debug)]
pub struct MonitorResult {
    /// The device's reply. A success is the power state if the test has read that.
    pub reply: Reply,
    /// Whether the device rejected the user name or password. External agents do not reveal this.
    pub is_login_rejected: bool,
}

impl From<Reply> for MonitorResult {
    fn from(reply: Reply) -> Self {
        Self { reply, is_login_rejected: false }
    }
}

impl Registry {
    /// Like [`Registry::run`] with [`Action::Monitor`], but tells a rejected login from other failures.
    pub async fn monitor(&self, call: &DeviceCall, deadline: Duration) -> MonitorResult {
        let expires_at = Instant::now() + deadline;
        if let Err(reply) = self.check_multi_host(call, deadline).await {
            return reply.into();
        }
        let translated = match cluster_glue::translate_call(call, expires_at).await {
            Ok(call) => call,
            Err(reply) => return reply.into(),
        };
        let (params, left) = (translated.params_with_plug(), || expires_at - Instant::now());
        let result = match BuiltIn::from_name(&translated.agent) {
            Some(BuiltIn::Ipmi) => ipmi::monitor(&params, expires_at).await,
            Some(BuiltIn::Redfish) => redfish::monitor(&params, expires_at).await,
            None => return self.run(call, Action::Monitor, left()).await.into(),
        };
        match result {
            // The host checks log in too, so they wait until the password is known to work.
            Ok(reply @ (Reply::Works | Reply::On | Reply::Off)) => {
                let checked = self.run_host_checks(call, Action::Monitor, left()).await;
                checked.err().unwrap_or(reply).into()
            }
            Ok(reply) => reply.into(),
            Err(failure) => MonitorResult {
                is_login_rejected: matches!(failure, DeviceFailure::LoginRejected(_)),
                reply: failure.into(),
            },
        }
    }
}
