//! What the agent `ocf:rota:observer`, the executor and the scheduler agree on.
//!
//! An observer stands for a service that another tool owns. Its monitors, which also run where it is stopped, publish
//! the service's state in a node attribute. The scheduler bans it from the nodes on which the service does not run.

/// The agent's name.
pub const NAME: &str = "observer";

/// The attribute's value while the service runs. Any other value says why it does not.
pub const RUNNING: &str = "running";

/// Whether this is the observer's agent.
pub fn is_agent(class: &str, provider: Option<&str>, name: &str) -> bool {
    name == NAME && class == "ocf" && provider == Some("rota")
}

/// The transient node attribute of the observer with this ID.
pub fn attribute(resource: &str) -> String {
    format!("#rota-observed-{resource}")
}
