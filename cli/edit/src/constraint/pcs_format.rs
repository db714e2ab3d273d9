//! Constraints in the text layout of pcs 0.11.5, which configuration management tools parse.

use std::collections::BTreeMap;

use rota_cib::constraint::{Constraint, Location};
use rota_cib::dom::Element;
use rota_cib::rule::{Condition, Rule};
use rota_cib::rule_format::format_rule;
use rota_cib::{Config, Score};

use crate::document::schema::config_to_element;
use crate::error::UserError;
use crate::session::EditSession;

fn id_suffix(session: &EditSession<'_>, id: Option<&str>) -> String {
    annotation("id:", id.filter(|_| session.has_option("--full")))
}

fn annotation(label: &str, value: Option<impl std::fmt::Display>) -> String {
    value.map(|value| format!(" ({label}{value})")).unwrap_or_default()
}

pub(super) fn write_locations(
    session: &mut EditSession<'_>,
    is_selected: impl Fn(&Location) -> bool,
    by_node: bool,
) -> Result<(), UserError> {
    let expired = super::show::expired_location_ids(session);
    // Collect three text blocks per heading: positive scores, negative scores and rules.
    let mut groups: BTreeMap<String, [String; 3]> = BTreeMap::new();
    for constraint in &session.config.constraints {
        let Constraint::Location(c) = constraint else { continue };
        if !is_selected(c) {
            continue;
        }
        let members = c.rsc.iter().chain(c.sets.iter().flat_map(|set| &set.resources));
        let resource = match &c.rsc_pattern {
            Some(pattern) => format!("Resource pattern: {pattern}"),
            None => format!("Resource: {}", Vec::from_iter(members.cloned()).join(" ")),
        };
        let discovery = annotation("resource-discovery=", c.discovery.as_ref());
        if let Some(node) = &c.node {
            let (node, score) = (format!("Node: {node}"), c.score.unwrap_or(Score::ZERO));
            let (heading, item) = if by_node { (node, resource) } else { (resource, node) };
            let (role, id) = (
                annotation("role:", c.role.map(|role| role.as_str())),
                id_suffix(session, Some(&c.id)),
            );
            groups.entry(heading).or_default()[usize::from(score < Score::ZERO)] +=
                &format!("      {item} (score:{score}){role}{discovery}{id}\n");
        } else {
            let mark = if expired.contains(&c.id) { " (expired)" } else { "" };
            let rules: String =
                c.rules.iter().map(|one| render_rule(session, one, mark, "      ")).collect();
            groups.entry(resource).or_default()[2] +=
                &format!("    Constraint{mark}: {}{discovery}\n{rules}", c.id);
        }
    }
    let titles = if by_node {
        ["Allowed to run", "Not allowed to run"]
    } else {
        ["Enabled on", "Disabled on"]
    };
    session.write_line("Location Constraints:");
    for (heading, lists) in groups {
        session.write_line(format!("  {heading}"));
        for (title, list) in titles.iter().zip(&lists).filter(|(_, list)| !list.is_empty()) {
            session.outcome.text += &format!("    {title}:\n{list}");
        }
        session.outcome.text += &lists[2];
    }
    Ok(())
}

fn render_rule(session: &EditSession<'_>, rule: &Rule, mark: &str, indent: &str) -> String {
    let options = [
        rule.boolean_op.map(|operator| format!(" boolean-op={}", operator.as_str())),
        rule.role.map(|role| format!(" role={}", role.as_str())),
        rule.score.map(|score| format!(" score={score}")),
        rule.score_attribute.as_ref().map(|name| format!(" score-attribute={name}")),
    ];
    let options: String = options.into_iter().flatten().collect();
    let conditions: String = rule
        .conditions
        .iter()
        .map(|one| render_condition(session, one, &format!("{indent}  ")))
        .collect();
    format!("{indent}Rule{mark}:{options}{}\n{conditions}", id_suffix(session, rule.id.as_deref()))
}

