<?xml version="1.0" encoding="UTF-8"?>
<!-- Resources that a scenario edits. -->
<baton>
  <state directory="state"/>
  <control socket="control.sock"/>
  <lua directory="../../../lua"/>
  <hooks directory="../../../tests/scenario/config/hooks"/>

  <group name="db">
    <share path="/srv/db"/>
    <gateway address="10.9.0.254"/>
    <policy file="../../../tests/policy/edited.lua"/>
    <node name="server01" address="10.9.0.1" priority="1"><ssh user="root"/></node>
    <node name="server02" address="10.9.0.2" priority="2"><ssh user="root"/></node>
  </group>
</baton>
