//! Runs `rota` on other hosts over ssh, which works while their daemons are down.

use std::io::Write as _;
use std::net::{IpAddr, SocketAddr};
use std::process::{Command, Stdio};
use std::sync::OnceLock;
use std::time::Duration;

use crate::error::Error;
use crate::host::directory;

/// The variable that names another program than ssh, as `RSYNC_RSH` does; words are split at blanks.
pub const VARIABLE: &str = "ROTA_RSH";

/// The default ssh connection timeout.
const CONNECT: Duration = Duration::from_secs(10);

/// The timeout from `--request-timeout`.
static ASKED: OnceLock<Duration> = OnceLock::new();

/// Sets the ssh connection timeout for this process.
pub fn answer_within(time: Duration) {
    // Only the first call has an effect.
    let _ = ASKED.set(time);
}

/// The ssh connection timeout.
pub fn patience() -> Duration {
    ASKED.get().copied().unwrap_or(CONNECT)
}

/// ssh's error for an unresolvable name. The command has not run in that case.
const UNKNOWN_NAME: &str = "Could not resolve hostname";

/// An ssh destination.
pub struct Host<'a> {
    /// The name passed to ssh, so that per-host ssh settings apply.
    pub name: &'a str,
    /// The fallback if the name does not resolve.
    pub address: Option<IpAddr>,
}

impl<'a> Host<'a> {
    /// The host of this name, with the address that the cluster has for it, if it is a node.
    pub fn known(name: &'a str) -> Self {
        let roster = directory(None).roster().unwrap_or_default();
        let member = roster.members.iter().find(|member| member.name == name);
        let link = member.and_then(|member| member.links.first());
        Self { name, address: link.map(SocketAddr::ip) }
    }
}

/// The result of a command on one host.
pub struct Answer {
    /// The host.
    pub host: String,
    /// The command's output, or the error.
    pub said: Result<String, String>,
}

/// Runs `rota WORDS` on all these hosts at once.
pub fn everywhere(hosts: &[String], words: &[&str]) -> Vec<Answer> {
    everywhere_within(patience(), hosts, words)
}

/// Like [`everywhere`], with a connection timeout.
pub fn everywhere_within(connect: Duration, hosts: &[String], words: &[&str]) -> Vec<Answer> {
    let hosts: Vec<Host<'_>> = hosts.iter().map(|name| Host::known(name)).collect();
    at_once(connect, &hosts, words)
}

/// Like [`everywhere_within`], for hosts that need not be nodes yet.
pub fn at_once(connect: Duration, hosts: &[Host<'_>], words: &[&str]) -> Vec<Answer> {
    let ask = |host: &Host<'_>| Answer {
        host: host.name.to_owned(),
        said: ask(connect, host, words, "").map_err(|error| error.to_string()),
    };
    std::thread::scope(|scope| {
        let asked: Vec<_> = hosts.iter().map(|host| scope.spawn(move || ask(host))).collect();
        asked.into_iter().filter_map(|one| one.join().ok()).collect()
    })
}

/// Runs `rota WORDS` on a host with `input` on standard input, and returns its output.
///
/// # Errors
/// The error output, if the command fails or the host is unreachable.
pub fn on(host: &Host<'_>, words: &[&str], input: &str) -> Result<String, String> {
    ask(patience(), host, words, input).map_err(|error| error.to_string())
}

/// Why a command on another host failed.
#[derive(Debug, thiserror::Error)]
enum SshError {
    #[error("could not run ssh: {0}")]
    Spawn(#[from] std::io::Error),
    #[error("{stderr}")]
    Failed { stderr: String },
}

fn ask(
    connect: Duration,
    host: &Host<'_>,
    words: &[&str],
    input: &str,
) -> Result<String, SshError> {
    match (ask_at(None, connect, host.name, words, input), host.address) {
        (Err(SshError::Failed { stderr }), Some(_)) if stderr.contains(UNKNOWN_NAME) => {
            ask_at(host.address, connect, host.name, words, input)
        }
        (said, _) => said,
    }
}

fn ask_at(
    address: Option<IpAddr>,
    connect: Duration,
    host: &str,
    words: &[&str],
    input: &str,
) -> Result<String, SshError> {
    // Batch mode never prompts for a password.
    let ssh = || format!("ssh -o BatchMode=yes -o ConnectTimeout={}", connect.as_secs().max(1));
    let shell = std::env::var(VARIABLE).unwrap_or_else(|_| ssh());
    let mut shell = shell.split_whitespace();
    let address = address.map(|address| format!("HostName={address}"));
    let mut asked = Command::new(shell.next().unwrap_or("ssh"))
        .args(shell)
        .args(address.iter().flat_map(|address| ["-o", address.as_str()]))
        .args([host, "rota"])
        .args(words)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()?;
    if let Some(mut stdin) = asked.stdin.take() {
        // The command may exit without reading its input.
        let _ = stdin.write_all(input.as_bytes());
    }
    let done = asked.wait_with_output()?;
    let text = |said: &[u8]| String::from_utf8_lossy(said).trim().to_owned();
    if done.status.success() {
        return Ok(text(&done.stdout));
    }
    // Strip the remote prefix and error code, since the caller adds its own.
    let said = text(&done.stderr);
    let coded = said.strip_prefix("rota: [").and_then(|rest| rest.split_once("] "));
    Err(SshError::Failed { stderr: coded.map_or(said.as_str(), |(_, words)| words).to_owned() })
}

/// Prints each host's output.
///
/// # Errors
/// When any host failed. The message gives the command to run there.
pub fn report(answers: &[Answer], words: &[&str]) -> Result<(), Error> {
    let mut failed = String::new();
    for Answer { host, said } in answers {
        match said {
            Ok(said) => {
                let own = format!("{host}: ");
                said.lines()
                    .for_each(|line| out!("{own}{}", line.strip_prefix(&own).unwrap_or(line)));
            }
            Err(why) => failed.push_str(&format!("\n  {host}: {why}")),
        }
    }
    if failed.is_empty() {
        return Ok(());
    }
    let words = words.join(" ");
    Err(Error::Refused(format!(
        "the command failed on some hosts:{failed}\nRota reaches other hosts over ssh. Without ssh, run this on \
         each: rota {words}"
    )))
}
