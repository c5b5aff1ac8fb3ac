-- luacheck reads this: what a policy and the library see besides their own names.
std = "max"
max_line_length = 120
unused_args = true

local seen_by_policies = {
    "policy", "probe", "action", "hook", "group", "param",
    "exec", "http", "tcp", "sleep", "parallel", "retry", "deadline", "log", "now", "wall", "random", "secret",
    "active_unhealthy_for", "preferred_healthy_for",
    "all_clear", "all", "any", "negate", "service_down_for", "witness_delay", "within_hours",
    "set", "local_time", "parse_json", "address", "mail", "ping", "ssh",
    "script_file",
    "check", "step", "step_state", "migrating",
    "rewriter", "failover_settings", "failover_config", "to_base64", "from_base64",
}

local function closed(names)
    return { std = "lua54", read_globals = names, not_globals = { "io", "os", "debug", "load", "loadfile", "dofile",
        "coroutine", "collectgarbage", "package", "print" } }
end

-- What the C part of the modelled Windows hosts gives its Lua part.
files["tests/windows/*.lua"] = { std = "lua54", globals = { "arg" }, read_globals = { "lab_unbase64", "lab_sha256", "lab_ticks", "lab_lose", "lab_kill", "lab_counts", "lab_start_task", "lab_set_port" } }
files["lua/**/*.lua"] = closed(seen_by_policies)
files["policies/**/*.lua"] = closed { "commands", "default", "dovecot", "health", "iis", "json", "nlb", "postfix",
    "mail_checks", "remediation", "remote", "resource", "settings", "smartermail", "systemd", "windows",
    (table.unpack or unpack)(seen_by_policies) }
files["core/dry_run/trial/*.lua"] = closed(seen_by_policies)
files["tests/live/**/*.lua"] = closed(seen_by_policies)
files["tests/unit/**/*.lua"] = closed(seen_by_policies)
files["tests/policy/bad/*.lua"] = closed(seen_by_policies)
files["tests/policy/one-resource.lua"] = closed(seen_by_policies)
files["tests/policy/edited.lua"] = closed(seen_by_policies)
files["tests/policy/slow-probes.lua"] = closed(seen_by_policies)
files["tests/policy/own-*.lua"] = closed(seen_by_policies)
for _, name in ipairs { "address", "control", "probes" } do
    files["tests/bench/" .. name .. ".lua"] = closed(seen_by_policies)
end
local seen_by_scenarios = {
    "scenario", "set", "running", "at", "step", "ends", "expect",
    "crash", "hang", "recover", "crash_service", "hang_service", "recover_service", "refuse_stop", "refuse_start",
    "allow_start_stop",
    "bring_up", "bring_down", "cut", "lossy", "slow", "restore_link", "lose_share", "read_only_share", "replace_share",
    "restore_share", "jump_clock", "drift_clock", "action_fails", "action_slow", "action_lies", "action_denies",
    "action_works", "fence_fails", "fence_lies", "fence_works", "veto", "no_veto", "fill_disk", "free_disk",
    "fill_node_disk", "delay_writes", "hang_watcher", "shut_down", "crash_loop", "fail_unit", "run_outside_unit", "end_outside_unit",
    "restart_service", "upgrade_service", "hide_ports", "block_login", "occupy_ports", "fill_share",
    "lock_packages", "terminate_service", "lose_daemon", "hang_status", "uninstall_service",
    "blind_status", "blind_fence", "misdirect_fence", "delay_fence", "migrate", "local_data", "shared_data",
    "open_sessions", "idle_sessions", "busy_sessions", "download_sessions", "forked_sessions",
    "refuse_sessions",
    "close_sessions", "overload", "slow_disk", "slow_share",
    "block_mail", "defer_mail", "local_queue",
    "unplug", "plug_in", "lose_carrier", "restore_carrier",
    "lose_events",
    "close_firewall", "ban", "filter_baton", "lose_resolver", "lose_tables", "delete_mailbox",
    "rescue", "exhaust_ports", "refuse_mail", "greylist", "lose_backend", "restore_backend", "fail_check", "pass_check",
    "need_service", "connect_once", "require_unit",
    "slow_start", "slow_stop", "queue_start", "survive_stop", "survive_kill",
    "postpone", "lose_store", "restore_store", "restore_store_late",
    "replace", "action_late", "action_twice",
    "roll_back_store", "slow_service", "jam_service", "hang_disk", "refuse_login", "miss_address", "break_service", "steal_address", "release_address", "kill_daemon", "start_daemon", "failover", "failback", "drill", "fence_drill", "pause", "resume", "stop", "start", "restart", "confirm_stopped", "confirm_reset", "maintenance",
    "end_maintenance", "assume",
    "alert", "reload", "second_group", "begins", "fail_probe", "pass_probe", "command_prints", "url_answers",
    "fail_hook", "pass_hook", "slow_hook", "slow_warm_up", "probe_value", "keep",
}
files["tests/scenario/**/*.lua"] = closed(seen_by_scenarios)
files["tests/live/simulator/scenarios/*.lua"] = closed(seen_by_scenarios)
files["policies/examples/scenarios/*.lua"] = closed(seen_by_scenarios)
-- The prelude makes these names, and takes math.random from the world.
files["lua/loader/prelude.lua"] = { std = "lua54", globals = seen_by_policies, ignore = { "122/math" } }
-- The stubs define what they describe.
files["lua/types/baton.d.lua"] = { std = "lua54", globals = seen_by_policies, ignore = { "212", "241", "631" } }
files["lua/types/scenario.d.lua"] = { std = "lua54", globals = seen_by_scenarios, ignore = { "212", "241", "631" } }
exclude_files = { "build*", "tests/policy/hostile" } -- the latter are bad on purpose
