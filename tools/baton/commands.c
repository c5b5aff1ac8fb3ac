#include "commands.h"

#define SETUP_HELP                                                                                 \
    "Needs no batond, and refuses while one controls the group and is not paused.\n"               \
    "The policy defines the steps. Each finished step is recorded, so a run that was\n"            \
    "stopped can be continued. Exits with 1 if a step fails, or if it waits for a\n"               \
    "person and there is no terminal.\n"                                                           \
    "\n"                                                                                           \
    "  --config FILE   batond's configuration (/etc/baton/baton.xml)\n"                            \
    "  --dry-run       print exactly what would change, and change nothing\n"                      \
    "  --yes           begin without asking; manual steps still wait for you\n"                    \
    "  --undo          undo the steps, and copy back the data written since\n"                     \
    "\n"

const struct command commands[] = {
    {"status", "[GROUP] [--watch]", "w", 0, 1, command_status,
     "show each group's holder, nodes and moves, and why it stays",
     "  --watch   keep showing changes: redrawn on a terminal ('q' leaves),\n"
     "            one line for each event in a pipe\n"
     "\n"
     "Examples:\n"
     "  baton status\n"
     "  baton status mail --watch\n"
     "  baton status --json | jq -r '.groups[] | [.name, .holder] | @tsv'\n"},
    {"why", "[GROUP]", "", 1, 1, command_why, "what blocks a failover or failback now",
     "Example:\n"
     "  baton why mail\n"},
    {"failover", "[GROUP] [--to NODE] [--wait] [--force --reason TEXT]", "tWfr", 1, 1,
     command_failover, "move the service to another node",
     "  --to NODE       the target (default: the best fit node)\n"
     "  --wait          wait until it is done, and show each step\n"
     "  --force         also to a node that is not fit; needs --reason\n"
     "  --reason TEXT   why\n"
     "\n"
     "Examples:\n"
     "  baton failover mail --wait\n"
     "  baton failover mail --to server02 --reason \"kernel update on server01\"\n"},
    {"failback", "[GROUP] [--wait]", "Wr", 1, 1, command_failback,
     "move the service back to the preferred node that is fit",
     "  --wait          wait until it is done, and show each step\n"
     "  --reason TEXT   why\n"
     "\n"
     "Example:\n"
     "  baton failback mail --wait\n"},
    {"drill", "[GROUP] [--at TIME | --cancel | --wait] [--reason TEXT]", "zCWr", 1, 1,
     command_drill, "move the service to the standby and back, and measure the outage",
     "A planned move there and back, so that the standby is known to work. Meanwhile\n"
     "batond connects to the floating address as a client would, 40 times a second,\n"
     "and reports how long it had no answer. Refused if a move would be refused, or\n"
     "if a check of `baton preflight` fails.\n"
     "\n"
     "  --at TIME       03:00, +2h or 2026-11-24T03:00:00Z; kept over a restart\n"
     "  --cancel        cancel the planned drill\n"
     "  --wait          wait until it is done, and show each step\n"
     "  --reason TEXT   why\n"
     "\n"
     "Examples:\n"
     "  baton drill mail --wait\n"
     "  baton drill mail --at 03:00 --reason \"quarterly\"\n"
     "  baton drill mail --cancel\n"},
    {"pause", "[GROUP] [--reason TEXT]", "r", 1, 1, command_pause,
     "make no move until resumed; go on observing",
     "  --reason TEXT   shown in the status until somebody resumes\n"
     "\n"
     "Example:\n"
     "  baton pause mail --reason \"storage maintenance until 6:00\"\n"},
    {"resume", "[GROUP] [--reason TEXT]", "r", 1, 1, command_resume,
     "end a pause, and clear a hold",
     "  --reason TEXT   why\n"
     "\n"
     "Example:\n"
     "  baton resume mail\n"},
    {"confirm-out", "[GROUP] NODE --reason TEXT", "r", 2, 2, command_confirm_out,
     "confirm that a node is off and does not serve",
     "Be sure of it: if the node does serve, two will. The reason is recorded.\n"
     "With a Baton on every node it writes off a server that is gone for good.\n"
     "\n"
     "Example:\n"
     "  baton confirm-out mail server01 --reason \"switched off at the PDU, 3:12\"\n"},
    {"maintenance", "[GROUP] NODE --reason TEXT [--until TIME] | [GROUP] NODE --end", "rUQ", 2, 2,
     command_maintenance, "take one server out while you work on it",
     "The server is then no target, and Baton starts and repairs nothing there.\n"
     "If it serves, the service moves away first: maintenance begins when another\n"
     "server serves. If none takes over, maintenance does not begin.\n"
     "\n"
     "  --reason TEXT   shown in the status until it ends\n"
     "  --until TIME    it ends by itself then: 2h, 03:00 or 2026-11-24T03:00:00Z.\n"
     "                  Give it again to change the end. Without an end, Baton\n"
     "                  reminds you after 4 h and then once a day\n"
     "  --end           end the maintenance\n"
     "\n"
     "Examples:\n"
     "  baton maintenance mail server01 --reason \"new disks\"\n"
     "  baton maintenance mail server01 --reason \"kernel update\" --until 2h\n"
     "  baton maintenance mail server01 --end\n"},
    {"announce", "[GROUP]", "", 1, 1, command_announce,
     "announce the floating address on its network again",
     "For a router that still sends clients to the old server. The shipped policies\n"
     "also do it by themselves, every few seconds.\n"
     "\n"
     "Example:\n"
     "  baton announce mail\n"},
    {"alert", "[GROUP] down|clear [--node NODE] [--reason TEXT]", "ir", 2, 2, command_alert,
     "pass on an alarm of your monitoring system, or its all-clear",
     "For a monitoring system that runs programs. The policy decides what an alarm\n"
     "may cause: by default nothing; see \"alerts\" in baton-policy(7). An alarm is not\n"
     "an operator's order. Exits with 1 if the group is paused, is on hold or has\n"
     "moved too often.\n"
     "\n"
     "  --node NODE     which server; without it: the service\n"
     "  --reason TEXT   the alarm's text\n"
     "\n"
     "Examples:\n"
     "  baton alert mail down --node server01 --reason \"port 25 does not answer\"\n"
     "  baton alert mail clear --node server01\n"},
    {"history",
     "[GROUP] [--since TIME] [--until TIME] [--node NODE] [--kind KIND] [--search TEXT] "
     "[--probe PROBE] [--observations] [--limit N] [--format text|csv] [--follow]",
     "snoFjUiKybm", 0, 1, command_history, "what happened, from the journal",
     "  --since TIME, --until TIME\n"
     "                    30m, 2h, 3d ago, or 2026-11-24T21:59:00Z\n"
     "  --node NODE       only rows about this server\n"
     "  --kind KIND       of rows, like grant or hold, or of moves, like failover;\n"
     "                    several with commas between\n"
     "  --search TEXT     only rows that contain TEXT, ignoring case\n"
     "  --observations    what the probes saw, too\n"
     "  --probe PROBE     what this probe saw, and nothing else\n"
     "  --limit N         at most the N newest rows; 100 without it,\n"
     "                    5000 with --since or --until\n"
     "  --format csv      for a spreadsheet\n"
     "  --follow          keep showing new rows as they come\n"
     "  --journal FILE    read this journal.db itself, without batond\n"
     "\n"
     "Examples:\n"
     "  baton history mail --since 2h\n"
     "  baton history mail --node server01 --search refused\n"
     "  baton history --kind failover,hold --since 30d --format csv > moves.csv\n"
     "  baton history --journal /var/lib/baton/journal.db --limit 20\n"},
    {"fsm", "[--decisions | --format text|dot|svg]", "Mm", 0, 0, command_fsm,
     "print the state machine of a node; needs no batond",
     "  --decisions     print the decision table instead: what a group does next\n"
     "  --format dot    a graph for Graphviz; svg is drawn by it\n"
     "\n"
     "Examples:\n"
     "  baton fsm\n"
     "  baton fsm --decisions\n"
     "  baton fsm --format svg > machine.svg\n"},
    {"policy check",
     "FILE [--set NAME=VALUE]… [--config FILE] [--group GROUP] [--lua DIRECTORY] [--faults N] "
     "[--time SECONDS] [--out FILE] [--strict]",
     "cglekTOR", 1, 1, command_policy_check,
     "load a policy, warn of likely mistakes, and simulate faults",
     "Needs no batond.\n"
     "\n"
     "  --set NAME=VALUE  as <set> in the configuration would; can be repeated\n"
     "  --config FILE     for the nodes, addresses and settings of this configuration\n"
     "  --group GROUP     the group (default: the one that names the policy)\n"
     "  --lua DIRECTORY   where `require` looks\n"
     "  --faults N        simulate up to N faults at once, 1 to 4 (1)\n"
     "  --time SECONDS    time limit of the simulation (3)\n"
     "  --out FILE        write the scenario of what it found\n"
     "  --strict          exit with 1 if there are warnings\n"
     "\n"
     "Examples:\n"
     "  baton policy check mail.lua\n"
     "  baton policy check generic-service.lua --set unit=slapd.service --set port=389\n"
     "  baton policy check mail.lua --config /etc/baton/baton.xml\n"},
    {"simulate", "CONFIG SCENARIO… [--group GROUP] [--seed N] [--all] [--junit FILE] [--html FILE]",
     "gdaxHl", 2, ARGS_WORDS_MAX, command_simulate,
     "play scenarios in virtual time, and check what they expect",
     "Needs no batond. Exits with 1 at the first expectation that fails.\n"
     "\n"
     "  --group GROUP     the group (default: the first in the configuration)\n"
     "  --seed N          for what is random in the simulated world (1)\n"
     "  --all             also the questions and probes whose answers stay the same\n"
     "  --junit FILE      the verdicts as JUnit XML\n"
     "  --html FILE       one page with the timeline drawn\n"
     "  --lua DIRECTORY   where `require` looks\n"
     "\n"
     "Examples:\n"
     "  baton simulate /etc/baton/baton.xml lunch.lua\n"
     "  baton simulate /etc/baton/baton.xml scenarios/*.lua --junit report.xml\n"
     "  baton simulate /etc/baton/baton.xml lunch.lua --html lunch.html\n"},
    {"explore",
     "CONFIG [--group GROUP] [--faults N] [--depth N] [--seeds N] [--jobs N] [--time SECONDS] "
     "[--out FILE] [--verbose]",
     "gkDNPTOdlv", 1, 1, command_explore,
     "find the shortest run of faults that a policy does not survive",
     "Needs no batond. Exits with 1 if it finds such faults.\n"
     "\n"
     "  --group GROUP     the group (default: the first in the configuration)\n"
     "  --faults N        up to N faults at once, 1 to 4 (2)\n"
     "  --depth N         try faults at N decisions of each run (64)\n"
     "  --seeds N         then N random runs (1000)\n"
     "  --seed N          seed of the first random run (1)\n"
     "  --jobs N          processes (default: one for each core)\n"
     "  --time SECONDS    time limit\n"
     "  --out FILE        where the scenario goes (failure.lua)\n"
     "  --verbose         print statistics after the result\n"
     "  --lua DIRECTORY   where `require` looks\n"
     "\n"
     "Examples:\n"
     "  baton explore /etc/baton/baton.xml\n"
     "  baton explore /etc/baton/baton.xml --faults 1 --seeds 100000 --jobs 8\n"},
    {"preflight", "[GROUP] [--config FILE]", "c", 0, 1, command_preflight,
     "check on every server that a failover would work",
     "Needs no batond. Changes nothing, except that it writes a file to the share\n"
     "and removes it again. Exits with 0 if all checks pass, 1 if one fails or can't\n"
     "be made, 2 if the configuration can't be used.\n"
     "\n"
     "  --config FILE   batond's configuration (/etc/baton/baton.xml)\n"
     "\n"
     "Examples:\n"
     "  baton preflight\n"
     "  baton preflight mail\n"
     "  baton preflight --json | jq '.groups[].checks[] | select(.outcome != \"ok\")'\n"},
    {"support", "FILE [GROUP] [--config FILE]", "c", 1, 2, command_support,
     "write a report about Windows servers, without names or secrets",
     "Makes the checks of `baton preflight`, and writes the versions, each question\n"
     "to a Windows server and its answer into FILE. Secrets and the contents of files\n"
     "are left out, names and addresses are replaced. Nothing is sent anywhere.\n"
     "\n"
     "  --config FILE   batond's configuration (/etc/baton/baton.xml)\n"
     "\n"
     "Example:\n"
     "  baton support report.txt\n"},
    {"cluster", "[GROUP] [--config FILE]", "c", 0, 1, command_cluster,
     "show the servers: address, priority, role, and what runs on each",
     "The roles come from batond if it runs, otherwise from the configuration.\n"
     "Exits with 2 if the configuration can't be used.\n"
     "\n"
     "  --config FILE   batond's configuration (/etc/baton/baton.xml)\n"
     "\n"
     "Examples:\n"
     "  baton cluster mail\n"
     "  baton cluster --json | jq -r '.groups[].servers[] | [.name, .role] | @tsv'\n"},
    {"hooks test", "EVENT [NODE] [--group GROUP] [--config FILE] [--really]", "gcZ", 1, 2,
     command_hooks_test, "run the hooks of an event with a sample, as batond would",
     "Prints each hook's exit code, time and output. Exits with 1 if one fails or\n"
     "there is none. Hooks get BATON_TEST=yes, and the shipped hooks then change\n"
     "nothing. Your own programs are run as they are.\n"
     "Hooks that prove something, such as a fence, are run only with --really.\n"
     "\n"
     "  --group GROUP   the group (default: the first in the configuration)\n"
     "  --config FILE   batond's configuration (/etc/baton/baton.xml)\n"
     "  --really        as if it had happened: a fence switches NODE off\n"
     "\n"
     "Examples:\n"
     "  baton hooks test hold\n"
     "  baton hooks test fence server02 --really\n"},
    {"hooks", "[--config FILE]", "c", 0, 0, command_hooks,
     "list the events, and the hooks that run at each",
     "Needs no batond. Exits with 1 if a hook would not be run.\n"
     "\n"
     "  --config FILE   batond's configuration (/etc/baton/baton.xml)\n"
     "\n"
     "Examples:\n"
     "  baton hooks\n"
     "  baton hooks --json | jq -r '.events[] | select(.hooks != []) | .event'\n"},
    {"check", "[GROUP] [--format nagios|prtg|json]", "m", 0, 1, command_check,
     "one line for monitoring: is it served, and would a move work?",
     "Exits like a Nagios plugin: 0 ok, 1 warning, 2 critical, 3 unknown. With\n"
     "--format prtg always with 0, as the state is in the JSON.\n"
     "\n"
     "  --format nagios   one line with performance data (default)\n"
     "  --format prtg     JSON for PRTG's SSH Script Advanced and HTTP Data Advanced\n"
     "  --format json     level, text and advice of each group\n"
     "\n"
     "Examples:\n"
     "  baton check\n"
     "  baton check mail --format prtg\n"},
    {"metrics", "", "", 0, 0, command_metrics, "print all metrics in Prometheus' text format",
     "Examples:\n"
     "  baton metrics | promtool check metrics\n"
     "  baton metrics | sponge /var/lib/prometheus/node-exporter/baton.prom\n"},
    {"new", "[GROUP] [--servers HOST,HOST] [--unit UNIT] [--address IP] …", "0123456789cqY", 0, 1,
     command_new, "guard a service of Linux servers: ask, set up, check and start",
     "Run it as root on the machine for batond. It asks what no option answers, and\n"
     "changes nothing until you accept its plan. The guide: man baton-any-service\n"
     "\n"
     "  --servers HOST,HOST   the servers, the preferred one first\n"
     "  --user USER           who logs in now: root, or a user with sudo\n"
     "  --ssh-port N          of the servers' sshd (22)\n"
     "  --host-keys LIST      their fingerprints: SHA256:…,SHA256:…\n"
     "  --password-file FILE  its first line is the user's password for ssh and sudo\n"
     "  --unit UNIT           the service's systemd unit\n"
     "  --port N              the TCP port to probe, or none\n"
     "  --address IP          the floating address for clients, or none\n"
     "  --share DIRECTORY     the shared directory with the data, or none\n"
     "  --take-over           Baton may take over a service that runs\n"
     "  --yes                 accept the plan; it does not answer for --take-over\n"
     "  --dry-run             print the plan, and change nothing\n"
     "  --config FILE         to write, or to add to (/etc/baton/baton.xml)\n"
     "\n"
     "Examples:\n"
     "  baton new\n"
     "  baton new redis --servers 10.9.0.1,10.9.0.2 --host-keys \"$one,$two\" \\\n"
     "      --user alice --password-file secret --unit redis-server \\\n"
     "      --address 10.9.0.100 --share /srv/shared --yes\n"},
    {"init", "[GROUP] [--config FILE] [--dry-run] [--yes] [--undo]", "cqYu", 1, 1, command_init,
     "prepare the servers of a fresh installation, step by step",
     SETUP_HELP "Examples:\n"
                "  baton init mail --dry-run\n"
                "  baton init mail\n"},
    {"migrate", "[GROUP] [--config FILE] [--dry-run] [--yes] [--undo] [--clean]", "cqYuA", 1, 1,
     command_migrate, "bring an existing installation onto the share, step by step",
     SETUP_HELP "No copy deletes anything: files that it replaced, or took off the share because\n"
                "the source no longer had them, are kept in .baton-replaced on the share.\n"
                "\n"
                "  --clean         remove .baton-replaced, once you are sure nothing is missing\n"
                "\n"
                "Examples:\n"
                "  baton migrate mail --dry-run\n"
                "  baton migrate mail --config /etc/baton/baton.xml\n"
                "  baton migrate mail --undo\n"},
    {"rewrite", "FILE OLD... --to NEW [--dry-run] | FILE --undo", "tqu", 1, 17, command_rewrite,
     "replace old paths with a new one, in one XML or JSON file",
     "Matches whole path components in XML text, attributes and JSON strings, with\n"
     "either slash, ignoring case. The rest of the file is unchanged. The new file is\n"
     "verified before it replaces the original, which is kept as\n"
     "FILE.before-baton. Needs no batond.\n"
     "\n"
     "  --to NEW    the path that replaces each OLD\n"
     "  --dry-run   count the paths that would change, and change nothing\n"
     "  --undo      put the original back\n"
     "\n"
     "Examples:\n"
     "  baton rewrite domainlist.xml 'C:\\SmarterMail' --to '\\\\NAS01\\SmarterMail'\n"
     "  baton rewrite domainlist.xml --undo\n"},
    {"certificates", "[NAME=ADDRESS]… [--out DIRECTORY]", "O", 0, ARGS_WORDS_MAX,
     command_certificates, "make or renew the certificates of the peers and their etcd",
     "With names it makes NAME.pem and NAME.key for each server, and a CA if there is\n"
     "none. Without names it renews all certificates of that CA in the directory, and\n"
     "keeps their keys. You copy the files to the servers. Needs no batond.\n"
     "\n"
     "  --out DIRECTORY   of ca.pem, ca.key and the certificates (/etc/baton)\n"
     "\n"
     "Examples:\n"
     "  baton certificates server01=10.0.0.1 server02=10.0.0.2 server03=10.0.0.3\n"
     "  baton certificates\n"},
    {"token add", "NAME --role observer|operator [--expires 90d]", "LE", 1, 1, command_token_add,
     "let a person or program use the web page and the API",
     "Prints the token, this once only: batond keeps only its hash.\n"
     "\n"
     "  --role ROLE     an observer can read, an operator can also act\n"
     "  --expires TIME  when it expires: 90d, 12h, or a date (default: never)\n"
     "\n"
     "Examples:\n"
     "  baton token add alice --role operator --expires 365d\n"
     "  baton token add prometheus --role observer >/etc/prometheus/baton.token\n"},
    {"token list", "", "", 0, 0, command_token_list,
     "who has a token, and where the API and the web page are",
     "Example:\n"
     "  baton token list\n"},
    {"token remove", "NAME", "", 1, 1, command_token_remove, "revoke a token at once",
     "Example:\n"
     "  baton token remove alice\n"},
    {"version", "", "", 0, 0, command_version,
     "print the version of baton, and of batond if it runs",
     "Example:\n"
     "  baton version\n"},
    {"reload", "", "", 0, 0, command_reload,
     "load configuration and policies again; an error changes nothing",
     "Example:\n"
     "  baton reload\n"},
};
const size_t n_commands = sizeof commands / sizeof commands[0];
