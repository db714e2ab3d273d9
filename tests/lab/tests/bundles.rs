//! HAProxy and Galera in podman containers, with the upstream agents.

use std::time::Duration;

use rota_lab::{Cluster, Host, Init, Lab, wait_until};

use crate::common::should_skip;
use crate::debian_package::{build_package, install_cluster};

const WAIT_TIMEOUT: Duration = Duration::from_secs(240);

/// Makes podman work in a lab host, at each boot.
const PODMAN_SETUP_SCRIPT: &str = r#"mkdir -p /etc/containers /var/image && cd /var/image && mkdir -p etc tmp run root var/log var/lib/mysql usr/lib
cat >/etc/containers/containers.conf <<END
[containers]
cgroups = "disabled"
netns = "host"
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
[engine]
runtime = "crun"
cgroup_manager = "cgroupfs"
events_logger = "none"
pull_policy = "never"
END
printf '[storage]\ndriver = "vfs"\ngraphroot = "/var/lib/containers/storage"\nrunroot = "/run/containers"\n' >/etc/containers/storage.conf
cgroups='mount -t cgroup2 -o ro none /sys/fs/cgroup'
sed -i "1a $cgroups" /etc/rota-lab/boot && $cgroups"#;

/// The image has little more than `/etc`; programs are mounted from the host.
const DATABASE_IMAGE_SCRIPT: &str = r#"for name in bin sbin lib lib64; do ln -s usr/$name $name; done
cp /usr/lib/galera/libgalera_smm.so usr/lib/; ln -s ../run var/run; chmod 1777 tmp
for name in passwd group shadow nsswitch.conf alternatives pam.d security login.defs; do cp -a /etc/$name etc/; done
cat >etc/haproxy.cfg <<END
defaults
    mode tcp
    timeout connect 1s
    timeout client 5s
    timeout server 5s
listen names
    bind :8000
    server own 127.0.0.1:7777
END
cat >etc/my.cnf <<END
[mysqld]
wsrep_on = ON
wsrep_provider = /usr/lib/libgalera_smm.so
wsrep_provider_options = gcache.size=8M
wsrep_node_name = $(hostname)
wsrep_node_address = $(hostname)
wsrep_cluster_address = gcomm://
wsrep_sst_method = rsync
binlog_format = ROW
innodb_autoinc_lock_mode = 2
innodb_buffer_pool_size = 16M
innodb_log_file_size = 8M
innodb_use_native_aio = 0
END
tar -c . | podman import -q - localhost/base
mkdir -p /var/db /var/db-run && chown mysql: /var/db /var/db-run
mariadb-install-db --defaults-file=/dev/null --user=mysql --datadir=/var/db --innodb-log-file-size=8M --skip-test-db >/dev/null"#;

const BIND_MOUNT_DIRS: &str = "bin sbin lib64 share lib/x86_64-linux-gnu lib/ocf lib/mysql";

fn run_sql(host: &Host, statement: &str) -> anyhow::Result<String> {
    host.sh(&format!(
        "timeout 10 mariadb --no-defaults -S /var/db-run/mysqld.sock -N -e '{statement}'"
    ))
}

