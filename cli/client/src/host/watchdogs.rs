//! This host's watchdog devices. They are read from sysfs, because opening a device arms it.

use std::fs;
use std::path::{Path, PathBuf};

use rota_protocol::watchdog::SOFTDOG_IDENTITY;

/// The device node that the kernel assigns to the first watchdog driver loaded.
const DEFAULT_DEVICE: &str = "/dev/watchdog";

/// A watchdog device.
#[derive(Debug, PartialEq, Eq)]
pub struct Watchdog {
    /// The watchdog's device nodes under `/dev`.
    pub paths: Vec<PathBuf>,
    /// The identity string that the watchdog's driver reports.
    pub identity: String,
    /// Notes for the operator, such as whether the watchdog is armed or unusable.
    pub notes: Vec<String>,
}

/// The devices that the sysfs mounted at `sysfs` shows.
pub fn list_devices(sysfs: &Path) -> Vec<Watchdog> {
    // Check ipmi_watchdog separately: it is not in the sysfs watchdog class, and always owns /dev/watchdog.
    let mut found = Vec::from_iter(ipmi_watchdog(&sysfs.join("module/ipmi_watchdog/parameters")));
    let class = sysfs.join("class/watchdog");
    let entries = fs::read_dir(&class).into_iter().flatten().flatten();
    let mut names: Vec<_> = entries.map(|entry| entry.file_name()).collect();
    names.sort();
    for name in names {
        let directory = class.join(&name);
        let first = (name == "watchdog0" && found.is_empty()).then(|| DEFAULT_DEVICE.into());
        let identity =
            read_sysfs_attribute(&directory, "identity").unwrap_or_else(|| "unknown".to_owned());
        let notes = [
            (read_sysfs_attribute(&directory, "state").as_deref() == Some("active"))
                .then_some("armed"),
            nowayout_note(&directory),
            (identity == SOFTDOG_IDENTITY).then_some("fails if the kernel hangs"),
        ];
        found.push(Watchdog {
            paths: first.into_iter().chain([Path::new("/dev").join(name)]).collect(),
            identity,
            notes: notes.into_iter().flatten().map(str::to_owned).collect(),
        });
    }
    found
}

/// The device node that rotad on this host would use.
pub fn selected_device() -> Option<PathBuf> {
    super::config_directory(None).settings().ok()?.watchdog_device()?.canonicalize().ok()
}

/// The device node that rotad on this host would use, if it belongs to `softdog`.
pub fn selected_softdog() -> Option<PathBuf> {
    selected_device().filter(|device| is_softdog(Path::new("/sys"), device))
}

/// Whether this device node belongs to `softdog`.
pub fn is_softdog(sysfs: &Path, device: &Path) -> bool {
    let is_device = |it: &Watchdog| it.paths.iter().any(|path| path == device);
    list_devices(sysfs).iter().any(|it| is_device(it) && it.identity == SOFTDOG_IDENTITY)
}

fn ipmi_watchdog(parameters: &Path) -> Option<Watchdog> {
    let action = format!("action={}", read_sysfs_attribute(parameters, "action")?);
    let notes = [action].into_iter().chain(nowayout_note(parameters).map(str::to_owned)).collect();
    Some(Watchdog { paths: vec![DEFAULT_DEVICE.into()], identity: "IPMI".to_owned(), notes })
}

fn nowayout_note(directory: &Path) -> Option<&'static str> {
    matches!(read_sysfs_attribute(directory, "nowayout")?.as_str(), "1" | "Y")
        .then_some("unusable: nowayout")
}

fn read_sysfs_attribute(directory: &Path, name: &str) -> Option<String> {
    Some(fs::read_to_string(directory.join(name)).ok()?.trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ipmi_watchdog_takes_the_first_device_node() {
        let sysfs = tempfile::tempdir().unwrap();
        let write = |path: &str, text: &str| {
            let path = sysfs.path().join(path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        };
        assert_eq!(list_devices(sysfs.path()), []);
        write("class/watchdog/watchdog0/identity", "iTCO_wdt\n");
        write("class/watchdog/watchdog0/nowayout", "1\n");
        let paths = vec![DEFAULT_DEVICE.into(), "/dev/watchdog0".into()];
        let notes = vec!["unusable: nowayout".to_owned()];
        assert_eq!(
            list_devices(sysfs.path()),
            [Watchdog { paths, identity: "iTCO_wdt".into(), notes }]
        );

        write("module/ipmi_watchdog/parameters/action", "none\n");
        let both = list_devices(sysfs.path());
        assert_eq!(
            (&both[0].paths[..], &both[0].notes[..]),
            (&[DEFAULT_DEVICE.into()][..], &["action=none".to_owned()][..])
        );
        assert_eq!(both[1].paths, [Path::new("/dev/watchdog0")]);

        write("class/watchdog/watchdog1/identity", "Software Watchdog\n");
        let is_softdog = |device| is_softdog(sysfs.path(), Path::new(device));
        assert_eq!([DEFAULT_DEVICE, "/dev/watchdog1"].map(is_softdog), [false, true]);
    }
}
