//! `ocf:rota:galera-health`: tells load balancers whether the local Galera node can serve queries. The HTTP server is
//! this program, running as a background task.

mod cache;
mod health_check;
mod http;
mod meta;

use std::io::stdin;
use std::net::{SocketAddr, TcpListener};
use std::os::fd::{AsFd as _, OwnedFd};
use std::path::Path;
use std::time::Duration;

use nix::sys::signal::Signal;

use crate::cmdline_matcher::CmdlineMatcher;
use crate::network::{address_map, ports};
use crate::ocf::{Agent, AgentCall, AgentMetadata, Failure, OcfCode, ResourceState};
use crate::pool_drain::{self, NewConnections, SynFilter};
use crate::program::spawn_background_task;
use health_check::HealthCheck;

/// The name of the background task.
const SERVE_TASK: &str = "serve";
/// The timeout for stopping the responder.
const TIMEOUT: Duration = Duration::from_secs(5);
/// How long load balancers need to notice that the responder has stopped.
const MARK_DOWN_DELAY: Duration = Duration::from_secs(2);

/// The `ocf:rota:galera-health` resource agent.
pub struct GaleraHealth;

impl Agent for GaleraHealth {
    fn meta(&self) -> &'static AgentMetadata {
        &meta::META
    }

    fn validate_parameters(&self, call: &AgentCall) -> Result<(), Failure> {
        let (map, listen) = (address_map(call)?, parse_listen(call)?);
        if call.integer_param("drain")? > Some(0) && map.is_empty() && listen.ip().is_unspecified()
        {
            return Err(Failure::misconfigured(
                "'drain' needs the database's address in 'address_map' or 'listen'",
            ));
        }
        ports(call, "drain_pool_ports").map(drop)
    }

    fn monitor(&self, call: &AgentCall) -> Result<ResourceState, Failure> {
        if self.process_matcher(call).processes().is_empty() {
            return Ok(ResourceState::Stopped);
        }
        let endpoint = local_listen_address(call)?;
        let limit = call.time_left().max(Duration::from_millis(1));
        let answered = http::check_responds(endpoint, limit);
        answered
            .map_err(|error| Failure::generic(format!("no answer from {endpoint}: {error}")))?;
        Ok(ResourceState::Running)
    }

    fn start(&self, call: &AgentCall) -> Result<(), Failure> {
        if matches!(self.monitor(call), Ok(ResourceState::Running)) {
            return Ok(());
        }
        self.stop_responder(call)?;
        // Bind here and pass the socket on, so that the start reports a bad address and connections are accepted
        // immediately.
        let endpoint = local_listen_address(call)?;
        let listener = TcpListener::bind(endpoint);
        let listener = listener.map_err(|e| Failure::generic(format!("{endpoint}: {e}")))?;
        spawn_background_task(
            self.meta().name,
            SERVE_TASK,
            &[call.resource()],
            OwnedFd::from(listener).into(),
        )
    }

    fn stop(&self, call: &AgentCall) -> Result<(), Failure> {
        if self.process_matcher(call).processes().is_empty() {
            return Ok(());
        }
        let filter = drain_sessions(call).unwrap_or_else(|failure| {
            eprintln!("failed to drain the database's sessions; stopping anyway: {failure}");
            None
        });
        self.stop_responder(call)?;
        if filter.is_some() {
            std::thread::sleep(MARK_DOWN_DELAY.min(call.time_left() / 2));
        }
        Ok(())
    }

    /// Restarts the listener only if this node's own address has changed.
    fn reload_agent(&self, call: &AgentCall) -> Result<(), Failure> {
        self.start(call)
    }

    fn background(&self, task: &str, call: &AgentCall) -> Result<(), Failure> {
        if task != SERVE_TASK {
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
        let options = call.param("options").unwrap_or_default();
        let node = HealthCheck {
            client_program: call.required_param("client")?.to_owned(),
            client_options: options.split_whitespace().map(str::to_owned).collect(),
            status_file: Path::new(call.required_param("datadir")?).join("wsrep_status.json"),
            available_when_donor: call.bool_param("available_when_donor")?,
        };
        http::serve(&listener, || node.check());
        Ok(())
    }
}

impl GaleraHealth {
    fn stop_responder(&self, call: &AgentCall) -> Result<(), Failure> {
        self.process_matcher(call)
            .terminate(&[(Signal::SIGTERM, TIMEOUT), (Signal::SIGKILL, TIMEOUT)])
    }

    fn process_matcher(&self, call: &AgentCall) -> CmdlineMatcher {
        CmdlineMatcher {
            mark: [self.meta().name, SERVE_TASK, call.resource()].map(str::to_owned).to_vec(),
        }
    }
}

/// Where this node listens.
fn local_listen_address(call: &AgentCall) -> Result<SocketAddr, Failure> {
    let (listen, map, node) = (parse_listen(call)?, address_map(call)?, call.node());
    match map.iter().find(|(name, _)| *name == node) {
        Some((_, address)) => Ok(SocketAddr::new(*address, listen.port())),
        None if map.is_empty() => Ok(listen),
        None => {
            Err(Failure::new(OcfCode::InvalidParameter, format!("{node} is not in address_map")))
        }
    }
}

/// Moves the database's sessions to another server between their transactions.
fn drain_sessions(call: &AgentCall) -> Result<Option<SynFilter<'_>>, Failure> {
    let limit = Duration::from_secs(call.integer_param("drain")?.unwrap_or(0));
    if limit.is_zero() {
        return Ok(None);
    }
    let (ip, ports) = (local_listen_address(call)?.ip(), ports(call, "drain_pool_ports")?);
    pool_drain::drain(call, &[ip], &ports, NewConnections::Refuse, limit).map(Some)
}

fn parse_listen(call: &AgentCall) -> Result<SocketAddr, Failure> {
    let text = call.required_param("listen")?;
    let wrong = |_| Failure::misconfigured(format!("'listen' must be ADDRESS:PORT, not '{text}'"));
    text.parse().map_err(wrong)
}
