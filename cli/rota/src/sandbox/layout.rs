//! A sandbox's directory, hosts and addresses.

use std::fs;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::os::unix::net::{self, UnixDatagram};
use std::path::{Path, PathBuf};

use rota_edit::error::Error;

/// The variable that names the sandbox's directory.
pub const SANDBOX_ENV_VAR: &str = "ROTA_SANDBOX";

/// The number of cluster links (networks) that each sandbox host has.
pub const LINK_COUNT: u8 = 2;

/// The port on which each sandbox daemon listens for its peers.
const DAEMON_PORT: u16 = 7610;

/// The port of the simulated BMCs. Binding the standard IPMI port (623) would need privileges.
const BMC_PORT: u16 = 9623;

/// The port of each host's web UI.
const WEB_UI_PORT: u16 = 7611;

/// The port of `web` and of the virtual IP.
pub const WEB_PORT: u16 = 8080;

/// The port of the `cache` demo service, which is cloned across the hosts.
pub const CACHE_PORT: u16 = 8081;

/// The candidate values of N for a sandbox's 127.N.0.0/16 network, so that several sandboxes fit on one machine.
const NETWORK_OCTETS: std::ops::Range<u8> = 7..107;

/// The longest directory path that leaves room for a Unix socket's name.
const SOCKET_PATH_MAX: usize = 107 - "/n1/run/rota.sock".len();

/// A sandbox host, identified by its number. Numbers start at 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Host(pub u8);

impl Host {
    /// The three hosts that are cluster members.
    pub const MEMBERS: [Self; 3] = [Self(1), Self(2), Self(3)];

    /// The most remote nodes that a sandbox can have.
    pub const REMOTES_MAX: u8 = 6;

    /// The three member hosts, followed by `remotes` remote nodes.
    pub fn members_and_remotes(remotes: u8) -> impl Iterator<Item = Self> {
        (1..=3 + remotes).map(Self)
    }

    /// Whether the host is a remote node, which runs `rota-remoted`.
    pub const fn is_remote(self) -> bool {
        self.0 > 3
    }

    /// The host's node name, such as `n1` for a member or `r1` for a remote node.
    pub fn name(self) -> String {
        if self.is_remote() { format!("r{}", self.0 - 3) } else { format!("n{}", self.0) }
    }

    /// The program name of the host's daemon: `rotad` or `rota-remoted`.
    pub const fn daemon_name(self) -> &'static str {
        if self.is_remote() { "rota-remoted" } else { "rotad" }
    }
}

/// The roles of the three members.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MemberRoles {
    /// All three members can run resources.
    ThreeFullNodes,
    /// Two members run resources, and the third is a witness that only votes.
    TwoAndWitness,
}

impl MemberRoles {
    /// Parses `--hosts` and `--remotes` into the member roles and the number of remote nodes.
    ///
    /// # Errors
    /// When an option is unknown or has an unsupported value.
    pub fn from_args(args: &[&str]) -> Result<(Self, u8), Error> {
        let args: Vec<&str> = args.iter().flat_map(|word| word.splitn(2, '=')).collect();
        let (mut roles, mut remotes) = (Self::ThreeFullNodes, 0);
        for option in args.chunks(2) {
            match option {
                ["--hosts", "3"] => roles = Self::ThreeFullNodes,
                ["--hosts", "2+1"] => roles = Self::TwoAndWitness,
                ["--remotes", rest @ ..] => {
                    let count = rest
                        .first()
                        .and_then(|it| it.parse().ok())
                        .filter(|it| *it <= Host::REMOTES_MAX);
                    remotes = count.ok_or_else(|| {
                        Error::Usage(format!("--remotes: give 0 to {}", Host::REMOTES_MAX))
                    })?;
                }
                _ => {
                    return Err(Error::Usage(
                        "--hosts: give 3, or 2+1 for two hosts and a witness".to_owned(),
                    ));
                }
            }
        }
        Ok((roles, remotes))
    }

    /// Whether this host is the witness, which has a power switch but needs no fence device.
    pub fn is_witness(self, host: Host) -> bool {
        self == Self::TwoAndWitness && host == Host(3)
    }
}

/// A sandbox's directory and network.
#[derive(Clone, Debug)]
pub struct Sandbox {
    dir: PathBuf,
    network_octet: u8,
    remote_count: u8,
}

impl Sandbox {
    /// The sandbox's hosts: members first, then remote nodes.
    pub fn hosts(&self) -> impl Iterator<Item = Host> + use<> {
        Host::members_and_remotes(self.remote_count)
    }

    /// Looks up a sandbox host by name.
    ///
    /// # Errors
    /// When no host has this name.
    pub fn host(&self, name: &str) -> Result<Host, Error> {
        self.hosts().find(|host| host.name() == name).ok_or_else(|| {
            let names: Vec<String> = self.hosts().map(Host::name).collect();
            Error::Usage(format!("there is no host '{name}'; the hosts are {}", names.join(", ")))
        })
    }

