#include "options.h"

#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#define FLAG(member)       {OPTION_FLAG, NULL, offsetof(struct args, member), 0, 0}
#define TEXT(member, word) {OPTION_TEXT, word, offsetof(struct args, member), 0, 0}
#define NUMBER(member, word, min, max)                                                             \
    {OPTION_NUMBER, word, offsetof(struct args, member), min, max}
#define WEEK_S    (7 * 24 * 3600)
#define FIRST_ROW 256 /* what getopt_long returns for the first row: no character */

const struct option_row option_rows[] = {
    {"status", "watch", FLAG(watch),
     "keep showing changes: redrawn on a terminal ('q' leaves),\n"
     "one line for each event in a pipe"},
    {"failover", "to", TEXT(to, "NODE"), "the target (default: the best healthy node)"},
    {"drill", "at", TEXT(at, "TIME"), "03:00, +2h or 2026-11-24T03:00:00Z; kept over a restart"},
    {"drill", "cancel", FLAG(cancel), "cancel the planned drill"},
    {"drill", "fence", FLAG(test_fence), "test the fence: the active node is RESET, not stopped"},
    {"drill", "yes", FLAG(yes), "with --fence: accept the reset without being asked"},
    {"failover,failback,drill", "wait", FLAG(wait), "wait until it is done, and show each step"},
    {"failover", "force", FLAG(force), "also to a node that is unhealthy; needs --reason"},
    {"failover,failback,drill,resume", "reason", TEXT(reason, "TEXT"), "why"},
    {"pause", "reason", TEXT(reason, "TEXT"), "shown in the status until somebody resumes"},
    {"confirm-stopped", "reason", TEXT(reason, "TEXT"), "how you know"},
    {"maintenance", "reason", TEXT(reason, "TEXT"), "shown in the status until it ends"},
    {"maintenance", "until", TEXT(until, "TIME"),
     "it ends by itself then: 2h, 03:00 or 2026-11-24T03:00:00Z.\n"
     "Give it again to change the end. Without an end, Baton\n"
     "reminds you after 4 h and then once a day"},
    {"maintenance", "end", FLAG(end), "end the maintenance"},
    {"alert", "node", TEXT(node, "NODE"), "which server; without it: the service"},
    {"alert", "reason", TEXT(reason, "TEXT"), "the alarm's text"},

    {"history", "since", TEXT(since, "TIME"), "30m, 2h, 3d ago, or 2026-11-24T21:59:00Z"},
    {"history", "until", TEXT(until, "TIME"), "a time, as for --since"},
    {"history", "node", TEXT(node, "NODE"), "only rows about this server"},
    {"history", "kind", TEXT(kind, "KIND"),
     "of rows, like grant or hold, or of moves, like failover;\n"
     "several with commas between"},
    {"history", "search", TEXT(search, "TEXT"), "only rows that contain TEXT, ignoring case"},
    {"history", "observations", FLAG(observations), "what the probes saw, too"},
    {"history", "probe", TEXT(probe, "PROBE"), "what this probe saw, and nothing else"},
    {"history", "limit", NUMBER(limit, "N", 1, 5000),
     "at most the N newest rows; 100 without it,\n"
     "5000 with --since or --until"},
    {"history", "format", TEXT(format, "text|csv"), "csv is for a spreadsheet"},
    {"history", "follow", FLAG(follow), "keep showing new rows as they come"},
    {"history", "journal", TEXT(journal, "FILE"), "read this journal.db itself, without batond"},
    {"check", "format", TEXT(format, "nagios|prtg|json"),
     "nagios: one line with performance data (default)\n"
     "prtg: for SSH Script Advanced, HTTP Data Advanced\n"
     "json: level, text and advice of each group"},
    {"fsm", "decisions", FLAG(decisions), "print the decision table: what a group does next"},
    {"fsm", "format", TEXT(format, "text|dot|svg"),
     "dot is a graph for Graphviz, which also draws svg"},

    {"policy check",
     "set",
     {OPTION_SETTING, "NAME=VALUE", 0, 0, 0},
     "as <set> in the configuration would; can be repeated"},
    {"policy check", "config", TEXT(config, "FILE"),
     "for the nodes, addresses and settings of this configuration"},
    {"policy check", "group", TEXT(group, "GROUP"),
     "the group (default: the one that names the policy)"},
    {"policy check", "faults", NUMBER(faults, "N", 1, 4),
     "simulate up to N faults at once, 1 to 4 (1)"},
    {"policy check", "time", NUMBER(time_s, "SECONDS", 1, WEEK_S),
     "time limit of the simulation (60)"},
    {"policy check", "out", TEXT(out, "FILE"), "write the scenario of what it found"},
    {"policy check", "strict", FLAG(strict), "exit with 1 if there are warnings"},
    {"simulate,explore,hooks test", "group", TEXT(group, "GROUP"),
     "the group (default: the first in the configuration)"},
    {"simulate", "seed", NUMBER(seed, "N", 0, INT64_MAX),
     "for what is random in the simulated world (1)"},
    {"simulate", "all", FLAG(all), "also the questions and probes whose answers stay the same"},
    {"simulate", "junit", TEXT(junit, "FILE"), "the verdicts as JUnit XML"},
    {"simulate", "html", TEXT(html, "FILE"), "one page with the timeline drawn"},
    {"explore", "faults", NUMBER(faults, "N", 1, 4), "up to N faults at once, 1 to 4 (2)"},
    {"explore", "depth", NUMBER(depth, "N", 1, 10000),
     "try faults at N decisions of each run (64)"},
    {"explore", "seeds", NUMBER(seeds, "N", 0, INT64_MAX), "then N random runs (1000)"},
    {"explore", "seed", NUMBER(seed, "N", 0, INT64_MAX), "seed of the first random run (1)"},
    {"explore", "jobs", NUMBER(jobs, "N", 1, 256), "processes (default: one for each core)"},
    {"explore", "time", NUMBER(time_s, "SECONDS", 1, WEEK_S), "time limit"},
    {"explore", "out", TEXT(out, "FILE"), "where the scenario goes (failure.lua)"},
    {"explore", "verbose", FLAG(verbose), "print statistics after the result"},
    {"policy check,simulate,explore", "lua", TEXT(lua, "DIRECTORY"), "where `require` looks"},
    {"preflight,restrict,support,cluster,hooks,hooks test,init,migrate", "config",
     TEXT(config, "FILE"), "batond's configuration (/etc/baton/baton.xml)"},
    {"hooks test", "really", FLAG(really), "as if it had happened: a fence switches NODE off"},

    {"new", "servers", TEXT(servers, "HOST,HOST"), "the servers, the preferred one first"},
    {"new", "user", TEXT(user, "USER"), "root, a user with sudo, or an administrator"},
    {"new", "ssh-port", NUMBER(ssh_port, "N", 1, 65535), "of the servers' sshd (22)"},
    {"new", "winrm-port", NUMBER(winrm_port, "N", 1, 65535), "of Windows servers' WinRM (5985)"},
    {"new", "host-keys", TEXT(host_keys, "LIST"), "their fingerprints: SHA256:…,SHA256:…"},
    {"new", "password-file", TEXT(password_file, "FILE"), "its first line is the user's password"},
    {"new", "shape", TEXT(shape, "share|disk|proxy"), "where the data are, or a proxy's address"},
    {"new", "unit", TEXT(unit, "UNIT"), "the systemd unit, or the Windows service"},
    {"new", "port", TEXT(port, "N"), "the TCP port to probe, or none"},
    {"new", "address", TEXT(address, "IP"), "the floating address for clients, or none"},
    {"new", "share", TEXT(share, "DIRECTORY"), "the shared directory with the data, or none"},
    {"new", "share-user", TEXT(share_user, "USER"), "Windows: who may write the share (--user)"},
    {"new", "share-password-file", TEXT(share_password_file, "FILE"), "the password of that user"},
    {"new", "device", TEXT(device, "DEVICE"), "the disk, logical volume or DRBD device"},
    {"new", "directory", TEXT(directory, "DIRECTORY"), "where that device is mounted"},
    {"new", "fence", TEXT(fence, "self|arp|none"), "a fence that needs no hardware (none)"},
    {"new", "take-over", FLAG(take_over), "Baton may take over a service that runs"},
    {"new", "yes", FLAG(yes), "accept the plan, but not --take-over"},
    {"new", "dry-run", FLAG(dry_run), "print the plan, and change nothing"},
    {"new", "config", TEXT(config, "FILE"), "to write, or to add to (/etc/baton/baton.xml)"},
    {"certificates", "out", TEXT(out, "DIRECTORY"),
     "of ca.pem, ca.key and the certificates (/etc/baton)"},
    {"token add", "role", TEXT(role, "observer|operator"),
     "an observer can read, an operator can also act"},
    {"token add", "expires", TEXT(expires, "TIME"), "90d, 12h, or a date (default: never)"},

    {"init,migrate", "dry-run", FLAG(dry_run),
     "print exactly what would change, and change nothing"},
    {"init,migrate", "yes", FLAG(yes), "begin without asking; manual steps still wait for you"},
    {"init,migrate", "undo", FLAG(undo), "undo the steps, and copy back the data written since"},
    {"migrate", "clean", FLAG(clean),
     "remove .baton-replaced, once you are sure nothing is missing"},
    {"rewrite", "to", TEXT(to, "NEW"), "the path that replaces each OLD"},
    {"rewrite", "dry-run", FLAG(dry_run), "count the paths that would change, and change nothing"},
    {"rewrite", "undo", FLAG(undo), "put the original back"},

    {NULL, "json", FLAG(json), "print JSON, whose names are stable"},
    {NULL, "socket", TEXT(socket, "PATH"), "default: $BATON_SOCKET, else " SOCKET_DEFAULT},
    {NULL, "help", FLAG(help), "what it does, with examples"},
    {0},
};

