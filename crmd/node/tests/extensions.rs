//! The log entries and client requests of feature level 33.

use rota_fencing::{
    DeviceId, DeviceProof, FenceCause, FenceGoal, History, HistoryEntry, Outcome, Proof,
};
use rota_ids::{Moment, NodeId};
use rota_node::entry::ConfirmStopped;
use rota_node::entry::Proposal;
use rota_node::entry::{Entry, ProposalId};
use rota_node::{ExtendedRequest, Input, Now, Output, RequestId};

use crate::single_node::{NOW, SingleNodeCluster, incarnation};

fn confirmation() -> ConfirmStopped {
    ConfirmStopped::new("web".into(), "n1".into(), "root".into())
}

#[test]
fn released_entries_keep_their_encoding_and_extensions_round_trip() {
    let id = ProposalId { node: NodeId(1), life: incarnation(1), number: 1 };
    let links = vec![([10, 0, 0, 2], 7610).into()];
    let entry = Entry::Admitted { digest: [2; 32], name: "n2".into(), links, witness: false };
    let old = Proposal::new(id, NOW, entry);
    assert_eq!(old.encode().unwrap(), old.base.encode().unwrap());
    for proposal in [old, Proposal::new(id, NOW, Entry::ConfirmStopped(confirmation()))] {
        assert_eq!(Proposal::decode(&proposal.encode().unwrap()).unwrap(), proposal);
    }
}

#[test]
fn an_extension_is_refused_before_the_upgrade_is_finalized() {
    let mut cluster = SingleNodeCluster::new();
    let before = cluster.last_log_index();
    let now = Now { moment: Moment::from_millis(cluster.now_ms), wall: NOW };
    let request = ExtendedRequest::ConfirmStopped(confirmation());
    cluster.node.handle(now, Input::Request { id: RequestId(1), request }).unwrap();
    let refusal = cluster.step(Input::Tick).into_iter().find_map(|output| match output {
        Output::Reply { reply: Err(refusal), .. } => Some(refusal.message),
        _ => None,
    });
    assert!(refusal.unwrap().contains("rota upgrade finalize"));
    assert_eq!(cluster.last_log_index(), before);
}

#[test]
fn the_fencing_history_keeps_its_encoding_until_it_has_a_cause() {
    let mut entry = HistoryEntry::cancelled(
        "n2".into(),
        Some(incarnation(u64::MAX)),
        FenceGoal::Off,
        "root".into(),
    );
    let mut history = History::default();
    history.push(NOW, entry.clone());
    let device = DeviceProof {
        device: DeviceId("bmc".into()),
        agent: "fence_ipmilan".into(),
        executor: NodeId(1),
        how: "off".into(),
    };
    entry.outcome = Outcome::Proven(Proof::PoweredOff { devices: vec![device] });
    history.push(NOW, entry.clone());
    let released = rmp_serde::to_vec_named(&Vec::from_iter(history.iter())).unwrap();
    assert_eq!(rmp_serde::to_vec_named(&history).unwrap(), released);
    for cause in [FenceCause::NodeLost, FenceCause::Manual("root".into())] {
        history.push_with_cause(NOW, entry.clone(), Some(cause));
    }
    let bytes = rmp_serde::to_vec_named(&history).unwrap();
    assert_eq!(rmp_serde::from_slice::<History>(&bytes).unwrap(), history);
}
