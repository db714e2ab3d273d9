//! A virtual machine that is started twice: two boots use one node id and address.

use rota_ids::{BootId, Incarnation, LinkId, Moment, NodeId, StartId};
use rota_membership::{Effect, Input, Membership, Options, PeerLinks, PeerStatus, Standing};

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

fn life(host: usize) -> Incarnation {
    Incarnation { boot: BootId(10 + host as u64), start: StartId(1) }
}

impl Hosts {
    fn new() -> Self {
        let machines = [OBSERVER, ORIGINAL, COPY, REBOOTED].map(|host| {
            let mut machine = Membership::new(id(host), life(host), Options::default());
            let peer = id(if host == OBSERVER { ORIGINAL } else { OBSERVER });
            let peers = vec![PeerLinks { peer, links: [LinkId(0)].into() }];
            machine.step(Moment::ORIGIN, Input::Configure(peers), &mut Vec::new());
            machine
        });
        Self { machines, now_ms: 0 }
    }

    /// The observer's status of its peer after these hosts have been on the network for two seconds.
    fn after(&mut self, speaking: &[usize]) -> PeerStatus {
        let hosts = [&[OBSERVER], speaking].concat();
        for _ in 0..40 {
            self.now_ms += 50;
            hosts.iter().for_each(|host| self.beat(*host, &hosts));
        }
        self.machines[OBSERVER].status(Moment::from_millis(self.now_ms)).peers.remove(0)
    }

    fn beat(&mut self, host: usize, hosts: &[usize]) {
        let (now, mut todo) = (Moment::from_millis(self.now_ms), Vec::new());
        self.machines[host].step(now, Input::Progress(self.now_ms), &mut todo);
        self.machines[host].step(now, Input::Woken, &mut todo);
        for effect in todo {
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
    hosts.after(&[ORIGINAL]);
    let both = hosts.after(&[ORIGINAL, COPY]);
    assert_eq!((both.standing, both.incarnation), (Standing::Heard, Some(life(ORIGINAL))));

    let silent = hosts.after(&[COPY]);
    assert!(matches!(silent.standing, Standing::Lost(_)), "{silent:?}");
    assert_eq!(silent.incarnation, Some(life(ORIGINAL)));

    let fenced = hosts.after(&[COPY, REBOOTED]);
    assert_eq!((fenced.standing, fenced.incarnation), (Standing::Heard, Some(life(REBOOTED))));
    assert!(both.has_twin && silent.has_twin && fenced.has_twin);
}

#[test]
fn instant_reboot_is_not_taken_for_a_copy() {
    let mut hosts = Hosts::new();
    hosts.after(&[ORIGINAL]);
    let next = hosts.after(&[REBOOTED]);
    assert_eq!((next.standing, next.incarnation), (Standing::Heard, Some(life(REBOOTED))));
}

/// A node that leaves gracefully may leave services running.
#[test]
fn graceful_leave_of_the_original_does_not_admit_the_copy() {
    let mut hosts = Hosts::new();
    hosts.after(&[ORIGINAL]);
    hosts.after(&[ORIGINAL, COPY]);
    hosts.machines[ORIGINAL].step(Moment::from_millis(hosts.now_ms), Input::Leave, &mut Vec::new());
    assert_eq!(hosts.after(&[ORIGINAL, COPY]).standing, Standing::Left);
}
