//! Which agents this host has.

use std::path::Path;

use rota_tree::element;

use super::super::fail::{ERROR, Failure, NO_SUCH, Outcome};
use super::super::result;
use super::super::stonith_admin::devices;

pub use crate::agents::ocf_root;

/// The agents of a provider, or the providers.
fn ocf(provider: &str) -> Vec<String> {
    entries(&ocf_root().join("resource.d").join(provider))
}

/// `--list-standards`.
pub fn standards() -> Outcome {
    let standards = ["lsb", "ocf", "service", "systemd", "stonith"];
    result::names(element("list", &[("name", "standards")]), &element("item", &[]), &standards);
    Ok(())
}

/// `--list-ocf-providers`.
pub fn providers() -> Outcome {
    result::names(
        element("providers", &[("standard", "ocf")]),
        &element("provider", &[]),
        &ocf(""),
    );
    Ok(())
}

/// `--list-ocf-alternatives`: the providers of an agent.
pub fn alternatives(agent: &str) -> Outcome {
    let has = |provider: &String| ocf(provider).iter().any(|known| known == agent);
    let found: Vec<String> = ocf("").into_iter().filter(has).collect();
    result::names(element("providers", &[("for", agent)]), &element("provider", &[]), &found);
    if found.is_empty() { Err(Failure::silent(NO_SUCH)) } else { Ok(()) }
}

/// `--list-agents CLASS[:PROVIDER]`.
pub fn list(spec: &str) -> Outcome {
    let (class, provider) = match spec.split_once(':') {
        Some((class, provider)) => (class, Some(provider)),
        None => (spec, None),
    };
    let mut found: Vec<String> = match (class, provider) {
        ("ocf", Some(provider)) if !provider.contains('/') => ocf(provider),
        ("ocf", None) => ocf("").iter().flat_map(|provider| ocf(provider)).collect(),
        ("stonith", _) => devices::installed().iter().map(ToString::to_string).collect(),
        ("systemd", _) => units(),
        ("lsb", _) => entries(Path::new("/etc/init.d")),
        ("service", _) => [entries(Path::new("/etc/init.d")), units()].concat(),
        (_, _) => Vec::new(),
    };
    found.sort();
    found.dedup();
    let mut list = element("agents", &[("standard", class)]);
    if let Some(provider) = provider {
        list.set("provider", provider);
    }
    result::names(list, &element("agent", &[]), &found);
    if found.is_empty() {
        let provider = provider.map(|name| format!(" and provider '{name}'")).unwrap_or_default();
        let words = format!(
            "crm_resource: No agents found for standard '{class}'{provider}\nError performing \
             operation: Error occurred"
        );
        return Err(Failure::new(ERROR, words));
    }
    Ok(())
}

fn units() -> Vec<String> {
    let directories = ["/lib/systemd/system", "/etc/systemd/system"];
    let all = directories.iter().flat_map(|directory| entries(Path::new(directory)));
    all.filter_map(|name| name.strip_suffix(".service").map(str::to_owned)).collect()
}

/// The names in a directory, sorted, without hidden ones; none if it cannot be read.
fn entries(directory: &Path) -> Vec<String> {
    let Ok(read) = std::fs::read_dir(directory) else { return Vec::new() };
    let names = read.flatten().filter_map(|entry| entry.file_name().into_string().ok());
    let mut names: Vec<String> = names.filter(|name| !name.starts_with('.')).collect();
    names.sort();
    names
}
