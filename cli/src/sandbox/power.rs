//! Simulated power control, which the BMCs call.

use std::fs::{self, File, OpenOptions};
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};
use std::time::Duration;

use super::place::{Host, Place, VARIABLE, file, own_program};
use super::processes::{MARK, Whose, find, kill_all};
use crate::commands::cluster::sibling;
use crate::error::Error;

/// The simulated boot time.
const POWER_ON_SELF_TEST: Duration = Duration::from_secs(1);

/// Runs `rota sandbox power HOST get power | set power 0|1 | on | off`.
///
/// # Errors
/// When the host cannot be switched.
pub fn command(place: &Place, host: Host, words: &[&str]) -> Result<(), Error> {
    match words {
        ["get", "power"] => {
            out!("power:{}", u8::from(!is_off(place, host)));
            Ok(())
        }
        ["set", "power", "0"] | ["off"] => off(place, host),
        ["set", "power", "1"] | ["on"] => on(place, host),
        _ => Err(Error::Usage("rota sandbox power HOST on | off".to_owned())),
    }
}

/// Whether the host is switched off and has no processes left.
pub fn is_off(place: &Place, host: Host) -> bool {
    !is_wanted_on(place, host) && find(Whose::Of(&place.host_dir(host))).is_empty()
}

fn is_wanted_on(place: &Place, host: Host) -> bool {
    fs::read_to_string(place.host_dir(host).join("power")).is_ok_and(|text| text == "1")
}

/// Cuts the power: kills the host's processes and erases its runtime state.
///
/// # Errors
/// When that fails. The host is not off then.
pub fn off(place: &Place, host: Host) -> Result<(), Error> {
    let _held = switch(place, host)?;
    set(place, host, "0")?;
    kill_all(Whose::Of(&place.host_dir(host)))?;
    let run = place.run_dir(host);
    let erased = |path: &std::path::Path, done: std::io::Result<()>| match done {
        Ok(()) => Ok(()),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(file("erasing", path, &error)),
    };
    erased(&run, fs::remove_dir_all(&run))?;
    // The hosts share one kernel and one init process, so those cannot signal a reboot.
    place.boot_marks(host).iter().try_for_each(|mark| erased(mark, fs::remove_file(mark)))
}

/// Switches the host on, if it is off.
///
/// # Errors
/// When the host cannot be started.
pub fn on(place: &Place, host: Host) -> Result<(), Error> {
    let _held = switch(place, host)?;
    if is_wanted_on(place, host) {
        return Ok(());
    }
    set(place, host, "1")?;
    let log = open_log(place, host)?;
    let errors = log.try_clone().map_err(|error| file("opening", &place.log(host), &error))?;
    let mut command = Command::new(own_program()?);
    command.args(["sandbox", "boot", &host.name()]);
    part_of(&mut command, place, &host.name());
    command.stdin(Stdio::null()).stdout(log).stderr(errors);
    command
        .spawn()
        .map_err(|error| Error::File(format!("could not start {}: {error}", host.name())))?;
    Ok(())
}

/// Gives a command the environment of a sandbox component, with only essential inherited variables.
pub fn part_of(command: &mut Command, place: &Place, part: &str) {
    let kept = ["PATH", "HOME", "ROTA_LOG", "RUST_BACKTRACE"];
    let kept = kept.into_iter().filter_map(|name| Some((name, std::env::var_os(name)?)));
    command
        .env_clear()
        .envs(kept)
        .env(VARIABLE, place.dir())
        .env(MARK, place.dir().join(part))
        .current_dir("/");
}

/// Boots a host: waits for the simulated boot time, then executes the daemon's supervisor.
///
/// # Errors
/// When the supervisor cannot be started.
pub fn boot(place: &Place, host: Host) -> Result<(), Error> {
    // In a session of its own the host survives the terminal that it was started from.
    nix::unistd::setsid().map_err(|error| Error::File(format!("a session: {error}")))?;
    if place.host_dir(host).join("booted").exists() {
        std::thread::sleep(POWER_ON_SELF_TEST);
    }
    let mark = place.host_dir(host).join("booted");
    fs::write(&mark, "").map_err(|error| file("writing", &mark, &error))?;
    let kept = place.agents_dir(host);
    if kept.exists() {
        fs::remove_dir_all(&kept).map_err(|error| file("erasing", &kept, &error))?;
    }
    fs::create_dir(&kept).map_err(|error| file("creating", &kept, &error))?;
    let program = sibling(host.daemon());
    let error =
        Command::new(&program).args(["supervise", "--config"]).arg(place.host_dir(host)).exec();
    Err(Error::File(format!("could not start {}: {error}", program.display())))
}

/// Locks the power switch.
fn switch(place: &Place, host: Host) -> Result<File, Error> {
    let path = place.host_dir(host).join("switch");
    let open = || -> std::io::Result<File> {
        let file = File::create(&path)?;
        file.lock()?;
        Ok(file)
    };
    open().map_err(|error| file("locking", &path, &error))
}

fn set(place: &Place, host: Host, value: &str) -> Result<(), Error> {
    place.write(&format!("{}/power", host.name()), value)
}

fn open_log(place: &Place, host: Host) -> Result<File, Error> {
    let path = place.log(host);
    let opened = OpenOptions::new().create(true).append(true).open(&path);
    opened.map_err(|error| file("opening", &path, &error))
}
