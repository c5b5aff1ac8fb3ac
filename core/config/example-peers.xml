<?xml version="1.0" encoding="UTF-8"?>
<!-- A Baton on every node, with all settings of <peers>; example.xml has the rest. Use the same
     file on all nodes: each Baton acts as the node that is named like its machine. The manual
     page baton-peers(7) describes the setup. -->
<baton>
  <state directory="/var/lib/baton"/>
  <log to="journald" level="info"/>
  <!-- Without a line break at its end, mode 0600. -->
  <secret name="etcd-password" file="etcd.password"/>

  <!-- <peers self="server01">: if a node is not named like its machine. -->
  <peers>
    <!-- Records who owns the group. Three or five servers, if possible not the nodes. -->
    <etcd prefix="/baton" ca="ca.pem" certificate="node.pem" key="node.key"
          user="baton" password="etcd-password" allow-plain="no">
      <endpoint url="https://10.9.0.11:2379"/>
      <endpoint url="https://10.9.0.12:2379"/>
      <endpoint url="https://10.9.0.13:2379"/>
    </etcd>
    <!-- 2 × renew + stop + the longer one of guardian and watchdog-timeout + margin ≤ ttl -->
    <lease ttl="15s" renew="2s" stop="4s" guardian="2s" margin="1s"/>
    <!-- Stops the service if batond can't. The watchdog resets the machine if the guardian
         can't. enabled="no": there is no guardian, and the service runs on if batond hangs. -->
    <guardian enabled="yes" socket="/run/baton-guardian.sock"
              watchdog="/dev/watchdog" watchdog-timeout="5s"/>
    <!-- If etcd is unreachable, the service keeps running while all other nodes consent. -->
    <failsafe port="7400" ca="ca.pem" certificate="node.pem" key="node.key"/>
    <!-- For load balancers: http://NODE:7401/mail is 200 on the node that serves, else 503. -->
    <health address="0.0.0.0" port="7401"/>
  </peers>

  <group name="mail">
    <resources><address ip="10.9.0.100/24" interface="eth0"/></resources>
    <gateway address="10.9.0.254"/>
    <policy file="postfix-floating-ip.lua"/>
    <!-- No <ssh/> or <winrm/>: each node's own Baton acts there. -->
    <node name="server01" address="10.9.0.1" priority="1"/>
    <node name="server02" address="10.9.0.2" priority="2"/>
  </group>
</baton>
