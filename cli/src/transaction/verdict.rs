//! Checks after `--wait` whether resources reached the state that the command intended.

use std::collections::BTreeSet;

use rota_cib::constraint::Role;
use rota_cib::{Cib, Text};
use rota_ids::leaf;
use rota_status::{FencingReport, Restraint, StatusReport};

use crate::client::Client;
use crate::edit::failed::Meant;
use crate::error::Error;
use crate::host::clock::now;
use crate::view::{Instance, View, meant};

/// How the settled cluster differs from what the command requested.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
enum UnmetGoal {
    #[error(
        "{node} still runs {instance}{}   -> rota status {id}",
        if *is_managed { "" } else { ": it is unmanaged there" }
    )]
    NodeNotEmpty { node: Text, instance: Text, id: Text, is_managed: bool },
    #[error("{instance} {state}{hint}")]
    WrongState { instance: Text, state: String, hint: String },
    #[error("{id} is not on {target}, but on {nodes}")]
    NotOnTarget { id: Text, target: Text, nodes: String },
    #[error("{id} is still on {node}")]
    OnBannedNode { id: Text, node: Text },
    #[error("{id} did not move, and runs on {nodes}")]
    NotMoved { id: Text, nodes: String },
}

/// The state before a command.
pub struct Before<'c> {
    /// The CIB that the command was evaluated on.
    pub cib: &'c Cib,
    /// The fencing history, if known.
    pub fenced: Option<Vec<FencingReport>>,
}

/// Prints the result of [`found`].
///
/// # Errors
/// As [`found`].
pub fn check(client: &mut Client, words: &[String], before: &Before<'_>) -> Result<(), Error> {
    found(client, words, before)?.iter().for_each(|line| out!("{line}"));
    Ok(())
}

/// Describes where the named resources run, and any fencing of their previous nodes.
///
/// # Errors
/// When a resource is not in the intended state. The message includes the scheduler's reason, if any.
pub fn found(
    client: &mut Client,
    words: &[String],
    before: &Before<'_>,
) -> Result<Vec<String>, Error> {
    // Options may precede the command.
    let is_word = |word: &&String| !word.starts_with('-');
    let mut said = words.iter().filter(is_word);
    let (Some(area), Some(verb)) = (said.next(), said.next()) else { return Ok(Vec::new()) };
    let rest: Vec<&String> =
        said.chain(words.iter().filter(|word| word.starts_with('-'))).collect();
    let empties = area == "node" && verb == "standby";
    if !matches!(area.as_str(), "resource" | "stonith") && !empties {
        return Ok(Vec::new());
    }
    let words: Vec<&str> = rest.into_iter().map(String::as_str).collect();
    let cib = client.cib()?;
    let report = client.status()?;
    let reasons = reasons(&cib, &report);
    let is_new =
        |one: &&FencingReport| before.fenced.as_ref().is_some_and(|known| !known.contains(one));
    let fenced: Vec<Text> =
        report.fencing_history.iter().filter(is_new).map(|one| one.target.0.clone()).collect();
    if empties {
        let own = report.via.to_string();
        let view = View::new(cib, Some(report));
        let lines = emptied(&view, &words, &own, &fenced)
            .map_err(|unmet| Error::Unsettled(unmet.to_string()))?;
        return Ok([lines, lost(&View::new(before.cib.clone(), None), &view)].concat());
    }
    let restraint = report.restraint.clone();
    let view = View::new(cib, Some(report));
    let asked = Asked { verb, words: &words, before: &View::new(before.cib.clone(), None) };
    if let Some(left) = asked.left_running(&view, &restraint) {
        return Err(Error::Unsettled(left));
    }
    let failures = asked.failed_meanwhile(&view);
    let with_failures = |unmet: UnmetGoal| {
        Error::Unsettled([vec![unmet.to_string()], failures.clone()].concat().join("\n"))
    };
    let mut found = asked.judge(&view, &reasons).map_err(with_failures)?;
    found.extend(failures);
    found.extend(asked.paid(&view, &fenced));
    found.extend(asked.left_blocked(&view));
    Ok(found)
}

