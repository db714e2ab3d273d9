//! The upstream Redis and Galera agents on remote nodes, under a writer, through a controller outage and a power cut.

use std::collections::BTreeSet;
use std::sync::Mutex;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::Duration;

use rota_lab::{Host, Lab};

use crate::common::remote_site::RemoteSite;
use crate::common::should_skip;

/// Longer than any wait for a gateway, and several monitor intervals.
const OUTAGE: Duration = Duration::from_secs(25);

/// Shell commands that run on a database host.
struct Database {
    setup: &'static str,
    definition: &'static str,
    /// Succeeds if the instance replicates with the two others.
    is_healthy: &'static str,
    /// Succeeds if the write of `$ID` is acknowledged as replicated.
    write: &'static str,
    /// Prints the stored IDs.
    read: &'static str,
    process: &'static str,
}

const REDIS: Database = Database {
    setup: r"rm -rf /var/lib/redis/*
printf '%s\n' 'protected-mode no' 'dir /var/lib/redis' 'appendonly yes' 'appendfsync always' \
    'repl-diskless-sync no' 'replicaof no-such-master 6379' >/etc/redis/redis.conf",
    definition: "ocf:heartbeat:redis wait_last_known_master=true op monitor interval=7s role=Promoted \
        monitor interval=8s role=Unpromoted promotable notify=true",
    is_healthy: "redis-cli info replication | grep -qE 'master_link_status:up|connected_slaves:2'",
    // Replication is asynchronous, and either replica may be promoted.
    write: r#"[ "$(printf 'sadd ids %s\nwait 2 1000\n' $ID | timeout 5 redis-cli | tr -d '\n')" = 12 ]"#,
    read: "redis-cli smembers ids",
    process: "redis-server",
};

const GALERA: Database = Database {
    setup: r"cat >/etc/mysql/mariadb.conf.d/99-galera.cnf <<END
[mysqld]
binlog_format = ROW
innodb_autoinc_lock_mode = 2
innodb_buffer_pool_size = 16M
innodb_log_file_size = 8M
wsrep_on = ON
wsrep_provider = /usr/lib/galera/libgalera_smm.so
wsrep_provider_options = gcache.size=8M
wsrep_cluster_address = gcomm://node2,node3,node4
wsrep_node_name = $(hostname)
wsrep_node_address = $(hostname -i)
wsrep_sst_method = rsync
END
rm -rf /var/lib/mysql; install -d -o mysql -g mysql /var/lib/mysql /var/log/mysql
printf '%s\n' 'create database t;' 'create table t.ids (id int primary key);' >/run/schema.sql
mariadb-install-db --user=mysql --wsrep-on=OFF --skip-test-db --extra-file=/run/schema.sql",
    definition: "ocf:heartbeat:galera wsrep_cluster_address=gcomm://node2,node3,node4 config=/etc/mysql/my.cnf \
        socket=/run/mysqld/mysqld.sock pid=/run/mysqld/mysqld.pid log=/var/log/mysql/log enable_creation=false \
        op monitor interval=7s role=Promoted monitor interval=8s role=Unpromoted promotable promoted-max=3",
    is_healthy: r#"timeout 5 mariadb -Ne "select 1 from t.ids limit 0; show status like 'wsrep_cluster_size'" | grep -q 3"#,
    write: r#"timeout 5 mariadb -e "insert into t.ids values ($ID)""#,
    read: "timeout 5 mariadb -Ne 'select id from t.ids'",
    process: "mariadbd|mysqld",
};

/// The acknowledged writes, each with the host that took it.
type Writes<'a> = Mutex<Vec<(u32, &'a Host)>>;

fn inject_faults(site: &RemoteSite<'_>, database: &Database, writes: &Writes<'_>) {
    let count = || writes.lock().unwrap().len();
    let wait_for_replication = |description| {
        site.wait_for(description, || site.remotes().all(|it| it.sh(database.is_healthy).is_ok()));
        let before = count();
        site.wait_for("writes succeed", || count() >= before + 10);
        site.run("wait --timeout 240");
    };
    let processes = || {
        Vec::from_iter(
            site.remotes().map(|it| it.sh(&format!("pgrep -ox '{}'", database.process)).unwrap()),
        )
    };
    wait_for_replication("the database starts");
    let before = processes();
    site.assert_survives_outage(|| {
        std::thread::sleep(OUTAGE / 2);
        let halfway = count();
        std::thread::sleep(OUTAGE / 2);
        assert!(count() > halfway, "no write succeeded during the outage");
    });
    wait_for_replication("the controller has returned");
    assert_eq!(processes(), before, "the outage restarted an instance");

    // The host stays off until the cluster has recovered without it.
    site.run("property set stonith-action=off");
    let primary = writes.lock().unwrap().last().unwrap().1;
    primary.power_off().unwrap();
    site.cluster.wait_state(primary.name(), "offline").unwrap();
    site.wait_for("a survivor is promoted", || {
        site.run("resource status db").contains(" Promoted node")
    });
    site.run("wait --timeout 240");
    primary.power_on().unwrap();
    wait_for_replication("the fenced host has rejoined");
}

fn assert_loses_no_write(database: &Database) {
    if should_skip() {
        return;
    }
    let lab = Lab::start(4).unwrap();
    let site = &RemoteSite::new(&lab);
    site.remotes().for_each(|host| drop(host.sh(database.setup).unwrap()));
    site.clone_on_remotes("db", database.definition);
    let (writes, (running, stopped)) = (&Writes::default(), channel::<()>());
    std::thread::scope(move |scope| {
        scope.spawn(move || {
            let (mut hosts, mut id) = (Vec::from_iter(site.remotes()), 0);
            while stopped.recv_timeout(Duration::from_millis(300)) == Err(RecvTimeoutError::Timeout)
            {
                id += 1;
                match hosts[0].sh(&format!("ID={id}; {}", database.write)) {
                    Ok(_) => writes.lock().unwrap().push((id, hosts[0])),
                    Err(_) => hosts.rotate_left(1),
                }
            }
        });
        inject_faults(site, database, writes);
        drop(running);
    });
    let acknowledged: BTreeSet<String> =
        writes.lock().unwrap().iter().map(|(id, _)| id.to_string()).collect();
    for host in site.remotes() {
        let stored = || host.sh(database.read).unwrap().lines().map(str::to_owned).collect();
        site.wait_for(&format!("{} has every acknowledged write", host.name()), || {
            acknowledged.is_subset(&stored())
        });
    }
    assert!(!site.run("status").contains("denied"), "{}", site.run("status"));
    println!("{} acknowledged writes, none lost", acknowledged.len());
}

#[test]
fn redis_replicates_and_loses_no_write() {
    assert_loses_no_write(&REDIS);
}

#[test]
fn galera_replicates_and_loses_no_write() {
    assert_loses_no_write(&GALERA);
}
