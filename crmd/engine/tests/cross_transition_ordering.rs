//! Ordering against the actions of older transitions, derived from the configuration.

use rota_engine::controller::{NodeOperation, OrderingRelations};
use rota_types::NodeName;

const RESOURCES: &str = "
    <primitive id='db' class='ocf' provider='t' type='D'/>
    <primitive id='vip' class='ocf' provider='t' type='D'/>
    <primitive id='lone' class='ocf' provider='t' type='D'/>
    <group id='lb'><primitive id='ip' class='ocf' provider='t' type='D'/>
      <primitive id='proxy' class='ocf' provider='t' type='D'/></group>
    <clone id='web-clone'><primitive id='web' class='ocf' provider='t' type='D'/></clone>
    <clone id='galera-clone'><meta_attributes id='gm'>
      <nvpair id='gp' name='promotable' value='true'/></meta_attributes>
      <primitive id='galera' class='ocf' provider='t' type='S'/></clone>
    <clone id='redis-clone'><meta_attributes id='rm'>
      <nvpair id='rp' name='promotable' value='true'/>
      <nvpair id='rn' name='notify' value='true'/></meta_attributes>
      <primitive id='redis' class='ocf' provider='t' type='S'/></clone>";

const ORDER_CONSTRAINTS: &str = "
    <rsc_order id='o1' first='db' then='vip'/>
    <rsc_order id='o2' first='galera-clone' first-action='promote' then='lb' then-action='start'/>";

fn sample_relations() -> OrderingRelations {
    let text = format!(
        "<cib validate-with='pacemaker-3.9'><configuration><crm_config/><nodes/>\
         <resources>{RESOURCES}</resources><constraints>{ORDER_CONSTRAINTS}</constraints>\
         </configuration><status/></cib>"
    );
    OrderingRelations::from_cib(&rota_cib::xml::read(text.as_bytes()).expect("a readable document"))
}

fn parse_operation(text: &str) -> NodeOperation {
    let [operation, resource, node] = text.split(' ').collect::<Vec<_>>()[..] else {
        panic!("operation, resource, node: {text}")
    };
    NodeOperation {
        resource: resource.into(),
        node: NodeName::from(node),
        operation: operation.into(),
    }
}

#[test]
fn actions_wait_for_related_actions_in_flight() {
    let relations = sample_relations();
    for (candidate, in_flight, waits) in [
        // The same instance never does two things at once.
        ("stop db n1", "start db n1", true),
        ("monitor db n1", "start db n1", true),
        // A primitive does not start while it has an operation in flight elsewhere.
        ("start db n2", "stop db n1", true),
        // Ordering constraints.
        ("start vip n1", "start db n1", true),
        ("stop db n1", "stop vip n1", true),
        ("stop vip n1", "start db n1", false),
        ("start db n1", "start vip n1", false),
        ("start ip n1", "promote galera n2", true),
        ("start ip n1", "start galera n2", false),
        // An operation lasts until its post-notifications have ended.
        ("start ip n1", "post_notify_promote galera n3", true),
        ("start ip n1", "post_notify_start galera n3", false),
        // Unrelated resources proceed.
        ("start lone n1", "start db n1", false),
        // Group members wait for each other.
        ("start proxy n1", "start ip n1", true),
        // In a plain clone, starts wait only for stops.
        ("start web n2", "start web n1", false),
        ("start web n2", "stop web n1", true),
        ("stop web n2", "start web n1", false),
        // No instance starts or is promoted while another changes its role, but stops proceed.
        ("promote galera n2", "promote galera n1", true),
        ("start galera n2", "promote galera n1", true),
        ("stop galera n2", "promote galera n1", false),
        // With notifications there is one step at a time.
        ("demote redis n2", "start redis n1", true),
        ("promote redis n2", "pre_notify_start redis n3", true),
        ("start redis n3", "post_notify_stop redis n1", true),
        // Nothing waits for a monitor.
        ("stop db n1", "monitor db n1", false),
        ("monitor db n2", "start db n1", false),
    ] {
        let does = relations.must_wait(&parse_operation(candidate), &parse_operation(in_flight));
        assert_eq!(does, waits, "'{candidate}' while '{in_flight}' is under way");
    }
}
