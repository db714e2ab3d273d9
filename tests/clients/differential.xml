<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1" admin_epoch="0" epoch="5" num_updates="0" have-quorum="1" dc-uuid="i1">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="o1" name="stonith-enabled" value="false"/>
        <nvpair id="o2" name="enable-acl" value="true"/>
        <nvpair id="o3" name="batch-limit" value="3"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="i1" uname="n1">
        <instance_attributes id="nodes-i1">
          <nvpair id="rack" name="rack" value="r1"/>
          <nvpair id="room" name="room" value="east"/>
        </instance_attributes>
      </node>
      <node id="i2" uname="n2"/>
    </nodes>
    <resources>
      <template id="dummy" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="x" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="y" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="z" template="dummy">
        <instance_attributes id="zi"><nvpair id="z1" name="fake" value="old"/></instance_attributes>
      </primitive>
      <group id="g">
        <primitive id="a" class="ocf" provider="pacemaker" type="Dummy">
          <meta_attributes id="am"><nvpair id="a1" name="target-role" value="Started"/></meta_attributes>
        </primitive>
        <primitive id="b" class="ocf" provider="pacemaker" type="Dummy"/>
      </group>
      <clone id="db-clone">
        <meta_attributes id="dm"><nvpair id="d1" name="promotable" value="true"/></meta_attributes>
        <primitive id="db" class="ocf" provider="pacemaker" type="Stateful">
          <meta_attributes id="dbm"><nvpair id="db1" name="priority" value="1"/></meta_attributes>
        </primitive>
      </clone>
    </resources>
    <constraints>
      <rsc_colocation id="xy" rsc="x" with-rsc="y" score="5"/>
      <rsc_colocation id="yg" rsc="y" with-rsc="g" score="5"/>
      <rsc_location id="gn1" rsc="g" node="n1" score="10"/>
      <rsc_location id="cli-ban-y-on-n2" rsc="y" role="Started" node="n2" score="-INFINITY"/>
      <rsc_location id="dated" rsc="x">
        <rule id="past" score="1"><date_expression id="past1" operation="lt" end="2020-01-01"/></rule>
      </rsc_location>
      <rsc_ticket id="xt" rsc="x" ticket="site"/>
    </constraints>
    <tags>
      <tag id="left"><obj_ref id="i1"/></tag>
      <tag id="pair"><obj_ref id="x"/><obj_ref id="y"/></tag>
    </tags>
    <acls>
      <acl_role id="read"><acl_permission id="p1" kind="read" xpath="/cib"/></acl_role>
      <acl_role id="own-x"><acl_permission id="p2" kind="write" reference="x"/></acl_role>
      <acl_role id="no-z"><acl_permission id="p3" kind="deny" xpath="//primitive[@id='z']"/></acl_role>
      <acl_target id="reader"><role id="read"/></acl_target>
      <acl_target id="operator"><role id="read"/><role id="own-x"/><role id="no-z"/></acl_target>
    </acls>
  </configuration>
  <status>
    <node_state id="i1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="i1">
        <instance_attributes id="status-i1">
          <nvpair id="s1" name="master-db" value="10"/>
          <nvpair id="s2" name="load" value="3"/>
          <nvpair id="s3" name="fail-count-x#monitor_10000" value="2"/>
        </instance_attributes>
      </transient_attributes>
      <lrm id="i1"><lrm_resources>
        <lrm_resource id="x" class="ocf" provider="pacemaker" type="Dummy">
          <lrm_rsc_op id="x_last_0" operation_key="x_start_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" exec-time="5" queue-time="0" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" transition-key="1:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;1:1:0:00000000-0000-0000-0000-000000000000"/>
        </lrm_resource>
        <lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
          <lrm_rsc_op id="db_last_0" operation_key="db_promote_0" operation="promote" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" exec-time="5" queue-time="0" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" transition-key="2:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;2:1:0:00000000-0000-0000-0000-000000000000"/>
        </lrm_resource>
      </lrm_resources></lrm>
    </node_state>
    <node_state id="i2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
      <lrm id="i2"><lrm_resources>
        <lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
          <lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" exec-time="5" queue-time="0" crm_feature_set="3.16.1" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" transition-key="3:1:0:00000000-0000-0000-0000-000000000000" transition-magic="0:0;3:1:0:00000000-0000-0000-0000-000000000000"/>
        </lrm_resource>
      </lrm_resources></lrm>
    </node_state>
    <tickets><ticket_state id="site" granted="true" owner="1"/></tickets>
  </status>
</cib>
