//! Tests a BMC without changing the power state: logs in as for "off", and checks for cipher suite 0.

use std::net::SocketAddr;
use std::time::Duration;

use rota_fencing::Reply;
use tokio::net::UdpSocket;
use tokio::time::{Instant, timeout_at};

use super::crypto::random;
use super::net::{connect, receive};
use super::options::DEFAULT_PORT;
use super::packet::{self, Packet, PayloadType};
use super::power::Bmc;
use super::rakp;
use super::session::Login;
use crate::device::Params;
use crate::limits::{ZERO_SENDS, ZERO_WAIT};
use crate::looked::{Looked, ZERO};

/// The level that may switch the power (IPMI v2.0, appendix G).
const OPERATOR: u8 = 3;

/// Connects to the BMC as [`super::run`] would, but sends no power command.
pub async fn look(params: &Params, deadline: Duration) -> Looked {
    let end = Instant::now() + deadline;
    let login = match super::login(params, end).await {
        Ok(login) => login,
        Err(reply) => return reply.into(),
    };
    let mut looked = in_a_session(&login, end).await;
    if is_open(login.address, &login.user, end).await {
        looked.concerns.push(ZERO.into());
    }
    looked
}

async fn in_a_session(login: &Login, end: Instant) -> Looked {
    let mut bmc = Bmc::new(login, end);
    let state = match bmc.status().await {
        Ok(state) => state,
        // A second query would only double the wait.
        Err(failure) => {
            bmc.close().await;
            return Reply::from(failure).into();
        }
    };
    let suite = bmc.suite();
    let began = Instant::now();
    let again = bmc.status().await;
    let round_trip = began.elapsed();
    bmc.close().await;
    let (Ok(_), Some(suite)) = (again, suite) else { return state.into() };
    let privilege = match login.privilege {
        level if level < OPERATOR => {
            let why = "privlvl=user can read the power status but not change it";
            return Reply::Refused { why: why.into() }.into();
        }
        OPERATOR => "operator",
        _ => "administrator",
    };
    Looked {
        reply: state,
        round_trip: Some(round_trip),
        session: Some(format!("cipher suite {}, {privilege}", suite.number()).into()),
        concerns: Vec::new(),
    }
}

/// Whether the BMC accepts cipher suite 0, which needs no password. Also reads the parameters of other IPMI agents.
pub(crate) async fn lets_anybody_in(params: &Params, end: Instant) -> bool {
    let Some(host) = params.get("ip").or(params.get("ipaddr")) else { return false };
    let port = params.get("ipport").and_then(|port| port.parse().ok()).unwrap_or(DEFAULT_PORT);
    let user = params.get("username").or(params.get("login")).unwrap_or_default();
    let found = timeout_at(end, tokio::net::lookup_host((host, port))).await;
    let Ok(Ok(mut found)) = found else { return false };
    match found.next() {
        Some(address) => is_open(address, user, end).await,
        None => false,
    }
}

/// Runs the handshake up to RAKP 2. Suite 0 authenticates nothing after that.
async fn is_open(address: SocketAddr, user: &str, end: Instant) -> bool {
    let Ok(socket) = connect(address).await else { return false };
    let (Some(console), Some(random)) = (random::<4>(), random::<16>()) else { return false };
    let request = rakp::open_request(1, console, [0; 3]);
    let kinds = (PayloadType::OpenSessionRequest, PayloadType::OpenSessionResponse);
    let Some(opened) = ask(&socket, kinds, &request, end).await else { return false };
    let Some((bmc, [0, 0, 0])) = rakp::opened(&opened) else { return false };
    let role_and_user = rakp::role_and_user(OPERATOR, user);
    let request = rakp::rakp1(1, bmc, random, &role_and_user);
    ask(&socket, (PayloadType::Rakp1, PayloadType::Rakp2), &request, end).await.is_some()
}

/// Sends a request and returns the body of a successful response.
async fn ask(
    socket: &UdpSocket,
    (question, answer): (PayloadType, PayloadType),
    request: &[u8],
    end: Instant,
) -> Option<Vec<u8>> {
    let accept = |datagram: &[u8]| {
        let packet = Packet::parse(datagram, 0).filter(|packet| packet.kind == answer)?;
        let said = rakp::preamble(packet.open_plain()?)?;
        Some((said.status == 0).then(|| said.rest.to_vec()))
    };
    for _ in 0..ZERO_SENDS {
        // A send error is treated as packet loss.
        let _ = socket.send(&packet::plain(question, request)).await;
        let until = (Instant::now() + ZERO_WAIT).min(end);
        if let Some(said) = receive(socket, until, accept).await {
            return said;
        }
    }
    None
}
