//! The `crm_resource` commands that list this host's agent standards, providers and agents.

use std::path::Path;

use rota_cib::dom::element;
use rota_client::agents::HostAgents;
use rota_edit::AgentMetadata as _;

use super::super::failure::{EXIT_ERROR, EXIT_NOT_FOUND, Failure, ToolResult};
use super::super::stonith_admin::devices;
use super::super::xml_output;

pub use rota_client::agents::ocf_root;

/// Lists the OCF agents of `provider`, or lists the providers if `provider` is empty.
fn ocf_entries(provider: &str) -> Vec<String> {
    directory_entries(&ocf_root().join("resource.d").join(provider))
}

/// Prints the supported agent standards, for `--list-standards`.
pub fn list_standards() -> ToolResult {
    let standards = ["lsb", "ocf", "service", "systemd", "stonith"];
    xml_output::print_names(
        element("list", &[("name", "standards")]),
        &element("item", &[]),
        &standards,
    );
    Ok(())
}

/// Prints the installed OCF providers, for `--list-ocf-providers`.
pub fn list_providers() -> ToolResult {
    xml_output::print_names(
        element("providers", &[("standard", "ocf")]),
        &element("provider", &[]),
        &ocf_entries(""),
    );
    Ok(())
}

/// `--list-ocf-alternatives`: the providers of an agent.
pub fn list_alternatives(agent: &str) -> ToolResult {
    let has = |provider: &String| ocf_entries(provider).iter().any(|known| known == agent);
    let found: Vec<String> = ocf_entries("").into_iter().filter(has).collect();
    xml_output::print_names(
        element("providers", &[("for", agent)]),
        &element("provider", &[]),
        &found,
    );
    if found.is_empty() { Err(Failure::silent(EXIT_NOT_FOUND)) } else { Ok(()) }
}

/// Prints the installed agents of a class, for `--list-agents CLASS[:PROVIDER]`.
pub fn list_agents(spec: &str) -> ToolResult {
    let (class, provider) = match spec.split_once(':') {
        Some((class, provider)) => (class, Some(provider)),
        None => (spec, None),
    };
    let mut found: Vec<String> = match (class, provider) {
        ("ocf", Some(provider)) if !provider.contains('/') => ocf_entries(provider),
        ("ocf", None) => {
            ocf_entries("").iter().flat_map(|provider| ocf_entries(provider)).collect()
        }
        ("stonith", _) => devices::installed_agents().iter().map(ToString::to_string).collect(),
        ("systemd", _) => systemd_services(),
        ("lsb", _) => directory_entries(Path::new("/etc/init.d")),
        ("service", _) => {
            [directory_entries(Path::new("/etc/init.d")), systemd_services()].concat()
        }
        (_, _) => Vec::new(),
    };
    found.sort();
    found.dedup();
    let mut list = element("agents", &[("standard", class)]);
    if let Some(provider) = provider {
        list.set("provider", provider);
    }
    xml_output::print_names(list, &element("agent", &[]), &found);
    if found.is_empty() {
        let provider = provider.map(|name| format!(" and provider '{name}'")).unwrap_or_default();
        let message = format!(
            "crm_resource: No agents found for standard '{class}'{provider}\nError performing \
             operation: Error occurred"
        );
        return Err(Failure::new(EXIT_ERROR, message));
    }
    Ok(())
}

fn systemd_services() -> Vec<String> {
    HostAgents::default().all("systemd").into_iter().map(|spec| spec.agent).collect()
}

/// The names in a directory, sorted, without hidden ones; none if it cannot be read.
fn directory_entries(directory: &Path) -> Vec<String> {
    let Ok(read) = std::fs::read_dir(directory) else { return Vec::new() };
    let names = read.flatten().filter_map(|entry| entry.file_name().into_string().ok());
    let mut names: Vec<String> = names.filter(|name| !name.starts_with('.')).collect();
    names.sort();
    names
}
