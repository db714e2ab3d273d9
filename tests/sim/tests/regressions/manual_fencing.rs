//! Manual fencing requests that overlap with each other, or with the scheduler's fencing.

use rota_cib::change::NewValue;
use rota_engine::entry::FenceCause;
use rota_engine::{ClientRequest, Input};

use super::*;
use crate::common::log_tail;

/// Asserts that the pending fencing completes, with never more than one host off.
fn assert_one_at_a_time(s: &mut Scenario) {
    let hosts = 0..s.hosts.len();
    for step in 0..9_000 {
        // A slow device times out at random, and could do so in every retry.
        if step == 3_000 {
            s.hosts.iter_mut().for_each(|host| host.bmc = BmcBehaviour::Good);
        }
        s.run_for(10 * MS);
        let off = hosts.clone().filter(|host| !s.is_on(*host)).count();
        assert!(off <= 1, "{off} hosts are off\n{}", log_tail(s));
    }
    s.assert_soon(|s| hosts.clone().all(|host| s.is_member(host)));
    s.assert_soon(|s| s.dc_state_matches(|state| state.fence_requests().next().is_none()));
}

/// Submits requests as `(origin, target)`, and asserts how many nodes are fenced.
fn check_requests(hosts: usize, requests: &[(usize, usize)], fenced: usize) {
    check_scenario(&ClusterSetup { hosts, ..setup_with(db_primitive()) }, |s| {
        let boots: Vec<_> = s.hosts.iter().map(|host| host.boot).collect();
        let rebooted =
            |s: &Scenario| (0..hosts).filter(|at| s.hosts[*at].boot != boots[*at]).count();
        s.hosts.iter_mut().for_each(|host| host.bmc = BmcBehaviour::Slow);
        for &(origin, target) in requests {
            s.request_reboot(origin, target);
            s.until(|s| {
                s.dc_state_matches(|state| state.fence_request(&s.name(target)).is_some())
            })?;
        }
        require(rebooted(s) == 0)?;
        assert_one_at_a_time(s);
        assert_eq!(rebooted(s), fenced, "{hosts} hosts, {requests:?}\n{}", log_tail(s));
        Ok(())
    });
}

#[test]
fn slow_mutual_fencing_requests_fence_only_one_node() {
    for hosts in [2, 3, 5] {
        check_requests(hosts, &[(N1, N2), (N2, N1)], 1);
        check_requests(hosts, &[(N2, N1), (N1, N2)], 1);
    }
    check_requests(3, &[(N2, N3), (N3, N2)], 1);
}

#[test]
fn slow_a_cycle_of_requests_keeps_quorum() {
    check_requests(3, &[(N1, N2), (N2, N3), (N3, N1)], 2);
    check_requests(3, &[(N3, N1), (N2, N3), (N1, N2)], 2);
}

#[test]
fn slow_requests_of_one_node_are_executed_in_turn() {
    check_requests(3, &[(N1, N2), (N1, N3)], 2);
    check_requests(2, &[(N1, N2), (N1, N1)], 2);
}

#[test]
fn a_request_waits_for_the_fencing_after_a_failed_stop() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.move_resource("db", N2)?;
        s.hosts.iter_mut().for_each(|host| host.bmc = BmcBehaviour::Slow);
        s.inject_one_shot_fault(N2, "db", "stop", AgentFault::Fail);
        s.prefer("db", N1);
        s.until_power_off_sent(N2)?;
        s.request_reboot(N1, N3);
        assert_one_at_a_time(s);
        Ok(())
    });
}

#[test]
fn a_failing_request_neither_blocks_nor_overlaps_a_recovery() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.move_resource("db", N2)?;
        s.hosts[N3].bmc = BmcBehaviour::Refusing;
        s.request_reboot(N1, N3);
        s.run_for(10 * SECOND);
        s.inject_one_shot_fault(N2, "db", "stop", AgentFault::Fail);
        s.prefer("db", N1);
        s.assert_soon(|s| !s.is_on(N2));
        s.hosts[N3].bmc = BmcBehaviour::Good;
        assert_one_at_a_time(s);
        Ok(())
    });
}

#[test]
fn a_failing_request_neither_blocks_nor_overlaps_a_later_request() {
    check_scenario(&setup_with(db_primitive()), |s| {
        let boot = s.hosts[N3].boot;
        s.hosts[N3].bmc = BmcBehaviour::Refusing;
        s.request_reboot(N1, N3);
        s.run_for(10 * SECOND);
        s.request_reboot(N1, N2);
        s.assert_soon(|s| !s.is_on(N2));
        s.hosts[N3].bmc = BmcBehaviour::Good;
        assert_one_at_a_time(s);
        assert_eq!(s.hosts[N3].boot, boot);
        Ok(())
    });
}

