//! Commands that talk to the daemon or manage hosts. Those that only read or edit the CIB are in [`crate::edit`].

pub mod backup;
pub mod cib;
pub mod cluster;
pub mod debug;
pub mod foreign;
pub mod history;
pub mod pcs;
pub mod simulate;
pub mod status;
pub mod stonith;
pub mod topology;

use crate::args::Command;

/// The commands of all submodules.
pub const ALL: &[&[Command]] = &[
    cluster::COMMANDS,
    cluster::enroll::COMMANDS,
    cluster::join::COMMANDS,
    cluster::hosts::COMMANDS,
    cluster::store::COMMANDS,
    cluster::boot::COMMANDS,
    cluster::rename::COMMANDS,
    cluster::links::COMMANDS,
    cluster::timing::COMMANDS,
    cluster::keys::COMMANDS,
    cluster::destroy::COMMANDS,
    cluster::members::COMMANDS,
    cluster::upgrade::COMMANDS,
    cluster::import::COMMANDS,
    status::views::COMMANDS,
    backup::COMMANDS,
    cib::COMMANDS,
    debug::COMMANDS,
    stonith::COMMANDS,
    stonith::watchdog::COMMANDS,
    topology::COMMANDS,
    simulate::COMMANDS,
    history::COMMANDS,
    history::undo::COMMANDS,
    history::availability::COMMANDS,
    foreign::PCS,
    foreign::OLD,
    foreign::CRMSH,
];
