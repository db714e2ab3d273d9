//! Commands that talk to the daemon or manage hosts. Those that only read or edit the CIB are in [`rota_edit`].

mod api_tokens;
mod arbiter;
pub mod backup;
pub mod cib;
pub mod cluster;
mod confirm_stopped;
pub(crate) mod desired_state;
pub(crate) mod health;
pub mod history;
pub mod pcs_output;
mod quorum;
pub mod resource_debug;
pub mod simulate;
pub mod status;
pub mod stonith;
pub mod topology;
pub mod unsupported;

use rota_client::command::Command;

pub use desired_state::apply_file;

/// The commands of all submodules.
pub const COMMAND_GROUPS: &[&[Command]] = &[
    cluster::COMMANDS,
    cluster::setup::COMMANDS,
    cluster::join::COMMANDS,
    cluster::start_stop::COMMANDS,
    cluster::raft_store::COMMANDS,
    cluster::systemd::COMMANDS,
    cluster::rename::COMMANDS,
    cluster::links::COMMANDS,
    cluster::timing::COMMANDS,
    cluster::keys::COMMANDS,
    cluster::destroy::COMMANDS,
    cluster::members::COMMANDS,
    cluster::upgrade::COMMANDS,
    cluster::import::COMMANDS,
    cluster::rolling::COMMANDS,
    cluster::report::COMMANDS,
    status::subcommands::COMMANDS,
    quorum::COMMANDS,
    arbiter::COMMANDS,
    api_tokens::COMMANDS,
    backup::COMMANDS,
    cib::COMMANDS,
    confirm_stopped::COMMANDS,
    desired_state::COMMANDS,
    resource_debug::COMMANDS,
    stonith::COMMANDS,
    stonith::watchdog::COMMANDS,
    topology::COMMANDS,
    simulate::COMMANDS,
    health::COMMANDS,
    history::COMMANDS,
    history::undo::COMMANDS,
    history::availability::COMMANDS,
    unsupported::PCS_COMMANDS,
    unsupported::OLD_PCS_COMMANDS,
    unsupported::CRMSH_COMMANDS,
];
