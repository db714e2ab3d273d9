//! The command grammar, driven as the program drives it.

mod agents;
mod apart;
mod book;
mod complete;
mod counting;
mod empty;
mod equivalence;
mod everyday;
mod excerpt;
mod golden;
mod grammar;
mod idle;
mod lost;
mod meant;
mod moved_role;
mod parting;
mod random;
mod replay;
mod stories;
mod under_way;

use rota_cli::app::{self, Invocation};
use rota_cli::edit::{Context, Needs, Outcome, Request};
use rota_cli::error::UserError;

/// Parses a command line as the program does, and evaluates it if it is a command on the CIB.
pub fn run(args: &[String], context: &Context<'_>) -> Result<Outcome, UserError> {
    match app::parse(args)? {
        Invocation::Help(text) => Ok(Outcome { text, ..Outcome::default() }),
        Invocation::Edit(request) => request.run(context),
        Invocation::Command(..) => Err(UserError::OnlyLive(args.join(" "))),
    }
}

fn needs(args: &[String]) -> Needs {
    Request::parse(args).map_or(Needs::NoCluster, |request| request.needs())
}

fn about(args: &[String]) -> Option<Vec<String>> {
    Request::parse(args).ok()?.about()
}

/// The context of a command on a file, with the mock agents.
pub fn on_file(cib: &rota_cib::Cib) -> Context<'_> {
    let (agents, now) = (&agents::ByHeart, rota_ids::WallTime(0));
    Context { cib, agents, local_node: None, now, restraint: None }
}
