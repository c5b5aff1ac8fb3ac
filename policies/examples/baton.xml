<!-- One group for each example, with the same name; see ../README.md. -->
<baton>
  <group name="failback-at-night">
    <resources><address ip="10.9.0.101/24" interface="eth0"/> <unit name="wiki.service" port="9081"/></resources>
    <policy file="failback-at-night.lua"/>
    <node name="server01" address="10.9.0.1"><ssh/></node>
    <node name="server02" address="10.9.0.2"><ssh/></node>
  </group>
  <group name="leave-for-reboot">
    <resources><address ip="10.9.0.120/24" interface="eth0"/> <unit name="tickets.service" port="9100"/></resources>
    <policy file="leave-for-reboot.lua"/>
    <node name="server01" address="10.9.0.1"><ssh/></node>
    <node name="server02" address="10.9.0.2"><ssh/></node>
  </group>
  <group name="queue-length">
    <resources><address ip="10.9.0.102/24" interface="eth0"/> <unit name="shop.service" port="9082"/></resources>
    <policy file="queue-length.lua"/>
    <node name="server01" address="10.9.0.1"><ssh/></node>
    <node name="server02" address="10.9.0.2"><ssh/></node>
  </group>
  <group name="health-page">
    <resources><address ip="10.9.0.103/24" interface="eth0"/> <unit name="api.service" port="9083"/></resources>
    <policy file="health-page.lua"/>
    <node name="server01" address="10.9.0.1"><ssh/></node>
    <node name="server02" address="10.9.0.2"><ssh/></node>
  </group>
  <group name="clean-restart-move">
    <resources><address ip="10.9.0.104/24" interface="eth0"/> <unit name="forum.service" port="9084"/></resources>
    <policy file="clean-restart-move.lua"/>
    <node name="server01" address="10.9.0.1"><ssh/></node>
    <node name="server02" address="10.9.0.2"><ssh/></node>
  </group>
  <group name="same-site">
    <resources><address ip="10.9.0.105/24" interface="eth0"/> <unit name="crm.service" port="9085"/></resources>
    <policy file="same-site.lua"/>
    <node name="server01" address="10.9.0.1"><ssh/><attribute name="site" value="north"/></node>
    <node name="server02" address="10.9.0.2"><ssh/><attribute name="site" value="south"/></node>
    <node name="server03" address="10.9.0.3"><ssh/><attribute name="site" value="north"/></node>
  </group>
  <group name="ask-webhook">
    <resources><address ip="10.9.0.106/24" interface="eth0"/> <unit name="billing.service" port="9086"/></resources>
    <policy file="ask-webhook.lua"/>
    <node name="server01" address="10.9.0.1"><ssh/></node>
    <node name="server02" address="10.9.0.2"><ssh/></node>
  </group>
  <group name="smartermail-probe">
    <resources><address ip="10.9.0.107/24"/></resources>
    <share path="\\NAS01\SmarterMail"/>
    <policy file="smartermail-probe.lua"/>
    <node name="win01" address="10.9.0.11"><ssh shell="powershell"/></node>
    <node name="win02" address="10.9.0.12"><ssh shell="powershell"/></node>
  </group>
  <group name="supervisor">
    <resources><address ip="10.9.0.108/24" interface="eth0"/> <supervisor name="worker" port="9000"/></resources>
    <policy file="../default.lua"/>
    <node name="server01" address="10.9.0.1"><ssh/></node>
    <node name="server02" address="10.9.0.2"><ssh/></node>
  </group>
  <group name="powershell-scripts">
    <resources><address ip="10.9.0.109/24" interface="Ethernet"/></resources>
    <policy file="powershell-scripts.lua"/>
    <node name="win01" address="10.9.0.11"><ssh shell="powershell"/></node>
    <node name="win02" address="10.9.0.12"><ssh shell="powershell"/></node>
  </group>
</baton>
