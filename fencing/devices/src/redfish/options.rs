//! Device parameters. They have `fence_redfish`'s names, so migrating only requires changing the agent name. The TLS
//! trust parameters are additions.

use std::time::Duration;

use hyper::Uri;
use rota_calling::metadata::Metadata;
use rota_fencing::several::{HOST_CHECK, LISTS, NODE_NAME, SEVERAL};
use rota_ids::duration::parse_limit;
use zeroize::Zeroizing;

use super::about::agent_metadata;
use super::trust::{Fingerprint, Trust};
use crate::Error;
use crate::address::split_port;
use crate::device::Params;

/// The usual ports.
pub(super) const HTTPS: u16 = 443;
pub(super) const HTTP: u16 = 80;

/// BMCs take one to three seconds for an answer, and several times that while they are busy.
pub(crate) const PATIENCE: Duration = Duration::from_secs(15);

/// The authentication method.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Login {
    /// Name and password with each request: nothing is left behind at the BMC.
    Basic,
    /// A session, deleted afterwards.
    Session,
}

/// Checked parameters. Not `Debug`: the password is among them.
pub(crate) struct Options {
    pub host: String,
    pub port: u16,
    /// Whose certificate to accept; `None` is plain HTTP.
    pub trust: Option<Trust>,
    pub user: String,
    pub password: Zeroizing<String>,
    pub login: Login,
    /// The path of the service root.
    pub root: String,
    /// The path of the system to act on, where one was chosen.
    pub system: Option<String>,
    /// The target's name at the BMC, which selects one of several systems.
    pub plug: Option<String>,
    /// Whether the system's name must match `plug`. True if the plug was configured or the device serves several hosts,
    /// because the only listed system may then be another host.
    pub by_name: bool,
    /// Silence for this long means unreachable.
    pub patience: Duration,
    /// A wait before "off".
    pub delay: Duration,
}

impl Options {
    /// Reads and checks the parameters; `pcmk_*` ones belong to the fencer and are ignored.
    pub(crate) fn read(params: &Params) -> Result<Self, Error> {
        let given = Given { params, known: agent_metadata() };
        given.only_known_names()?;
        if given.get("password_script").is_some() {
            return Err(bad("password_script", "is not supported; set password instead"));
        }
        let user = given.get("username").unwrap_or_default();
        if user.is_empty() || user.contains(':') {
            return Err(bad("username", "a user name is required, and cannot contain a colon"));
        }
        let password = given.get("password").unwrap_or_default();
        if password.is_empty() {
            return Err(bad("password", "is required"));
        }
        let plug = given.get("plug").filter(|plug| !plug.is_empty());
        let has_several = matches!(params.get(HOST_CHECK), Some(SEVERAL | LISTS));
        let is_chosen = plug.is_some() && plug != params.get(NODE_NAME);
        let is_address = given.is_true("port_as_ip")?;
        let ip = if is_address { plug } else { given.get("ip") };
        let trust = given.trust()?;
        let (ip, port) = split_port(ip.unwrap_or_default());
        Ok(Self {
            host: host(ip)?,
            port: match port.or(given.get("ipport")) {
                None => trust.as_ref().map_or(HTTP, |_| HTTPS),
                Some(text) => text.parse().map_err(|_| bad("ipport", "not a port number"))?,
            },
            trust,
            user: user.to_owned(),
            password: Zeroizing::new(password.to_owned()),
            login: match given.get("auth") {
                None | Some("basic") => Login::Basic,
                Some("session") => Login::Session,
                Some(_) => return Err(bad("auth", "the value must be one of basic, session")),
            },
            root: given.path("redfish_uri")?.unwrap_or_else(|| "/redfish/v1".into()),
            system: given.path("systems_uri")?,
            plug: plug.map(str::to_owned),
            by_name: (has_several || is_chosen) && !is_address,
            patience: given.time("login_timeout")?.unwrap_or(PATIENCE),
            delay: given.time("delay")?.unwrap_or_default(),
        })
    }
}

/// The configured parameters and the metadata that defines the valid names.
struct Given<'a> {
    params: &'a Params,
    known: Metadata,
}

impl<'a> Given<'a> {
    fn only_known_names(&self) -> Result<(), Error> {
        let mut own = self.params.names().filter(|name| !name.starts_with("pcmk_"));
        match own.find(|name| self.known.parameter(name).is_none()) {
            Some(name) => Err(bad(name, "unknown parameter")),
            None => Ok(()),
        }
    }

    /// The value under its name or the older one that the name replaces.
    fn get(&self, name: &str) -> Option<&'a str> {
        let older = || self.known.parameter(name)?.obsoletes.as_deref();
        self.params.get(name).or_else(|| self.params.get(older()?))
    }

    fn is_true(&self, name: &str) -> Result<bool, Error> {
        match self.get(name).map(str::to_ascii_lowercase).as_deref() {
            None | Some("0" | "no" | "off" | "false") => Ok(false),
            Some("1" | "yes" | "on" | "true") => Ok(true),
            Some(_) => Err(bad(name, "is not yes or no (1, 0)")),
        }
    }

    fn time(&self, name: &str) -> Result<Option<Duration>, Error> {
        match self.get(name) {
            None | Some("0") => Ok(None),
            Some(text) => parse_limit(text).map(Some).ok_or_else(|| bad(name, "not a time")),
        }
    }

    fn path(&self, name: &str) -> Result<Option<String>, Error> {
        let Some(path) = self.get(name).map(|path| path.trim_end_matches('/')) else {
            return Ok(None);
        };
        if !path.starts_with('/') || path.parse::<Uri>().is_err() {
            return Err(bad(name, "the value must be a path, such as /redfish/v1/Systems/1"));
        }
        Ok(Some(path.to_owned()))
    }

    /// Allows only one trust option, so that a weak one cannot go unnoticed next to a strong one.
    fn trust(&self) -> Result<Option<Trust>, Error> {
        let mut ways = Vec::new();
        if let Some(text) = self.get("tls_fingerprint") {
            let print = Fingerprint::parse(text).ok_or_else(|| {
                bad("tls_fingerprint", "not a SHA-256 fingerprint: 64 hexadecimal digits")
            })?;
            ways.push(Trust::Pinned(print));
        }
        if let Some(file) = self.get("tls_ca_file") {
            ways.push(Trust::File(file.into()));
        }
        if self.is_true("tls_insecure")? {
            ways.push(Trust::Anyone);
        }
        match (self.is_true("plain_http")?, ways.len()) {
            (false, 0) => Ok(Some(Trust::System)),
            (false, 1) => Ok(ways.pop()),
            (true, 0) => Ok(None),
            (true, _) => Err(bad(
                "plain_http",
                "HTTP without TLS has no certificate to verify; omit the TLS options",
            )),
            (false, _) => Err(bad(
                "tls_fingerprint",
                "set only one of tls_fingerprint, tls_ca_file and tls_insecure (ssl_insecure)",
            )),
        }
    }
}

fn host(host: &str) -> Result<String, Error> {
    if host.is_empty() {
        return Err(bad("ip", "is required"));
    }
    if host.contains(['/', ' ', '@']) {
        return Err(bad("ip", "the value must be an address or a name, not a URL"));
    }
    Ok(host.to_owned())
}

fn bad(parameter: &str, problem: &'static str) -> Error {
    Error::Parameter { name: parameter.into(), problem: problem.into() }
}
