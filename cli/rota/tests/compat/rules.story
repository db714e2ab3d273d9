# Rules, dates, and shadow copies.
cib: rules.xml
$ crm_rule -c -r past
  out: Rule past is expired
  rc=110
$ crm_rule -c -r future
  out: Rule future has not yet taken effect
  rc=111
$ crm_rule -c -r now
  out: Rule now is still in effect
  rc=0
$ crm_rule -c -r attr
  err: Could not determine whether rule attr is in effect: Rule does not have a date expression
  rc=3
$ crm_rule -c -r none
  err: Could not determine whether rule none is in effect: Rule not found
  rc=105
$ crm_rule -c -r past -r now
  out: Rule past is expired
  out: Rule now is still in effect
  rc=0
$ crm_rule --check --rule future --date 2095-01-01
  out: Rule future is still in effect
  rc=0
$ crm_rule -c -r past --output-as xml
  out: <pacemaker-result api-version="2.25" request="crm_rule -c -r past --output-as xml">
  out:   <rule-check rule-id="past" rc="110"/>
  out:   <status code="110" message="Requested item has expired"/>
  out: </pacemaker-result>
  rc=110
$ crm_rule -c -r now --xml-text '<cib validate-with="pacemaker-3.9"><configuration><crm_config><cluster_property_set id="s"><rule id="now" score="1"><date_expression id="d" operation="gt" start="2020-01-01"/></rule></cluster_property_set></crm_config><nodes/><resources/><constraints/></configuration><status/></cib>'
  out: Rule now is still in effect
  rc=0
$ iso8601 -d 2005-01-20
  out: Date: 2005-01-20 00:00:00Z
  rc=0
$ iso8601 -d '2005-01-20 00:30' -S
  out: Date: 1106181000
  rc=0
$ iso8601 -D P1M
  out: Duration:  1 month
  rc=0
$ iso8601 -D P2Y3M4DT5H6M7S
  out: Duration:    2 years  3 months  4 days 18367 seconds (5 hours 6 minutes 7 seconds)
  rc=0
$ iso8601 -D PT2H
  out: Duration: 7200 seconds (2 hours)
  rc=0
$ iso8601 -D PT30S
  out: Duration: 30 seconds
  rc=0
$ iso8601 -p 2005-01-01/P1M
  out: Period: 2005-01-01 00:00:00Z to 2005-02-01 00:00:00Z
  rc=0
$ iso8601 -p 2005-01-01/2005-01-07
  out: Period: 2005-01-01 00:00:00Z to 2005-01-07 00:00:00Z
  rc=0
$ iso8601 -d '2005-01-31 00:30' -D P1M -E '2005-02-28 00:30:00Z'
  out: Date: 2005-01-31 00:30:00Z
  out: Duration:  1 month
  out: Duration ends at: 2005-02-28 00:30:00Z
  rc=0
$ iso8601 -d '2005-01-31 00:30' -D P1M -E x
  out: Date: 2005-01-31 00:30:00Z
  out: Duration:  1 month
  out: Duration ends at: 2005-02-28 00:30:00Z
  rc=1
$ TZ=Asia/Tokyo iso8601 -d '2005-01-20 00:30' -L
  out: Date: 2005-01-20 00:30:00 +09:00
  rc=0
$ TZ=Asia/Tokyo iso8601 -d '2005-01-20 00:30'
  out: Date: 2005-01-19 15:30:00Z
  rc=0
$ iso8601 -d xx
  err: iso8601: Invalid date/time specified: xx
  rc=2
$ iso8601 -D xx
  err: iso8601: Invalid duration specified: xx
  rc=2
$ crm_shadow -b -w
  err: No active shadow configuration defined
  rc=105
$ crm_shadow -b -c foo
  out: Setting up shadow instance
  out: A new shadow instance was created.  To begin using it paste the following into your shell:
  out:   CIB_shadow=foo ; export CIB_shadow
  rc=0
$ crm_shadow -b -c foo
  err: A shadow instance 'foo' already exists.
  err:   To prevent accidental destruction of the cluster, the --force flag is required in order to proceed.
  rc=73
$ CIB_shadow=foo crm_shadow -w
  out: foo
  rc=0
$ CIB_file= CIB_shadow=foo crm_attribute -n batch-limit -v 3
  rc=0
$ CIB_file= CIB_shadow=foo crm_attribute -n batch-limit -G
  out: scope=crm_config  name=batch-limit value=3
  rc=0
$ crm_attribute -n batch-limit -G
  err: crm_attribute: Error performing operation: No such device or address
  rc=105
$ CIB_shadow=foo crm_shadow -b -C foo
  err: The supplied command is considered dangerous.  To prevent accidental destruction of the cluster, the --force flag is required in order to proceed.
  rc=64
$ CIB_shadow=foo crm_shadow -b -C foo -f
  out: Please remember to unset the CIB_shadow variable by pasting the following into your shell:
  out:   unset CIB_shadow
  rc=0
$ CIB_shadow=foo crm_shadow -b -D foo -f
  out: Please remember to unset the CIB_shadow variable by pasting the following into your shell:
  out:   unset CIB_shadow
  rc=0
$ crm_shadow -b -s foo
  err: Could not access shadow instance 'foo': No such file or directory
  rc=105
$ iso8601 -d epoch
  out: Date: 1970-01-01 00:00:00Z
  rc=0
$ iso8601 -p P1M/2005-02-01
  out: Period: 2005-01-01 00:00:00Z to 2005-02-01 00:00:00Z
  rc=0
