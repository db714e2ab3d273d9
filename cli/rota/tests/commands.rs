//! The command grammar, driven as the program drives it.

mod agents;
mod cib_excerpts;
mod command_export;
mod command_reference;
mod common_pcs_commands;
mod completion;
mod deletion;
mod edit_equivalence;
mod element_kinds;
mod empty_selectors;
mod fence_devices;
mod grammar;
mod ignored_options;
mod lost_nodes;
mod meta_precedence;
mod pending_operations;
mod promoted_moves;
mod random_commands;
mod recorded_pcs;
mod resource_scope;
mod stories;

use rota_cli::app::{self, Invocation};
use rota_edit::error::UserError;
use rota_edit::{CibScope, Context, EditRequest, Outcome};

/// Parses a command line as the program does, and evaluates it if it is a command on the CIB.
pub fn run(args: &[String], context: &Context<'_>) -> Result<Outcome, UserError> {
    match app::parse(args)? {
        Invocation::Help(text) => Ok(Outcome { text, ..Outcome::default() }),
        Invocation::Edit(request) => request.run(context),
        Invocation::Command(..) => Err(UserError::OnlyLive(args.join(" "))),
    }
}

fn cib_needs(args: &[String]) -> CibScope {
    EditRequest::parse(args).map_or(CibScope::NoCluster, |request| request.required_cib_scope())
}

fn affected_resources(args: &[String]) -> Option<Vec<String>> {
    EditRequest::parse(args).ok()?.excerpt_resource_ids()
}

/// The context of a command on a file, with the mock agents.
pub fn file_context(cib: &rota_cib::Cib) -> Context<'_> {
    let (agents, now) = (&agents::MockAgents, rota_types::WallTime(0));
    Context {
        cib,
        agents,
        local_node: None,
        now,
        scheduler_context: None,
        zone: &rota_cib::zone::UTC,
        softdog_device: || None,
    }
}
