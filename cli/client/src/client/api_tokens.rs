//! The tokens of the HTTP API.

use rota_edit::error::Error;
use rota_wire::admin::api_tokens_client::ApiTokensClient;
use rota_wire::admin::{
    ApiTokenInfo, CreateApiTokenRequest, ListApiTokensRequest, RevokeApiTokenRequest,
};
use tonic::service::interceptor::InterceptedService;
use tonic::transport::Channel;

use super::Client;
use super::calls::ActingUser;

impl Client {
    /// Creates a token, and returns its secret.
    pub fn create_api_token(&self, request: CreateApiTokenRequest) -> Result<String, Error> {
        Ok(self.call_write(async |_| self.token_service().create(request).await)?.secret)
    }

    /// The tokens that have not expired.
    pub fn api_tokens(&self) -> Result<Vec<ApiTokenInfo>, Error> {
        let list = async |_| self.token_service().list(ListApiTokensRequest {}).await;
        Ok(self.call_read(list)?.tokens)
    }

    /// Revokes the API token of this name.
    pub fn revoke_api_token(&self, name: &str) -> Result<(), Error> {
        let request = RevokeApiTokenRequest { name: name.to_owned() };
        self.call_write(async |_| self.token_service().revoke(request).await).map(drop)
    }

    fn token_service(&self) -> ApiTokensClient<InterceptedService<Channel, ActingUser>> {
        let user = ActingUser(crate::host::acting_user());
        ApiTokensClient::with_interceptor(self.channel.clone(), user)
    }
}
