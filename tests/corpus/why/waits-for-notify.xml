<!-- The web server needs a disabled clone with notifications, whose phases are not actions to name. -->
<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1" execution-date="1767225600">
<configuration>
<crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="nv14" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"></node><node id="2" uname="n2"></node><node id="3" uname="n3"></node></nodes>
<resources>
<clone id="data"><meta_attributes id="data-meta"><nvpair id="nv13" name="target-role" value="Stopped"/><nvpair id="nv12" name="notify" value="true"/></meta_attributes><primitive id="db" class="ocf" provider="heartbeat" type="Dummy"></primitive></clone><primitive id="web" class="ocf" provider="heartbeat" type="Dummy"></primitive>
</resources>
<constraints>
<rsc_order id="db-then-web" first="data" then="web" kind="Mandatory"/>
</constraints>
</configuration>
<status>

<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
<lrm_resource id="db" class="ocf" provider="heartbeat" type="Dummy">
<lrm_rsc_op id="db_last_0" operation_key="db_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:00000000-0000-4000-8000-000000000000" transition-magic="0:7;1:1:7:00000000-0000-4000-8000-000000000000" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1767222000" exec-time="10" queue-time="0"/></lrm_resource>
<lrm_resource id="web" class="ocf" provider="heartbeat" type="Dummy">
<lrm_rsc_op id="web_last_0" operation_key="web_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:00000000-0000-4000-8000-000000000000" transition-magic="0:7;1:1:7:00000000-0000-4000-8000-000000000000" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1767222000" exec-time="10" queue-time="0"/></lrm_resource></lrm_resources></lrm></node_state>
<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="2"><lrm_resources>
<lrm_resource id="db" class="ocf" provider="heartbeat" type="Dummy">
<lrm_rsc_op id="db_last_0" operation_key="db_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:00000000-0000-4000-8000-000000000000" transition-magic="0:7;1:1:7:00000000-0000-4000-8000-000000000000" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1767222000" exec-time="10" queue-time="0"/></lrm_resource>
<lrm_resource id="web" class="ocf" provider="heartbeat" type="Dummy">
<lrm_rsc_op id="web_last_0" operation_key="web_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:00000000-0000-4000-8000-000000000000" transition-magic="0:7;1:1:7:00000000-0000-4000-8000-000000000000" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1767222000" exec-time="10" queue-time="0"/></lrm_resource></lrm_resources></lrm></node_state>
<node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="3"><lrm_resources>
<lrm_resource id="db" class="ocf" provider="heartbeat" type="Dummy">
<lrm_rsc_op id="db_last_0" operation_key="db_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:00000000-0000-4000-8000-000000000000" transition-magic="0:7;1:1:7:00000000-0000-4000-8000-000000000000" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1767222000" exec-time="10" queue-time="0"/></lrm_resource>
<lrm_resource id="web" class="ocf" provider="heartbeat" type="Dummy">
<lrm_rsc_op id="web_last_0" operation_key="web_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:00000000-0000-4000-8000-000000000000" transition-magic="0:7;1:1:7:00000000-0000-4000-8000-000000000000" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1767222000" exec-time="10" queue-time="0"/></lrm_resource></lrm_resources></lrm></node_state>
</status>
</cib>
