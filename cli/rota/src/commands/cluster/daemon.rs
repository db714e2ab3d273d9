//! Starting the daemon on this host.

use std::io::ErrorKind;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use rota_client::client::{Client, socket_path};
use rota_client::host::daemon_log;
use rota_client::out;
use rota_edit::error::Error;
use rota_settings::ConfigDir;
use rota_status::NodeCondition;

use super::{sibling_program, systemd};

/// How long a daemon may keep answering after its node has left the cluster.
const EXIT_TIMEOUT: Duration = Duration::from_secs(3);

/// How long a daemon may take to answer after its start.
const START_TIMEOUT: Duration = Duration::from_secs(15);

/// Whether a daemon is running and not about to exit. One that has just left the cluster still answers briefly.
pub(super) fn is_daemon_running(socket: &Path) -> bool {
    let deadline = Instant::now() + EXIT_TIMEOUT;
    while Instant::now() < deadline {
        // Test the socket directly: the client can also fail for other reasons while the daemon is running.
        match UnixStream::connect(socket) {
            Err(error)
                if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::ConnectionRefused) =>
            {
                return false;
            }
            Ok(_) | Err(_) => {}
        }
        // If the daemon has just exited, this call fails and the next iteration detects the exit.
        let report = Client::connect_to(socket).and_then(|mut client| client.status());
        let is_member = report.is_ok_and(|report| {
            let local_node = report.nodes.iter().find(|node| node.name == report.via);
            local_node.is_some_and(|n| {
                !matches!(n.state, NodeCondition::Offline | NodeCondition::Pending)
            })
        });
        if is_member {
            return true;
        }
        std::thread::sleep(Duration::from_millis(20));
    }
    true
}

/// Starts the daemon under its supervisor and waits until the daemon answers.
pub(super) fn start(config_dir: &ConfigDir) -> Result<(), Error> {
    if is_daemon_running(&socket_path()) {
        out!("The daemon is already running.");
        return Ok(());
    }
    if !config_dir.is_provisioned() {
        return Err(Error::Refused(
            "this host is not in a cluster: create one with 'rota cluster init', or join one with 'rota cluster \
             join'"
                .to_owned(),
        ));
    }
    if !systemd::start_unit(config_dir)? {
        spawn_supervisor(config_dir)?;
    }
    let deadline = Instant::now() + START_TIMEOUT;
    while Instant::now() < deadline {
        if Client::connect().and_then(|mut client| client.status_json()).is_ok() {
            out!("The daemon is up.");
            return Ok(());
        }
        std::thread::sleep(Duration::from_millis(20));
    }
    Err(Error::NoDaemon(format!(
        "the daemon failed to start; see its log {}",
        daemon_log::log_path(config_dir).display()
    )))
}

fn spawn_supervisor(config_dir: &ConfigDir) -> Result<(), Error> {
    let log = daemon_log::open_log(config_dir)?;
    let errors = log.try_clone().map_err(|error| Error::File(error.to_string()))?;
    let program = sibling_program("rotad");
    Command::new(&program)
        .arg("supervise")
        .arg("--config")
        .arg(config_dir.path())
        .stdin(Stdio::null())
        .stdout(log)
        .stderr(errors)
        .spawn()
        .map_err(|error| Error::File(format!("could not start {}: {error}", program.display())))?;
    Ok(())
}
