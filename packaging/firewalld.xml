<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>Rota</short>
  <description>Heartbeats and replication between the nodes of a Rota cluster (7610), the arbiter (7611), and network checks of remote nodes (3121).</description>
  <port protocol="tcp" port="7610"/>
  <port protocol="udp" port="7610"/>
  <port protocol="tcp" port="7611"/>
  <port protocol="udp" port="3121"/>
</service>
