//! BMCs and agents for the tests, all on loopback and in temporary directories.

pub mod redfish;

pub use rota_test_programs::reserve_port as free_port;

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use rota_fencing_devices::ipmi::server::{Account, Behaviour, Bmc, PowerBackend};
use rota_fencing_devices::{Action, DeviceCall, Params, Registry, Reply};
use rota_test_programs::skip;
use rota_test_programs::write_program;
use tokio::net::UdpSocket;

pub const LONG_TIMEOUT: Duration = Duration::from_secs(20);

pub async fn spawn_bmc_with(power: PowerBackend, behaviour: Behaviour) -> (Arc<Bmc>, SocketAddr) {
    let socket = UdpSocket::bind("127.0.0.1:0").await.unwrap();
    let address = socket.local_addr().unwrap();
    let bmc = Bmc::new(accounts(), power, behaviour);
    tokio::spawn(Arc::clone(&bmc).serve(socket));
    (bmc, address)
}

pub async fn spawn_bmc(behaviour: Behaviour) -> (Arc<Bmc>, SocketAddr) {
    spawn_bmc_with(PowerBackend::Memory(true), behaviour).await
}

pub fn accounts() -> Vec<Account> {
    vec![
        Account::new("admin", "s3cret-pass", 4),
        Account::new("oper", "operpass", 3),
        Account::new("ro", "readonly", 2),
    ]
}

pub fn login_params(address: SocketAddr) -> Params {
    let mut params = Params::from([("username", "oper"), ("password", "operpass")]);
    params.set("ip", &address.ip().to_string());
    params.set("ipport", &address.port().to_string());
    params
}

pub fn with_params(mut params: Params, pairs: &[(&str, &str)]) -> Params {
    for (name, value) in pairs {
        params.set(name, value);
    }
    params
}

pub async fn run(params: &Params, action: Action) -> Reply {
    rota_fencing_devices::ipmi::run(params, action, LONG_TIMEOUT).await
}

#[track_caller]
pub fn expect_verified_off(reply: &Reply) -> &str {
    match reply {
        Reply::ProvenOff { how } => how,
        other => panic!("not proven off: {other}"),
    }
}

#[track_caller]
pub fn expect_refused(reply: &Reply) -> &str {
    match reply {
        Reply::Refused { why } => why,
        other => panic!("not refused: {other}"),
    }
}

/// Writes an executable shell script.
pub fn write_script(path: &Path, body: &str) -> PathBuf {
    write_program(path, &format!("#!/bin/sh\n{body}\n"));
    path.to_owned()
}

/// A power program with its state in a file.
pub fn power_program(directory: &Path) -> PathBuf {
    let state = directory.join("power");
    std::fs::write(&state, "1").unwrap();
    let body = format!(
        "case $1 in get) echo power:$(cat {s});; set) echo $3 > {s};; esac",
        s = state.display()
    );
    write_script(&directory.join("power.sh"), &body)
}

pub fn device_call(agent: &str, params: Params) -> DeviceCall {
    DeviceCall { agent: agent.into(), params, target: Some("n3".into()), plug: "3".into() }
}

pub fn registry_in(directory: &Path) -> Registry {
    Registry::with_directory(directory)
}

/// A program that ends with the test.
pub struct ChildGuard(pub std::process::Child);

impl Drop for ChildGuard {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Whether the program is installed. Reports a skip if it is not.
pub fn is_installed(program: &str) -> bool {
    let found = Path::new(program).is_file();
    if !found {
        skip::missing(&format!("{program} is not installed"));
    }
    found
}

/// ipmi_sim on loopback, with its power in a file.
pub fn ipmi_sim(directory: &Path) -> (ChildGuard, u16) {
    let port = free_port();
    let program = power_program(directory);
    let conf = format!(
        "name \"bmc\"\nset_working_mc 0x20\n  startlan 1\n    addr 127.0.0.1 {port}\n    \
         priv_limit admin\n    allowed_auths_admin md5\n    \
         guid a123456789abcdefa123456789abcdef\n  endlan\n  chassis_control \"{}\"\n  \
         user 2 true \"admin\" \"s3cret-pass\" admin 10 none md2 md5 straight\n  \
         user 3 true \"oper\" \"operpass\" operator 10 none md2 md5 straight\n",
        program.display()
    );
    let emu = "mc_setbmc 0x20\n\
               mc_add 0x20 0x20 no-device-sdrs 0x01 2 0x30 0x9f 0x0002a2 0x0100 persist_sdr\n\
               mc_enable 0x20\n";
    std::fs::write(directory.join("lan.conf"), conf).unwrap();
    std::fs::write(directory.join("bmc.emu"), emu).unwrap();
    std::fs::create_dir(directory.join("state")).unwrap();
    let child = std::process::Command::new("/usr/bin/ipmi_sim")
        .args(["-n", "-c", "lan.conf", "-f", "bmc.emu", "-s", "state"])
        .current_dir(directory)
        .stdin(std::process::Stdio::null())
        .stdout(std::process::Stdio::null())
        .stderr(std::process::Stdio::null())
        .spawn()
        .unwrap();
    (ChildGuard(child), port)
}
