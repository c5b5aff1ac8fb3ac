<?xml version="1.0" encoding="UTF-8"?>
<!-- Two Windows servers and a share, by ssh: no NLB, no gateway and no ping host. -->
<baton>
  <state directory="state"/>
  <control socket="control.sock"/>
  <lua directory="../../../lua"/>
  <hooks directory="../../../tests/scenario/config/hooks"/>

  <secret name="share" file="secret.example"/>

  <group name="mail">
    <resources>
      <address ip="10.9.0.100/24" interface="Ethernet"/>
      <service name="MailService" port="25"/>
    </resources>
    <share path="\\NAS01\mail" user="NAS01\baton" password="share"/>
    <fence kind="self"/>
    <policy file="../../../policies/default.lua"/>
    <node name="server01" address="10.9.0.1" priority="1"><ssh shell="powershell" user="baton"/></node>
    <node name="server02" address="10.9.0.2" priority="2"><ssh shell="powershell" user="baton"/></node>
  </group>
</baton>
