# Parts of the display, and what is not an ordinary node or service.
cib: shop.xml
$ crm_mon -1 --resource vip
  out: Cluster Summary:
  out:   * Stack: corosync
  out:   * Current DC: beta (version 2.1.5-a3f44794f94) - partition with quorum
  out:   * Last updated: 
  out:   * Last change:  Sun Nov 22 06:01:00 2026 by root via cibadmin on alpha
  out:   * 4 nodes configured
  out:   * 14 resource instances configured (1 DISABLED)
  out:
  out: Node List:
  out:   * Node gamma: standby
  out:   * Online: [ alpha beta ]
  out:   * OFFLINE: [ delta ]
  out:
  out: Active Resources:
  out:   * vip	(ocf:heartbeat:IPaddr2):	 Started alpha
  rc=0
$ crm_mon -1 --resource nope
  out: Cluster Summary:
  out:   * Stack: corosync
  out:   * Current DC: beta (version 2.1.5-a3f44794f94) - partition with quorum
  out:   * Last updated: 
  out:   * Last change:  Sun Nov 22 06:01:00 2026 by root via cibadmin on alpha
  out:   * 4 nodes configured
  out:   * 14 resource instances configured (1 DISABLED)
  out:
  out: Node List:
  out:   * Node gamma: standby
  out:   * Online: [ alpha beta ]
  out:   * OFFLINE: [ delta ]
  out:
  out: Active Resources:
  out:   * No active resources
  rc=0
$ crm_mon -1 -r --resource ping
  out: Cluster Summary:
  out:   * Stack: corosync
  out:   * Current DC: beta (version 2.1.5-a3f44794f94) - partition with quorum
  out:   * Last updated: 
  out:   * Last change:  Sun Nov 22 06:01:00 2026 by root via cibadmin on alpha
  out:   * 4 nodes configured
  out:   * 14 resource instances configured (1 DISABLED)
  out:
  out: Node List:
  out:   * Node gamma: standby
  out:   * Online: [ alpha beta ]
  out:   * OFFLINE: [ delta ]
  out:
  out: Full List of Resources:
  out:   * Clone Set: ping-clone [ping]:
  out:     * ping	(ocf:pacemaker:Dummy):	 FAILED beta
  out:     * Started: [ alpha ]
  out:     * Stopped: [ delta gamma ]
  out:
  out: Failed Resource Actions:
  out:   * ping 10s-interval monitor on beta returned 'not running' (went away) at Sun Nov 22 06:00:09 2026 after 20ms
  rc=0
$ crm_mon -1 --resource disk
  out: Cluster Summary:
  out:   * Stack: corosync
  out:   * Current DC: beta (version 2.1.5-a3f44794f94) - partition with quorum
  out:   * Last updated: 
  out:   * Last change:  Sun Nov 22 06:01:00 2026 by root via cibadmin on alpha
  out:   * 4 nodes configured
  out:   * 14 resource instances configured (1 DISABLED)
  out:
  out: Node List:
  out:   * Node gamma: standby
  out:   * Online: [ alpha beta ]
  out:   * OFFLINE: [ delta ]
  out:
  out: Active Resources:
  out:   * Resource Group: web:
  out:     * disk	(ocf:pacemaker:Dummy):	 Started beta
  rc=0
$ crm_mon -1 --node alpha
  out: Cluster Summary:
  out:   * Stack: corosync
  out:   * Current DC: beta (version 2.1.5-a3f44794f94) - partition with quorum
  out:   * Last updated: 
  out:   * Last change:  Sun Nov 22 06:01:00 2026 by root via cibadmin on alpha
  out:   * 4 nodes configured
  out:   * 14 resource instances configured (1 DISABLED)
  out:
  out: Node List:
  out:   * Online: [ alpha ]
  out:
  out: Active Resources:
  out:   * fence	(stonith:fence_ipmilan):	 Started alpha
  out:   * vip	(ocf:heartbeat:IPaddr2):	 Started alpha
  out:   * Clone Set: ping-clone [ping]:
  out:     * Started: [ alpha ]
  out:   * Clone Set: db-clone [db] (promotable):
  out:     * Unpromoted: [ alpha ]
  rc=0
