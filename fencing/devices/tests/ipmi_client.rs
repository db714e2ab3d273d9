//! Tests the IPMI client against the simulated BMC with lost, duplicated, delayed, forged and refused messages.
//! `interoperability.rs` covers independent implementations.

use std::collections::btree_map::{BTreeMap, Entry};
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use rota_fencing_devices::ipmi::server::{Behaviour, Bmc, Direction, PacketFault, PowerBackend};
use rota_fencing_devices::ipmi::{self, CipherSuite};
use rota_fencing_devices::{Action, Params, Reply};
use tokio::net::UdpSocket;

use crate::common::*;

const OPEN_RESPONSE: u8 = 0x11;
const RAKP2: u8 = 0x13;
const RAKP4: u8 = 0x15;
const COMMAND: u8 = 0x00;

fn with_network_faults(
    mut fault: impl FnMut(Direction, u8) -> PacketFault + Send + 'static,
) -> Behaviour {
    Behaviour {
        network_faults: Box::new(move |way, kind| {
            kind.map_or(PacketFault::Pass, |kind| fault(way, kind))
        }),
        ..Behaviour::default()
    }
}

/// Loses the first `count` datagrams of this kind.
fn drop_first(direction: Direction, kind: u8, count: u32) -> Behaviour {
    let left = AtomicU32::new(count);
    with_network_faults(move |w, k| {
        let hit = w == direction
            && k == kind
            && left
                .fetch_update(Ordering::Relaxed, Ordering::Relaxed, |n| n.checked_sub(1))
                .is_ok();
        if hit { PacketFault::Lost } else { PacketFault::Pass }
    })
}

#[tokio::test]
async fn power_actions_work_with_cipher_suites_3_and_17() {
    for cipher in ["3", "17", "auto"] {
        let (bmc, address) = spawn_bmc(Behaviour::default()).await;
        let params = with_params(login_params(address), &[("cipher", cipher)]);
        assert_eq!(run(&params, Action::Status).await, Reply::On);
        let reply = run(&params, Action::Off).await;
        let suite = if cipher == "3" { "cipher suite 3)" } else { "cipher suite 17)" };
        assert!(expect_verified_off(&reply).contains(suite), "{reply}");
        assert_eq!(run(&params, Action::Status).await, Reply::Off);
        assert_eq!(run(&params, Action::Monitor).await, Reply::Works);
        assert_eq!(run(&params, Action::On).await, Reply::On);
        assert_eq!(bmc.log().controls, [0, 1]);
    }
}

#[tokio::test]
async fn duplicate_datagrams_count_once() {
    let (bmc, address) = spawn_bmc(with_network_faults(|_, _| PacketFault::Twice)).await;
    expect_verified_off(&run(&login_params(address), Action::Off).await);
    assert_eq!(bmc.log().sessions, 1);
}

/// A proxy that sends forged datagrams ahead of every response.
async fn spawn_forging_proxy(bmc: SocketAddr) -> SocketAddr {
    let proxy = Arc::new(UdpSocket::bind("127.0.0.1:0").await.unwrap());
    let address = proxy.local_addr().unwrap();
    tokio::spawn(async move {
        let mut ways = BTreeMap::new();
        let mut buffer = [0; 1024];
        loop {
            let (length, client) = proxy.recv_from(&mut buffer).await.unwrap();
            if let Entry::Vacant(new) = ways.entry(client) {
                let way = Arc::new(UdpSocket::bind("127.0.0.1:0").await.unwrap());
                way.connect(bmc).await.unwrap();
                tokio::spawn(forward_with_forgeries(Arc::clone(&way), Arc::clone(&proxy), client));
                new.insert(way);
            }
            ways[&client].send(&buffer[..length]).await.unwrap();
        }
    });
    address
}

async fn forward_with_forgeries(
    upstream: Arc<UdpSocket>,
    proxy: Arc<UdpSocket>,
    client: SocketAddr,
) {
    let mut buffer = [0; 1024];
    while let Ok(length) = upstream.recv(&mut buffer).await {
        let answer = &buffer[..length];
        let mut last_bit = answer.to_vec();
        last_bit[length - 1] ^= 1;
        let mut unsigned = answer.to_vec();
        unsigned[5] &= 0x3f;
        let mut emptied = answer.to_vec();
        emptied.iter_mut().skip(20).for_each(|byte| *byte = 0);
        let forged = [vec![], vec![6], answer[..length / 2].to_vec(), last_bit, emptied];
        for forged in forged {
            proxy.send_to(&forged, client).await.unwrap();
        }
        if unsigned != answer {
            proxy.send_to(&unsigned, client).await.unwrap();
        }
        proxy.send_to(answer, client).await.unwrap();
    }
}

