//! Client requests and their answers.

use rota_cib::Version;
use rota_cib::change::{Change, NewValue};
use rota_fencing::Wish;
use rota_ids::{NodeName, Text, WallTime};

use crate::protocol::entry::{Dampening, Member};
use crate::protocol::keys::KeySet;
use crate::protocol::links::LinkWish;

/// What a client can ask for.
#[derive(Clone, Debug, PartialEq)]
pub enum Ask {
    /// A change of the Cib.
    Change(Change),
    /// A write of a private attribute.
    Private {
        /// Whose.
        node: NodeName,
        /// Its name.
        name: Text,
        /// What it becomes.
        value: NewValue,
    },
    /// A write with a delay.
    Dampened(Dampening),
    /// Fencing of a node.
    Fence {
        /// Which.
        target: NodeName,
        /// off, reboot or on.
        wish: Wish,
        /// Who asks.
        by: Text,
    },
    /// That is wanted no longer.
    TakeBack {
        /// Which node.
        target: NodeName,
        /// Who says so.
        by: Text,
    },
    /// The administrator vouches that a node is off.
    Confirm {
        /// Which.
        target: NodeName,
        /// Who vouches.
        by: Text,
    },
    /// A join line was made: let one newcomer with it in.
    Token {
        /// Digest of its secret.
        digest: [u8; 32],
        /// How long it is good.
        expires: WallTime,
    },
    /// A newcomer knocks.
    Admit {
        /// Digest of the secret it brought.
        digest: [u8; 32],
        /// Its name.
        name: NodeName,
        /// Its addresses.
        links: Vec<std::net::SocketAddr>,
        /// Whether it is to run no service ever.
        witness: bool,
    },
    /// A node is taken out for good.
    Remove {
        /// Which.
        node: NodeName,
        /// New keys for the remaining nodes; none in the simulator.
        keys: Option<Box<KeySet>>,
    },
    /// All nodes are to go over to these keys.
    Rekey(Box<KeySet>),
    /// Other networks between the nodes.
    Links(LinkWish),
    /// Another detection time for all nodes; none: that of each host's settings.
    LostAfter(Option<std::time::Duration>),
    /// Something that all nodes are to go by.
    Agree(crate::protocol::common::Common),
    /// Make a join token for a remote node, or use one.
    Remote(crate::protocol::remote::RemoteEvent),
    /// Raise the cluster to this node's feature level.
    Finalize,
    /// Say when there is nothing left to do.
    WaitIdle,
    /// Move everything away from here, then leave.
    Leave,
}

/// What a client is told.
#[derive(Clone, Debug, PartialEq)]
pub enum Told {
    /// Done and committed; the Cib has this version.
    Done(Version),
    /// The newcomer has this number; these are the members, itself included.
    Admitted {
        /// The newcomer.
        newcomer: Member,
        /// Everybody.
        members: Vec<Member>,
    },
    /// Not done; nothing was changed. The text says why and what to do.
    Refused(Text),
    /// There is nothing left to do.
    Idle,
}

/// The refusal of a transient attribute on a node without quorum. The tools match this text.
pub const NOT_WRITTEN_ALONE: &str = "cannot write transient attributes: this node has no quorum";