$ crm_mon -1 -n --node alpha
  out: Cluster Summary:
  out:   * Stack: corosync
  out:   * Current DC: beta (version 2.1.5-a3f44794f94) - partition with quorum
  out:   * Last updated: 
  out:   * Last change:  Sun Nov 22 06:01:00 2026 by root via cibadmin on alpha
  out:   * 4 nodes configured
  out:   * 14 resource instances configured (1 DISABLED)
  out:
  out: Node List:
  out:   * Node alpha: online:
  out:     * Resources:
  out:       * fence	(stonith:fence_ipmilan):	 Started
  out:       * vip	(ocf:heartbeat:IPaddr2):	 Started
  out:       * ping	(ocf:pacemaker:Dummy):	 Started
  out:       * db	(ocf:pacemaker:Stateful):	 Unpromoted
  rc=0
$ crm_mon -1r --exclude=summary
  out: Node List:
  out:   * Node gamma: standby
  out:   * Online: [ alpha beta ]
  out:   * OFFLINE: [ delta ]
  out:
  out: Full List of Resources:
  out:   * fence	(stonith:fence_ipmilan):	 Started alpha
  out:   * vip	(ocf:heartbeat:IPaddr2):	 Started alpha
  out:   * off	(ocf:pacemaker:Dummy):	 Stopped (disabled)
  out:   * hands	(ocf:pacemaker:Dummy):	 Started beta (unmanaged)
  out:   * Resource Group: web:
  out:     * disk	(ocf:pacemaker:Dummy):	 Started beta
  out:     * site	(ocf:pacemaker:Dummy):	 Started beta
  out:   * Clone Set: ping-clone [ping]:
  out:     * ping	(ocf:pacemaker:Dummy):	 FAILED beta
  out:     * Started: [ alpha ]
  out:     * Stopped: [ delta gamma ]
  out:   * Clone Set: db-clone [db] (promotable):
  out:     * Promoted: [ beta ]
  out:     * Unpromoted: [ alpha ]
  out:     * Stopped: [ delta gamma ]
  out:
  out: Failed Resource Actions:
  out:   * ping 10s-interval monitor on beta returned 'not running' (went away) at Sun Nov 22 06:00:09 2026 after 20ms
  rc=0
$ crm_mon -1 --include=none,resources
  out: Active Resources:
  out:   * fence	(stonith:fence_ipmilan):	 Started alpha
  out:   * vip	(ocf:heartbeat:IPaddr2):	 Started alpha
  out:   * hands	(ocf:pacemaker:Dummy):	 Started beta (unmanaged)
  out:   * Resource Group: web:
  out:     * disk	(ocf:pacemaker:Dummy):	 Started beta
  out:     * site	(ocf:pacemaker:Dummy):	 Started beta
  out:   * Clone Set: ping-clone [ping]:
  out:     * ping	(ocf:pacemaker:Dummy):	 FAILED beta
  out:     * Started: [ alpha ]
  out:   * Clone Set: db-clone [db] (promotable):
  out:     * Promoted: [ beta ]
  out:     * Unpromoted: [ alpha ]
  rc=0
$ crm_mon -1 --exclude=dc,stack
  out: Cluster Summary:
  out:   * Last updated: 
  out:   * Last change:  Sun Nov 22 06:01:00 2026 by root via cibadmin on alpha
  out:   * 4 nodes configured
  out:   * 14 resource instances configured (1 DISABLED)
  out:
  out: Node List:
  out:   * Node gamma: standby
  out:   * Online: [ alpha beta ]
  out:   * OFFLINE: [ delta ]
  out:
  out: Active Resources:
  out:   * fence	(stonith:fence_ipmilan):	 Started alpha
  out:   * vip	(ocf:heartbeat:IPaddr2):	 Started alpha
  out:   * hands	(ocf:pacemaker:Dummy):	 Started beta (unmanaged)
  out:   * Resource Group: web:
  out:     * disk	(ocf:pacemaker:Dummy):	 Started beta
  out:     * site	(ocf:pacemaker:Dummy):	 Started beta
  out:   * Clone Set: ping-clone [ping]:
  out:     * ping	(ocf:pacemaker:Dummy):	 FAILED beta
  out:     * Started: [ alpha ]
  out:   * Clone Set: db-clone [db] (promotable):
  out:     * Promoted: [ beta ]
  out:     * Unpromoted: [ alpha ]
  out:
  out: Failed Resource Actions:
  out:   * ping 10s-interval monitor on beta returned 'not running' (went away) at Sun Nov 22 06:00:09 2026 after 20ms
  rc=0
