#include "options.h"

#include "base/names.h"
#include "base/spelling.h"
#include "base/text.h"

#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#define FLAG(member)       {OPTION_FLAG, NULL, offsetof(struct args, member), 0, 0}
#define TEXT(member, word) {OPTION_TEXT, word, offsetof(struct args, member), 0, 0}
#define LIST(member, word) {OPTION_LIST, word, offsetof(struct args, member), 0, 0}
#define NUMBER(member, word, min, max)                                                             \
    {OPTION_NUMBER, word, offsetof(struct args, member), min, max}
#define DURATION(member) {OPTION_DURATION, "DURATION", offsetof(struct args, member), 0, 0}
#define WEEK_MS          (INT64_C(7) * 86400000)
#define FIRST_ROW        256 /* lowest getopt_long code of a long option; above all characters */

const struct option_row option_rows[] = {
    {"status", "watch", FLAG(watch),
     "keep the display up to date ('q' quits);\n"
     "in a pipe, print one line for each event"},
    {"status", "details", FLAG(details), "also show resources, probes, checks and controllers"},
    {"status", "why", FLAG(why), "show only what keeps the service from moving"},
    {"status", "servers", FLAG(list_servers), "ask each server what runs there; needs no batond"},
    {"status", "config", TEXT(config, "FILE"), "with --servers: batond's configuration"},
    {"failover", "to", TEXT(to, "NODE"), "the node to move to (default: the best healthy node)"},
    {"drill", "at", TEXT(at, "TIME"), "start time, such as 03:00, +2h or 2026-11-24T03:00:00Z"},
    {"drill", "cancel", FLAG(cancel), "cancel the planned drill"},
    {"drill", "observe", FLAG(observe), "only observe the service across a restart; move nothing"},
    {"drill", "fence", FLAG(test_fence), "test the fence: RESET the active node, with no shutdown"},
    {"drill", "yes", FLAG(yes), "let --fence reset the active node without asking"},
    {"failover,failback,drill", "wait", FLAG(wait), "wait until it is done, and show each step"},
    {"failover", "force", FLAG(force),
     "move even to a node that is unhealthy or not ready, and fence\n"
     "the active node if the service can't be stopped there.\n"
     "Needs --reason"},
    {"reload", "force", FLAG(force), "reload even if Baton would then miss some failures"},
    {"failover,failback,drill,resume,stop,start,restart", "reason", TEXT(reason, "TEXT"),
     "recorded in the history"},
    {"pause", "reason", TEXT(reason, "TEXT"), "why the group is paused; shown in baton status"},
    {"confirm-stopped", "reason", TEXT(reason, "TEXT"), "how you know that the node is stopped"},
    {"confirm-stopped", "reset", FLAG(reset),
     "the node was reset: open a fence that has cut its traffic"},
    {"maintenance", "reason", TEXT(reason, "TEXT"), "what you are doing; shown in baton status"},
    {"maintenance", "until", TEXT(until, "TIME"),
     "end at TIME, such as 2h, 03:00 or 2026-11-24T03:00:00Z.\n"
     "Repeat the command to change TIME. Without --until, Baton\n"
     "reminds you after 4 h and then once a day"},
    {"maintenance", "end", FLAG(end), "end the maintenance"},
    {"failover,failback,maintenance,reload", "dry-run", FLAG(dry_run),
     "show what would happen, and change nothing"},
    {"failover,failback,maintenance,reload", "all", FLAG(all),
     "with --dry-run: also show probes, checks and steps"},
    {"alert", "node", TEXT(node, "NODE"), "the affected server (default: the active node)"},
    {"alert", "reason", TEXT(reason, "TEXT"), "the alarm's text"},

    {"history", "since", TEXT(since, "TIME"),
     "start time: 2026-11-24T21:59:00Z, or an age like 3d"},
    {"history", "until", TEXT(until, "TIME"), "end time, as for --since; a date includes its day"},
    {"history", "incidents", FLAG(incidents), "list incidents, even with --json or --limit"},
    {"history", "events", FLAG(events),
     "list individual events instead of incidents. --json and\n"
     "all options below, except --journal, imply this option"},
    {"history", "node", TEXT(node, "NODE"), "show only events about this server"},
    {"history", "kind", TEXT(kind, "KIND"), "only rows of these kinds, such as blocked,failover"},
    {"history", "search", TEXT(search, "TEXT"), "only rows that contain TEXT, ignoring case"},
    {"history", "observations", FLAG(observations), "also show the results of probes"},
    {"history", "probe", TEXT(probe, "PROBE"), "show only the results of this probe"},
    {"history", "limit", NUMBER(limit, "N", 1, 5000),
     "at most the N newest rows (default: 100;\n"
     "5000 with --since or --until)"},
    {"history", "format", TEXT(format, "text|csv"), "output format; csv is for a spreadsheet"},
    {"history", "follow", FLAG(follow), "keep showing new rows as they come"},
    {"history", "journal", TEXT(journal, "FILE"), "read this journal.db directly, without batond"},
    {"check", "format", TEXT(format, "nagios|prtg|json|prometheus"),
     "nagios: one line (default)\n"
     "prtg: for PRTG's advanced sensors\n"
     "json: level, text and advice\n"
     "prometheus: all metrics, with exit code 0"},
    {"fsm", "conditions", FLAG(conditions), "print only the rules that judge a resource's health"},
    {"fsm", "decisions", FLAG(decisions), "print the decision table: what a group does next"},
    {"fsm", "holds", FLAG(holds), "print the reasons why a move or repair may not begin"},
    {"fsm", "format", TEXT(format, "text|dot|svg"), "dot is Graphviz source; svg needs Graphviz"},

    {"policy check",
     "set",
     {OPTION_SETTING, "NAME=VALUE", 0, 0, 0},
     "give a policy setting this value; can be repeated"},
    {"policy check", "config", TEXT(config, "FILE"),
     "use this configuration's nodes, addresses and settings"},
    {"policy check", "group", TEXT(group, "GROUP"),
     "group to check (default: the one using the policy)"},
    {"policy check", "faults", NUMBER(faults, "N", 1, 4),
     "also run baton explore, with up to N faults at once"},
    {"policy check", "time", DURATION(time_ms), "time limit for --faults (default: 60 s)"},
    {"policy check", "out", TEXT(out, "FILE"), "write the failing scenario, if any, to FILE"},
    {"policy check", "all", FLAG(all), "also list the resources, probes, transitions and repairs"},
    {"policy check,validate", "strict", FLAG(strict),
     "fail on a warning, or if a dead service would stay down"},
    {"validate", "as", TEXT(as, "PATH"), "where FILE will be installed"},
    {"validate", "config", TEXT(config, "FILE"), "with --as: the main configuration file"},
    {"validate", "force", FLAG(force), "pass a valid edit that a reload would refuse"},
    {"simulate,explore,hooks test", "group", TEXT(group, "GROUP"),
     "the group (default: the first in the configuration)"},
    {"simulate", "seed", NUMBER(seed, "N", 0, INT64_MAX),
     "random seed of the simulation (default: 1)"},
    {"simulate", "all", FLAG(all), "also show probes, checks and steps"},
    {"simulate", "save", TEXT(out, "FILE"), "save the simulated events as a scenario"},
    {"simulate", "config", TEXT(config, "FILE"), "the same as CONFIG"},
    {"simulate", "junit", TEXT(junit, "FILE"), "write the results as JUnit XML"},
    {"simulate", "html", TEXT(html, "FILE"), "write an HTML page with the timeline"},
    {"explore", "faults", NUMBER(faults, "N", 0, 4), "up to N faults at once, 0 to 4 (default: 1)"},
    {"explore", "depth", NUMBER(depth, "N", 1, 10000),
     "try each fault at N different moments (default: 64)"},
    {"explore", "seeds", NUMBER(seeds, "N", 0, INT64_MAX), "play N random stories (default: 50)"},
    {"explore", "seed", NUMBER(seed, "N", 0, INT64_MAX), "seed of the first story (default: 1)"},
    {"explore", "jobs", NUMBER(jobs, "N", 1, 256), "run N processes (default: one per core)"},
    {"explore", "time", DURATION(time_ms), "time limit of the search for failing scenarios"},
    {"explore", "out", TEXT(out, "FILE"), "file for the failing scenario (default: failure.lua)"},
    {"explore", "verbose", FLAG(verbose), "print statistics after the result"},
    {"policy check,simulate,explore", "lua", TEXT(lua, "DIRECTORY"), "search path of Lua modules"},
    {"restore", "force", FLAG(force), "move aside files that differ from the backup"},
    {"restore", "yes", FLAG(yes), "also restore files outside Baton's directories"},
    {"rotate-key", "force", FLAG(force), "in a pool: all controllers have the new key"},
    {"backup,restore,rotate-key", "config", TEXT(config, "FILE"), "batond's configuration"},
    {"add,accept,replace,remove,preflight,hooks,hooks test,init,migrate", "config",
     TEXT(config, "FILE"), "batond's configuration (/etc/baton/baton.xml)"},
    {"preflight", "report", TEXT(out, "FILE"),
     "save all requests to Windows servers and their responses,\n"
     "without names or secrets. The file is not uploaded"},
    {"preflight", "script", TEXT(script, "FILE"),
     "skip the checks, and write a read-only PowerShell script\n"
     "that inspects a Windows server. Needs no configuration"},
    {"hooks test", "really", FLAG(really), "run for real: a fence hook switches NODE off"},

    {"new", "servers", TEXT(servers, "HOST,HOST"), "servers for the service, preferred first"},
    {"new,add,replace", "user", TEXT(user, "USER"),
     "the login: root, a sudo user or an administrator"},
    {"new", "ssh-port", NUMBER(ssh_port, "N", 1, 65535), "the servers' ssh port (default: 22)"},
    {"new", "winrm-port", NUMBER(winrm_port, "N", 1, 65535),
     "the WinRM port (default: 5986 or 5985)"},
    {"new,add,replace", "host-keys", TEXT(host_keys, "LIST"),
     "the servers' ssh fingerprints: SHA256:…,SHA256:…"},
    {"new,add,replace", "password-file", TEXT(password_file, "FILE"),
     "file whose first line is the password of --user"},
    {"new", "shape", TEXT(shape, "share|disk|proxy"),
     "where the service keeps its data: in a shared\n"
     "directory, on a moving disk, or nowhere (proxy)"},
    {"new,add", "unit", LIST(units, "UNIT"), "systemd unit or Windows service; repeatable"},
    {"new", "with", TEXT(with, "UNIT,UNIT"), "other units to move, or none (default: detected)"},
    {"new,add", "optional", TEXT(optional, "UNIT,UNIT"),
     "which of those units may fail without a move, or none"},
    {"new,add", "port", LIST(ports, "N"), "TCP port to probe, or none; repeat for each unit"},
    {"new,add", "page", TEXT(page, "PATH|URL"), "the web page to probe, or none"},
    {"new", "same-files", TEXT(same_files, "PATH,…|none"), "files that must match on all servers"},
    {"new", "mail-policy", TEXT(mail_policy, "hot|cold|none"),
     "hot: Postfix and Dovecot also run on standbys\n"
     "cold: only on the active server"},
    {"new", "recipient", TEXT(recipient, "ADDRESS|none"), "a real mailbox for the SMTP probe"},
    {"new", "address", TEXT(address, "IP"), "floating address for clients, or \"none\""},
    {"new", "share", TEXT(share, "DIRECTORY"), "shared data directory, or \"none\""},
    {"new", "share-user", TEXT(share_user, "USER"), "Windows share account (default: --user)"},
    {"new", "share-password-file", TEXT(share_password_file, "FILE"), "password of --share-user"},
    {"new", "device", TEXT(device, "DEVICE"), "the disk, logical volume or DRBD device"},
    {"new", "directory", TEXT(directory, "DIRECTORY"), "the mount point of --device"},
    {"new,add", "fence", LIST(fence, "FENCE"),
     "ipmi, hyper-v or an agent such as fence_pve;\n"
     "also self or arp; repeatable (default: none)"},
    {"new,add", "fence-password-file", TEXT(fence_password_file, "FILE"), "the fence's password"},
    {"new", "nlb", TEXT(nlb, "yes|no"), "Windows: set up an NLB cluster for the address"},
    {"new,add", "notify", TEXT(notify, "ADDRESS|URL|/FILE"),
     "where to send messages; /FILE has a secret URL"},
    {"new,add", "mail-server", TEXT(mail_server, "HOST"),
     "mail relay for --notify (default: localhost)"},
    {"new,add,replace",
     "set",
     {OPTION_SETTING, "NAME=VALUE", 0, 0, 0},
     "a fence setting: of HOST or the new fence, where\n"
     "NODE/NAME=VALUE is for one server"},
    {"add,accept,replace,remove", "yes", FLAG(yes), "accept the plan without being asked"},
    {"new", "take-over", FLAG(take_over), "let Baton take over a running service"},
    {"new,add", "no-observe", FLAG(no_observe), "skip the restart that finds local data"},
    {"new", "yes", FLAG(yes), "skip confirmation; does not imply --take-over"},
    {"new,add,accept,replace,remove", "dry-run", FLAG(dry_run),
     "print the plan, and change nothing"},
    {"new", "config", TEXT(config, "FILE"), "file to write or extend (/etc/baton/baton.xml)"},
    {"certificates", "out", TEXT(out, "DIRECTORY"),
     "directory of the CA and certificates (default: /etc/baton)"},
    {"token add", "role", TEXT(role, "observer|operator"),
     "an observer only reads; an operator may act"},
    {"token add", "out", TEXT(out, "FILE"), "write a new token to FILE, not to stdout"},
    {"token add", "expires", TEXT(expires, "TIME"), "expiry: 90d, 12h or a date (default: never)"},

    {"init,migrate", "dry-run", FLAG(dry_run), "print what would change, and change nothing"},
    {"init,migrate", "yes", FLAG(yes), "begin without asking; manual steps still wait for you"},
    {"init,migrate", "undo", FLAG(undo), "undo the steps, and copy back data written to the share"},
    {"migrate", "clean", FLAG(clean), "delete the migration's backup folder, .baton-replaced"},

    {NULL, "json", FLAG(json), "print JSON with stable key names"},
    {NULL, "socket", TEXT(socket, "PATH"), "default: $BATON_SOCKET, else " SOCKET_DEFAULT},
    {NULL, "help", FLAG(help), "describe the command, with examples"},
    {0},
};

