//! Commands on the CIB, as functions without input or output.
//!
//! [`Request::run`] takes a CIB and agent metadata, and returns an [`Outcome`], which `transaction` commits to the
//! cluster or a file. Each family declares its `VERBS` beside its handlers. Ids are generated as pcs generates them.

mod acl;
mod adopt;
mod agents;
mod alert;
mod bundle;
mod catalog;
mod cmd;
mod complete;
mod constraint;
mod counting;
pub mod failed;
mod find;
mod forecast;
pub mod forgetting;
pub mod idle;
mod json;
mod lost;
mod node;
pub mod pointless;
mod property;
mod query;
mod refs;
mod relations;
mod remote;
mod request;
mod resource;
mod rule;
mod running;
mod scores;
mod sets;
mod show;
mod spelling;
mod stonith;
mod tag;
mod verb;
mod whole;
mod words;
mod work;

pub use adopt::adopt;
pub use agents::{Action, AgentInfo, AgentMetadata, AgentSpec, Parameter};
pub use complete::candidates;
pub use forecast::consequences;
pub use verb::{Needs, Verb};

pub use lost::objection as objection_for_lost_nodes;
pub use remote::connection_agent;
pub use request::Request;
pub use rota_cib::secret::{VEIL, is_secret};
pub use scores::MovedRole;
pub use whole::unfenced;
pub use work::{Context, Outcome, Restart, Wait};

use std::time::Duration;

use rota_cib::{Config, Text};

use crate::error::UserError;

/// The id prefix of the bans that keep a resource stopped during a restart.
pub const RESTART: &str = "cli-restart-";

/// The lifetime of temporary constraints, in case their command is killed. A command that waits longer extends it.
pub const PASSING: Duration = Duration::from_secs(20 * 60);

/// All commands.
pub fn verbs() -> impl Iterator<Item = &'static Verb> + Clone {
    let rows = [
        query::VERBS,
        whole::VERBS,
        resource::VERBS,
        bundle::VERBS,
        constraint::VERBS,
        stonith::VERBS,
        node::VERBS,
        remote::VERBS,
        property::VERBS,
        tag::VERBS,
        acl::VERBS,
        alert::VERBS,
    ];
    rows.into_iter().flatten()
}

/// The primitives that a resource or a tag stands for.
///
/// # Errors
/// When there is no such thing.
pub fn members_of(config: &Config, name: &str) -> Result<Vec<Text>, UserError> {
    let ids = find::expand_tags(config, &[name])?;
    Ok(ids.iter().flat_map(|id| find::primitives_of(config, id)).collect())
}
