//! The database configuration files.

use std::collections::BTreeMap;

use super::{HostFiles, leak_path};
use crate::host_units::unit_stem;
use crate::placement::{Placement, ServiceTier};
use crate::site::Host;
use crate::spec::{DatabaseKind, Distribution, SstMethod};

/// The path of the generated MariaDB file. Its name sorts after the packaged files, so MariaDB reads it later.
pub(super) fn config_path(distribution: Distribution) -> &'static str {
    match distribution {
        Distribution::Debian | Distribution::Ubuntu => "/etc/mysql/mariadb.conf.d/60-rota.cnf",
        Distribution::Rhel => "/etc/my.cnf.d/zz-rota.cnf",
    }
}

/// Galera's configuration. Its ports have no authentication, so they use the host's address only.
pub(super) fn galera_config(placement: &Placement<'_>, host: &Host) -> String {
    let (site, address) = (placement.site, host.address);
    let hosts = placement.hosts(ServiceTier::Database);
    let names: Vec<&str> = hosts.iter().map(|host| host.name.as_str()).collect();
    let library =
        if site.settings.effective_distribution() == Distribution::Rhel { "lib64" } else { "lib" };
    let mut options = BTreeMap::from([
        ("gmcast.listen_addr".to_owned(), format!("tcp://{address}:4567")),
        ("ist.recv_bind".to_owned(), address.to_string()),
    ]);
    options.extend(site.settings.provider_options.clone());
    let options: Vec<String> =
        options.iter().map(|(name, value)| format!("{name}={value}")).collect();
    let (sst_section, sst) = match site.settings.sst {
        Some(SstMethod::Rsync) | None => (String::new(), "rsync"),
        // The account mysql@localhost authenticates by its Unix socket.
        Some(SstMethod::Mariabackup) => {
            (format!("[sst]\nsockopt = bind={address}\n\n"), "mariabackup\nwsrep_sst_auth = mysql:")
        }
    };
    format!(
        "{sst_section}[mysqld]
bind-address = {address}
max_connections = 4096
binlog_format = ROW
default_storage_engine = InnoDB
innodb_autoinc_lock_mode = 2
wsrep_on = ON
wsrep_provider = /usr/{library}/galera/libgalera_smm.so
wsrep_provider_options = \"{options}\"
wsrep_cluster_name = {cluster}
wsrep_cluster_address = gcomm://{all}
wsrep_node_name = {name}
wsrep_node_address = {address}
wsrep_sst_method = {sst}
",
        options = options.join("; "),
        cluster = site.name,
        all = names.join(","),
        name = host.name,
    )
}

/// The configuration of a primary and its replicas. `server_id` is the host's address as a number,
/// so that it does not change when hosts are added or removed.
pub(super) fn replication_config(host: &Host) -> String {
    format!(
        "[mysqld]
bind-address = 0.0.0.0
max_connections = 4096
server_id = {}
log-bin
log_slave_updates = 1
gtid_strict_mode = 1
skip-slave-start
# A replica that has just started would take writes.
read_only = ON
sync_binlog = 1
innodb_flush_log_at_trx_commit = 1
rpl_semi_sync_master_enabled = ON
rpl_semi_sync_slave_enabled = ON
rpl_semi_sync_master_wait_point = AFTER_SYNC
# After this timeout the primary would commit alone, and a failover would lose those writes.
rpl_semi_sync_master_timeout = 1000000000000
# The primary hangs while a replica that has reconnected still has its old connection.
tcp_keepalive_time = 2
tcp_keepalive_interval = 1
tcp_keepalive_probes = 5
",
        host.address.to_bits()
    )
}

/// The DRBD resource that replicates the database disk.
pub(super) fn drbd_config(placement: &Placement<'_>) -> String {
    let mut hosts = placement.hosts(ServiceTier::Database);
    // DRBD stores the node IDs in its metadata, so they keep following the order of the spec.
    hosts.sort_by_key(|host| {
        placement.site.spec_host_order.iter().position(|name| *name == host.name)
    });
    let disk = placement.site.database.device.as_ref().map(|d| d.get_ref().as_str());
    let disk = disk.unwrap_or_default();
    let names: Vec<&str> = hosts.iter().map(|host| host.name.as_str()).collect();
    let on = |(id, host): (usize, &&Host)| {
        format!(
            "    on {} {{\n        node-id {id};\n        address {}:7788;\n    }}\n",
            host.name, host.address
        )
    };
    let on: String = hosts.iter().enumerate().map(on).collect();
    format!(
        "resource database {{
    volume 0 {{
        device /dev/drbd0;
        disk {disk};
        meta-disk internal;
    }}
    options {{
        # Who is cut off fails at once, so that what runs there can be stopped.
        quorum majority;
        on-no-quorum io-error;
    }}
    net {{
        protocol C;
    }}
{on}    connection-mesh {{
        hosts {};
    }}
}}
",
        names.join(" ")
    )
}

/// Keeps other units from starting an active/passive database on a passive host, or before its disk is mounted. The
/// unit cannot be masked, because the cluster starts it.
pub(super) fn add_mount_condition(files: &mut HostFiles<'_>) {
    let site = files.placement.site;
    if matches!(site.database.kind, DatabaseKind::Shared | DatabaseKind::Drbd) {
        let unit = unit_stem(site.unit_name("mariadb"));
        files.add(
            leak_path(format!("/etc/systemd/system/{unit}.service.d/60-rota.conf")),
            "[Unit]\nConditionPathIsMountPoint=/var/lib/mysql\n",
        );
    }
}