bool option_applies_to(const struct option_row *row, const char *command)
{
    const char *at = row->commands;

    while (at != NULL && *at != '\0') {
        size_t len = strcspn(at, ",");

        if (strncmp(at, command, len) == 0 && command[len] == '\0') {
            return true;
        }
        at += len + (at[len] == ',');
    }
    return at == NULL;
}

const struct option_row *options_find(const char *command, const char *name)
{
    for (const struct option_row *row = option_rows; row->name != NULL; row++) {
        if (strcmp(row->name, name) == 0 && (command == NULL || option_applies_to(row, command))) {
            return row;
        }
    }
    return NULL;
}

bool option_takes_value(const char *word)
{
    const struct option_row *found;

    if (strncmp(word, "--", 2) != 0) {
        return false;
    }
    found = options_find(NULL, word + 2);
    for (const struct option_row *row = option_rows; row->name != NULL; row++) {
        found = strcmp(row->name, word + 2) == 0 && row->value.type != OPTION_FLAG ? row : found;
    }
    for (const struct option_row *row = option_rows; found == NULL && row->name != NULL; row++) {
        found = strstr(row->name, word + 2) == row->name ? row : NULL;
    }
    return found != NULL && found->value.type != OPTION_FLAG;
}

static bool parse_numeric_option(
    const struct option_row *row, int64_t *number, char *why, size_t why_size)
{
    char *end, limit[32] = "on";

    errno = 0;
    *number = strtoll(optarg, &end, 10);
    if (end != optarg && *end == '\0' && errno == 0 && *number >= row->value.min &&
        *number <= row->value.max) {
        return true;
    }
    if (row->value.max != INT64_MAX) {
        snprintf(limit, sizeof limit, "to %" PRId64, row->value.max);
    }
    snprintf(
        why, why_size, "--%s takes a number from %" PRId64 " %s", row->name, row->value.min, limit);
    return false;
}

