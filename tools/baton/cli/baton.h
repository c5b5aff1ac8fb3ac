/* baton, the command line: what its files share.
 *
 * main.c reads the arguments and picks the command; each command is one function. Text
 * is for people; `--json` is stable and what scripts read. Exit codes: 0 done, 1 refused
 * or not true, 2 usage, 3 can't reach the daemon.
 */
#ifndef BATON_CLI_BATON_H
#define BATON_CLI_BATON_H

#include "api/datetime.h"
#include "base/date.h"
#include "base/text_json.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/types.h>

enum {
    BATON_DONE = 0,
    BATON_NO = 1,
    BATON_USAGE = 2,
    BATON_UNREACHABLE = 3,
    BATON_INTERRUPTED = 130 /* as a shell says it of SIGINT */
};

#define SOCKET_DEFAULT "/run/baton/control.sock"

#define ARGS_SETS_MAX  64
#define ARGS_WORDS_MAX 4096

struct args {
    char **argv;        /* the whole command line */
    const char *socket; /* never NULL: given, of the environment, or SOCKET_DEFAULT */
    bool json, watch, wait, force, observations, follow, all, strict, dry_run, yes, undo, clean;
    bool cancel, really, decisions, end, test_fence;
    bool verbose, help;
    const char *to, *reason, *since, *until, *journal, *format, *config, *lua, *group;
    const char *junit, *html, *out, *role, *expires;
    const char *node, *kind, *search, *probe, *at;
    int64_t limit; /* 0: not given, as the others here */
    int64_t seed, faults, depth, seeds, jobs, time_s;
    const char *servers, *user, *host_keys, *password_file, *unit, *port, *address, *share, *fence;
    const char *shape, *device, *directory;
    const char *share_user, *share_password_file;
    int64_t ssh_port, winrm_port;
    bool take_over;
    int n_sets;
    struct {
        const char *name, *value;
    } set[ARGS_SETS_MAX];
    int n_words;
    char **word;   /* what is not an option: GROUP, NODE, FILE */
    bool of_group; /* the first word is a GROUP */
};

/* ---- commands, one file each or a few alike ------------------------------------------- */

int command_status(const struct args *args);
int command_why(const struct args *args);
int command_failover(const struct args *args);
int command_failback(const struct args *args);
int command_drill(const struct args *args);
int command_pause(const struct args *args);
int command_resume(const struct args *args);
int command_confirm_stopped(const struct args *args);
int command_announce(const struct args *args);
int command_maintenance(const struct args *args);
int command_version(const struct args *args);
int command_reload(const struct args *args);
int command_history(const struct args *args);
int command_fsm(const struct args *args);
int command_policy_check(const struct args *args);
int command_simulate(const struct args *args);
int command_explore(const struct args *args);
int command_new(const struct args *args);
int command_init(const struct args *args);
int command_migrate(const struct args *args);
int command_rewrite(const struct args *args);
int command_preflight(const struct args *args);
int command_restrict(const struct args *args);
int command_support(const struct args *args);
int command_cluster(const struct args *args);
int command_certificates(const struct args *args);
int command_token_add(const struct args *args);
int command_token_remove(const struct args *args);
int command_token_list(const struct args *args);
int command_hooks(const struct args *args);
int command_hooks_test(const struct args *args);
int command_check(const struct args *args); /* its exit codes are those of Nagios' plugins */
int command_metrics(const struct args *args);
int command_alert(const struct args *args);

void alerts_print(FILE *out, const json_t *group); /* monitoring.c: the last one, if any */

int status_watch(const struct args *args);          /* watch.c */
void status_print(FILE *out, const json_t *status); /* status.c: an answer to "status" */
int status_headline(const struct args *args);       /* asks for it, and prints it; the exit code */
void status_print_reasons(FILE *out, const json_t *group, const char *indent);

void status_print_drill(FILE *out, const json_t *group);                     /* drill.c */
void status_print_maintenance(FILE *out, const json_t *group, bool advises); /* maintenance.c */
/* history.c: a row of the history as "21:59:03  server01  Active -> Degraded …". */
const char *history_line(const json_t *row, char *text, size_t size);

/* peers.c: nothing where the group has none. */
void peers_print(FILE *out, const json_t *group);
const char *peers_node(const json_t *node, char *text, size_t size); /* "silent, blocked (ask)" */
/* An answer with "passed_on", without a line's end: "the pause of mail is passed on to …". */
void peers_print_passed(const json_t *answer, const char *what, const char *group);

/* move.c: a request that acts, with group, reason and by; and following a move that it begins, step
 * by step. Takes the request; returns the exit code. */
json_t *move_request(const struct args *args, const char *verb); /* the last word of its path */
int move_follow(const struct args *args, json_t *request);
/* Sends the request, which it takes, and prints `done` if all went well. Returns the exit code. */
int move_simple(const struct args *args, json_t *request, const char *done);

