//! Disks that stall, are full or fail their syncs.

use rota_engine::disk::{DiskReport, LostLog, SavedConfiguration};
use rota_engine::{Node, Now, RestoreError};
use rota_sim::world::World;

use super::*;
use crate::common::{GRACE, SIGN_OF_LIFE_EXTENSION};

type Fault = fn(&mut World, usize);

const FAULTS: [Fault; 3] =
    [World::stall_disk, |world, host| world.set_disk_full(host, true), World::fail_disk_syncs];

/// A follower, the DC, a majority without and with the DC, and all nodes.
const FAULTY_HOST_SETS: [&[usize]; 5] = [&[N2], &[N1], &[N2, N3], &[N1, N2], &[N1, N2, N3]];

impl Scenario {
    fn break_disks(&mut self, hosts: &[usize], fault: Fault) {
        hosts.iter().for_each(|host| fault(self, *host));
        self.command(ClientAction::Change);
    }

    fn repair_disks(&mut self) {
        (0..self.hosts.len()).for_each(|host| self.repair_disk(host));
    }

    fn node(&mut self, host: usize) -> &mut Node {
        &mut self.hosts[host].daemon.as_mut().unwrap().node
    }

    fn can_commit(&mut self) -> bool {
        self.client.done.clear();
        self.command(ClientAction::Change);
        self.run_for(SECOND);
        self.client.done.contains(&ClientAction::Change)
    }

    /// Fails if a host has lost power, or a resource was stopped or demoted.
    #[track_caller]
    fn assert_undisturbed(&self, since: u64) {
        let is_harm = |line: &str| {
            ["loses its power", "_stop_0", "_demote_0"].iter().any(|it| line.contains(it))
        };
        let harm = self.story.iter().find(|(at, line)| *at >= since && is_harm(line));
        assert!(harm.is_none(), "{harm:?}\n{}", crate::common::log_tail(self));
    }
}

fn assert_survives_disk_faults(setup: &ClusterSetup) {
    check_scenario(setup, |s| {
        s.move_resource("db", N2)?;
        let (since, all) = (s.now, s.hosts.len());
        for hosts in
            FAULTY_HOST_SETS.into_iter().filter(|hosts| hosts.iter().all(|host| *host < all))
        {
            for (fault, seconds) in [(0, 5), (0, 60), (1, 20), (2, 5)] {
                s.break_disks(hosts, FAULTS[fault]);
                s.run_for((seconds - 1) * SECOND);
                s.client.refused.clear();
                let has_majority = 2 * hosts.len() < all;
                assert_eq!(
                    s.can_commit(),
                    has_majority,
                    "{hosts:?}\n{}",
                    crate::common::log_tail(s)
                );
                let names_cause = |it: &(ClientAction, rota_types::Text)| {
                    it.1.contains("can write their Raft log")
                };
                assert_eq!(s.client.refused.iter().any(names_cause), !has_majority);
                s.repair_disks();
                s.run_for(2 * SECOND);
                assert!(s.can_commit(), "{hosts:?}\n{}", crate::common::log_tail(s));
                s.assert_undisturbed(since);
            }
        }
        Ok(())
    });
}

fn db_and_pg_setup() -> ClusterSetup {
    ClusterSetup::from_resources(vec![db_primitive(), promotable_pg()], Vec::new())
}

#[test]
fn disk_faults_cause_no_fencing_and_stop_no_resource() {
    assert_survives_disk_faults(&db_and_pg_setup());
}

#[test]
fn bad_disks_trigger_no_watchdog() {
    assert_survives_disk_faults(&ClusterSetup { watchdog_s: Some(10), ..db_and_pg_setup() });
}

#[test]
fn bad_disks_stop_nothing_in_a_pair_or_without_fencing() {
    assert_survives_disk_faults(&ClusterSetup { hosts: 2, ..db_and_pg_setup() });
    assert_survives_disk_faults(&ClusterSetup { fences: false, ..db_and_pg_setup() });
}