static bool parse_duration_option(
    const struct option_row *row, int64_t *ms, char *why, size_t why_size)
{
    if (spelling_parse_duration(optarg, ms) && *ms > 0 && *ms <= WEEK_MS) {
        return true;
    }
    snprintf(
        why, why_size, "--%s takes " SPELLING_DURATION ", above 0 and up to a week", row->name);
    return false;
}

static bool parse_set_option(struct args *args, char *why, size_t why_size)
{
    char *equals = strchr(optarg, '=');

    if (args->n_sets == ARGS_SETS_MAX || equals == NULL || equals == optarg) {
        snprintf(why, why_size, "--set takes NAME=VALUE, %d times at most", ARGS_SETS_MAX);
        return false;
    }
    *equals = '\0';
    args->set[args->n_sets].name = optarg;
    args->set[args->n_sets++].value = equals + 1;
    return true;
}

static bool parse_list_option(const struct option_row *row, char *list, char *why, size_t why_size)
{
    if (strlen(list) + strlen(", ") + strlen(optarg) >= ARGS_LIST_SIZE) {
        snprintf(why, why_size, "the values of --%s are too long", row->name);
        return false;
    }
    names_append(list, ARGS_LIST_SIZE, optarg);
    return true;
}

static bool parse_option(
    const char *command, const char *name, struct args *args, char *why, size_t why_size)
{
    const struct option_row *row = options_find(command, name);
    void *member;

    if (row == NULL) {
        snprintf(why, why_size, "--%s is not an option of baton %s", name, command);
        return false;
    }
    member = (char *)args + row->value.offset;
    switch (row->value.type) {
    case OPTION_FLAG:
        *(bool *)member = true;
        break;
    case OPTION_TEXT:
        *(const char **)member = optarg;
        break;
    case OPTION_LIST:
        return parse_list_option(row, member, why, why_size);
    case OPTION_NUMBER:
        return parse_numeric_option(row, member, why, why_size);
    case OPTION_DURATION:
        return parse_duration_option(row, member, why, why_size);
    case OPTION_SETTING:
        return parse_set_option(args, why, why_size);
    }
    return true;
}

