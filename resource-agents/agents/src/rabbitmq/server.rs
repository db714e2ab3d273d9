//! Controls and checks the RabbitMQ server.

use std::fs;
use std::io::{ErrorKind, Read as _, Write as _};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpStream};
use std::path::PathBuf;
use std::process::{Child, Command};
use std::time::Duration;

use nix::unistd::{User, gethostname};

use super::database::Database;
use super::formation::short_hostname;
use crate::data_marker::DataMarker;
use crate::ocf::{AgentCall, Failure, OcfCode};
use crate::process::{Process, WorkdirMatcher, shutdown_grace, spawn_detached, terminate};

/// The timeout of the AMQP handshake. It is long because restarting a busy server does not help.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(20);

/// The RabbitMQ server of one resource.
pub struct Server<'a> {
    call: &'a AgentCall,
    home: PathBuf,
}

/// The result of connecting as a client.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AmqpStatus {
    /// The server responds.
    Serving,
    /// The server listens but does not respond.
    Unresponsive,
    /// The server is not listening, because it is booting or waiting for other nodes.
    NotListening,
}

impl<'a> Server<'a> {
    /// Creates the server handle from the parameters of this agent call.
    pub fn from_call(call: &'a AgentCall) -> Result<Self, Failure> {
        Ok(Self { call, home: call.required_param("home")?.into() })
    }

    /// The local RabbitMQ node name.
    pub fn local_node_name() -> String {
        let host = gethostname().ok().and_then(|host| host.into_string().ok()).unwrap_or_default();
        Self::node_name_for(&host)
    }

    /// The RabbitMQ node name (`rabbit@host`) for a cluster node.
    pub fn node_name_for(node: &str) -> String {
        format!("rabbit@{}", short_hostname(node))
    }

    /// A command-line tool that addresses this host's server, whatever `NODENAME` is set to.
    pub fn cli_command(program: &str) -> Command {
        let mut tool = Command::new(program);
        tool.args(["-n", &Self::local_node_name()]);
        tool
    }

    /// The local database.
    pub fn database(&self) -> Database {
        Database(self.home.join("mnesia").join(Self::local_node_name()))
    }

    /// The database's marker file. It lies outside the home directory, because both the home and the database directory
    /// may be separate mounts.
    pub fn data_marker(&self) -> DataMarker {
        DataMarker::next_to(&self.home, self.database().0)
    }

    /// Checks that a server without data may start empty. After a rename, it would miss its old database and form an
    /// empty cluster.
    ///
    /// # Errors
    /// If a database exists under another node name.
    pub fn check_not_renamed(&self) -> Result<(), Failure> {
        let Some(other) = self.database().other_node_database() else { return Ok(()) };
        let (home, name) = (self.home.display(), Self::local_node_name());
        let reason = format!(
            "{home}/mnesia contains the database of {other}, not of {name}: move it to \
                 another directory if its queues are not needed, or give the host its old \
                 name again (NODENAME in rabbitmq-env.conf is ignored)"
        );
        Err(Failure::new(OcfCode::InvalidParameter, reason))
    }

    /// Checks that a running server's database is where the agent expects it. Otherwise the next start would treat the
    /// node as empty.
    ///
    /// # Errors
    /// If the directory is missing or inaccessible.
    pub fn check_datadir(&self) -> Result<(), Failure> {
        let (home, datadir) = (self.home.display(), self.database().0);
        match datadir.try_exists() {
            Ok(true) => Ok(()),
            Ok(false) => Err(Failure::generic(format!(
                "RabbitMQ is running, but the agent cannot find its data directory at {}. If rabbitmq-env.conf \
                 sets MNESIA_BASE, make {home}/mnesia a symbolic link to that directory",
                datadir.display()
            ))),
            Err(error) => Err(Failure::generic(format!("{}: {error}", datadir.display()))),
        }
    }

    fn process_matcher(&self) -> Result<WorkdirMatcher, Failure> {
        let binary = self.call.required_param("binary")?.to_owned();
        WorkdirMatcher::new(&self.home, self.call.required_param("user")?, binary)
    }

