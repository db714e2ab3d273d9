//! Creates, lists and revokes the tokens of the HTTP API.

use rota_engine::ClientRequest;
use rota_host::clock::now;
use rota_monitoring::web::TokenSecret;
use rota_protocol::api_token::{ApiToken, ApiTokenChange, NewApiToken};
use rota_rpc::admin::api_tokens_server::ApiTokens;
use rota_rpc::admin::{
    ApiTokenInfo, CreateApiTokenReply, CreateApiTokenRequest, ListApiTokensReply,
    ListApiTokensRequest, RevokeApiTokenReply, RevokeApiTokenRequest,
};
use rota_types::WallTime;
use tonic::{Request, Response, Status};

use super::requests::{Caller, SubmitResult};
use super::{AdminService, release_0_4};
use crate::access::RequiredPermission;
use crate::access::user::User;
use crate::admin::commit;
use crate::rpc::{run_blocking, shutting_down_error};

const NAME_BYTES_MAX: usize = 64;
const LIFETIME_DAYS_MAX: u64 = 366;

#[tonic::async_trait]
impl ApiTokens for AdminService {
    async fn create(
        &self,
        request: Request<CreateApiTokenRequest>,
    ) -> Result<Response<CreateApiTokenReply>, Status> {
        release_0_4::create_api_token(self, request).await
    }

    async fn list(
        &self,
        request: Request<ListApiTokensRequest>,
    ) -> Result<Response<ListApiTokensReply>, Status> {
        self.authorize(&request, RequiredPermission::ReadAll).await?;
        let tokens = self.inputs().query(|node| {
            let describe = |token: &ApiToken| ApiTokenInfo {
                name: token.name.to_string(),
                user: token.user.to_string(),
                expires: token.expires.0,
                read_only: token.read_only,
            };
            node.state().api_tokens(now().wall).map(describe).collect()
        });
        let tokens = tokens.await.ok_or_else(shutting_down_error)?;
        Ok(Response::new(ListApiTokensReply { tokens }))
    }

    async fn revoke(
        &self,
        request: Request<RevokeApiTokenRequest>,
    ) -> Result<Response<RevokeApiTokenReply>, Status> {
        release_0_4::revoke_api_token(self, request).await
    }
}

impl AdminService {
    pub(super) async fn create_api_token(
        &self,
        caller: &Caller,
        token: NewApiToken,
    ) -> SubmitResult {
        let NewApiToken { name, user, valid_seconds, read_only } = token;
        validate(&name, valid_seconds)?;
        let user = user.unwrap_or_else(|| caller.user.name().to_owned());
        if user != caller.user.name() && !caller.user.is_root() {
            return Err(Status::permission_denied("only root can create a token for another user"));
        }
        let user = run_blocking(move || User::from_account(&user)).await?;
        let secret =
            TokenSecret::generate().map_err(|error| Status::internal(error.to_string()))?;
        let expires = WallTime(now().wall.0.saturating_add_unsigned(valid_seconds));
        let mut token = ApiToken::new(name.into(), user.author(), secret.digest(), expires);
        token.read_only = read_only;
        let reply =
            self.commit(caller, ClientRequest::ApiToken(ApiTokenChange::Create(token))).await?;
        Ok(commit::encode_output(reply, secret.into_text()))
    }
}

fn validate(name: &str, valid_seconds: u64) -> Result<(), Status> {
    let is_valid_name = name.len() <= NAME_BYTES_MAX
        && name.starts_with(|c: char| c.is_ascii_alphanumeric())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c));
    if !is_valid_name {
        return Err(Status::invalid_argument(format!(
            "a token name has up to {NAME_BYTES_MAX} letters, digits, '-', '_' and '.', and begins with a letter or \
             digit"
        )));
    }
    if !(1..=LIFETIME_DAYS_MAX * 24 * 3600).contains(&valid_seconds) {
        return Err(Status::invalid_argument(format!(
            "a token is valid for at least 1 s and at most {LIFETIME_DAYS_MAX} days"
        )));
    }
    Ok(())
}
