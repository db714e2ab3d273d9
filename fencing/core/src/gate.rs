//! The rules that decide when the DC may begin or retry a power-off, whatever its cause.
//!
//! Nodes that fence each other concurrently both end up off, and neither can power the other on. Online nodes are
//! therefore fenced one at a time. The fencing of a lost node never waits, because recovery depends on it.

use std::collections::BTreeMap;

use rota_types::NodeName;

/// The fencing in progress. A job whose devices have all failed is not in progress until its retry is admitted.
#[derive(Clone, Debug, Default)]
pub struct Gate {
    /// Each target, and whether it is online.
    in_progress: BTreeMap<NodeName, bool>,
}

/// What the gate needs to know about a request.
#[derive(Clone, Debug)]
pub struct Candidate {
    /// The node to power off.
    pub target: NodeName,
    /// Whether the target is a member or a connected remote node.
    pub is_online: bool,
    /// Whether the cluster may lose quorum without the target.
    pub costs_quorum: bool,
    /// A node that has to be fenced first.
    pub after: Option<NodeName>,
    /// The node on which a manual request was made.
    pub requester: Option<NodeName>,
    /// Whether that node has been fenced since.
    pub is_requester_fenced: bool,
    /// [`Gate::admit`] updates this, and the caller keeps it with a manual request.
    pub precedence: Precedence,
}

/// Which of the gate's rules apply to a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Precedence {
    /// A manual request that has not had to wait. Only such a request may cost quorum.
    Immediate,
    /// Automatic fencing, or a manual request that a new DC has taken over.
    Normal,
    /// A manual request that has overlapped with the fencing of another online node.
    Contended,
}

/// Why a power-off may not begin.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Denial {
    /// Another node is fenced first.
    #[error("waiting for the fencing of {0}")]
    OtherFencing(NodeName),
    /// The cluster needs the target for quorum.
    #[error("waiting until the cluster has quorum without this node")]
    Quorum,
    /// The caller must cancel the request, so that crossed requests leave a survivor.
    #[error("being cancelled, because the requesting node was fenced first")]
    RequesterFenced,
}

impl Candidate {
    /// A request for automatic fencing.
    pub const fn new(target: NodeName, is_online: bool, costs_quorum: bool) -> Self {
        Self {
            target,
            is_online,
            costs_quorum,
            after: None,
            requester: None,
            is_requester_fenced: false,
            precedence: Precedence::Normal,
        }
    }
}

impl Gate {
    /// Records a node that may lose power at any moment, or whose fencing is not complete.
    pub fn add_in_progress(&mut self, target: NodeName, is_online: bool) {
        self.in_progress.insert(target, is_online);
    }

    /// Admits a power-off, and records it as in progress.
    ///
    /// # Errors
    /// When the request has to wait, or must be cancelled.
    pub fn admit(&mut self, request: &mut Candidate) -> Result<(), Denial> {
        if !request.is_online {
            return Ok(());
        }
        let is_contended = request.precedence == Precedence::Contended;
        if is_contended && request.is_requester_fenced {
            return Err(Denial::RequesterFenced);
        }
        // A target goes offline before its fencing is committed, which must not release the requests behind it.
        let blocker = self.in_progress.iter().find(|&(other, &is_online)| {
            *other != request.target
                && (is_online || is_contended || request.requester.as_ref() == Some(other))
        });
        if let Some(other) = blocker.map(|(other, _)| other).or(request.after.as_ref()) {
            request.precedence = Precedence::Contended;
            return Err(Denial::OtherFencing(other.clone()));
        }
        if request.costs_quorum && request.precedence != Precedence::Immediate {
            return Err(Denial::Quorum);
        }
        self.add_in_progress(request.target.clone(), true);
        Ok(())
    }
}
