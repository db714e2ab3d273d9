//! Device parameters. They have `fence_ipmilan`'s names, so migrating only requires changing the agent name.

use std::net::SocketAddr;
use std::time::Duration;

use rota_system::process::metadata::{Metadata, Parameter};
use rota_types::duration::parse_timeout;
use zeroize::Zeroizing;

use super::crypto::CipherSuite;
use super::session::LoginConfig;
use crate::Error;
use crate::address::split_port;
use crate::device::Params;
use crate::metadata::{ParameterBuilder as _, built_in_actions};

/// Why the BMC's host name yields no usable address.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ResolveError {
    #[error("{host}: {error}")]
    Lookup { host: String, error: std::io::Error },
    #[error(
        "BMC host {host} has no address of the IP version that the parameter inet4_only \
         or inet6_only requires"
    )]
    WrongIpVersion { host: String },
}

/// The agent's name.
pub const NAME: &str = "fence_rota_ipmi";

/// IPMI 2.0 limits (22.26, 22.30). Longer values are rejected, because BMCs truncate them silently.
const USER_MAX: usize = 16;
const PASSWORD_MAX: usize = 20;

pub(super) const DEFAULT_PORT: u16 = 623;
pub(crate) const DEFAULT_LOGIN_TIMEOUT: Duration = Duration::from_secs(5);

/// Parameter names and their deprecated aliases.
const PARAM_ALIASES: [(&str, &[&str]); 13] = [
    ("ip", &["ipaddr"]),
    ("ipport", &["port_number"]),
    ("username", &["login"]),
    ("password", &["passwd"]),
    ("cipher", &[]),
    ("privlvl", &[]),
    ("lanplus", &[]),
    ("hexadecimal_kg", &[]),
    ("login_timeout", &[]),
    ("keep_session", &[]),
    ("delay", &[]),
    ("inet4_only", &[]),
    ("inet6_only", &[]),
];

/// Parameters of related agents that are accepted and ignored for compatibility.
const IGNORED_PARAMS: [&str; 19] = [
    "action",
    "port",
    "plug",
    "nodename",
    "auth",
    "method",
    "power_wait",
    "power_timeout",
    "shell_timeout",
    "retry_on",
    "timeout",
    "disable_timeout",
    "stonith_status_sleep",
    "ipmitool_path",
    "sudo",
    "use_sudo",
    "sudo_path",
    "quiet",
    "verbose",
];

/// The validated IPMI device parameters. The type omits `Debug`, because it holds the password.
pub(crate) struct Options {
    host: String,
    port: u16,
    user: String,
    password: Zeroizing<String>,
    bmc_key: Option<Zeroizing<Vec<u8>>>,
    suites: Vec<CipherSuite>,
    privilege: u8,
    login_timeout: Duration,
    pub(super) keeps_session: bool,
    /// The delay before the power-off.
    pub(super) delay: Duration,
    inet4_only: bool,
    inet6_only: bool,
}

