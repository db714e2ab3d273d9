//! Creates primitives and groups with their inherited attributes.

use std::sync::Arc;

use rota_cib::nvset::NvSet;
use rota_cib::resource::{Group, Primitive};
use rustc_hash::FxHashMap;

use super::meta::meta;
use super::table::{Instance, New, add};
use crate::model::{Kind, Rid, World};
use crate::values::{Context, Pairs, boolean, get};

/// The attributes that a resource inherits from its ancestors.
#[derive(Clone, Default)]
pub(crate) struct Inherited<'a> {
    /// Meta attributes, without the defaults.
    pub meta: Pairs,
    /// Parameter sets, the nearest ancestor's first.
    pub params: Vec<Vec<&'a NvSet>>,
}

/// Makes the rows of resources.
pub(crate) struct Maker<'w, 'a> {
    /// The tables that are being filled.
    pub world: &'w mut World<'a>,
    /// Templates by id.
    pub templates: FxHashMap<&'a str, &'a Primitive>,
}

impl<'a> Maker<'_, 'a> {
    pub fn primitive(
        &mut self,
        p: &'a Primitive,
        prim: usize,
        parent: Option<Rid>,
        inherited: &Inherited<'a>,
        instance: Instance,
    ) -> Rid {
        let template = p.template.as_ref().and_then(|t| self.templates.get(t.as_str()).copied());
        let conf = &self.world.prims[prim];
        let agent = (conf.class.as_str(), conf.provider.as_deref(), conf.agent.as_str());
        let said = self.said(&p.meta, template, &inherited.meta, Some(agent));
        let pairs = self.with_defaults(said, Some(agent));
        let (fencing, connection) = (conf.is_fencing(), conf.is_connection());
        let meta = meta(pairs, &self.world.opts, fencing, connection, instance.number.is_some());
        let new = New {
            id: &p.id,
            kind: Kind::Primitive,
            prim: Some(prim),
            parent,
            meta: Arc::new(meta),
        };
        add(self.world, new, instance)
    }

    pub fn group_confs(&mut self, g: &'a Group, inherited: &Inherited<'a>) -> Vec<usize> {
        let mut inner = inherited.clone();
        inner.params.insert(0, g.parameters.iter().collect());
        g.members.iter().map(|m| self.conf(m, &inner)).collect()
    }

    pub fn group(
        &mut self,
        g: &'a Group,
        prims: &[usize],
        parent: Option<Rid>,
        inherited: &Inherited<'a>,
        instance: Instance,
    ) -> Rid {
        let said = self.said(&g.meta, None, &inherited.meta, None);
        // Members do not inherit `ordered` and `collocated`.
        let own = |name: &str| name == "ordered" || name == "collocated";
        let handed: Pairs = said.iter().filter(|(n, _)| !own(n)).cloned().collect();
        let pairs = self.with_defaults(said, None);
        let flag = |name: &str| get(&pairs, name).and_then(|v| boolean(v)).unwrap_or(true);
        let kind = Kind::Group { ordered: flag("ordered"), colocated: flag("collocated") };
        let meta = Arc::new(meta(pairs, &self.world.opts, false, false, instance.number.is_some()));
        let new = New { id: &g.id, kind, prim: None, parent, meta };
        let rid = add(self.world, new, instance);
        let inner = Inherited { meta: handed, params: Vec::new() };
        for (member, &prim) in g.members.iter().zip(prims) {
            let child = self.primitive(member, prim, Some(rid), &inner, instance);
            self.world.rscs[rid].children.push(child);
        }
        rid
    }
}

impl<'a> Maker<'_, 'a> {
    /// The explicitly set meta attributes: the resource's and its template's, then the inherited ones.
    pub fn said(
        &self,
        own: &'a [NvSet],
        template: Option<&'a Primitive>,
        inherited: &Pairs,
        agent: Option<(&str, Option<&str>, &str)>,
    ) -> Pairs {
        let mut pairs = Pairs::new();
        let context = Context { agent, ..Context::default() };
        // Set scores apply across both. In a tie, the resource's own sets win.
        let sets: Vec<_> = template.iter().flat_map(|t| &t.meta).chain(own).collect();
        self.world.values.collect(&sets, None, &context, &mut pairs);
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
        mut pairs: Pairs,
        agent: Option<(&str, Option<&str>, &str)>,
    ) -> Pairs {
        let context = Context { agent, ..Context::default() };
        let sets: Vec<_> = self.world.cib.config.rsc_defaults.iter().collect();
        self.world.values.collect(&sets, None, &context, &mut pairs);
        pairs
    }
}
