//! The validated settings that go into generated files.

use std::collections::BTreeMap;

use toml::Spanned;

use super::{DATABASE_VIP, INTERNAL_VIP, check_name, check_path, expand_list};
use crate::catalog::project_name;
use crate::error::SpannedError;
use crate::spec::{
    DatabaseKind, DatabaseTable, Distribution, QueueType, Seconds, Service, SpannedString,
    SpecDocument, SstMethod,
};

/// The default drain time of a moving virtual IP. It delays new connections by at most 3 s, because clients retransmit
/// after 1 s and 3 s.
const DEFAULT_VIP_DRAIN: Seconds = Seconds(2);

/// The key of RabbitMQ's password in `[passwords]`.
const RABBITMQ_PASSWORD_KEY: &str = "rabbitmq";

/// The optional parts of a spec.
#[derive(Debug)]
pub struct Settings {
    /// The hosts' Linux distribution; `None` in specs that predate the key. Such specs get no files that could conflict
    /// with the site's own configuration of Apache and Erlang.
    pub distribution: Option<Distribution>,
    pub queue_type: QueueType,
    /// `None` unless the database is Galera.
    pub sst: Option<SstMethod>,
    /// Additional `wsrep_provider_options`.
    pub provider_options: BTreeMap<String, String>,
    /// Certificate files by the name of the VIP.
    pub certificates: BTreeMap<String, String>,
    /// The host name that owns Cinder's volumes.
    pub volume_host: String,
    pub volume_backends: Vec<String>,
    pub vip_drain: Seconds,
    /// Whether the compute hosts are remote nodes.
    pub has_remotes: bool,
    pub request_timeout: Option<Seconds>,
    /// Text to append, by the path of a generated file.
    pub appended_text: BTreeMap<SpannedString, String>,
    passwords: BTreeMap<String, String>,
}

impl Settings {
    pub(super) fn new(spec: &SpecDocument, queue_type: QueueType) -> Result<Self, SpannedError> {
        check_galera(spec)?;
        let (volume_host, volume_backends) = volume_host_and_backends(spec)?;
        let provider_options = spec.database.provider_options.clone().map(Spanned::into_inner);
        Ok(Self {
            distribution: spec.distribution,
            queue_type,
            sst: spec.database.sst.as_ref().map(|sst| *sst.get_ref()),
            provider_options: provider_options.unwrap_or_default(),
            certificates: certificates(spec)?,
            volume_host,
            volume_backends,
            vip_drain: spec.common_timeouts().vip_drain.unwrap_or(DEFAULT_VIP_DRAIN),
            has_remotes: spec.compute.remote,
            request_timeout: spec.common_timeouts().request,
            appended_text: spec.append.clone(),
            passwords: passwords(spec)?,
        })
    }

    /// The distribution whose names and paths are used.
    pub fn effective_distribution(&self) -> Distribution {
        self.distribution.unwrap_or_default()
    }

    /// The URL scheme of the APIs on the internal virtual IP.
    pub fn internal_scheme(&self) -> &'static str {
        if self.certificates.contains_key(INTERNAL_VIP) { "https" } else { "http" }
    }

    /// The password of a project's database account.
    pub fn database_password(&self, project: &str) -> Option<&str> {
        self.passwords.get(project).or_else(|| self.passwords.get(DATABASE_VIP)).map(String::as_str)
    }

    /// The password of OpenStack's RabbitMQ account.
    pub fn rabbitmq_password(&self) -> Option<&str> {
        self.passwords.get(RABBITMQ_PASSWORD_KEY).map(String::as_str)
    }
}

fn check_galera(spec: &SpecDocument) -> Result<(), SpannedError> {
    let DatabaseTable { kind, sst, provider_options, .. } = &spec.database;
    let at = sst.as_ref().map(Spanned::span).or(provider_options.as_ref().map(Spanned::span));
    if let Some(at) = at.filter(|_| *kind != DatabaseKind::Galera) {
        let problem = "'sst' and 'provider-options' apply only to Galera";
        return Err(SpannedError::new(at, problem, "remove them"));
    }
    let Some(options) = provider_options else { return Ok(()) };
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "/-_.:,+@".contains(c);
    match options.get_ref().iter().find(|(_, value)| !value.chars().all(is_plain)) {
        Some((name, value)) => Err(SpannedError::new(
            options.span(),
            format!("{value:?} is not a valid value of {name}"),
            "use only letters, digits and the characters / - _ . : , + @",
        )),
        None => Ok(()),
    }
}

