//! Session and command handling of the simulated BMC.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;

use super::{Bmc, Direction, PacketFault, payload_type};
use crate::ipmi::crypto::CipherSuite;
use crate::ipmi::crypto::{SessionKeys, macs_equal, random_bytes};
use crate::ipmi::packet::{self, Command, Packet, PayloadType};
use crate::ipmi::rakp::{self, RakpExchange};
use crate::limits::SESSIONS_MAX;

struct Session {
    peer: SocketAddr,
    exchange: RakpExchange,
    state: SessionState,
    open_order: u64,
}

enum SessionState {
    Opened,
    /// RAKP 2 has been sent. Holds the index of the user's account.
    Challenged(usize),
    Live {
        keys: SessionKeys,
        max_privilege: u8,
        privilege: u8,
        out_sequence: u32,
        /// The last sequence numbers seen; repeats are dropped (6.12.13).
        received_sequences: Vec<u32>,
    },
}

/// The sessions of one serving BMC.
pub(super) struct SessionHandler {
    bmc: Arc<Bmc>,
    sessions: BTreeMap<u32, Session>,
    sessions_opened: u64,
}

impl SessionHandler {
    pub(super) fn new(bmc: Arc<Bmc>) -> Self {
        Self { bmc, sessions: BTreeMap::new(), sessions_opened: 0 }
    }

    pub(super) fn choose_fault(&self, direction: Direction, datagram: &[u8]) -> PacketFault {
        let mut fault = PacketFault::Pass;
        self.bmc.with_behaviour(|b| fault = (b.network_faults)(direction, payload_type(datagram)));
        fault
    }

    /// Handles one datagram, and returns the simulated BMC's response, if any.
    pub(super) async fn handle_datagram(
        &mut self,
        datagram: &[u8],
        peer: SocketAddr,
    ) -> Option<Vec<u8>> {
        let packet = match datagram.get(4) {
            Some(0) => return self.handle_ipmi_v15(datagram),
            // Parse with a signature length of 0 for now: the real length depends on the session.
            Some(_) => Packet::parse(datagram, 0)?,
            None => return None,
        };
        match packet.kind {
            PayloadType::OpenSessionRequest => {
                self.handle_open_session(packet.plain_payload()?, peer)
            }
            PayloadType::Rakp1 => self.handle_rakp1(packet.plain_payload()?),
            PayloadType::Rakp3 => self.handle_rakp3(packet.plain_payload()?),
            PayloadType::Ipmi if packet.session_id == 0 => {
                let reply = self.handle_sessionless(packet.plain_payload()?)?;
                Some(packet::encode_plain(PayloadType::Ipmi, &reply))
            }
            PayloadType::Ipmi => self.handle_command(datagram, packet.session_id, peer).await,
            PayloadType::OpenSessionResponse | PayloadType::Rakp2 | PayloadType::Rakp4 => None,
        }
    }

    /// Answers a capability query, which clients send in IPMI 1.5 framing.
    fn handle_ipmi_v15(&self, datagram: &[u8]) -> Option<Vec<u8>> {
        let length = usize::from(*datagram.get(13)?);
        let reply = self.handle_sessionless(datagram.get(14..14 + length)?)?;
        Some(packet::encode_ipmi_v15(&reply))
    }

    fn handle_sessionless(&self, message: &[u8]) -> Option<Vec<u8>> {
        let (command, sequence, data) = packet::parse_request(message)?;
        let reply = match command {
            // Channel 1, "IPMI 2.0 data follows", users with names, extended: 2.0 only (22.13).
            packet::GET_CHANNEL_AUTH_CAPABILITIES => vec![1, 0x80, 0x04, 0x02, 0, 0, 0, 0],
            packet::GET_CHANNEL_CIPHER_SUITES => self.suite_records(data),
            _ => return None,
        };
        Some(packet::encode_response(command, sequence, 0, &reply))
    }

    /// Records of the offered suites, 16 bytes at a time (22.15).
    fn suite_records(&self, data: &[u8]) -> Vec<u8> {
        let mut records = Vec::new();
        self.bmc.with_behaviour(|b| {
            for suite in &b.suites {
                let [authentication, integrity, confidentiality] = suite.algorithms();
                let number = suite.number();
                records.extend([0xc0, number, authentication]);
                records.extend([0x40 | integrity, 0x80 | confidentiality]);
            }
        });
        let index = usize::from(data.get(2).copied().unwrap_or(0) & 0x3f);
        let chunk = records.chunks(16).nth(index).unwrap_or_default();
        [&[1], chunk].concat()
    }

