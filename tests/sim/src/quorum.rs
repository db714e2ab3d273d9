//! The quorum options of a run, and the store of a pair's tie-breaker.

use std::collections::BTreeSet;

use rota_cib::change::{Change, Configure, Edit};
use rota_engine::Submission;
use rota_engine::quorum_device::{DeviceKey, DeviceStore, Exchange, ExchangeResult, QuorumDevice};
use rota_membership::tie_breaker::Record;

use crate::client::ClientAction;
use crate::clock::{MS, SECOND, Time};
use crate::world::{SimEvent, World};

/// How a cluster's quorum is configured before the faults begin.
#[derive(Clone, Copy, Debug, Default)]
pub struct QuorumSetup {
    /// Whether the two hosts have a tie-breaker.
    pub tie_breaker: bool,
    /// Whether the votes shrink, and prefer the last two hosts.
    pub last_man_standing: bool,
}

/// The store of the tie-breaker, and the exchanges in transit.
#[derive(Default)]
pub struct TieBreakerStore {
    /// The two records; none if the store is blank.
    pub records: Option<[Record; 2]>,
    /// The hosts that cannot reach the store.
    pub cut_off: BTreeSet<usize>,
    /// Whether the store fails and is slow at random, until all faults end.
    pub(crate) is_unreliable: bool,
    outage_until: Time,
    in_transit: Vec<Transit>,
}

struct Transit {
    due: Time,
    host: usize,
    daemon_serial: u64,
    exchange: Exchange,
    stage: Stage,
}

enum Stage {
    /// The write is on its way. Without `is_awaited`, the exchange has already failed.
    Write {
        is_awaited: bool,
    },
    Read,
    Reply(ExchangeResult),
}

impl World {
    pub(crate) fn configure_quorum(&mut self, setup: QuorumSetup) {
        if setup.tie_breaker {
            self.add_tie_breaker();
            self.tie_breaker.is_unreliable = true;
            // A cluster with a tie-breaker accepts no further node.
            self.profile.members = 0;
        }
        if setup.last_man_standing {
            let last: Vec<String> =
                self.hosts.iter().rev().take(2).map(|it| it.name.to_string()).collect();
            self.set_quorum_option("quorum-last-man-standing", "true");
            self.set_quorum_option("quorum-auto-tie-breaker-node", &last.join(","));
            self.run_for(3 * SECOND);
        }
    }

    /// Sets a cluster property that random configuration changes leave alone.
    pub fn set_quorum_option(&mut self, name: &str, value: &str) {
        let edits = vec![Edit::SetProperties {
            set: "quorum".into(),
            values: vec![(name.into(), value.into())],
        }];
        self.submit_change(Change::Configure(Configure { edits, ..Configure::default() }));
    }

    /// Gives the first two hosts a new tie-breaker, and waits until they use it.
    pub fn add_tie_breaker(&mut self) {
        self.tie_breaker.records = Some(Default::default());
        let key = DeviceKey::new([self.next_serial().to_le_bytes()[0]; 32]);
        let device = QuorumDevice::new(
            key,
            [self.hosts[0].id, self.hosts[1].id],
            DeviceStore::Disk("/dev/sim".into()),
        );
        let request = Submission::by_user(
            rota_engine::ClientRequest::QuorumDevice(Some(Box::new(device))),
            "admin".into(),
        );
        self.send_extended_request(0, ClientAction::Admin, request);
        self.run_for(3 * SECOND);
        if self.tie_breaker.records.iter().flatten().any(|it| it.sequence == 0) {
            self.record_violation("the tie-breaker was not added");
        }
    }

    pub(crate) fn begin_exchange(&mut self, host: usize, daemon_serial: u64, exchange: Exchange) {
        let is_rough = self.tie_breaker.is_unreliable && !self.calm;
        if is_rough && self.rng.chance(10) {
            self.tie_breaker.outage_until = self.now + self.random_duration();
        }
        let delay =
            if is_rough && self.rng.chance(30) { self.rng.between(MS, 7 * SECOND) } else { 2 * MS };
        let has_failed = self.tie_breaker.cut_off.contains(&host)
            || is_rough && (self.now < self.tie_breaker.outage_until || self.rng.chance(30));
        let transit =
            |stage| Transit { due: 0, host, daemon_serial, exchange: exchange.clone(), stage };
        if !has_failed {
            return self.send_to_store(delay, transit(Stage::Write { is_awaited: true }));
        }
        self.send_to_store(delay, transit(Stage::Reply(Err("I/O error".into()))));
        if is_rough && self.rng.chance(100) {
            let late = self.rng.between(MS, 20 * SECOND);
            self.send_to_store(late, transit(Stage::Write { is_awaited: false }));
        }
    }

    fn send_to_store(&mut self, delay: Time, transit: Transit) {
        // The round only makes time stop there.
        self.schedule(delay, SimEvent::Round(transit.host, transit.daemon_serial));
        self.tie_breaker.in_transit.push(Transit { due: self.now + delay, ..transit });
    }

    /// Takes the steps of the exchanges that are due.
    pub(crate) fn advance_exchanges(&mut self) {
        let now = self.now;
        let due: Vec<Transit> =
            self.tie_breaker.in_transit.extract_if(.., |it| it.due <= now).collect();
        for transit in due {
            let Transit { host, daemon_serial, ref exchange, .. } = transit;
            match transit.stage {
                Stage::Write { is_awaited } => {
                    if let Some((records, new)) =
                        self.tie_breaker.records.as_mut().zip(exchange.write)
                        && new.sequence > records[exchange.slot].sequence
                    {
                        records[exchange.slot] = new;
                    }
                    if is_awaited {
                        self.send_to_store(MS, Transit { stage: Stage::Read, ..transit });
                    }
                }
                Stage::Read => {
                    let result =
                        self.tie_breaker.records.ok_or_else(|| "the store has no records".into());
                    self.send_to_store(MS, Transit { stage: Stage::Reply(result), ..transit });
                }
                Stage::Reply(_) if !self.is_current_daemon(host, daemon_serial) => {}
                Stage::Reply(_) if !self.hosts[host].is_working(now) => {
                    self.send_to_store(50 * MS, transit)
                }
                Stage::Reply(result) => self.deliver_input(
                    host,
                    rota_engine::Input::TieBreakerReplied(exchange.device.key, result),
                ),
            }
        }
    }
}
