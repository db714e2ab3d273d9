//! The metadata of `ocf:rota:dlm`.

use crate::ocf::{Action, AgentMetadata};

pub(super) const META: AgentMetadata = AgentMetadata {
    name: "dlm",
    short: "The kernel's distributed lock manager, for GFS2 and lvmlockd",
    long: "\
Runs dlm_controld, which needs a real Corosync with the configuration from 'rota compat \
corosync.conf --dlm'. The locks of a failed node are recovered once Rota has fenced it. A start \
waits until Corosync reaches every node on which this agent is active, and a stop fails while a \
lockspace is in use.

Configure it in a clone with interleave=true, after systemd:corosync. It works only under Rota.",
    parameters: &[],
    actions: &[
        Action::non_recurring("start", 90),
        Action::non_recurring("stop", 90),
        Action::monitor(60, 30),
        Action::non_recurring("validate-all", 20),
        Action::non_recurring("meta-data", 5),
    ],
};
