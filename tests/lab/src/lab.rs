//! The lab: hosts, switch, client, BMCs.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::{Context, Result};

use crate::bmc::{BmcSimulator, PowerServer, says_off_path};
use crate::faults::{Fault, Faults, Link};
use crate::host::{Host, Init};
use crate::namespaces::{NetNs, connect_to_bridge, create_switch};
use crate::probe::AvailabilityProbe;
use crate::process::{ChildGuard, build_dir, is_installed};

/// Several hosts on one machine, gone without a trace when dropped.
#[derive(Debug)]
pub struct Lab {
    // In drop order: the power thread, BMCs, hosts, networks, files.
    power_server: PowerServer,
    bmcs: Vec<Mutex<Option<ChildGuard>>>,
    hosts: Vec<Arc<Host>>,
    client: NetNs,
    bmc_net: NetNs,
    faults: Mutex<Faults>,
    switch: NetNs,
    dir: LabDir,
}

#[derive(Debug)]
struct LabDir(PathBuf);

impl Drop for LabDir {
    fn drop(&mut self) {
        // Keep the hosts' logs of a failed test.
        if !std::thread::panicking() && std::env::var_os("ROTA_LAB_KEEP").is_none() {
            let _ = std::fs::remove_dir_all(&self.0);
        } else {
            eprintln!("the lab's files are kept in {}", self.0.display());
        }
    }
}

/// Why no lab can be made here; `None` when it can.
pub fn skip_reason() -> Option<String> {
    if !nix::unistd::geteuid().is_root() {
        return Some("needs root".into());
    }
    let needed = ["ip", "nft", "unshare", "nsenter", "setpriv", "bash", "mount"];
    needed.into_iter().find(|program| !is_installed(program)).map(|p| format!("needs {p}"))
}

impl Lab {
    /// Makes a lab of this many hosts, all switched on.
    ///
    /// # Errors
    /// A system call or tool fails. Nothing is left behind.
    pub fn start(count: u8) -> Result<Self> {
        Self::start_with_init(count, Init::Script)
    }

    /// Like [`Lab::start`], with this init on each host.
    ///
    /// # Errors
    /// As [`Lab::start`].
    pub fn start_with_init(count: u8, pid_1: Init) -> Result<Self> {
        static NUMBER: AtomicU32 = AtomicU32::new(0);
        let number = NUMBER.fetch_add(1, Ordering::Relaxed);
        let dir = build_dir()?.join(format!("lab-{}-{number}", std::process::id()));
        std::fs::create_dir_all(&dir)?;
        let dir = LabDir(dir);
        let switch = create_switch()?;
        let (client, bmc_net) = (NetNs::new()?, NetNs::new()?);
        connect_to_bridge(&switch, "client", "ring0", &client)?;
        client.ip_batch("addr add 10.10.0.200/24 dev eth0\n")?;
        connect_to_bridge(&switch, "bmcs", "bmc", &bmc_net)?;
        let mut names = String::from("127.0.0.1 localhost\n");
        let mut hosts = Vec::new();
        for number in 1..=count {
            names += &format!("10.10.0.{} node{number}\n", 10 + number);
            bmc_net.ip_batch(&format!("addr add 10.10.9.{}/24 dev eth0\n", 10 + number))?;
            hosts.push(Arc::new(Host::new(number, &dir.0, &switch, pid_1)?));
        }
        std::fs::write(dir.0.join("hosts"), names)?;
        let power_server = PowerServer::open(&dir.0, hosts.clone())?;
        let bmcs = hosts.iter().map(|_| Mutex::new(None)).collect();
        let faults = Mutex::new(Faults::default());
        let lab = Self { power_server, bmcs, hosts, client, bmc_net, faults, switch, dir };
        for host in &lab.hosts {
            host.power_on()?;
            lab.bmc_on(host)?;
        }
        Ok(lab)
    }

    /// All hosts, node1 first.
    pub fn hosts(&self) -> &[Arc<Host>] {
        &self.hosts
    }

    /// The host of this name.
    ///
    /// # Errors
    /// There is none.
    pub fn host(&self, name: &str) -> Result<&Host> {
        let found = self.hosts.iter().find(|host| host.name() == name);
        found.map(AsRef::as_ref).with_context(|| format!("no host {name}"))
    }

    /// How often each host was switched on, node1 first.
    pub fn boot_counts(&self) -> Vec<u32> {
        self.hosts.iter().map(|host| host.boot_count()).collect()
    }

    /// Where the hosts' disks and logs are while the lab lives.
    pub fn dir(&self) -> &Path {
        &self.dir.0
    }

    /// Where `rota-lab-tool power` asks for hosts' power and first processes.
    pub fn power_socket(&self) -> &Path {
        self.power_server.socket()
    }

    /// The network namespace of the client, a file.
    pub fn client_net(&self) -> PathBuf {
        self.client.path()
    }

    /// Runs `act` on a thread in the client's network namespace.
    ///
    /// # Errors
    /// The namespace cannot be entered, or `act` panics.
    pub fn as_client<T: Send>(&self, act: impl FnOnce() -> T + Send) -> Result<T> {
        let net = std::fs::File::open(self.client.path()).context("the client's namespace")?;
        let enter = || nix::sched::setns(net, nix::sched::CloneFlags::CLONE_NEWNET);
        let done = std::thread::scope(|scope| scope.spawn(|| enter().map(|()| act())).join());
        Ok(done.ok().context("the client has panicked")??)
    }

    /// Starts polling an address from the client.
    ///
    /// # Errors
    /// The client's namespace cannot be entered.
    pub fn probe(&self, address: SocketAddr) -> Result<AvailabilityProbe> {
        AvailabilityProbe::start(self.client.path(), address)
    }

