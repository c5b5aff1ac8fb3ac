<?xml version="1.0" encoding="UTF-8"?>
<!-- A configuration of batond with everything that there is. Check yours with
     batond and its option "check". Relative paths are relative to
     this file. Only <group> with its <policy> and <node>s must be there. -->
<baton>
  <!-- <daemon user="baton"/>: who batond becomes where root starts it. systemd starts it as that. -->
  <!-- The journal: who holds the baton. On a local disk, never on the share. Observations
       are removed after `keep`; moves stay for ever. -->
  <state directory="/var/lib/baton" keep="7d"/>
  <control socket="/run/baton/control.sock"/>
  <!-- The web page and the API, by https; "baton token add" lets people and programs in.
       On this machine only, if nobody says more:
       <api address="0.0.0.0" certificate="monitor.pem" key="monitor.key" client-ca="staff.pem">
         <client name="alice" role="operator"/>
       </api> -->
  <api address="127.0.0.1" port="7443"/>
  <!-- to: stderr, syslog, journald. level: debug, info, warning, alert. -->
  <log to="journald" level="info"/>
  <!-- <lua directory="/usr/local/share/baton/lua"/>: where policies look for modules -->
  <!-- <hooks directory="/etc/baton/hooks" user="nobody" deadline="10s"/> -->
  <!-- <secret name="webhook" file="/etc/baton/webhook.token"/>: a file of mode 0600 -->

  <group name="mail">
    <!-- The floating address that clients use, and the interface that it is put on. -->
    <address ip="10.9.0.100/24" interface="eth0"/>
    <share path="/srv/mail"/>
    <!-- Is the controller itself cut off? One that answers is enough. -->
    <gateway address="10.9.0.254"/>
    <witness address="10.9.0.253" port="53"/>
    <!-- <readiness every="10m"/>: how often the checks of `baton preflight` are made by batond -->
    <!-- <smartermail failover-config="failoverConfig.xml"/>: address, share and IsEnabled
         of an existing SmarterMail failover -->

    <policy file="postfix-floating-ip.lua" memory="4M" instructions="1000000">
      <set name="every" value="2"/>
      <set name="timeout" value="1"/>
    </policy>

    <!-- Priority 1 is the preferred primary. -->
    <node name="server01" address="10.9.0.1" priority="1">
      <ssh user="root"/>
    </node>
    <node name="server02" address="10.9.0.2" priority="2">
      <!-- identity, known-hosts and config name files; host is where ssh connects to, if
           that isn't the node's address. What isn't said is left to OpenSSH. -->
      <ssh user="root" port="22"/>
      <!-- A Windows node instead, on which nothing is installed:
           <winrm user="baton" password="webhook"/>
           <winrm user="baton@EXAMPLE.ORG" keytab="/etc/baton/baton.keytab" host="server02.example.org"/>
           <ssh user="baton" shell="powershell"/> -->
    </node>
  </group>
</baton>
