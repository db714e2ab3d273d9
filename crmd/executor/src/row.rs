//! The instance state machine with the types of production.

use std::sync::Arc;

use crate::definition::Definition;
use crate::order::Order;

/// A row of the instance table.
pub type Instance = rota_instance::Instance<Arc<Definition>, Arc<Order>>;

/// A logged operation.
pub type Intent = rota_instance::Intent<Arc<Definition>, Arc<Order>>;
