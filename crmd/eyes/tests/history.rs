//! History records and their text.

use std::collections::BTreeMap;

use rota_cib::change::{Edit, Item};
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::secret::VEIL;
use rota_eyes::history::{Clock, Configured, Keeper, Record, What};
use rota_eyes::{Me, Seen, Step};
use rota_ids::{BootId, Incarnation, NodeId, StartId, Text};
use rota_node::entry::Entry;
use rota_node::{Logged, PlanTold};

use crate::small::{Small, life};

const CLOCK: Clock = Clock { now_ms: 50_000, awake_ms: Some(20_000) };

struct Past {
    small: Small,
    keeper: Keeper,
}

impl Past {
    fn new() -> Self {
        Self::kept_in(life(1))
    }

    /// The history of an incarnation of n1.
    fn kept_in(life: Incarnation) -> Self {
        Self { small: Small::new(), keeper: Keeper::new(Me { node: NodeId(1), life }) }
    }

    fn keep(&mut self, step: Step) -> Vec<Record> {
        let seen = Seen::Step(Box::new(step));
        let records = self.keeper.records(&seen, self.small.watcher.state(), CLOCK);
        // Every record must round-trip.
        for record in &records {
            assert_eq!(Record::decode(&record.encode().unwrap()).as_ref(), Some(record));
        }
        records
    }

    /// Reports a transition of term 1 that stops web on n2.
    fn planned(&mut self, number: u64, by_people: bool) -> Vec<Record> {
        let plan = PlanTold {
            term: rota_ids::Term(1),
            number,
            why: "the configuration changed".into(),
            by_people,
            actions: vec![("web_stop_0 on n2".into(), Some("it is disabled".into()))],
        };
        let told = Logged::Planned { dc: "n1".into(), plan: Box::new(plan) };
        let seen = self.small.watcher.take(told).unwrap();
        self.keeper.records(&seen, self.small.watcher.state(), CLOCK)
    }

    fn text(&mut self, step: Step) -> Vec<String> {
        self.keep(step).iter().map(|record| record.what.to_string()).collect()
    }
}

const WEB: &str = "<resources><primitive id='web' class='ocf' provider='heartbeat' type='Dummy'/>\
                   <primitive id='f' class='stonith' type='fence_x'/></resources>";

#[test]
fn change_is_recorded_with_its_inverse() {
    let mut past = Past::new();
    let before = past.small.watcher.state().cib.config.clone();
    let step = past.small.configure(WEB);
    let records = past.keep(step);
    let What::Configured(change) = &records[0].what else { panic!("{records:?}") };
    assert!(change.to_string().contains("resource web added"), "{change}");
    assert_eq!(change.from.1 + 1, change.to.1);
    let undone = rota_cib::change::Configure {
        edits: change.back.clone(),
        force: true,
        ..Default::default()
    };
    past.small.log(1, Entry::Change(rota_cib::change::Change::Configure(undone)));
    assert_eq!(past.small.watcher.state().cib.config, before);
}

/// A change as a non-root user sees it.
fn veiled(mut change: Configured) -> Configured {
    for edit in change.edits.iter_mut().chain(change.back.iter_mut()) {
        let Edit::Put { item, .. } = edit else { continue };
        let Item::Resource(resource) = &mut **item else { continue };
        for device in resource.primitives_mut() {
            for pair in device.parameters.iter_mut().flat_map(|set| set.pairs.iter_mut()) {
                if pair.name.as_deref() == Some("password") {
                    pair.value = Some(VEIL.into());
                }
            }
        }
    }
    change
}

