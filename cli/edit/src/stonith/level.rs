//! `rota stonith level …`

use rota_cib::Text;
use rota_cib::fencing::{Level, LevelTarget};
use rota_cib::resource::AgentClass;
use rota_fencing::DeviceId;
use rota_fencing::coverage::unused_level_reason;
use rota_types::NodeName;

use super::super::node::node_names;
use super::super::session::EditSession;
use super::super::{export, json, name_value};
use crate::error::UserError;

fn parse_target(text: &str) -> Result<LevelTarget, UserError> {
    name_value::require_values("target", &[text])?;
    if let Some(pattern) = name_value::parse_regexp(text)? {
        return Ok(LevelTarget::Pattern(pattern.into()));
    }
    if let Some(attribute) = text.strip_prefix("attrib%") {
        let (name, value) = attribute.split_once('=').ok_or(UserError::Form)?;
        return Ok(LevelTarget::Attribute(name.into(), value.into()));
    }
    Ok(LevelTarget::Node(name_value::strip_kind_prefix(text, "node").into()))
}

/// A copy of `target` with any node name converted to the cluster's spelling.
fn canonical_target(target: &LevelTarget, nodes: &[String]) -> LevelTarget {
    let LevelTarget::Node(name) = target else { return target.clone() };
    LevelTarget::Node(NodeName::canonical(name, nodes.iter().map(String::as_str)).0)
}

/// Formats a fencing level's target in command-line syntax.
pub(in super::super) fn format_target(target: &LevelTarget) -> String {
    match target {
        LevelTarget::Node(name) => name.to_string(),
        LevelTarget::Pattern(pattern) => format!("regexp%{pattern}"),
        LevelTarget::Attribute(name, value) => format!("attrib%{name}={value}"),
    }
}

fn parse_level_index(text: &str) -> Result<u32, UserError> {
    match text.parse() {
        Ok(index @ 1..=9) => Ok(index),
        _ => Err(UserError::refused(
            format!("'{text}' is not a valid level"),
            "give a number from 1 to 9",
        )),
    }
}

/// `rota stonith level add LEVEL TARGET DEVICE… [id=ID]`
pub(super) fn add_level(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let [level, target_arg, args @ ..] = args else { return Err(UserError::Form) };
    let (index, target) = (parse_level_index(level)?, parse_target(target_arg)?);
    let nodes = node_names(session);
    if let LevelTarget::Node(name) = &canonical_target(&target, &nodes)
        && !nodes.iter().any(|known| known == name)
    {
        session.fail_unless_forced(format!("node '{name}' does not exist"))?;
    }
    let own_id = args.iter().find_map(|word| word.strip_prefix("id="));
    let devices = args.iter().filter(|word| !word.starts_with("id="));
    let devices: Vec<Text> = devices.flat_map(|word| word.split(',')).map(Text::from).collect();
    if devices.is_empty() {
        return Err(UserError::Form);
    }
    for device in &devices {
        check_device(session, device)?;
    }
    let same = |other: &&Level| {
        other.index == index
            && canonical_target(&other.target, &nodes) == canonical_target(&target, &nodes)
            && other.devices == devices
    };
    if let Some(other) = session.config.fencing_topology.iter().find(same) {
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
            super::super::resource::check_new_id(id, &session.id_allocator())?;
            id.into()
        }
        None => session.id_allocator().generate(&format!("fl-{name}-{index}")),
    };
    let level = Level { id, target, index, devices };
    warn_if_unusable(session, &level);
    session.config.fencing_topology.push(level);
    Ok(())
}

/// Warns if a fencing level is unusable for its target node. `rota status` covers pattern and attribute targets.
fn warn_if_unusable(session: &mut EditSession<'_>, level: &Level) {
    let LevelTarget::Node(node) = canonical_target(&level.target, &node_names(session)) else {
        return;
    };
    let zone = session.context.zone;
    let enabled = rota_fencing::config::devices(&session.config, session.context.now, zone);
    let ids: Vec<DeviceId> = level.devices.iter().cloned().map(DeviceId).collect();
    if let Some(reason) = unused_level_reason(&enabled, &node.as_str().into(), &ids) {
        session.add_message(format!("warning: {reason}"));
    }
}

fn check_device(session: &mut EditSession<'_>, device: &str) -> Result<(), UserError> {
    let devices = session.config.all_primitives().filter(|p| p.class == Some(AgentClass::Stonith));
    let known: Vec<&str> = devices.map(|p| p.id.as_str()).collect();
    if known.contains(&device) {
        return Ok(());
    }
    let suggestion = rota_cib::suggest::closest_match(device, known);
    let suggestion =
        suggestion.map(|suggestion| format!(" (did you mean '{suggestion}'?)")).unwrap_or_default();
    session.fail_unless_forced(format!("fence device '{device}' does not exist{suggestion}"))
}

