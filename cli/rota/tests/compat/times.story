# Intervals and lengths as people read them, times in the zone of the host; an agent that is not there is no failure.
cib: times.xml
$ crm_mon -1
  out: Cluster Summary:
  out:   * Stack: unknown
  out:   * Current DC: NONE
  out:   * Last updated: 
  out:   * Last change:  Wed Sep  2 16:00:00 2020
  out:   * 2 nodes configured
  out:   * 7 resource instances configured
  out:
  out: Node List:
  out:   * Online: [ n1 n2 ]
  out:
  out: Active Resources:
  out:   * a	(ocf:pacemaker:Dummy):	 FAILED n1
  out:   * b	(ocf:pacemaker:Dummy):	 FAILED n1
  out:   * c	(ocf:pacemaker:Dummy):	 FAILED n1
  out:   * d	(ocf:pacemaker:Dummy):	 FAILED n1
  out:   * e	(ocf:pacemaker:Dummy):	 FAILED n1
  out:   * f	(ocf:pacemaker:Dummy):	 FAILED n1
  out:
  out: Failed Resource Actions:
  out:   * a 1000ms-interval monitor on n1 returned 'error' at Wed Sep  2 16:17:38 2020 after 1000ms
  out:   * b 1.500s-interval monitor on n1 returned 'error' at Wed Sep  2 16:17:38 2020 after 33ms
  out:   * c 10s-interval monitor on n1 returned 'error' at Wed Sep  2 16:17:38 2020 after 59s
  out:   * d 60s-interval monitor on n1 returned 'error' at Wed Sep  2 16:17:38 2020 after 1m1000ms
  out:   * e 1m30s-interval monitor on n1 returned 'error' at Wed Sep  2 16:17:38 2020 after 1m30s
  out:   * f 60m-interval monitor on n1 returned 'error' at Wed Sep  2 16:17:38 2020 after 1h1m1000ms
  rc=0
$ TZ=JST-9 crm_mon -1 -f
  out: Cluster Summary:
  out:   * Stack: unknown
  out:   * Current DC: NONE
  out:   * Last updated: 
  out:   * Last change:  Wed Sep  2 16:00:00 2020
  out:   * 2 nodes configured
  out:   * 7 resource instances configured
  out:
  out: Node List:
  out:   * Online: [ n1 n2 ]
  out:
  out: Active Resources:
  out:   * a	(ocf:pacemaker:Dummy):	 FAILED n1
  out:   * b	(ocf:pacemaker:Dummy):	 FAILED n1
  out:   * c	(ocf:pacemaker:Dummy):	 FAILED n1
  out:   * d	(ocf:pacemaker:Dummy):	 FAILED n1
  out:   * e	(ocf:pacemaker:Dummy):	 FAILED n1
  out:   * f	(ocf:pacemaker:Dummy):	 FAILED n1
  out:
  out: Migration Summary:
  out:
  out: Failed Resource Actions:
  out:   * a 1000ms-interval monitor on n1 returned 'error' at Thu Sep  3 01:17:38 2020 after 1000ms
  out:   * b 1.500s-interval monitor on n1 returned 'error' at Thu Sep  3 01:17:38 2020 after 33ms
  out:   * c 10s-interval monitor on n1 returned 'error' at Thu Sep  3 01:17:38 2020 after 59s
  out:   * d 60s-interval monitor on n1 returned 'error' at Thu Sep  3 01:17:38 2020 after 1m1000ms
  out:   * e 1m30s-interval monitor on n1 returned 'error' at Thu Sep  3 01:17:38 2020 after 1m30s
  out:   * f 60m-interval monitor on n1 returned 'error' at Thu Sep  3 01:17:38 2020 after 1h1m1000ms
  rc=0
$ TZ=JST-9 crm_ticket --details
  out: T	granted           (granted=true, last-granted='Thu Jan  1 10:00:00 1970')
  rc=0
