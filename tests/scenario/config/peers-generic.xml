<?xml version="1.0" encoding="UTF-8"?>
<!-- Two peers with etcd; a systemd unit, no floating address. -->
<baton>
  <state directory="state"/>
  <control socket="control.sock"/>
  <lua directory="../../../lua"/>
  <hooks directory="../../../tests/scenario/config/hooks"/>
  <peers>
    <etcd allow-plain="yes">
      <endpoint url="http://10.9.0.201:2379"/>
      <endpoint url="http://10.9.0.202:2379"/>
      <endpoint url="http://10.9.0.203:2379"/>
    </etcd>
    <lease ttl="10s" renew="2s" stop="3s" guardian="1500ms" margin="1s"/>
  </peers>

  <group name="mail">
    <resources><unit name="licences.service"/></resources>
    <share path="/srv/mail"/>
    <gateway address="10.9.0.254"/>
    <ping-host address="10.9.0.253" port="53"/>
    <policy file="../../../policies/default.lua"/>
    <node name="server01" address="10.9.0.1" priority="1"/>
    <node name="server02" address="10.9.0.2" priority="2"/>
  </group>
</baton>
