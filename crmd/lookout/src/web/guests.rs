//! Web UI sessions. There are no passwords: a user gets a one-time ticket through the daemon's socket, and the browser
//! exchanges it for a session key.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use sha2::{Digest, Sha256};

use super::Source;
use super::commands::Runner;
use crate::limits::{KEY_LIFE, KEYS_MAX, TICKET_LIFE, TICKETS_MAX};

/// A user of the web UI.
pub struct Guest {
    /// The user's display name.
    pub name: String,
    /// The documents that the user may read.
    pub documents: Source,
    /// How `rota` is run for them.
    pub rota: Runner,
}

/// All tickets and sessions.
#[derive(Default)]
pub struct Guests {
    tickets: Mutex<Passes>,
    keys: Mutex<Passes>,
}

impl Guests {
    /// Issues a sign-in ticket.
    ///
    /// # Errors
    /// When the kernel gives no randomness.
    pub fn invite(&self, guest: Guest, now: Instant) -> Result<String, getrandom::Error> {
        let mut tickets = self.tickets.lock().unwrap_or_else(PoisonError::into_inner);
        tickets.give(Arc::new(guest), now, TICKET_LIFE, TICKETS_MAX)
    }

    /// Consumes a ticket and returns a session key; `None` if the ticket is invalid or expired.
    pub fn sign_in(&self, ticket: &str, now: Instant) -> Option<(String, Arc<Guest>)> {
        let mut tickets = self.tickets.lock().unwrap_or_else(PoisonError::into_inner);
        let guest = tickets.take(ticket, now)?;
        let mut keys = self.keys.lock().unwrap_or_else(PoisonError::into_inner);
        let key = keys.give(Arc::clone(&guest), now, KEY_LIFE, KEYS_MAX).ok()?;
        Some((key, guest))
    }

    /// The user of a session key; `None` if it is invalid or expired.
    pub fn find(&self, key: &str, now: Instant) -> Option<Arc<Guest>> {
        self.keys.lock().unwrap_or_else(PoisonError::into_inner).find(key, now)
    }

    /// Ends a session.
    pub fn sign_out(&self, key: &str, now: Instant) {
        self.keys.lock().unwrap_or_else(PoisonError::into_inner).take(key, now);
    }
}

/// Secrets indexed by digest, so that lookup time reveals nothing about them.
#[derive(Default)]
struct Passes(BTreeMap<[u8; 32], Pass>);

struct Pass {
    guest: Arc<Guest>,
    until: Instant,
}

impl Passes {
    /// Issues a secret. At the limit, the one that expires first is evicted.
    fn give(
        &mut self,
        guest: Arc<Guest>,
        now: Instant,
        life: Duration,
        most: usize,
    ) -> Result<String, getrandom::Error> {
        let mut secret = [0; 32];
        getrandom::fill(&mut secret)?;
        let secret = URL_SAFE_NO_PAD.encode(secret);
        self.0.retain(|_, pass| pass.until > now);
        let first = self.0.iter().min_by_key(|(_, pass)| pass.until).map(|(digest, _)| *digest);
        if let Some(first) = first.filter(|_| self.0.len() >= most) {
            self.0.remove(&first);
        }
        self.0.insert(digest(&secret), Pass { guest, until: now + life });
        Ok(secret)
    }

    fn find(&self, secret: &str, now: Instant) -> Option<Arc<Guest>> {
        let pass = self.0.get(&digest(secret)).filter(|pass| pass.until > now)?;
        Some(Arc::clone(&pass.guest))
    }

    fn take(&mut self, secret: &str, now: Instant) -> Option<Arc<Guest>> {
        self.0.remove(&digest(secret)).filter(|pass| pass.until > now).map(|pass| pass.guest)
    }
}

fn digest(secret: &str) -> [u8; 32] {
    Sha256::digest(secret.as_bytes()).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn guest(name: &str) -> Guest {
        let documents: Source = Arc::new(|_| Box::pin(async { Ok(String::new()) }));
        Guest { name: name.to_owned(), documents, rota: Runner::default() }
    }

    #[test]
    fn ticket_works_once_and_expires() {
        let (guests, now) = (Guests::default(), Instant::now());
        let ticket = guests.invite(guest("carol"), now).expect("randomness");
        assert!(guests.find(&ticket, now).is_none(), "a ticket is no key");
        let (key, carol) = guests.sign_in(&ticket, now).expect("a key");
        assert_eq!(carol.name, "carol");
        assert!(guests.sign_in(&ticket, now).is_none(), "it was used");
        let late = guests.invite(guest("dave"), now).expect("randomness");
        assert!(guests.sign_in(&late, now + TICKET_LIFE).is_none(), "it is too late");

        assert!(guests.find(&key, now + KEY_LIFE / 2).is_some());
        assert!(guests.find(&key, now + KEY_LIFE).is_none(), "keys end");
        guests.sign_out(&key, now);
        assert!(guests.find(&key, now).is_none(), "signed out");
    }

    #[test]
    fn oldest_ticket_is_evicted_at_the_limit() {
        let (guests, now) = (Guests::default(), Instant::now());
        let at = |n: usize| now + Duration::from_millis(n as u64);
        let tickets: Vec<String> = (0..=TICKETS_MAX)
            .map(|n| guests.invite(guest("x"), at(n)).expect("randomness"))
            .collect();
        assert!(guests.sign_in(&tickets[0], at(TICKETS_MAX)).is_none(), "the oldest made room");
        assert!(guests.sign_in(&tickets[1], at(TICKETS_MAX)).is_some());
        assert!(guests.sign_in(&tickets[TICKETS_MAX], at(TICKETS_MAX)).is_some());
    }
}
