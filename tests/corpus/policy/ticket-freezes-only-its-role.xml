<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1" execution-date="1700000000">
  <configuration>
    <crm_config>
      <cluster_property_set id="options">
        <nvpair id="nv-11" name="stonith-enabled" value="false"/>
        <nvpair id="nv-12" name="symmetric-cluster" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1"/>
      <node id="2" uname="node2"/>
      <node id="3" uname="node3"/>
    </nodes>
    <resources>
      <clone id="r1">
        <meta_attributes id="set-1">
          <nvpair id="nv-2" name="clone-max" value="1"/>
          <nvpair id="nv-3" name="promotable" value="true"/>
        </meta_attributes>
        <primitive id="r1m" class="ocf" provider="pacemaker" type="Stateful"/>
      </clone>
    </resources>
    <constraints>
      <rsc_location id="location-4" rsc="r1" role="Master" score="10" node="node2"/>
      <rsc_location id="location-5" rsc="r1" score="INFINITY" node="node1"/>
      <rsc_ticket id="ticket-6" rsc="r1" rsc-role="Master" ticket="ticketB" loss-policy="freeze"/>
      <rsc_ticket id="ticket-7" rsc="r1" ticket="ticketB" loss-policy="fence"/>
      <rsc_location id="optin-8" rsc="r1">
        <rule id="rule-9" score="0">
          <expression id="expr-10" attribute="#uname" operation="defined"/>
        </rule>
      </rsc_location>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="set-13">
        <nvpair id="nv-14" name="resource-stickiness" value="INFINITY"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status>
    <tickets>
      <ticket_state id="ticketB" granted="false"/>
    </tickets>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1">
        <instance_attributes id="set-15">
          <nvpair id="nv-16" name="master-r1m" value="-INFINITY"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="r1m" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="r1m_last_0" operation_key="r1m_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:0;1:1:0:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1699999000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="r1m" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="r1m_last_0" operation_key="r1m_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;1:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node2" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="3" uname="node3" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="3">
        <lrm_resources>
          <lrm_resource id="r1m" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="r1m_last_0" operation_key="r1m_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;1:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node3" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