/// Reverting a redacted change would otherwise combine the old address with the new password.
#[test]
fn redacted_record_lists_devices_whose_passwords_changed() {
    let mut past = Past::new();
    let mut change = |ip: &str, password: &str| {
        let step = past.small.configure(&format!(
            "<resources><primitive id='f' class='stonith' type='fence_x'><instance_attributes id='i'>\
             <nvpair id='a' name='ip' value='{ip}'/><nvpair id='p' name='password' value='{password}'/>\
             </instance_attributes></primitive></resources>"
        ));
        let What::Configured(change) = past.keep(step).remove(0).what else { panic!("no change") };
        *change
    };
    let made = veiled(change("10.0.0.1", "a"));
    let both = change("10.0.0.2", "b");
    let address = veiled(change("10.0.0.3", "b"));
    let password = veiled(change("10.0.0.3", "c"));
    let devices = |change: &Configured, later: &[&Configured]| {
        change.beyond_the_veil(later.iter().copied()).into_iter().collect::<Vec<_>>()
    };
    assert_eq!(devices(&both, &[]), Vec::<Text>::new(), "root sees them");
    assert_eq!(devices(&veiled(both), &[]), ["f"]);
    assert_eq!(devices(&address, &[]), Vec::<Text>::new());
    assert_eq!(devices(&address, &[&password]), ["f"]);
    assert_eq!(devices(&made, &[&password]), Vec::<Text>::new(), "it would go");
    // A record from an older release.
    let old = Configured { other_passwords: None, ..address };
    assert_eq!(devices(&old, &[]), ["f"]);
}

#[test]
fn a_change_says_which_values_it_set() {
    let mut past = Past::new();
    let before = past.small.watcher.state().cib.config.clone();
    let mut after = before.clone();
    let pair =
        NvPair { name: Some("standby".into()), value: Some("on".into()), ..NvPair::default() };
    after.nodes[2].attributes = vec![NvSet { pairs: vec![pair], ..NvSet::default() }];
    let edits = rota_cib::change::diff(&before, &after);
    let standby = rota_cib::change::Configure { edits, force: true, ..Default::default() };
    let step = past.small.log(1, Entry::Change(rota_cib::change::Change::Configure(standby)));
    assert_eq!(past.text(step), ["n3: standby=on"]);

    let web = |port: &str, rest: &str| {
        format!(
            "<resources><group id='g'><primitive id='web' class='ocf' provider='heartbeat' type='Dummy'>\
             <instance_attributes id='p'><nvpair id='x' name='port' value='{port}'/>\
             <nvpair id='y' name='password' value='{port}'/></instance_attributes>{rest}</primitive></group>\
             </resources>"
        )
    };
    let step = past.small.configure(&web("80", ""));
    past.keep(step);
    let step = past.small.configure(&web("81", ""));
    assert_eq!(past.text(step), ["g: web password=********, web port=81"]);
    let monitor = "<operations><op id='m' name='monitor' interval='9s'/></operations>";
    let step = past.small.configure(&web("82", monitor));
    assert_eq!(past.text(step), ["g: web password=********, web port=82, and more"]);
    let step = past.small.configure(&web("82", ""));
    assert_eq!(past.text(step), ["resource g changed"]);
}

#[test]
fn availability_changes_are_recorded_with_their_causes() {
    let mut past = Past::new();
    let step = past.small.configure(WEB);
    past.keep(step);
    let step = past.small.ended(2, ("web", "start", 0), 0, 0);
    let started = "start of web on n2 done";
    assert_eq!(past.text(step), [started.to_owned(), format!("web is available ({started})")]);
    // Fence devices have no availability.
    let step = past.small.ended(2, ("f", "start", 0), 0, 0);
    assert_eq!(past.text(step), ["start of f on n2 done"]);
    let step = past.small.ended(2, ("web", "monitor", 10_000), 7, 0);
    let failed = "monitor of web on n2 (every 10 s) not running";
    assert_eq!(past.text(step), [failed.to_owned(), format!("web became unavailable ({failed})")]);
    let step = past.small.ended(2, ("web", "stop", 0), 0, 0);
    assert_eq!(past.text(step), ["stop of web on n2 done"]);
    let step = past.small.ended(3, ("web", "start", 0), 0, 0);
    past.keep(step);
    let step = past.small.members(&[1, 2]);
    assert_eq!(past.text(step), ["n3 was lost", "web became unavailable (n3 was lost)"]);
}

