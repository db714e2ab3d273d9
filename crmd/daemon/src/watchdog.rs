//! The host's watchdog device ("The Linux Watchdog driver API"). When it is fed the node decides.

use std::fs::{File, OpenOptions};
use std::io::{self, Write as _};
use std::os::fd::AsRawFd as _;
use std::path::{Path, PathBuf};

use rota_ids::{Moment, Text};
use rota_settings::Settings;

use crate::node_loop::now;

/// A watchdog without it is stopped by a daemon that dies.
const HAS_MAGIC_CLOSE: u32 = 0x0100;

const IPMI_PARAMETERS: &str = "/sys/module/ipmi_watchdog/parameters";

/// Seconds: what a device has by itself is better than this.
const SHORTEST_TRIED: i32 = 3;

/// `struct watchdog_info`.
#[repr(C)]
#[derive(Default)]
struct Info {
    options: u32,
    firmware_version: u32,
    identity: [u8; 32],
}

/// The device, open while it is armed.
pub struct Watchdog {
    path: Option<PathBuf>,
    open: Option<Open>,
    /// What the node was told last.
    told: Option<Result<u32, Text>>,
}

struct Open {
    file: File,
    /// Seconds that it was asked for, and that it has.
    timeout: Option<(u32, u32)>,
}

impl Watchdog {
    /// Nothing is opened: that alone arms it.
    pub fn of(settings: &Settings) -> Self {
        Self { path: settings.watchdog_device(), open: None, told: None }
    }

    /// Feeds it unless it is too late for that. What the node has yet to know of it.
    pub fn feed(&mut self, timeout_s: u32, until: Moment) -> Option<Result<u32, Text>> {
        if now().moment > until {
            return None;
        }
        let fed = self.arm(timeout_s).map_err(Text::from);
        if self.told.as_ref() == Some(&fed) {
            return None;
        }
        match &fed {
            Ok(has) if *has < timeout_s => tracing::warn!(
                "the watchdog is armed with {has} s and cannot have {timeout_s} s: services have that much less \
                 time to stop without a quorum"
            ),
            Ok(timeout_s) => tracing::info!(timeout_s, "the watchdog is armed"),
            Err(why) => tracing::error!("the watchdog cannot be used: {why}"),
        }
        Some(self.told.insert(fed).clone())
    }

    /// Stops it, by the letter that says that this is meant.
    pub fn stop(&mut self) {
        self.told = None;
        match self.open.take().map(|mut open| open.file.write_all(b"V")) {
            Some(Ok(())) => tracing::info!("the watchdog is stopped"),
            Some(Err(error)) => tracing::error!(%error, "the watchdog cannot be stopped"),
            None => {}
        }
    }

    fn arm(&mut self, wanted: u32) -> Result<u32, String> {
        let path = self.path.as_deref().ok_or(
            "this daemon shares its host with others, and names no device in rotad.toml (watchdog = \"…\")",
        )?;
        let explain = |why: String| format!("{}: {why}", path.display());
        let open = match &mut self.open {
            Some(open) => open,
            None => self.open.insert(open(path).map_err(explain)?),
        };
        // Also one whose time cannot be set: it is armed by now.
        open.file.write_all(b"\0").map_err(|error| explain(error.to_string()))?;
        if let Some((_, has)) = open.timeout.filter(|(asked, _)| *asked == wanted) {
            return Ok(has);
        }
        let has = set_timeout(&open.file, wanted).map_err(|error| explain(error.to_string()))?;
        open.timeout = Some((wanted, has));
        Ok(has)
    }
}