/// Checks that the nodes of `node standby` run no resources, since users power them off next. Returns a line for each
/// that was fenced.
fn emptied(
    view: &View,
    words: &[&str],
    own: &str,
    fenced: &[Text],
) -> Result<Vec<String>, UnmetGoal> {
    let named: Vec<&str> = words.iter().copied().filter(|word| !word.starts_with('-')).collect();
    let is_meant = |node: &Text| match named.as_slice() {
        [] => words.contains(&"--all") || *node == own,
        named => named.contains(&node.as_str()),
    };
    // A fence device leaves nothing running on the node that monitors it.
    let mut services = view.instances().filter(|one| !one.agent.starts_with("stonith:"));
    let left = services.find_map(|one| {
        let node = one.nodes.iter().find(|node| is_meant(node))?;
        Some(UnmetGoal::NodeNotEmpty {
            node: node.clone(),
            instance: one.full_id.clone(),
            id: one.id.clone(),
            is_managed: one.managed,
        })
    });
    let hosts: BTreeSet<&Text> = fenced.iter().filter(|host| is_meant(host)).collect();
    let said = |host| format!("{host} was fenced meanwhile   -> rota history {host}");
    left.map_or_else(|| Ok(hosts.into_iter().map(said).collect()), Err)
}

/// A line for each service that ran before and runs nowhere now, or has lost its primary.
fn lost(before: &View, now: &View) -> Vec<String> {
    let those = |view: &View, is_so: fn(&Instance) -> bool| -> BTreeSet<Text> {
        let services = view.instances().filter(|one| !one.agent.starts_with("stonith:"));
        services.filter(|one| is_so(one)).map(|one| one.id.clone()).collect()
    };
    let gone = |is_so| &those(before, is_so) - &those(now, is_so);
    let stopped = gone(Instance::is_active);
    let demoted = &gone(|one| one.is_active() && one.role == Role::Promoted) - &stopped;
    let said = |id, what| format!("{id} {what} now   -> rota resource why {id}");
    let stopped = stopped.into_iter().map(|id| said(id, "is not running anywhere"));
    stopped.chain(demoted.into_iter().map(|id| said(id, "is not promoted anywhere"))).collect()
}

/// The line for a resource that is active on no online node.
fn inactive(view: &View, id: &str, instances: &[&Instance]) -> String {
    let left =
        instances.iter().find_map(|one| view.report.as_ref()?.restraint.left_running(&one.id));
    left.map_or_else(|| format!("{id} is stopped."), |left| format!("{id}: {left}"))
}

/// A line for each stopped member of a partly running group.
fn stopped_members(all: &[&Instance]) -> Vec<String> {
    let running: BTreeSet<&Text> =
        all.iter().filter(|one| one.is_active()).map(|one| &one.id).collect();
    let stopped =
        all.iter().map(|one| &one.id).filter(|id| !running.is_empty() && !running.contains(id));
    let said = |id| format!("{id} is stopped   -> rota resource why {id}");
    BTreeSet::from_iter(stopped).into_iter().map(said).collect()
}

/// The message for a node that was fenced while the command waited.
pub fn was_fenced(host: &str) -> String {
    format!("{host}, where it ran, was fenced meanwhile   -> rota history {host}")
}

/// Why resources are stopped or unmanaged, by id.
pub fn reasons(cib: &Cib, report: &StatusReport) -> Vec<(Text, String)> {
    let options = report.restraint.clone().into_options(rota_settings::system_zone());
    let plan = rota_policy::plan(cib, now(), &options);
    plan.stuck.iter().map(|stuck| (stuck.resource.clone(), stuck.line())).collect()
}

