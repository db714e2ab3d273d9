//! Items that only earlier releases used. New code must not use them.

pub(crate) mod root_aliases {
    pub use crate::{MachineDigest as Machine, strip_instance_suffix as leaf};
}

pub(crate) mod duration_aliases {
    pub use crate::duration::{parse_timeout as parse_limit, parses_exactly as is_tidy};
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use crate::{BadNodeName, BootId, MachineDigest, NodeName};

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl BootId {
        pub const fn of(machine: MachineDigest, random: u64) -> Self {
            Self::new(machine, random)
        }

        pub const fn is_elsewhere(self, old: Self) -> bool {
            self.is_other_machine(old)
        }

        pub const fn ends(self, old: Self) -> bool {
            self.is_reboot_of(old)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl NodeName {
        pub fn check(&self) -> Result<(), BadNodeName> {
            self.validate()
        }
    }
}