fn open(path: &Path) -> Result<Open, String> {
    if cannot_be_stopped(path) {
        return Err(
            "it cannot be stopped again (nowayout), and 'rota cluster stop' would reset the host"
                .into(),
        );
    }
    let mut file =
        OpenOptions::new().write(true).open(path).map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => {
                "there is none; load its driver (ipmi_watchdog, iTCO_wdt, softdog …)".into()
            }
            io::ErrorKind::ResourceBusy => {
                "another program has it (sbd? RuntimeWatchdogSec of systemd?)".into()
            }
            _ => error.to_string(),
        })?;
    let info = info(&file).map_err(|error| format!("it is no watchdog ({error})"))?;
    if let Err(why) = check_driver(&info, Path::new(IPMI_PARAMETERS)) {
        // Opening it has armed it.
        let _ = file.write_all(b"V");
        return Err(why);
    }
    if let Some(seconds) = clear_pretimeout(&file) {
        tracing::warn!(
            "could not disable the watchdog's pretimeout: the host may panic {seconds} s before the timeout. Add \
             twice that to stonith-watchdog-timeout"
        );
    }
    Ok(Open { file, timeout: None })
}

/// Checks that the driver resets the host, also after the daemon has died.
fn check_driver(info: &Info, ipmi_parameters: &Path) -> Result<(), String> {
    // ipmi_watchdog implements magic close without reporting it, and can be configured to do nothing.
    if info.identity.starts_with(b"IPMI\0") {
        let action = std::fs::read_to_string(ipmi_parameters.join("action"))
            .map_err(|error| format!("could not read the action of ipmi_watchdog: {error}"))?;
        // `cannot_be_stopped` misses it beside a second watchdog driver.
        if is_set(&ipmi_parameters.join("nowayout")) {
            tracing::warn!("ipmi_watchdog has nowayout set: stopping rotad will reset the host");
        }
        return match action.trim() {
            "reset" | "power_cycle" | "power_off" => Ok(()),
            other => Err(format!("ipmi_watchdog has action={other}; load it with action=reset")),
        };
    }
    if info.options & HAS_MAGIC_CLOSE == 0 {
        return Err("it stops when the daemon dies (no magic close)".into());
    }
    Ok(())
}

/// Disables the pretimeout: by default hpwdt panics the host 9 s early. Returns the seconds of one that remains.
#[expect(unsafe_code, reason = "a watchdog is asked by ioctl alone")]
fn clear_pretimeout(file: &File) -> Option<i32> {
    nix::ioctl_readwrite!(set, b'W', 8, i32);
    nix::ioctl_read!(get, b'W', 9, i32);
    let ask = |call: unsafe fn(i32, *mut i32) -> nix::Result<i32>| {
        let mut seconds = 0;
        // SAFETY: the file is open, and the kernel reads and writes one int, which `seconds` is.
        unsafe { call(file.as_raw_fd(), &raw mut seconds) }.ok()?;
        (seconds > 0).then_some(seconds)
    };
    ask(get)?;
    ask(set);
    ask(get)
}

fn cannot_be_stopped(device: &Path) -> bool {
    let device = device.canonicalize().unwrap_or_else(|_| device.to_owned());
    let name = device.file_name().unwrap_or_default();
    // The old name stands for the first one.
    let name = if name == "watchdog" { "watchdog0".as_ref() } else { name };
    let known = Path::new("/sys/class/watchdog").join(name);
    // The driver for BMCs is of an older kind, and not among them.
    let flag = if known.exists() { known } else { IPMI_PARAMETERS.into() };
    is_set(&flag.join("nowayout"))
}

fn is_set(flag: &Path) -> bool {
    std::fs::read_to_string(flag).is_ok_and(|flag| matches!(flag.trim(), "1" | "Y"))
}

#[expect(unsafe_code, reason = "a watchdog is asked by ioctl alone")]
fn info(file: &File) -> nix::Result<Info> {
    nix::ioctl_read!(get_support, b'W', 0, Info);
    let mut info = Info::default();
    // SAFETY: the file is open, and the kernel writes one `struct watchdog_info`, which `info` is.
    unsafe { get_support(file.as_raw_fd(), &raw mut info) }?;
    Ok(info)
}

