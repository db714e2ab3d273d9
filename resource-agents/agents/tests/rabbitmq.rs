//! Tests `ocf:rota:rabbitmq` with a mock server that only listens or exits at once. `tests/services` covers real
//! servers.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpListener;
use std::path::PathBuf;
use std::process::{Child, Command};
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use rota_test_programs::write_program;
use tempfile::TempDir;

/// A host with a database and shell mocks of the tools.
struct Host {
    directory: TempDir,
    /// The host name, which is also the cluster node name.
    node: String,
    /// The server's name.
    name: String,
}

impl Host {
    fn new() -> Self {
        let host = nix::unistd::gethostname().unwrap().into_string().unwrap();
        let node = host.split('.').next().unwrap().to_owned();
        let name = format!("rabbit@{node}");
        let new = Self { directory: tempfile::tempdir().unwrap(), node, name };
        for directory in ["bin", "run", "store"] {
            fs::create_dir_all(new.path(directory)).unwrap();
        }
        for tool in ["attrd_updater", "crm_node"] {
            write_program(&new.path("bin").join(tool), include_str!("galera/tools.sh"));
        }
        for tool in ["rabbitmqctl", "rabbitmq-queues"] {
            let text = "#!/bin/sh\nprintf '%s\\n' \"$*\" >>\"$STORE/calls\"\n";
            write_program(&new.path("bin").join(tool), text);
        }
        write_program(&new.path("bin/server"), "#!/bin/sh\nexit 1\n");
        fs::create_dir_all(new.database()).unwrap();
        fs::write(new.database().join("schema.DAT"), "").unwrap();
        new
    }

    fn path(&self, relative: &str) -> PathBuf {
        self.directory.path().join(relative)
    }

    fn database(&self) -> PathBuf {
        self.path("home/mnesia").join(&self.name)
    }

    fn write_members(&self, others: &str) {
        let text = format!("{{['{0}'{others}],['{0}']}}.\n", self.name);
        fs::write(self.database().join("cluster_nodes.config"), text).unwrap();
    }

    /// The exit code and log of an action.
    fn call(&self, action: &str, port: &str) -> (i32, String) {
        self.call_with(action, port, &[])
    }

    fn call_with(&self, action: &str, port: &str, extra_params: &[(&str, &str)]) -> (i32, String) {
        let user = nix::unistd::User::from_uid(nix::unistd::getuid()).unwrap().unwrap();
        let tools = format!("{}:{}", self.path("bin").display(), std::env::var("PATH").unwrap());
        let output = Command::new(env!("CARGO_BIN_EXE_rota-agent"))
            .args(["rabbitmq", action])
            .env("PATH", tools)
            .env("STORE", self.path("store"))
            .env("HA_RSCTMP", self.path("run"))
            .env("OCF_RESOURCE_INSTANCE", "mq")
            .env("OCF_RESKEY_CRM_meta_on_node", &self.node)
            .env("OCF_RESKEY_CRM_meta_interval", "10000")
            .env("OCF_RESKEY_CRM_meta_timeout", "10000")
            .env("OCF_RESKEY_home", self.path("home"))
            .env("OCF_RESKEY_binary", self.path("bin/server"))
            .env("OCF_RESKEY_log", self.path("log"))
            .env("OCF_RESKEY_user", user.name)
            .env("OCF_RESKEY_port", port)
            .envs(extra_params.iter().map(|(name, value)| (format!("OCF_RESKEY_{name}"), value)))
            .output()
            .unwrap();
        (output.status.code().unwrap(), String::from_utf8_lossy(&output.stderr).into_owned())
    }
}

/// A mock server process, killed on drop.
struct MockServer(Child);

impl MockServer {
    /// Starts a server that does not listen.
    fn spawn(host: &Host) -> Self {
        let mut server = Command::new("sh");
        server.args(["-c", "while :; do sleep 0.1; done", "rabbit", "boot", "x"]);
        Self(server.current_dir(host.path("home")).spawn().unwrap())
    }
}

