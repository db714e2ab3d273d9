//! `rota resource bundle …`

use rota_cib::Text;
use rota_cib::id_generator::IdGenerator;
use rota_cib::resource::{Bundle, BundleNetwork, Resource};

use super::command::CibCommand;
use super::find::{self, ResourceMut};
use super::goal::Goal;
use super::name_value::{self, NameValuePairs};
use super::session::EditSession;
use super::{nvsets, resource};
use crate::error::UserError;

pub(super) const CIB_COMMANDS: &[CibCommand] = &[
    CibCommand::edit(
        "resource bundle create",
        "ID container podman|docker NAME=VALUE… [network NAME=VALUE…] [port-map NAME=VALUE…]… \
         [storage-map NAME=VALUE…]… [meta NAME=VALUE…] [--disabled]",
        "Create a bundle: replicas of a container\n\n'rota resource create … bundle ID' puts a resource inside.",
        create_bundle,
    ),
    CibCommand::edit(
        "resource bundle update",
        "ID [container NAME=VALUE…] [network NAME=VALUE…] [port-map add NAME=VALUE… | port-map remove ID…]… \
         [storage-map add NAME=VALUE… | storage-map remove ID…]… [meta NAME=VALUE…]",
        "Change a bundle; an empty value removes an option",
        update_bundle,
    ),
    CibCommand::edit(
        "resource bundle reset",
        "ID container NAME=VALUE… [network NAME=VALUE…] [port-map NAME=VALUE…]… [storage-map NAME=VALUE…]… \
         [meta NAME=VALUE…] [--disabled]",
        "Replace all options of a bundle; its engine and its resource stay",
        reset_bundle,
    ),
];

type Attributes = Vec<(Text, Text)>;

const SECTIONS: [&str; 5] = ["container", "network", "port-map", "storage-map", "meta"];
const CONTAINER_OPTIONS: [&str; 8] = [
    "image",
    "replicas",
    "replicas-per-host",
    "promoted-max",
    "masters",
    "network",
    "run-command",
    "options",
];
const NETWORK_OPTIONS: [&str; 5] =
    ["ip-range-start", "control-port", "host-interface", "host-netmask", "add-host"];
const PORT_MAP_OPTIONS: [&str; 4] = ["id", "port", "internal-port", "range"];
const STORAGE_MAP_OPTIONS: [&str; 5] =
    ["id", "source-dir", "source-dir-root", "target-dir", "options"];

fn create_bundle(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    session.goal = args.first().map_or(Goal::Settled, Goal::configured);
    let [id, rest @ ..] = args else { return Err(UserError::Form) };
    let mut sections = split_sections(rest)?;
    let container =
        sections.iter_mut().find(|(name, words)| *name == "container" && !words.is_empty());
    let (_, container) = container.ok_or(UserError::Form)?;
    let engine = container[0];
    if !["podman", "docker"].contains(&engine) {
        return Err(UserError::refused(
            format!("'{engine}' is not a container engine"),
            "write 'container podman' or 'container docker'",
        ));
    }
    *container = &container[1..];
    let mut ids = session.id_allocator();
    resource::check_new_id(id, &ids)?;
    let mut bundle = Bundle { id: ids.generate(id), engine: engine.into(), ..Bundle::default() };
    apply_sections(session, &mut bundle, (&sections, false), &mut ids)?;
    session.config.resources.push(Resource::Bundle(bundle));
    Ok(())
}

fn update_bundle(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    session.goal = args.first().map_or(Goal::Settled, Goal::configured);
    let [id, rest @ ..] = args else { return Err(UserError::Form) };
    let (mut bundle, mut ids) = (bundle_mut(session, id)?.clone(), session.id_allocator());
    apply_sections(session, &mut bundle, (&split_sections(rest)?, true), &mut ids)?;
    *bundle_mut(session, id)? = bundle;
    Ok(())
}

