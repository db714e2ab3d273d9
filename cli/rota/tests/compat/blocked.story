cib: blocked.xml
$ crm_mon -1 -r
  out: Cluster Summary:
  out:   * Stack: unknown
  out:   * Current DC: a (version unknown) - partition WITHOUT quorum
  out:   * Last updated: 
  out:   * Last change:  Sun Nov 22 06:01:00 2026 by hacluster via crmd on a
  out:   * 3 nodes configured
  out:   * 6 resource instances configured (1 BLOCKED from further action due to failure)
  out:
  out: Node List:
  out:   * Node b: maintenance
  out:   * Node c: UNCLEAN (offline)
  out:   * Online: [ a ]
  out:
  out: Full List of Resources:
  out:   * fence	(stonith:fence_ipmilan):	 Stopped
  out:   * Clone Set: pairs [pair]:
  out:     * Started: [ a ]
  out:     * Stopped: [ b c ]
  out:   * stuck	(ocf:pacemaker:Dummy):	 FAILED a (blocked)
  out:
  out: Failed Resource Actions:
  out:   * stuck stop on a returned 'error' (will not) at Sun Nov 22 06:00:05 2026 after 20ms
  rc=0
cib: shop.xml
$ cibadmin -M -o resources -X '<primitive id="ping"><operations><op id="ping-stop" name="stop" interval="0" on-fail="block"/></operations></primitive>'
  rc=0
$ cibadmin -R --xpath "//node_state[@id='1']//lrm_resource[@id='ping']" -X '<lrm_resource id="ping" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="ping_last_failure_0" operation_key="ping_stop_0" operation="stop" crm_feature_set="3.16.1" transition-key="23:3:0:11111111-2222-3333-4444-555555555555" transition-magic="0:1;23:3:0:11111111-2222-3333-4444-555555555555" call-id="23" rc-code="1" op-status="0" interval="0" last-rc-change="1795327200" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>'
  rc=0
$ crm_mon -1 --exclude all --include failures
  out: Failed Resource Actions:
  out:   * ping stop on alpha returned 'error' at Sun Nov 22 06:00:00 2026 after 20ms
  out:   * ping 10s-interval monitor on beta returned 'not running' (went away) at Sun Nov 22 06:00:09 2026 after 20ms
  rc=0
cib: shop.xml
$ cibadmin -M -o resources -X '<primitive id="ping"><operations><op id="ping-start" name="start" interval="0" on-fail="standby"/></operations></primitive>'
  rc=0
$ cibadmin -R --xpath "//node_state[@id='1']//lrm_resource[@id='ping']" -X '<lrm_resource id="ping" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="ping_last_failure_0" operation_key="ping_start_0" operation="start" crm_feature_set="3.16.1" transition-key="23:3:0:11111111-2222-3333-4444-555555555555" transition-magic="0:1;23:3:0:11111111-2222-3333-4444-555555555555" call-id="23" rc-code="1" op-status="0" interval="0" last-rc-change="1795327200" exec-time="20" queue-time="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>'
  rc=0
$ crm_mon -1 --exclude all --include nodes
  out: Node List:
  out:   * Node alpha: standby (on-fail)
  out:   * Node gamma: standby
  out:   * Online: [ beta ]
  out:   * OFFLINE: [ delta ]
  rc=0
