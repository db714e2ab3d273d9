//! Known deviations of IPMI firmware, each with its source, imitated by a minimal BMC with cipher suite 3.

use std::net::SocketAddr;
use std::time::Duration;

use rota_fencing::{Action, Reply};
use tokio::net::UdpSocket;
use tokio::time::Instant;

use super::crypto::Suite;
use super::packet::{
    self, CHASSIS_CONTROL, Command, GET_CHASSIS_STATUS, Packet, PayloadType, SET_SESSION_PRIVILEGE,
};
use super::rakp::{self, Exchange};
use crate::Params;

const PASSWORD: &[u8] = b"secret";
const TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Clone, Copy, Debug, PartialEq)]
enum Quirk {
    None,
    /// Answers a proposal of suite 17 with this status; 0 means success with suite 3's algorithms.
    Suite17(u8),
    MacWithOpenSessionPrivilege,
    BadChecksum,
    /// Changes the length of RAKP 2 and RAKP 4 by this many bytes.
    RakpLength(isize),
    AnonymousUnknownUser,
    /// Answers this command with this completion code, so many times.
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

struct Bmc {
    quirk: Quirk,
    is_on: bool,
    privilege: u8,
    session: Exchange,
}

impl Bmc {
    fn answer(&mut self, datagram: &[u8]) -> Option<Vec<u8>> {
        let Some(packet) = Packet::parse(datagram, 12) else { return Some(datagram.to_vec()) };
        if packet.kind == PayloadType::Ipmi {
            let keys = self.session.keys(&self.session.session_key(PASSWORD));
            let reply = self.command(&packet.open_sealed(&keys)?)?;
            return packet::sealed(
                &keys,
                [7; 16],
                u32::from_le_bytes(self.session.console),
                1,
                &reply,
            );
        }
        let (request, session) = (packet.open_plain()?, &mut self.session);
        let (kind, status, mut rest) = match (packet.kind, self.quirk) {
            (PayloadType::OpenSessionRequest, quirk) => {
                session.console = request[4..8].try_into().ok()?;
                self.privilege = if request[1] == 0 { 4 } else { request[1] };
                let status = match quirk {
                    _ if request[8..] == rakp::proposal(Suite::Three) => 0,
                    Quirk::Suite17(status) => status,
                    _ => 0x11,
                };
                (
                    PayloadType::OpenSessionResponse,
                    status,
                    [&session.bmc[..], &rakp::proposal(Suite::Three)].concat(),
                )
            }
            (_, Quirk::AnonymousUnknownUser) => {
                return Some(packet::plain(PayloadType::Rakp2, &[0, 0x0d, 0, 0, 0, 0, 0, 0]));
            }
            (PayloadType::Rakp1, quirk) => {
                let role = if quirk == Quirk::MacWithOpenSessionPrivilege {
                    self.privilege
                } else {
                    request[24]
                };
                session.console_random = request[8..24].try_into().ok()?;
                session.role_and_user = rakp::role_and_user(role, "u");
                (PayloadType::Rakp2, 0, [&[0; 32][..], &session.rakp2_code(PASSWORD)].concat())
            }
            _ => {
                (PayloadType::Rakp4, 0, session.rakp4_code(&session.session_key(PASSWORD)).to_vec())
            }
        };
        if let (Quirk::RakpLength(more), PayloadType::Rakp2 | PayloadType::Rakp4) =
            (self.quirk, kind)
        {
            rest.resize(rest.len().saturating_add_signed(more), 0);
        }
        Some(packet::plain(
            kind,
            &[&[request[0], status, 0, 0][..], &session.console, &rest].concat(),
        ))
    }

    fn command(&mut self, message: &[u8]) -> Option<Vec<u8>> {
        let (command, sequence, data) = packet::read_request(message)?;
        if let Quirk::Fails(failing, code, times @ 1..) = self.quirk
            && failing == command
        {
            self.quirk = Quirk::Fails(failing, code, times - 1);
            return Some(packet::response(command, sequence, code, &[0]));
        }
        if command == CHASSIS_CONTROL {
            self.is_on = data == [1];
        }
        let mut reply = packet::response(command, sequence, 0, &[self.is_on.into()]);
        *reply.last_mut()? ^= u8::from(self.quirk == Quirk::BadChecksum);
        Some(reply)
    }
}

async fn serve(quirk: Quirk, is_on: bool) -> (Params, SocketAddr) {
    let socket = UdpSocket::bind("127.0.0.1:0").await.unwrap();
    let address = socket.local_addr().unwrap();
    let session = Exchange {
        suite: Suite::Three,
        console: [0; 4],
        bmc: [1; 4],
        console_random: [0; 16],
        bmc_random: [0; 16],
        guid: [0; 16],
        role_and_user: Vec::new(),
    };
    let (mut bmc, mut buffer) = (Bmc { quirk, is_on, privilege: 0, session }, [0; 1024]);
    tokio::spawn(async move {
        while let Ok((length, from)) = socket.recv_from(&mut buffer).await {
            if let Some(reply) = bmc.answer(&buffer[..length]) {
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
async fn failures_confirm_nothing_and_name_their_cause() {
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
async fn power_on_is_repeated_until_the_bmc_has_settled() {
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
async fn a_silent_address_of_the_name_is_skipped() {
    let (params, address) = serve(Quirk::None, true).await;
    let silent = UdpSocket::bind("127.0.0.1:0").await.unwrap();
    let options = super::Options::read(&params).unwrap();
    let logins = [silent.local_addr().unwrap(), address].map(|at| options.login(at));
    assert_eq!(
        super::first_reachable(logins.into(), Instant::now() + TIMEOUT).await.address,
        address
    );
}
