//! The fixture for cluster lifecycle tests.

use std::path::Path;
use std::time::Duration;

use rota_lab::{Cluster, Founding, Host, Lab, NAME_PORT, Probe, VIP, Watch, wait_until};

/// The timeout for waits.
pub const SOON: Duration = Duration::from_secs(60);

/// A cluster with fencing and a virtual IP, a client, and a watch for a duplicate virtual IP.
pub struct Life<'a> {
    pub lab: &'a Lab,
    pub cluster: Cluster<'a>,
    pub probe: Probe,
    watch: Watch,
}

fn has_address(process: &Path) -> bool {
    let routes = std::fs::read_to_string(process.join("net/fib_trie")).unwrap_or_default();
    routes.contains(&format!("-- {VIP}\n"))
}

impl<'a> Life<'a> {
    pub fn begin(lab: &'a Lab, founding: Founding<'_>) -> Self {
        Self::of(lab, Cluster::form_as(lab, founding).expect("cluster"))
    }

    pub fn of(lab: &'a Lab, cluster: Cluster<'a>) -> Self {
        cluster.configure().expect("configuration");
        let probe = lab.probe(format!("{VIP}:{NAME_PORT}").parse().expect("address"));
        let watch = Watch::over(lab.hosts(), &[("the address", has_address)]);
        let life = Self { lab, cluster, probe: probe.expect("probe"), watch };
        life.whole();
        life
    }

    /// The host of this number.
    pub fn host(&self, number: usize) -> &'a Host {
        &self.lab.hosts()[number - 1]
    }

    /// Runs a `rota` command that must succeed.
    #[track_caller]
    pub fn run(&self, host: &Host, line: &str) -> String {
        self.cluster.run(host, line).expect(line)
    }

    /// The host that answers at the virtual IP.
    #[track_caller]
    pub fn holder(&self) -> &'a Host {
        let name = self.probe.steady(SOON).expect("the address answers");
        let host = self.lab.host(&name).expect("its host");
        assert!(self.holds(host), "the watch is blind");
        host
    }

    /// Whether the virtual IP is configured on a host.
    pub fn holds(&self, host: &Host) -> bool {
        host.first_process().is_some_and(|process| has_address(&process))
    }

    /// Powers all hosts on, waits for an idle cluster, and asserts that the virtual IP was never duplicated.
    #[track_caller]
    pub fn whole(&self) {
        self.lab.hosts().iter().for_each(|host| host.power_on().expect("power"));
        for host in self.lab.hosts() {
            let is_whole = || {
                let status = self.cluster.status(host).unwrap_or_default();
                let is_in = |node: &serde_json::Value| {
                    node["state"] == "online"
                        || node["witness"] == true && node["state"] == "standby"
                };
                let nodes = status["nodes"].as_array().into_iter().flatten();
                let count = nodes.filter(|node| is_in(node)).count();
                Ok(status["quorum"] == true && count == self.lab.hosts().len())
            };
            wait_until("all are members", SOON, is_whole).expect("all are back");
        }
        self.cluster.settle(self.host(1)).expect("idle");
        self.holder();
        self.never_two();
    }

    #[track_caller]
    pub fn never_two(&self) {
        assert_eq!(self.watch.found(), [""; 0]);
    }

    /// Cuts the power of all hosts at once, so that none reacts to the others' loss.
    pub fn blackout(&self) {
        let on = || self.lab.hosts().iter().filter(|host| host.is_on());
        std::thread::scope(|scope| {
            on().for_each(|host| drop(scope.spawn(|| host.pause().expect("it stands still"))));
        });
        on().for_each(|host| host.power_off().expect("it is off"));
    }

    /// Commits a value that [`Life::has`] checks.
    #[track_caller]
    pub fn write(&self, host: &Host, number: u64) {
        self.run(host, &format!("property set batch-limit={number}"));
    }

    pub fn has(&self, host: &Host, number: u64) -> bool {
        self.run(host, "property config").contains(&format!("batch-limit={number}\n"))
    }

    /// A number of `/proc/PID/status` of a host's daemon.
    pub fn of_daemon(&self, host: &Host, field: &str) -> u64 {
        let line = format!(
            "awk '/^{field}:/ {{ print $2 }}' /proc/$(cat /run/rotad-supervised.pid)/status"
        );
        number(host, &line)
    }
}

/// The number that a shell command prints on a host.
#[track_caller]
pub fn number(host: &Host, line: &str) -> u64 {
    host.sh(line).expect(line).trim().parse().expect(line)
}
