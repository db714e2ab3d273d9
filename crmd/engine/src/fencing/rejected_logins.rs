//! Keeps a wrong password from locking a BMC account, which takes as few as three failed logins.
//!
//! A start or monitor whose login is rejected fails with [`LOGIN_REJECTED`]. The scheduler then tries no other
//! node, and device checks, power readings and persistent sessions skip the device, until a cleanup or a changed
//! parameter clears the failure. Fencing always tries the device.

use rota_cib::Cib;
use rota_cib::status::ResourceHistory;
use rota_fencing::{DeviceId, Reply};
use rota_instance::OcfCode;

/// The exit code for a rejected login. No other failure of a fence device has it.
pub const LOGIN_REJECTED: i32 = OcfCode::NotConfigured.number();

/// The reply that replaces a login to `device`, if a rejection is recorded on any node.
pub fn recorded_rejection(cib: &Cib, device: &DeviceId) -> Option<Reply> {
    let is_rejected = |history: &ResourceHistory| {
        history.id == device.0 && history.operations.iter().any(|op| op.rc == LOGIN_REJECTED)
    };
    let node = &cib.status.nodes.iter().find(|node| node.history.iter().any(is_rejected))?.uname;
    let why = format!(
        "wrong user name or password, as found by {node}; not tried again, to avoid an account lockout. Change the \
         password, or run 'rota stonith cleanup {device}'"
    );
    Some(Reply::Refused { why: why.into() })
}
