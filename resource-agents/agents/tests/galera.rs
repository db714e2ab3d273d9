//! Tests `ocf:rota:galera` with shell mocks of the server and the cluster tools (`galera/tools.sh`).

mod eviction;

use std::fs;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use rota_test_programs::skip;
use rota_test_programs::write_program;
use tempfile::TempDir;

const CLUSTER_UUID: &str = "ea5c12e6-fb05-11f1-87e4-6a6b7561996d";

/// Three nodes; what runs on them ends with the test.
struct Cluster(TempDir);

impl Cluster {
    /// Nodes that crashed at these sequence numbers.
    fn after_a_crash(seqnos: [u64; 3]) -> Self {
        let all = Self(tempfile::tempdir().unwrap());
        let bin = all.path("bin");
        fs::create_dir(&bin).unwrap();
        for tool in ["attrd_updater", "crm_attribute", "crm_node", "mariadb", "mariadbd"] {
            write_program(&bin.join(tool), include_str!("galera/tools.sh"));
        }
        for (number, seqno) in seqnos.into_iter().enumerate() {
            let data = all.path(&format!("node{}/data", number + 1));
            fs::create_dir_all(data.join("mysql")).unwrap();
            fs::write(data.join("position"), format!("{CLUSTER_UUID}:{seqno}")).unwrap();
            all.write_grastate(&format!("node{}", number + 1), CLUSTER_UUID);
        }
        all
    }

    /// Writes the `grastate.dat` of a running or crashed node.
    fn write_grastate(&self, node: &str, uuid: &str) {
        let text = format!("version: 2.1\nuuid:    {uuid}\nseqno:   -1\nsafe_to_bootstrap: 0\n");
        fs::write(self.path(node).join("data/grastate.dat"), text).unwrap();
    }

    fn path(&self, relative: &str) -> PathBuf {
        self.0.path().join(relative)
    }

    fn command(&self, node: &str, action: &str) -> Command {
        let own = |file: &str| self.path(node).join(file);
        let user = nix::unistd::User::from_uid(nix::unistd::getuid()).unwrap().unwrap();
        let path = format!("{}:{}", self.path("bin").display(), std::env::var("PATH").unwrap());
        let mut command = Command::new(env!("CARGO_BIN_EXE_rota-agent"));
        command
            .args(["galera", action])
            .env("PATH", path)
            .env("STORE", self.path("store"))
            .env("HA_RSCTMP", own("run"))
            .env("OCF_RESOURCE_INSTANCE", "db:0")
            .env("OCF_RESKEY_CRM_meta_on_node", node)
            .env("OCF_RESKEY_CRM_meta_timeout", "120000")
            .env("OCF_RESKEY_CRM_meta_interval", "10000")
            .env("OCF_RESKEY_CRM_meta_notify_type", "post")
            .env("OCF_RESKEY_wsrep_cluster_address", "gcomm://node1,node2,node3")
            .env("OCF_RESKEY_user", user.name)
            .env("OCF_RESKEY_datadir", own("data"))
            .env("OCF_RESKEY_log", own("log"))
            .env("OCF_RESKEY_socket", own("socket"))
            .env("OCF_RESKEY_pid", own("pid"))
            .stderr(Stdio::null());
        command
    }

    /// The exit codes of an action that runs on these nodes at the same time.
    fn run(&self, nodes: &[&str], action: &str) -> Vec<i32> {
        let calls: Vec<Child> =
            nodes.iter().map(|node| self.command(node, action).spawn().unwrap()).collect();
        calls.into_iter().map(|mut call| call.wait().unwrap().code().unwrap()).collect()
    }

    /// The nodes that have a promotion score.
    fn promotable_nodes(&self) -> Vec<String> {
        let scores = fs::read_dir(self.path("store/score")).into_iter().flatten().flatten();
        let mut nodes: Vec<String> =
            scores.map(|score| score.file_name().into_string().unwrap()).collect();
        nodes.sort();
        nodes
    }

    /// A cluster with all nodes promoted.
    fn all_promoted() -> Self {
        let cluster = Self::after_a_crash([5, 9, 8]);
        for action in ["start", "notify", "promote"] {
            assert_eq!(cluster.run(&ALL, action), [0, 0, 0], "{action}");
        }
        cluster
    }

