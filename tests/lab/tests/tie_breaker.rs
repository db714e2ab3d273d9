//! Pairs with a tie-breaker on a file or on an arbiter: one node continues, and only with the current state.

use std::time::{Duration, Instant};

use rota_lab::{BootstrapOptions, Host, Lab, wait_until};

use crate::common::fixture::{ClusterFixture, WAIT_TIMEOUT};
use crate::common::skip::should_skip;
use crate::common::tie_breaker_store::{Model, TieBreakerStore, wait_until_usable};

/// Longer than `dc-deadtime` or the detection time, followed by a claim and the wait before `no-quorum-policy` applies.
const DECISION_WAIT: Duration = Duration::from_secs(35);

struct Pair<'a> {
    fixture: ClusterFixture<'a>,
    store: TieBreakerStore<'a>,
}

impl<'a> Pair<'a> {
    fn start(lab: &'a Lab, model: Model) -> Self {
        let fixture = ClusterFixture::start(lab, BootstrapOptions::default());
        // The test powers hosts on itself.
        fixture.run(fixture.host(1), "property set stonith-action=off");
        let pair = Self { store: TieBreakerStore::create(&fixture, model), fixture };
        pair.add();
        pair
    }

    fn add(&self) {
        self.store.add_to(&self.fixture);
        self.restore();
    }

    /// Waits until both nodes vote, and neither holds the claim.
    fn restore(&self) {
        self.fixture.lab.heal().unwrap();
        self.fixture.restore_all_hosts();
        wait_until_usable(&self.fixture);
    }

    fn wait_for_warning(&self, host: &Host, text: &str) {
        let warnings =
            || self.fixture.cluster.status(host).unwrap_or_default()["warnings"].to_string();
        wait_until(text, WAIT_TIMEOUT, || Ok(warnings().contains(text)))
            .unwrap_or_else(|_| panic!("no '{text}' in {}", warnings()));
    }

    fn wait_until_serving(&self, host: &Host) {
        wait_until("the node serves", WAIT_TIMEOUT, || Ok(self.fixture.has_vip(host))).unwrap();
    }

    fn check_splits(&self, count: usize) {
        let (lab, a, b) = (self.fixture.lab, self.fixture.host(1), self.fixture.host(2));
        let on = || lab.hosts().iter().filter(|host| host.is_on()).collect::<Vec<_>>();
        for round in 0..count {
            let directions = [vec![(a, b), (b, a)], vec![(a, b)], vec![(b, a)]];
            let began = Instant::now();
            lab.drop_ring_traffic(&directions[round % 3]).unwrap();
            wait_until("one node is off", WAIT_TIMEOUT, || Ok(on().len() < 2)).unwrap();
            let fenced_after = began.elapsed();
            // A power-off in the other direction would have taken effect by then.
            std::thread::sleep(Duration::from_secs(2));
            let [survivor] = on()[..] else { panic!("split {round}: both nodes are off") };
            self.wait_until_serving(survivor);
            println!("split {round}: {} fenced its peer after {fenced_after:?}", survivor.name());
            self.restore();
        }
    }

    fn check_lone_boots(&self) {
        let (stale, current) = (self.fixture.host(1), self.fixture.host(2));
        stale.power_off().unwrap();
        self.wait_until_serving(current);
        self.fixture.write_marker(current, 12);
        self.fixture.power_off_all();
        stale.power_on().unwrap();
        self.wait_for_warning(stale, "the peer has continued alone");
        std::thread::sleep(DECISION_WAIT);
        let refusal = self.fixture.cluster.run(stale, "stonith confirm node2 --force").unwrap_err();
        assert!(format!("{refusal:#}").contains("its changes would be lost"), "{refusal:#}");
        assert!(!self.fixture.has_vip(stale), "the outdated node has continued");
        stale.power_off().unwrap();
        current.power_on().unwrap();
        self.wait_until_serving(current);
        self.restore();
        assert!(self.fixture.has_marker(stale, 12));

        // Now either node is current.
        self.fixture.power_off_all();
        stale.power_on().unwrap();
        self.wait_until_serving(stale);
        assert!(self.fixture.has_marker(stale, 12));
        self.restore();
    }

    fn check_unusable_store(&mut self) {
        let (lab, holder) = (self.fixture.lab, self.fixture.vip_host());
        let (from, boots) = (Instant::now(), lab.boot_counts());
        for fault in [TieBreakerStore::lose, TieBreakerStore::wipe] {
            fault(&mut self.store);
            self.wait_for_warning(holder, "node1 cannot use the tie-breaker");
            self.wait_for_warning(holder, "node2 cannot use the tie-breaker");
            self.fixture.write_marker(holder, 13);
            std::thread::sleep(DECISION_WAIT);
        }
        self.fixture.probe.ensure_sole_responder(holder.name(), from).unwrap();

        let (a, b) = (self.fixture.host(1), self.fixture.host(2));
        lab.disconnect(a, b).unwrap();
        std::thread::sleep(DECISION_WAIT);
        for host in [a, b] {
            assert!(
                host.is_on() && self.fixture.cluster.status(host).unwrap()["quorum"] == false,
                "{}",
                host.name()
            );
        }
        assert_eq!(lab.boot_counts(), boots);
        assert!(
            format!("{:#}", self.fixture.cluster.run(b, "quorum unblock --yes").unwrap_err())
                .contains("powered on")
        );
        a.power_off().unwrap();
        self.fixture.run(b, "quorum unblock --yes");
        self.wait_until_serving(b);
        lab.heal().unwrap();
        self.fixture.restore_all_hosts();
        assert!(self.fixture.has_marker(a, 13));
        self.fixture.run(a, "quorum device remove");
        self.add();
    }
}

fn with_pair(model: Model, check: impl FnOnce(&mut Pair<'_>)) {
    if !should_skip() {
        check(&mut Pair::start(&Lab::start(2).unwrap(), model));
    }
}

fn check_all(pair: &mut Pair<'_>) {
    pair.check_splits(20);
    pair.check_lone_boots();
    pair.check_unusable_store();
}

#[test]
fn a_split_has_one_survivor_with_either_store() {
    with_pair(Model::Disk, |pair| pair.check_splits(1));
    with_pair(Model::Arbiter, |pair| pair.check_splits(1));
}

#[test]
fn long_all_faults_on_a_disk() {
    with_pair(Model::Disk, check_all);
}

#[test]
fn long_all_faults_on_an_arbiter() {
    with_pair(Model::Arbiter, check_all);
}
