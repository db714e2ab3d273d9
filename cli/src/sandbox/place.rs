//! A sandbox's directory, hosts and addresses.

use std::fs;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::os::unix::net::{self, UnixDatagram};
use std::path::{Path, PathBuf};

use crate::error::Error;

/// The variable that names the sandbox's directory.
pub const VARIABLE: &str = "ROTA_SANDBOX";

/// Networks that each host is on.
pub const LINKS: u8 = 2;

/// The port of daemons.
const PORT: u16 = 7610;

/// The port of BMCs: the real one (623) needs privileges.
const BMC_PORT: u16 = 9623;

/// The port of each host's web UI.
const PAGE_PORT: u16 = 7611;

/// The port of `web` and of the virtual IP.
pub const WEB_PORT: u16 = 8080;

/// The port of `cache`, which runs everywhere.
pub const CACHE_PORT: u16 = 8081;

/// Second octets that are tried, so that several sandboxes fit on one machine.
const NETWORKS: std::ops::Range<u8> = 7..107;

/// The longest directory path that leaves room for a Unix socket's name.
const SOCKET_PATH_MAX: usize = 107 - "/n1/run/rota.sock".len();

/// One host of the sandbox, by its number from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Host(pub u8);

impl Host {
    /// The members.
    pub const MEMBERS: [Self; 3] = [Self(1), Self(2), Self(3)];

    /// The most remote nodes that a sandbox can have.
    pub const REMOTES_MAX: u8 = 6;

    /// The members, then this many remote nodes.
    pub fn with_remotes(remotes: u8) -> impl Iterator<Item = Self> {
        (1..=3 + remotes).map(Self)
    }

    /// Whether it runs `rota-remoted`.
    pub const fn is_remote(self) -> bool {
        self.0 > 3
    }

    /// Its name.
    pub fn name(self) -> String {
        if self.is_remote() { format!("r{}", self.0 - 3) } else { format!("n{}", self.0) }
    }

    /// The name of its daemon.
    pub const fn daemon(self) -> &'static str {
        if self.is_remote() { "rota-remoted" } else { "rotad" }
    }
}

/// The roles of the three members.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Crew {
    /// All run services.
    Three,
    /// The third one only votes.
    TwoAndWitness,
}

