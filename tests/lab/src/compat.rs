//! Items that only earlier releases used. New code must not use them.

pub(crate) mod root_aliases {
    pub use crate::{
        AvailabilityProbe as Probe, BootstrapOptions as Founding, ExclusivityMonitor as Watch,
        IsActiveFn as Holds, invalid_datagrams as hostile,
    };
}

pub(crate) mod invalid_datagrams_aliases {
    pub use crate::invalid_datagrams::send_invalid_datagrams as attack;
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use std::path::{Path, PathBuf};
    use std::sync::Arc;
    use std::time::{Duration, Instant};

    use crate::{
        AvailabilityProbe, BootstrapOptions, Cluster, ExclusivityMonitor, Host, Init, IsActiveFn,
        Lab, Link,
    };

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl AvailabilityProbe {
        pub fn steady(&self, timeout: Duration) -> anyhow::Result<String> {
            self.wait_until_stable(timeout)
        }

        pub fn holder(&self) -> Option<String> {
            self.last_responder()
        }

        pub fn moved(
            &self,
            old_host: &str,
            from: Instant,
            timeout: Duration,
        ) -> anyhow::Result<(String, Duration)> {
            self.wait_for_failover(old_host, from, timeout)
        }

        pub fn seen_since(&self, from: Instant) -> Vec<String> {
            self.responders_since(from)
        }

        pub fn only(&self, expected: &str, from: Instant) -> anyhow::Result<()> {
            self.ensure_sole_responder(expected, from)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl ExclusivityMonitor {
        pub fn over(hosts: &[Arc<Host>], resources: &[(&'static str, IsActiveFn)]) -> Self {
            Self::start(hosts, resources)
        }

        pub fn found(&self) -> Vec<String> {
            self.violations()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Host {
        pub fn disk(&self, path: &str) -> PathBuf {
            self.disk_path(path)
        }

        pub fn boots(&self) -> u32 {
            self.boot_count()
        }

        pub fn first_process(&self) -> Option<PathBuf> {
            self.init_proc_dir()
        }

        pub fn first_pid(&self) -> anyhow::Result<i32> {
            self.init_pid_raw()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Lab {
        pub fn up(count: u8) -> anyhow::Result<Self> {
            Self::start(count)
        }

        pub fn up_with(count: u8, pid_1: Init) -> anyhow::Result<Self> {
            Self::start_with_init(count, pid_1)
        }

        pub fn boots(&self) -> Vec<u32> {
            self.boot_counts()
        }

        pub fn loss(&self, host: &Host, link: Link, percent: u8) -> anyhow::Result<()> {
            self.set_packet_loss(host, link, percent)
        }

        pub fn part(&self, a: &Host, b: &Host) -> anyhow::Result<()> {
            self.disconnect(a, b)
        }

        pub fn mend(&self, host: &Host, link: Link) -> anyhow::Result<()> {
            self.restore_link(host, link)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl<'a> Cluster<'a> {
        pub fn form(lab: &'a Lab) -> anyhow::Result<Self> {
            Self::bootstrap(lab)
        }

        pub fn form_as(lab: &'a Lab, options: BootstrapOptions<'_>) -> anyhow::Result<Self> {
            Self::bootstrap_with(lab, options)
        }

        pub fn form_with(lab: &'a Lab, programs: &Path) -> anyhow::Result<Self> {
            Self::bootstrap_release(lab, programs)
        }

        pub fn rota(&self, host: &Host, args: &[String]) -> anyhow::Result<String> {
            self.run_rota(host, args)
        }

        pub fn view(&self, via: &Host) -> anyhow::Result<u64> {
            self.membership_id(via)
        }

        pub fn replace_daemon(&self, host: &Host) -> anyhow::Result<()> {
            self.reload_daemon(host)
        }

        pub fn program(&self, name: &str) -> String {
            self.program_path(name)
        }

        pub fn first(&self) -> anyhow::Result<&'a Host> {
            self.first_powered_host()
        }

        pub fn boot(&self, host: &Host) -> anyhow::Result<()> {
            self.start_daemon(host)
        }
    }
}
