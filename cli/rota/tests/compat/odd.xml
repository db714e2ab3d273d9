<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="5" num_updates="3" admin_epoch="0" cib-last-written="Sun Nov 22 06:01:00 2026" update-origin="a" update-client="crmd" update-user="hacluster" have-quorum="0" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-no-quorum-policy" name="no-quorum-policy" value="freeze"/>
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="true"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="a"/>
      <node id="2" uname="b">
        <instance_attributes id="nodes-2">
          <nvpair id="nodes-2-maintenance" name="maintenance" value="true"/>
        </instance_attributes>
      </node>
      <node id="3" uname="c"/>
    </nodes>
    <resources>
      <primitive id="fence" class="stonith" type="fence_ipmilan"/>
      <clone id="pairs">
        <meta_attributes id="pairs-meta">
          <nvpair id="pairs-meta-max" name="clone-max" value="2"/>
        </meta_attributes>
        <group id="pair">
          <primitive id="one" class="ocf" provider="pacemaker" type="Dummy"/>
          <primitive id="two" class="ocf" provider="pacemaker" type="Dummy"/>
        </group>
      </clone>
      <primitive id="stuck" class="ocf" provider="pacemaker" type="Dummy"/>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="a" in_ccm="true" crmd="online" crm-debug-origin="do_update_resource" join="member" expected="member">
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-.feature-set" name="#feature-set" value="3.16.1"/>
          <nvpair id="status-1-fail-count-stuck.stop_0" name="fail-count-stuck#stop_0" value="INFINITY"/>
          <nvpair id="status-1-last-failure-stuck.stop_0" name="last-failure-stuck#stop_0" value="1795327205"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="one" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="one_last_0" operation_key="one_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="5:3:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;5:3:0:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="a" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1795327200" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="two" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="two_last_0" operation_key="two_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="6:3:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;6:3:0:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="a" call-id="6" rc-code="0" op-status="0" interval="0" last-rc-change="1795327200" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="stuck" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="stuck_last_failure_0" operation_key="stuck_stop_0" operation="stop" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="9:3:0:11111111-2222-3333-4444-555555555555" transition-magic="0:1;9:3:0:11111111-2222-3333-4444-555555555555" exit-reason="will not" on_node="a" call-id="9" rc-code="1" op-status="0" interval="0" last-rc-change="1795327205" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="stuck_last_0" operation_key="stuck_stop_0" operation="stop" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="9:3:0:11111111-2222-3333-4444-555555555555" transition-magic="0:1;9:3:0:11111111-2222-3333-4444-555555555555" exit-reason="will not" on_node="a" call-id="9" rc-code="1" op-status="0" interval="0" last-rc-change="1795327205" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="b" in_ccm="true" crmd="online" crm-debug-origin="do_update_resource" join="member" expected="member">
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-.feature-set" name="#feature-set" value="3.16.1"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="one" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="one_last_0" operation_key="one_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="2:3:7:11111111-2222-3333-4444-555555555555" transition-magic="0:7;2:3:7:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="b" call-id="2" rc-code="7" op-status="0" interval="0" last-rc-change="1795327200" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="3" uname="c" in_ccm="false" crmd="offline" crm-debug-origin="x" join="down" expected="member">
    </node_state>
  </status>
</cib>
