//! Creates, lists and revokes the tokens of the HTTP API.

use rota_host::clock::now;
use rota_ids::WallTime;
use rota_monitoring::web::TokenSecret;
use rota_node::ExtendedRequest;
use rota_protocol::api_token::{ApiToken, ApiTokenChange};
use rota_wire::admin::api_tokens_server::ApiTokens;
use rota_wire::admin::{
    ApiTokenInfo, CreateApiTokenReply, CreateApiTokenRequest, ListApiTokensReply,
    ListApiTokensRequest, RevokeApiTokenReply, RevokeApiTokenRequest,
};
use tonic::{Request, Response, Status};

use super::AdminService;
use crate::access::RequiredPermission;
use crate::access::user::User;
use crate::rpc::{run_blocking, shutting_down_error};

const NAME_BYTES_MAX: usize = 64;
const LIFETIME_DAYS_MAX: u64 = 366;

#[tonic::async_trait]
impl ApiTokens for AdminService {
    async fn create(
        &self,
        request: Request<CreateApiTokenRequest>,
    ) -> Result<Response<CreateApiTokenReply>, Status> {
        let (caller, _) = self.authorize(&request, RequiredPermission::Administer).await?;
        let CreateApiTokenRequest { name, user, valid_seconds, read_only } = request.into_inner();
        validate(&name, valid_seconds)?;
        let user = user.unwrap_or_else(|| caller.name().to_owned());
        if user != caller.name() && !caller.is_root() {
            return Err(Status::permission_denied("only root can create a token for another user"));
        }
        let user = run_blocking(move || User::from_account(&user)).await?;
        let secret =
            TokenSecret::generate().map_err(|error| Status::internal(error.to_string()))?;
        let expires = WallTime(now().wall.0.saturating_add_unsigned(valid_seconds));
        let mut token = ApiToken::new(name.into(), user.author(), secret.digest(), expires);
        token.read_only = read_only;
        self.change_tokens(ApiTokenChange::Create(token), &caller).await?;
        Ok(Response::new(CreateApiTokenReply { secret: secret.into_text() }))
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
        let (caller, _) = self.authorize(&request, RequiredPermission::Administer).await?;
        let name = request.into_inner().name.into();
        self.change_tokens(ApiTokenChange::Revoke(name), &caller).await?;
        Ok(Response::new(RevokeApiTokenReply {}))
    }
}

impl AdminService {
    async fn change_tokens(&self, change: ApiTokenChange, caller: &User) -> Result<(), Status> {
        let request = ExtendedRequest::ApiToken(change, caller.author());
        let reply = self.submit_with_timeout(request).await?;
        reply.map(drop).map_err(|refusal| Status::failed_precondition(refusal.to_string()))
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
