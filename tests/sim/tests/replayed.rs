//! Seeds of rough worlds that once found a fault in the engine, as they were.

use rota_sim::chaos::Profile;
use rota_sim::clock::SECOND;
use rota_sim::run::{Plan, run};
use rota_sim::setup::Setup;

use crate::common;
use crate::common::fine;

/// A plan that was stale when it came, for something had happened to the one before, went on beside the
/// next one, which knew nothing of what it began: two hosts held an address.
#[test]
fn no_plan_goes_on_while_the_next_one_is_made() {
    for seed in [700_017, 700_083] {
        let outcome = run(&Plan::rough(seed, 10));
        let found = outcome.violation.as_ref().map(|violation| violation.what.as_str());
        assert!(found.is_none(), "seed {seed}: {found:?}\n{}", outcome.tail(100));
    }
}

#[test]
fn who_has_slept_and_leads_shoots_nobody_for_distrusting_him() {
    let outcome = run(&Plan::rough(1_010_287, 5));
    fine(&outcome.world);
}

/// The DC lost its memory while it started a service on itself; the next one started it as well.
#[test]
fn who_has_lost_its_memory_is_planned_for_when_it_knows_itself_again() {
    let outcome = run(&Plan::rough(1_060_108, 8));
    fine(&outcome.world);
}

/// A DC demoted a service as long as it had no quorum, and made its first plan while that went on.
#[test]
fn what_the_dc_began_alone_is_followed_by_another_plan() {
    let outcome = run(&Plan::rough(1_080_045, 10));
    fine(&outcome.world);
}

/// A host lost its store and came back, and the next leader shot it before it had learnt the log.
#[test]
fn who_is_heard_again_and_has_to_learn_the_log_is_not_shot_for_it() {
    let outcome = run(&Plan::rough(1_120_360, 10));
    fine(&outcome.world);
}

/// A node had stopped a service without quorum while it was told to look at it: the first plan took it for
/// running, and nobody started it.
#[test]
fn a_look_that_goes_on_beside_a_stop_says_nothing_of_what_will_run() {
    let mut plan = Plan::rough(1_240_007, 10);
    plan.setup.as_mut().expect("a rough one has a setup").hosts = 3;
    fine(&run(&plan).world);
}

/// A daemon lost its memory, and its next life died before it was a member: the one after that held its memory
/// for whole, and nobody watched over a database any more.
#[test]
fn what_was_forgotten_is_looked_for_by_whichever_life_comes_to_it() {
    let outcome = run(&Plan::rough(13_002_652, 10));
    fine(&outcome.world);
}

/// The next DC had lost its memory, and learned by a snapshot that it was a member: it waited for ever to be
/// told so.
#[test]
fn who_has_forgotten_and_learns_by_a_snapshot_looks_for_itself_as_well() {
    let outcome = run(&Plan::rough(15_002_762, 10));
    fine(&outcome.world);
}

/// A daemon that had been stopped was started again, and obeyed the order to leave that was meant for the life
/// before, while a service was on its way there. It was started once more elsewhere.
#[test]
fn a_new_life_does_not_leave_for_the_one_before() {
    let outcome = run(&Plan::rough(12_000_092, 10));
    fine(&outcome.world);
}

/// The cable of one host was out for 0.4 s. One of the others had noticed it, and was shot.
#[test]
fn who_has_lost_somebody_for_a_moment_is_not_shot_for_it() {
    let outcome = run(&Plan::rough(12_000_206, 10));
    fine(&outcome.world);
}

/// The same world where wall clocks jump.
fn with_wild_clocks(seed: u64, minutes: u64) -> Plan {
    let mut plan = Plan::rough(seed, minutes);
    plan.setup.as_mut().expect("a rough one has a setup").forgets_failures = true;
    plan.profile.as_mut().expect("a rough one has a profile").walls = 3;
    plan
}

