//! A watchdog device ("The Linux Watchdog driver API"). Any call may wait for the hardware, such as a BMC.

use std::fs::{File, OpenOptions};
use std::io::{self, Write as _};
use std::os::fd::AsRawFd as _;
use std::path::{Path, PathBuf};

use rota_protocol::watchdog::{ArmedDevice, DriverKind};

/// Why the watchdog could not be armed.
#[derive(Debug, thiserror::Error)]
#[error("{0}: {1}")]
pub(super) struct ArmError(PathBuf, DeviceError);

/// What is wrong with a watchdog device or its driver.
#[derive(Debug, thiserror::Error)]
enum DeviceError {
    #[error(
        "the watchdog driver has nowayout set, so it cannot be disarmed and would reset the host after 'rota \
         cluster stop'"
    )]
    NoWayOut,
    #[error("no such device; load its driver (iTCO_wdt, hpwdt, i6300esb …)")]
    NotFound,
    #[error("the device is in use by another program, such as sbd or systemd (RuntimeWatchdogSec)")]
    Busy,
    #[error("not a watchdog device ({0})")]
    NotAWatchdog(nix::Error),
    #[error("could not read the action of ipmi_watchdog: {0}")]
    UnreadableIpmiAction(io::Error),
    #[error("ipmi_watchdog has action={0}; load it with action=reset")]
    WrongIpmiAction(String),
    #[error(
        "the watchdog driver would not reset the host if rotad crashed, because it lacks magic close support"
    )]
    NoMagicClose,
    #[error(transparent)]
    SetTimeout(nix::Error),
    #[error(transparent)]
    Io(#[from] io::Error),
}

/// The `WDIOF_MAGICCLOSE` flag. Without magic close, a daemon crash would disarm the watchdog.
const HAS_MAGIC_CLOSE: u32 = 0x0100;

const IPMI_PARAMETERS: &str = "/sys/module/ipmi_watchdog/parameters";

/// The lower bound, in seconds, when trying shorter timeouts. If none is accepted, the device keeps its own.
const TIMEOUT_MIN: i32 = 3;

/// `struct watchdog_info`.
#[repr(C)]
#[derive(Default)]
struct WatchdogInfo {
    options: u32,
    firmware_version: u32,
    identity: [u8; 32],
}

/// A watchdog device. Its file is open only while it is armed, and dropping it does not disarm it.
pub(super) struct Device {
    path: PathBuf,
    open: Option<OpenWatchdog>,
}

struct OpenWatchdog {
    file: File,
    driver: DriverKind,
    /// The requested and the actual timeout, in seconds.
    requested_and_actual_s: Option<(u32, u32)>,
}

impl Device {
    /// The device is not opened yet, because opening it arms it.
    pub const fn new(path: PathBuf) -> Self {
        Self { path, open: None }
    }

    /// Feeds the watchdog, and returns its actual timeout and its driver. Each call into the driver restarts the countdown
    /// and may take long, so `may_feed` is checked before each step. Returns `None` if it refuses one.
    pub fn arm_while(
        &mut self,
        requested_s: u32,
        may_feed: impl Fn() -> bool,
    ) -> Result<Option<ArmedDevice>, ArmError> {
        let explain = |error: DeviceError| ArmError(self.path.clone(), error);
        if self.open.is_none() && may_feed() {
            self.open = Some(open_device(&self.path).map_err(explain)?);
        }
        let Some(open) = self.open.as_mut().filter(|_| may_feed()) else { return Ok(None) };
        // Feed the watchdog first: it is armed even if its timeout cannot be set.
        open.file.write_all(b"\0").map_err(|error| explain(error.into()))?;
        if let Some((_, actual)) =
            open.requested_and_actual_s.filter(|(requested, _)| *requested == requested_s)
        {
            return Ok(Some(ArmedDevice { timeout_s: actual, driver: open.driver }));
        }
        if !may_feed() {
            return Ok(None);
        }
        let actual = set_timeout(&open.file, requested_s)
            .map_err(DeviceError::SetTimeout)
            .map_err(explain)?;
        open.requested_and_actual_s = Some((requested_s, actual));
        Ok(Some(ArmedDevice { timeout_s: actual, driver: open.driver }))
    }

    /// Disarms the watchdog with the magic close character, and returns whether that succeeded.
    pub fn disarm(&mut self) -> bool {
        // An earlier process may have armed it. Why a device cannot be opened is reported when it is fed.
        let Some(mut open) = self.open.take().or_else(|| open_device(&self.path).ok()) else {
            return false;
        };
        let written = open.file.write_all(b"V");
        if let Err(error) = &written {
            tracing::error!(%error, "could not stop the watchdog, so it may reset this host");
        }
        written.is_ok()
    }
}

fn open_device(path: &Path) -> Result<OpenWatchdog, DeviceError> {
    if has_nowayout(path) {
        return Err(DeviceError::NoWayOut);
    }
    let mut file =
        OpenOptions::new().write(true).open(path).map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => DeviceError::NotFound,
            io::ErrorKind::ResourceBusy => DeviceError::Busy,
            _ => error.into(),
        })?;
    let info = read_watchdog_info(&file).map_err(DeviceError::NotAWatchdog)?;
    if let Err(reason) = check_driver(&info, Path::new(IPMI_PARAMETERS)) {
        // Disarm the watchdog, which opening the device has armed.
        let _ = file.write_all(b"V");
        return Err(reason);
    }
    if let Some(seconds) = clear_pretimeout(&file) {
        tracing::warn!(
            "could not disable the watchdog's pretimeout: the host may panic {seconds} s before the watchdog \
             expires. Increase stonith-watchdog-timeout by 2 x {seconds} s"
        );
    }
    let identity = info.identity.split(|byte| *byte == 0).next().unwrap_or_default();
    let driver = DriverKind::from_identity(&String::from_utf8_lossy(identity));
    Ok(OpenWatchdog { file, driver, requested_and_actual_s: None })
}

