//! A cluster of daemons in a temporary directory.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::net::{SocketAddr, TcpStream};
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, Instant};

use rota_cib::Cib;
use rota_cib::change::{Change, Configure, diff};
use rota_engine::state::ClusterState;
use rota_rpc::admin::ChangeRequest;
use rota_rpc::admin::admin_client::AdminClient;
use rota_settings::ConfigDir;
use rota_store::{Key, Store};
use rota_test_programs::loopback::{self, Daemon, LoopbackHost};
use rota_test_programs::reserve_port;
use serde_json::Value;

/// The directory of the recorded stores and of the agents that they name.
pub const RELEASES_DIR: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../releases");
pub const THREE_NODES: [&str; 3] = ["n1", "n2", "n3"];
/// The name of the remote node, in the clusters that have one.
pub const REMOTE_NODE: &str = "r1";
/// The directory of the arbiter, in the clusters that have one.
pub const ARBITER: &str = "arbiter";

pub struct Cluster {
    /// The programs that commands and newly started daemons use.
    pub bin_dir: PathBuf,
    /// Gives node `nN` the address `PREFIX.N`; without it, each gets a free port.
    pub address_prefix: Option<String>,
    /// Keeps other tests from the addresses of a fixture.
    pub address_lock: Option<File>,
    daemons: BTreeMap<String, Daemon>,
    arbiter: Option<Daemon>,
    root: tempfile::TempDir,
}

/// Waits for a condition; the limit only keeps a broken test from hanging.
#[track_caller]
pub fn wait_until(description: &str, condition: impl FnMut() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(60);
    loopback::wait_until(description, deadline, Duration::from_millis(100), condition);
}

/// An edit that adds the items of a `<configuration>` element's content.
pub fn edit_from_xml(xml: &str, force: bool) -> Configure {
    let document = format!("<cib><configuration>{xml}</configuration></cib>");
    let added = rota_cib::xml::read(document.as_bytes()).unwrap().config;
    Configure { edits: diff(&Default::default(), &added), force, ..Configure::default() }
}

fn daemon_name(node: &str) -> &'static str {
    if node == REMOTE_NODE { "rota-remoted" } else { "rotad" }
}

impl Cluster {
    /// No nodes yet.
    pub fn empty() -> Self {
        let built = || std::env::current_exe().unwrap().ancestors().nth(2).unwrap().to_owned();
        let bin_dir = std::env::var_os("ROTA_BIN_DIR").map_or_else(built, PathBuf::from);
        let root = tempfile::tempdir().unwrap();
        let cluster = Self {
            bin_dir,
            address_prefix: None,
            address_lock: None,
            daemons: BTreeMap::new(),
            arbiter: None,
            root,
        };
        cluster.sh(&format!(
            "mkdir -p services ocf/resource.d/t && cp '{RELEASES_DIR}/agent' ocf/resource.d/t/service"
        ));
        cluster.sh(&format!("cp '{RELEASES_DIR}/strict-agent' ocf/resource.d/t/strict"));
        cluster
    }

    /// Adds the nodes, and turns fencing off.
    pub fn with_nodes(mut self, nodes: &[&str]) -> Self {
        nodes.iter().for_each(|node| self.add_node(node));
        self.run_rota("n1", "property set stonith-enabled=false");
        self
    }

    pub fn add_node(&mut self, node: &str) {
        let link = match &self.address_prefix {
            Some(prefix) => format!("{prefix}.{}", &node[1..]),
            None => format!("127.0.0.1:{}", reserve_port()),
        };
        let command = match node {
            "n1" => "cluster init test".to_owned(),
            _ => self.run_rota("n1", "cluster token").replace("rota cluster", "cluster"),
        };
        let args: Vec<&str> = command.split_whitespace().chain(["--node", node]).collect();
        self.loopback_host(node).configure(&args, &link);
        let root = self.root.path().display();
        self.edit_settings(node, |old| {
            let old: Vec<&str> =
                old.lines().filter(|line| !line.starts_with("tools_dir")).collect();
            format!(
                "ocf_root = '{root}/ocf'\n{}\n[timing]\nlost_after_ms = 1000\n\
                 [agent_env]\nSERVICES = '{root}/services'\nNODE = '{node}'\n",
                old.join("\n").replace("[timing]", "").replace("[agent_env]", "")
            )
        });
        self.start(&[node]);
    }

