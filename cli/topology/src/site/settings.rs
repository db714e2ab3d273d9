//! The validated settings that go into generated files.

use std::collections::BTreeMap;

use toml::Spanned;

use super::{DATABASE, all, check_name, check_path};
use crate::catalog::project;
use crate::mistake::Found;
use crate::spec::{
    DatabaseTable, Distribution, Document, Kind, Placed, QueueType, Seconds, Service, Sst,
};

/// Delays new connections by three seconds at most: clients retransmit after one and after three.
const VIP_DRAIN: Seconds = Seconds(2);

/// The key of RabbitMQ's password in `[passwords]`.
const RABBITMQ: &str = "rabbitmq";

/// The optional parts of a spec.
#[derive(Debug)]
pub struct Settings {
    /// `None` in specs that predate the key. These get no files that could conflict with the
    /// site's own configuration of Apache and Erlang.
    pub distribution: Option<Distribution>,
    pub queue_type: QueueType,
    pub sst: Sst,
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
    pub append: BTreeMap<Placed, String>,
    passwords: BTreeMap<String, String>,
}

impl Settings {
    pub(super) fn new(spec: &Document) -> Result<Self, Found> {
        check_galera(spec)?;
        let (volume_host, volume_backends) = volumes(spec)?;
        let provider_options = spec.database.provider_options.clone().map(Spanned::into_inner);
        Ok(Self {
            distribution: spec.distribution,
            queue_type: spec.queue.kind,
            sst: spec.database.sst.as_ref().map(|sst| *sst.get_ref()).unwrap_or_default(),
            provider_options: provider_options.unwrap_or_default(),
            certificates: certificates(spec)?,
            volume_host,
            volume_backends,
            vip_drain: spec.common_timeouts().vip_drain.unwrap_or(VIP_DRAIN),
            has_remotes: spec.compute.remote,
            request_timeout: spec.common_timeouts().request,
            append: spec.append.clone(),
            passwords: passwords(spec)?,
        })
    }

    /// The distribution whose names and paths are used.
    pub fn layout(&self) -> Distribution {
        self.distribution.unwrap_or_default()
    }

    /// The password of a project's database account.
    pub fn database_password(&self, project: &str) -> Option<&str> {
        self.passwords.get(project).or_else(|| self.passwords.get(DATABASE)).map(String::as_str)
    }

    /// The password of OpenStack's RabbitMQ account.
    pub fn rabbitmq_password(&self) -> Option<&str> {
        self.passwords.get(RABBITMQ).map(String::as_str)
    }
}

fn check_galera(spec: &Document) -> Result<(), Found> {
    let DatabaseTable { kind, sst, provider_options, .. } = &spec.database;
    let at = sst.as_ref().map(Spanned::span).or(provider_options.as_ref().map(Spanned::span));
    if let Some(at) = at.filter(|_| *kind != Kind::Galera) {
        let wrong = "'sst' and 'provider-options' apply only to Galera";
        return Err(Found::at(at, wrong, "remove them"));
    }
    let Some(options) = provider_options else { return Ok(()) };
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "/-_.:,+@".contains(c);
    match options.get_ref().iter().find(|(_, value)| !value.chars().all(is_plain)) {
        Some((name, value)) => Err(Found::at(
            options.span(),
            format!("{value:?} is not a valid value of {name}"),
            "use only letters, digits and the characters / - _ . : , + @",
        )),
        None => Ok(()),
    }
}

fn certificates(spec: &Document) -> Result<BTreeMap<String, String>, Found> {
    let certificate = |(vip, path): (&String, &Placed)| {
        if !spec.vips.contains_key(vip) || vip == DATABASE {
            let wrong = format!("'{vip}' in [tls] is not a VIP of the APIs");
            return Err(Found::at(path.span(), wrong, "use a name from [vips]"));
        }
        Ok((vip.clone(), check_path(path)?))
    };
    spec.tls.iter().map(certificate).collect()
}

fn passwords(spec: &Document) -> Result<BTreeMap<String, String>, Found> {
    let mut known = vec![DATABASE, RABBITMQ];
    known.extend(spec.openstack.iter().filter_map(|service| project(*service)));
    let password = |(account, password): (&String, &Placed)| {
        if !known.contains(&account.as_str()) {
            let wrong = format!("'{account}' in [passwords] is not an account");
            return Err(Found::at(password.span(), wrong, format!("use {}", known.join(", "))));
        }
        if password.get_ref().is_empty() {
            let wrong = format!("the password of '{account}' is empty");
            return Err(Found::at(password.span(), wrong, "set a password, or remove the line"));
        }
        // oslo.messaging decodes it, and does not encode it again for the connection.
        if account == RABBITMQ && password.get_ref().contains('/') {
            let wrong = "OpenStack cannot use a RabbitMQ password that contains '/'";
            return Err(Found::at(password.span(), wrong, "choose a password without '/'"));
        }
        // These would need percent-encoding, on which 'keystone-manage db_sync' fails.
        let is_plain = |c: char| c.is_ascii_graphic() && !"@%\\'\"".contains(c);
        if account != RABBITMQ && !password.get_ref().chars().all(is_plain) {
            let wrong =
                format!("OpenStack cannot use the password of '{account}' in a database URL");
            let instead = "use printable ASCII without spaces, quotes, backslashes, '@' and '%'";
            return Err(Found::at(password.span(), wrong, instead));
        }
        Ok((account.clone(), password.get_ref().clone()))
    };
    spec.passwords.iter().map(password).collect()
}

fn volumes(spec: &Document) -> Result<(String, Vec<String>), Found> {
    let Some(cinder) = &spec.cinder else { return Ok((spec.name.get_ref().clone(), Vec::new())) };
    let host = cinder.host.as_ref().unwrap_or(&spec.name);
    if !spec.openstack.contains(&Service::Cinder) {
        let at = cinder.backends.as_ref().unwrap_or(host).span();
        let instead = "add \"cinder\" to 'openstack', or remove [cinder]";
        return Err(Found::at(
            at,
            "[cinder] is set, but 'openstack' does not list Cinder",
            instead,
        ));
    }
    // Ceph deployments commonly use a name such as rbd:volumes.
    check_name(host, &host.get_ref().replacen(':', "", 1))?;
    let Some(written) = &cinder.backends else { return Ok((host.get_ref().clone(), Vec::new())) };
    let backends = all(written)?;
    backends.iter().try_for_each(|backend| check_name(written, backend))?;
    Ok((host.get_ref().clone(), backends))
}
