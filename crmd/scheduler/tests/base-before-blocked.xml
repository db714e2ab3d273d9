<cib validate-with="pacemaker-3.7" crm_feature_set="3.16.1" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
    <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
    <resources>
      <primitive id="vip" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="vip-m" name="monitor" interval="1s" on-fail="restart"/></operations></primitive>
      <primitive id="ga" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="app" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="app-m" name="monitor" interval="1s" on-fail="block"/></operations></primitive>
    </resources>
    <constraints>
      <rsc_order id="vip-ga" first="vip" then="ga"/>
      <rsc_order id="vip-app" first="vip" then="app"/>
      <rsc_location id="away" rsc="vip" node="n2" score="100"/>
      <rsc_location id="stays" rsc="ga" node="n1" score="100"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1"><lrm_resources>
        <lrm_resource id="vip" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="vip_last_0" operation="start" interval="0" call-id="1" rc-code="0" op-status="0" transition-key="1:1:0:x" last-rc-change="1699999990" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
        </lrm_resource>
        <lrm_resource id="ga" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="ga_last_0" operation="start" interval="0" call-id="1" rc-code="0" op-status="0" transition-key="1:1:0:x" last-rc-change="1699999990" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
        </lrm_resource>
        <lrm_resource id="app" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="app_last_0" operation="start" interval="0" call-id="1" rc-code="0" op-status="0" transition-key="1:1:0:x" last-rc-change="1699999990" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          <lrm_rsc_op id="app_last_failure_0" operation="monitor" interval="1000" call-id="2" rc-code="7" op-status="0" transition-key="1:1:0:x" last-rc-change="1699999990" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
        </lrm_resource>
      </lrm_resources></lrm>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/>
  </status>
</cib>
