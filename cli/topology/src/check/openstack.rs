//! Checks OpenStack's own configuration.

use rota_types::oslo_config::Config;

use super::HostCheck;
use super::network::{AMQP_PORT, listeners};
use crate::files::GeneratedFile;
use crate::placement::ServiceTier;
use crate::spec::{Distribution, QueueType};

const GLANCE_CONFIG: &str = "/etc/glance/glance-api.conf";
const CONSOLE_DEFAULTS: &str = "/etc/default/nova-consoleproxy";

/// Types of file systems that several hosts can mount, besides FUSE.
const SHARED_FILE_SYSTEMS: [&str; 10] =
    ["ceph", "cifs", "gfs2", "glusterfs", "gpfs", "lustre", "nfs", "nfs4", "ocfs2", "smb3"];

pub(super) fn check_openstack(check: &mut HostCheck<'_>) {
    check_conflicts(check);
    check_queues(check);
    check_lock_paths(check);
    let runs = |name| {
        check.runs(ServiceTier::Api) && check.placement.services().any(|unit| unit.name == name)
    };
    let (has_glance, has_console) = (runs("glance-api"), runs("nova-novncproxy"));
    if has_glance {
        check_image_store(check);
    }
    if has_console && check.placement.site.settings.effective_distribution() == Distribution::Debian
    {
        let defaults = format!("[shell]\n{}", check.read(CONSOLE_DEFAULTS));
        let defaults = Config::parse([defaults.as_str()]);
        if defaults.get("shell", "NOVA_CONSOLE_PROXY_TYPE").is_some_and(|kind| kind != "novnc") {
            check.report(format!(
                "nova-novncproxy would exit at once. Set NOVA_CONSOLE_PROXY_TYPE=novnc in {CONSOLE_DEFAULTS}"
            ));
        }
    }
}

/// Reports options that conflict between an OpenStack project's main file and the generated file. The main file wins in
/// programs started with `--config-file`; the generated file wins in all others.
fn check_conflicts(check: &mut HostCheck<'_>) {
    for file in check.files {
        let ["", "etc", project, directory, "60-rota.conf"] =
            file.path.split('/').collect::<Vec<_>>()[..]
        else {
            continue;
        };
        if !directory.starts_with(project) {
            continue;
        }
        let names: &[&str] = match project {
            "glance" => &["glance-api.conf"],
            "neutron" => &[
                "neutron.conf",
                "l3_agent.ini",
                "metadata_agent.ini",
                "neutron_ovn_metadata_agent.ini",
                "plugins/ml2/openvswitch_agent.ini",
            ],
            _ => &[&format!("{project}.conf")],
        };
        names
            .iter()
            .for_each(|name| compare_options(check, file, &format!("/etc/{project}/{name}")));
    }
}

fn compare_options(check: &mut HostCheck<'_>, file: &GeneratedFile, path: &str) {
    let main = Config::parse([check.read(path).as_str()]);
    for (section, name, value) in Config::parse([file.text.as_str()]).options() {
        let Some(found) = main.get(section, name) else { continue };
        let is_same = found == value
            || ["true", "false"].contains(&value) && found.eq_ignore_ascii_case(value);
        if !is_same {
            check.report(format!(
                "{path} sets '{name}' in [{section}] differently from {}. Remove it from {path}",
                file.path
            ));
        } else if (section, name) == ("default", "host") {
            check.report(format!(
                "'host' in {path} gives all schedulers one name, so they abort each other's \
                 requests. Remove it"
            ));
        }
    }
}

