//! Inputs that only earlier releases and their clusters produce.

use rota_cib::status::{Mark, OperationRecord};

use crate::asked::{Options, Semantics};

/// Callers written before [`Semantics`] switch the live rules on one by one.
impl Options {
    pub(crate) fn forgives(&self) -> bool {
        self.semantics == Semantics::Live || self.forgives
    }

    pub(crate) fn serves_on(&self) -> bool {
        self.semantics == Semantics::Live || self.serves_on
    }

    pub(crate) fn awaits_recovery(&self) -> bool {
        self.semantics == Semantics::Live || self.awaits_recovery
    }

    pub(crate) fn stays_if_held(&self) -> bool {
        self.semantics == Semantics::Live || self.stays_if_held
    }
}

/// The failed operation may have left the instance promoted.
pub(crate) fn role_is_uncertain(op: &OperationRecord) -> bool {
    op.is_marked(Mark::Doubted)
}

/// The failed monitor succeeded again before it was cancelled.
pub(crate) fn monitor_recovered(op: &OperationRecord) -> bool {
    op.is_marked(Mark::Over)
}

/// The failed monitor was cancelled.
pub(crate) fn monitor_was_cancelled(op: &OperationRecord) -> bool {
    op.is_marked(Mark::Ended)
}

/// The demotion replaced the record of a recovery.
pub(crate) fn follows_recovery(op: &OperationRecord) -> bool {
    op.is_marked(Mark::Recovered)
}
