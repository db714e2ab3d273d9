//! Daemon starts that fail or must be refused.

use std::io::{BufRead, BufReader};
use std::os::unix::net::UnixDatagram;
use std::process::{Command, Output, Stdio};
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use rota_test_programs::write_program;

use crate::cli_cluster::{Cluster, Daemon, rota_program};

fn stdout_text(result: &Output) -> String {
    String::from_utf8_lossy(&result.stdout).into_owned()
}

/// systemd restarts the daemon after 50 ms, which would flood the journal.
#[test]
fn failed_start_delays_its_exit() {
    let Some(host) = Cluster::configured() else { return };
    // No directory can be made there.
    std::fs::write(host.path("etc/state"), "").unwrap();
    let began = Instant::now();
    let failed =
        host.daemon_command(&host.rotad).env("NOTIFY_SOCKET", host.path("none")).output().unwrap();
    assert_eq!(failed.status.code(), Some(1), "{}", stdout_text(&failed));
    assert!(began.elapsed() > Duration::from_secs(4), "nobody misses it yet");
}

#[test]
fn invalid_settings_exit_with_the_configuration_error_code() {
    let Some(host) = Cluster::configured() else { return };
    // The second file is in Latin-1.
    let invalid_files: [&[u8]; 2] = [b"cluster = \n", b"cluster = \"caf\xe9\"\n"];
    for contents in invalid_files {
        std::fs::write(host.path("etc/rotad.toml"), contents).unwrap();
        let failed = host.daemon_command(&host.rotad).output().unwrap();
        assert_eq!(failed.status.code(), Some(78), "{}", stdout_text(&failed));
    }
}

/// If a crashed daemon could not restart because of an old typo, the node would be fenced.
#[test]
fn invalid_settings_do_not_prevent_a_restart_after_a_crash() {
    let Some(host) = Cluster::configured() else { return };
    let deadline = Instant::now() + Duration::from_secs(60);
    let start = || Daemon(host.daemon_command(&host.rotad).stdout(Stdio::null()).spawn().unwrap());
    let first = start();
    host.wait_for_quorum(deadline);
    let settings = host.path("etc/rotad.toml");
    let text = std::fs::read_to_string(&settings).unwrap();
    std::fs::write(&settings, format!("metrics = nonsense\n{text}")).unwrap();
    // Killed.
    drop(first);
    let mut next = start();
    host.wait_for_quorum(deadline);
    let status = host.run("status").1;
    assert!(status.contains("rotad.toml cannot be used"), "people are told: {status}");

    kill(Pid::from_raw(next.0.id().try_into().unwrap()), Signal::SIGTERM).unwrap();
    assert_eq!(next.0.wait().unwrap().code(), Some(0));
    let idle = host.daemon_command(&host.rotad).output().unwrap();
    assert_eq!(idle.status.code(), Some(78), "nothing runs here: {}", stdout_text(&idle));
}

/// A join token works once, so it must not be used if the result cannot be saved.
#[test]
fn join_checks_write_access_before_using_the_token() {
    let place = tempfile::tempdir().unwrap();
    let member = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    member.set_nonblocking(true).unwrap();
    let authority = rota_settings::CertificateAuthority::generate("lab").unwrap();
    let asked = vec![member.local_addr().unwrap()];
    let line = rota_settings::JoinToken::new(asked, authority.certificate).unwrap();
    // Not even root makes a directory there.
    std::fs::write(place.path().join("file"), "").unwrap();
    let join = Command::new(rota_program())
        .args(["cluster", "join", &line.encode().unwrap(), "--node", "n2", "--link", "127.0.0.1"])
        .arg("--config")
        .arg(place.path().join("file/etc"))
        .output()
        .unwrap();
    assert_eq!(join.status.code(), Some(74), "{}", String::from_utf8_lossy(&join.stderr));
    assert!(member.accept().is_err(), "a member was asked");
}

