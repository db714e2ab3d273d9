//! Deliberate bugs that test the checkers' exemptions.

use crate::world::World;

/// What is wrong with a world.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CheckerBug {
    /// Nodes report a stall of disks that the world counts as healthy.
    ReportsFalseStall,
    /// A request for a power-off is acknowledged by the first host, and then lost.
    LosesPowerOffRequest,
}

impl World {
    /// Enables a bug.
    pub const fn inject_checker_bug(&mut self, bug: CheckerBug) {
        self.checker_bug = Some(bug);
    }
}
