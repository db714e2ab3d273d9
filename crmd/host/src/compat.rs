//! Items that only earlier releases used. New code must not use them.

pub(crate) mod root_aliases {
    pub use crate::bundle_replica as replica;
}

pub(crate) mod agents_aliases {
    pub use crate::agents::{
        AgentOptions as Options, KEEPER_ARG as KEEPER, runner_request as request,
    };
}

pub(crate) mod bundle_replica_aliases {
    pub use crate::bundle_replica::PROGRAMS_DIR as PROGRAMS;
}

pub(crate) mod incarnation_aliases {
    pub use crate::incarnation::{DaemonStart as Start, register_start as begin};
}

pub(crate) mod network_check_aliases {
    pub use crate::network_check::{
        DATAGRAM_LEN as LENGTH, encode_request as request, parse_reply as answered,
        reply_to as answer,
    };
}

pub(crate) mod systemd_aliases {
    pub use crate::systemd::{
        notify_stopping as stopping, reset_watchdog_timeout as retime_watchdog,
        runs_under_systemd as is_unit,
    };
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use std::time::Duration;

    use rota_ids::Moment;

    use crate::systemd::Watchdog;

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Watchdog {
        pub fn begin(now: Moment, extra_time: Duration) -> Self {
            Self::start(now, extra_time)
        }
    }
}
