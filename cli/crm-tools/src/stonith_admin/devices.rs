//! Fence devices and agents: listing, metadata and targets.

use std::time::Duration;

use rota_cib::node::Node;
use rota_cib::secret::Secrets;
use rota_cib::{Cib, Text};
use rota_client::status_view::canonical_node_name;
use rota_client::{out, out_part};
use rota_fencing::{Action, Device, Reply, Targets};
use rota_fencing_devices::metadata::render_xml;
use rota_fencing_devices::{DeviceCall, Params, Registry};
use rota_runner::SecretStore;
use rota_types::NodeName;
use tokio::runtime::LocalRuntime;

use super::super::args::Args;
use super::super::cib_source::CibSource;
use super::super::failure::{EXIT_ERROR, EXIT_NOT_FOUND, EXIT_USAGE, Failure, ToolResult};
use super::super::xml_output;
use rota_cib::dom::{Element, element};

/// The timeout of device queries.
const QUERY_TIMEOUT: Duration = Duration::from_secs(20);

fn runtime() -> Result<LocalRuntime, Failure> {
    let built = rota_client::host::runtime::current_thread_runtime();
    built.map_err(|error| Failure::new(EXIT_ERROR, format!("stonith_admin: {error}")))
}

fn tool_failure(error: impl std::fmt::Display) -> Failure {
    Failure::new(EXIT_ERROR, format!("stonith_admin: {error}"))
}

/// The metadata of an external or built-in agent.
///
/// # Errors
/// When the agent does not exist or prints no metadata.
pub fn agent_metadata(agent: &str) -> Result<String, Failure> {
    let loaded = runtime()?.block_on(Registry::default().agent_metadata(agent));
    loaded.map(|metadata| render_xml(&metadata)).map_err(tool_failure)
}

/// The names of the fence agents available on this host.
pub fn installed_agents() -> Vec<Text> {
    Registry::default().list_agents()
}

/// The configured devices, as the fencer resolves them.
fn configured_devices(cib: &Cib) -> Vec<Device> {
    rota_fencing::config::devices(
        &cib.config,
        rota_client::host::clock::now(),
        &rota_settings::system_zone(),
    )
}

fn device_call(device: &Device) -> Result<DeviceCall, Failure> {
    let (agent, mut params) = (device.agent.clone(), device.params.clone());
    let pairs = params.iter_mut().map(|(name, value)| (&*name, value));
    SecretStore::default()
        .resolve(&device.id.to_string(), pairs, &mut Secrets::default())
        .map_err(tool_failure)?;
    Ok(DeviceCall { agent, params: Params::from(params), target: None, plug: Text::default() })
}

/// The nodes that a device recognises, with one query per node.
fn recognised_nodes(device: &Device, nodes: &[Node]) -> Result<Vec<NodeName>, Failure> {
    let (registry, runtime, call) = (Registry::default(), runtime()?, device_call(device)?);
    let is_recognised = |node: &NodeName| {
        let plug = device.targets.plug(node).unwrap_or_default();
        let call = DeviceCall { target: Some(node.clone()), plug, ..call.clone() };
        runtime.block_on(registry.check_target_known(&call, QUERY_TIMEOUT)).is_ok()
    };
    Ok(nodes.iter().map(|node| NodeName(node.uname.clone())).filter(is_recognised).collect())
}

/// The nodes that a device can fence; `None` means all.
fn device_targets(device: &Device, cib: &Cib) -> Result<Option<Vec<NodeName>>, Failure> {
    match &device.targets {
        Targets::Any(_) => Ok(None),
        Targets::Asked(_) => Ok(Some(recognised_nodes(device, &cib.config.nodes)?)),
        Targets::Static(named) | Targets::Listed(Some(named)) => {
            Ok(Some(named.keys().cloned().collect()))
        }
        Targets::Listed(None) => {
            let registry = Registry::default();
            let listed =
                runtime()?.block_on(registry.list_targets(&device_call(device)?, QUERY_TIMEOUT));
            Ok(Some(listed.map_err(tool_failure)?.hosts.into_keys().collect()))
        }
    }
}