/// Reports the projects whose RPC would fail, because oslo.messaging's queue manager has no directory for its lock.
fn check_lock_paths(check: &mut HostCheck<'_>) {
    if !check.placement.site.cloud.replicates_all_queues {
        return;
    }
    for project in ["cinder", "manila", "neutron", "nova"] {
        let directory = format!("/etc/{project}/{project}.conf.d");
        if !check.files.iter().any(|file| file.path.starts_with(&directory)) {
            continue;
        }
        let main = format!("/etc/{project}/{project}.conf");
        let packaged = format!("/usr/share/{project}/{project}-dist.conf");
        let config = check.read_config(&[&directory], &[&packaged, &main]);
        if ["oslo_concurrency", "DEFAULT"].iter().all(|it| config.get(it, "lock_path").is_none()) {
            check.report(format!(
                "RPC calls with replicated reply queues need a directory for locks. Set lock_path in \
                 [oslo_concurrency] of {main}"
            ));
        }
    }
}

fn check_queues(check: &mut HostCheck<'_>) {
    if !check.runs(ServiceTier::Queue) {
        return;
    }
    let remedy = match check.placement.site.settings.queue_type {
        QueueType::Classic => "Set type = \"quorum\" in [queue], and see docs/openstack/changes.md",
        QueueType::Quorum => "Migrate them as described in docs/openstack/changes.md",
    };
    let is_running = listeners(check).iter().any(|listener| listener.port == AMQP_PORT);
    if !is_running {
        if check.placement.site.settings.queue_type == QueueType::Classic {
            check.report(format!("OpenStack's queues will not be replicated. {remedy}"));
        }
        return;
    }
    let queues = match check.system.queues() {
        Ok(queues) => queues,
        Err(error) => return check.report(format!("could not list RabbitMQ's queues: {error}")),
    };
    let unreplicated = queues.lines().filter_map(|line| {
        let mut columns = line.split('\t');
        let (name, kind) = (columns.next()?, columns.next()?);
        // Reply and fanout queues belong to one client, which declares them again when it reconnects.
        let is_transient = name.starts_with("reply_") || name.contains("_fanout");
        let is_mirrored = columns.next().is_some_and(|mirrors| mirrors.contains('@'));
        (kind == "classic" && !is_transient && !is_mirrored).then_some(name)
    });
    let unreplicated: Vec<&str> = unreplicated.collect();
    if let Some(example) = unreplicated.iter().min() {
        let count = unreplicated.len();
        check.report(format!(
            "unreplicated RabbitMQ queues: {count}, such as '{example}'. {remedy}"
        ));
    }
}

/// Reports Glance stores on local disks, whose images are available only through the host that received them.
fn check_image_store(check: &mut HostCheck<'_>) {
    let directories = ["/etc/glance/glance.conf.d", "/etc/glance/glance-api.conf.d"];
    let config = check.read_config(&directories, &[GLANCE_CONFIG]);
    let backends = config.list("DEFAULT", "enabled_backends");
    let mut stores: Vec<&str> =
        backends.iter().filter_map(|one| one.strip_suffix(":file")).collect();
    let default_store = config.get("glance_store", "default_store").unwrap_or("file");
    if backends.is_empty() && ["file", "filesystem"].contains(&default_store) {
        stores.push("glance_store");
    }
    let mounts = check.read("/proc/mounts");
    for store in stores {
        let directory =
            config.get(store, "filesystem_store_datadir").unwrap_or("/var/lib/glance/images");
        if !is_shared(&mounts, &check.system.real_path(directory)) {
            check.report(format!(
                "Glance stores images in {directory}, which is local to this host. Mount a shared \
                 file system there, or use a store such as Ceph"
            ));
        }
    }
}

/// Whether a path is on a shared file system, by the table in `/proc/mounts`.
fn is_shared(mounts: &str, path: &str) -> bool {
    let mounts = mounts.lines().filter_map(|line| {
        let mut columns = line.split(' ').skip(1);
        Some((columns.next()?.replace("\\040", " "), columns.next()?))
    });
    let contains =
        |point: &str| format!("{path}/").starts_with(&format!("{}/", point.trim_end_matches('/')));
    let mount = mounts.filter(|(point, _)| contains(point)).max_by_key(|(point, _)| point.len());
    mount.is_some_and(|(_, kind)| SHARED_FILE_SYSTEMS.contains(&kind) || kind.starts_with("fuse."))
}