fn reset_bundle(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    session.goal = args.first().map_or(Goal::Settled, Goal::configured);
    let [id, rest @ ..] = args else { return Err(UserError::Form) };
    let old = bundle_mut(session, id)?;
    let (engine, primitive) = (old.engine.clone(), old.primitive.take());
    *old = Bundle {
        id: (*id).into(),
        engine,
        primitive,
        description: old.description.take(),
        ..Bundle::default()
    };
    let (mut bundle, mut ids) = (old.clone(), session.id_allocator());
    apply_sections(session, &mut bundle, (&split_sections(rest)?, false), &mut ids)?;
    *bundle_mut(session, id)? = bundle;
    Ok(())
}

fn bundle_mut<'w>(session: &'w mut EditSession<'_>, id: &str) -> Result<&'w mut Bundle, UserError> {
    match find::require_mut(&mut session.config, id)? {
        ResourceMut::Bundle(bundle) => Ok(bundle),
        _ => Err(UserError::refused(
            format!("'{id}' is not a bundle"),
            "'rota resource update' changes other resources",
        )),
    }
}

type Section<'a> = (&'a str, &'a [&'a str]);

fn split_sections<'a>(argv: &'a [&'a str]) -> Result<Vec<Section<'a>>, UserError> {
    let section = |args: &'a [&'a str]| match args {
        [name, rest @ ..] if SECTIONS.contains(name) => Ok((*name, rest)),
        _ => Err(UserError::Form),
    };
    argv.chunk_by(|_, next| !SECTIONS.contains(next)).map(section).collect()
}

/// Applies command-line sections to a bundle. In an update, port and storage mappings start with `add` or `remove`.
fn apply_sections(
    session: &mut EditSession<'_>,
    bundle: &mut Bundle,
    (sections, is_update): (&[Section<'_>], bool),
    ids: &mut IdGenerator,
) -> Result<(), UserError> {
    let mut network = bundle.network.take().unwrap_or_default();
    let (id, meta) = (bundle.id.clone(), format!("{}-meta_attributes", bundle.id));
    for &(section, given) in sections {
        match section {
            "container" => {
                set_attributes(&mut bundle.container, &parse_options(given, &CONTAINER_OPTIONS)?)
            }
            "network" => {
                if given.iter().any(|word| {
                    word.strip_prefix("control-port=").is_some_and(|port| !port.is_empty())
                }) {
                    session.add_message("warning: 'control-port' has no effect here: containers connect through a Unix socket");
                }
                set_attributes(&mut network.attributes, &parse_options(given, &NETWORK_OPTIONS)?)
            }
            "meta" => {
                let pairs = name_value::parse_pairs(given)?;
                resource::check_meta(session, &pairs)?;
                nvsets::set_values(&mut bundle.meta, &meta, &pairs, ids);
            }
            _ => {
                let maps =
                    if section == "port-map" { &mut network.ports } else { &mut bundle.storage };
                match (is_update, given) {
                    (true, ["delete" | "remove", ids_to_remove @ ..])
                        if !ids_to_remove.is_empty() =>
                    {
                        remove_mappings(maps, section, ids_to_remove)?
                    }
                    (true, ["add", given @ ..]) | (false, given) => {
                        maps.push(parse_mapping(&id, section, given, ids)?)
                    }
                    _ => return Err(UserError::Form),
                }
            }
        }
    }
    if !is_update && session.has_option("--disabled") {
        nvsets::set_values(&mut bundle.meta, &meta, &[("target-role", "Stopped")], ids);
    }
    bundle.network = Some(network).filter(|network| *network != BundleNetwork::default());
    match attribute_value(&bundle.container, "image") {
        Some(_) => Ok(()),
        None => Err(UserError::refused(
            format!("bundle '{id}' has no image"),
            "add 'container image=IMAGE'",
        )),
    }
}

fn parse_options<'a>(args: &[&'a str], known: &[&str]) -> Result<NameValuePairs<'a>, UserError> {
    let pairs = name_value::parse_pairs(args)?;
    let unknown: NameValuePairs<'_> =
        pairs.iter().copied().filter(|(name, _)| !known.contains(name)).collect();
    name_value::reject_unknown_options(&unknown, known)?;
    for (name, value) in pairs.iter().filter(|(_, value)| !value.is_empty()) {
        let is_port = |text: &str| text.parse::<u16>().is_ok_and(|port| port > 0);
        let (is_valid, expected) = match *name {
            "replicas" | "replicas-per-host" => {
                (value.parse::<u32>().is_ok_and(|it| it > 0), "a positive number")
            }
            "promoted-max" | "masters" | "host-netmask" => {
                (value.parse::<u32>().is_ok(), "a number")
            }
            "port" | "internal-port" | "control-port" => (is_port(value), "a port"),
            "range" => (
                value.split_once('-').is_some_and(|(first, last)| is_port(first) && is_port(last)),
                "ports as FIRST-LAST",
            ),
            "ip-range-start" => (value.parse::<std::net::IpAddr>().is_ok(), "an IP address"),
            _ => continue,
        };
        if !is_valid {
            return Err(UserError::refused(
                format!("'{value}' is not a valid value for '{name}'"),
                format!("give {expected}"),
            ));
        }
    }
    Ok(pairs)
}

