//! Constraints in the text layout of pcs 0.11.5, which configuration management tools parse.

use std::collections::BTreeMap;

use rota_cib::constraint::{Constraint, Location};
use rota_cib::rule::{Condition, Rule};
use rota_cib::rule_words::to_words;
use rota_cib::{Config, Score};
use rota_tree::Element;

use crate::document::schema::tree;
use crate::edit::work::Work;
use crate::error::UserError;

fn id(work: &Work<'_>, id: Option<&str>) -> String {
    note("id:", id.filter(|_| work.has("--full")))
}

fn note(label: &str, value: Option<impl std::fmt::Display>) -> String {
    value.map(|value| format!(" ({label}{value})")).unwrap_or_default()
}

pub(super) fn locations(
    work: &mut Work<'_>,
    is_wanted: impl Fn(&Location) -> bool,
    by_node: bool,
) -> Result<(), UserError> {
    let expired = super::show::expired(work);
    // For each heading: positive scores, negative scores and rules.
    let mut groups: BTreeMap<String, [String; 3]> = BTreeMap::new();
    for constraint in &work.config.constraints {
        let Constraint::Location(c) = constraint else { continue };
        if !is_wanted(c) {
            continue;
        }
        let members = c.rsc.iter().chain(c.sets.iter().flat_map(|set| &set.resources));
        let resource = match &c.rsc_pattern {
            Some(pattern) => format!("Resource pattern: {pattern}"),
            None => format!("Resource: {}", Vec::from_iter(members.cloned()).join(" ")),
        };
        let discovery = note("resource-discovery=", c.discovery.as_ref());
        if let Some(node) = &c.node {
            let (node, score) = (format!("Node: {node}"), c.score.unwrap_or(Score::ZERO));
            let (heading, item) = if by_node { (node, resource) } else { (resource, node) };
            let (role, id) =
                (note("role:", c.role.map(|role| role.as_str())), id(work, Some(&c.id)));
            groups.entry(heading).or_default()[usize::from(score < Score::ZERO)] +=
                &format!("      {item} (score:{score}){role}{discovery}{id}\n");
        } else {
            let mark = if expired.contains(&c.id) { " (expired)" } else { "" };
            let rules: String = c.rules.iter().map(|one| rule(work, one, mark, "      ")).collect();
            groups.entry(resource).or_default()[2] +=
                &format!("    Constraint{mark}: {}{discovery}\n{rules}", c.id);
        }
    }
    let titles = if by_node {
        ["Allowed to run", "Not allowed to run"]
    } else {
        ["Enabled on", "Disabled on"]
    };
    work.line("Location Constraints:");
    for (heading, lists) in groups {
        work.line(format!("  {heading}"));
        for (title, list) in titles.iter().zip(&lists).filter(|(_, list)| !list.is_empty()) {
            work.out.text += &format!("    {title}:\n{list}");
        }
        work.out.text += &lists[2];
    }
    Ok(())
}

fn rule(work: &Work<'_>, shown: &Rule, mark: &str, indent: &str) -> String {
    let options = [
        shown.boolean_op.map(|operator| format!(" boolean-op={}", operator.as_str())),
        shown.role.map(|role| format!(" role={}", role.as_str())),
        shown.score.map(|score| format!(" score={score}")),
        shown.score_attribute.as_ref().map(|name| format!(" score-attribute={name}")),
    ];
    let options: String = options.into_iter().flatten().collect();
    let conditions: String =
        shown.conditions.iter().map(|one| condition(work, one, &format!("{indent}  "))).collect();
    format!("{indent}Rule{mark}:{options}{}\n{conditions}", id(work, shown.id.as_deref()))
}