/// Checks that the driver resets the host, also after the daemon has died.
fn check_driver(info: &WatchdogInfo, ipmi_parameters: &Path) -> Result<(), DeviceError> {
    // ipmi_watchdog implements magic close without reporting it, and can be configured to do nothing.
    if info.identity.starts_with(b"IPMI\0") {
        let action = std::fs::read_to_string(ipmi_parameters.join("action"))
            .map_err(DeviceError::UnreadableIpmiAction)?;
        // Check nowayout again: `has_nowayout` misses ipmi_watchdog if a second driver is loaded.
        if is_flag_set(&ipmi_parameters.join("nowayout")) {
            tracing::warn!("ipmi_watchdog has nowayout set: stopping rotad will reset the host");
        }
        return match action.trim() {
            "reset" | "power_cycle" | "power_off" => Ok(()),
            other => Err(DeviceError::WrongIpmiAction(other.into())),
        };
    }
    if info.options & HAS_MAGIC_CLOSE == 0 {
        return Err(DeviceError::NoMagicClose);
    }
    Ok(())
}

/// Disables the pretimeout, with which hpwdt by default panics the host 9 s early. Returns the pretimeout in seconds if
/// it could not be disabled.
#[expect(unsafe_code, reason = "the watchdog API uses ioctl")]
fn clear_pretimeout(file: &File) -> Option<i32> {
    nix::ioctl_readwrite!(set, b'W', 8, i32);
    nix::ioctl_read!(get, b'W', 9, i32);
    let ioctl = |call: unsafe fn(i32, *mut i32) -> nix::Result<i32>| {
        let mut seconds = 0;
        // SAFETY: the file is open, and the kernel reads and writes one int, which `seconds` is.
        unsafe { call(file.as_raw_fd(), &raw mut seconds) }.ok()?;
        (seconds > 0).then_some(seconds)
    };
    ioctl(get)?;
    ioctl(set);
    ioctl(get)
}

fn has_nowayout(device: &Path) -> bool {
    let device = device.canonicalize().unwrap_or_else(|_| device.to_owned());
    let name = device.file_name().unwrap_or_default();
    // /dev/watchdog is an alias of the first device.
    let name = if name == "watchdog" { "watchdog0".as_ref() } else { name };
    let known = Path::new("/sys/class/watchdog").join(name);
    // ipmi_watchdog does not appear in /sys/class/watchdog, so fall back to its module parameters.
    let flag = if known.exists() { known } else { IPMI_PARAMETERS.into() };
    is_flag_set(&flag.join("nowayout"))
}

fn is_flag_set(flag: &Path) -> bool {
    std::fs::read_to_string(flag).is_ok_and(|flag| matches!(flag.trim(), "1" | "Y"))
}

#[expect(unsafe_code, reason = "the watchdog API uses ioctl")]
fn read_watchdog_info(file: &File) -> nix::Result<WatchdogInfo> {
    nix::ioctl_read!(get_support, b'W', 0, WatchdogInfo);
    let mut info = WatchdogInfo::default();
    // SAFETY: the file is open, and the kernel writes one `struct watchdog_info`, which `info` is.
    unsafe { get_support(file.as_raw_fd(), &raw mut info) }?;
    Ok(info)
}

/// Sets the watchdog timeout and returns the actual value, which the device may round or keep fixed.
#[expect(unsafe_code, reason = "the watchdog API uses ioctl")]
fn set_timeout(file: &File, seconds: u32) -> nix::Result<u32> {
    nix::ioctl_readwrite!(set, b'W', 6, i32);
    nix::ioctl_read!(get, b'W', 7, i32);
    let ioctl = |call: unsafe fn(i32, *mut i32) -> nix::Result<i32>, mut seconds: i32| {
        // SAFETY: the file is open, and the kernel reads and writes one int, which `seconds` is.
        unsafe { call(file.as_raw_fd(), &raw mut seconds) }.map(|_| seconds)
    };
    // There is no ioctl for the maximum, so try decreasing values.
    let less =
        |seconds: &i32| Some(seconds - (seconds / 8).max(1)).filter(|less| *less > TIMEOUT_MIN);
    let mut times = std::iter::successors(Some(i32::try_from(seconds).unwrap_or(i32::MAX)), less);
    let seconds =
        times.find_map(|seconds| ioctl(set, seconds).ok()).map_or_else(|| ioctl(get, 0), Ok)?;
    u32::try_from(seconds).ok().filter(|seconds| *seconds > 0).ok_or(nix::Error::EINVAL)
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
            let armed = Device::new(path.into()).arm_while(12, || true).unwrap();
            return assert_eq!(
                armed,
                Some(ArmedDevice { timeout_s: 12, driver: DriverKind::Late })
            );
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
        let (dir, mut info) = (tempfile::tempdir().unwrap(), WatchdogInfo::default());
        info.identity[..4].copy_from_slice(b"IPMI");
        assert!(check_driver(&info, dir.path()).is_err());
        for (action, is_accepted) in [("none\n", false), ("reset\n", true), ("power_cycle", true)] {
            std::fs::write(dir.path().join("action"), action).unwrap();
            assert_eq!(check_driver(&info, dir.path()).is_ok(), is_accepted, "{action}");
        }
        assert!(check_driver(&WatchdogInfo::default(), dir.path()).is_err());
    }
}
