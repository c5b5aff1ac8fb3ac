#include "commands.h"

#define SETUP_HELP                                                                                 \
    "Needs no batond, and refuses while one controls the group and is not paused.\n"               \
    "The steps are the policy's. What has been done is written down: a run that was\n"             \
    "stopped goes on where it was. Ends with 1 where a step fails, or waits for a\n"               \
    "person and there is no terminal.\n"                                                           \
    "\n"                                                                                           \
    "  --config FILE   of batond (/etc/baton/baton.xml)\n"                                         \
    "  --dry-run       print exactly what would change, and change nothing\n"                      \
    "  --yes           begin without asking; what a person does is still asked for\n"              \
    "  --undo          take back what was done, and bring back what came since\n"                  \
    "\n"

const struct command commands[] = {
    {"status", "[GROUP] [--watch]", "w", 0, 1, command_status,
     "who holds what, how the nodes are, what runs and why nothing moves",
     "  --watch   stay, and show what changes: drawn anew on a terminal ('q' leaves),\n"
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
     "  --to NODE       where to; without it the best fit node\n"
     "  --wait          stay until it is done, and show each step\n"
     "  --force         also to a node that is not fit; needs --reason\n"
     "  --reason TEXT   why\n"
     "\n"
     "Examples:\n"
     "  baton failover mail --wait\n"
     "  baton failover mail --to server02 --reason \"kernel update on server01\"\n"},
    {"failback", "[GROUP] [--wait]", "Wr", 1, 1, command_failback,
     "move it back to the preferred node that is fit",
     "  --wait          stay until it is done, and show each step\n"
     "  --reason TEXT   why\n"
     "\n"
     "Example:\n"
     "  baton failback mail --wait\n"},
    {"drill", "[GROUP] [--at TIME | --cancel | --wait] [--reason TEXT]", "zCWr", 1, 1,
     command_drill, "move it to the standby and back, and say what that costs the clients",
     "A planned move there and back, so that the standby is known to work. Meanwhile\n"
     "batond connects to the floating address as a client would, 40 times a second,\n"
     "and says how long it had no answer. Refused where a move would be, and where a\n"
     "check of `baton preflight` says no.\n"
     "\n"
     "  --at TIME       03:00, +2h or 2026-11-24T03:00:00Z; kept over a restart\n"
     "  --cancel        take back the one that is planned\n"
     "  --wait          stay until it is done, and show each step\n"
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
     "With a Baton on every node it strikes out a server that is gone for good.\n"
     "\n"
     "Example:\n"
     "  baton confirm-out mail server01 --reason \"switched off at the PDU, 3:12\"\n"},
    {"maintenance", "[GROUP] NODE --reason TEXT [--until TIME] | [GROUP] NODE --end", "rUQ", 2, 2,
     command_maintenance, "take one server out while you work on it",
     "It is no target then, and nothing is started or repaired there; all else goes\n"
     "on. Where it serves, the service moves away first: maintenance begins when\n"
     "another server serves, and not at all where none does.\n"
     "\n"
     "  --reason TEXT   shown in the status until it ends\n"
     "  --until TIME    it ends by itself then: 2h, 03:00 or 2026-11-24T03:00:00Z.\n"
     "                  Give it again to change the end. Without an end, Baton\n"
     "                  reminds you after 4 h and then once a day\n"
     "  --end           it is over\n"
     "\n"
     "Examples:\n"
     "  baton maintenance mail server01 --reason \"new disks\"\n"
     "  baton maintenance mail server01 --reason \"kernel update\" --until 2h\n"
     "  baton maintenance mail server01 --end\n"},
    {"announce", "[GROUP]", "", 1, 1, command_announce,
     "tell the neighbours again where the floating address is",
     "For a router that still sends clients to the server before. The shipped policies\n"
     "also do it by themselves, every few seconds.\n"
     "\n"
     "Example:\n"
     "  baton announce mail\n"},
    {"alert", "[GROUP] down|clear [--node NODE] [--reason TEXT]", "ir", 2, 2, command_alert,
     "pass on an alarm of your monitoring system, or its all-clear",
     "For a monitoring system that runs programs. What an alarm may bring about the\n"
     "policy says: out of the box nothing; see \"alerts\" in baton-policy(7). It is no\n"
     "order of an operator, and ends with 1 where the group is paused, on hold or has\n"
     "moved enough.\n"
     "\n"
     "  --node NODE     which server; without it: the service\n"
     "  --reason TEXT   what it says\n"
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
     "  --node NODE       what has to do with this server\n"
     "  --kind KIND       of rows, like grant or hold, or of moves, like failover;\n"
     "                    several with commas between\n"
     "  --search TEXT     rows that have it somewhere, in any case\n"
     "  --observations    what the probes saw, too\n"
     "  --probe PROBE     what this probe saw, and nothing else\n"
     "  --limit N         at most the N newest rows; 100 without it,\n"
     "                    5000 with --since or --until\n"
     "  --format csv      for a spreadsheet\n"
     "  --follow          stay, and show new rows as they come\n"
     "  --journal FILE    read this journal.db itself, without batond\n"
     "\n"
     "Examples:\n"
     "  baton history mail --since 2h\n"
     "  baton history mail --node server01 --search refused\n"
     "  baton history --kind failover,hold --since 30d --format csv > moves.csv\n"
     "  baton history --journal /var/lib/baton/journal.db --limit 20\n"},
    {"fsm", "[--decisions | --format text|dot|svg]", "Mm", 0, 0, command_fsm,
     "the machine that every node goes through; needs no batond",
     "  --decisions     what the group does next instead: one row for what is true now\n"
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
     "load a policy as batond does, warn of what is odd, play faults; needs no batond",
     "  --set NAME=VALUE  as <set> in the configuration would; may come again\n"
     "  --config FILE     for the nodes, addresses and settings of this configuration\n"
     "  --group GROUP     … of this group in it; else the one that names the policy\n"
     "  --lua DIRECTORY   where `require` looks\n"
     "  --faults N        so many at once, 1 to 4, in a simulated world (1)\n"
     "  --time SECONDS    stop that after so long, and say so (3)\n"
     "  --out FILE        write the scenario of what it found\n"
     "  --strict          end with 1 where there are warnings\n"
     "\n"
     "Examples:\n"
     "  baton policy check mail.lua\n"
     "  baton policy check generic-service.lua --set unit=slapd.service --set port=389\n"
     "  baton policy check mail.lua --config /etc/baton/baton.xml\n"},
    {"simulate", "CONFIG SCENARIO… [--group GROUP] [--seed N] [--all] [--junit FILE] [--html FILE]",
     "gdaxHl", 2, ARGS_WORDS_MAX, command_simulate,
     "play scenarios in virtual time, and check what they expect",
     "Needs no batond. Ends with 1 at the first expectation that does not hold.\n"
     "\n"
     "  --group GROUP     of the configuration; else its first\n"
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
     "look for faults that a policy does not survive, and write down the shortest",
     "Needs no batond. Ends with 1 where it finds one.\n"
     "\n"
     "  --group GROUP     of the configuration; else its first\n"
     "  --faults N        so many at once, 1 to 4 (2)\n"
     "  --depth N         decisions of one run that faults are tried at (64)\n"
     "  --seeds N         then so many random runs (1000)\n"
     "  --seed N          the first of them (1)\n"
     "  --jobs N          processes; else one for each core\n"
     "  --time SECONDS    stop after so long, and say so\n"
     "  --out FILE        where the scenario goes (failure.lua)\n"
     "  --verbose         print statistics after the result\n"
     "  --lua DIRECTORY   where `require` looks\n"
     "\n"
     "Examples:\n"
     "  baton explore /etc/baton/baton.xml\n"
     "  baton explore /etc/baton/baton.xml --faults 1 --seeds 100000 --jobs 8\n"},
    {"replay",
     "HISTORY --policy FILE [--config FILE] [--group GROUP] [--since TIME] [--until TIME]",
     "pcgsUle", 1, 1, command_replay,
     "say what another policy would have decided from what was observed",
     "Needs no batond. HISTORY is a journal.db, or a folder that has one. Ends with 0\n"
     "where both decide the same, 1 where they differ, 2 where it can't be replayed.\n"
     "\n"
     "  --policy FILE     the other policy\n"
     "  --config FILE     for nodes, addresses and parameters\n"
     "  --group GROUP     of the history; else its only one\n"
     "  --since TIME, --until TIME\n"
     "                    30m, 2h, 3d ago, or 2026-11-24T21:59:00Z\n"
     "  --set NAME=VALUE  as <set> in the configuration would; may come again\n"
     "  --lua DIRECTORY   where `require` looks\n"
     "\n"
     "Example:\n"
     "  baton replay /var/lib/baton --policy new.lua --config /etc/baton/baton.xml\n"},
    {"preflight", "[GROUP] [--config FILE] [--html FILE]", "cH", 0, 1, command_preflight,
     "check that all is as it must be, on every server, before it is needed",
     "Needs no batond. It looks only: nothing is changed, but that a file is written\n"
     "to the share and removed again. Ends with 0 where all is so, 1 where something\n"
     "is not or can't be found out, 2 where the configuration can't be used.\n"
     "\n"
     "  --config FILE   of batond (/etc/baton/baton.xml)\n"
     "  --html FILE     one page of it, too\n"
     "\n"
     "Examples:\n"
     "  baton preflight\n"
     "  baton preflight mail --html mail.html\n"
     "  baton preflight --json | jq '.groups[].checks[] | select(.outcome != \"ok\")'\n"},
    {"support", "FILE [GROUP] [--config FILE]", "c", 1, 2, command_support,
     "write what a report about real Windows servers needs, without names or secrets",
     "Makes the checks of `baton preflight`, and writes the versions, each question\n"
     "to a Windows server and its answer into FILE. Secrets and the contents of files\n"
     "are left out, names and addresses are replaced. Nothing is sent anywhere.\n"
     "\n"
     "  --config FILE   of batond (/etc/baton/baton.xml)\n"
     "\n"
     "Example:\n"
     "  baton support report.txt\n"},
    {"cluster", "[GROUP] [--config FILE]", "c", 0, 1, command_cluster,
     "show the servers: address, priority, role, and what runs on each",
     "The roles are those that batond says, where it runs; else those of the\n"
     "configuration. Ends with 2 where that can't be used.\n"
     "\n"
     "  --config FILE   of batond (/etc/baton/baton.xml)\n"
     "\n"
     "Examples:\n"
     "  baton cluster mail\n"
     "  baton cluster --json | jq -r '.groups[].servers[] | [.name, .role] | @tsv'\n"},
    {"hooks test", "EVENT [NODE] [--group GROUP] [--config FILE] [--really]", "gcZ", 1, 2,
     command_hooks_test, "run the hooks of an event with a sample, as batond would",
     "Each program's exit code, time and words; ends with 1 where one failed, or none\n"
     "is there. The facts say that it is a test (BATON_TEST=yes), and the ready hooks\n"
     "that change something then only look. Programs of your own are run as they are.\n"
     "Hooks that prove something, such as a fence, are run only with --really.\n"
     "\n"
     "  --group GROUP   of the configuration; else its first\n"
     "  --config FILE   of batond (/etc/baton/baton.xml)\n"
     "  --really        as if it had happened: a fence switches NODE off\n"
     "\n"
     "Examples:\n"
     "  baton hooks test hold\n"
     "  baton hooks test fence server02 --really\n"},
    {"hooks", "[--config FILE]", "c", 0, 0, command_hooks,
     "the events that programs can be run at, and which are",
     "Needs no batond. Ends with 1 where one of them would not be run.\n"
     "\n"
     "  --config FILE   of batond (/etc/baton/baton.xml)\n"
     "\n"
     "Examples:\n"
     "  baton hooks\n"
     "  baton hooks --json | jq -r '.events[] | select(.hooks != []) | .event'\n"},
    {"check", "[GROUP] [--format nagios|prtg|json]", "m", 0, 1, command_check,
     "one line for a monitoring system: is it served, and would a move go well?",
     "Ends as Nagios' plugins do: 0 ok, 1 warning, 2 critical, 3 unknown. With\n"
     "--format prtg always with 0, as the state is in the JSON.\n"
     "\n"
     "  --format nagios   one line with performance data; also without it\n"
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
     command_new, "guard a service of Linux servers: asks, sets up, checks and starts",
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
     SETUP_HELP "No copy deletes anything: what it replaced, or took from the share because the\n"
                "source had it no more, is in .baton-replaced there.\n"
                "\n"
                "  --clean         remove that, when nobody misses anything\n"
                "\n"
                "Examples:\n"
                "  baton migrate mail --dry-run\n"
                "  baton migrate mail --config /etc/baton/baton.xml\n"
                "  baton migrate mail --undo\n"},
    {"rewrite", "FILE OLD... --to NEW [--dry-run] | FILE --undo", "tqu", 1, 17, command_rewrite,
     "put a new path in the place of old ones, in one XML or JSON file",
     "Whole components of paths, in text and attributes, or strings: with either\n"
     "slash, in any case. All else in the file stays byte for byte. What is written is\n"
     "read back before it takes the file's place; the original stays as\n"
     "FILE.before-baton. Needs no batond.\n"
     "\n"
     "  --to NEW    what stands in the place of each OLD then\n"
     "  --dry-run   say how many would be, and change nothing\n"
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
     "Prints the token. It is said this once, and only its hash is kept.\n"
     "\n"
     "  --role ROLE     an observer looks, an operator acts too\n"
     "  --expires TIME  when it ends: 90d, 12h, or a date; without it never\n"
     "\n"
     "Examples:\n"
     "  baton token add alice --role operator --expires 365d\n"
     "  baton token add prometheus --role observer >/etc/prometheus/baton.token\n"},
    {"token list", "", "", 0, 0, command_token_list,
     "who has a token, and where the API and the web page are",
     "Example:\n"
     "  baton token list\n"},
    {"token remove", "NAME", "", 1, 1, command_token_remove, "take a token back, at once",
     "Example:\n"
     "  baton token remove alice\n"},
    {"version", "", "", 0, 0, command_version,
     "print the version of baton, and of batond if it runs",
     "Example:\n"
     "  baton version\n"},
    {"reload", "", "", 0, 0, command_reload,
     "load configuration, new groups and policies; on any error all stays as it was",
     "Example:\n"
     "  baton reload\n"},
};
const size_t n_commands = sizeof commands / sizeof commands[0];
