//! The oslo.config options that high availability depends on.

use std::collections::BTreeSet;

use super::{GeneratedFile, HostFiles, leak_path, neutron};
use crate::catalog::{CATALOG, ETCD_PORT, VOLUME_UNIT, project_name};
use crate::placement::ServiceTier;
use crate::site::INTERNAL_VIP;
use crate::spec::release::Release;
use crate::spec::{Distribution, QueueType, Role, Service};

/// The RabbitMQ user of all services.
const RABBITMQ_USER: &str = "openstack";

const RABBIT_SECTION: &str = "oslo_messaging_rabbit";

/// The options that contain a password or key.
const SECRET_OPTIONS: [&str; 4] =
    ["auth_encryption_key", "connection", "metadata_proxy_shared_secret", "transport_url"];

/// The options that bind a standalone API to an address: project, section, name, and the first release without it.
const LISTEN_OPTIONS: [(&str, &str, &str, Option<Release>); 10] = [
    ("glance", "DEFAULT", "bind_host", Some(Release::HIBISCUS)),
    ("neutron", "DEFAULT", "bind_host", Some(Release::HIBISCUS)),
    ("nova", "DEFAULT", "osapi_compute_listen", Some(Release::FLAMINGO)),
    ("nova", "DEFAULT", "metadata_listen", Some(Release::FLAMINGO)),
    ("nova", "vnc", "novncproxy_host", None),
    ("cinder", "DEFAULT", "osapi_volume_listen", None),
    ("manila", "DEFAULT", "osapi_share_listen", None),
    ("heat", "heat_api", "bind_host", Some(Release::FLAMINGO)),
    ("heat", "heat_api_cfn", "bind_host", Some(Release::FLAMINGO)),
    ("masakari", "DEFAULT", "masakari_api_listen", None),
];

/// The project that a file belongs to, if the file sets an option with a password.
pub(super) fn reader_group(file: &GeneratedFile) -> Option<&'static str> {
    let (directory, _) = file.path.strip_prefix("/etc/")?.split_once('/')?;
    let is_project = directory == "masakari"
        || CATALOG.iter().any(|entry| project_name(entry.service) == Some(directory));
    let mut options = file.text.lines().filter_map(|line| line.split_once('='));
    let has_password = options.any(|(name, _)| SECRET_OPTIONS.contains(&name.trim()));
    (is_project && has_password).then_some(directory)
}

/// Options by section, in the order in which they were set.
#[derive(Default)]
pub(super) struct ConfigSnippet {
    sections: Vec<(&'static str, String)>,
}

impl ConfigSnippet {
    /// Sets an option with `$` escaped, which oslo.config would read as a reference to another option.
    pub(super) fn set_literal(&mut self, section: &'static str, name: &str, value: &str) {
        self.set(section, name, value.replace('$', "$$"));
    }

    pub(super) fn set(&mut self, section: &'static str, name: &str, value: impl std::fmt::Display) {
        let line = format!("{name} = {value}\n");
        match self.sections.iter_mut().find(|(known, _)| *known == section) {
            Some((_, lines)) => *lines += &line,
            None => self.sections.push((section, line)),
        }
    }

    fn add_to(&self, files: &mut HostFiles<'_>, project: &str, directory: &str) {
        let sections = self.sections.iter().map(|(name, lines)| format!("[{name}]\n{lines}"));
        let text = sections.collect::<Vec<_>>().join("\n");
        let path = leak_path(format!("/etc/{project}/{directory}/60-rota.conf"));
        files.add(path, &text);
    }
}

pub(super) fn add_openstack_config(files: &mut HostFiles<'_>) {
    let site = files.placement.site;
    let on_host = |jobs: &[ServiceTier]| -> BTreeSet<&'static str> {
        let units =
            site.units.iter().filter(|unit| jobs.contains(&unit.job) && files.runs(unit.job));
        units.filter_map(|unit| project_name(unit.service?)).collect()
    };
    let (mut servers, mut agents) =
        (on_host(&[ServiceTier::Api, ServiceTier::Volume]), on_host(&[ServiceTier::Network]));
    servers.extend((site.cloud.has_masakari && files.runs(ServiceTier::Api)).then_some("masakari"));
    if files.host.role == Role::Compute {
        // All clients of a RabbitMQ cluster must agree on the queue type.
        let services = [Service::Nova, Service::Neutron].into_iter();
        agents.extend(services.filter(|one| site.openstack.contains(one)).filter_map(project_name));
    }
    for &project in servers.union(&agents) {
        let is_server = servers.contains(project);
        let snippet = project_snippet(files, project, is_server);
        snippet.add_to(files, project, &format!("{project}.conf.d"));
        // Neutron's units pass --config-dir, which turns off the default directory.
        let directories = match (project, site.settings.effective_distribution()) {
            ("neutron", Distribution::Debian) => {
                vec![("server.conf.d", is_server), ("agent.conf.d", agents.contains(project))]
            }
            ("neutron", Distribution::Rhel) => vec![
                ("conf.d/common", true),
                ("conf.d/neutron-ovn-metadata-agent", neutron::runs_ovn_metadata(files)),
            ],
            _ => Vec::new(),
        };
        for (directory, _) in directories.into_iter().filter(|(_, is_read)| *is_read) {
            snippet.add_to(files, project, directory);
        }
    }
    if files.runs(ServiceTier::Volume) {
        add_shared_host_names(files);
    }
}

