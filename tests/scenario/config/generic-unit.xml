<?xml version="1.0" encoding="UTF-8"?>
<!-- A systemd unit without a port and without an address: only SSH can check it. -->
<baton>
  <state directory="state"/>
  <control socket="control.sock"/>
  <lua directory="../../../lua"/>
  <hooks directory="../../../tests/scenario/config/hooks"/>

  <group name="licences">
    <resources><unit name="licences.service"/></resources>
    <share path="/srv/licences"/>
    <gateway address="10.9.0.254"/>
    <ping-host address="10.9.0.253" port="53"/>
    <policy file="../../../policies/default.lua"/>
    <node name="server01" address="10.9.0.1" priority="1"><ssh user="root"/></node>
    <node name="server02" address="10.9.0.2" priority="2"><ssh user="root"/></node>
  </group>
</baton>
