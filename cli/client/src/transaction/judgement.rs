//! Judges whether the cluster has reached the goal of a command.

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::ops::Deref;

use rota_cib::constraint::Role;
use rota_cib::{Cib, Text};
use rota_edit::error::Error;
use rota_edit::failure_filter::FailureFilter;
use rota_edit::goal::{Goal, Intended, Placement};
use rota_status::evaluation::Evaluator;
use rota_status::{FencingReport, SchedulerContext, Status};
use rota_types::strip_instance_suffix;

use super::verify::{StateBeforeCommand, fenced_message};
use crate::host::clock::now;
use crate::status_view::{Instance, StatusView, matching_instances};

/// How the cluster's state after the wait differs from what the command requested.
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

/// The cluster before and after a command.
pub struct Observation<'a> {
    /// The state before the command.
    pub before: &'a StateBeforeCommand<'a>,
    /// The present CIB, with its history.
    pub cib: Cib,
    /// The present status.
    pub status: Status,
}

/// Describes where the goal's resources run, any fencing of their previous nodes, and the services that were lost.
///
/// # Errors
/// When the goal is not reached. The message includes the scheduler's reason, if any.
pub fn judge(goal: &Goal, observation: Observation<'_>) -> Result<Vec<String>, Error> {
    let Observation { before, cib, status } = observation;
    let is_new =
        |one: &&FencingReport| before.fenced.as_ref().is_some_and(|known| !known.contains(one));
    let fenced: Vec<Text> =
        status.fencing_history.iter().filter(is_new).map(|one| one.target.0.clone()).collect();
    let scheduler_context = status.scheduler_context.clone();
    let view = StatusView::new(cib, Some(status));
    // A view costs a pass over the whole CIB, and most commands that succeed do not need this one.
    let view_before = LazyCell::new(|| StatusView::new(before.cib.clone(), None));
    let command = CommandCheck { goal, view_before: &view_before };
    let lines = match goal {
        Goal::Settled => lost_service_lines(&view_before, &view),
        Goal::Drained(nodes) => {
            let lines = check_nodes_drained(&view, nodes, &fenced);
            [
                lines.map_err(|it| Error::Unsettled(it.to_string()))?,
                lost_service_lines(&view_before, &view),
            ]
            .concat()
        }
        Goal::Resources(..) | Goal::Placed { .. } => {
            command.verify(&view, &scheduler_context, &fenced)?
        }
    };
    check_forecast(before.cib, &view, &scheduler_context)?;
    Ok(lines)
}

/// Checks that the services are available which the change should have started, promoted or left running. Temporary
/// constraints may have restarted the latter.
fn check_forecast(
    before: &Cib,
    view: &StatusView,
    context: &SchedulerContext,
) -> Result<(), Error> {
    let evaluator = Evaluator::new(Some(context), view.now, rota_settings::system_zone());
    let down = evaluator.unavailable(&view.cib);
    if down.is_empty() {
        return Ok(());
    }
    let forecast =
        evaluator.change(before, Cib { config: view.cib.config.clone(), ..before.clone() });
    // A service that was down, and would have started anyway, is not the command's business.
    let anyway = evaluator.change(before, before.clone()).activated;
    let excused = &(&evaluator.unavailable(before) - &forecast.activated) | &anyway;
    let missing = down.difference(&excused).filter_map(|id| {
        let nodes = Vec::from_iter(forecast.providers.get(id)?.iter().map(Text::as_str)).join(", ");
        Some(format!(
            "{id} is unavailable. It would be available on {nodes} if no action or node had failed, and no agent had \
             changed a score   -> rota status {id}"
        ))
    });
    let missing = Vec::from_iter(missing);
    if missing.is_empty() { Ok(()) } else { Err(Error::Unsettled(missing.join("\n"))) }
}