#[tokio::test]
async fn garbage_and_forged_datagrams_are_ignored() {
    for cipher in ["3", "17"] {
        let (bmc, address) = spawn_bmc(Behaviour::default()).await;
        let params =
            with_params(login_params(spawn_forging_proxy(address).await), &[("cipher", cipher)]);
        assert_eq!(run(&params, Action::Status).await, Reply::On);
        expect_verified_off(&run(&params, Action::Off).await);
        assert_eq!(bmc.log().sessions, 2, "one for each call");
    }
}

#[tokio::test]
async fn response_to_an_older_rakp_1_is_ignored() {
    // Slower than the first retransmission: the BMC has made a new random number by then.
    let (bmc, address) = spawn_bmc(with_network_faults(|way, kind| match (way, kind) {
        (Direction::Out, RAKP2) => PacketFault::Late(Duration::from_millis(300)),
        _ => PacketFault::Pass,
    }))
    .await;
    expect_verified_off(&run(&login_params(address), Action::Off).await);
    assert_eq!(bmc.log().sessions, 1, "and no handshake was wasted");
}

#[tokio::test]
async fn lost_rakp_4_restarts_the_handshake() {
    let (bmc, address) = spawn_bmc(drop_first(Direction::Out, RAKP4, 1)).await;
    expect_verified_off(&run(&login_params(address), Action::Off).await);
    assert_eq!((bmc.log().sessions, bmc.log().rakp3), (2, 2));
}

#[tokio::test]
async fn retransmission_has_a_new_session_sequence_number() {
    // Our BMC drops repeats of the sequence number, so only new ones get an answer.
    let (bmc, address) = spawn_bmc(drop_first(Direction::Out, COMMAND, 2)).await;
    expect_verified_off(&run(&login_params(address), Action::Off).await);
    assert_eq!(bmc.log().sessions, 1);
}

#[tokio::test]
async fn the_ipmi_client_recovers_from_the_loss_of_any_one_message() {
    for (way, kind) in [
        (Direction::In, 0x10),
        (Direction::Out, OPEN_RESPONSE),
        (Direction::In, 0x12),
        (Direction::Out, RAKP2),
        (Direction::In, 0x14),
        (Direction::Out, RAKP4),
        (Direction::In, COMMAND),
        (Direction::Out, COMMAND),
    ] {
        let (_bmc, address) = spawn_bmc(drop_first(way, kind, 1)).await;
        expect_verified_off(&run(&login_params(address), Action::Off).await);
    }
}

#[tokio::test]
async fn off_succeeds_under_random_network_faults() {
    let runs = (1..=8u64).map(|seed| async move {
        let mut state = seed;
        let (_bmc, address) = spawn_bmc(with_network_faults(move |_, _| {
            // xorshift64, so the seed reproduces the run.
            state ^= state << 13;
            state ^= state >> 7;
            state ^= state << 17;
            match state % 10 {
                0 => PacketFault::Lost,
                1 | 2 => PacketFault::Twice,
                3 => PacketFault::Late(Duration::from_millis(state % 400)),
                _ => PacketFault::Pass,
            }
        }))
        .await;
        (seed, ipmi::run(&login_params(address), Action::Off, Duration::from_secs(60)).await)
    });
    let mut all = tokio::task::JoinSet::new();
    runs.for_each(|run| drop(all.spawn(run)));
    for (seed, reply) in all.join_all().await {
        assert!(matches!(reply, Reply::ProvenOff { .. }), "seed {seed}: {reply}");
    }
}

#[tokio::test]
async fn power_control_needs_operator_privilege() {
    let (_bmc, address) = spawn_bmc(Behaviour::default()).await;
    expect_verified_off(&run(&login_params(address), Action::Off).await);
    assert_eq!(run(&login_params(address), Action::On).await, Reply::On);
    let user = [("username", "ro"), ("password", "readonly")];
    let reply = run(&with_params(login_params(address), &user), Action::Off).await;
    assert!(expect_refused(&reply).contains("privilege"), "{reply}");
    // A USER session can query the status, and "off" reports the missing privilege.
    let params = with_params(login_params(address), &[("privlvl", "user")]);
    assert_eq!(run(&params, Action::Status).await, Reply::On);
    assert!(expect_refused(&run(&params, Action::Off).await).contains("privilege"));
}

#[tokio::test]
async fn cipher_downgrade_is_refused() {
    for chosen in [[0, 0, 0], [1, 0, 0], [1, 1, 0]] {
        let (bmc, address) =
            spawn_bmc(Behaviour { chosen: Some(chosen), ..Behaviour::default() }).await;
        let reply = run(&login_params(address), Action::Off).await;
        assert!(expect_refused(&reply).contains("was not proposed"), "{chosen:?}: {reply}");
        assert_eq!(bmc.log().rakp3, 0);
    }
}