#[test]
fn planned_stop_is_distinguished_from_a_failure() {
    let mut past = Past::new();
    let step = past.small.configure(WEB);
    past.keep(step);
    let step = past.small.ended(2, ("web", "start", 0), 0, 0);
    past.keep(step);
    assert_eq!(
        past.planned(1, true)[0].what.to_string(),
        "transition 1/1, because the configuration changed: web_stop_0 on n2"
    );
    let step = past.small.ordered(2, ("web", "stop", 0), 1, 1);
    let records = past.keep(step);
    let What::Service { up: false, why, wanted: true, .. } = &records[1].what else {
        panic!("{records:?}")
    };
    assert_eq!(why, "stop of web on n2 done: it is disabled");
}

/// Whether the only availability change in these records is a planned stop.
fn is_wanted_end(records: &[Record]) -> bool {
    let turns = records.iter().filter_map(|record| match &record.what {
        What::Service { up, wanted, .. } => Some(!*up && *wanted),
        _ => None,
    });
    turns.collect::<Vec<_>>() == [true]
}

/// New transitions are computed during a slow stop.
#[test]
fn stop_has_the_reason_from_its_own_transition() {
    let mut past = Past::new();
    let step = past.small.configure(WEB);
    past.keep(step);
    let step = past.small.ended(2, ("web", "start", 0), 0, 0);
    past.keep(step);
    past.planned(1, true);
    past.planned(2, false);
    let step = past.small.ordered(2, ("web", "stop", 0), 1, 1);
    assert!(is_wanted_end(&past.keep(step)));
}

/// A promotable resource becomes unavailable with its demotion, before its stop.
#[test]
fn requested_demotion_is_planned_downtime() {
    let web = "<primitive id='web' class='ocf' provider='heartbeat' type='Stateful'/>";
    let roles =
        "<meta_attributes id='m'><nvpair id='p' name='promotable' value='true'/></meta_attributes>";
    // The second is how older schemas write it.
    for db in
        [format!("<clone id='c'>{roles}{web}</clone>"), format!("<master id='c'>{web}</master>")]
    {
        let mut past = Past::new();
        let step = past.small.configure(&format!("<resources>{db}</resources>"));
        past.keep(step);
        for task in ["start", "promote"] {
            let step = past.small.ended(2, ("web:0", task, 0), 0, 0);
            past.keep(step);
        }
        past.planned(1, true);
        let step = past.small.ordered(2, ("web:0", "demote", 0), 1, 1);
        assert!(is_wanted_end(&past.keep(step)), "{db}");
    }
}

/// `rota cluster stop` is a user request, although it changes no configuration.
#[test]
fn stop_for_node_shutdown_is_planned_downtime() {
    let mut past = Past::new();
    let step = past.small.configure(WEB);
    past.keep(step);
    let step = past.small.ended(2, ("web", "start", 0), 0, 0);
    past.keep(step);
    let step = past.small.attribute(2, 2, "shutdown", "1700000000");
    past.keep(step);
    past.planned(1, false);
    let step = past.small.ordered(2, ("web", "stop", 0), 1, 1);
    assert!(is_wanted_end(&past.keep(step)));
}

/// For example, the restart after `resource update web port=bad`.
#[test]
fn failed_start_after_a_planned_stop_begins_an_outage() {
    let mut past = Past::new();
    let step = past.small.configure(WEB);
    past.keep(step);
    let step = past.small.ended(2, ("web", "start", 0), 0, 0);
    past.keep(step);
    past.planned(1, true);
    let step = past.small.ordered(2, ("web", "stop", 0), 1, 1);
    past.keep(step);
    let step = past.small.ended(2, ("web", "start", 0), 1, 0);
    let records = past.keep(step);
    let What::Service { up: false, wanted: false, still: true, .. } = &records[1].what else {
        panic!("{records:?}")
    };
    let text = records[1].what.to_string();
    assert!(text.starts_with("web is unavailable (start of web on n2 "), "{text}");
    // It is recorded once.
    let step = past.small.ended(3, ("web", "start", 0), 1, 0);
    assert_eq!(past.keep(step).len(), 1);
    let step = past.small.ended(1, ("web", "start", 0), 0, 0);
    assert!(past.text(step).contains(&"web is available (start of web on n1 done)".to_owned()));
}

