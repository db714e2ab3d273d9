//! The transition summary in `crm_simulate`'s format, with one line per node or resource.

use rota_cib::constraint::Role;

use crate::assign::Assignment;
use crate::model::{NodeIdx, NodeType, Requires, ResourceIdx, ResourceKind, Rsc};
use crate::schedule::actions::{ActionIdx, ActionKind, ActionReason, Actions};

/// The lines of "Transition Summary".
pub(crate) fn lines(world: &Assignment<'_>, acts: &Actions) -> Vec<String> {
    let mut out = Vec::new();
    // List the latest created action first.
    let mut fences: Vec<(ActionIdx, NodeIdx)> =
        acts.fence_by_node.iter().map(|(&nid, &aid)| (aid, nid)).collect();
    fences.sort_unstable_by(|a, b| b.cmp(a));
    for (fence, nid) in fences {
        let (node, act) = (&world.nodes[nid], &acts.acts[fence]);
        if act.optional {
            continue;
        }
        let action = act.details.as_ref().and_then(|e| e.fence).map_or("reboot", |f| f.as_str());
        let container = match (node.kind, node.container) {
            (NodeType::Guest, Some(c)) => format!(" (resource: {})", world.rscs[c].id),
            _ => String::new(),
        };
        let reason = act.reason.as_ref().map_or_else(String::new, |r| format!(" '{r}'"));
        out.push(format!("Fence ({action}) {}{container}{reason}", node.name));
    }
    let mut lines = Vec::new();
    let mut widths = ColumnWidths { name: 5, detail: 5 };
    for &rid in &world.assign_order {
        add_resource_lines(world, acts, rid, &mut lines);
    }
    // Widen each column to its longest entry; the name column gains two extra spaces whenever it grows.
    for line in &lines {
        if line.name.len() > widths.name {
            widths.name = line.name.len() + 2;
        }
        widths.detail = widths.detail.max(line.detail.len());
    }
    out.extend(lines.iter().map(|line| line.render(&widths)));
    out
}

/// Column widths of the summary.
struct ColumnWidths {
    name: usize,
    detail: usize,
}

fn add_resource_lines(
    world: &Assignment<'_>,
    acts: &Actions,
    rid: ResourceIdx,
    out: &mut Vec<SummaryLine>,
) {
    match &world.rscs[rid].kind {
        ResourceKind::Primitive => {
            out.extend(primitive_lines(world, acts, rid));
        }
        ResourceKind::Group { .. } | ResourceKind::Clone(_) => {
            for &child in &world.rscs[rid].children {
                add_resource_lines(world, acts, child, out);
            }
        }
        ResourceKind::Bundle(conf) => {
            for replica in &conf.replicas {
                for part in [replica.ip, Some(replica.container), replica.remote, replica.child]
                    .into_iter()
                    .flatten()
                {
                    add_resource_lines(world, acts, part, out);
                }
            }
        }
    }
}

struct SummaryLine {
    action: &'static str,
    name: String,
    detail: String,
    reason: Option<ActionReason>,
    blocked: bool,
}

impl SummaryLine {
    fn render(&self, widths: &ColumnWidths) -> String {
        let mut text = format!(
            "{:<8}   {:<nw$}   ( {:>dw$} )",
            self.action,
            self.name,
            self.detail,
            nw = widths.name,
            dw = widths.detail
        );
        match (&self.reason, self.blocked) {
            (Some(reason), true) => text.push_str(&format!("  due to {reason} (blocked)")),
            (Some(reason), false) => text.push_str(&format!("  due to {reason}")),
            (None, true) => text.push_str("  blocked"),
            (None, false) => {}
        }
        text
    }
}

/// Builds the summary lines of one primitive.
struct PrimitiveSummary<'w, 'c> {
    world: &'w Assignment<'c>,
    acts: &'w Actions,
    rid: ResourceIdx,
    rsc: &'w Rsc,
    assigned: Option<NodeIdx>,
    next_role: Role,
}

fn primitive_lines(world: &Assignment<'_>, acts: &Actions, rid: ResourceIdx) -> Vec<SummaryLine> {
    let rsc = &world.rscs[rid];
    let next_role = world.placement[rid].next_role.unwrap_or(Role::Stopped);
    let leaf = PrimitiveSummary {
        world,
        acts,
        rid,
        rsc,
        assigned: world.placement[rid].assigned,
        next_role,
    };
    if !rsc.is_managed() {
        return Vec::new();
    }
    let destination = world.placement[rid].assigned.filter(|_| next_role > Role::Stopped);
    match (leaf.current_node(destination), destination) {
        (None, None) => Vec::new(),
        (None, Some(target)) => leaf.start_line(target).into_iter().collect(),
        (Some(_), None) => leaf.stop_lines(),
        (Some(current), Some(target)) if current == target => {
            leaf.same_node_line(target).into_iter().collect()
        }
        (Some(current), Some(target)) => vec![leaf.move_line(current, target)],
    }
}