/// A ban was over, and is not any more.
#[test]
fn a_clock_that_is_set_back_makes_a_plan() {
    let outcome = run(&with_wild_clocks(1_160_123, 4));
    fine(&outcome.world);
}

/// An address was to make room for a group that stands on it. The group stopped for that, an agent wrote something,
/// and the next plan saw no reason for the move: all began again, for ever.
#[test]
fn a_move_is_not_called_off_for_its_own_first_steps() {
    let seed = 70_000_777;
    let setup = Some(Setup::rough(seed).with_habits(seed).tangled(seed));
    let plan = Plan { setup, until: Some(40 * SECOND), ..Plan::rough(seed, 10) };
    fine(&run(&plan).world);
}

/// All had booted anew, and somebody wanted the new DC fenced. The end of its old boot ended that job as well; the
/// next DC took the wish up, a minute and a half later.
#[test]
fn a_wish_to_fence_is_not_forgotten_with_the_boot_before() {
    let seed = 85_001_900;
    let setup = Setup { hosts: 5, ..Setup::rough(seed).with_habits(seed) }.with_short_logs(seed);
    let profile = Profile { regrets: true, ..Profile::rough(seed) };
    let plan = Plan {
        setup: Some(setup),
        profile: Some(profile),
        until: Some(160 * SECOND),
        ..Plan::rough(seed, 10)
    };
    fine(&run(&plan).world);
}

/// One daemon died again and again, and another host stood still. When that one woke, both took the third one for
/// deaf, which was slow to trust either.
#[test]
fn who_has_outlived_the_others_is_given_the_time_to_trust_them() {
    let seed = 94_000_060;
    let setup = Setup { hosts: 3, ..Setup::rough(seed).with_habits(seed) }.tangled(seed);
    let plan = Plan { setup: Some(setup), until: Some(200 * SECOND), ..Plan::rough(seed, 10) };
    fine(&run(&plan).world);
}

/// A group restarted for the move of an address, and came up on another host. That drew the address after it, for ever.
#[test]
fn what_restarts_for_a_move_comes_up_where_it_was() {
    let seed = 95_000_472;
    let setup = Setup { hosts: 3, ..Setup::rough(seed).with_habits(seed) }.tangled(seed);
    let plan = Plan {
        setup: Some(setup.with_short_logs(seed)),
        until: Some(45 * SECOND),
        ..Plan::rough(seed, 10)
    };
    fine(&run(&plan).world);
}

/// Maintenance ended while a DC that had been let go waited for its heir: it went with its services running.
#[test]
fn who_was_let_go_stays_for_what_a_later_plan_stops() {
    let seed = 96_002_263;
    let setup = Setup { hosts: 3, witness: true, ..Setup::rough(seed).with_habits(seed) };
    let plan = Plan { setup: Some(setup), until: Some(230 * SECOND), ..Plan::rough(seed, 10) };
    fine(&run(&plan).world);
}

/// A primary could not be stopped, and its host was spared while no replica waited. One came, and nobody planned.
#[test]
fn who_is_spared_no_more_is_planned_for() {
    let seed = 97_000_327;
    let setup = Setup { hosts: 3, ..Setup::rough(seed).with_habits(seed) }.tangled(seed);
    let setup = Some(setup.with_short_logs(seed));
    fine(&run(&Plan { setup, until: Some(160 * SECOND), ..Plan::rough(seed, 10) }).world);
}

/// A DC stood still, and a host stopped alone what it had just started. The log knew of neither, and the next plan
/// took the start for the later one.
#[test]
fn a_stop_without_quorum_comes_after_the_start_that_was_ordered() {
    let seed = 98_000_221;
    let setup = Setup { hosts: 3, ..Setup::rough(seed).with_habits(seed) }.tangled(seed);
    let setup = Some(setup.with_short_logs(seed));
    fine(&run(&Plan { setup, until: Some(260 * SECOND), ..Plan::rough(seed, 10) }).world);
}

