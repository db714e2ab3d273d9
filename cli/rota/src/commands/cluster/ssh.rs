//! Runs `rota` on other hosts over ssh, which works while their daemons are down.

use std::io::Write as _;
use std::net::{IpAddr, SocketAddr};
use std::process::{Command, ExitStatus, Stdio};
use std::sync::OnceLock;
use std::time::Duration;

use rota_client::host::config_directory;
use rota_client::out;
use rota_edit::error::Error;

/// The environment variable that names a replacement for ssh, like `RSYNC_RSH`. It is split at whitespace.
pub const RSH_ENV_VAR: &str = "ROTA_RSH";

/// The default ssh connection timeout.
const DEFAULT_CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// The timeout from `--request-timeout`.
static CONNECT_TIMEOUT_OVERRIDE: OnceLock<Duration> = OnceLock::new();

/// Sets the ssh connection timeout for this process.
pub fn set_connect_timeout(time: Duration) {
    // Only the first call has an effect.
    let _ = CONNECT_TIMEOUT_OVERRIDE.set(time);
}

/// The ssh connection timeout.
pub fn connect_timeout() -> Duration {
    CONNECT_TIMEOUT_OVERRIDE.get().copied().unwrap_or(DEFAULT_CONNECT_TIMEOUT)
}

/// ssh's error for an unresolvable name. The command has not run in that case.
const RESOLVE_ERROR: &str = "Could not resolve hostname";

/// An ssh destination.
pub struct SshHost<'a> {
    /// The name passed to ssh, so that per-host ssh settings apply.
    pub name: &'a str,
    /// The address to connect to if the host name does not resolve.
    pub address: Option<IpAddr>,
}

impl<'a> SshHost<'a> {
    /// The ssh destination for `name`, with the node's first link address as a fallback if it is a member.
    pub fn from_roster(name: &'a str) -> Self {
        let roster = config_directory(None).roster().unwrap_or_default();
        let member = roster.members.iter().find(|member| member.name == name);
        let link = member.and_then(|member| member.links.first());
        Self { name, address: link.map(SocketAddr::ip) }
    }
}

/// The result of a command on one host.
pub struct HostResult {
    /// The name of the host that the command ran on.
    pub host: String,
    /// The command's standard output on success, or its error message on failure.
    pub output: Result<String, String>,
}

/// Runs `rota` with `args` on all `hosts` in parallel, over ssh.
pub fn run_on_nodes(hosts: &[String], args: &[&str]) -> Vec<HostResult> {
    run_on_nodes_with_timeout(connect_timeout(), hosts, args)
}

/// Like [`run_on_nodes`], with a connection timeout.
pub fn run_on_nodes_with_timeout(
    timeout: Duration,
    hosts: &[String],
    args: &[&str],
) -> Vec<HostResult> {
    let hosts: Vec<SshHost<'_>> = hosts.iter().map(|name| SshHost::from_roster(name)).collect();
    run_in_parallel(timeout, &hosts, args)
}

/// Like [`run_on_nodes_with_timeout`], for hosts that need not be nodes yet.
pub fn run_in_parallel(timeout: Duration, hosts: &[SshHost<'_>], args: &[&str]) -> Vec<HostResult> {
    let run = |host: &SshHost<'_>| HostResult {
        host: host.name.to_owned(),
        output: run_with_address_fallback(timeout, host, &rota(args), "")
            .map_err(|error| error.to_string()),
    };
    std::thread::scope(|scope| {
        let threads: Vec<_> = hosts.iter().map(|host| scope.spawn(move || run(host))).collect();
        threads.into_iter().filter_map(|thread| thread.join().ok()).collect()
    })
}

/// Runs `rota` with `args` on a host, with `input` on standard input, and returns its output.
///
/// # Errors
/// The error output, if the command fails or the host is unreachable.
pub fn run_on_host(host: &SshHost<'_>, args: &[&str], input: &str) -> Result<String, String> {
    run_with_address_fallback(connect_timeout(), host, &rota(args), input)
        .map_err(|error| error.to_string())
}

/// Runs a shell script on a host, or with `None` on this one, and returns its output.
pub(super) fn run_script(
    host: Option<&SshHost<'_>>,
    script: &str,
    input: &str,
) -> Result<String, String> {
    let result = match host {
        Some(host) => {
            let script = rota_types::shell::quote(script);
            run_with_address_fallback(connect_timeout(), host, &["sh", "-c", &script], input)
        }
        None => capture(Command::new("sh").args(["-c", script]), input),
    };
    result.map_err(|error| error.to_string())
}

fn rota<'a>(args: &[&'a str]) -> Vec<&'a str> {
    [&["rota"], args].concat()
}