$ crm_mon -1 --include=none,options
  out: Cluster Summary:
  out:   * STONITH of failed nodes enabled
  out:   * Cluster is symmetric
  out:   * No quorum policy: Stop ALL resources
  rc=0
$ crm_mon -1 -R
  out: Cluster Summary:
  out:   * Stack: corosync
  out:   * Current DC: beta (2) (version 2.1.5-a3f44794f94) - partition with quorum
  out:   * Last updated: 
  out:   * Last change:  Sun Nov 22 06:01:00 2026 by root via cibadmin on alpha
  out:   * 4 nodes configured
  out:   * 14 resource instances configured (1 DISABLED)
  out:
  out: Node List:
  out:   * Node alpha (1): online, feature set 3.16.1
  out:   * Node beta (2): online, feature set 3.16.1
  out:   * Node delta (4): OFFLINE
  out:   * Node gamma (3): standby, feature set 3.16.1
  out:
  out: Active Resources:
  out:   * fence	(stonith:fence_ipmilan):	 Started alpha
  out:   * vip	(ocf:heartbeat:IPaddr2):	 Started alpha
  out:   * hands	(ocf:pacemaker:Dummy):	 Started beta (unmanaged)
  out:   * Resource Group: web:
  out:     * disk	(ocf:pacemaker:Dummy):	 Started beta
  out:     * site	(ocf:pacemaker:Dummy):	 Started beta
  out:   * Clone Set: ping-clone [ping]:
  out:     * ping	(ocf:pacemaker:Dummy):	 Started alpha
  out:     * ping	(ocf:pacemaker:Dummy):	 FAILED beta
  out:     * ping	(ocf:pacemaker:Dummy):	 Stopped
  out:     * ping	(ocf:pacemaker:Dummy):	 Stopped
  out:   * Clone Set: db-clone [db] (promotable):
  out:     * db	(ocf:pacemaker:Stateful):	 Unpromoted alpha
  out:     * db	(ocf:pacemaker:Stateful):	 Promoted beta
  out:     * db	(ocf:pacemaker:Stateful):	 Stopped
  out:     * db	(ocf:pacemaker:Stateful):	 Stopped
  out:
  out: Failed Resource Actions:
  out:   * ping_monitor_10000 on beta 'not running' (7): call=15, status='complete', exitreason='went away', last-rc-change='Sun Nov 22 06:00:09 2026', queued=0ms, exec=20ms
  rc=0
$ crm_attribute -n stop-all-resources -v true
  rc=0
$ crm_mon -1 --include=none,summary
  out: Cluster Summary:
  out:   * Stack: corosync
  out:   * Current DC: beta (version 2.1.5-a3f44794f94) - partition with quorum
  out:   * Last updated: 
  out:   * Last change:  Sun Nov 22 06:01:00 2026 by root via cibadmin on alpha
  out:   * 4 nodes configured
  out:   * 14 resource instances configured (1 DISABLED)
  out:
  out:     *** Resource management is DISABLED ***
  out:   The cluster will keep all resources stopped
  rc=0
$ crm_attribute -n maintenance-mode -v true
  rc=0
$ crm_mon -1
  out: Cluster Summary:
  out:   * Stack: corosync
  out:   * Current DC: beta (version 2.1.5-a3f44794f94) - partition with quorum
  out:   * Last updated: 
  out:   * Last change:  Sun Nov 22 06:01:00 2026 by root via cibadmin on alpha
  out:   * 4 nodes configured
  out:   * 14 resource instances configured (1 DISABLED)
  out:
  out:               *** Resource management is DISABLED ***
  out:   The cluster will not attempt to start, stop or recover services
  out:
  out: Node List:
  out:   * Node gamma: standby
  out:   * Online: [ alpha beta ]
  out:   * OFFLINE: [ delta ]
  out:
  out: Active Resources:
  out:   * fence	(stonith:fence_ipmilan):	 Started alpha (unmanaged)
  out:   * vip	(ocf:heartbeat:IPaddr2):	 Started alpha (unmanaged)
  out:   * hands	(ocf:pacemaker:Dummy):	 Started beta (unmanaged)
  out:   * Resource Group: web (unmanaged):
  out:     * disk	(ocf:pacemaker:Dummy):	 Started beta (unmanaged)
  out:     * site	(ocf:pacemaker:Dummy):	 Started beta (unmanaged)
  out:   * Clone Set: ping-clone [ping] (unmanaged):
  out:     * ping	(ocf:pacemaker:Dummy):	 Started alpha (unmanaged)
  out:   * Clone Set: db-clone [db] (promotable, unmanaged):
  out:     * db	(ocf:pacemaker:Stateful):	 Unpromoted alpha (unmanaged)
  out:     * db	(ocf:pacemaker:Stateful):	 Promoted beta (unmanaged)
  rc=0
