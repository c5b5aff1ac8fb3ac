#!/bin/bash
# An error in a probe is reported once, ends with its cause, and prevents no reload, command or failover.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/../cases/common"
lab_enter systemd "$@"
lab_up records
use_own_policy <<'END'
    probes = { app = probe.custom { warn_only = true, run = function(node)
        local page = require("json").parse(node:exec { command = "cat /run/page" }.out)
        if page.fault == "global" then now = wall() end
        while page.fault == "loop" do end
        while page.fault == "leak" do page[#page + 1] = ("x"):rep(1 << 20) sleep(0.001) end
        if page.fault ~= "silence" then return page.db.length <= 500 end return nil, "no page"
    end }, tool = probe.exec { command = "/opt/tool", on = "active" } },
END
set_page() { lab_write "$1" /run/page.new <<<"$2" && lab_on "$1" mv /run/page.new /run/page; }
shows_error() { lab_baton status --json | jq -e --arg text "$1" '.groups[0].policy.error // "none" | contains($text)'; }
good='{"db": {"length": 3}}'
lab_each set_page "$good"
lab_guard fence=hook every=1
check "a reload accepts the running policy" lab_baton reload
check "a missing program is a warning" wait_for lab_headline_has "the probe tool has no result.*not found"
lab_each lab_on ln -s /bin/true /opt/tool
check "which ends with its cause" wait_for lab_headline_has "server02 is ready"

set_page server02 '{"fault": "silence"}'
check "so is a function without a result" wait_for lab_headline_has "On server02, the probe app has no result.*no page"
set_page server02 '{}'
check "a missing field is shown with its line" wait_for shows_error own.lua:7
set_page server02 "$good"
check "the error ends with its cause" wait_for shows_error none
set_page server02 '{"fault": "global"}'
check "a forgotten local is shown" wait_for shows_error own.lua:4
check "an operator can move the service" lab_baton failover --wait
set_page server02 '{"fault": "loop"}'
check "an endless loop is shown" wait_for shows_error own.lua:5
set_page server01 '{"fault": "leak"}'
check "a memory leak is reported" wait_for lab_log_has own.lua:6
lab_power_off server02
check "server01 takes over" wait_for lab_is_active server01
