//! Persistent sessions (`keep_session=1`). They let "off" skip the login, which takes four round trips and most of a
//! second on a small BMC.
//!
//! This is opt-in because a BMC has few sessions. A BMC closes a session after 60 s of inactivity (IPMI 2.0, 6.12.15).

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

use super::net::Pace;
use super::options::Options;
use super::packet::GET_CHASSIS_STATUS;
use super::session::{Login, Session};
use crate::device::Params;

/// How often [`keep_warm`] is to be called.
pub const KEEP_WARM_EVERY: Duration = Duration::from_secs(20);

/// The timeout for refreshing one BMC's session.
const KEEPING_TIME: Duration = Duration::from_secs(5);

static KEPT: Mutex<Vec<(Login, Session)>> = Mutex::new(Vec::new());

fn kept() -> MutexGuard<'static, Vec<(Login, Session)>> {
    KEPT.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Whether a device with these parameters wants a session kept.
pub fn keeps_session(params: &Params) -> bool {
    Options::read(params).is_ok_and(|options| options.keeps_session)
}

/// Removes and returns the persistent session for exactly this login.
pub(super) fn take(login: &Login) -> Option<Session> {
    let mut kept = kept();
    let at = kept.iter().position(|(known, _)| known == login)?;
    Some(kept.swap_remove(at).1)
}

/// Opens or refreshes a session with each of these BMCs and closes all others. Returns the indices of the devices that
/// refused the login. Retrying those could lock the account.
pub async fn keep_warm(devices: &[Params]) -> Vec<usize> {
    let (mut wanted, mut refusing) = (Vec::new(), Vec::new());
    for (place, params) in devices.iter().enumerate() {
        let end = Instant::now() + KEEPING_TIME;
        let Ok(login) = super::login(params, end).await else { continue };
        match fresh(&login, end).await {
            Ok(session) => kept().push((login.clone(), session)),
            Err(crate::failure::Failure::Refused(_)) => refusing.push(place),
            Err(_) => {}
        }
        wanted.push(login);
    }
    let unwanted: Vec<_> = kept().extract_if(.., |(login, _)| !wanted.contains(login)).collect();
    for (_, session) in unwanted {
        session.close().await;
    }
    refusing
}

/// Returns a session that has just responded and has enough sequence numbers left for a fencing operation.
async fn fresh(login: &Login, end: Instant) -> Result<Session, crate::failure::Failure> {
    let mut pace = Pace::new(login.patience);
    if let Some(mut session) = take(login) {
        let soon = end - KEEPING_TIME / 2;
        if session.is_young()
            && session.ask(GET_CHASSIS_STATUS, &[], &mut pace, soon).await.is_some()
        {
            return Ok(session);
        }
        session.close().await;
    }
    Session::open(login, &mut pace, end).await
}
