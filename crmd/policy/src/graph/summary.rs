//! The transition summary in `crm_simulate`'s format, with one line per node or resource.

use rota_cib::constraint::Role;

use crate::act::actions::{ActionReason, Actions, Aid, Verb};
use crate::assign::Assignment;
use crate::model::{Kind, Nid, NodeSort, Requires, Rid, Rsc};

/// The lines of "Transition Summary".
pub(crate) fn lines(world: &Assignment<'_>, acts: &Actions) -> Vec<String> {
    let mut out = Vec::new();
    // List the latest created action first.
    let mut fences: Vec<(Aid, Nid)> = acts.fences.iter().map(|(&nid, &aid)| (aid, nid)).collect();
    fences.sort_unstable_by(|a, b| b.cmp(a));
    for (fence, nid) in fences {
        let (node, act) = (&world.nodes[nid], &acts.acts[fence]);
        if act.optional {
            continue;
        }
        let word = act.extra.as_ref().and_then(|e| e.fence).map_or("reboot", |f| f.as_str());
        let container = match (node.sort, node.container) {
            (NodeSort::Guest, Some(c)) => format!(" (resource: {})", world.rscs[c].id),
            _ => String::new(),
        };
        let reason = act.reason.as_ref().map_or_else(String::new, |r| format!(" '{r}'"));
        out.push(format!("Fence ({word}) {}{container}{reason}", node.name));
    }
    let mut lines = Vec::new();
    let mut widths = Widths { name: 5, detail: 5 };
    for &rid in &world.turns {
        resource(world, acts, rid, &mut lines);
    }
    // Columns fit the widest entry; names grow in steps.
    for line in &lines {
        if line.name.len() > widths.name {
            widths.name = line.name.len() + 2;
        }
        widths.detail = widths.detail.max(line.detail.len());
    }
    out.extend(lines.iter().map(|line| line.text(&widths)));
    out
}

/// Column widths of the summary.
struct Widths {
    name: usize,
    detail: usize,
}

fn resource(world: &Assignment<'_>, acts: &Actions, rid: Rid, out: &mut Vec<Line>) {
    match &world.rscs[rid].kind {
        Kind::Primitive => {
            out.extend(leaf(world, acts, rid));
        }
        Kind::Group { .. } | Kind::Clone(_) => {
            for &child in &world.rscs[rid].children {
                resource(world, acts, child, out);
            }
        }
        Kind::Bundle(conf) => {
            for replica in &conf.replicas {
                for part in [replica.ip, Some(replica.container), replica.remote, replica.child]
                    .into_iter()
                    .flatten()
                {
                    resource(world, acts, part, out);
                }
            }
        }
    }
}

struct Line {
    word: &'static str,
    name: String,
    detail: String,
    reason: Option<ActionReason>,
    blocked: bool,
}