cib: remote.xml
$ crm_mon -1
  out: Cluster Summary:
  out:   * Stack: unknown
  out:   * Current DC: n1 (version unknown) - partition with quorum
  out:   * Last updated: 
  out:   * Last change:
  out:   * 5 nodes configured
  out:   * 10 resource instances configured
  out:
  out: Node List:
  out:   * Online: [ n1 n2 ]
  out:   * RemoteOnline: [ rem ]
  out:   * GuestOnline: [ httpd-0 ]
  out:
  out: Active Resources:
  out:   * Container bundle set: httpd [pcmk:http]:
  out:     * httpd-0 (192.0.2.10)	(ocf:heartbeat:apache):	 Started n1
  out:     * httpd-1 (192.0.2.11)	(ocf:heartbeat:apache):	 Stopped
  out:   * rem	(ocf:pacemaker:remote):	 Started n1
  rc=0
$ crm_mon -1 -r
  out: Cluster Summary:
  out:   * Stack: unknown
  out:   * Current DC: n1 (version unknown) - partition with quorum
  out:   * Last updated: 
  out:   * Last change:
  out:   * 5 nodes configured
  out:   * 10 resource instances configured
  out:
  out: Node List:
  out:   * Online: [ n1 n2 ]
  out:   * RemoteOnline: [ rem ]
  out:   * GuestOnline: [ httpd-0 ]
  out:
  out: Full List of Resources:
  out:   * Container bundle set: httpd [pcmk:http]:
  out:     * httpd-0 (192.0.2.10)	(ocf:heartbeat:apache):	 Started n1
  out:     * httpd-1 (192.0.2.11)	(ocf:heartbeat:apache):	 Stopped
  out:   * Container bundle: bare [x:y]:
  out:     * bare-podman-0	(ocf:heartbeat:podman):	 Stopped
  out:   * rem	(ocf:pacemaker:remote):	 Started n1
  rc=0
$ crm_mon -1 -n
  out: Cluster Summary:
  out:   * Stack: unknown
  out:   * Current DC: n1 (version unknown) - partition with quorum
  out:   * Last updated: 
  out:   * Last change:
  out:   * 5 nodes configured
  out:   * 10 resource instances configured
  out:
  out: Node List:
  out:   * GuestNode httpd-0: online:
  out:     * Resources:
  out:       * apache	(ocf:heartbeat:apache):	 Started
  out:   * GuestNode httpd-1: OFFLINE:
  out:     * Resources:
  out:   * Node n1: online:
  out:     * Resources:
  out:       * httpd-docker-0	(ocf:heartbeat:docker):	 Started
  out:       * httpd-ip-192.0.2.10	(ocf:heartbeat:IPaddr2):	 Started
  out:       * rem	(ocf:pacemaker:remote):	 Started
  out:   * Node n2: online:
  out:     * Resources:
  out:   * RemoteNode rem: online:
  out:     * Resources:
  rc=0
