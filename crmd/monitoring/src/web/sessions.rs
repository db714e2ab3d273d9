//! Web UI sessions. There are no passwords: a user gets a one-time ticket through the daemon's socket, and the browser
//! exchanges it for a session key.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use sha2::{Digest, Sha256};

use super::DocumentSource;
use super::commands::CliRunner;
use crate::limits::{SESSION_LIFETIME, SESSIONS_MAX, TICKET_LIFETIME, TICKETS_MAX};

/// A user of the web UI.
pub struct SessionUser {
    /// The user's display name.
    pub name: String,
    /// The documents that the user may read.
    pub documents: DocumentSource,
    /// Runs `rota` commands as this user.
    pub rota: CliRunner,
}

/// All tickets and sessions.
#[derive(Default)]
pub struct SessionStore {
    tickets: Mutex<TokenTable>,
    session_keys: Mutex<TokenTable>,
}

impl SessionStore {
    /// Issues a sign-in ticket.
    ///
    /// # Errors
    /// When the kernel gives no randomness.
    pub fn issue_ticket(
        &self,
        user: SessionUser,
        now: Instant,
    ) -> Result<String, getrandom::Error> {
        let mut tickets = self.tickets.lock().unwrap_or_else(PoisonError::into_inner);
        tickets.issue(Arc::new(user), now, TICKET_LIFETIME, TICKETS_MAX)
    }

    /// Consumes a ticket and returns a session key; `None` if the ticket is invalid or expired.
    pub fn sign_in(&self, ticket: &str, now: Instant) -> Option<(String, Arc<SessionUser>)> {
        let mut tickets = self.tickets.lock().unwrap_or_else(PoisonError::into_inner);
        let user = tickets.take(ticket, now)?;
        let mut keys = self.session_keys.lock().unwrap_or_else(PoisonError::into_inner);
        let key = keys.issue(Arc::clone(&user), now, SESSION_LIFETIME, SESSIONS_MAX).ok()?;
        Some((key, user))
    }

    /// The user of a session key; `None` if it is invalid or expired.
    pub fn find(&self, key: &str, now: Instant) -> Option<Arc<SessionUser>> {
        self.session_keys.lock().unwrap_or_else(PoisonError::into_inner).find(key, now)
    }

    /// Ends a session.
    pub fn sign_out(&self, key: &str, now: Instant) {
        self.session_keys.lock().unwrap_or_else(PoisonError::into_inner).take(key, now);
    }
}

/// Secrets indexed by digest, so that lookup time reveals nothing about them.
#[derive(Default)]
struct TokenTable(BTreeMap<[u8; 32], TokenEntry>);

struct TokenEntry {
    user: Arc<SessionUser>,
    expires_at: Instant,
}

impl TokenTable {
    /// Issues a secret. At the limit, the one that expires first is evicted.
    fn issue(
        &mut self,
        user: Arc<SessionUser>,
        now: Instant,
        lifetime: Duration,
        capacity: usize,
    ) -> Result<String, getrandom::Error> {
        let secret = random_secret()?;
        self.0.retain(|_, entry| entry.expires_at > now);
        let first =
            self.0.iter().min_by_key(|(_, entry)| entry.expires_at).map(|(digest, _)| *digest);
        if let Some(first) = first.filter(|_| self.0.len() >= capacity) {
            self.0.remove(&first);
        }
        self.0.insert(digest(&secret), TokenEntry { user, expires_at: now + lifetime });
        Ok(secret)
    }

    fn find(&self, secret: &str, now: Instant) -> Option<Arc<SessionUser>> {
        let entry = self.0.get(&digest(secret)).filter(|entry| entry.expires_at > now)?;
        Some(Arc::clone(&entry.user))
    }

    fn take(&mut self, secret: &str, now: Instant) -> Option<Arc<SessionUser>> {
        self.0
            .remove(&digest(secret))
            .filter(|entry| entry.expires_at > now)
            .map(|entry| entry.user)
    }
}

pub(super) fn random_secret() -> Result<String, getrandom::Error> {
    let mut secret = [0; 32];
    getrandom::fill(&mut secret)?;
    Ok(URL_SAFE_NO_PAD.encode(secret))
}

pub(super) fn digest(secret: &str) -> [u8; 32] {
    Sha256::digest(secret.as_bytes()).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn test_user(name: &str) -> SessionUser {
        let documents: DocumentSource = Arc::new(|_| Box::pin(async { Ok(String::new()) }));
        SessionUser { name: name.to_owned(), documents, rota: CliRunner::default() }
    }

    #[test]
    fn ticket_works_once_and_expires() {
        let (sessions, now) = (SessionStore::default(), Instant::now());
        let ticket = sessions.issue_ticket(test_user("carol"), now).expect("randomness");
        assert!(sessions.find(&ticket, now).is_none(), "a ticket is no key");
        let (key, carol) = sessions.sign_in(&ticket, now).expect("a key");
        assert_eq!(carol.name, "carol");
        assert!(sessions.sign_in(&ticket, now).is_none(), "it was used");
        let late = sessions.issue_ticket(test_user("dave"), now).expect("randomness");
        assert!(sessions.sign_in(&late, now + TICKET_LIFETIME).is_none(), "it is too late");

        assert!(sessions.find(&key, now + SESSION_LIFETIME / 2).is_some());
        assert!(sessions.find(&key, now + SESSION_LIFETIME).is_none(), "keys end");
        sessions.sign_out(&key, now);
        assert!(sessions.find(&key, now).is_none(), "signed out");
    }

    #[test]
    fn oldest_ticket_is_evicted_at_the_limit() {
        let (sessions, now) = (SessionStore::default(), Instant::now());
        let at = |n: usize| now + Duration::from_millis(n as u64);
        let tickets: Vec<String> = (0..=TICKETS_MAX)
            .map(|n| sessions.issue_ticket(test_user("x"), at(n)).expect("randomness"))
            .collect();
        assert!(sessions.sign_in(&tickets[0], at(TICKETS_MAX)).is_none(), "the oldest made room");
        assert!(sessions.sign_in(&tickets[1], at(TICKETS_MAX)).is_some());
        assert!(sessions.sign_in(&tickets[TICKETS_MAX], at(TICKETS_MAX)).is_some());
    }
}
