<!-- A master that is started anew and promoted again restarts what comes after the clone. -->
<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1" admin_epoch="0" epoch="1" num_updates="1" have-quorum="1" dc-uuid="3">
  <configuration>
    <crm_config>
      <cluster_property_set id="o">
        <nvpair id="o-stonith-enabled" name="stonith-enabled" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1">
        <instance_attributes id="na1"/>
      </node>
      <node id="2" uname="n2">
        <instance_attributes id="na2"/>
      </node>
    </nodes>
    <resources>
      <clone id="dbc">
        <meta_attributes id="m">
          <nvpair id="m-promotable" name="promotable" value="true"/>
          <nvpair id="m-interleave" name="interleave" value="false"/>
        </meta_attributes>
        <primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/>
      </clone>
      <clone id="appc">
        <meta_attributes id="am">
          <nvpair id="am-interleave" name="interleave" value="false"/>
        </meta_attributes>
        <primitive id="app" class="ocf" provider="pacemaker" type="Dummy"/>
      </clone>
      <primitive id="p" class="ocf" provider="pacemaker" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_order id="o1" first="dbc" first-action="start" then="appc" then-action="start"/>
      <rsc_order id="o2" first="dbc" first-action="start" then="p" then-action="start"/>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1">
        <instance_attributes id="t1">
          <nvpair id="t1-master-db" name="master-db" value="10"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="db_last_0" operation_key="db_promote_0" operation="promote" call-id="5" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" crm_feature_set="3.16.1" last-rc-change="1000"/>
            <lrm_rsc_op id="db_monitor_1000" operation_key="db_monitor_1000" operation="monitor" call-id="6" rc-code="1" op-status="0" interval="1000" transition-key="1:1:0:x" transition-magic="0:1;1:1:0:x" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" crm_feature_set="3.16.1" last-rc-change="1000"/>
          </lrm_resource>
          <lrm_resource id="app" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="app_last_0" operation_key="app_start_0" operation="start" call-id="4" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" crm_feature_set="3.16.1" last-rc-change="1000"/>
          </lrm_resource>
          <lrm_resource id="p" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="p_last_0" operation_key="p_start_0" operation="start" call-id="4" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" crm_feature_set="3.16.1" last-rc-change="1000"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="2">
        <instance_attributes id="t2">
          <nvpair id="t2-master-db" name="master-db" value="5"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" call-id="4" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" crm_feature_set="3.16.1" last-rc-change="1000"/>
          </lrm_resource>
          <lrm_resource id="app" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="app_last_0" operation_key="app_start_0" operation="start" call-id="4" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" crm_feature_set="3.16.1" last-rc-change="1000"/>
          </lrm_resource>
          <lrm_resource id="p" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="p_last_0" operation_key="p_monitor_0" operation="monitor" call-id="1" rc-code="7" op-status="0" interval="0" transition-key="1:1:7:x" transition-magic="0:7;1:1:7:x" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" crm_feature_set="3.16.1" last-rc-change="1000"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
