//! Items that only earlier releases used. New code must not use them.

pub(crate) mod root_aliases {
    pub use crate::{
        CertificateAuthority as Authority, ConfigDir as Directory, DaemonLiveness as Seen,
        JoinToken as JoinLine, markers as marks, permissions as private,
    };
}

pub(crate) mod formats_aliases {
    pub use crate::formats::FormatTooNew as TooNew;
}

pub(crate) mod markers_aliases {
    pub use crate::markers::{
        BOOT_MARKER as BOOT, HOST_BOOT_MARKER as OF_BOOT, KERNEL_BOOT_ID_PATH as KERNEL_BOOT,
        SHUTDOWN_MARKER as LEFT, is_host_idle as is_idle,
    };
}

pub(crate) mod permissions_aliases {
    pub use crate::permissions::{
        prepare_run_dir as run_dir, prepare_state_dir as state_dir,
        restrict_secret_files as secrets,
    };
}

pub(crate) mod remote_aliases {
    pub use crate::remote::parse_remote_identity as holder;
}

pub(crate) mod supervisor_aliases {
    pub use crate::supervisor::EXIT_TIMEOUT as ENDS_WITHIN;
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use std::net::SocketAddr;
    use std::path::{Path, PathBuf};
    use std::time::Duration;

    use crate::reload::{Guard, Lock, Locks};
    use crate::{
        CertificateAuthority, ConfigDir, DaemonLiveness, Error, Identity, Member, Settings,
    };

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl CertificateAuthority {
        pub fn found(cluster: &str) -> Result<Self, Error> {
            Self::generate(cluster)
        }

        pub fn vouch_for(&self, successor: &Self) -> Result<String, Error> {
            self.cross_sign(successor)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl ConfigDir {
        pub fn at(path: impl Into<PathBuf>) -> Self {
            Self::new(path)
        }

        pub fn keep_settings(&self, settings: &Settings) -> Result<(), Error> {
            self.save_last_settings(settings)
        }

        pub fn browser_identity(&self, names: Vec<String>) -> Result<Identity, Error> {
            self.web_identity(names)
        }

        pub fn make_store_key(&self) -> Result<(), Error> {
            self.ensure_store_key()
        }

        pub fn ring(&self) -> Result<Option<Vec<u8>>, Error> {
            self.read_key_ring()
        }

        pub fn write_ring(&self, ring: &[u8]) -> Result<(), Error> {
            self.write_key_ring(ring)
        }

        pub fn try_out(&self) -> Result<(), Error> {
            self.check_writable()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Identity {
        pub fn request() -> Result<(String, Vec<u8>), Error> {
            Self::generate_csr()
        }

        pub fn for_browsers(names: Vec<String>) -> Result<Self, Error> {
            Self::self_signed(names)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Locks {
        pub fn beside(socket: &Path) -> Self {
            Self::for_socket(socket)
        }

        pub fn take(&self, locks: &[Lock], timeout: Duration) -> std::io::Result<Guard> {
            self.acquire(locks, timeout)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Member {
        pub fn look(&self) -> DaemonLiveness {
            self.probe_daemon()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Settings {
        pub fn listen(&self) -> &[SocketAddr] {
            self.listen_addresses()
        }

        pub fn is_the_hosts_own(&self) -> bool {
            self.is_system_daemon()
        }

        pub fn tools(&self) -> PathBuf {
            self.effective_tools_dir()
        }
    }
}