/// A downgraded daemon would exit at the first unknown log entry, and the node would be fenced.
#[test]
fn reload_checks_the_feature_level_of_the_new_program() {
    let Some(host) = Cluster::configured() else { return };
    let check = |level: &str| {
        host.daemon_command(&host.rotad).args(["check", "--understands", level]).output().unwrap()
    };
    assert!(check(&rota_engine::level::FLOOR.to_string()).status.success());
    let refused = check("4000000000");
    assert!(
        !refused.status.success() && stdout_text(&refused).contains("feature level 4000000000")
    );

    let (program, asked) = (host.path("rotad"), host.path("asked"));
    std::fs::copy(&host.rotad, &program).unwrap();
    let daemon = Daemon(host.daemon_command(&program).stdout(Stdio::null()).spawn().unwrap());
    let deadline = Instant::now() + Duration::from_secs(30);
    host.wait_for_quorum(deadline);
    std::fs::remove_file(&program).unwrap();
    write_program(&program, &format!("#!/bin/sh\necho \"$@\" > {}\nexit 2\n", asked.display()));
    kill(Pid::from_raw(daemon.0.id().try_into().unwrap()), Signal::SIGHUP).unwrap();
    while !std::fs::read_to_string(&asked).is_ok_and(|args| args.contains("check --understands ")) {
        assert!(Instant::now() < deadline, "it is not asked");
        std::thread::sleep(Duration::from_millis(50));
    }
    assert!(host.has_quorum(), "the present one goes on");
}

/// As in `apt upgrade && reboot`: SIGTERM arrives before the new program handles signals.
#[test]
fn sigterm_just_after_a_reload_shuts_down_gracefully() {
    let Some(host) = Cluster::configured() else { return };
    let (program, started) = (host.path("rotad"), host.path("begun"));
    std::fs::copy(&host.rotad, &program).unwrap();
    let mut daemon = Daemon(host.daemon_command(&program).stdout(Stdio::null()).spawn().unwrap());
    let deadline = Instant::now() + Duration::from_secs(30);
    host.wait_for_quorum(deadline);
    std::fs::remove_file(&program).unwrap();
    // Simulates slow loading. bash is used because sh unblocks inherited signals.
    let slow = format!(
        "#!/bin/bash\ncase \"$*\" in *check*) ;; *) echo > {}; sleep 0.5 ;; esac\nexec {} \"$@\"\n",
        started.display(),
        host.rotad.display()
    );
    write_program(&program, &slow);
    let pid = Pid::from_raw(daemon.0.id().try_into().unwrap());
    kill(pid, Signal::SIGHUP).unwrap();
    while !started.exists() {
        assert!(Instant::now() < deadline, "it does not take over");
        std::thread::sleep(Duration::from_millis(10));
    }
    kill(pid, Signal::SIGTERM).unwrap();
    let ended = daemon.0.wait().unwrap();
    assert_eq!(ended.code(), Some(0), "{ended}");
}

