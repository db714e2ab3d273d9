//! Runs the IPMI client over a network that loses, duplicates, delays and reorders datagrams, against the simulated BMC
//! and OpenIPMI's. Every action must succeed in time, and only "off" and "on" commands may be sent.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use rota_fencing_devices::ipmi;
use rota_fencing_devices::ipmi::server::{Behaviour, PowerBackend};
use rota_fencing_devices::{Action, Reply};
use tokio::net::UdpSocket;

use crate::common::*;

/// The timeout of each action.
const DEADLINE: Duration = Duration::from_secs(60);

/// A network fault.
#[derive(Clone, Copy, Debug)]
enum Fault {
    /// Every n-th request is lost.
    RequestLost(u32),
    /// Every n-th response is lost.
    ResponseLost(u32),
    /// Everything arrives twice.
    Duplicated,
    /// Every response is delayed by this many milliseconds.
    Delayed(u64),
    /// Every other answer is overtaken by what follows it.
    ResponsesReordered,
    /// Every fourth response is lost, and back-to-back requests are reordered.
    RequestsReordered,
}

const FAULTS: [Fault; 12] = [
    Fault::RequestLost(3),
    Fault::RequestLost(4),
    Fault::RequestLost(6),
    Fault::ResponseLost(3),
    Fault::ResponseLost(4),
    Fault::ResponseLost(5),
    Fault::ResponseLost(6),
    Fault::Duplicated,
    Fault::Delayed(300),
    Fault::Delayed(1300),
    Fault::ResponsesReordered,
    Fault::RequestsReordered,
];

impl Fault {
    /// The delay in milliseconds of each delivered copy of the n-th datagram in one direction.
    fn delivery_delays(self, is_response: bool, n: u32) -> Vec<u64> {
        match self {
            Self::RequestLost(every) if !is_response && n.is_multiple_of(every) => vec![],
            Self::RequestsReordered if is_response && n.is_multiple_of(4) => vec![],
            Self::RequestsReordered if !is_response && n.is_multiple_of(2) => vec![20],
            Self::ResponseLost(every) if is_response && n.is_multiple_of(every) => vec![],
            Self::Duplicated => vec![0, 1],
            Self::Delayed(by) if is_response => vec![by],
            Self::ResponsesReordered if is_response && n.is_multiple_of(2) => vec![400],
            _ => vec![0],
        }
    }
}

/// A proxy in front of a BMC. Like NAT, it maps each client port to its own source port.
async fn spawn_faulty_proxy(bmc: SocketAddr, fault: Fault) -> SocketAddr {
    let front = Arc::new(UdpSocket::bind("127.0.0.1:0").await.unwrap());
    let address = front.local_addr().unwrap();
    tokio::spawn(async move {
        let mut behind: BTreeMap<SocketAddr, Arc<UdpSocket>> = BTreeMap::new();
        let answered = Arc::new(AtomicU32::new(1));
        let mut buffer = [0; 1024];
        for n in 1.. {
            let (length, client) = front.recv_from(&mut buffer).await.unwrap();
            if let Entry::Vacant(place) = behind.entry(client) {
                let back = Arc::new(UdpSocket::bind("127.0.0.1:0").await.unwrap());
                back.connect(bmc).await.unwrap();
                let ways = (Arc::clone(&back), Arc::clone(&front), client);
                tokio::spawn(forward_responses(ways, fault, Arc::clone(&answered)));
                place.insert(back);
            }
            for after in fault.delivery_delays(false, n) {
                let (datagram, back) = (buffer[..length].to_vec(), Arc::clone(&behind[&client]));
                tokio::spawn(async move {
                    tokio::time::sleep(Duration::from_millis(after)).await;
                    let _ = back.send(&datagram).await;
                });
            }
        }
    });
    address
}

async fn forward_responses(
    (back, front, client): (Arc<UdpSocket>, Arc<UdpSocket>, SocketAddr),
    fault: Fault,
    answered: Arc<AtomicU32>,
) {
    let mut buffer = [0; 1024];
    loop {
        let Ok(length) = back.recv(&mut buffer).await else { continue };
        let n = answered.fetch_add(1, Ordering::Relaxed);
        for after in fault.delivery_delays(true, n) {
            let (datagram, front) = (buffer[..length].to_vec(), Arc::clone(&front));
            tokio::spawn(async move {
                tokio::time::sleep(Duration::from_millis(after)).await;
                let _ = front.send_to(&datagram, client).await;
            });
        }
    }
}

/// Runs off, status, on and status, and reports the durations.
async fn assert_power_cycle(bmc: SocketAddr, fault: Fault) -> String {
    let params = login_params(spawn_faulty_proxy(bmc, fault).await);
    let mut took = Vec::new();
    for action in [Action::Off, Action::Status, Action::On, Action::Status] {
        let began = Instant::now();
        let reply = ipmi::run(&params, action, DEADLINE).await;
        let is_right = match action {
            Action::Off => matches!(reply, Reply::ProvenOff { .. }),
            Action::On => reply == Reply::On,
            Action::Status => reply == if took.len() == 1 { Reply::Off } else { Reply::On },
            Action::Monitor => false,
        };
        assert!(is_right, "{fault:?}, {action:?}: {reply}");
        took.push(format!("{:.1}", began.elapsed().as_secs_f32()));
    }
    format!("{fault:?}: off {} s, status {} s, on {} s", took[0], took[1], took[2])
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn simulated_bmc_is_switched_under_every_network_fault() {
    let mut runs = tokio::task::JoinSet::new();
    for fault in FAULTS {
        runs.spawn(async move {
            let (bmc, address) =
                spawn_bmc_with(PowerBackend::Memory(true), Behaviour::default()).await;
            let summary = assert_power_cycle(address, fault).await;
            let commands = bmc.log().controls;
            assert!(
                commands.iter().all(|command| [0, 1].contains(command)),
                "{fault:?}: {commands:?}"
            );
            summary
        });
    }
    runs.join_all().await.iter().for_each(|summary| println!("{summary}"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ipmi_sim_is_switched_under_every_network_fault() {
    if !is_installed("/usr/bin/ipmi_sim") {
        return;
    }
    let mut runs = tokio::task::JoinSet::new();
    for fault in FAULTS {
        runs.spawn(async move {
            let directory = tempfile::tempdir().unwrap();
            let (_sim, port) = ipmi_sim(directory.path());
            log_power_commands(directory.path());
            let summary = assert_power_cycle(([127, 0, 0, 1], port).into(), fault).await;
            let commands = std::fs::read_to_string(directory.path().join("orders")).unwrap();
            let is_known = |command: &str| ["set power 0", "set power 1"].contains(&command.trim());
            assert!(commands.lines().all(is_known), "{fault:?}: {commands}");
            summary
        });
    }
    runs.join_all().await.iter().for_each(|summary| println!("ipmi_sim, {summary}"));
}

/// Replaces the script of [`power_program`] with one that also logs its commands.
fn log_power_commands(directory: &Path) {
    let (state, commands) = (directory.join("power"), directory.join("orders"));
    let body = format!(
        "case $1 in get) echo power:$(cat {s});; set) echo \"$*\" >> {o}; echo $3 > {s};; esac",
        s = state.display(),
        o = commands.display()
    );
    write_script(&directory.join("power.sh"), &body);
}
