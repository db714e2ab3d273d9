//! Commands on the CIB, as functions without input or output.
//!
//! [`EditRequest::run`] takes a CIB and agent metadata, and returns an [`Outcome`], which `rota-client` commits to the
//! cluster or a file. Each submodule declares its `CIB_COMMANDS` beside its handlers. Generated ids match those of pcs.

pub mod args;
pub mod document;
pub mod error;

mod acl;
mod agent_catalog;
mod agents;
mod alert;
mod bundle;
pub mod cleanup_guard;
pub mod cleanup_order;
mod command;
mod complete;
mod constraint;
pub mod deployment_checks;
mod description;
pub mod desired;
mod duplicates;
mod effective_meta;
mod export;
pub mod failure_filter;
mod fencing_guard;
mod find;
mod full_config;
pub mod goal;
mod guards;
pub mod ignored_options;
pub mod import;
mod json;
pub mod lint;
mod name_value;
mod node;
mod node_names;
mod nvsets;
mod preview;
mod promotion_scores;
mod property;
mod quorum;
mod references;
mod relations;
mod remote_nodes;
mod request;
mod resource;
mod resource_status;
mod rule;
mod session;
mod show;
mod status_query;
mod stonith;
mod tag;
mod temporary;
mod watchdog_guard;

pub use agents::{Action, AgentInfo, AgentMetadata, AgentSpec, Parameter};
pub use command::{CibCommand, CibScope};
pub use complete::completion_candidates;
pub use goal::Goal;
pub use import::adapt_pacemaker_config;
pub use preview::preview_transition;
pub use preview::{describe_change, outage_warning};

pub use desired::{PreliminaryStop, preliminary_stop};
pub use fencing_guard::disable_fencing_refusal;
pub use full_config::no_fencing_warning;
pub use promotion_scores::PromotedRoleMove;
pub use remote_nodes::remote_agent_metadata;
pub use request::EditRequest;
pub use resource::expiring_meta_set;
pub use rota_cib::secret::{REDACTED, is_secret};
pub use session::{Context, Outcome, Restart, WaitTimeout};
pub use temporary::{MANUAL_RUN_PREFIX, TEMPORARY_CONSTRAINT_LIFETIME};

pub use rota_cib::constraint::RESTART_BAN_PREFIX;
use rota_cib::{Config, Text};

use crate::error::UserError;

/// All commands that query or edit the CIB.
pub fn cib_commands() -> impl Iterator<Item = &'static CibCommand> + Clone {
    let rows = [
        status_query::CIB_COMMANDS,
        full_config::CIB_COMMANDS,
        resource::CIB_COMMANDS,
        bundle::CIB_COMMANDS,
        constraint::CIB_COMMANDS,
        stonith::CIB_COMMANDS,
        node::CIB_COMMANDS,
        remote_nodes::CIB_COMMANDS,
        property::CIB_COMMANDS,
        quorum::CIB_COMMANDS,
        tag::CIB_COMMANDS,
        acl::CIB_COMMANDS,
        alert::CIB_COMMANDS,
        description::CIB_COMMANDS,
    ];
    rows.into_iter().flatten()
}

/// The ids of the primitives in the named resource or tag.
///
/// # Errors
/// When no resource or tag has this name.
pub fn expand_to_primitives(config: &Config, name: &str) -> Result<Vec<Text>, UserError> {
    let ids = find::expand_tags(config, &[name])?;
    Ok(ids.iter().flat_map(|id| find::primitive_ids(config, id)).collect())
}