/// A reboot was under way when somebody asked for the host to stay off. The driver's daemon was restarted, was asked
/// again as the first time, and switched the host on when nobody led.
#[test]
fn who_is_asked_again_is_told_that_the_host_is_to_stay_off() {
    let seed = 99_003_475;
    let setup = Setup { hosts: 3, forgets_failures: true, ..Setup::rough(seed).with_habits(seed) };
    let profile = Some(Profile { walls: 3, ..Profile::rough(seed) });
    let until = Some(120 * SECOND);
    fine(&run(&Plan { setup: Some(setup), profile, until, ..Plan::rough(seed, 10) }).world);
}

/// A rough world of so many hosts, till that second.
fn replay(seed: u64, hosts: usize, until: u64, shape: fn(Setup, u64) -> Setup) {
    let setup = Some(shape(Setup { hosts, ..Setup::rough(seed).with_habits(seed) }, seed));
    fine(&run(&Plan { setup, until: Some(until * SECOND), ..Plan::rough(seed, 10) }).world);
}

/// A stop failed while somebody had another host switched off: four of seven votes were counted on, three were left.
#[test]
fn who_is_fenced_by_hand_is_nobody_to_count_on() {
    replay(100_001_984, 7, 60, |setup, _| setup);
}

/// Of two one left, and a card that it had told before switched the other one off for good.
#[test]
fn who_has_told_a_slow_card_stays_for_what_comes_of_it() {
    replay(100_003_000, 2, 130, |setup, _| setup);
}

/// A host was out of the view for 50 ms while a stop was announced, and was promoted without having heard of its end.
#[test]
fn who_is_back_in_a_moment_hears_what_was_done() {
    replay(100_004_686, 3, 60, Setup::tangled);
}

fn with_a_witness(setup: Setup, _: u64) -> Setup {
    Setup { witness: true, ..setup }
}

/// The link to the witness flapped, so that no view came, and raft had its majority all the same.
#[test]
fn a_dc_that_cannot_make_a_view_starts_nothing_behind_what_it_has_lost() {
    replay(102_002_336, 3, 150, with_a_witness);
}

/// It was shot for that, the DC's daemon died, and the next DC held it for one that runs nothing: it stayed off.
#[test]
fn a_witness_on_which_a_monitor_has_failed_is_fenced_by_the_next_dc_as_well() {
    replay(102_003_770, 3, 450, with_a_witness);
}

/// The first order was refused, and came again behind the second one.
#[test]
fn a_monitor_that_is_ordered_twice_has_the_later_parameters() {
    replay(105_000_663, 3, 380, with_a_witness);
}

/// The next plan took the demotion for one with the new parameters, and the instance went on with the old ones.
#[test]
fn a_restart_goes_on_when_a_plan_is_made_during_its_demotion() {
    replay(140_005_421, 5, 205, |setup, _| setup);
}

/// The DC before had left it out of a view, and it forgot what it was doing itself.
#[test]
fn a_dc_that_is_out_of_the_view_for_a_moment_notifies_itself_once() {
    replay(160_004_666, 3, 70, Setup::segregated);
}

/// It stayed for a slow card, and left in the moment in which that had switched the other one off.
#[test]
fn who_stays_for_a_slow_card_switches_on_what_that_has_switched_off() {
    let seed = 171_000_148;
    let setup = Setup { hosts: 3, ..Setup::rough(seed).with_habits(seed) };
    let setup = Some(setup.with_short_logs(seed).segregated(seed));
    let world = run(&Plan { setup, until: Some(170 * SECOND), ..Plan::rough(seed, 10) }).world;
    fine(&world);
    assert!(world.hosts[1].boot.is_some(), "n2 is off\n{}", common::tail(&world));
}

/// A daemon that had lost its memory numbered its results as an earlier one had. The next one read those in the log,
/// and took them for the ones that it had yet to tell.
#[test]
fn a_start_is_not_told_again_behind_its_stop() {
    replay(140_001_733, 3, 490, |setup, seed| with_a_witness(setup, seed).tangled(seed));
}
