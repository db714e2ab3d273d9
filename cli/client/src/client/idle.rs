//! Waiting until the cluster has nothing left to do.

use std::time::{Duration, Instant};

use rota_edit::error::Error;
use rota_rpc::admin::WaitRequest;

use super::{Client, convert_rpc_error, is_connection_lost, millis};

/// How long to wait for the supervisor to restart a crashed daemon.
const RESTART_TIMEOUT: Duration = Duration::from_secs(10);

/// The delay between reconnection attempts.
const RECONNECT_DELAY: Duration = Duration::from_millis(100);

impl Client {
    /// Waits until the cluster is idle, even across a daemon restart: the caller may still have to remove temporary
    /// constraints that keep a service down.
    ///
    /// # Errors
    /// On timeout; the message lists the pending actions.
    pub fn wait_idle(&mut self, timeout: Duration) -> Result<(), Error> {
        let started_at = Instant::now();
        let mut disconnected_at: Option<Instant> = None;
        let reply = loop {
            let timeout_ms = millis(timeout.saturating_sub(started_at.elapsed()));
            let status =
                match self.runtime.block_on(self.admin.wait_idle(WaitRequest { timeout_ms })) {
                    Ok(reply) => break reply.into_inner(),
                    Err(status) => status,
                };
            if is_connection_lost(&status) {
                disconnected_at = Some(Instant::now());
            }
            if started_at.elapsed() >= timeout
                || disconnected_at.is_none_or(|at| at.elapsed() >= RESTART_TIMEOUT)
            {
                return Err(convert_rpc_error(status));
            }
            std::thread::sleep(RECONNECT_DELAY);
        };
        if reply.idle {
            return Ok(());
        }
        let pending = if reply.pending.is_empty() {
            "this node does not know the pending actions; run 'rota status' on the DC".to_owned()
        } else {
            reply.pending
        };
        Err(Error::TimedOut(format!("timed out while actions are still pending: {pending}")))
    }
}