/// The command to check.
struct Asked<'a> {
    verb: &'a str,
    words: &'a [&'a str],
    before: &'a View,
}

impl Asked<'_> {
    /// A line for each resource, or what is wrong with one.
    fn judge(&self, view: &View, reasons: &[(Text, String)]) -> Result<Vec<String>, UnmetGoal> {
        let mut lines = Vec::new();
        for id in &self.named(view) {
            let instances = meant(view, id);
            for one in &instances {
                let why = reasons.iter().find(|(known, _)| *known == one.full_id);
                let why = match why {
                    // Being disabled does not explain why a resource is still active.
                    _ if one.is_active() && (one.blocked || one.failed && self.ends_it()) => {
                        format!("   -> rota status {}", one.id)
                    }
                    _ if one.is_active() && !one.managed => {
                        format!(": it is unmanaged there   -> rota resource why {}", one.id)
                    }
                    Some((_, why)) => format!(": {why}"),
                    None => String::new(),
                };
                if let Some(wrong) = self.wrong(one, &instances) {
                    return Err(UnmetGoal::WrongState {
                        instance: one.full_id.clone(),
                        state: wrong,
                        hint: why,
                    });
                }
            }
            if let Some(wrong) = self.misplaced(view, id) {
                return Err(wrong);
            }
            // Deduplicate, since group members share a node.
            let places: BTreeSet<&str> =
                instances.iter().flat_map(|one| &one.nodes).map(Text::as_str).collect();
            lines.push(match places.is_empty() {
                true => inactive(view, id, &instances),
                false => format!("{id} runs on {}.", Vec::from_iter(places).join(", ")),
            });
            lines.extend(stopped_members(&instances));
            let promoted = instances.iter().filter(|one| one.role == Role::Promoted);
            let places: BTreeSet<&str> =
                promoted.flat_map(|one| &one.nodes).map(Text::as_str).collect();
            if !places.is_empty() {
                lines.push(format!("{id} is promoted on {}.", Vec::from_iter(places).join(", ")));
            } else if leaf(id) == id.as_str()
                && instances.iter().any(|one| one.promotable && one.is_active())
            {
                // Not an error: many agents set promotion scores only in a later monitor.
                lines.push(format!("{id} is not promoted anywhere   -> rota resource why {id}"));
            }
        }
        Ok(lines)
    }

    /// A resource that should stop but was left running by a departed node, which no history shows.
    fn left_running(&self, view: &View, restraint: &Restraint) -> Option<String> {
        let named = if self.ends_it() { self.named(view) } else { Vec::new() };
        let mut all = named.iter().flat_map(|id| meant(view, id));
        all.find_map(|one| Some(format!("{}: {}", one.id, restraint.left_running(&one.id)?)))
    }

    /// A line for each host that a resource was on and that was fenced meanwhile.
    fn paid(&self, view: &View, fenced: &[Text]) -> Vec<String> {
        let named = self.named(view);
        let places: BTreeSet<&Text> =
            named.iter().flat_map(|id| self.places(self.before, id)).collect();
        let hosts = places.into_iter().filter(|host| fenced.contains(host));
        hosts.map(|host| was_fenced(host)).collect()
    }

    /// A line for each new failure, even if the resource recovered on another node.
    fn failed_meanwhile(&self, view: &View) -> Vec<String> {
        let named = self.named(view);
        let ids: BTreeSet<&str> =
            named.iter().flat_map(|id| meant(view, id)).map(|one| one.id.as_str()).collect();
        let mut lines = BTreeSet::new();
        for state in &view.cib.status.nodes {
            let node = state.uname.as_str();
            let here = Meant { resource: None, node: Some(node), operation: None };
            let old = Vec::from_iter(here.on_nodes(&self.before.cib));
            let new =
                here.on_nodes(&view.cib).filter(|one| ids.contains(one.0) && !old.contains(one));
            lines.extend(new.map(|(id, record)| {
                format!(
                    "{} of {id} failed on {node} meanwhile   -> rota status {id}",
                    record.operation
                )
            }));
        }
        lines.into_iter().collect()
    }

    /// A line for each resource that became blocked during a move or ban.
    fn left_blocked(&self, view: &View) -> Vec<String> {
        let moves = matches!(self.verb, "move" | "move-with-constraint" | "ban");
        let was = |id: &Text| self.before.instances().any(|one| one.id == *id && one.blocked);
        let new = view.instances().filter(|one| moves && one.blocked && !was(&one.id));
        new.map(|one| format!("{0} was blocked meanwhile   -> rota status {0}", one.id)).collect()
    }

    /// The command's resources: all arguments if it accepts several, otherwise the first.
    fn named(&self, view: &View) -> Vec<Text> {
        let words = self.words.iter().copied().filter(|word| !word.starts_with('-'));
        let known = words.flat_map(|word| self.stands_for(word, view));
        let several = matches!(self.verb, "enable" | "manage" | "unmanage") || self.ends_it();
        let named: Vec<Text> = known.take(if several { usize::MAX } else { 1 }).collect();
        self.retried(view).unwrap_or(named)
    }

    /// For a cleanup without a resource name, the resources whose failures matched.
    fn retried(&self, view: &View) -> Option<Vec<Text>> {
        let words =
            Vec::from_iter(self.words.iter().copied().filter(|word| !word.starts_with('-')));
        let (("cleanup" | "refresh", given) | ("failcount", ["reset", given @ ..])) =
            (self.verb, words.as_slice())
        else {
            return None;
        };
        let asked = Meant::read(given).ok().filter(|asked| asked.resource.is_none())?;
        let failed = asked.failed(&self.before.cib).into_iter();
        Some(failed.filter(|id| !meant(view, id).is_empty()).map(Text::from).collect())
    }

    /// Expands an argument: a resource, a tag's members, or the members of a removed group or clone.
    fn stands_for(&self, word: &str, view: &View) -> Vec<Text> {
        if !meant(view, word).is_empty() {
            return vec![word.into()];
        }
        let tags = &self.before.cib.config.tags;
        let tagged =
            tags.iter().filter(|tag| tag.id == word).flat_map(|tag| &tag.references).cloned();
        let inside = meant(self.before, word).into_iter().map(|one| one.id.clone());
        let mut all: Vec<Text> = tagged.chain(inside).collect();
        all.dedup();
        all.retain(|id| !meant(view, id).is_empty());
        all
    }

    /// Whether the command should stop its resources.
    fn ends_it(&self) -> bool {
        matches!(self.verb, "disable" | "safe-disable" | "delete" | "remove")
    }

    fn wrong(&self, one: &Instance, all: &[&Instance]) -> Option<String> {
        let nodes = || one.nodes.iter().map(Text::as_str).collect::<Vec<_>>().join(", ");
        // An enabled or restarted resource must run, even if its parent is disabled.
        let must_run = matches!(self.verb, "enable" | "restart");
        let wants_it_off = self.ends_it() || (one.is_disabled() && !must_run);
        if one.failed || one.blocked {
            let what = if one.blocked { "is blocked" } else { "has failed" };
            return Some(if one.is_active() {
                format!("{what} on {}", nodes())
            } else {
                what.into()
            });
        }
        // A pending action counts as active, but may still fail.
        if let Some((task, node)) = one.pending.as_ref().filter(|(task, _)| task != "monitor") {
            return Some(format!("has not finished its {task} on {node}"));
        }
        // A clone need not run everywhere.
        let runs = all.iter().any(|other| other.id == one.id && other.is_active());
        match runs {
            true if wants_it_off && one.is_active() => Some(format!("still runs on {}", nodes())),
            false if !wants_it_off && (one.managed || must_run) => Some("does not run".to_owned()),
            _ => None,
        }
    }

    /// Why a moved or banned resource is not on the intended nodes, if so.
    fn misplaced(&self, view: &View, id: &str) -> Option<UnmetGoal> {
        let (now, before) = (self.places(view, id), self.places(self.before, id));
        let list = now.iter().map(|node| node.as_str()).collect::<Vec<_>>().join(", ");
        let list = if list.is_empty() { "no node".to_owned() } else { list };
        let target = self.words.iter().find(|word| view.node(word).is_some());
        let is_on = |name: &str| now.iter().any(|node| *node == name);
        match (self.verb, target) {
            ("move" | "move-with-constraint", Some(target)) if !is_on(target) => {
                Some(UnmetGoal::NotOnTarget {
                    id: id.into(),
                    target: Text::new(target),
                    nodes: list,
                })
            }
            ("ban", Some(target)) if is_on(target) => {
                Some(UnmetGoal::OnBannedNode { id: id.into(), node: Text::new(target) })
            }
            ("move" | "move-with-constraint" | "ban", None) if now == before => {
                Some(UnmetGoal::NotMoved { id: id.into(), nodes: list })
            }
            _ => None,
        }
    }

    /// The nodes where a resource is active, or with `--promoted` or `--master` promoted.
    fn places<'v>(&self, view: &'v View, id: &str) -> BTreeSet<&'v Text> {
        let promoted = self.words.iter().any(|word| matches!(*word, "--promoted" | "--master"));
        let counts = |one: &&Instance| !promoted || one.role == Role::Promoted;
        meant(view, id).into_iter().filter(counts).flat_map(|one| &one.nodes).collect()
    }
}

