//! Builds the tables from the configuration and the node states.

use rota_cib::Cib;
use rota_cib::resource::{Primitive, Resource};
use rota_cib::zone::Zone;
use rustc_hash::FxHashMap;

use super::nodes;
use super::resources::{Inherited, Instance, Maker};
use crate::model::{Constraints, Properties, Table, TicketInfo, World};
use crate::values::Values;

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
        initial_scores: Default::default(),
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
        failed_promotions: rustc_hash::FxHashSet::default(),
        records: Vec::new(),
        known_by_name: FxHashMap::default(),
        implied: Vec::new(),
        connections: Vec::new(),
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
        match crate::read::connection::of_enrolled(&maker, resource) {
            Some(connection) => maker.world.connections.push(connection),
            None => top(&mut maker, resource),
        }
    }
    crate::read::connection::follow_connections(&mut world);
    crate::read::connection::connect(&mut world);
    world
}

fn top<'a>(maker: &mut Maker<'_, 'a>, resource: &'a Resource) {
    let rid = match resource {
        Resource::Primitive(p) => {
            let prim = maker.conf(p, &Inherited::default());
            maker.primitive(p, prim, None, &Inherited::default(), Instance::default())
        }
        Resource::Group(g) => {
            let prims = maker.group_confs(g, &Inherited::default());
            maker.group(g, &prims, None, &Inherited::default(), Instance::default())
        }
        Resource::Clone(c) => maker.clone_set(c),
        Resource::Bundle(b) => crate::read::bundle::unpack(maker, b),
    };
    maker.world.top.push(rid);
}
