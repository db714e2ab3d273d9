//! `rota stonith level …`

use rota_cib::Text;
use rota_cib::fencing::{Level, LevelTarget};
use rota_cib::resource::AgentClass;
use rota_fencing::DeviceId;
use rota_fencing::reach::why_unused;
use rota_ids::NodeName;

use super::super::node::node_names;
use super::super::work::Work;
use super::super::{cmd, json, words};
use crate::error::UserError;

fn target(text: &str) -> Result<LevelTarget, UserError> {
    words::require_values("target", &[text])?;
    if let Some(pattern) = words::pattern(text)? {
        return Ok(LevelTarget::Pattern(pattern.into()));
    }
    if let Some(attribute) = text.strip_prefix("attrib%") {
        let (name, value) = attribute.split_once('=').ok_or(UserError::Form)?;
        return Ok(LevelTarget::Attribute(name.into(), value.into()));
    }
    Ok(LevelTarget::Node(words::plain_name(text, "node").into()))
}

/// The same target, with a node's name spelled as the cluster has it.
fn canonical(target: &LevelTarget, nodes: &[String]) -> LevelTarget {
    let LevelTarget::Node(name) = target else { return target.clone() };
    LevelTarget::Node(NodeName::canonical(name, nodes.iter().map(String::as_str)).0)
}

/// A target as commands name it.
pub(in super::super) fn target_words(target: &LevelTarget) -> String {
    match target {
        LevelTarget::Node(name) => name.to_string(),
        LevelTarget::Pattern(pattern) => format!("regexp%{pattern}"),
        LevelTarget::Attribute(name, value) => format!("attrib%{name}={value}"),
    }
}

fn index(text: &str) -> Result<u32, UserError> {
    match text.parse() {
        Ok(index @ 1..=9) => Ok(index),
        _ => Err(UserError::refused(
            format!("'{text}' is not a valid level"),
            "give a number from 1 to 9",
        )),
    }
}

/// `rota stonith level add LEVEL TARGET DEVICE… [id=ID]`
pub(super) fn add(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    let [level, given, words @ ..] = words else { return Err(UserError::Form) };
    let (index, target) = (index(level)?, target(given)?);
    let nodes = node_names(work);
    if let LevelTarget::Node(name) = &canonical(&target, &nodes)
        && !nodes.iter().any(|known| known == name)
    {
        work.unless_forced(format!("node '{name}' does not exist"))?;
    }
    let own_id = words.iter().find_map(|word| word.strip_prefix("id="));
    let devices = words.iter().filter(|word| !word.starts_with("id="));
    let devices: Vec<Text> = devices.flat_map(|word| word.split(',')).map(Text::from).collect();
    if devices.is_empty() {
        return Err(UserError::Form);
    }
    for device in &devices {
        check_device(work, device)?;
    }
    let same = |other: &&Level| {
        other.index == index
            && canonical(&other.target, &nodes) == canonical(&target, &nodes)
            && other.devices == devices
    };
    if let Some(other) = work.config.fencing_topology.iter().find(same) {
        return Err(UserError::refused(
            format!("the existing fencing level '{}' is identical", other.id),
            "there is nothing to do",
        ));
    }
    let name = match &target {
        LevelTarget::Node(name) | LevelTarget::Pattern(name) => name,
        LevelTarget::Attribute(name, _) => name,
    };
    let id = match own_id {
        Some(id) => {
            super::super::resource::check_new_id(id, &work.ids())?;
            id.into()
        }
        None => work.ids().fresh(&format!("fl-{name}-{index}")),
    };
    let level = Level { id, target, index, devices };
    remark_unused(work, &level);
    work.config.fencing_topology.push(level);
    Ok(())
}

/// Warns about a level that its target node cannot use. `rota status` does that for patterns and attributes.
fn remark_unused(work: &mut Work<'_>, level: &Level) {
    let LevelTarget::Node(node) = canonical(&level.target, &node_names(work)) else { return };
    let zone = rota_settings::system_zone();
    let enabled = rota_fencing::config::devices(&work.config, work.context.now, &zone);
    let ids: Vec<DeviceId> = level.devices.iter().cloned().map(DeviceId).collect();
    if let Some(why) = why_unused(&enabled, &node.as_str().into(), &ids) {
        work.remark(format!("warning: {why}"));
    }
}

fn check_device(work: &mut Work<'_>, device: &str) -> Result<(), UserError> {
    let devices = work.config.all_primitives().filter(|p| p.class == Some(AgentClass::Stonith));
    let known: Vec<&str> = devices.map(|p| p.id.as_str()).collect();
    if known.contains(&device) {
        return Ok(());
    }
    let near = rota_cib::near::nearest(device, known);
    let near = near.map(|near| format!(" (did you mean '{near}'?)")).unwrap_or_default();
    work.unless_forced(format!("fence device '{device}' does not exist{near}"))
}

