//! Device parameters. They have `fence_redfish`'s names, so migrating only requires changing the agent name. The TLS
//! trust parameters are additions.

use std::time::Duration;

use hyper::Uri;
use rota_fencing::multi_host::{DYNAMIC_LIST, HOST_CHECK, MULTI_HOST, NODE_NAME};
use rota_system::process::metadata::Metadata;
use rota_types::duration::parse_timeout;
use zeroize::Zeroizing;

use super::agent_metadata::agent_metadata;
use super::trust::{Fingerprint, TlsTrust};
use crate::Error;
use crate::address::split_port;
use crate::device::Params;

/// The default ports for HTTPS and HTTP.
pub(super) const HTTPS: u16 = 443;
pub(super) const HTTP: u16 = 80;

/// The default `login_timeout`. BMCs answer in one to three seconds, and take several times longer when busy.
pub(crate) const DEFAULT_LOGIN_TIMEOUT: Duration = Duration::from_secs(15);

/// The authentication method.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AuthMethod {
    /// HTTP basic authentication on each request, which leaves no state on the BMC.
    Basic,
    /// A Redfish session, which is deleted after the action.
    Session,
}

/// The validated Redfish device parameters. The type omits `Debug`, because it holds the password.
pub(crate) struct Options {
    pub host: String,
    pub port: u16,
    /// Whose certificate to accept; `None` is plain HTTP.
    pub trust: Option<TlsTrust>,
    pub user: String,
    pub password: Zeroizing<String>,
    pub auth_method: AuthMethod,
    /// The path of the service root.
    pub service_root: String,
    /// The path of the system to act on, where one was chosen.
    pub system_path: Option<String>,
    /// The target's name at the BMC, which selects one of several systems.
    pub plug: Option<String>,
    /// Whether the system's name must match `plug`. True if the plug was configured or the device serves several hosts,
    /// because the only listed system may then be another host.
    pub require_plug_match: bool,
    /// The time without a response after which the BMC counts as unreachable.
    pub silence_timeout: Duration,
    /// The delay before the power-off.
    pub delay: Duration,
}

impl Options {
    /// Reads and checks the parameters; `pcmk_*` ones belong to the fencer and are ignored.
    pub(crate) fn from_params(params: &Params) -> Result<Self, Error> {
        let reader = ParamReader { params, metadata: agent_metadata() };
        reader.reject_unknown_names()?;
        if reader.get("password_script").is_some() {
            return Err(invalid_param("password_script", "is not supported; set password instead"));
        }
        let user = reader.get("username").unwrap_or_default();
        if user.is_empty() || user.contains(':') {
            return Err(invalid_param(
                "username",
                "a user name is required, and cannot contain a colon",
            ));
        }
        let password = reader.get("password").unwrap_or_default();
        if password.is_empty() {
            return Err(invalid_param("password", "is required"));
        }
        let plug = reader.get("plug").filter(|plug| !plug.is_empty());
        let has_several = matches!(params.get(HOST_CHECK), Some(MULTI_HOST | DYNAMIC_LIST));
        let is_chosen = plug.is_some() && plug != params.get(NODE_NAME);
        let is_address = reader.is_true("port_as_ip")?;
        let ip = if is_address { plug } else { reader.get("ip") };
        let trust = reader.tls_trust()?;
        let (ip, port) = split_port(ip.unwrap_or_default());
        Ok(Self {
            host: parse_host(ip)?,
            port: match port.or(reader.get("ipport")) {
                None => trust.as_ref().map_or(HTTP, |_| HTTPS),
                Some(text) => {
                    text.parse().map_err(|_| invalid_param("ipport", "not a port number"))?
                }
            },
            trust,
            user: user.to_owned(),
            password: Zeroizing::new(password.to_owned()),
            auth_method: match reader.get("auth") {
                None | Some("basic") => AuthMethod::Basic,
                Some("session") => AuthMethod::Session,
                Some(_) => {
                    return Err(invalid_param("auth", "the value must be one of basic, session"));
                }
            },
            service_root: reader.path("redfish_uri")?.unwrap_or_else(|| "/redfish/v1".into()),
            system_path: reader.path("systems_uri")?,
            plug: plug.map(str::to_owned),
            require_plug_match: (has_several || is_chosen) && !is_address,
            silence_timeout: reader.duration("login_timeout")?.unwrap_or(DEFAULT_LOGIN_TIMEOUT),
            delay: reader.duration("delay")?.unwrap_or_default(),
        })
    }
}

