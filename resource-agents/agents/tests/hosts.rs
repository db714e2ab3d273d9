//! Hosts for the tests: network namespaces on one switch, gone with their last file descriptor.

use std::fs::File;
use std::os::fd::AsRawFd as _;
use std::process::{Command, Output};
use std::sync::Arc;
use std::thread;

use rota_test_programs::skip;

use nix::libc;
use nix::sched::{CloneFlags, setns, unshare};

/// A network namespace.
pub struct Host {
    namespace: File,
    /// Keeps the switch alive as long as the host.
    _switch: Option<Arc<Host>>,
}

impl Host {
    fn new(switch: Option<Arc<Host>>) -> Self {
        let creator = thread::spawn(|| {
            unshare(CloneFlags::CLONE_NEWNET).expect("a network namespace");
            File::open("/proc/thread-self/ns/net").expect("its file")
        });
        let namespace = creator.join().expect("a network namespace");
        let host = Self { namespace, _switch: switch };
        host.run_ip("link set lo up");
        host
    }

    /// Runs `work` in this namespace.
    pub fn in_namespace<T: Send>(&self, work: impl FnOnce() -> T + Send) -> T {
        thread::scope(|scope| {
            let done = scope.spawn(|| {
                setns(&self.namespace, CloneFlags::CLONE_NEWNET).expect("its namespace");
                work()
            });
            done.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        })
    }

    /// Runs `ip` with these arguments and returns its output.
    pub fn run_ip(&self, args: &str) -> String {
        let mut ip = Command::new("ip");
        let captured =
            self.in_namespace(|| ip.args(args.split(' ')).output().expect("ip is installed"));
        assert!(
            captured.status.success(),
            "ip {args}: {}",
            String::from_utf8_lossy(&captured.stderr)
        );
        String::from_utf8_lossy(&captured.stdout).into_owned()
    }

    /// Adds the tun device `tun0` with the address 10.0.2.1. It has a carrier while the returned file is open.
    #[expect(unsafe_code, reason = "nix has no wrapper for TUNSETIFF")]
    pub fn add_tunnel(&self) -> File {
        let device = self.in_namespace(|| File::open("/dev/net/tun")).expect("the tun driver");
        // A `struct ifreq`: the name, then the flags.
        let mut request = [0; size_of::<libc::ifreq>()];
        request[..4].copy_from_slice(b"tun0");
        request[libc::IFNAMSIZ..][..2].copy_from_slice(&(libc::IFF_TUN as u16).to_ne_bytes());
        // SAFETY: the buffer has the size that the call reads and writes.
        let code = unsafe { libc::ioctl(device.as_raw_fd(), libc::TUNSETIFF, &raw mut request) };
        assert_eq!(code, 0, "{}", std::io::Error::last_os_error());
        self.run_ip("link set tun0 up");
        self.run_ip("address add 10.0.2.1/24 dev tun0");
        device
    }

    /// Calls an agent with these parameters, as a cluster manager does.
    pub fn run_agent(&self, agent: &str, action: &str, parameters: &[(&str, &str)]) -> AgentResult {
        let mut command = Command::new(env!("CARGO_BIN_EXE_rota-agent"));
        command.args([agent, action]);
        command.env("OCF_RESOURCE_INSTANCE", "tested");
        if action == "monitor" {
            command.env("OCF_RESKEY_CRM_meta_interval", "10000");
        }
        for (name, value) in parameters {
            // Upper-case names are plain environment variables.
            let is_variable = name.chars().all(|letter| !letter.is_ascii_lowercase());
            let name = if is_variable { (*name).to_owned() } else { format!("OCF_RESKEY_{name}") };
            command.env(name, value);
        }
        AgentResult::from(self.in_namespace(|| command.output().expect("the agent")))
    }
}

/// How an action ended.
#[derive(Debug)]
pub struct AgentResult {
    /// The exit code.
    pub code: i32,
    /// The exit reason.
    pub reason: String,
}

impl From<Output> for AgentResult {
    fn from(output: Output) -> Self {
        let captured = String::from_utf8_lossy(&output.stderr);
        let reason = captured.lines().find_map(|line| line.strip_prefix("ocf-exit-reason:"));
        let code = output.status.code().expect("an exit code");
        Self { code, reason: reason.unwrap_or_default().to_owned() }
    }
}

/// Hosts with `eth0` on one switch and the addresses 10.0.0.N and 2001:db8::N. `None` without root.
pub fn create_hosts<const N: usize>() -> Option<[Host; N]> {
    if !nix::unistd::geteuid().is_root() {
        skip::missing("only root can make network namespaces");
        return None;
    }
    let switch = Arc::new(Host::new(None));
    switch.run_ip("link add br0 type bridge forward_delay 0");
    switch.run_ip("link set br0 up");
    Some(std::array::from_fn(|index| {
        let number = index + 1;
        let host = Host::new(Some(Arc::clone(&switch)));
        let netns_path = format!("/proc/{}/fd/{}", std::process::id(), host.namespace.as_raw_fd());
        switch
            .run_ip(&format!("link add port{number} type veth peer name eth0 netns {netns_path}"));
        switch.run_ip(&format!("link set port{number} master br0 up"));
        host.run_ip("link set eth0 up");
        host.run_ip(&format!("address add 10.0.0.{number}/24 dev eth0"));
        host.run_ip(&format!("address add 2001:db8::{number}/64 dev eth0 nodad"));
        host
    }))
}
