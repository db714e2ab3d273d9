# Why resources run, constraints that end, agents asked directly.
cib: shop.xml
$ crm_resource --why
  out: Resource fence is running
  out: Resource vip is running
  out: Resource off is not running
  out: Configuration specifies 'off' should remain stopped
  out: Resource hands is running
  out: Configuration prevents cluster from stopping or starting unmanaged 'hands'
  out: Resource web is running
  out: Resource ping-clone is running
  out: Resource db-clone is running
  rc=0
$ crm_resource --why -r off
  out: Resource off is not running
  out: Configuration specifies 'off' should remain stopped
  rc=0
$ crm_resource --why -r hands
  out: Resource hands is running
  out: Configuration prevents cluster from stopping or starting unmanaged 'hands'
  rc=0
$ crm_resource --why -r ping
  out: Resource ping:0 is running
  rc=0
$ crm_resource --why -r vip -N beta
  out: Resource vip is not running on host beta
  rc=0
$ crm_resource --why -N alpha
  out: Resource fence is running on host alpha
  out: Resource vip is running on host alpha
  out: Resource ping:0 is running on host alpha
  out: Resource db:0 is running on host alpha
  rc=0
$ crm_resource --why --output-as=xml
  out: <pacemaker-result api-version="2.25" request="crm_resource --why --output-as=xml">
  out:   <reason>
  out:     <resources>
  out:       <resource id="fence" running="true">
  out:         <check id="fence"/>
  out:       </resource>
  out:       <resource id="vip" running="true">
  out:         <check id="vip"/>
  out:       </resource>
  out:       <resource id="off" running="false">
  out:         <check id="off" remain_stopped="true"/>
  out:       </resource>
  out:       <resource id="hands" running="true">
  out:         <check id="hands" unmanaged="true"/>
  out:       </resource>
  out:       <resource id="web" running="true">
  out:         <check id="web"/>
  out:       </resource>
  out:       <resource id="ping-clone" running="true">
  out:         <check id="ping-clone"/>
  out:       </resource>
  out:       <resource id="db-clone" running="true">
  out:         <check id="db-clone"/>
  out:       </resource>
  out:     </resources>
  out:   </reason>
  out:   <status code="0" message="OK"/>
  out: </pacemaker-result>
  rc=0
$ crm_resource --why -r off --output-as=xml
  out: <pacemaker-result api-version="2.25" request="crm_resource --why -r off --output-as=xml">
  out:   <reason running="false">
  out:     <check id="off" remain_stopped="true"/>
  out:   </reason>
  out:   <status code="0" message="OK"/>
  out: </pacemaker-result>
  rc=0
$ crm_resource --digests -r vip -N alpha
  out: 50d001b53cb5f7678bacb99db11a0bfb (all parameters)
  out: 50d001b53cb5f7678bacb99db11a0bfb (non-private parameters)
  rc=0
$ crm_resource --digests -r vip -N alpha --output-as=xml ip=1.2.3.4
  out: <pacemaker-result api-version="2.25" request="crm_resource --digests -r vip -N alpha --output-as=xml ip=1.2.3.4">
  out:   <digests resource="vip" node="alpha" task="start" interval="0ms">
  out:     <digest type="all" hash="25592e0f3bb3c04962b3df826824cfb5">
  out:       <parameters ip="1.2.3.4"/>
  out:     </digest>
  out:     <digest type="nonprivate" hash="25592e0f3bb3c04962b3df826824cfb5">
  out:       <parameters ip="1.2.3.4"/>
  out:     </digest>
  out:   </digests>
  out:   <status code="0" message="OK"/>
  out: </pacemaker-result>
  rc=0
$ crm_resource --validate -r disk
  out: Operation validate for disk (ocf:pacemaker:Dummy) returned 0 (ok)
  rc=0
$ crm_resource --validate --class ocf --provider pacemaker --agent Dummy --option fake=300 --output-as xml
  out: <pacemaker-result api-version="2.25" request="crm_resource --validate --class ocf --provider pacemaker --agent Dummy --option fake=300 --output-as xml">
  out:   <resource-agent-action action="validate" class="ocf" type="Dummy" provider="pacemaker">
  out:     <overrides/>
  out:     <agent-status code="0" message="ok" execution_code="0" execution_message="complete"/>
  out:   </resource-agent-action>
  out:   <status code="0" message="OK"/>
  out: </pacemaker-result>
  rc=0
$ crm_resource --validate -r web
  err: Sorry, the validate option doesn't support group resources
  err: crm_resource: Error performing operation: Unimplemented
  rc=3
$ crm_resource --validate
  err: crm_resource: Must supply a resource id with -r
  rc=64
$ crm_resource --validate --class ocf --provider x --agent nope
  err: crm_resource: ocf:x:nope is not a known resource
  rc=64
$ crm_resource --force-check -r hands --output-as xml
  out: <pacemaker-result api-version="2.25" request="crm_resource --force-check -r hands --output-as xml">
  out:   <resource-agent-action action="force-check" class="ocf" type="Dummy" rsc="hands" provider="pacemaker">
  out:     <overrides/>
  out:     <agent-status code="7" message="not running" execution_code="0" execution_message="complete"/>
  out:   </resource-agent-action>
  out:   <status code="7" message="Not running">
  out:     <errors>
  out:       <error>crm_resource: Error performing operation: Not running</error>
  out:     </errors>
  out:   </status>
  out: </pacemaker-result>
  rc=7
$ crm_resource --force-check -r hands
  out: Operation force-check for hands (ocf:pacemaker:Dummy) returned 7 (not running)
  err: crm_resource: Error performing operation: Not running
  rc=7
$ crm_resource --ban -r vip -N alpha --lifetime xx
  err: Invalid duration specified: xx
  err: Please refer to https://en.wikipedia.org/wiki/ISO_8601#Durations for examples of valid durations
  rc=64
$ crm_resource --clear --expired
  rc=0
$ cibadmin -C -o constraints -X '<rsc_location id="cli-ban-vip-on-alpha" rsc="vip" role="Started"><rule id="cli-ban-vip-on-alpha-rule" score="-INFINITY" boolean-op="and"><expression id="cli-ban-vip-on-alpha-expr" attribute="#uname" operation="eq" value="alpha" type="string"/><date_expression id="cli-ban-vip-on-alpha-lifetime" operation="lt" end="2020-12-18 00:27:21Z"/></rule></rsc_location>'
  rc=0
$ cibadmin -C -o constraints -X '<rsc_location id="cli-ban-vip-on-beta" rsc="vip" role="Started"><rule id="cli-ban-vip-on-beta-rule" score="-INFINITY" boolean-op="and"><expression id="cli-ban-vip-on-beta-expr" attribute="#uname" operation="eq" value="beta" type="string"/><date_expression id="cli-ban-vip-on-beta-lifetime" operation="lt" end="2090-12-18 00:27:21Z"/></rule></rsc_location>'
  rc=0
$ crm_resource --clear -r vip --expired
  out: Removing constraint: cli-ban-vip-on-alpha
  rc=0
$ crm_resource --clear -r vip --node beta
  out: Removing constraint: cli-ban-vip-on-beta
  rc=0
$ crm_resource --restart -r off
  err: off is not running anywhere and so cannot be restarted
  err: crm_resource: Error performing operation: No such object
  rc=105
$ crm_resource --restart -r nope
  err: crm_resource: Resource 'nope' not found
  err: Error performing operation: No such object
  rc=105
