<?xml version="1.0" encoding="UTF-8"?>
<!-- The same as shop.xml, without a fence. -->
<baton>
  <lua directory="../../../lua"/>
  <hooks directory="../../../tests/scenario/config/hooks"/>
  <group name="shop">
    <resources>
      <address ip="10.9.0.100/24" interface="eth0"/>
      <unit name="shop.service" port="80" page="/health"/>
    </resources>
    <share path="/srv/shop"/>
    <gateway address="10.9.0.254"/>
    <node name="server01" address="10.9.0.1"><ssh/></node>
    <node name="server02" address="10.9.0.2"><ssh/></node>
  </group>
</baton>