    /// Whether a server process exists.
    ///
    /// # Errors
    /// If the server's processes cannot be identified, such as when the user lookup fails.
    pub fn is_running(&self) -> Result<bool, Failure> {
        Ok(!erlang_vms(&self.process_matcher()?).is_empty())
    }

    /// Starts the server. Without data, it joins one of `peers`, or forms a new cluster if `peers` is only this node.
    pub fn start(&self, peers: &[String]) -> Result<Child, Failure> {
        let (user, home) = (self.call.required_param("user")?, self.call.required_param("home")?);
        let account = User::from_name(user).ok().flatten();
        let account = account.ok_or_else(|| {
            Failure::new(OcfCode::NotInstalled, format!("there is no user '{user}' on this host"))
        })?;
        let binary = self.call.required_param("binary")?;
        if !PathBuf::from(binary).exists() {
            return Err(Failure::new(
                OcfCode::NotInstalled,
                format!("the program {binary} does not exist"),
            ));
        }
        let repaired = self.database().repair_status_files(&account);
        repaired.map_err(|e| Failure::generic(format!("{}: {e}", self.home.display())))?;
        let peers: Vec<String> =
            peers.iter().map(|peer| format!("'{}'", Self::node_name_for(peer))).collect();
        let mut command = Command::new("setpriv");
        command.args([
            "--reuid",
            user,
            "--regid",
            &account.gid.to_string(),
            "--init-groups",
            binary,
        ]);
        // RabbitMQ's configuration file overrides these settings.
        command.args(["-rabbit", "cluster_nodes", &format!("{{[{}],disc}}", peers.join(","))]);
        command.args(["-rabbit", "cluster_partition_handling", "pause_minority"]);
        command
            .env("HOME", home)
            .env("RABBITMQ_NODENAME", Self::local_node_name())
            .current_dir(home);
        spawn_detached(&command, &PathBuf::from(self.call.required_param("log")?))
    }

    /// Connects as an AMQP client, because rabbitmqctl would cost a second of CPU time.
    pub fn amqp_status(&self) -> Result<AmqpStatus, Failure> {
        let port = self.call.integer_param("port")?.and_then(|port| u16::try_from(port).ok());
        let port =
            port.ok_or_else(|| Failure::misconfigured("'port' must be a port number below 65536"))?;
        let user = User::from_name(self.call.required_param("user")?).ok().flatten();
        // Match the listener by user, because another program, such as a load balancer, may use the same port.
        let own = |table: &str| {
            let text = fs::read_to_string(table).unwrap_or_default();
            find_listener(&text, port, user.as_ref()?.uid.as_raw())
        };
        let Some(address) = own("/proc/net/tcp").or_else(|| own("/proc/net/tcp6")) else {
            return Ok(AmqpStatus::NotListening);
        };
        Ok(if responds_to_amqp(address) { AmqpStatus::Serving } else { AmqpStatus::Unresponsive })
    }

    /// Stops the server gracefully, and kills it when the timeout is near, or sooner if it `is_hung`.
    pub fn stop(&self, is_hung: bool) -> Result<(), Failure> {
        let matcher = self.process_matcher()?;
        let left = self.call.time_left();
        terminate(
            &erlang_vms(&matcher),
            || processes(&matcher),
            shutdown_grace(left, is_hung),
            left,
        )
    }
}

/// The server's processes except epmd, which is shared by all Erlang programs on the host.
fn processes(matcher: &WorkdirMatcher) -> Vec<Process> {
    let mut all = matcher.processes();
    all.retain(|process| process.name != "epmd");
    all
}

/// The server's Erlang VM, excluding those of rabbitmqctl.
fn erlang_vms(matcher: &WorkdirMatcher) -> Vec<Process> {
    let boots = b"\0rabbit\0boot\0";
    let mut all = processes(matcher);
    all.retain(|one| one.cmdline().windows(boots.len()).any(|part| part == boots));
    all
}

