//! A simulated BMC with fault injection, for the sandbox and for tests. It supports RMCP+ with cipher suites 3 and 17
//! and controls power through a program.
//!
//! The simulator shares its encoding and cryptography with the client, so both are tested against independent
//! implementations: ipmitool against this server, and the client against ipmi_sim.

mod handler;

use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::net::UdpSocket;

use super::crypto::{CipherSuite, random_bytes};
use super::packet::RMCP;
use crate::simulated_bmc::PowerSwitch;
pub use crate::simulated_bmc::{Account, PowerBackend};
use handler::SessionHandler;

/// The network fault applied to a datagram.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PacketFault {
    /// The datagram is delivered normally.
    Pass,
    /// The datagram is dropped.
    Lost,
    /// The datagram is duplicated.
    Twice,
    /// The datagram is delayed, without delaying others.
    Late(Duration),
}

/// The direction of a datagram.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    /// From the client.
    In,
    /// To the client.
    Out,
}

/// Chooses the fault for each datagram from its direction and payload type (see [`payload_type`]).
pub type FaultInjector = Box<dyn FnMut(Direction, Option<u8>) -> PacketFault + Send>;

/// The BMC's behaviour. The default has no faults.
pub struct Behaviour {
    /// The cipher suites that the simulated BMC offers.
    pub suites: Vec<CipherSuite>,
    /// "Off" and "on" are accepted without effect.
    pub ignores_commands: bool,
    /// Chassis Control answers with this code and does nothing.
    pub control_code: Option<u8>,
    /// The number of status queries that report "on" regardless of the power state, to simulate a slow host.
    pub looks_before_off: u32,
    /// Algorithms to choose regardless of the proposal, to simulate a downgrade.
    pub chosen: Option<[u8; 3]>,
    /// Also accept cipher suite 0, which needs no password. Only enough of the handshake to detect it is implemented.
    pub zero: bool,
    /// The length in bytes to which the handshake's error responses are truncated.
    pub errors_cut_to: usize,
    /// Injects network faults by dropping, duplicating or delaying datagrams.
    pub network_faults: FaultInjector,
}

impl Default for Behaviour {
    fn default() -> Self {
        Self {
            suites: vec![CipherSuite::Three, CipherSuite::Seventeen],
            ignores_commands: false,
            control_code: None,
            looks_before_off: 0,
            chosen: None,
            zero: false,
            errors_cut_to: 8,
            network_faults: Box::new(|_, _| PacketFault::Pass),
        }
    }
}

/// The requests that the BMC has handled, for test assertions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RequestLog {
    /// The Chassis Control commands executed, by number.
    pub controls: Vec<u8>,
    /// The number of power status queries.
    pub power_queries: u32,
    /// The number of completed handshakes.
    pub sessions: u32,
    /// The number of RAKP 3 messages received. None may follow a RAKP 2 with a wrong MAC.
    pub rakp3: u32,
}

/// A simulated BMC. Share it to change its behaviour while it serves.
pub struct Bmc {
    accounts: Vec<Account>,
    guid: [u8; 16],
    power: PowerSwitch,
    behaviour: Mutex<Behaviour>,
    log: Mutex<RequestLog>,
}

/// The payload type of an RMCP+ datagram without its flags: 0x10 to 0x15 are the handshake's
/// messages, 0 is a command. `None` for other formats.
pub fn payload_type(datagram: &[u8]) -> Option<u8> {
    let session = datagram.strip_prefix(&RMCP)?;
    (*session.first()? == 6).then(|| session.get(1).map(|kind| kind & 0x3f)).flatten()
}

impl Bmc {
    /// Creates a simulated BMC with these user accounts.
    pub fn new(accounts: Vec<Account>, power: PowerBackend, behaviour: Behaviour) -> Arc<Self> {
        Arc::new(Self {
            accounts,
            guid: random_bytes().unwrap_or([7; 16]),
            power: PowerSwitch::new(power),
            behaviour: Mutex::new(behaviour),
            log: Mutex::default(),
        })
    }

    /// Changes the behaviour from now on.
    pub fn with_behaviour(&self, change: impl FnOnce(&mut Behaviour)) {
        change(&mut self.behaviour.lock().unwrap_or_else(PoisonError::into_inner));
    }

    /// The requests handled so far.
    pub fn log(&self) -> RequestLog {
        self.lock_log().clone()
    }

    fn lock_log(&self) -> std::sync::MutexGuard<'_, RequestLog> {
        self.log.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Serves until the future is dropped.
    ///
    /// # Errors
    /// If the socket fails.
    pub async fn serve(self: Arc<Self>, socket: UdpSocket) -> std::io::Result<()> {
        let socket = Arc::new(socket);
        let mut handler = SessionHandler::new(self);
        let mut buffer = [0; 1024];
        let (late, mut due) = tokio::sync::mpsc::unbounded_channel();
        loop {
            let (datagram, peer) = tokio::select! {
                received = socket.recv_from(&mut buffer) => match received {
                    Ok((length, peer)) => {
                        let datagram = buffer[..length].to_vec();
                        match handler.choose_fault(Direction::In, &datagram) {
                            PacketFault::Pass | PacketFault::Twice => (datagram, peer),
                            PacketFault::Lost => continue,
                            PacketFault::Late(delay) => {
                                let late = late.clone();
                                tokio::spawn(async move {
                                    tokio::time::sleep(delay).await;
                                    let _ = late.send((datagram, peer));
                                });
                                continue;
                            }
                        }
                    }
                    // The previous response went to a closed port.
                    Err(e) if e.kind() == std::io::ErrorKind::ConnectionRefused => continue,
                    Err(e) => return Err(e),
                },
                Some(arrived) = due.recv() => arrived,
            };
            if let Some(answer) = handler.handle_datagram(&datagram, peer).await {
                let fault = handler.choose_fault(Direction::Out, &answer);
                send(&socket, answer, peer, fault).await;
            }
        }
    }
}

async fn send(socket: &Arc<UdpSocket>, answer: Vec<u8>, peer: SocketAddr, fault: PacketFault) {
    match fault {
        PacketFault::Lost => {}
        PacketFault::Pass => drop(socket.send_to(&answer, peer).await),
        PacketFault::Twice => {
            let _ = socket.send_to(&answer, peer).await;
            let _ = socket.send_to(&answer, peer).await;
        }
        PacketFault::Late(delay) => {
            let socket = Arc::clone(socket);
            tokio::spawn(async move {
                tokio::time::sleep(delay).await;
                let _ = socket.send_to(&answer, peer).await;
            });
        }
    }
}