fn condition(work: &Work<'_>, shown: &Condition, indent: &str) -> String {
    let line =
        |words: &str, own: &str| format!("{indent}Expression:{words}{}\n", id(work, Some(own)));
    let words =
        format!(" {}", to_words(&Rule { conditions: vec![shown.clone()], ..Rule::default() }));
    let test = match shown {
        Condition::Rule(inner) => return rule(work, inner, "", indent),
        Condition::Attribute(test) => return line(&words, &test.id),
        Condition::Resource { id, .. } | Condition::Operation { id, .. } => {
            return line(&words, id);
        }
        Condition::Date(test) => test,
    };
    let (words, title, list) = match (&test.spec, &test.duration) {
        (Some(spec), _) => ("", "Date Spec", spec),
        (_, Some(duration)) => {
            (words.split_inclusive("duration").next().unwrap_or_default(), "Duration", duration)
        }
        (None, None) => return line(&words, &test.id),
    };
    let list = rota_tree::element(
        "",
        &Vec::from_iter(list.iter().map(|(name, value)| (name.as_str(), value.as_str()))),
    );
    format!(
        "{}{indent}  {title}:{}{}\n",
        line(words, &test.id),
        options(&list, &[]),
        id(work, list.get("id"))
    )
}

pub(super) fn orders(work: &mut Work<'_>) -> Result<(), UserError> {
    section(work, "Ordering Constraints:", "rsc_order", |c| {
        let side = |name: &str| {
            Vec::from_iter([c.get(&format!("{name}-action")), c.get(name)].into_iter().flatten())
                .join(" ")
        };
        let strength = match (c.get("kind"), c.get("score")) {
            (None, score @ Some(_)) => note("score:", score),
            (kind, _) => note("kind:", kind.or(Some("Mandatory"))),
        };
        let symmetry =
            if c.get("symmetrical") == Some("false") { " (non-symmetrical)" } else { "" };
        format!(
            "{} then {}{strength}{symmetry}{}",
            side("first"),
            side("then"),
            note("Options: require-all=", c.get("require-all"))
        )
    })
}

pub(super) fn colocations(work: &mut Work<'_>) -> Result<(), UserError> {
    section(work, "Colocation Constraints:", "rsc_colocation", |c| {
        let notes = ["score", "influence", "node-attribute", "rsc-role", "with-rsc-role"]
            .map(|name| note(&format!("{name}:"), c.get(name)));
        ["rsc", "with-rsc"].map(|name| c.get(name).unwrap_or_default()).join(" with ")
            + &notes.concat()
    })
}

pub(super) fn tickets(work: &mut Work<'_>) -> Result<(), UserError> {
    section(work, "Ticket Constraints:", "rsc_ticket", |c| {
        let subject = ["rsc-role", "rsc"];
        Vec::from_iter(subject.iter().filter_map(|name| c.get(name))).join(" ")
            + &options(c, &subject)
    })
}

/// The layout lists XML attributes, so it is written from the XML.
fn section(
    work: &mut Work<'_>,
    title: &str,
    name: &str,
    plain: fn(&Element) -> String,
) -> Result<(), UserError> {
    let root = tree(&Config { constraints: work.config.constraints.clone(), ..Config::default() });
    let all = root.children.iter().flat_map(|section| &section.children).filter(|c| c.name == name);
    let is_set = |child: &&Element| child.name == "resource_set";
    let (with_sets, simple): (Vec<_>, Vec<_>) =
        all.partition(|c| c.children.iter().any(|child| is_set(&child)));
    work.line(title);
    for c in simple {
        work.line(format!("  {}{}", plain(c), id(work, c.get("id"))));
    }
    if !with_sets.is_empty() {
        work.line("  Resource Sets:");
    }
    for c in with_sets {
        let sets = c.children.iter().filter(is_set).map(|set| {
            let members = Vec::from_iter(set.children.iter().filter_map(|member| member.get("id")));
            format!(" set {}{}{}", members.join(" "), options(set, &[]), id(work, set.get("id")))
        });
        let (sets, options) = (sets.collect::<String>(), options(c, &[]));
        let keyword = if options.is_empty() { "" } else { " setoptions" };
        work.line(format!("   {sets}{keyword}{options}{}", id(work, c.get("id"))));
    }
    Ok(())
}

/// ` name=value` for the other attributes, sorted.
fn options(element: &Element, except: &[&str]) -> String {
    let shown = element
        .attributes
        .iter()
        .filter(|(name, _)| name != "id" && !except.contains(&name.as_str()));
    BTreeMap::from_iter(shown.cloned())
        .iter()
        .map(|(name, value)| format!(" {name}={value}"))
        .collect()
}