/// Checks that nodes put in standby run no resources, since users power them off next. Returns a message for each of
/// those nodes that was fenced.
fn check_nodes_drained(
    view: &StatusView,
    nodes: &[Text],
    fenced: &[Text],
) -> Result<Vec<String>, UnmetGoal> {
    // A fence device leaves nothing running on the node that monitors it.
    let mut services = view.instances().filter(|one| !one.agent.starts_with("stonith:"));
    let left = services.find_map(|one| {
        let node = one.nodes.iter().find(|node| nodes.contains(node))?;
        Some(UnmetGoal::NodeNotEmpty {
            node: node.clone(),
            instance: one.full_id.clone(),
            id: one.id.clone(),
            is_managed: one.managed,
        })
    });
    let hosts: BTreeSet<&Text> = fenced.iter().filter(|host| nodes.contains(host)).collect();
    let render = |host| format!("{host} was fenced meanwhile   -> rota history {host}");
    left.map_or_else(|| Ok(hosts.into_iter().map(render).collect()), Err)
}

/// A line for each service that ran before and runs nowhere now, or has lost its primary.
fn lost_service_lines(before: &StatusView, current: &StatusView) -> Vec<String> {
    let matching_ids = |view: &StatusView, predicate: fn(&Instance) -> bool| -> BTreeSet<Text> {
        let services = view.instances().filter(|one| !one.agent.starts_with("stonith:"));
        services.filter(|one| predicate(one)).map(|one| one.id.clone()).collect()
    };
    let no_longer =
        |predicate| &matching_ids(before, predicate) - &matching_ids(current, predicate);
    let stopped = no_longer(Instance::is_active);
    let demoted = &no_longer(|one| one.is_active() && one.role == Role::Promoted) - &stopped;
    let render = |id, state| format!("{id} {state} now   -> rota resource why {id}");
    let stopped = stopped.into_iter().map(|id| render(id, "is not running anywhere"));
    stopped.chain(demoted.into_iter().map(|id| render(id, "is not promoted anywhere"))).collect()
}

/// The line for a resource that is active on no online node.
fn inactive_line(view: &StatusView, id: &str, instances: &[&Instance]) -> String {
    let left = instances
        .iter()
        .find_map(|one| view.report.as_ref()?.scheduler_context.left_running_reason(&one.id));
    left.map_or_else(|| format!("{id} is stopped."), |left| format!("{id}: {left}"))
}

/// A line for each stopped member of a partly running group.
fn stopped_member_lines(all: &[&Instance]) -> Vec<String> {
    let running: BTreeSet<&Text> =
        all.iter().filter(|one| one.is_active()).map(|one| &one.id).collect();
    let stopped =
        all.iter().map(|one| &one.id).filter(|id| !running.is_empty() && !running.contains(id));
    let render = |id| format!("{id} is stopped   -> rota resource why {id}");
    BTreeSet::from_iter(stopped).into_iter().map(render).collect()
}

/// Why resources are stopped or unmanaged, by id.
pub fn explain_stops(cib: &Cib, report: &Status) -> Vec<(Text, String)> {
    let plan = Evaluator::new(Some(&report.scheduler_context), now(), rota_settings::system_zone())
        .transition(cib);
    plan.blocked_reasons.iter().map(|stuck| (stuck.resource.clone(), stuck.to_line())).collect()
}

/// A completed command whose effect is to be verified, with the cluster state before it.
struct CommandCheck<'a> {
    goal: &'a Goal,
    view_before: &'a dyn Deref<Target = StatusView>,
}

