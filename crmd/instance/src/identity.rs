//! Service identity: what an instance of one resource means for the actions of another.
//!
//! A rename or a parameter change can hand a service to another resource ID, which the limits of one resource do not
//! cover. Identity is derived from the parameters' values, because many agents mark their unique parameters wrongly.
//! Two resources that are both configured as they run never block each other.

use rota_types::Text;

/// The agent and parameters that address a service.
#[derive(Clone, Copy, Debug)]
pub struct Service<'a> {
    agent: (&'a str, Option<&'a str>, &'a str),
    params: &'a [(Text, Text)],
}

/// The evidence that two definitions address the same service, from weakest to strongest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Similarity {
    Unrelated,
    SameAgent,
    /// The agent is the same, and so is some value, which may be the one that names the service.
    Overlapping,
    /// The definitions have parameters in common, and agree on all of those.
    Compatible,
    Identical,
}

impl<'a> Service<'a> {
    /// The service of an agent, given by class, provider and name, with these parameters.
    pub const fn new(
        agent: (&'a str, Option<&'a str>, &'a str),
        params: &'a [(Text, Text)],
    ) -> Self {
        Self { agent, params }
    }

    /// Fence devices and connections to remote nodes run nothing.
    fn is_real(self) -> bool {
        self.agent.0 != "stonith" && self.agent != ("ocf", Some("pacemaker"), "remote")
    }

    fn similarity(self, other: Self) -> Similarity {
        let value_of = |name| other.params.iter().find(|(own, _)| own == name).map(|it| &it.1);
        let shared = self.params.iter().filter_map(|(name, own)| Some(value_of(name)? == own));
        let (count, equal) = shared.fold((0, 0), |(n, k), it| (n + 1, k + usize::from(it)));
        let is_compatible = equal == count && count > 0;
        let has_same_agent = self.agent == other.agent;
        let is_complete = count == self.params.len() && count == other.params.len();
        if !self.is_real() || !other.is_real() {
            Similarity::Unrelated
        } else if has_same_agent && (self.agent.0 != "ocf" || is_compatible && is_complete) {
            // Outside OCF, the agent's name is the service.
            Similarity::Identical
        } else if is_compatible {
            Similarity::Compatible
        } else if has_same_agent && equal > 0 {
            Similarity::Overlapping
        } else if has_same_agent {
            Similarity::SameAgent
        } else {
            Similarity::Unrelated
        }
    }
}

/// How the definition that an instance runs with relates to the configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DefinitionStatus {
    /// The resource is configured with this definition.
    Current,
    /// The resource now has another agent or other parameters.
    Superseded,
    /// The resource has been deleted.
    Deleted,
}

/// What an action of another resource does with its service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// It probes the service on one node.
    Probe,
    /// It starts a service that may run on every node.
    LocalStart,
    /// It starts a service whose number of instances is limited.
    Start,
    /// It promotes the service.
    Promote,
}

/// What a [`Claim`] requires of an action of another resource, from least to most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Conflict {
    /// The action is independent of the claim.
    None,
    /// If the claiming instance is being stopped, the action waits for that stop.
    Ordered,
    /// The action is not admitted until the claiming instance is known to be stopped.
    Exclusive,
}

/// An instance that may be running a service.
#[derive(Clone, Copy, Debug)]
pub struct Claim<'a> {
    service: Service<'a>,
    status: DefinitionStatus,
    may_be_promoted: bool,
}

impl<'a> Claim<'a> {
    /// The claim of an instance that may be running `service`.
    pub const fn new(
        service: Service<'a>,
        status: DefinitionStatus,
        may_be_promoted: bool,
    ) -> Self {
        Self { service, status, may_be_promoted }
    }

    /// What this claim requires of another resource's action on `other`.
    pub fn conflict(self, other: Service<'_>, access: Access, is_same_node: bool) -> Conflict {
        use DefinitionStatus::{Current, Deleted, Superseded};
        let is_in_scope = match access {
            Access::Probe | Access::LocalStart => is_same_node,
            Access::Start => true,
            Access::Promote => self.may_be_promoted,
        };
        if !is_in_scope {
            return Conflict::None;
        }
        match (access, self.status, self.service.similarity(other)) {
            (_, _, Similarity::Unrelated)
            | (_, Current, Similarity::SameAgent | Similarity::Overlapping)
            | (Access::Probe, Current, _)
            | (Access::Probe, Superseded, Similarity::SameAgent) => Conflict::None,
            (_, Current, _) if self.service.agent != other.agent => Conflict::None,
            (Access::Probe, ..) => Conflict::Ordered,
            (_, Superseded | Deleted, Similarity::Identical) => Conflict::Exclusive,
            _ => Conflict::Ordered,
        }
    }

    /// Whether a probe of `other` on the same node may have found this instance, so that the probe must be repeated
    /// once this instance has stopped.
    pub fn invalidates_probe_of(self, other: Service<'_>) -> bool {
        self.conflict(other, Access::Probe, true) != Conflict::None
    }

    /// Whether that is so likely that the monitors of `other` are suspended during the stop, which they would report
    /// as a failure.
    pub fn suspends_monitors_of(self, other: Service<'_>) -> bool {
        self.invalidates_probe_of(other) && self.service.similarity(other) >= Similarity::Compatible
    }
}