#[cfg(test)]
mod tests {
    use rota_policy::picture::{Group, Whole};

    use super::*;
    use crate::view::Shown;

    /// `web` as its history has it: started on n1 or failed there.
    fn view(role: &str, rc: i32) -> View {
        let xml = format!(
            r#"<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0"
                admin_epoch="0" have-quorum="1"><configuration><crm_config>
                <cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/>
                </cluster_property_set></crm_config>
                <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>
                <primitive id="web" class="ocf" provider="heartbeat" type="Dummy">
                <meta_attributes id="m"><nvpair id="m1" name="target-role" value="{role}"/>
                </meta_attributes></primitive></resources><constraints/></configuration><status>
                <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member"
                expected="member"><lrm id="1"><lrm_resources>
                <lrm_resource id="web" class="ocf" provider="heartbeat" type="Dummy">
                <lrm_rsc_op id="web_last_0" operation_key="web_start_0" operation="start" call-id="3"
                transition-key="1:1:0:x" transition-magic="0:{rc};1:1:0:x" rc-code="{rc}"
                op-status="0" interval="0"/></lrm_resource></lrm_resources></lrm></node_state>
                <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member"
                expected="member"/></status></cib>"#
        );
        View::new(rota_cib::xml::read(xml.as_bytes()).unwrap(), None)
    }

