//! `rota resource bundle …`

use rota_cib::Text;
use rota_cib::fresh::Ids;
use rota_cib::resource::{Bundle, BundleNetwork, Resource};

use super::find::{self, Found};
use super::verb::Verb;
use super::words::{self, Pairs};
use super::work::Work;
use super::{resource, sets};
use crate::error::UserError;

pub(super) const VERBS: &[Verb] = &[
    Verb::edit(
        "resource bundle create",
        "ID container podman|docker NAME=VALUE… [network NAME=VALUE…] [port-map NAME=VALUE…]… \
         [storage-map NAME=VALUE…]… [meta NAME=VALUE…] [--disabled]",
        "Create a bundle: replicas of a container\n\n'rota resource create … bundle ID' puts a resource inside.",
        create,
    ),
    Verb::edit(
        "resource bundle update",
        "ID [container NAME=VALUE…] [network NAME=VALUE…] [port-map add NAME=VALUE… | port-map remove ID…]… \
         [storage-map add NAME=VALUE… | storage-map remove ID…]… [meta NAME=VALUE…]",
        "Change a bundle; an empty value removes an option",
        update,
    ),
    Verb::edit(
        "resource bundle reset",
        "ID container NAME=VALUE… [network NAME=VALUE…] [port-map NAME=VALUE…]… [storage-map NAME=VALUE…]… \
         [meta NAME=VALUE…] [--disabled]",
        "Replace all options of a bundle; its engine and its resource stay",
        reset,
    ),
];

type Attributes = Vec<(Text, Text)>;

const SECTIONS: [&str; 5] = ["container", "network", "port-map", "storage-map", "meta"];
const CONTAINER: [&str; 8] = [
    "image",
    "replicas",
    "replicas-per-host",
    "promoted-max",
    "masters",
    "network",
    "run-command",
    "options",
];
const NETWORK: [&str; 5] =
    ["ip-range-start", "control-port", "host-interface", "host-netmask", "add-host"];
const PORT_MAP: [&str; 4] = ["id", "port", "internal-port", "range"];
const STORAGE_MAP: [&str; 5] = ["id", "source-dir", "source-dir-root", "target-dir", "options"];

fn create(work: &mut Work<'_>, given: &[&str]) -> Result<(), UserError> {
    let [id, rest @ ..] = given else { return Err(UserError::Form) };
    let mut sections = sections(rest)?;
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
    let mut ids = work.ids();
    resource::check_new_id(id, &ids)?;
    let mut bundle = Bundle { id: ids.fresh(id), engine: engine.into(), ..Bundle::default() };
    apply(work, &mut bundle, (&sections, false), &mut ids)?;
    work.config.resources.push(Resource::Bundle(bundle));
    Ok(())
}

fn update(work: &mut Work<'_>, given: &[&str]) -> Result<(), UserError> {
    let [id, rest @ ..] = given else { return Err(UserError::Form) };
    let (mut bundle, mut ids) = (existing(work, id)?.clone(), work.ids());
    apply(work, &mut bundle, (&sections(rest)?, true), &mut ids)?;
    *existing(work, id)? = bundle;
    Ok(())
}

fn reset(work: &mut Work<'_>, given: &[&str]) -> Result<(), UserError> {
    let [id, rest @ ..] = given else { return Err(UserError::Form) };
    let old = existing(work, id)?;
    let (engine, primitive) = (old.engine.clone(), old.primitive.take());
    *old = Bundle {
        id: (*id).into(),
        engine,
        primitive,
        description: old.description.take(),
        ..Bundle::default()
    };
    let (mut bundle, mut ids) = (old.clone(), work.ids());
    apply(work, &mut bundle, (&sections(rest)?, false), &mut ids)?;
    *existing(work, id)? = bundle;
    Ok(())
}

fn existing<'w>(work: &'w mut Work<'_>, id: &str) -> Result<&'w mut Bundle, UserError> {
    match find::need(&mut work.config, id)? {
        Found::Bundle(bundle) => Ok(bundle),
        _ => Err(UserError::refused(
            format!("'{id}' is not a bundle"),
            "'rota resource update' changes other resources",
        )),
    }
}

type Section<'a> = (&'a str, &'a [&'a str]);