/// Why a command on another host failed.
#[derive(Debug, thiserror::Error)]
enum SshError {
    #[error("could not run ssh: {0}")]
    Spawn(#[from] std::io::Error),
    #[error("{stderr}")]
    Failed { stderr: String },
}

fn run_with_address_fallback(
    timeout: Duration,
    host: &SshHost<'_>,
    args: &[&str],
    input: &str,
) -> Result<String, SshError> {
    match (run_ssh(None, timeout, host.name, args, input), host.address) {
        (Err(SshError::Failed { stderr }), Some(_)) if stderr.contains(RESOLVE_ERROR) => {
            run_ssh(host.address, timeout, host.name, args, input)
        }
        (output, _) => output,
    }
}

/// The ssh command up to the host name.
fn ssh_command(address: Option<IpAddr>, timeout: Duration, host: &str) -> Command {
    // Batch mode never prompts for a password.
    let ssh = || {
        format!(
            "ssh -o BatchMode=yes -o ServerAliveInterval=15 -o ConnectTimeout={}",
            timeout.as_secs().max(1)
        )
    };
    let shell = std::env::var(RSH_ENV_VAR).unwrap_or_else(|_| ssh());
    let mut shell = shell.split_whitespace();
    let address = address.map(|address| format!("HostName={address}"));
    let mut command = Command::new(shell.next().unwrap_or("ssh"));
    command.args(shell).args(address.iter().flat_map(|address| ["-o", address.as_str()])).arg(host);
    command
}

fn run_ssh(
    address: Option<IpAddr>,
    timeout: Duration,
    host: &str,
    args: &[&str],
    input: &str,
) -> Result<String, SshError> {
    capture(ssh_command(address, timeout, host).args(args), input)
}

fn capture(command: &mut Command, input: &str) -> Result<String, SshError> {
    let mut child =
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
    if let Some(mut stdin) = child.stdin.take() {
        // The command may exit without reading its input.
        let _ = stdin.write_all(input.as_bytes());
    }
    let finished = child.wait_with_output()?;
    let text = |output: &[u8]| String::from_utf8_lossy(output).trim().to_owned();
    if finished.status.success() {
        return Ok(text(&finished.stdout));
    }
    // Strip the remote prefix and error code, since the caller adds its own.
    let output = text(&finished.stderr);
    Err(SshError::Failed { stderr: strip_error_code(&output).to_owned() })
}

/// Prints each host's output.
///
/// # Errors
/// When any host failed. The message gives the command to run there.
pub fn print_results(results: &[HostResult], args: &[&str]) -> Result<(), Error> {
    let mut failed = String::new();
    for HostResult { host, output } in results {
        match output {
            Ok(output) => {
                let prefix = format!("{host}: ");
                output.lines().for_each(|line| {
                    out!("{prefix}{}", line.strip_prefix(&prefix).unwrap_or(line))
                });
            }
            Err(reason) => failed.push_str(&format!("\n  {host}: {reason}")),
        }
    }
    if failed.is_empty() {
        return Ok(());
    }
    let args = args.join(" ");
    Err(Error::Refused(format!(
        "the command failed on some hosts:{failed}\nRota reaches other hosts over ssh. Without ssh, run this on \
         each: rota {args}"
    )))
}

/// Runs shell commands on one host, and passes their output through.
pub(super) enum HostShell {
    Local,
    Remote { name: String, address: Option<IpAddr> },
}

impl HostShell {
    /// Checks that another member is reachable, and finds out whether its name resolves.
    pub(super) fn connect(name: &str) -> Result<Self, Error> {
        let probe = |address| {
            run_ssh(address, connect_timeout(), name, &["rota", "--version"], "").map(|_| address)
        };
        let reached = match probe(None) {
            Err(SshError::Failed { stderr }) if stderr.contains(RESOLVE_ERROR) => {
                probe(SshHost::from_roster(name).address)
            }
            reached => reached,
        };
        let address = reached
            .map_err(|error| Error::Refused(format!("could not reach {name} over ssh: {error}")))?;
        Ok(Self::Remote { name: name.to_owned(), address })
    }

    pub(super) fn run(&self, script: &str) -> Result<ExitStatus, Error> {
        let status = match self {
            Self::Local => Command::new("sh").args(["-c", script]).stdin(Stdio::null()).status(),
            Self::Remote { name, address } => ssh_command(*address, connect_timeout(), name)
                .arg(script)
                .stdin(Stdio::null())
                .status(),
        };
        status.map_err(|error| Error::File(format!("could not start a shell: {error}")))
    }
}

/// Removes `rota: [CODE] ` from another host's error.
fn strip_error_code(stderr: &str) -> &str {
    stderr
        .strip_prefix("rota: [")
        .and_then(|rest| rest.split_once("] "))
        .map_or(stderr, |(_, message)| message)
}