    /// Sets the bootstrap override, like `attrd_updater -n db-found -U yes -N NODE`.
    fn force_bootstrap(&self, node: &str) -> PathBuf {
        let override_file = self.path("store/db-found").join(node);
        fs::create_dir_all(self.path("store/db-found")).unwrap();
        fs::write(&override_file, "yes").unwrap();
        override_file
    }

    /// The options of a node's server.
    fn server_options(&self, node: &str) -> String {
        fs::read_to_string(self.path(node).join("data/started")).unwrap_or_default()
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        self.run(&["node1", "node2", "node3"], "stop");
    }
}

const ALL: [&str; 3] = ["node1", "node2", "node3"];

#[test]
fn newest_node_bootstraps_after_a_full_crash() {
    let cluster = Cluster::after_a_crash([5, 9, 8]);
    assert_eq!(cluster.run(&ALL, "start"), [0, 0, 0]);
    assert_eq!(cluster.run(&ALL, "notify"), [0, 0, 0]);
    assert_eq!(cluster.promotable_nodes(), ALL);
    assert_eq!(cluster.run(&ALL, "promote"), [0, 0, 0]);
    assert_eq!(cluster.run(&ALL, "monitor"), [8, 8, 8]);
    let bootstrapped = ALL.map(|node| cluster.server_options(node).contains("--wsrep-new-cluster"));
    assert_eq!(bootstrapped, [false, true, false]);
    assert!(
        cluster
            .server_options("node1")
            .contains(&format!("--wsrep-start-position={CLUSTER_UUID}:5"))
    );

    assert_eq!(cluster.run(&ALL, "stop"), [0, 0, 0]);
    assert_eq!(cluster.run(&ALL, "monitor"), [7, 7, 7]);
}

#[test]
fn no_promotion_until_every_node_reports_its_position() {
    let cluster = Cluster::after_a_crash([5, 9, 8]);
    let here = ["node1", "node2"];
    assert_eq!(cluster.run(&here, "start"), [0, 0]);
    assert_eq!(cluster.run(&here, "notify"), [0, 0]);
    assert_eq!(cluster.run(&here, "monitor"), [0, 0]);
    assert!(cluster.promotable_nodes().is_empty());
    // Plain `attrd_updater` may be another cluster manager's tool, which would report success without effect.
    let monitor = cluster.command("node1", "monitor").stderr(Stdio::piped()).output().unwrap();
    let stderr = String::from_utf8_lossy(&monitor.stderr);
    assert!(stderr.contains("rota compat attrd_updater -n db-found -U yes -N NODE"), "{stderr}");

    let wrong = cluster.force_bootstrap("node1");
    for _ in 0..3 {
        assert_eq!(cluster.run(&here, "notify"), [0, 0]);
    }
    assert!(cluster.promotable_nodes().is_empty(), "node2 has newer data");
    fs::remove_file(wrong).unwrap();
    let override_file = cluster.force_bootstrap("node2");
    assert_eq!(cluster.run(&here, "notify"), [0, 0]);
    assert_eq!(cluster.run(&here, "notify"), [0, 0]);
    assert_eq!(cluster.promotable_nodes(), here);
    assert_eq!(cluster.run(&here, "promote"), [0, 0]);
    let bootstrap_options = cluster.server_options("node2");
    assert!(bootstrap_options.contains("--wsrep-new-cluster"));
    assert!(
        !bootstrap_options.contains("--wsrep-start-position"),
        "node3 may have more of this history"
    );
    assert!(!cluster.path("node2/data/grastate.dat").exists());
    assert!(!override_file.exists(), "the word is for one time");

    // Simulate an override that could not be cleared at once.
    cluster.force_bootstrap("node2");
    assert_eq!(cluster.run(&here, "monitor"), [8, 8]);
    assert!(!override_file.exists());
}

