//! Single decisions on node `a` of three.

use super::*;

const OUTAGE: Phase = Phase::Observing { outage_since: Some(0) };

fn local(server: ServerState, unit: UnitState) -> Local {
    Local { server, unit, is_owner_busy: false, data_version: DataVersion(1), now: 100 }
}

fn down() -> Local {
    local(ServerState::NotPrimary, UnitState::Active)
}

fn held() -> Local {
    local(ServerState::Absent, UnitState::Stopped)
}

/// The phase with the token `ta`.
fn electing(position: &str) -> Phase {
    format!("electing 1 {position},ta,").parse().unwrap()
}

/// The decision when `b` and `c` publish `peers`. An empty text is an absent node.
fn decision(phase: &Phase, local: &Local, peers: [&str; 2], forced: &[&str]) -> Decision {
    let nodes = ["a", "b", "c"].map(String::from).to_vec();
    let settings = Settings { local_node: "a".to_owned(), nodes, grace_secs: 30 };
    let reports = ["b", "c"].into_iter().zip(peers).filter(|(_, text)| !text.is_empty());
    let cluster = Cluster {
        reports: reports.map(|(node, text)| (node.to_owned(), Report::parse(text))).collect(),
        forced: forced.iter().map(ToString::to_string).collect(),
    };
    decide(&settings, phase, local, &cluster)
}

fn has_effect(decision: &Decision, effect: &Effect) -> bool {
    matches!(decision, Decision::Act(effects) if effects.contains(effect))
}

fn node_c() -> Vec<String> {
    vec!["c".to_owned()]
}

#[test]
fn a_unit_is_stopped_only_after_every_node_has_been_down_for_the_grace_period() {
    assert_eq!(decision(&OUTAGE, &down(), ["down"; 2], &[]), Decision::Act(stop_unit()));
    let early = Local { now: 29, ..down() };
    assert_eq!(decision(&OUTAGE, &early, ["down"; 2], &[]), Decision::Wait(Wait::Grace));
    for (peer, wait) in [
        ("primary", Wait::Healthy),
        ("", Wait::Absent(node_c())),
        ("stopped", Wait::Stopped(node_c())),
        ("busy", Wait::Busy(node_c())),
        ("unknown", Wait::Unknown(node_c())),
    ] {
        let restart = Decision::Act(vec![Effect::Enter(Phase::IDLE)]);
        assert_eq!(decision(&OUTAGE, &down(), ["down", peer], &[]), restart, "{peer}");
        assert_eq!(decision(&Phase::IDLE, &down(), ["down", peer], &[]), Decision::Wait(wait));
        let abandoned = decision(&electing("u:9"), &held(), ["electing,u:1,tb,ta", peer], &[]);
        assert_eq!(abandoned, Decision::Act(release()), "{peer}");
    }
}

#[test]
fn a_server_that_does_not_answer_or_was_stopped_on_purpose_is_left_alone() {
    let silent = local(ServerState::Unknown, UnitState::Active);
    for local in [silent, held(), Local { is_owner_busy: true, ..down() }] {
        for forced in [&[][..], &["a"], &["b"]] {
            let decision = decision(&Phase::IDLE, &local, ["down"; 2], forced);
            assert!(matches!(decision, Decision::Wait(_)), "{local:?}: {decision:?}");
        }
    }
}

#[test]
fn the_newest_node_bootstraps_with_all_votes_and_keeps_its_history() {
    let voted = ["electing,u:8,tb,ta", "electing,nothing,tc,ta"];
    let bootstrap = decision(&electing("u:9"), &held(), voted, &[]);
    assert!(has_effect(&bootstrap, &Effect::SaveOwnView));
    assert!(!has_effect(&bootstrap, &Effect::BeginNewHistory));
    for (peer, wait) in [
        ("electing,u:8,tc,", Wait::Bootstrap),
        ("down", Wait::Positions(node_c())),
        ("unreadable", Wait::Unreadable(node_c())),
    ] {
        assert_eq!(
            decision(&electing("u:9"), &held(), [voted[0], peer], &[]),
            Decision::Wait(wait)
        );
    }
}

#[test]
fn a_forced_bootstrap_skips_only_nodes_that_cannot_report() {
    let forced = |peer| decision(&electing("u:9"), &held(), ["electing,u:8,tb,ta", peer], &["a"]);
    for peer in ["", "stopped", "unreadable"] {
        assert!(has_effect(&forced(peer), &Effect::BeginNewHistory), "{peer}");
    }
    for peer in ["down", "primary", "busy", "unknown", "electing,u:10,tc,ta", "electing,u:1,tc,"] {
        assert!(!has_effect(&forced(peer), &Effect::SaveOwnView), "{peer}");
    }
    let choice_is_absent = decision(&Phase::IDLE, &down(), ["down", ""], &["c"]);
    assert_eq!(choice_is_absent, Decision::Wait(Wait::Absent(node_c())));
}

#[test]
fn the_agent_gives_way_without_starting_the_unit() {
    let voted = ["electing,u:8,tb,ta", "electing,u:8,tc,ta"];
    for local in [
        Local { is_owner_busy: true, ..held() },
        Local { data_version: DataVersion(2), ..held() },
        local(ServerState::NotPrimary, UnitState::Stopped),
        down(),
    ] {
        assert_eq!(decision(&electing("u:9"), &local, voted, &[]), Decision::Act(withdraw()));
        assert_eq!(decide_stop(&electing("u:9"), &local), withdraw());
    }
}

#[test]
fn a_stop_starts_only_a_unit_that_the_agent_has_stopped() {
    assert_eq!(decide_stop(&Phase::IDLE, &held()), []);
    assert_eq!(decide_stop(&Phase::Stopping, &held()), release());
    assert_eq!(decide_stop(&electing("u:9"), &held()), release());
    assert_eq!(decide_stop(&Phase::Bootstrapping { since: 0 }, &held()), withdraw());
}

#[test]
fn a_bootstrap_is_cancelled_if_another_node_becomes_primary_first() {
    let phase = Phase::Bootstrapping { since: 90 };
    assert_eq!(decision(&phase, &down(), ["down", "primary"], &[]), Decision::Act(stop_unit()));
    assert_eq!(decision(&phase, &down(), ["down", ""], &[]), Decision::Wait(Wait::Bootstrap));
}
