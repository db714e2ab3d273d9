//! A 0.4.0 pair of each kind is upgraded node by node. No service restarts, and the same failures are tolerated before
//! the upgrade, in each mix of releases, and after finalizing.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use rota_lab::{BootstrapOptions, Cluster, Host, Lab, wait_until};
use serde_json::Value;

use super::{PREVIOUS_RELEASE, finalize, release_dir};
use crate::common::fixture::{ClusterFixture, WAIT_TIMEOUT};
use crate::common::tie_breaker_store::{Model, TieBreakerStore, wait_until_usable};

#[derive(Clone, Copy, PartialEq)]
enum Kind {
    PowerFencing,
    TieBreaker(Model),
    Witness,
    Unfenced,
}

struct Pair<'a> {
    kind: Kind,
    /// Uses the command line of the old release throughout.
    fixture: ClusterFixture<'a>,
    new_release: Cluster<'a>,
    old_daemon: PathBuf,
    store: Option<TieBreakerStore<'a>>,
}

impl<'a> Pair<'a> {
    fn start(lab: &'a Lab, kind: Kind, programs: &Path) -> Self {
        let old_daemon = programs.join("rotad");
        if kind == Kind::Witness {
            let options = BootstrapOptions { daemon: Some(&old_daemon), witness: true, remotes: 0 };
            Cluster::bootstrap_with(lab, options).unwrap();
        } else {
            Cluster::bootstrap_release(lab, programs).unwrap();
        }
        let fixture = ClusterFixture::from_cluster(lab, Cluster::attach_release(lab, programs));
        let run = |line| fixture.run(fixture.host(1), line);
        if kind == Kind::Unfenced {
            run("property set stonith-enabled=false");
            run("stonith delete fence-node1");
            run("stonith delete fence-node2");
        } else {
            // A lost host stays off until the test powers it on.
            run("property set stonith-action=off");
        }
        let store = match kind {
            Kind::TieBreaker(model) => Some(TieBreakerStore::create(&fixture, model)),
            _ => None,
        };
        store.iter().for_each(|store| store.add_to(&fixture));
        let new_release = Cluster::attach(lab).unwrap();
        let pair = Self { kind, fixture, new_release, old_daemon, store };
        pair.restore();
        pair
    }

    fn status(&self, via: &Host) -> Value {
        self.fixture.cluster.status(via).unwrap_or_default()
    }

    /// A field of a node's entry in the status.
    fn node_field(&self, via: &Host, node: &Host, field: &str) -> Value {
        self.status(via)["nodes"][usize::from(node.number()) - 1][field].clone()
    }

    /// The two nodes that run resources, in both orders.
    fn both_orders(&self) -> [(&'a Host, &'a Host); 2] {
        let (first, second) = (self.fixture.host(1), self.fixture.host(2));
        [(first, second), (second, first)]
    }

    #[track_caller]
    fn wait(&self, what: &str, condition: impl Fn() -> bool) {
        if wait_until(what, WAIT_TIMEOUT, || Ok(condition())).is_err() {
            let report = |host: &Host| self.new_release.run(host, "status").unwrap_or_default();
            let reports: String = self.fixture.lab.hosts().iter().map(|it| report(it)).collect();
            panic!("timed out waiting until {what}\n{reports}");
        }
    }

    /// Ends all faults, and waits until the cluster can tolerate the next one.
    fn restore(&self) {
        self.fixture.lab.heal().unwrap();
        self.fixture.restore_all_hosts();
        for host in self.fixture.lab.hosts() {
            self.wait("the node votes", || self.node_field(host, host, "votes") == true);
        }
        if self.store.is_some() {
            wait_until_usable(&self.fixture);
        }
    }

