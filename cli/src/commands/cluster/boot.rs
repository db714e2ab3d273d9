//! `rota cluster enable | disable [NODE… | --all]`: whether the daemon starts when a host boots.

use std::path::Path;
use std::process::Command;

use rota_settings::Directory;

use super::hosts::Meant;
use super::{hosts, remote, sibling};
use crate::args;
use crate::args::Words;
use crate::error::Error;
use crate::host::directory;

/// The commands of this module.
pub const COMMANDS: &[args::Command] = &[
    args::Command::new("cluster enable", "[NODE… | --all]", "Start rotad at boot", |words| {
        run(words, true)
    }),
    args::Command::new(
        "cluster disable",
        "[NODE… | --all]",
        "Do not start rotad at boot",
        |words| run(words, false),
    ),
];

/// The daemon's systemd unit.
const UNIT: &str = "rotad.service";

/// The packaged unit file, which is also installed on hosts without the package.
const TEXT: &str = include_str!("../../../../packaging/rotad.service");

/// The name and text of the target that the daemon's unit is ordered after.
const UNITS: (&str, &str) =
    ("rota-units.target", include_str!("../../../../packaging/rota-units.target"));

/// The unit directories (systemd.unit(5)). The first is the administrator's.
const FOLDERS: [&str; 3] =
    ["/etc/systemd/system", "/lib/systemd/system", "/usr/lib/systemd/system"];

/// Whether a systemd unit exists for this settings directory. Only the default directory has one.
fn is_known(place: &Directory) -> bool {
    let is_usual = place.path() == Path::new("/etc/rota");
    is_usual && FOLDERS.iter().any(|folder| Path::new(folder).join(UNIT).exists())
}

/// Switches the start at boot on or off.
///
/// # Errors
/// When a host has no systemd, or cannot be reached.
pub fn run(words: &Words<'_>, on: bool) -> Result<(), Error> {
    let place = directory(None);
    let (own, known) = hosts::members(&place)?;
    let meant = Meant::by(words, &own, &known)?;
    let names: Vec<String> = meant.here.then_some(own).into_iter().chain(meant.others).collect();
    switch(&place, &names, on)
}

/// Enables or disables the start at boot on the named hosts.
pub(super) fn switch(place: &Directory, names: &[String], on: bool) -> Result<(), Error> {
    let own = place.base_settings()?.node;
    let verb = ["cluster", if on { "enable" } else { "disable" }];
    if names.contains(&own) {
        if on { enable(place) } else { systemctl("disable") }?;
        out!("{own}: the daemon {} at boot.", if on { "starts" } else { "does not start" });
    }
    let others: Vec<String> = names.iter().filter(|name| **name != own).cloned().collect();
    remote::report(&remote::everywhere(&others, &verb), &verb)
}

fn enable(place: &Directory) -> Result<(), Error> {
    if !is_known(place) {
        let folder = Path::new(FOLDERS[0]);
        if !folder.is_dir() {
            return Err(no_systemd("there is no /etc/systemd/system"));
        }
        let program = std::fs::canonicalize(sibling("rotad"))
            .map_err(|error| Error::File(format!("could not find the rotad program: {error}")))?;
        let text = TEXT.replace("/usr/sbin/rotad", &program.to_string_lossy());
        for (name, text) in [(UNITS.0, UNITS.1), (UNIT, &text)] {
            let path = folder.join(name);
            std::fs::write(&path, text)
                .map_err(|error| Error::File(format!("{}: {error}", path.display())))?;
        }
    }
    systemctl("enable")
}

fn systemctl(verb: &str) -> Result<(), Error> {
    let done = Command::new("systemctl").args([verb, UNIT]).output();
    let done = done.map_err(|error| no_systemd(&error.to_string()))?;
    match done.status.success() {
        true => Ok(()),
        false => Err(Error::File(String::from_utf8_lossy(&done.stderr).trim().to_owned())),
    }
}

fn no_systemd(why: &str) -> Error {
    Error::Refused(format!(
        "this host has no systemd ({why}): have its init system run 'rotad supervise' at boot"
    ))
}

/// Starts the daemon through systemd if its unit exists, so that systemd also stops it at shutdown. Returns whether
/// systemd was used.
///
/// # Errors
/// When `systemctl` fails.
pub(super) fn start(place: &Directory) -> Result<bool, Error> {
    let is_running = Path::new("/run/systemd/system").is_dir();
    if !is_running || !is_known(place) {
        return Ok(false);
    }
    systemctl("start").map(|()| true)
}