#[tokio::test]
async fn only_cipher_auto_falls_back_to_another_suite() {
    let only_3 = || Behaviour { suites: vec![CipherSuite::Three], ..Behaviour::default() };
    let (_bmc, address) = spawn_bmc(only_3()).await;
    let fixed = with_params(login_params(address), &[("cipher", "17")]);
    assert!(expect_refused(&run(&fixed, Action::Off).await).contains("cipher suite"));
    let reply = run(&login_params(address), Action::Off).await;
    assert!(expect_verified_off(&reply).contains("cipher suite 3)"), "{reply}");
}

#[tokio::test]
async fn client_waits_for_a_starting_bmc() {
    let port = free_port();
    let address = format!("127.0.0.1:{port}").parse().unwrap();
    let waiting = tokio::spawn(async move { run(&login_params(address), Action::Off).await });
    // Datagrams are refused during this time.
    tokio::time::sleep(Duration::from_millis(400)).await;
    let socket = UdpSocket::bind(address).await.unwrap();
    let bmc = Bmc::new(accounts(), PowerBackend::Memory(true), Behaviour::default());
    tokio::spawn(bmc.serve(socket));
    expect_verified_off(&waiting.await.unwrap());
}

#[tokio::test]
async fn silent_bmc_is_unreachable_before_the_deadline() {
    let socket = UdpSocket::bind("127.0.0.1:0").await.unwrap();
    let silent = with_params(login_params(socket.local_addr().unwrap()), &[("login_timeout", "1")]);
    let reply = ipmi::run(&silent, Action::Off, Duration::from_secs(600)).await;
    assert!(matches!(reply, Reply::Unreachable { .. }), "{reply}");
}

#[tokio::test]
async fn truncated_error_responses_are_understood() {
    for cut in 2..=8 {
        let (_bmc, address) =
            spawn_bmc(Behaviour { errors_cut_to: cut, ..Behaviour::default() }).await;
        let params = with_params(login_params(address), &[("username", "nobody")]);
        assert_eq!(
            expect_refused(&run(&params, Action::Off).await),
            "unknown user name",
            "{cut} bytes"
        );
    }
}

#[tokio::test]
async fn invalid_ipmi_parameters_are_rejected() {
    let good = [("ip", "127.0.0.1"), ("username", "u"), ("password", "p")];
    let bad: [&[(&str, &str)]; 9] = [
        &[("username", "seventeen-letters")],
        &[("password", "twenty-one-characters")],
        &[("password", "")],
        &[("ip", "")],
        &[("cipher", "0")],
        &[("lanplus", "0")],
        &[("method", "cycle")],
        &[("ipport", "70000")],
        &[("pasword", "x")],
    ];
    assert_eq!(ipmi::validate_params(&Params::from(good)), Ok(()));
    for pairs in bad {
        assert!(
            ipmi::validate_params(&with_params(Params::from(good), pairs)).is_err(),
            "{pairs:?}"
        );
    }
}

#[tokio::test]
async fn rakp_3_is_not_sent_to_an_unauthenticated_bmc() {
    let (bmc, address) = spawn_bmc(Behaviour::default()).await;
    let params = with_params(login_params(address), &[("password", "another")]);
    assert_eq!(expect_refused(&run(&params, Action::Off).await), "wrong password");
    assert_eq!(bmc.log().rakp3, 0);
}

#[tokio::test]
async fn off_needs_two_confirming_status_queries() {
    let (bmc, address) = spawn_bmc(Behaviour { looks_before_off: 3, ..Behaviour::default() }).await;
    let reply = run(&login_params(address), Action::Off).await;
    assert!(expect_verified_off(&reply).contains("2 of 5 status queries"), "{reply}");
    assert_eq!(bmc.log().power_queries, 5);
}

#[tokio::test]
async fn single_off_reading_does_not_confirm() {
    let directory = tempfile::tempdir().unwrap();
    let at = directory.path();
    std::fs::write(at.join("looks"), "0\n1\n0\n0\n").unwrap();
    let body = format!(
        "[ $1 = set ] && exit 0\ncd {} && echo power:$(head -n1 looks) && sed -i 1d looks",
        at.display()
    );
    let program = write_script(&at.join("flap.sh"), &body).display().to_string();
    let power = PowerBackend::Program(vec![program]);
    let (_bmc, address) = spawn_bmc_with(power, Behaviour::default()).await;
    let reply = run(&login_params(address), Action::Off).await;
    assert!(expect_verified_off(&reply).contains("of 4 status queries"), "{reply}");
}

#[tokio::test]
async fn accepted_off_times_out_if_the_power_stays_on() {
    let (bmc, address) =
        spawn_bmc(Behaviour { ignores_commands: true, ..Behaviour::default() }).await;
    let reply = ipmi::run(&login_params(address), Action::Off, Duration::from_secs(5)).await;
    assert!(matches!(&reply, Reply::TimedOut { why } if why.contains("stays on")), "{reply}");
    assert!(bmc.log().power_queries > 2);
}