/// Parses `[target TARGET] [stonith DEVICE…]`, or the older syntax `[TARGET] [DEVICE…]`.
fn parse_selection(
    session: &EditSession<'_>,
    args: &[&str],
) -> Result<(Option<LevelTarget>, Vec<Text>), UserError> {
    let (node, devices) = match args {
        [] => (None, None),
        ["target"] | ["stonith", .., "target"] => (Some(""), None),
        ["target", arg] => (Some(*arg), None),
        ["target", arg, "stonith", rest @ ..] | ["stonith", rest @ .., "target", arg] => {
            (Some(*arg), Some(rest))
        }
        ["stonith", rest @ ..] => (None, Some(rest)),
        [arg, ..] if is_fence_device(session, arg) => (None, Some(args)),
        [arg] => (Some(*arg), None),
        [arg, rest @ ..] => (Some(*arg), Some(rest)),
    };
    Ok((
        node.map(parse_target).transpose()?,
        devices.map(parse_device_list).transpose()?.unwrap_or_default(),
    ))
}

fn parse_device_list(args: &[&str]) -> Result<Vec<Text>, UserError> {
    let devices: Vec<&str> = args.iter().flat_map(|word| word.split(',')).collect();
    name_value::require_values("stonith", &devices)?;
    Ok(devices.into_iter().map(Text::from).collect())
}

fn is_fence_device(session: &EditSession<'_>, id: &str) -> bool {
    let mut devices = session.config.all_primitives();
    devices.any(|p| p.id == id && p.class == Some(AgentClass::Stonith))
}

/// `rota stonith level remove LEVEL [target TARGET] [stonith DEVICE…]`
pub(super) fn remove_level(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let Some((level, args)) = args.split_first() else { return Err(UserError::Form) };
    let index = parse_level_index(level)?;
    let (target, devices) = parse_selection(session, args)?;
    let nodes = node_names(session);
    remove_where(session, |level| {
        level.index == index
            && target.as_ref().is_none_or(|target| {
                canonical_target(&level.target, &nodes) == canonical_target(target, &nodes)
            })
            && (devices.is_empty() || level.devices == devices)
    })
}

/// `rota stonith level clear [target TARGET | stonith DEVICE…]`
pub(super) fn clear_levels(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    if session.config.fencing_topology.is_empty() {
        session.add_message("there are no fencing levels");
        return Ok(());
    }
    let (target, devices) = parse_selection(session, args)?;
    let nodes = node_names(session);
    remove_where(session, |level| {
        target.as_ref().is_none_or(|target| {
            canonical_target(&level.target, &nodes) == canonical_target(target, &nodes)
        }) && (devices.is_empty() || level.devices == devices)
    })
}

fn remove_where(
    session: &mut EditSession<'_>,
    is_selected: impl Fn(&Level) -> bool,
) -> Result<(), UserError> {
    let before = session.config.fencing_topology.len();
    session.config.fencing_topology.retain(|level| !is_selected(level));
    if session.config.fencing_topology.len() == before {
        return Err(UserError::refused(
            "there is no such fencing level",
            "to list them: rota stonith level config",
        ));
    }
    Ok(())
}

/// `rota stonith level verify`
pub(super) fn verify_levels(session: &mut EditSession<'_>, _: &[&str]) -> Result<(), UserError> {
    let nodes = node_names(session);
    for level in session.config.fencing_topology.clone() {
        for device in &level.devices {
            check_device(session, device)?;
        }
        if let LevelTarget::Node(name) = &canonical_target(&level.target, &nodes)
            && !nodes.iter().any(|known| known == name)
        {
            return Err(UserError::not_found("node", name, nodes.iter().map(String::as_str)));
        }
        warn_if_unusable(session, &level);
    }
    Ok(())
}

/// `rota stonith level config`
pub(in super::super) fn show_fencing_levels(
    session: &mut EditSession<'_>,
    _: &[&str],
) -> Result<(), UserError> {
    if !session.write_json_or_commands(json::fencing_levels_json, export::export_fencing_levels)? {
        write_levels(session, "");
    }
    Ok(())
}

/// Writes the fencing levels grouped by target, in pcs's layout.
pub(in super::super) fn write_levels(session: &mut EditSession<'_>, indent: &str) {
    let mut targets: Vec<String> = Vec::new();
    for level in &session.config.fencing_topology {
        let target = format_target(&level.target);
        if !targets.contains(&target) {
            targets.push(target);
        }
    }
    for target in targets {
        let shown = target.strip_prefix("attrib%").unwrap_or(&target);
        session.write_line(format!("{indent}Target: {shown}"));
        let mut levels: Vec<Level> = session.config.fencing_topology.clone();
        levels.retain(|level| format_target(&level.target) == target);
        levels.sort_by_key(|level| level.index);
        for level in levels {
            session.write_line(format!(
                "{indent}  Level {} - {}",
                level.index,
                level.devices.join(",")
            ));
        }
    }
}
