//! Dampened attribute writes are collected and enter the CIB together.

use std::time::Duration;

use rota_cib::change::{AttributeChange, AttributeKind, Change, Lifetime, NewValue};
use rota_engine::entry::DampenedWrite;
use rota_engine::{ClientReply, ClientRequest, Input, Output, RequestId};

use crate::single_node::SingleNodeCluster;

impl SingleNodeCluster {
    fn submit(&mut self, client_request: ClientRequest) {
        let request = RequestId(self.now_ms);
        let outputs = self.step(Input::Request { id: request, request: client_request.into() });
        let is_done = |output: &Output| {
            matches!(output, Output::Reply { reply: Ok(ClientReply::Done(_)), .. })
        };
        assert!(outputs.iter().any(is_done), "{outputs:?}");
    }

    /// `attrd_updater -n ping -U VALUE -d 1 -N NODE`; with `-B` it sets the delay as well.
    fn write_attribute(&mut self, node: &str, value: &str, sets_delay: bool, delay_ms: u64) {
        let write = Some((node.into(), NewValue::Set(value.into())));
        let (name, delay) = ("ping".into(), Duration::from_millis(delay_ms));
        self.submit(ClientRequest::Dampened(DampenedWrite { name, delay, sets_delay, write }));
    }

    /// The values of `ping` in the CIB.
    fn attribute_values(&self) -> Vec<String> {
        let nodes = &self.node.state().cib.status.nodes;
        let sets = nodes.iter().flat_map(|node| &node.attributes);
        sets.filter_map(|set| set.get("ping")).map(ToString::to_string).collect()
    }

    /// Counts the steps of 50 ms until the CIB has these values.
    fn steps_until_values(&mut self, expected: &[&str]) -> usize {
        (0..100)
            .find(|_| {
                let has_values = self.attribute_values() == expected;
                self.step(Input::Tick);
                has_values
            })
            .unwrap_or_else(|| panic!("{:?}", self.attribute_values()))
    }
}

#[test]
fn writes_within_the_delay_enter_the_cib_together() {
    let mut cluster = SingleNodeCluster::new();
    cluster.add_second_node();
    cluster.write_attribute("n1", "100", false, 1_000);
    cluster.write_attribute("n2", "100", false, 1_000);
    assert_eq!(cluster.attribute_values(), Vec::<String>::new(), "they wait");
    let steps = cluster.steps_until_values(&["100", "100"]);
    assert!((15..=25).contains(&steps), "the first decides when: {steps}");

    // A write without a delay is held too, and a value that is reverted in time never appears.
    let set = |value: &str| {
        ClientRequest::Change(Change::SetAttribute(AttributeChange {
            node: "1".into(),
            name: "ping".into(),
            value: NewValue::Set(value.into()),
            lifetime: Lifetime::UntilReboot,
            kind: AttributeKind::Plain,
            set: None,
        }))
    };
    cluster.submit(set("0"));
    cluster.submit(set("100"));
    let before = cluster.last_log_index();
    for _ in 0..40 {
        cluster.step(Input::Tick);
        assert_eq!(cluster.attribute_values(), ["100", "100"]);
    }
    assert_eq!(cluster.last_log_index(), before, "nothing is left to write");
    cluster.write_attribute("n1", "100", false, 1_000);
    assert_eq!(cluster.last_log_index(), before, "what is so already makes no entry");
}

#[test]
fn changing_the_delay_writes_the_pending_values() {
    let mut cluster = SingleNodeCluster::new();
    cluster.write_attribute("n1", "1", false, 60_000);
    cluster.write_attribute("n1", "2", false, 1);
    assert_eq!(cluster.attribute_values(), Vec::<String>::new(), "-U leaves the delay as it is");
    cluster.write_attribute("n1", "3", true, 30_000);
    assert_eq!(cluster.attribute_values(), ["3"]);
    cluster.write_attribute("n1", "4", true, 0);
    assert_eq!(cluster.attribute_values(), ["4"], "and without a delay nothing waits");
    cluster.write_attribute("n1", "5", false, 60_000);
    assert_eq!(cluster.attribute_values(), ["5"]);
}
