# In our own words, and never recorded: what is refused because it would not do what was asked for.
cib: shop.xml
$ crm_attribute -D
  err: crm_attribute: Need -n NAME for a deletion
  rc=64
$ crm_attribute -D -N alpha
  err: crm_attribute: Need -n NAME for a deletion
  rc=64
$ crm_attribute -D -n ''
  rc=0
$ crm_attribute -n stonith-enabled -s second -v false
  rc=0
$ crm_attribute -n stonith-enabled -v false
  err: crm_attribute: 'stonith-enabled' is set in several places; select one by its id:
  err:   -i cib-bootstrap-options-stonith-enabled (in cib-bootstrap-options, value=true)
  err:   -i second-stonith-enabled (in second, value=false)
  rc=109
$ crm_attribute -n stonith-enabled -i second-stonith-enabled -v true
  rc=0
$ crm_attribute -i second-stonith-enabled -G
  out: scope=crm_config id=second-stonith-enabled name=stonith-enabled value=true
  rc=0
$ crm_attribute -N alpha -n standby -s other -v off
  rc=0
$ crm_attribute -N alpha -n standby -s night -v off
  rc=0
$ crm_standby -N alpha -v on
  err: crm_attribute: 'standby' is set in several places; select one by its id:
  err:   -i other-standby (in other, value=off)
  err:   -i night-standby (in night, value=off)
  rc=109
$ crm_standby -N alpha -D
  err: crm_attribute: 'standby' is set in several places; select one by its id:
  err:   -i other-standby (in other, value=off)
  err:   -i night-standby (in night, value=off)
  rc=109
$ crm_standby -N alpha -i night-standby -v on
  rc=0
$ crm_attribute -N alpha -n standby -G -q
  out: off
  out: on
  rc=0
$ crm_attribute -N alpha -n standby -i nope -v on
  err: crm_attribute: there is no such attribute: id=nope
  rc=105
$ crm_failcount -G -r ping -N ''
  err: crm_failcount: Could not map name= to a UUID
  rc=105
$ crm_failcount -D -r nope -N beta
  err: crm_failcount: there is no resource 'nope', and no failure of one
  rc=105
$ crm_resource -C vip
  err: crm_resource: unexpected argument 'vip'; name a resource with -r
  rc=64
$ crm_resource -r vip -m -p target-role -v Started -s one
  out: Set 'vip' option: id=one-target-role set=one name=target-role value=Started
  rc=0
$ crm_resource -r vip -m -p target-role -v Started -s two
  out: Set 'vip' option: id=two-target-role set=two name=target-role value=Started
  rc=0
$ crm_resource -r vip -m -p target-role -v Stopped
  err: crm_resource: 'target-role' is set in several places; select one by its id:
  err:   -i one-target-role (in one, value=Started)
  err:   -i two-target-role (in two, value=Started)
  rc=109
$ crm_resource -r vip -m -d target-role
  err: crm_resource: 'target-role' is set in several places; select one by its id:
  err:   -i one-target-role (in one, value=Started)
  err:   -i two-target-role (in two, value=Started)
  rc=109
$ crm_resource -r vip --restart
  err: crm_resource: --restart needs a running cluster, not a file
  rc=1
$ crm_ticket -t T -g --force
  rc=0
$ crm_ticket -t T -C
  out: This command cannot help you verify whether 'T' has been already granted elsewhere, and it may trigger the loss-policy of 'T'.
  out: If you really want to revoke 'T' at this site now, and you know what you are doing,
  out: please specify --force.
  err: crm_ticket: Ticket modification not allowed
  rc=4
$ crm_ticket -t T -D granted
  out: This command cannot help you verify whether 'T' has been already granted elsewhere, and it may trigger the loss-policy of 'T'.
  out: If you really want to revoke 'T' at this site now, and you know what you are doing,
  out: please specify --force.
  err: crm_ticket: Ticket modification not allowed
  rc=4
$ crm_ticket -t T -s
  rc=0
$ crm_ticket -t T -D standby
  rc=0
$ crm_ticket -t T -G standby
  out: false
  rc=0
$ crm_ticket -t T -S owner
  err: crm_ticket: -S NAME and -v VALUE must be used together
  rc=64
$ crm_ticket -t T -D last-granted
  err: crm_ticket: only the cluster can set 'last-granted'
  rc=64
$ crm_simulate -LS -d nobody
  err: crm_simulate: there is no node 'nobody'
  rc=65
$ crm_simulate -LS -i vip_monitor_5000@nobody=7
  err: crm_simulate: there is no node 'nobody'
  rc=65
$ crm_verify -X '<cib><configuration><resources><primitive id="a" class="ocf" provider="p" type="D"/><primitive id="a" class="ocf" provider="p" type="D"/></resources></configuration></cib>'
  err: line 1, in cib/configuration/resources/primitive[a]: the id 'a' is in use already; ids must be unique, choose another one
  rc=78
$ crm_resource --show-metadata lsb:nope
  err: crm_resource: Metadata query for lsb:nope failed: there is no such service
  err: Error performing operation: No such object
  rc=105
