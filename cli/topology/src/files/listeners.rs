//! Binds the APIs that ignore their oslo.config options to the host's own address, because HAProxy
//! uses the same ports on the VIPs.

use super::{HostFiles, leak_path};
use crate::catalog::ETCD_UNIT;
use crate::site::ServiceUnit;
use crate::spec::Distribution;
use crate::spec::release::Release;

pub(super) fn add_listen_addresses(files: &mut HostFiles<'_>) {
    let apis =
        files.placement.services().filter(|unit| unit.port.is_some() && files.runs(unit.job));
    let (in_apache, others): (Vec<&ServiceUnit>, Vec<&ServiceUnit>) =
        apis.partition(|unit| unit.is_in_apache());
    let (settings, address) = (&files.placement.site.settings, files.host.address);
    if settings.effective_distribution() == Distribution::Debian {
        // Debian's init scripts start uwsgi with "--http-socket :PORT", and then read this file.
        // Without --need-app, a worker that failed to load its application, for example during a
        // database failover, keeps running and answers 500 for ever.
        let mut line = format!(
            "DAEMON_ARGS=$(printf '%s' \"$DAEMON_ARGS\" | \
             sed -E 's/--https?-socket :/--need-app &/; s/-socket :/-socket {address}:/')\n"
        );
        // This release's oslo.log can deadlock a worker that has several threads.
        if files.placement.site.cloud.release == Some(Release::ZED) {
            line += "case $DAEMON_ARGS in *--need-app*) DAEMON_ARGS=\"$DAEMON_ARGS --threads 1\" ;; esac\n";
        }
        let mut names: Vec<&str> =
            others.iter().filter_map(|unit| defaults_file_name(unit)).collect();
        names.sort_unstable();
        names.dedup();
        for name in names {
            let mut text = line.clone();
            // A project's APIs would all be called "uwsgi", and reset each other's queue numbers.
            if files.placement.site.cloud.replicates_all_queues {
                text += &format!("export OS_OSLO_MESSAGING_RABBIT__PROCESSNAME={name}\n");
            }
            files.add(leak_path(format!("/etc/default/{name}")), &text);
        }
    }
    if let Some(distribution) = settings.distribution.filter(|_| !in_apache.is_empty()) {
        let ports = in_apache.iter().filter_map(|unit| unit.port.as_ref());
        let text: String =
            ports.map(|port| format!("Listen {address}:{}\n", port.number)).collect();
        let path = match distribution {
            Distribution::Debian | Distribution::Ubuntu => "/etc/apache2/ports.conf",
            Distribution::Rhel => "/etc/httpd/conf.d/60-rota.conf",
        };
        files.add(path, &text);
    }
}

/// The file in `/etc/default` that a service's init script reads, if it may start uwsgi.
fn defaults_file_name(unit: &ServiceUnit) -> Option<&str> {
    match unit.systemd_stem() {
        "neutron-api" => Some("neutron-server"),
        "nova-novncproxy" | ETCD_UNIT => None,
        name => Some(name),
    }
}
