<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.7" admin_epoch="0" epoch="1" num_updates="1" have-quorum="1" dc-uuid="1" execution-date="1700000000">
  <!-- A remote node whose connection is in maintenance is so itself; while it is down, only where nodes are fenced. -->
  <configuration>
    <crm_config>
      <cluster_property_set id="o">
        <nvpair id="o-stonith-enabled" name="stonith-enabled" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
    </nodes>
    <resources>
      <primitive id="rem" class="ocf" provider="pacemaker" type="remote">
        <meta_attributes id="rem-meta">
          <nvpair id="rem-maintenance" name="maintenance" value="true"/>
        </meta_attributes>
        <operations>
          <op id="rem-monitor-20s" name="monitor" interval="20s"/>
        </operations>
      </primitive>
    </resources>
    <constraints>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="rem" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="rem_last_0" operation_key="rem_monitor_0" operation="monitor" transition-key="1:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;1:1:7:0f0f0f0f-0000-4000-8000-000000000000" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1699999000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" crm_feature_set="3.16.1"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="rem" class="ocf" provider="pacemaker" type="remote">
            <lrm_rsc_op id="rem_last_0" operation_key="rem_monitor_0" operation="monitor" transition-key="2:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;2:1:7:0f0f0f0f-0000-4000-8000-000000000000" call-id="2" rc-code="7" op-status="0" interval="0" last-rc-change="1699999000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" crm_feature_set="3.16.1"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
