//! API token secrets, and the rate limit per token.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use super::sessions::{digest, random_secret};

/// Tells tokens from session keys, and lets secret scanners recognise them.
const PREFIX: &str = "rota_api_";

/// The sustained rate: 20 requests per second.
const REQUEST_INTERVAL: Duration = Duration::from_millis(50);
const BURST_REQUESTS: u32 = 100;

/// The secret of an API token.
pub struct TokenSecret(String);

impl TokenSecret {
    /// Generates a secret of 256 bits.
    ///
    /// # Errors
    /// When the kernel gives no randomness.
    pub fn generate() -> Result<Self, getrandom::Error> {
        Ok(Self(format!("{PREFIX}{}", random_secret()?)))
    }

    pub(super) fn parse(text: &str) -> Option<Self> {
        text.starts_with(PREFIX).then(|| Self(text.to_owned()))
    }

    /// The digest that the cluster stores.
    pub fn digest(&self) -> [u8; 32] {
        digest(&self.0)
    }

    /// The text that a client presents.
    pub fn into_text(self) -> String {
        self.0
    }
}

/// For each token digest, the time at which its allowance is full again.
#[derive(Default)]
pub(super) struct RateLimiter(Mutex<BTreeMap<[u8; 32], Instant>>);

impl RateLimiter {
    /// Counts a request, unless it exceeds the limit.
    pub fn admit(&self, digest: [u8; 32], now: Instant) -> bool {
        let mut tokens = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        tokens.retain(|_, full_at| *full_at > now);
        let full_at = tokens.entry(digest).or_insert(now);
        let is_admitted = *full_at < now + REQUEST_INTERVAL * BURST_REQUESTS;
        if is_admitted {
            *full_at += REQUEST_INTERVAL;
        }
        is_admitted
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_token_has_its_own_burst_and_rate() {
        let (limiter, now) = (RateLimiter::default(), Instant::now());
        let admitted = |token, at| (0..500).filter(|_| limiter.admit([token; 32], at)).count();
        assert_eq!([admitted(1, now), admitted(1, now), admitted(2, now)], [100, 0, 100]);
        assert_eq!(admitted(1, now + Duration::from_secs(1)), 20);
    }
}
