//! `ocf:rota:haproxy` with the real HAProxy.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use rota_test_programs::skip;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tempfile::TempDir;

use crate::hosts::{AgentResult, Host, create_hosts};

const SUCCESS: i32 = 0;
const FAILED: i32 = 1;
const INVALID_ARGUMENTS: i32 = 2;
const STOPPED: i32 = 7;

/// A host with an HAProxy configuration and a private directory for the agent's files.
struct HaproxyFixture {
    host: Host,
    directory: TempDir,
}

impl HaproxyFixture {
    /// None where HAProxy is not installed.
    fn new() -> Option<Self> {
        if Command::new("haproxy").arg("-v").output().is_err() {
            skip::missing("HAProxy is not installed");
            return None;
        }
        let [host] = create_hosts()?;
        let balancer = Self { host, directory: tempfile::tempdir().expect("a directory") };
        balancer.configure("first");
        Some(balancer)
    }

    /// A configuration that answers each request with this word.
    fn configure(&self, body: &str) {
        let text = format!(
            "defaults\n mode http\n timeout client 10s\n timeout server 10s\n timeout connect 1s\n\
             frontend all\n bind 127.0.0.1:8080\n \
             http-request return status 200 content-type text/plain string {body}\n"
        );
        fs::write(self.path("haproxy.cfg"), text).expect("a configuration");
    }

    fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    fn call(&self, action: &str, extra_params: &[(&str, &str)]) -> AgentResult {
        let (config, pid) = (self.path("haproxy.cfg"), self.path("haproxy.pid"));
        let (socket, state_dir) = (self.path("haproxy.sock"), self.path("notes"));
        let files = [
            ("config", &config),
            ("pidfile", &pid),
            ("master_socket", &socket),
            ("HA_RSCTMP", &state_dir),
        ];
        let mut all = files.map(|(name, path)| (name, path.to_str().expect("a path"))).to_vec();
        all.extend(extra_params);
        self.host.run_agent("haproxy", action, &all)
    }

    /// What is served over one new connection.
    fn http_get(&self) -> std::io::Result<String> {
        let mut stream = TcpStream::connect("127.0.0.1:8080")?;
        stream.set_read_timeout(Some(Duration::from_secs(5)))?;
        stream.write_all(b"GET / HTTP/1.0\r\n\r\n")?;
        let mut answer = String::new();
        stream.read_to_string(&mut answer)?;
        Ok(answer.rsplit("\r\n").next().unwrap_or_default().to_owned())
    }

    fn response_body(&self) -> Option<String> {
        self.host.in_namespace(|| self.http_get().ok())
    }

    /// The master's PID.
    fn master_pid(&self) -> Pid {
        let text = fs::read_to_string(self.path("haproxy.pid")).expect("the file of its number");
        Pid::from_raw(text.trim().parse().expect("a number"))
    }
}

/// Whether the process exists and is not a zombie.
fn is_alive(process: Pid) -> bool {
    fs::read(format!("/proc/{process}/cmdline")).is_ok_and(|line| !line.is_empty())
}

impl Drop for HaproxyFixture {
    fn drop(&mut self) {
        // A test that failed half way leaves no server behind.
        self.call("stop", &[("drain", "0")]);
    }
}

#[test]
fn start_and_stop_can_be_repeated_and_leave_nothing() {
    let Some(balancer) = HaproxyFixture::new() else { return };
    assert_eq!(balancer.call("monitor", &[]).code, STOPPED);
    for _ in 0..2 {
        assert_eq!(balancer.call("start", &[]).code, SUCCESS);
        assert_eq!(balancer.call("monitor", &[]).code, SUCCESS);
        assert_eq!(balancer.response_body().as_deref(), Some("first"));
    }
    let master = balancer.master_pid();
    for _ in 0..2 {
        assert_eq!(balancer.call("stop", &[]).code, SUCCESS);
        assert_eq!(balancer.call("monitor", &[]).code, STOPPED);
    }
    assert!(!is_alive(master) && balancer.response_body().is_none());
}

#[test]
fn no_request_fails_while_haproxy_reloads() {
    const RELOADS: usize = 3;
    let Some(balancer) = HaproxyFixture::new() else { return };
    assert_eq!(balancer.call("start", &[]).code, SUCCESS);
    let is_over = AtomicBool::new(false);
    let client = || {
        let mut answers = 0;
        while !is_over.load(Ordering::Relaxed) {
            let body = balancer.http_get().expect("an answer");
            assert!(body.starts_with("word") || body == "first", "'{body}'");
            answers += 1;
        }
        answers
    };
    let answers = thread::scope(|scope| {
        let clients = [(); 2].map(|()| scope.spawn(|| balancer.host.in_namespace(client)));
        for number in 0..RELOADS {
            balancer.configure(&format!("word{number}"));
            assert_eq!(balancer.call("reload", &[]).code, SUCCESS);
        }
        is_over.store(true, Ordering::Relaxed);
        clients.map(|client| client.join().expect("a client without a failure"))
    });
    println!("{answers:?} requests answered during {RELOADS} reloads");
    assert_eq!(balancer.response_body(), Some(format!("word{}", RELOADS - 1)));
}