#[tokio::test]
async fn a_timeout_during_a_status_query_reports_the_last_power_state() {
    let mut responses = 0;
    let falls_silent = with_network_faults(move |direction, kind| {
        responses += u32::from(direction == Direction::Out && kind == COMMAND);
        if responses > 4 { PacketFault::Lost } else { PacketFault::Pass }
    });
    let (_bmc, address) = spawn_bmc(Behaviour { ignores_commands: true, ..falls_silent }).await;
    let reply = ipmi::run(&login_params(address), Action::Off, Duration::from_secs(3)).await;
    assert!(matches!(&reply, Reply::TimedOut { why } if why.contains("stays on")), "{reply}");
}

#[tokio::test]
async fn completion_codes_are_classified() {
    // Not supported in present state, and off: a success.
    let already = Behaviour { control_code: Some(0xd5), ..Behaviour::default() };
    let (_bmc, address) = spawn_bmc_with(PowerBackend::Memory(false), already).await;
    assert!(
        expect_verified_off(&run(&login_params(address), Action::Off).await).contains("already")
    );
    // Privilege and unspecified errors fail at once if the power is on.
    for (code, word) in [(0xd4, "privilege"), (0xff, "0xff")] {
        let (_bmc, address) =
            spawn_bmc(Behaviour { control_code: Some(code), ..Behaviour::default() }).await;
        assert!(expect_refused(&run(&login_params(address), Action::Off).await).contains(word));
    }
    // Busy is retried.
    let (bmc, address) =
        spawn_bmc(Behaviour { control_code: Some(0xc0), ..Behaviour::default() }).await;
    let waiting = tokio::spawn(async move { run(&login_params(address), Action::Off).await });
    tokio::time::sleep(Duration::from_millis(200)).await;
    bmc.with_behaviour(|b| b.control_code = None);
    expect_verified_off(&waiting.await.unwrap());
}

#[tokio::test]
async fn power_command_in_progress_is_not_resent() {
    let directory = tempfile::tempdir().unwrap();
    let at = directory.path().display();
    let body = format!(
        "case $1 in get) [ -e {at}/off ] && echo power:0 || echo power:1;; \
         set) sleep 0.8; echo $3 >> {at}/off;; esac"
    );
    let program = write_script(&directory.path().join("slow.sh"), &body).display().to_string();
    let (_bmc, address) =
        spawn_bmc_with(PowerBackend::Program(vec![program]), Behaviour::default()).await;
    expect_verified_off(&run(&login_params(address), Action::Off).await);
    assert_eq!(std::fs::read_to_string(directory.path().join("off")).unwrap(), "0\n");
}

#[tokio::test]
async fn lost_power_command_is_resent_once_the_bmc_is_idle() {
    let mut commands = 0;
    let (bmc, address) = spawn_bmc(with_network_faults(move |way, kind| {
        commands += u32::from(way == Direction::In && kind == COMMAND);
        // The first command raises the privilege, and the second is the power-off.
        let order = way == Direction::In && kind == COMMAND && commands == 2;
        if order { PacketFault::Lost } else { PacketFault::Pass }
    }))
    .await;
    expect_verified_off(&run(&login_params(address), Action::Off).await);
    assert_eq!(bmc.log().controls, [0]);
}

#[tokio::test]
async fn lost_session_is_reopened() {
    let (bmc, address) =
        spawn_bmc(Behaviour { ignores_commands: true, ..Behaviour::default() }).await;
    let waiting = tokio::spawn(async move { run(&login_params(address), Action::Off).await });
    while bmc.log().power_queries < 3 {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    // Drop all session commands until a second handshake begins.
    bmc.with_behaviour(|b| {
        b.ignores_commands = false;
        let mut reopened = false;
        b.network_faults = Box::new(move |_, kind| {
            reopened |= kind == Some(0x10);
            if kind == Some(COMMAND) && !reopened { PacketFault::Lost } else { PacketFault::Pass }
        });
    });
    // The power-off is resent after 5 s, because the power stays on.
    expect_verified_off(&waiting.await.unwrap());
    assert_eq!(bmc.log().sessions, 2);
}

#[tokio::test]
async fn one_deadline_bounds_the_whole_ipmi_action() {
    let (_bmc, address) = spawn_bmc(with_network_faults(|way, _| match way {
        Direction::Out => PacketFault::Late(Duration::from_millis(400)),
        Direction::In => PacketFault::Pass,
    }))
    .await;
    let began = std::time::Instant::now();
    let reply = ipmi::run(&login_params(address), Action::Off, Duration::from_millis(900)).await;
    assert!(matches!(reply, Reply::TimedOut { .. }), "{reply}");
    assert!(began.elapsed() < Duration::from_secs(5), "{:?}", began.elapsed());
}