static const char *explain_getopt_error(int found)
{
    if (found == ':') {
        return "the option needs a value";
    }
    return optopt >= FIRST_ROW ? "the option takes no value" : "there is no such option";
}

bool options_parse(
    const char *command, int argc, char **argv, struct args *args, char *why, size_t why_size)
{
    struct option names[sizeof option_rows / sizeof option_rows[0]] = {0};
    int found, n = 0;

    for (int i = 0; option_rows[i].name != NULL; i++) {
        const struct option_row *row = &option_rows[i], *own = options_find(command, row->name);

        /* Commands may share an option name with different types, so prefer this command's row. */
        if ((own != NULL ? own : options_find(NULL, row->name)) == row) {
            names[n++] = (struct option){
                row->name, row->value.type == OPTION_FLAG ? no_argument : required_argument, NULL,
                FIRST_ROW + i};
        }
    }
    opterr = 0;
    while (!args->help && (found = getopt_long(argc, argv, ":h", names, NULL)) != -1) {
        if (found == '?' || found == ':') {
            snprintf(why, why_size, "%.80s: %s", argv[optind - 1], explain_getopt_error(found));
            return false;
        }
        if (!parse_option(
                command, found == 'h' ? "help" : option_rows[found - FIRST_ROW].name, args, why,
                why_size)) {
            return false;
        }
    }
    args->n_args = argc - optind;
    args->arg = argv + optind;
    return true;
}

