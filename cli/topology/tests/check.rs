//! What `rota topology check` finds on a simulated host.

use std::collections::BTreeMap;
use std::net::IpAddr;

use rota_topology::check::{HostInspector, UnitFileState, find_problems};
use rota_topology::{Topology, example, generate};

const GLANCE_CONFIG: &str = "/etc/glance/glance-api.conf";

#[derive(Default)]
struct MockHost {
    files: BTreeMap<String, String>,
    units: BTreeMap<&'static str, UnitFileState>,
    active_unit: &'static str,
    missing_program: &'static str,
    loopback_name: &'static str,
    queues: &'static str,
}

impl MockHost {
    /// ctl1 of the collapsed example, correctly installed.
    fn installed() -> Self {
        let plan = generate(Topology::Collapsed, example(Topology::Collapsed)).unwrap();
        let own = plan.files.into_iter().filter(|file| file.host == "ctl1");
        let files = own.map(|file| (file.path.to_owned(), file.text)).collect();
        let mounts = "/dev/sda / ext4 rw 0 0\nnas:/images /var/lib/glance nfs4 rw 0 0\n";
        Self { files, ..Self::default() }.with_file("/proc/mounts", mounts)
    }

    fn with_file(mut self, path: &str, text: &str) -> Self {
        self.files.insert(path.to_owned(), text.to_owned());
        self
    }

    fn with_listener(self, socket: &str) -> Self {
        self.with_file(
            "/proc/net/tcp",
            &format!("sl local rem st\n 0: {socket} 00000000:0000 0A 0:0\n"),
        )
    }

    fn problems(&self) -> Vec<String> {
        find_problems(Topology::Collapsed, example(Topology::Collapsed), "ctl1", self)
            .unwrap()
            .unwrap()
    }
}

impl HostInspector for MockHost {
    fn read(&self, path: &str) -> Result<Option<String>, String> {
        Ok(self.files.get(path).cloned())
    }

    fn list(&self, directory: &str) -> Vec<String> {
        let is_inside = |path: &&String| path.rsplit_once('/').unwrap().0 == directory;
        self.files.keys().filter(is_inside).cloned().collect()
    }

    fn real_path(&self, path: &str) -> String {
        path.to_owned()
    }

    fn has_program(&self, name: &str) -> bool {
        name != self.missing_program
    }

    fn unit(&self, name: &str) -> Result<UnitFileState, String> {
        let usual = match name {
            "openvswitch-switch" => UnitFileState::Enabled,
            "mariadb" => UnitFileState::Masked,
            _ => UnitFileState::Disabled,
        };
        Ok(self.units.get(name).copied().unwrap_or(usual))
    }

    fn is_unit_active(&self, name: &str) -> bool {
        name == self.active_unit
    }

    fn resolve(&self, name: &str) -> Vec<IpAddr> {
        let address = name.replace("ctl", "10.3.1.1");
        vec![if name == self.loopback_name { "127.0.1.1" } else { &address }.parse().unwrap()]
    }

    fn queues(&self) -> Result<String, String> {
        Ok(self.queues.to_owned())
    }
}

#[test]
fn a_correct_host_has_no_problems() {
    let queues = "a\tquorum\t\nreply_1\tclassic\t\na_fanout_2\tclassic\t\nb\tclassic\t[<rabbit@ctl2.1.2.0>]\n";
    let ceph = "[DEFAULT]\nenabled_backends = fast:rbd\nbind_host = 10.3.1.11\n";
    for host in [
        MockHost::installed().with_listener("0B01030A:1388"),
        MockHost { active_unit: "keystone", ..MockHost::installed() },
        MockHost { queues, ..MockHost::installed() }.with_listener("0B01030A:1628"),
        MockHost::installed()
            .with_file("/proc/mounts", "/dev/sda / ext4 rw 0 0\n")
            .with_file(GLANCE_CONFIG, ceph),
    ] {
        assert_eq!(host.problems(), [""; 0]);
    }
}

fn problems_with(spec: &str, host: &MockHost) -> String {
    find_problems(Topology::Collapsed, spec, "ctl1", host).unwrap().unwrap().join("\n")
}

#[test]
fn volume_backends_must_suit_the_mode() {
    let (nfs, rbd) = ("cinder.volume.drivers.nfs.NfsDriver", "cinder.volume.drivers.rbd.RBDDriver");
    for (mode, section, driver, missing_program, expected) in [
        ("passive", "a", nfs, "", None),
        ("passive", "a", nfs, "mount.nfs", Some("needs mount.nfs")),
        ("passive", "unused", nfs, "", Some("uses LVM")),
        ("active", "backend_defaults", nfs, "", Some("does not support active/active")),
        ("active", "a", rbd, "", None),
    ] {
        let spec = format!("{}[volumes]\nmode = 'active-{mode}'", example(Topology::Collapsed));
        let text =
            format!("[DEFAULT]\nenabled_backends = a\n[{section}]\nvolume_driver = {driver}\n");
        let host = MockHost { missing_program, ..MockHost::installed() };
        let problems = problems_with(&spec, &host.with_file("/etc/cinder/cinder.conf", &text));
        let found = problems.split_once("backend 'a' ").map(|(_, rest)| rest);
        assert_eq!(found.is_some(), expected.is_some(), "{problems}");
        assert!(found.unwrap_or_default().starts_with(expected.unwrap_or_default()), "{problems}");
    }
}

