# Differences and patches, and edits of a file that leave the rest of it as it was.
cib: shop.xml
$ crm_diff -O '<cib crm_feature_set="3.16.1" admin_epoch="0" epoch="1" num_updates="0"><a id="1" x="y"/></cib>' -N '<cib crm_feature_set="3.16.1" admin_epoch="0" epoch="2" num_updates="0"><b id="1"/><a id="1" z="y"/></cib>'
  out: <diff format="2">
  out:   <version>
  out:     <source admin_epoch="0" epoch="1" num_updates="0"/>
  out:     <target admin_epoch="0" epoch="2" num_updates="0"/>
  out:   </version>
  out:   <change operation="modify" path="/cib">
  out:     <change-list>
  out:       <change-attr name="epoch" operation="set" value="2"/>
  out:     </change-list>
  out:     <change-result>
  out:       <cib crm_feature_set="3.16.1" admin_epoch="0" epoch="2" num_updates="0"/>
  out:     </change-result>
  out:   </change>
  out:   <change operation="create" path="/cib" position="0">
  out:     <b id="1"/>
  out:   </change>
  out:   <change operation="modify" path="/cib/a[@id=&apos;1&apos;]">
  out:     <change-list>
  out:       <change-attr name="z" operation="set" value="y"/>
  out:       <change-attr name="x" operation="unset"/>
  out:     </change-list>
  out:     <change-result>
  out:       <a id="1" z="y"/>
  out:     </change-result>
  out:   </change>
  out: </diff>
  rc=1
$ crm_diff -u --original-string '<cib crm_feature_set="3.16.1" admin_epoch="0" epoch="1" num_updates="0"><a id="1"/><b id="2"/></cib>' --new-string '<cib crm_feature_set="3.16.1" admin_epoch="0" epoch="2" num_updates="0"><b id="2" c="d"/></cib>'
  out: <diff format="2">
  out:   <change operation="delete" path="/cib/a[@id=&apos;1&apos;]"/>
  out:   <change operation="modify" path="/cib/b[@id=&apos;2&apos;]">
  out:     <change-list>
  out:       <change-attr name="c" operation="set" value="d"/>
  out:     </change-list>
  out:     <change-result>
  out:       <b id="2" c="d"/>
  out:     </change-result>
  out:   </change>
  out: </diff>
  rc=1
$ crm_diff -O '<cib crm_feature_set="3.16.1" admin_epoch="0" epoch="1"/>' -N '<cib crm_feature_set="3.16.1" admin_epoch="0" epoch="1"/>'
  rc=0
$ cibadmin --patch --verbose -X '<diff format="2"><change operation="delete" path="/cib/configuration/constraints"/><change operation="create" path="/cib/configuration" position="3"><constraints/></change><change operation="modify" path="/cib/configuration/crm_config/cluster_property_set[@id=&apos;cib-bootstrap-options&apos;]/nvpair[@id=&apos;cib-bootstrap-options-cluster-name&apos;]"><change-list><change-attr name="value" operation="set" value="barn"/></change-list><change-result><nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="barn"/></change-result></change></diff>'
  rc=0
$ crm_attribute -n cluster-name -G
  out: scope=crm_config  name=cluster-name value=barn
  rc=0
$ cibadmin -Q -o constraints
  out: <constraints/>
  rc=0
$ crm_attribute -n cluster-name -v shed
  rc=0
$ cibadmin -Q -n
  out: <cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="43" num_updates="0" admin_epoch="0" cib-last-written="Sun Nov 22 06:01:00 2026" update-origin="alpha" update-client="cibadmin" update-user="root" have-quorum="1" dc-uuid="2"/>
  rc=0
$ cibadmin -Q --xpath "//resources/descendant::primitive[@id='vip']/ancestor-or-self::primitive"
  out: <primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
  out:   <instance_attributes id="vip-parameters">
  out:     <nvpair id="vip-parameters-ip" name="ip" value="192.0.2.100"/>
  out:   </instance_attributes>
  out:   <meta_attributes id="vip-meta">
  out:     <nvpair id="vip-meta-stickiness" name="resource-stickiness" value="100"/>
  out:   </meta_attributes>
  out:   <operations>
  out:     <op id="vip-monitor" name="monitor" interval="5s" timeout="20s"/>
  out:   </operations>
  out: </primitive>
  rc=0