/// The checkers fail the run if a resource is ever active twice.
#[test]
fn an_isolated_node_is_replaced_safely_while_disks_stall() {
    for (hosts, isolated) in
        FAULTY_HOST_SETS.into_iter().flat_map(|hosts| [(hosts, N1), (hosts, N2)])
    {
        for watchdog_s in [None, Some(10)] {
            check_scenario(&ClusterSetup { watchdog_s, ..setup_with(db_primitive()) }, |s| {
                s.move_resource("db", isolated)?;
                watchdog_s.inspect(|_| s.break_fencing());
                s.break_disks(hosts, World::stall_disk);
                s.run_for(4 * SECOND);
                s.isolate(isolated);
                s.run_for(20 * SECOND);
                assert!(!s.active_hosts("db").contains(&isolated));
                s.repair_disks();
                s.assert_soon(|s| s.active_hosts("db").iter().any(|host| *host != isolated));
                Ok(())
            });
        }
    }
}

/// The DC proposes the loss of n3 before it notices the stall, so that membership is committed only afterwards.
fn assert_spared_after_stall(interrupt: fn(&mut Scenario, u64)) {
    for (seconds, next_commit) in [(2, 500 * MS), (12, 500 * MS), (12, 2_500 * MS)] {
        check_scenario(&setup_with(db_primitive()), |s| {
            s.move_resource("db", N2)?;
            let boot = s.hosts[N3].boot;
            interrupt(s, seconds * SECOND);
            s.run_for(25 * SECOND);
            s.repair_disks();
            s.until(|s| s.is_lost(N3))?;
            // The disks are still slow, so the scheduler is faster than the next commit.
            s.break_disks(&[N1, N2], World::stall_disk);
            s.run_for(next_commit);
            s.repair_disks();
            s.assert_soon(|s| s.is_member(N3));
            s.assert_not_fenced(&[N1, N2, N3]);
            assert_eq!(s.hosts[N3].boot, boot, "{seconds} s\n{}", crate::common::log_tail(s));
            Ok(())
        });
    }
}

#[test]
fn a_hang_that_ends_during_a_stall_causes_no_fencing() {
    assert_spared_after_stall(|s, time| {
        s.hang(N3, GRACE + 2 * SECOND + time);
        s.run_for(GRACE + 2 * SECOND);
        s.break_disks(&[N1, N2], World::stall_disk);
    });
}

#[test]
fn an_isolation_that_ends_during_a_stall_causes_no_fencing() {
    assert_spared_after_stall(|s, time| {
        s.isolate(N3);
        s.run_for(GRACE);
        s.break_disks(&[N1, N2], World::stall_disk);
        s.run_for(time);
        s.reconnect(N3);
    });
}

#[test]
fn message_loss_that_ends_during_a_stall_causes_no_fencing() {
    assert_spared_after_stall(|s, time| {
        s.net.message_faults_mut(N3, N1).cut = true;
        s.run_for(SIGN_OF_LIFE_EXTENSION + 2 * SECOND);
        s.break_disks(&[N1, N2], World::stall_disk);
        s.run_for(time);
        s.net.message_faults_mut(N3, N1).cut = false;
    });
}

#[test]
fn a_node_that_stays_unresponsive_is_fenced_after_a_stall() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.move_resource("db", N3)?;
        s.hang(N3, 120 * SECOND);
        s.run_for(2 * SECOND);
        s.break_disks(&[N1, N2], World::stall_disk);
        s.run_for(25 * SECOND);
        s.repair_disks();
        s.assert_soon(|s| !s.is_on(N3));
        s.assert_soon(|s| s.active_hosts("db").iter().any(|host| *host != N3));
        Ok(())
    });
}

