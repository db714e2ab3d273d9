//! What the cluster remembers of definitions and orderings that the configuration no longer has.

use rota_cib::Text;
use rota_execution::transition::Params;
use rota_instance::identity::{Claim, DefinitionStatus, Service};

/// A definition that an instance may be running with.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ActiveDefinition {
    /// The instance's name.
    pub instance: Text,
    /// The node's name.
    pub node: Text,
    /// The agent's class, provider and name.
    pub agent: (Text, Option<Text>, Text),
    /// The parameters.
    pub params: Params,
    /// The digest of the parameters.
    pub digest: Text,
    /// Whether the instance may be promoted.
    pub may_be_promoted: bool,
    /// Whether an action in flight ends the use of this definition.
    pub is_being_released: bool,
}

impl ActiveDefinition {
    /// The instance's claim on its service.
    pub fn claim(&self, status: DefinitionStatus) -> Claim<'_> {
        let (class, provider, name) = &self.agent;
        let service = Service::new((class, provider.as_deref(), name), &self.params);
        Claim::new(service, status, self.may_be_promoted)
    }
}

/// An ordering of an earlier configuration in which a deleted resource takes part.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RetainedOrdering {
    /// The primitives that act first.
    pub first: Vec<Text>,
    /// Their action.
    pub first_action: Text,
    /// The primitives that wait.
    pub then: Vec<Text>,
    /// Their action.
    pub then_action: Text,
    /// Whether a blocked first action blocks the other.
    pub is_mandatory: bool,
}
