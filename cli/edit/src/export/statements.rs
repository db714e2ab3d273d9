//! Describes one element as commands that can be compared with those of another version.

use rota_cib::change::Item;
use rota_cib::nvset::NvSet;
use rota_cib::resource::{Primitive, Resource};
use rota_cib::{Config, Text};

use super::super::desired::script::split_commands;
use super::{export_bundle, export_clone, export_config, export_group, operation_args};

/// A command, with its secrets.
#[derive(Clone)]
pub(in super::super) struct Statement {
    /// The id of the value or operation that the command sets, if it sets only one.
    pub id: Option<Text>,
    pub words: Vec<String>,
}

/// The commands for an element, without those for its members. With `by_value`, each value has its own command. `None`
/// if commands cannot express the element.
pub(in super::super) fn statements(item: &Item, by_value: bool) -> Option<Vec<Statement>> {
    let whole = parse(&export(item, false))?;
    let values = |command: &[&str], sets: &[NvSet]| -> Vec<Statement> {
        let pairs = sets.iter().flat_map(|set| &set.pairs);
        let statements = pairs.filter_map(|pair| {
            let value = format!("{}={}", pair.name.as_ref()?, pair.value.as_ref()?);
            Some(statement(pair.id.as_ref(), command, vec![value]))
        });
        statements.collect()
    };
    Some(match item {
        Item::Properties(set) => values(&["property", "set"], std::slice::from_ref(set)),
        Item::Node(node) => [
            values(&["node", "attribute", &node.uname], &node.attributes),
            values(&["node", "utilization", &node.uname], &node.utilization),
        ]
        .concat(),
        Item::Resource(resource) if by_value => {
            let id = resource.id();
            let meta = values(&["resource", "meta", id], resource.meta());
            let mut all = parse(&export(item, true))?;
            if let Resource::Primitive(primitive) = resource {
                all.truncate(1);
                all.extend(values(&["resource", "update", id], &primitive.parameters));
                all.extend(values(&["resource", "utilization", id], &primitive.utilization));
                all.extend(primitive.operations.ops.iter().map(|op| {
                    statement(Some(&op.id), &["resource", "op", "add", id], operation_args(op))
                }));
            }
            [all, meta].concat()
        }
        _ => whole,
    })
}

fn statement(id: Option<&Text>, command: &[&str], args: Vec<String>) -> Statement {
    let command = ["rota"].iter().chain(command).map(|word| (*word).to_owned());
    Statement { id: id.cloned(), words: command.chain(args).collect() }
}

/// The exported lines of an element. A `bare` resource has no values or operations.
fn export(item: &Item, is_bare: bool) -> Vec<String> {
    let mut item = item.clone();
    if let Item::Resource(resource) = &mut item
        && is_bare
    {
        resource.meta_mut().clear();
        for Primitive { parameters, utilization, operations, .. } in resource.primitives_mut() {
            (*parameters, *utilization, *operations) = Default::default();
        }
    }
    match item {
        Item::Resource(Resource::Group(group)) => export_group(&group, true),
        Item::Resource(Resource::Clone(clone)) => export_clone(&clone, true),
        Item::Resource(Resource::Bundle(bundle)) => export_bundle(&bundle, true),
        other => {
            let mut alone = Config::default();
            other.add_to(&mut alone);
            export_config(&alone, true)
        }
    }
}

/// `None` if a line is the comment for a part that is not exported.
fn parse(lines: &[String]) -> Option<Vec<Statement>> {
    let parse_line = |line: &String| {
        let mut words = split_commands(line, &|_, _| Ok(String::new())).ok()?.pop()?.words;
        words.retain(|word| word != "--force" && word != "--");
        Some(Statement { id: None, words })
    };
    lines.iter().map(parse_line).collect()
}
