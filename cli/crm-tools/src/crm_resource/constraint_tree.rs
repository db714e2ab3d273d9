//! `--constraints` and `--stack`: the locations and colocations of a resource.

use std::collections::BTreeSet;

use rota_cib::constraint::{Colocation, Constraint, Role};
use rota_cib::dom::{Element, element};
use rota_cib::{Cib, Config};
use rota_client::out;

use crate::args::Args;
use crate::failure::ToolResult;
use crate::xml_output;

/// Prints a resource's constraints. Without `--force`, a group or clone member shows those of its top-level parent.
pub fn print_constraints(cib: &Cib, id: &str, args: &Args) -> ToolResult {
    let id = if args.has("force") { id } else { super::find_top_level(cib, id)?.id() };
    let is_recursive = args.has("stack") || args.has("recursive");
    let mut walk =
        ConstraintWalker { config: &cib.config, is_recursive, xml: element("constraints", &[]) };
    walk.print_locations(id, 0);
    for side in [ColocationSide::Dependents, ColocationSide::Primaries] {
        walk.print_colocations(id, side, 0, &mut BTreeSet::from([id]));
    }
    xml_output::push_element(walk.xml);
    Ok(())
}

/// The direction in which colocations are followed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ColocationSide {
    /// Follow colocations to the dependent resources, which are placed with the given resource.
    Dependents,
    /// Follow colocations to the primary resources, which the given resource is placed with.
    Primaries,
}

/// The colocations of a resource, each with the resource at its other end.
pub fn colocated_resources<'c>(
    config: &'c Config,
    id: &str,
    side: ColocationSide,
) -> Vec<(&'c str, &'c Colocation)> {
    let ends = config.constraints.iter().filter_map(|constraint| {
        let Constraint::Colocation(c) = constraint else { return None };
        let (suggestion, far) = if side == ColocationSide::Dependents {
            (&c.with_rsc, &c.rsc)
        } else {
            (&c.rsc, &c.with_rsc)
        };
        (suggestion.as_deref()? == id).then_some((far.as_deref()?, c))
    });
    ends.collect()
}

struct ConstraintWalker<'c> {
    config: &'c Config,
    is_recursive: bool,
    xml: Element,
}

impl<'c> ConstraintWalker<'c> {
    fn print_locations(&mut self, id: &str, depth: usize) {
        let found = self.config.constraints.iter().filter_map(|constraint| match constraint {
            Constraint::Location(c) if c.rsc.as_deref() == Some(id) => {
                Some((&c.id, c.node.as_ref()?, c.score?.to_string()))
            }
            _ => None,
        });
        for (at, (constraint_id, node, score)) in found.enumerate() {
            if at == 0 {
                print_indented(depth, "Locations:");
            }
            print_indented(
                depth + 1,
                &format!("Node {node} (score={score}, id={constraint_id}, rsc={id})"),
            );
            self.xml.children.push(element(
                "rsc_location",
                &[("node", node), ("rsc", id), ("id", constraint_id), ("score", &score)],
            ));
        }
    }

    fn print_colocations(
        &mut self,
        id: &str,
        side: ColocationSide,
        depth: usize,
        visited: &mut BTreeSet<&'c str>,
    ) {
        let found = colocated_resources(self.config, id, side);
        match side {
            _ if found.is_empty() => {}
            ColocationSide::Dependents => {
                print_indented(depth, &format!("Resources colocated with {id}:"))
            }
            ColocationSide::Primaries => {
                print_indented(depth, &format!("Resources {id} is colocated with:"))
            }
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
            let verb = if side == ColocationSide::Dependents { "needs" } else { "with" };
            let role =
                role.map(|role| format!(" {verb} role={},", role.as_str())).unwrap_or_default();
            print_indented(depth + 1, &format!("{other} (score={score},{role} id={})", c.id));
            self.print_locations(other, depth + 2);
            if self.is_recursive && visited.insert(other) {
                self.print_colocations(other, side, depth + 2, visited);
            }
        }
    }
}

fn print_indented(depth: usize, text: &str) {
    out!("{}{}{text}", "  ".repeat(depth), if depth == 0 { "" } else { "* " });
}