#[test]
fn a_failed_request_fences_no_node_once_its_device_works() {
    for (requester, target) in [(N1, N2), (N2, N1)] {
        for fault in [BmcBehaviour::Refusing, BmcBehaviour::Dead] {
            check_scenario(&setup_with(db_primitive()), |s| {
                let boot = s.hosts[target].boot;
                s.hosts[target].bmc = fault;
                s.request_reboot(requester, target);
                s.run_for(30 * SECOND);
                s.hosts[target].bmc = BmcBehaviour::Good;
                assert_one_at_a_time(s);
                assert_eq!(s.hosts[target].boot, boot, "{}", log_tail(s));
                Ok(())
            });
        }
    }
}

/// The request waits for another one while its command is killed, or loses its daemon.
#[test]
fn a_waiting_request_ends_with_its_command() {
    for is_daemon_lost in [false, true] {
        let setup = ClusterSetup { hosts: 5, ..setup_with(db_primitive()) };
        check_scenario(&setup, |s| {
            let (boot, target) = (s.hosts[N3].boot, s.name(N3));
            s.hosts[3].bmc = BmcBehaviour::Dead;
            s.request_reboot(N1, 3);
            s.run_for(SECOND);
            s.request_reboot(N2, N3);
            s.run_for(SECOND);
            require(s.dc_state_matches(|state| state.fence_request(&target).is_some()))?;
            match is_daemon_lost {
                true => s.crash(N2, 100 * MS),
                false => s.push_input(N2, Input::FencingAbandoned { target, by: "admin".into() }),
            }
            s.run_for(30 * SECOND);
            assert_one_at_a_time(s);
            assert_eq!(s.hosts[N3].boot, boot, "{}", log_tail(s));
            Ok(())
        });
    }
}

#[test]
fn every_survivor_learns_of_a_fencing_that_costs_quorum() {
    for (target, survivors) in [(N1, [N2, N3]), (N3, [N1, N2])] {
        let setup = ClusterSetup { hosts: 4, ..setup_with(db_primitive()) };
        check_scenario(&setup, |s| {
            let knows = |s: &Scenario, host: usize| {
                s.hosts[host]
                    .daemon
                    .iter()
                    .any(|it| it.node.uncommitted_fencing(&s.name(target)).is_some())
            };
            // With four votes and one node down, any fencing costs the quorum.
            s.set_quorum_option("quorum-auto-tie-breaker", "false");
            s.run_for(10 * SECOND);
            s.shut_down(3)?;
            s.until_idle()?;
            s.request_reboot(N2, target);
            s.assert_soon(|s| survivors.iter().any(|host| knows(s, *host)));
            assert!(!s.is_on(target));
            s.assert_soon(|s| survivors.iter().all(|host| knows(s, *host)));
            Ok(())
        });
    }
}

#[test]
fn the_history_keeps_the_cause_of_each_fencing() {
    fn assert_cause(s: &mut Scenario, is_expected: impl Fn(&FenceCause) -> bool) {
        s.assert_soon(|s| {
            s.dc_state_matches(|state| state.fencing.causes().flatten().any(&is_expected))
        });
    }
    check_scenario(&setup_with(db_primitive()), |s| {
        s.move_resource("db", N2)?;
        s.inject_one_shot_fault(N2, "db", "stop", AgentFault::Fail);
        s.prefer("db", N1);
        assert_cause(s, |it| *it == FenceCause::FailedAction("db".into()));
        assert_one_at_a_time(s);
        s.request_reboot(N1, N3);
        assert_cause(s, |it| matches!(it, FenceCause::Manual(_)));
        assert_one_at_a_time(s);
        s.isolate(N2);
        assert_cause(s, |it| *it == FenceCause::NodeLost);
        Ok(())
    });
}

/// `fence_compute` requests the evacuation of its target in this way.
#[test]
fn a_private_attribute_that_is_written_during_a_fencing_outlives_it() {
    check_scenario(&setup_with(db_primitive()), |s| {
        let (boot, target) = (s.hosts[N3].boot, s.name(N3));
        let write = |s: &mut Scenario, name: &str| {
            let (node, name, value) = (target.clone(), name.into(), NewValue::Set("yes".into()));
            s.send_request(N1, ClientAction::Admin, ClientRequest::Private { node, name, value });
        };
        write(s, "earlier");
        s.run_for(SECOND);
        s.hosts[N3].firmware.holds_button = true;
        s.request_reboot(N1, N3);
        s.run_for(2 * SECOND);
        write(s, "evacuate");
        s.assert_soon(|s| s.hosts[N3].boot != boot && s.is_member(N3));
        assert_one_at_a_time(s);
        assert!(s.dc_state_matches(|state| {
            state.private.get(&target).is_some_and(|all| all.keys().eq(["evacuate"]))
        }));
        Ok(())
    });
}
