//! Accounts and the power switch, shared by the simulated IPMI and Redfish BMCs.

use std::process::Stdio;
use std::sync::{Mutex, PoisonError};

use zeroize::Zeroizing;

use crate::limits::PROGRAM_TIMEOUT;

/// A user of the BMC.
#[derive(Clone)]
pub struct Account {
    pub(crate) name: String,
    pub(crate) password: Zeroizing<Vec<u8>>,
    pub(crate) privilege: u8,
}

impl Account {
    /// A user with at most this privilege level: 2 user, 3 operator, 4 administrator.
    pub fn new(name: &str, password: &str, privilege: u8) -> Self {
        let password = Zeroizing::new(password.as_bytes().to_vec());
        Self { name: name.into(), password, privilege }
    }
}

/// The power backend.
#[derive(Clone, Debug)]
pub enum Power {
    /// In memory: on or off.
    Memory(bool),
    /// A program and its first arguments, called as ipmi_sim calls its `chassis_control`:
    /// `get power` prints `power:0` or `power:1`; `set power 0|1`; exit code 0 is success.
    Program(Vec<String>),
}

/// A power backend shared between concurrent requests.
pub(crate) struct Switch(Mutex<Power>);

impl Switch {
    pub(crate) fn new(power: Power) -> Self {
        Self(Mutex::new(power))
    }

    /// `None` when the program fails.
    pub(crate) async fn is_on(&self) -> Option<bool> {
        match self.power() {
            Power::Memory(on) => Some(on),
            Power::Program(program) => {
                let said = call(&program, &["get", "power"]).await?;
                Some(String::from_utf8_lossy(&said).contains("power:1"))
            }
        }
    }

    /// `None` when the program fails.
    pub(crate) async fn set(&self, on: bool) -> Option<()> {
        match self.power() {
            Power::Memory(_) => {
                *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Power::Memory(on);
            }
            Power::Program(program) => {
                call(&program, &["set", "power", if on { "1" } else { "0" }]).await?;
            }
        }
        Some(())
    }

    fn power(&self) -> Power {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

async fn call(program: &[String], arguments: &[&str]) -> Option<Vec<u8>> {
    let (name, first) = program.split_first()?;
    let mut command = tokio::process::Command::new(name);
    command.args(first).args(arguments).stdin(Stdio::null()).kill_on_drop(true);
    let ended = tokio::time::timeout(PROGRAM_TIMEOUT, command.output()).await.ok()?.ok()?;
    ended.status.success().then_some(ended.stdout)
}