impl PrimitiveSummary<'_, '_> {
    fn node_name(&self, nid: NodeIdx) -> &str {
        self.world.nodes[nid].name.as_str()
    }

    fn find_action(&self, verb: ActionKind, node: NodeIdx) -> Option<ActionIdx> {
        self.acts.find(self.rid, verb, Some(node))
    }

    fn is_required(&self, aid: Option<ActionIdx>) -> bool {
        aid.is_some_and(|a| !self.acts.acts[a].optional)
    }

    fn is_runnable(&self, aid: Option<ActionIdx>) -> bool {
        aid.is_none_or(|a| self.acts.acts[a].runnable)
    }

    /// Builds a summary line that takes its reason and blocked state from the action `source`.
    fn line(&self, action: &'static str, detail: String, source: Option<ActionIdx>) -> SummaryLine {
        let act = source.map(|a| &self.acts.acts[a]);
        SummaryLine {
            action,
            name: self.rsc.id.to_string(),
            detail,
            reason: act.and_then(|a| a.reason.clone()),
            blocked: act.is_some_and(|a| !a.runnable),
        }
    }

    /// The current node to report. If the resource is active on several nodes, uses the one it stays on, else the
    /// first.
    fn current_node(&self, destination: Option<NodeIdx>) -> Option<NodeIdx> {
        let rsc = self.rsc;
        let source = rsc.migration_source.filter(|s| {
            destination.is_some() && rsc.running_on.len() <= 2 && rsc.running_on.contains(s)
        });
        let stays = destination.filter(|&target| {
            let start = self.find_action(ActionKind::Start, target);
            rsc.running_on.contains(&target) && start.is_none_or(|s| self.acts.acts[s].optional)
        });
        // For a resource that does not require fencing, prefer a clean node.
        let needs_fencing = matches!(rsc.meta.requires, Requires::Fencing | Requires::Unfencing);
        let is_clean =
            |&n: &NodeIdx| self.world.presence[n].online && !self.world.presence[n].unclean;
        let clean = rsc.running_on.iter().copied().find(is_clean).filter(|_| !needs_fencing);
        source.or(stays).or(clean).or(rsc.running_on.first().copied())
    }

    /// The current role to report. A newly started instance shows as Unpromoted, but as Started if another member of
    /// its group has an explicit role.
    fn role(&self) -> Role {
        let (world, rsc) = (self.world, self.rsc);
        let more = |&m: &ResourceIdx| {
            let member = &world.rscs[m];
            member.role > Role::Started
                && !(member.role == Role::Unpromoted && member.role_implied_by_start)
        };
        let grouped = rsc
            .parent
            .is_some_and(|p| world.rscs[p].is_group() && world.rscs[p].children.iter().any(more));
        match rsc.role {
            Role::Stopped => Role::Started,
            Role::Unpromoted if !rsc.promotable || (rsc.role_implied_by_start && grouped) => {
                Role::Started
            }
            role => role,
        }
    }

    /// Formats a node with the role of a promotable instance, such as "Promoted node1", or as just "node1".
    fn role_and_node(&self, nid: NodeIdx) -> String {
        match self.role() {
            role @ (Role::Promoted | Role::Unpromoted) => {
                format!("{} {}", role.as_str(), self.node_name(nid))
            }
            Role::Started | Role::Stopped => self.node_name(nid).to_owned(),
        }
    }

    /// Formats a role change as "Promoted -> Unpromoted node1", or only the role if it does not change.
    fn format_role_change(&self, nid: NodeIdx) -> String {
        let (now, next) = (self.role(), self.next_role);
        if now == next {
            return self.role_and_node(nid);
        }
        format!("{} -> {} {}", now.as_str(), next.as_str(), self.node_name(nid))
    }

    fn start_line(&self, target: NodeIdx) -> Option<SummaryLine> {
        let start = self.find_action(ActionKind::Start, target);
        if self.next_role != Role::Promoted {
            let mut line = self.line("Start", self.node_name(target).to_owned(), start);
            line.reason = line.reason.filter(|_| line.blocked);
            return self.is_required(start).then_some(line);
        }
        let promote = self.find_action(ActionKind::Promote, target);
        let start_blocked = !self.is_runnable(start);
        if !self.is_runnable(promote) && !start_blocked {
            let mut line = self.line("Start", self.node_name(target).to_owned(), promote);
            line.blocked = false;
            return Some(line);
        }
        let source = if start_blocked { start } else { promote.or(start) };
        Some(self.line(
            "Promote",
            format!("Stopped -> Promoted {}", self.node_name(target)),
            source,
        ))
    }

