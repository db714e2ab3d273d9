<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1"><configuration><crm_config/><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>
<bundle id="httpd"><docker image="pcmk:http" replicas="2"/><network ip-range-start="192.0.2.10"><port-mapping id="p" port="80"/></network><storage><storage-mapping id="s" source-dir="/a" target-dir="/b"/></storage><primitive id="apache" class="ocf" provider="heartbeat" type="apache"/></bundle>
<bundle id="bare"><podman image="x:y" replicas="1" /></bundle>
<primitive id="rem" class="ocf" provider="pacemaker" type="remote"/>
</resources><constraints/></configuration><status>
<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
<lrm_resource id="httpd-docker-0" type="docker" class="ocf" provider="heartbeat"><lrm_rsc_op id="httpd-docker-0_last_0" operation_key="httpd-docker-0_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:a" transition-magic="0:0;1:1:0:a" call-id="2" rc-code="0" op-status="0" interval="0"/></lrm_resource>
<lrm_resource id="httpd-0" type="remote" class="ocf" provider="pacemaker" container="httpd-docker-0"><lrm_rsc_op id="httpd-0_last_0" operation_key="httpd-0_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:a" transition-magic="0:0;1:1:0:a" call-id="3" rc-code="0" op-status="0" interval="0"/></lrm_resource>
<lrm_resource id="httpd-ip-192.0.2.10" type="IPaddr2" class="ocf" provider="heartbeat"><lrm_rsc_op id="httpd-ip-192.0.2.10_last_0" operation_key="httpd-ip-192.0.2.10_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:a" transition-magic="0:0;1:1:0:a" call-id="4" rc-code="0" op-status="0" interval="0"/></lrm_resource>
<lrm_resource id="rem" type="remote" class="ocf" provider="pacemaker"><lrm_rsc_op id="rem_last_0" operation_key="rem_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:a" transition-magic="0:0;1:1:0:a" call-id="5" rc-code="0" op-status="0" interval="0"/></lrm_resource>
</lrm_resources></lrm></node_state>
<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/>
<node_state remote_node="true" id="httpd-0" uname="httpd-0"><lrm id="httpd-0"><lrm_resources><lrm_resource id="apache" type="apache" class="ocf" provider="heartbeat"><lrm_rsc_op id="apache_last_0" operation_key="apache_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:a" transition-magic="0:0;1:1:0:a" call-id="2" rc-code="0" op-status="0" interval="0"/></lrm_resource></lrm_resources></lrm></node_state>
<node_state remote_node="true" id="rem" uname="rem"/>
</status></cib>
