<pacemaker-result api-version="2.38" request="crm_mon --output-as=xml --include=all">
  <summary>
    <stack type="corosync" pacemakerd-state="running"/>
    <current_dc present="true" version="3.0.0-3.0.0" name="node0" id="1" with_quorum="true" mixed_version="false"/>
    <last_update time="Mon Dec 28 01:40:39 2026" origin="node0"/>
    <last_change time="Mon Dec 28 01:39:43 2026" user="root" client="root" origin="node0"/>
    <nodes_configured number="2"/>
    <resources_configured number="6" disabled="0" blocked="0"/>
    <cluster_options stonith-enabled="true" symmetric-cluster="true" no-quorum-policy="stop" maintenance-mode="false" stop-all-resources="false" stonith-timeout-ms="60000" priority-fencing-delay-ms="1000"/>
  </summary>
  <nodes>
    <node name="node0" id="1" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="3.20.0" shutdown="false" expected_up="true" is_dc="true" resources_running="3" type="member"/>
    <node name="node1" id="2" online="true" standby="false" standby_onfail="false" maintenance="false" pending="false" unclean="false" health="green" feature_set="3.20.0" shutdown="false" expected_up="true" is_dc="false" resources_running="3" type="member"/>
  </nodes>
  <resources>
    <resource id="_fencing" resource_agent="stonith:fence_sirikata_local" role="Started" active="true" orphaned="false" blocked="false" maintenance="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="node0" id="1" cached="true"/>
    </resource>
    <resource id="address.198.18.2.100" resource_agent="ocf:sirikata:address" role="Started" active="true" orphaned="false" blocked="false" maintenance="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="node1" id="2" cached="true"/>
    </resource>
    <clone id="site.copies" multi_state="false" unique="false" maintenance="false" managed="true" disabled="false" failed="false" failure_ignored="false">
      <resource id="site" resource_agent="ocf:sirikata:service" role="Started" active="true" orphaned="false" blocked="false" maintenance="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="node0" id="1" cached="true"/>
      </resource>
      <resource id="site" resource_agent="ocf:sirikata:service" role="Started" active="true" orphaned="false" blocked="false" maintenance="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
        <node name="node1" id="2" cached="true"/>
      </resource>
    </clone>
    <resource id="worker" resource_agent="ocf:sirikata:service" role="Started" active="true" orphaned="false" blocked="false" maintenance="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="node0" id="1" cached="true"/>
    </resource>
    <resource id="held" resource_agent="ocf:sirikata:service" role="Started" active="true" orphaned="false" blocked="false" maintenance="false" managed="true" failed="false" failure_ignored="false" nodes_running_on="1">
      <node name="node1" id="2" cached="true"/>
    </resource>
  </resources>
  <node_history>
    <node name="node0">
      <resource_history id="_fencing" orphan="false" migration-threshold="3">
        <operation_history call="6" task="start" rc="0" rc_text="OK" last-rc-change="Mon Dec 28 01:28:13 2026" exec-time="391ms" queue-time="0ms"/>
        <operation_history call="7" task="monitor" rc="0" rc_text="OK" interval="60000ms" last-rc-change="Mon Dec 28 01:28:14 2026" exec-time="531ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="site" orphan="false" migration-threshold="3">
        <operation_history call="22" task="start" rc="0" rc_text="OK" last-rc-change="Mon Dec 28 01:33:02 2026" exec-time="6794ms" queue-time="0ms"/>
        <operation_history call="27" task="monitor" rc="0" rc_text="OK" interval="10000ms" last-rc-change="Mon Dec 28 01:33:09 2026" exec-time="42ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="worker" orphan="false" migration-threshold="3">
        <operation_history call="21" task="start" rc="0" rc_text="OK" last-rc-change="Mon Dec 28 01:33:02 2026" exec-time="5196ms" queue-time="0ms"/>
        <operation_history call="24" task="monitor" rc="0" rc_text="OK" interval="10000ms" last-rc-change="Mon Dec 28 01:33:07 2026" exec-time="140ms" queue-time="0ms"/>
      </resource_history>
    </node>
    <node name="node1">
      <resource_history id="address.198.18.2.100" orphan="false" migration-threshold="3">
        <operation_history call="10" task="start" rc="0" rc_text="OK" last-rc-change="Mon Dec 28 01:32:48 2026" exec-time="1806ms" queue-time="0ms"/>
        <operation_history call="12" task="monitor" rc="0" rc_text="OK" interval="10000ms" last-rc-change="Mon Dec 28 01:32:50 2026" exec-time="2249ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="site" orphan="false" migration-threshold="3">
        <operation_history call="23" task="start" rc="0" rc_text="OK" last-rc-change="Mon Dec 28 01:33:02 2026" exec-time="6210ms" queue-time="0ms"/>
        <operation_history call="25" task="monitor" rc="0" rc_text="OK" interval="10000ms" last-rc-change="Mon Dec 28 01:33:08 2026" exec-time="112ms" queue-time="0ms"/>
      </resource_history>
      <resource_history id="held" orphan="false" migration-threshold="3">
        <operation_history call="88" task="monitor" rc="0" rc_text="OK" interval="10000ms" last-rc-change="Mon Dec 28 01:39:28 2026" exec-time="570ms" queue-time="0ms"/>
        <operation_history call="-1" task="start" rc="193" rc_text="No exit status available" last-rc-change="Mon Dec 28 01:39:39 2026" exec-time="0ms" queue-time="0ms"/>
      </resource_history>
    </node>
  </node_history>
  <status code="0" message="OK"/>
</pacemaker-result>