fn certificates(spec: &SpecDocument) -> Result<BTreeMap<String, String>, SpannedError> {
    let certificate = |(vip, path): (&String, &SpannedString)| {
        if !spec.vips.contains_key(vip) || vip == DATABASE_VIP {
            let problem = format!("'{vip}' in [tls] is not a VIP of the APIs");
            return Err(SpannedError::new(path.span(), problem, "use a name from [vips]"));
        }
        Ok((vip.clone(), check_path(path)?))
    };
    spec.tls.iter().map(certificate).collect()
}

fn passwords(spec: &SpecDocument) -> Result<BTreeMap<String, String>, SpannedError> {
    let mut known = vec![DATABASE_VIP, RABBITMQ_PASSWORD_KEY];
    known.extend(spec.openstack.iter().filter_map(|service| project_name(*service)));
    known.extend(spec.masakari.as_ref().map(|_| "masakari"));
    known.extend(spec.keys.horizon.as_ref().map(|_| "horizon"));
    let password = |(account, password): (&String, &SpannedString)| {
        if !known.contains(&account.as_str()) {
            let problem = format!("'{account}' in [passwords] is not an account");
            return Err(SpannedError::new(
                password.span(),
                problem,
                format!("use {}", known.join(", ")),
            ));
        }
        if password.get_ref().is_empty() {
            let problem = format!("the password of '{account}' is empty");
            return Err(SpannedError::new(
                password.span(),
                problem,
                "set a password, or remove the line",
            ));
        }
        // oslo.messaging percent-decodes the password and does not encode it again, so '/' cannot work.
        if account == RABBITMQ_PASSWORD_KEY && password.get_ref().contains('/') {
            let problem = "OpenStack cannot use a RabbitMQ password that contains '/'";
            return Err(SpannedError::new(
                password.span(),
                problem,
                "choose a password without '/'",
            ));
        }
        // Reject characters that need percent-encoding, which makes 'keystone-manage db_sync' fail.
        let is_plain = |c: char| c.is_ascii_graphic() && !"@%\\'\"".contains(c);
        if account != RABBITMQ_PASSWORD_KEY && !password.get_ref().chars().all(is_plain) {
            let problem =
                format!("OpenStack cannot use the password of '{account}' in a database URL");
            let remedy = "use printable ASCII without spaces, quotes, backslashes, '@' and '%'";
            return Err(SpannedError::new(password.span(), problem, remedy));
        }
        Ok((account.clone(), password.get_ref().clone()))
    };
    spec.passwords.iter().map(password).collect()
}

fn volume_host_and_backends(spec: &SpecDocument) -> Result<(String, Vec<String>), SpannedError> {
    let Some(cinder) = &spec.cinder else { return Ok((spec.name.get_ref().clone(), Vec::new())) };
    let host = cinder.host.as_ref().unwrap_or(&spec.name);
    if !spec.openstack.contains(&Service::Cinder) {
        let at = cinder.backends.as_ref().unwrap_or(host).span();
        let remedy = "add \"cinder\" to 'openstack', or remove [cinder]";
        return Err(SpannedError::new(
            at,
            "[cinder] is set, but 'openstack' does not list Cinder",
            remedy,
        ));
    }
    // Allow one colon: Ceph deployments commonly use a name such as rbd:volumes.
    check_name(host, &host.get_ref().replacen(':', "", 1))?;
    let Some(written) = &cinder.backends else { return Ok((host.get_ref().clone(), Vec::new())) };
    let backends = expand_list(written)?;
    backends.iter().try_for_each(|backend| check_name(written, backend))?;
    Ok((host.get_ref().clone(), backends))
}