static bool is_listed(const struct option_row *row, const char *command)
{
    return command == NULL ? row->commands == NULL
                           : row->commands != NULL && option_applies_to(row, command);
}

/* Formats an option as "--to NODE", and returns the length. */
static int format_option(const struct option_row *row, char *text, size_t size)
{
    const char *word = row->value.word;

    return snprintf(
        text, size, "--%s%s%s", row->name, word != NULL ? " " : "", word != NULL ? word : "");
}

void options_format_usage(const char *command, const char *synopsis, char *text, size_t size)
{
    snprintf(text, size, "%s", synopsis);
    for (const struct option_row *row = option_rows; row->name != NULL; row++) {
        char option[64];

        format_option(row, option, sizeof option);
        if (is_listed(row, command) && strstr(synopsis, option) == NULL) {
            text_join(text, size, " ", "[%s]", option);
        }
    }
}

void options_print_help(FILE *out, const char *command)
{
    char option[64];
    int width = 0;

    for (const struct option_row *row = option_rows; row->name != NULL; row++) {
        int len = is_listed(row, command) ? format_option(row, option, sizeof option) : 0;

        width = len > width ? len : width;
    }
    for (const struct option_row *row = option_rows; row->name != NULL; row++) {
        format_option(row, option, sizeof option);
        for (const char *line = row->help; is_listed(row, command) && *line != '\0';) {
            int len = (int)strcspn(line, "\n");

            fprintf(out, "  %-*s  %.*s\n", width, line == row->help ? option : "", len, line);
            line += len + (line[len] == '\n');
        }
    }
    if (width > 0) {
        fputc('\n', out);
    }
}