/// Whether the server answers a client. With `proxy_protocol = true` it closes connections that do
/// not begin with a PROXY header, so these are retried with one.
fn responds_to_amqp(address: SocketAddr) -> bool {
    let proxy_header = || {
        let family = if address.is_ipv4() { "TCP4" } else { "TCP6" };
        format!("PROXY {family} {0} {0} {1} {1}\r\n", address.ip(), address.port())
    };
    match handshake(address, "") {
        Ok(is_greeting) => is_greeting,
        Err(error) if matches!(error.kind(), ErrorKind::TimedOut | ErrorKind::WouldBlock) => false,
        Err(_) => handshake(address, &proxy_header()).unwrap_or(false),
    }
}

/// Sends the AMQP 0-9-1 protocol header (section 4.2.2), and returns whether the reply is a method frame (type 1) or a
/// TLS alert (type 21).
fn handshake(address: SocketAddr, prefix: &str) -> std::io::Result<bool> {
    let mut stream = TcpStream::connect_timeout(&address, HANDSHAKE_TIMEOUT)?;
    stream.set_read_timeout(Some(HANDSHAKE_TIMEOUT))?;
    stream.write_all(&[prefix.as_bytes(), b"AMQP\x00\x00\x09\x01"].concat())?;
    let mut first = [0];
    stream.read_exact(&mut first)?;
    Ok(matches!(first, [1 | 21]))
}

/// The address at which this user listens on the port, from a proc(5) TCP table. Addresses are hexadecimal words in
/// host byte order, and state 0A is LISTEN.
fn find_listener(table: &str, port: u16, user: u32) -> Option<SocketAddr> {
    table.lines().skip(1).find_map(|line| {
        let parts: Vec<&str> = line.split_whitespace().collect();
        let (address, listens_on) = parts.get(1)?.split_once(':')?;
        let is_match = parts.get(3) == Some(&"0A")
            && u16::from_str_radix(listens_on, 16) == Ok(port)
            && parts.get(7)?.parse() == Ok(user);
        is_match.then(|| parse_hex_ip(address)).flatten().map(|ip| SocketAddr::new(ip, port))
    })
}

/// Parses a hexadecimal address from a proc(5) TCP table, mapping the wildcard to loopback.
fn parse_hex_ip(digits: &str) -> Option<IpAddr> {
    let word = |at: usize| u32::from_str_radix(digits.get(at * 8..at * 8 + 8)?, 16).ok();
    if digits.len() == 8 {
        let ip = Ipv4Addr::from(word(0)?.to_ne_bytes());
        return Some(if ip.is_unspecified() { Ipv4Addr::LOCALHOST.into() } else { ip.into() });
    }
    let mut bytes = [0; 16];
    for (at, four) in bytes.chunks_mut(4).enumerate() {
        four.copy_from_slice(&word(at)?.to_ne_bytes());
    }
    let ip = Ipv6Addr::from(bytes);
    Some(if ip.is_unspecified() { Ipv4Addr::LOCALHOST.into() } else { ip.to_canonical() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_amqp_check_succeeds_when_the_server_requires_the_proxy_protocol() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        std::thread::spawn(move || {
            for mut client in listener.incoming().flatten() {
                let mut request = [0; 128];
                if client.read(&mut request).is_ok() && request.starts_with(b"PROXY TCP4 ") {
                    client.write_all(&[1]).unwrap();
                }
            }
        });
        assert!(responds_to_amqp(address));
    }

    #[test]
    fn only_the_servers_own_listener_counts() {
        let line = |address: &str, state: &str, user: u32| {
            let rest = format!("{state} 0:0 00:0 0 {user} 0 1");
            format!("  sl  local_address\n   0: {address}:1628 0:0000 {rest}\n")
        };
        let found = |text: &str| find_listener(text, 5672, 108).map(|found| found.to_string());
        assert_eq!(found(&line("00000000", "0A", 108)).unwrap(), "127.0.0.1:5672");
        assert_eq!(found(&line("0B000A0A", "0A", 108)).unwrap(), "10.10.0.11:5672");
        assert_eq!(found(&line(&"0".repeat(32), "0A", 108)).unwrap(), "127.0.0.1:5672");
        assert_eq!(found(&line("00000000", "01", 108)), None);
        assert_eq!(found(&line("00000000", "0A", 0)), None);
    }
}
