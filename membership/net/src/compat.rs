//! Items that only earlier releases used. New code must not use them.

pub(crate) mod root_aliases {
    pub use crate::{PrivilegeOutcome as Grant, UnboundLinks as Unbound, crypto as seal};
}

pub(crate) mod crypto_aliases {
    pub use crate::crypto::{
        DecryptedDatagram as Opened, Decryptor as Opener, Encryptor as Sealer,
        RejectReason as Reject,
    };
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use std::collections::BTreeMap;
    use std::net::SocketAddr;

    use rota_ids::LinkId;
    use rota_membership::Options;

    use crate::crypto::Decryptor;
    use crate::{Error, Handle, UnboundLinks};

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Decryptor {
        pub fn beginnings(&self, link: LinkId) -> Vec<[u8; 4]> {
            self.valid_prefixes(link)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Handle {
        pub fn progress(&self) {
            self.report_progress()
        }

        pub fn retime(&self, options: Options) -> Result<(), Error> {
            self.set_timing(options)
        }

        pub fn prefer(&self, priorities: BTreeMap<LinkId, u8>) -> Result<(), Error> {
            self.set_link_priorities(priorities)
        }

        pub fn relink(&self, link: LinkId, address: SocketAddr) -> Result<(), Error> {
            self.rebind_link(link, address)
        }

        pub fn unbound(&self) -> UnboundLinks {
            self.unbound_links()
        }

        pub fn replaced(&self, is_reexecuting: bool) -> Result<(), Error> {
            self.announce_reexec(is_reexecuting)
        }
    }
}
