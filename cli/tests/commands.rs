//! The command grammar, driven as the program drives it.

#[path = "commands/agents.rs"]
mod agents;
#[path = "commands/apart.rs"]
mod apart;
#[path = "commands/book.rs"]
mod book;
#[path = "commands/complete.rs"]
mod complete;
#[path = "commands/counting.rs"]
mod counting;
#[path = "commands/everyday.rs"]
mod everyday;
#[path = "commands/excerpt.rs"]
mod excerpt;
#[path = "commands/golden.rs"]
mod golden;
#[path = "commands/grammar.rs"]
mod grammar;
#[path = "commands/idle.rs"]
mod idle;
#[path = "commands/lost.rs"]
mod lost;
#[path = "commands/meant.rs"]
mod meant;
#[path = "commands/moved_role.rs"]
mod moved_role;
#[path = "commands/parting.rs"]
mod parting;
#[path = "commands/random.rs"]
mod random;
#[path = "commands/replay.rs"]
mod replay;
#[path = "commands/stories.rs"]
mod stories;
#[path = "commands/under_way.rs"]
mod under_way;

use crate::commands;

/// What a command knows that works on a file, with the agents that are known by heart.
fn on_file(cib: &rota_cib::Cib) -> commands::Context<'_> {
    let (agents, now) = (&agents::ByHeart, rota_ids::WallTime(0));
    commands::Context { cib, agents, local_node: None, now, restraint: None }
}
