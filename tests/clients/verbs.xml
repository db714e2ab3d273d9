<cib validate-with="pacemaker-3.9" crm_feature_set="3.15.0" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options"><nvpair id="limit" name="batch-limit" value="9"/></cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="n1">
        <instance_attributes id="nodes-1">
          <nvpair id="n1-standby" name="standby" value="on"/>
          <nvpair id="n1-maintenance" name="maintenance" value="on"/>
        </instance_attributes>
      </node>
      <node id="2" uname="n2"/>
      <node id="remote" uname="remote" type="remote"/>
    </nodes>
    <resources>
      <template id="template" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="plain" class="ocf" provider="pacemaker" type="Stateful">
        <operations>
          <op id="quick" name="monitor" interval="10s"/>
          <op id="deep" name="monitor" interval="60s" timeout="90s"/>
        </operations>
      </primitive>
      <primitive id="other" class="ocf" provider="pacemaker" type="Dummy"/>
      <primitive id="derived" template="template"/>
      <primitive id="unit" class="systemd" type="cron"/>
      <group id="grp">
        <primitive id="member" class="ocf" provider="pacemaker" type="Stateful"/>
        <primitive id="member2" class="ocf" provider="pacemaker" type="Stateful"/>
      </group>
      <clone id="cln"><primitive id="cloned" class="ocf" provider="pacemaker" type="Dummy"/></clone>
      <clone id="promo">
        <meta_attributes id="promo-meta"><nvpair id="promo-on" name="promotable" value="true"/></meta_attributes>
        <group id="cloned-grp">
          <primitive id="cloned-member" class="ocf" provider="pacemaker" type="Stateful"/>
          <primitive id="cloned-member2" class="ocf" provider="pacemaker" type="Stateful"/>
        </group>
      </clone>
      <bundle id="box">
        <podman image="localhost/app"/>
        <network control-port="3122"><port-mapping id="http" port="80"/></network>
        <primitive id="boxed" class="ocf" provider="pacemaker" type="Dummy"/>
      </bundle>
      <bundle id="empty-box"><podman image="localhost/app"/><network control-port="3123"/></bundle>
      <primitive id="remote" class="ocf" provider="pacemaker" type="remote">
        <instance_attributes id="remote-params"><nvpair id="remote-server" name="server" value="127.0.0.8"/></instance_attributes>
      </primitive>
      <primitive id="vm" class="ocf" provider="pacemaker" type="Dummy">
        <meta_attributes id="vm-meta">
          <nvpair id="vm-node" name="remote-node" value="guest"/>
          <nvpair id="vm-addr" name="remote-addr" value="127.0.0.9"/>
        </meta_attributes>
      </primitive>
      <primitive id="pdu" class="stonith" type="fence_dummy"/>
      <primitive id="pdu2" class="stonith" type="fence_dummy"/>
    </resources>
    <constraints>
      <rsc_location id="loc" rsc="plain" node="n1" score="100"/>
      <rsc_location id="on-guest" rsc="other" node="guest" score="5"/>
      <rsc_location id="on-remote" rsc="other" node="remote" score="5"/>
      <rsc_location id="cli-ban-plain-on-n2" rsc="plain" role="Started" node="n2" score="-INFINITY"/>
      <rsc_location id="cli-prefer-box" rsc="box" role="Started" node="n2" score="INFINITY"/>
      <rsc_location id="ruled" rsc="grp">
        <rule id="rack-rule" score="5"><expression id="rack-test" attribute="rack" operation="defined"/></rule>
      </rsc_location>
      <rsc_order id="ord" first="plain" then="unit"/>
      <rsc_order id="ord-set">
        <resource_set id="set1"><resource_ref id="grp"/><resource_ref id="cln"/><resource_ref id="box"/></resource_set>
      </rsc_order>
      <rsc_colocation id="col" rsc="plain" with-rsc="unit" score="5"/>
      <rsc_colocation id="col-set" score="5">
        <resource_set id="set2"><resource_ref id="grp"/><resource_ref id="unit"/></resource_set>
      </rsc_colocation>
      <rsc_ticket id="tick" ticket="east" rsc="plain"/>
      <rsc_ticket id="tick-set" ticket="east">
        <resource_set id="set3"><resource_ref id="plain"/><resource_ref id="box"/></resource_set>
      </rsc_ticket>
    </constraints>
    <fencing-topology>
      <fencing-level id="level1" index="1" target="n2" devices="pdu"/>
      <fencing-level id="level2" index="1" target="n1" devices="pdu,pdu2"/>
      <fencing-level id="level3" index="1" target="remote" devices="pdu2"/>
      <fencing-level id="level4" index="2" target-pattern="n.*" devices="pdu"/>
    </fencing-topology>
    <rsc_defaults>
      <meta_attributes id="rsc-set"><nvpair id="sticky" name="resource-stickiness" value="1"/></meta_attributes>
    </rsc_defaults>
    <op_defaults>
      <meta_attributes id="op-set"><nvpair id="op-timeout" name="timeout" value="30s"/></meta_attributes>
    </op_defaults>
    <tags><tag id="label"><obj_ref id="other"/><obj_ref id="pdu2"/></tag></tags>
    <alerts><alert id="mail" path="/bin/true"><recipient id="admin" value="root"/></alert></alerts>
    <acls>
      <acl_role id="reader"><acl_permission id="read-all" kind="read" xpath="/cib"/></acl_role>
      <acl_role id="writer"><acl_permission id="write-grp" kind="write" reference="grp"/></acl_role>
      <acl_target id="joe"><role id="reader"/></acl_target>
      <acl_group id="staff"><role id="reader"/></acl_group>
    </acls>
  </configuration>
  <status/>
</cib>
