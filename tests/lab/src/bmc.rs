//! Simulated BMCs, which run outside the hosts and so survive them.
//!
//! OpenIPMI's `ipmi_sim` is used if installed, otherwise (or with ROTA_LAB_BMC=rota) `rota-bmc`. Both pass power
//! requests through `rota-lab-tool` and a Unix socket to a thread of the lab.

use std::fs::File;
use std::io::{BufRead, BufReader, Write};
use std::os::fd::AsRawFd;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use anyhow::Result;

use crate::host::Host;
use crate::namespaces::NetNs;
use crate::process::{ChildGuard, bin_dir, command_with_pdeathsig, is_installed, lab_tool_path};
use crate::{BMC_PASSWORD, BMC_USER};

const POWER_SOCKET: &str = "power";

/// A BMC simulator.
#[derive(Clone, Debug)]
pub(crate) enum BmcSimulator {
    OpenIpmi,
    RotaBmc(PathBuf),
}

impl BmcSimulator {
    /// The one to use on this machine, if there is one.
    pub(crate) fn find() -> Option<Self> {
        let ours_asked = std::env::var_os("ROTA_LAB_BMC").is_some_and(|which| which == "rota");
        if is_installed("ipmi_sim") && !ours_asked {
            return Some(Self::OpenIpmi);
        }
        Self::rota_bmc()
    }

    /// Rota's own simulator, which also serves Redfish over plain HTTP.
    pub(crate) fn rota_bmc() -> Option<Self> {
        let ours = bin_dir().ok()?.join("rota-bmc");
        ours.exists().then_some(Self::RotaBmc(ours))
    }

    /// Starts the BMC of a host in the BMCs' network namespace.
    pub(crate) fn start(
        &self,
        net: &NetNs,
        host: &Host,
        lab: &Path,
        socket: &Path,
    ) -> Result<ChildGuard> {
        let dir = lab.join(format!("{}-bmc", host.name()));
        std::fs::create_dir_all(dir.join("state"))?;
        let mut command = command_with_pdeathsig("nsenter");
        command.arg(format!("--net={}", net.path().display())).arg("--");
        match self {
            Self::OpenIpmi => configure_openipmi(&mut command, host, &dir, socket)?,
            Self::RotaBmc(program) => {
                configure_rota_bmc(&mut command, program, host, &dir, socket)?
            }
        }
        let log = File::create(dir.join("log"))?;
        command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log);
        Ok(ChildGuard(command.spawn()?))
    }
}

/// While this file exists, a host's BMC reports it as off.
pub(crate) fn says_off_path(lab: &Path, host: &Host) -> PathBuf {
    lab.join(format!("{}-bmc/says-off", host.name()))
}

fn bmc_address(host: &Host) -> String {
    format!("10.10.9.{}", 10 + host.number())
}

fn configure_openipmi(command: &mut Command, host: &Host, dir: &Path, socket: &Path) -> Result<()> {
    let control =
        format!("{} power {} {}", lab_tool_path()?.display(), socket.display(), host.name());
    let number = host.number();
    let auths = ["callback", "user", "operator", "admin"]
        .map(|level| format!("    allowed_auths_{level} none md2 md5 straight\n"))
        .concat();
    let lan = format!(
        "name \"{name}\"\nset_working_mc 0x20\n  startlan 1\n    addr {address} 623\n    \
         priv_limit admin\n{auths}    guid a123456789abcdefa1234567{number:08x}\n  endlan\n  \
         chassis_control \"{control}\"\n  user 1 true \"\" \"\" user 10 none md2 md5 straight\n  \
         user 2 true \"{BMC_USER}\" \"{BMC_PASSWORD}\" admin 10 none md2 md5 straight\n",
        name = host.name(),
        address = bmc_address(host),
    );
    let emulated = "mc_setbmc 0x20\n\
         mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02 persist_sdr\nmc_enable 0x20\n";
    std::fs::write(dir.join("lan.conf"), lan)?;
    std::fs::write(dir.join("bmc.emu"), emulated)?;
    command.args(["ipmi_sim", "-n", "-c"]).arg(dir.join("lan.conf"));
    command.arg("-f").arg(dir.join("bmc.emu")).arg("-s").arg(dir.join("state"));
    Ok(())
}

