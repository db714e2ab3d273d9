//! Items that only the workspace needs. They are not public API, and change between releases.

pub use crate::selection::{LossCosts, select_with_costs};
pub use crate::survival::{
    Claim, ClaimStep, Condition, Decision, Facts, Finding, History, Logged, Means, Merge, Peer,
    PowerStep, Reason, Standing, Wait, Waited,
};
