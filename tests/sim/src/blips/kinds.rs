//! The short disturbances that a cluster has to ride out.

use crate::clock::{MS, SECOND, Time};
use crate::net::NetworkPath;
use crate::remotes::NETWORKS;
use crate::world::World;

/// The largest message that passes an MTU black hole.
const BLACK_HOLE_MTU_BYTES: usize = 1_300;

/// A disturbance. The numbers are host indexes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Blip {
    /// The host neither sends nor receives.
    Drop(usize),
    /// The host does not receive.
    DropIncoming(usize),
    /// The host does not send.
    DropOutgoing(usize),
    /// Two hosts do not reach each other.
    Partial(usize, usize),
    /// The host is frozen, as in a live migration.
    Pause(usize),
    /// No host reaches another. They return one by one in the second half.
    AllApart,
    /// One host after the other is dropped, each for half of the duration.
    RollingDrops,
    /// A fifth of all packets is lost.
    Loss,
    /// Packets take 50 to 250 ms.
    Delay,
    /// The host's links go down and up, in steps of this length.
    Flap(usize, Time),
    /// Large messages to and from the host are lost.
    MtuBlackHole(usize),
    /// The remote node neither sends nor receives.
    RemoteDrop(usize),
    /// The remote node is frozen.
    RemotePause(usize),
}

impl Blip {
    /// Whether a host stays silent throughout, so that the blip has to end within the detection time.
    pub const fn silences_a_host(self) -> bool {
        !matches!(self, Self::Loss | Self::Delay | Self::Flap(..) | Self::MtuBlackHole(_))
    }

    /// Disturbs the world and repairs it again. `wait` lets time pass.
    pub(super) fn run(
        self,
        world: &mut World,
        duration: Time,
        wait: &mut dyn FnMut(&mut World, Time),
    ) {
        let hosts = world.hosts.len();
        match self {
            Self::Drop(host) => set_cut(world, |from, to| from == host || to == host),
            Self::DropIncoming(host) => set_cut(world, |_, to| to == host),
            Self::DropOutgoing(host) => set_cut(world, |from, _| from == host),
            Self::Partial(a, b) => {
                set_cut(world, |from, to| [(a, b), (b, a)].contains(&(from, to)))
            }
            Self::Pause(host) => world.pause(host, duration),
            Self::AllApart => {
                let first = world.rng.index(hosts);
                for back in 0..hosts {
                    let is_away = |host: usize| (host + first) % hosts >= back;
                    set_cut(world, |from, to| is_away(from) || is_away(to));
                    wait(
                        world,
                        if back == 0 { duration / 2 } else { duration / 2 / (hosts as Time - 1) },
                    );
                }
            }
            Self::RollingDrops => {
                (0..hosts).for_each(|host| Self::Drop(host).run(world, duration / 2, wait))
            }
            Self::Loss => set_paths(world, NetworkPath { loss: 200, ..NetworkPath::HEALTHY }),
            Self::Delay => set_paths(
                world,
                NetworkPath { delay_min: 50 * MS, delay_max: 250 * MS, ..NetworkPath::HEALTHY },
            ),
            Self::Flap(host, step) => {
                for _ in 0..duration / step / 2 {
                    Self::Drop(host).run(world, step, wait);
                    wait(world, step);
                }
            }
            Self::MtuBlackHole(host) => {
                for peer in (0..hosts).filter(|peer| *peer != host) {
                    world.net.message_faults_mut(host, peer).longest = BLACK_HOLE_MTU_BYTES;
                    world.net.message_faults_mut(peer, host).longest = BLACK_HOLE_MTU_BYTES;
                }
            }
            Self::RemoteDrop(remote) => world.remotes.hosts[remote].cut = [true; NETWORKS],
            Self::RemotePause(remote) => {
                world.remotes.hosts[remote].paused_until = world.now + duration
            }
        }
        if !matches!(self, Self::AllApart | Self::RollingDrops | Self::Flap(..)) {
            wait(world, duration);
        }
        world.net.heal();
        world.remotes.hosts.iter_mut().for_each(|host| host.cut = [false; NETWORKS]);
    }

    /// A random blip that is possible in this world.
    pub(super) fn random(world: &mut World) -> Self {
        let (hosts, remotes) = (world.hosts.len(), world.remotes.hosts.len());
        let host = world.rng.index(hosts);
        match world.rng.below(if remotes > 0 { 15 } else { 11 }) {
            0 => Self::Drop(host),
            1 => Self::DropIncoming(host),
            2 => Self::DropOutgoing(host),
            3 => Self::Partial(host, (host + 1 + world.rng.index(hosts - 1)) % hosts),
            4 => Self::Pause(host),
            5 => Self::AllApart,
            6 => Self::RollingDrops,
            7 => Self::Loss,
            8 => Self::Delay,
            9 => Self::Flap(host, world.rng.between(300 * MS, 2 * SECOND)),
            10 => Self::MtuBlackHole(host),
            11 | 12 => Self::RemoteDrop(world.rng.index(remotes)),
            _ => Self::RemotePause(world.rng.index(remotes)),
        }
    }
}

fn set_cut(world: &mut World, is_cut: impl Fn(usize, usize) -> bool) {
    for (from, to) in host_pairs(world) {
        world.net.cut(from, to, is_cut(from, to));
    }
}

fn set_paths(world: &mut World, path: NetworkPath) {
    for (from, to) in host_pairs(world) {
        (0..world.net.links()).for_each(|link| *world.net.path(link, from, to) = path);
    }
}

fn host_pairs(world: &World) -> impl Iterator<Item = (usize, usize)> + use<> {
    let hosts = world.hosts.len();
    (0..hosts)
        .flat_map(move |from| (0..hosts).map(move |to| (from, to)))
        .filter(|(from, to)| from != to)
}
