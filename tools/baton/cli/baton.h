/* Declarations shared by the files of the baton command-line tool.
 *
 * main.c parses the arguments and calls the function of the command. Text output is for people; the
 * output of `--json` is stable and meant for scripts. Exit codes: 0 success, 1 refused or failed, 2
 * usage error, 3 can't reach the daemon. */
#pragma once

#include "api/datetime.h"
#include "base/date.h"
#include "base/names.h"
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
    BATON_INTERRUPTED = 130 /* 128 + SIGINT, as in the shell */
};

#define SOCKET_DEFAULT "/run/baton/control.sock"
#define CONFIG_DEFAULT "/etc/baton/baton.xml"

#define ARGS_LIST_SIZE 1024
#define ARGS_SETS_MAX  64
#define ARGS_COUNT_MAX 4096

struct args {
    char **argv;        /* the whole command line */
    const char *socket; /* --socket, else $BATON_SOCKET, else SOCKET_DEFAULT */
    bool json, watch, wait, force, observations, follow, all, strict, dry_run, yes, undo, clean;
    bool cancel, really, decisions, conditions, holds, end, test_fence, observe, reset;
    bool verbose, help, why, details, list_servers;
    const char *to, *reason, *since, *until, *journal, *format, *config, *lua, *group;
    const char *junit, *html, *out, *script, *nlb, *role, *expires;
    const char *node, *kind, *search, *probe, *at, *as;
    int64_t limit; /* --limit; 0 if the option was not given */
    int64_t seed, faults, depth, seeds, jobs, time_ms;
    const char *servers, *user, *host_keys, *password_file, *address, *share;
    const char *fence_password_file;
    char units[ARGS_LIST_SIZE], ports[ARGS_LIST_SIZE]; /* comma-separated; empty if not given */
    char fence[ARGS_LIST_SIZE];
    const char *with, *optional, *page, *mail_policy, *recipient, *same_files;
    const char *shape, *device, *directory, *notify, *mail_server;
    const char *share_user, *share_password_file;
    int64_t ssh_port, winrm_port;
    bool take_over, no_observe, events, incidents;
    int n_sets;
    struct {
        const char *name, *value;
    } set[ARGS_SETS_MAX];
    int n_args;
    char **arg;     /* positional arguments, such as a group, node or file name */
    bool has_group; /* the first positional argument is a GROUP */
};

/* ---- Commands ---- */

int command_status(const struct args *args);
int command_stop(const struct args *args);
int command_start(const struct args *args);
int command_restart(const struct args *args);
int command_add(const struct args *args);
int command_accept(const struct args *args);
int command_replace(const struct args *args);
int command_remove(const struct args *args);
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
int command_validate(const struct args *args);
int command_policy_check(const struct args *args);
int command_simulate(const struct args *args);
int command_explore(const struct args *args);
int command_new(const struct args *args);
int command_init(const struct args *args);
int command_migrate(const struct args *args);
int command_run_migrate(const struct args *args);
int command_preflight(const struct args *args);
int command_preflight_report(const struct args *args);
int command_cluster(const struct args *args);
int command_certificates(const struct args *args);
int command_backup(const struct args *args);
int command_restore(const struct args *args);
int command_rotate_key(const struct args *args);
int command_token_add(const struct args *args);
int command_token_remove(const struct args *args);
int command_token_list(const struct args *args);
int command_hooks(const struct args *args);
int command_hooks_retry(const struct args *args);
int command_hooks_test(const struct args *args);
int command_check(const struct args *args); /* returns the exit code of a Nagios plugin */
int command_metrics(const struct args *args);
int command_alert(const struct args *args);

/* Sends a test message to each receiver of <notify>. `file` may be NULL (notify_test.c). */
enum baton_err notify_test_send(const char *file, FILE *out, struct baton_error *error);
int command_notify_test(const struct args *args);

void status_print_alert(FILE *out, const json_t *group); /* monitoring.c */

int watch_status(const struct args *args); /* watch.c */
/* Prints a response to GET /v1/groups. */
void status_print(FILE *out, const struct args *args, const json_t *status);
/* If the group's periodic checks have not all run yet, has batond run them now, and waits up to 20
 * s for them. Until then, no standby is called ready. */
