//! Items that only earlier releases used. New code must not use them.

pub(crate) mod root_aliases {
    pub use crate::{
        ActionState as Progress, CarriedOverActions as Carried, UnitMembership as InUnit,
        UnitPhase as Part, notifies_after_failure as is_told_if_it_fails,
    };
}

pub(crate) mod action_aliases {
    pub use crate::action::ActionState as Progress;
}

pub(crate) mod dot_aliases {
    pub use crate::dot::action_label as name;
}

pub(crate) mod executor_aliases {
    pub use crate::executor::{ExternalLoad as Burden, NodeLossImpact as Loss};
}

pub(crate) mod graph_aliases {
    pub use crate::graph::{UnitMembership as InUnit, UnitPhase as Part};
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use rota_ids::NodeName;

    use crate::executor::{Effect, ExternalLoad, Input, NodeLossImpact};
    use crate::{Action, ActionState, CarriedOverActions, Executor, Graph, ResourceOp};

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Action {
        pub fn performer(&self) -> Option<&NodeName> {
            self.executing_node()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl ActionState {
        pub const fn is_over(self) -> bool {
            self.is_final()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Executor {
        pub fn under_way(&self) -> impl Iterator<Item = &Action> {
            self.continuing_operations()
        }

        pub fn into_carried(self) -> Option<CarriedOverActions> {
            self.into_remainder()
        }

        pub fn count(&self) -> (usize, usize) {
            self.done_and_total()
        }

        pub fn set_burden(&mut self, load: ExternalLoad) {
            self.set_external_load(load)
        }

        pub fn step_holding(
            &mut self,
            input: Input,
            should_defer: &dyn Fn(&Action) -> bool,
            effects: &mut Vec<Effect>,
        ) {
            self.step_deferring(input, should_defer, effects)
        }

        pub fn lose(&mut self, node: &NodeName, is_fenced: bool) -> NodeLossImpact {
            self.on_node_lost(node, is_fenced)
        }

        pub fn hold_off(&mut self, predicate: &dyn Fn(&Action) -> bool) {
            self.cancel_undispatched(predicate)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Graph {
        pub fn clone_head(&self) -> Self {
            self.clone_without_actions()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl ResourceOp {
        pub fn is_look(&self) -> bool {
            self.is_monitor()
        }

        pub fn leaf(&self) -> &str {
            self.primitive_id()
        }
    }
}
