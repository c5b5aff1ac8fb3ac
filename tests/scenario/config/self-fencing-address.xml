<?xml version="1.0" encoding="UTF-8"?>
<!-- A hot standby: only the address moves. Two servers and a share. -->
<baton>
  <state directory="state"/>
  <control socket="control.sock"/>
  <lua directory="../../../lua"/>
  <hooks directory="../../../tests/scenario/config/hooks"/>

  <group name="files">
    <resources>
      <address ip="10.9.0.100/24" interface="eth0"/>
    </resources>
    <share path="/srv/files"/>
    <fence kind="self"/>
    <policy file="../../../policies/default.lua"/>
    <node name="server01" address="10.9.0.1" priority="1"><ssh user="root"/></node>
    <node name="server02" address="10.9.0.2" priority="2"><ssh user="root"/></node>
  </group>
</baton>