impl Options {
    /// Reads and checks the parameters; `pcmk_*` ones belong to the fencer and are ignored.
    pub(crate) fn from_params(params: &Params) -> Result<Self, Error> {
        for name in params.names().filter(|name| !name.starts_with("pcmk_")) {
            let known = PARAM_ALIASES.iter().any(|(new, old)| *new == name || old.contains(&name));
            if !known && !IGNORED_PARAMS.contains(&name) && !name.starts_with("debug") {
                return Err(invalid_param(name, "unknown parameter"));
            }
        }
        if !is_truthy(param_or_alias(params, "lanplus").unwrap_or("1")) {
            return Err(invalid_param("lanplus", "only IPMI 2.0 (lanplus) is supported"));
        }
        if params.get("method").is_some_and(|method| method != "onoff") {
            return Err(invalid_param(
                "method",
                "only method=onoff is supported, because a power cycle cannot be verified",
            ));
        }
        let user = param_or_alias(params, "username").unwrap_or_default();
        if user.len() > USER_MAX {
            return Err(invalid_param(
                "username",
                "the user name is longer than the 16 bytes of IPMI 2.0",
            ));
        }
        let password = param_or_alias(params, "password").unwrap_or_default();
        if password.is_empty() || password.len() > PASSWORD_MAX {
            return Err(invalid_param("password", "IPMI 2.0 needs a password of 1 to 20 bytes"));
        }
        let host = param_or_alias(params, "ip").filter(|ip| !ip.is_empty());
        let (host, port) = split_port(host.ok_or_else(|| invalid_param("ip", "is required"))?);
        let kg = param_or_alias(params, "hexadecimal_kg").map(parse_bmc_key).transpose()?;
        Ok(Self {
            host: host.to_owned(),
            inet4_only: param_or_alias(params, "inet4_only").is_some_and(is_truthy),
            inet6_only: param_or_alias(params, "inet6_only").is_some_and(is_truthy),
            // An unreadable value must not prevent fencing; it is rejected when the device is configured.
            delay: param_or_alias(params, "delay").and_then(parse_timeout).unwrap_or_default(),
            port: match port.or(param_or_alias(params, "ipport")) {
                None => DEFAULT_PORT,
                Some(text) => {
                    text.parse().map_err(|_| invalid_param("ipport", "not a port number"))?
                }
            },
            user: user.to_owned(),
            password: Zeroizing::new(password.to_owned()),
            // An all-zero key means that the BMC has no key.
            bmc_key: kg.filter(|kg| kg.iter().any(|byte| *byte != 0)),
            suites: parse_suites(param_or_alias(params, "cipher").unwrap_or("auto"))?,
            privilege: parse_privilege(param_or_alias(params, "privlvl").unwrap_or("operator"))?,
            keeps_session: param_or_alias(params, "keep_session").is_some_and(is_truthy),
            login_timeout: match param_or_alias(params, "login_timeout") {
                None => DEFAULT_LOGIN_TIMEOUT,
                Some(text) => parse_timeout(text)
                    .ok_or_else(|| invalid_param("login_timeout", "not a time"))?,
            },
        })
    }

    /// Resolves the BMC's name, and returns the login settings for each address. The list is never empty.
    pub(crate) async fn resolve_logins(&self) -> Result<Vec<LoginConfig>, ResolveError> {
        let found = tokio::net::lookup_host((self.host.as_str(), self.port)).await;
        let found =
            found.map_err(|error| ResolveError::Lookup { host: self.host.to_string(), error })?;
        let is_excluded =
            |at: &SocketAddr| if at.is_ipv4() { self.inet6_only } else { self.inet4_only };
        let logins: Vec<LoginConfig> =
            found.filter(|at| !is_excluded(at)).map(|at| self.login_for(at)).collect();
        match logins.is_empty() {
            true => Err(ResolveError::WrongIpVersion { host: self.host.to_string() }),
            false => Ok(logins),
        }
    }

    pub(super) fn login_for(&self, address: SocketAddr) -> LoginConfig {
        LoginConfig {
            address,
            user: self.user.clone(),
            password: Zeroizing::new(self.password.as_bytes().to_vec()),
            bmc_key: self.bmc_key.clone(),
            suites: self.suites.clone(),
            privilege: self.privilege,
            silence_timeout: self.login_timeout,
        }
    }
}

fn param_or_alias<'a>(params: &'a Params, name: &str) -> Option<&'a str> {
    let old = PARAM_ALIASES.iter().find(|(new, _)| *new == name).map_or(&[][..], |(_, old)| old);
    std::iter::once(name).chain(old.iter().copied()).find_map(|name| params.get(name))
}

fn invalid_param(parameter: &str, problem: &'static str) -> Error {
    Error::Parameter { name: parameter.into(), problem: problem.into() }
}

fn is_truthy(value: &str) -> bool {
    matches!(value.to_ascii_lowercase().as_str(), "1" | "yes" | "on" | "true")
}