/// The new leader cannot commit the loss of the fenced DC, and so never requests its power-on.
#[test]
fn a_fenced_node_is_powered_on_while_the_leader_cannot_commit() {
    for hosts in [&[N2][..], &[N3], &[N2, N3]] {
        check_scenario(&setup_with(db_primitive()), |s| {
            s.command(ClientAction::Fence(N1));
            s.until(|s| !s.is_on(N1))?;
            [N2, N3].into_iter().for_each(|host| s.set_sync_latency(host, 200 * MS));
            s.until(|s| {
                let leader = s.hosts[N2].daemon.as_ref().and_then(|it| it.node.replica().leader());
                leader.is_some_and(|leader| leader != s.hosts[N1].id)
            })?;
            s.break_disks(hosts, World::stall_disk);
            s.run_for(2 * SECOND);
            require(!s.is_on(N1) && !s.is_lost(N1))?;
            s.assert_soon(|s| s.is_on(N1));
            if hosts.len() == 1 {
                s.assert_soon(|s| s.is_member(N1));
            }
            s.repair_disks();
            Ok(())
        });
    }
}

/// A slow BMC confirms the power-off only after the stall has begun, when the DC appends nothing to its log.
#[test]
fn a_fencing_result_from_a_stall_is_committed_after_it() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.move_resource("db", N3)?;
        s.edit_primitive("fence-n3", |device| {
            let mut retries = device.parameters[0].pairs[0].clone();
            retries.id = Some("fence-n3-retries".into());
            (retries.name, retries.value) = (Some("pcmk_off_retries".into()), Some("9".into()));
            device.parameters[0].pairs.push(retries);
        });
        // The DC would otherwise log that the silent BMC's "on" no longer counts.
        s.report_as_off(N3, u64::MAX, true);
        s.run_for(62 * SECOND);
        s.break_disks(&[N2], World::stall_disk);
        s.run_for(5 * SECOND);
        s.hosts[N3].bmc = BmcBehaviour::Dead;
        s.command(ClientAction::SwitchOff(N3));
        // The command takes effect after the attempts of both peers, which would log its duration.
        s.run_for(17 * SECOND);
        s.power_off(N3);
        s.run_for(10 * SECOND);
        s.hosts[N3].bmc = BmcBehaviour::Good;
        s.run_for(15 * SECOND);
        let replica = s.node(N1).replica();
        require(replica.commit_index() == replica.last_index() && !s.is_being_fenced(N3))?;
        s.hosts[N3].bmc = BmcBehaviour::Dead;
        s.repair_disks();
        s.assert_soon(|s| s.active_hosts("db").iter().any(|host| *host != N3));
        assert!(s.dc_state_matches(|state| state.fence_requests().next().is_none()));
        Ok(())
    });
}

#[test]
fn a_majority_that_cannot_elect_a_leader_keeps_its_resources() {
    for hosts in [&[N2][..], &[N3], &[N2, N3]] {
        check_scenario(&setup_with(db_primitive()), |s| {
            s.move_resource("db", N2)?;
            hosts.iter().for_each(|host| s.stall_disk(*host));
            s.power_off(N1);
            let since = s.now + 1;
            s.run_for(60 * SECOND);
            s.repair_disks();
            s.assert_soon(|s| s.is_member(N1));
            s.assert_undisturbed(since);
            Ok(())
        });
    }
}

#[test]
fn a_node_that_cannot_write_still_recovers_its_resources() {
    for (host, short_logs) in [(N1, None), (N2, None), (N2, Some((20, 2)))] {
        check_scenario(&ClusterSetup { short_logs, ..setup_with(db_primitive()) }, |s| {
            s.move_resource("db", host)?;
            let boot = s.hosts[host].boot;
            s.break_disks(&[host], FAULTS[1]);
            // More than Raft sends without an acknowledgement.
            assert!((0..80).all(|_| s.can_commit()));
            if host != N1 {
                s.crash(host, 50 * MS);
            }
            s.kill_service(host, "db");
            s.assert_soon(|s| s.active_hosts("db") == [host]);
            assert_eq!(s.hosts[host].boot, boot, "{}", crate::common::log_tail(s));
            Ok(())
        });
    }
}

