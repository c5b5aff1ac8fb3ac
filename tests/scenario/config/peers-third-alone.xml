<?xml version="1.0" encoding="UTF-8"?>
<!-- Two peers, with failsafe. The only member of etcd is on a third machine. -->
<baton>
  <state directory="state"/>
  <control socket="control.sock"/>
  <lua directory="../../../lua"/>
  <hooks directory="../../../tests/scenario/config/hooks"/>
  <peers>
    <etcd allow-plain="yes">
      <endpoint url="http://10.9.0.3:2379"/>
    </etcd>
    <lease ttl="10s" renew="2s" stop="3s" guardian="1500ms" margin="1s"/>
    <failsafe ca="ca.pem" certificate="node.pem" key="node.key"/>
  </peers>

  <group name="mail">
    <resources><address ip="10.9.0.100/24" interface="eth0"/></resources>
    <share path="/srv/mail"/>
    <gateway address="10.9.0.254"/>
    <ping-host address="10.9.0.253" port="53"/>
    <policy file="../../../policies/postfix-floating-ip.lua">
      <set name="standby" value="hot"/>
    </policy>
    <node name="server01" address="10.9.0.1" priority="1"/>
    <node name="server02" address="10.9.0.2" priority="2"/>
  </group>
</baton>