fn project_snippet(files: &HostFiles<'_>, project: &str, is_server: bool) -> ConfigSnippet {
    let mut snippet = ConfigSnippet::default();
    if is_server && files.runs(ServiceTier::Api) {
        set_api(&mut snippet, files, project);
    }
    if project != "placement" {
        set_messaging(&mut snippet, files, project);
    }
    if is_server {
        set_database(&mut snippet, files, project);
        set_shared_state(&mut snippet, files, project);
    }
    if project == "neutron" {
        neutron::set_neutron(&mut snippet, files);
    }
    snippet
}

/// Sets the keys and locks that the copies of a service share.
fn set_shared_state(snippet: &mut ConfigSnippet, files: &HostFiles<'_>, project: &str) {
    let site = files.placement.site;
    if let ("heat", Some(key)) = (project, &site.cloud.keys.heat) {
        snippet.set_literal("DEFAULT", "auth_encryption_key", key.get_ref());
    }
    if let ("nova", Some(key)) = (project, &site.cloud.keys.metadata) {
        snippet.set("neutron", "service_metadata_proxy", true);
        snippet.set_literal("neutron", "metadata_proxy_shared_secret", key.get_ref());
    }
    if let ("cinder", Some(vip)) = (project, site.vips_named(INTERNAL_VIP).next())
        && site.cloud.is_volume_active_active
    {
        let url = format!(
            "etcd3+{}://{}:{ETCD_PORT}?api_version=v3",
            site.settings.internal_scheme(),
            vip.address
        );
        snippet.set("coordination", "backend_url", url);
    }
}

fn set_api(snippet: &mut ConfigSnippet, files: &HostFiles<'_>, project: &str) {
    let release = files.placement.site.cloud.release;
    for (owner, section, name, removed_in) in LISTEN_OPTIONS {
        if owner == project && removed_in.is_none_or(|removed_in| release < Some(removed_in)) {
            snippet.set(section, name, files.host.address);
        }
    }
    if !files.placement.site.settings.certificates.is_empty() {
        snippet.set("oslo_middleware", "enable_proxy_headers_parsing", true);
    }
    let caches = files.cache_servers().join(",");
    // Keep the timeout short: each connection waits for it once before skipping a dead memcached server.
    if ["keystone", "nova", "heat"].contains(&project) {
        snippet.set("cache", "enabled", true);
        snippet.set("cache", "backend", "oslo_cache.memcache_pool");
        snippet.set("cache", "memcache_servers", &caches);
        let is_renamed = release >= Some(Release::GAZPACHO);
        snippet.set(
            "cache",
            if is_renamed { "socket_timeout" } else { "memcache_socket_timeout" },
            1,
        );
        snippet.set("cache", "memcache_dead_retry", 60);
    }
    if project != "keystone" {
        snippet.set("keystone_authtoken", "memcached_servers", &caches);
        snippet.set("keystone_authtoken", "memcache_pool_socket_timeout", 1);
        snippet.set("keystone_authtoken", "memcache_pool_dead_retry", 60);
    }
}