    /// Adds the remote node, at the address `PREFIX.101`.
    pub fn add_remote(&mut self) {
        let address = format!("{}.101", self.address_prefix.as_ref().unwrap());
        let root = self.root.path().display();
        let settings = format!(
            "bind = '{address}'\nocf_root = '{root}/ocf'\n\
             [agent_env]\nSERVICES = '{root}/services'\nNODE = '{REMOTE_NODE}'\n"
        );
        fs::create_dir(self.path(REMOTE_NODE)).unwrap();
        fs::write(self.path(REMOTE_NODE).join("rota-remoted.toml"), settings).unwrap();
        let output =
            self.run_rota("n1", &format!("cluster node add-remote {REMOTE_NODE} {address}"));
        let token = output.split_once("rota-remoted join ").unwrap().1.lines().next().unwrap();
        let programs = self.bin_dir.display();
        self.sh(&format!(
            "'{programs}/rota-remoted' --config {REMOTE_NODE} join {token} --no-start"
        ));
        self.start(&[REMOTE_NODE]);
    }

    pub fn edit_settings(&self, node: &str, edit: impl FnOnce(&str) -> String) {
        let file = self.path(node).join(daemon_name(node)).with_extension("toml");
        fs::write(&file, edit(&fs::read_to_string(&file).unwrap())).unwrap();
    }

    /// Makes the node's next daemon serve metrics.
    pub fn serve_metrics(&self, node: &str) -> SocketAddr {
        let address = SocketAddr::from(([127, 0, 0, 1], reserve_port()));
        self.edit_settings(node, |old| format!("metrics = '{address}'\n{old}"));
        address
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.root.path().join(name)
    }

    #[track_caller]
    pub fn sh(&self, line: &str) {
        let status = Command::new("sh").args(["-ec", line]).current_dir(&self.root).status();
        assert!(status.unwrap().success(), "{line}");
    }

    pub fn spawn(&mut self, node: &str) {
        let log = self.path(&format!("{node}.log"));
        let log = File::options().create(true).append(true).open(log).unwrap();
        let mut rotad = self.loopback_host(node).daemon(&self.bin_dir.join(daemon_name(node)));
        rotad.stderr(log.try_clone().unwrap()).stdout(log);
        assert!(self.daemons.insert(node.to_owned(), Daemon(rotad.spawn().unwrap())).is_none());
    }

    /// Starts daemons, and waits until all running ones are online and the members vote.
    #[track_caller]
    pub fn start(&mut self, nodes: &[&str]) {
        nodes.iter().for_each(|node| self.spawn(node));
        for via in self.daemons.keys().filter(|node| *node != REMOTE_NODE) {
            wait_until(&format!("{via} sees all running nodes"), || {
                let status = self.status(via);
                let is_in = |node: &&Value| node["state"] == "online" && node["votes"] == true;
                let nodes = status["nodes"].as_array().into_iter().flatten().filter(is_in);
                let has_remote = self.daemons.contains_key(REMOTE_NODE)
                    && status["remotes"][0]["state"] == "online";
                status["quorum"] == true
                    && nodes.count() + usize::from(has_remote) >= self.daemons.len()
            });
        }
    }

    /// Starts an arbiter, which ends with the cluster.
    pub fn start_arbiter(&mut self, address: &str) {
        let mut rota = Command::new(self.bin_dir.join("rota"));
        rota.args(["arbiter", "serve", address, "--directory"]).arg(self.path(ARBITER));
        self.arbiter = Some(Daemon(rota.spawn().unwrap()));
        wait_until("the arbiter listens", || TcpStream::connect(address).is_ok());
    }

    pub fn signal(&self, node: &str, signal: nix::sys::signal::Signal) {
        let pid = nix::unistd::Pid::from_raw(self.daemons[node].0.id().try_into().unwrap());
        nix::sys::signal::kill(pid, signal).unwrap();
    }

    /// Shuts a node down gracefully.
    pub fn stop(&mut self, node: &str) {
        self.signal(node, nix::sys::signal::SIGTERM);
        self.await_exit(node);
    }

    pub fn kill(&mut self, nodes: &[&str]) {
        nodes.iter().for_each(|node| self.signal(node, nix::sys::signal::SIGKILL));
        nodes.iter().for_each(|node| self.await_exit(node));
    }

