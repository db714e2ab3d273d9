//! Devices configured for cluster-glue's `external/ipmi`.
//!
//! The cluster-glue interface cannot report a host's power state, so a plugin could never confirm fencing. The
//! plugin is not run: its parameters are translated for an IPMI agent that can.

use std::borrow::Cow;

use rota_fencing::Reply;
use rota_fencing::multi_host::{HOST_CHECK, MULTI_HOST};
use rota_system::process::metadata::{Metadata, Parameter};
use rota_types::NodeName;
use tokio::time::{Instant, timeout_at};
use zeroize::Zeroizing;

use crate::metadata::{ParameterBuilder as _, built_in_actions};
use crate::{DeviceCall, HostList, Params, ipmi};

pub(crate) const IPMI: &str = "external/ipmi";

/// Translates an `external/ipmi` call to the equivalent fence agent call. Other calls are returned unchanged.
pub(crate) async fn translate_call(
    call: &DeviceCall,
    deadline: Instant,
) -> Result<Cow<'_, DeviceCall>, Reply> {
    if call.agent != IPMI {
        return Ok(Cow::Borrowed(call));
    }
    let param = |name| call.params.get(name).filter(|value| !value.is_empty());
    let refused = |why: String| Reply::Refused { why: why.into() };
    if let Some(host) = param("hostname").filter(|_| call.target.is_some())
        && NodeName::resolve(host, [call.plug.as_str()]).is_none()
    {
        return Err(refused(format!(
            "the fence device controls {host} (its parameter hostname), not {}",
            call.plug
        )));
    }
    if param("hostname").is_none() && param(HOST_CHECK) == Some(MULTI_HOST) {
        return Err(refused("a BMC controls one node: create one device for each".into()));
    }
    let mut password = Zeroizing::new(param("passwd").unwrap_or_default().to_owned());
    if param("passwd_method") == Some("file") {
        let read = timeout_at(deadline, tokio::fs::read_to_string(password.as_str())).await;
        let read = read.unwrap_or_else(|late| Err(late.into()));
        password = read
            .map_err(|error| refused(format!("could not read the password file: {error}")))?
            .into();
    }
    let mut params = Params::from([
        ("ip", param("ipaddr").unwrap_or_default()),
        ("ipport", param("ipport").unwrap_or("623")),
        ("username", param("userid").unwrap_or_default()),
        ("password", password.lines().next().unwrap_or_default()),
        ("privlvl", &param("priv").unwrap_or("administrator").to_ascii_lowercase()),
    ]);
    let agent = match param("interface").unwrap_or("lan") {
        "lanplus" => ipmi::NAME,
        // IPMI 1.5, which the built-in agent does not speak.
        "lan" => "fence_ipmilan",
        other => {
            return Err(refused(format!("interface={other} is not supported: use lan or lanplus")));
        }
    };
    if let Some(path) = param("ipmitool") {
        params.set("ipmitool_path", path);
    }
    Ok(Cow::Owned(DeviceCall { agent: agent.into(), params, ..call.clone() }))
}

/// Lists the single host that the device controls, from its `hostname` parameter.
pub(crate) fn list_hosts(params: &Params) -> HostList {
    HostList::from_pairs(params.get("hostname").map(|host| (host.into(), host.into())))
}

pub(crate) fn agent_metadata() -> Metadata {
    let text = Parameter::string;
    Metadata {
        name: IPMI.into(),
        shortdesc: "IPMI BMC with the parameters of the cluster-glue plugin".into(),
        longdesc:
            "Uses fence_rota_ipmi for interface=lanplus, and fence_ipmilan for interface=lan."
                .into(),
        parameters: vec![
            text("hostname", "The node that this BMC controls"),
            text("ipaddr", "Address or name of the BMC").required(),
            Parameter::integer("ipport", "UDP port of the BMC").default_value("623"),
            text("userid", "User on the BMC"),
            text("passwd", "Password, or its file with passwd_method=file"),
            Parameter::select(
                "passwd_method",
                "With file, passwd is a path",
                &["param", "env", "file"],
            )
            .default_value("param"),
            Parameter::select("interface", "IPMI 1.5 or 2.0", &["lan", "lanplus"])
                .default_value("lan"),
            text("priv", "Privilege level of the session").default_value("administrator"),
            text("ipmitool", "Path of ipmitool, for interface=lan"),
        ],
        actions: built_in_actions(),
        ..Metadata::default()
    }
}