impl Drop for MockServer {
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

/// A port that answers the AMQP handshake.
fn spawn_amqp_listener() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port().to_string();
    thread::spawn(move || {
        for mut client in listener.incoming().flatten() {
            let _ = client.read_exact(&mut [0; 8]).and_then(|()| client.write_all(&[1]));
        }
    });
    port
}

#[test]
fn node_that_is_alone_after_a_join_fails() {
    let host = Host::new();
    let (_server, port) = (MockServer::spawn(&host), spawn_amqp_listener());
    let monitor = || {
        fs::write(host.path("run/rota-rabbitmq-mq"), "joins").unwrap();
        host.call("monitor", &port)
    };
    host.write_members("");
    let (code, stderr) = monitor();
    assert!(code == 1 && stderr.contains(".erlang.cookie"), "{code} {stderr}");
    host.write_members(",rabbit@node2");
    assert_eq!(monitor().0, 0);

    // Simulate a database in another directory.
    fs::remove_dir_all(host.database()).unwrap();
    let (code, stderr) = monitor();
    assert!(code == 1 && stderr.contains("MNESIA_BASE"), "{code} {stderr}");
}

/// A serving broker of three, of which Mnesia counts only `running` as running besides itself.
fn serving_host(running: &str) -> Host {
    let host = Host::new();
    host.write_members(",rabbit@node1,rabbit@node2");
    let text = format!("['{}'{running}].\n", host.name);
    fs::write(host.database().join("nodes_running_at_shutdown"), text).unwrap();
    fs::write(host.path("run/rota-rabbitmq-mq"), "serves").unwrap();
    fs::create_dir(host.path("store/mq-rabbitmq")).unwrap();
    for node in ["node1", "node2"] {
        let state = format!("serves,{},rabbit@node1,rabbit@node2", host.name);
        fs::write(host.path("store/mq-rabbitmq").join(node), state).unwrap();
    }
    host
}

#[test]
fn only_a_confirmed_minority_partition_fails_the_monitor() {
    for (running, partitions, fails) in [
        ("", "[rabbit@node1,rabbit@node2]", true),
        ("", "[]", false),
        (",rabbit@node1", "[rabbit@node2]", false),
    ] {
        let host = serving_host(running);
        let (_server, port) = (MockServer::spawn(&host), spawn_amqp_listener());
        write_program(&host.path("bin/rabbitmqctl"), &format!("#!/bin/sh\necho '{partitions}'\n"));
        let (code, stderr) = host.call("monitor", &port);
        assert_eq!((code, stderr.contains("partitioned")), (i32::from(fails), fails), "{stderr}");
    }
}

#[test]
fn lost_queues_are_sought_once_after_each_change_of_the_brokers() {
    let host = serving_host(",rabbit@node1,rabbit@node2");
    let (_server, port) = (MockServer::spawn(&host), spawn_amqp_listener());
    let searches = || {
        assert_eq!(host.call("monitor", &port).0, 0);
        let calls = fs::read_to_string(host.path("store/calls")).unwrap();
        calls.matches("rabbit_amqqueue_process").count()
    };
    assert_eq!([searches(), searches()], [1, 1]);
    let file = fs::File::open(host.database().join("nodes_running_at_shutdown")).unwrap();
    file.set_modified(SystemTime::now() + Duration::from_secs(1)).unwrap();
    assert_eq!([searches(), searches()], [2, 2]);
}

/// Regression: replicas were added only once, so a queue that refused because another node was down never got one.
#[test]
fn adding_queue_replicas_is_retried() {
    let host = Host::new();
    let (_server, port) = (MockServer::spawn(&host), spawn_amqp_listener());
    host.write_members(",rabbit@node2");
    fs::write(host.path("run/rota-rabbitmq-mq"), "serves").unwrap();
    fs::write(host.path("home.rota"), "grows\n").unwrap();
    assert_eq!(host.call("monitor", &port).0, 0);
    let until = Instant::now() + Duration::from_secs(20);
    while fs::read_to_string(host.path("home.rota")).unwrap() != "served\n" {
        assert!(Instant::now() < until, "nobody has asked them");
        thread::sleep(Duration::from_millis(20));
    }
    let calls = fs::read_to_string(host.path("store/calls")).unwrap();
    assert!(calls.contains(&format!("grow {} all", host.name)), "{calls}");
}

