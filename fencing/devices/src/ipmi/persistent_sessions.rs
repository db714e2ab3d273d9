//! Persistent sessions (`keep_session=1`). They let "off" skip the login, which takes four round trips and most of a
//! second on a small BMC.
//!
//! Persistent sessions are opt-in, because a BMC has few session slots. A BMC closes a session after 60 s of inactivity
//! (IPMI 2.0, 6.12.15).

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

use super::net::RetransmitTimer;
use super::options::Options;
use super::packet::GET_CHASSIS_STATUS;
use super::session::{LoginConfig, Session};
use crate::device::Params;
use crate::failure::DeviceFailure;

/// The interval at which the caller must run [`refresh_sessions`].
pub const SESSION_REFRESH_INTERVAL: Duration = Duration::from_secs(20);

/// The timeout for refreshing one BMC's session.
const REFRESH_TIMEOUT: Duration = Duration::from_secs(5);

static SESSIONS: Mutex<Vec<(LoginConfig, Session)>> = Mutex::new(Vec::new());

fn lock_sessions() -> MutexGuard<'static, Vec<(LoginConfig, Session)>> {
    SESSIONS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Whether the parameters enable a persistent session (`keep_session`).
pub fn keeps_session(params: &Params) -> bool {
    Options::from_params(params).is_ok_and(|options| options.keeps_session)
}

/// Removes and returns the persistent session for exactly this login.
pub(super) fn take_session(login: &LoginConfig) -> Option<Session> {
    let mut sessions = lock_sessions();
    let at = sessions.iter().position(|(known, _)| known == login)?;
    Some(sessions.swap_remove(at).1)
}

/// Opens or refreshes a session with each of these BMCs and closes all others. Returns the indices of the devices that
/// refused the login. Retrying those could lock the account.
pub async fn refresh_sessions(devices: &[Params]) -> Vec<usize> {
    let (mut wanted, mut refusing) = (Vec::new(), Vec::new());
    for (index, params) in devices.iter().enumerate() {
        let deadline = Instant::now() + REFRESH_TIMEOUT;
        let Ok(login) = super::resolve_login(params, deadline).await else { continue };
        match refresh_or_open(&login, deadline).await {
            Ok(session) => lock_sessions().push((login.clone(), session)),
            Err(DeviceFailure::Refused(_) | DeviceFailure::LoginRejected(_)) => {
                refusing.push(index)
            }
            Err(_) => {}
        }
        wanted.push(login);
    }
    let unwanted: Vec<_> =
        lock_sessions().extract_if(.., |(login, _)| !wanted.contains(login)).collect();
    for (_, session) in unwanted {
        session.close().await;
    }
    refusing
}

/// Returns a session that has just responded and has enough sequence numbers left for a fencing operation.
async fn refresh_or_open(login: &LoginConfig, deadline: Instant) -> Result<Session, DeviceFailure> {
    let mut timer = RetransmitTimer::new(login.silence_timeout);
    if let Some(mut session) = take_session(login) {
        let soon = deadline - REFRESH_TIMEOUT / 2;
        if session.has_spare_sequences()
            && session.send_command(GET_CHASSIS_STATUS, &[], &mut timer, soon).await.is_some()
        {
            return Ok(session);
        }
        session.close().await;
    }
    Session::open(login, &mut timer, deadline).await
}
