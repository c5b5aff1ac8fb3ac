#!/bin/bash
# A group loads only the modules that it needs. A function of the policy may still be the first to use a public module.
# shellcheck source=tests/scenario/cases/common
. "$(dirname "$0")/common"

RESOURCES="<unit name='db.service' port='5432'/>"
modules=$(sed -n '/^local PUBLIC/,/}/p' "$root/lua/loader/policy_loader.lua" | grep -o '"[a-z_]*"' | tr -d '"')
[ -n "$modules" ] || fail "policy_loader.lua lists no public modules"

for form in '%s' '_G.%s' 'require "%s"' 'require [[%s]]'; do
    # shellcheck disable=SC2059,SC2086  # the format is applied to each module
    configure - <<END
local function use_modules()
    local modules = { $(printf "$form, " $modules) }
    return true, #modules .. " modules were found"
end
return policy { probes = { own = probe.custom { run = use_modules } } }
END
    simulate >/dev/null <<'END' || fail "$form: $(tail timeline)"
return scenario "a probe uses all public modules" {
    expect.logged "modules were found",
    expect.serves("server01", { from = 20, to = 30 }),
}
END
done