    /// Whether this machine can simulate BMCs.
    pub fn has_bmcs() -> bool {
        BmcSimulator::find().is_some()
    }

    /// Starts a host's BMC. Does nothing without a simulator.
    ///
    /// # Errors
    /// It cannot be started.
    pub fn bmc_on(&self, host: &Host) -> Result<()> {
        if let Some(simulator) = BmcSimulator::find() {
            let bmc =
                simulator.start(&self.bmc_net, host, &self.dir.0, self.power_server.socket())?;
            self.set_bmc(host, Some(bmc));
        }
        Ok(())
    }

    /// Replaces a host's BMC with `rota-bmc`, which serves IPMI, and Redfish over plain HTTP. With `says_off`, it
    /// reports the host as off whatever its power is.
    ///
    /// # Errors
    /// It is not built, or cannot be started.
    pub fn restart_bmc_with_redfish(&self, host: &Host, says_off: bool) -> Result<()> {
        let simulator = BmcSimulator::rota_bmc().context("rota-bmc is not built")?;
        self.bmc_off(host);
        let flag = says_off_path(&self.dir.0, host);
        if says_off {
            std::fs::write(flag, "")?;
        } else if flag.exists() {
            std::fs::remove_file(flag)?;
        }
        let bmc = simulator.start(&self.bmc_net, host, &self.dir.0, self.power_server.socket())?;
        self.set_bmc(host, Some(bmc));
        Ok(())
    }

    /// Kills a host's BMC.
    pub fn bmc_off(&self, host: &Host) {
        self.set_bmc(host, None);
    }

    fn set_bmc(&self, host: &Host, bmc: Option<ChildGuard>) {
        if let Some(place) = self.bmcs.get(usize::from(host.number()) - 1) {
            *place.lock().unwrap_or_else(PoisonError::into_inner) = bmc;
        }
    }

    /// Silently drops all traffic on one link of a host.
    ///
    /// # Errors
    /// The nftables rules cannot be loaded.
    pub fn cut(&self, host: &Host, link: Link) -> Result<()> {
        self.update_faults(|faults| faults.add(Fault::cut(host, link)))
    }

    /// Drops all traffic of a host. Its BMC stays reachable.
    ///
    /// # Errors
    /// The nftables rules cannot be loaded.
    pub fn isolate(&self, host: &Host) -> Result<()> {
        self.update_faults(|faults| Link::ALL.map(|link| faults.add(Fault::cut(host, link))))
    }

    /// Random loss at a port, each way; 0 ends it.
    ///
    /// # Errors
    /// The nftables rules cannot be loaded.
    pub fn set_packet_loss(&self, host: &Host, link: Link, percent: u8) -> Result<()> {
        self.update_faults(|faults| {
            faults.remove(|old| {
                matches!((old, Fault::loss(host, link, 0)),
                    (Fault::Loss(old, _), Fault::Loss(new, _)) if *old == new)
            });
            if percent > 0 {
                faults.add(Fault::loss(host, link, percent));
            }
        })
    }

    /// No ring traffic between these two hosts.
    ///
    /// # Errors
    /// The nftables rules cannot be loaded.
    pub fn disconnect(&self, a: &Host, b: &Host) -> Result<()> {
        self.drop_ring_traffic(&[(a, b), (b, a)])
    }

    /// Drops the ring traffic from the first host of each pair to the second.
    ///
    /// # Errors
    /// The nftables rules cannot be loaded.
    pub fn drop_ring_traffic(&self, directions: &[(&Host, &Host)]) -> Result<()> {
        self.update_faults(|faults| {
            for (from, to) in directions {
                for link in [Link::Ring0, Link::Ring1] {
                    faults.add(Fault::drop_between(from, to, link));
                }
            }
        })
    }

    /// No ring traffic between the groups.
    ///
    /// # Errors
    /// The nftables rules cannot be loaded.
    pub fn partition(&self, groups: &[&[&Host]]) -> Result<()> {
        for (at, group) in groups.iter().enumerate() {
            for other in groups[at + 1..].iter().flat_map(|group| group.iter()) {
                for host in *group {
                    self.disconnect(host, other)?;
                }
            }
        }
        Ok(())
    }

    /// Ends the fault of one cable ([`Lab::cut`]).
    ///
    /// # Errors
    /// The nftables rules cannot be loaded.
    pub fn restore_link(&self, host: &Host, link: Link) -> Result<()> {
        self.update_faults(|faults| faults.remove(|fault| *fault == Fault::cut(host, link)))
    }

    /// Ends all faults of the network.
    ///
    /// # Errors
    /// The nftables rules cannot be loaded.
    pub fn heal(&self) -> Result<()> {
        self.update_faults(|faults| faults.remove(|_| true))
    }

    /// Ends all faults at one host.
    ///
    /// # Errors
    /// The nftables rules cannot be loaded.
    pub fn heal_host(&self, host: &Host) -> Result<()> {
        self.update_faults(|faults| faults.remove(|fault| fault.affects(host)))
    }

    fn update_faults<T>(&self, change: impl FnOnce(&mut Faults) -> T) -> Result<()> {
        let mut faults = self.faults.lock().unwrap_or_else(PoisonError::into_inner);
        change(&mut faults);
        faults.apply(&self.switch)
    }
}

impl Drop for Lab {
    fn drop(&mut self) {
        for host in &self.hosts {
            // A host that fails to power off dies with the power thread.
            let _ = host.power_off();
        }
        self.switch.ip_batch_ignoring_errors("link del client\nlink del bmcs\n");
    }
}
