//! Running a plan without a cluster: the status as text, the graph executed on a Cib.

mod execute;
mod modify;
mod render;

use rota_cib::{Cib, Text};
use rota_ids::WallTime;

pub use crate::date::date_text;
pub use execute::{Failures, execute};
pub use modify::{forget_node, inject, set_node, set_ticket};

use crate::asked::Options;
use crate::facts::state;
use crate::picture;
use crate::plan::Plan;

/// The cluster's status as `crm_simulate` prints it, from the node list on; and what it says
/// first, if anything: that nothing is managed, how many resources are disabled and blocked.
pub fn status(cib: &Cib, now: WallTime, options: &Options) -> (Option<String>, String) {
    let picture = picture::take(cib, now, options);
    (render::head(&picture), render::status(&picture))
}

/// [`status`] and [`crate::plan`] at once. Reading the history takes longer than either.
pub fn status_and_plan(
    cib: &Cib,
    now: WallTime,
    options: &Options,
) -> ((Option<String>, String), Plan) {
    let world = state(cib, now, options);
    let picture = picture::of(&world);
    let first = crate::plan::of(world, None, options);
    let staying = crate::held::better(&first, None, cib, now, options);
    ((render::head(&picture), render::status(&picture)), staying.map_or(first, |(plan, _)| plan))
}

/// The status after a simulated transition: what was under way when it began is not shown any
/// more, as in `crm_simulate`.
pub fn status_after(cib: &Cib, now: WallTime, options: &Options) -> String {
    let mut world = state(cib, now, options);
    for rsc in world.rscs.iter_mut() {
        // Of what runs nowhere the place of it is still known.
        let place = rsc.pending_task.take().filter(|_| rsc.running_on.is_empty());
        rsc.pending_task = place.map(|(_, nid)| (Text::default(), nid));
    }
    render::status(&picture::of(&world))
}
