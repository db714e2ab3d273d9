//! Builds the scheduler's working set from the configuration and the node states.

use rota_cib::Cib;
use rota_cib::resource::{Primitive, Resource};
use rota_cib::zone::Zone;
use rustc_hash::FxHashMap;

use super::nodes;
use super::resources::{CloneFlags, InheritedAttributes, ResourceBuilder};
use crate::model::{Constraints, Properties, Table, TicketInfo, WorkingSet};
use crate::nvset_resolver::NvSetResolver;

/// Builds a working set with the CIB's nodes and resources, but without history or constraints.
pub(crate) fn build_working_set<'a>(cib: &'a Cib, now: i64, zone: &Zone) -> WorkingSet<'a> {
    let resolver = NvSetResolver::new(cib, now, zone);
    let props = Properties::from_cib(cib, &resolver);
    let nodes = nodes::unpack(cib, &props, &resolver);
    let node_by_name = nodes.enumerate().map(|(i, n)| (n.name.clone(), i)).collect();
    let node_by_id: FxHashMap<_, _> = nodes.enumerate().map(|(i, n)| (n.id.clone(), i)).collect();
    let dc = cib.header.dc_uuid.as_ref().and_then(|id| node_by_id.get(id).copied());
    let mut world = WorkingSet {
        cib,
        now,
        resolver,
        quorum: cib.header.have_quorum.unwrap_or(false),
        options: crate::options::Options::default(),
        retired_definitions: Vec::new(),
        retained_orderings: Vec::new(),

        has_fencer: props.watchdog,
        props,
        nodes,
        node_by_name,
        node_by_id,
        initial_scores: Default::default(),
        dc,
        primitives: Vec::new(),
        rscs: Table::default(),
        top_level: Vec::new(),
        rsc_by_id: FxHashMap::default(),
        clone_by_child_id: FxHashMap::default(),
        templates: FxHashMap::default(),
        tags: FxHashMap::default(),
        tickets: tickets(cib),
        constraints: Constraints::default(),
        warnings: Vec::new(),
        cleanups: Vec::new(),
        digest_param_names: FxHashMap::default(),
        digest_cache: Default::default(),
        expired_monitors: rustc_hash::FxHashSet::default(),
        failed_promotions: rustc_hash::FxHashSet::default(),
        histories: Vec::new(),
        clone_probed_nodes: FxHashMap::default(),
        implicit_colocations: Vec::new(),
        connections: Vec::new(),
        is_cluster_stopping: false,
    };
    for tag in &cib.config.tags {
        world.tags.entry(tag.id.clone()).or_default().extend(tag.references.iter().cloned());
    }
    for template in &cib.config.templates {
        world.templates.entry(template.id.clone()).or_default();
    }
    let templates: FxHashMap<&str, &Primitive> =
        cib.config.templates.iter().map(|t| (t.id.as_str(), t)).collect();
    let mut builder = ResourceBuilder { world: &mut world, templates };
    for resource in &cib.config.resources {
        match crate::unpack::connection::native_connection(&builder, resource) {
            Some(connection) => builder.world.connections.push(connection),
            None => add_top_level(&mut builder, resource),
        }
    }
    crate::unpack::connection::apply_connection_states(&mut world, zone);
    crate::unpack::connection::link_connections(&mut world);
    world
}

fn tickets(cib: &Cib) -> FxHashMap<rota_cib::Text, TicketInfo> {
    let tickets = cib.status.tickets.iter().map(|ticket| {
        let [granted, standby] = [ticket.granted, ticket.standby].map(|it| it.unwrap_or(false));
        (ticket.id.clone(), TicketInfo { granted, standby })
    });
    tickets.collect()
}

fn add_top_level<'a>(builder: &mut ResourceBuilder<'_, 'a>, resource: &'a Resource) {
    let rid = match resource {
        Resource::Primitive(p) => {
            let prim = builder.add_primitive_conf(p, &InheritedAttributes::default());
            builder.add_primitive(
                p,
                prim,
                None,
                &InheritedAttributes::default(),
                CloneFlags::default(),
            )
        }
        Resource::Group(g) => {
            let prims = builder.add_member_confs(g, &InheritedAttributes::default());
            builder.add_group(
                g,
                &prims,
                None,
                &InheritedAttributes::default(),
                CloneFlags::default(),
            )
        }
        Resource::Clone(c) => builder.add_clone(c),
        Resource::Bundle(b) => crate::unpack::bundle::unpack(builder, b),
    };
    builder.world.top_level.push(rid);
}
