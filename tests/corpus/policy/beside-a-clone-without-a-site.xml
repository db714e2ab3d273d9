<!-- Nodes that both lack the attribute of a colocation with a clone are not one place for that. -->
<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1" execution-date="1700000000">
  <configuration>
    <crm_config><cluster_property_set id="o"><nvpair id="o-stonith-enabled" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
      <node id="3" uname="n3"><instance_attributes id="n3-a"><nvpair id="n3-a-site" name="site" value="x"/></instance_attributes></node>
    </nodes>
    <resources>
      <clone id="c"><meta_attributes id="c-m"><nvpair id="c-m-clone-max" name="clone-max" value="1"/></meta_attributes>
        <primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>
      </clone>
      <primitive id="b" class="ocf" provider="pacemaker" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_location id="c-n1" rsc="c" node="n1" score="INFINITY"/>
      <rsc_location id="b-n1" rsc="b" node="n1" score="-INFINITY"/>
      <rsc_colocation id="b-c" rsc="b" with-rsc="c" score="INFINITY" node-attribute="site"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1"><lrm_resources>
        <lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="a_monitor_0" operation="monitor" interval="0" call-id="1" rc-code="7" op-status="0" last-rc-change="1699999001" transition-key="1:1:7:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
        <lrm_resource id="b" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="b_monitor_0" operation="monitor" interval="0" call-id="2" rc-code="7" op-status="0" last-rc-change="1699999002" transition-key="2:1:7:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
      </lrm_resources></lrm>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="2"><lrm_resources>
        <lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="a_monitor_0" operation="monitor" interval="0" call-id="1" rc-code="7" op-status="0" last-rc-change="1699999001" transition-key="1:1:7:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
        <lrm_resource id="b" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="b_monitor_0" operation="monitor" interval="0" call-id="2" rc-code="7" op-status="0" last-rc-change="1699999002" transition-key="2:1:7:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
      </lrm_resources></lrm>
    </node_state>
    <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="3"><lrm_resources>
        <lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="a_monitor_0" operation="monitor" interval="0" call-id="1" rc-code="7" op-status="0" last-rc-change="1699999001" transition-key="1:1:7:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
        <lrm_resource id="b" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="b_monitor_0" operation="monitor" interval="0" call-id="2" rc-code="7" op-status="0" last-rc-change="1699999002" transition-key="2:1:7:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
      </lrm_resources></lrm>
    </node_state>
  </status>
</cib>