    #[test]
    fn unmanaged_resource_is_reported_as_the_reason_for_not_stopping() {
        let xml = r#"<cib validate-with="pacemaker-3.9"><configuration><crm_config/><nodes/><resources>
            <primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/></resources></configuration></cib>"#;
        let mut view = View::new(rota_cib::xml::read(xml.as_bytes()).unwrap(), None);
        let web = Instance {
            id: "web".into(),
            full_id: "web".into(),
            nodes: vec!["n1".into()],
            managed: false,
            ..Instance::default()
        };
        view.picture.resources = vec![Shown::Primitive(web)];
        let reasons = [("web".into(), "it is disabled".to_owned())];
        let asked = Asked { verb: "disable", words: &["web"], before: &view };
        let told = asked.judge(&view, &reasons).unwrap_err().to_string();
        assert!(told.contains("it is unmanaged there") && !told.contains("disabled"), "{told}");
    }

    #[test]
    fn members_of_a_group_run_on_one_node_together() {
        let mut view = view("Started", 0);
        let web = view.instances().next().cloned().unwrap();
        let address = Instance { id: "ip".into(), full_id: "ip".into(), ..web.clone() };
        let whole = Whole { id: "front".into(), ..Whole::default() };
        let group = Group { whole, members: vec![address, web] };
        view.picture.resources = vec![Shown::Group(group)];
        assert_eq!(judge("enable front", &view), Ok(vec!["front runs on n1.".to_owned()]));

        // A member that a refresh finds stopped must be reported.
        let Some(Shown::Group(group)) = view.picture.resources.first_mut() else {
            panic!("it is one")
        };
        group.members[1] = Instance { id: "web".into(), managed: false, ..Instance::default() };
        let lines = judge("refresh front", &view).unwrap();
        assert_eq!(lines, ["front runs on n1.", "web is stopped   -> rota resource why web"]);
    }