fn configure_rota_bmc(
    command: &mut Command,
    program: &Path,
    host: &Host,
    dir: &Path,
    socket: &Path,
) -> Result<()> {
    let accounts = dir.join("accounts");
    std::fs::write(&accounts, format!("{BMC_USER}:{BMC_PASSWORD}:administrator\n"))?;
    command.arg(program).args(["--listen", &format!("{}:623", bmc_address(host)), "--accounts"]);
    command.arg(accounts).args(["--redfish", &format!("{}:80", bmc_address(host))]);
    command.arg("--").arg(lab_tool_path()?).arg("power").arg(socket).arg(host.name());
    Ok(())
}

/// The thread that answers the BMCs and, for them, switches hosts on and off.
#[derive(Debug)]
pub(crate) struct PowerServer {
    socket: PathBuf,
    /// Gives the socket an address that is short enough, however long its path is.
    directory: File,
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl PowerServer {
    pub(crate) fn open(lab: &Path, hosts: Vec<Arc<Host>>) -> Result<Self> {
        let (socket, directory) = (lab.join(POWER_SOCKET), File::open(lab)?);
        let listener = UnixListener::bind(short_address(&directory))?;
        let stop = Arc::new(AtomicBool::new(false));
        let (stop_flag, lab) = (Arc::clone(&stop), lab.to_owned());
        let thread = std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                if stop_flag.load(Ordering::Relaxed) {
                    break;
                }
                // The request takes effect even if the client has disconnected.
                let _ = handle_request(&stream, &lab, &hosts);
            }
            // The hosts that this thread switched on are bound to it.
            for host in hosts {
                let _ = host.power_off();
            }
        });
        Ok(Self { socket, directory, stop, thread: Some(thread) })
    }

    pub(crate) fn socket(&self) -> &Path {
        &self.socket
    }
}

impl Drop for PowerServer {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        // Wakes the thread; when that fails it has ended already.
        let _ = UnixStream::connect(short_address(&self.directory));
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

fn short_address(directory: &File) -> String {
    format!("/proc/self/fd/{}/{POWER_SOCKET}", directory.as_raw_fd())
}

fn handle_request(mut stream: &UnixStream, lab: &Path, hosts: &[Arc<Host>]) -> Result<()> {
    stream.set_read_timeout(Some(Duration::from_secs(5)))?;
    let mut line = String::new();
    BufReader::new(stream).read_line(&mut line)?;
    let args: Vec<&str> = line.split_whitespace().collect();
    let text = match args.as_slice() {
        [name, args @ ..] => match hosts.iter().find(|host| host.name() == *name) {
            Some(host) => run_chassis_command(host, lab, args)?,
            None => "error".to_owned(),
        },
        [] => "error".to_owned(),
    };
    writeln!(stream, "{text}")?;
    Ok(())
}

/// Executes a chassis control command of `ipmi_sim`: get, set or check, with parameters.
fn run_chassis_command(host: &Host, lab: &Path, args: &[&str]) -> Result<String> {
    Ok(match args {
        ["get", "power", ..] => {
            format!("power:{}", u8::from(host.is_on() && !says_off_path(lab, host).exists()))
        }
        ["get", "boot", ..] => "boot:none".into(),
        // Not a BMC command: used to enter the host's namespaces.
        ["get", "pid"] => host.init_pid_raw()?.to_string(),
        ["set", "power", value, ..] => {
            if value.trim_matches('"') == "1" {
                host.power_on()?
            } else {
                host.power_off()?
            }
            String::new()
        }
        ["set", "reset", ..] => {
            host.power_off()?;
            host.power_on()?;
            String::new()
        }
        ["set", "shutdown", ..] => {
            host.power_off()?;
            String::new()
        }
        ["set", "boot" | "identify", ..] | ["check", ..] => String::new(),
        _ => "error".into(),
    })
}
