//! Simulated power control, which the BMCs call.

use std::fs::{self, File, OpenOptions};
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};
use std::time::Duration;

use rota_client::out;
use rota_edit::error::Error;

use super::layout::{Host, SANDBOX_ENV_VAR, Sandbox, current_executable, file_error};
use super::processes::{HOST_MARKER_VAR, ProcessFilter, find_processes, kill_all};
use crate::commands::cluster::sibling_program;

/// The simulated boot time.
const BOOT_DELAY: Duration = Duration::from_secs(1);

/// Runs `rota sandbox power HOST get power | set power 0|1 | on | off`.
///
/// # Errors
/// When the host cannot be powered on or off.
pub fn run_power_command(sandbox: &Sandbox, host: Host, args: &[&str]) -> Result<(), Error> {
    match args {
        ["get", "power"] => {
            out!("power:{}", u8::from(!is_off(sandbox, host)));
            Ok(())
        }
        ["set", "power", "0"] | ["off"] => power_off(sandbox, host),
        ["set", "power", "1"] | ["on"] => power_on(sandbox, host),
        _ => Err(Error::Usage("rota sandbox power HOST on | off".to_owned())),
    }
}

/// Whether the host is switched off and has no processes left.
pub fn is_off(sandbox: &Sandbox, host: Host) -> bool {
    !is_switched_on(sandbox, host)
        && find_processes(ProcessFilter::ExactDir(&sandbox.host_dir(host))).is_empty()
}

fn is_switched_on(sandbox: &Sandbox, host: Host) -> bool {
    fs::read_to_string(sandbox.host_dir(host).join("power")).is_ok_and(|text| text == "1")
}

/// Cuts the power: kills the host's processes and erases its runtime state.
///
/// # Errors
/// When the processes cannot be killed or the state cannot be erased. The host must not be assumed to be off.
pub fn power_off(sandbox: &Sandbox, host: Host) -> Result<(), Error> {
    let _lock = lock_power_switch(sandbox, host)?;
    write_power_state(sandbox, host, "0")?;
    kill_all(ProcessFilter::ExactDir(&sandbox.host_dir(host)))?;
    let run = sandbox.run_dir(host);
    let check_erased = |path: &std::path::Path, result: std::io::Result<()>| match result {
        Ok(()) => Ok(()),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(file_error("erasing", path, &error)),
    };
    check_erased(&run, fs::remove_dir_all(&run))?;
    // Delete the boot marker files to signal a reboot, because all hosts share one kernel and init process.
    sandbox
        .boot_marker_paths(host)
        .iter()
        .try_for_each(|mark| check_erased(mark, fs::remove_file(mark)))
}

/// Switches the host on, if it is off.
///
/// # Errors
/// When the host cannot be started.
pub fn power_on(sandbox: &Sandbox, host: Host) -> Result<(), Error> {
    let _lock = lock_power_switch(sandbox, host)?;
    if is_switched_on(sandbox, host) {
        return Ok(());
    }
    write_power_state(sandbox, host, "1")?;
    let log = open_log(sandbox, host)?;
    let errors =
        log.try_clone().map_err(|error| file_error("opening", &sandbox.log_path(host), &error))?;
    let mut command = Command::new(current_executable()?);
    command.args(["sandbox", "boot", &host.name()]);
    set_component_env(&mut command, sandbox, &host.name());
    command.stdin(Stdio::null()).stdout(log).stderr(errors);
    command
        .spawn()
        .map_err(|error| Error::File(format!("could not start {}: {error}", host.name())))?;
    Ok(())
}

/// Gives a command the environment of a sandbox component, with only essential inherited variables.
pub fn set_component_env(command: &mut Command, sandbox: &Sandbox, component: &str) {
    let inherited = ["PATH", "HOME", "ROTA_LOG", "RUST_BACKTRACE"];
    let inherited = inherited.into_iter().filter_map(|name| Some((name, std::env::var_os(name)?)));
    command
        .env_clear()
        .envs(inherited)
        .env(SANDBOX_ENV_VAR, sandbox.dir())
        .env(HOST_MARKER_VAR, sandbox.dir().join(component))
        .current_dir("/");
}

/// Boots a host: waits for the simulated boot time, then executes the daemon's supervisor.
///
/// # Errors
/// When the supervisor cannot be started.
pub fn boot(sandbox: &Sandbox, host: Host) -> Result<(), Error> {
    // Start a new session, so that the host keeps running after its terminal closes.
    nix::unistd::setsid().map_err(|error| Error::File(format!("a session: {error}")))?;
    if sandbox.host_dir(host).join("booted").exists() {
        std::thread::sleep(BOOT_DELAY);
    }
    let mark = sandbox.host_dir(host).join("booted");
    fs::write(&mark, "").map_err(|error| file_error("writing", &mark, &error))?;
    let agents_dir = sandbox.agents_dir(host);
    if agents_dir.exists() {
        fs::remove_dir_all(&agents_dir)
            .map_err(|error| file_error("erasing", &agents_dir, &error))?;
    }
    fs::create_dir(&agents_dir).map_err(|error| file_error("creating", &agents_dir, &error))?;
    let program = sibling_program(host.daemon_name());
    let error =
        Command::new(&program).args(["supervise", "--config"]).arg(sandbox.host_dir(host)).exec();
    Err(Error::File(format!("could not start {}: {error}", program.display())))
}

/// Takes the file lock that serialises power changes for a host.
fn lock_power_switch(sandbox: &Sandbox, host: Host) -> Result<File, Error> {
    let path = sandbox.host_dir(host).join("switch");
    let open = || -> std::io::Result<File> {
        let file = File::create(&path)?;
        file.lock()?;
        Ok(file)
    };
    open().map_err(|error| file_error("locking", &path, &error))
}

fn write_power_state(sandbox: &Sandbox, host: Host, value: &str) -> Result<(), Error> {
    sandbox.write_file(&format!("{}/power", host.name()), value)
}

fn open_log(sandbox: &Sandbox, host: Host) -> Result<File, Error> {
    let path = sandbox.log_path(host);
    let opened = OpenOptions::new().create(true).append(true).open(&path);
    opened.map_err(|error| file_error("opening", &path, &error))
}
