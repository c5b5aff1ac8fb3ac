#!/bin/bash
# Tests a SmarterMail with JSON settings that writes nothing: the administrator enables failover and confirms that it
# works, and nothing on the share is replaced by older data. The name and keys of failoverConfig.json are
# assumptions, so everything must also work without that file.
# shellcheck disable=SC2317  # The parts are called by their names.
# shellcheck source=tests/live/support/windows-test
. "$(dirname "$0")/../support/windows-test" "$@"
in_parts in_use migration unknown_format given_up
hosts_start && hosts_as_version_16 && hosts_configure || exit 1
change 'lab.hurry() lab.open_ports()
    P, S = [[C:\Program Files (x86)\SmarterTools\SmarterMail\Service]], [[\\NAS01\SmarterMail]]
    share = lab.shares[S]
    function at(path) return lab.file(lab.server01, path) end
    function fill(texts) lab.fill(lab.server01, texts) end
    function domains(root) return ([[{"a.test": {"data_path": "%s\\Domains\\a.test"}}]]):format((root:gsub([[\]], [[\\]]))) end
    function set_failover(is_on)
        for _, host in pairs(lab.hosts) do
            lab.fill(host, { [P .. [[\Settings\failoverConfig.json]] ] = ([[{"NodeId": "%s", "IsEnabled": %s,
                "FailoverIPAddress": "127.0.0.100", "SharedSystemFilesPath": "\\\\NAS01\\SmarterMail\\Service\\Settings"}]])
                :format(host.name, is_on) })
        end
    end
    share.files, share.directories = {}, {}
    for _, host in pairs(lab.hosts) do
        host.files[(P .. [[\failoverConfig.xml]]):lower()] = nil
        lab.fill(host, { [P .. [[\Settings\domains.json]] ] = domains [[C:\SmarterMail]],
            [ [[C:\SmarterMail\Domains\a.test\1.grp]] ] = "old mail" })
    end'

# With --yes, the next run treats the pending manual step as done.
run() { baton "$1" mail --config "$work/baton.xml" --yes "${@:2}" </dev/null >"$work/last" 2>&1; }
stops_with() { not run "$1" "${@:3}" && printed "$2"; } # COMMAND TEXT [OPTION]
runs_until() { for _ in {1..8}; do run "$1"; printed "$2" >/dev/null && return; done; printed "$2"; } # COMMAND TEXT
has_no_xml() { is 'return at(P .. [[\failoverConfig.xml]])' nil; }

in_use() {
    change 'live = domains(S):gsub("^{", [[{"new.test": {}, ]]) fill { [S .. [[\Service\Settings\domains.json]] ] = live }'
    preflight
    ok "a pair whose failover settings can't be read is not ready" found fail share-used server02 "has not seen"
    ok "preflight says that the settings are undocumented" found ok failover-config server01 "not documented"
    ok "init refuses settings on the share that it did not copy" stops_with init 'Baton did not copy \\NAS01\SmarterMail\Service\Settings\domains.json to the share'
    ok "migrate refuses them too" stops_with migrate "Baton did not copy"
    change 'set_failover(false)'
    preflight
    ok "readable settings are checked" found fail failover-config server01 "IsEnabled false → True"
    change 'set_failover(true) local path = P .. [[\Settings\failoverConfig.json]]
        fill { [path] = (at(path):gsub([[\\Service\\Settings]], "")) }'
    preflight
    ok "the folder on the share is checked" found fail failover-config server01 'SmarterMail → \\NAS01\SmarterMail\Service'
    change 'set_failover(true)'
    hosts_configure 'failover_file=C:\Program Files (x86)\SmarterTools\SmarterMail\Service\Settings\failoverConfig.json'
    preflight
    ok "failover_file may name the settings file" found ok failover-config server01 failoverConfig.json
    ok "init finds the share in use" runs_until init "Now let batond guard"
    ok "the settings in use are still there" is 'return at(S .. [[\Service\Settings\domains.json]]) == live' true
    ok "no server was touched" changes_are ""
    ok "and no failoverConfig.xml was written" has_no_xml
}