/// Another thread of the old program must not consume the signal just before the exec.
#[test]
fn sigterm_just_before_a_reload_is_not_lost() {
    let Some(host) = Cluster::configured() else { return };
    let systemd = UnixDatagram::bind(host.path("notify")).unwrap();
    let mut daemon = host.daemon_command(&host.rotad);
    daemon.env("NOTIFY_SOCKET", host.path("notify")).env_remove("WATCHDOG_PID");
    let mut daemon = Daemon(daemon.env("WATCHDOG_USEC", "900000000").spawn().unwrap());
    let deadline = Instant::now() + Duration::from_secs(60);
    host.wait_for_quorum(deadline);
    // The daemon notifies systemd just before the exec, so a full socket blocks it there.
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

/// Opening a large Raft log can take longer than systemd's watchdog timeout.
#[test]
fn systemd_watchdog_is_extended_during_a_reload() {
    let Some(host) = Cluster::configured() else { return };
    let systemd = UnixDatagram::bind(host.path("notify")).unwrap();
    systemd.set_read_timeout(Some(Duration::from_secs(30))).unwrap();
    let watchdog = || {
        let mut buffer = [0; 256];
        loop {
            let length = systemd.recv(&mut buffer).unwrap();
            let text = String::from_utf8_lossy(&buffer[..length]);
            if let Some(limit) = text.lines().find_map(|line| line.strip_prefix("WATCHDOG_USEC=")) {
                break limit.parse::<u32>().unwrap() / 1_000_000;
            }
        }
    };
    let mut daemon = host.daemon_command(&host.rotad);
    daemon.env("NOTIFY_SOCKET", host.path("notify")).env_remove("WATCHDOG_PID");
    daemon.env("WATCHDOG_USEC", "9000000").stdout(Stdio::null());
    let daemon = Daemon(daemon.spawn().unwrap());
    // The limit grows by the grace period of the default detection time.
    assert_eq!(watchdog(), 16);
    kill(Pid::from_raw(daemon.0.id().try_into().unwrap()), Signal::SIGHUP).unwrap();
    let mut limits = std::iter::repeat_with(watchdog).skip_while(|it| *it == 16);
    assert_eq!([limits.next(), limits.next()], [Some(47), Some(16)]);
}

#[test]
fn lines_for_the_journal_carry_their_priority() {
    use std::os::unix::fs::MetadataExt as _;

    let Some(host) = Cluster::configured() else { return };
    // The parser's message has several lines.
    std::fs::write(host.path("etc/rotad.toml"), "cluster = \n").unwrap();
    for is_journal in [true, false] {
        let log = std::fs::File::create(host.path("log")).unwrap();
        let file = log.metadata().unwrap();
        let stream = format!("{}:{}", file.dev(), if is_journal { file.ino() } else { 0 });
        host.daemon_command(&host.rotad)
            .env("JOURNAL_STREAM", stream)
            .stdout(log)
            .status()
            .unwrap();
        let log = std::fs::read_to_string(host.path("log")).unwrap();
        assert!(log.contains("ERROR"), "{log}");
        assert!(log.lines().all(|line| line.starts_with("<3>") == is_journal), "{log}");
    }
}

/// The daemon locks every page that it touches, so buffers that are initialised and never used stay in RAM.
#[test]
fn an_idle_daemon_uses_little_memory() {
    let Some(host) = Cluster::configured() else { return };
    let daemon = Daemon(host.daemon_command(&host.rotad).stdout(Stdio::null()).spawn().unwrap());
    host.wait_for_quorum(Instant::now() + Duration::from_secs(60));
    // Returns once the history database is open.
    let socket = host.path("etc/run/rota.sock");
    let history =
        Command::new(rota_program()).arg("history").env("ROTA_SOCKET", socket).output().unwrap();
    assert!(history.status.success(), "{history:?}");
    let kilobytes = eventual_anonymous_kilobytes(daemon.0.id());
    println!("{kilobytes} kB");
    assert!(kilobytes < 16_000, "{kilobytes} kB");
}

/// A mapping that may get transparent huge pages counts in full, because the kernel fills it in its own time.
fn eventual_anonymous_kilobytes(pid: u32) -> u64 {
    let smaps = std::fs::read_to_string(format!("/proc/{pid}/smaps")).unwrap();
    let column = |name| {
        let values = smaps.lines().filter_map(move |line| line.strip_prefix(name));
        values.map(|value| value.trim_end_matches("kB").trim().parse::<u64>().unwrap())
    };
    let huge = column("THPeligible:").map(|eligible| eligible == 1).chain(std::iter::repeat(false));
    let mappings = column("Size:").zip(column("Anonymous:")).zip(huge);
    mappings.map(|((size, used), huge)| if huge && used > 0 { size } else { used }).sum()
}

#[test]
fn rotad_check_reads_utf16_and_reports_unusable_settings() {
    let Some(cluster) = Cluster::configured() else { return };
    let text =
        "\u{feff}ocf_root = '/nonexistent'\rweb = '127.0.0.1:9611'\rmetrics = '127.0.0.1:9611'\r";
    std::fs::create_dir_all(cluster.path("etc/rotad.toml.d")).unwrap();
    std::fs::write(
        cluster.path("etc/rotad.toml.d/site.toml"),
        Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes)),
    )
    .unwrap();
    let checked = cluster.daemon_command(&cluster.rotad).arg("check").output().unwrap();
    let log = String::from_utf8([checked.stdout, checked.stderr].concat()).unwrap();
    assert!(
        checked.status.success() && log.contains("not a directory") && log.contains("port 9611"),
        "{log}"
    );
}
