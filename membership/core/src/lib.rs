//! Failure detection, membership selection and quorum (pure).
//!
//! A [`Membership`] is one node's side of the heartbeat protocol, driven only by [`Membership::step`]. Sockets, clocks
//! and keys are in `rota-membership-net`.
//!
//! # Guarantees
//!
//! * **Reachability is proven in both directions.** A heartbeat is accepted only if it echoes one that this incarnation
//!   sent within the detection time. A replayed packet therefore never makes a dead peer look alive, and a one-way link
//!   counts as down on both sides.
//! * **A healthy peer is lost only after the detection time of silence on all links.** Time during which this node was
//!   not listening does not count (see [`Report::WokeLate`]).
//! * **A lost peer does not flap.** The same incarnation must pass a probation of regular heartbeats before it is
//!   reported again. A new incarnation is reported at once, unless its host was lost repeatedly.
//! * **A peer whose main loop makes no progress is lost**, even if its heartbeats arrive.
//! * **A reported matrix is safe to act on.** A failure that nodes detect at different times never looks like a partial
//!   partition ([`Report::HearingChanged`]).
//!
//! # Limits
//!
//! A lost peer may still be running. Only fencing proves that it is not. Nodes may see different sets of peers:
//! [`select_members`] picks one, and it becomes a [`View`] when the Raft log commits it.

mod detector;
mod duplicate_boots;
mod events;
mod heartbeat_gaps;
mod limits;
mod links;
mod liveness;
mod message;
mod options;
mod probation;
mod quorum;
mod reachability;
mod selection;
mod state_machine;
mod status;
pub mod survival;
pub mod tie_breaker;
mod view;
pub mod voters;

pub use events::{Effect, Input, JoinKind, LostReason, PeerLinks, Report};
pub use limits::{LINKS_MAX, NODES_MAX};
pub use links::LinkState;
pub use message::{Echo, Heartbeat};
pub use options::{Options, OptionsError, Timing};
pub use quorum::{Quorum, QuorumOptions, quorum};
pub use reachability::{Reachability, ReachabilityRow};
pub use selection::{
    LossCosts, ProposedMembers, SelectionError, select_members, select_with_costs,
    select_with_probation,
};
pub use state_machine::Membership;
pub use status::{LinkStatus, PeerLiveness, PeerStatus, Status};
pub use view::{View, ViewChange};