#[test]
fn a_killed_container_and_a_lost_host_are_recovered_without_losing_a_row() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let cluster = Cluster::bootstrap(&lab).unwrap();
    cluster.configure().unwrap();
    lab.hosts().iter().for_each(|host| {
        drop(host.sh(&format!("set -e\n{PODMAN_SETUP_SCRIPT}\n{DATABASE_IMAGE_SCRIPT}")).unwrap())
    });
    let via = lab.host("node1").unwrap();
    let run = |line: &str| cluster.run(via, line).unwrap();
    let mounts: String = BIND_MOUNT_DIRS
        .split(' ')
        .map(|it| format!(" storage-map source-dir=/usr/{it} target-dir=/usr/{it} options=ro"))
        .collect();
    let container = "container podman image=localhost/base network=host replicas=3";
    let proxy = format!("resource bundle create proxy {container}{mounts}");
    let mut proxy: Vec<String> = proxy.split(' ').map(str::to_owned).collect();
    proxy.insert(6, "run-command=/usr/sbin/haproxy -db -f /etc/haproxy.cfg".into());
    cluster.run_rota(via, &proxy).unwrap();
    run(&format!(
        "resource bundle create db {container} promoted-max=3 network control-port=3123{mounts} \
         storage-map source-dir=/var/db target-dir=/var/lib/mysql storage-map source-dir=/var/db-run target-dir=/run/mysqld \
         meta container-attribute-target=host --disabled"
    ));
    run(
        "resource create galera ocf:heartbeat:galera wsrep_cluster_address=gcomm://node1,node2,node3 config=/etc/my.cnf \
         socket=/run/mysqld/mysqld.sock pid=/run/mysqld/mysqld.pid log=/run/mysqld/log enable_creation=false \
         op monitor interval=3s role=Promoted monitor interval=4s role=Unpromoted bundle db",
    );
    run("resource enable db");
    let wait_healthy = |description: &str| {
        let serves = |host: &Host| {
            run_sql(host, "select variable_value from information_schema.global_status where variable_name in (\"wsrep_cluster_size\", \"wsrep_ready\")").is_ok_and(|it| it.contains('3') && it.contains("ON"))
                && host.sh("bash -c 'head -1 </dev/tcp/127.0.0.1/8000'").is_ok_and(|it| it.contains(host.name()))
        };
        let healthy = wait_until(description, WAIT_TIMEOUT, || {
            std::thread::sleep(Duration::from_secs(1));
            Ok(lab.hosts().iter().all(|host| serves(host)))
        });
        assert!(
            healthy.is_ok(),
            "{description}\n{}{}{:?}",
            run("status"),
            run("events"),
            via.sh("tail -30 /var/db-run/log; podman logs -l")
        );
        run("wait --timeout 240");
    };
    wait_healthy("the bundles start");
    run_sql(via, "create database t; create table t.rows_ (id int primary key)").unwrap();

    let mut acknowledged = Vec::new();
    let mut next = 0;
    let mut write_through = |description: &str, victim: &Host, fault: &dyn Fn()| {
        for step in 0..30 {
            if step == 10 {
                fault();
            }
            next += 1;
            let host = if step < 10 { victim } else { via };
            acknowledged.extend(
                run_sql(host, &format!("insert into t.rows_ values ({next})"))
                    .is_ok()
                    .then_some(next),
            );
        }
        wait_healthy(description);
    };
    let (node2, node3, boots) =
        (lab.host("node2").unwrap(), lab.host("node3").unwrap(), lab.boot_counts());
    write_through("containers are killed", node2, &|| drop(node2.sh("podman kill --all").unwrap()));
    assert_eq!(lab.boot_counts(), boots);
    let processes = || node3.sh("pgrep 'mariadbd|mysqld|haproxy'").unwrap();
    let before = processes();
    cluster.kill_daemon(node3).unwrap();
    std::thread::sleep(Duration::from_secs(10));
    assert_eq!(processes(), before, "a restart of rotad restarted a container");
    write_through("a host loses power", node3, &|| node3.power_off().unwrap());
    assert!(acknowledged.len() >= 40, "{acknowledged:?}");
    for host in lab.hosts() {
        let rows: Vec<u32> = run_sql(host, "select id from t.rows_")
            .unwrap()
            .lines()
            .map(|it| it.parse().unwrap())
            .collect();
        assert!(acknowledged.iter().all(|id| rows.contains(id)), "{}: {rows:?}", host.name());
    }
    println!("{} acknowledged rows, none lost", acknowledged.len());
}

/// An image with a start script like TripleO's, and an agent that calls a tool. It has only the libraries that its shell
/// needs, without the symbol version that RHEL 9 lacks.
const BARE_IMAGE_SCRIPT: &str = r#"mkdir -p bin usr/sbin usr/lib/ocf/resource.d/test
for library in $(ldd /bin/sh | grep -o '/[^ ]*'); do
    cp --parents $library . && LC_ALL=C sed -i 's/GLIBC_2\.35/GLIBC_0.35/g' .$library
done
touch usr/sbin/pacemaker-remoted
ln -s pacemaker-remoted usr/sbin/pacemaker_remoted
cp /bin/sh /bin/true /bin/rm bin/
echo 'exec /usr/sbin/pacemaker_remoted' >start
cat >usr/lib/ocf/resource.d/test/app <<'END'
#!/bin/sh
case $1 in
start) attrd_updater -n greeting -U hello && : >/run/app ;;
stop) rm -f /run/app ;;
monitor) [ -e /run/app ] || exit 7 ;;
esac
END
chmod 755 usr/lib/ocf/resource.d/test/app
tar -c . | podman import -q - localhost/bare"#;

