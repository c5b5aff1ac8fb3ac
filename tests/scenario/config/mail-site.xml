<?xml version="1.0" encoding="UTF-8"?>
<!-- A mail site of seven units: a database, a cache, a milter, the mail policy's two, and optional webmail. -->
<baton>
  <lua directory="../../../lua"/>
  <hooks directory="../../../tests/scenario/config/hooks"/>
  <group name="mail">
    <resources>
      <address ip="10.9.0.100/24"/>
      <unit name="mariadb.service" port="3306" listen="local"/>
      <unit name="redis-server.service" port="6379" listen="local"/>
      <unit name="rspamd.service" port="11332" listen="local"/>
      <unit name="php-fpm.service" optional="true"/>
      <unit name="nginx.service" port="443" page="/" optional="true"/>
    </resources>
    <share path="/srv/mail"/>
    <gateway address="10.9.0.254"/>
    <fence kind="hook"/>
    <policy file="../../../policies/postfix-floating-ip.lua">
      <set name="standby" value="cold"/>
    </policy>
    <node name="server01" address="10.9.0.1"><ssh/></node>
    <node name="server02" address="10.9.0.2"><ssh/></node>
  </group>
</baton>
