//! The fixture for cluster lifecycle tests.

use std::path::Path;
use std::time::Duration;

use rota_lab::{
    AvailabilityProbe, BootstrapOptions, Cluster, ExclusivityMonitor, Host, Lab, NAME_PORT, VIP,
    wait_until,
};

/// The timeout for waits.
pub const WAIT_TIMEOUT: Duration = Duration::from_secs(60);

/// A cluster with fencing and a virtual IP, a client, and a watch for a duplicate virtual IP.
pub struct ClusterFixture<'a> {
    pub lab: &'a Lab,
    pub cluster: Cluster<'a>,
    pub probe: AvailabilityProbe,
    vip_monitor: ExclusivityMonitor,
}

fn has_vip(proc_dir: &Path) -> bool {
    let routes = std::fs::read_to_string(proc_dir.join("net/fib_trie")).unwrap_or_default();
    routes.contains(&format!("-- {VIP}\n"))
}

impl<'a> ClusterFixture<'a> {
    pub fn start(lab: &'a Lab, options: BootstrapOptions<'_>) -> Self {
        Self::from_cluster(lab, Cluster::bootstrap_with(lab, options).expect("cluster"))
    }

    pub fn from_cluster(lab: &'a Lab, cluster: Cluster<'a>) -> Self {
        cluster.configure().expect("configuration");
        let probe = lab.probe(format!("{VIP}:{NAME_PORT}").parse().expect("address"));
        let vip_monitor = ExclusivityMonitor::start(lab.hosts(), &[("the address", has_vip)]);
        let fixture = Self { lab, cluster, probe: probe.expect("probe"), vip_monitor };
        fixture.restore_all_hosts();
        fixture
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
    pub fn vip_host(&self) -> &'a Host {
        let name = self.probe.wait_until_stable(WAIT_TIMEOUT).expect("the address answers");
        let host = self.lab.host(&name).expect("its host");
        assert!(self.has_vip(host), "the watch is blind");
        host
    }

    /// Whether the virtual IP is configured on a host.
    pub fn has_vip(&self, host: &Host) -> bool {
        host.init_proc_dir().is_some_and(|proc_dir| has_vip(&proc_dir))
    }

    /// Powers all hosts on, waits for an idle cluster, and asserts that the virtual IP was never duplicated.
    #[track_caller]
    pub fn restore_all_hosts(&self) {
        self.lab.hosts().iter().for_each(|host| host.power_on().expect("power"));
        for host in self.lab.hosts() {
            let is_healthy = || {
                let status = self.cluster.status(host).unwrap_or_default();
                let is_in = |node: &serde_json::Value| {
                    node["state"] == "online"
                        || node["witness"] == true && node["state"] == "standby"
                };
                let nodes = status["nodes"].as_array().into_iter().flatten();
                let count = nodes.filter(|node| is_in(node)).count();
                Ok(status["quorum"] == true && count == self.lab.hosts().len())
            };
            wait_until("all are members", WAIT_TIMEOUT, is_healthy).expect("all are back");
        }
        self.cluster.settle(self.host(1)).expect("idle");
        self.vip_host();
        self.assert_vip_exclusive();
    }

    #[track_caller]
    pub fn assert_vip_exclusive(&self) {
        assert_eq!(self.vip_monitor.violations(), [""; 0]);
    }

    /// Cuts the power of all hosts at once, so that none reacts to the others' loss.
    pub fn power_off_all(&self) {
        let on = || self.lab.hosts().iter().filter(|host| host.is_on());
        std::thread::scope(|scope| {
            on().for_each(|host| drop(scope.spawn(|| host.pause().expect("it stands still"))));
        });
        on().for_each(|host| host.power_off().expect("it is off"));
    }

    /// Commits a value that [`ClusterFixture::has_marker`] checks.
    #[track_caller]
    pub fn write_marker(&self, host: &Host, number: u64) {
        self.run(host, &format!("property set batch-limit={number}"));
    }

    pub fn has_marker(&self, host: &Host, number: u64) -> bool {
        self.run(host, "property config").contains(&format!("batch-limit={number}\n"))
    }

    /// A number of `/proc/PID/status` of a host's daemon.
    pub fn daemon_status_value(&self, host: &Host, field: &str) -> u64 {
        let line = format!(
            "awk '/^{field}:/ {{ print $2 }}' /proc/$(cat /run/rotad-supervised.pid)/status"
        );
        read_number(host, &line)
    }
}

/// The number that a shell command prints on a host.
#[track_caller]
pub fn read_number(host: &Host, line: &str) -> u64 {
    host.sh(line).expect(line).trim().parse().expect(line)
}