#[test]
fn invalid_configuration_fails_start_but_keeps_a_running_server() {
    let Some(balancer) = HaproxyFixture::new() else { return };
    assert_eq!(balancer.call("start", &[]).code, SUCCESS);
    fs::write(balancer.path("haproxy.cfg"), "frontend all\n bnd :8080\n").unwrap();
    let reload = balancer.call("reload", &[]);
    assert_eq!(reload.code, INVALID_ARGUMENTS);
    assert!(reload.reason.contains("haproxy.cfg:2] : unknown keyword 'bnd'"), "{reload:?}");
    // A failed `reload-agent` would cause a restart.
    assert_eq!(balancer.call("reload-agent", &[]).code, SUCCESS);
    assert_eq!(balancer.response_body().as_deref(), Some("first"));
    let degraded = balancer.call("monitor", &[]);
    assert!(degraded.code == 190 && degraded.reason.contains("'bnd'"), "{degraded:?}");

    assert_eq!(balancer.call("stop", &[]).code, SUCCESS);
    let start = balancer.call("start", &[]);
    assert_eq!((start.code, start.reason), (INVALID_ARGUMENTS, reload.reason));
}

#[test]
fn hung_server_fails_the_monitor_and_is_killed() {
    let Some(balancer) = HaproxyFixture::new() else { return };
    assert_eq!(balancer.call("start", &[]).code, SUCCESS);
    let master = balancer.master_pid();
    kill(master, Signal::SIGSTOP).unwrap();
    let within_a_second = [("CRM_meta_timeout", "1000")];
    assert_eq!(balancer.call("monitor", &within_a_second).code, FAILED);
    assert_eq!(balancer.call("stop", &[("drain", "0")]).code, SUCCESS);
    assert!(!is_alive(master));
}

/// Regression: both instances served the same port, and the unmanaged one never got the new configuration.
#[test]
fn start_fails_if_an_unmanaged_haproxy_is_running() {
    let Some(balancer) = HaproxyFixture::new() else { return };
    let mut own = Command::new("haproxy");
    own.args(["-W", "-f"]).arg(balancer.path("haproxy.cfg"));
    let mut own = balancer.host.in_namespace(|| own.spawn().unwrap());
    let start = balancer.call("start", &[]);
    kill(Pid::from_raw(own.id().try_into().unwrap()), Signal::SIGTERM).unwrap();
    own.wait().unwrap();
    assert_eq!(start.code, FAILED);
    assert!(start.reason.contains("systemctl disable --now haproxy"), "{start:?}");
    assert_eq!(balancer.call("start", &[]).code, SUCCESS);
}

#[test]
fn stop_closes_connections_after_drain_and_spares_other_instances() {
    let Some(balancer) = HaproxyFixture::new() else { return };
    let other = balancer.path("other.pid");
    let other_socket = balancer.path("other.sock");
    let other_config = balancer.path("other.cfg");
    fs::copy(balancer.path("haproxy.cfg"), &other_config).unwrap();
    let other = [
        ("config", other_config.to_str().unwrap()),
        ("pidfile", other.to_str().unwrap()),
        ("master_socket", other_socket.to_str().unwrap()),
        ("drain", "0"),
    ];
    assert_eq!(balancer.call("start", &[]).code, SUCCESS);
    let mut open = balancer.host.in_namespace(|| TcpStream::connect("127.0.0.1:8080").unwrap());
    open.write_all(b"GET / HT").unwrap();
    assert_eq!(balancer.call("start", &other).code, SUCCESS);
    assert_eq!(balancer.call("stop", &[("drain", "1")]).code, SUCCESS);
    assert_eq!(balancer.call("monitor", &other).code, SUCCESS);
    assert_eq!(balancer.response_body().as_deref(), Some("first"));
    assert_eq!(balancer.call("stop", &other).code, SUCCESS);
}

#[test]
fn a_backend_without_an_available_server_is_reported() {
    let Some(balancer) = HaproxyFixture::new() else { return };
    let backends = "backend empty\nbackend up\n server a 127.0.0.1:8080\n\
                    backend down\n server a 127.0.0.1:8081 disabled\n";
    let text = fs::read_to_string(balancer.path("haproxy.cfg")).unwrap() + backends;
    fs::write(balancer.path("haproxy.cfg"), text).unwrap();
    assert_eq!(["start", "monitor"].map(|action| balancer.call(action, &[]).code), [SUCCESS; 2]);
    let checked = balancer.call("monitor", &[("check_backends", "true")]);
    assert_eq!((checked.code, &*checked.reason), (190, "no server is available for down"));
}
