<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1" execution-date="1700000000">
  <configuration>
    <crm_config>
      <cluster_property_set id="options">
        <nvpair id="nv-10" name="stonith-enabled" value="false"/>
        <nvpair id="nv-11" name="no-quorum-policy" value="freeze"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1"/>
      <node id="2" uname="node2"/>
      <node id="3" uname="node3"/>
      <node id="4" uname="node4"/>
      <node id="5" uname="node5"/>
    </nodes>
    <resources>
      <primitive id="r1" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="set-1">
          <nvpair id="nv-2" name="priority" value="1"/>
          <nvpair id="nv-3" name="failure-timeout" value="30s"/>
        </meta_attributes>
        <operations>
          <op id="op-4" name="monitor" interval="10s"/>
        </operations>
      </primitive>
      <primitive id="r2" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="set-5">
          <nvpair id="nv-6" name="migration-threshold" value="2"/>
          <nvpair id="nv-7" name="failure-timeout" value="30s"/>
        </meta_attributes>
        <operations>
          <op id="op-8" name="monitor" interval="10s"/>
        </operations>
      </primitive>
    </resources>
    <constraints>
      <rsc_location id="location-9" rsc="r1" score="1" node="node3"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="set-12">
        <nvpair id="nv-13" name="resource-stickiness" value="INFINITY"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="r1" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r1_last_0" operation_key="r1_stop_0" operation="stop" crm_feature_set="3.16.1" transition-key="1:1:0:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:0;1:1:0:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1699999000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r2" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r2_last_0" operation_key="r2_stop_0" operation="stop" crm_feature_set="3.16.1" transition-key="2:1:0:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:0;2:1:0:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1699999000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="r1" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r1_last_0" operation_key="r1_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;1:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node2" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r2" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r2_last_0" operation_key="r2_stop_0" operation="stop" crm_feature_set="3.16.1" transition-key="2:1:0:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:0;2:1:0:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node2" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1699999000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="3" uname="node3" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="3">
        <lrm_resources>
          <lrm_resource id="r1" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r1_last_0" operation_key="r1_stop_0" operation="stop" crm_feature_set="3.16.1" transition-key="1:1:0:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:0;1:1:0:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node3" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1699999000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r2" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r2_last_0" operation_key="r2_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="2:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;2:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node3" call-id="2" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="4" uname="node4" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="4">
        <lrm_resources>
          <lrm_resource id="r1" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r1_last_0" operation_key="r1_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;1:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node4" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r2" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r2_last_0" operation_key="r2_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="2:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;2:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node4" call-id="2" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="5" uname="node5" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="5">
        <instance_attributes id="set-14">
          <nvpair id="nv-15" name="fail-count-r1#monitor_10000" value="3"/>
          <nvpair id="nv-16" name="last-failure-r1#monitor_10000" value="1699999940"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="5">
        <lrm_resources>
          <lrm_resource id="r1" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r1_last_0" operation_key="r1_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:0;1:1:0:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node5" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1699999000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="r1_monitor_10000" operation_key="r1_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="2:1:0:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:0;2:1:0:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node5" call-id="2" rc-code="0" op-status="0" interval="10000" last-rc-change="1699999100" exec-time="0" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
            <lrm_rsc_op id="r1_last_failure_0" operation_key="r1_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="3:1:0:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="4:1;3:1:0:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node5" call-id="3" rc-code="1" op-status="4" interval="10000" last-rc-change="1699999940" exec-time="0" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
          <lrm_resource id="r2" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r2_last_0" operation_key="r2_start_0" operation="start" crm_feature_set="3.16.1" transition-key="4:1:0:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:0;4:1:0:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node5" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1699999000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="r2_monitor_10000" operation_key="r2_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="5:1:0:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:0;5:1:0:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node5" call-id="5" rc-code="0" op-status="0" interval="10000" last-rc-change="1699999100" exec-time="0" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
