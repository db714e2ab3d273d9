//! The tokens of the HTTP API.

use rota_edit::error::Error;
use rota_rpc::admin::api_tokens_client::ApiTokensClient;
use rota_rpc::admin::{ApiTokenInfo, ListApiTokensRequest};
use tonic::service::interceptor::InterceptedService;
use tonic::transport::Channel;

use super::Client;
use super::calls::ActingUser;

impl Client {
    /// The tokens that have not expired.
    pub fn api_tokens(&self) -> Result<Vec<ApiTokenInfo>, Error> {
        let list = async |_| self.token_service().list(ListApiTokensRequest {}).await;
        Ok(self.call_read(list)?.tokens)
    }

    fn token_service(&self) -> ApiTokensClient<InterceptedService<Channel, ActingUser>> {
        let user = ActingUser(crate::host::acting_user());
        ApiTokensClient::with_interceptor(self.channel.clone(), user)
    }
}
