//! Known deviations of IPMI firmware, each with its source, imitated by a minimal BMC with cipher suite 3.

use std::net::SocketAddr;
use std::time::Duration;

use rota_fencing::{Action, Reply};
use tokio::net::UdpSocket;
use tokio::time::Instant;

use super::crypto::CipherSuite;
use super::packet::{
    self, CHASSIS_CONTROL, Command, GET_CHASSIS_STATUS, Packet, PayloadType, SET_SESSION_PRIVILEGE,
};
use super::rakp::{self, RakpExchange};
use crate::Params;

const PASSWORD: &[u8] = b"secret";
const TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Clone, Copy, Debug, PartialEq)]
enum Quirk {
    None,
    /// The BMC answers a suite 17 proposal with this status; 0 means success, but with suite 3's algorithms.
    Suite17(u8),
    MacWithOpenSessionPrivilege,
    BadChecksum,
    /// Changes the length of RAKP 2 and RAKP 4 by this many bytes.
    RakpLength(isize),
    AnonymousUnknownUser,
    /// The BMC fails the given command with the given completion code, the given number of times.
    Fails(Command, u8, u32),
}

const TOLERATED: [(Quirk, &str); 9] = [
    (Quirk::Suite17(0x00), "pyghmi 1.5, the server in VirtualBMC"),
    (Quirk::Suite17(0x09), "OpenStack Ironic treats 'invalid role' as a cipher error"),
    (Quirk::Suite17(0x01), "Intel S2600WF, reported to siderolabs/sidero"),
    (Quirk::MacWithOpenSessionPrivilege, "FreeIPMI workaround opensesspriv"),
    (Quirk::BadChecksum, "FreeIPMI workaround nochecksumcheck"),
    (Quirk::RakpLength(1), "FreeIPMI workarounds supermicro20 and sun20"),
    (Quirk::Fails(SET_SESSION_PRIVILEGE, 0xc0, 1), "IPMI 2.0: node busy"),
    (Quirk::Fails(CHASSIS_CONTROL, 0xd2, 1), "OpenStack Ironic retries while the BMC initialises"),
    (Quirk::Fails(GET_CHASSIS_STATUS, 0xff, 1), "OpenBMC's generic error"),
];

struct QuirkyBmc {
    quirk: Quirk,
    is_on: bool,
    privilege: u8,
    session: RakpExchange,
}

impl QuirkyBmc {
    fn handle_datagram(&mut self, datagram: &[u8]) -> Option<Vec<u8>> {
        let Some(packet) = Packet::parse(datagram, 12) else { return Some(datagram.to_vec()) };
        if packet.kind == PayloadType::Ipmi {
            let keys = self.session.derive_keys(&self.session.session_key(PASSWORD));
            let reply = self.handle_command(&packet.verify_and_decrypt(&keys)?)?;
            return packet::encode_encrypted(
                &keys,
                [7; 16],
                u32::from_le_bytes(self.session.console_session_id),
                1,
                &reply,
            );
        }
        let (request, session) = (packet.plain_payload()?, &mut self.session);
        let (kind, status, mut rest) = match (packet.kind, self.quirk) {
            (PayloadType::OpenSessionRequest, quirk) => {
                session.console_session_id = request[4..8].try_into().ok()?;
                self.privilege = if request[1] == 0 { 4 } else { request[1] };
                let status = match quirk {
                    _ if request[8..] == rakp::suite_proposal(CipherSuite::Three) => 0,
                    Quirk::Suite17(status) => status,
                    _ => 0x11,
                };
                (
                    PayloadType::OpenSessionResponse,
                    status,
                    [&session.bmc_session_id[..], &rakp::suite_proposal(CipherSuite::Three)]
                        .concat(),
                )
            }
            (_, Quirk::AnonymousUnknownUser) => {
                return Some(packet::encode_plain(
                    PayloadType::Rakp2,
                    &[0, 0x0d, 0, 0, 0, 0, 0, 0],
                ));
            }
            (PayloadType::Rakp1, quirk) => {
                let role = if quirk == Quirk::MacWithOpenSessionPrivilege {
                    self.privilege
                } else {
                    request[24]
                };
                session.console_random = request[8..24].try_into().ok()?;
                session.role_and_user = rakp::encode_role_and_user(role, "u");
                (PayloadType::Rakp2, 0, [&[0; 32][..], &session.rakp2_mac(PASSWORD)].concat())
            }
            _ => {
                (PayloadType::Rakp4, 0, session.rakp4_mac(&session.session_key(PASSWORD)).to_vec())
            }
        };
        if let (Quirk::RakpLength(more), PayloadType::Rakp2 | PayloadType::Rakp4) =
            (self.quirk, kind)
        {
            rest.resize(rest.len().saturating_add_signed(more), 0);
        }
        Some(packet::encode_plain(
            kind,
            &[&[request[0], status, 0, 0][..], &session.console_session_id, &rest].concat(),
        ))
    }

