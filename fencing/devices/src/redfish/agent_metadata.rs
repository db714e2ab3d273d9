//! The agent metadata, which is also the list of accepted parameters.

use rota_system::process::metadata::{Metadata, Parameter};

use crate::metadata::{ParameterBuilder as _, built_in_actions};

/// The agent's name.
pub const NAME: &str = "fence_rota_redfish";

/// `fence_redfish` parameters that are accepted and ignored, so that configurations migrate unchanged.
const IGNORED: [&str; 14] = [
    // `ssl` is ignored, because fence_redfish also uses HTTPS with ssl=0.
    "ssl",
    "ssl_secure",
    "timeout",
    "shell_timeout",
    "stonith_status_sleep",
    "retry_on",
    "disable_timeout",
    "plug_separator",
    "gnutlscli_path",
    "quiet",
    "verbose",
    "verbose_level",
    "debug",
    "debug_file",
];

/// Deprecated aliases. They are listed because some cluster managers accept only listed parameters.
const DEPRECATED_ALIASES: [&str; 8] = [
    "ipaddr",
    "login",
    "passwd",
    "passwd_script",
    "port",
    "redfish-uri",
    "systems-uri",
    "ssl_insecure",
];

/// The agent metadata.
pub(crate) fn agent_metadata() -> Metadata {
    let older = |name| Parameter::string(name, "Older name of another parameter").deprecated();
    let ignored = |name| Parameter::string(name, "Accepted and ignored").deprecated();
    let mut parameters = parameters();
    parameters.extend(DEPRECATED_ALIASES.map(older));
    parameters.extend(IGNORED.map(ignored));
    Metadata {
        name: NAME.into(),
        shortdesc: "Fence agent for Redfish BMCs (iDRAC, iLO, OpenBMC and others), built into Rota"
            .into(),
        longdesc: "Powers a system off with ComputerSystem.Reset. \"off\" succeeds once PowerState \
               has been reported as Off twice, and \"reboot\" is a verified power-off followed by a power-on. \
               The BMC's certificate is checked; for a self-signed one give tls_fingerprint."
            .into(),
        parameters,
        actions: built_in_actions(),
        ..Metadata::default()
    }
}

fn parameters() -> Vec<Parameter> {
    let text = Parameter::string;
    vec![
        text("action", "Fencing action").required().default_value("reboot"),
        text("ip", "Address or name of the BMC").obsoletes("ipaddr"),
        Parameter::integer("ipport", "TCP port of the BMC; 80 with plain_http")
            .default_value("443"),
        text("username", "User on the BMC").required().obsoletes("login"),
        text("password", "Password").obsoletes("passwd"),
        text("password_script", "Not supported; set password instead").obsoletes("passwd_script"),
        Parameter::select(
            "auth",
            "Authentication method: HTTP basic authentication, or a Redfish session",
            &["basic", "session"],
        )
        .default_value("basic"),
        text("systems_uri", "The system, such as /redfish/v1/Systems/System.Embedded.1")
            .obsoletes("systems-uri"),
        text("redfish_uri", "Path of the Redfish service root")
            .default_value("/redfish/v1")
            .obsoletes("redfish-uri"),
        text("plug", "The system's ID, which is the last part of its Redfish path")
            .obsoletes("port"),
        text(
            "nodename",
            "Set by the cluster. If plug equals this name, the BMC's only system is used",
        ),
        Parameter::boolean("port_as_ip", "plug is the BMC's address").default_value("0"),
        Parameter::boolean("plain_http", "HTTP without TLS: the network can read the password")
            .default_value("0"),
        text("tls_fingerprint", "Accept only the certificate with this SHA-256 fingerprint"),
        text("tls_ca_file", "Accept certificates signed by those of this PEM file"),
        Parameter::boolean(
            "tls_insecure",
            "Accept any certificate; this exposes the password to interception",
        )
        .default_value("0")
        .obsoletes("ssl_insecure"),
        Parameter::seconds(
            "login_timeout",
            "Time without a response after which the BMC counts as unreachable",
        )
        .default_value("15"),
        Parameter::seconds("power_timeout", "Time for the power to change, when run standalone")
            .default_value("20"),
        Parameter::seconds(
            "power_wait",
            "Delay between power-off and power-on, when run standalone",
        )
        .default_value("0"),
        Parameter::seconds("delay", "Delay before the power-off").default_value("0"),
    ]
}