void status_await_checks(const struct args *args, const char *group);
/* Prints a group's one-line summary. Returns the exit code. */
int status_show_summary(const struct args *args);

struct libscols_line;
/* Sets a cell of a libsmartcols table. `colour` is an escape sequence, or "". */
void status_set_cell(
    struct libscols_line *line, size_t column, const char *text, const char *colour);

struct simulation;
/* Warns on stderr of problems that a simulation hides: poor etcd placement, or a missing hook. */
void simulate_print_warnings(struct simulation *stage);
void simulate_warn_of_policy(struct simulation *stage); /* a part of those */
/* Returns `file`, or the shipped policy of that name if the file is missing (a static string). */
const char *simulate_find_policy(const char *file);
/* Opens a configuration, or a policy (*.lua) with example nodes. NULL: the default configuration if
 * it exists, else the default policy. */
enum baton_err simulate_open(
    const struct args *args, const char *file, struct simulation **out, struct baton_error *error);

/* simulate_text.c: print a whole run, its result in one line, and a row of the failure table. */
void simulate_print_run(const struct args *args, const json_t *run);
void simulate_print_verdict(const json_t *run);
void simulate_print_failure(const char *label, const json_t *row);

/* what_if.c; each returns the exit code. The last two send `request` as a dry run, and free it. */
int what_if_simulate(const struct args *args, const char *file, char **words, int count);
int what_if_command(const struct args *args, json_t *request);
int what_if_reload(const struct args *args, json_t *request);
/* Prints what a reload would change in one group. */
void what_if_print_group(const struct args *args, const json_t *group);

/* For each node with an edited address at which its host key is the same, adds that address to its
 * known_hosts, which batond can't write. After an error, batond's reload says what is missing. */
void change_copy_host_keys(const struct args *args);

void status_print_drill(FILE *out, const json_t *group);       /* drill.c */
void status_print_maintenance(FILE *out, const json_t *group); /* maintenance.c */
/* Formats a history row as "21:59:03  server01  Active -> Degraded …" (history.c). */
const char *history_format_line(const json_t *row, char *text, size_t size);

/* Builds the POST request for an operator's command such as "pause", with its group, reason and
 * user. `verb` is the last segment of the URL path (move.c). */
json_t *move_build_request(const struct args *args, const char *verb);
/* If the response to a command has "changed": false, prints the reason and returns true. */
bool move_print_unchanged(const struct args *args, const json_t *answer);
/* Sends and frees the request, and prints each step of the move. Returns the exit code. */
int move_follow(const struct args *args, json_t *request);
/* Sends a request to batond, frees it, and prints `done` on success. Returns the exit code. */
int move_send_command(const struct args *args, json_t *request, const char *done);

/* ---- client.c: requests to batond ---- */

struct client;

#define CLIENT_NO_TIMEOUT (-1)

/* Connects to batond. On failure, prints an error with advice and returns NULL with errno set. */
struct client *client_open(const struct args *args);
void client_close(struct client *client);
int client_fd(const struct client *client); /* the socket to poll for input; -1 if none */
/* Returns whether a process listens on the socket. Prints nothing; sets errno on failure. */
bool client_can_connect(const char *socket);

/* Builds a request, to which the caller may add keys. `route` is a row of core/api/http/route.c,
 * like "POST /v1/groups/{group}/pause". `group` may be NULL. */
json_t *client_new_request(const char *route, const char *group);
json_t *client_new_status_request(const char *group); /* NULL: all groups */

/* Sends a request and steals its reference. The previous response must be complete. */
void client_send(struct client *client, json_t *request);

/* Returns the next line of the response, or NULL after `timeout_ms`. Sets `*gone` if no more lines
 * will arrive. A plain-text response is returned as {"ok":true,"text":…}. */
json_t *client_receive(struct client *client, int timeout_ms, bool *gone);

/* Sends a request and waits for the response. Joins the pages of a status response, which batond
 * splits so that its event loop is not held up. Returns NULL as client_receive does. */
json_t *client_request_pages(struct client *client, json_t *request, int timeout_ms, bool *gone);

/* Connects, sends one request and waits up to 10 s for the response. On failure, prints the error
 * (as JSON with --json), stores the exit code in `*code` and returns NULL. */
