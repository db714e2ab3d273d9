//! Dampened attribute writes are collected and enter the CIB together.

use std::time::Duration;

use rota_cib::change::{AttributeChange, AttributeKind, Change, Lifetime, NewValue};
use rota_node::entry::Dampening;
use rota_node::{Ask, Effect, Event, RequestId, Told};

use crate::alone::Alone;

impl Alone {
    fn submit(&mut self, ask: Ask) {
        let request = RequestId(self.now);
        let effects = self.step(Event::Asked { request, ask });
        let is_done = |effect: &Effect| matches!(effect, Effect::Tell { told: Told::Done(_), .. });
        assert!(effects.iter().any(is_done), "{effects:?}");
    }

    /// `attrd_updater -n ping -U VALUE -d 1 -N NODE`; with `-B` it sets the delay as well.
    fn write(&mut self, node: &str, value: &str, sets_delay: bool, delay_ms: u64) {
        let write = Some((node.into(), NewValue::Set(value.into())));
        let (name, delay) = ("ping".into(), Duration::from_millis(delay_ms));
        self.submit(Ask::Dampened(Dampening { name, delay, sets_delay, write }));
    }

    /// The values of `ping` in the CIB.
    fn values(&self) -> Vec<String> {
        let nodes = &self.node.state().cib.status.nodes;
        let sets = nodes.iter().flat_map(|node| &node.attributes);
        sets.filter_map(|set| set.get("ping")).map(ToString::to_string).collect()
    }

    /// Counts the steps of 50 ms until the CIB has these values.
    fn steps_until(&mut self, wanted: &[&str]) -> usize {
        (0..100)
            .find(|_| {
                let is_so = self.values() == wanted;
                self.step(Event::Tick);
                is_so
            })
            .unwrap_or_else(|| panic!("{:?}", self.values()))
    }
}

#[test]
fn writes_within_the_delay_enter_the_cib_together() {
    let mut alone = Alone::new();
    alone.admit_second();
    alone.write("n1", "100", false, 1_000);
    alone.write("n2", "100", false, 1_000);
    assert_eq!(alone.values(), Vec::<String>::new(), "they wait");
    let steps = alone.steps_until(&["100", "100"]);
    assert!((15..=25).contains(&steps), "the first decides when: {steps}");

    // A write without a delay is held too, and a value that is reverted in time never appears.
    let set = |value: &str| {
        Ask::Change(Change::SetAttribute(AttributeChange {
            node: "1".into(),
            name: "ping".into(),
            value: NewValue::Set(value.into()),
            lifetime: Lifetime::UntilReboot,
            kind: AttributeKind::Plain,
            set: None,
        }))
    };
    alone.submit(set("0"));
    alone.submit(set("100"));
    let before = alone.log();
    for _ in 0..40 {
        alone.step(Event::Tick);
        assert_eq!(alone.values(), ["100", "100"]);
    }
    assert_eq!(alone.log(), before, "nothing is left to write");
    alone.write("n1", "100", false, 1_000);
    assert_eq!(alone.log(), before, "what is so already makes no entry");
}

#[test]
fn changing_the_delay_writes_the_pending_values() {
    let mut alone = Alone::new();
    alone.write("n1", "1", false, 60_000);
    alone.write("n1", "2", false, 1);
    assert_eq!(alone.values(), Vec::<String>::new(), "-U leaves the delay as it is");
    alone.write("n1", "3", true, 30_000);
    assert_eq!(alone.values(), ["3"]);
    alone.write("n1", "4", true, 0);
    assert_eq!(alone.values(), ["4"], "and without a delay nothing waits");
    alone.write("n1", "5", false, 60_000);
    assert_eq!(alone.values(), ["5"]);
}
