//! The resources for each kind of database.

use super::order::Stage;
use super::{AGAIN, Orders, traffic};
use crate::command::Command;
use crate::places::Job;
use crate::site::DATABASE;
use crate::spec::{Distribution, Kind, Sst};

/// The account that replicas use to connect to the primary.
pub const REPLICATION_USER: &str = "replication";

const RHEL_FILES: &str = "log=/var/log/mariadb/mariadb.log pid=/run/mariadb/mariadb.pid socket=/var/lib/mysql/mysql.sock";

/// Adds the resources for the spec's kind of database.
pub(super) fn add(orders: &mut Orders<'_>) {
    match orders.places.site.database.kind {
        Kind::Galera => galera(orders),
        Kind::Replication => replication(orders),
        Kind::Shared => {
            let device = device(orders);
            one_at_a_time(orders, &device);
        }
        Kind::Drbd => drbd(orders),
    }
}

fn names(orders: &Orders<'_>) -> Vec<String> {
    orders.places.hosts(Job::Database).iter().map(|host| host.name.clone()).collect()
}

fn device(orders: &Orders<'_>) -> String {
    let device = orders.places.site.database.device.as_ref();
    device.map(|device| device.get_ref().clone()).unwrap_or_default()
}

/// Adds Galera with all instances promoted. No start is ordered after it, because a promotion with a full state
/// transfer takes long while the other nodes are serving.
fn galera(orders: &mut Orders<'_>) {
    let names = names(orders);
    let (all, count) = (names.join(","), names.len());
    let settings = &orders.places.site.settings;
    // The agents' defaults are Debian's paths.
    let paths = match settings.layout() {
        Distribution::Debian | Distribution::Ubuntu => "",
        Distribution::Rhel if orders.is_own() => {
            &format!(" binary=/usr/libexec/mariadbd {RHEL_FILES}")
        }
        Distribution::Rhel => &format!(" {RHEL_FILES}"),
    };
    let create = match orders.is_own() {
        true => format!(
            "ocf:rota:galera wsrep_cluster_address=gcomm://{all}{paths} meta {AGAIN} promotable \
             promoted-max={count} notify=true"
        ),
        false => format!(
            "ocf:heartbeat:galera wsrep_cluster_address=gcomm://{all}{paths} op start timeout=120s op stop \
             timeout=120s op promote timeout=3600s on-fail=block op demote timeout=120s op monitor \
             interval=20s timeout=30s op monitor interval=10s role=Promoted timeout=30s promotable \
             promoted-max={count} ordered=true"
        ),
    };
    orders.give(&format!("resource create galera {create}"));
    orders.place("galera-clone", Job::Database);
    // HAProxy's health check. There is no upstream agent for it.
    let hosts = orders.places.hosts(Job::Database);
    let addresses: Vec<String> =
        hosts.iter().map(|host| format!("{}:{}", host.name, host.address)).collect();
    let donor = if settings.sst == Sst::Mariabackup { "true" } else { "false" };
    let health = Command::new("resource create galera-health ocf:rota:galera-health")
        .with("address_map", &addresses.join(";"))
        .with("available_when_donor", donor)
        .then(&format!("op monitor interval=10s meta {AGAIN} clone interleave=true"));
    orders.commands.push(health);
    orders.place("galera-health-clone", Job::Database);
}

fn replication(orders: &mut Orders<'_>) {
    let password = orders.places.site.database.password.clone().unwrap_or_default();
    let paths = match orders.places.site.settings.layout() {
        Distribution::Debian | Distribution::Ubuntu => {
            "binary=/usr/sbin/mariadbd datadir=/var/lib/mysql config=/etc/mysql/my.cnf \
             log=/var/log/mysql/error.log pid=/run/mysqld/mysqld.pid socket=/run/mysqld/mysqld.sock"
        }
        Distribution::Rhel => &format!(
            "binary=/usr/libexec/mariadbd datadir=/var/lib/mysql config=/etc/my.cnf {RHEL_FILES}"
        ),
    };
    let create = Command::new(&format!("resource create mariadb ocf:heartbeat:mariadb {paths}"))
    .with("replication_user", REPLICATION_USER)
    .secret("replication_passwd", "REPLICATION_PASSWORD", &password)
    .with("node_list", &names(orders).join(" "))
    .then(
        "op start timeout=120s op stop timeout=120s op promote timeout=120s op demote timeout=120s op \
         monitor interval=5s role=Promoted timeout=30s op monitor interval=7s role=Unpromoted \
         timeout=30s op notify timeout=60s promotable notify=true",
    );
    orders.commands.push(create);
    orders.place("mariadb-clone", Job::Database);
    orders.stages.push((Stage::PromotedData, "mariadb-clone".to_owned()));
    let Some(vip) = orders.places.site.vips_named(DATABASE).next() else { return };
    let create = traffic::create(orders, vip);
    orders.give(&create);
    orders.place(&vip.id, Job::Database);
    orders.give(&format!("constraint colocation add {} with Promoted mariadb-clone", vip.id));
    orders.give(&format!("constraint order promote mariadb-clone then start {}", vip.id));
}

/// Adds a group of the file system, the virtual IP and the server.
fn one_at_a_time(orders: &mut Orders<'_>, device: &str) {
    let disk = Command::new("resource create database-disk ocf:heartbeat:Filesystem")
        .with("device", device)
        .then("directory=/var/lib/mysql fstype=xfs op start timeout=60s op stop timeout=60s")
        .then("op monitor interval=20s timeout=40s --group database");
    orders.commands.push(disk);
    if let Some(vip) = orders.places.site.vips_named(DATABASE).next() {
        let create = traffic::create(orders, vip);
        orders.give(&format!("{create} --group database"));
    }
    let unit = orders.places.site.unit("mariadb").to_owned();
    orders.give(&format!(
        "resource create mariadb systemd:{unit} op start timeout=300s op stop timeout=300s op monitor \
         interval=10s timeout=30s --group database"
    ));
    orders.place("database", Job::Database);
    orders.stages.push((Stage::Ground, "database".to_owned()));
}

/// Adds DRBD and colocates the database group with its primary.
fn drbd(orders: &mut Orders<'_>) {
    let count = names(orders).len();
    orders.give(&format!(
        "resource create database-copy ocf:linbit:drbd drbd_resource=database op start timeout=240s op \
         stop timeout=100s op monitor interval=29s role=Promoted op monitor interval=31s \
         role=Unpromoted promotable promoted-max=1 promoted-node-max=1 clone-max={count} \
         clone-node-max=1 notify=true"
    ));
    orders.place("database-copy-clone", Job::Database);
    one_at_a_time(orders, "/dev/drbd0");
    orders.give("constraint colocation add database with Promoted database-copy-clone");
    orders.give("constraint order promote database-copy-clone then start database");
}
