//! Feature levels: which entries a cluster may write, and by which rules they are applied.
//!
//! A released level never changes. Up to [`AUTOMATIC_MAX`] the cluster's level follows what its
//! members announce; beyond that only `rota upgrade finalize` raises it.

use crate::protocol::common::Common;
use crate::protocol::entry::Entry;

/// What this program understands. It grows with each new kind of entry, and [`Entry::level`] says which;
/// and when an old kind makes something else of the state.
pub const LEVEL: u32 = REMOTES;

/// Since then the cluster's keys can be changed.
pub const KEYS: u32 = 1;

/// Since then the hosts that a fence device has listed are forgotten when the device is changed.
pub const LISTS_END: u32 = 2;

/// Since then a service keeps its place while its node is shut down, where `shutdown-lock` says so.
pub const LOCKS: u32 = 3;

/// Since then a verdict on one life of a node leaves another one alone that was lost since.
pub const VERDICTS: u32 = 4;

/// Since then people can vouch for a member that is silent while another machine speaks in its place, and other
/// keys can be wanted while a change of them waits for somebody.
pub const DISPLACED: u32 = 5;

/// Since then a node can join as a witness.
pub const WITNESSES: u32 = 6;

/// Since then the role of an instance outlasts a stop that failed.
pub const ROLES: u32 = 7;

/// Since then an instance that reloads stays promoted, and a first look that had nothing to look with has found
/// nothing.
pub const RELOADS: u32 = 8;

/// Since then what all nodes have understood together is what the cluster does, whoever comes and goes; and an
/// instance that could not be stopped keeps its role only where nobody else has it.
pub const STAYS: u32 = 9;

/// Since then a promotion takes the lasting scores of those who are not there away.
pub const SUCCESSORS: u32 = 10;

/// Since then a verdict on one life of a node frees nothing that another one has left running; and a host
/// whose new boot has answered a request to reboot it is switched on should it not join.
pub const LEFT_RUNNING: u32 = 11;

/// Since then the time of a node's watchdog can prove that it runs nothing; and a wish to fence can be taken back.
pub const WATCHDOGS: u32 = 12;

/// Since then the end of one boot does not answer a wish to fence another.
pub const WISHES: u32 = 13;

/// Since then all nodes can be given another detection time.
pub const TIMING: u32 = 14;

/// Since then the cluster can be renamed, and links have priorities.
pub const COMMON: u32 = 15;

/// Since then what the target of a migration stops by itself is looked for there once more, a cleanup does not
/// end a migration that is under way, and who leaves in the middle of one has left its resource running.
pub const ARRIVALS: u32 = 16;

/// Since then a resource may run where a monitor of the stopped role has failed, or where it is still being sent;
/// and the arrival of one migration does not pass for that of the next one.
pub const SIGHTINGS: u32 = 17;

/// Since then messages can go over all links, at once or in turns.
pub const MODES: u32 = 18;

/// Since then a demotion does not bring back a failure that was got over, and without fencing the target of a
/// migration is looked at when its source is lost.
pub const RECOVERIES: u32 = 19;

/// Since then an error that is to be ignored leaves nothing behind when its node leaves.
pub const IGNORED: u32 = 20;

/// Since then the target of a migration knows with which parameters its resource comes.
pub const SENT_AS: u32 = 21;

/// Since then a node leaves behind also what people have had forgotten while it was about to go.
pub const PARTING: u32 = 22;

/// Since then whatever ran on a node when its history was forgotten may run there, until that node has looked.
pub const UNSEEN: u32 = 23;

/// Since then a history goes as a whole when forgetting its failures would leave nothing but monitors; the
/// target of a migration is looked at when its source has forgotten it; and a look that may have begun before it
/// was asked for is made again.
pub const WATCHED: u32 = 24;

/// Since then the failure of a monitor says when that monitor has been ended, and whether it was well again before.
pub const ENDS: u32 = 25;

/// Since then the instances of a clone are owed the end of a start, promotion or demotion that has failed.
pub const TRIED: u32 = 26;

/// Since then a stop that fails says when the role was unknown, and a promotion when its monitor has been ended.
pub const DOUBTS: u32 = 27;

/// Since then no reload and no failed stop makes a replica of what may be promoted, be its history forgotten.
pub const CARRIED: u32 = 28;

/// Since then the target of a migration is looked at as soon as its source owes no stop, for whatever reason.
pub const OWED: u32 = 29;

/// The leader alone validates configuration changes, and every probe that a refresh overtook is
/// repeated.
pub const VALIDATED: u32 = 30;

/// Actions are logged before they run, and the instance table replaces the operation history.
pub const INSTANCES: u32 = 31;

/// Remote nodes, guests and bundles with a resource inside can be configured.
pub const REMOTES: u32 = 32;

/// The highest level that a cluster reaches without `rota upgrade finalize`.
pub const AUTOMATIC_MAX: u32 = OWED;

/// The private attribute in which a member announces its level, up to [`AUTOMATIC_MAX`]. Release
/// deba5c04 adopts any level that all members announce, which would rule out a rollback.
pub const ATTRIBUTE: &str = "#rota-level";

impl Entry {
    /// The least level of a program that can read it.
    pub fn level(&self) -> u32 {
        match self {
            Self::KeysMade(_)
            | Self::KeysFollowed { .. }
            | Self::LinksWanted(_)
            | Self::LinksTried { .. }
            | Self::Removed { keys: Some(_), .. } => KEYS,
            Self::Admitted { witness: true, .. } => WITNESSES,
            Self::Watchdog { .. } | Self::FenceTakenBack { .. } => WATCHDOGS,
            Self::Finalize { .. } | Self::Rejected { .. } => VALIDATED,
            Self::Dispatch(_) | Self::Report(_) | Self::Executor { .. } => INSTANCES,
            Self::Remote(_) => REMOTES,
            Self::LostAfter(_) => TIMING,
            Self::Migrating { arrival: Some(_), .. } => SENT_AS,
            Self::Agreed(Common::LinkMode(_)) => MODES,
            Self::Agreed(Common::Name(_) | Common::LinkPriority { .. }) => COMMON,
            Self::Found { .. }
            | Self::Change(_)
            | Self::Private { .. }
            | Self::Dampened(_)
            | Self::Released { .. }
            | Self::Result(_)
            | Self::Cancelled { .. }
            | Self::Migrating { .. }
            | Self::View(_)
            | Self::Verdict(_)
            | Self::FencingNote(_)
            | Self::FenceAsked { .. }
            | Self::TokenMade { .. }
            | Self::Admitted { .. }
            | Self::Removed { keys: None, .. } => 0,
        }
    }
}
