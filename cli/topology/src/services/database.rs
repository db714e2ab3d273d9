//! The resources for each kind of database.

use super::order::StartStage;
use super::{CommandBuilder, FAILURE_TIMEOUT_META, load_balancer};
use crate::command::Command;
use crate::placement::ServiceTier;
use crate::site::DATABASE_VIP;
use crate::spec::{DatabaseKind, Distribution, SstMethod};

/// The account that replicas use to connect to the primary.
pub const REPLICATION_USER: &str = "replication";

const RHEL_PATH_PARAMS: &str = "log=/var/log/mariadb/mariadb.log pid=/run/mariadb/mariadb.pid socket=/var/lib/mysql/mysql.sock";

/// Adds the resources for the spec's kind of database.
pub(super) fn add_database(builder: &mut CommandBuilder<'_>) {
    match builder.placement.site.database.kind {
        DatabaseKind::Galera => add_galera(builder),
        DatabaseKind::Replication => add_replication(builder),
        DatabaseKind::Shared => {
            let device = data_device(builder);
            add_active_passive_group(builder, &device);
        }
        DatabaseKind::Drbd => add_drbd(builder),
    }
}

fn database_host_names(builder: &CommandBuilder<'_>) -> Vec<String> {
    builder.placement.hosts(ServiceTier::Database).iter().map(|host| host.name.clone()).collect()
}

fn data_device(builder: &CommandBuilder<'_>) -> String {
    let device = builder.placement.site.database.device.as_ref();
    device.map(|device| device.get_ref().clone()).unwrap_or_default()
}

/// Adds Galera with all instances promoted. No start is ordered after it, because a promotion with a full state
/// transfer takes long while the other nodes are serving.
fn add_galera(builder: &mut CommandBuilder<'_>) {
    let names = database_host_names(builder);
    let (all, count) = (names.join(","), names.len());
    let settings = &builder.placement.site.settings;
    // The agents' defaults are Debian's paths.
    let paths = match settings.effective_distribution() {
        Distribution::Debian | Distribution::Ubuntu => "",
        Distribution::Rhel if builder.uses_rota_agents() => {
            &format!(" binary=/usr/libexec/mariadbd {RHEL_PATH_PARAMS}")
        }
        Distribution::Rhel => &format!(" {RHEL_PATH_PARAMS}"),
    };
    let create = match builder.uses_rota_agents() {
        true => format!(
            "ocf:rota:galera wsrep_cluster_address=gcomm://{all}{paths} meta {FAILURE_TIMEOUT_META} promotable \
             promoted-max={count} notify=true"
        ),
        false => format!(
            "ocf:heartbeat:galera wsrep_cluster_address=gcomm://{all}{paths} op start timeout=120s op stop \
             timeout=120s op promote timeout=3600s on-fail=block op demote timeout=120s op monitor \
             interval=20s timeout=30s op monitor interval=10s role=Promoted timeout=30s promotable \
             promoted-max={count} ordered=true"
        ),
    };
    builder.push_command(&format!("resource create galera {create}"));
    builder.place_resource("galera-clone", ServiceTier::Database);
    // Add `galera-health`, which answers HAProxy's health checks and has no upstream equivalent.
    let hosts = builder.placement.hosts(ServiceTier::Database);
    let addresses: Vec<String> =
        hosts.iter().map(|host| format!("{}:{}", host.name, host.address)).collect();
    let donor = if settings.sst == Some(SstMethod::Mariabackup) { "true" } else { "false" };
    let health = Command::new("resource create galera-health ocf:rota:galera-health")
        .with_param("address_map", &addresses.join(";"))
        .with_param("available_when_donor", donor)
        .with_args(&format!(
            "drain=10 op stop timeout=60s op monitor interval=10s timeout=120s meta {FAILURE_TIMEOUT_META} clone interleave=true"
        ));
    builder.commands.push(health);
    builder.place_resource("galera-health-clone", ServiceTier::Database);
    // The responder's stop drains the server's sessions.
    builder.push_command("constraint order stop galera-health-clone then demote galera-clone kind=Optional symmetrical=false");
}

