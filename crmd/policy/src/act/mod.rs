//! Creates and orders the actions of a transition.
//!
//! `actions` stores them and propagates their flags. `create`, `recurring`, `probe`, `changes`, `fence`, `notify` and
//! `migrate` create them. `order` and `remote` order the actions of different resources.

pub(crate) mod actions;
pub(crate) mod changes;
pub(crate) mod chores;
pub(crate) mod create;
pub(crate) mod fence;
pub(crate) mod migrate;
pub(crate) mod notify;
pub(crate) mod order;
mod places;
mod points;
pub(crate) mod probe;
mod probe_order;
mod records;
pub(crate) mod recurring;
pub(crate) mod remote;

use self::actions::Actions;
use crate::assign::Assignment;

/// Returns all candidate actions, including those that will not run, and the assignment updated for unrecoverable
/// remote nodes and unpaired clone instances.
pub(crate) fn run(world: Assignment<'_>) -> (Assignment<'_>, Actions) {
    let mut acts = Actions::new(&world);
    changes::check(&world, &mut acts);
    probe::create(&world, &mut acts);
    create::run(&world, &mut acts);
    chores::run(&world, &mut acts);

    let lost = fence::unrecoverable(&world);
    let world = world.condemning(&lost);
    fence::run(&world, &mut acts);

    // An interleaved instance without a counterpart is unassigned. Its blocked start carries the reason.
    let alone = order::unpaired(&world);
    order::run(&world, &mut acts, &alone);
    let world = world.without(&alone);
    remote::order(&world, &mut acts);
    probe_order::order(&world, &mut acts);
    probe::order_after_orphans(&world, &mut acts);

    acts.settle(&world);
    create::down_in_part(&mut acts);
    create::await_members(&mut acts);
    create::least_points(&world, &mut acts);
    create::under_way(&mut acts);
    create::one_after_other(&world, &mut acts);
    notify::settle(&world, &mut acts);
    migrate::decide(&mut acts);
    order::points(&mut acts);
    fence::hold_back(&world, &mut acts);
    acts.name_the_nearest(&world);
    points::run(&world, &mut acts);
    (world, acts)
}
