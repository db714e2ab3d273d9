//! Describes what a transition does to a resource.

use rota_cib::Text;
use rota_cib::constraint::Role;
use smol_str::format_smolstr;

use super::cause::CauseTracer;
use crate::assign::is_node_usable;
use crate::model::{NodeIdx, ResourceIdx};
use crate::schedule::actions::ActionKind;
use crate::schedule::notify::any_member_scheduled;

impl CauseTracer<'_, '_> {
    /// Describes what the transition does to a resource, such as `web moves from n1 to n2`.
    pub fn describe_change(&self, rid: ResourceIdx) -> Text {
        let (world, rsc) = (self.world, &self.world.rscs[rid]);
        let id = &rsc.id;
        if !rsc.is_primitive() {
            // Check the members: a pseudo-action may be in the graph although none of them acts.
            let does = |verb| {
                self.acts.find_all(rid, verb).iter().any(|&a| any_member_scheduled(self.acts, a))
            };
            let stays_active = || {
                let stays = |&leaf: &ResourceIdx| world.placement[leaf].will_run();
                rsc.is_clone() && world.leaves(rid).iter().any(stays)
            };
            return match (does(ActionKind::Stop), does(ActionKind::Start)) {
                (true, false) if stays_active() => format_smolstr!("the instances of {id} change"),
                (true, true) => format_smolstr!("{id} is restarted"),
                (true, false) => format_smolstr!("{id} is stopped"),
                (false, true) => format_smolstr!("{id} is started"),
                (false, false) if does(ActionKind::Promote) => format_smolstr!("{id} is promoted"),
                (false, false) if does(ActionKind::Demote) => format_smolstr!("{id} is demoted"),
                (false, false) => id.clone(),
            };
        }
        let name = |nid: NodeIdx| &world.nodes[nid].name;
        let next = world.placement[rid].next_role.unwrap_or(Role::Stopped);
        let assigned = world.placement[rid].assigned.filter(|_| next > Role::Stopped);
        let current =
            assigned.filter(|t| rsc.running_on.contains(t)).or(rsc.running_on.first().copied());
        let is_scheduled =
            |verb| self.acts.find_all(rid, verb).iter().any(|&a| self.acts.is_scheduled(a));
        match (current, assigned) {
            (Some(h), _) if rsc.is_blocked() => format_smolstr!("{id} is blocked on {}", name(h)),
            (Some(h), Some(t)) if h != t && is_scheduled(ActionKind::MigrateFrom) => {
                format_smolstr!("{id} migrates from {} to {}", name(h), name(t))
            }
            (Some(h), Some(t)) if h != t && is_scheduled(ActionKind::Start) => {
                format_smolstr!("{id} moves from {} to {}", name(h), name(t))
            }
            (Some(h), Some(_))
                if is_scheduled(ActionKind::Stop) && is_scheduled(ActionKind::Start) =>
            {
                format_smolstr!("{id} restarts on {}", name(h))
            }
            (Some(h), _) if is_scheduled(ActionKind::Stop) => {
                format_smolstr!("{id} stops on {}", name(h))
            }
            (_, Some(t)) if is_scheduled(ActionKind::Start) && next == Role::Promoted => {
                format_smolstr!("{id} starts on {} and is promoted", name(t))
            }
            (_, Some(t)) if is_scheduled(ActionKind::Start) => {
                format_smolstr!("{id} starts on {}", name(t))
            }
            (_, Some(t)) if is_scheduled(ActionKind::Promote) => {
                format_smolstr!("{id} is promoted on {}", name(t))
            }
            (Some(h), _) if is_scheduled(ActionKind::Demote) => {
                format_smolstr!("{id} is demoted on {}", name(h))
            }
            (Some(h), _) if is_scheduled(ActionKind::Reload) => {
                format_smolstr!("{id} reloads its parameters on {}", name(h))
            }
            (Some(h), _) => format_smolstr!("{id} is on {}", name(h)),
            (None, _) => format_smolstr!("{id} is not running"),
        }
    }

    /// Whether a primitive runs without failure on exactly one usable node.
    pub fn is_healthy(&self, rid: ResourceIdx) -> bool {
        let rsc = &self.world.rscs[rid];
        let fine = |&n: &NodeIdx| is_node_usable(self.world, n);
        rsc.is_primitive()
            && !rsc.has_failed()
            && !rsc.is_blocked()
            && !rsc.orphan
            && rsc.role > Role::Stopped
            && rsc.running_on.len() == 1
            && rsc.running_on.iter().all(fine)
    }
}
