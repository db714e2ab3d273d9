//! `rota cluster rolling` reboots three systemd hosts with Galera and a virtual IP, while a client writes.

use std::collections::BTreeSet;
use std::process::{Command, Output};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::Duration;

use rota_lab::{Host, Init, Lab, VIP, wait_until};

use crate::common::skip::should_skip;
use crate::debian_package::{build_package, install_cluster};

const WAIT_TIMEOUT: Duration = Duration::from_secs(400);

/// Sets up sshd with the key in `$KEY`, and an empty database.
const HOST_SETUP_SCRIPT: &str = r#"set -e
cp "$KEY" /etc/ssh/lab; cp "$KEY.pub" /etc/ssh/lab.pub
printf 'HostKey /etc/ssh/lab\nAuthorizedKeysFile /etc/ssh/lab.pub\n' >/etc/ssh/sshd_config
printf 'IdentityFile /etc/ssh/lab\nKexAlgorithms curve25519-sha256\n' >/etc/ssh/ssh_config
echo "node* $(cat /etc/ssh/lab.pub)" >/etc/ssh/ssh_known_hosts
systemctl enable --now ssh
cat >/etc/mysql/mariadb.conf.d/99-galera.cnf <<END
[mysqld]
bind-address = 0.0.0.0
skip-name-resolve
binlog_format = ROW
innodb_autoinc_lock_mode = 2
innodb_buffer_pool_size = 16M
innodb_log_file_size = 8M
wsrep_on = ON
wsrep_provider = /usr/lib/galera/libgalera_smm.so
wsrep_provider_options = gcache.size=8M
wsrep_cluster_address = gcomm://node1,node2,node3
wsrep_node_name = $(hostname)
wsrep_node_address = $(hostname -i)
wsrep_sst_method = rsync
END
rm -rf /var/lib/mysql; install -d -o mysql -g mysql /var/lib/mysql /var/log/mysql
mariadb-install-db --user=mysql --wsrep-on=OFF --skip-test-db"#;

const CONFIGURE_SCRIPT: &str = "set -e
rota resource create galera ocf:rota:galera wsrep_cluster_address=gcomm://node1,node2,node3 \
    promotable promoted-max=3 notify=true
rota constraint colocation add vip with Promoted galera-clone
rota constraint order promote galera-clone then vip kind=Optional";

fn set_up(lab: &Lab) {
    let (key, first) = (lab.dir().join("key"), &lab.hosts()[0]);
    assert!(
        Command::new("ssh-keygen")
            .args(["-q", "-t", "ed25519", "-N", "", "-f"])
            .arg(&key)
            .status()
            .unwrap()
            .success()
    );
    install_cluster(lab, &build_package(lab.dir()));
    for host in lab.hosts() {
        host.sh(&format!("KEY='{}'\n{HOST_SETUP_SCRIPT}", key.display())).unwrap();
    }
    first.sh(CONFIGURE_SCRIPT).unwrap();
    wait_for_galera(first);
    first.sh("mariadb -e 'create database t; create table t.log (id int primary key); create user writer; grant all on t.* to writer'").unwrap();
}

fn wait_for_galera(first: &Host) {
    let is_complete = || {
        std::thread::sleep(Duration::from_secs(3));
        Ok(first.sh("rota resource status galera")?.matches(" Promoted node").count() == 3)
    };
    assert!(
        wait_until("Galera", WAIT_TIMEOUT, is_complete).is_ok(),
        "{:?}",
        first.sh("rota status")
    );
}

/// Inserts rows through the virtual IP until `stop` closes. Returns the acknowledged ones, and the number of attempts.
fn write_rows(stop: &Receiver<()>) -> (BTreeSet<u32>, u32) {
    let (mut acknowledged, mut id) = (BTreeSet::new(), 0);
    while stop.recv_timeout(Duration::from_millis(300)) == Err(RecvTimeoutError::Timeout) {
        id += 1;
        let mut client = Command::new("timeout");
        client.args([
            "5",
            "mariadb",
            "--no-defaults",
            "--skip-ssl",
            "-uwriter",
            &format!("-h{VIP}"),
            "-e",
        ]);
        let result = client.arg(format!("insert into t.log values ({id})")).output().unwrap();
        acknowledged.extend(result.status.success().then_some(id));
    }
    (acknowledged, id)
}

/// Does the firmware's part of a reboot.
fn boot_if_halted(host: &Host) {
    if host.init_proc_dir().is_some_and(|init| !init.exists()) {
        host.power_off().unwrap();
        host.power_on().unwrap();
    }
}

/// Runs `rota cluster rolling` on node1. Only the `returning` hosts boot again.
fn roll(lab: &Lab, args: &str, returning: &[&Host]) -> (Option<i32>, String) {
    std::thread::scope(|scope| {
        let command = scope.spawn(|| {
            lab.hosts()[0].exec(&["sh", "-c", &format!("rota cluster rolling {args} 2>&1")])
        });
        while !command.is_finished() {
            returning.iter().for_each(|host| boot_if_halted(host));
            std::thread::sleep(Duration::from_millis(200));
        }
        let Output { status, stdout, .. } = command.join().unwrap().unwrap();
        let output = String::from_utf8(stdout).unwrap();
        println!("{output}");
        (status.code(), output)
    })
}

