//! Simulates a transition without a cluster: renders the status as text, and executes the graph against a CIB.

mod execute;
mod modify;
mod render;

use rota_cib::{Cib, Text};
use rota_types::WallTime;

pub use crate::date::date_text;
pub use execute::{InjectedFailures, execute};
pub use modify::{InjectError, forget_node, inject, set_node, set_ticket};

use crate::input::unpack_state;
use crate::options::Options;
use crate::plan::Plan;
use crate::status_tree;

/// Returns the optional header (maintenance mode, disabled and blocked counts) and the cluster status, as
/// `crm_simulate` prints them.
pub fn status(cib: &Cib, now: WallTime, options: &Options) -> (Option<String>, String) {
    let tree = status_tree::from_cib(cib, now, options);
    (render::header(&tree), render::status(&tree))
}

/// Computes [`status`] and [`crate::plan`] together, so that the history, the slowest part, is read only once.
pub fn status_and_plan(
    cib: &Cib,
    now: WallTime,
    options: &Options,
) -> ((Option<String>, String), Plan) {
    let world = unpack_state(cib, now, options);
    let tree = status_tree::from_working_set(&world);
    let (first, _) = crate::plan::plan_from_state(world, None, options);
    let pinned = crate::blocked_moves::replan_with_pinned(
        &first,
        None,
        |it| unpack_state(cib, now, it),
        options,
    );
    ((render::header(&tree), render::status(&tree)), pinned.map_or(first, |(plan, _)| plan))
}

/// The status after a simulated transition. Operations that were pending are no longer shown, as in `crm_simulate`.
pub fn status_after(cib: &Cib, now: WallTime, options: &Options) -> String {
    let mut world = unpack_state(cib, now, options);
    for rsc in world.rscs.iter_mut() {
        // An inactive resource still shows the node of its pending operation.
        let place = rsc.pending_task.take().filter(|_| rsc.running_on.is_empty());
        rsc.pending_task = place.map(|(_, nid)| (Text::default(), nid));
    }
    render::status(&status_tree::from_working_set(&world))
}