/* ---- client.c: the daemon's socket ---------------------------------------------------- */

struct client;

#define CLIENT_FOR_EVER (-1)

/* Connect. NULL where nobody answers: that has been said then, with what to do; errno says why. */
struct client *client_open(const struct args *args);
void client_close(struct client *client);
int client_fd(const struct client *client);    /* readable when more has come; -1: none */
uid_t client_uid(const struct client *client); /* of batond */
/* Is anybody there? Says nothing; errno says why not. */
bool client_listens(const char *socket);

/* A request, to which its other keys are added. `route` is a row of core/api/http/route.c, like
 * "POST /v1/groups/{group}/pause". `group` may be NULL. */
json_t *client_request(const char *route, const char *group);
json_t *client_status(const char *group); /* of that group, or with NULL of all */

/* Send a request (takes the reference), after the answer to the one before. */
void client_send(struct client *client, json_t *request);

/* The next line of the answer; waits `timeout_ms` at most. NULL: nothing came, and `*gone` says
 * whether nothing will. An answer in plain text comes as {"ok":true,"text":…}. */
json_t *client_next(struct client *client, int timeout_ms, bool *gone);

/* Send a request, and wait so long for its answer. That to client_status comes in pieces,
 * which are put together: batond has other things to do in between. NULL: as client_next. */
json_t *client_say(struct client *client, json_t *request, int timeout_ms, bool *gone);

/* One request, one answer: sends and waits 10 s. On an error the words are printed, or
 * the answer with --json; then NULL and `*code` is the exit code. */
json_t *client_ask(const struct args *args, json_t *request, int *code);
json_t *client_ask_within(const struct args *args, json_t *request, int timeout_ms, int *code);

/* Print an answer's error, or with --json the answer. Returns the exit code. */
int client_refused(const struct args *args, const json_t *answer);
/* Report that the connection was closed, after checking whether batond has ended. `if_ended`
 * completes the sentence "batond has ended". Returns the exit code. */
int client_disconnected(const struct args *args, const struct client *client, const char *if_ended);
/* Report that no answer came; `gone` is that of client_next. Returns the exit code. */
int client_silent(const struct args *args, const struct client *client, bool gone);

/* ---- print.c -------------------------------------------------------------------------- */

/* May colours and signs be used on standard output? A terminal, and no NO_COLOR. */
bool print_fancy(void);
bool print_terminal(void);
/* SGR sequence for a word like "Active", "fail", "done"; "" where none or not fancy. */
const char *print_colour(const char *word);
const char *print_bold(void);
const char *print_dim(void);
const char *print_plain(void);
/* "2026-11-24 22:59:03", in the local time zone. */
const char *print_time(int64_t wall_ms, bool with_ms, char *text, size_t size);
/* "grant", "start: add the floating address"; a kind that its action's name says, once. */
const char *print_step_words(const json_t *step, char *text, size_t size);
void print_json(const json_t *json);
void print_json_line(const json_t *json); /* and flush: for streams */
/* To standard error; with --json as an object on standard output. Returns `code`. */
int print_error(const struct args *args, int code, const char *word, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* What the answer warns of, if anything; with --json it is in the answer. */
void print_warning(const struct args *args, const json_t *answer);

/* history.c: a row of the history; text that a spreadsheet would run as a formula gets a ' before
 * it.
 */
void csv_head(FILE *out);
void csv_row(FILE *out, const json_t *row);

/* ✓ of "done", ▸ of "running" …; a word in its place where print_fancy() is false. */
const char *print_step_sign(const char *status);

/* The first word of the command, or NULL. */
static inline const char *args_group(const struct args *args)
{
    return args->n_words > 0 ? args->word[0] : NULL;
}

const char *text_at(const json_t *object, const char *key); /* "" if missing */
int64_t int_at(const json_t *object, const char *key);      /* 0 if missing */
bool bool_at(const json_t *object, const char *key);

/* ---- wrap.c: a terminal's width --------------------------------------------------------- */

struct wrap {
    FILE *memory;
    char *text;
    size_t size;
};

/* Write to what wrap_open returns: on a terminal wrap_close prints it with lines that fit. */
FILE *wrap_open(struct wrap *fold);
void wrap_close(struct wrap *fold);
void wrap_text(FILE *out, const char *text, int columns);
/* As much of one line as fits, with "…" where that isn't all. */
void wrap_cut(FILE *out, const char *text, int columns);
void print_size(int *rows, int *columns); /* of the terminal; 24 and 80 where there is none */

/* ---- files ---------------------------------------------------------------------------- */

/* save.c: complete or not at all, written beside it, then renamed; an existing file keeps its
 * mode. What is no plain file, such as /dev/stdout, is written to. In a system user's
 * folder root writes as that user. False: errno says why. */
bool save_file(const char *file, const char *text, size_t len);
bool save_same(const char *file, const char *other); /* plain files: are they one? */

#endif
