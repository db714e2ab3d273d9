//! `fence_rota_redfish`: the built-in Redfish client, for iDRAC, iLO, OpenBMC and any other BMC with
//! `ComputerSystem.Reset`.
//!
//! Like the IPMI client, it has one deadline for the whole call, confirms "off" with two status queries, sends the
//! password only to the BMC, and reports the cause of every failure.
//!
//! - `agent_metadata`, `options`: metadata and parameters
//! - `look`, `privilege`: testing a BMC and its account without changing the power state
//! - `power`, `off_state`: off, on, status, and what counts as off
//! - `system`: selecting the system and its reset type
//! - `client`, `login`, `response`: retries, authentication and response classification
//! - `http`, `trust`, `tls_signature`: transport and certificate verification
//! - `server`: a simulated BMC for the sandbox and for tests

mod agent_metadata;
mod client;
mod http;
mod login;
mod off_state;
mod options;
mod power;
mod preflight;
mod privilege;
mod response;
pub mod server;
mod system;
mod tls_signature;
mod trust;

use std::collections::BTreeMap;
use std::time::Duration;

use rota_fencing::{Action, Reply};
use rota_types::{NodeName, Text};
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, timeout_at};

pub use agent_metadata::NAME;
pub(crate) use agent_metadata::agent_metadata;
pub(crate) use options::DEFAULT_LOGIN_TIMEOUT;

use crate::Error;
use crate::device::Params;
use crate::failure::DeviceFailure;
use crate::limits::LOGOUT_TIME;
use crate::preflight::PreflightReport;
use client::Client;
use options::{AuthMethod, Options};

/// Runs one action on a BMC. `deadline` covers everything from name lookup to logout. Dropping the future cancels the
/// action, and the session is deleted soon afterwards.
pub async fn run(params: &Params, action: Action, deadline: Duration) -> Reply {
    let expires_at = Instant::now() + deadline;
    let options = match Options::from_params(params) {
        Ok(options) => options,
        Err(why) => return Reply::Refused { why: why.to_string().into() },
    };
    if action == Action::Off && timeout_at(expires_at, sleep(options.delay)).await.is_err() {
        return Reply::TimedOut { why: "the configured delay is longer than the timeout".into() };
    }
    let result = authenticate_and_run(options, Task::Run(action), expires_at).await;
    result.map_or_else(Reply::from, |report| report.reply)
}

/// Runs [`Action::Monitor`], and keeps the kind of a failure.
pub(crate) async fn monitor(params: &Params, expires_at: Instant) -> Result<Reply, DeviceFailure> {
    let options =
        Options::from_params(params).map_err(|why| DeviceFailure::Refused(why.to_string()))?;
    Ok(authenticate_and_run(options, Task::Run(Action::Monitor), expires_at).await?.reply)
}

/// Connects to the BMC as [`run`] would, but sends no power command.
pub async fn preflight(params: &Params, deadline: Duration) -> PreflightReport {
    let expires_at = Instant::now() + deadline;
    match Options::from_params(params) {
        Ok(options) => authenticate_and_run(options, Task::Preflight, expires_at)
            .await
            .unwrap_or_else(|failure| Reply::from(failure).into()),
        Err(why) => Reply::Refused { why: why.to_string().into() }.into(),
    }
}

/// The work to do on a BMC: a fencing action or a device test.
#[derive(Clone, Copy)]
enum Task {
    Run(Action),
    Preflight,
}

async fn authenticate_and_run(
    options: Options,
    task: Task,
    expires_at: Instant,
) -> Result<PreflightReport, DeviceFailure> {
    match options.auth_method {
        AuthMethod::Basic => run_with_basic_auth(options, task, expires_at).await,
        AuthMethod::Session => run_in_session(options, task, expires_at).await,
    }
}

async fn run_with_basic_auth(
    options: Options,
    task: Task,
    expires_at: Instant,
) -> Result<PreflightReport, DeviceFailure> {
    run_task(&mut Client::new(options, expires_at).await?, task).await
}

/// Runs in a separate task, so that the session is deleted even if the caller is cancelled.
async fn run_in_session(
    options: Options,
    task: Task,
    expires_at: Instant,
) -> Result<PreflightReport, DeviceFailure> {
    let (caller, caller_gone) = oneshot::channel::<()>();
    let task = tokio::spawn(async move {
        let mut bmc = Client::new(options, expires_at - LOGOUT_TIME).await?;
        bmc.log_in().await?;
        let result = tokio::select! {
            result = run_task(&mut bmc, task) => result,
            _ = caller_gone => Err(DeviceFailure::TimedOut("cancelled by the requester".into())),
        };
        bmc.log_out(LOGOUT_TIME).await;
        result
    });
    let result = task.await;
    drop(caller);
    result.unwrap_or_else(|error| Err(DeviceFailure::Unreachable(error.to_string())))
}

async fn run_task(bmc: &mut Client, task: Task) -> Result<PreflightReport, DeviceFailure> {
    let reply = match task {
        Task::Preflight => return bmc.preflight().await,
        Task::Run(Action::Off) => bmc.power_off().await,
        Task::Run(Action::On) => bmc.power_on().await,
        Task::Run(Action::Status) => bmc.status().await,
        Task::Run(Action::Monitor) => bmc.monitor().await,
    };
    reply.map(PreflightReport::from)
}

/// Validates parameters without contacting the BMC.
///
/// # Errors
/// The first missing or invalid parameter.
pub fn validate_params(params: &Params) -> Result<(), Error> {
    Options::from_params(params).map(drop)
}

/// The systems of a BMC, named by their last path segment.
///
/// # Errors
/// If the BMC refuses or does not respond.
pub async fn list(params: &Params, deadline: Duration) -> Result<BTreeMap<NodeName, Text>, Error> {
    let expires_at = Instant::now() + deadline;
    let options = Options::from_params(params)?;
    let systems = async { Client::new(options, expires_at).await?.system_paths().await }.await;
    let systems = systems.map_err(|failure| Error::Agent {
        agent: NAME.into(),
        problem: Reply::from(failure).to_string().into(),
    })?;
    let names = systems.iter().map(|path| Text::from(system::system_name(path)));
    Ok(names.map(|name| (NodeName(name.clone()), name)).collect())
}
