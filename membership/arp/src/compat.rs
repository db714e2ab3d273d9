//! Items that only earlier releases used. New code must not use them.

pub(crate) mod root_aliases {
    pub use crate::{NetworkSegment as Segment, find_address_conflict as holder};
}

pub(crate) mod frame_aliases {
    pub use crate::frame::{
        AddressClaim as Claim, address_probe as question, parse_claim as claim,
    };
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use std::collections::BTreeSet;
    use std::net::Ipv4Addr;

    use crate::{Link, NetworkSegment};

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Link {
        pub fn fault(&self) -> Option<String> {
            self.down_reason()
        }

        pub fn refusal(&self) -> Option<String> {
            self.unsupported_reason()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl NetworkSegment {
        pub fn of(neighbours: &[Ipv4Addr]) -> Option<Self> {
            Self::containing(neighbours)
        }

        pub fn call(&mut self, neighbours: &[Ipv4Addr]) -> std::io::Result<BTreeSet<Ipv4Addr>> {
            self.arp_ping(neighbours)
        }
    }
}