    fn stop_lines(&self) -> Vec<SummaryLine> {
        let one = |&nid: &NodeIdx| {
            let mut line =
                self.line("Stop", self.role_and_node(nid), self.find_action(ActionKind::Stop, nid));
            if line.reason.is_none() && self.assigned.is_none() {
                line.reason = Some(ActionReason::NodeAvailability);
            }
            line
        };
        self.rsc.running_on.iter().map(one).collect()
    }

    /// Reports a stop for a resource whose start is blocked.
    fn stop_only_line(&self, nid: NodeIdx, cause: Option<ActionIdx>) -> SummaryLine {
        let mut line = self.line("Stop", self.role_and_node(nid), cause);
        line.blocked = !self.is_runnable(self.find_action(ActionKind::Stop, nid));
        line
    }

    fn move_line(&self, current: NodeIdx, target: NodeIdx) -> SummaryLine {
        let (start, stop) = (
            self.find_action(ActionKind::Start, target),
            self.find_action(ActionKind::Stop, current),
        );
        if !self.is_runnable(start) {
            return self.stop_only_line(current, start);
        }
        let (from, to) = (self.node_name(current), self.node_name(target));
        let detail = match (self.role(), self.next_role) {
            (Role::Started | Role::Stopped, Role::Started | Role::Stopped) => {
                format!("{from} -> {to}")
            }
            (now, next) if now == next => format!("{from} -> {to} {}", next.as_str()),
            (now, next) => {
                format!("{} {from} -> {} {to}", now.as_str(), next.as_str())
            }
        };
        let is_scheduled =
            |&a: &ActionIdx| self.acts.acts[a].runnable && !self.acts.acts[a].optional;
        if self.acts.find_all(self.rid, ActionKind::MigrateFrom).iter().any(is_scheduled) {
            self.line("Migrate", detail, start)
        } else if self.rsc.has_failed() {
            self.line("Recover", detail, stop)
        } else {
            self.line("Move", detail, stop)
        }
    }

    fn same_node_line(&self, target: NodeIdx) -> Option<SummaryLine> {
        let (start, stop) = (
            self.find_action(ActionKind::Start, target),
            self.find_action(ActionKind::Stop, target),
        );
        let strays = |&other: &NodeIdx| {
            other != target && self.is_required(self.find_action(ActionKind::Stop, other))
        };
        let stray = self.rsc.running_on.iter().copied().find(strays);
        if let Some(other) = stray.filter(|_| stop.is_none() && self.rsc.has_failed()) {
            return Some(self.line(
                "Recover",
                self.role_and_node(target),
                self.find_action(ActionKind::Stop, other),
            ));
        }
        if !self.is_required(start) && !self.is_required(stop) {
            return self.role_change_line(target);
        }
        if !self.is_runnable(start) && (!self.is_required(start) || self.is_required(stop)) {
            return Some(self.stop_only_line(target, start));
        }
        if self.rsc.start_pending && self.is_required(start) && !self.is_required(stop) {
            return Some(self.line("Start", self.node_name(target).to_owned(), start));
        }
        if self.rsc.is_blocked() || !self.is_runnable(stop) {
            let mut line = self.line("Stop", self.role_and_node(target), stop);
            line.blocked = true;
            return Some(line);
        }
        let action = if self.rsc.has_failed() { "Recover" } else { "Restart" };
        let mut line = self.line(action, self.format_role_change(target), start);
        // A recovery shows no reason, except a definition change of a promoted instance.
        let is_shown = |cause: &ActionReason| {
            self.rsc.role == Role::Promoted && *cause == ActionReason::DefinitionChanged
        };
        line.reason = line.reason.filter(|cause| !self.rsc.has_failed() || is_shown(cause));
        Some(line)
    }

    fn role_change_line(&self, target: NodeIdx) -> Option<SummaryLine> {
        let (promote, demote) = (
            self.find_action(ActionKind::Promote, target),
            self.find_action(ActionKind::Demote, target),
        );
        let down = || format!("Promoted -> Unpromoted {}", self.node_name(target));
        if self.is_required(demote) && self.next_role == Role::Promoted {
            if !self.is_runnable(promote) {
                return Some(self.line("Demote", down(), promote));
            }
            let mut line = self.line("Re-promote", self.role_and_node(target), demote);
            line.reason = None;
            return Some(line);
        }
        if self.is_required(demote) {
            return Some(self.line("Demote", down(), demote));
        }
        let reload = self.find_action(ActionKind::Reload, target);
        if self.is_required(reload) {
            return Some(self.line("Reload", self.format_role_change(target), reload));
        }
        let promotes = self.is_required(promote) && self.rsc.role != Role::Promoted;
        promotes.then(|| self.line("Promote", self.format_role_change(target), promote))
    }
}