#[test]
fn a_replica_runs_in_an_older_image_and_may_start_pacemakers_daemon() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(1).unwrap();
    let (cluster, host) = (Cluster::bootstrap(&lab).unwrap(), &lab.hosts()[0]);
    host.sh(&format!("set -e\n{PODMAN_SETUP_SCRIPT}\n{BARE_IMAGE_SCRIPT}")).unwrap();
    let started = host.sh(&format!(
        "set -e; PATH={}:$PATH; rota property set stonith-enabled=false
         rota resource bundle create box container podman image=localhost/bare network=host \
             run-command='/bin/sh /start' network control-port=3123 --disabled
         rota resource create app ocf:test:app bundle box --force
         rota resource enable box --wait=120
         rota compat attrd_updater -Q -N box-0 -n greeting | grep hello
         podman exec box-podman-0 /usr/lib/rota/rota-agent list | grep vip",
        cluster.program_path("")
    ));
    assert!(
        started.is_ok(),
        "{started:?}\n{:?}\n{:?}",
        cluster.run(host, "status"),
        host.sh("podman logs -l 2>&1")
    );
}

#[test]
fn a_bundle_outlasts_maintenance_and_follows_a_stop_and_start_of_the_cluster() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let (cluster, via) = (Cluster::bootstrap(&lab).unwrap(), &lab.hosts()[0]);
    cluster.configure().unwrap();
    for host in lab.hosts() {
        host.sh(&format!("set -e\n{PODMAN_SETUP_SCRIPT}\n{BARE_IMAGE_SCRIPT}")).unwrap();
    }
    let run = |line: &str| cluster.run(via, line).unwrap();
    let containers = || -> Vec<String> {
        let list = |host: &Host| host.sh("podman ps --format '{{.ID}} {{.StartedAt}}'").unwrap();
        lab.hosts().iter().map(|host| list(host)).filter(|it| !it.trim().is_empty()).collect()
    };
    let wait_started = |description: &str| {
        let started = wait_until(description, WAIT_TIMEOUT, || {
            std::thread::sleep(Duration::from_secs(1));
            Ok(cluster.run(via, "status").is_ok_and(|it| it.matches("Started box-").count() == 3))
        });
        assert!(started.is_ok(), "{description}\n{}{}", run("status"), run("events"));
        run("wait --timeout 240");
    };
    run(
        "resource bundle create box container podman image=localhost/bare network=host replicas=3 \
         network control-port=3123 --disabled",
    );
    run("resource create app ocf:test:app bundle box --force");
    run("resource enable box");
    wait_started("the bundle starts");
    let (before, boots) = (containers(), lab.boot_counts());
    assert_eq!(before.len(), 3);

    let start_all = || {
        lab.hosts().iter().for_each(|host| cluster.start_daemon(host).unwrap());
        cluster.wait_online(via, 3).unwrap();
    };
    run("property set maintenance-mode=true");
    run("cluster stop --all");
    assert_eq!(containers(), before, "a stop in maintenance stopped a container");
    start_all();
    wait_started("the replicas reconnect");
    run("property unset maintenance-mode");
    run("wait --timeout 240");
    assert_eq!(containers(), before, "maintenance restarted a container\n{}", run("events"));

    run("cluster stop --all");
    assert_eq!(containers(), Vec::<String>::new());
    start_all();
    wait_started("the bundle starts again");
    assert_eq!((containers().len(), lab.boot_counts()), (3, boots));
}

/// A slowly stopping resource, and a process in each kind of scope that a container engine creates. The engines
/// themselves cannot manage cgroups in a lab host.
const SCOPES_SCRIPT: &str = r#"set -e
printf '[Service]\nExecStart=sleep 1d\nExecStop=sh -c "sleep 3; echo client >>/var/order"\n' >/etc/systemd/system/client.service
systemctl daemon-reload
rota resource create client systemd:client --wait=120
for scope in libpod-1f libpod-conmon-1f docker-1f; do
    setsid sh -c 'trap "echo container >>/var/order; exit" TERM; sleep 1d & wait' </dev/null >/dev/null 2>&1 &
    busctl call org.freedesktop.systemd1 /org/freedesktop/systemd1 org.freedesktop.systemd1.Manager StartTransientUnit \
        'ssa(sv)a(sa(sv))' $scope.scope fail 3 DefaultDependencies b false PIDs au 1 $! Slice s machine.slice 0
done"#;

#[test]
fn at_shutdown_containers_outlive_the_clusters_resources() {
    if should_skip() {
        return;
    }
    let lab = Lab::start_with_init(1, Init::Systemd).unwrap();
    install_cluster(&lab, &build_package(lab.dir()));
    let host = &lab.hosts()[0];
    host.sh(SCOPES_SCRIPT).unwrap();
    host.reboot(WAIT_TIMEOUT).unwrap();
    assert_eq!(
        host.sh("xargs </var/order").unwrap().trim(),
        "client container container container"
    );
}