    fn handle_open_session(&mut self, request: &[u8], peer: SocketAddr) -> Option<Vec<u8>> {
        let (&tag, role) = (request.first()?, request.get(1)? & 0x0f);
        let console_session_id: [u8; 4] = request.get(4..8)?.try_into().ok()?;
        let proposed = request.get(8..32)?;
        let (mut suite, mut chosen, mut max_length) = (None, None, 8);
        self.bmc.with_behaviour(|b| {
            suite = b.suites.iter().copied().find(|suite| rakp::suite_proposal(*suite) == proposed);
            let is_cipher_zero = b.zero && proposed == rakp::algorithm_records([0; 3]);
            chosen = b.chosen.or(is_cipher_zero.then_some([0; 3]));
            max_length = b.errors_cut_to;
        });
        let Some(suite) = suite.or(chosen.map(|_| CipherSuite::Three)) else {
            return Some(error_response(
                PayloadType::OpenSessionResponse,
                tag,
                0x11,
                console_session_id,
                max_length,
            ));
        };
        let bmc_session_id: [u8; 4] = random_bytes().filter(|id| *id != [0; 4])?;
        self.sessions_opened += 1;
        while self.sessions.len() >= SESSIONS_MAX {
            let oldest =
                self.sessions.iter().min_by_key(|(_, s)| s.open_order).map(|(id, _)| *id)?;
            self.sessions.remove(&oldest);
        }
        let exchange = RakpExchange {
            suite,
            console_session_id,
            bmc_session_id,
            console_random: [0; 16],
            bmc_random: [0; 16],
            guid: self.bmc.guid,
            role_and_user: Vec::new(),
        };
        let session = Session {
            peer,
            exchange,
            state: SessionState::Opened,
            open_order: self.sessions_opened,
        };
        self.sessions.insert(u32::from_le_bytes(bmc_session_id), session);
        let mut reply = vec![tag, 0, if role == 0 { 4 } else { role }, 0];
        reply.extend(console_session_id);
        reply.extend(bmc_session_id);
        let mut records = rakp::suite_proposal(suite);
        for (i, algorithm) in chosen.into_iter().flatten().enumerate() {
            records[i * 8 + 4] = algorithm;
        }
        reply.extend(records);
        Some(packet::encode_plain(PayloadType::OpenSessionResponse, &reply))
    }

    fn handle_rakp1(&mut self, message: &[u8]) -> Option<Vec<u8>> {
        let tag = *message.first()?;
        let id = u32::from_le_bytes(message.get(4..8)?.try_into().ok()?);
        let session = self.sessions.get_mut(&id)?;
        if matches!(session.state, SessionState::Live { .. }) {
            return None;
        }
        let length = usize::from(*message.get(27)?);
        let name = message.get(28..28 + length)?;
        let exchange = &mut session.exchange;
        exchange.console_random = message.get(8..24)?.try_into().ok()?;
        // Replace the random number on each RAKP 1, as real BMCs do.
        exchange.bmc_random = random_bytes()?;
        exchange.role_and_user = [&message[24..25], &message[27..28], name].concat();
        let mut max_length = 8;
        self.bmc.with_behaviour(|b| max_length = b.errors_cut_to);
        let accounts = &self.bmc.accounts;
        let Some(user) = accounts.iter().position(|a| a.name.as_bytes() == name) else {
            return Some(error_response(
                PayloadType::Rakp2,
                tag,
                0x0d,
                exchange.console_session_id,
                max_length,
            ));
        };
        if message[24] & 0x0f > accounts[user].privilege {
            return Some(error_response(
                PayloadType::Rakp2,
                tag,
                0x0a,
                exchange.console_session_id,
                max_length,
            ));
        }
        session.state = SessionState::Challenged(user);
        let mut reply = vec![tag, 0, 0, 0];
        reply.extend(exchange.console_session_id);
        reply.extend(exchange.bmc_random);
        reply.extend(exchange.guid);
        reply.extend_from_slice(&exchange.rakp2_mac(&accounts[user].password));
        Some(packet::encode_plain(PayloadType::Rakp2, &reply))
    }

    fn handle_rakp3(&mut self, message: &[u8]) -> Option<Vec<u8>> {
        self.bmc.lock_log().rakp3 += 1;
        let tag = *message.first()?;
        let id = u32::from_le_bytes(message.get(4..8)?.try_into().ok()?);
        let session = self.sessions.get_mut(&id)?;
        // Ignore a repeated RAKP 3 once the session is established, as ipmi_sim does.
        let SessionState::Challenged(user) = session.state else { return None };
        let account = &self.bmc.accounts[user];
        let exchange = &session.exchange;
        if !macs_equal(&exchange.rakp3_mac(&account.password), message.get(8..)?) {
            return Some(error_response(
                PayloadType::Rakp4,
                tag,
                0x0f,
                exchange.console_session_id,
                8,
            ));
        }
        let key = exchange.session_key(&account.password);
        let mut reply = vec![tag, 0, 0, 0];
        reply.extend(exchange.console_session_id);
        reply.extend_from_slice(&exchange.rakp4_mac(&key));
        session.state = SessionState::Live {
            keys: exchange.derive_keys(&key),
            max_privilege: account.privilege,
            privilege: 2,
            out_sequence: 0,
            received_sequences: Vec::new(),
        };
        self.bmc.lock_log().sessions += 1;
        Some(packet::encode_plain(PayloadType::Rakp4, &reply))
    }

