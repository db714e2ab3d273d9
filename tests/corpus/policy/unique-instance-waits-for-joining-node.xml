<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1" execution-date="1700000000">
  <configuration>
    <crm_config>
      <cluster_property_set id="options">
        <nvpair id="nv-68" name="stonith-enabled" value="true"/>
        <nvpair id="nv-69" name="no-quorum-policy" value="demote"/>
        <nvpair id="nv-70" name="placement-strategy" value="default"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1">
        <instance_attributes id="set-1">
          <nvpair id="nv-2" name="site" value="south"/>
          <nvpair id="nv-3" name="load" value="20"/>
        </instance_attributes>
        <utilization id="set-4">
          <nvpair id="nv-5" name="cpu" value="4"/>
        </utilization>
      </node>
      <node id="2" uname="node2">
        <instance_attributes id="set-6">
          <nvpair id="nv-7" name="site" value="north"/>
        </instance_attributes>
        <utilization id="set-8">
          <nvpair id="nv-9" name="cpu" value="4"/>
        </utilization>
      </node>
      <node id="3" uname="node3">
        <instance_attributes id="set-10">
          <nvpair id="nv-11" name="site" value="north"/>
        </instance_attributes>
        <utilization id="set-12">
          <nvpair id="nv-13" name="cpu" value="0"/>
          <nvpair id="nv-14" name="ram" value="10"/>
        </utilization>
      </node>
      <node id="4" uname="node4">
        <instance_attributes id="set-15">
          <nvpair id="nv-16" name="site" value="north"/>
        </instance_attributes>
        <utilization id="set-17">
          <nvpair id="nv-18" name="cpu" value="0"/>
        </utilization>
      </node>
      <node id="5" uname="node5">
        <instance_attributes id="set-19">
          <nvpair id="nv-20" name="site" value="south"/>
        </instance_attributes>
        <utilization id="set-21">
          <nvpair id="nv-22" name="cpu" value="5"/>
          <nvpair id="nv-23" name="ram" value="10"/>
        </utilization>
      </node>
    </nodes>
    <resources>
      <primitive id="fencing" class="stonith" type="fence_x"/>
      <clone id="r1">
        <meta_attributes id="set-24">
          <nvpair id="nv-25" name="resource-stickiness" value="50"/>
        </meta_attributes>
        <primitive id="r1m" class="ocf" provider="pacemaker" type="Dummy">
          <meta_attributes id="set-26">
            <nvpair id="nv-27" name="allow-migrate" value="true"/>
          </meta_attributes>
          <utilization id="set-28">
            <nvpair id="nv-29" name="cpu" value="1"/>
          </utilization>
          <operations>
            <op id="op-30" name="monitor" interval="10s" on-fail="ignore"/>
          </operations>
        </primitive>
      </clone>
      <clone id="r2">
        <meta_attributes id="set-31">
          <nvpair id="nv-32" name="globally-unique" value="true"/>
          <nvpair id="nv-33" name="clone-max" value="1"/>
          <nvpair id="nv-34" name="clone-node-max" value="2"/>
        </meta_attributes>
        <primitive id="r2m" class="ocf" provider="pacemaker" type="Dummy">
          <meta_attributes id="set-35">
            <nvpair id="nv-36" name="allow-migrate" value="true"/>
          </meta_attributes>
          <utilization id="set-37">
            <nvpair id="nv-38" name="cpu" value="2"/>
          </utilization>
          <operations>
            <op id="op-39" name="monitor" interval="10s" on-fail="block"/>
            <op id="op-40" name="monitor" interval="13s" role="Stopped"/>
          </operations>
        </primitive>
      </clone>
      <primitive id="r3" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="set-41">
          <nvpair id="nv-42" name="resource-stickiness" value="50"/>
          <nvpair id="nv-43" name="allow-migrate" value="true"/>
        </meta_attributes>
        <utilization id="set-44">
          <nvpair id="nv-45" name="cpu" value="1"/>
        </utilization>
        <operations>
          <op id="op-46" name="monitor" interval="10s"/>
        </operations>
      </primitive>
      <primitive id="r4" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="set-47">
          <nvpair id="nv-48" name="resource-stickiness" value="50"/>
          <nvpair id="nv-49" name="allow-migrate" value="true"/>
        </meta_attributes>
        <utilization id="set-50">
          <nvpair id="nv-51" name="cpu" value="2"/>
        </utilization>
        <operations>
          <op id="op-52" name="monitor" interval="10s"/>
        </operations>
      </primitive>
      <primitive id="r5" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="set-53">
          <nvpair id="nv-54" name="resource-stickiness" value="INFINITY"/>
        </meta_attributes>
        <utilization id="set-55">
          <nvpair id="nv-56" name="cpu" value="1"/>
        </utilization>
        <operations>
          <op id="op-57" name="monitor" interval="10s"/>
          <op id="op-58" name="start" interval="0s" on-fail="block"/>
        </operations>
      </primitive>
    </resources>
    <constraints>
      <rsc_location id="location-59" rsc="r3">
        <rule id="rule-60" score="INFINITY">
          <expression id="expr-61" attribute="load" operation="gt" type="number" value="10"/>
        </rule>
      </rsc_location>
      <rsc_colocation id="colocation-64" score="100">
        <resource_set id="set-62">
          <resource_ref id="r1"/>
        </resource_set>
        <resource_set id="set-63" sequential="false">
          <resource_ref id="r5"/>
        </resource_set>
      </rsc_colocation>
      <rsc_order id="order-67" kind="Mandatory">
        <resource_set id="set-65" sequential="false" require-all="false">
          <resource_ref id="r3"/>
        </resource_set>
        <resource_set id="set-66">
          <resource_ref id="r5"/>
          <resource_ref id="r4"/>
          <resource_ref id="r1"/>
        </resource_set>
      </rsc_order>
    </constraints>
  </configuration>
  <status>
    <node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="fencing" class="stonith" type="fence_x">
            <lrm_rsc_op id="fencing_last_0" operation_key="fencing_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;1:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r1m" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r1m_last_0" operation_key="r1m_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="2:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;2:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="2" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r2m" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r2m_last_0" operation_key="r2m_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="3:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;3:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="3" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r3" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r3_last_0" operation_key="r3_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="4:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;4:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="4" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r4" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r4_last_0" operation_key="r4_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="5:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;5:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="5" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r5" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r5_last_0" operation_key="r5_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="6:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;6:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node1" call-id="6" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="node2" in_ccm="true" crmd="offline" join="down" expected="down"/>
    <node_state id="3" uname="node3" in_ccm="false" crmd="offline" join="down" expected="member">
      <lrm id="3">
        <lrm_resources>
          <lrm_resource id="fencing" class="stonith" type="fence_x">
            <lrm_rsc_op id="fencing_last_0" operation_key="fencing_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;1:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node3" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r1m" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r1m_last_0" operation_key="r1m_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="2:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;2:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node3" call-id="2" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r2m" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r2m_last_0" operation_key="r2m_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="3:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;3:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node3" call-id="3" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r3" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r3_last_0" operation_key="r3_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="4:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;4:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node3" call-id="4" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r4" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r4_last_0" operation_key="r4_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="5:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;5:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node3" call-id="5" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r5" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r5_last_0" operation_key="r5_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="6:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;6:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node3" call-id="6" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="4" uname="node4" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="4">
        <lrm_resources>
          <lrm_resource id="fencing" class="stonith" type="fence_x">
            <lrm_rsc_op id="fencing_last_0" operation_key="fencing_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;1:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node4" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r1m" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r1m_last_0" operation_key="r1m_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="2:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;2:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node4" call-id="2" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r2m" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r2m_last_0" operation_key="r2m_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="3:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;3:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node4" call-id="3" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r3" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r3_last_0" operation_key="r3_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="4:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;4:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node4" call-id="4" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r4" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r4_last_0" operation_key="r4_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="5:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;5:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node4" call-id="5" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r5" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r5_last_0" operation_key="r5_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="6:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;6:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node4" call-id="6" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="5" uname="node5" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="5">
        <lrm_resources>
          <lrm_resource id="fencing" class="stonith" type="fence_x">
            <lrm_rsc_op id="fencing_last_0" operation_key="fencing_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;1:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node5" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r1m" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r1m_last_0" operation_key="r1m_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="2:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;2:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node5" call-id="2" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r2m" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r2m_last_0" operation_key="r2m_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="3:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;3:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node5" call-id="3" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r3" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r3_last_0" operation_key="r3_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="4:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;4:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node5" call-id="4" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r4" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r4_last_0" operation_key="r4_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="5:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;5:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node5" call-id="5" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="r5" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="r5_last_0" operation_key="r5_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="6:1:7:0f0f0f0f-0000-4000-8000-000000000000" transition-magic="0:7;6:1:7:0f0f0f0f-0000-4000-8000-000000000000" exit-reason="" on_node="node5" call-id="6" rc-code="7" op-status="0" interval="0" last-rc-change="1699998000" exec-time="0" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
  </status>
</cib>
