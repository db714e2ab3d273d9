//! A cluster of real daemons on loopback, in a temporary directory, for the tests of the command line.

use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::sync::LazyLock;
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
pub use rota_test_programs::loopback::Daemon;
use rota_test_programs::loopback::{LoopbackHost, wait_until};
use rota_test_programs::{reserve_port, rotad_beside, write_program};

/// The `rota` that was built together with this test executable, which is in the subdirectory `deps`.
pub fn rota_program() -> &'static str {
    static PATH: LazyLock<PathBuf> =
        LazyLock::new(|| std::env::current_exe().unwrap().ancestors().nth(2).unwrap().join("rota"));
    PATH.to_str().unwrap()
}

const INIT_ARGS: &[&str] = &["init", "--node", "n1"];

/// Each host is a subdirectory. All daemons end with the test. Constructors return `None` if `rotad` is not built.
pub struct Cluster {
    pub directory: tempfile::TempDir,
    pub rotad: PathBuf,
    /// One port for each host.
    pub ports: Vec<u16>,
    /// The daemon of a single node. Those of several hosts are started by `rota`.
    pub daemon: Option<Daemon>,
}

impl Drop for Cluster {
    fn drop(&mut self) {
        self.kill_daemon();
        self.kill("");
    }
}

fn code_and_output(process: Output) -> (i32, String) {
    let output = [process.stdout, process.stderr].concat();
    (process.status.code().unwrap_or(-1), String::from_utf8_lossy(&output).into_owned())
}

/// A single node, whose configuration is in `etc`.
impl Cluster {
    fn new(host_count: usize) -> Option<Self> {
        let rotad = rotad_beside(rota_program())?;
        let ports = (0..host_count).map(|_| reserve_port()).collect();
        Some(Self { directory: tempfile::tempdir().unwrap(), rotad, ports, daemon: None })
    }

    /// The first node of a new cluster, before its daemon starts.
    pub fn configured() -> Option<Self> {
        Self::configure_node(INIT_ARGS)
    }

    /// A running one-node cluster.
    pub fn start() -> Option<Self> {
        Self::with_settings("")
    }

    /// Like [`Self::start`], with these lines at the head of `rotad.toml`.
    pub fn with_settings(settings: &str) -> Option<Self> {
        Self::start_node(INIT_ARGS, settings)
    }

    /// Starts a node that this `rota cluster` command sets up.
    pub fn start_node(command: &[&str], settings: &str) -> Option<Self> {
        let mut cluster = Self::configure_node(command)?;
        let path = cluster.path("etc/rotad.toml");
        std::fs::write(&path, settings.to_owned() + &std::fs::read_to_string(&path).unwrap())
            .unwrap();
        let mut daemon = cluster.daemon_command(&cluster.rotad);
        daemon.stdout(Stdio::null()).stderr(Stdio::null());
        cluster.daemon = Some(Daemon(daemon.spawn().unwrap()));
        cluster.wait_for_quorum(Instant::now() + Duration::from_secs(30));
        Some(cluster)
    }

    fn configure_node(command: &[&str]) -> Option<Self> {
        let cluster = Self::new(1)?;
        let link = format!("127.0.0.1:{}", cluster.ports[0]);
        cluster.loopback_host().configure(&[&["cluster"][..], command].concat(), &link);
        Some(cluster)
    }

    fn loopback_host(&self) -> LoopbackHost {
        LoopbackHost::new(Path::new(rota_program()), self.directory.path(), "etc")
    }

    pub fn daemon_command(&self, program: &Path) -> Command {
        let mut daemon = self.loopback_host().daemon(program);
        daemon.stdout(Stdio::piped());
        daemon
    }

    pub fn daemon_pid(&self) -> Pid {
        Pid::from_raw(self.daemon.as_ref().unwrap().0.id().try_into().unwrap())
    }

    /// Kills the daemon and waits for its exit.
    pub fn kill_daemon(&mut self) {
        self.daemon = None;
    }

    pub fn has_quorum(&self) -> bool {
        self.run("status").1.contains("has quorum")
    }

