//! Asks the fence devices about the remote hosts that were offline when a cluster's only member rebooted.
//!
//! If the member has booted from an old disk image, such a host may be running resources.

use std::collections::BTreeSet;

use rota_cib::options::DC_DEADTIME;
use rota_types::{Moment, NodeId};

use super::Dependencies;
use crate::cib;
use crate::consensus::proposals::ProposalPurpose;
use crate::context::Context;
use crate::fencing::PowerStatus;
use crate::protocol::entry::Entry;
use crate::state::PowerCheck;

/// The wait for the devices' replies.
#[derive(Default)]
pub(super) struct OfflineRemotes {
    since: Option<Moment>,
    is_done: bool,
}

impl OfflineRemotes {
    pub const fn delays_actions(&self) -> bool {
        self.since.is_some()
    }

    /// Returns the hosts whose power status matters.
    pub fn advance(&mut self, cx: &mut Context, deps: &Dependencies<'_>) -> BTreeSet<NodeId> {
        // The membership that admits this daemon makes the checks due.
        if self.is_done || !cx.is_member() {
            return BTreeSet::new();
        }
        let due = cx.state.remotes().filter(|it| it.power_check == Some(PowerCheck::Due));
        let due: BTreeSet<NodeId> = due.map(|it| it.node.id).collect();
        if due.is_empty() || deps.is_dc_idle.is_none() {
            (self.since, self.is_done) = (None, due.is_empty());
            return BTreeSet::new();
        }
        let waited = cx.now.moment.since(*self.since.get_or_insert(cx.now.moment));
        let deadtime = cib::typed_property(&cx.state.cib, &DC_DEADTIME, cx.now.wall, &cx.zone);
        let status = |node: &NodeId| deps.fencing.power_status(*node);
        // A host that is on may be booting, and gets the time to connect.
        let is_settled = |node| status(node).is_some_and(|it| *it != PowerStatus::On);
        if (waited >= deadtime || due.iter().all(is_settled))
            && !cx.proposals.has_pending(ProposalPurpose::Remotes)
        {
            let on = due.iter().copied().filter(|it| status(it) == Some(&PowerStatus::On));
            cx.propose_for(ProposalPurpose::Remotes, Entry::PoweredRemotes(on.collect()));
        }
        due
    }
}