fn reboot_all(lab: &Lab) {
    let [node1, node2, node3] = ["node1", "node2", "node3"].map(|name| lab.host(name).unwrap());
    node3.sh("rota cluster disable").unwrap();
    assert!(
        roll(lab, "start --all --reboot", &[]).1.contains("node3 does not start rotad at boot")
    );
    node3.sh("rota cluster enable").unwrap();

    let (code, output) = roll(lab, "start --all --reboot --timeout 120", &[node1, node2]);
    assert!(code == Some(124) && output.contains("s: node3 has not returned"));
    assert_eq!(lab.boot_counts(), [1, 2, 1]);
    let (code, output) = roll(lab, "status", &[]);
    assert!(code == Some(2) && output.starts_with("node1: queued\nnode3: rebooting\n"));
    assert!(output.contains("has stopped: timed out"));
    assert!(node1.sh("rota status nodes").unwrap().contains("Online: node1 node2"));
    node1.sh(&format!("mariadb -uwriter -h{VIP} -e 'insert into t.log values (0)'")).unwrap();

    assert!(roll(lab, "resume --reboot --timeout 300", &[node3]).1.contains("node2 restores it"));
    let is_finished = || {
        boot_if_halted(node1);
        std::thread::sleep(Duration::from_secs(2));
        Ok(node2.sh("rota cluster rolling").is_ok())
    };
    assert!(
        wait_until("the last node", WAIT_TIMEOUT, is_finished).is_ok(),
        "{:?}",
        node2.sh("journalctl -u rota-rolling")
    );
    assert_eq!(lab.boot_counts(), [2, 2, 2]);
}

/// The runner is killed during its command, and two operators resume at once.
fn kill_and_resume_twice(lab: &Lab) {
    let [node1, node2, node3] = ["node1", "node2", "node3"].map(|name| lab.host(name).unwrap());
    let options = "--reboot --timeout 300 --command 'cd /etc; echo begin >>calls; sleep 20; echo end >>calls'";
    let start = format!("rota cluster rolling start node2 {options} >/dev/null 2>&1 & echo $!");
    let pid = node1.sh(&start).unwrap();
    wait_until("the command", WAIT_TIMEOUT, || Ok(node2.sh("test -s /etc/calls").is_ok())).unwrap();
    node1.sh(&format!("kill -9 {pid}")).unwrap();
    let resume = format!("rota cluster rolling resume {options} 2>&1");
    let results = std::thread::scope(|scope| {
        let runs = [node1, node3].map(|host| scope.spawn(|| host.sh(&resume)));
        while !runs.iter().all(|run| run.is_finished()) {
            boot_if_halted(node2);
            std::thread::sleep(Duration::from_millis(200));
        }
        runs.map(|run| run.join().unwrap())
    });
    assert_eq!(results.iter().filter(|it| it.is_ok()).count(), 1, "{results:?}");
    assert_eq!(node2.sh("cat /etc/calls").unwrap().trim(), "begin\nend\nbegin\nend");
    assert_eq!(lab.boot_counts(), [1, 2, 1]);
}

/// An update leaves MariaDB unable to start.
fn apply_a_bad_update(lab: &Lab) {
    let [node1, node2, node3] = ["node1", "node2", "node3"].map(|name| lab.host(name).unwrap());
    let file = "/etc/mysql/mariadb.conf.d/99-update.cnf";
    let update = format!("printf \"[mysqld]\\nno-such-option\\n\" >{file}");
    let args = format!("start --all --reboot --timeout 300 --command '{update}'");
    let (code, output) = roll(lab, &args, &[node2]);
    assert!(code == Some(1) && output.contains("failed on node2"));
    assert_eq!(lab.boot_counts(), [1, 3, 1]);
    assert!(node3.sh("rota status").unwrap().contains("a rolling maintenance"));
    node1.sh(&format!("mariadb -uwriter -h{VIP} -e 'insert into t.log values (0)'")).unwrap();

    node2.sh(&format!("rm {file}; rota resource cleanup")).unwrap();
    node1.sh("rota cluster rolling abort; rota node unstandby node2").unwrap();
    wait_for_galera(node1);
}

#[test]
fn a_rolling_reboot_has_one_runner_and_stops_at_a_bad_update() {
    if !should_skip() {
        under_a_writer(|lab| {
            kill_and_resume_twice(lab);
            apply_a_bad_update(lab);
        });
    }
}

#[test]
fn a_rolling_reboot_loses_no_write_and_stops_at_a_host_that_does_not_return() {
    if !should_skip() {
        under_a_writer(|lab| {
            reboot_all(lab);
            let report = "cd /tmp && rota cluster report all && tar -xOf all.tar.gz ./nodes/node2/journal.log";
            assert!(
                lab.hosts()[0].sh(report).unwrap().contains("The rolling maintenance is complete")
            );
        });
    }
}

/// Asserts that `steps` lose no acknowledged write and get no node fenced.
fn under_a_writer(steps: impl FnOnce(&Lab)) {
    let lab = Lab::start_with_init(3, Init::Systemd).unwrap();
    set_up(&lab);
    let (acknowledged, attempts) = std::thread::scope(|scope| {
        let (running, stop) = channel();
        let writer = scope.spawn(|| lab.as_client(move || write_rows(&stop)));
        steps(&lab);
        drop(running);
        writer.join().unwrap().unwrap()
    });
    println!("{} of {attempts} writes were acknowledged", acknowledged.len());
    assert!(acknowledged.len() * 2 > usize::try_from(attempts).unwrap());
    for host in lab.hosts() {
        let rows = host.sh("mariadb -N -e 'set wsrep_sync_wait=1; select id from t.log'").unwrap();
        let rows: BTreeSet<u32> = rows.lines().map(|id| id.parse().unwrap()).collect();
        assert!(acknowledged.is_subset(&rows), "{} lacks {:?}", host.name(), &acknowledged - &rows);
        let status: serde_json::Value =
            serde_json::from_str(&host.sh("rota status --output-format json").unwrap()).unwrap();
        assert_eq!(status["fencing_history"], serde_json::json!([]));
    }
}
