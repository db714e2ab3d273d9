//! Compares the `notify_…` meta attributes of each operation with Pacemaker's recorded graphs.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use rota_execution::transition::Task;
use rota_scheduler::{Options, plan};
use rota_test_programs::skip;
use rota_types::WallTime;

/// Meta attributes by operation key and node.
type NotifyVariablesByOp = BTreeMap<(String, String), BTreeMap<String, String>>;

fn recorded_suite_dir() -> Option<PathBuf> {
    skip::reference_data("sched-suite")
}

/// Attributes of an element as written on one line: `name="value" …`.
fn parse_attributes(line: &str) -> BTreeMap<String, String> {
    let mut found = BTreeMap::new();
    let mut rest = line;
    while let Some((before, after)) = rest.split_once("=\"") {
        let name = before.rsplit([' ', '\t']).next().unwrap_or(before).to_owned();
        let Some((value, further)) = after.split_once('"') else { break };
        found.insert(name, value.to_owned());
        rest = further;
    }
    found
}

fn filter_notify_variables(all: BTreeMap<String, String>) -> BTreeMap<String, String> {
    all.into_iter().filter(|(name, _)| name.starts_with("CRM_meta_notify_")).collect()
}

fn pacemaker_variables(text: &str) -> NotifyVariablesByOp {
    let mut variables = NotifyVariablesByOp::new();
    let mut op = None;
    for line in text.lines().map(str::trim_start) {
        if line.starts_with("<rsc_op ") {
            let at = parse_attributes(line);
            op = Some((at["operation_key"].clone(), at["on_node"].clone()));
        } else if line.starts_with("</rsc_op") || line.starts_with("<pseudo_event") {
            op = None;
        } else if line.starts_with("<attributes ")
            && let Some(key) = op.take()
        {
            let lists = filter_notify_variables(parse_attributes(line));
            if lists.contains_key("CRM_meta_notify_all_uname") {
                variables.insert(key, lists);
            }
        }
    }
    variables
}

fn rota_variables(path: &Path) -> NotifyVariablesByOp {
    let cib = rota_cib::xml::read(&std::fs::read(path).unwrap()).unwrap();
    let now = WallTime(cib.header.execution_date.unwrap_or(1_700_000_000));
    let plan = plan(&cib, now, &Options::default());
    let mut variables = NotifyVariablesByOp::new();
    for action in &plan.graph.actions {
        let (Task::Resource(op), Some(node)) = (&action.task, &action.node) else { continue };
        let meta = op.meta.iter().map(|(n, v)| (n.to_string(), v.to_string())).collect();
        let lists = filter_notify_variables(meta);
        // Recorded keys name the instance where it has no history yet.
        for name in std::iter::once(&op.key.resource).chain(&op.instance) {
            let key = format!("{name}_{}_{}", op.key.operation, op.interval);
            variables.insert((key, node.0.to_string()), lists.clone());
        }
    }
    variables
}

#[test]
fn notification_lists_match_pacemaker() {
    /// The number of operations whose lists all match. Raise it, never lower it.
    const MATCHES_MIN: usize = 384;
    let Some(dir) = recorded_suite_dir() else { return };
    let (mut equal, mut different, mut missing) = (0, Vec::new(), 0);
    let mut names: Vec<_> =
        std::fs::read_dir(dir.join("xml")).unwrap().flatten().map(|e| e.path()).collect();
    names.sort();
    for path in names {
        let name = path.file_stem().unwrap().to_string_lossy().into_owned();
        let wanted = pacemaker_variables(
            &std::fs::read_to_string(dir.join(format!("exp/{name}.exp"))).unwrap(),
        );
        if wanted.is_empty() {
            continue;
        }
        let found = rota_variables(&path);
        for (key, lists) in wanted {
            match found.get(&key) {
                // The graphs differ: that is counted elsewhere.
                None => missing += 1,
                Some(variables) if *variables == lists => equal += 1,
                Some(variables) => {
                    let at = lists.iter().find(|(n, v)| variables.get(*n) != Some(v));
                    let name_of =
                        at.map(|(n, v)| (n.clone(), v.clone(), variables.get(n).cloned()));
                    different.push(format!("{name}: {} on {}: {name_of:?}", key.0, key.1));
                }
            }
        }
    }
    println!("{equal} as recorded, {missing} not in both plans, {} different", different.len());
    for line in &different {
        println!("  {line}");
    }
    assert!(equal >= MATCHES_MIN, "{equal} are as recorded, {MATCHES_MIN} were");
}