    fn handle_command(&mut self, message: &[u8]) -> Option<Vec<u8>> {
        let (command, sequence, data) = packet::parse_request(message)?;
        if let Quirk::Fails(failing, code, times @ 1..) = self.quirk
            && failing == command
        {
            self.quirk = Quirk::Fails(failing, code, times - 1);
            return Some(packet::encode_response(command, sequence, code, &[0]));
        }
        if command == CHASSIS_CONTROL {
            self.is_on = data == [1];
        }
        let mut reply = packet::encode_response(command, sequence, 0, &[self.is_on.into()]);
        *reply.last_mut()? ^= u8::from(self.quirk == Quirk::BadChecksum);
        Some(reply)
    }
}

async fn serve(quirk: Quirk, is_on: bool) -> (Params, SocketAddr) {
    let socket = UdpSocket::bind("127.0.0.1:0").await.unwrap();
    let address = socket.local_addr().unwrap();
    let session = RakpExchange {
        suite: CipherSuite::Three,
        console_session_id: [0; 4],
        bmc_session_id: [1; 4],
        console_random: [0; 16],
        bmc_random: [0; 16],
        guid: [0; 16],
        role_and_user: Vec::new(),
    };
    let (mut bmc, mut buffer) = (QuirkyBmc { quirk, is_on, privilege: 0, session }, [0; 1024]);
    tokio::spawn(async move {
        while let Ok((length, from)) = socket.recv_from(&mut buffer).await {
            if let Some(reply) = bmc.handle_datagram(&buffer[..length]) {
                socket.send_to(&reply, from).await.unwrap();
            }
        }
    });
    (
        Params::from([
            ("ip", address.to_string().as_str()),
            ("username", "u"),
            ("password", "secret"),
        ]),
        address,
    )
}

#[tokio::test]
async fn quirks_do_not_prevent_fencing_and_admit_no_wrong_password() {
    for (quirk, source) in TOLERATED {
        let (mut params, _) = serve(quirk, true).await;
        let reply = super::run(&params, Action::Off, TIMEOUT).await;
        assert!(matches!(reply, Reply::ProvenOff { .. }), "{quirk:?} ({source}): {reply}");
        params.set("password", "typo");
        let reply = super::run(&params, Action::Off, TIMEOUT).await;
        assert_eq!(reply, Reply::Refused { why: "wrong password".into() }, "{quirk:?}");
    }
}

#[tokio::test]
async fn bmc_failures_do_not_confirm_fencing_and_report_their_cause() {
    for (quirk, why) in [
        (Quirk::AnonymousUnknownUser, "unknown user name"),
        (Quirk::RakpLength(-1), "wrong password"),
        (Quirk::Fails(GET_CHASSIS_STATUS, 0xff, u32::MAX), "status failed with code 0xff"),
    ] {
        let reply = super::run(&serve(quirk, true).await.0, Action::Off, TIMEOUT).await;
        assert_eq!(reply, Reply::Refused { why: why.into() });
    }
}

#[tokio::test]
async fn power_on_is_retried_until_the_bmc_accepts_it() {
    let (params, _) = serve(Quirk::Fails(CHASSIS_CONTROL, 0xd5, 2), false).await;
    assert_eq!(super::run(&params, Action::On, TIMEOUT).await, Reply::On);
}

#[tokio::test]
async fn parameters_mean_what_they_do_in_fence_ipmilan() {
    let (mut params, _) = serve(Quirk::None, true).await;
    params.set("hexadecimal_kg", "0000");
    params.set("delay", "3600");
    let reply = super::run(&params, Action::Off, Duration::from_millis(500)).await;
    assert!(reply.to_string().contains("delay"), "{reply}");
    assert_eq!(super::run(&params, Action::Status, TIMEOUT).await, Reply::On);
    params.set("inet6_only", "1");
    assert!(matches!(
        super::run(&params, Action::Status, TIMEOUT).await,
        Reply::Unreachable { .. }
    ));
}

#[tokio::test]
async fn an_unresponsive_address_of_the_bmc_is_skipped() {
    let (params, address) = serve(Quirk::None, true).await;
    let silent = UdpSocket::bind("127.0.0.1:0").await.unwrap();
    let options = super::Options::from_params(&params).unwrap();
    let logins = [silent.local_addr().unwrap(), address].map(|at| options.login_for(at));
    assert_eq!(
        super::first_reachable(logins.into(), Instant::now() + TIMEOUT).await.address,
        address
    );
}