#[test]
fn incomplete_data_never_replaces_complete_data() {
    let cluster = Cluster::after_a_crash([9, 9, 8]);
    cluster.write_grastate("node1", "00000000-0000-0000-0000-000000000000");
    for action in ["start", "notify", "promote"] {
        assert_eq!(cluster.run(&ALL, action), [0, 0, 0], "{action}");
    }
    let bootstrapped = ALL.map(|node| cluster.server_options(node).contains("--wsrep-new-cluster"));
    assert_eq!(bootstrapped, [false, true, false]);
    assert!(
        !cluster.server_options("node1").contains("--wsrep-start-position"),
        "it has to copy all"
    );
}

/// `grastate.dat` then looks the same as during a state transfer.
#[test]
fn newest_node_bootstraps_after_a_crash_during_ddl() {
    let cluster = Cluster::after_a_crash([5, 9, 8]);
    cluster.write_grastate("node2", "00000000-0000-0000-0000-000000000000");
    fs::write(cluster.path("node2/data.rota"), "served\n").unwrap();
    let fault = cluster.path("node2/data/fault");
    fs::write(&fault, "[ERROR] mariadbd: unknown variable 'big=1'").unwrap();
    assert_eq!(cluster.run(&["node2"], "start"), [1], "that is no reason to throw all away");
    fs::remove_file(fault).unwrap();
    for action in ["start", "notify", "promote"] {
        assert_eq!(cluster.run(&ALL, action), [0, 0, 0], "{action}");
    }
    let bootstrap_options = cluster.server_options("node2");
    assert!(bootstrap_options.contains("--wsrep-new-cluster"));
    assert!(!bootstrap_options.contains("--wsrep-start-position"), "the others have to copy all");
}

/// Regression: a wrong option caused a full state transfer, which discarded a good copy of the data.
#[test]
fn recovery_error_without_corruption_keeps_the_data() {
    for (fault, code) in [
        ("[ERROR] mariadbd: Error while setting value 'big' to 'innodb-buffer-pool-size'", 1),
        ("[ERROR] InnoDB: Plugin initialization aborted with error Data structure corruption", 0),
    ] {
        let cluster = Cluster::after_a_crash([5, 9, 8]);
        fs::write(cluster.path("node1/data/fault"), fault).unwrap();
        fs::create_dir_all(cluster.path("store/db-galera")).unwrap();
        fs::write(cluster.path("store/db-galera/node2"), "serves").unwrap();
        assert_eq!(cluster.run(&["node1"], "start"), [code], "{fault}");
    }
}

#[test]
fn a_node_without_a_database_waits_for_the_others() {
    let cluster = Cluster::after_a_crash([5, 9, 8]);
    fs::remove_dir_all(cluster.path("node1/data")).unwrap();
    for action in ["start", "notify", "promote"] {
        assert_eq!(cluster.run(&ALL, action), [0, 0, 0], "{action}");
    }
    // Without this file, an interrupted state transfer would look like the node's own data.
    let grastate = fs::read_to_string(cluster.path("node1/data/grastate.dat")).unwrap();
    assert!(grastate.contains("uuid:    00000000-"), "{grastate}");
}

/// Regression: a disk was not mounted after a full outage. The other nodes bootstrapped without this node's newest
/// transactions, and the divergence went unnoticed when the disk returned.
#[test]
fn missing_data_blocks_the_bootstrap() {
    let cluster = Cluster::all_promoted();
    assert_eq!(cluster.run(&ALL, "stop"), [0, 0, 0]);
    fs::remove_dir_all(cluster.path("node2/data/mysql")).unwrap();
    assert_eq!(cluster.run(&ALL, "start"), [0, 1, 0]);
    let others = ["node1", "node3"];
    assert_eq!(cluster.run(&others, "notify"), [0, 0]);
    assert!(cluster.promotable_nodes().is_empty(), "node2 may have had the newest");

    fs::remove_file(cluster.path("node2/data.rota")).unwrap();
    assert_eq!(cluster.run(&["node2"], "start"), [0]);
    assert_eq!(cluster.run(&ALL, "notify"), [0, 0, 0]);
    assert_eq!(cluster.promotable_nodes(), ALL);
}

