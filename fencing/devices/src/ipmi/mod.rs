//! `fence_rota_ipmi`: the built-in IPMI v2.0 client (RMCP+, "lanplus").
//!
//! Recovery waits for fencing and relies on its result. This client therefore has one deadline for the whole call,
//! spawns no process, puts no password in an argument list, and confirms "off" with two status queries.
//!
//! - `options`: parameters
//! - `power`: off, on, status
//! - `look`: testing a BMC without changing the power state
//! - `session`, `handshake`, `net`: login, commands and retransmission
//! - `warm`: persistent sessions
//! - `rakp`, `packet`, `crypto`: messages, encoding and cryptography
//! - `server`: a simulated BMC for the sandbox and for tests

mod crypto;
mod handshake;
mod look;
mod net;
mod options;
mod packet;
mod power;
#[cfg(test)]
mod quirks;
mod rakp;
pub mod server;
mod session;
mod warm;

use std::time::Duration;

use rota_fencing::{Action, Reply};
use tokio::time::{Instant, sleep, timeout_at};

pub use crate::compat::ipmi_metadata as metadata;
pub use crypto::Suite;
pub(crate) use look::lets_anybody_in;
pub use look::look;
pub(crate) use options::DEFAULT_LOGIN_TIMEOUT;
pub use options::NAME;
pub(crate) use options::agent_metadata;
pub use warm::{KEEP_WARM_EVERY, keep_warm, keeps_session};

use crate::device::Params;
use crate::failure::Failure;
use options::Options;
use power::Bmc;
use session::Login;

/// Runs one action on a BMC. `deadline` covers everything from name lookup to the last status query.
pub async fn run(params: &Params, action: Action, deadline: Duration) -> Reply {
    let end = Instant::now() + deadline;
    if let Ok(Options { delay, .. }) = Options::read(params)
        && action == Action::Off
        && !delay.is_zero()
        && timeout_at(end, sleep(delay)).await.is_err()
    {
        return Reply::TimedOut { why: "the configured delay is longer than the timeout".into() };
    }
    match login(params, end).await {
        Ok(login) => act(&login, action, end).await.unwrap_or_else(Reply::from),
        Err(reply) => reply,
    }
}

/// Resolves the parameters to an address and credentials, or returns the failure reply.
async fn login(params: &Params, end: Instant) -> Result<Login, Reply> {
    let options =
        Options::read(params).map_err(|why| Reply::Refused { why: why.to_string().into() })?;
    match timeout_at(end, options.logins()).await {
        Ok(Ok(logins)) => Ok(first_reachable(logins, end).await),
        Ok(Err(error)) => Err(Reply::Unreachable { why: error.to_string().into() }),
        Err(_) => Err(Reply::TimedOut { why: "looking up the BMC's name".into() }),
    }
}

/// The first of a name's addresses that answers, or else the first. A whole action uses one address, so that the
/// power state is read where the power was switched.
async fn first_reachable(mut logins: Vec<Login>, end: Instant) -> Login {
    if logins.len() > 1 {
        for login in &logins {
            if net::answers(login.address, end).await {
                return login.clone();
            }
        }
    }
    logins.swap_remove(0)
}

async fn act(login: &Login, action: Action, end: Instant) -> Result<Reply, Failure> {
    let mut bmc = Bmc::new(login, end);
    let result = match action {
        Action::Off => {
            bmc.begin_with(warm::take(login));
            bmc.off().await
        }
        Action::On => bmc.on().await,
        Action::Status => bmc.status().await,
        Action::Monitor => bmc.status().await.map(|_| Reply::Works),
    };
    bmc.close().await;
    result
}

/// Validates parameters without contacting the BMC.
pub fn check(params: &Params) -> Result<(), crate::Error> {
    Options::read(params).map(drop)
}