fn parse_suites(cipher: &str) -> Result<Vec<CipherSuite>, Error> {
    match cipher {
        "auto" => Ok(vec![CipherSuite::Seventeen, CipherSuite::Three]),
        "17" => Ok(vec![CipherSuite::Seventeen]),
        "3" => Ok(vec![CipherSuite::Three]),
        _ => Err(invalid_param(
            "cipher",
            "the cipher suite must be one of 17, 3, auto; weaker suites are not supported",
        )),
    }
}

fn parse_privilege(level: &str) -> Result<u8, Error> {
    match level.to_ascii_lowercase().as_str() {
        "user" => Ok(2),
        "operator" => Ok(3),
        "administrator" => Ok(4),
        _ => Err(invalid_param(
            "privlvl",
            "the privilege level must be one of user, operator, administrator",
        )),
    }
}

fn parse_bmc_key(hex: &str) -> Result<Zeroizing<Vec<u8>>, Error> {
    let wrong = || {
        invalid_param(
            "hexadecimal_kg",
            "the key must have up to 40 hexadecimal digits, two for each byte",
        )
    };
    let digits = hex.trim_start_matches("0x");
    if digits.is_empty()
        || digits.len() > 40
        || !digits.len().is_multiple_of(2)
        || !digits.is_ascii()
    {
        return Err(wrong());
    }
    let byte = |i: usize| u8::from_str_radix(&digits[i..i + 2], 16).map_err(|_| wrong());
    let mut bytes =
        Zeroizing::new((0..digits.len()).step_by(2).map(byte).collect::<Result<Vec<u8>, _>>()?);
    // Pad the BMC key with zeros to its fixed length of 20 bytes.
    bytes.resize(20, 0);
    Ok(bytes)
}

/// The agent metadata.
pub(crate) fn agent_metadata() -> Metadata {
    let text = Parameter::string;
    Metadata {
        name: NAME.into(),
        shortdesc: "Fence agent for IPMI 2.0 BMCs (iDRAC, iLO and others), built into Rota".into(),
        longdesc: "Supports RMCP+ (lanplus) with cipher suites 3 and 17 only. \"off\" succeeds once two status queries \
             report the power as off; a user with the OPERATOR level is enough."
            .into(),
        parameters: vec![
            text("action", "Fencing action").required().default_value("reboot"),
            text("ip", "Address or name of the BMC").required().obsoletes("ipaddr"),
            Parameter::integer("ipport", "UDP port of the BMC").default_value("623"),
            text("username", "User on the BMC, at most 16 bytes").obsoletes("login"),
            text("password", "Password, at most 20 bytes").required().obsoletes("passwd"),
            Parameter::select("cipher", "Cipher suite", &["auto", "17", "3"]).default_value("auto"),
            Parameter::select(
                "privlvl",
                "Privilege level of the session",
                &["operator", "administrator", "user"],
            )
            .default_value("operator"),
            Parameter::boolean("lanplus", "IPMI 2.0, the only supported version").default_value("1"),
            text("hexadecimal_kg", "The BMC's own key (K_g), in hexadecimal"),
            Parameter::seconds("login_timeout", "Time without a response after which the BMC counts as unreachable")
                .default_value("5"),
            Parameter::boolean(
                "keep_session",
                "Keep a session open on two cluster nodes, so that fencing needs no login",
            )
            .default_value("0"),
            Parameter::seconds("delay", "Delay before the power-off").default_value("0"),
            Parameter::seconds(
                "power_timeout",
                "Time for the power to change, when run standalone",
            )
            .default_value("20"),
            Parameter::seconds("power_wait", "Delay between power-off and power-on, when run standalone")
                .default_value("0"),
            Parameter::boolean("inet4_only", "Use only the name's IPv4 addresses").default_value("0"),
            Parameter::boolean("inet6_only", "Use only the name's IPv6 addresses").default_value("0"),
            text("plug", "Accepted and ignored: a BMC has one host").obsoletes("port"),
            text("nodename", "Accepted and ignored"),
        ],
        actions: built_in_actions(),
        ..Metadata::default()
    }
}
