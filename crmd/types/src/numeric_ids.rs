//! Numeric identifiers.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The ID of a full cluster node. It is never 0 and is never reused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct NodeId(pub u32);

/// One of the one to eight networks between the nodes, counted from 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct LinkId(pub u8);

/// Identifies one boot of a host: a random number stored under `/run`, which a power cut erases.
///
/// The kernel's boot ID is not used, because hosts simulated with namespaces share one kernel.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct BootId(pub u64);

/// A digest of the hardware or platform id, or 0 if there is none. It differs when a copy of a host's disk boots
/// elsewhere.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MachineDigest(pub u16);

impl BootId {
    const RANDOM_BITS: u32 = 48;

    /// Combines a machine digest with a random number that distinguishes its boots.
    pub const fn new(machine: MachineDigest, random: u64) -> Self {
        let random = random & ((1 << Self::RANDOM_BITS) - 1);
        Self((machine.0 as u64) << Self::RANDOM_BITS | random)
    }

    const fn machine(self) -> u16 {
        (self.0 >> Self::RANDOM_BITS) as u16
    }

    /// Whether this boot is on a different machine than `old`. It may be a copy, while the original is frozen and can
    /// resume.
    pub const fn is_other_machine(self, old: Self) -> bool {
        let (now, before) = (self.machine(), old.machine());
        now != before && now != 0 && before != 0
    }

    /// Whether this boot proves that `old` has ended, by being a different boot of the same machine.
    pub const fn is_reboot_of(self, old: Self) -> bool {
        self.0 != old.0 && !self.is_other_machine(old)
    }
}

/// The sequence number of a daemon start within one boot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct StartId(pub u32);

/// One run of a node: its host's boot id and the daemon's start number within that boot.
///
/// A fencing confirmation names the incarnation that it ended. A later start in the same boot is a daemon restart, and
/// the host's resources still run. After a new boot they have stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Incarnation {
    /// The host's boot.
    pub boot: BootId,
    /// The daemon's start within that boot.
    pub start: StartId,
}

/// The ID of a membership committed to the Raft log. It increases by one with each membership.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[serde(transparent)]
pub struct ViewId(pub u64);

/// Raft's term: each has at most one leader.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[serde(transparent)]
pub struct Term(pub u64);

impl fmt::Debug for BootId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "BootId({:016x})", self.0)
    }
}

macro_rules! display_as_number {
    ($($name:ty),*) => {$(
        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{}", self.0)
            }
        }
    )*};
}

display_as_number!(NodeId, LinkId, StartId, ViewId, Term);

impl fmt::Display for BootId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

impl fmt::Display for Incarnation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.boot, self.start)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_boot_ends_the_old_one_only_on_the_same_machine() {
        let of = |machine, random| BootId::new(MachineDigest(machine), random);
        // (now, old, ends, is elsewhere)
        for (now, old, ends, is_elsewhere) in [
            (of(7, 2), of(7, 1), true, false),
            (of(7, 1), of(7, 1), false, false),
            (of(8, 2), of(7, 1), false, true),
            (of(0, 2), of(7, 1), true, false),
            (of(8, 2), of(0, 1), true, false),
        ] {
            assert_eq!(
                (now.is_reboot_of(old), now.is_other_machine(old)),
                (ends, is_elsewhere),
                "{now} {old}"
            );
        }
    }
}
