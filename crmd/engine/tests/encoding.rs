//! The encoding of log entries and of the state, which replicas of 0.4.0 share.

use rota_cib::change::{Change, Configure, diff};
use rota_engine::entry::ConfirmStopped;
use rota_engine::entry::Proposal;
use rota_engine::entry::{Entry, ProposalId};
use rota_engine::{ClientRequest, Input, RequestId};
use rota_fencing::{
    DeviceId, DeviceProof, FenceCause, FenceGoal, History, HistoryEntry, Outcome, Proof,
};
use rota_types::NodeId;

use crate::single_node::{NOW, SingleNodeCluster, incarnation};

fn confirmation() -> ConfirmStopped {
    ConfirmStopped { resource: "web".into(), node: "n1".into(), by: "root".into() }
}

#[test]
fn entries_of_both_encodings_round_trip() {
    let id = ProposalId { node: NodeId(1), incarnation: incarnation(1), number: 1 };
    let links = vec![([10, 0, 0, 2], 7610).into()];
    let entry = Entry::Admitted { digest: [2; 32], name: "n2".into(), links, witness: false };
    let old = Proposal::new(id, NOW, entry);

    for proposal in [old, Proposal::new(id, NOW, Entry::ConfirmStopped(confirmation()))] {
        assert_eq!(Proposal::decode(&proposal.encode().unwrap()).unwrap(), proposal);
    }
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

/// A later importer can then rebuild the configuration without this release's rules.
#[test]
fn the_log_records_the_outcome_of_each_configuration_change() {
    let mut cluster = SingleNodeCluster::new();
    let mut config = cluster.node.state().cib.config.clone();
    let document =
        "<cib><configuration><resources><primitive id='web' class='ocf' provider='t' type='D'/>
        </resources></configuration></cib>";
    let mut wanted = config.clone();
    wanted.resources = rota_cib::xml::read(document.as_bytes()).unwrap().config.resources;
    let edit = Configure { edits: diff(&config, &wanted), ..Configure::default() };
    let (digest, links) = ([9; 32], vec![([10, 0, 0, 9], 7610).into()]);
    let unknown_token = ClientRequest::Admit { digest, name: "n9".into(), links, witness: false };
    for (id, request) in (1..).zip([ClientRequest::Change(Change::Configure(edit)), unknown_token])
    {
        cluster.step(Input::Request { id: RequestId(id), request: request.into() });
    }
    cluster.add_second_node();

    let log = rota_raft::salvage(cluster.node.replica().store()).unwrap();
    let proposals = Vec::from_iter(log.entries.iter().map(|it| Proposal::decode(it).unwrap()));
    let mut version = None;
    for Proposal { entry, outcome, .. } in proposals {
        assert_eq!(outcome.is_some(), entry.may_change_configuration(), "{entry:?}");
        let Some(outcome) = outcome.filter(|it| it.is_accepted) else { continue };
        let edits = match entry {
            Entry::Change(Change::Configure(request)) => request.edits,
            _ => outcome.edits,
        };
        let mut cib = rota_cib::Cib { config, ..Default::default() };
        let change = Change::Configure(Configure { edits, force: true, ..Configure::default() });
        rota_cib::change::apply(&mut cib, &change, NOW).unwrap();
        (config, version) = (cib.config, Some(outcome.version));
    }
    let cib = &cluster.node.state().cib;
    assert_eq!((config.resources.len(), config.nodes.len()), (1, 2));
    assert_eq!(config, cib.config);
    assert_eq!(version, Some((cib.header.version.admin_epoch, cib.header.version.epoch)));
}
