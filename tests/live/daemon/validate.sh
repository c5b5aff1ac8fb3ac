#!/bin/bash
# baton validate, and the CI recipe and the playbook of baton-scripts(7). The nodes are closed ports on the loopback
# interface.
set -u
build=$(cd "${1:?the build folder}" && pwd) || exit 2
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" jq ansible-playbook
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"
umask 022
export PATH=$build/tools/baton:$PATH BATON_SOCKET=$work/control.sock LC_ALL=C.UTF-8

print_example() { # NAME
    awk -v mark="<!-- example: file $1 -->" '$0 == mark { found = 1 } found && /^```/ { if (on++) exit; next } on' \
        "$here/../../../tools/manual/how-to/baton-scripts.7.md" |
        sed "s,baton preflight,& --config /etc/baton/baton.xml,; s,/etc/baton,$work,g" | grep ''
}
says() { grep -qE -- "$1" "$work/said.log" || fail "no '$1'"; }
passes() { "$@" </dev/null >"$work/said.log" 2>&1 || fail "fails: $*"; }
fails() { ! "$@" </dev/null >"$work/said.log" 2>&1 || fail "passes: $*"; }
is_idle() { baton reload --dry-run >/dev/null 2>&1; }
playbook() {
    ANSIBLE_LOCAL_TEMP=$work/ansible ANSIBLE_REMOTE_TEMP=$work/ansible ansible-playbook -i controller, -c local \
        -e ansible_become=false -e ansible_python_interpreter=/usr/bin/python3 "$work/git/change.yml"
}
has_unit() { baton status --json | jq -e -n --arg unit "$1" 'input | tostring | contains($unit)' >/dev/null; }

fresh_nodes
chmod 755 "$work"
cp -R "$here/../../../policies" "$work/" && chmod -R go-w "$work/policies"
sed -i '/<group/,$d' "$work/baton.xml"
cat >>"$work/baton.xml" <<'END'
  <secret name="bmc" file="bmc.secret"/>
  <group name="redis">
    <resources><address ip="127.0.0.100/8" interface="baton-none"/><unit name="redis.service" port="2" expect="220"/></resources>
    <fence kind="hook"/><policy file="redis.lua"/>
    <node name="server01" address="127.0.0.1"><ssh port="1" identity="redis.ssh-key"/></node>
    <node name="server02" address="127.0.0.2"><ssh port="1" identity="redis.ssh-key"/></node>
  </group>
</baton>
END
echo 'return policy { extends = "default" }' >"$work/redis.lua"
(umask 077 && echo secret | tee "$work/bmc.secret" >"$work/redis.ssh-key")
mkdir "$work/git" "$work/conf.d" "$work/hooks/fence.d"
printf '#!/bin/sh\nexit 1\n' >"$work/hooks/fence.d/off" && chmod +x "$work/hooks/fence.d/off"
cd "$work/git" || exit 2
revert() { cp ../baton.xml ../redis.lua .; }
revert
for name in ci.sh change.yml; do
    example=$(print_example "$name") || fail "the manual lacks $name"
    echo "$example" >"$name"
done

# ---- CI: another user, no keys, no batond ----

ci=(sh -e ci.sh)
if [ "$(id -u)" = 0 ]; then # That user may be unable to reach the build directory.
    mkdir "$work/bin" && cp "$build/tools/baton/baton" "$work/bin/" && ln -s ../lua "$work/bin/baton-lua"
    ci=(runuser -u nobody -- env PATH="$work/bin:$PATH" "${ci[@]}")
fi
passes "${ci[@]}"
says 'baton.xml: good; no batond runs here' && says '^server02 serves'
sed -i 's,file="redis.lua",file="/etc/baton/redis.lua",' baton.xml
passes baton validate baton.xml
revert && sed -i 's,<unit [^>]*>,,' baton.xml
fails "${ci[@]}" && says 'if the service dies, the service stays down'
revert && sed -i 's,</resources>,&<requir/>,' baton.xml
fails "${ci[@]}" && says 'baton.xml:[0-9]+: .*requir'
revert && sed -i 's,<fence kind="hook"/>,,' baton.xml
fails "${ci[@]}" && says 'baton.xml: good'
revert && rm redis.lua
fails "${ci[@]}" && says 'there is no .*redis.lua'

# ---- With batond ----

revert
start_daemon batond.log
wait_for is_idle || fail "batond does not start"
passes baton validate baton.xml && says 'change no group'
sed -i 's,</resources>,<unit name="cron.service"/>&,' baton.xml
passes baton validate baton.xml && says '\+ unit cron.service'
passes baton validate baton.xml --as ../baton.xml --json
jq -e '.reload.groups[0].parts.added | index("unit cron.service")' "$work/said.log" >/dev/null || fail "no change in the JSON"
! has_unit cron.service || fail "the check has changed the group"

sed 's,port="2" expect="220",,' ../baton.xml >tmp1
fails baton validate tmp1 --as ../baton.xml && says 'would be refused.*service hangs'
passes baton validate tmp1 --as ../baton.xml --force
sed 's,<baton>,&<log to="syslog"/>,' ../baton.xml >tmp1
fails baton validate tmp1 --as ../baton.xml && says 'requires a restart'
passes baton validate tmp1 --as ../baton.xml --force
sed 's,bmc.secret,missing.secret,' ../baton.xml >tmp1
fails baton validate tmp1 --as ../baton.xml --force && says 'batond: .*missing.secret'

sed -n '/<group/,/<\/group/p' ../baton.xml |
    sed -E 's,"redis","web",; s,redis.service,web.service,; s,100/8,101/8,; s,"redis\.,"../redis.,' >tmp1
passes baton validate tmp1 --as ../conf.d/web.xml && says 'web is new'
fails baton validate tmp1 --as ../web.xml --config ../baton.xml && says 'would not read'

echo 'return policy { extends = "default", transitions = { failback = false } }' >tmp1
passes baton validate tmp1 --as ../redis.lua && says '- Standby → FailingBack'
passes baton validate tmp1 --as ../new.lua && says 'only its syntax'
echo 'end' >>tmp1
fails baton validate tmp1 --as ../redis.lua && says 'redis.lua:2:'
fails baton validate tmp1 --as ../new.lua && says 'new.lua:2:'
fails baton validate tmp1 && says 'will be installed: --as'

# ---- Ansible ----

echo 'return policy { extends = "default", transitions = { failback = false } }' >redis.lua
fails playbook && says 'changed=3 .*failed=1' && says 'ssh to server01 failed' # Only its last task needs the nodes.
has_unit cron.service || fail "the playbook has not changed the group"
fails playbook && says 'ok=2 +changed=0 '
installed=$(cksum ../baton.xml ../redis.lua)
sed -i 's,</resources>,&<requir/>,' baton.xml
fails playbook && says 'requir'
revert && echo 'return policy { transitions = false }' >redis.lua
fails playbook && says 'the service stays down'
[ "$installed" = "$(cksum ../baton.xml ../redis.lua)" ] || fail "the playbook has installed a refused file"
echo "1 passed, 0 failed"
