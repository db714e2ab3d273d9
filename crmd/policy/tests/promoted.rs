//! Who is promoted beside one that has failed.

use std::collections::BTreeSet;

use rota_cib::Cib;
use rota_ids::WallTime;
use rota_policy::{Options, plan};
use rota_transition::{Graph, ResourceOp, Task};

const NOW: WallTime = WallTime(1_700_000_000);

/// An operation on record: its name, exit code, and the one that was expected.
type Done = (&'static str, i32, i32);

/// What is known of a node: more attributes of it, its promotion score, and what its agent did.
type Known<'a> = (&'a str, i32, &'a [Done]);

/// A promotable clone `db` on three nodes.
fn cluster(known: [Known<'_>; 3]) -> Cib {
    rota_cib::xml::read(document(known).as_bytes()).unwrap()
}

fn document(known: [Known<'_>; 3]) -> String {
    let (mut nodes, mut states) = (String::new(), String::new());
    for (n, (attributes, score, done)) in (1..).zip(known) {
        nodes += &format!(
            r#"<node id="{n}" uname="n{n}"><instance_attributes id="a{n}">{attributes}
            <nvpair id="s{n}" name="master-db" value="{score}"/></instance_attributes></node>"#
        );
        let mut records = String::new();
        for (call, (operation, rc, wanted)) in (1..).zip(done) {
            let slot = if rc == wanted { "last_0" } else { "last_failure_0" };
            // A first look expects nothing.
            let interval = if *wanted == 8 { 15_000 } else { 0 };
            records += &format!(
                r#"<lrm_rsc_op id="db_{slot}" operation="{operation}" interval="{interval}" call-id="{call}"
                rc-code="{rc}" op-status="0" transition-key="1:1:{wanted}:x" last-run="1699999990"
                last-rc-change="1699999990" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>"#
            );
        }
        states += &format!(
            r#"<node_state id="{n}" uname="n{n}" in_ccm="true" crmd="online" join="member"
            expected="member"><lrm id="{n}"><lrm_resources><lrm_resource id="db" class="ocf"
            provider="pacemaker" type="Stateful">{records}</lrm_resource></lrm_resources></lrm>
            </node_state>"#
        );
    }
    format!(
        r#"<cib validate-with="pacemaker-3.7" crm_feature_set="3.16.1" epoch="1" num_updates="0"
            admin_epoch="0" have-quorum="1" dc-uuid="2"><configuration><crm_config/>
            <nodes>{nodes}</nodes><resources><primitive id="f" class="stonith" type="fence_x"/>
            <clone id="c"><meta_attributes id="m"><nvpair id="m1" name="promotable" value="true"/>
            <nvpair id="m2" name="notify" value="true"/></meta_attributes>
            <primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/></clone></resources>
            <constraints/></configuration><status>{states}</status></cib>"#
    )
}

fn operations<'g>(graph: &'g Graph, name: &str) -> Vec<(&'g str, &'g ResourceOp)> {
    let of = |action: &'g rota_transition::Action| match &action.task {
        Task::Resource(op) if op.operation == name => {
            Some((action.node.as_ref()?.0.as_str(), op.as_ref()))
        }
        _ => None,
    };
    graph.actions.iter().filter_map(of).collect()
}

const REPLICA: &[Done] = &[("start", 0, 0)];
const PRIMARY: &[Done] = &[("promote", 0, 0)];
/// A first look finds what was promoted when its host died.
const WRECK: &[Done] = &[("monitor", 9, 7)];

/// A primary came back after a power-cut and was preferred: what its successor had written was lost.
#[test]
fn who_serves_is_not_demoted_for_one_that_has_failed() {
    let cib = cluster([("", 1000, PRIMARY), ("", 2000, WRECK), ("", 900, REPLICA)]);
    let graph = plan(&cib, NOW, &Options::default()).graph;
    let demoted: Vec<&str> = operations(&graph, "demote").iter().map(|(node, _)| *node).collect();
    assert_eq!(demoted, ["n2"]);
    assert!(operations(&graph, "promote").is_empty());
}

/// The same of one that has yet to be started: it was promoted before it had copied anything, and all others followed
/// it.
#[test]
fn who_serves_is_not_demoted_for_one_that_does_not_run_yet() {
    let preferred = r#"<constraints><rsc_location id="l" rsc="c" role="Promoted" node="n2" score="INFINITY"/>
        </constraints>"#;
    for (done, promoted) in [(&[("monitor", 7, 7)][..], None), (REPLICA, Some("n2"))] {
        let text = document([("", 1000, PRIMARY), ("", -1, done), ("", 900, REPLICA)]);
        let cib =
            rota_cib::xml::read(text.replace("<constraints/>", preferred).as_bytes()).unwrap();
        let options = Options { serves_on: true, ..Options::default() };
        let graph = plan(&cib, NOW, &options).graph;
        let promotions = operations(&graph, "promote");
        assert_eq!(promotions.first().map(|(node, _)| *node), promoted);
        assert_eq!(operations(&graph, "demote").len(), promotions.len());
    }
}

/// A database was killed, and what needs it failed as well while it was being recovered: the next plan took it for
/// a mere replica, which lost the vote of PostgreSQL's agent, and its last changes.
#[test]
fn the_recovery_of_a_primary_goes_on_as_one_in_the_next_plan() {
    let failed: &[Done] = &[("promote", 0, 0), ("monitor", 7, 8)];
    let states: [&[Done]; 3] = [
        &[("monitor", 7, 8), ("demote", 0, 0)],
        &[("monitor", 7, 8), ("demote", 0, 0), ("stop", 0, 0)],
        &[("demote", 0, 0), ("stop", 0, 0), ("start", 0, 0)],
    ];
    let made = |done: &[Done], recovering| {
        let cib = cluster([("", 1001, done), ("", 1000, REPLICA), ("", 900, REPLICA)]);
        plan(&cib, NOW, &Options { recovering, ..Options::default() })
    };
    let told = |plan: &rota_policy::Plan| {
        let promotions = operations(&plan.graph, "promote");
        let [("n1", promotion)] = promotions[..] else { panic!("{promotions:?}") };
        let list = promotion.meta.iter().find(|(name, _)| name.ends_with("notify_master_uname"));
        list.unwrap().1.trim().to_owned()
    };
    let first = made(failed, BTreeSet::new());
    assert_eq!(told(&first), "n1");
    for done in states {
        let next = made(done, first.recovers.clone());
        assert_eq!(told(&next), "n1", "{done:?}");
        assert_eq!(next.recovers, first.recovers, "and the one after it");
        assert_eq!(told(&made(done, BTreeSet::new())), "", "it is promoted for the first time");
    }
    let done = made(PRIMARY, first.recovers.clone());
    assert!(done.recovers.is_empty(), "it is over");
}

/// Somebody cleaned up after a primary that had failed and was well again. Its address was taken away and came
/// back, before anybody had looked whether the primary runs.
#[test]
fn what_needs_the_primary_runs_on_until_that_was_looked_for() {
    let needs = r#"<constraints>
        <rsc_colocation id="k" rsc="ip" with-rsc="c" with-rsc-role="Promoted" score="INFINITY"/>
        <rsc_order id="o" first="c" first-action="promote" then="ip" then-action="start"/></constraints>"#;
    let ip = r#"class="ocf" provider="pacemaker" type="Dummy""#;
    let runs = format!(
        r#"<lrm_resource id="ip" {ip}><lrm_rsc_op id="ip_last_0" operation="start" interval="0" call-id="9"
        rc-code="0" op-status="0" transition-key="1:1:0:x" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
        </lrm_resource></lrm_resources>"#
    );
    for notify in ["true", "false"] {
        let text = document([("", 1000, &[]), ("", 900, REPLICA), ("", 900, REPLICA)])
            .replace("<constraints/>", needs)
            .replace("</clone>", &format!(r#"</clone><primitive id="ip" {ip}/>"#))
            .replace(r#"name="notify" value="true""#, &format!(r#"name="notify" value="{notify}""#))
            .replacen("</lrm_resources>", &runs, 1);
        let graph =
            plan(&rota_cib::xml::read(text.as_bytes()).unwrap(), NOW, &Options::default()).graph;
        let is = |action: &rota_transition::Action, what: &str, which: &str| matches!(&action.task, Task::Resource(op) if op.operation == what && op.resource == which);
        for stop in graph.actions.iter().filter(|action| is(action, "stop", "ip")) {
            let waits = |id: &rota_transition::ActionId| {
                graph.action(*id).is_some_and(|input| is(input, "monitor", "db"))
            };
            assert!(stop.inputs.iter().any(waits), "notify={notify}: {stop:?}");
        }
        assert!(graph.actions.iter().any(|action| is(action, "monitor", "db")));
    }
}

/// A demotion failed, and somebody put the node into maintenance before it was stopped there.
#[test]
fn nobody_is_promoted_beside_a_failed_demotion_that_no_stop_follows() {
    let maintenance = r#"<nvpair id="keep" name="maintenance" value="true"/>"#;
    for (attributes, promotes) in [(maintenance, 0), ("", 1)] {
        let demoted = (attributes, 1000, &[("promote", 0, 0), ("demote", 1, 0)][..]);
        let cib = cluster([demoted, ("", 900, REPLICA), ("", 800, REPLICA)]);
        let graph = plan(&cib, NOW, &Options::default()).graph;
        assert_eq!(operations(&graph, "promote").len(), promotes, "{attributes}");
    }
}

/// A monitor with `on-fail=block` failed as well: no stop followed, and only the plan's checker kept another one
/// from being promoted.
#[test]
fn nobody_is_promoted_beside_a_failed_demotion_that_another_failure_blocks() {
    let (demote, monitor) = (("demote", 1, 0), ("monitor", 1, 8));
    for failed in [[demote, monitor], [monitor, demote]] {
        for (on_fail, promotes) in [("block", 0), ("restart", 1)] {
            let watched = format!(
                r#"type="Stateful"><operations><op id="o" name="monitor" interval="15s" role="Promoted"
                on-fail="{on_fail}"/></operations></primitive></clone>"#
            );
            let text = document([("", 1, &failed), ("", 900, REPLICA), ("", 800, REPLICA)])
                .replace(r#"type="Stateful"/></clone>"#, &watched)
                .replace(r#"last_failure_0" operation="demote""#, r#"last_0" operation="demote""#);
            let cib = rota_cib::xml::read(text.as_bytes()).unwrap();
            let options = Options { awaits_recovery: true, ..Options::default() };
            let graph = plan(&cib, NOW, &options).graph;
            assert_eq!(operations(&graph, "promote").len(), promotes, "{on_fail}: {failed:?}");
            assert_eq!(rota_check::check(&cib, &graph, true), [], "{on_fail}: {failed:?}");
        }
    }
}

/// After a refresh in maintenance, the probe of the primary failed: it was taken for a replica.
#[test]
fn nobody_is_promoted_beside_an_unknown_role_that_no_stop_ends() {
    let maintenance = r#"<nvpair id="m9" name="maintenance" value="true"/>"#;
    let (unknown, replica): (&[Done], &[Done]) = (&[("monitor", 1, 7)], &[("monitor", 0, 7)]);
    for (attributes, found, second, promotes) in [
        (maintenance, unknown, REPLICA, 0),
        (maintenance, replica, REPLICA, 1),
        ("", unknown, REPLICA, 1),
        // Who serves goes on, though another one is better.
        (maintenance, unknown, PRIMARY, 0),
    ] {
        let cib = cluster([(attributes, 1, found), ("", 800, second), ("", 900, REPLICA)]);
        let graph = plan(&cib, NOW, &Options { awaits_recovery: true, ..Options::default() }).graph;
        assert_eq!(operations(&graph, "promote").len(), promotes, "{attributes} {found:?}");
        assert!(operations(&graph, "demote").is_empty(), "{attributes} {found:?}");
    }
}

/// A replica had been promoted by hand, and was blocked for that. The other replica got the role of the primary.
#[test]
fn what_is_promoted_and_blocked_takes_up_its_place_wherever_it_ranks() {
    let watched = r#"type="Stateful"><operations><op id="o" name="monitor" interval="15s" role="Promoted"
        on-fail="block"/></operations></primitive></clone>"#;
    let blocked: &[Done] = &[("start", 0, 0), ("monitor", 9, 8)];
    for (max, changes) in [(1, 0), (2, 1)] {
        let max = format!(r#"<nvpair id="m3" name="promoted-max" value="{max}"/><nvpair id="m2""#);
        let text = document([("", 10, PRIMARY), ("", 100, REPLICA), ("", 1, blocked)])
            .replace(r#"type="Stateful"/></clone>"#, watched)
            .replace(r#"<nvpair id="m2""#, &max);
        let cib = rota_cib::xml::read(text.as_bytes()).unwrap();
        let graph = plan(&cib, NOW, &Options { awaits_recovery: true, ..Options::default() }).graph;
        assert_eq!(operations(&graph, "promote").len(), changes, "{max}");
        assert_eq!(operations(&graph, "demote").len(), changes, "{max}");
    }
}

/// PostgreSQL's agent waits for the answer of each instance that it is told of: as long as a wreck stood, no other
/// one could be promoted.
#[test]
fn who_is_promoted_is_not_told_of_one_that_hears_nothing() {
    let wreck: &[Done] = &[("stop", 1, 0)];
    let cib = cluster([("", 1000, REPLICA), ("", -1, wreck), ("", 900, REPLICA)]);
    let options =
        Options { spared: BTreeSet::from([("db".into(), "n2".into())]), ..Options::default() };
    let graph = plan(&cib, NOW, &options).graph;
    let promotions = operations(&graph, "promote");
    let [("n1", promotion)] = promotions[..] else { panic!("{promotions:?}") };
    let told = |name: &str| {
        let list = promotion.meta.iter().find(|(known, _)| known.contains(name)).unwrap();
        list.1.split_whitespace().collect::<Vec<_>>()
    };
    assert_eq!(told("notify_slave_uname"), ["n1", "n3"]);
    assert_eq!(told("notify_active_uname"), ["n1", "n3"]);
}

/// A change of role had failed while nobody could plan, and had expired. What a watch had said before was believed.
#[test]
fn who_may_be_promoted_is_looked_at_when_its_failure_has_expired() {
    let expires = r#"<nvpair id="t" name="failure-timeout" value="7s"/><nvpair id="m2""#;
    let watch = r#"<lrm_rsc_op id="db_monitor_2000" operation="monitor" interval="2000" call-id="0" rc-code="0"
        op-status="0" transition-key="1:1:0:x" last-rc-change="1699999980"/><lrm_rsc_op id="db_last_failure_0""#;
    for operation in ["promote", "demote"] {
        let failed: &[Done] =
            if operation == "promote" { &[("promote", 1, 0)] } else { &[("demote", 1, 0)] };
        let document = document([("", 1, failed), ("", 900, REPLICA), ("", 800, REPLICA)])
            .replace(r#"<nvpair id="m2""#, expires)
            .replace(r#"<lrm_rsc_op id="db_last_failure_0""#, watch);
        let cib = rota_cib::xml::read(document.as_bytes()).unwrap();
        let graph = plan(&cib, NOW, &Options::default()).graph;
        let looks = operations(&graph, "monitor");
        let is_it = |(node, op): &(&str, &ResourceOp)| {
            *node == "n1" && op.leaf() == "db" && op.interval == 0
        };
        assert!(looks.iter().any(is_it), "{operation}");
        assert_eq!(rota_check::check(&cib, &graph, true), [], "{operation}");
    }
}

/// `op promote interval=1s` was repeated like a monitor, on each replica: all three were masters.
#[test]
fn no_step_is_repeated_whatever_interval_it_is_given() {
    let steps =
        ["start", "stop", "promote", "demote", "migrate_to", "migrate_from", "reload-agent"];
    let roles = ["", r#"role="Promoted""#, r#"role="Unpromoted""#, r#"role="Stopped""#];
    let repeated = |name: &str, role: &str| {
        let with = format!(
            r#"type="Stateful"><operations><op id="o" name="{name}" interval="1s" {role}/></operations>
            </primitive></clone>"#
        );
        let document = document([("", 9, PRIMARY), ("", 5, REPLICA), ("", 5, REPLICA)])
            .replace(r#"type="Stateful"/></clone>"#, &with);
        let cib = rota_cib::xml::read(document.as_bytes()).unwrap();
        let graph = plan(&cib, NOW, &Options::default()).graph;
        operations(&graph, name).iter().filter(|(_, op)| op.interval > 0).count()
    };
    assert_eq!(repeated("monitor", ""), 2);
    for (name, role) in steps.into_iter().flat_map(|name| roles.map(|role| (name, role))) {
        assert_eq!(repeated(name, role), 0, "{name} {role}");
    }
}
