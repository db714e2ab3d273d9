//! Seeds that once found a fault in the engine, with the words by which `rota-sim` was called.

use std::process::{Command, Output};

fn simulated(words: &str) -> Output {
    let mut sim = Command::new(env!("CARGO_BIN_EXE_rota-sim"));
    sim.arg("--rough").args(words.split(' ')).output().expect("it is built")
}

#[track_caller]
fn holds(words: &str) {
    let done = simulated(words);
    assert!(done.status.success(), "{words}:\n{}", String::from_utf8_lossy(&done.stdout));
}

#[test]
fn a_clone_with_a_start_that_cannot_be_done_is_promoted_all_the_same() {
    holds("--hosts 3 --witness --seed 107002255 --until 200");
}

#[test]
fn nothing_is_stopped_for_a_move_that_a_blocked_service_prevents() {
    holds("--hosts 3 --tangled --seed 105000611 --until 460");
}

#[test]
fn a_lone_target_stops_what_a_lost_source_has_sent() {
    holds("--hosts 3 --moving --migrates-apart --seed 107000720 --until 90");
}

#[test]
fn what_a_source_sends_after_it_was_given_up_is_looked_for() {
    holds("--hosts 3 --moving --migrates-apart --seed 107000220 --until 380");
}

#[test]
fn what_a_broken_migration_has_left_takes_up_parameters_that_were_changed_meanwhile() {
    holds("--hosts 3 --witness --seed 109001045");
}

#[test]
fn a_dc_does_not_leave_by_a_plan_that_is_over() {
    holds("--hosts 3 --witness --seed 109001420 --until 320");
}

#[test]
fn a_promotion_behind_a_reload_has_the_new_parameters() {
    holds("--hosts 3 --seed 109002081 --until 110");
}

#[test]
fn without_fencing_the_target_of_a_lost_source_is_looked_at() {
    holds("--hosts 3 --moving --migrates-apart --seed 109002824 --until 400");
}

#[test]
fn a_demotion_brings_no_old_failure_back() {
    holds("--hosts 5 --seed 109003989 --until 215");
}

#[test]
fn a_dc_that_wakes_without_a_majority_shoots_nobody() {
    holds("--hosts 5 --seed 109004573 --until 285");
}

#[test]
fn who_was_let_go_is_not_shot_for_an_error_that_is_to_be_ignored() {
    holds("--hosts 3 --witness --seed 110003666 --until 410");
}

#[test]
fn an_older_reboot_switches_on_nobody_who_is_to_stay_off() {
    holds("--hosts 3 --tangled --seed 110004863 --until 270");
}

/// Each of these has two holders where such a look is believed.
#[test]
fn a_look_from_before_an_arrival_is_made_again() {
    holds("--hosts 3 --moving --hasty --seed 240000000 --until 280");
    holds("--hosts 3 --moving --hasty --seed 240000008 --until 90");
}

/// The look was ordered while the service counted as arrived. A later plan that expected nothing there waited for the
/// same look, took "as expected" for its own, and started the service elsewhere as well.
#[test]
fn a_look_that_expects_to_find_something_does_not_answer_for_one_that_does_not() {
    holds("--hosts 3 --moving --hasty --seed 140006071 --until 290");
}

/// A fault of the checker: it knew of the hang before the cluster could.
#[test]
fn either_of_two_that_are_deaf_may_go_though_one_has_just_begun_to_hang() {
    holds("--hosts 3 --moving --seed 230004381 --until 330");
}

/// A fault of the checker: the start needs a move that nothing calls for. Pacemaker 2.1.5 makes neither.
#[test]
fn a_start_may_wait_for_the_move_that_would_make_room_for_it() {
    holds("--hosts 3 --witness --tangled --seed 230001873 --until 240");
}

/// The host's word that it had stopped everything overtook the proof that it was off.
#[test]
fn a_host_is_switched_on_again_though_its_proof_was_needed_no_more() {
    holds("--hosts 3 --witness --seed 230001657 --until 340");
}

/// It led for a moment without counting that as a quorum, and its log learnt that maintenance was over.
#[test]
fn a_node_alone_stops_its_services_when_it_learns_that_maintenance_has_ended() {
    holds("--hosts 3 --watchdog 10 --seed 140005239 --until 160");
}

/// A fault of the checker: the daemon had ended in the middle of a reboot, and came back without a quorum.
#[test]
fn who_cannot_know_that_a_host_is_wanted_off_ends_its_reboot() {
    holds("--hosts 3 --moving --seed 140004124 --until 420");
}

/// The demotion timed out, then a monitor with `on-fail=block` failed. The plan's checker refused the promotion.
#[test]
fn no_promotion_is_planned_beside_one_that_is_blocked_after_its_demotion_has_failed() {
    holds("--hosts 3 --tangled --seed 140003553 --until 320");
}

/// Its loop hung for 51 s and nobody could fence it. The orders that had piled up were 40 s old.
#[test]
fn who_wakes_after_it_was_given_up_starts_nothing_for_old_orders() {
    holds("--hosts 3 --tangled --seed 150001061 --until 140");
}

/// People had found the kind first: commands in the middle of a primary's steps.
#[test]
fn meddling_makes_two_primaries_of_the_level_before_and_no_more() {
    let words = "--hosts 3 --meddling --seed 170000056 --until 130";
    let before = simulated(&format!("{words} --level 27")).stdout;
    assert!(String::from_utf8_lossy(&before).contains("ms is promoted on n1 and n2"));
    holds(words);
}

/// It was edited while its node was in standby. At the target no agent found it, so none stopped it.
#[test]
fn what_was_edited_is_not_pushed_off_a_node_in_standby() {
    holds("--hosts 5 --seed 180000323 --until 80");
}

/// The refresh had left no history from which the target could tell what it was to stop.
#[test]
fn a_minority_stops_what_migrates_to_it_though_it_was_refreshed_on_the_way() {
    holds("--hosts 3 --moving --seed 180001497 --until 420");
}

/// The source's stop failed and expired; the target had been asked before the service arrived.
#[test]
fn what_has_arrived_unseen_runs_twice_at_the_level_before_and_no_more() {
    let words = "--hosts 3 --moving --migrates-apart --seed 190000107 --until 370";
    let before = simulated(&format!("{words} --level 28")).stdout;
    assert!(String::from_utf8_lossy(&before).contains("vm is active on n1 and n2"));
    holds(words);
}
