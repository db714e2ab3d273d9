//! Queries of the daemon's instance table, which records where resources may be active.

use rota_edit::error::Error;
use rota_rpc::admin::instances_client::InstancesClient;
use rota_rpc::admin::{AgentNodesRequest, StoppedRequest, agent_nodes_reply};
use rota_types::Text;

use super::Client;
use super::calls::ActingUser;

impl Client {
    /// The activity of an OCF agent on each member.
    pub fn agent_nodes(
        &self,
        (provider, agent): (&str, &str),
    ) -> Result<Vec<agent_nodes_reply::Node>, Error> {
        self.call_read(async |_| {
            let user = ActingUser(crate::host::acting_user());
            let mut instances = InstancesClient::with_interceptor(self.channel.clone(), user);
            let request = AgentNodesRequest { provider: provider.into(), agent: agent.into() };
            Ok(instances.agent_nodes(request).await?.map(|reply| reply.nodes))
        })
    }

    /// Whether these configured resources are stopped everywhere, with no probe or start pending.
    pub(crate) fn are_stopped(&self, resources: &[Text]) -> Result<bool, Error> {
        self.call_read(async |_| {
            let user = ActingUser(crate::host::acting_user());
            let mut instances = InstancesClient::with_interceptor(self.channel.clone(), user);
            let resources = resources.iter().map(Text::to_string).collect();
            Ok(instances.stopped(StoppedRequest { resources }).await?.map(|reply| reply.stopped))
        })
    }
}