fn render_condition(session: &EditSession<'_>, condition: &Condition, indent: &str) -> String {
    let line = |expression: &str, own_id: &str| {
        format!("{indent}Expression:{expression}{}\n", id_suffix(session, Some(own_id)))
    };
    let expression = format!(
        " {}",
        format_rule(&Rule { conditions: vec![condition.clone()], ..Rule::default() })
    );
    let test = match condition {
        Condition::Rule(inner) => return render_rule(session, inner, "", indent),
        Condition::Attribute(test) => return line(&expression, &test.id),
        Condition::Resource { id, .. } | Condition::Operation { id, .. } => {
            return line(&expression, id);
        }
        Condition::Date(test) => test,
    };
    let (expression, title, list) = match (&test.spec, &test.duration) {
        (Some(spec), _) => ("", "Date Spec", spec),
        (_, Some(duration)) => (
            expression.split_inclusive("duration").next().unwrap_or_default(),
            "Duration",
            duration,
        ),
        (None, None) => return line(&expression, &test.id),
    };
    let list = rota_cib::dom::element(
        "",
        &Vec::from_iter(list.iter().map(|(name, value)| (name.as_str(), value.as_str()))),
    );
    format!(
        "{}{indent}  {title}:{}{}\n",
        line(expression, &test.id),
        render_attributes(&list, &[]),
        id_suffix(session, list.get("id"))
    )
}

pub(super) fn write_orders(session: &mut EditSession<'_>) -> Result<(), UserError> {
    write_section(session, "Ordering Constraints:", "rsc_order", |c| {
        let side = |name: &str| {
            Vec::from_iter([c.get(&format!("{name}-action")), c.get(name)].into_iter().flatten())
                .join(" ")
        };
        let strength = match (c.get("kind"), c.get("score")) {
            (None, score @ Some(_)) => annotation("score:", score),
            (kind, _) => annotation("kind:", kind.or(Some("Mandatory"))),
        };
        let symmetry =
            if c.get("symmetrical") == Some("false") { " (non-symmetrical)" } else { "" };
        format!(
            "{} then {}{strength}{symmetry}{}",
            side("first"),
            side("then"),
            annotation("Options: require-all=", c.get("require-all"))
        )
    })
}

pub(super) fn write_colocations(session: &mut EditSession<'_>) -> Result<(), UserError> {
    write_section(session, "Colocation Constraints:", "rsc_colocation", |c| {
        let notes = ["score", "influence", "node-attribute", "rsc-role", "with-rsc-role"]
            .map(|name| annotation(&format!("{name}:"), c.get(name)));
        ["rsc", "with-rsc"].map(|name| c.get(name).unwrap_or_default()).join(" with ")
            + &notes.concat()
    })
}

pub(super) fn write_tickets(session: &mut EditSession<'_>) -> Result<(), UserError> {
    write_section(session, "Ticket Constraints:", "rsc_ticket", |c| {
        let subject = ["rsc-role", "rsc"];
        Vec::from_iter(subject.iter().filter_map(|name| c.get(name))).join(" ")
            + &render_attributes(c, &subject)
    })
}

/// Writes all constraints of one kind. It works from their XML, because pcs's layout lists XML attributes.
fn write_section(
    session: &mut EditSession<'_>,
    title: &str,
    name: &str,
    render_simple: fn(&Element) -> String,
) -> Result<(), UserError> {
    let root = config_to_element(&Config {
        constraints: session.config.constraints.clone(),
        ..Config::default()
    });
    let all = root.children.iter().flat_map(|section| &section.children).filter(|c| c.name == name);
    let is_set = |child: &&Element| child.name == "resource_set";
    let (with_sets, simple): (Vec<_>, Vec<_>) =
        all.partition(|c| c.children.iter().any(|child| is_set(&child)));
    session.write_line(title);
    for c in simple {
        session.write_line(format!("  {}{}", render_simple(c), id_suffix(session, c.get("id"))));
    }
    if !with_sets.is_empty() {
        session.write_line("  Resource Sets:");
    }
    for c in with_sets {
        let sets = c.children.iter().filter(is_set).map(|set| {
            let members = Vec::from_iter(set.children.iter().filter_map(|member| member.get("id")));
            format!(
                " set {}{}{}",
                members.join(" "),
                render_attributes(set, &[]),
                id_suffix(session, set.get("id"))
            )
        });
        let (sets, options) = (sets.collect::<String>(), render_attributes(c, &[]));
        let keyword = if options.is_empty() { "" } else { " setoptions" };
        session
            .write_line(format!("   {sets}{keyword}{options}{}", id_suffix(session, c.get("id"))));
    }
    Ok(())
}

/// Renders an element's attributes as sorted ` name=value` pairs, omitting `id` and those in `except`.
fn render_attributes(element: &Element, except: &[&str]) -> String {
    let shown = element
        .attributes
        .iter()
        .filter(|(name, _)| name != "id" && !except.contains(&name.as_str()));
    BTreeMap::from_iter(shown.cloned())
        .iter()
        .map(|(name, value)| format!(" {name}={value}"))
        .collect()
}
