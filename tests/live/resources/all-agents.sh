#!/bin/bash
# Each agent of resource-agents is either refused because it needs Pacemaker, or has meta-data that Baton can read.
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" /usr/lib/ocf/resource.d/heartbeat/Dummy
root=$(cd "$(dirname "$0")/../../.." && pwd)
work=$(mktemp -d) || exit 2
trap 'rm -rf "$work"' EXIT
passed=0 failed=0 refused=0
alone=$(sed -n 's/^local WORKS_ALONE.*"\(.*\)".*/ \1 /p' "$root/lua/resources/ocf.lua")

for agent in /usr/lib/ocf/resource.d/heartbeat/*; do
    name=${agent##*/}
    echo "<baton><lua directory=\"$root/lua\"/><group name=\"g\"><resources><ocf name=\"r\" agent=\"$name\"/></resources>
        <node name=\"server01\" address=\"10.9.0.1\"><ssh/></node><node name=\"server02\" address=\"10.9.0.2\"><ssh/></node>
        </group></baton>" >"$work/baton.xml"
    echo 'return scenario "starts" { expect.active("server01", { by = 20 }) }' >"$work/starts.lua"
    said=$("$1/tools/baton/baton" simulate "$work/baton.xml" "$work/starts.lua" 2>&1)
    if [ $? = 0 ]; then
        # Some agents contact a cloud API before they print anything, so run them without a network.
        said=$(OCF_ROOT=/usr/lib/ocf unshare --net --map-root-user timeout 20 "$agent" meta-data 2>/dev/null </dev/null |
            BATON_WITHOUT_PACEMAKER=$([[ $alone != *" $name "* ]] || echo true) AGENT=$agent \
                awk -f "$root/lua/scripts/ocf/meta_data.awk" | xargs -0 | paste -s -d ' ')
        [[ $said =~ ^[1-9][0-9]*\ [1-9][0-9]*(\ [0-9]+){3}\ *($name\ needs\ the\ parameter.*)?$ ]]
    else
        [[ $said == *"the agent $name needs Pacemaker: "* ]] && refused=$((refused + 1))
    fi && passed=$((passed + 1)) || { failed=$((failed + 1)) && echo "$name: $said"; }
done
echo "$refused agents need Pacemaker"
echo "$passed passed, $failed failed"
[ $failed = 0 ]
