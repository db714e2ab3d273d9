<!-- Frozen without quorum, what has another definition stops; nothing is started. -->
<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="0" dc-uuid="1" execution-date="1700000000">
  <configuration>
    <crm_config><cluster_property_set id="o"><nvpair id="o-stonith-enabled" name="stonith-enabled" value="false"/><nvpair id="o-no-quorum-policy" name="no-quorum-policy" value="freeze"/></cluster_property_set></crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
    </nodes>
    <resources>
      <primitive id="a" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="a-op0" name="monitor" interval="10s"/></operations></primitive>
    </resources>
    <constraints>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1"><lrm_resources>
        <lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="a_start_0" operation="start" interval="0" call-id="1" rc-code="0" op-status="0" last-rc-change="1699999001" transition-key="1:1:0:00000000-0000-0000-0000-000000000000" op-digest="00000000000000000000000000000000"/>
          <lrm_rsc_op id="a_monitor_10000" operation="monitor" interval="10000" call-id="2" rc-code="0" op-status="0" last-rc-change="1699999002" transition-key="2:1:0:00000000-0000-0000-0000-000000000000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/></lrm_resource>
      </lrm_resources></lrm>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="2"><lrm_resources>
        <lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="a_monitor_0" operation="monitor" interval="0" call-id="1" rc-code="7" op-status="0" last-rc-change="1699999001" transition-key="1:1:7:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
      </lrm_resources></lrm>
    </node_state>
  </status>
</cib>
