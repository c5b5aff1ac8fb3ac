<baton><api address="::1" port="1" certificate="100" key="100" client-ca="100"><client name="alice" role="operator"/></api>
<secret name="s" file="100"/><hooks directory="/" user="root" deadline="5s"/><lua directory="/"/><log to="syslog" level="debug"/>
<group name="mail"><resources><address ip="fd00::100/64" interface="eth0"/></resources><ping-host address="fd00::1" port="53"/><fencing-tokens directory="C:\B"/><readiness every="1h"/>
<policy file="100"><set name="a" value="&amp;"/></policy>
<node name="server01" address="fd00::1" priority="1"><winrm user="b@EXAMPLE.ORG" keytab="100" host="s.example.org" ca="100"/></node>
<node name="server02" address="10.0.0.2" priority="2"><winrm user="b" password="s" auth="basic" fingerprint="AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB:AB"/></node></group></baton>
