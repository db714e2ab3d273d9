//! `--constraints` and `--stack`: the locations and colocations of a resource.

use std::collections::BTreeSet;

use rota_cib::constraint::{Colocation, Constraint, Role};
use rota_cib::{Cib, Config};
use rota_tree::{Element, element};

use crate::compat::args::Args;
use crate::compat::fail::Outcome;
use crate::compat::result;

/// A member of a group or clone shows the constraints of the whole, except with `--force`.
pub fn show(cib: &Cib, id: &str, args: &Args) -> Outcome {
    let id = if args.has("force") { id } else { super::find(cib, id)?.id() };
    let is_recursive = args.has("stack") || args.has("recursive");
    let mut walk = Walk { config: &cib.config, is_recursive, xml: element("constraints", &[]) };
    walk.locations(id, 0);
    for side in [Side::Dependents, Side::Primaries] {
        walk.colocations(id, side, 0, &mut BTreeSet::from([id]));
    }
    result::add(walk.xml);
    Ok(())
}

/// The direction in which colocations are followed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Side {
    /// To the resources that are placed with this one.
    Dependents,
    /// To the resources that this one is placed with.
    Primaries,
}

/// The colocations of a resource, each with the resource at its other end.
pub fn colocated<'c>(config: &'c Config, id: &str, side: Side) -> Vec<(&'c str, &'c Colocation)> {
    let ends = config.constraints.iter().filter_map(|constraint| {
        let Constraint::Colocation(c) = constraint else { return None };
        let (near, far) =
            if side == Side::Dependents { (&c.with_rsc, &c.rsc) } else { (&c.rsc, &c.with_rsc) };
        (near.as_deref()? == id).then_some((far.as_deref()?, c))
    });
    ends.collect()
}

struct Walk<'c> {
    config: &'c Config,
    is_recursive: bool,
    xml: Element,
}

impl<'c> Walk<'c> {
    fn locations(&mut self, id: &str, depth: usize) {
        let found = self.config.constraints.iter().filter_map(|constraint| match constraint {
            Constraint::Location(c) if c.rsc.as_deref() == Some(id) => {
                Some((&c.id, c.node.as_ref()?, c.score?.to_string()))
            }
            _ => None,
        });
        for (at, (own, node, score)) in found.enumerate() {
            if at == 0 {
                line(depth, "Locations:");
            }
            line(depth + 1, &format!("Node {node} (score={score}, id={own}, rsc={id})"));
            self.xml.children.push(element(
                "rsc_location",
                &[("node", node), ("rsc", id), ("id", own), ("score", &score)],
            ));
        }
    }

    fn colocations(&mut self, id: &str, side: Side, depth: usize, seen: &mut BTreeSet<&'c str>) {
        let found = colocated(self.config, id, side);
        match side {
            _ if found.is_empty() => {}
            Side::Dependents => line(depth, &format!("Resources colocated with {id}:")),
            Side::Primaries => line(depth, &format!("Resources {id} is colocated with:")),
        }
        for (other, c) in found {
            let score = c.score.map(|score| score.to_string()).unwrap_or_default();
            let [rsc, with] = [&c.rsc, &c.with_rsc].map(|id| id.as_deref().unwrap_or_default());
            let mut shown = element(
                "rsc_colocation",
                &[("id", &c.id), ("rsc", rsc), ("with-rsc", with), ("score", &score)],
            );
            for (name, role) in [("rsc-role", c.rsc_role), ("with-rsc-role", c.with_rsc_role)] {
                if let Some(role) = role {
                    shown.set(name, role.as_str());
                }
            }
            self.xml.children.push(shown);
            let role = c.with_rsc_role.filter(|role| *role != Role::Started);
            let verb = if side == Side::Dependents { "needs" } else { "with" };
            let role =
                role.map(|role| format!(" {verb} role={},", role.as_str())).unwrap_or_default();
            line(depth + 1, &format!("{other} (score={score},{role} id={})", c.id));
            self.locations(other, depth + 2);
            if self.is_recursive && seen.insert(other) {
                self.colocations(other, side, depth + 2, seen);
            }
        }
    }
}

fn line(depth: usize, text: &str) {
    out!("{}{}{text}", "  ".repeat(depth), if depth == 0 { "" } else { "* " });
}