$ crm_mon -1 -R
  out: Cluster Summary:
  out:   * Stack: unknown
  out:   * Current DC: n1 (1) (version unknown) - partition with quorum
  out:   * Last updated: 
  out:   * Last change:
  out:   * 5 nodes configured
  out:   * 10 resource instances configured
  out:
  out: Node List:
  out:   * GuestNode httpd-0@n1: online
  out:   * GuestNode httpd-1@: OFFLINE
  out:   * Node n1 (1): online, feature set <3.15.1
  out:   * Node n2 (2): online, feature set <3.15.1
  out:   * RemoteNode rem: online
  out:
  out: Active Resources:
  out:   * Container bundle set: httpd [pcmk:http]:
  out:     * Replica[0]
  out:       * httpd-ip-192.0.2.10	(ocf:heartbeat:IPaddr2):	 Started n1
  out:       * apache	(ocf:heartbeat:apache):	 Started httpd-0
  out:       * httpd-docker-0	(ocf:heartbeat:docker):	 Started n1
  out:       * httpd-0	(ocf:pacemaker:remote):	 Started n1
  out:     * Replica[1]
  out:       * httpd-ip-192.0.2.11	(ocf:heartbeat:IPaddr2):	 Stopped
  out:       * apache	(ocf:heartbeat:apache):	 Stopped
  out:       * httpd-docker-1	(ocf:heartbeat:docker):	 Stopped
  out:       * httpd-1	(ocf:pacemaker:remote):	 Stopped
  out:   * rem	(ocf:pacemaker:remote):	 Started n1
  rc=0
$ crm_mon --output-as=xml
  out: <pacemaker-result api-version="2.25" request="crm_mon --output-as=xml">
  out:   <summary>
  out:     <stack type="unknown"/>
  out:     <current_dc present="true" version="" name="n1" id="1" with_quorum="true" mixed_version="false"/>
  out:     <last_update time="
  out:     <last_change time="" user="" client="" origin=""/>
  out:     <nodes_configured number="5"/>
  out:     <resources_configured number="10" disabled="0" blocked="0"/>
  out:     <cluster_options stonith-enabled="true" symmetric-cluster="true" no-quorum-policy="stop" maintenance-mode="false" stop-all-resources="false" stonith-timeout-ms="60000" priority-fencing-delay-ms="0"/>
  out:   </summary>
  out:   <nodes>
  out:     <node name="httpd-0" id="httpd-0" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" shutdown="false" expected_up="false" is_dc="false" resources_running="1" type="remote" id_as_resource="httpd-docker-0"/>
  out:     <node name="httpd-1" id="httpd-1" online="false" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" shutdown="false" expected_up="false" is_dc="false" resources_running="0" type="remote" id_as_resource="httpd-docker-1"/>
  out:     <node name="n1" id="1" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="true" resources_running="4" type="member"/>
  out:     <node name="n2" id="2" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="&lt;3.15.1" shutdown="false" expected_up="true" is_dc="false" resources_running="0" type="member"/>
  out:     <node name="rem" id="rem" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" shutdown="false" expected_up="false" is_dc="false" resources_running="0" type="remote"/>
  out:   </nodes>
  out:   <resources>
  out:     <bundle id="httpd" type="docker" image="pcmk:http" unique="false" managed="true" failed="false">
  out:       <replica id="0">
  out:         <resource id="httpd-ip-192.0.2.10" resource_agent="ocf:heartbeat:IPaddr2" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
  out:           <node name="n1" id="1" cached="true"/>
  out:         </resource>
  out:         <resource id="apache" resource_agent="ocf:heartbeat:apache" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
  out:           <node name="httpd-0" id="httpd-0" cached="true"/>
  out:         </resource>
  out:         <resource id="httpd-docker-0" resource_agent="ocf:heartbeat:docker" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
  out:           <node name="n1" id="1" cached="true"/>
  out:         </resource>
  out:         <resource id="httpd-0" resource_agent="ocf:pacemaker:remote" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
  out:           <node name="n1" id="1" cached="true"/>
  out:         </resource>
  out:       </replica>
  out:       <replica id="1">
  out:         <resource id="httpd-ip-192.0.2.11" resource_agent="ocf:heartbeat:IPaddr2" role="Stopped" active="false" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="0"/>
  out:         <resource id="apache" resource_agent="ocf:heartbeat:apache" role="Stopped" active="false" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="0"/>
  out:         <resource id="httpd-docker-1" resource_agent="ocf:heartbeat:docker" role="Stopped" active="false" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="0"/>
  out:         <resource id="httpd-1" resource_agent="ocf:pacemaker:remote" role="Stopped" active="false" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="0"/>
  out:       </replica>
  out:     </bundle>
  out:     <bundle id="bare" type="podman" image="x:y" unique="false" managed="true" failed="false">
  out:       <replica id="0">
  out:         <resource id="bare-podman-0" resource_agent="ocf:heartbeat:podman" role="Stopped" active="false" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="0"/>
  out:       </replica>
  out:     </bundle>
  out:     <resource id="rem" resource_agent="ocf:pacemaker:remote" role="Started" active="true" orphaned="false" blocked="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
  out:       <node name="n1" id="1" cached="true"/>
  out:     </resource>
  out:   </resources>
  out:   <node_history>
  out:     <node name="n1">
  out:       <resource_history id="httpd-docker-0" orphan="false" migration-threshold="1000000">
  out:         <operation_history call="2" task="start" rc="0" rc_text="ok"/>
  out:       </resource_history>
  out:       <resource_history id="httpd-0" orphan="false" migration-threshold="1000000">
  out:         <operation_history call="3" task="start" rc="0" rc_text="ok"/>
  out:       </resource_history>
  out:       <resource_history id="httpd-ip-192.0.2.10" orphan="false" migration-threshold="1000000">
  out:         <operation_history call="4" task="start" rc="0" rc_text="ok"/>
  out:       </resource_history>
  out:       <resource_history id="rem" orphan="false" migration-threshold="1000000">
  out:         <operation_history call="5" task="start" rc="0" rc_text="ok"/>
  out:       </resource_history>
  out:     </node>
  out:     <node name="httpd-0">
  out:       <resource_history id="apache" orphan="false" migration-threshold="1000000">
  out:         <operation_history call="2" task="start" rc="0" rc_text="ok"/>
  out:       </resource_history>
  out:     </node>
  out:   </node_history>
  out:   <status code="0" message="OK"/>
  out: </pacemaker-result>
  rc=0
