//! What a command is meant to achieve. `--wait` succeeds only if the cluster gets there.

use rota_cib::Text;
use rota_cib::constraint::Role;

/// The state that a command asks for. Every goal includes that the services which the change starts, promotes or
/// leaves running are available afterwards.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Goal {
    /// Nothing more.
    Settled,
    /// These resources are in a state.
    Resources(Vec<Text>, Intended),
    /// A resource, or only its promoted role, is placed as requested.
    Placed {
        /// The resource.
        resource: Text,
        /// The role that is placed: `Started` for any.
        role: Role,
        /// The request.
        placement: Placement,
    },
    /// These nodes run no service.
    Drained(Vec<Text>),
}

/// The state that a resource must be in. In none of them has it failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Intended {
    /// Stopped if it is disabled, and otherwise running unless it is unmanaged.
    Configured,
    /// Running, even if its parent is disabled.
    Running,
    /// Stopped.
    Stopped,
}

/// Where a resource must be.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Placement {
    /// On this node.
    On(Text),
    /// Not on this node, which the user has named.
    NotOn(Text),
    /// On other nodes than before.
    Elsewhere,
}

impl Goal {
    /// The goal that these resources are in a state.
    pub fn resources<T: AsRef<str>>(ids: impl IntoIterator<Item = T>, state: Intended) -> Self {
        Self::Resources(ids.into_iter().map(|id| Text::new(id.as_ref())).collect(), state)
    }

    /// The goal that a resource is as its configuration says.
    pub fn configured(id: impl AsRef<str>) -> Self {
        Self::resources([id], Intended::Configured)
    }
}
