//! Checks that a multi-host device distinguishes between hosts before it powers one off.
//!
//! With `pcmk_host_check=status`, the device is queried for the target's status. Many devices ignore the name and
//! always act on their only host. Such a device would power off the wrong host and confirm the fencing. It is therefore
//! also queried for a nonexistent host, and is trusted only if that query fails.

use std::time::Duration;

use rota_fencing::several::{HOST_CHECK, SEVERAL, has_one_host};
use rota_fencing::{Action, Reply};
use rota_ids::Text;
use tokio::time::{Instant, timeout};

use crate::device::DeviceCall;
use crate::limits::KNOWN_ASKED;
use crate::registry::Registry;

/// The name of a nonexistent host.
const NOBODY: &str = "rota-no-such-host";

impl Registry {
    /// Runs the checks that the device's `pcmk_host_check` mode requires before this action.
    pub(crate) async fn fits(
        &self,
        call: &DeviceCall,
        action: Action,
        deadline: Duration,
    ) -> Result<(), Reply> {
        self.may_have_several(call, deadline).await?;
        if call.params.get(HOST_CHECK) != Some("status") {
            return Ok(());
        }
        match action {
            Action::Off => self.knows(call, deadline).await,
            // Report the problem when the device starts, before fencing depends on it.
            Action::Monitor => self.tells_hosts_apart(call, deadline).await,
            Action::On | Action::Status => Ok(()),
        }
    }

    /// Checks that a device configured for several hosts can address each of them.
    ///
    /// # Errors
    /// The reply to return instead of running the action.
    pub(crate) async fn may_have_several(
        &self,
        call: &DeviceCall,
        deadline: Duration,
    ) -> Result<(), Reply> {
        if call.params.get(HOST_CHECK) != Some(SEVERAL) {
            return Ok(());
        }
        // An agent that returns no metadata fails later anyway.
        let Ok(Ok(agent)) = timeout(deadline, self.agent_metadata(&call.agent)).await else {
            return Ok(());
        };
        let takes = |name: &str| agent.parameter(name).is_some();
        if !has_one_host(&call.agent, takes, |name| call.params.get(name)) {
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
    pub async fn knows(&self, call: &DeviceCall, deadline: Duration) -> Result<(), Reply> {
        let end = Instant::now() + deadline;
        for _ in 0..KNOWN_ASKED {
            self.has_a_state(call, end - Instant::now()).await?;
            self.tells_hosts_apart(call, end - Instant::now()).await?;
        }
        Ok(())
    }

    async fn has_a_state(&self, call: &DeviceCall, deadline: Duration) -> Result<(), Reply> {
        let unknown = |why: Text| -> Text {
            format!("the device reports no status for {}: {why}", call.plug).into()
        };
        match self.act(call, Action::Status, deadline).await {
            Reply::On | Reply::Off | Reply::Works | Reply::ProvenOff { .. } => Ok(()),
            Reply::Refused { why } => Err(Reply::Refused { why: unknown(why) }),
            Reply::Unreachable { why } => Err(Reply::Unreachable { why: unknown(why) }),
            Reply::TimedOut { why } => Err(Reply::TimedOut { why: unknown(why) }),
        }
    }

    async fn tells_hosts_apart(&self, call: &DeviceCall, deadline: Duration) -> Result<(), Reply> {
        let nobody =
            DeviceCall { target: Some(NOBODY.into()), plug: NOBODY.into(), ..call.clone() };
        match self.act(&nobody, Action::Status, deadline).await {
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
