<!-- A set that names no action is about starts, whatever the set before it is about. -->
<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="n1" execution-date="1700000000">
  <configuration>
    <crm_config><cluster_property_set id="o"><nvpair id="o-stonith-enabled" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
    <nodes><node id="n1" uname="n1"/></nodes>
    <resources>
      <primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>
      <clone id="ms"><meta_attributes id="ms-m"><nvpair id="ms-promotable" name="promotable" value="true"/></meta_attributes>
        <primitive id="db" class="ocf" provider="pacemaker" type="Dummy"/>
      </clone>
    </resources>
    <constraints>
      <rsc_order id="o1"><resource_set id="s1" action="promote"><resource_ref id="ms"/></resource_set><resource_set id="s2"><resource_ref id="a"/></resource_set></rsc_order>
    </constraints>
  </configuration>
  <status>
    <node_state id="n1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="n1"><instance_attributes id="s-n1"><nvpair id="s-n1-master-db" name="master-db" value="10"/></instance_attributes></transient_attributes>
      <lrm id="n1"><lrm_resources>
        <lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="a_monitor_0" operation="monitor" interval="0" call-id="1" rc-code="7" op-status="0" transition-key="1:1:7:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
        <lrm_resource id="db" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="db_start_0" operation="start" interval="0" call-id="2" rc-code="0" op-status="0" transition-key="2:1:0:00000000-0000-0000-0000-000000000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>
      </lrm_resources></lrm>
    </node_state>
  </status>
</cib>
