<!-- Nodes that beat each other in a circle: the order of comparison decides. -->
<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1" execution-date="1700000000">
  <configuration>
    <crm_config><cluster_property_set id="o"><nvpair id="o-stonith-enabled" name="stonith-enabled" value="false"/><nvpair id="o-placement-strategy" name="placement-strategy" value="balanced"/></cluster_property_set></crm_config>
    <nodes>
      <node id="1" uname="n1"><utilization id="n1-u"><nvpair id="n1-u-cpu" name="cpu" value="4"/><nvpair id="n1-u-mem" name="mem" value="10"/></utilization></node>
      <node id="2" uname="n2"><utilization id="n2-u"><nvpair id="n2-u-cpu" name="cpu" value="6"/><nvpair id="n2-u-mem" name="mem" value="20"/></utilization></node>
      <node id="3" uname="n3"><utilization id="n3-u"><nvpair id="n3-u-cpu" name="cpu" value="1"/><nvpair id="n3-u-mem" name="mem" value="90"/></utilization></node>
    </nodes>
    <resources>
      <primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="b" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="c" class="ocf" provider="pacemaker" type="Dummy"/>
    </resources>
    <constraints>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1"><lrm_resources>
        <lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="a_monitor_0" operation="monitor" interval="0" call-id="1" rc-code="7" op-status="0" last-rc-change="1699999001" transition-key="1:1:7:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
        <lrm_resource id="b" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="b_monitor_0" operation="monitor" interval="0" call-id="2" rc-code="7" op-status="0" last-rc-change="1699999002" transition-key="2:1:7:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
        <lrm_resource id="c" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="c_monitor_0" operation="monitor" interval="0" call-id="3" rc-code="7" op-status="0" last-rc-change="1699999003" transition-key="3:1:7:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
      </lrm_resources></lrm>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="2"><lrm_resources>
        <lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="a_monitor_0" operation="monitor" interval="0" call-id="1" rc-code="7" op-status="0" last-rc-change="1699999001" transition-key="1:1:7:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
        <lrm_resource id="b" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="b_monitor_0" operation="monitor" interval="0" call-id="2" rc-code="7" op-status="0" last-rc-change="1699999002" transition-key="2:1:7:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
        <lrm_resource id="c" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="c_monitor_0" operation="monitor" interval="0" call-id="3" rc-code="7" op-status="0" last-rc-change="1699999003" transition-key="3:1:7:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
      </lrm_resources></lrm>
    </node_state>
    <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="3"><lrm_resources>
        <lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="a_monitor_0" operation="monitor" interval="0" call-id="1" rc-code="7" op-status="0" last-rc-change="1699999001" transition-key="1:1:7:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
        <lrm_resource id="b" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="b_monitor_0" operation="monitor" interval="0" call-id="2" rc-code="7" op-status="0" last-rc-change="1699999002" transition-key="2:1:7:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
        <lrm_resource id="c" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="c_monitor_0" operation="monitor" interval="0" call-id="3" rc-code="7" op-status="0" last-rc-change="1699999003" transition-key="3:1:7:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
      </lrm_resources></lrm>
    </node_state>
  </status>
</cib>
