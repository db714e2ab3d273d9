//! `fence_rota_redfish`: the built-in Redfish client, for iDRAC, iLO, OpenBMC and any other BMC with
//! `ComputerSystem.Reset`.
//!
//! Like the IPMI client, it has one deadline for the whole call, confirms "off" with two status queries, sends the
//! password only to the BMC, and reports the cause of every failure.
//!
//! - `about`, `options`: metadata and parameters
//! - `look`, `privilege`: testing a BMC and its account without changing the power state
//! - `power`: off, on, status
//! - `system`: selecting the system and its reset type
//! - `client`, `login`, `reason`: retries, authentication and response classification
//! - `http`, `trust`, `key`: transport and certificate verification
//! - `server`: a simulated BMC for the sandbox and for tests

mod about;
mod client;
mod http;
mod key;
mod login;
mod look;
mod options;
mod power;
mod privilege;
mod reason;
pub mod server;
mod system;
mod trust;

use std::collections::BTreeMap;
use std::time::Duration;

use rota_fencing::{Action, Reply};
use rota_ids::{NodeName, Text};
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, timeout_at};

pub use crate::compat::redfish_metadata as metadata;
pub use about::NAME;
pub(crate) use about::agent_metadata;
pub(crate) use options::PATIENCE;

use crate::Error;
use crate::device::Params;
use crate::failure::Failure;
use crate::limits::LOGOUT_TIME;
use crate::looked::Looked;
use client::Client;
use options::{Login, Options};

/// Runs one action on a BMC. `deadline` covers everything from name lookup to logout. Dropping the future cancels the
/// action, and the session is deleted soon afterwards.
pub async fn run(params: &Params, action: Action, deadline: Duration) -> Reply {
    let end = Instant::now() + deadline;
    let options = match Options::read(params) {
        Ok(options) => options,
        Err(why) => return Reply::Refused { why: why.to_string().into() },
    };
    if action == Action::Off && timeout_at(end, sleep(options.delay)).await.is_err() {
        return Reply::TimedOut { why: "the configured delay is longer than the timeout".into() };
    }
    carry_out(options, Task::Do(action), end).await.reply
}

/// Connects to the BMC as [`run`] would, but sends no power command.
pub async fn look(params: &Params, deadline: Duration) -> Looked {
    let end = Instant::now() + deadline;
    match Options::read(params) {
        Ok(options) => carry_out(options, Task::Look, end).await,
        Err(why) => Reply::Refused { why: why.to_string().into() }.into(),
    }
}

/// What a BMC is asked for.
#[derive(Clone, Copy)]
enum Task {
    Do(Action),
    Look,
}

async fn carry_out(options: Options, task: Task, end: Instant) -> Looked {
    let done = match options.login {
        Login::Basic => by_password(options, task, end).await,
        Login::Session => in_a_session(options, task, end).await,
    };
    done.unwrap_or_else(|failure| Reply::from(failure).into())
}

async fn by_password(options: Options, task: Task, end: Instant) -> Result<Looked, Failure> {
    act(&mut Client::new(options, end).await?, task).await
}

/// Runs in a separate task, so that the session is deleted even if the caller is cancelled.
async fn in_a_session(options: Options, task: Task, end: Instant) -> Result<Looked, Failure> {
    let (caller, caller_gone) = oneshot::channel::<()>();
    let task = tokio::spawn(async move {
        let mut bmc = Client::new(options, end - LOGOUT_TIME).await?;
        bmc.log_in().await?;
        let done = tokio::select! {
            done = act(&mut bmc, task) => done,
            _ = caller_gone => Err(Failure::TimeUp("cancelled by the requester".into())),
        };
        bmc.log_out(LOGOUT_TIME).await;
        done
    });
    let done = task.await;
    drop(caller);
    done.unwrap_or_else(|error| Err(Failure::Silent(error.to_string())))
}

async fn act(bmc: &mut Client, task: Task) -> Result<Looked, Failure> {
    let reply = match task {
        Task::Look => return bmc.examine().await,
        Task::Do(Action::Off) => bmc.off().await,
        Task::Do(Action::On) => bmc.on().await,
        Task::Do(Action::Status) => bmc.status().await,
        Task::Do(Action::Monitor) => bmc.monitor().await,
    };
    reply.map(Looked::from)
}

/// Validates parameters without contacting the BMC.
///
/// # Errors
/// The first missing or invalid parameter.
pub fn check(params: &Params) -> Result<(), Error> {
    Options::read(params).map(drop)
}

/// The systems of a BMC, named by their last path segment.
///
/// # Errors
/// If the BMC refuses or does not respond.
pub async fn list(params: &Params, deadline: Duration) -> Result<BTreeMap<NodeName, Text>, Error> {
    let end = Instant::now() + deadline;
    let options = Options::read(params)?;
    let systems = async { Client::new(options, end).await?.systems().await }.await;
    let systems = systems.map_err(|failure| Error::Agent {
        agent: NAME.into(),
        problem: Reply::from(failure).to_string().into(),
    })?;
    let names = systems.iter().map(|path| Text::from(system::name(path)));
    Ok(names.map(|name| (NodeName(name.clone()), name)).collect())
}