    /// Asserts that the service keeps its host and its process during `act`, and that no host boots.
    fn assert_undisturbed(&self, act: impl FnOnce()) {
        let holder = self.fixture.vip_host();
        let before = (service_pid(holder), self.fixture.lab.boot_counts());
        act();
        // A daemon that restarts sooner counts as crash-looping.
        std::thread::sleep(Duration::from_secs(2));
        self.restore();
        assert!(before.0.is_some());
        assert_eq!((service_pid(holder), self.fixture.lab.boot_counts()), before);
    }

    /// Replaces a host's daemon with that of the new or the old release.
    fn install(&self, host: &Host, is_new: bool) {
        let via = self.fixture.host(if host.number() == 1 { 2 } else { 1 });
        let before = self.node_field(via, host, "life");
        self.assert_undisturbed(|| {
            self.new_release.install(host, (!is_new).then_some(&*self.old_daemon)).unwrap();
            self.new_release.reload_daemon(host).unwrap();
            self.wait("the daemon rejoins", || {
                ![&before, &Value::Null].contains(&&self.node_field(via, host, "life"))
            });
        });
        host.sh("test /proc/$(cat /run/rotad-supervised.pid)/exe -ef /etc/rota-lab/rotad").unwrap();
    }

    fn finalize(&self) {
        let first = self.fixture.host(1);
        let is_pending = || self.status(first)["warnings"].to_string().contains("not finalized");
        self.wait("the upgrade can be finalized", is_pending);
        self.assert_undisturbed(|| finalize(&self.new_release, first));
        assert!(!is_pending());
    }

    fn place_service(&self, host: &Host) {
        if !self.fixture.has_vip(host) {
            self.fixture.run(host, &format!("resource move front {} --wait=60", host.name()));
            self.fixture.run(host, "resource clear front");
        }
        // A move can be over before the client's next request.
        let answers = || self.fixture.probe.last_responder().as_deref() == Some(host.name());
        self.wait("the service answers on its new node", answers);
        assert_eq!(self.fixture.vip_host().name(), host.name());
    }

    /// Waits until the survivor serves, checks that it commits a change alone, and brings the other host back.
    fn assert_continues_alone(&self, survivor: &Host, lost: &Host) {
        // Without fencing, nothing shows that the lost node is down.
        let state = if self.kind == Kind::Unfenced { "unclean" } else { "offline" };
        self.wait("the survivor serves alone", || {
            self.node_field(survivor, lost, "state") == state
                && self.status(survivor)["quorum"] == true
                && service_pid(survivor).is_some()
        });
        let mut boots = self.fixture.lab.boot_counts();
        boots[usize::from(lost.number()) - 1] += 1;
        let marker = u64::from(boots.iter().sum::<u32>());
        self.fixture.write_marker(survivor, marker);
        self.restore();
        assert!(self.fixture.has_marker(lost, marker) && self.fixture.has_marker(survivor, marker));
        assert_eq!(self.fixture.lab.boot_counts(), boots, "another host was fenced");
    }

    /// The survivor takes the service over, or keeps its process if it has one.
    fn assert_tolerates_power_cut(&self, victim: &Host, survivor: &Host) {
        let before = service_pid(survivor);
        victim.power_off().unwrap();
        self.assert_continues_alone(survivor, victim);
        if before.is_some() {
            assert_eq!(service_pid(survivor), before, "the survivor's service was restarted");
        }
    }

    fn assert_split_has_one_survivor(&self, holder: &Host, peer: &Host) {
        let before = service_pid(holder);
        self.fixture.lab.disconnect(holder, peer).unwrap();
        self.wait("one node is off", || !holder.is_on() || !peer.is_on());
        // A power-off in the other direction would have taken effect by then.
        std::thread::sleep(Duration::from_secs(2));
        assert!(holder.is_on() || peer.is_on(), "both nodes are off");
        if holder.is_on() {
            self.assert_continues_alone(holder, peer);
            assert_eq!(service_pid(holder), before, "the survivor's service was restarted");
        } else {
            self.assert_continues_alone(peer, holder);
        }
    }