impl CommandCheck<'_> {
    fn verify(
        &self,
        view: &StatusView,
        scheduler_context: &SchedulerContext,
        fenced: &[Text],
    ) -> Result<Vec<String>, Error> {
        if let Some(left) = self.left_running_error(view, scheduler_context) {
            return Err(Error::Unsettled(left));
        }
        let failures = self.new_failure_lines(view);
        let with_failures = |unmet: UnmetGoal| {
            Error::Unsettled([vec![unmet.to_string()], failures.clone()].concat().join("\n"))
        };
        // The reasons cost a scheduler run, and only an error message shows them.
        let with_reasons = |_| {
            let reasons = view.report.as_ref().map(|report| explain_stops(&view.cib, report));
            self.verify_resources(view, &reasons.unwrap_or_default())
        };
        let found =
            self.verify_resources(view, &[]).or_else(with_reasons).map_err(with_failures)?;
        Ok([found, failures, self.fenced_host_lines(view, fenced), self.newly_blocked_lines(view)]
            .concat())
    }

    /// Describes where each target resource runs, or fails if one is not in the intended state.
    fn verify_resources(
        &self,
        view: &StatusView,
        reasons: &[(Text, String)],
    ) -> Result<Vec<String>, UnmetGoal> {
        let mut lines = Vec::new();
        for id in &self.target_resources(view) {
            let instances = matching_instances(view, id);
            for one in &instances {
                let reason = reasons.iter().find(|(known, _)| *known == one.full_id);
                let reason = match reason {
                    // Skip the scheduler's reason here: "disabled" would not explain why the resource is still active.
                    _ if one.is_active()
                        && (one.blocked || one.failed && self.stops_resources()) =>
                    {
                        format!("   -> rota status {}", one.id)
                    }
                    _ if one.is_active() && !one.managed => {
                        format!(": it is unmanaged there   -> rota resource why {}", one.id)
                    }
                    Some((_, reason)) => format!(": {reason}"),
                    None => String::new(),
                };
                if let Some(problem) = self.instance_problem(one, &instances) {
                    return Err(UnmetGoal::WrongState {
                        instance: one.full_id.clone(),
                        state: problem,
                        hint: reason,
                    });
                }
            }
            if let Some(problem) = self.placement_problem(view, id) {
                return Err(problem);
            }
            // Deduplicate, since group members share a node.
            let locations: BTreeSet<&str> =
                instances.iter().flat_map(|one| &one.nodes).map(Text::as_str).collect();
            lines.push(match locations.is_empty() {
                true => inactive_line(view, id, &instances),
                false => format!("{id} runs on {}.", Vec::from_iter(locations).join(", ")),
            });
            lines.extend(stopped_member_lines(&instances));
            let promoted = instances.iter().filter(|one| one.role == Role::Promoted);
            let locations: BTreeSet<&str> =
                promoted.flat_map(|one| &one.nodes).map(Text::as_str).collect();
            if !locations.is_empty() {
                lines
                    .push(format!("{id} is promoted on {}.", Vec::from_iter(locations).join(", ")));
            } else if strip_instance_suffix(id) == id.as_str()
                && instances.iter().any(|one| one.promotable && one.is_active())
            {
                // Only report a missing promotion, because many agents set promotion scores in a later monitor.
                lines.push(format!("{id} is not promoted anywhere   -> rota resource why {id}"));
            }
        }
        Ok(lines)
    }

    /// An error message if a departed node left a resource running that should stop. Operation history does not show
    /// this.
    fn left_running_error(
        &self,
        view: &StatusView,
        scheduler_context: &SchedulerContext,
    ) -> Option<String> {
        let named = if self.stops_resources() { self.target_resources(view) } else { Vec::new() };
        let mut all = named.iter().flat_map(|id| matching_instances(view, id));
        all.find_map(|one| {
            Some(format!("{}: {}", one.id, scheduler_context.left_running_reason(&one.id)?))
        })
    }

    /// A message for each node that ran a target resource and was fenced during the wait.
    fn fenced_host_lines(&self, view: &StatusView, fenced: &[Text]) -> Vec<String> {
        let named = self.target_resources(view);
        let ran_on = |host: &&Text| {
            named.iter().any(|id| self.active_nodes(self.view_before, id).contains(*host))
        };
        let hosts: BTreeSet<&Text> = fenced.iter().filter(ran_on).collect();
        hosts.into_iter().map(|host| fenced_message(host)).collect()
    }

    /// A line for each new failure, even if the resource recovered on another node.
    fn new_failure_lines(&self, view: &StatusView) -> Vec<String> {
        let named = self.target_resources(view);
        let ids: BTreeSet<&str> = named
            .iter()
            .flat_map(|id| matching_instances(view, id))
            .map(|one| one.id.as_str())
            .collect();
        let mut lines = BTreeSet::new();
        for state in &view.cib.status.nodes {
            let node = state.uname.as_str();
            let filter = FailureFilter { resource: None, node: Some(node), operation: None };
            let is_old = |one| filter.failures_on_nodes(&self.view_before.cib).any(|it| it == one);
            let new = filter
                .failures_on_nodes(&view.cib)
                .filter(|one| ids.contains(one.0) && !is_old(*one));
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
    fn newly_blocked_lines(&self, view: &StatusView) -> Vec<String> {
        let moves = matches!(self.goal, Goal::Placed { .. });
        let was = |id: &Text| self.view_before.instances().any(|one| one.id == *id && one.blocked);
        let new = view.instances().filter(|one| moves && one.blocked && !was(&one.id));
        new.map(|one| format!("{0} was blocked meanwhile   -> rota status {0}", one.id)).collect()
    }

    fn target_resources(&self, view: &StatusView) -> Vec<Text> {
        let ids = match self.goal {
            Goal::Resources(ids, _) => ids.as_slice(),
            Goal::Placed { resource, .. } => std::slice::from_ref(resource),
            Goal::Settled | Goal::Drained(_) => &[],
        };
        ids.iter().flat_map(|id| self.present_resources(id, view)).collect()
    }

    /// A resource, or the members of a removed group or clone.
    fn present_resources(&self, id: &str, view: &StatusView) -> Vec<Text> {
        if !matching_instances(view, id).is_empty() {
            return vec![id.into()];
        }
        let mut all = Vec::from_iter(
            matching_instances(self.view_before, id).into_iter().map(|one| one.id.clone()),
        );
        all.dedup();
        all.retain(|id| !matching_instances(view, id).is_empty());
        all
    }

    /// Whether the command should stop its resources.
    fn stops_resources(&self) -> bool {
        matches!(self.goal, Goal::Resources(_, Intended::Stopped))
    }

    fn instance_problem(&self, instance: &Instance, all: &[&Instance]) -> Option<String> {
        let nodes = || instance.nodes.iter().map(Text::as_str).collect::<Vec<_>>().join(", ");
        // An enabled or restarted resource must run, even if its parent is disabled.
        let must_run = matches!(self.goal, Goal::Resources(_, Intended::Running));
        let must_stop = self.stops_resources() || (instance.is_disabled() && !must_run);
        if instance.failed || instance.blocked {
            let state = if instance.blocked { "is blocked" } else { "has failed" };
            return Some(if instance.is_active() {
                format!("{state} on {}", nodes())
            } else {
                state.into()
            });
        }
        // Do not treat a pending action as success: the instance counts as active, but the action may still fail.
        if let Some((task, node)) = instance.pending.as_ref().filter(|(task, _)| task != "monitor")
        {
            return Some(format!("has not finished its {task} on {node}"));
        }
        // One active instance is enough, because a clone need not run on every node.
        let running = all.iter().any(|other| other.id == instance.id && other.is_active());
        match running {
            true if must_stop && instance.is_active() => Some(format!("still runs on {}", nodes())),
            false if !must_stop && (instance.managed || must_run) => {
                Some("does not run".to_owned())
            }
            _ => None,
        }
    }

    /// Why a moved or banned resource is not on the intended nodes, if so.
    fn placement_problem(&self, view: &StatusView, id: &str) -> Option<UnmetGoal> {
        let current = self.active_nodes(view, id);
        let list = current.iter().map(|node| node.as_str()).collect::<Vec<_>>().join(", ");
        let list = if list.is_empty() { "no node".to_owned() } else { list };
        let Goal::Placed { placement, .. } = self.goal else { return None };
        match placement {
            Placement::On(target) if !current.contains(target) => {
                Some(UnmetGoal::NotOnTarget { id: id.into(), target: target.clone(), nodes: list })
            }
            Placement::NotOn(node) if current.contains(node) => {
                Some(UnmetGoal::OnBannedNode { id: id.into(), node: node.clone() })
            }
            Placement::Elsewhere if current == self.active_nodes(self.view_before, id) => {
                Some(UnmetGoal::NotMoved { id: id.into(), nodes: list })
            }
            Placement::On(_) | Placement::NotOn(_) | Placement::Elsewhere => None,
        }
    }

    /// The nodes where a resource is active. If the goal places its promoted role, only those where it is promoted.
    fn active_nodes<'v>(&self, view: &'v StatusView, id: &str) -> BTreeSet<&'v Text> {
        let promoted = matches!(self.goal, Goal::Placed { role: Role::Promoted, .. });
        let has_role = |one: &&Instance| !promoted || one.role == Role::Promoted;
        matching_instances(view, id)
            .into_iter()
            .filter(has_role)
            .flat_map(|one| &one.nodes)
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use rota_scheduler::status_tree::{CollectiveInfo, Group};

    use super::*;
    use crate::status_view::ResourceStatus;
    use rota_edit::{Context, EditRequest};

    /// `web` as its history has it: started on n1 or failed there.
    fn sample_view(role: &str, rc: i32) -> StatusView {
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
        StatusView::new(rota_cib::xml::read(xml.as_bytes()).unwrap(), None)
    }

    #[test]
    fn unmanaged_resource_is_reported_as_the_reason_for_not_stopping() {
        let xml = r#"<cib validate-with="pacemaker-3.9"><configuration><crm_config/><nodes/><resources>
            <primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/></resources></configuration></cib>"#;
        let mut view = StatusView::new(rota_cib::xml::read(xml.as_bytes()).unwrap(), None);
        let web = Instance {
            id: "web".into(),
            full_id: "web".into(),
            nodes: vec!["n1".into()],
            managed: false,
            ..Instance::default()
        };
        view.snapshot.resources = vec![ResourceStatus::Primitive(web)];
        let reasons = [("web".into(), "it is disabled".to_owned())];
        let command = CommandCheck {
            goal: &Goal::resources(["web"], Intended::Stopped),
            view_before: &&view,
        };
        let message = command.verify_resources(&view, &reasons).unwrap_err().to_string();
        assert!(
            message.contains("it is unmanaged there") && !message.contains("disabled"),
            "{message}"
        );
    }

    #[test]
    fn members_of_a_group_run_on_one_node_together() {
        let mut view = sample_view("Started", 0);
        let web = view.instances().next().cloned().unwrap();
        let address = Instance { id: "ip".into(), full_id: "ip".into(), ..web.clone() };
        let whole = CollectiveInfo { id: "front".into(), ..CollectiveInfo::default() };
        let group = Group { whole, members: vec![address, web] };
        view.snapshot.resources = vec![ResourceStatus::Group(group)];
        let verify = |view: &StatusView| {
            CommandCheck { goal: &Goal::configured("front"), view_before: &view }
                .verify_resources(view, &[])
        };
        assert_eq!(verify(&view), Ok(vec!["front runs on n1.".to_owned()]));

        // A member that a refresh finds stopped must be reported.
        let Some(ResourceStatus::Group(group)) = view.snapshot.resources.first_mut() else {
            panic!("it is one")
        };
        group.members[1] = Instance { id: "web".into(), managed: false, ..Instance::default() };
        let lines = verify(&view).unwrap();
        assert_eq!(lines, ["front runs on n1.", "web is stopped   -> rota resource why web"]);
    }

    #[test]
    fn standby_reports_resources_that_run_nowhere() {
        let (running, mut stopped) = (sample_view("Started", 0), sample_view("Started", 0));
        let web = Instance { id: "web".into(), ..Instance::default() };
        stopped.snapshot.resources = vec![ResourceStatus::Primitive(web)];
        assert_eq!(
            lost_service_lines(&running, &stopped),
            ["web is not running anywhere now   -> rota resource why web"]
        );
        assert!(
            lost_service_lines(&running, &running).is_empty()
                && lost_service_lines(&stopped, &stopped).is_empty()
        );
    }

    #[test]
    fn only_new_failures_are_reported() {
        let (healthy, failed) = (sample_view("Started", 0), sample_view("Started", 1));
        let render = |before: &StatusView| {
            CommandCheck { goal: &Goal::configured("web"), view_before: &before }
                .new_failure_lines(&failed)
        };
        assert_eq!(render(&healthy), ["start of web failed on n1 meanwhile   -> rota status web"]);
        assert!(render(&failed).is_empty());
    }

    #[test]
    fn fencing_of_the_previous_node_is_reported() {
        let (before, current) = (sample_view("Started", 0), sample_view("Stopped", 0));
        let command = CommandCheck {
            goal: &Goal::resources(["web"], Intended::Stopped),
            view_before: &&before,
        };
        assert_eq!(command.fenced_host_lines(&current, &["n2".into()]), [""; 0]);
        let message = command.fenced_host_lines(&current, &["n1".into(), "n1".into()]);
        assert!(
            message.len() == 1 && message[0].starts_with("n1, where it ran, was fenced"),
            "{message:?}"
        );
    }

    #[test]
    fn standby_reports_that_its_node_was_fenced() {
        let message = check_nodes_drained(
            &sample_view("Started", 0),
            &["n2".into()],
            &["n1".into(), "n2".into()],
        );
        assert_eq!(message, Ok(vec!["n2 was fenced meanwhile   -> rota history n2".to_owned()]));
    }

    /// Cases: enabling a member of a disabled group, enabling in maintenance, and deleting an unmanaged resource.
    #[test]
    fn unreached_target_state_is_an_error() {
        let mut stopped = sample_view("Stopped", 0);
        edit_instance(&mut stopped, |web| web.nodes.clear());
        assert_eq!(verify_command("enable web --wait", &stopped).unwrap_err(), "web does not run");
        assert_eq!(verify_command("restart web", &stopped).unwrap_err(), "web does not run");
        edit_instance(&mut stopped, |web| web.managed = false);
        assert_eq!(verify_command("enable web --wait", &stopped).unwrap_err(), "web does not run");
        assert_eq!(
            verify_command("disable web --wait", &stopped),
            Ok(vec!["web is stopped.".to_owned()])
        );
        let mut running = sample_view("Started", 0);
        edit_instance(&mut running, |web| web.managed = false);
        let message = verify_command("delete web --wait", &running).unwrap_err();
        assert!(message.starts_with("web still runs on n1: it is unmanaged"), "{message}");
    }

    #[test]
    fn standby_fails_while_resources_remain_on_the_node() {
        let mut current = sample_view("Started", 0);
        let left = |current: &StatusView, nodes: &[&str]| {
            check_nodes_drained(current, &Vec::from_iter(nodes.iter().map(Text::new)), &[]).is_err()
        };
        assert!(left(&current, &["n2", "n1"]) && !left(&current, &["n2"]));
        edit_instance(&mut current, |web| web.managed = false);
        let message = check_nodes_drained(&current, &["n1".into()], &[]).unwrap_err().to_string();
        assert!(message.starts_with("n1 still runs web: it is unmanaged there"), "{message}");
        edit_instance(&mut current, |web| web.nodes.clear());
        assert!(!left(&current, &["n1", "n2"]));
    }

    #[test]
    fn resource_left_running_by_a_departed_node_is_reported() {
        let current = sample_view("Stopped", 0);
        let mut scheduler_context = SchedulerContext::default();
        let command = CommandCheck {
            goal: &Goal::resources(["web"], Intended::Stopped),
            view_before: &&current,
        };
        assert_eq!(command.left_running_error(&current, &scheduler_context), None);
        scheduler_context
            .left_running
            .insert("n2".into(), current.cib.status.nodes[0].history.to_vec());
        let message = command.left_running_error(&current, &scheduler_context).unwrap();
        assert!(message.starts_with("web: n2 left the cluster without stopping it"), "{message}");
    }

    #[test]
    fn unnamed_cleanup_checks_previously_failed_resources() {
        let (healthy, failed) = (sample_view("Started", 0), sample_view("Started", 1));
        let judge =
            |before, line, current| verify_since(before, &format!("cleanup {line}"), current);
        assert_eq!(judge(&failed, "--wait", &failed), Err("web has failed on n1".to_owned()));
        assert_eq!(judge(&failed, "node=n1", &healthy), Ok(vec!["web runs on n1.".to_owned()]));
        assert_eq!(judge(&failed, "node=n2", &failed), Ok(Vec::new()));
        assert_eq!(judge(&failed, "operation=monitor", &failed), Ok(Vec::new()));
        assert!(judge(&failed, "operation=start interval=0", &failed).is_err());
        assert_eq!(judge(&failed, "operation=start interval=5s", &failed), Ok(Vec::new()));
        assert_eq!(judge(&healthy, "--wait", &healthy), Ok(Vec::new()));
        assert!(verify_since(&failed, "failcount reset", &failed).is_err());
    }

    #[test]
    fn pending_start_does_not_count_as_running() {
        let mut current = sample_view("Started", 0);
        edit_instance(&mut current, |web| web.pending = Some(("start".into(), "n1".into())));
        assert_eq!(
            verify_command("move web n1", &current).unwrap_err(),
            "web has not finished its start on n1"
        );
    }

    fn edit_instance(view: &mut StatusView, edit: impl FnOnce(&mut Instance)) {
        let Some(ResourceStatus::Primitive(web)) = view.snapshot.resources.first_mut() else {
            panic!("there is web");
        };
        edit(web);
    }

    fn verify_command(line: &str, current: &StatusView) -> Result<Vec<String>, String> {
        verify_since(&sample_view("Started", 0), line, current)
    }

    /// Judges a `rota resource` command by the goal that its handler returns.
    fn verify_since(
        view_before: &StatusView,
        line: &str,
        current: &StatusView,
    ) -> Result<Vec<String>, String> {
        let words =
            Vec::from_iter(format!("resource {line} --force").split(' ').map(str::to_owned));
        let agents = crate::agents::HostAgents::default();
        let context = Context {
            cib: &view_before.cib,
            agents: &agents,
            local_node: None,
            now: now(),
            scheduler_context: None,
            zone: &rota_cib::zone::UTC,
            softdog_device: || None,
        };
        let (_, goal) = EditRequest::parse(&words).unwrap().run_with_goal(&context).unwrap();
        CommandCheck { goal: &goal, view_before: &view_before }
            .verify_resources(current, &[])
            .map_err(|unmet| unmet.to_string())
    }

    #[test]
    fn result_reflects_the_actual_resource_state() {
        let running = sample_view("Started", 0);
        assert_eq!(
            verify_command("enable web --wait", &running),
            Ok(vec!["web runs on n1.".to_owned()])
        );
        assert_eq!(verify_command("move web n1", &running), Ok(vec!["web runs on n1.".to_owned()]));
        assert_eq!(
            verify_command("move web n2", &running),
            Err("web is not on n2, but on n1".to_owned())
        );
        assert_eq!(
            verify_command("move web", &running),
            Err("web did not move, and runs on n1".to_owned())
        );
        assert_eq!(verify_command("disable web", &running), Err("web still runs on n1".to_owned()));
        assert_eq!(
            verify_command("update web ip=1", &sample_view("Stopped", 0)).unwrap_err(),
            "web still runs on n1"
        );
        assert_eq!(
            verify_command("enable web", &sample_view("Started", 1)).unwrap_err(),
            "web has failed on n1"
        );
    }
}
