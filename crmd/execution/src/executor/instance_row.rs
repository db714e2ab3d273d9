//! Type aliases that instantiate the generic instance state machine for production use.

use std::sync::Arc;

use crate::executor::action_request::ActionRequest;
use crate::executor::definition::Definition;

/// The recorded state of one resource instance on one node: a row of the instance table.
pub type Instance = rota_instance::Instance<Arc<Definition>, Arc<ActionRequest>>;

/// An operation request that is written to the Raft log before it runs.
pub type Intent = rota_instance::Intent<Arc<Definition>, Arc<ActionRequest>>;
