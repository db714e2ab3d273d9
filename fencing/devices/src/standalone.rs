//! A built-in device as a standard fence agent, for other cluster managers (FenceAgentAPI.md).
//!
//! Parameters come as `name=value` lines on standard input; passwords never in an argument list,
//! because every user of the host can read it.

use std::io::Read;
use std::process::ExitCode;
use std::time::Duration;

use rota_fencing::{Action, Reply};
use zeroize::Zeroizing;

use crate::builtin::BuiltIn;
use crate::device::Params;
use crate::metadata::render_xml;

/// Why the agent's parameters could not be read.
#[derive(Debug, thiserror::Error)]
enum InputError {
    #[error("the input is not a name=value line")]
    MalformedLine,
    #[error("{0} needs a value")]
    MissingValue(String),
    #[error("this fence agent takes no such arguments; give the parameters on standard input")]
    UnknownArgument,
    #[error("give the password on standard input: other users can read arguments")]
    PasswordInArguments,
    #[error(
        "only the metadata action works with arguments; give the parameters on standard input, one name=value per \
         line"
    )]
    ActionNeedsStdin,
    #[error(transparent)]
    Io(#[from] std::io::Error),
}

const OK: u8 = 0;
const FAILED: u8 = 1;
/// The exit code of "status" for a host that is off.
const OFF: u8 = 2;

/// The default of `power_timeout`, as in the upstream agents.
const POWER_TIMEOUT: Duration = Duration::from_secs(20);

/// The agent's entry point: reads the parameters, runs the action and returns the exit code.
pub fn main(device: BuiltIn) -> ExitCode {
    // A core dump would contain the password.
    crate::disable_core_dumps();
    let code = match read_params() {
        Ok(params) => run_action(device, &params),
        Err(problem) => report_failure(device, &problem),
    };
    ExitCode::from(code)
}

fn report_failure(device: BuiltIn, problem: &dyn std::fmt::Display) -> u8 {
    eprintln!("{}: {problem}", device.name());
    FAILED
}

fn run_action(device: BuiltIn, params: &Params) -> u8 {
    let action = params.get("action").unwrap_or("reboot");
    match action {
        "metadata" | "meta-data" => {
            print!("{}", render_xml(&device.agent_metadata()));
            return OK;
        }
        "validate-all" => {
            return device
                .validate_params(params)
                .map_or_else(|problem| report_failure(device, &problem), |()| OK);
        }
        _ => {}
    }
    let runtime = match tokio::runtime::Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return report_failure(device, &error),
    };
    let given = |name| params.get(name).and_then(rota_types::duration::parse_timeout);
    // `power_timeout` covers only the change of the power state. Redfish needs several requests before that.
    let login = match device {
        BuiltIn::Ipmi => given("login_timeout").unwrap_or(crate::ipmi::DEFAULT_LOGIN_TIMEOUT),
        BuiltIn::Redfish => {
            given("login_timeout").unwrap_or(crate::redfish::DEFAULT_LOGIN_TIMEOUT) * 2
        }
    };
    let time = login + given("power_timeout").unwrap_or(POWER_TIMEOUT);
    let run = |action| {
        let delay = given("delay").filter(|_| action == Action::Off).unwrap_or_default();
        report_reply(device, &runtime.block_on(device.run(params, action, time + delay)))
    };
    match action {
        "off" => run(Action::Off),
        "on" => run(Action::On),
        "status" => run(Action::Status),
        "monitor" => run(Action::Monitor),
        "reboot" => match run(Action::Off) {
            // The power-off is confirmed, so the reboot succeeds even if "on" fails.
            OK => {
                std::thread::sleep(given("power_wait").unwrap_or_default());
                run(Action::On);
                OK
            }
            failed => failed,
        },
        "list" => match runtime.block_on(device.list(params, time)) {
            // A single-host device does not select its host by name.
            Ok(hosts) if hosts.len() < 2 => {
                println!("N/A");
                OK
            }
            Ok(hosts) => {
                hosts.iter().for_each(|(name, plug)| println!("{plug},{name}"));
                OK
            }
            Err(error) => report_failure(device, &error),
        },
        other => report_failure(device, &format!("the fence agent has no action {other}")),
    }
}

fn report_reply(device: BuiltIn, reply: &Reply) -> u8 {
    match reply {
        Reply::ProvenOff { .. } | Reply::On | Reply::Works => {
            println!("Success: {reply}");
            OK
        }
        Reply::Off => {
            println!("Status: OFF");
            OFF
        }
        Reply::Refused { .. } | Reply::Unreachable { .. } | Reply::TimedOut { .. } => {
            report_failure(device, reply)
        }
    }
}

/// Reads the parameters from the command line if it has arguments, otherwise from standard input.
fn read_params() -> Result<Params, InputError> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    if !arguments.is_empty() {
        return parse_arguments(&arguments);
    }
    let mut params = Params::default();
    let mut text = Zeroizing::new(String::new());
    std::io::stdin().read_to_string(&mut text)?;
    for line in text.lines().map(str::trim).filter(|l| !l.is_empty() && !l.starts_with('#')) {
        let (name, value) = line.split_once('=').ok_or(InputError::MalformedLine)?;
        params.set(name.trim(), value);
    }
    Ok(params)
}

/// Parses command-line options. They support only the metadata action, because all others need a password.
fn parse_arguments(arguments: &[String]) -> Result<Params, InputError> {
    let mut params = Params::default();
    let mut rest = arguments.iter();
    while let Some(argument) = rest.next() {
        let (name, value) = match argument.strip_prefix("--").and_then(|a| a.split_once('=')) {
            Some((name, value)) => (name.replace('-', "_"), value),
            None if matches!(argument.as_str(), "-o" | "--action") => {
                let value = rest.next().ok_or(InputError::MissingValue(argument.clone()))?;
                ("action".to_owned(), value.as_str())
            }
            None => return Err(InputError::UnknownArgument),
        };
        if name.starts_with("passw") {
            return Err(InputError::PasswordInArguments);
        }
        params.set(&name, value);
    }
    if !matches!(params.get("action"), Some("metadata" | "meta-data")) {
        return Err(InputError::ActionNeedsStdin);
    }
    Ok(params)
}
