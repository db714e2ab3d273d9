//! The working set: nodes and resources as dense tables, everything by index.

mod constraints;
mod definition;
mod inside;
mod node;
mod parameters;
mod properties;
mod resource;
mod scores;
mod table;
mod verdict;
mod world;

pub(crate) use self::constraints::{
    AnyOf, Ban, Coloc, Constraints, HoldsBack, LocationC, OrderC, TicketC,
};
pub(crate) use self::definition::{Meta, Multiple, OpConf, PrimConf, Requires};
pub(crate) use self::node::{Cand, Discover, Node, NodeSort, Presence};
pub(crate) use self::parameters::Call;
pub(crate) use self::properties::{Health, NoQuorum, Placement, Properties};
pub(crate) use self::resource::{BundleConf, CloneConf, FailCount, Kind, Replica, Rsc};
pub(crate) use self::scores::{BulkChange, Scores};
pub(crate) use self::table::{Id, Nid, Rid, Table, id};
pub(crate) use self::verdict::{Banned, Condition, Control, Limit, Spared};
pub(crate) use self::world::{Chore, EnrolledConnection, TicketInfo, World};
