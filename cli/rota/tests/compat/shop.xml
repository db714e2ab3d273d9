<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="41" num_updates="17" admin_epoch="0" cib-last-written="Sun Nov 22 06:01:00 2026" update-origin="alpha" update-client="cibadmin" update-user="root" have-quorum="1" dc-uuid="2">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="shop"/>
        <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="2.1.5-a3f44794f94"/>
        <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="true"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="alpha">
        <instance_attributes id="nodes-1">
          <nvpair id="nodes-1-rack" name="rack" value="r1"/>
        </instance_attributes>
        <utilization id="nodes-1-utilization">
          <nvpair id="nodes-1-utilization-cpu" name="cpu" value="8"/>
        </utilization>
      </node>
      <node id="2" uname="beta"/>
      <node id="3" uname="gamma">
        <instance_attributes id="nodes-3">
          <nvpair id="nodes-3-standby" name="standby" value="on"/>
        </instance_attributes>
      </node>
      <node id="4" uname="delta"/>
    </nodes>
    <resources>
      <primitive id="fence" class="stonith" type="fence_ipmilan">
        <instance_attributes id="fence-parameters">
          <nvpair id="fence-parameters-ip" name="ip" value="192.0.2.9"/>
        </instance_attributes>
      </primitive>
      <primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="vip-parameters">
          <nvpair id="vip-parameters-ip" name="ip" value="192.0.2.100"/>
        </instance_attributes>
        <meta_attributes id="vip-meta">
          <nvpair id="vip-meta-stickiness" name="resource-stickiness" value="100"/>
        </meta_attributes>
        <operations>
          <op id="vip-monitor" name="monitor" interval="5s" timeout="20s"/>
        </operations>
      </primitive>
      <primitive id="off" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="off-meta">
          <nvpair id="off-meta-role" name="target-role" value="Stopped"/>
        </meta_attributes>
      </primitive>
      <primitive id="hands" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="hands-meta">
          <nvpair id="hands-meta-managed" name="is-managed" value="false"/>
        </meta_attributes>
      </primitive>
      <group id="web">
        <primitive id="disk" class="ocf" provider="pacemaker" type="Dummy"/>
        <primitive id="site" class="ocf" provider="pacemaker" type="Dummy"/>
      </group>
      <clone id="ping-clone">
        <primitive id="ping" class="ocf" provider="pacemaker" type="Dummy">
          <operations>
            <op id="ping-monitor" name="monitor" interval="10s"/>
          </operations>
        </primitive>
      </clone>
      <clone id="db-clone">
        <meta_attributes id="db-clone-meta">
          <nvpair id="db-clone-meta-promotable" name="promotable" value="true"/>
        </meta_attributes>
        <primitive id="db" class="ocf" provider="pacemaker" type="Stateful">
          <operations>
            <op id="db-monitor" name="monitor" interval="10s" role="Unpromoted"/>
            <op id="db-monitor-p" name="monitor" interval="11s" role="Promoted"/>
          </operations>
        </primitive>
      </clone>
    </resources>
    <constraints>
      <rsc_location id="vip-likes-alpha" rsc="vip" node="alpha" score="50"/>
      <rsc_colocation id="web-with-db" rsc="web" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/>
      <rsc_order id="db-before-web" first="db-clone" first-action="promote" then="web" then-action="start"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="rsc-defaults">
        <nvpair id="rsc-defaults-stickiness" name="resource-stickiness" value="10"/>
      </meta_attributes>
    </rsc_defaults>
    <op_defaults>
      <meta_attributes id="op-defaults">
        <nvpair id="op-defaults-timeout" name="timeout" value="30s"/>
      </meta_attributes>
    </op_defaults>
  </configuration>
  <status>
    <node_state id="1" uname="alpha" in_ccm="true" crmd="online" crm-debug-origin="do_update_resource" join="member" expected="member">
      <transient_attributes id="1">
        <instance_attributes id="status-1">
          <nvpair id="status-1-.feature-set" name="#feature-set" value="3.16.1"/>
          <nvpair id="status-1-master-db" name="master-db" value="5"/>
          <nvpair id="status-1-pingd" name="pingd" value="100"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="1">
        <lrm_resources>
          <lrm_resource id="fence" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="fence_last_0" operation_key="fence_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="20:3:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;20:3:0:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="alpha" call-id="20" rc-code="0" op-status="0" interval="0" last-rc-change="1795327200" exec-time="31" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="vip_last_0" operation_key="vip_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="21:3:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;21:3:0:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="alpha" call-id="21" rc-code="0" op-status="0" interval="0" last-rc-change="1795327200" exec-time="45" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="vip_monitor_5000" operation_key="vip_monitor_5000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="22:3:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;22:3:0:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="alpha" call-id="22" rc-code="0" op-status="0" interval="5000" last-rc-change="1795327201" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="off" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="off_last_0" operation_key="off_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="5:3:7:11111111-2222-3333-4444-555555555555" transition-magic="0:7;5:3:7:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="alpha" call-id="5" rc-code="7" op-status="0" interval="0" last-rc-change="1795327200" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="hands" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="hands_last_0" operation_key="hands_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="6:3:7:11111111-2222-3333-4444-555555555555" transition-magic="0:7;6:3:7:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="alpha" call-id="6" rc-code="7" op-status="0" interval="0" last-rc-change="1795327200" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="disk" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="disk_last_0" operation_key="disk_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="7:3:7:11111111-2222-3333-4444-555555555555" transition-magic="0:7;7:3:7:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="alpha" call-id="7" rc-code="7" op-status="0" interval="0" last-rc-change="1795327200" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="site" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="site_last_0" operation_key="site_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="8:3:7:11111111-2222-3333-4444-555555555555" transition-magic="0:7;8:3:7:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="alpha" call-id="8" rc-code="7" op-status="0" interval="0" last-rc-change="1795327200" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="ping" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="ping_last_0" operation_key="ping_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="23:3:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;23:3:0:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="alpha" call-id="23" rc-code="0" op-status="0" interval="0" last-rc-change="1795327200" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="ping_monitor_10000" operation_key="ping_monitor_10000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="24:3:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;24:3:0:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="alpha" call-id="24" rc-code="0" op-status="0" interval="10000" last-rc-change="1795327201" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="25:3:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;25:3:0:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="alpha" call-id="25" rc-code="0" op-status="0" interval="0" last-rc-change="1795327200" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="db_monitor_10000" operation_key="db_monitor_10000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="26:3:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;26:3:0:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="alpha" call-id="26" rc-code="0" op-status="0" interval="10000" last-rc-change="1795327201" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="2" uname="beta" in_ccm="true" crmd="online" crm-debug-origin="do_update_resource" join="member" expected="member">
      <transient_attributes id="2">
        <instance_attributes id="status-2">
          <nvpair id="status-2-.feature-set" name="#feature-set" value="3.16.1"/>
          <nvpair id="status-2-master-db" name="master-db" value="10"/>
          <nvpair id="status-2-fail-count-ping.monitor_10000" name="fail-count-ping#monitor_10000" value="2"/>
          <nvpair id="status-2-last-failure-ping.monitor_10000" name="last-failure-ping#monitor_10000" value="1795327209"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="2">
        <lrm_resources>
          <lrm_resource id="fence" class="stonith" type="fence_ipmilan">
            <lrm_rsc_op id="fence_last_0" operation_key="fence_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="1:3:7:11111111-2222-3333-4444-555555555555" transition-magic="0:7;1:3:7:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="beta" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1795327200" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="vip_last_0" operation_key="vip_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="2:3:7:11111111-2222-3333-4444-555555555555" transition-magic="0:7;2:3:7:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="beta" call-id="2" rc-code="7" op-status="0" interval="0" last-rc-change="1795327200" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="off" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="off_last_0" operation_key="off_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="3:3:7:11111111-2222-3333-4444-555555555555" transition-magic="0:7;3:3:7:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="beta" call-id="3" rc-code="7" op-status="0" interval="0" last-rc-change="1795327200" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="hands" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="hands_last_0" operation_key="hands_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="10:3:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;10:3:0:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="beta" call-id="10" rc-code="0" op-status="0" interval="0" last-rc-change="1795327200" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="disk" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="disk_last_0" operation_key="disk_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="11:3:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;11:3:0:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="beta" call-id="11" rc-code="0" op-status="0" interval="0" last-rc-change="1795327200" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="site" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="site_last_0" operation_key="site_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="12:3:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;12:3:0:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="beta" call-id="12" rc-code="0" op-status="0" interval="0" last-rc-change="1795327200" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="ping" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="ping_last_0" operation_key="ping_start_0" operation="start" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="13:3:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;13:3:0:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="beta" call-id="13" rc-code="0" op-status="0" interval="0" last-rc-change="1795327200" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="ping_monitor_10000" operation_key="ping_monitor_10000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="14:3:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;14:3:0:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="beta" call-id="14" rc-code="0" op-status="0" interval="10000" last-rc-change="1795327201" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="ping_last_failure_0" operation_key="ping_monitor_10000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="15:3:0:11111111-2222-3333-4444-555555555555" transition-magic="0:7;15:3:0:11111111-2222-3333-4444-555555555555" exit-reason="went away" on_node="beta" call-id="15" rc-code="7" op-status="0" interval="10000" last-rc-change="1795327209" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="db_last_0" operation_key="db_promote_0" operation="promote" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="16:3:0:11111111-2222-3333-4444-555555555555" transition-magic="0:0;16:3:0:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="beta" call-id="16" rc-code="0" op-status="0" interval="0" last-rc-change="1795327203" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
            <lrm_rsc_op id="db_monitor_11000" operation_key="db_monitor_11000" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="17:3:8:11111111-2222-3333-4444-555555555555" transition-magic="0:8;17:3:8:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="beta" call-id="17" rc-code="8" op-status="0" interval="11000" last-rc-change="1795327204" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="3" uname="gamma" in_ccm="true" crmd="online" crm-debug-origin="do_update_resource" join="member" expected="member">
      <transient_attributes id="3">
        <instance_attributes id="status-3">
          <nvpair id="status-3-.feature-set" name="#feature-set" value="3.16.1"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="3">
        <lrm_resources>
          <lrm_resource id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
            <lrm_rsc_op id="vip_last_0" operation_key="vip_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="2:3:7:11111111-2222-3333-4444-555555555555" transition-magic="0:7;2:3:7:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="gamma" call-id="2" rc-code="7" op-status="0" interval="0" last-rc-change="1795327200" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="ping" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="ping_last_0" operation_key="ping_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="3:3:7:11111111-2222-3333-4444-555555555555" transition-magic="0:7;3:3:7:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="gamma" call-id="3" rc-code="7" op-status="0" interval="0" last-rc-change="1795327200" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
          <lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
            <lrm_rsc_op id="db_last_0" operation_key="db_monitor_0" operation="monitor" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="4:3:7:11111111-2222-3333-4444-555555555555" transition-magic="0:7;4:3:7:11111111-2222-3333-4444-555555555555" exit-reason="" on_node="gamma" call-id="4" rc-code="7" op-status="0" interval="0" last-rc-change="1795327200" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
          </lrm_resource>
        </lrm_resources>
      </lrm>
    </node_state>
    <node_state id="4" uname="delta" in_ccm="false" crmd="offline" crm-debug-origin="post_cache_update" join="down" expected="down">
    </node_state>
  </status>
</cib>