#[test]
fn missing_data_is_copied_from_a_running_node() {
    let cluster = Cluster::all_promoted();
    assert_eq!(cluster.run(&["node1"], "stop"), [0]);
    fs::remove_dir_all(cluster.path("node1/data/mysql")).unwrap();
    for action in ["start", "notify", "promote"] {
        assert_eq!(cluster.run(&["node1"], action), [0], "{action}");
    }
    // The data may still exist on an unmounted disk.
    assert_eq!(cluster.run(&["node1"], "stop"), [0]);
    fs::write(cluster.path("node1/data.rota"), "served, on a disk of its own\n").unwrap();
    assert_eq!(cluster.run(&["node1"], "start"), [1]);
}

/// Regression: the agent's default `datadir` differed from the server's, so an empty cluster was bootstrapped.
#[test]
fn default_datadir_must_match_the_server_configuration() {
    let cluster = Cluster::after_a_crash([5, 9, 8]);
    let tool = "#!/bin/sh\necho --datadir=/srv/databases\n";
    write_program(&cluster.path("bin/my_print_defaults"), tool);
    let start = cluster.command("node1", "start").env_remove("OCF_RESKEY_datadir").status();
    assert_eq!(start.unwrap().code(), Some(2));
    // An explicit `datadir` is not checked.
    assert_eq!(cluster.run(&["node1"], "start"), [0]);
}

#[test]
fn removed_node_in_the_address_is_not_a_fatal_error() {
    let cluster = Cluster::after_a_crash([5, 9, 8]);
    let start = |node: &str| {
        let mut command = cluster.command(node, "start");
        command.env("OCF_RESKEY_wsrep_cluster_address", "gcomm://node1,node2,node3,removed");
        command.status().unwrap().code().unwrap()
    };
    assert_eq!(start("node1"), 2, "6 would end the servers of all hosts");
    fs::create_dir_all(cluster.path("store/db-galera")).unwrap();
    fs::write(cluster.path("store/db-galera/node2"), "serves").unwrap();
    assert_eq!(start("node1"), 0);
}

#[test]
fn server_that_refuses_the_query_is_alive() {
    let cluster = Cluster::all_promoted();
    for node in ALL {
        fs::write(cluster.path(node).join("data/refuses"), "").unwrap();
    }
    assert_eq!(cluster.run(&ALL, "monitor"), [8, 8, 8]);
    // MariaDB before 10.9 has no status file, so the server may be partitioned.
    fs::remove_file(cluster.path("node1/data/wsrep_status.json")).unwrap();
    assert_eq!(cluster.run(&ALL, "monitor"), [191, 8, 8]);
}

#[test]
fn failed_joiner_does_not_block_other_nodes() {
    let cluster = Cluster::after_a_crash([5, 9, 8]);
    assert_eq!(cluster.run(&ALL, "start"), [0, 0, 0]);
    assert_eq!(cluster.run(&ALL, "notify"), [0, 0, 0]);
    fs::write(cluster.path("node1/data/broken"), "").unwrap();
    assert_eq!(cluster.run(&["node1", "node2"], "promote"), [1, 0]);
    assert_eq!(cluster.run(&["node3"], "promote"), [0]);
}

#[test]
fn start_succeeds_when_attribute_updates_fail() {
    let cluster = Cluster::after_a_crash([5, 9, 8]);
    fs::create_dir_all(cluster.path("store")).unwrap();
    fs::write(cluster.path("store/deaf"), "").unwrap();
    assert_eq!(cluster.run(&ALL, "start"), [0, 0, 0]);
    fs::remove_file(cluster.path("store/deaf")).unwrap();
    // The first monitor publishes the state, and the second reads the others'.
    assert_eq!(cluster.run(&ALL, "monitor"), [0, 0, 0]);
    assert_eq!(cluster.run(&ALL, "monitor"), [0, 0, 0]);
    assert_eq!(cluster.promotable_nodes(), ALL);
}

#[test]
fn a_stop_finds_the_server_whoever_owns_its_directory() {
    if !nix::unistd::geteuid().is_root() {
        skip::missing("only root can give a directory away");
        return;
    }
    let cluster = Cluster::all_promoted();
    let data = cluster.path("node1/data");
    let process = fs::read_to_string(data.join("process")).unwrap();
    std::os::unix::fs::chown(&data, Some(65_534), None).unwrap();
    assert_eq!(cluster.run(&["node1"], "stop"), [0]);
    assert!(!is_alive(&process));
}

