//! A killed daemon comes back below its supervisor and finds its services running.

use std::time::{Duration, Instant};

use rota_lab::{Cluster, Host, Lab};

use crate::common::{should_skip, start_vip_cluster};

const ROUNDS: usize = 7;
/// The outage limit when no service restarts: one lost request.
const OUTAGE_MAX: Duration = Duration::from_millis(300);

#[test]
fn kill_9_of_the_daemon_touches_no_service() {
    assert_service_unaffected(ROUNDS, |cluster, host| cluster.kill_daemon(host).unwrap());
}

#[test]
fn an_upgrade_touches_no_service() {
    assert_service_unaffected(2, |cluster, host| cluster.reload_daemon(host).unwrap());
}

/// With invalid settings the new daemon would exit, and the node would be fenced.
#[test]
fn an_upgrade_that_could_not_start_does_not_begin() {
    assert_service_unaffected(1, |cluster, host| {
        host.sh("echo 'metrics = nonsense' >> /etc/rota/rotad.toml").unwrap();
        cluster.reload_daemon(host).unwrap();
        // Longer than peers wait for a restarting daemon.
        std::thread::sleep(Duration::from_secs(6));
    });
}

/// Debugging a problem must not disturb the services.
#[test]
fn log_level_change_touches_no_service() {
    assert_service_unaffected(1, |cluster, host| {
        host.sh("sed -i '1i log = \"debug\"' /etc/rota/rotad.toml").unwrap();
        cluster.reload_daemon(host).unwrap();
        let logs = "until grep -q ' DEBUG ' /var/log/rota/rotad.log; do sleep 0.1; done";
        host.sh(&format!("timeout 10 bash -c \"{logs}\"")).unwrap();
    });
}

fn assert_service_unaffected(rounds: usize, act: impl Fn(&Cluster<'_>, &Host)) {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let (cluster, probe, holder) = start_vip_cluster(&lab);
    let service = lab.host(&holder).unwrap().sh("pgrep -f '[r]ota-lab-tool names 7778'").unwrap();
    let boots = lab.boot_counts();
    let from = Instant::now();
    for round in 0..rounds {
        for host in lab.hosts() {
            println!("round {round}: {}", host.name());
            act(&cluster, host);
            // The old one may still answer.
            std::thread::sleep(Duration::from_millis(300));
            cluster.wait_online(host, 3).unwrap();
            cluster.settle(host).unwrap();
        }
    }
    let outage = probe.outage_since(from);
    assert!(outage < OUTAGE_MAX, "{outage:?}");
    probe.ensure_sole_responder(&holder, from).unwrap();
    let now = lab.host(&holder).unwrap().sh("pgrep -f '[r]ota-lab-tool names 7778'").unwrap();
    assert_eq!(now, service, "the service was restarted");
    assert_eq!(lab.boot_counts(), boots, "somebody was fenced");
}