    #[track_caller]
    pub fn wait_for_quorum(&self, deadline: Instant) {
        wait_until("there is quorum", deadline, Duration::from_millis(20), || self.has_quorum());
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    /// Runs `rota` in the cluster's directory. Returns the exit code and the combined output.
    pub fn run(&self, args: &str) -> (i32, String) {
        let done = self
            .loopback_host()
            .rota()
            .args(args.split_whitespace())
            // A test may provide its own agents.
            .envs(self.path("agent-root").canonicalize().map(|root| ("OCF_ROOT", root)))
            .output()
            .unwrap();
        code_and_output(done)
    }

    #[track_caller]
    pub fn run_ok(&self, args: &str) -> String {
        let (code, output) = self.run(args);
        assert_eq!(code, 0, "rota {args}: {output}");
        output
    }

    /// Asserts that a command fails with `message` in its output.
    #[track_caller]
    pub fn assert_fails(&self, args: &str, message: &str) {
        let (code, output) = self.run(args);
        assert!(code != 0 && output.contains(message), "rota {args}: {code}: {output}");
    }
}

/// A single node with the Pacemaker-compatible tools.
impl Cluster {
    /// Like [`Self::start`], and installs the tools.
    pub fn with_tools() -> Option<Self> {
        let cluster = Self::start()?;
        let install = Command::new(rota_program())
            .args(["compat", "install"])
            .arg(cluster.tools_dir())
            .output()
            .unwrap();
        assert!(install.status.success());
        let deadline = Instant::now() + Duration::from_secs(30);
        wait_until("crm_node reports quorum", deadline, Duration::from_millis(50), || {
            cluster.run_as_agent("crm_node -q") == (0, "1\n".to_owned())
        });
        Some(cluster)
    }

    pub fn tools_dir(&self) -> PathBuf {
        self.path("sbin")
    }

    /// Runs a line as an agent of the resource `st` would; its exit code and output.
    pub fn run_as_agent(&self, line: &str) -> (i32, String) {
        let path = format!("{}:/usr/sbin:/usr/bin:/sbin:/bin", self.tools_dir().display());
        let output = Command::new("/bin/bash")
            .args(["-c", line])
            .env("PATH", path)
            .env("ROTA_SOCKET", self.loopback_host().socket())
            .env("OCF_ROOT", "/usr/lib/ocf")
            // The library calls some tools by this path, and not by PATH.
            .env("HA_SBIN_DIR", self.tools_dir())
            .env("OCF_RESOURCE_INSTANCE", "st")
            .env("OCF_RESKEY_crm_feature_set", "3.16.1")
            .env_remove("CIB_file")
            .env_remove("SHELL")
            .output()
            .unwrap();
        (output.status.code().unwrap_or(-1), String::from_utf8_lossy(&output.stdout).into_owned())
    }

    pub fn assert_as_agent(&self, line: &str, code: i32, out: &str) {
        assert_eq!(self.run_as_agent(line), (code, out.to_owned()), "{line}");
    }
}

/// Whether all threads of a process have ended. Its parent may not have reaped it yet.
fn has_exited(pid: Pid) -> bool {
    std::fs::read_to_string(format!("/proc/{pid}/status"))
        .map_or(true, |status| status.contains("\nState:\tZ") && status.contains("\nThreads:\t1\n"))
}

/// Several hosts, whose directories have their names. A script stands in for ssh.
impl Cluster {
    /// Three hosts that belong to no cluster yet.
    pub fn unconfigured_hosts() -> Option<Self> {
        let hosts = Self::new(3)?;
        let script = format!(
            "#!/bin/sh\nexport ROTA_CONFIG={0}/$1 ROTA_SOCKET={0}/$1/run/rota.sock\nshift 2\nexec \
             {1} \"$@\"\n",
            hosts.directory.path().display(),
            rota_program()
        );
        write_program(&hosts.path("rsh"), &script);
        Some(hosts)
    }

    /// Kills a host's daemons, or those of all hosts if the name is empty.
    pub fn kill(&self, host: &str) {
        // Supervisors first, or they would start their daemons again.
        for argument in ["supervise", "--config"] {
            for pid in self.daemon_pids(host, argument) {
                // It may have ended by itself.
                let _ = kill(pid, Signal::SIGKILL);
            }
        }
    }

