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
pub enum PowerBackend {
    /// A power state that is kept in memory; `true` means on.
    Memory(bool),
    /// A program and its first arguments, called as ipmi_sim calls its `chassis_control`:
    /// `get power` prints `power:0` or `power:1`; `set power 0|1`; exit code 0 is success.
    Program(Vec<String>),
}

/// A power backend shared between concurrent requests.
pub(crate) struct PowerSwitch(Mutex<PowerBackend>);

impl PowerSwitch {
    pub(crate) fn new(power: PowerBackend) -> Self {
        Self(Mutex::new(power))
    }

    /// Whether the power is on; `None` if the power control program fails.
    pub(crate) async fn is_on(&self) -> Option<bool> {
        match self.backend() {
            PowerBackend::Memory(on) => Some(on),
            PowerBackend::Program(program) => {
                let stdout = run_power_program(&program, &["get", "power"]).await?;
                Some(String::from_utf8_lossy(&stdout).contains("power:1"))
            }
        }
    }

    /// Switches the power on or off. Returns `None` if the power control program fails.
    pub(crate) async fn set(&self, on: bool) -> Option<()> {
        match self.backend() {
            PowerBackend::Memory(_) => {
                *self.0.lock().unwrap_or_else(PoisonError::into_inner) = PowerBackend::Memory(on);
            }
            PowerBackend::Program(program) => {
                run_power_program(&program, &["set", "power", if on { "1" } else { "0" }]).await?;
            }
        }
        Some(())
    }

    fn backend(&self) -> PowerBackend {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

async fn run_power_program(program: &[String], arguments: &[&str]) -> Option<Vec<u8>> {
    let (name, first) = program.split_first()?;
    let mut command = tokio::process::Command::new(name);
    command.args(first).args(arguments).stdin(Stdio::null()).kill_on_drop(true);
    let output = tokio::time::timeout(PROGRAM_TIMEOUT, command.output()).await.ok()?.ok()?;
    output.status.success().then_some(output.stdout)
}