    #[test]
    fn standby_reports_resources_that_run_nowhere() {
        let (runs, mut stopped) = (view("Started", 0), view("Started", 0));
        let web = Instance { id: "web".into(), ..Instance::default() };
        stopped.picture.resources = vec![Shown::Primitive(web)];
        assert_eq!(
            lost(&runs, &stopped),
            ["web is not running anywhere now   -> rota resource why web"]
        );
        assert!(lost(&runs, &runs).is_empty() && lost(&stopped, &stopped).is_empty());
    }

    #[test]
    fn only_new_failures_are_reported() {
        let (well, failed) = (view("Started", 0), view("Started", 1));
        let said =
            |before| Asked { verb: "cleanup", words: &["web"], before }.failed_meanwhile(&failed);
        assert_eq!(said(&well), ["start of web failed on n1 meanwhile   -> rota status web"]);
        assert!(said(&failed).is_empty());
    }

    #[test]
    fn fencing_of_the_previous_node_is_reported() {
        let (before, now) = (view("Started", 0), view("Stopped", 0));
        let asked = Asked { verb: "disable", words: &["web"], before: &before };
        assert_eq!(asked.paid(&now, &["n2".into()]), [""; 0]);
        let told = asked.paid(&now, &["n1".into(), "n1".into()]);
        assert!(told.len() == 1 && told[0].starts_with("n1, where it ran, was fenced"), "{told:?}");
    }

    #[test]
    fn standby_reports_that_its_node_was_fenced() {
        let told = emptied(&view("Started", 0), &["n2"], "n1", &["n1".into(), "n2".into()]);
        assert_eq!(told, Ok(vec!["n2 was fenced meanwhile   -> rota history n2".to_owned()]));
    }

    /// Cases: enabling a member of a disabled group, enabling in maintenance, and deleting an unmanaged resource.
    #[test]
    fn unreached_target_state_is_an_error() {
        let mut stopped = view("Stopped", 0);
        change(&mut stopped, |web| web.nodes.clear());
        assert_eq!(judge("enable web --wait", &stopped).unwrap_err(), "web does not run");
        assert_eq!(judge("restart web", &stopped).unwrap_err(), "web does not run");
        change(&mut stopped, |web| web.managed = false);
        assert_eq!(judge("enable web --wait", &stopped).unwrap_err(), "web does not run");
        assert_eq!(judge("disable web --wait", &stopped), Ok(vec!["web is stopped.".to_owned()]));
        let mut runs = view("Started", 0);
        change(&mut runs, |web| web.managed = false);
        let told = judge("delete web --wait", &runs).unwrap_err();
        assert!(told.starts_with("web still runs on n1: it is unmanaged"), "{told}");
    }

