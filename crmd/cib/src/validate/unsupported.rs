//! Detects configuration that a live cluster does not support. A change that introduces it is refused, and the cluster
//! status warns about existing cases.

use std::collections::{BTreeMap, BTreeSet};

use rota_types::WallTime;

use super::{Finding, Findings, Problem};
use crate::constraint::Constraint;
use crate::nvset::NvPair;
use crate::resource::{AgentClass, Primitive};
use crate::value::{lenient_integer, parse_duration};
use crate::walk::SetKind;
use crate::{Config, Text, remote, zone};

/// Returns a warning for each unsupported feature that `config` uses.
pub fn unsupported_features(config: &Config) -> Vec<Finding> {
    let mut findings = Findings::default();
    check(config, &mut findings);
    findings.0
}

pub(super) fn check(config: &Config, findings: &mut Findings) {
    check_remote_limits(config, findings);
    super::movable_addresses::check(config, findings);
    let mut report_unsupported = |id: &str, feature: &str| {
        findings.warning(id, Problem::Unsupported { what: feature.into() });
    };
    let nodes = remote::parse_definitions(config, WallTime(0), &zone::UTC);
    for invalid in nodes.iter().filter_map(|node| node.as_ref().err()) {
        report_unsupported(&invalid.resource, &invalid.what);
    }
    // Two remote nodes cannot share an address and port: one would fail its network checks.
    let mut owners = BTreeMap::new();
    for node in nodes.iter().flatten().filter(|node| node.kind == remote::Kind::Host) {
        for address in node.address.iter().chain(node.networks.iter().map(|(_, it)| it)) {
            let owner = *owners.entry((address, node.port)).or_insert(&node.name);
            if *owner != node.name {
                report_unsupported(
                    node.name.as_str(),
                    &format!("sharing the address {address} with node {owner}"),
                );
            }
        }
    }
    for template in config.templates.iter().filter(|template| is_remote(template)) {
        report_unsupported(&template.id, "a remote connection as a template");
    }
    for id in constraints_on_connections(config) {
        report_unsupported(id, "an order, colocation or ticket constraint on a remote connection");
    }
    let is_template = |owner: &str| config.templates.iter().any(|it| it.id == owner);
    config.for_each_set(|kind, owner, set| {
        let is_inherited = || match kind {
            SetKind::Meta => is_template(owner) || config.all_primitives().all(|it| it.id != owner),
            other => other == SetKind::ResourceDefaults,
        };
        if set.get("remote-node").is_some_and(|name| !name.is_empty()) && is_inherited() {
            report_unsupported(owner, "remote-node outside a primitive's own meta attributes");
        }
    });
    config.for_each_set(|kind, owner, set| {
        if matches!(kind, SetKind::Parameters | SetKind::Meta) {
            set.pairs.iter().for_each(|pair| check_pair_length(owner, pair, findings));
        }
    });
}

fn check_remote_limits(config: &Config, findings: &mut Findings) {
    for set in &config.properties {
        let mut refuse = |name: &str, expected: &str, is_wrong: fn(&str) -> bool| {
            if let Some(value) = set.get(name).filter(|value| is_wrong(value)) {
                let (value, expected) = (value.clone(), expected.into());
                findings.warning(name, Problem::BadValue { name: name.into(), value, expected });
            }
        };
        refuse("remote-timeout", &format!("at least {}s", remote::TIMEOUT_MIN_S), |value| {
            parse_duration(value).is_some_and(|it| it.as_secs() < remote::TIMEOUT_MIN_S)
        });
        refuse("remote-fencing-rate", "0 or more", |value| {
            lenient_integer(value).is_some_and(|it| it < 0)
        });
        refuse("remote-max-lost", "a share from 0% to 100%", |value| {
            lenient_integer(value).is_some_and(|it| !(0..=100).contains(&it))
        });
    }
}

/// The ids of order, colocation and ticket constraints on remote connection resources. Such resources have no actions
/// to constrain, because a remote node connects by itself.
fn constraints_on_connections(config: &Config) -> Vec<&Text> {
    let connections = config.all_primitives().filter(|primitive| is_remote(primitive));
    let connections: BTreeSet<&Text> = connections.map(|primitive| &primitive.id).collect();
    let names_connection = |constraint: &&Constraint| {
        let (named, sets) = match constraint {
            Constraint::Location(_) => return false,
            Constraint::Order(it) => ([it.first.as_ref(), it.then.as_ref()], &it.sets),
            Constraint::Colocation(it) => ([it.rsc.as_ref(), it.with_rsc.as_ref()], &it.sets),
            Constraint::Ticket(it) => ([it.rsc.as_ref(), None], &it.sets),
        };
        let in_sets = sets.iter().flat_map(|set| &set.resources);
        named.into_iter().flatten().chain(in_sets).any(|id| connections.contains(id))
    };
    config.constraints.iter().filter(names_connection).map(Constraint::id).collect()
}

/// The maximum combined length of a parameter's name and value: Linux's MAX_ARG_STRLEN (execve(2)), less a margin for
/// the variable prefix. A longer pair would fail every action, including stop, and get nodes fenced.
const PAIR_BYTES_MAX: usize = 128 * 1024 - 256;

fn check_pair_length(owner: &str, pair: &NvPair, findings: &mut Findings) {
    let length = |text: &Option<Text>| text.as_ref().map_or(0, |text| text.len());
    if length(&pair.name) + length(&pair.value) > PAIR_BYTES_MAX {
        let feature = format!(
            "a value of {} bytes for '{}' (an agent accepts at most {PAIR_BYTES_MAX})",
            length(&pair.value),
            pair.name.as_deref().unwrap_or_default(),
        );
        findings.warning(owner, Problem::Unsupported { what: feature.into() });
    }
}

/// Whether this is the connection to a remote node.
pub fn is_remote(primitive: &Primitive) -> bool {
    primitive.class == Some(AgentClass::Ocf)
        && primitive.provider.as_deref() == Some("pacemaker")
        && primitive.agent.as_deref() == Some("remote")
}
