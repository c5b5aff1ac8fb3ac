<?xml version="1.0" encoding="UTF-8"?>
<!-- Two Linux guests on two Hyper-V hosts. -->
<baton>
  <state directory="state"/>
  <control socket="control.sock"/>
  <lua directory="../../../lua"/>
  <hooks directory="../../../tests/scenario/config/hooks"/>
  <secret name="hyper-v" file="secret.example"/>

  <group name="files">
    <resources>
      <address ip="10.9.0.100/24" interface="eth0"/>
      <unit name="vsftpd.service" port="21"/>
    </resources>
    <share path="/srv/files"/>
    <fence kind="hyper-v">
      <host name="hv01" address="10.9.0.11"><winrm user="baton" password="hyper-v"/></host>
      <host name="hv02" address="10.9.0.12"><winrm user="baton" password="hyper-v"/></host>
      <set node="server01" name="host" value="hv01"/>
      <set node="server02" name="host" value="hv02"/>
    </fence>
    <policy file="../../../policies/default.lua"/>
    <node name="server01" address="10.9.0.1" priority="1"><ssh user="root"/></node>
    <node name="server02" address="10.9.0.2" priority="2"><ssh user="root"/></node>
  </group>
</baton>