cib: ../../../../tests/corpus/policy/failover.xml
$ crm_mon -1 -r
  out: Cluster Summary:
  out:   * Stack: unknown
  out:   * Current DC: a (version unknown) - partition with quorum
  out:   * Last updated: 
  out:   * Last change:
  out:   * 3 nodes configured
  out:   * 3 resource instances configured
  out:
  out: Node List:
  out:   * Node b: UNCLEAN (offline)
  out:   * Online: [ a c ]
  out:
  out: Full List of Resources:
  out:   * fence	(stonith:fence_ipmilan):	 Started a
  out:   * Resource Group: web:
  out:     * ip	(ocf:heartbeat:IPaddr2):	 Started b (UNCLEAN)
  out:     * http	(ocf:heartbeat:Dummy):	 Started b (UNCLEAN)
  rc=0
cib: ../../../../tests/corpus/policy/peer-lost.xml
$ crm_mon -1 -r
  out: Cluster Summary:
  out:   * Stack: unknown
  out:   * Current DC: a (version unknown) - partition with quorum
  out:   * Last updated: 
  out:   * Last change:
  out:   * 2 nodes configured
  out:   * 3 resource instances configured
  out:
  out: Node List:
  out:   * Node b: UNCLEAN (offline)
  out:   * Online: [ a ]
  out:
  out: Full List of Resources:
  out:   * fence	(stonith:fence_ipmilan):	 Started a
  out:   * Clone Set: c [app]:
  out:     * app	(ocf:heartbeat:Dummy):	 Started b (UNCLEAN)
  out:     * Started: [ a ]
  rc=0
cib: ../../../../tests/corpus/policy/removed-is-left-alone.xml
$ crm_mon -1 -r
  out: Cluster Summary:
  out:   * Stack: unknown
  out:   * Current DC: node1 (version unknown) - partition with quorum
  out:   * Last updated: 
  out:   * Last change:
  out:   * 2 nodes configured
  out:   * 1 resource instance configured
  out:
  out: Node List:
  out:   * Online: [ node1 node2 ]
  out:
  out: Full List of Resources:
  out:   * gone	(ocf:pacemaker:Dummy):	 ORPHANED Started node2 (unmanaged)
  rc=0
cib: shop.xml
$ cibadmin -C -o constraints -X '<rsc_location id="no-ping" rsc="ping" node="alpha" score="-INFINITY"/>'
  rc=0
$ crm_resource -r vip -B -N beta -Q
  rc=0
$ crm_mon -1 --exclude all --include bans:cli-
  out: Negative Location Constraints:
  out:   * cli-ban-vip-on-beta	prevents vip from running on beta
  rc=0
$ crm_mon -1 --exclude all --neg-locations=no-
  out: Negative Location Constraints:
  out:   * no-ping	prevents ping-clone from running on alpha
  rc=0
