//! What the routes of one listener share: authentication, and the limit on running commands.

use std::sync::Arc;
use std::time::Instant;

use axum::http::HeaderMap;
use axum::http::header::AUTHORIZATION;
use rota_protocol::command::HTTP_CLIENT_VARIABLE;
use tokio::sync::Semaphore;

use super::commands::CommandOutput;
use super::edits::Invocation;
use super::error::RequestError;
use super::tokens::{RateLimiter, TokenSecret};
use super::{AccessPolicy, Backend, Caller};
use crate::limits::COMMANDS_MAX;

/// The header with the client's address. The server sets it in every request, and so replaces a forged one.
pub(super) const CLIENT_HEADER: &str = "rota-client";

#[derive(Clone)]
pub(super) struct RouterState {
    pub policy: AccessPolicy,
    pub backend: Option<Arc<dyn Backend>>,
    rate_limiter: Arc<RateLimiter>,
    command_permits: Arc<Semaphore>,
}

impl RouterState {
    pub fn new(policy: AccessPolicy, backend: Option<Arc<dyn Backend>>) -> Self {
        let command_permits = Arc::new(Semaphore::new(COMMANDS_MAX));
        Self { policy, backend, rate_limiter: Arc::default(), command_permits }
    }

    /// The backend of the API. A listener that could be eavesdropped has none.
    pub fn api_backend(&self) -> Result<Arc<dyn Backend>, RequestError> {
        self.backend.clone().filter(|_| self.policy.guests.is_some()).ok_or_else(|| {
            let reason = "the API is disabled on this unencrypted address; use the address of 'web' in rotad.toml";
            RequestError::new("forbidden", reason)
        })
    }

    /// Authenticates a request by its API token or session key.
    pub async fn caller(&self, headers: &HeaderMap) -> Result<Caller, RequestError> {
        let key = bearer_token(headers).unwrap_or_default();
        let caller = if let Some(token) = TokenSecret::parse(key) {
            self.token_caller(&token).await?
        } else {
            let user = self.policy.guests.as_ref().and_then(|all| all.find(key, Instant::now()));
            let advice = "sign in first: 'rota web' on that host prints a link";
            user.map(Caller::new).ok_or_else(|| RequestError::new("unauthorized", advice))?
        };
        let address = headers.get(CLIENT_HEADER).and_then(|it| it.to_str().ok());
        Ok(Caller { address: address.map(str::to_owned), ..caller })
    }

    pub async fn token_caller(&self, token: &TokenSecret) -> Result<Caller, RequestError> {
        let (backend, digest) = (self.api_backend()?, token.digest());
        if !self.rate_limiter.admit(digest, Instant::now()) {
            return Err(RequestError::new("rate-limited", "too many requests with this token"));
        }
        Ok(backend.authenticate(digest).await?)
    }

    /// Runs a `rota` command that changes something, or previews a change.
    pub async fn run_change(
        &self,
        caller: Caller,
        invocation: Invocation,
    ) -> Result<CommandOutput, RequestError> {
        match caller.restriction {
            Some(restriction) => Err(restriction.into()),
            None => self.run_query(caller, invocation).await,
        }
    }

    /// Runs `rota` as the caller, regardless of the token's restriction.
    pub async fn run_query(
        &self,
        caller: Caller,
        Invocation { arguments, input }: Invocation,
    ) -> Result<CommandOutput, RequestError> {
        let Ok(permit) = Arc::clone(&self.command_permits).try_acquire_owned() else {
            return Err(RequestError::new("no-answer", "too many commands are running; try again"));
        };
        // Spawn a task, so that a disconnect cannot abort a restart and leave the service stopped.
        let run = tokio::spawn(async move {
            let _permit = permit;
            let mut rota = caller.user.rota.clone();
            rota.environment.extend(caller.address.map(|it| (HTTP_CLIENT_VARIABLE.to_owned(), it)));
            rota.run_with_input(&arguments, &input).await
        });
        run.await.map_err(RequestError::internal)
    }
}

/// A request's token or session key. It is not a cookie, so other sites cannot use it.
pub(super) fn bearer_token(headers: &HeaderMap) -> Option<&str> {
    let (scheme, key) = headers.get(AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    scheme.eq_ignore_ascii_case("Bearer").then_some(key)
}
