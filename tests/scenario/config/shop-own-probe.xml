<?xml version="1.0" encoding="UTF-8"?>
<!-- A hot standby whose hang only the policy's own probe can see. -->
<baton>
  <lua directory="../../../lua"/>
  <hooks directory="../../../tests/scenario/config/hooks"/>
  <group name="shop">
    <resources>
      <address ip="10.9.0.100/24" interface="eth0"/>
    </resources>
    <require unit="shop.service"/>
    <fence kind="hook"/>
    <policy file="../../../tests/policy/own-probe.lua"/>
    <node name="server01" address="10.9.0.1"><ssh/></node>
    <node name="server02" address="10.9.0.2"><ssh/></node>
  </group>
</baton>
