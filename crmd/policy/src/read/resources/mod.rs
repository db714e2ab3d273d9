//! Stage 1b: configured resources become [`Rsc`]s; templates, defaults and parents filled in.

mod clones;
mod definition;
mod meta;
mod table;

use std::sync::Arc;

use rota_cib::nvset::NvSet;
use rota_cib::resource::{Group, Primitive, Resource};
use rota_cib::zone::Zone;
use rota_cib::{Cib, Text};
use rustc_hash::FxHashMap;

use crate::model::{Constraints, Kind, Meta, Properties, Rid, Table, TicketInfo, World};
use crate::read::nodes;
use crate::values::{Pairs, Values, boolean, get};

pub(crate) use self::clones::INSTANCES_MAX;
pub(crate) use self::meta::{discover, meta};
pub(crate) use self::table::{add, mark_orphan};

/// What an element hands down to those inside.
#[derive(Clone, Default)]
pub(crate) struct Inherited<'a> {
    /// Meta attributes of what it is part of, without the defaults.
    pub meta: Pairs,
    /// Parameters, likewise: the innermost first.
    pub params: Vec<Vec<&'a NvSet>>,
}

/// What instance of what clone is being made.
#[derive(Clone, Copy, Default)]
pub(crate) struct Instance {
    /// Which instance it is; none: it is none.
    pub number: Option<usize>,
    /// Whether its number matters.
    pub unique: bool,
    /// Whether it is told of what happens to the others.
    pub notify: bool,
    /// Whether it can be promoted.
    pub promotable: bool,
}

/// Reads nodes and resources.
pub(crate) fn world<'a>(cib: &'a Cib, now: i64, zone: &Zone) -> World<'a> {
    let values = Values::new(cib, now, zone);
    let opts = Properties::read(cib, &values);
    let nodes = nodes::unpack(cib, &opts, &values);
    let node_by_name = nodes.each().map(|(i, n)| (n.name.clone(), i)).collect();
    let node_by_id: FxHashMap<_, _> = nodes.each().map(|(i, n)| (n.id.clone(), i)).collect();
    let dc = cib.header.dc_uuid.as_ref().and_then(|id| node_by_id.get(id).copied());
    let mut world = World {
        cib,
        now,
        values,
        quorum: cib.header.have_quorum.unwrap_or(false),
        asked: crate::asked::Options::default(),
        has_fencer: opts.watchdog,
        opts,
        nodes,
        node_by_name,
        node_by_id,
        dc,
        prims: Vec::new(),
        rscs: Table::default(),
        top: Vec::new(),
        by_id: FxHashMap::default(),
        clone_of: FxHashMap::default(),
        templates: FxHashMap::default(),
        tags: FxHashMap::default(),
        tickets: FxHashMap::default(),
        constraints: Constraints::default(),
        warnings: Vec::new(),
        chores: Vec::new(),
        recorded_names: FxHashMap::default(),
        lapsed: rustc_hash::FxHashSet::default(),
        records: Vec::new(),
        known_by_name: FxHashMap::default(),
        implied: Vec::new(),
    };
    for tag in &cib.config.tags {
        world.tags.entry(tag.id.clone()).or_default().extend(tag.references.iter().cloned());
    }
    for template in &cib.config.templates {
        world.templates.entry(template.id.clone()).or_default();
    }
    for ticket in &cib.status.tickets {
        let info = TicketInfo {
            granted: ticket.granted.unwrap_or(false),
            standby: ticket.standby.unwrap_or(false),
        };
        world.tickets.insert(ticket.id.clone(), info);
    }
    let templates: FxHashMap<&str, &Primitive> =
        cib.config.templates.iter().map(|t| (t.id.as_str(), t)).collect();
    let mut maker = Maker { world: &mut world, templates };
    for resource in &cib.config.resources {
        maker.top(resource);
    }
    crate::read::connection::connect(&mut world);
    world
}

pub(crate) struct Maker<'w, 'a> {
    /// The tables that are being filled.
    pub world: &'w mut World<'a>,
    /// Templates by id.
    pub templates: FxHashMap<&'a str, &'a Primitive>,
}

impl<'a> Maker<'_, 'a> {
    fn top(&mut self, resource: &'a Resource) {
        let rid = match resource {
            Resource::Primitive(p) => {
                let prim = self.conf(p, &Inherited::default());
                self.primitive(p, prim, None, &Inherited::default(), Instance::default())
            }
            Resource::Group(g) => {
                let prims = self.group_confs(g, &Inherited::default());
                self.group(g, &prims, None, &Inherited::default(), Instance::default())
            }
            Resource::Clone(c) => self.clone_set(c),
            Resource::Bundle(b) => crate::read::bundle::unpack(self, b),
        };
        self.world.top.push(rid);
    }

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
        self.add(&p.id, Kind::Primitive, Some(prim), parent, Arc::new(meta), instance)
    }

    pub fn group_confs(&mut self, g: &'a Group, inherited: &Inherited<'a>) -> Vec<usize> {
        let mut inner = inherited.clone();
        inner.params.insert(0, g.parameters.iter().collect());
        g.members.iter().map(|m| self.conf(m, &inner)).collect()
    }

    fn group(
        &mut self,
        g: &'a Group,
        prims: &[usize],
        parent: Option<Rid>,
        inherited: &Inherited<'a>,
        instance: Instance,
    ) -> Rid {
        let said = self.said(&g.meta, None, &inherited.meta, None);
        // Whether members are in order or together is the group's own affair.
        let own = |name: &str| name == "ordered" || name == "collocated";
        let handed: Pairs = said.iter().filter(|(n, _)| !own(n)).cloned().collect();
        let pairs = self.with_defaults(said, None);
        let flag = |name: &str| get(&pairs, name).and_then(|v| boolean(v)).unwrap_or(true);
        let kind = Kind::Group { ordered: flag("ordered"), colocated: flag("collocated") };
        let meta = Arc::new(meta(pairs, &self.world.opts, false, false, instance.number.is_some()));
        let rid = self.add(&g.id, kind, None, parent, meta, instance);
        let inner = Inherited { meta: handed, params: Vec::new() };
        for (member, &prim) in g.members.iter().zip(prims) {
            let child = self.primitive(member, prim, Some(rid), &inner, instance);
            self.world.rscs[rid].children.push(child);
        }
        rid
    }

    pub fn add(
        &mut self,
        id: &Text,
        kind: Kind,
        prim: Option<usize>,
        parent: Option<Rid>,
        meta: Arc<Meta>,
        instance: Instance,
    ) -> Rid {
        add(self.world, id, kind, prim, parent, meta, instance)
    }
}
