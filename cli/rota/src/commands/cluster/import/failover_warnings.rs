//! Import warnings about failures that Pacemaker survives but Rota handles differently.

use rota_cib::Config;
use rota_cib::evaluate::{RuleContext, resolve};
use rota_cib::index::Index;
use rota_cib::options::{CLUSTER, find};
use rota_cib::resource::AgentClass;
use rota_cib::value::parse_bool;
use rota_client::host::clock;
use rota_edit::document::schema;
use rota_edit::lint;

const NO_POWER_FENCING_WARNING: &str = "no automatic failover: with two nodes, the survivor continues only after it has powered \
    off its peer, and this configuration cannot do that. Add a power device, or add a tie-breaker \
    ('rota quorum device add') or a witness";
const SBD_WARNING: &str = "to convert SBD: delete the SBD device, disable sbd.service to free the watchdog, and run 'rota \
    property set stonith-watchdog-timeout=30s'. With two nodes, also erase the SBD disk and run 'rota quorum device add \
    model disk device=PATH'";
const IGNORE_QUORUM_WARNING: &str = "no effect: no-quorum-policy=ignore does not let a partition without quorum start or recover resources";

/// The failover protection that the import would lose, and the settings that would not work.
pub fn obstacles(config: &Config) -> Vec<String> {
    const STORAGE_OR_WATCHDOG: [&str; 4] =
        ["fence_scsi", "fence_mpath", "fence_sbd", "fence_watchdog"];
    let devices = config
        .all_primitives()
        .chain(&config.templates)
        .filter(|primitive| primitive.class == Some(AgentClass::Stonith));
    let cuts_power = |agent: &str| {
        agent == "external/ipmi"
            || agent.starts_with("fence_") && !STORAGE_OR_WATCHDOG.contains(&agent)
    };
    let fails_over = parse_bool(&cluster_property(config, "stonith-enabled")) == Some(false)
        || devices.filter_map(|primitive| primitive.agent.as_deref()).any(cuts_power);
    let mut lines = Vec::new();
    if config.nodes.len() == 2 && !fails_over {
        lines.push(NO_POWER_FENCING_WARNING.to_owned());
    }
    let is_sbd = |agent: &str| matches!(agent, "fence_sbd" | "external/sbd");
    if config.all_primitives().filter_map(|primitive| primitive.agent.as_deref()).any(is_sbd) {
        lines.push(SBD_WARNING.to_owned());
    }
    lines.extend(
        schema::violations(&schema::config_to_element(config))
            .iter()
            .map(|line| format!("error: {line}")),
    );
    lines
}

/// The settings that would have no effect.
pub fn notes(config: &Config) -> Vec<String> {
    let mut lines = Vec::new();
    if config.nodes.len() > 2 && cluster_property(config, "no-quorum-policy") == "ignore" {
        lines.push(IGNORE_QUORUM_WARNING.to_owned());
    }
    lines.extend(lint::lint_config(config).iter().map(|line| format!("warning: {line}")));
    lines
}

/// The effective value of a cluster property, or an empty text.
pub fn cluster_property(config: &Config, name: &str) -> String {
    let index = Index::new(config);
    let context = RuleContext { zone: clock::zone(), ..RuleContext::new(clock::now(), &index) };
    let resolved = resolve(&config.properties, Some("cib-bootstrap-options"), &context);
    find(CLUSTER, name)
        .and_then(|known| known.value_in(&resolved))
        .map(ToString::to_string)
        .unwrap_or_default()
}
