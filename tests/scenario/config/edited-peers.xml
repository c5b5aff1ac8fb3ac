<?xml version="1.0" encoding="UTF-8"?>
<!-- Resources that a scenario edits, with peers. -->
<baton>
  <state directory="state"/>
  <control socket="control.sock"/>
  <lua directory="../../../lua"/>
  <hooks directory="../../../tests/scenario/config/hooks"/>
  <peers>
    <etcd allow-plain="yes"><endpoint url="http://10.9.0.201:2379"/></etcd>
  </peers>

  <group name="db">
    <share path="/srv/db"/>
    <gateway address="10.9.0.254"/>
    <policy file="../../../tests/policy/edited.lua"/>
    <node name="server01" address="10.9.0.1" priority="1"/>
    <node name="server02" address="10.9.0.2" priority="2"/>
  </group>
</baton>