    /// Without fencing, both sides continue. The fixture has then seen a duplicate, so this is the last check.
    fn assert_healed_split_leaves_one_instance(&self) {
        let (holder, peer) = (self.fixture.host(1), self.fixture.host(2));
        self.place_service(holder);
        self.fixture.lab.disconnect(holder, peer).unwrap();
        let instances = || [holder, peer].iter().filter_map(|host| service_pid(host)).count();
        self.wait("both nodes serve", || instances() == 2);
        self.fixture.lab.heal().unwrap();
        for host in [holder, peer] {
            self.wait("the node votes", || self.node_field(holder, host, "votes") == true);
            self.new_release.wait_online(host, 2).unwrap();
        }
        self.new_release.settle(holder).unwrap();
        assert_eq!(instances(), 1);
        assert_ne!(self.fixture.has_vip(holder), self.fixture.has_vip(peer));
    }

    /// Each node loses power with and without the service, and holds the service in a split.
    fn assert_tolerates_failures(&self, stage: &str) {
        let began = Instant::now();
        for (node, peer) in self.both_orders() {
            println!("{stage}: failures of {}", node.name());
            self.place_service(node);
            self.assert_tolerates_power_cut(node, peer);
            self.place_service(peer);
            self.assert_tolerates_power_cut(node, peer);
            self.place_service(peer);
            if self.kind != Kind::Unfenced {
                self.assert_split_has_one_survivor(peer, node);
            }
        }
        if self.kind == Kind::Witness {
            self.assert_tolerates_power_cut(self.fixture.host(3), self.fixture.vip_host());
        }
        println!("{stage}: tolerated in {:.0?}", began.elapsed());
    }
}

fn service_pid(host: &Host) -> Option<String> {
    host.sh(&format!("pgrep -f 'rota-lab-too[l] names {}'", rota_lab::SERVICE_PORT)).ok()
}

fn check_upgrade(kind: Kind) {
    let Some(programs) = release_dir(PREVIOUS_RELEASE).map(|release| release.join("bin")) else {
        return;
    };
    let lab = Lab::start(if kind == Kind::Witness { 3 } else { 2 }).unwrap();
    let mut pair = Pair::start(&lab, kind, &programs);
    let (first, others) = lab.hosts().split_first().unwrap();
    pair.assert_tolerates_failures("0.4.0");
    pair.install(first, true);
    pair.assert_tolerates_failures("only node1 is new");
    // The nodes' roles in a fence race or a claim differ, so the other mix is checked too.
    others.iter().for_each(|host| pair.install(host, true));
    pair.install(first, false);
    pair.assert_tolerates_failures("only node1 is old");
    pair.install(first, true);
    pair.assert_tolerates_failures("not finalized");
    pair.finalize();
    pair.assert_tolerates_failures("finalized");
    if kind == Kind::TieBreaker(Model::Arbiter) {
        pair.store.as_mut().unwrap().upgrade_arbiter(&pair.new_release);
        pair.restore();
        pair.assert_tolerates_failures("the arbiter is new");
    } else if kind == Kind::Unfenced {
        pair.assert_healed_split_leaves_one_instance();
    }
}

#[test]
fn a_pair_with_power_fencing_tolerates_the_same_failures() {
    check_upgrade(Kind::PowerFencing);
}

#[test]
fn a_pair_with_a_shared_disk_tolerates_the_same_failures() {
    check_upgrade(Kind::TieBreaker(Model::Disk));
}

#[test]
fn a_pair_with_an_arbiter_tolerates_the_same_failures() {
    check_upgrade(Kind::TieBreaker(Model::Arbiter));
}

#[test]
fn a_pair_with_a_witness_tolerates_the_same_failures() {
    check_upgrade(Kind::Witness);
}

#[test]
fn a_pair_without_fencing_tolerates_the_same_failures() {
    check_upgrade(Kind::Unfenced);
}
