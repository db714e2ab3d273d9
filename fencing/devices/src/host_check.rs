//! Checks that a multi-host device distinguishes between hosts before it powers one off.
//!
//! With `pcmk_host_check=status`, the device is queried for the target's status. Many devices ignore the name and
//! always act on their only host. Such a device would power off the wrong host and confirm the fencing. It is therefore
//! also queried for a nonexistent host, and is trusted only if that query fails.

use std::time::Duration;

use rota_fencing::multi_host::{HOST_CHECK, MULTI_HOST, is_single_host};
use rota_fencing::{Action, Reply};
use rota_types::Text;
use tokio::time::{Instant, timeout};

use crate::device::DeviceCall;
use crate::limits::HOST_CHECK_ROUNDS;
use crate::registry::Registry;

/// The name of a nonexistent host.
const NONEXISTENT_HOST: &str = "rota-no-such-host";

impl Registry {
    /// Runs the checks that the device's `pcmk_host_check` mode requires before this action.
    pub(crate) async fn run_host_checks(
        &self,
        call: &DeviceCall,
        action: Action,
        deadline: Duration,
    ) -> Result<(), Reply> {
        self.check_multi_host(call, deadline).await?;
        if call.params.get(HOST_CHECK) != Some("status") {
            return Ok(());
        }
        match action {
            Action::Off => self.check_target_known(call, deadline).await,
            // Report the problem when the device starts, before fencing depends on it.
            Action::Monitor => self.check_distinguishes_hosts(call, deadline).await,
            Action::On | Action::Status => Ok(()),
        }
    }

    /// Checks that a device configured for several hosts can address each of them.
    ///
    /// # Errors
    /// The reply to return instead of running the action.
    pub(crate) async fn check_multi_host(
        &self,
        call: &DeviceCall,
        deadline: Duration,
    ) -> Result<(), Reply> {
        if call.params.get(HOST_CHECK) != Some(MULTI_HOST) {
            return Ok(());
        }
        // An agent that returns no metadata fails later anyway.
        let Ok(Ok(agent)) = timeout(deadline, self.agent_metadata(&call.agent)).await else {
            return Ok(());
        };
        let supports = |name: &str| agent.parameter(name).is_some();
        if !is_single_host(&call.agent, supports, |name| call.params.get(name)) {
            return Ok(());
        }
        let why = format!(
            "with these parameters {} acts on the same host for every target, but it is configured for several: \
             create one device for each",
            call.agent
        );
        Err(Reply::Refused { why: why.into() })
    }

    /// Checks that the device knows the target and distinguishes between hosts.
    ///
    /// # Errors
    /// The reply to return instead of fencing.
    pub async fn check_target_known(
        &self,
        call: &DeviceCall,
        deadline: Duration,
    ) -> Result<(), Reply> {
        let end = Instant::now() + deadline;
        for _ in 0..HOST_CHECK_ROUNDS {
            self.check_reports_status(call, end - Instant::now()).await?;
            self.check_distinguishes_hosts(call, end - Instant::now()).await?;
        }
        Ok(())
    }

    async fn check_reports_status(
        &self,
        call: &DeviceCall,
        deadline: Duration,
    ) -> Result<(), Reply> {
        let unknown = |why: Text| -> Text {
            format!("the device reports no status for {}: {why}", call.plug).into()
        };
        match self.run_unchecked(call, Action::Status, deadline).await {
            Reply::On | Reply::Off | Reply::Works | Reply::ProvenOff { .. } => Ok(()),
            Reply::Refused { why } => Err(Reply::Refused { why: unknown(why) }),
            Reply::Unreachable { why } => Err(Reply::Unreachable { why: unknown(why) }),
            Reply::TimedOut { why } => Err(Reply::TimedOut { why: unknown(why) }),
        }
    }

    async fn check_distinguishes_hosts(
        &self,
        call: &DeviceCall,
        deadline: Duration,
    ) -> Result<(), Reply> {
        let nonexistent = DeviceCall {
            target: Some(NONEXISTENT_HOST.into()),
            plug: NONEXISTENT_HOST.into(),
            ..call.clone()
        };
        match self.run_unchecked(&nonexistent, Action::Status, deadline).await {
            Reply::Refused { .. } | Reply::Unreachable { .. } => Ok(()),
            // Inconclusive: the device might have reported a status.
            Reply::TimedOut { why } => Err(Reply::TimedOut { why }),
            Reply::On | Reply::Off | Reply::Works | Reply::ProvenOff { .. } => {
                let why = "pcmk_host_check=status cannot be used: the device reports a status even for a host that \
                     does not exist. Name its host in pcmk_host_list";
                Err(Reply::Refused { why: why.into() })
            }
        }
    }
}