/// The configured parameters and the metadata that defines the valid names.
struct ParamReader<'a> {
    params: &'a Params,
    metadata: Metadata,
}

impl<'a> ParamReader<'a> {
    fn reject_unknown_names(&self) -> Result<(), Error> {
        let mut own = self.params.names().filter(|name| !name.starts_with("pcmk_"));
        match own.find(|name| self.metadata.parameter(name).is_none()) {
            Some(name) => Err(invalid_param(name, "unknown parameter")),
            None => Ok(()),
        }
    }

    /// The value of the parameter `name`, or else that of its deprecated alias.
    fn get(&self, name: &str) -> Option<&'a str> {
        let older = || self.metadata.parameter(name)?.obsoletes.as_deref();
        self.params.get(name).or_else(|| self.params.get(older()?))
    }

    fn is_true(&self, name: &str) -> Result<bool, Error> {
        match self.get(name).map(str::to_ascii_lowercase).as_deref() {
            None | Some("0" | "no" | "off" | "false") => Ok(false),
            Some("1" | "yes" | "on" | "true") => Ok(true),
            Some(_) => Err(invalid_param(name, "is not yes or no (1, 0)")),
        }
    }

    fn duration(&self, name: &str) -> Result<Option<Duration>, Error> {
        match self.get(name) {
            None | Some("0") => Ok(None),
            Some(text) => {
                parse_timeout(text).map(Some).ok_or_else(|| invalid_param(name, "not a time"))
            }
        }
    }

    fn path(&self, name: &str) -> Result<Option<String>, Error> {
        let Some(path) = self.get(name).map(|path| path.trim_end_matches('/')) else {
            return Ok(None);
        };
        if !path.starts_with('/') || path.parse::<Uri>().is_err() {
            return Err(invalid_param(
                name,
                "the value must be a path, such as /redfish/v1/Systems/1",
            ));
        }
        Ok(Some(path.to_owned()))
    }

    /// Allows only one trust option, so that a weak one cannot go unnoticed next to a strong one.
    fn tls_trust(&self) -> Result<Option<TlsTrust>, Error> {
        let mut modes = Vec::new();
        if let Some(text) = self.get("tls_fingerprint") {
            let fingerprint = Fingerprint::parse(text).ok_or_else(|| {
                invalid_param("tls_fingerprint", "not a SHA-256 fingerprint: 64 hexadecimal digits")
            })?;
            modes.push(TlsTrust::Pinned(fingerprint));
        }
        if let Some(file) = self.get("tls_ca_file") {
            modes.push(TlsTrust::File(file.into()));
        }
        if self.is_true("tls_insecure")? {
            modes.push(TlsTrust::Insecure);
        }
        match (self.is_true("plain_http")?, modes.len()) {
            (false, 0) => Ok(Some(TlsTrust::System)),
            (false, 1) => Ok(modes.pop()),
            (true, 0) => Ok(None),
            (true, _) => Err(invalid_param(
                "plain_http",
                "HTTP without TLS has no certificate to verify; omit the TLS options",
            )),
            (false, _) => Err(invalid_param(
                "tls_fingerprint",
                "set only one of tls_fingerprint, tls_ca_file and tls_insecure (ssl_insecure)",
            )),
        }
    }
}

fn parse_host(host: &str) -> Result<String, Error> {
    if host.is_empty() {
        return Err(invalid_param("ip", "is required"));
    }
    if host.contains(['/', ' ', '@']) {
        return Err(invalid_param("ip", "the value must be an address or a name, not a URL"));
    }
    Ok(host.to_owned())
}

fn invalid_param(parameter: &str, problem: &'static str) -> Error {
    Error::Parameter { name: parameter.into(), problem: problem.into() }
}
