//! Starts of the daemon that fail, or must not be made.

use std::io::{BufRead, BufReader};
use std::os::unix::net::UnixDatagram;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use rota_test_programs::write_program;

const ROTA: &str = env!("CARGO_BIN_EXE_rota");

/// A host that was made the first of a cluster, and whose daemon has not begun.
struct Host {
    directory: tempfile::TempDir,
    rotad: PathBuf,
}

impl Host {
    fn new() -> Option<Self> {
        let rotad = rota_test_programs::rotad_beside(ROTA)?;
        let host = Self { directory: tempfile::tempdir().unwrap(), rotad };
        let port = rota_test_programs::own_port();
        let link = format!("127.0.0.1:{port}");
        let init = Command::new(ROTA)
            .args(["cluster", "init", "--node", "n1", "--link", &link, "--no-start", "--config"])
            .arg(host.path("etc"))
            .output()
            .unwrap();
        assert!(init.status.success(), "{}", String::from_utf8_lossy(&init.stderr));
        Some(host)
    }

    fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    fn daemon(&self, program: &Path) -> Command {
        let mut daemon = Command::new(program);
        daemon.arg("--config").arg(self.path("etc")).stdout(Stdio::piped());
        daemon
    }

    fn status(&self) -> String {
        let socket = self.path("etc/run/rota.sock");
        let status = Command::new(ROTA).arg("status").env("ROTA_SOCKET", socket).output().unwrap();
        said(&status)
    }

    fn has_quorum(&self) -> bool {
        self.status().contains("has quorum")
    }

    fn comes_up(&self, deadline: Instant) {
        while !self.has_quorum() {
            assert!(Instant::now() < deadline, "it does not come up");
            std::thread::sleep(Duration::from_millis(50));
        }
    }
}

fn said(done: &Output) -> String {
    String::from_utf8_lossy(&done.stdout).into_owned()
}

/// systemd starts it again after 50 ms, all night.
#[test]
fn a_start_that_fails_each_time_fills_no_journal() {
    let Some(host) = Host::new() else { return };
    // No directory can be made there.
    std::fs::write(host.path("etc/state"), "").unwrap();
    let began = Instant::now();
    let failed = host.daemon(&host.rotad).env("NOTIFY_SOCKET", host.path("none")).output().unwrap();
    assert_eq!(failed.status.code(), Some(1), "{}", said(&failed));
    assert!(began.elapsed() > Duration::from_secs(4), "nobody misses it yet");
}

#[test]
fn settings_that_say_nothing_are_for_people() {
    let Some(host) = Host::new() else { return };
    // The second one is of an editor that writes Latin-1.
    let slips: [&[u8]; 2] = [b"cluster = \n", b"cluster = \"caf\xe9\"\n"];
    for slip in slips {
        std::fs::write(host.path("etc/rotad.toml"), slip).unwrap();
        let failed = host.daemon(&host.rotad).output().unwrap();
        assert_eq!(failed.status.code(), Some(78), "{}", said(&failed));
    }
}

/// The daemon died weeks after somebody's slip, nobody started it again, and the host was fenced.
#[test]
fn a_slip_in_the_settings_costs_no_host_on_which_services_run() {
    let Some(host) = Host::new() else { return };
    let deadline = Instant::now() + Duration::from_secs(60);
    let start = || Running(host.daemon(&host.rotad).stdout(Stdio::null()).spawn().unwrap());
    let first = start();
    host.comes_up(deadline);
    let settings = host.path("etc/rotad.toml");
    let text = std::fs::read_to_string(&settings).unwrap();
    std::fs::write(&settings, format!("metrics = nonsense\n{text}")).unwrap();
    // Killed.
    drop(first);
    let mut next = start();
    host.comes_up(deadline);
    let status = host.status();
    assert!(status.contains("rotad.toml cannot be used"), "people are told: {status}");

    kill(Pid::from_raw(next.0.id().try_into().unwrap()), Signal::SIGTERM).unwrap();
    assert_eq!(next.0.wait().unwrap().code(), Some(0));
    let idle = host.daemon(&host.rotad).output().unwrap();
    assert_eq!(idle.status.code(), Some(78), "nothing runs here: {}", said(&idle));
}

