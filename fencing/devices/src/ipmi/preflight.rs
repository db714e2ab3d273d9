//! Tests a BMC without changing the power state: logs in as for "off", and checks for cipher suite 0.

use std::net::SocketAddr;
use std::time::Duration;

use rota_fencing::Reply;
use tokio::net::UdpSocket;
use tokio::time::{Instant, timeout_at};

use super::crypto::random_bytes;
use super::net::{connect, receive};
use super::options::DEFAULT_PORT;
use super::packet::{self, Packet, PayloadType};
use super::power::BmcClient;
use super::rakp;
use super::session::LoginConfig;
use crate::device::Params;
use crate::limits::{CIPHER_ZERO_SENDS, CIPHER_ZERO_TIMEOUT};
use crate::preflight::{CIPHER_ZERO_WARNING, PreflightReport};

/// The lowest privilege level that may switch the power (IPMI v2.0, appendix G).
const OPERATOR: u8 = 3;

/// Connects to the BMC as [`super::run`] would, but sends no power command.
pub async fn preflight(params: &Params, deadline: Duration) -> PreflightReport {
    let end = Instant::now() + deadline;
    let login = match super::resolve_login(params, end).await {
        Ok(login) => login,
        Err(reply) => return reply.into(),
    };
    let mut report = check_session(&login, end).await;
    if try_cipher_zero(login.address, &login.user, end).await {
        report.warnings.push(CIPHER_ZERO_WARNING.into());
    }
    report
}

async fn check_session(login: &LoginConfig, deadline: Instant) -> PreflightReport {
    let mut bmc = BmcClient::new(login, deadline);
    let state = match bmc.status().await {
        Ok(state) => state,
        // Skip the second status query after a failure, because it would only double the wait.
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
    PreflightReport {
        reply: state,
        round_trip: Some(round_trip),
        session: Some(format!("cipher suite {}, {privilege}", suite.number()).into()),
        warnings: Vec::new(),
    }
}

/// Whether the BMC accepts cipher suite 0, which needs no password. Also reads the parameters of other IPMI agents.
pub(crate) async fn accepts_cipher_zero(params: &Params, deadline: Instant) -> bool {
    let Some(host) = params.get("ip").or(params.get("ipaddr")) else { return false };
    let port = params.get("ipport").and_then(|port| port.parse().ok()).unwrap_or(DEFAULT_PORT);
    let user = params.get("username").or(params.get("login")).unwrap_or_default();
    let found = timeout_at(deadline, tokio::net::lookup_host((host, port))).await;
    let Ok(Ok(mut found)) = found else { return false };
    match found.next() {
        Some(address) => try_cipher_zero(address, user, deadline).await,
        None => false,
    }
}

/// Whether a handshake with cipher suite 0 reaches RAKP 2, after which that suite authenticates nothing.
async fn try_cipher_zero(address: SocketAddr, user: &str, deadline: Instant) -> bool {
    let Ok(socket) = connect(address).await else { return false };
    let (Some(console), Some(random)) = (random_bytes::<4>(), random_bytes::<16>()) else {
        return false;
    };
    let request = rakp::encode_open_session(1, console, [0; 3]);
    let kinds = (PayloadType::OpenSessionRequest, PayloadType::OpenSessionResponse);
    let Some(opened) = exchange_plain(&socket, kinds, &request, deadline).await else {
        return false;
    };
    let Some((bmc, [0, 0, 0])) = rakp::parse_open_session_response(&opened) else { return false };
    let role_and_user = rakp::encode_role_and_user(OPERATOR, user);
    let request = rakp::encode_rakp1(1, bmc, random, &role_and_user);
    exchange_plain(&socket, (PayloadType::Rakp1, PayloadType::Rakp2), &request, deadline)
        .await
        .is_some()
}

/// Sends a request and returns the body of a successful response.
async fn exchange_plain(
    socket: &UdpSocket,
    (request_type, response_type): (PayloadType, PayloadType),
    request: &[u8],
    deadline: Instant,
) -> Option<Vec<u8>> {
    let accept = |datagram: &[u8]| {
        let packet = Packet::parse(datagram, 0).filter(|packet| packet.kind == response_type)?;
        let response = rakp::parse_header(packet.plain_payload()?)?;
        Some((response.status == 0).then(|| response.body.to_vec()))
    };
    for _ in 0..CIPHER_ZERO_SENDS {
        // A send error is treated as packet loss.
        let _ = socket.send(&packet::encode_plain(request_type, request)).await;
        let until = (Instant::now() + CIPHER_ZERO_TIMEOUT).min(deadline);
        if let Some(response) = receive(socket, until, accept).await {
            return response;
        }
    }
    None
}