/// Regression: the server was killed after 10 min and had to reread its messages.
#[test]
fn long_recovery_does_not_fail_the_monitor() {
    let host = Host::new();
    let _server = MockServer::spawn(&host);
    host.write_members("");
    let state_file = host.path("run/rota-rabbitmq-mq");
    fs::write(&state_file, "boots").unwrap();
    let started_at = SystemTime::now() - Duration::from_secs(1200);
    let state_file = fs::File::options().write(true).open(state_file);
    state_file.and_then(|state_file| state_file.set_modified(started_at)).unwrap();
    let (code, stderr) = host.call("monitor", "1");
    assert_eq!(code, 190, "{stderr}");
}

/// Regression: a node that waited forever was shown only as "Started".
#[test]
fn waiting_node_names_the_awaited_nodes() {
    let host = Host::new();
    fs::remove_dir_all(host.database()).unwrap();
    fs::write(host.path("run/rota-rabbitmq-mq"), "waits").unwrap();
    let (code, stderr) = host.call("monitor", "1");
    assert_eq!(code, 190, "{stderr}");
    assert!(stderr.contains("ocf-exit-reason:RabbitMQ is not started yet: "), "{stderr}");
    assert!(stderr.contains("node3 may have data and has not reported its state"), "{stderr}");
}

/// Regression: a renamed node started empty and ignored the database under its old name.
#[test]
fn renamed_node_does_not_form_an_empty_cluster() {
    let host = Host::new();
    fs::rename(host.database(), host.path("home/mnesia/rabbit@old")).unwrap();
    let (code, stderr) = host.call("start", "1");
    assert!(code == 2 && stderr.contains("the database of rabbit@old"), "{code} {stderr}");
    fs::rename(host.path("home/mnesia/rabbit@old"), host.path("home/mnesia/rabbit@old.aside-1"))
        .unwrap();
    assert_eq!(host.call("start", "1").0, 0, "it waits for the others");
}

/// Regression: the remains of a failed join counted as a separate cluster at the next start, and the node with the real
/// queues was told to remove them.
#[test]
fn failed_join_is_retried_with_an_empty_database() {
    let host = Host::new();
    host.write_members("");
    fs::create_dir_all(host.path("store/mq-rabbitmq")).unwrap();
    fs::write(host.path("store/mq-rabbitmq/node2"), "serves,rabbit@node2").unwrap();
    let (code, stderr) = host.call("start", "1");
    let both = format!("{} and node2 belong to separate RabbitMQ clusters", host.node);
    assert!(code == 1 && stderr.contains(&both), "{code} {stderr}");

    fs::write(host.path("home.rota"), "joins\n").unwrap();
    // The mock server exits at once.
    let (code, stderr) = host.call("start", "1");
    assert!(code == 1 && stderr.contains("the RabbitMQ server exited"), "{code} {stderr}");
    let calls = fs::read_to_string(host.path("store/calls")).unwrap();
    assert!(calls.contains("rabbit@node2 ping"), "{calls}");
    let moved = fs::read_dir(host.path("home/mnesia")).unwrap().flatten().next().unwrap();
    assert!(moved.file_name().to_str().unwrap().contains(".aside-"), "{moved:?}");
    assert!(moved.path().join("schema.DAT").exists());
}

