//! `--why`: whether resources run, and what in the configuration keeps them from it.

use super::super::args::Args;
use super::super::fail::Outcome;
use super::super::result;
use super::TOOL;
use crate::view::{Instance, View, meant};
use rota_tree::{Element, element};

/// One answer.
struct Answer {
    id: String,
    runs: bool,
    /// The node that was asked about.
    node: Option<String>,
    is_disabled: bool,
    is_managed: bool,
}

impl Answer {
    fn new(id: String, instances: &[&Instance], node: Option<&str>) -> Self {
        let is_there = |one: &Instance| match node {
            Some(node) => one.nodes.iter().any(|place| place == node),
            None => one.is_active(),
        };
        Self {
            id,
            runs: instances.iter().any(|one| is_there(one)),
            node: node.map(str::to_owned),
            is_disabled: instances.iter().all(|one| one.is_disabled()),
            is_managed: instances.iter().all(|one| one.managed),
        }
    }

    fn lines(&self) -> Vec<String> {
        let state = if self.runs { "is running" } else { "is not running" };
        let host = self.node.as_ref().map(|node| format!(" on host {node}")).unwrap_or_default();
        let mut lines = vec![format!("Resource {} {state}{host}", self.id)];
        if self.is_disabled {
            lines.push(format!("Configuration specifies '{}' should remain stopped", self.id));
        }
        if !self.is_managed {
            lines.push(format!(
                "Configuration prevents cluster from stopping or starting unmanaged '{}'",
                self.id
            ));
        }
        lines
    }

    fn xml(&self) -> Element {
        let mut check = element("check", &[("id", &self.id)]);
        if self.is_disabled {
            check.set("remain_stopped", "true");
        }
        if !self.is_managed {
            check.set("unmanaged", "true");
        }
        check
    }
}

/// Runs `--why`.
pub fn run(view: &View, args: &Args, words: &[String]) -> Outcome {
    let node = args.value("node");
    let answers: Vec<Answer> = match (args.value("resource"), node) {
        (Some(id), _) => {
            let found = meant(view, id);
            // Show a clone instance with its number.
            let shown = found.first().filter(|one| one.id == id && one.full_id != one.id);
            let shown = shown.map_or(id, |one| one.full_id.as_str()).to_owned();
            vec![Answer::new(shown, &found, node)]
        }
        (None, Some(name)) => {
            let here = view.instances().filter(|one| one.nodes.iter().any(|place| place == name));
            here.map(|one| Answer::new(one.full_id.to_string(), &[one], node)).collect()
        }
        (None, None) => {
            let each = view.picture.resources.iter().map(|resource| {
                Answer::new(resource.id().to_string(), &resource.instances(), None)
            });
            each.collect()
        }
    };
    if args.value("output-as") != Some("xml") {
        answers.iter().flat_map(Answer::lines).for_each(|line| out!("{line}"));
        return Ok(());
    }
    let mut root = result::begin(TOOL, words);
    let mut reason = element("reason", &[]);
    if let (Some(_), [answer]) = (args.value("resource"), answers.as_slice()) {
        if node.is_none() {
            reason.set("running", if answer.runs { "true" } else { "false" });
        }
        reason.children.push(answer.xml());
    } else {
        let mut resources = element("resources", &[]);
        for answer in &answers {
            let running = if answer.runs { "true" } else { "false" };
            let mut one = element("resource", &[("id", &answer.id), ("running", running)]);
            if let Some(host) = &answer.node {
                one.set("host", host);
            }
            one.children.push(answer.xml());
            resources.children.push(one);
        }
        reason.children.push(resources);
    }
    root.children.push(reason);
    result::end(root, 0, "")
}