json_t *client_request(const struct args *args, json_t *request, int *code);
json_t *client_request_with_timeout(
    const struct args *args, json_t *request, int timeout_ms, int *code);
/* Like client_request, but prints the response: as JSON with --json, else with `print`.
 * Returns the exit code. */
int client_run_request(
    const struct args *args, json_t *request,
    void (*print)(const struct args *args, const json_t *answer));
/* Returns the status of all groups, or NULL without a message. Stores batond's user ID in `*uid`
 * unless that is NULL. */
json_t *client_fetch_status(const char *socket, int timeout_ms, uid_t *uid);

int64_t client_now_ms(void); /* CLOCK_MONOTONIC */

/* Prints the error of a response, or with --json the whole response. Returns the exit code. */
int client_report_error(const struct args *args, const json_t *answer);
/* Prints an error that the connection to batond was closed. If batond has exited, the error is
 * "batond has ended" followed by `if_ended`. Returns the exit code. */
int client_report_closed(
    const struct args *args, const struct client *client, const char *if_ended);
/* Reports that batond did not respond; `gone` is from client_receive. Returns the exit code. */
int client_report_no_response(const struct args *args, const struct client *client, bool gone);

/* ---- print.c ---- */

/* Returns whether stdout may use colours and symbols: it is a terminal, and NO_COLOR is unset. */
bool ansi_is_enabled(void);
bool stdout_is_tty(void);
/* Returns the colour escape sequence for a state like "Active" or "fail"; "" for no colour. */
const char *ansi_status_colour(const char *word);
const char *ansi_bold(void);
const char *ansi_dim(void);
const char *ansi_reset(void);
/* Formats a time as "2026-11-24 22:59:03" in the local time zone. */
const char *format_wall_time(int64_t wall_ms, bool with_ms, char *text, size_t size);
/* Formats a step as "KIND: ACTION", or shorter if the action is empty or repeats the kind. */
const char *format_step_name(const json_t *step, char *text, size_t size);
/* Prints a step's attempt number, its duration if `timed`, and the reason why it failed. */
void print_step_result(FILE *out, const json_t *step, bool timed);
void print_json(const json_t *json);
void print_owned_json(json_t *json);      /* releases `json` */
void print_json_line(const json_t *json); /* prints JSON on one line, and flushes stdout */
/* Prints an error to stderr, or with --json as an object to stdout. Returns `code`. */
int print_error(const struct args *args, int code, const char *word, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* Prints the warning of a response, if any. Prints nothing with --json, whose output has it. */
void print_response_warning(const struct args *args, const json_t *answer);

/* Returns the symbol for a step's status, such as ✓ for "done"; a word if colours are off. */
const char *get_step_symbol(const char *status);

/* Returns the first positional argument, which names the group, or NULL. */
static inline const char *args_group_name(const struct args *args)
{
    return args->n_args > 0 ? args->arg[0] : NULL;
}

struct duration {
    char text[DATE_SIZE];
};

/* Formats the milliseconds at `key` like date_format_duration. */
struct duration json_duration_text(const json_t *object, const char *key);

/* ---- wrap.c: wrapping text to the terminal's width ---- */

struct wrap {
    FILE *memory;
    char *text;
    size_t size;
};

/* Returns a stream whose text wrap_close prints word-wrapped; plain stdout if not a terminal. */
FILE *wrap_open(struct wrap *fold);
void wrap_close(struct wrap *fold);
void wrap_text(FILE *out, const char *text, int columns);
/* Prints one line, truncated with "…" if it is wider than `columns`. */
void wrap_print_truncated(FILE *out, const char *text, int columns);
void wrap_terminal_size(int *rows, int *columns); /* 24 rows, 80 columns without a terminal */

/* ---- save.c: writing files ---- */

/* Writes a file atomically, by renaming a temporary file; an existing file keeps its mode and
 * owner. A special file such as /dev/stdout is written directly. In another user's directory, root
 * writes as that user. Returns false with errno set on failure (save.c). */
bool save_file(const char *file, const char *text, size_t len);
bool is_same_file(const char *file, const char *other); /* false unless both are regular files */
