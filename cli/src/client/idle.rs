//! Waiting until the cluster has nothing left to do.

use std::time::{Duration, Instant};

use rota_wire::admin::WaitRequest;

use super::{Client, answer, is_cut_short, millis};
use crate::error::Error;

/// How long to wait for the supervisor to restart a crashed daemon.
const BACK_WITHIN: Duration = Duration::from_secs(10);

/// The delay between reconnection attempts.
const ASKS_AGAIN_AFTER: Duration = Duration::from_millis(100);

impl Client {
    /// Waits until the cluster is idle, even across a daemon restart: the caller may still have to remove temporary
    /// constraints that keep a service down.
    ///
    /// # Errors
    /// On timeout; the message lists the pending actions.
    pub fn wait_idle(&mut self, patience: Duration) -> Result<(), Error> {
        let began = Instant::now();
        let mut went: Option<Instant> = None;
        let reply = loop {
            let timeout_ms = millis(patience.saturating_sub(began.elapsed()));
            let status =
                match self.runtime.block_on(self.admin.wait_idle(WaitRequest { timeout_ms })) {
                    Ok(reply) => break reply.into_inner(),
                    Err(status) => status,
                };
            if is_cut_short(&status) {
                went = Some(Instant::now());
            }
            if began.elapsed() >= patience || went.is_none_or(|at| at.elapsed() >= BACK_WITHIN) {
                return Err(answer(status));
            }
            std::thread::sleep(ASKS_AGAIN_AFTER);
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