/// Each line lets one host in, once: without root it was used up, and nothing written.
#[test]
fn a_host_that_can_keep_no_settings_asks_nobody_to_let_it_in() {
    let place = tempfile::tempdir().unwrap();
    let member = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    member.set_nonblocking(true).unwrap();
    let authority = rota_settings::Authority::found("lab").unwrap();
    let asked = vec![member.local_addr().unwrap()];
    let line = rota_settings::JoinLine::new(asked, authority.certificate).unwrap();
    // Not even root makes a directory there.
    std::fs::write(place.path().join("file"), "").unwrap();
    let join = Command::new(ROTA)
        .args(["cluster", "join", &line.encode().unwrap(), "--node", "n2", "--link", "127.0.0.1"])
        .arg("--config")
        .arg(place.path().join("file/etc"))
        .output()
        .unwrap();
    assert_eq!(join.status.code(), Some(74), "{}", String::from_utf8_lossy(&join.stderr));
    assert!(member.accept().is_err(), "a member was asked");
}

struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Somebody goes back to an older version. It would take over, end at the first entry that it does not know,
/// and cost the host.
#[test]
fn a_program_that_is_to_take_over_is_asked_what_it_understands() {
    let Some(host) = Host::new() else { return };
    let check = |level: &str| {
        host.daemon(&host.rotad).args(["check", "--understands", level]).output().unwrap()
    };
    assert!(check("0").status.success());
    let refused = check("4000000000");
    assert!(!refused.status.success() && said(&refused).contains("feature level 4000000000"));

    let (program, asked) = (host.path("rotad"), host.path("asked"));
    std::fs::copy(&host.rotad, &program).unwrap();
    let daemon = Running(host.daemon(&program).stdout(Stdio::null()).spawn().unwrap());
    let deadline = Instant::now() + Duration::from_secs(30);
    host.comes_up(deadline);
    std::fs::remove_file(&program).unwrap();
    write_program(&program, &format!("#!/bin/sh\necho \"$@\" > {}\nexit 2\n", asked.display()));
    kill(Pid::from_raw(daemon.0.id().try_into().unwrap()), Signal::SIGHUP).unwrap();
    while !std::fs::read_to_string(&asked).is_ok_and(|words| words.contains("check --understands "))
    {
        assert!(Instant::now() < deadline, "it is not asked");
        std::thread::sleep(Duration::from_millis(50));
    }
    assert!(host.has_quorum(), "the present one goes on");
}

/// `apt upgrade && reboot`: the program that has just taken over is told to end before it listens.
#[test]
fn a_successor_that_has_only_begun_leaves_in_order_as_well() {
    let Some(host) = Host::new() else { return };
    let (program, begun) = (host.path("rotad"), host.path("begun"));
    std::fs::copy(&host.rotad, &program).unwrap();
    let mut daemon = Running(host.daemon(&program).stdout(Stdio::null()).spawn().unwrap());
    let deadline = Instant::now() + Duration::from_secs(30);
    host.comes_up(deadline);
    std::fs::remove_file(&program).unwrap();
    // As a slow disk would load it. Not sh: it lets in what its parent held back.
    let slow = format!(
        "#!/bin/bash\ncase \"$*\" in *check*) ;; *) echo > {}; sleep 0.5 ;; esac\nexec {} \"$@\"\n",
        begun.display(),
        host.rotad.display()
    );
    write_program(&program, &slow);
    let pid = Pid::from_raw(daemon.0.id().try_into().unwrap());
    kill(pid, Signal::SIGHUP).unwrap();
    while !begun.exists() {
        assert!(Instant::now() < deadline, "it does not take over");
        std::thread::sleep(Duration::from_millis(10));
    }
    kill(pid, Signal::SIGTERM).unwrap();
    let ended = daemon.0.wait().unwrap();
    assert_eq!(ended.code(), Some(0), "{ended}");
}