#[test]
fn resource_is_available_again_when_its_partitioned_node_returns() {
    let mut past = Past::new();
    let step = past.small.configure(WEB);
    past.keep(step);
    let step = past.small.ended(2, ("web", "start", 0), 0, 0);
    past.keep(step);
    let step = past.small.members(&[1, 3]);
    assert_eq!(past.text(step), ["n2 was lost", "web became unavailable (n2 was lost)"]);
    let step = past.small.members(&[1, 2, 3]);
    assert_eq!(past.text(step), ["n2 joined the cluster", "web is available (n2 is back)"]);
    let step = past.small.ended(2, ("web", "monitor", 10_000), 7, 0);
    assert_eq!(past.keep(step).len(), 2, "it is known to have served");
}

#[test]
fn loss_of_a_partitioned_node_is_not_backdated() {
    let mut past = Past::new();
    let step = past.small.configure(WEB);
    past.keep(step);
    let step = past.small.ended(1, ("web", "start", 0), 0, 0);
    past.keep(step);
    let step = past.small.members(&[2, 3]);
    let then = step.proposal.at.0 * 1_000;
    let records = past.keep(step);
    assert_eq!(records[1].what.to_string(), "web became unavailable (n1 was lost)");
    assert_eq!(records[1].at_ms, then);
}

#[test]
fn rebooted_node_takes_the_time_of_its_loss_from_the_log() {
    let mut past = Past::kept_in(Incarnation { boot: BootId(101), start: StartId(1) });
    let step = past.small.members(&[2, 3]);
    let then = step.proposal.at.0 * 1_000;
    assert_eq!(past.keep(step)[0].at_ms, then);
}

#[test]
fn full_outage_is_dated_when_this_host_last_ran() {
    let again = |node: u32| Incarnation { boot: BootId(100 + u64::from(node)), start: StartId(1) };
    let mut past = Past::kept_in(again(1));
    let step = past.small.configure(WEB);
    past.keep(step);
    let step = past.small.ended(2, ("web", "start", 0), 0, 0);
    past.keep(step);
    // All nodes have rebooted, and none recorded a loss.
    let members = [1, 2, 3].map(|node| (NodeId(node), again(node))).into();
    let view = past.small.watcher.state().view.next(members, &BTreeMap::new());
    let step = past.small.log(1, Entry::View(view));
    let at: Vec<(i64, String)> =
        past.keep(step).iter().map(|record| (record.at_ms, record.what.to_string())).collect();
    assert!(at.contains(&(20_000, "web became unavailable (n2 was lost)".to_owned())), "{at:?}");
    let came = at.iter().filter(|(ms, _)| *ms != 20_000).map(|(_, text)| text.as_str());
    assert_eq!(
        came.collect::<Vec<_>>(),
        ["n1 joined the cluster", "n2 joined the cluster", "n3 joined the cluster"]
    );
}

#[test]
fn outage_with_quorum_loss_is_dated_from_that_loss() {
    let mut past = Past::new();
    let step = past.small.configure(WEB);
    past.keep(step);
    let step = past.small.ended(2, ("web", "start", 0), 0, 0);
    past.keep(step);
    let seen = Seen::Missing(past.small.missing(&[2, 3]));
    let then = Clock { now_ms: 30_000, ..CLOCK };
    let records = past.keeper.records(&seen, past.small.watcher.state(), then);
    assert_eq!(records[0].what.to_string(), "n2 is unreachable, and there is no quorum");
    let step = past.small.members(&[1, 3]);
    let lost = past.keep(step).pop().unwrap();
    assert_eq!(
        (lost.at_ms, lost.what.to_string()),
        (30_000, "web became unavailable (n2 was lost)".into())
    );
}
