<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>Rota</short>
  <description>Heartbeats and replication between the nodes of a Rota cluster.</description>
  <port protocol="tcp" port="7610"/>
  <port protocol="udp" port="7610"/>
</service>
