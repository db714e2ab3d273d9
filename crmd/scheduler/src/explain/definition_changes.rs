//! Describes definition changes. The history holds only digests, so old values come from the previous configuration and
//! are used only if they match the recorded digest.

use rota_cib::resource::{CloneChild, Primitive, Resource};
use rota_cib::secret::is_sensitive;
use rota_cib::status::OperationRecord;
use rota_cib::{Config, Text};
use rota_execution::transition::digest::parameters_digest;
use rota_types::OpKind;
use smol_str::format_smolstr;

use crate::assign::Assignment;
use crate::model::{NodeIdx, ResourceIdx};
use crate::nvset_resolver::NvPairs;

/// Describes a resource's definition changes, such as `ip 10.0.0.1 -> 10.0.0.2`. Secret values are omitted.
pub(super) fn describe_changes(
    world: &Assignment<'_>,
    previous_config: Option<&Config>,
    rid: ResourceIdx,
    node: Option<NodeIdx>,
) -> Vec<Text> {
    let rsc = &world.rscs[rid];
    let Some(conf) = world.conf(rid) else { return Vec::new() };
    let place = node.or(rsc.running_on.first().copied());
    let history = world.histories.iter().find(|(r, n, _)| *r == rid && Some(*n) == place);
    let Some((_, nid, history)) = history else { return Vec::new() };
    let agent = |p: Option<&Text>, a: &Text| match p {
        Some(p) => format_smolstr!("{p}:{a}"),
        None => a.clone(),
    };
    if let Some(old) = &history.agent
        && *old != conf.agent
    {
        let (old, new) =
            (agent(history.provider.as_ref(), old), agent(conf.provider.as_ref(), &conf.agent));
        return vec![format_smolstr!("agent {old} -> {new}")];
    }
    let has_start_digest = |op: &&OperationRecord| {
        matches!(op.kind(), OpKind::Start | OpKind::Monitor | OpKind::Promote)
            && op.digest.is_some()
    };
    let Some(op) =
        history.operations.iter().rev().find(|op| has_start_digest(op) && op.interval_ms == 0)
    else {
        return Vec::new();
    };
    let current = current_params(world, rid, *nid);
    let secret_names: Vec<&str> =
        op.secure_params.as_deref().unwrap_or_default().split_whitespace().collect();
    if let Some(old) = previous_config.and_then(|config| find_primitive(config, &rsc.conf_id)) {
        let found = describe_param_diff(old, &current, &secret_names);
        let old_params: NvPairs =
            parameter_pairs(old).map(|(n, v)| (n.clone(), v.clone())).collect();
        if !found.is_empty() && op.digest.as_ref() == Some(&parameters_digest(&old_params)) {
            return found;
        }
    }
    changes_from_digests(op, &current, &secret_names)
}

fn current_params(world: &Assignment<'_>, rid: ResourceIdx, nid: NodeIdx) -> NvPairs {
    let Some(conf) = world.conf(rid) else { return NvPairs::new() };
    let mut pairs = conf.implicit_params.clone();
    let context = crate::nvset_resolver::RuleInputs {
        attributes: Some(&world.nodes[nid].attributes),
        ..crate::nvset_resolver::RuleInputs::default()
    };
    for level in &conf.params {
        world.resolver.resolve_into(level, None, &context, &mut pairs);
    }
    pairs
}

fn describe_param_diff(old: &Primitive, current: &NvPairs, secret_names: &[&str]) -> Vec<Text> {
    let mut found = Vec::new();
    let is_secret =
        |name: &str, value: &str| secret_names.contains(&name) || is_sensitive(name, value);
    for (name, value) in current {
        let old_value = old.parameters.iter().find_map(|set| set.get(name));
        if old_value == Some(value) {
            continue;
        }
        found.push(match old_value {
            _ if is_secret(name, value)
                || old_value.is_some_and(|old_value| is_secret(name, old_value)) =>
            {
                format_smolstr!("parameter {name} (a secret)")
            }
            Some(old_value) => format_smolstr!("parameter {name}, {old_value} -> {value}"),
            None => format_smolstr!("parameter {name} added, {value}"),
        });
    }
    for (name, old_value) in parameter_pairs(old) {
        if !current.iter().any(|(n, _)| n == name) {
            found.push(match is_secret(name, old_value) {
                true => format_smolstr!("parameter {name} removed (a secret)"),
                false => format_smolstr!("parameter {name} removed, {old_value}"),
            });
        }
    }
    found
}

/// The changes that digests alone can identify: an added parameter or a changed secret.
fn changes_from_digests(
    op: &OperationRecord,
    current: &NvPairs,
    secret_names: &[&str],
) -> Vec<Text> {
    let open: NvPairs =
        current.iter().filter(|(n, _)| !n.starts_with("CRM_meta_")).cloned().collect();
    for (at, (name, value)) in open.iter().enumerate() {
        let mut without = open.clone();
        without.remove(at);
        if op.digest.as_ref() == Some(&parameters_digest(&without)) {
            return vec![
                match secret_names.contains(&name.as_str()) || is_sensitive(name, value) {
                    true => format_smolstr!("parameter {name} added (a secret)"),
                    false => format_smolstr!("parameter {name} added, {value}"),
                },
            ];
        }
    }
    if let (Some(digest), Some(names)) = (&op.secure_digest, &op.secure_params) {
        let secret: Vec<&str> = names.split_whitespace().collect();
        let rest: NvPairs =
            open.iter().filter(|(n, _)| !secret.contains(&n.as_str())).cloned().collect();
        if parameters_digest(&rest) == *digest {
            let which = secret.join(" or ");
            return vec![format_smolstr!("parameter {which} (a secret)")];
        }
    }
    Vec::new()
}

/// A primitive's parameter names and values, as written in the configuration.
fn parameter_pairs(primitive: &Primitive) -> impl Iterator<Item = (&Text, &Text)> {
    let all = primitive.parameters.iter().flat_map(|set| &set.pairs);
    all.filter_map(|pair| Some((pair.name.as_ref()?, pair.value.as_ref()?)))
}

fn find_primitive<'c>(config: &'c Config, id: &str) -> Option<&'c Primitive> {
    config.resources.iter().find_map(|resource| match resource {
        Resource::Primitive(p) => (p.id == id).then_some(&**p),
        Resource::Group(g) => g.members.iter().find(|m| m.id == id),
        Resource::Clone(c) => match &c.child {
            CloneChild::Primitive(p) => (p.id == id).then_some(p),
            CloneChild::Group(g) => g.members.iter().find(|m| m.id == id),
        },
        Resource::Bundle(b) => b.primitive.as_ref().filter(|p| p.id == id),
    })
}
