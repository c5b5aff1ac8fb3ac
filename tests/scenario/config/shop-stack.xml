<?xml version="1.0" encoding="UTF-8"?>
<!-- A database, a web application and a worker without a port on three nodes. -->
<baton>
  <lua directory="../../../lua"/>
  <hooks directory="../../../tests/scenario/config/hooks"/>
  <group name="shop">
    <resources>
      <address ip="10.9.0.100/24" interface="eth0"/>
      <unit name="db.service" port="5432"/>
      <unit name="shop.service" port="80" page="/health"/>
      <unit name="worker.service"/>
    </resources>
    <share path="/srv/shop"/>
    <gateway address="10.9.0.254"/>
    <fence kind="hook"/>
    <node name="server01" address="10.9.0.1"><ssh/></node>
    <node name="server02" address="10.9.0.2"><ssh/></node>
    <node name="server03" address="10.9.0.3"><ssh/></node>
  </group>
</baton>