fn add_replication(builder: &mut CommandBuilder<'_>) {
    let password = builder.placement.site.database.password.clone().unwrap_or_default();
    let paths = match builder.placement.site.settings.effective_distribution() {
        Distribution::Debian | Distribution::Ubuntu => {
            "binary=/usr/sbin/mariadbd datadir=/var/lib/mysql config=/etc/mysql/my.cnf \
             log=/var/log/mysql/error.log pid=/run/mysqld/mysqld.pid socket=/run/mysqld/mysqld.sock"
        }
        Distribution::Rhel => &format!(
            "binary=/usr/libexec/mariadbd datadir=/var/lib/mysql config=/etc/my.cnf {RHEL_PATH_PARAMS}"
        ),
    };
    let create = Command::new(&format!("resource create mariadb ocf:heartbeat:mariadb {paths}"))
    .with_param("replication_user", REPLICATION_USER)
    .with_secret("replication_passwd", "REPLICATION_PASSWORD", &password)
    .with_param("node_list", &database_host_names(builder).join(" "))
    .with_args(
        "op start timeout=120s op stop timeout=120s op promote timeout=120s op demote timeout=120s op \
         monitor interval=5s role=Promoted timeout=30s op monitor interval=7s role=Unpromoted \
         timeout=30s op notify timeout=60s promotable notify=true",
    );
    builder.commands.push(create);
    builder.place_resource("mariadb-clone", ServiceTier::Database);
    builder.start_stages.push((StartStage::PromotedDatabase, "mariadb-clone".to_owned()));
    let Some(vip) = builder.placement.site.vips_named(DATABASE_VIP).next() else { return };
    let create = load_balancer::vip_create_command(builder, vip);
    builder.push_command(&create);
    builder.place_resource(&vip.id, ServiceTier::Database);
    builder
        .push_command(&format!("constraint colocation add {} with Promoted mariadb-clone", vip.id));
    builder.push_command(&format!("constraint order promote mariadb-clone then start {}", vip.id));
}

/// Adds a group of the file system, the virtual IP and the server.
fn add_active_passive_group(builder: &mut CommandBuilder<'_>, device: &str) {
    let disk = Command::new("resource create database-disk ocf:heartbeat:Filesystem")
        .with_param("device", device)
        .with_args("directory=/var/lib/mysql fstype=xfs op start timeout=60s op stop timeout=60s")
        .with_args("op monitor interval=20s timeout=40s --group database");
    builder.commands.push(disk);
    if let Some(vip) = builder.placement.site.vips_named(DATABASE_VIP).next() {
        let create = load_balancer::vip_create_command(builder, vip);
        builder.push_command(&format!("{create} --group database"));
    }
    let unit = builder.placement.site.unit_name("mariadb").to_owned();
    builder.push_command(&format!(
        "resource create mariadb systemd:{unit} op start timeout=300s op stop timeout=300s op monitor \
         interval=10s timeout=30s --group database"
    ));
    builder.place_resource("database", ServiceTier::Database);
    builder.start_stages.push((StartStage::Infrastructure, "database".to_owned()));
}

/// Adds DRBD and colocates the database group with its primary.
fn add_drbd(builder: &mut CommandBuilder<'_>) {
    let count = database_host_names(builder).len();
    builder.push_command(&format!(
        "resource create database-copy ocf:linbit:drbd drbd_resource=database op start timeout=240s op \
         stop timeout=100s op monitor interval=29s role=Promoted op monitor interval=31s \
         role=Unpromoted promotable promoted-max=1 promoted-node-max=1 clone-max={count} \
         clone-node-max=1 notify=true"
    ));
    builder.place_resource("database-copy-clone", ServiceTier::Database);
    add_active_passive_group(builder, "/dev/drbd0");
    builder.push_command("constraint colocation add database with Promoted database-copy-clone");
    builder.push_command("constraint order promote database-copy-clone then start database");
}
