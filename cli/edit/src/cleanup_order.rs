//! Orders the changes of a cleanup. Each is a separate commit, and the scheduler acts between them.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use rota_cib::zone::Zone;
use rota_cib::{Cib, Text};
use rota_types::{WallTime, strip_instance_suffix};

/// Moves the stopped and failed resources to the end, with later group members before earlier ones. Otherwise a resource
/// could start while the failures of its group still exclude the best node, and move a moment later.
pub fn sort_for_cleanup(resources: &mut [Text], cib: &Cib, now: WallTime, zone: &Zone) {
    if resources.len() < 2 {
        return;
    }
    let instances = rota_scheduler::instance_statuses(cib, now, zone);
    let stopped: BTreeMap<&str, Reverse<usize>> = instances
        .iter()
        .enumerate()
        .filter(|(_, instance)| instance.nodes.is_empty() || instance.failed || instance.blocked)
        .map(|(position, instance)| (strip_instance_suffix(&instance.id), Reverse(position)))
        .collect();
    resources.sort_by_key(|id| stopped.get(strip_instance_suffix(id)).copied());
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `base` runs, `app` is blocked after a failed monitor, and `front` is stopped.
    const CIB: &str = "
        <cib validate-with='pacemaker-3.9' have-quorum='true'><configuration><crm_config/>
          <nodes><node id='1' uname='n1'/></nodes>
          <resources><group id='stack'>
            <primitive id='base' class='ocf' provider='t' type='D'/>
            <primitive id='app' class='ocf' provider='t' type='D'><operations>
              <op id='m' name='monitor' interval='1s' on-fail='block'/></operations></primitive>
            <primitive id='front' class='ocf' provider='t' type='D'/>
          </group></resources><constraints/>
        </configuration><status><node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member'
          expected='member'><lrm id='1'><lrm_resources>
            <lrm_resource id='base' class='ocf' provider='t' type='D'><lrm_rsc_op id='base_last_0'
              operation_key='base_start_0' operation='start' call-id='1' rc-code='0' op-status='0' interval='0'
              transition-key='1:1:0:x' transition-magic='0:0;1:1:0:x'/></lrm_resource>
            <lrm_resource id='app' class='ocf' provider='t' type='D'><lrm_rsc_op id='app_last_failure_0'
              operation_key='app_monitor_1000' operation='monitor' call-id='2' rc-code='7' op-status='0'
              interval='1000' transition-key='2:1:0:x' transition-magic='0:7;2:1:0:x'/></lrm_resource>
          </lrm_resources></lrm></node_state></status></cib>";

    #[test]
    fn a_blocked_group_member_is_cleaned_up_last() {
        let cib = rota_cib::xml::read(CIB.as_bytes()).unwrap();
        let mut resources = ["app", "base", "front"].map(Text::from);
        sort_for_cleanup(&mut resources, &cib, WallTime(0), &rota_cib::zone::UTC);
        assert_eq!(resources, ["base", "front", "app"]);
    }
}
