//! What the heartbeat thread costs and how fast it is: three nodes, two links, on loopback.
//!
//! `cargo run --release -p rota-membership-net --example heartbeats -- [idle seconds] [kills] [ordinary]`
//!
//! It prints the CPU share of each heartbeat thread while nothing happens, how many alarms there
//! were meanwhile (load the machine to see them), and for each kill how long the others took. With `ordinary` the
//! threads do not ask for real-time priority.

use std::error::Error;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::mpsc::{self, Receiver};
use std::time::{Duration, Instant};

use rota_membership::{Options, Report};
use rota_membership_net::{Config, Handle, Key, Keys, PeerAddresses, start};
use rota_types::{BootId, Incarnation, NodeId, StartId};

const NODES: u32 = 3;
const LINKS: u8 = 2;

type RunningNode = (Handle, Receiver<(Instant, Report)>);

fn main() -> Result<(), Box<dyn Error>> {
    let mut arguments = std::env::args().skip(1);
    let idle: u64 = arguments.next().map_or(Ok(10), |text| text.parse())?;
    let kills: u32 = arguments.next().map_or(Ok(10), |text| text.parse())?;
    let realtime = arguments.next().as_deref() != Some("ordinary");
    let mut nodes = (1..=NODES)
        .map(|local_id| start_node(local_id, 1, realtime))
        .collect::<Result<Vec<_>, _>>()?;
    println!("{:?}", nodes[0].0.privileges());
    run_discarding_reports(&nodes, Duration::from_secs(2));
    let alarms = count_false_losses(&nodes, Duration::from_secs(idle))?;
    println!("{alarms} alarms in {idle} s");
    for kill in 1..=kills {
        nodes.pop().ok_or("no node to kill")?.0.stop();
        let killed = Instant::now();
        for (_, reports) in &nodes {
            println!(
                "kill {kill}: lost after {:?}",
                wait_for_loss(reports)?.duration_since(killed)
            );
        }
        nodes.push(start_node(NODES, kill + 1, realtime)?);
        run_discarding_reports(&nodes, Duration::from_millis(500));
    }
    Ok(())
}

/// Waits while reporting main loop progress on all nodes.
fn run_for(nodes: &[RunningNode], time: Duration) {
    let over = Instant::now() + time;
    while Instant::now() < over {
        nodes.iter().for_each(|(handle, _)| handle.report_progress());
        std::thread::sleep(Duration::from_millis(250));
    }
}

/// Lets the nodes run and forgets what they report.
fn run_discarding_reports(nodes: &[RunningNode], time: Duration) {
    run_for(nodes, time);
    for (_, reports) in nodes {
        reports.try_iter().for_each(drop);
    }
}

/// Counts false losses and prints each thread's CPU use.
fn count_false_losses(nodes: &[RunningNode], time: Duration) -> Result<usize, Box<dyn Error>> {
    let used = |(handle, _): &RunningNode| handle.status().map(|status| status.cpu);
    let before = nodes.iter().map(used).collect::<Result<Vec<_>, _>>()?;
    run_for(nodes, time);
    let mut alarms = 0;
    for ((handle, reports), before) in nodes.iter().zip(before) {
        let status = handle.status()?;
        let share = (status.cpu - before).as_secs_f64() / time.as_secs_f64() * 100.0;
        println!("{share:.3} % of a core, {:?}", status.counters);
        for (_, report) in reports.try_iter() {
            alarms += usize::from(matches!(report, Report::PeerLost { .. }));
            println!("  {report:?}");
        }
    }
    Ok(alarms)
}

fn wait_for_loss(reports: &Receiver<(Instant, Report)>) -> Result<Instant, Box<dyn Error>> {
    loop {
        let (at, report) = reports.recv_timeout(Duration::from_secs(10))?;
        if matches!(report, Report::PeerLost { .. }) {
            return Ok(at);
        }
    }
}

fn start_node(local_id: u32, start_id: u32, realtime: bool) -> Result<RunningNode, Box<dyn Error>> {
    let (sender, reports) = mpsc::channel();
    let report = move |report| {
        let _ended = sender.send((Instant::now(), report));
    };
    let peer = |peer| {
        Ok(PeerAddresses {
            peer: NodeId(peer),
            addresses: (0..LINKS)
                .map(|link| address(link, peer).map(Some))
                .collect::<Result<_, Box<dyn Error>>>()?,
        })
    };
    let config = Config {
        me: NodeId(local_id),
        incarnation: Incarnation { boot: BootId(local_id.into()), start: StartId(start_id) },
        links: (0..LINKS).map(|link| address(link, local_id)).collect::<Result<_, _>>()?,
        peers: (1..=NODES)
            .filter(|&other| other != local_id)
            .map(peer)
            .collect::<Result<_, Box<dyn Error>>>()?,
        keys: Keys { current: Key::new([7; 32]), older: Vec::new() },
        options: Options::default(),
        realtime,
        lock_memory: true,
    };
    Ok((start(config, Box::new(report))?, reports))
}

fn address(link: u8, node: u32) -> Result<SocketAddr, Box<dyn Error>> {
    Ok((Ipv4Addr::new(127, 99, link, u8::try_from(node)?), 19_999).into())
}
