<?xml version="1.0" encoding="UTF-8"?>
<baton>
  <state directory="/var/lib/baton" keep="7d"/>
  <control socket="/run/baton/control.sock"/>
  <api address="127.0.0.1" port="7443"/>
  <log to="journald" level="info"/>
  <group name="mail">
    <resources><address ip="10.9.0.100/24" interface="eth0"/></resources>
    <share path="/srv/mail"/>
    <gateway address="10.9.0.254"/>
    <ping-host address="10.9.0.253" port="53"/>
    <policy file="100" memory="4M" instructions="1000000">
      <set name="every" value="2"/>
      <set name="timeout" value="1"/>
    </policy>
    <node name="server01" address="10.9.0.1" priority="1">
      <ssh user="root"/>
    </node>
    <node name="server02" address="10.9.0.2" priority="2">
      <ssh user="root" port="22"/>
    </node>
  </group>
</baton>
