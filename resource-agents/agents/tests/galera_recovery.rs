//! Tests `ocf:rota:galera-recovery` with a mock system container, such as LXC's. `tests/kolla` has real servers.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;
use std::process::Command;

use tempfile::TempDir;

const SUCCESS: i32 = 0;
const NOT_CONFIGURED: i32 = 6;
const NOT_RUNNING: i32 = 7;
const DEGRADED: i32 = 190;

/// The container's systemd has given up on the unit, whose server has crashed.
const CONTAINER: &str = r#"
[ "$1" = "my container" ] || exit 1
case "$2 $3" in
"systemctl show") cat unit ;;
"systemctl stop") echo ActiveState=inactive >unit ;;
"systemctl start") echo ActiveState=activating >unit ;;
mariadbd*) echo "WSREP: Recovered position: u:7" ;;
"mariadb "*) grep -q activating unit && [ -e data/gvwstate.dat ] && printf 'wsrep_cluster_status\tPrimary\n' ;;
esac"#;

const ATTRD_UPDATER: &str = r#"
case "$*" in
*"-state -Q -A") echo "name=\"n\" host=\"b\" value=\"$(cat peer)\"" ;;
*"-state -U"*) echo "$5" >own ;;
esac"#;

/// The instance on `b` is in maintenance, which does not concern `a`.
const CRM_MON: &str = r#"
echo "<resource id=\"default\" managed=\"false\"><node name=\"b\" id=\"2\"/></resource>"
echo "<resource id=\"default\" managed=\"$(cat managed)\"><node name=\"a\" id=\"1\"/></resource>""#;

/// Node `a`, whose peer is `b`.
struct Node(TempDir);

impl Node {
    fn new() -> Self {
        let node = Self(tempfile::tempdir().unwrap());
        let members = "printf '1 a member\\n2 b member\\n'";
        for (name, script) in [
            ("attach", CONTAINER),
            ("attrd_updater", ATTRD_UPDATER),
            ("crm_node", members),
            ("crm_mon", CRM_MON),
        ] {
            node.write(name, &format!("#!/bin/sh\n{script}\n"));
            fs::set_permissions(node.path(name), fs::Permissions::from_mode(0o755)).unwrap();
        }
        fs::create_dir_all(node.path("data/mysql")).unwrap();
        node.write("data/grastate.dat", "uuid: u\nseqno: -1\n");
        node.write("data/gvwstate.dat", "an old view");
        node.write("unit", "ActiveState=failed");
        node.write("peer", "");
        node.write("managed", "true");
        node
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.path(name), text).unwrap();
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap().trim().to_owned()
    }

    /// The exit code and the standard error.
    fn run_with(&self, action: &str, parameters: &[(&str, &str)]) -> (i32, String) {
        let directory = self.0.path().display();
        let mut agent = Command::new(env!("CARGO_BIN_EXE_rota-agent"));
        agent.args(["galera-recovery", action]).current_dir(self.0.path());
        agent.env("PATH", format!("{directory}:/usr/bin:/bin")).env("HA_RSCTMP", self.0.path());
        agent.env("OCF_RESKEY_datadir", self.path("data"));
        let common = [
            ("nodes", "a,b"),
            ("grace", "0"),
            ("command_prefix", "attach 'my container'"),
            ("CRM_meta_on_node", "a"),
            ("CRM_meta_interval", "10000"),
        ];
        for (name, value) in common.iter().chain(parameters) {
            agent.env(format!("OCF_RESKEY_{name}"), value);
        }
        let output = agent.output().unwrap();
        (output.status.code().unwrap(), String::from_utf8(output.stderr).unwrap())
    }

    fn run(&self, action: &str) -> i32 {
        self.run_with(action, &[]).0
    }

    /// Starts a recovery that cannot end, so that the agent keeps the unit stopped.
    fn hold(&self) {
        self.write("peer", "electing,another-cluster:3,tb,");
        assert_eq!(self.run("start"), SUCCESS);
        assert_eq!(self.run("monitor"), DEGRADED);
        assert_eq!(self.read("unit"), "ActiveState=inactive");
        assert!(!self.path("data/gvwstate.dat").exists());
    }
}

#[test]
fn the_unit_starts_with_its_own_view_once_the_peer_has_voted() {
    let node = Node::new();
    node.hold();
    let own = node.read("own");
    let token = own.strip_prefix("electing,u:7,").unwrap().trim_end_matches(',');
    node.write("peer", &format!("electing,u:6,tb,{token}"));
    node.run("monitor");
    assert_eq!(node.read("data/gvwstate.dat").matches("member: ").count(), 1);
    assert_eq!(node.read("own"), "primary");
}

#[test]
fn an_unmanaged_resource_begins_no_recovery() {
    let node = Node::new();
    node.write("peer", "down");
    node.write("managed", "false");
    assert_eq!(node.run("start"), SUCCESS);
    let (code, warning) = node.run_with("monitor", &[]);
    assert!(code == DEGRADED && warning.contains("unmanaged"), "{warning}");
    assert_eq!(node.read("unit"), "ActiveState=failed");
    assert_eq!([node.read("data/gvwstate.dat"), node.read("own")], ["an old view", "busy"]);
}

#[test]
fn an_unmanaged_resource_leaves_a_begun_recovery_as_it_is() {
    let node = Node::new();
    node.hold();
    node.write("managed", "false");
    node.write("peer", "busy");
    node.write("data/gvwstate.dat", "the administrator's view");
    node.run("monitor");
    assert_eq!(node.read("unit"), "ActiveState=inactive");
    assert_eq!(node.read("data/gvwstate.dat"), "the administrator's view");
    node.write("managed", "true");
    node.run("monitor");
    assert_eq!(node.read("unit"), "ActiveState=activating");
}

#[test]
fn a_changed_warning_follows_one_success() {
    let node = Node::new();
    assert_eq!(node.run("monitor"), NOT_RUNNING);
    assert_eq!(node.run("start"), SUCCESS);
    let (code, warning) = node.run_with("monitor", &[]);
    assert_eq!(code, DEGRADED);
    assert!(
        warning.contains("waiting for b") && warning.contains("-bootstrap -U yes"),
        "{warning}"
    );
    assert_eq!(node.run("monitor"), DEGRADED);
    node.write("peer", "stopped");
    assert_eq!([node.run("monitor"), node.run("monitor")], [SUCCESS, DEGRADED]);
    assert_eq!(node.read("unit"), "ActiveState=failed");
}

#[test]
fn a_stop_returns_the_unit_even_without_the_cluster() {
    let node = Node::new();
    node.hold();
    fs::remove_file(node.path("crm_node")).unwrap();
    node.write("attrd_updater", "#!/bin/sh\nexit 1");
    assert_eq!(node.run("stop"), SUCCESS);
    assert_eq!(node.read("unit"), "ActiveState=activating");
    assert_eq!(node.run("monitor"), NOT_RUNNING);
}

#[test]
fn wrong_parameters_fail_the_start_but_never_the_stop() {
    let node = Node::new();
    for wrong in [("nodes", ","), ("kolla", "podman"), ("datadir", "data"), ("grace", "soon")] {
        assert_eq!(node.run("start"), SUCCESS);
        let (code, reason) = node.run_with("start", &[wrong]);
        assert_eq!(code, NOT_CONFIGURED);
        assert!(reason.contains(wrong.0), "{reason}");
        assert_eq!(node.run_with("stop", &[wrong]).0, SUCCESS);
    }
}