impl Line {
    fn text(&self, widths: &Widths) -> String {
        let mut text = format!(
            "{:<8}   {:<nw$}   ( {:>dw$} )",
            self.word,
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
struct Leaf<'w, 'c> {
    world: &'w Assignment<'c>,
    acts: &'w Actions,
    rid: Rid,
    rsc: &'w Rsc,
    assigned: Option<Nid>,
    next_role: Role,
}

fn leaf(world: &Assignment<'_>, acts: &Actions, rid: Rid) -> Vec<Line> {
    let rsc = &world.rscs[rid];
    let next_role = world.choice[rid].next_role.unwrap_or(Role::Stopped);
    let leaf = Leaf { world, acts, rid, rsc, assigned: world.choice[rid].assigned, next_role };
    if !rsc.is_managed() {
        return Vec::new();
    }
    let there = world.choice[rid].assigned.filter(|_| next_role > Role::Stopped);
    match (leaf.here(there), there) {
        (None, None) => Vec::new(),
        (None, Some(t)) => leaf.comes(t).into_iter().collect(),
        (Some(_), None) => leaf.goes(),
        (Some(h), Some(t)) if h == t => leaf.stays(t).into_iter().collect(),
        (Some(h), Some(t)) => vec![leaf.moves(h, t)],
    }
}

impl Leaf<'_, '_> {
    fn name(&self, nid: Nid) -> &str {
        self.world.nodes[nid].name.as_str()
    }

    fn find(&self, verb: Verb, node: Nid) -> Option<Aid> {
        self.acts.find(self.rid, verb, Some(node))
    }

    fn required(&self, aid: Option<Aid>) -> bool {
        aid.is_some_and(|a| !self.acts.acts[a].optional)
    }

    fn runnable(&self, aid: Option<Aid>) -> bool {
        aid.is_none_or(|a| self.acts.acts[a].runnable)
    }

    /// A line with the reason of an action.
    fn line(&self, word: &'static str, detail: String, source: Option<Aid>) -> Line {
        let act = source.map(|a| &self.acts.acts[a]);
        Line {
            word,
            name: self.rsc.id.to_string(),
            detail,
            reason: act.and_then(|a| a.reason.clone()),
            blocked: act.is_some_and(|a| !a.runnable),
        }
    }

    /// The current node to report. Of several, the first is used unless the resource stays on one of them.
    fn here(&self, there: Option<Nid>) -> Option<Nid> {
        let rsc = self.rsc;
        let source = rsc
            .migration_source
            .filter(|s| there.is_some() && rsc.running_on.len() <= 2 && rsc.running_on.contains(s));
        let stays = there.filter(|&t| {
            let start = self.find(Verb::Start, t);
            rsc.running_on.contains(&t) && start.is_none_or(|s| self.acts.acts[s].optional)
        });
        // For a resource that does not require fencing, prefer a clean node.
        let proof = matches!(rsc.meta.requires, Requires::Fencing | Requires::Unfencing);
        let is_clean = |&n: &Nid| self.world.presence[n].online && !self.world.presence[n].unclean;
        let clean = rsc.running_on.iter().copied().find(is_clean).filter(|_| !proof);
        source.or(stays).or(clean).or(rsc.running_on.first().copied())
    }

    /// The current role to report. A newly started instance shows as Unpromoted, but as Started if another member of
    /// its group has an explicit role.
    fn role(&self) -> Role {
        let (world, rsc) = (self.world, self.rsc);
        let more = |&m: &Rid| {
            let member = &world.rscs[m];
            member.role > Role::Started && !(member.role == Role::Unpromoted && member.just_started)
        };
        let grouped = rsc
            .parent
            .is_some_and(|p| world.rscs[p].is_group() && world.rscs[p].children.iter().any(more));
        match rsc.role {
            Role::Stopped => Role::Started,
            Role::Unpromoted if !rsc.promotable || (rsc.just_started && grouped) => Role::Started,
            role => role,
        }
    }

    /// "Promoted node1", "node1".
    fn at(&self, nid: Nid) -> String {
        match self.role() {
            role @ (Role::Promoted | Role::Unpromoted) => {
                format!("{} {}", role.as_str(), self.name(nid))
            }
            Role::Started | Role::Stopped => self.name(nid).to_owned(),
        }
    }

    /// Formats a role change as "Promoted -> Unpromoted node1", or only the role if it does not change.
    fn turns(&self, nid: Nid) -> String {
        let (now, next) = (self.role(), self.next_role);
        if now == next {
            return self.at(nid);
        }
        format!("{} -> {} {}", now.as_str(), next.as_str(), self.name(nid))
    }

    fn comes(&self, t: Nid) -> Option<Line> {
        let start = self.find(Verb::Start, t);
        if self.next_role != Role::Promoted {
            let mut line = self.line("Start", self.name(t).to_owned(), start);
            line.reason = line.reason.filter(|_| line.blocked);
            return self.required(start).then_some(line);
        }
        let promote = self.find(Verb::Promote, t);
        let start_blocked = !self.runnable(start);
        if !self.runnable(promote) && !start_blocked {
            let mut line = self.line("Start", self.name(t).to_owned(), promote);
            line.blocked = false;
            return Some(line);
        }
        let source = if start_blocked { start } else { promote.or(start) };
        Some(self.line("Promote", format!("Stopped -> Promoted {}", self.name(t)), source))
    }

    fn goes(&self) -> Vec<Line> {
        let one = |&nid: &Nid| {
            let mut line = self.line("Stop", self.at(nid), self.find(Verb::Stop, nid));
            if line.reason.is_none() && self.assigned.is_none() {
                line.reason = Some(ActionReason::NodeAvailability);
            }
            line
        };
        self.rsc.running_on.iter().map(one).collect()
    }

    /// Reports a stop for a resource whose start is blocked.
    fn only_stops(&self, nid: Nid, why: Option<Aid>) -> Line {
        let mut line = self.line("Stop", self.at(nid), why);
        line.blocked = !self.runnable(self.find(Verb::Stop, nid));
        line
    }

    fn moves(&self, h: Nid, t: Nid) -> Line {
        let (start, stop) = (self.find(Verb::Start, t), self.find(Verb::Stop, h));
        if !self.runnable(start) {
            return self.only_stops(h, start);
        }
        let (from, to) = (self.name(h), self.name(t));
        let detail = match (self.role(), self.next_role) {
            (Role::Started | Role::Stopped, Role::Started | Role::Stopped) => {
                format!("{from} -> {to}")
            }
            (now, next) if now == next => format!("{from} -> {to} {}", next.as_str()),
            (now, next) => {
                format!("{} {from} -> {} {to}", now.as_str(), next.as_str())
            }
        };
        let pulls = |&a: &Aid| self.acts.acts[a].runnable && !self.acts.acts[a].optional;
        if self.acts.all(self.rid, Verb::MigrateFrom).iter().any(pulls) {
            self.line("Migrate", detail, start)
        } else if self.rsc.has_failed() {
            self.line("Recover", detail, stop)
        } else {
            self.line("Move", detail, stop)
        }
    }

    fn stays(&self, t: Nid) -> Option<Line> {
        let (start, stop) = (self.find(Verb::Start, t), self.find(Verb::Stop, t));
        let strays = |&other: &Nid| other != t && self.required(self.find(Verb::Stop, other));
        let stray = self.rsc.running_on.iter().copied().find(strays);
        if let Some(other) = stray.filter(|_| stop.is_none() && self.rsc.has_failed()) {
            return Some(self.line("Recover", self.at(t), self.find(Verb::Stop, other)));
        }
        if !self.required(start) && !self.required(stop) {
            return self.changes_role(t);
        }
        if !self.runnable(start) && (!self.required(start) || self.required(stop)) {
            return Some(self.only_stops(t, start));
        }
        if self.rsc.start_pending && self.required(start) && !self.required(stop) {
            return Some(self.line("Start", self.name(t).to_owned(), start));
        }
        if self.rsc.is_blocked() || !self.runnable(stop) {
            let mut line = self.line("Stop", self.at(t), stop);
            line.blocked = true;
            return Some(line);
        }
        let word = if self.rsc.has_failed() { "Recover" } else { "Restart" };
        let mut line = self.line(word, self.turns(t), start);
        // A recovery shows no reason, except a definition change of a promoted instance.
        let is_news = |why: &ActionReason| {
            self.rsc.role == Role::Promoted && *why == ActionReason::DefinitionChanged
        };
        line.reason = line.reason.filter(|why| !self.rsc.has_failed() || is_news(why));
        Some(line)
    }

    fn changes_role(&self, t: Nid) -> Option<Line> {
        let (promote, demote) = (self.find(Verb::Promote, t), self.find(Verb::Demote, t));
        let down = || format!("Promoted -> Unpromoted {}", self.name(t));
        if self.required(demote) && self.next_role == Role::Promoted {
            if !self.runnable(promote) {
                return Some(self.line("Demote", down(), promote));
            }
            let mut line = self.line("Re-promote", self.at(t), demote);
            line.reason = None;
            return Some(line);
        }
        if self.required(demote) {
            return Some(self.line("Demote", down(), demote));
        }
        let reload = self.find(Verb::Reload, t);
        if self.required(reload) {
            return Some(self.line("Reload", self.turns(t), reload));
        }
        let promotes = self.required(promote) && self.rsc.role != Role::Promoted;
        promotes.then(|| self.line("Promote", self.turns(t), promote))
    }
}