#[test]
fn replicated_reply_queues_need_a_lock_path() {
    let text = "[oslo_concurrency]\nlock_path = /var/lock/x\n";
    let host = MockHost::installed()
        .with_file("/etc/nova/nova.conf", text)
        .with_file("/usr/share/neutron/neutron-dist.conf", text);
    let problems = problems_with(&example(Topology::Collapsed).replace("zed", "2024.1"), &host);
    let reported: Vec<&str> = problems.lines().filter(|line| line.contains("lock_path")).collect();
    assert!(matches!(reported[..], [line] if line.ends_with("/cinder.conf")), "{problems}");
}

#[test]
fn active_active_volumes_need_a_working_etcd_client() {
    let spec = format!("{}[volumes]\nmode = 'active-active'", example(Topology::Collapsed));
    let is_reported = |version: &str| {
        let path = format!("/usr/lib/python3/dist-packages/etcd3gw-{version}.egg-info");
        let host = MockHost::installed().with_file(&path, "");
        let problems = find_problems(Topology::Collapsed, &spec, "ctl1", &host).unwrap().unwrap();
        problems.concat().contains("etcd3gw")
    };
    assert_eq!(["2.0.0", "2.1.0"].map(is_reported), [true, false]);
}

#[test]
fn each_fault_is_reported_once() {
    let unit = |name, state| MockHost { units: [(name, state)].into(), ..MockHost::installed() };
    let file = |path, text| MockHost::installed().with_file(path, text);
    let mut without_file = MockHost::installed();
    without_file.files.remove("/etc/default/keystone");
    let classic = MockHost { queues: "scheduler\tclassic\t[]\n", ..MockHost::installed() };
    let local_store =
        "[DEFAULT]\nenabled_backends = a:file\n[a]\nfilesystem_store_datadir = /var/lib/glance2";
    for (host, expected) in [
        (without_file, "/etc/default/keystone is missing"),
        (file("/etc/haproxy/haproxy.cfg", "global"), "haproxy.cfg differs"),
        (unit("nova-api", UnitFileState::Missing), "nova-api is missing"),
        (unit("mariadb", UnitFileState::Missing), "mariadb is missing"),
        (unit("haproxy", UnitFileState::Enabled), "haproxy starts at boot"),
        (unit("mariadb", UnitFileState::Enabled), "mariadb is not masked"),
        (unit("mariadb", UnitFileState::Disabled), "mariadb is not masked"),
        (MockHost { active_unit: "mariadb", ..MockHost::installed() }, "mariadb is running"),
        (unit("openvswitch-switch", UnitFileState::Disabled), "Open vSwitch does not start"),
        (MockHost { missing_program: "keepalived", ..MockHost::installed() }, "need keepalived"),
        (file("/etc/neutron/neutron.conf", "[DEFAULT]\nl3_ha = False"), "sets 'l3_ha'"),
        (
            file("/etc/neutron/metadata_agent.ini", "[DEFAULT]\nnova_metadata_host = a"),
            "sets 'nova_metadata_host'",
        ),
        (unit("keystone", UnitFileState::Masked), "keystone is masked"),
        (MockHost { missing_program: "socat", ..MockHost::installed() }, "needs socat"),
        (
            MockHost { loopback_name: "ctl1", ..MockHost::installed() },
            "ctl1 does not resolve to 10.3.1.11",
        ),
        (
            MockHost::installed().with_listener("00000000:1388"),
            "port 5000 of all addresses, which collides",
        ),
        (
            MockHost::installed().with_listener("00000000:11D7"),
            "port 4567 of all addresses, which exposes",
        ),
        (file("/etc/apache2/sites-enabled/a.conf", "#Listen 81\nListen 80\n"), "'Listen 80' in"),
        (classic.with_listener("0B01030A:1628"), "queues: 1, such as 'scheduler'"),
        (file("/proc/mounts", "/dev/sda / ext4 rw 0 0\n"), "images in /var/lib/glance/images"),
        (file(GLANCE_CONFIG, local_store), "images in /var/lib/glance2"),
        (file("/etc/nova/nova.conf", "[database]\nconnection = sqlite://"), "sets 'connection'"),
        (file("/etc/cinder/cinder.conf", "[DEFAULT]\nhost = cloud"), "all schedulers one name"),
        (
            file("/etc/default/nova-consoleproxy", "NOVA_CONSOLE_PROXY_TYPE=spicehtml5"),
            "would exit",
        ),
    ] {
        let found = host.problems();
        assert!(matches!(&found[..], [one] if one.contains(expected)), "{expected}: {found:?}");
    }
}

#[test]
fn a_unit_of_another_tier_must_be_masked_or_missing() {
    use UnitFileState::{Disabled, Enabled, Masked, Missing};
    for (state, is_reported) in
        [(Enabled, true), (Disabled, true), (Masked, false), (Missing, false)]
    {
        let host = MockHost { units: [("keystone", state)].into(), ..MockHost::default() };
        let problems = find_problems(Topology::Mixed, example(Topology::Mixed), "net1", &host);
        let problems = problems.unwrap().unwrap().join("\n");
        assert_eq!(problems.contains("the unit keystone"), is_reported, "{state:?}: {problems}");
    }
}
