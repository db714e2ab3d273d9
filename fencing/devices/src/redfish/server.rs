//! A simulated Redfish BMC with fault injection, modelled on an iDRAC, for the sandbox and for tests.
//!
//! The simulator shares no code with the client. Both are tested against independent implementations: `fence_redfish`
//! against this server, and the client against `sushy-emulator`.

mod body;
mod handler;

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

pub use crate::simulated_bmc::{Account, PowerBackend};

use crate::simulated_bmc::PowerSwitch;

/// The fault applied to a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RequestFault {
    /// The request is answered normally.
    Answered,
    /// The request is executed, but never answered.
    Unanswered,
    /// The connection breaks in the middle of the response body.
    BrokenOff,
    /// The answer never ends.
    Endless,
    /// The response has status 200 and this text as its body.
    Says(&'static str),
    /// The request is refused with this status code, message ID and text, and has no effect.
    Refused(u16, &'static str, &'static str),
    /// The request is redirected.
    SentTo(String),
}

/// Chooses the fault for each request from its method and path.
pub type FaultInjector = Box<dyn FnMut(&str, &str) -> RequestFault + Send>;

/// The chassis of a simulated system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Chassis {
    /// It contains only the system, and reports its power.
    Own,
    /// It also contains another system, and always has power.
    Shared,
    /// It is an enclosure that always has power.
    Enclosure,
    /// The system links no chassis.
    Missing,
}

/// The BMC's behaviour. The default has no faults.
pub struct Behaviour {
    /// Names of the systems. They share one power switch.
    pub systems: Vec<&'static str>,
    /// The reset types that the simulated BMC allows.
    pub resets: Vec<&'static str>,
    /// List the reset types in a separate resource (`@Redfish.ActionInfo`).
    pub resets_apart: bool,
    /// Resets are accepted without effect.
    pub ignores_commands: bool,
    /// The number of status queries after a reset that report `PoweringOff` or `PoweringOn`.
    pub looks_on_the_way: u32,
    /// The systems report `Off` regardless of the power, as OpenBMC's can.
    pub reports_off: bool,
    /// The systems' chassis.
    pub chassis: Chassis,
    /// Sessions that can be open at once.
    pub sessions_max: usize,
    /// Chooses the fault to inject into each request.
    pub fault_injector: FaultInjector,
}

impl Default for Behaviour {
    fn default() -> Self {
        Self {
            systems: vec!["System.Embedded.1"],
            resets: vec!["On", "ForceOff", "ForceRestart", "GracefulShutdown", "PushPowerButton"],
            resets_apart: false,
            ignores_commands: false,
            looks_on_the_way: 0,
            reports_off: false,
            chassis: Chassis::Own,
            sessions_max: 8,
            fault_injector: Box::new(|_, _| RequestFault::Answered),
        }
    }
}

/// The requests that the BMC has handled, for test assertions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RequestLog {
    /// Resets that were accepted.
    pub resets: Vec<String>,
    /// Connections accepted.
    pub connections: u32,
    /// The number of power status queries.
    pub power_queries: u32,
    /// Sessions ever opened.
    pub sessions: u32,
    /// The number of requests rejected for a wrong user name, password or token.
    pub strangers: u32,
}

/// A simulated BMC. Share it to change its behaviour while it serves.
pub struct Bmc {
    accounts: Vec<Account>,
    power: PowerSwitch,
    behaviour: Mutex<Behaviour>,
    log: Mutex<RequestLog>,
    /// Open sessions: token and the user's privilege, by number.
    sessions: Mutex<BTreeMap<u32, (String, u8)>>,
}

/// A TLS acceptor for this certificate and key.
///
/// # Errors
/// If the input is not PEM or the key does not match.
pub fn tls_acceptor(certificate: &[u8], key: &[u8]) -> io::Result<TlsAcceptor> {
    let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(certificate).collect();
    let key = PrivateKeyDer::from_pem_slice(key).map_err(io::Error::other)?;
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let config = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .map_err(io::Error::other)?
        .with_no_client_auth()
        .with_single_cert(chain.map_err(io::Error::other)?, key)
        .map_err(io::Error::other)?;
    Ok(TlsAcceptor::from(Arc::new(config)))
}

impl Bmc {
    /// Creates a simulated BMC with these user accounts.
    pub fn new(accounts: Vec<Account>, power: PowerBackend, behaviour: Behaviour) -> Arc<Self> {
        Arc::new(Self {
            accounts,
            power: PowerSwitch::new(power),
            behaviour: Mutex::new(behaviour),
            log: Mutex::default(),
            sessions: Mutex::default(),
        })
    }

    /// Changes the behaviour from now on.
    pub fn with_behaviour<T>(&self, change: impl FnOnce(&mut Behaviour) -> T) -> T {
        change(&mut locked(&self.behaviour))
    }

    /// The requests handled so far.
    pub fn log(&self) -> RequestLog {
        locked(&self.log).clone()
    }

    /// How many sessions are open.
    pub fn open_sessions(&self) -> usize {
        locked(&self.sessions).len()
    }

    /// Drops all sessions, as a BMC restart does.
    pub fn clear_sessions(&self) {
        locked(&self.sessions).clear();
    }

    /// Serves HTTPS, or HTTP without an identity, until the future is dropped.
    ///
    /// # Errors
    /// If the socket fails.
    pub async fn serve(
        self: Arc<Self>,
        listener: TcpListener,
        identity: Option<TlsAcceptor>,
    ) -> io::Result<()> {
        loop {
            let (stream, _) = listener.accept().await?;
            locked(&self.log).connections += 1;
            let (bmc, identity) = (Arc::clone(&self), identity.clone());
            tokio::spawn(async move {
                let Some(identity) = identity else { return bmc.serve_connection(stream).await };
                // The handshake fails if the client rejects the certificate.
                if let Ok(stream) = identity.accept(stream).await {
                    bmc.serve_connection(stream).await;
                }
            });
        }
    }

    async fn serve_connection(self: Arc<Self>, stream: impl AsyncRead + AsyncWrite + Unpin) {
        let answer = service_fn(|request| {
            let bmc = Arc::clone(&self);
            async move { Ok::<_, Infallible>(bmc.handle_request(request).await) }
        });
        // A client may disconnect at any time.
        let _ = http1::Builder::new().serve_connection(TokioIo::new(stream), answer).await;
    }
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
