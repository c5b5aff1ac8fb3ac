<?xml version="1.0" encoding="UTF-8"?>
<!-- The set-up of baton-smartermail(7) with all its defaults, and self-fencing. -->
<baton>
  <state directory="state"/>
  <control socket="control.sock"/>
  <lua directory="../../../lua"/>
  <hooks directory="../../../tests/scenario/config/hooks"/>

  <secret name="windows" file="secret.example"/>

  <group name="mail">
    <resources><address ip="10.9.0.100/24"/></resources>
    <share path="\\NAS01\SmarterMail" user="NAS01\baton" password="windows"/>
    <gateway address="10.9.0.254"/>
    <fence kind="self"/>
    <policy file="../../../policies/smartermail-nlb.lua"/>
    <node name="server01" address="10.9.0.1" priority="1"><winrm user="baton" password="windows"/></node>
    <node name="server02" address="10.9.0.2" priority="2"><winrm user="baton" password="windows"/></node>
  </group>
</baton>
