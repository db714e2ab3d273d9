//! Real daemons and their real calls of a watchdog. This kernel has none: the device is a pipe, a small library
//! answers the `ioctl`s on it, and a thread here is the hardware that resets the host.

use std::fs::{File, OpenOptions};
use std::io::Read as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use rota_lab::{Cluster, Host, Lab, wait_until};

use crate::common::{should_skip, start_vip_cluster};

const WAIT_TIMEOUT: Duration = Duration::from_secs(60);
const STONITH_WATCHDOG_TIMEOUT: Duration = Duration::from_secs(30);

/// Takes the numbers and structures from the kernel's own header; a timeout goes into the pipe as 128 + seconds.
const IOCTL_SHIM_SOURCE: &str = r#"
#include <linux/watchdog.h>
#include <stdarg.h>
#include <sys/syscall.h>
#include <unistd.h>
int ioctl(int fd, unsigned long request, ...) {
    va_list more; va_start(more, request); void *argument = va_arg(more, void *); va_end(more);
    if (request == WDIOC_GETSUPPORT) {
        *(struct watchdog_info *)argument = (struct watchdog_info){ .options = WDIOF_MAGICCLOSE | WDIOF_SETTIMEOUT, .identity = "i6300ESB timer" };
        return 0;
    }
    if (request == WDIOC_SETTIMEOUT) {
        if (*(int *)argument > 5) return -1; /* less than is asked for */
        unsigned char told = 128 + *(int *)argument;
        return write(fd, &told, 1) == 1 ? 0 : -1;
    }
    return syscall(SYS_ioctl, fd, request, argument);
}
"#;

fn run_rota(cluster: &Cluster<'_>, via: &Host, line: &str) -> String {
    let args: Vec<String> = line.split_whitespace().map(str::to_owned).collect();
    cluster.run_rota(via, &args).expect(line)
}

/// Gives a host a watchdog, and returns its pipe.
fn install_watchdog(lab: &Lab, cluster: &Cluster<'_>, host: &Host) -> File {
    let (dir, name) = (lab.dir().display(), host.name());
    let made = format!(
        "mkfifo {dir}/dog-{name} && cd {dir} && cc -shared -fPIC -o driver-{name}.so driver.c"
    );
    assert!(Command::new("sh").args(["-c", &made]).status().expect("a shell").success());
    let mut pipe = OpenOptions::new();
    pipe.read(true).write(true).custom_flags(nix::fcntl::OFlag::O_NONBLOCK.bits());
    let pipe = pipe.open(format!("{dir}/dog-{name}")).expect("a pipe");
    let named = format!("sed -i '1i watchdog = \"{dir}/dog-{name}\"' /etc/rota/rotad.toml");
    host.sh(&format!("{named} && echo {dir}/driver-{name}.so > /etc/ld.so.preload"))
        .expect("installed");
    let incarnation = |via| {
        cluster
            .status(via)
            .map(|status| status["nodes"][usize::from(host.number()) - 1]["life"].clone())
    };
    let before = incarnation(host).expect("a life");
    cluster.reload_daemon(host).expect("started anew");
    wait_until("it is back", WAIT_TIMEOUT, || {
        Ok(incarnation(host).is_ok_and(|now| now != before && !now.is_null()))
    })
    .expect("back");
    cluster.wait_online(host, 3).expect("online");
    pipe
}

fn emulate_watchdog(host: &Host, mut pipe: File, stop: &AtomicBool) {
    let (mut timeout, mut expires_at) = (WAIT_TIMEOUT, None);
    while !stop.load(Ordering::Relaxed) {
        let mut byte = [0];
        while pipe.read(&mut byte).is_ok_and(|length| length == 1) {
            if let Some(seconds) = byte[0].checked_sub(128) {
                timeout = Duration::from_secs(seconds.into());
            }
            expires_at = (byte[0] != b'V').then(|| Instant::now() + timeout);
        }
        if expires_at.take_if(|at| Instant::now() >= *at).is_some() {
            host.power_off().expect("off");
        }
        std::thread::sleep(Duration::from_millis(20));
    }
}

struct StopOnDrop<'a>(&'a AtomicBool);

impl Drop for StopOnDrop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

#[test]
fn without_any_fence_device_a_frozen_host_is_reset_and_then_its_address_moves() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let (cluster, probe, holder) = start_vip_cluster(&lab);
    let frozen = lab.host(&holder).unwrap();
    let via = lab.hosts().iter().find(|host| host.name() != holder).unwrap();
    run_rota(&cluster, via, "stonith delete fence-node1 fence-node2 fence-node3 --force");
    std::fs::write(lab.dir().join("driver.c"), IOCTL_SHIM_SOURCE).unwrap();
    let pipes: Vec<File> =
        lab.hosts().iter().map(|host| install_watchdog(&lab, &cluster, host)).collect();
    let stop = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let _over = StopOnDrop(&stop);
        for (host, pipe) in lab.hosts().iter().zip(pipes) {
            scope.spawn(|| emulate_watchdog(host, pipe, &stop));
        }
        run_rota(
            &cluster,
            via,
            &format!(
                "property set stonith-watchdog-timeout={}",
                STONITH_WATCHDOG_TIMEOUT.as_secs()
            ),
        );
        let armed = || run_rota(&cluster, via, "status").matches("(watchdog 12 s)").count();
        wait_until("all are armed", WAIT_TIMEOUT, || Ok(armed() == 3)).unwrap();
        assert!(!run_rota(&cluster, via, "status").contains("fence device"));

        // Neither a crash nor a reload of the daemon resets its host.
        cluster.kill_daemon(frozen).unwrap();
        cluster.reload_daemon(via).unwrap();
        std::thread::sleep(STONITH_WATCHDOG_TIMEOUT / 2);
        assert!(lab.hosts().iter().all(|host| host.is_on()));

        let from = Instant::now();
        frozen.pause().unwrap();
        // Do not use the longest gap: a frozen lab host may answer once more while it is being killed.
        let (new, _) = probe.wait_for_failover(&holder, from, WAIT_TIMEOUT).unwrap();
        let waited = from.elapsed();
        println!("{holder} -> {new} after {waited:?}");
        assert!(!frozen.is_on() && waited >= STONITH_WATCHDOG_TIMEOUT, "{waited:?}");
        let history = run_rota(&cluster, via, "stonith history");
        assert!(
            history.contains("watchdog (12 s)") && !history.contains("all fence devices failed"),
            "{history}"
        );

        frozen.power_on().unwrap();
        cluster.wait_online(via, 3).unwrap();
        wait_until("all are armed again", WAIT_TIMEOUT, || Ok(armed() == 3)).unwrap();
        run_rota(&cluster, frozen, "cluster stop");
        std::thread::sleep(STONITH_WATCHDOG_TIMEOUT / 2);
        assert!(lab.hosts().iter().all(|host| host.is_on()), "who leaves stops its watchdog");
    });
}
