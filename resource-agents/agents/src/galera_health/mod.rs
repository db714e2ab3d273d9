//! `ocf:rota:galera-health`: tells load balancers whether the local Galera node can serve queries. The HTTP server is
//! this program, running as a background task.

mod http;
mod meta;
mod node;

use std::io::stdin;
use std::net::{IpAddr, SocketAddr, TcpListener};
use std::os::fd::{AsFd as _, OwnedFd};
use std::path::Path;
use std::time::Duration;

use nix::sys::signal::Signal;

use crate::instance::Instance;
use crate::ocf::{Agent, Call, Failure, Meta, OcfCode, State};
use crate::program::begin;
use node::Node;

/// The name of the background task.
const SERVE: &str = "serve";
/// Longer than the database may take to answer.
const PATIENCE: Duration = Duration::from_secs(5);

/// The agent.
pub struct GaleraHealth;

impl Agent for GaleraHealth {
    fn meta(&self) -> &'static Meta {
        &meta::META
    }

    fn validate_parameters(&self, call: &Call) -> Result<(), Failure> {
        address_map(call)?;
        listen(call).map(drop)
    }

    fn monitor(&self, call: &Call) -> Result<State, Failure> {
        if self.instance(call).processes().is_empty() {
            return Ok(State::Stopped);
        }
        let place = place(call)?;
        let limit = call.time_left().clamp(Duration::from_millis(1), PATIENCE);
        let answered = http::answers(place, limit);
        answered.map_err(|error| Failure::generic(format!("no answer from {place}: {error}")))?;
        Ok(State::Running)
    }

    fn start(&self, call: &Call) -> Result<(), Failure> {
        if matches!(self.monitor(call), Ok(State::Running)) {
            return Ok(());
        }
        self.stop(call)?;
        // Bind here and pass the socket on, so that the start reports a bad address and connections are accepted
        // immediately.
        let place = place(call)?;
        let listener = TcpListener::bind(place);
        let listener = listener.map_err(|e| Failure::generic(format!("{place}: {e}")))?;
        begin(self.meta().name, SERVE, &[call.resource()], OwnedFd::from(listener).into())
    }

    fn stop(&self, call: &Call) -> Result<(), Failure> {
        self.instance(call).end(&[(Signal::SIGTERM, PATIENCE), (Signal::SIGKILL, PATIENCE)])
    }

    /// Restarts the listener only if this node's own address has changed.
    fn reload_agent(&self, call: &Call) -> Result<(), Failure> {
        self.start(call)
    }

    fn background(&self, task: &str, call: &Call) -> Result<(), Failure> {
        if task != SERVE {
            return Err(Failure::unimplemented(task));
        }
        let socket = stdin().as_fd().try_clone_to_owned();
        let listener = socket.map(TcpListener::from);
        let listener = listener.and_then(|listener| listener.local_addr().map(|_| listener));
        let listener = listener.map_err(|_| {
            Failure::generic(
                "the galera-health responder cannot be run manually; use the agent's start action instead",
            )
        })?;
        let options = call.text("options").unwrap_or_default();
        let node = Node {
            client: call.needed("client")?.to_owned(),
            options: options.split_whitespace().map(str::to_owned).collect(),
            status_file: Path::new(call.needed("datadir")?).join("wsrep_status.json"),
            with_donor: call.boolean("available_when_donor")?,
        };
        http::serve(&listener, || node.ask());
        Ok(())
    }
}

impl GaleraHealth {
    fn instance(&self, call: &Call) -> Instance {
        Instance { mark: [self.meta().name, SERVE, call.resource()].map(str::to_owned).to_vec() }
    }
}

/// Where this node listens.
fn place(call: &Call) -> Result<SocketAddr, Failure> {
    let (listen, map, node) = (listen(call)?, address_map(call)?, call.node());
    match map.iter().find(|(name, _)| *name == node) {
        Some((_, address)) => Ok(SocketAddr::new(*address, listen.port())),
        None if map.is_empty() => Ok(listen),
        None => {
            Err(Failure::new(OcfCode::InvalidParameter, format!("{node} is not in address_map")))
        }
    }
}

fn address_map(call: &Call) -> Result<Vec<(&str, IpAddr)>, Failure> {
    let entries = call.text("address_map").unwrap_or_default().split(';').map(str::trim);
    let entries = entries.filter(|entry| !entry.is_empty()).map(|entry| {
        let pair = entry.split_once(':').and_then(|(node, ip)| Some((node, ip.parse().ok()?)));
        pair.ok_or_else(|| {
            Failure::configured(format!("'{entry}' in address_map is not NODE:ADDRESS"))
        })
    });
    entries.collect()
}

fn listen(call: &Call) -> Result<SocketAddr, Failure> {
    let text = call.needed("listen")?;
    let wrong = |_| Failure::configured(format!("'listen' must be ADDRESS:PORT, not '{text}'"));
    text.parse().map_err(wrong)
}