fn attribute_value<'a>(attributes: &'a Attributes, name: &str) -> Option<&'a Text> {
    attributes.iter().find(|(known, _)| known == name).map(|(_, value)| value)
}

fn set_attributes(attributes: &mut Attributes, pairs: &[(&str, &str)]) {
    for &(name, value) in pairs {
        attributes.retain(|(known, _)| known != name);
        attributes.extend((!value.is_empty()).then(|| (name.into(), value.into())));
    }
    attributes.sort();
}

fn parse_mapping(
    bundle: &str,
    section: &str,
    args: &[&str],
    ids: &mut IdGenerator,
) -> Result<Attributes, UserError> {
    let (is_port, mut map) = (section == "port-map", Attributes::new());
    set_attributes(
        &mut map,
        &parse_options(args, if is_port { &PORT_MAP_OPTIONS } else { &STORAGE_MAP_OPTIONS })?,
    );
    let has = |name| attribute_value(&map, name).is_some();
    let (is_complete, needs) = if is_port {
        (
            has("port") != has("range") && (has("port") || !has("internal-port")),
            "port and optionally internal-port, or range",
        )
    } else {
        (
            has("source-dir") != has("source-dir-root") && has("target-dir"),
            "target-dir, and source-dir or source-dir-root",
        )
    };
    if !is_complete {
        return Err(UserError::refused(
            format!(
                "the bundle's {section} options are invalid: a required option is missing, or two options \
                 conflict"
            ),
            format!("give {needs}"),
        ));
    }
    let id = match (
        attribute_value(&map, "id"),
        attribute_value(&map, "port").or(attribute_value(&map, "range")),
    ) {
        (Some(id), _) => resource::check_new_id(id, ids).map(|()| ids.generate(id))?,
        (None, Some(port)) => ids.generate(&format!("{bundle}-{section}-{port}")),
        (None, None) => ids.generate(&format!("{bundle}-{section}")),
    };
    set_attributes(&mut map, &[("id", &id)]);
    Ok(map)
}

fn remove_mappings(
    maps: &mut Vec<Attributes>,
    section: &str,
    ids_to_remove: &[&str],
) -> Result<(), UserError> {
    for id in ids_to_remove {
        let Some(at) =
            maps.iter().position(|map| attribute_value(map, "id").is_some_and(|it| it == id))
        else {
            let known = maps.iter().filter_map(|map| attribute_value(map, "id")).map(Text::as_str);
            return Err(UserError::not_found(
                if section == "port-map" { "port-map" } else { "storage-map" },
                id,
                known,
            ));
        };
        maps.remove(at);
    }
    Ok(())
}
