//! The instance state machine with the types of production.

use std::sync::Arc;

use crate::action_request::ActionRequest;
use crate::definition::Definition;

/// A row of the instance table.
pub type Instance = rota_instance::Instance<Arc<Definition>, Arc<ActionRequest>>;

/// A logged operation.
pub type Intent = rota_instance::Intent<Arc<Definition>, Arc<ActionRequest>>;
