/* The table of baton's commands, with their arguments and help texts. */
#include "baton/cli/migrate_commands.h"

const char commands_program[] = "baton";
const struct command commands[] = {
    {"new", "[GROUP]", 0, 1, command_new,
     "set up failover for a Linux or Windows service, step by step",
     "Run it as root on the machine that will run batond. It asks where an option is\n"
     "missing or invalid, and changes nothing until you accept its plan. It fails\n"
     "if the service keeps data that a failover would leave behind. See also\n"
     "baton-any-service(7) and baton-smartermail(7).\n",
     "  baton new\n"
     "  baton new redis --servers 10.9.0.1,10.9.0.2 --host-keys \"$one,$two\" \\\n"
     "      --user alice --password-file secret --unit redis-server \\\n"
     "      --address 10.9.0.100 --share /srv/shared --yes\n"
     "  baton new --servers mail01,mail02 --user 'EXAMPLE\\baton'\n"},
    {"add", "[GROUP] [HOST]", 0, 2, command_add,
     "add a server, a fence, a side service or a receiver",
     "HOST becomes the last standby. First install the service there, and mount any\n"
     "shared storage. If all groups have the same servers, omit GROUP for all groups.\n"
     "Without HOST, give --fence, --unit or --notify.\n",
     "  baton add server03\n"
     "  baton add mail 10.9.0.3 --set address=10.9.1.3\n"
     "  baton add mail --fence ipmi\n"
     "  baton add mail --unit nginx --optional nginx\n"
     "  baton add --notify ops@example.org --mail-server relay.example.org\n"},
    {"accept", "GROUP WHAT…", 2, ARGS_COUNT_MAX, command_accept,
     "declare that a finding is as intended",
     "WHAT is the path, unit or port that the finding's advice names. Baton adds it\n"
     "to the setting `accepted`. A move leaves such a path behind.\n",
     "  baton accept files /var/lib/samba\n"
     "  baton accept mail backup.service certificate:993\n"},
    {"replace", "NODE [HOST]", 1, 2, command_replace,
     "replace a server by another, or accept a reinstalled one",
     "HOST takes the place and the priority of NODE in all its groups.\n"
     "Omit HOST if you have reinstalled NODE.\n"
     "If HOST is the same server at a new address, its services keep running.\n",
     "  baton replace server02 10.9.0.4\n"
     "  baton replace server02\n"},
    {"remove", "GROUP | [GROUP] NODE", 1, 2, command_remove,
     "remove a group or server, with the files Baton installed",
     "Baton shows its plan first. Removing a group does not stop its service; for\n"
     "that, run `baton stop` first. Baton first moves services off a removed server.\n"
     "If Baton can't clean a server, it prints the commands for you to run there.\n",
     "  baton remove server03\n"
     "  baton remove mail\n"},
    {"reload", "", 0, 0, command_reload,
     "reload configuration and policies, unless they have errors",
     "Refuses an edit that makes a kind of failure undetectable. Lists the changes\n"
     "that wait for the next move or restart.\n",
     "  baton reload --dry-run\n  baton reload\n"},
    {"validate", "[FILE [--as PATH]]", 0, 1, command_validate,
     "check files before you install them",
     "Needs no keys, secrets or batond. For root, a running batond adds what a\n"
     "reload would change or refuse.\n",
     "  baton validate baton.xml --strict\n"
     "  baton validate /tmp/new --as /etc/baton/mail.lua\n"},
    {"preflight", "[GROUP]", 0, 1, command_preflight,
     "check on every server that a failover would work",
     "Needs no batond. Changes nothing, except that it writes a file to the share\n"
     "and removes it again. Exits with 0 if all checks pass, 1 if one fails or can't\n"
     "run, and 2 if the configuration can't be used.\n",
     "  baton preflight\n"
     "  baton preflight mail --report report.txt\n"
     "  baton preflight --script baton-check.ps1\n"
     "  baton preflight --json | jq '.groups[].checks[] | select(.outcome != \"ok\")'\n"},
    {"status", "[GROUP]", 0, 1, command_status, "show where each group runs, and its problems",
     NULL,
     "  baton status\n"
     "  baton status mail --watch\n"
     "  baton status mail --why\n"
     "  baton status --json | jq -r '.groups[] | [.name, .active_node] | @tsv'\n"},
    {"history", "[GROUP [ID]]", 0, 2, command_history,
     "show incidents, planned work and availability",
     "Each row has the cause, what Baton did, and the outage. Give a row's ID to\n"
     "see the details. The default period is the last 30 days.\n",
     "  baton history mail --since 2h\n"
     "  baton history mail 3\n"
     "  baton history mail --node server01 --search refused\n"
     "  baton history --kind failover,blocked --since 30d --format csv > moves.csv\n"
     "  baton history --journal /var/lib/baton/journal.db --limit 20\n"},
    {"check", "[GROUP]", 0, 1, command_check,
     "print service state and failover readiness for monitoring",
     "Exits like a Nagios plugin: 0 ok, 1 warning, 2 critical, 3 unknown. With\n"
     "--format prtg, the exit code is always 0.\n",
     "  baton check\n"
     "  baton check mail --format prtg\n"
     "  baton check --format prometheus | promtool check metrics\n"},
    {"failover", "[GROUP] [--to NODE] [--wait] [--force --reason TEXT]", 1, 1, command_failover,
     "move the service to another node", NULL,
     "  baton failover mail --dry-run\n"
     "  baton failover mail --wait\n"
     "  baton failover mail --to server02 --reason \"kernel update on server01\"\n"},
    {"failback", "[GROUP]", 1, 1, command_failback,
     "move the service back to the healthy preferred node", NULL, "  baton failback mail --wait\n"},
    {"maintenance", "[GROUP] NODE --reason TEXT [--until TIME] | [GROUP] NODE --end", 1, 2,
     command_maintenance, "take one server out of service while you work on it",
     "Baton then moves nothing to the server, and starts and repairs nothing on it.\n"
     "If it is the active node, the service moves away first. If no other server\n"
     "takes over, maintenance does not begin.\n"
     "Without GROUP, maintenance covers all groups on that server.\n",
     "  baton maintenance server01 --reason \"new disks\"\n"
     "  baton maintenance mail server01 --reason \"kernel update\" --until 2h\n"
     "  baton maintenance server01 --end\n"},
    {"stop", "[GROUP]", 1, 1, command_stop, "stop the service on purpose, until `baton start`",
     "The stop raises no alarm, and survives a restart of batond. The floating\n"
     "address is removed too. Waits until the service is confirmed stopped.\n"
     "Required services, such as the daemons of a hot pair, keep running: use\n"
     "`systemctl stop` on each server, and `systemctl start` before `baton start`.\n",
     "  baton stop mail --reason \"new file server\"\n"},
    {"start", "[GROUP]", 1, 1, command_start,
     "start a stopped service, if possible where it ran last", NULL, "  baton start mail\n"},
    {"restart", "[GROUP]", 1, 1, command_restart, "restart the service on its active node",
     "Resource edits that you have loaded with `baton reload` then take effect.\n",
     "  baton restart mail --reason \"new certificate\"\n"},
    {"pause", "[GROUP]", 1, 1, command_pause,
     "suspend all moves until `baton resume`; monitoring continues", NULL,
     "  baton pause mail --reason \"storage maintenance until 6:00\"\n"},
    {"resume", "[GROUP]", 1, 1, command_resume, "end a pause, and let a blocked group try again",
     NULL, "  baton resume mail\n"},
    {"confirm-stopped", "[GROUP] NODE --reason TEXT", 2, 2, command_confirm_stopped,
     "confirm that a node is off or no longer runs the service",
     "Be certain: if the node still runs the service, the result is a split brain.\n",
     "  baton confirm-stopped mail server01 --reason \"switched off at the PDU, 3:12\"\n"},
    {"announce", "[GROUP]", 1, 1, command_announce,
     "announce the floating address on its network again",
     "Use this if a router still sends clients to the old server.\n", "  baton announce mail\n"},
    {"alert", "[GROUP] down|clear", 2, 2, command_alert,
     "report an alarm from your monitoring system, or clear it",
     "By default, Baton only records the alarm; see the setting \"alerts\" in\n"
     "baton-policy(7). Exits with 1 if Baton refuses to act because the group is\n"
     "paused, is blocked or has moved too often.\n",
     "  baton alert mail down --node server01 --reason \"port 25 does not answer\"\n"
     "  baton alert mail clear --node server01\n"},
    {"drill",
     "[GROUP] [--at TIME | --cancel | --wait] [--observe | --fence [--yes]] [--reason TEXT]", 1, 1,
     command_drill, "prove the standby: observe the service, and move it there and back",
     "Clients are interrupted three times: by a restart in place and by two moves.\n"
     "The drill stops before the moves if the service keeps data on its server, or\n"
     "reads a file that differs on the standby. It is refused if a check of\n"
     "`baton preflight` fails. A scheduled drill survives a restart of batond.\n"
     "With --observe, the drill only restarts and observes the service.\n"
     "With --fence, the first move fences the active node, which resets it or\n"
     "switches it off. Such a drill passes only if that node boots again.\n",
     "  baton drill mail --wait\n"
     "  baton drill mail --fence --wait\n"
     "  baton drill mail --at 03:00 --reason \"quarterly\"\n"
     "  baton drill mail --cancel\n"},
    {"simulate", "[CONFIG|POLICY] SCENARIO…|EVENT…", 1, ARGS_COUNT_MAX, command_simulate,
     "show what would happen after a fault, or run scenario files",
     "The simulation starts from the group's present state. If you name a CONFIG or\n"
     "POLICY file, or batond is not running, it starts from a healthy group.\n"
     "No server is contacted.\n"
     "Examples of an EVENT are `crash NODE`, `hang NODE` and `recover NODE`.\n"
     "All events are listed in baton-scenario(7).\n"
     "Exits with 1 if a scenario's expectation or a built-in safety check fails.\n",
     "  baton simulate crash server01\n"
     "  baton simulate crash server01 at 2m recover server01 --save lunch.lua\n"
     "  baton simulate begins Sun 03:00 crash server01\n"
     "  baton simulate mail.lua fail_probe server01 service\n"
     "  baton simulate /etc/baton/baton.xml scenarios/*.lua --junit report.xml\n"
     "  baton simulate /etc/baton/baton.xml lunch.lua --html lunch.html\n"},
    {"explore", "[CONFIG|POLICY]", 0, 1, command_explore,
     "search for faults that break one of Baton's promises",
     "Simulates single faults first, and then \"stories\": hours of random faults and\n"
     "commands. Faults that break a promise are saved in a scenario file.\n"
     "Needs no batond. Exits with 1 if a promise breaks, or the search is cut short.\n"
     "Raising --faults by one makes the search several hundred times longer.\n",
     "  baton explore /etc/baton/baton.xml\n"
     "  baton explore mail.lua --faults 0 --seeds 5000 --jobs 8\n"},
    {"policy check", "FILE", 1, 1, command_policy_check,
     "load a policy, warn of mistakes, and simulate failures", "Needs no batond or keys.\n",
     "  baton policy check mail.lua\n"
     "  baton policy check postfix-floating-ip.lua --set standby=cold\n"
     "  baton policy check mail.lua --config /etc/baton/baton.xml\n"},
    {"fsm", "[--conditions | --decisions | --holds | --format text|dot|svg]", 0, 0, command_fsm,
     "list the possible states of nodes and resources", "Needs no batond.\n",
     "  baton fsm\n"
     "  baton fsm --decisions\n"
     "  baton fsm --format svg > machine.svg\n"},
    {"hooks", "", 0, 0, command_hooks, "list the hooks; see also `hooks test` and `hooks retry`",
     "Needs no batond. Exits with 1 if it finds a hook that batond would not run.\n",
     "  baton hooks\n"
     "  baton hooks --json | jq -r '.events[] | select(.hooks != []) | .event'\n"},
    {"hooks retry", "[GROUP] HOOK", 2, 2, command_hooks_retry,
     "have batond run a failed hook again",
     "The hook gets the variables of the event at which it failed, but with the\n"
     "present active node. Waits for the hook, and exits with 1 if it fails again.\n",
     "  baton hooks retry mail completed.d/50-update-dns\n"
     "  baton hooks retry mail on_gain\n"},
    {"hooks test", "EVENT [NODE]", 1, 2, command_hooks_test,
     "run the hooks of an event with sample data, as batond would",
     "Prints each hook's exit code, time and output. Exits with 1 if a hook fails or\n"
     "none exists. Hooks get BATON_TEST=yes, and the shipped hooks then change\n"
     "nothing. Your own hooks make real changes unless they check that variable.\n"
     "Hooks that can't be tested harmlessly, such as a fence, need --really.\n"
     "`baton hooks test notify` sends a test message to each configured recipient.\n",
     "  baton hooks test notify\n"
     "  baton hooks test blocked\n"
     "  baton hooks test fence server02 --really\n"},
    {"token add", "NAME --role observer|operator", 1, 1, command_token_add,
     "create an access token for the web page and the API",
     "Prints the token only once: batond stores only its hash.\n",
     "  baton token add alice --role operator --expires 365d\n"
     "  baton token add prometheus --role observer --out /etc/prometheus/baton.token\n"},
    {"token list", "", 0, 0, command_token_list,
     "list the access tokens, and show the URL of the web page", NULL, "  baton token list\n"},
    {"token remove", "NAME", 1, 1, command_token_remove, "revoke a token at once", NULL,
     "  baton token remove alice\n"},
    {"backup", "FILE", 1, 1, command_backup, "save this controller's configuration, keys and state",
     NULL, "  baton backup baton.tar.gz\n"},
    {"restore", "FILE", 1, 1, command_restore, "rebuild a controller from a backup", NULL,
     "  baton restore baton.tar.gz\n"},
    {"rotate-key", "", 0, 0, command_rotate_key, "replace Baton's ssh keys, without a gap", NULL,
     "  baton rotate-key\n"},
    {"certificates", "[NAME=ADDRESS]…", 0, ARGS_COUNT_MAX, command_certificates,
     "create or renew the certificates of etcd and its clients",
     "For each NAME, Baton creates NAME.pem and NAME.key. It also creates a CA if\n"
     "there is none. Without a NAME, it renews all certificates in DIRECTORY that\n"
     "this CA signed, and keeps their keys. Copy the files to the servers.\n"
     "Needs no batond.\n",
     "  baton certificates server01=10.0.0.1 server02=10.0.0.2 server03=10.0.0.3\n"
     "  baton certificates\n"},
    COMMAND_INIT(command_run_migrate),
    COMMAND_MIGRATE(command_run_migrate),
    {"version", "", 0, 0, command_version, "print the version of baton, and of batond if it runs",
     NULL, "  baton version\n"},
};
const size_t n_commands = sizeof commands / sizeof commands[0];
