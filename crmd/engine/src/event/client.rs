//! Client requests and their answers.

use rota_cib::Version;
use rota_scheduler::ValidationCalls;
use rota_types::Text;

use crate::protocol::entry::Member;
pub use crate::protocol::request::ClientRequest;

/// A request, and what the daemon knows about its origin.
#[derive(Clone, Debug, PartialEq)]
pub struct Submission {
    /// The request.
    pub request: Box<ClientRequest>,
    /// The user to record in the history.
    pub user: Option<Text>,
    /// Whether one of the tools that agents call has sent it. Their attribute writes may be accepted provisionally.
    pub is_from_tool: bool,
    /// The request is refused if one of these calls of `validate-all` rejects its parameters.
    pub validations: Option<ValidationCalls>,
}

impl Submission {
    /// A request that the history attributes to `user`.
    pub fn by_user(request: ClientRequest, user: Text) -> Self {
        Self { user: Some(user), ..request.into() }
    }

    /// A request of one of the tools that agents call.
    pub fn from_tool(request: impl Into<Self>) -> Self {
        Self { is_from_tool: true, ..request.into() }
    }

    /// A request that waits for these calls of `validate-all`.
    pub fn validated(request: impl Into<Self>, calls: ValidationCalls) -> Self {
        Self { validations: Some(calls), ..request.into() }
    }
}

impl From<ClientRequest> for Submission {
    fn from(request: ClientRequest) -> Self {
        Self { request: Box::new(request), user: None, is_from_tool: false, validations: None }
    }
}

/// The answer to a client.
#[derive(Clone, Debug, PartialEq)]
pub enum ClientReply {
    /// Done and committed; the Cib has this version.
    Done(Version),
    /// A new node was added to the cluster.
    Admitted {
        /// The new node.
        newcomer: Member,
        /// All nodes, including the new one.
        members: Vec<Member>,
    },
    /// The request was refused and nothing was changed. The text gives the reason and a remedy.
    Refused(Text),
    /// The cluster is idle.
    Idle,
}
