//! Runs programs where the owner has deployed the server: on the host, in a container, or in Kolla's container.

use std::cell::OnceCell;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use crate::ocf::{AgentCall, Failure};
use crate::process::{last_line, run_checked};
use crate::program::{ProgramOutput, run};

/// The longest timeout of a program that only reads a state.
const TOOL_TIMEOUT: Duration = Duration::from_secs(30);

/// The name of Kolla's container and of its volume.
const KOLLA_NAME: &str = "mariadb";

/// Runs the query `$1` in Kolla's container, with the credentials of state transfers, which never leave it.
const KOLLA_QUERY: &str = r#"
auth=$(my_print_defaults --mysqld | sed -n 's/^--wsrep[-_]sst[-_]auth=//p' | tail -n 1)
MYSQL_PWD=${auth#*:} exec mariadb --user="${auth%%:*}" --batch --skip-column-names -e "$1""#;

/// Runs the server with the arguments `$@` in a new container, which has no configuration until it is copied.
const KOLLA_SERVER: &str =
    r#"sudo -E kolla_set_configs && PATH=$PATH:/usr/sbin:/usr/libexec exec mariadbd "$@""#;

/// The options with which the server prints its position and exits.
const RECOVERY_OPTIONS: [&str; 3] = ["--wsrep-recover", "--skip-log-error", "--skip-networking"];

/// Matches the line that Ansible logs for a task of kolla-ansible on the server's container or volume.
const KOLLA_TASK_PATTERN: &str = r"Invoked with .*\bname=mariadb(_wsrep_recovery)?( |$)";

/// How long after its last task kolla-ansible counts as running. It waits that long for a server on another host.
const KOLLA_QUIET_PERIOD: &str = "-10min";

enum Kind<'a> {
    Kolla { engine: &'a str },
    Prefixed { running: &'a str, offline: Option<&'a str> },
}

/// How to reach the server, its unit and its data.
pub(super) struct Deployment<'a> {
    call: &'a AgentCall,
    kind: Kind<'a>,
    /// The path of Kolla's volume, once the container engine has told it.
    volume: OnceCell<PathBuf>,
}

impl<'a> Deployment<'a> {
    /// Fails if the parameters contradict each other.
    pub(super) fn from_call(call: &'a AgentCall) -> Result<Self, Failure> {
        let prefixes = (call.param("command_prefix"), call.param("offline_prefix"));
        let kind = match (call.param("kolla"), prefixes) {
            (Some(engine), (None, None)) => Kind::Kolla { engine },
            (Some(_), _) => {
                return Err(Failure::misconfigured(
                    "'kolla' cannot be combined with 'command_prefix' or 'offline_prefix'",
                ));
            }
            (None, (None, Some(_))) => {
                return Err(Failure::misconfigured("'offline_prefix' needs 'command_prefix'"));
            }
            (None, (running, offline)) => {
                Kind::Prefixed { running: running.unwrap_or_default(), offline }
            }
        };
        if let Some(datadir) = call.param("datadir").filter(|path| !path.starts_with('/')) {
            let reason = format!("'datadir' must be an absolute path, not '{datadir}'");
            return Err(Failure::misconfigured(reason));
        }
        Ok(Self { call, kind, volume: OnceCell::new() })
    }

    /// The timeout of a quick program. It always leaves time for the next one, so that a stop ends in time.
    pub(super) fn tool_timeout(&self) -> Duration {
        TOOL_TIMEOUT.min(self.call.time_left() / 4)
    }

    /// The timeout of a program that waits for the server.
    pub(super) fn server_timeout(&self) -> Duration {
        self.call.time_left().mul_f32(0.75)
    }

    pub(super) fn unit(&self) -> &str {
        self.call.param("unit").unwrap_or(match self.kind {
            Kind::Kolla { .. } => "kolla-mariadb-container",
            Kind::Prefixed { .. } => "mariadb",
        })
    }

