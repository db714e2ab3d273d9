//! `rota stonith watchdog list | test`.

use std::io::{IsTerminal as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use rota_client::client::Client;
use rota_client::command::Command;
use rota_client::host::{config_directory, watchdogs};
use rota_client::{out, out_part};
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_settings::{Settings, markers};
use rota_status::Status;

use crate::commands::cluster::raft_store::run_rotad;

const LIST_HELP: &str = "List this host's watchdog devices";
const TEST_HELP: &str = "Test a watchdog device by letting it reset this host\n\nThe default device is the one that \
                    rotad uses. The test is refused while resources run here or rotad has armed its watchdog. \
                    --yes and --force only skip the confirmation.";

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::new("stonith watchdog list", "", LIST_HELP, list_watchdogs),
    Command::with_exit_code(
        "stonith watchdog test",
        "[DEVICE] [--yes | --force]",
        TEST_HELP,
        test_watchdog,
    ),
    Command::new("stonith sbd watchdog list", "", LIST_HELP, list_watchdogs).hidden(),
    Command::with_exit_code(
        "stonith sbd watchdog test",
        "[DEVICE] [--yes | --force]",
        TEST_HELP,
        test_watchdog,
    )
    .hidden(),
];

fn list_watchdogs(_: &CommandArgs<'_>) -> Result<(), Error> {
    let devices = watchdogs::list_devices(Path::new("/sys"));
    if devices.is_empty() {
        out!("No watchdog device. Load a driver, such as iTCO_wdt, hpwdt or i6300esb.");
    }
    let configured = watchdogs::selected_device();
    for mut device in devices {
        if configured.as_ref().is_some_and(|path| device.paths.contains(path)) {
            device.notes.insert(0, "selected for rotad".to_owned());
        }
        let paths: Vec<_> = device.paths.iter().map(|path| path.to_string_lossy()).collect();
        let notes = match device.notes.is_empty() {
            true => String::new(),
            false => format!(" ({})", device.notes.join("; ")),
        };
        out!("{}: {}{notes}", paths.join(", "), device.identity);
    }
    Ok(())
}

fn test_watchdog(args: &CommandArgs<'_>) -> Result<ExitCode, Error> {
    let config_dir = config_directory(None);
    let settings = config_dir.is_provisioned().then(|| config_dir.settings()).transpose()?;
    let named = args.positionals().first().map(PathBuf::from);
    let device = named.or_else(|| settings.as_ref()?.watchdog_device()).ok_or_else(|| {
        Error::Usage(
            "name the watchdog device to test; 'rota stonith watchdog list' shows them".to_owned(),
        )
    })?;
    let check = || settings.as_ref().map_or(Ok(()), refuse_if_in_use);
    check()?;
    if !args.has_option("--force") && !args.has_option("--yes") {
        confirm_reset(&device)?;
        // Resources may have started while the prompt was open.
        check()?;
    }
    run_rotad(args, ["test-watchdog", "--", &device.to_string_lossy()])
}

fn refuse_if_in_use(settings: &Settings) -> Result<(), Error> {
    let reason = match Client::connect_to(&settings.run_dir.join("rota.sock")) {
        Ok(mut client) => reset_refusal_reason(&client.status()?),
        Err(Error::NoDaemon(_)) if markers::is_host_idle(&settings.run_dir) => None,
        Err(error) => Some(format!("could not verify that no resources run on this host: {error}")),
    };
    reason.map_or(Ok(()), |reason| Err(Error::Refused(reason)))
}

/// The reason, if any, why a watchdog test must not reset the local node.
fn reset_refusal_reason(report: &Status) -> Option<String> {
    let node = &report.via;
    let running = report.resources.iter().filter(|resource| {
        resource.nodes.contains(node) && !resource.agent.starts_with("stonith:")
    });
    let running: Vec<&str> = running.map(|resource| resource.id.as_str()).collect();
    let is_armed = report.nodes.iter().any(|one| one.name == *node && one.watchdog_s.is_some());
    let reason = if !running.is_empty() {
        format!("{node} runs {}", running.join(", "))
    } else if is_armed {
        format!("rotad on {node} is using the watchdog")
    } else {
        return None;
    };
    Some(format!("{reason}. The test resets this host: run 'rota cluster stop' first"))
}

fn confirm_reset(device: &Path) -> Result<(), Error> {
    let warning = format!("{} will reset this host without a shutdown", device.display());
    if !std::io::stdin().is_terminal() {
        return Err(Error::Refused(format!("{warning}; repeat the command with --force")));
    }
    out_part!("{warning}. Continue? [y/N] ");
    let _ = std::io::stdout().flush();
    let mut answer = String::new();
    std::io::stdin().read_line(&mut answer).map_err(|error| Error::File(error.to_string()))?;
    match answer.trim() {
        "y" | "Y" | "yes" => Ok(()),
        _ => Err(Error::Refused("the test was cancelled".to_owned())),
    }
}