    /// The directory of this user's sandbox, whether or not it exists yet.
    pub fn configured_dir() -> PathBuf {
        if let Some(dir) = std::env::var_os(SANDBOX_ENV_VAR) {
            // Normalise slashes, because sandbox processes are found by comparing this path as a string.
            return Path::new(&dir).components().collect();
        }
        if let Some(runtime) = std::env::var_os("XDG_RUNTIME_DIR").map(PathBuf::from)
            && runtime.is_dir()
        {
            return runtime.join("rota-sandbox");
        }
        format!("/tmp/rota-sandbox-{}", nix::unistd::geteuid()).into()
    }

    /// The existing sandbox.
    ///
    /// # Errors
    /// When no sandbox exists, or its directory belongs to another user.
    pub fn open() -> Result<Self, Error> {
        let dir = Self::configured_dir();
        let not_running =
            || Error::Refused("no sandbox is up: 'rota sandbox' starts one".to_owned());
        check_owned_dir(&dir)?.then_some(()).ok_or_else(not_running)?;
        let network_octet = fs::read_to_string(dir.join("network"))
            .ok()
            .and_then(|text| text.trim().parse().ok())
            .ok_or_else(not_running)?;
        let remote_count = (1..=Host::REMOTES_MAX)
            .take_while(|it| dir.join(format!("r{it}")).exists())
            .last()
            .unwrap_or(0);
        Ok(Self { dir, network_octet, remote_count })
    }

    /// Creates a sandbox's directory and picks a free network, which is reserved while the [`NetworkReservation`] is held.
    ///
    /// # Errors
    /// When the directory cannot be made, or no network is free.
    pub fn create(remote_count: u8) -> Result<(Self, NetworkReservation), Error> {
        let dir = Self::configured_dir();
        if dir.as_os_str().len() > SOCKET_PATH_MAX || !dir.is_absolute() {
            return Err(Error::Usage(format!(
                "the sandbox directory {} is too long for socket paths, or is not absolute: set \
                 the environment variable {SANDBOX_ENV_VAR} to a short absolute path",
                dir.display()
            )));
        }
        if let Some(parent) = dir.parent() {
            fs::create_dir_all(parent).map_err(|error| file_error("creating", parent, &error))?;
        }
        fs::DirBuilder::new()
            .mode(0o700)
            .create(&dir)
            .map_err(|error| file_error("creating", &dir, &error))?;
        let (network_octet, reservation) = reserve_network().ok_or_else(|| {
            Error::Refused(
                "no network in 127.0.0.0/8 is free: too many sandboxes are running".to_owned(),
            )
        })?;
        let sandbox = Self { dir, network_octet, remote_count };
        sandbox.write_file("network", &network_octet.to_string())?;
        for host in sandbox.hosts() {
            let dir = sandbox.host_dir(host);
            fs::create_dir(&dir).map_err(|error| file_error("creating", &dir, &error))?;
        }
        Ok((sandbox, reservation))
    }

    /// The sandbox's root directory.
    pub fn dir(&self) -> &Path {
        &self.dir
    }

    /// The `OCF_ROOT` directory of the sandbox's hosts.
    pub fn ocf_root(&self) -> PathBuf {
        self.dir.join("ocf")
    }

    /// The directory of the compatibility tools that the sandbox's agents call.
    pub fn tools_dir(&self) -> PathBuf {
        self.dir.join("tools")
    }

    /// Writes a file in the sandbox's directory.
    ///
    /// # Errors
    /// When the file cannot be written.
    pub fn write_file(&self, name: &str, content: &str) -> Result<(), Error> {
        let path = self.dir.join(name);
        fs::write(&path, content).map_err(|error| file_error("writing", &path, &error))
    }

    /// A host's directory. Its path also identifies the host's processes, through `ROTA_SANDBOX_HOST`.
    pub fn host_dir(&self, host: Host) -> PathBuf {
        self.dir.join(host.name())
    }

    /// A host's run directory, which a power cut erases.
    pub fn run_dir(&self, host: Host) -> PathBuf {
        self.host_dir(host).join("run")
    }

    /// The directory for agent state, which a boot erases.
    pub fn agents_dir(&self, host: Host) -> PathBuf {
        self.host_dir(host).join("agents")
    }

    /// The files outside the run directory that the daemon uses to detect a reboot.
    pub fn boot_marker_paths(&self, host: Host) -> [PathBuf; 2] {
        ["state/boot", "last-boot"].map(|mark| self.host_dir(host).join(mark))
    }

    /// A host's daemon log.
    pub fn log_path(&self, host: Host) -> PathBuf {
        self.host_dir(host).join(format!("{}.log", host.daemon_name()))
    }

    /// A host's admin socket.
    pub fn socket_path(&self, host: Host) -> PathBuf {
        self.run_dir(host).join("rota.sock")
    }

    /// A host's advertised address, where its relay listens.
    pub fn advertised_addr(&self, host: Host, link: u8) -> SocketAddr {
        self.loopback_addr(host.0, link + 1, DAEMON_PORT)
    }

