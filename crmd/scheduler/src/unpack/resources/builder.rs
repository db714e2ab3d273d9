//! Creates primitives and groups with their inherited attributes.

use std::sync::Arc;

use rota_cib::nvset::NvSet;
use rota_cib::resource::{Group, Primitive};
use rustc_hash::FxHashMap;

use super::meta::parse_meta;
use super::table::{CloneFlags, NewResource, add_resource};
use crate::model::{ResourceIdx, ResourceKind, WorkingSet};
use crate::nvset_resolver::{NvPairs, RuleInputs, boolean, get};

/// The attributes that a resource inherits from its ancestors.
#[derive(Clone, Default)]
pub(crate) struct InheritedAttributes<'a> {
    /// Meta attributes, without the defaults.
    pub meta: NvPairs,
    /// Parameter sets, the nearest ancestor's first.
    pub params: Vec<Vec<&'a NvSet>>,
}

/// Adds the configured resources to the scheduler's resource table.
pub(crate) struct ResourceBuilder<'w, 'a> {
    /// The working set that is being filled.
    pub world: &'w mut WorkingSet<'a>,
    /// Templates by id.
    pub templates: FxHashMap<&'a str, &'a Primitive>,
}

impl<'a> ResourceBuilder<'_, 'a> {
    pub fn add_primitive(
        &mut self,
        p: &'a Primitive,
        prim: usize,
        parent: Option<ResourceIdx>,
        inherited: &InheritedAttributes<'a>,
        instance: CloneFlags,
    ) -> ResourceIdx {
        let template = p.template.as_ref().and_then(|t| self.templates.get(t.as_str()).copied());
        let conf = &self.world.primitives[prim];
        let agent = (conf.class.as_str(), conf.provider.as_deref(), conf.agent.as_str());
        let explicit = self.explicit_meta(&p.meta, template, &inherited.meta, Some(agent));
        let pairs = self.with_defaults(explicit, Some(agent));
        let (fencing, connection) = (conf.is_fence_device(), conf.is_connection());
        let meta = parse_meta(
            pairs,
            &self.world.props,
            fencing,
            connection,
            instance.instance_number.is_some(),
        );
        let new = NewResource {
            id: &p.id,
            kind: ResourceKind::Primitive,
            primitive_index: Some(prim),
            parent,
            meta: Arc::new(meta),
        };
        add_resource(self.world, new, instance)
    }

    pub fn add_member_confs(
        &mut self,
        g: &'a Group,
        inherited: &InheritedAttributes<'a>,
    ) -> Vec<usize> {
        let mut inner = inherited.clone();
        inner.params.insert(0, g.parameters.iter().collect());
        g.members.iter().map(|m| self.add_primitive_conf(m, &inner)).collect()
    }

    pub fn add_group(
        &mut self,
        g: &'a Group,
        prims: &[usize],
        parent: Option<ResourceIdx>,
        inherited: &InheritedAttributes<'a>,
        instance: CloneFlags,
    ) -> ResourceIdx {
        let explicit = self.explicit_meta(&g.meta, None, &inherited.meta, None);
        // Members do not inherit `ordered` and `collocated`.
        let own = |name: &str| name == "ordered" || name == "collocated";
        let inheritable: NvPairs = explicit.iter().filter(|(n, _)| !own(n)).cloned().collect();
        let pairs = self.with_defaults(explicit, None);
        let flag = |name: &str| get(&pairs, name).and_then(|v| boolean(v)).unwrap_or(true);
        let kind = ResourceKind::Group { ordered: flag("ordered"), colocated: flag("collocated") };
        let meta = Arc::new(parse_meta(
            pairs,
            &self.world.props,
            false,
            false,
            instance.instance_number.is_some(),
        ));
        let new = NewResource { id: &g.id, kind, primitive_index: None, parent, meta };
        let rid = add_resource(self.world, new, instance);
        let inner = InheritedAttributes { meta: inheritable, params: Vec::new() };
        for (member, &prim) in g.members.iter().zip(prims) {
            let child = self.add_primitive(member, prim, Some(rid), &inner, instance);
            self.world.rscs[rid].children.push(child);
        }
        rid
    }
}

impl<'a> ResourceBuilder<'_, 'a> {
    /// The explicitly set meta attributes: the resource's and its template's, then the inherited ones.
    pub fn explicit_meta(
        &self,
        own: &'a [NvSet],
        template: Option<&'a Primitive>,
        inherited: &NvPairs,
        agent: Option<(&str, Option<&str>, &str)>,
    ) -> NvPairs {
        let mut pairs = NvPairs::new();
        let context = RuleInputs { agent, ..RuleInputs::default() };
        // Set scores rank the resource's and the template's sets together. In a tie, the resource's sets win.
        let sets: Vec<_> = template.iter().flat_map(|t| &t.meta).chain(own).collect();
        self.world.resolver.resolve_into(&sets, None, &context, &mut pairs);
        for (name, value) in inherited {
            if get(&pairs, name).is_none() {
                pairs.push((name.clone(), value.clone()));
            }
        }
        pairs
    }

    /// Adds `rsc_defaults`. They are not inherited, because a rule may select different ones for the children.
    pub fn with_defaults(
        &self,
        mut pairs: NvPairs,
        agent: Option<(&str, Option<&str>, &str)>,
    ) -> NvPairs {
        let context = RuleInputs { agent, ..RuleInputs::default() };
        let sets: Vec<_> = self.world.cib.config.rsc_defaults.iter().collect();
        self.world.resolver.resolve_into(&sets, None, &context, &mut pairs);
        pairs
    }
}