    /// Processes of a host, or of all, by the directory that they were started with.
    pub fn daemon_pids(&self, host: &str, argument: &str) -> Vec<Pid> {
        let ours = self.path(host).to_string_lossy().into_owned();
        let entries = std::fs::read_dir("/proc").unwrap().flatten();
        let pids = entries.filter_map(|entry| entry.file_name().to_str()?.parse::<i32>().ok());
        let is_ours = |pid: &i32| {
            let line = std::fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
            let line = String::from_utf8_lossy(&line).into_owned();
            line.contains("rotad") && line.contains(argument) && line.contains(&ours)
        };
        pids.filter(is_ours).map(Pid::from_raw).collect()
    }

    /// Returns the exit code and the combined output.
    pub fn run_on(&self, host: &str, args: &str) -> (i32, String) {
        let done = Command::new(self.path("rsh"))
            .args([host, "rota"])
            .args(args.split_whitespace())
            .env("ROTA_RSH", self.path("rsh"))
            .output()
            .unwrap();
        code_and_output(done)
    }

    /// Ends what runs on a host, and waits until it is gone.
    pub fn power_cut(&self, host: &str) {
        // A dying process loses its command line before its last thread has released its locks.
        let mut pids = Vec::new();
        loop {
            pids.extend(self.daemon_pids(host, "--config"));
            pids.retain(|pid| !has_exited(*pid));
            if pids.is_empty() {
                return;
            }
            self.kill(host);
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// Repeats a command until its output satisfies `is_expected`.
    #[track_caller]
    pub fn wait_for_output(&self, host: &str, args: &str, is_expected: impl Fn(&str) -> bool) {
        let deadline = Instant::now() + Duration::from_secs(60);
        loop {
            let (_, output) = self.run_on(host, args);
            if is_expected(&output) {
                return;
            }
            assert!(Instant::now() < deadline, "{host}: rota {args}: {output}");
            std::thread::sleep(Duration::from_millis(100));
        }
    }

    /// Creates and starts a three-node cluster.
    pub fn set_up_three_nodes(&self) {
        let [a, b, c] = self.ports[..] else { panic!("three ports") };
        let setup = format!(
            "cluster setup shop n1 addr=127.0.0.1:{a} n2 addr=127.0.0.1:{b} n3 addr=127.0.0.1:{c} --node n1 \
             --start --wait=60"
        );
        self.run_ok_on("n1", &setup);
    }

    /// A running cluster of n1 and n2.
    pub fn set_up_two_nodes(&self) {
        let [a, b, _] = self.ports[..] else { panic!("three ports") };
        let nodes = format!("n1 addr=127.0.0.1:{a} n2 addr=127.0.0.1:{b}");
        self.run_ok_on("n1", &format!("cluster setup shop {nodes} --node n1 --start --wait=60"));
        self.wait_for_output("n1", "quorum", |output| output.contains("Total votes:      2"));
    }

    /// Runs a compatibility tool on n1. Returns its exit code and messages.
    pub fn run_tool(&self, line: &str, agent_of: Option<&str>) -> (i32, String) {
        let mut args = line.split_whitespace();
        let mut tool = Command::new(rota_program());
        tool.arg0(args.next().unwrap()).args(args);
        tool.env("ROTA_SOCKET", self.path("n1/run/rota.sock"));
        tool.env_remove("CIB_file").env_remove("OCF_RESOURCE_INSTANCE");
        tool.envs(agent_of.map(|resource| ("OCF_RESOURCE_INSTANCE", resource)));
        let done = tool.output().unwrap();
        (done.status.code().unwrap_or(-1), String::from_utf8_lossy(&done.stderr).into_owned())
    }

    #[track_caller]
    pub fn run_ok_on(&self, host: &str, args: &str) -> String {
        let (code, output) = self.run_on(host, args);
        assert_eq!(code, 0, "{host}: rota {args}: {output}");
        output
    }
}
