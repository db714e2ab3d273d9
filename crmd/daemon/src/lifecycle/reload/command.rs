//! `rotad reload`: replaces the running daemon, and returns when the new daemon answers requests.
//!
//! During an upgrade, the reload command is newer than the running daemon. It therefore relies only on SIGHUP, and on
//! `exec` closing the daemon's connections.

use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use rota_engine::level::{FLOOR, LATEST};
use rota_rpc::admin::admin_client::AdminClient;
use rota_rpc::admin::{AgreedReply, AgreedRequest};
use rota_settings::reload::{Lock, Locks, REFUSAL_FILE, START_TIMEOUT};
use rota_settings::{ConfigDir, Settings};
use tokio::net::UnixStream;
use tokio::time::{sleep, timeout};

use super::POLL_INTERVAL;
use crate::config;
use crate::lifecycle::start;
use crate::rpc::connect_local;

/// How long the daemon may take to re-execute, including checking the new binary and draining writes.
const EXEC_TIMEOUT: Duration = Duration::from_secs(45);

/// Runs `rotad reload`, and prints the error if it fails.
pub fn run(config: &Path) -> ExitCode {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    match runtime
        .context("could not initialise rotad's networking and timers")
        .and_then(|it| it.block_on(reload(config)))
    {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("rotad: reload failed: {error:#}");
            ExitCode::FAILURE
        }
    }
}

async fn reload(config: &Path) -> Result<()> {
    let directory = ConfigDir::new(config);
    let Settings { run_dir: next_run_dir, node, .. } = config::read(&directory)?;
    let run_dir =
        directory.last_settings().map_or_else(|_| next_run_dir.clone(), |last| last.run_dir);
    let (socket, refusal) = (run_dir.join("rota.sock"), run_dir.join(REFUSAL_FILE));
    let not_running = || format!("rotad is not running at {}", socket.display());
    ensure!(socket.exists(), not_running());
    let locks = Locks::for_socket(&socket);
    let _command = locks
        .acquire(&[Lock::Command], EXEC_TIMEOUT)
        .context("cannot reload rotad: could not lock the file reload.lock")?;
    while locks.is_held(Lock::Starting) {
        sleep(POLL_INTERVAL).await;
    }
    let (mut connection, pid) = connect(&socket).await.with_context(not_running)?;
    let before =
        wait_until_serving(&socket, pid).await.context("could not query the running daemon")?;
    // A daemon of this release shows a lower level while it imports its store.
    let is_importing = before.nodes.iter().any(|it| it.name == node && it.level == Some(LATEST));
    start::check_startup(
        config,
        Some(if is_importing { before.level.max(FLOOR) } else { before.level }),
    )?;
    check_remote_versions(&before)?;

    // Remove the refusal file of an earlier reload; it usually does not exist.
    let _ = std::fs::remove_file(&refusal);
    kill(pid, Signal::SIGHUP).with_context(|| format!("could not send SIGHUP to process {pid}"))?;
    let mut sink = tokio::io::sink();
    tokio::select! {
        _ = tokio::io::copy(&mut connection, &mut sink) => {}
        reason = wait_for_file(&refusal) => bail!("the running daemon continues: {reason}"),
        () = sleep(EXEC_TIMEOUT) => bail!(
            "the daemon was not replaced within {} s; see its log ('journalctl -u rotad')",
            EXEC_TIMEOUT.as_secs()
        ),
    }
    wait_until_serving(&next_run_dir.join("rota.sock"), pid)
        .await
        .context("could not get the status of the reloaded daemon")
        .map(drop)
}

/// The feature level says nothing about remote nodes, and this release does not speak the protocol of the first ones.
fn check_remote_versions(cluster: &AgreedReply) -> Result<()> {
    match cluster.remote_versions.iter().find(|(version, _)| version.starts_with("0.2.")) {
        Some((version, count)) => bail!(
            "{count} remote nodes run Rota {version}, which this release does not support; upgrade them first, and restart the containers of bundles"
        ),
        None => Ok(()),
    }
}

async fn connect(socket: &Path) -> Result<(UnixStream, Pid)> {
    let connection = UnixStream::connect(socket).await?;
    // Reject pid 0, for which `kill` would signal our own process group.
    let pid = connection.peer_cred()?.pid().filter(|pid| *pid > 0);
    Ok((
        connection,
        Pid::from_raw(pid.context(
            "cannot signal rotad to reload: the daemon is in another PID namespace (such as a \
         container); run the command there",
        )?),
    ))
}

async fn wait_for_file(path: &Path) -> String {
    loop {
        match std::fs::read_to_string(path) {
            Ok(text) => return text,
            Err(_) => sleep(POLL_INTERVAL).await,
        }
    }
}

async fn wait_until_serving(socket: &Path, pid: Pid) -> Result<AgreedReply> {
    let poll = async {
        loop {
            let reply = query_settings(socket).await;
            // Check the pid after the query: the reply may come from a daemon that the supervisor restarted.
            ensure!(kill(pid, None).is_ok(), "rotad exited; see its log ('journalctl -u rotad')");
            match reply {
                Some(reply) => return Ok(reply),
                None => sleep(POLL_INTERVAL).await,
            }
        }
    };
    let timeout_message = || format!("rotad gave no answer within {} s", START_TIMEOUT.as_secs());
    timeout(START_TIMEOUT, poll).await.ok().with_context(timeout_message)?
}

/// Queries the cluster settings. A reply proves that the daemon's event loop is running.
async fn query_settings(socket: &Path) -> Option<AgreedReply> {
    let reply = AdminClient::new(connect_local(socket).await?).agreed(AgreedRequest {}).await;
    reply.ok().map(tonic::Response::into_inner)
}