    /// `systemctl ARGUMENTS -- UNIT`, for the systemd that has the unit.
    pub(super) fn systemctl(&self, arguments: &[&str]) -> Command {
        let mut command = match self.kind {
            Kind::Prefixed { running, offline: None } => prefixed(running, "systemctl"),
            Kind::Prefixed { .. } | Kind::Kolla { .. } => Command::new("systemctl"),
        };
        command.args(arguments).args(["--", self.unit()]);
        command
    }

    /// The data directory's path on the host.
    pub(super) fn datadir(&self) -> Result<PathBuf, Failure> {
        match (self.call.param("datadir"), &self.kind) {
            (Some(path), _) => Ok(path.into()),
            (None, Kind::Prefixed { .. }) => Ok("/var/lib/mysql".into()),
            (None, Kind::Kolla { engine }) => {
                if let Some(path) = self.volume.get() {
                    return Ok(path.clone());
                }
                let path = self.inspect(engine, "volume", "{{.Mountpoint}}")?;
                Ok(self.volume.get_or_init(|| path.into()).clone())
            }
        }
    }

    fn inspect(&self, engine: &str, object: &str, format: &str) -> Result<String, Failure> {
        let mut command = Command::new(engine);
        command.args([object, "inspect", "--format", format, KOLLA_NAME]);
        // Warnings come first.
        Ok(last_line(&run_checked(&mut command, self.tool_timeout())?).to_owned())
    }

    /// Runs a statement on the server, and returns the rows.
    pub(super) fn query(&self, statement: &str) -> Result<String, Failure> {
        let mut command = match self.kind {
            Kind::Kolla { engine } => {
                let mut command = Command::new(engine);
                command.args(["exec", KOLLA_NAME, "sh", "-c", KOLLA_QUERY, "sh"]);
                command
            }
            Kind::Prefixed { running, .. } => {
                let mut command = prefixed(running, "mariadb");
                command.args(["--batch", "--skip-column-names", "-e"]);
                command
            }
        };
        run_checked(command.arg(statement), self.tool_timeout())
    }

    /// Runs the server's crash recovery, which prints the position. The unit must be stopped.
    pub(super) fn run_recovery(&self) -> Result<ProgramOutput, Failure> {
        let mut command = match self.kind {
            Kind::Kolla { engine } => {
                let image = self.inspect(engine, "container", "{{.Image}}")?;
                let mut command = Command::new(engine);
                command.args(["run", "--rm", "--network=host", "--volumes-from", KOLLA_NAME]);
                command.args(["--env", "KOLLA_CONFIG_STRATEGY=COPY_ALWAYS", &image]);
                command.args(["sh", "-c", KOLLA_SERVER, "sh"]);
                command
            }
            Kind::Prefixed { running, offline } => {
                let mut command = prefixed(offline.unwrap_or(running), "mariadbd");
                command.arg("--user=mysql");
                command
            }
        };
        run(command.args(RECOVERY_OPTIONS), self.server_timeout())
    }

    /// Whether kolla-ansible may be working on the server. Only the journal shows that: `mariadb-recovery` leaves the
    /// unit alone if the container is not running at that moment, and bootstraps a node minutes later.
    pub(super) fn is_owner_busy(&self) -> Result<bool, Failure> {
        if !matches!(self.kind, Kind::Kolla { .. }) {
            return Ok(false);
        }
        let mut command = Command::new("journalctl");
        command.args(["--quiet", "--boot", "--output=cat"]);
        command.arg(format!("--since={KOLLA_QUIET_PERIOD}")).args(["--grep", KOLLA_TASK_PATTERN]);
        let ProgramOutput { status, output } = run(&mut command, self.tool_timeout())?;
        // Without a match, the output is empty and the exit code depends on the version.
        if status.success() || output.is_empty() {
            return Ok(!output.is_empty());
        }
        Err(Failure::generic(format!("journalctl: {}", last_line(&output))))
    }
}

/// Runs `program` after the administrator's shell text. The shell does not interpret the program's arguments.
fn prefixed(prefix: &str, program: &str) -> Command {
    if prefix.is_empty() {
        return Command::new(program);
    }
    let mut command = Command::new("sh");
    command.arg("-c").arg(format!("{prefix} \"$@\"")).args(["sh", program]);
    command
}
