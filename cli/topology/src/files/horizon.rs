//! The settings that let any copy of Horizon continue a session.

use super::{GeneratedFile, HostFiles};
use crate::spec::Distribution;

/// The settings file, and the group of the process that reads it.
fn path_and_group(distribution: Distribution) -> (&'static str, &'static str) {
    match distribution {
        Distribution::Debian => {
            ("/etc/openstack-dashboard/local_settings.d/_0600_rota.py", "www-data")
        }
        Distribution::Ubuntu => (
            "/usr/share/openstack-dashboard/openstack_dashboard/local/local_settings.d/_60_rota.py",
            "horizon",
        ),
        Distribution::Rhel => ("/etc/openstack-dashboard/local_settings.d/_60_rota.py", "apache"),
    }
}

pub(super) fn reader_group(file: &GeneratedFile) -> Option<&'static str> {
    let known =
        [Distribution::Debian, Distribution::Ubuntu, Distribution::Rhel].map(path_and_group);
    known.into_iter().find_map(|(path, group)| (path == file.path).then_some(group))
}

pub(super) fn add_horizon_settings(files: &mut HostFiles<'_>) {
    let site = files.placement.site;
    let (Some(key), Some(password), Some(vip)) = (
        &site.cloud.keys.horizon,
        site.settings.database_password("horizon"),
        site.database_vips().first().copied(),
    ) else {
        return;
    };
    // The key and the password are printable ASCII, which Rust and Python quote alike.
    let (key, address, caches) = (key.get_ref(), vip.address, files.cache_servers());
    let mut text = format!(
        r#"import pymysql

pymysql.install_as_MySQLdb()
SECRET_KEY = {key:?}
# memcached has no replicas, so sessions in it would be lost with their host.
SESSION_ENGINE = "django.contrib.sessions.backends.db"
DATABASES = {{"default": {{
    "ENGINE": "django.db.backends.mysql",
    "HOST": "{address}", "NAME": "horizon", "USER": "horizon", "PASSWORD": {password:?},
}}}}
CACHES = {{"default": {{
    "BACKEND": "django.core.cache.backends.memcached.PyMemcacheCache",
    "LOCATION": {caches:?},
    "OPTIONS": {{"connect_timeout": 1, "timeout": 1, "ignore_exc": True}},
}}}}
"#
    );
    if !site.settings.certificates.is_empty() {
        text += "SECURE_PROXY_SSL_HEADER = (\"HTTP_X_FORWARDED_PROTO\", \"https\")\n";
    }
    files.add(path_and_group(site.settings.effective_distribution()).0, &text);
}