    pub fn kill_all(&mut self) {
        let running = Vec::from_iter(self.daemons.keys().cloned());
        self.kill(&Vec::from_iter(running.iter().map(String::as_str)));
    }

    #[track_caller]
    pub fn await_exit(&mut self, node: &str) {
        let daemon = self.daemons.get_mut(node).unwrap();
        wait_until(&format!("rotad on {node} exits"), || daemon.0.try_wait().unwrap().is_some());
        self.daemons.remove(node);
    }

    /// Starts a daemon again if it has exited. Returns whether it was still running.
    pub fn restart_if_exited(&mut self, node: &str) -> bool {
        let is_running = self.daemons.get_mut(node).unwrap().0.try_wait().unwrap().is_none();
        if !is_running {
            self.daemons.remove(node);
            self.spawn(node);
        }
        is_running
    }

    fn loopback_host(&self, node: &str) -> LoopbackHost {
        LoopbackHost::new(&self.bin_dir.join("rota"), self.root.path(), node)
    }

    /// Runs `rota` on a node: its output, or its error message.
    pub fn try_rota(&self, node: &str, line: &str) -> Result<String, String> {
        let mut rota = self.loopback_host(node).rota();
        rota.args(line.split_whitespace()).env("OCF_ROOT", self.path("ocf"));
        let output = rota.output().expect("rota is built");
        let text = |bytes| String::from_utf8(bytes).unwrap();
        if output.status.success() { Ok(text(output.stdout)) } else { Err(text(output.stderr)) }
    }

    #[track_caller]
    pub fn run_rota(&self, node: &str, line: &str) -> String {
        self.try_rota(node, line).expect(line)
    }

    /// Runs a command on n1, and waits until the cluster is idle.
    #[track_caller]
    pub fn run_and_settle(&self, line: &str) {
        self.run_rota("n1", line);
        self.run_rota("n1", "wait");
    }

    /// Proposes a change without the checks of the command line.
    pub fn propose(&self, node: &str, change: &Change) -> Result<(), String> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let request = ChangeRequest { change: change.encode().unwrap() };
        let reply = runtime.block_on(async {
            let socket = format!("unix://{}", self.loopback_host(node).socket().display());
            let channel = tonic::transport::Endpoint::try_from(socket).unwrap().connect().await;
            AdminClient::new(channel.unwrap()).change(request).await
        });
        let refused = reply.map_err(|status| status.message().to_owned())?.into_inner().refused;
        if refused.is_empty() { Ok(()) } else { Err(refused) }
    }

    /// The status report, or null while the daemon does not answer.
    pub fn status(&self, node: &str) -> Value {
        let listens = UnixStream::connect(self.loopback_host(node).socket()).ok();
        let json = listens.and_then(|_| self.try_rota(node, "status --output-format json").ok());
        json.map(|json| serde_json::from_str(&json).unwrap()).unwrap_or_default()
    }

    pub fn has_warning(&self, node: &str, text: &str) -> bool {
        self.status(node)["warnings"].to_string().contains(text)
    }

    pub fn cib(&self, node: &str) -> Cib {
        rota_cib::xml::read(self.run_rota(node, "cluster cib").as_bytes()).unwrap()
    }

    pub fn log(&self, node: &str) -> String {
        fs::read_to_string(self.path(&format!("{node}.log"))).unwrap_or_default()
    }

    pub fn store_key(&self, node: &str) -> Option<Key> {
        ConfigDir::new(self.path(node)).store_key().unwrap().map(Into::into)
    }

    /// The store of a stopped node.
    pub fn store(&self, node: &str) -> Store {
        let path = self.path(node).join("state/log");
        rota_store::open_existing(&path, self.store_key(node).as_ref()).unwrap()
    }

    /// The state that this build replays from the store of a stopped node.
    pub fn replay(&self, node: &str) -> ClusterState {
        let log = rota_raft::salvage(&self.store(node)).unwrap();
        rota_engine::import::replay(&log.snapshot, &log.entries).unwrap()
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        self.daemons.clear();
        self.arbiter = None;
        for node in
            ["n1", "n2", "n3", "n4", REMOTE_NODE].into_iter().filter(|_| std::thread::panicking())
        {
            let log = self.log(node);
            let lines: Vec<&str> = log.lines().collect();
            eprintln!("--- {node}\n{}", lines[lines.len().saturating_sub(25)..].join("\n"));
        }
    }
}
