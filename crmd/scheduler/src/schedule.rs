//! Creates and orders the actions of a transition.
//!
//! `actions` stores the actions and propagates their flags. `create`, `recurring`, `probe`, `definition_changes`,
//! `fence`, `notify` and `migrate` create actions. `order` and `remote` order the actions of different resources.

pub(crate) mod actions;
mod anonymous_instances;
pub(crate) mod cleanup;
pub(crate) mod create;
pub(crate) mod definition_changes;
pub(crate) mod fence;
mod handover;
mod history_records;
pub(crate) mod migrate;
pub(crate) mod notify;
pub(crate) mod order;
pub(crate) mod probe;
mod probe_order;
mod pseudo_actions;
pub(crate) mod recurring;
pub(crate) mod remote;
mod retained_order;
mod unknown_nodes;

use self::actions::Actions;
use crate::assign::Assignment;

/// Returns all candidate actions, including those that will not run, and the assignment updated for unrecoverable
/// remote nodes and unpaired clone instances.
pub(crate) fn schedule_actions(world: Assignment<'_>) -> (Assignment<'_>, Actions) {
    let mut acts = Actions::new(&world);
    definition_changes::detect_changes(&world, &mut acts);
    probe::create(&world, &mut acts);
    create::create_all(&world, &mut acts);
    recurring::create_for_observers(&world, &mut acts);
    cleanup::create_cleanups(&world, &mut acts);
    unknown_nodes::hold_activations(&world, &mut acts);

    let lost = fence::unrecoverable_remotes(&world);
    let world = world.with_unclean_remotes(&lost);
    fence::schedule_fencing(&world, &mut acts);

    // An interleaved instance without a counterpart is unassigned. Its blocked start carries the reason.
    let unpaired = order::unpaired_instances(&world);
    order::apply_orders(&world, &mut acts, &unpaired);
    let world = world.with_unassigned(&unpaired);
    remote::order_remote_actions(&world, &mut acts);
    probe_order::order_probes(&world, &mut acts);
    retained_order::apply(&world, &mut acts);
    let handovers = handover::Handovers::new(&world, &acts);
    handovers.add_requirements(&world, &mut acts);

    acts.propagate_flags(&world);
    probe_order::await_decisive_probes(&world, &mut acts);
    create::keep_partial_stops(&mut acts);
    create::order_clone_after_members(&mut acts);
    create::keep_clone_min_starts(&world, &mut acts);
    create::wait_for_pending_starts(&mut acts);
    create::sequence_ordered_clones(&world, &mut acts);
    notify::prune_notifications(&world, &mut acts);
    migrate::finalize_migrations(&mut acts);
    order::prune_one_or_more(&mut acts);
    fence::defer_stops_until_fenced(&world, &mut acts);
    acts.refine_start_reasons(&world);
    pseudo_actions::adjust_pseudo_actions(&world, &mut acts);
    handovers.order_activations(&world, &mut acts);

    (world, acts)
}