/// The same a moment earlier: another thread of the old program took the signal, and was replaced with it. The
/// host's shutdown waited for 21 minutes.
#[test]
fn a_signal_to_end_is_not_lost_with_the_program_that_is_replaced() {
    let Some(host) = Host::new() else { return };
    let systemd = UnixDatagram::bind(host.path("notify")).unwrap();
    let mut daemon = host.daemon(&host.rotad);
    daemon.env("NOTIFY_SOCKET", host.path("notify")).env_remove("WATCHDOG_PID");
    let mut daemon = Running(daemon.env("WATCHDOG_USEC", "900000000").spawn().unwrap());
    let deadline = Instant::now() + Duration::from_secs(60);
    host.comes_up(deadline);
    // Its last word before it is replaced is to systemd: while nobody reads that, it stands at the very end.
    let other = || UnixDatagram::unbound().inspect(|it| it.set_nonblocking(true).unwrap()).unwrap();
    while other().send_to(b"\n", host.path("notify")).is_ok() {}
    let pid = Pid::from_raw(daemon.0.id().try_into().unwrap());
    kill(pid, Signal::SIGHUP).unwrap();
    let mut log = BufReader::new(daemon.0.stdout.take().unwrap()).lines().map(Result::unwrap);
    assert!(log.any(|line| line.contains("re-executing rotad")));
    std::thread::sleep(Duration::from_millis(400));
    kill(pid, Signal::SIGTERM).unwrap();
    std::thread::sleep(Duration::from_millis(100));

    systemd.set_read_timeout(Some(Duration::from_millis(50))).unwrap();
    while daemon.0.try_wait().unwrap().is_none() {
        assert!(Instant::now() < deadline, "it runs on");
        let _ = systemd.recv(&mut [0; 256]);
    }
    assert_eq!(daemon.0.wait().unwrap().code(), Some(0));
}

/// A large log takes longer to open than the watchdog of systemd waits: the successor was killed, and began anew.
#[test]
fn systemd_gives_a_successor_the_time_to_open_its_log() {
    let Some(host) = Host::new() else { return };
    let systemd = UnixDatagram::bind(host.path("notify")).unwrap();
    systemd.set_read_timeout(Some(Duration::from_secs(30))).unwrap();
    let watchdog = || {
        let mut told = [0; 256];
        loop {
            let length = systemd.recv(&mut told).unwrap();
            let text = String::from_utf8_lossy(&told[..length]);
            if let Some(limit) = text.lines().find_map(|line| line.strip_prefix("WATCHDOG_USEC=")) {
                break limit.parse::<u32>().unwrap() / 1_000_000;
            }
        }
    };
    let mut daemon = host.daemon(&host.rotad);
    daemon.env("NOTIFY_SOCKET", host.path("notify")).env_remove("WATCHDOG_PID");
    daemon.env("WATCHDOG_USEC", "9000000").stdout(Stdio::null());
    let daemon = Running(daemon.spawn().unwrap());
    assert_eq!(watchdog(), 9);
    kill(Pid::from_raw(daemon.0.id().try_into().unwrap()), Signal::SIGHUP).unwrap();
    assert_eq!([watchdog(), watchdog()], [40, 9]);
}

#[test]
fn lines_for_the_journal_carry_their_priority() {
    use std::os::unix::fs::MetadataExt as _;

    let Some(host) = Host::new() else { return };
    // The parser's message has several lines.
    std::fs::write(host.path("etc/rotad.toml"), "cluster = \n").unwrap();
    for is_journal in [true, false] {
        let log = std::fs::File::create(host.path("log")).unwrap();
        let file = log.metadata().unwrap();
        let stream = format!("{}:{}", file.dev(), if is_journal { file.ino() } else { 0 });
        host.daemon(&host.rotad).env("JOURNAL_STREAM", stream).stdout(log).status().unwrap();
        let log = std::fs::read_to_string(host.path("log")).unwrap();
        assert!(log.contains("ERROR"), "{log}");
        assert!(log.lines().all(|line| line.starts_with("<3>") == is_journal), "{log}");
    }
}

/// The daemon locks every page that it touches, so buffers that are initialised and never used stay in RAM.
#[test]
fn an_idle_daemon_uses_little_memory() {
    let Some(host) = Host::new() else { return };
    let mut daemon = host.daemon(&host.rotad);
    // Inherited by the daemon. Huge pages would round every mapping up.
    nix::sys::prctl::set_thp_disable(true).unwrap();
    let daemon = Running(daemon.stdout(Stdio::null()).spawn().unwrap());
    host.comes_up(Instant::now() + Duration::from_secs(60));
    // Returns once the history database is open.
    let socket = host.path("etc/run/rota.sock");
    let history = Command::new(ROTA).arg("history").env("ROTA_SOCKET", socket).output().unwrap();
    assert!(history.status.success(), "{history:?}");
    let status = std::fs::read_to_string(format!("/proc/{}/status", daemon.0.id())).unwrap();
    let mut fields = status.split_whitespace().skip_while(|field| *field != "RssAnon:");
    let kilobytes: u32 = fields.nth(1).unwrap().parse().unwrap();
    assert!(kilobytes < 16_000, "{kilobytes} kB");
}