    async fn handle_command(
        &mut self,
        datagram: &[u8],
        id: u32,
        peer: SocketAddr,
    ) -> Option<Vec<u8>> {
        let session = self.sessions.get_mut(&id).filter(|s| s.peer == peer)?;
        let console = u32::from_le_bytes(session.exchange.console_session_id);
        let SessionState::Live { keys, max_privilege, privilege, out_sequence, received_sequences } =
            &mut session.state
        else {
            return None;
        };
        let packet = Packet::parse(datagram, keys.signature_length())?;
        let message = packet.verify_and_decrypt(keys)?;
        let number = u32::from_le_bytes(datagram.get(10..14)?.try_into().ok()?);
        if received_sequences.contains(&number) {
            return None;
        }
        received_sequences.push(number);
        if received_sequences.len() > 64 {
            received_sequences.remove(0);
        }
        let (command, sequence, data) = packet::parse_request(&message)?;
        let (code, reply) = match command {
            packet::SET_SESSION_PRIVILEGE => set_privilege(data, *max_privilege, privilege),
            packet::CHASSIS_CONTROL if *privilege < 3 => (0xd4, vec![]),
            _ => execute_command(&self.bmc, command, data).await,
        };
        *out_sequence += 1;
        let reply = packet::encode_response(command, sequence, code, &reply);
        let sealed =
            packet::encode_encrypted(keys, random_bytes()?, console, *out_sequence, &reply);
        if command == packet::CLOSE_SESSION {
            self.sessions.remove(&id);
        }
        sealed
    }
}

fn error_response(
    kind: PayloadType,
    tag: u8,
    status: u8,
    console: [u8; 4],
    max_length: usize,
) -> Vec<u8> {
    let mut reply = vec![tag, status, 0, 0];
    reply.extend(console);
    reply.truncate(max_length);
    packet::encode_plain(kind, &reply)
}

fn set_privilege(data: &[u8], max: u8, level: &mut u8) -> (u8, Vec<u8>) {
    match data.first().copied() {
        Some(0) => (0, vec![*level]),
        Some(wanted) if wanted <= max => {
            *level = wanted;
            (0, vec![wanted])
        }
        Some(_) => (0x81, vec![]),
        None => (0xc7, vec![]),
    }
}

async fn execute_command(bmc: &Bmc, command: Command, data: &[u8]) -> (u8, Vec<u8>) {
    match command {
        packet::GET_CHASSIS_STATUS => {
            bmc.lock_log().power_queries += 1;
            let mut slow = false;
            bmc.with_behaviour(|b| {
                slow = b.looks_before_off > 0;
                b.looks_before_off = b.looks_before_off.saturating_sub(1);
            });
            match bmc.power.is_on().await.map(|on| on || slow) {
                Some(on) => (0, vec![u8::from(on) | 0x40, 0, 0]),
                None => (0xff, vec![]),
            }
        }
        packet::CHASSIS_CONTROL => {
            let code = chassis_control(bmc, data.first().copied()).await;
            (code, vec![])
        }
        packet::GET_DEVICE_ID => (0, vec![0x20, 1, 1, 0, 2, 0x80, 0, 0, 0, 0, 0]),
        packet::CLOSE_SESSION => (0, vec![]),
        _ => (0xc1, vec![]),
    }
}

async fn chassis_control(bmc: &Bmc, operation: Option<u8>) -> u8 {
    let (mut code, mut ignores_commands) = (None, false);
    bmc.with_behaviour(|b| (code, ignores_commands) = (b.control_code, b.ignores_commands));
    let on = match (code, operation) {
        (Some(code), _) => return code,
        (None, Some(0)) => false,
        (None, Some(1)) => true,
        // Cycle, reset and soft-off are not needed for fencing.
        (None, Some(_) | None) => return 0xcc,
    };
    bmc.lock_log().controls.extend(operation);
    match if ignores_commands { Some(()) } else { bmc.power.set(on).await } {
        Some(()) => 0,
        None => 0xff,
    }
}