#[test]
fn one_of_two_is_fenced_when_its_disk_blocks_a_recovery() {
    for (stalled, holder) in [(N1, N1), (N1, N2), (N2, N1), (N2, N2)] {
        check_scenario(&ClusterSetup { hosts: 2, ..setup_with(db_primitive()) }, |s| {
            s.move_resource("db", holder)?;
            let (healthy, boot) = (1 - stalled, s.hosts[1 - stalled].boot);
            s.break_disks(&[stalled], World::stall_disk);
            s.kill_service(holder, "db");
            s.assert_soon(|s| s.active_hosts("db") == [healthy]);
            s.assert_not_fenced(&[healthy]);
            // The fenced node boots with the same disk, and must not block commits again.
            assert!((0..8).all(|_| s.can_commit()), "{}", crate::common::log_tail(s));
            assert_eq!(s.hosts[healthy].boot, boot);
            Ok(())
        });
    }
}

#[test]
fn one_of_two_can_shut_down_with_a_dead_disk() {
    for host in [N1, N2] {
        check_scenario(&ClusterSetup { hosts: 2, ..setup_with(db_primitive()) }, |s| {
            s.move_resource("db", host)?;
            s.break_disks(&[host], World::fail_disk_syncs);
            s.command(ClientAction::Leave(host));
            s.assert_soon(|s| s.hosts[host].departed && s.active_hosts("db").is_empty());
            s.assert_soon(|s| s.active_hosts("db") == [1 - host]);
            Ok(())
        });
    }
}

/// The checkers fail the run if a commit refers to unwritten pages, or an acknowledged change is lost.
#[test]
fn changes_after_a_failed_sync_survive_a_boot() {
    for restarts in [false, true] {
        check_scenario(&setup_with(db_primitive()), |s| {
            s.break_disks(&[N1, N2, N3], World::fail_disk_syncs);
            s.run_for(3 * SECOND);
            (0..3).filter(|_| restarts).for_each(|host| s.crash(host, 50 * MS));
            s.repair_disks();
            s.run_for(5 * SECOND);
            assert!(s.can_commit(), "{}", crate::common::log_tail(s));
            (0..3).for_each(|host| s.power_off(host));
            Ok(())
        });
    }
}

#[test]
fn a_restore_finds_running_resources_and_is_accepted_by_one_node_only() {
    check_scenario(&db_and_pg_setup(), |s| {
        s.move_resource("db", N3)?;
        let saved = s.node(N1).state().without_status();
        let at = s.node(N1).replica().last_position();
        let now_on = |s: &Scenario, host: usize| Now {
            moment: s.hosts[host].clock.to_local(s.now),
            wall: rota_sim::clock::wall_clock(s.now, 0),
        };
        let restore = |s: &mut Scenario, host: usize| {
            let now = now_on(s, host);
            s.node(host).restore_configuration(now, saved.clone(), at)
        };
        assert!(matches!(restore(s, N1), Err(RestoreError::HasLog(_))));
        let boots: Vec<_> = s.hosts.iter().map(|host| host.boot).collect();
        for host in [N1, N2, N3] {
            s.terminate_daemon(host);
            s.hosts[host].disk.log.wipe(5_000_000);
        }
        for host in [N1, N2, N3] {
            s.start_daemon(host);
            let copy = SavedConfiguration::new(at.index.0 - u64::from(host == N1), "cib".into());
            let lost_log = Some(LostLog::new(s.name(host).0, Some(copy)));
            let report = DiskReport { lost_log, ..DiskReport::default() };
            let now = now_on(s, host);
            s.node(host).handle(now, rota_engine::Input::Disk(report)).unwrap();
            s.run_for(2 * SECOND);
            assert!(host == N3 || matches!(restore(s, host), Err(RestoreError::Unreachable(_))));
        }
        assert!(
            [N1, N3].iter().all(|it| matches!(restore(s, *it), Err(RestoreError::NotNewest(_))))
        );
        s.run_for(GRACE);
        s.hosts[N1].run.services.active.insert("db".into());
        restore(s, N2).unwrap();
        s.run_for(20 * SECOND);
        assert!(
            s.can_commit()
                && s.active_hosts("db") == [N3]
                && s.node(N2).members().voters.len() == 3,
            "{}",
            crate::common::log_tail(s)
        );
        assert!(s.hosts.iter().map(|host| host.boot).eq(boots));
        Ok(())
    });
}
