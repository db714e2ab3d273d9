//! The entries that keep a pair from promoting a replica which its lost primary may have outdated.

use std::collections::BTreeSet;

use rota_types::Text;
use serde::{Deserialize, Serialize};

/// A change to the hold on the resources that one node of a pair, the *holder*, had promoted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HoldUpdate {
    /// The holder was unreachable for long enough to accept provisional writes. The hold covers these primitives, and
    /// those that the holder may have promoted when the entry is applied.
    Begin(BTreeSet<Text>),
    /// The holder has returned, and has committed its provisional writes.
    Settled {
        /// Whether one of them may have recorded that a replica is outdated.
        may_have_outdated: bool,
    },
    /// This administrator has confirmed that the holder is down, and accepts the loss of what only it has.
    Confirmed(Text),
}
