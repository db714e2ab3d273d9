//! The hosts that may legitimately be declared lost: faulty ones, and those outside the largest connected group. Hosts
//! inside it must not be fenced for the faults of others.

use std::collections::{BTreeMap, BTreeSet};

use super::fencing::UNRESPONSIVE_TIMEOUT;
use crate::clock::{SECOND, Time};
use crate::world::World;

/// How long a main loop may stall without its host counting as faulty.
const TOLERATED_STALL: Time = SECOND;

impl World {
    /// The voters according to the most advanced replica; all nodes if there are none yet.
    pub(crate) fn voters(&self) -> BTreeSet<usize> {
        let nodes = self.hosts.iter().filter_map(|host| Some(&host.daemon.as_ref()?.node));
        let newest = nodes.max_by_key(|node| node.replica().applied_index());
        let voters = newest.map(|node| node.members().voters).unwrap_or_default();
        let hosts = self.hosts.iter().enumerate();
        let votes = hosts.filter(|(_, host)| {
            if voters.is_empty() { host.disk.provisioned } else { voters.contains(&host.id) }
        });
        votes.map(|(host_index, _)| host_index).collect()
    }

    /// The hosts that may be declared lost now. Of several equally large groups, any may survive.
    pub(super) fn fenceable_hosts(&self) -> BTreeSet<usize> {
        if self.net.rough || self.loses.is_some() {
            return (0..self.hosts.len()).collect();
        }
        let reaches = |a, b| self.net.exchange_heartbeats(a, b);
        let mut outside = self.outside_largest_clique(
            &|host| self.is_daemon_responsive(host) && !self.has_blocking_disk_fault(host),
            &reaches,
        );
        // A full disk goes unnoticed until a write, and message loss until a message. Either end of a lossy link may
        // then be declared lost.
        if (0..self.hosts.len()).any(|host| self.has_blocking_disk_fault(host)) {
            outside.extend(
                self.outside_largest_clique(&|host| self.is_daemon_responsive(host), &reaches),
            );
        }
        // A new hang goes unnoticed too, so a host that cannot reach the hung one may be excluded.
        if (0..self.hosts.len()).any(|host| self.has_undetected_hang(host)) {
            let seems_well =
                |host| self.is_daemon_responsive(host) || self.has_undetected_hang(host);
            outside.extend(self.outside_largest_clique(&seems_well, &reaches));
        }
        for (a, b) in (0..self.hosts.len()).flat_map(|a| (0..self.hosts.len()).map(move |b| (a, b)))
        {
            if a != b && !self.net.delivers_all(a, b) {
                outside.extend([a, b]);
            }
        }
        outside
    }

    /// The hosts that do not work, or are missing from any of the largest groups of working hosts.
    fn outside_largest_clique(
        &self,
        is_working: &dyn Fn(usize) -> bool,
        reaches: &dyn Fn(usize, usize) -> bool,
    ) -> BTreeSet<usize> {
        let inside: Vec<usize> = (0..self.hosts.len()).filter(|host| is_working(*host)).collect();
        let set_of = |is_in: &dyn Fn(usize) -> bool| {
            let ranks = inside.iter().enumerate().filter(|(_, host)| is_in(**host));
            ranks.fold(0_u64, |set, (rank, _)| set | 1 << rank)
        };
        // Hosts with the same unreachable peers are treated as one, because trying every subset of 64 hosts is
        // infeasible.
        let mut alike: BTreeMap<u64, u64> = BTreeMap::new();
        for (rank, a) in inside.iter().enumerate() {
            let unreachable = set_of(&|b| b != *a && !(reaches(*a, b) && reaches(b, *a)));
            *alike.entry(unreachable).or_default() |= 1 << rank;
        }
        let voters = self.voters();
        let votes = set_of(&|host| voters.contains(&host));
        let (mut largest, mut always) = ((0, 0), 0);
        for choice in 1_u128..1 << alike.len() {
            let chosen = alike.iter().enumerate().filter(|(kind, _)| choice & 1 << kind != 0);
            let (unreachable, group) =
                chosen.fold((0_u64, 0_u64), |all, (_, one)| (all.0 | one.0, all.1 | one.1));
            // Two voters race regardless of any learners.
            let all = if voters.len() == 2 { 0 } else { group.count_ones() };
            let size = ((group & votes).count_ones(), all);
            if size < largest || unreachable & group != 0 {
                continue;
            }
            always = if size > largest { group } else { always & group };
            largest = size;
        }
        let stays = |host: &usize| {
            let rank = inside.iter().position(|one| one == host);
            rank.is_some_and(|rank| always & 1 << rank != 0)
        };
        (0..self.hosts.len()).filter(|host| !stays(host)).collect()
    }

    /// A bad disk justifies fencing only with two voters, where it blocks every recovery.
    fn has_blocking_disk_fault(&self, host_index: usize) -> bool {
        self.hosts[host_index].disk.log.is_faulty() && self.voters().len() == 2
    }

    fn is_daemon_responsive(&self, host_index: usize) -> bool {
        let host = &self.hosts[host_index];
        host.daemon.is_some()
            && self.now >= host.paused_until
            && self.now + TOLERATED_STALL >= host.hung_until
    }

    /// Whether the host's loop hangs, but not yet for long enough to be detected.
    fn has_undetected_hang(&self, host_index: usize) -> bool {
        let host = &self.hosts[host_index];
        let since = self.expect.fencing.last_outage_at.get(&host_index);
        host.daemon.is_some()
            && (host.paused_until..host.hung_until).contains(&self.now)
            && since.is_some_and(|at| self.now <= at + UNRESPONSIVE_TIMEOUT)
    }
}
