<?xml version="1.0" encoding="UTF-8"?>
<!-- An example of peer mode (batond on every node) with all settings of <peers>; example.xml has
     the rest. Use the same file on all nodes: each batond finds its own node by the host name.
     See baton-peers(7). -->
<baton>
  <state directory="/var/lib/baton"/>
  <log to="journald" level="info"/>
  <!-- The password file must have mode 0600 and no trailing newline. -->
  <secret name="etcd-password" file="etcd.password"/>

  <!-- Write <peers self="server01"> if the node's name is not its host name. -->
  <peers>
    <!-- etcd records which node owns the group. Use three or five servers, preferably not the nodes. -->
    <etcd prefix="/baton" ca="ca.pem" certificate="node.pem" key="node.key"
          user="baton" password="etcd-password" allow-plain="no">
      <endpoint url="https://10.9.0.11:2379"/>
      <endpoint url="https://10.9.0.12:2379"/>
      <endpoint url="https://10.9.0.13:2379"/>
    </etcd>
    <!-- 2 × renew + stop + the longer one of guardian and watchdog-timeout + margin ≤ ttl -->
    <lease ttl="15s" renew="2s" stop="4s" guardian="2s" margin="1s"/>
    <!-- The guardian stops the service if batond can't, and the watchdog resets the machine if the
         guardian can't. With enabled="no", the service keeps running if batond hangs. -->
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
    <!-- No <ssh/> or <winrm/>: each node's own batond runs the commands. -->
    <node name="server01" address="10.9.0.1" priority="1"/>
    <node name="server02" address="10.9.0.2" priority="2"/>
  </group>
</baton>
