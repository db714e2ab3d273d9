//! Looks up resources by id, at any depth in the resource tree.

use rota_cib::nvset::NvSet;
use rota_cib::resource::{Bundle, Clone_, CloneChild, Group, Primitive, Resource};
use rota_cib::{Config, Text};

use crate::error::UserError;

/// A mutable reference to a resource of any kind.
pub(super) enum ResourceMut<'c> {
    /// A primitive, at any depth.
    Primitive(&'c mut Primitive),
    /// A group, perhaps cloned.
    Group(&'c mut Group),
    /// A clone.
    Clone(&'c mut Clone_),
    /// A bundle.
    Bundle(&'c mut Bundle),
}

impl<'c> ResourceMut<'c> {
    /// The resource's meta attribute sets.
    pub(super) fn meta_mut(self) -> &'c mut Vec<NvSet> {
        match self {
            Self::Primitive(p) => &mut p.meta,
            Self::Group(g) => &mut g.meta,
            Self::Clone(c) => &mut c.meta,
            Self::Bundle(b) => &mut b.meta,
        }
    }
}

/// The resource of this id.
pub(super) fn find_mut<'c>(config: &'c mut Config, id: &str) -> Option<ResourceMut<'c>> {
    for resource in &mut config.resources {
        if resource.id() == id {
            return Some(match resource {
                Resource::Primitive(p) => ResourceMut::Primitive(p),
                Resource::Group(g) => ResourceMut::Group(g),
                Resource::Clone(c) => ResourceMut::Clone(c),
                Resource::Bundle(b) => ResourceMut::Bundle(b),
            });
        }
        if !resource.ids().contains(&id) {
            continue;
        }
        if resource.group().is_some_and(|group| group.id == id) {
            return match resource {
                Resource::Clone(Clone_ { child: CloneChild::Group(group), .. }) => {
                    Some(ResourceMut::Group(group))
                }
                _ => None,
            };
        }
        return resource
            .primitives_mut()
            .into_iter()
            .find(|p| p.id == id)
            .map(ResourceMut::Primitive);
    }
    None
}

/// The resource with this id, or an error that suggests a similar one.
pub(super) fn require_mut<'c>(
    config: &'c mut Config,
    id: &str,
) -> Result<ResourceMut<'c>, UserError> {
    if !resource_exists(config, id) {
        return Err(unknown_resource_error(config, id));
    }
    find_mut(config, id).ok_or_else(|| UserError::not_found("resource", id, []))
}

/// Whether there is a resource of this id.
pub(super) fn resource_exists(config: &Config, id: &str) -> bool {
    config.top_level_resource(id).is_some()
}

/// The error for an unknown resource id, with a hint if it names a template or tag.
pub(super) fn unknown_resource_error(config: &Config, id: &str) -> UserError {
    if config.templates.iter().any(|template| template.id == id) {
        return UserError::refused(
            format!("'{id}' is a template, but this command needs a resource"),
            "name a resource that uses the template; to change the template, edit the CIB: rota \
             cluster cib FILE",
        );
    }
    if let Some(tag) = config.tags.iter().find(|tag| tag.id == id) {
        return UserError::refused(
            format!("'{id}' is a tag, but this command needs a resource"),
            format!("name its members: {}", tag.references.join(", ")),
        );
    }
    UserError::not_found("resource", id, config.resources.iter().flat_map(Resource::ids))
}

/// Checks that a resource of this id exists.
pub(super) fn check_exists(config: &Config, id: &str) -> Result<(), UserError> {
    if resource_exists(config, id) { Ok(()) } else { Err(unknown_resource_error(config, id)) }
}

/// Resolves resource and tag names to resource ids. A tag expands to its resources.
pub(super) fn expand_tags(config: &Config, names: &[&str]) -> Result<Vec<Text>, UserError> {
    let mut ids = Vec::new();
    for name in names {
        if let Some(tag) = config.tags.iter().find(|tag| tag.id == *name) {
            let before = ids.len();
            ids.extend(tag.references.iter().filter(|id| resource_exists(config, id)).cloned());
            if ids.len() == before {
                return Err(UserError::refused(
                    format!("the tag '{name}' contains no existing resource"),
                    format!("see: rota tag config {name}"),
                ));
            }
            continue;
        }
        check_exists(config, name)?;
        ids.push(Text::from(*name));
    }
    Ok(ids)
}

/// The ids of a resource's parents, innermost first.
pub(super) fn parent_ids(config: &Config, id: &str) -> Vec<Text> {
    let Some(top) = config.top_level_resource(id) else { return Vec::new() };
    let mut parents = Vec::new();
    if let Some(group) = top.group()
        && group.id != id
        && top.id() != id
    {
        parents.push(group.id.clone());
    }
    if top.id() != id && !parents.contains(top.id()) {
        parents.push(top.id().clone());
    }
    parents
}

/// The ids of the primitives in resource `id`, or just `id` if it is a primitive.
pub(super) fn primitive_ids(config: &Config, id: &str) -> Vec<Text> {
    let Some(top) = config.top_level_resource(id) else { return Vec::new() };
    let is_whole = top.id() == id || top.group().is_some_and(|group| group.id == id);
    let primitives = top.primitives().iter().map(|p| p.id.clone());
    primitives.filter(|primitive| is_whole || primitive == id).collect()
}

/// Whether a primitive is a fence device, by its own class or that of its template.
pub(super) fn is_fence_device(config: &Config, primitive: &Primitive) -> bool {
    let template = config
        .templates
        .iter()
        .filter(|template| primitive.template.as_ref() == Some(&template.id));
    template
        .chain([primitive])
        .any(|one| one.class == Some(rota_cib::resource::AgentClass::Stonith))
}
