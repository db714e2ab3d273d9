<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1" execution-date="1700000000">
  <!-- What builds on something that is restarted cannot be migrated. -->
  <configuration>
    <crm_config>
      <cluster_property_set id="options">
        <nvpair id="options-stonith-enabled" name="stonith-enabled" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1"/>
      <node id="2" uname="node2"/>
    </nodes>
    <resources>
      <group id="g">
        <primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>
        <primitive id="b" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="b-meta"><nvpair id="b-allow-migrate" name="allow-migrate" value="true"/></meta_attributes></primitive>
      </group>
    </resources>
    <constraints>
      <rsc_location id="l" rsc="g" node="node2" score="100"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="a_last_0" operation_key="a_start_0" operation="start" crm_feature_set="3.16.1"
                        transition-key="2:1:0:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:0;2:1:0:0f0f0f0f-0000-4000-8000-000000000000" on_node="node1" call-id="2"
                        rc-code="0" op-status="0" interval="0" last-rc-change="1699990000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="b" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="b_last_0" operation_key="b_start_0" operation="start" crm_feature_set="3.16.1"
                        transition-key="2:1:0:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:0;2:1:0:0f0f0f0f-0000-4000-8000-000000000000" on_node="node1" call-id="2"
                        rc-code="0" op-status="0" interval="0" last-rc-change="1699990000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="node2" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="a_last_0" operation_key="a_monitor_0" operation="monitor" crm_feature_set="3.16.1"
                        transition-key="1:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;1:1:7:0f0f0f0f-0000-4000-8000-000000000000" on_node="node2" call-id="1"
                        rc-code="7" op-status="0" interval="0" last-rc-change="1699990000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="b" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="b_last_0" operation_key="b_monitor_0" operation="monitor" crm_feature_set="3.16.1"
                        transition-key="1:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;1:1:7:0f0f0f0f-0000-4000-8000-000000000000" on_node="node2" call-id="1"
                        rc-code="7" op-status="0" interval="0" last-rc-change="1699990000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
