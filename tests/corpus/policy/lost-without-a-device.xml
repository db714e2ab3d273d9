<!-- Fencing is on and nothing could fence: only what has a reason of its own stops before the proof. -->
<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1" execution-date="1700000000">
  <configuration>
    <crm_config><cluster_property_set id="o"><nvpair id="o-stonith-enabled" name="stonith-enabled" value="true"/></cluster_property_set></crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
    </nodes>
    <resources>
      <primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="c" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="off" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="off-m"><nvpair id="off-m-target-role" name="target-role" value="Stopped"/></meta_attributes></primitive>
      <primitive id="last" class="ocf" provider="pacemaker" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_order id="a-then-c" first="a" then="c"/>
      <rsc_order id="off-then-last" first="off" then="last"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1"><lrm_resources>
        <lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="a_monitor_0" operation="monitor" interval="0" call-id="1" rc-code="7" op-status="0" last-rc-change="1699999001" transition-key="1:1:7:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
        <lrm_resource id="c" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="c_start_0" operation="start" interval="0" call-id="2" rc-code="0" op-status="0" last-rc-change="1699999002" transition-key="2:1:0:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
        <lrm_resource id="off" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="off_start_0" operation="start" interval="0" call-id="3" rc-code="0" op-status="0" last-rc-change="1699999003" transition-key="3:1:0:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
        <lrm_resource id="last" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="last_start_0" operation="start" interval="0" call-id="4" rc-code="0" op-status="0" last-rc-change="1699999004" transition-key="4:1:0:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
      </lrm_resources></lrm>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="false" crmd="offline" join="down" expected="member">
      <lrm id="2"><lrm_resources>
        <lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="a_start_0" operation="start" interval="0" call-id="1" rc-code="0" op-status="0" last-rc-change="1699999001" transition-key="1:1:0:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
        <lrm_resource id="c" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="c_monitor_0" operation="monitor" interval="0" call-id="2" rc-code="7" op-status="0" last-rc-change="1699999002" transition-key="2:1:7:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
        <lrm_resource id="off" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="off_monitor_0" operation="monitor" interval="0" call-id="3" rc-code="7" op-status="0" last-rc-change="1699999003" transition-key="3:1:7:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
        <lrm_resource id="last" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="last_monitor_0" operation="monitor" interval="0" call-id="4" rc-code="7" op-status="0" last-rc-change="1699999004" transition-key="4:1:7:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
      </lrm_resources></lrm>
    </node_state>
  </status>
</cib>