fn set_messaging(snippet: &mut ConfigSnippet, files: &HostFiles<'_>, project: &str) {
    let settings = &files.placement.site.settings;
    // Keystone uses RabbitMQ only if the site turns on its notifications.
    if let Some(password) = settings.rabbitmq_password().filter(|_| project != "keystone") {
        let account = format!("{RABBITMQ_USER}:{}", percent_encoded(password));
        let hosts = files.placement.hosts(ServiceTier::Queue);
        let brokers: Vec<String> =
            hosts.iter().map(|host| format!("{account}@{}:5672", host.address)).collect();
        snippet.set("DEFAULT", "transport_url", format!("rabbit://{}/", brokers.join(",")));
    }
    if settings.queue_type == QueueType::Quorum {
        snippet.set(RABBIT_SECTION, "rabbit_quorum_queue", true);
    }
    if files.placement.site.cloud.replicates_all_queues {
        replicate_transient_queues(snippet, files, project);
    }
    // Heartbeats detect the losses that fencing does not report, such as a host of another cluster.
    snippet.set(RABBIT_SECTION, "heartbeat_timeout_threshold", 20);
    // With the default of 1 s, a consumer's poll can time out before it tries the next broker.
    snippet.set(RABBIT_SECTION, "kombu_reconnect_delay", 0.1);
    snippet.set(RABBIT_SECTION, "rabbit_interval_max", 5);
}

fn replicate_transient_queues(snippet: &mut ConfigSnippet, files: &HostFiles<'_>, project: &str) {
    snippet.set(RABBIT_SECTION, "rabbit_transient_quorum_queue", true);
    // Erlang never frees the name of a quorum queue, so random names would eventually end the broker.
    snippet.set(RABBIT_SECTION, "use_queue_manager", true);
    // The manager numbers the queues of each host name and program name. All APIs in a web server have the same program
    // name, so two projects would otherwise receive each other's replies.
    snippet.set(RABBIT_SECTION, "hostname", format!("{}-{project}", files.host.name));
    // The manager also takes a file lock. The other projects' own configuration has a directory for locks.
    if ["heat", "masakari"].contains(&project) {
        snippet.set("oslo_concurrency", "lock_path", format!("/var/lib/{project}/tmp"));
    }
}

fn set_database(snippet: &mut ConfigSnippet, files: &HostFiles<'_>, project: &str) {
    let site = files.placement.site;
    let databases: &[(&'static str, &str)] = match project {
        "placement" => &[("placement_database", "placement")],
        "nova" => &[("database", "nova"), ("api_database", "nova_api")],
        _ => &[("database", project)],
    };
    let account =
        site.settings.database_password(project).zip(site.database_vips().first().copied());
    for (section, name) in databases {
        if let Some((password, vip)) = account {
            // Nova's cells need a standard URL, whereas the migrations of some other projects fail on '%'.
            let password = if project == "nova" { &percent_encoded(password) } else { password };
            let url = format!("mysql+pymysql://{project}:{password}@{}/{name}", vip.address);
            snippet.set_literal(section, "connection", &url);
        }
        // Retry indefinitely, so that a service that starts before the database waits for it.
        snippet.set(section, "max_retries", -1);
        snippet.set(section, "retry_interval", 2);
        // Recycle connections early, because HAProxy closes those that are idle for an hour.
        snippet.set(section, "connection_recycle_time", 600);
    }
}

/// Gives the volume and share services, which move between hosts, the same `host` option everywhere. The option is set
/// per program, because schedulers that share a name abort each other's requests.
fn add_shared_host_names(files: &mut HostFiles<'_>) {
    let site = files.placement.site;
    for unit in site.units.iter().filter(|unit| unit.job == ServiceTier::Volume) {
        let Some(project) = unit.service.and_then(project_name) else { continue };
        let host = if project == "cinder" { &site.settings.volume_host } else { &site.name };
        let is_clustered = unit.name == VOLUME_UNIT && site.cloud.is_volume_active_active;
        let mut text =
            format!("[DEFAULT]\n{} = {host}\n", if is_clustered { "cluster" } else { "host" });
        for backend in site.settings.volume_backends.iter().filter(|_| unit.name == "cinder-volume")
        {
            text += &format!("\n[{backend}]\nbackend_host = {host}\n");
        }
        files.add(leak_path(format!("/etc/{project}/{}.conf.d/60-rota.conf", unit.name)), &text);
    }
}

/// Percent-encodes `text` as in RFC 3986, which also hides `$` from oslo.config's substitution.
fn percent_encoded(text: &str) -> String {
    let encode = |byte: u8| match byte.is_ascii_alphanumeric() || b"-._~".contains(&byte) {
        true => char::from(byte).to_string(),
        false => format!("%{byte:02X}"),
    };
    text.bytes().map(encode).collect()
}
