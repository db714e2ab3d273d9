//! etcd, which holds the locks of an active/active cinder-volume.

use super::HostFiles;
use crate::catalog::ETCD_PORT;
use crate::placement::ServiceTier;
use crate::spec::Distribution;

pub(super) fn add_etcd_config(files: &mut HostFiles<'_>) {
    let (site, name, address) = (files.placement.site, &files.host.name, files.host.address);
    let hosts = files.placement.hosts(ServiceTier::Api);
    let members: Vec<String> =
        hosts.iter().map(|host| format!("{}=http://{}:2380", host.name, host.address)).collect();
    // The package has created a one-member cluster in the default data directory.
    let text = format!(
        "ETCD_NAME={name}
ETCD_DATA_DIR=/var/lib/etcd/rota
ETCD_LISTEN_CLIENT_URLS=http://{address}:{ETCD_PORT}
ETCD_ADVERTISE_CLIENT_URLS=http://{address}:{ETCD_PORT}
ETCD_LISTEN_PEER_URLS=http://{address}:2380
ETCD_INITIAL_ADVERTISE_PEER_URLS=http://{address}:2380
ETCD_INITIAL_CLUSTER={}
ETCD_INITIAL_CLUSTER_TOKEN={}
ETCD_AUTO_COMPACTION_RETENTION=1
",
        members.join(","),
        site.name
    );
    match site.settings.effective_distribution() {
        Distribution::Debian | Distribution::Ubuntu => files.add("/etc/default/etcd", &text),
        Distribution::Rhel => files.add("/etc/etcd/etcd.conf", &text),
    }
}
