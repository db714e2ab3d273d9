//! A virtual machine that is started twice: two boots use one node id and address.

use rota_membership::{Effect, Input, Membership, Options, PeerLinks, PeerLiveness, PeerStatus};
use rota_types::{BootId, Incarnation, LinkId, Moment, NodeId, StartId};

const OBSERVER: usize = 0;
const ORIGINAL: usize = 1;
const COPY: usize = 2;
const REBOOTED: usize = 3;

/// An observer, and three boots of its peer.
struct Hosts {
    machines: [Membership; 4],
    now_ms: u64,
}

fn id(host: usize) -> NodeId {
    NodeId(if host == OBSERVER { 1 } else { 2 })
}

fn incarnation_of(host: usize) -> Incarnation {
    Incarnation { boot: BootId(10 + host as u64), start: StartId(1) }
}

impl Hosts {
    fn new() -> Self {
        let machines = [OBSERVER, ORIGINAL, COPY, REBOOTED].map(|host| {
            let mut machine = Membership::new(id(host), incarnation_of(host), Options::default());
            let peer = id(if host == OBSERVER { ORIGINAL } else { OBSERVER });
            let peers = vec![PeerLinks { peer, links: [LinkId(0)].into() }];
            machine.step(Moment::ORIGIN, Input::Configure(peers), &mut Vec::new());
            machine
        });
        Self { machines, now_ms: 0 }
    }

    /// The observer's status of its peer after these hosts have been on the network for two seconds.
    fn status_after_running(&mut self, senders: &[usize]) -> PeerStatus {
        let hosts = [&[OBSERVER], senders].concat();
        for _ in 0..40 {
            self.now_ms += 50;
            hosts.iter().for_each(|host| self.send_heartbeats(*host, &hosts));
        }
        self.machines[OBSERVER].status(Moment::from_millis(self.now_ms)).peers.remove(0)
    }

    fn send_heartbeats(&mut self, host: usize, hosts: &[usize]) {
        let (now, mut effects) = (Moment::from_millis(self.now_ms), Vec::new());
        self.machines[host].step(now, Input::Progress(self.now_ms), &mut effects);
        self.machines[host].step(now, Input::Woken, &mut effects);
        for effect in effects {
            let Effect::Send { to, link, heartbeat } = effect else { continue };
            for other in hosts.iter().filter(|other| id(**other) == to) {
                let input = Input::Received { from: id(host), link, heartbeat: heartbeat.clone() };
                self.machines[*other].step(now, input, &mut Vec::new());
            }
        }
    }
}

/// Regression: the original paused for half a second and the copy was taken for a reboot, causing split brain without
/// fencing.
#[test]
fn concurrent_copy_is_never_accepted_as_a_reboot() {
    let mut hosts = Hosts::new();
    hosts.status_after_running(&[ORIGINAL]);
    let both = hosts.status_after_running(&[ORIGINAL, COPY]);
    assert_eq!(
        (both.standing, both.incarnation),
        (PeerLiveness::Reachable, Some(incarnation_of(ORIGINAL)))
    );

    let silent = hosts.status_after_running(&[COPY]);
    assert!(matches!(silent.standing, PeerLiveness::Lost(_)), "{silent:?}");
    assert_eq!(silent.incarnation, Some(incarnation_of(ORIGINAL)));

    let fenced = hosts.status_after_running(&[COPY, REBOOTED]);
    assert_eq!(
        (fenced.standing, fenced.incarnation),
        (PeerLiveness::Reachable, Some(incarnation_of(REBOOTED)))
    );
    assert!(both.has_twin && silent.has_twin && fenced.has_twin);
}

#[test]
fn instant_reboot_is_not_taken_for_a_copy() {
    let mut hosts = Hosts::new();
    hosts.status_after_running(&[ORIGINAL]);
    let next = hosts.status_after_running(&[REBOOTED]);
    assert_eq!(
        (next.standing, next.incarnation),
        (PeerLiveness::Reachable, Some(incarnation_of(REBOOTED)))
    );
}

/// A node that leaves gracefully may leave services running.
#[test]
fn graceful_leave_of_the_original_does_not_admit_the_copy() {
    let mut hosts = Hosts::new();
    hosts.status_after_running(&[ORIGINAL]);
    hosts.status_after_running(&[ORIGINAL, COPY]);
    hosts.machines[ORIGINAL].step(Moment::from_millis(hosts.now_ms), Input::Leave, &mut Vec::new());
    assert_eq!(hosts.status_after_running(&[ORIGINAL, COPY]).standing, PeerLiveness::Left);
}