bool options_apply_to(const struct option_row *row, const char *command)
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
        if (strcmp(row->name, name) == 0 && (command == NULL || options_apply_to(row, command))) {
            return row;
        }
    }
    return NULL;
}

/* ---- Parsing ------------------------------------------------------------------------------- */

bool options_need_value(const char *word)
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

static bool parse_number(const struct option_row *row, int64_t *number, char *why, size_t why_size)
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

static bool parse_setting(struct args *args, char *why, size_t why_size)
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
    case OPTION_NUMBER:
        return parse_number(row, member, why, why_size);
    case OPTION_SETTING:
        return parse_setting(args, why, why_size);
    }
    return true;
}

bool options_parse(
    const char *command, int argc, char **argv, struct args *args, char *why, size_t why_size)
{
    struct option names[sizeof option_rows / sizeof option_rows[0]] = {0};
    int found, n = 0;

    for (int i = 0; option_rows[i].name != NULL; i++) {
        const struct option_row *row = &option_rows[i], *own = options_find(command, row->name);

        /* Two commands may have an option of one name, and only one of them with a value. */
        if ((own != NULL ? own : options_find(NULL, row->name)) == row) {
            names[n++] = (struct option){
                row->name, row->value.type == OPTION_FLAG ? no_argument : required_argument, NULL,
                FIRST_ROW + i};
        }
    }
    opterr = 0;
    while (!args->help && (found = getopt_long(argc, argv, ":h", names, NULL)) != -1) {
        if (found == '?' || found == ':') {
            snprintf(
                why, why_size, "%.80s: %s", argv[optind - 1],
                found == ':'          ? "its value is missing"
                : optopt >= FIRST_ROW ? "it takes no value"
                                      : "there is no such option");
            return false;
        }
        if (!parse_option(
                command, found == 'h' ? "help" : option_rows[found - FIRST_ROW].name, args, why,
                why_size)) {
            return false;
        }
    }
    args->n_words = argc - optind;
    args->word = argv + optind;
    return true;
}

/* ---- Help ---------------------------------------------------------------------------------- */

static bool is_listed(const struct option_row *row, const char *command)
{
    return command == NULL ? row->commands == NULL
                           : row->commands != NULL && options_apply_to(row, command);
}

/* Writes "--to NODE", and returns its length. */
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
        size_t len = strlen(text);
        char option[64];

        format_option(row, option, sizeof option);
        if (is_listed(row, command) && strstr(synopsis, option) == NULL) {
            snprintf(text + len, size - len, "%s[%s]", len > 0 ? " " : "", option);
        }
    }
}

void options_print_help(FILE *out, const char *command)
{
    const struct option_row *row;
    char option[64];
    int width = 0;

    for (row = option_rows; row->name != NULL; row++) {
        int len = is_listed(row, command) ? format_option(row, option, sizeof option) : 0;

        width = len > width ? len : width;
    }
    for (row = option_rows; row->name != NULL; row++) {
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
