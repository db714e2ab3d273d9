//! The working set: nodes and resources as dense tables, everything by index.

mod bundle;
mod constraints;
mod definition;
mod node;
mod parameters;
mod properties;
mod resource;
mod resource_state;
mod retained;
mod scores;
mod table;
mod working_set;

pub(crate) use self::constraints::{
    AnyOfOrder, Ban, BlockedPrimaryEffect, Coloc, Constraints, LocationConstraint, OrderConstraint,
    TicketConstraint,
};
pub(crate) use self::definition::{
    MetaAttributes, MultipleActive, OpConf, PrimitiveConf, Requires,
};
pub(crate) use self::node::{Discovery, GuestSession, Node, NodeAvailability, NodeScore, NodeType};
pub(crate) use self::parameters::OpCall;
pub(crate) use self::properties::{HealthStrategy, NoQuorumPolicy, PlacementStrategy, Properties};
pub(crate) use self::resource::{BundleConf, CloneConf, FailCount, Replica, ResourceKind, Rsc};
pub(crate) use self::resource_state::{
    BanReason, FencingExemption, ManagementState, ResourceHealth, RoleLimitReason,
};
pub(crate) use self::scores::{BulkScoreUpdate, Scores};
pub(crate) use self::table::{NodeIdx, ResourceIdx, Table, TableIndex, id};
pub(crate) use self::working_set::{
    HistoryCleanup, NativeRemoteConnection, TicketInfo, WorkingSet,
};
pub use node::FenceTrigger;
pub use retained::{ActiveDefinition, RetainedOrdering};
