//! `fence_rota_ipmi`: the built-in IPMI v2.0 client (RMCP+, "lanplus").
//!
//! Recovery waits for fencing and relies on its result. This client therefore has one deadline for the whole call,
//! spawns no process, puts no password in an argument list, and confirms "off" with two status queries.
//!
//! - `options`: parameters
//! - `power`: off, on, status
//! - `look`: testing a BMC without changing the power state
//! - `session`, `handshake`, `net`: login, commands and retransmission
//! - `persistent_sessions`: persistent sessions
//! - `rakp`, `packet`, `crypto`: messages, encoding and cryptography
//! - `server`: a simulated BMC for the sandbox and for tests

mod crypto;
mod handshake;
mod net;
mod options;
mod packet;
mod persistent_sessions;
mod power;
mod preflight;
#[cfg(test)]
mod quirks;
mod rakp;
pub mod server;
mod session;

use std::time::Duration;

use rota_fencing::{Action, Reply};
use tokio::time::{Instant, sleep, timeout_at};

pub use crypto::CipherSuite;
pub use options::NAME;
pub(crate) use options::{DEFAULT_LOGIN_TIMEOUT, agent_metadata};
pub use persistent_sessions::{SESSION_REFRESH_INTERVAL, keeps_session, refresh_sessions};
pub(crate) use preflight::accepts_cipher_zero;
pub use preflight::preflight;

use crate::device::Params;
use crate::failure::DeviceFailure;
use options::Options;
use power::BmcClient;
use session::LoginConfig;

/// Runs one action on a BMC. `deadline` covers everything from name lookup to the last status query.
pub async fn run(params: &Params, action: Action, deadline: Duration) -> Reply {
    let expires_at = Instant::now() + deadline;
    if let Ok(Options { delay, .. }) = Options::from_params(params)
        && action == Action::Off
        && !delay.is_zero()
        && timeout_at(expires_at, sleep(delay)).await.is_err()
    {
        return Reply::TimedOut { why: "the configured delay is longer than the timeout".into() };
    }
    match resolve_login(params, expires_at).await {
        Ok(login) => run_action(&login, action, expires_at).await.unwrap_or_else(Reply::from),
        Err(reply) => reply,
    }
}

/// Tests the BMC with a status query, and keeps the kind of a failure.
pub(crate) async fn monitor(params: &Params, expires_at: Instant) -> Result<Reply, DeviceFailure> {
    match resolve_login(params, expires_at).await {
        Ok(login) => run_action(&login, Action::Status, expires_at).await,
        Err(reply) => Ok(reply),
    }
}

/// Resolves the parameters to an address and credentials, or returns the failure reply.
async fn resolve_login(params: &Params, expires_at: Instant) -> Result<LoginConfig, Reply> {
    let options = Options::from_params(params)
        .map_err(|why| Reply::Refused { why: why.to_string().into() })?;
    match timeout_at(expires_at, options.resolve_logins()).await {
        Ok(Ok(logins)) => Ok(first_reachable(logins, expires_at).await),
        Ok(Err(error)) => Err(Reply::Unreachable { why: error.to_string().into() }),
        Err(_) => Err(Reply::TimedOut { why: "looking up the BMC's name".into() }),
    }
}

/// Picks the first of the BMC's addresses that answers, or the first in the list if none does. A whole action uses one
/// address, so that the power state is read where the power was switched.
async fn first_reachable(mut logins: Vec<LoginConfig>, expires_at: Instant) -> LoginConfig {
    if logins.len() > 1 {
        for login in &logins {
            if net::is_reachable(login.address, expires_at).await {
                return login.clone();
            }
        }
    }
    logins.swap_remove(0)
}

async fn run_action(
    login: &LoginConfig,
    action: Action,
    expires_at: Instant,
) -> Result<Reply, DeviceFailure> {
    let mut bmc = BmcClient::new(login, expires_at);
    let result = match action {
        Action::Off => {
            bmc.reuse_session(persistent_sessions::take_session(login));
            bmc.power_off().await
        }
        Action::On => bmc.power_on().await,
        Action::Status => bmc.status().await,
        Action::Monitor => bmc.status().await.map(|_| Reply::Works),
    };
    bmc.close().await;
    result
}

/// Validates parameters without contacting the BMC.
pub fn validate_params(params: &Params) -> Result<(), crate::Error> {
    Options::from_params(params).map(drop)
}