/// `--list-registered`, and `--list HOST`: the devices that can fence that host.
pub fn list_registered(host: Option<&str>, args: &Args, argv: &[String]) -> ToolResult {
    let cib = CibSource::connect()?.cib_without_history()?;
    let mut found = Vec::new();
    for device in configured_devices(&cib) {
        // An unresponsive device can fence no node.
        let can_fence = |host: &str| match device_targets(&device, &cib) {
            Ok(Some(names)) => names.iter().any(|name| {
                canonical_node_name(&cib, name.as_str()) == canonical_node_name(&cib, host)
            }),
            Ok(None) => true,
            Err(_) => false,
        };
        if host.is_none_or(can_fence) {
            found.push(device.id.to_string());
        }
    }
    let is_none = found.is_empty() && host.is_some();
    print_list("fence device", "registered fence devices", &found, args, argv)?;
    if is_none { Err(Failure::silent(EXIT_NOT_FOUND)) } else { Ok(()) }
}

/// Prints a list of names, either as text followed by a count, or as XML.
pub fn print_list(
    noun: &str,
    title: &str,
    names: &[String],
    args: &Args,
    argv: &[String],
) -> ToolResult {
    if args.value("output-as") != Some("xml") {
        names.iter().for_each(|name| out!("{name}"));
        let plural = if names.len() == 1 { "" } else { "s" };
        out!("{} {noun}{plural} found", names.len());
        return Ok(());
    }
    let count = names.len().to_string();
    let mut all = element("list", &[("name", title), ("count", &count)]);
    let each = names.iter();
    all.children = each
        .map(|name| Element { text: name.clone(), ..element("item", &[("name", "device")]) })
        .collect();
    let mut root = xml_output::new_envelope("stonith_admin", argv);
    root.children.push(all);
    xml_output::print_envelope(root, 0, "")
}

/// Lists a fence device's targets (`--list-targets`), or checks that the device works (`--query`).
pub fn query_device(command: &str, id: &str) -> ToolResult {
    let cib = CibSource::connect()?.cib_without_history()?;
    let Some(device) = configured_devices(&cib).into_iter().find(|device| device.id.0 == *id)
    else {
        return Err(Failure::new(
            EXIT_NOT_FOUND,
            format!("stonith_admin: there is no device '{id}'"),
        ));
    };
    if command == "list-targets" {
        let names: Vec<Text> = match device_targets(&device, &cib)? {
            Some(names) => names.into_iter().map(|name| name.0).collect(),
            None => cib.config.nodes.iter().map(|node| node.uname.clone()).collect(),
        };
        xml_output::print_names(
            element("list", &[("name", "fence targets")]),
            &element("item", &[]),
            &names,
        );
        return Ok(());
    }
    let registry = Registry::default();
    match runtime()?.block_on(registry.run(&device_call(&device)?, Action::Monitor, QUERY_TIMEOUT))
    {
        Reply::Works => Ok(()),
        Reply::Refused { why } | Reply::Unreachable { why } | Reply::TimedOut { why } => {
            Err(tool_failure(format!("{id} does not work: {why}")))
        }
        Reply::ProvenOff { .. } | Reply::Off | Reply::On => Ok(()),
    }
}

/// Validates fence agent parameters: `--validate --agent AGENT [--option NAME=VALUE]…`.
pub fn validate(agent: &str, args: &Args, argv: &[String]) -> ToolResult {
    let mut params = Params::default();
    for pair in args.options().filter(|(key, _)| *key == "option").filter_map(|(_, value)| value) {
        let invalid =
            || Failure::new(EXIT_USAGE, format!("stonith_admin: '{pair}' is not NAME=VALUE"));
        let (name, value) = pair.split_once('=').ok_or_else(invalid)?;
        params.set(name, value);
    }
    let checked = runtime()?.block_on(Registry::default().validate(agent, &params));
    let findings = checked.map_err(tool_failure)?;
    let messages: String =
        findings.iter().map(|f| format!("{}: {}\n", f.parameter, f.problem)).collect();
    let is_valid = !findings.iter().any(|finding| finding.fatal);
    let code = u8::from(!is_valid);
    if args.value("output-as") == Some("xml") {
        let valid = if is_valid { "true" } else { "false" };
        let mut shown = element("validate", &[("agent", agent), ("valid", valid)]);
        if !messages.is_empty() {
            let output = Element { text: messages, ..element("output", &[("source", "stderr")]) };
            let mut command = element("command", &[("code", &code.to_string())]);
            command.children.push(output);
            shown.children.push(command);
        }
        let mut root = xml_output::new_envelope("stonith_admin", argv);
        root.children.push(shown);
        return xml_output::print_envelope(root, code, "");
    }
    out!("Validation of {agent} {}", if is_valid { "succeeded" } else { "failed" });
    out_part!("{messages}");
    if is_valid { Ok(()) } else { Err(Failure::silent(code)) }
}