/// Regression: the tools took 40 s, so the server was never signalled and the node was fenced.
#[test]
fn a_stop_does_not_wait_for_the_clusters_tools() {
    let cluster = Cluster::all_promoted();
    let tools = ["attrd_updater", "crm_attribute"].map(|tool| cluster.path("bin").join(tool));
    tools.iter().for_each(|tool| write_program(tool, "#!/bin/sh\nsleep 60\n"));
    let mut stop = cluster.command("node1", "stop");
    let stopped = stop.env("OCF_RESKEY_CRM_meta_timeout", "10000").status().unwrap();
    tools.iter().for_each(|tool| write_program(tool, include_str!("galera/tools.sh")));
    assert!(stopped.success());
}

/// Whether a process is still there.
fn is_alive(process: &str) -> bool {
    !fs::read(format!("/proc/{}/cmdline", process.trim())).unwrap_or_default().is_empty()
}

#[test]
fn a_stop_finds_the_server_when_its_data_was_removed() {
    let cluster = Cluster::all_promoted();
    let data = cluster.path("node1/data");
    let process = fs::read_to_string(data.join("process")).unwrap();
    fs::remove_dir_all(&data).unwrap();
    fs::create_dir(&data).unwrap();
    assert_eq!(cluster.run(&["node1"], "stop"), [0]);
    assert!(!is_alive(&process));
}

#[test]
fn a_stop_finds_a_server_that_was_started_a_moment_ago() {
    if !nix::unistd::geteuid().is_root() {
        skip::missing("only root can start a server for somebody");
        return;
    }
    let cluster = Cluster::after_a_crash([5, 9, 8]);
    assert_eq!(cluster.run(&ALL, "start"), [0, 0, 0]);
    assert_eq!(cluster.run(&ALL, "notify"), [0, 0, 0]);
    fs::write(cluster.path("store/slow"), "").unwrap();
    // The agent is killed while the server still runs as root.
    let mut promote = cluster.command("node2", "promote");
    let mut promote = promote.env("OCF_RESKEY_user", "nobody").spawn().unwrap();
    let began = cluster.path("store/began");
    while !began.exists() {
        assert_eq!(promote.try_wait().unwrap(), None, "no server was started");
        std::thread::sleep(std::time::Duration::from_millis(10));
    }
    promote.kill().and_then(|()| promote.wait()).unwrap();
    let stopped = cluster.command("node2", "stop").env("OCF_RESKEY_user", "nobody").status();
    assert!(stopped.unwrap().success());
    assert!(!is_alive(&fs::read_to_string(began).unwrap()));
}

#[test]
fn grastate_is_replaced_atomically() {
    let cluster = Cluster::after_a_crash([5, 9, 8]);
    let data = cluster.path("node2/data");
    // Keep a link to the old inode.
    fs::hard_link(data.join("grastate.dat"), data.join("before")).unwrap();
    for action in ["start", "notify", "promote"] {
        assert_eq!(cluster.run(&ALL, action), [0, 0, 0], "{action}");
    }
    let contains = |name: &str, text| fs::read_to_string(data.join(name)).unwrap().contains(text);
    assert!(contains("grastate.dat", "safe_to_bootstrap: 1"));
    assert!(contains("before", "safe_to_bootstrap: 0"), "it was written over");
}

#[test]
fn a_new_member_list_is_reloaded_without_a_restart() {
    let cluster = Cluster::all_promoted();
    let process = || fs::read_to_string(cluster.path("node1/data/process")).unwrap();
    let before = process();
    let codes = ["reload-agent", "monitor"].map(|action| {
        let mut call = cluster.command("node1", action);
        call.env("OCF_RESKEY_wsrep_cluster_address", "gcomm://node4,node3,node2,node1");
        call.status().unwrap().code().unwrap()
    });
    assert_eq!((codes, process()), ([0, 8], before));
}