migration() {
    change 'set_failover(false) fill { [S .. [[\Domains\a.test\1.grp]] ] = "newer mail" }'
    ok "newer mail on the share is not replaced" stops_with migrate '\\NAS01\SmarterMail\Domains\a.test\1.grp is newer'
    change 'share.files = {}'
    ok "the administrator is told before anything changes" stops_with migrate "You will be asked to turn failover on by hand"
    ok "the administrator is prompted after the last copy" runs_until migrate "On each server, turn failover on"
    ok "meanwhile SmarterMail stays stopped" is 'return lab.server01.services.MailService.status' Stopped
    ok "the output says that SmarterMail stays stopped" printed "SmarterMail stays STOPPED until you have turned"
    ok "settings that are still off are found" stops_with migrate "IsEnabled false → True"
    ok "and it still stays stopped" is 'return lab.server01.services.MailService.status' Stopped
    change 'set_failover(true)'
    ok "with failover enabled, migrate completes" runs_until migrate "Now let batond guard"
    ok "the paths are rewritten" is 'return at(S .. [[\Service\Settings\domains.json]]) == domains(S)' true
    preflight
    ok "preflight passes" all_pass
    change 'fill { [S .. [[\Domains\a.test\2.grp]] ] = "new mail" }'
    ok "an undo first asks to turn failover off" stops_with migrate "turn failover off" --undo
    change 'set_failover(false) lab.server01.denied[ [[c:\smartermail\domains\a.test\2.grp]] ] = true
        settings = at(P .. [[\Settings\failoverConfig.json]]):gsub("server01", "changed")
        fill { [P .. [[\Settings\failoverConfig.json]] ] = settings }'
    ok "a failed copy back is reported" stops_with migrate "stays STOPPED" --undo
    ok "and nothing starts from the half-restored disk" is 'return lab.server01.services.MailService.status' Stopped
    change 'lab.server01.denied = {}'
    ok "the next undo copies the mail back" run migrate --undo || cat "$work/last"
    ok "the failover settings are the administrator's" is 'return at(P .. [[\Settings\failoverConfig.json]]) == settings' true
    ok "all the mail is back" is 'return at [[C:\SmarterMail\Domains\a.test\2.grp]]' "new mail"
    ok "server01 serves" serves server01
    ok "no failoverConfig.xml was written" has_no_xml
}

unknown_format() {
    change 'fill { [P .. [[\mailconfig.xml]] ] = "<left-by-an-upgrade/>" }'
    ok "migrate asks to turn failover on" runs_until migrate "On each server, turn failover on"
    change 'fill { [ [[C:\SmarterMail\Domains\a.test\late.grp]] ] = "SmarterMail was started too early" }'
    ok "mail that came to the old disk meanwhile is found" stops_with migrate 'its own, so that is copied again'
    ok "migrate completes" runs_until migrate "Now let batond guard"
    ok "the share has the late mail" is 'return at(S .. [[\Domains\a.test\late.grp]]) ~= nil' true
    ok "server01 serves" serves server01
    change 'fill { [S .. [[\Domains\a.test\2.grp]] ] = "new mail" }'
    ok "an undo says that it can't read the failover setting" stops_with migrate "can't see whether failover is off again" --undo
    change 'share.files[(S .. [[\Service\.baton-in-use]]):lower()] = nil
        fill { [S .. [[\Service\Settings\domains.json]] ] = "{}" }'
    ok "init sees from the changes that the share is in use" stops_with init 'SmarterMail already uses the share'
    ok "... and replaces no settings there" is 'return at(S .. [[\Service\Settings\domains.json]])' '{}'
}

given_up() {
    change 'set_failover(false)'
    ok "migrate asks to turn failover on" runs_until migrate "On each server, turn failover on"
    change 'lab.server01.services.MailService.status = "Running"
        fill { [ [[C:\SmarterMail\Domains\a.test\2.grp]] ] = "mail of the next day" }'
    change 'set_failover(true)'
    ok "the newer mail is found" stops_with migrate 'SmarterMail writes to C:\SmarterMail, although'
    change 'set_failover(false)'
    ok "an undo copies nothing back from the unused share" run migrate --undo
    ok "that mail is still there" is 'return at [[C:\SmarterMail\Domains\a.test\2.grp]]' "mail of the next day"
    ok "server01 serves" serves server01
}

$part
ok "the service never ran on both" never_two
finish