    #[test]
    fn standby_fails_while_resources_remain_on_the_node() {
        let mut now = view("Started", 0);
        let left = |now: &View, words: &[&str]| emptied(now, words, "n1", &[]).is_err();
        assert!(left(&now, &["--wait"]) && left(&now, &["n2", "n1"]) && left(&now, &["--all"]));
        assert!(!left(&now, &["n2", "--wait=60"]));
        change(&mut now, |web| web.managed = false);
        let told = emptied(&now, &["n1"], "n2", &[]).unwrap_err().to_string();
        assert!(told.starts_with("n1 still runs web: it is unmanaged there"), "{told}");
        change(&mut now, |web| web.nodes.clear());
        assert!(!left(&now, &["--all"]));
    }

    #[test]
    fn resource_left_running_by_a_departed_node_is_reported() {
        let now = view("Stopped", 0);
        let mut restraint = Restraint::default();
        let asked = Asked { verb: "disable", words: &["web"], before: &now };
        assert_eq!(asked.left_running(&now, &restraint), None);
        restraint.left_behind.insert("n2".into(), now.cib.status.nodes[0].history.to_vec());
        let told = asked.left_running(&now, &restraint).unwrap();
        assert!(told.starts_with("web: n2 left the cluster without stopping it"), "{told}");
    }

    #[test]
    fn unnamed_cleanup_checks_previously_failed_resources() {
        let (well, failed) = (view("Started", 0), view("Started", 1));
        let judge = |before, words, now| {
            Asked { verb: "cleanup", words, before }
                .judge(now, &[])
                .map_err(|unmet| unmet.to_string())
        };
        assert_eq!(judge(&failed, &["--wait"], &failed), Err("web has failed on n1".to_owned()));
        assert_eq!(judge(&failed, &["node=n1"], &well), Ok(vec!["web runs on n1.".to_owned()]));
        assert_eq!(judge(&failed, &["node=n2"], &failed), Ok(Vec::new()));
        assert_eq!(judge(&failed, &["operation=monitor"], &failed), Ok(Vec::new()));
        assert!(judge(&failed, &["operation=start", "interval=0"], &failed).is_err());
        assert_eq!(judge(&failed, &["operation=start", "interval=5s"], &failed), Ok(Vec::new()));
        assert_eq!(judge(&well, &[], &well), Ok(Vec::new()));
        assert!(
            Asked { verb: "failcount", words: &["reset"], before: &failed }
                .judge(&failed, &[])
                .is_err()
        );
    }

    #[test]
    fn pending_start_does_not_count_as_running() {
        let mut now = view("Started", 0);
        change(&mut now, |web| web.pending = Some(("start".into(), "n1".into())));
        assert_eq!(judge("move web n1", &now).unwrap_err(), "web has not finished its start on n1");
    }

    fn change(view: &mut View, with: impl FnOnce(&mut Instance)) {
        let Some(Shown::Primitive(web)) = view.picture.resources.first_mut() else {
            panic!("there is web");
        };
        with(web);
    }

    fn judge(line: &str, now: &View) -> Result<Vec<String>, String> {
        let words: Vec<&str> = line.split(' ').collect();
        let before = &view("Started", 0);
        Asked { verb: words[0], words: &words[1..], before }
            .judge(now, &[])
            .map_err(|unmet| unmet.to_string())
    }

    #[test]
    fn result_reflects_the_actual_resource_state() {
        let runs = view("Started", 0);
        assert_eq!(judge("enable web --wait", &runs), Ok(vec!["web runs on n1.".to_owned()]));
        assert_eq!(judge("move web n1", &runs), Ok(vec!["web runs on n1.".to_owned()]));
        assert_eq!(judge("move web n2", &runs), Err("web is not on n2, but on n1".to_owned()));
        assert_eq!(judge("move web", &runs), Err("web did not move, and runs on n1".to_owned()));
        assert_eq!(judge("disable web", &runs), Err("web still runs on n1".to_owned()));
        assert_eq!(
            judge("update web ip=1", &view("Stopped", 0)).unwrap_err(),
            "web still runs on n1"
        );
        assert_eq!(judge("enable web", &view("Started", 1)).unwrap_err(), "web has failed on n1");
    }
}
