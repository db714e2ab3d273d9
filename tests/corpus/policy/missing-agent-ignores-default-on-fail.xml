<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0" have-quorum="0" dc-uuid="1" execution-date="1700000000">
  <configuration>
    <crm_config>
      <cluster_property_set id="options">
        <nvpair id="nv-20" name="stonith-enabled" value="false"/>
        <nvpair id="nv-21" name="no-quorum-policy" value="stop"/>
        <nvpair id="nv-22" name="start-failure-is-fatal" value="false"/>
        <nvpair id="nv-23" name="concurrent-fencing" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1">
        <instance_attributes id="set-1">
          <nvpair id="nv-2" name="site" value="north"/>
        </instance_attributes>
      </node>
      <node id="2" uname="node2"/>
      <node id="3" uname="node3"/>
      <node id="4" uname="node4">
        <instance_attributes id="set-3">
          <nvpair id="nv-4" name="site" value="north"/>
        </instance_attributes>
      </node>
    </nodes>
    <resources>
      <primitive id="r1" class="ocf" provider="pacemaker" type="Dummy">
        <operations>
          <op id="op-5" name="monitor" interval="10s" on-fail="restart"/>
        </operations>
      </primitive>
      <primitive id="r2" class="ocf" provider="pacemaker" type="Dummy">
        <operations>
          <op id="op-6" name="start" interval="0s" on-fail="ignore"/>
        </operations>
      </primitive>
      <primitive id="r3" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="set-7">
          <nvpair id="nv-8" name="target-role" value="Started"/>
        </meta_attributes>
      </primitive>
      <primitive id="r4" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="set-9">
          <nvpair id="nv-10" name="failure-timeout" value="30s"/>
        </meta_attributes>
        <operations>
          <op id="op-11" name="monitor" interval="10s"/>
        </operations>
      </primitive>
    </resources>
    <constraints>
      <rsc_location id="location-12" rsc="r3">
        <rule id="rule-13" score="10">
          <expression id="expr-14" attribute="load" operation="gt" type="number" value="10"/>
        </rule>
      </rsc_location>
      <rsc_location id="location-15" rsc="r1">
        <rule id="rule-16" score="INFINITY">
          <expression id="expr-17" attribute="site" operation="not_defined"/>
        </rule>
      </rsc_location>
      <rsc_ticket id="ticket-18" rsc="r3" ticket="ticketB" loss-policy="stop"/>
      <rsc_ticket id="ticket-19" rsc="r1" ticket="ticketB" loss-policy="freeze"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="set-24">
        <nvpair id="nv-25" name="migration-threshold" value="1"/>
      </meta_attributes>
    </rsc_defaults>
    <op_defaults>
      <meta_attributes id="set-26">
        <nvpair id="nv-27" name="on-fail" value="block"/>
      </meta_attributes>
    </op_defaults>
  </configuration>
  <status>
    <tickets>
      <ticket_state id="ticketB" granted="false"/>
    </tickets>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="r1" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r1_last_0" operation_key="r1_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;1:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r2" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r2_last_failure_0" operation_key="r2_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="2:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="5:5;2:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="2" rc-code="5" op-status="5" interval="0" last-rc-change="1699999940" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="r2_last_0" operation_key="r2_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="2:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="5:5;2:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="2" rc-code="5" op-status="5" interval="0" last-rc-change="1699999940" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r3" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r3_last_0" operation_key="r3_stop_0" operation="stop" crm_feature_set="3.16.1" transition-key="3:1:0:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:0;3:1:0:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1699999000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r4" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r4_last_0" operation_key="r4_stop_0" operation="stop" crm_feature_set="3.16.1" transition-key="4:1:0:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:0;4:1:0:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1699999000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="gone" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="gone_last_0" operation_key="gone_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:1:0:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:0;5:1:0:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1699999000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="gone_monitor_10000" operation_key="gone_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="6:1:0:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:0;6:1:0:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="6" rc-code="0" op-status="0" interval="10000" last-rc-change="1699999100" exec-time="0" queue-time="0" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="2">
        <instance_attributes id="set-28">
          <nvpair id="nv-29" name="shutdown" value="1699999990"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="r1" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r1_last_0" operation_key="r1_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;1:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node2" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r2" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r2_last_0" operation_key="r2_stop_0" operation="stop" crm_feature_set="3.16.1" transition-key="2:1:0:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:0;2:1:0:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node2" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1699999000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r3" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r3_last_0" operation_key="r3_start_0" operation="start" crm_feature_set="3.16.1" transition-key="3:1:0:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:0;3:1:0:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node2" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1699999000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r4" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r4_last_0" operation_key="r4_stop_0" operation="stop" crm_feature_set="3.16.1" transition-key="4:1:0:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:0;4:1:0:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node2" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1699999000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="gone" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="gone_last_0" operation_key="gone_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="5:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;5:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node2" call-id="5" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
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
            <lrm_rsc_op id="r2_last_0" operation_key="r2_start_0" operation="start" crm_feature_set="3.16.1" transition-key="2:1:0:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:0;2:1:0:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node3" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1699999000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r3" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r3_last_0" operation_key="r3_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="3:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;3:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node3" call-id="3" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r4" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r4_last_0" operation_key="r4_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="4:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="-1:193;4:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node3" call-id="-1" rc-code="193" op-status="-1" interval="0" last-rc-change="1699999995" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="gone" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="gone_last_0" operation_key="gone_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="5:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;5:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node3" call-id="5" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="4" uname="node4" in_ccm="true" crmd="offline" join="down" expected="down"/>
  </status>
</cib>
