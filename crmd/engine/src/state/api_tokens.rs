//! The tokens of the HTTP API.

use std::collections::BTreeMap;
use std::sync::Arc;

use rota_protocol::api_token::{ApiToken, ApiTokenChange};
use rota_types::{Text, WallTime};
use serde::{Deserialize, Serialize};

use super::{ApplyError, ClusterState};

/// Changing this limit changes the effect of log entries, and so needs a feature level.
pub(super) const API_TOKENS_MAX: usize = 256;

/// The tokens by name, including those that have expired since the last one was created.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct ApiTokens(Arc<BTreeMap<Text, ApiToken>>);

impl ApiTokens {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn apply(&mut self, change: &ApiTokenChange, at: WallTime) -> Result<(), ApplyError> {
        let tokens = Arc::make_mut(&mut self.0);
        match change {
            ApiTokenChange::Create(token) => {
                tokens.retain(|_, known| known.expires > at);
                if tokens.contains_key(&token.name) {
                    return Err(ApplyError::ApiTokenExists(token.name.clone()));
                }
                if tokens.len() >= API_TOKENS_MAX {
                    return Err(ApplyError::TooManyApiTokens);
                }
                tokens.insert(token.name.clone(), token.clone());
                Ok(())
            }
            ApiTokenChange::Revoke(name) => {
                tokens.remove(name).map(drop).ok_or(ApplyError::NoSuchApiToken(name.clone()))
            }
        }
    }
}

impl ClusterState {
    /// The API tokens that are valid at `now`, ordered by name.
    pub fn api_tokens(&self, now: WallTime) -> impl Iterator<Item = &ApiToken> {
        self.api_tokens.0.values().filter(move |token| token.expires > now)
    }
}
