<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" cib-last-written="Wed Sep  2 16:00:00 2020"><configuration><crm_config/>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>
<primitive id="a" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="a-m" name="monitor" interval="1000ms"/></operations></primitive>
<primitive id="b" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="b-m" name="monitor" interval="1500ms"/></operations></primitive>
<primitive id="c" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="c-m" name="monitor" interval="10000ms"/></operations></primitive>
<primitive id="d" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="d-m" name="monitor" interval="60000ms"/></operations></primitive>
<primitive id="e" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="e-m" name="monitor" interval="90000ms"/></operations></primitive>
<primitive id="f" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="f-m" name="monitor" interval="3600000ms"/></operations></primitive>
<primitive id="g" class="ocf" provider="pacemaker" type="Dummy"/>
</resources><constraints/></configuration><status>
<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
<lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="a_last_0" operation_key="a_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:1:0:x" transition-magic="0:0;5:1:0:x" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1599063458" exec-time="9" queue-time="0"/>
<lrm_rsc_op id="a_last_failure_0" operation_key="a_monitor_1000" operation="monitor" crm_feature_set="3.16.1" transition-key="6:1:0:x" transition-magic="0:1;6:1:0:x" call-id="20" rc-code="1" op-status="0" interval="1000" last-rc-change="1599063458" exec-time="1000" queue-time="0"/>
</lrm_resource>
<lrm_resource id="b" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="b_last_0" operation_key="b_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:1:0:x" transition-magic="0:0;5:1:0:x" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1599063458" exec-time="9" queue-time="0"/>
<lrm_rsc_op id="b_last_failure_0" operation_key="b_monitor_1500" operation="monitor" crm_feature_set="3.16.1" transition-key="6:1:0:x" transition-magic="0:1;6:1:0:x" call-id="21" rc-code="1" op-status="0" interval="1500" last-rc-change="1599063458" exec-time="33" queue-time="0"/>
</lrm_resource>
<lrm_resource id="c" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="c_last_0" operation_key="c_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:1:0:x" transition-magic="0:0;5:1:0:x" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1599063458" exec-time="9" queue-time="0"/>
<lrm_rsc_op id="c_last_failure_0" operation_key="c_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="6:1:0:x" transition-magic="0:1;6:1:0:x" call-id="22" rc-code="1" op-status="0" interval="10000" last-rc-change="1599063458" exec-time="59000" queue-time="0"/>
</lrm_resource>
<lrm_resource id="d" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="d_last_0" operation_key="d_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:1:0:x" transition-magic="0:0;5:1:0:x" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1599063458" exec-time="9" queue-time="0"/>
<lrm_rsc_op id="d_last_failure_0" operation_key="d_monitor_60000" operation="monitor" crm_feature_set="3.16.1" transition-key="6:1:0:x" transition-magic="0:1;6:1:0:x" call-id="23" rc-code="1" op-status="0" interval="60000" last-rc-change="1599063458" exec-time="61000" queue-time="0"/>
</lrm_resource>
<lrm_resource id="e" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="e_last_0" operation_key="e_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:1:0:x" transition-magic="0:0;5:1:0:x" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1599063458" exec-time="9" queue-time="0"/>
<lrm_rsc_op id="e_last_failure_0" operation_key="e_monitor_90000" operation="monitor" crm_feature_set="3.16.1" transition-key="6:1:0:x" transition-magic="0:1;6:1:0:x" call-id="24" rc-code="1" op-status="0" interval="90000" last-rc-change="1599063458" exec-time="90000" queue-time="0"/>
</lrm_resource>
<lrm_resource id="f" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="f_last_0" operation_key="f_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:1:0:x" transition-magic="0:0;5:1:0:x" call-id="6" rc-code="0" op-status="0" interval="0" last-rc-change="1599063458" exec-time="9" queue-time="0"/>
<lrm_rsc_op id="f_last_failure_0" operation_key="f_monitor_3600000" operation="monitor" crm_feature_set="3.16.1" transition-key="6:1:0:x" transition-magic="0:1;6:1:0:x" call-id="25" rc-code="1" op-status="0" interval="3600000" last-rc-change="1599063458" exec-time="3661000" queue-time="0"/>
</lrm_resource>
</lrm_resources></lrm></node_state>
<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="2"><lrm_resources>
<lrm_resource id="g" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="g_last_failure_0" operation_key="g_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="5:1:7:x" transition-magic="0:5;5:1:7:x" call-id="50" rc-code="5" op-status="0" interval="0" last-rc-change="1599063458" exec-time="9" queue-time="0"/>
</lrm_resource>
</lrm_resources></lrm></node_state>
<tickets><ticket_state id="T" granted="true" last-granted="3600"/></tickets></status></cib>
