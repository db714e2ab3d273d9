//! Before a device of several hosts switches one off: does it tell them apart at all?
//!
//! With `pcmk_host_check=status` it is asked whether it knows the host.
//!
//! Many devices have one host and do not look at names: asked for any, they tell of that one. Such a
//! device would shoot its host in place of every other, and the shot would pass for a proof. So it is
//! also asked for a host that nobody has, and believed only if it does not know that one.

use std::time::Duration;

use rota_fencing::several::{HOST_CHECK, SEVERAL, has_one_host};
use rota_fencing::{Action, Reply};
use rota_ids::Text;
use tokio::time::{Instant, timeout};

use crate::device::DeviceCall;
use crate::limits::KNOWN_ASKED;
use crate::registry::Registry;

/// A host that nobody has.
const NOBODY: &str = "rota-no-such-host";

impl Registry {
    /// Whether a device may do this, which depends on how it knows its hosts.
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
            // Said when the device starts, not when it is needed.
            Action::Monitor => self.tells_hosts_apart(call, deadline).await,
            Action::On | Action::Status => Ok(()),
        }
    }

    /// Whether a device that was told of several hosts can act on each of them.
    ///
    /// # Errors
    /// The reply that whatever it is asked for deserves instead.
    pub(crate) async fn may_have_several(
        &self,
        call: &DeviceCall,
        deadline: Duration,
    ) -> Result<(), Reply> {
        if call.params.get(HOST_CHECK) != Some(SEVERAL) {
            return Ok(());
        }
        // An agent that does not describe itself fails by itself.
        let Ok(Ok(agent)) = timeout(deadline, self.metadata(&call.agent)).await else {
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

    /// Whether a device knows the target of this call, and tells hosts apart.
    ///
    /// # Errors
    /// The reply that an order to fence it deserves instead.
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
            // Perhaps it would have had a state.
            Reply::TimedOut { why } => Err(Reply::TimedOut { why }),
            Reply::On | Reply::Off | Reply::Works | Reply::ProvenOff { .. } => {
                let why = "pcmk_host_check=status cannot be used: the device reports a status even for a host that \
                     does not exist. Name its host in pcmk_host_list";
                Err(Reply::Refused { why: why.into() })
            }
        }
    }
}
