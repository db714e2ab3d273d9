//! Items that only earlier releases used. New code must not use them.

pub(crate) mod probe_aliases {
    pub use crate::probe::ProbeStep as Next;
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use rota_ids::NodeId;

    use crate::{Instance, Instances, Key, OcfCode, Op, Role, RoleSet};

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Key {
        pub fn on(&self, node: NodeId) -> Self {
            self.with_node(node)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl OcfCode {
        pub const fn of(role: Role) -> Self {
            Self::for_role(role)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Op {
        pub const fn target(self) -> Option<Role> {
            self.target_role()
        }

        pub const fn activates(self) -> bool {
            self.is_activation()
        }

        pub const fn observes(self) -> bool {
            self.is_probe_or_monitor()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl<D: Clone + PartialEq, P> Instance<D, P> {
        pub fn possible(&self) -> RoleSet {
            self.possible_roles()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl<D: Clone + PartialEq, P> Instances<D, P> {
        pub fn withdraw_delivery(&mut self, target: &Key) -> Option<Key> {
            self.cancel_inbound_migration(target)
        }

        pub fn rebooted(&mut self, node: NodeId) -> Vec<Key> {
            self.on_node_rebooted(node)
        }
    }
}
