<!-- A promoted instance that is started anew without that role does not restart what comes after the clone. -->
<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1" execution-date="1700000000">
  <configuration>
    <crm_config><cluster_property_set id="o"><nvpair id="o-stonith-enabled" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
    </nodes>
    <resources>
      <clone id="c"><meta_attributes id="c-m"><nvpair id="c-m-promotable" name="promotable" value="true"/></meta_attributes>
        <primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>
      </clone>
      <primitive id="b" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="b-m"><nvpair id="b-m-resource-stickiness" name="resource-stickiness" value="1"/></meta_attributes></primitive>
    </resources>
    <constraints>
      <rsc_order id="c-then-b" first="c" then="b"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1"><instance_attributes id="s-n1"><nvpair id="s-n1-master-a" name="master-a" value="10"/></instance_attributes></transient_attributes>
      <lrm id="1"><lrm_resources>
        <lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="a_start_0" operation="start" interval="0" call-id="1" rc-code="0" op-status="0" last-rc-change="1699999001" transition-key="1:1:0:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
        <lrm_resource id="b" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="b_monitor_0" operation="monitor" interval="0" call-id="2" rc-code="7" op-status="0" last-rc-change="1699999002" transition-key="2:1:7:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
      </lrm_resources></lrm>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="2"><instance_attributes id="s-n2"><nvpair id="s-n2-master-a" name="master-a" value="10"/><nvpair id="s-n2-fail-count-a-promote_0" name="fail-count-a#promote_0" value="1"/><nvpair id="s-n2-last-failure-a-promote_0" name="last-failure-a#promote_0" value="1699999980"/></instance_attributes></transient_attributes>
      <lrm id="2"><lrm_resources>
        <lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="a_promote_0" operation="promote" interval="0" call-id="1" rc-code="1" op-status="0" last-rc-change="1699999980" transition-key="1:1:0:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
        <lrm_resource id="b" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="b_start_0" operation="start" interval="0" call-id="2" rc-code="0" op-status="0" last-rc-change="1699999002" transition-key="2:1:0:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
      </lrm_resources></lrm>
    </node_state>
  </status>
</cib>