fn sections<'a>(given: &'a [&'a str]) -> Result<Vec<Section<'a>>, UserError> {
    let section = |words: &'a [&'a str]| match words {
        [name, rest @ ..] if SECTIONS.contains(name) => Ok((*name, rest)),
        _ => Err(UserError::Form),
    };
    given.chunk_by(|_, next| !SECTIONS.contains(next)).map(section).collect()
}

/// In an update, the words of a mapping begin with `add` or `remove`.
fn apply(
    work: &mut Work<'_>,
    bundle: &mut Bundle,
    (sections, is_update): (&[Section<'_>], bool),
    ids: &mut Ids,
) -> Result<(), UserError> {
    let mut network = bundle.network.take().unwrap_or_default();
    let (id, meta) = (bundle.id.clone(), format!("{}-meta_attributes", bundle.id));
    for &(section, given) in sections {
        match section {
            "container" => set(&mut bundle.container, &options(given, &CONTAINER)?),
            "network" => set(&mut network.attributes, &options(given, &NETWORK)?),
            "meta" => {
                let pairs = words::pairs(given)?;
                resource::check_meta(work, &pairs)?;
                sets::set_values(&mut bundle.meta, &meta, &pairs, ids);
            }
            _ => {
                let maps =
                    if section == "port-map" { &mut network.ports } else { &mut bundle.storage };
                match (is_update, given) {
                    (true, ["delete" | "remove", gone @ ..]) if !gone.is_empty() => {
                        remove(maps, section, gone)?
                    }
                    (true, ["add", given @ ..]) | (false, given) => {
                        maps.push(mapping(&id, section, given, ids)?)
                    }
                    _ => return Err(UserError::Form),
                }
            }
        }
    }
    if !is_update && work.has("--disabled") {
        sets::set_values(&mut bundle.meta, &meta, &[("target-role", "Stopped")], ids);
    }
    bundle.network = Some(network).filter(|network| *network != BundleNetwork::default());
    match value(&bundle.container, "image") {
        Some(_) => Ok(()),
        None => Err(UserError::refused(
            format!("bundle '{id}' has no image"),
            "add 'container image=IMAGE'",
        )),
    }
}

fn options<'a>(given: &[&'a str], known: &[&str]) -> Result<Pairs<'a>, UserError> {
    let pairs = words::pairs(given)?;
    let unknown: Pairs<'_> =
        pairs.iter().copied().filter(|(name, _)| !known.contains(name)).collect();
    words::nothing_left(&unknown, known)?;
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

fn value<'a>(attributes: &'a Attributes, name: &str) -> Option<&'a Text> {
    attributes.iter().find(|(known, _)| known == name).map(|(_, value)| value)
}

fn set(attributes: &mut Attributes, pairs: &[(&str, &str)]) {
    for &(name, value) in pairs {
        attributes.retain(|(known, _)| known != name);
        attributes.extend((!value.is_empty()).then(|| (name.into(), value.into())));
    }
    attributes.sort();
}

fn mapping(
    bundle: &str,
    section: &str,
    given: &[&str],
    ids: &mut Ids,
) -> Result<Attributes, UserError> {
    let (is_port, mut map) = (section == "port-map", Attributes::new());
    set(&mut map, &options(given, if is_port { &PORT_MAP } else { &STORAGE_MAP })?);
    let has = |name| value(&map, name).is_some();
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
    let id = match (value(&map, "id"), value(&map, "port").or(value(&map, "range"))) {
        (Some(id), _) => resource::check_new_id(id, ids).map(|()| ids.fresh(id))?,
        (None, Some(port)) => ids.fresh(&format!("{bundle}-{section}-{port}")),
        (None, None) => ids.fresh(&format!("{bundle}-{section}")),
    };
    set(&mut map, &[("id", &id)]);
    Ok(map)
}

fn remove(maps: &mut Vec<Attributes>, section: &str, gone: &[&str]) -> Result<(), UserError> {
    for id in gone {
        let Some(at) = maps.iter().position(|map| value(map, "id").is_some_and(|it| it == id))
        else {
            let known = maps.iter().filter_map(|map| value(map, "id")).map(Text::as_str);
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
