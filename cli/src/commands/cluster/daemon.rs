//! Starting the daemon on this host.

use std::io::ErrorKind;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use rota_settings::Directory;
use rota_status::NodeCondition;

use super::{boot, sibling};
use crate::client::{Client, socket_path};
use crate::error::Error;
use crate::host::log;

/// How long a daemon that has left may still answer.
const GOES_WITHIN: Duration = Duration::from_secs(3);

/// How long a daemon may take to answer after its start.
const START_PATIENCE: Duration = Duration::from_secs(15);

/// Whether a daemon is running and not about to exit. One that has just left the cluster still answers briefly.
pub(super) fn runs_on(socket: &Path) -> bool {
    let deadline = Instant::now() + GOES_WITHIN;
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
        // It may have ended between these two calls: the next round says so.
        let report = Client::connect_to(socket).and_then(|mut client| client.status());
        let is_member = report.is_ok_and(|report| {
            let own = report.nodes.iter().find(|node| node.name == report.via);
            own.is_some_and(|n| !matches!(n.state, NodeCondition::Offline | NodeCondition::Pending))
        });
        if is_member {
            return true;
        }
        std::thread::sleep(Duration::from_millis(20));
    }
    true
}

/// Starts the daemon below its own supervisor and waits until it answers.
pub(super) fn start(place: &Directory) -> Result<(), Error> {
    if runs_on(&socket_path()) {
        out!("The daemon is already running.");
        return Ok(());
    }
    if !place.is_provisioned() {
        return Err(Error::Refused(
            "this host is not in a cluster: create one with 'rota cluster init', or join one with 'rota cluster \
             join'"
                .to_owned(),
        ));
    }
    if !boot::start(place)? {
        spawn(place)?;
    }
    let deadline = Instant::now() + START_PATIENCE;
    while Instant::now() < deadline {
        if Client::connect().and_then(|mut client| client.status_json()).is_ok() {
            out!("The daemon is up.");
            return Ok(());
        }
        std::thread::sleep(Duration::from_millis(20));
    }
    Err(Error::NoDaemon(format!(
        "the daemon failed to start; see its log {}",
        log::path(place).display()
    )))
}

fn spawn(place: &Directory) -> Result<(), Error> {
    let log = log::file(place)?;
    let errors = log.try_clone().map_err(|error| Error::File(error.to_string()))?;
    let program = sibling("rotad");
    Command::new(&program)
        .arg("supervise")
        .arg("--config")
        .arg(place.path())
        .stdin(Stdio::null())
        .stdout(log)
        .stderr(errors)
        .spawn()
        .map_err(|error| Error::File(format!("could not start {}: {error}", program.display())))?;
    Ok(())
}
