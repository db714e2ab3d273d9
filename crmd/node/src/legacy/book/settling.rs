//! Who was promoted and has not been looked at since: its agent may be in the middle of writing down
//! who is how good.

use std::collections::BTreeSet;

use rota_cib::Cib;
use rota_cib::change::{Change, RecordedOperation};
use rota_cib::status::{OperationRecord, RecordFlag, ResourceHistory};
use rota_ids::{NodeId, NodeName, Text};

use super::node_uuid;
use super::roles::is_reload;

/// Whether a resource was promoted on a node and has been looked at since.
pub fn has_settled(cib: &Cib, node: &NodeName, id: &Text) -> bool {
    let mut states = cib.status.nodes.iter().filter(|state| state.uname == node.0);
    states.any(|state| state.history.iter().any(|one| one.id == *id && settled(one).is_some()))
}

/// A monitor that is ended takes its record along: this keeps on the promotion that it has been looked at. (The old
/// primary passed for a new one in the middle of a switch-over, which was called off again and again.)
pub fn keep_settled(cib: &Cib, node: NodeId, resource: &Text) -> Option<Change> {
    let node = node_uuid(node);
    let state = cib.status.nodes.iter().find(|state| state.id == node)?;
    let history = state.history.iter().find(|one| one.id == *resource)?;
    let mut record = settled(history).filter(|op| !op.is_marked(RecordFlag::Seen))?.clone();
    record.mark(RecordFlag::Seen);
    let resource = ResourceHistory { operations: Vec::new(), ..history.clone() };
    Some(Change::RecordOperation(Box::new(RecordedOperation { node, resource, record })))
}

/// The same in a history that is to be planned with, while the end of the monitor is under way.
pub(super) fn mark_settled(history: &mut ResourceHistory) {
    let Some(id) = settled(history).map(|op| op.id.clone()) else { return };
    history.operations.iter_mut().filter(|op| op.id == id).for_each(|op| op.mark(RecordFlag::Seen));
}

/// Whether it was promoted, and no repeated monitor has ended since.
fn has_yet_to_answer(history: &ResourceHistory) -> bool {
    promoted_by(history).is_some_and(|promotion| !is_looked_at_after(history, promotion))
}

/// Its promotion, if one has.
fn settled(history: &ResourceHistory) -> Option<&OperationRecord> {
    promoted_by(history).filter(|promotion| is_looked_at_after(history, promotion))
}

/// The call that promoted it, if nothing has changed it since.
fn promoted_by(history: &ResourceHistory) -> Option<&OperationRecord> {
    let steps =
        history.operations.iter().filter(|op| op.interval_ms == 0 && op.operation != "notify");
    let last = steps.max_by_key(|op| op.call_id)?;
    (last.operation == "promote" && last.rc == 0 && !is_reload(last)).then_some(last)
}

fn is_looked_at_after(history: &ResourceHistory, promotion: &OperationRecord) -> bool {
    let is_later = |op: &OperationRecord| op.interval_ms > 0 && op.call_id > promotion.call_id;
    promotion.is_marked(RecordFlag::Seen) || history.operations.iter().any(is_later)
}

/// [`super::favour_new_primaries`], by the history.
pub fn favour_the_newly_promoted(cib: &mut Cib) -> BTreeSet<(NodeName, Text)> {
    super::favour_new_primaries(cib, |_, history| has_yet_to_answer(history))
}

#[cfg(test)]
mod tests {
    use rota_transition::OpKey;

    use super::*;

    /// A database that was promoted on n1 by call 5, whose monitor ended with `call` last.
    fn promoted(resource: &str, call: i64) -> Cib {
        let op = |name: &str, every: u32, call: i64| {
            format!(
                "<lrm_rsc_op id='pg_{name}_{every}' operation='{name}' operation_key='pg_{name}_{every}' \
                 interval='{every}' call-id='{call}' rc-code='0' op-status='0'/>"
            )
        };
        let text = format!(
            "<cib validate-with='pacemaker-3.9'><configuration><crm_config/>\
             <nodes><node id='1' uname='n1'/></nodes><resources>{resource}</resources><constraints/>\
             </configuration><status><node_state id='1' uname='n1'><lrm id='1'><lrm_resources>\
             <lrm_resource id='pg' class='ocf' provider='heartbeat' type='pgsqlms'>{}{}</lrm_resource>\
             </lrm_resources></lrm></node_state></status></cib>",
            op("promote", 0, 5),
            op("monitor", 15_000, call)
        );
        rota_cib::xml::read(text.as_bytes()).expect("a cib")
    }

    #[test]
    fn whoever_was_promoted_is_the_best_until_it_was_looked_at() {
        let watch =
            "<operations><op id='m' name='monitor' interval='15s' role='Master'/></operations>";
        let own = format!(
            "<clone id='c'><primitive id='pg' class='ocf' provider='heartbeat' type='pgsqlms'>{watch}\
             </primitive></clone>"
        );
        let by_template = format!(
            "<template id='t' class='ocf' provider='heartbeat' type='pgsqlms'>{watch}</template>\
             <clone id='c'><primitive id='pg' template='t'/></clone>"
        );
        let unwatched = "<clone id='c'><primitive id='pg' class='ocf' provider='heartbeat' type='pgsqlms'/>\
                         </clone>";
        for (resource, call, settles) in
            [(&*own, 3, true), (&*own, 6, false), (&*by_template, 3, true), (unwatched, 3, false)]
        {
            let settling = favour_the_newly_promoted(&mut promoted(resource, call));
            assert_eq!(!settling.is_empty(), settles, "{resource}, monitor {call}");
        }

        // The end of its monitor, on record or under way, does not make it a new one.
        let (node, name, id) = (NodeId(1), NodeName("n1".into()), Text::from("pg"));
        for (call, settles) in [(3, true), (6, false)] {
            let (mut ended, mut ending) = (promoted(&own, call), promoted(&own, call));
            let cancelled = crate::legacy::book::cancelled(node, &id, &"monitor".into(), 15_000);
            for change in keep_settled(&ended, node, &id).into_iter().chain([cancelled]) {
                rota_cib::change::apply(&mut ended, &change, rota_ids::WallTime(0)).unwrap();
            }
            let key = OpKey { resource: id.clone(), operation: "monitor".into(), interval: 15_000 };
            crate::legacy::book::write_ended(&mut ending, &name, &key);
            for mut cib in [ended, ending] {
                assert!(
                    cib.status.nodes[0].history[0].operations.iter().all(|op| op.interval_ms == 0)
                );
                assert_eq!(
                    !favour_the_newly_promoted(&mut cib).is_empty(),
                    settles,
                    "monitor {call}"
                );
            }
        }
    }
}
