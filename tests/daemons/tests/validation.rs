//! The leader validates; replicas apply what it accepted.

use rota_cib::change::{Change, ConfigSection, Configure, Edit};
use rota_engine::entry::{Entry, Proposal};

use crate::cluster::{Cluster, THREE_NODES, edit_from_xml, wait_until};

const UNSUPPORTED: &str = "<resources><clone id='c'>\
    <primitive id='r' class='ocf' provider='pacemaker' type='remote'/></clone></resources>";

#[test]
fn the_log_holds_the_leaders_validation_result_and_replicas_do_not_revalidate() {
    let mut cluster = Cluster::empty().with_nodes(&["n1", "n2"]);
    let change = Change::Configure(edit_from_xml(UNSUPPORTED, true));
    for node in ["n1", "n2"] {
        assert!(cluster.propose(node, &change).unwrap_err().contains("remote connection"));
    }
    cluster.kill(&["n1", "n2"]);
    let log = rota_raft::salvage(&cluster.store("n2")).unwrap().entries;
    let mut proposals = log.iter().map(|bytes| Proposal::decode(bytes).unwrap());
    let rejected = proposals.rfind(|it| matches!(it.entry, Entry::Rejected { .. })).unwrap();

    // A leader of a later release accepts the change: first a resent copy, then a new request.
    let mut state = cluster.replay("n2");
    let mut accepted = Proposal { entry: Entry::Change(change), ..rejected };
    state.apply(&accepted);
    assert_eq!(state.cib.config.resources.len(), 0);
    accepted.id.number += 100;
    state.apply(&accepted);
    assert_eq!(state.cib.config.resources.len(), 1);
}

#[test]
fn concurrent_edits_that_are_invalid_together_are_not_both_accepted() {
    let cluster = Cluster::empty().with_nodes(&THREE_NODES);
    for id in (0..15).map(|number| format!("r{number}")) {
        let resource = format!("<primitive id='{id}' class='ocf' provider='t' type='service'/>");
        let create = edit_from_xml(&format!("<resources>{resource}</resources>"), false);
        cluster.propose("n1", &Change::Configure(create)).unwrap();
        let location = format!("<rsc_location id='at-{id}' rsc='{id}' node='n1' score='1'/>");
        let refer = edit_from_xml(&format!("<constraints>{location}</constraints>"), false);
        let edits = vec![Edit::Remove { list: ConfigSection::Resources, id: id.into() }];
        let delete = Configure { edits, ..Configure::default() };
        std::thread::scope(|scope| {
            let other = scope.spawn(|| cluster.propose("n2", &Change::Configure(refer)));
            let deleted = cluster.propose("n3", &Change::Configure(delete));
            assert_ne!(deleted.is_ok(), other.join().unwrap().is_ok());
        });
    }
}

#[test]
fn a_reload_leaves_no_change_to_replay_and_keeps_its_history() {
    let mut cluster = Cluster::empty().with_nodes(&["n1"]);
    cluster.run_rota("n1", "property set batch-limit=77");
    let incarnation = |cluster: &Cluster| cluster.status("n1")["nodes"][0]["life"].clone();
    let before = incarnation(&cluster);
    cluster.signal("n1", nix::sys::signal::SIGHUP);
    wait_until("the new daemon serves", || incarnation(&cluster).as_str() > before.as_str());
    wait_until("the history opens", || cluster.try_rota("n1", "history").is_ok());
    assert!(cluster.run_rota("n1", "history").contains("batch-limit"));
    cluster.kill(&["n1"]);
    let snapshot = rota_raft::salvage(&cluster.store("n1")).unwrap().snapshot;
    let state = rota_engine::state::ClusterState::decode(&snapshot).unwrap();
    assert_eq!(state.cib.config.properties[0].get("batch-limit").unwrap(), "77");
}
