//! One member, node1, whose other hosts are remote nodes.

use std::time::Duration;

use rota_lab::{BootstrapOptions, Cluster, Host, Lab, wait_until};

const TIMEOUT: Duration = Duration::from_secs(240);

pub struct RemoteSite<'a> {
    pub lab: &'a Lab,
    pub cluster: Cluster<'a>,
    pub member: &'a Host,
}

impl<'a> RemoteSite<'a> {
    /// A cluster with fence devices and no services.
    pub fn new(lab: &'a Lab) -> Self {
        let options =
            BootstrapOptions { remotes: lab.hosts().len() - 1, ..BootstrapOptions::default() };
        let site = Self {
            lab,
            cluster: Cluster::bootstrap_with(lab, options).unwrap(),
            member: &lab.hosts()[0],
        };
        site.cluster.configure().unwrap();
        site.run("resource delete front");
        site.run("property set remote-timeout=10s");
        for host in site.remotes() {
            site.cluster.add_remote(host, &format!("10.10.0.{}", 10 + host.number())).unwrap();
        }
        site
    }

    pub fn remotes(&self) -> impl Iterator<Item = &'a Host> {
        self.lab.hosts()[1..].iter().map(AsRef::as_ref)
    }

    #[track_caller]
    pub fn run(&self, line: &str) -> String {
        self.cluster.run(self.member, line).unwrap()
    }

    /// Creates the resource `id`, whose `definition` makes it a clone, and runs it on the remote nodes.
    pub fn clone_on_remotes(&self, id: &str, definition: &str) {
        self.run(&format!("resource create {id} {definition} --disabled"));
        self.run(&format!("constraint location {id}-clone rule resource-discovery=never score=-INFINITY #kind ne remote"));
        self.run(&format!("resource enable {id}-clone"));
    }

    #[track_caller]
    pub fn wait_for(&self, description: &str, mut predicate: impl FnMut() -> bool) {
        let result = wait_until(description, TIMEOUT, || {
            std::thread::sleep(Duration::from_millis(700));
            Ok(predicate())
        });
        assert!(
            result.is_ok(),
            "{description}\n{}{}",
            self.run("status"),
            self.run("events --limit 60")
        );
    }

    /// Cuts the member's power for the duration of `outage`. No operation may fail, and no remote node may be fenced.
    pub fn assert_survives_outage(&self, outage: impl FnOnce()) {
        self.run("resource cleanup");
        self.run("wait --timeout 240");
        let boots = self.lab.boot_counts();
        self.member.power_off().unwrap();
        outage();
        self.member.power_on().unwrap();
        for host in self.remotes() {
            self.wait_for("the remote nodes reconnect", || {
                self.cluster.status(host).is_ok_and(|it| it["quorum"] == true)
            });
        }
        self.run("wait --timeout 240");
        assert_eq!(self.cluster.status(self.member).unwrap()["failures"], serde_json::json!([]));
        assert_eq!(self.lab.boot_counts()[1..], boots[1..]);
    }
}