#[test]
fn a_broker_with_an_unmounted_disk_is_not_removed_from_rabbitmq() {
    let host = Host::new();
    fs::remove_dir_all(host.database()).unwrap();
    fs::write(host.path("home.rota"), "served, on a disk of its own\n").unwrap();
    fs::create_dir_all(host.path("store/mq-rabbitmq")).unwrap();
    let state = format!("serves,rabbit@node2,{}", host.name);
    fs::write(host.path("store/mq-rabbitmq/node2"), state).unwrap();
    let (code, stderr) = host.call("start", "1");
    assert!(code == 1 && stderr.contains("its disk is mounted"), "{code} {stderr}");
    assert!(!host.path("store/calls").exists(), "the others would have deleted its queues");
}

/// Regression: while such a node was down, the others treated it as removed from the cluster.
#[test]
fn host_name_must_match_the_node_name() {
    let mut host = Host::new();
    host.node = "Other.example.org".to_owned();
    let (code, stderr) = host.call("start", "1");
    assert_eq!(code, 2, "{stderr}");
    assert!(stderr.contains(&host.name) && stderr.contains("rabbit@Other"), "{stderr}");
}

#[test]
fn a_broker_with_a_damaged_member_list_is_not_removed_from_rabbitmq() {
    let host = Host::new();
    // A power failure has emptied the file.
    fs::write(host.database().join("cluster_nodes.config"), "").unwrap();
    fs::create_dir_all(host.path("store/mq-rabbitmq")).unwrap();
    let state = format!("serves,rabbit@node2,{}", host.name);
    fs::write(host.path("store/mq-rabbitmq/node2"), state).unwrap();
    let (code, stderr) = host.call("start", "1");
    assert!(code == 1 && stderr.contains("cluster_nodes.config is damaged"), "{code} {stderr}");
    let calls = fs::read_to_string(host.path("store/calls")).unwrap_or_default();
    assert_eq!(calls, "", "the others would have thrown its data away");
}

/// Regression: Khepri, the default since RabbitMQ 4.2, writes none of Mnesia's files. A node was treated as empty and
/// waited forever for the bootstrap node, which waited for a majority.
#[test]
fn a_khepri_database_is_recognised_as_existing_data() {
    let host = Host::new();
    fs::remove_file(host.database().join("schema.DAT")).unwrap();
    let store = host.database().join("coordination").join(&host.name).join("RABBIT1");
    fs::create_dir_all(&store).unwrap();
    fs::write(store.join("config"), format!("#{{id => {{rabbitmq_metadata,{}}}}}.", host.name))
        .unwrap();
    // The mock server exits at once, after the state was published.
    let (code, stderr) = host.call("start", "1");
    assert!(code == 1 && stderr.contains("the RabbitMQ server exited"), "{code} {stderr}");
    let state = fs::read_to_string(host.path("store/mq-rabbitmq").join(&host.node)).unwrap();
    assert_eq!(state.trim(), "member");
}

#[test]
fn two_brokers_are_degraded_until_a_third_is_configured() {
    let host = Host::new();
    host.write_members(",'rabbit@node2'");
    let (_server, port) = (MockServer::spawn(&host), spawn_amqp_listener());
    let call = |action, others: &str| {
        host.call_with(action, &port, &[("nodes", &format!("{},{others}", host.node))])
    };
    let (code, log) = call("monitor", "node2");
    assert!(code == 190 && log.contains("only two brokers"), "{code}: {log}");
    assert_eq!(["reload-agent", "monitor"].map(|action| call(action, "node2,node3").0), [0, 0]);
}

#[test]
fn tools_address_the_local_server_by_name() {
    let host = Host::new();
    let _server = MockServer::spawn(&host);
    let notification = [
        ("CRM_meta_notify_type", "post"),
        ("CRM_meta_notify_operation", "stop"),
        ("CRM_meta_notify_stop_uname", "node2"),
    ];
    assert_eq!(host.call_with("notify", "5672", &notification).0, 0);
    let calls = fs::read_to_string(host.path("store/calls")).unwrap();
    assert!(calls.starts_with(&format!("-n {} ", host.name)), "{calls}");
}