/// The seconds that it has afterwards: devices round, and some have one time only.
#[expect(unsafe_code, reason = "a watchdog is asked by ioctl alone")]
fn set_timeout(file: &File, seconds: u32) -> nix::Result<u32> {
    nix::ioctl_readwrite!(set, b'W', 6, i32);
    nix::ioctl_read!(get, b'W', 7, i32);
    let ask = |call: unsafe fn(i32, *mut i32) -> nix::Result<i32>, mut seconds: i32| {
        // SAFETY: the file is open, and the kernel reads and writes one int, which `seconds` is.
        unsafe { call(file.as_raw_fd(), &raw mut seconds) }.map(|_| seconds)
    };
    // None says which is its longest time.
    let less =
        |seconds: &i32| Some(seconds - (seconds / 8).max(1)).filter(|less| *less > SHORTEST_TRIED);
    let mut times = std::iter::successors(Some(i32::try_from(seconds).unwrap_or(i32::MAX)), less);
    let seconds =
        times.find_map(|seconds| ask(set, seconds).ok()).map_or_else(|| ask(get, 0), Ok)?;
    u32::try_from(seconds).ok().filter(|seconds| *seconds > 0).ok_or(nix::Error::EINVAL)
}

/// Resets the host as its button would. Not where the daemon shares it with others.
pub fn reset_host(settings: &Settings) {
    if settings.is_the_hosts_own() {
        tracing::error!("this host is reset (fence-reaction=panic)");
        let Err(error) = nix::sys::reboot::reboot(nix::sys::reboot::RebootMode::RB_AUTOBOOT);
        tracing::error!(%error, "this host cannot be reset");
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    /// Makes a plain file answer like hpwdt, and records in it that the pretimeout was disabled.
    const HPWDT: &str = r#"
#include <linux/watchdog.h>
#include <sys/syscall.h>
#include <unistd.h>
static int pretimeout = 9;
int ioctl(int fd, unsigned long request, int *value) {
    if (_IOC_TYPE(request) != 'W') return syscall(SYS_ioctl, fd, request, value);
    if (request == WDIOC_GETSUPPORT) *value = WDIOF_MAGICCLOSE | WDIOF_SETTIMEOUT | WDIOF_PRETIMEOUT;
    if (request == WDIOC_GETPRETIMEOUT) *value = pretimeout;
    if (request == WDIOC_SETPRETIMEOUT && !(pretimeout = *value)) write(fd, "disabled", 8);
    return 0;
}
"#;

    /// Runs itself again with the driver preloaded.
    #[test]
    fn the_pretimeout_is_disabled() {
        if let Some(path) = std::env::var_os("ROTA_TEST_WATCHDOG") {
            let mut watchdog = Watchdog { path: Some(path.into()), open: None, told: None };
            return assert_eq!(watchdog.arm(12), Ok(12));
        }
        let dir = tempfile::tempdir().unwrap();
        let [source, driver, device] =
            ["driver.c", "driver.so", "device"].map(|name| dir.path().join(name));
        std::fs::write(&source, HPWDT).unwrap();
        std::fs::write(&device, "").unwrap();
        assert!(
            Command::new("cc")
                .args(["-shared", "-fPIC", "-o"])
                .args([&driver, &source])
                .status()
                .unwrap()
                .success()
        );
        let mut test = Command::new(std::env::current_exe().unwrap());
        test.arg("the_pretimeout_is_disabled")
            .env("LD_PRELOAD", driver)
            .env("ROTA_TEST_WATCHDOG", &device);
        let done = test.output().unwrap();
        assert!(done.status.success(), "{done:?}");
        assert!(std::fs::read_to_string(device).unwrap().contains("disabled"));
    }

    #[test]
    fn ipmi_watchdog_is_accepted_if_its_action_stops_the_host() {
        let (dir, mut info) = (tempfile::tempdir().unwrap(), Info::default());
        info.identity[..4].copy_from_slice(b"IPMI");
        assert!(check_driver(&info, dir.path()).is_err());
        for (action, is_accepted) in [("none\n", false), ("reset\n", true), ("power_cycle", true)] {
            std::fs::write(dir.path().join("action"), action).unwrap();
            assert_eq!(check_driver(&info, dir.path()).is_ok(), is_accepted, "{action}");
        }
        assert!(check_driver(&Info::default(), dir.path()).is_err());
    }
}
