<!-- Fencing is on, there is no device, and n3 is lost. n1 would be the better master. -->
<cib validate-with="pacemaker-3.9" have-quorum="true" dc-uuid="1" admin_epoch="0" epoch="1" num_updates="0">
  <configuration>
    <crm_config/>
    <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/><node id="3" uname="n3"/></nodes>
    <resources>
      <clone id="db-clone">
        <meta_attributes id="m"><nvpair id="m1" name="promotable" value="true"/></meta_attributes>
        <primitive id="db" class="ocf" provider="pacemaker" type="Stateful"><operations>
          <op id="o1" name="monitor" interval="1s" role="Promoted"/><op id="o2" name="monitor" interval="2s" role="Unpromoted"/>
        </operations></primitive>
      </clone>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1"><instance_attributes id="status-1"><nvpair id="score-1" name="master-db" value="100"/></instance_attributes></transient_attributes>
      <lrm id="1"><lrm_resources><lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
        <lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0" transition-magic="0:0;1:1:0:x" transition-key="1:1:0:x" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
        <lrm_rsc_op id="db_monitor_2000" operation_key="db_monitor_2000" operation="monitor" call-id="2" rc-code="0" op-status="0" interval="2000" transition-magic="0:0;2:1:0:x" transition-key="2:1:0:x" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
      </lrm_resource></lrm_resources></lrm>
    </node_state>
    <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="2"><instance_attributes id="status-2"><nvpair id="score-2" name="master-db" value="10"/></instance_attributes></transient_attributes>
      <lrm id="2"><lrm_resources><lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
        <lrm_rsc_op id="db_last_0" operation_key="db_promote_0" operation="promote" call-id="1" rc-code="0" op-status="0" interval="0" transition-magic="0:0;1:1:0:x" transition-key="1:1:0:x" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
        <lrm_rsc_op id="db_monitor_1000" operation_key="db_monitor_1000" operation="monitor" call-id="2" rc-code="8" op-status="0" interval="1000" transition-magic="0:8;2:1:8:x" transition-key="2:1:8:x" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
      </lrm_resource></lrm_resources></lrm>
    </node_state>
    <node_state id="3" uname="n3" in_ccm="false" crmd="offline" join="down" expected="member"/>
  </status>
</cib>