    /// The address that the host binds, behind its relay.
    pub fn bind_addr(&self, host: Host, link: u8) -> SocketAddr {
        self.loopback_addr(host.0 + 10, link + 1, DAEMON_PORT)
    }

    /// The address of a host's web UI.
    pub fn web_ui_addr(&self, host: Host) -> SocketAddr {
        self.loopback_addr(host.0 + 10, 1, WEB_UI_PORT)
    }

    /// The host that binds this address.
    pub fn host_by_ip(&self, ip: IpAddr) -> Option<Host> {
        let IpAddr::V4(ip) = ip else { return None };
        let [_, network, host, _] = ip.octets();
        self.hosts().find(|h| network == self.network_octet && host == h.0 + 10)
    }

    /// The address of a host's simulated BMC.
    pub fn bmc_addr(&self, host: Host) -> SocketAddr {
        self.loopback_addr(host.0, 200, BMC_PORT)
    }

    /// The virtual IP and port at which clients reach the demo service.
    pub fn virtual_ip_addr(&self) -> SocketAddr {
        self.loopback_addr(0, 100, WEB_PORT)
    }

    /// The IP address on which a host's demo services listen.
    pub fn service_ip(&self, host: Host) -> IpAddr {
        self.loopback_addr(host.0, 100, 0).ip()
    }

    fn loopback_addr(&self, third: u8, fourth: u8, port: u16) -> SocketAddr {
        (Ipv4Addr::new(127, self.network_octet, third, fourth), port).into()
    }
}

/// The path of this program.
///
/// # Errors
/// When the executable's path cannot be determined.
pub fn current_executable() -> Result<PathBuf, Error> {
    std::env::current_exe()
        .map_err(|error| Error::File(format!("could not find the path of this program: {error}")))
}

/// The error for a failed file operation, naming the action and the path.
pub fn file_error(action: &str, path: &Path, error: &std::io::Error) -> Error {
    Error::File(format!("{action} {}: {error}", path.display()))
}

/// Returns whether the directory exists, and checks that this user owns it.
///
/// # Errors
/// When another user owns the directory, which is unsafe in `/tmp`.
pub fn check_owned_dir(dir: &Path) -> Result<bool, Error> {
    match fs::symlink_metadata(dir) {
        Ok(found) if found.is_dir() && found.uid() == nix::unistd::geteuid().as_raw() => Ok(true),
        Ok(_) => Err(Error::Refused(format!(
            "{} belongs to another user: set {SANDBOX_ENV_VAR} to a directory that does not exist yet",
            dir.display()
        ))),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(false),
        Err(error) => Err(file_error("checking", dir, &error)),
    }
}

/// Reserves a network until the sandbox listens on it, so that concurrent starts cannot pick the same one.
pub struct NetworkReservation {
    /// An abstract Unix socket used as a lock. It is scoped to the network namespace, and released on process exit.
    _socket: UnixDatagram,
}

fn reserve_network() -> Option<(u8, NetworkReservation)> {
    NETWORK_OCTETS.into_iter().find_map(|network| {
        let name = net::SocketAddr::from_abstract_name(format!("rota-sandbox-{network}")).ok()?;
        let reservation = NetworkReservation { _socket: UnixDatagram::bind_addr(&name).ok()? };
        is_network_free(network).then_some((network, reservation))
    })
}

fn is_network_free(network_octet: u8) -> bool {
    let sandbox = Sandbox { dir: PathBuf::new(), network_octet, remote_count: 0 };
    TcpListener::bind(sandbox.advertised_addr(Host(1), 0)).is_ok()
        && TcpListener::bind(sandbox.virtual_ip_addr()).is_ok()
        && std::net::UdpSocket::bind(sandbox.bmc_addr(Host(1))).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn concurrent_sandboxes_get_different_networks() {
        let (first, second) = (reserve_network().unwrap(), reserve_network().unwrap());
        assert_ne!(first.0, second.0);
    }

    #[test]
    fn addresses_are_unique_and_map_to_their_host() {
        let sandbox =
            Sandbox { dir: "/nowhere".into(), network_octet: 7, remote_count: Host::REMOTES_MAX };
        let mut all = vec![sandbox.virtual_ip_addr()];
        for host in sandbox.hosts() {
            all.push(sandbox.bmc_addr(host));
            all.push((sandbox.service_ip(host), WEB_PORT).into());
            for link in 0..LINK_COUNT {
                all.push(sandbox.advertised_addr(host, link));
                all.push(sandbox.bind_addr(host, link));
                assert_eq!(sandbox.host_by_ip(sandbox.bind_addr(host, link).ip()), Some(host));
                assert_eq!(sandbox.host_by_ip(sandbox.advertised_addr(host, link).ip()), None);
            }
        }
        let count = all.len();
        all.sort();
        all.dedup();
        assert_eq!(all.len(), count);
    }
}