/// `[target TARGET] [stonith DEVICE…]`, or the old `[TARGET] [DEVICE…]`.
fn selection(
    work: &Work<'_>,
    words: &[&str],
) -> Result<(Option<LevelTarget>, Vec<Text>), UserError> {
    let (node, devices) = match words {
        [] => (None, None),
        ["target"] | ["stonith", .., "target"] => (Some(""), None),
        ["target", one] => (Some(*one), None),
        ["target", one, "stonith", rest @ ..] | ["stonith", rest @ .., "target", one] => {
            (Some(*one), Some(rest))
        }
        ["stonith", rest @ ..] => (None, Some(rest)),
        [one, ..] if is_device(work, one) => (None, Some(words)),
        [one] => (Some(*one), None),
        [one, rest @ ..] => (Some(*one), Some(rest)),
    };
    Ok((node.map(target).transpose()?, devices.map(device_list).transpose()?.unwrap_or_default()))
}

fn device_list(words: &[&str]) -> Result<Vec<Text>, UserError> {
    let devices: Vec<&str> = words.iter().flat_map(|word| word.split(',')).collect();
    words::require_values("stonith", &devices)?;
    Ok(devices.into_iter().map(Text::from).collect())
}

fn is_device(work: &Work<'_>, id: &str) -> bool {
    let mut devices = work.config.all_primitives();
    devices.any(|p| p.id == id && p.class == Some(AgentClass::Stonith))
}

/// `rota stonith level remove LEVEL [target TARGET] [stonith DEVICE…]`
pub(super) fn remove(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    let Some((level, words)) = words.split_first() else { return Err(UserError::Form) };
    let index = index(level)?;
    let (target, devices) = selection(work, words)?;
    let nodes = node_names(work);
    remove_where(work, |level| {
        level.index == index
            && target
                .as_ref()
                .is_none_or(|target| canonical(&level.target, &nodes) == canonical(target, &nodes))
            && (devices.is_empty() || level.devices == devices)
    })
}

/// `rota stonith level clear [target TARGET | stonith DEVICE…]`
pub(super) fn clear(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    if work.config.fencing_topology.is_empty() {
        work.remark("there are no fencing levels");
        return Ok(());
    }
    let (target, devices) = selection(work, words)?;
    let nodes = node_names(work);
    remove_where(work, |level| {
        target
            .as_ref()
            .is_none_or(|target| canonical(&level.target, &nodes) == canonical(target, &nodes))
            && (devices.is_empty() || level.devices == devices)
    })
}

fn remove_where(work: &mut Work<'_>, is_meant: impl Fn(&Level) -> bool) -> Result<(), UserError> {
    let before = work.config.fencing_topology.len();
    work.config.fencing_topology.retain(|level| !is_meant(level));
    if work.config.fencing_topology.len() == before {
        return Err(UserError::refused(
            "there is no such fencing level",
            "to list them: rota stonith level config",
        ));
    }
    Ok(())
}

/// `rota stonith level verify`
pub(super) fn verify(work: &mut Work<'_>, _: &[&str]) -> Result<(), UserError> {
    let nodes = node_names(work);
    for level in work.config.fencing_topology.clone() {
        for device in &level.devices {
            check_device(work, device)?;
        }
        if let LevelTarget::Node(name) = &canonical(&level.target, &nodes)
            && !nodes.iter().any(|known| known == name)
        {
            return Err(UserError::not_found("node", name, nodes.iter().map(String::as_str)));
        }
        remark_unused(work, &level);
    }
    Ok(())
}

/// `rota stonith level config`
pub(in super::super) fn show(work: &mut Work<'_>, _: &[&str]) -> Result<(), UserError> {
    if !work.for_programs(json::levels, cmd::levels)? {
        lines(work, "");
    }
    Ok(())
}

/// Levels by target, as pcs shows them.
pub(in super::super) fn lines(work: &mut Work<'_>, indent: &str) {
    let mut targets: Vec<String> = Vec::new();
    for level in &work.config.fencing_topology {
        let target = target_words(&level.target);
        if !targets.contains(&target) {
            targets.push(target);
        }
    }
    for target in targets {
        let shown = target.strip_prefix("attrib%").unwrap_or(&target);
        work.line(format!("{indent}Target: {shown}"));
        let mut levels: Vec<Level> = work.config.fencing_topology.clone();
        levels.retain(|level| target_words(&level.target) == target);
        levels.sort_by_key(|level| level.index);
        for level in levels {
            work.line(format!("{indent}  Level {} - {}", level.index, level.devices.join(",")));
        }
    }
}
