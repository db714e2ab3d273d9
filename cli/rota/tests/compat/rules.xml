<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config/><nodes/><resources><primitive id="a" class="ocf" provider="heartbeat" type="Dummy"/></resources><constraints>
<rsc_location id="l1" rsc="a"><rule id="past" score="1" boolean-op="and"><date_expression id="e1" operation="lt" end="2020-01-01"/></rule></rsc_location>
<rsc_location id="l2" rsc="a"><rule id="future" score="1"><date_expression id="e2" operation="gt" start="2090-01-01"/></rule></rsc_location>
<rsc_location id="l3" rsc="a"><rule id="now" score="1"><date_expression id="e3" operation="in_range" start="2020-01-01" end="2090-01-01"/></rule></rsc_location>
<rsc_location id="l4" rsc="a"><rule id="attr" score="1"><expression id="e4" attribute="x" operation="eq" value="1"/></rule></rsc_location>
<rsc_location id="l5" rsc="a"><rule id="spec" score="1"><date_expression id="e5" operation="date_spec"><date_spec id="d5" hours="9-16"/></date_expression></rule></rsc_location>
<rsc_location id="l6" rsc="a"><rule id="specy" score="1"><date_expression id="e6" operation="date_spec"><date_spec id="d6" years="2019"/></date_expression></rule></rsc_location>
<rsc_location id="l7" rsc="a"><rule id="two" score="1" boolean-op="or"><date_expression id="e7" operation="gt" start="2090-01-01"/><date_expression id="e8" operation="lt" end="2010-01-01"/></rule></rsc_location>
</constraints></configuration><status/></cib>