impl Crew {
    /// The members and the number of remote nodes that `--hosts` and `--remotes` ask for.
    ///
    /// # Errors
    /// For other options or numbers.
    pub fn named(words: &[&str]) -> Result<(Self, u8), Error> {
        let words: Vec<&str> = words.iter().flat_map(|word| word.splitn(2, '=')).collect();
        let (mut crew, mut remotes) = (Self::Three, 0);
        for option in words.chunks(2) {
            match option {
                ["--hosts", "3"] => crew = Self::Three,
                ["--hosts", "2+1"] => crew = Self::TwoAndWitness,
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
        Ok((crew, remotes))
    }

    /// Whether this host is the witness, which has a power switch but needs no fence device.
    pub fn is_witness(self, host: Host) -> bool {
        self == Self::TwoAndWitness && host == Host(3)
    }
}

/// A sandbox's directory and network.
#[derive(Clone, Debug)]
pub struct Place {
    dir: PathBuf,
    network: u8,
    remotes: u8,
}

impl Place {
    /// Its hosts, members first.
    pub fn hosts(&self) -> impl Iterator<Item = Host> + use<> {
        Host::with_remotes(self.remotes)
    }

    /// The host of that name.
    ///
    /// # Errors
    /// When there is none.
    pub fn host(&self, name: &str) -> Result<Host, Error> {
        self.hosts().find(|host| host.name() == name).ok_or_else(|| {
            let names: Vec<String> = self.hosts().map(Host::name).collect();
            Error::Usage(format!("there is no host '{name}'; the hosts are {}", names.join(", ")))
        })
    }

    /// Where the sandbox of this user is, or would be.
    pub fn directory() -> PathBuf {
        if let Some(dir) = std::env::var_os(VARIABLE) {
            // Normalise slashes, because process marks are compared as strings.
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
    /// When there is none, or its directory belongs to another user.
    pub fn existing() -> Result<Self, Error> {
        let dir = Self::directory();
        let none = || Error::Refused("no sandbox is up: 'rota sandbox' starts one".to_owned());
        check_ours(&dir)?.then_some(()).ok_or_else(none)?;
        let network = fs::read_to_string(dir.join("network"))
            .ok()
            .and_then(|text| text.trim().parse().ok())
            .ok_or_else(none)?;
        let remotes = (1..=Host::REMOTES_MAX)
            .take_while(|it| dir.join(format!("r{it}")).exists())
            .last()
            .unwrap_or(0);
        Ok(Self { dir, network, remotes })
    }

    /// Creates a sandbox's directory and picks a free network, which is reserved while the [`Claim`] is held.
    ///
    /// # Errors
    /// When the directory cannot be made, or no network is free.
    pub fn create(remotes: u8) -> Result<(Self, Claim), Error> {
        let dir = Self::directory();
        if dir.as_os_str().len() > SOCKET_PATH_MAX || !dir.is_absolute() {
            return Err(Error::Usage(format!(
                "the sandbox directory {} is too long for socket paths, or is not absolute: set \
                 the environment variable {VARIABLE} to a short absolute path",
                dir.display()
            )));
        }
        if let Some(parent) = dir.parent() {
            fs::create_dir_all(parent).map_err(|error| file("creating", parent, &error))?;
        }
        fs::DirBuilder::new()
            .mode(0o700)
            .create(&dir)
            .map_err(|error| file("creating", &dir, &error))?;
        let (network, claim) = free_network().ok_or_else(|| {
            Error::Refused(
                "no network in 127.0.0.0/8 is free: too many sandboxes are running".to_owned(),
            )
        })?;
        let place = Self { dir, network, remotes };
        place.write("network", &network.to_string())?;
        for host in place.hosts() {
            let dir = place.host_dir(host);
            fs::create_dir(&dir).map_err(|error| file("creating", &dir, &error))?;
        }
        Ok((place, claim))
    }

    /// Its directory.
    pub fn dir(&self) -> &Path {
        &self.dir
    }

    /// Where its hosts find OCF agents.
    pub fn ocf_root(&self) -> PathBuf {
        self.dir.join("ocf")
    }

    /// Where its agents find the tools that they call.
    pub fn tools(&self) -> PathBuf {
        self.dir.join("tools")
    }

    /// Writes a file in the sandbox's directory.
    ///
    /// # Errors
    /// When it cannot be written.
    pub fn write(&self, name: &str, content: &str) -> Result<(), Error> {
        let path = self.dir.join(name);
        fs::write(&path, content).map_err(|error| file("writing", &path, &error))
    }

    /// A host's directory, whose path is also its process mark.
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

    /// The other files that the daemon uses to detect a reboot.
    pub fn boot_marks(&self, host: Host) -> [PathBuf; 2] {
        ["state/boot", "last-boot"].map(|mark| self.host_dir(host).join(mark))
    }

    /// A host's daemon log.
    pub fn log(&self, host: Host) -> PathBuf {
        self.host_dir(host).join(format!("{}.log", host.daemon()))
    }

    /// A host's admin socket.
    pub fn socket(&self, host: Host) -> PathBuf {
        self.run_dir(host).join("rota.sock")
    }

    /// A host's advertised address, where its relay listens.
    pub fn known(&self, host: Host, link: u8) -> SocketAddr {
        self.at(host.0, link + 1, PORT)
    }

    /// The address that the host binds, behind its relay.
    pub fn own(&self, host: Host, link: u8) -> SocketAddr {
        self.at(host.0 + 10, link + 1, PORT)
    }

    /// The address of a host's web UI.
    pub fn page(&self, host: Host) -> SocketAddr {
        self.at(host.0 + 10, 1, PAGE_PORT)
    }

    /// The host that binds this address.
    pub fn owner(&self, ip: IpAddr) -> Option<Host> {
        let IpAddr::V4(ip) = ip else { return None };
        let [_, network, host, _] = ip.octets();
        self.hosts().find(|h| network == self.network && host == h.0 + 10)
    }

    /// A host's BMC.
    pub fn bmc(&self, host: Host) -> SocketAddr {
        self.at(host.0, 200, BMC_PORT)
    }

    /// Where clients find the service, wherever it runs.
    pub fn service(&self) -> SocketAddr {
        self.at(0, 100, WEB_PORT)
    }

    /// Where a host's own services listen, without a port.
    pub fn services_of(&self, host: Host) -> IpAddr {
        self.at(host.0, 100, 0).ip()
    }

    fn at(&self, third: u8, fourth: u8, port: u16) -> SocketAddr {
        (Ipv4Addr::new(127, self.network, third, fourth), port).into()
    }
}

/// The path of this program.
///
/// # Errors
/// When it cannot be determined.
pub fn own_program() -> Result<PathBuf, Error> {
    std::env::current_exe()
        .map_err(|error| Error::File(format!("could not find the path of this program: {error}")))
}

/// An error about a file.
pub fn file(doing: &str, path: &Path, error: &std::io::Error) -> Error {
    Error::File(format!("{doing} {}: {error}", path.display()))
}

/// Whether the directory exists.
///
/// # Errors
/// When another user owns it, which is unsafe in `/tmp`.
pub fn check_ours(dir: &Path) -> Result<bool, Error> {
    match fs::symlink_metadata(dir) {
        Ok(found) if found.is_dir() && found.uid() == nix::unistd::geteuid().as_raw() => Ok(true),
        Ok(_) => Err(Error::Refused(format!(
            "{} belongs to another user: set {VARIABLE} to a directory that does not exist yet",
            dir.display()
        ))),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(false),
        Err(error) => Err(file("checking", dir, &error)),
    }
}

/// Reserves a network until the sandbox listens on it, so that concurrent starts cannot pick the same one.
pub struct Claim {
    /// An abstract socket: it has the same scope as the addresses, and is released when the process exits.
    _socket: UnixDatagram,
}

fn free_network() -> Option<(u8, Claim)> {
    NETWORKS.into_iter().find_map(|network| {
        let name = net::SocketAddr::from_abstract_name(format!("rota-sandbox-{network}")).ok()?;
        let claim = Claim { _socket: UnixDatagram::bind_addr(&name).ok()? };
        is_free(network).then_some((network, claim))
    })
}

fn is_free(network: u8) -> bool {
    let place = Place { dir: PathBuf::new(), network, remotes: 0 };
    TcpListener::bind(place.known(Host(1), 0)).is_ok()
        && TcpListener::bind(place.service()).is_ok()
        && std::net::UdpSocket::bind(place.bmc(Host(1))).is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn concurrent_sandboxes_get_different_networks() {
        let (first, second) = (free_network().unwrap(), free_network().unwrap());
        assert_ne!(first.0, second.0);
    }

    #[test]
    fn addresses_are_unique_and_map_to_their_host() {
        let place = Place { dir: "/nowhere".into(), network: 7, remotes: Host::REMOTES_MAX };
        let mut all = vec![place.service()];
        for host in place.hosts() {
            all.push(place.bmc(host));
            all.push((place.services_of(host), WEB_PORT).into());
            for link in 0..LINKS {
                all.push(place.known(host, link));
                all.push(place.own(host, link));
                assert_eq!(place.owner(place.own(host, link).ip()), Some(host));
                assert_eq!(place.owner(place.known(host, link).ip()), None);
            }
        }
        let count = all.len();
        all.sort();
        all.dedup();
        assert_eq!(all.len(), count);
    }
}
