/* baton new: asks, says what it will do, checks, and starts. */
#include "new.h"

#include "base/text.h"
#include "baton/cli/context.h"
#include "baton/verify/preflight.h"

#include <errno.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define CONNECT_S  5
#define RELOAD_MS  120000
#define SERVING_MS 120000 /* The policy may try a start three times, for 30 s each. */
#define POLL_MS    250

volatile sig_atomic_t new_stopped;

static void on_stop_signal(int signal)
{
    (void)signal;
    new_stopped = 1;
}

/* Without SA_RESTART, so that a signal ends the wait for an answer or for a program. */
static void catch_signals(void)
{
    struct sigaction action = {.sa_handler = on_stop_signal};

    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGHUP, &action, NULL);
    sigaction(SIGPIPE, &action, NULL);
}

/* ---- What runs already ------------------------------------------------------------------- */

static const char *name_anchor(const struct wizard *wizard, const struct new_server *server)
{
    return server->has_disk ? wizard->device : wizard->floating;
}

/* The service stays with its disk or its address, else on the first server that runs it. */
static bool find_owner(struct wizard *wizard)
{
    struct new_server *server, *runs = NULL;

    for (server = wizard->server; server < wizard->server + wizard->n_servers; server++) {
        if (server->has_address && wizard->owner != NULL && wizard->has_nlb) {
            return new_fail(
                wizard, BATON_REFUSED,
                "the NLB nodes of %s and %s are both started. On the standby, run: "
                "Stop-NlbClusterNode",
                wizard->owner->name, server->name);
        }
        if ((server->has_address || server->has_disk) && wizard->owner != NULL) {
            return new_fail(
                wizard, BATON_REFUSED, "%s is on %s, and %s on %s. Remove it from one of them",
                name_anchor(wizard, wizard->owner), wizard->owner->name,
                name_anchor(wizard, server), server->name);
        }
        wizard->owner = server->has_address || server->has_disk ? server : wizard->owner;
        runs = runs == NULL && server->runs && wizard->shape != NEW_PROXY ? server : runs;
    }
    if (wizard->owner != NULL && !wizard->owner->runs && runs != NULL) {
        return new_fail(
            wizard, BATON_REFUSED, "%s is on %s, but %s runs on %s. Stop it, or remove %s",
            name_anchor(wizard, wizard->owner), wizard->owner->name, wizard->unit, runs->name,
            name_anchor(wizard, wizard->owner));
    }
    wizard->owner = wizard->owner != NULL ? wizard->owner : runs;
    return true;
}

/* A proxy starts at boot on every server, and any other service on none. */
static bool must_change_boot(const struct wizard *wizard, const struct new_server *server)
{
    return server->enabled != (wizard->shape == NEW_PROXY);
}

static bool must_stop(const struct wizard *wizard, const struct new_server *server)
{
    return server->runs && server != wizard->owner && wizard->shape != NEW_PROXY;
}

static bool must_start(const struct wizard *wizard, const struct new_server *server)
{
    return !server->runs && wizard->shape == NEW_PROXY;
}

bool new_connect(const char *address, int port, int timeout_s)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST}, *found;
    struct timeval patience = {timeout_s, 0};
    char service[16];
    int fd, cause;
    bool ok;

    snprintf(service, sizeof service, "%d", port);
    if (getaddrinfo(address, service, &hints, &found) != 0) {
        errno = EINVAL;
        return false;
    }
    fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ok = fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience) == 0 &&
         connect(fd, found->ai_addr, found->ai_addrlen) == 0;
    cause = errno == EINPROGRESS ? ETIMEDOUT : errno;
    if (fd >= 0) {
        close(fd);
    }
    freeaddrinfo(found);
    errno = cause;
    return ok;
}

/* Baton would restart a healthy service, and then move it, if its probe could not reach it. */
static bool server_answers(struct wizard *wizard, const struct new_server *server)
{
    return wizard->port == 0 || !server->runs || must_stop(wizard, server) ||
           new_connect(server->address, wizard->port, CONNECT_S) ||
           new_fail(
               wizard, BATON_REFUSED,
               "%s runs on %s, but %s port %d does not answer: %s. Baton would take it for dead. "
               "Let it listen on all addresses and open the firewall, or use --port none",
               wizard->unit, server->name, server->address, wizard->port, strerror(errno));
}

static bool servers_answer(struct wizard *wizard)
{
    bool ok = true;

    for (int i = 0; ok && i < wizard->n_servers; i++) {
        ok = server_answers(wizard, &wizard->server[i]);
    }
    return ok;
}

/* ---- The plan ---------------------------------------------------------------------------- */

static void print_plan(const struct wizard *wizard)
{
    const struct new_server *server, *end = wizard->server + wizard->n_servers;
    FILE *out = wizard->out;

    if (wizard->on_windows) {
        fprintf(out, "\nBaton will:\n  - keep the password in a file that only batond can read\n");
    } else {
        fprintf(out, "\nBaton will:\n  - make the key %s\n", wizard->key);
    }
    for (server = wizard->server; server < end; server++) {
        if (!wizard->on_windows) {
            fprintf(out, "  - let that key log in as root on %s\n", server->name);
        }
        if (must_change_boot(wizard, server)) {
            fprintf(
                out, "  - %s %s at boot on %s\n", server->enabled ? "disable" : "enable",
                wizard->unit, server->name);
        }
    }
    fprintf(out, "  - check the servers, and take all this back if a check fails\n");
    for (server = wizard->server; server < end; server++) {
        if (must_stop(wizard, server)) {
            fprintf(
                out, "  - STOP %s on %s: only one server may run it\n", wizard->unit, server->name);
        } else if (must_start(wizard, server)) {
            fprintf(out, "  - start %s on %s\n", wizard->unit, server->name);
        }
    }
    fprintf(out, "  - %s %s:\n\n", wizard->existing != NULL ? "add to" : "write", wizard->file);
    new_print_group(wizard, out);
    fputc('\n', out);
    if (new_has_policy(wizard)) {
        fprintf(out, "  - end here if SmarterMail has yet to move onto the share; otherwise:\n");
    }
    fprintf(out, "  - start batond; one that runs is reloaded or restarted\n");
    server = wizard->owner != NULL ? wizard->owner : wizard->server;
    if (wizard->shape == NEW_PROXY) {
        fprintf(out, "  - keep the address %s on %s\n", wizard->floating, server->name);
    } else {
        fprintf(
            out, "  - %s %s on %s%s%s\n", server->runs ? "take over the running" : "start",
            wizard->unit, server->name, wizard->floating[0] != '\0' ? ", with the address " : "",
            wizard->floating);
    }
    if (wizard->has_fence && wizard->shape != NEW_PROXY) {
        fprintf(
            out, "  - let the active server %s if it loses batond and the share\n",
            wizard->on_windows ? "KILL the service" : "RESET itself");
    }
    if (server != wizard->server) {
        fprintf(out, "  - move it to the preferred %s after 10 minutes\n", wizard->server[0].name);
    }
    fputc('\n', out);
}

/* --yes does not answer the first question: a script must say that it means a running service. */
static bool get_consent(struct wizard *wizard)
{
    char question[2 * NEW_WORD_SIZE];

    if (wizard->owner != NULL && !wizard->args->take_over) {
        snprintf(
            question, sizeof question, "%s is in use on %s. May Baton take it over?",
            wizard->owner->runs && wizard->shape != NEW_PROXY ? wizard->unit
                                                              : name_anchor(wizard, wizard->owner),
            wizard->owner->name);
        if (!new_ask_yes(wizard, question, "--take-over")) {
            return false;
        }
    }
    return wizard->args->yes || new_ask_yes(wizard, "Go ahead?", "--yes");
}

/* ---- Checks ------------------------------------------------------------------------------ */

static bool is_among(const char *name, const char *const *names)
{
    while (*names != NULL && strcmp(*names, name) != 0) {
        names++;
    }
    return *names != NULL;
}

static bool lacks_set_up(const json_t *checks)
{
    static const char *const of_share[] = {"failover-config", "paths", NULL};
    const json_t *check;
    size_t i;

    json_array_foreach(checks, i, check)
    {
        if (is_among(text_at(check, "name"), of_share) &&
            strcmp(text_at(check, "outcome"), "fail") == 0) {
            return true;
        }
    }
    return false;
}

/* Returns how many checks stand in the way. */
static int report_checks(struct wizard *wizard, const json_t *checks)
{
    static const char *const later[] = {"drill", "explored", "fence", "licence", NULL};
    static const char *const by_set_up[] = {
        "failover-config", "failover-same", "paths", "ports", "iis", "probes", NULL};
    static const char *const warnings[] = {"announced", "source-address", "clock", NULL};
    const json_t *check;
    int failed = 0;
    size_t i;

    wizard->needs_set_up = lacks_set_up(checks);
    json_array_foreach(checks, i, check)
    {
        const char *name = text_at(check, "name"), *node = text_at(check, "node");
        const char *outcome = text_at(check, "outcome");
        /* A group may give the service's account its rights, which preflight can't see. */
        bool warns = is_among(name, warnings) ||
                     (strcmp(name, "account") == 0 && strcmp(outcome, "fail") != 0);

        if (strcmp(outcome, "ok") == 0 || is_among(name, later) ||
            (wizard->needs_set_up && is_among(name, by_set_up)) ||
            (wizard->shape == NEW_PROXY && strcmp(name, "probes") == 0)) { /* It may start later. */
            continue;
        }
        failed += !warns;
        fprintf(
            wizard->out, "%s: %s%s%s (check: %s)\n", warns ? "warning" : "FAILED", node,
            node[0] != '\0' ? ": " : "", text_at(check, "detail"), text_at(check, "title"));
        if (text_at(check, "advice")[0] != '\0') {
            fprintf(wizard->out, "  do this: %s\n", text_at(check, "advice"));
        }
    }
    return failed;
}

static bool passes_preflight(struct wizard *wizard)
{
    struct context context;
    json_t *result = NULL;
    bool ok = context_open(&context, wizard->draft, wizard->group, &wizard->error) == BATON_OK;

    if (ok) {
        fprintf(wizard->out, "Checking the servers.\n");
        result = preflight_ask(wizard->args, &context);
        new_stopped |= context.stopped;
        ok = result != NULL;
    }
    context_close(&context);
    if (ok &&
        report_checks(
            wizard,
            json_object_get(json_array_get(json_object_get(result, "groups"), 0), "checks")) > 0) {
        ok = new_fail(wizard, BATON_REFUSED, "a check failed. Fix it, and run baton new again");
    }
    json_decref(result);
    return ok;
}

/* ---- Changes ----------------------------------------------------------------------------- */

static bool prepare_server(struct wizard *wizard, struct new_server *server)
{
    if (!wizard->on_windows) {
        if (!new_add_key(wizard, server) || !new_try_key(wizard, server)) {
            return false;
        }
        fprintf(wizard->out, "Baton's key logs in on %s.\n", server->name);
    }
    server->boot_changed = must_change_boot(wizard, server);
    return !server->boot_changed ||
           new_systemctl(wizard, server, server->enabled ? "disable" : "enable");
}

static bool make_changes(struct wizard *wizard)
{
    struct new_server *server, *end = wizard->server + wizard->n_servers;
    bool ok = new_write_files(wizard);

    for (server = wizard->server; ok && server < end; server++) {
        ok = !new_stopped && prepare_server(wizard, server);
    }
    ok = ok && passes_preflight(wizard) && !new_stopped;
    for (server = wizard->server; ok && server < end; server++) {
        if (must_stop(wizard, server)) {
            ok = new_systemctl(wizard, server, "stop");
            server->stopped = true;
        } else if (must_start(wizard, server)) {
            ok = new_systemctl(wizard, server, "start");
        }
    }
    return ok && new_install_draft(wizard);
}

/* Says what it could not take back. The error that led here stays. */
static bool new_undo(struct wizard *wizard)
{
    struct baton_error cause = wizard->error;
    struct new_server *server;
    bool all = true;

    for (server = wizard->server; server < wizard->server + wizard->n_servers; server++) {
        if ((server->key_added && !new_remove_key(wizard, server)) ||
            (server->boot_changed &&
             !new_systemctl(wizard, server, server->enabled ? "enable" : "disable"))) {
            fprintf(wizard->out, "Not taken back: %s\n", wizard->error.text);
            all = false;
        }
        if (server->stopped) { /* A second server is never started, not even to undo. */
            fprintf(wizard->out, "%s stays stopped on %s.\n", wizard->unit, server->name);
            all = false;
        }
    }
    new_remove_files(wizard);
    wizard->error = cause;
    return all;
}

/* ---- The start --------------------------------------------------------------------------- */

/* A refusal protects the other groups, so no restart overrides it. */
static bool reload_batond(struct wizard *wizard, const struct args *args)
{
    struct client *client = client_open(args);
    bool gone, ok;
    json_t *answer =
        client != NULL ? client_say(client, move_request(args, "reload"), RELOAD_MS, &gone) : NULL;

    ok = bool_at(answer, "ok") ||
         new_fail(
             wizard, BATON_REFUSED,
             "batond did not take the new group: %s\nWhen that is corrected: baton reload",
             answer != NULL ? text_at(json_object_get(answer, "error"), "text")
                            : "it does not answer");
    json_decref(answer);
    client_close(client);
    return ok;
}

static bool start_batond(struct wizard *wizard, const struct args *args)
{
    struct new_output output;

    if (client_listens(args->socket)) {
        return reload_batond(wizard, args);
    }
    if (!save_same(wizard->file, CONTEXT_CONFIG)) {
        return new_fail(
            wizard, BATON_REFUSED,
            "batond.service reads only " CONTEXT_CONFIG ". Start it yourself: batond --config %s",
            wizard->file);
    }
    return (new_run((const char *[]){"systemctl", "enable", "batond", NULL}, NULL, &output) &&
            new_run((const char *[]){"systemctl", "restart", "batond", NULL}, NULL, &output)) ||
           new_fail(
               wizard, BATON_IO, "batond did not start: %s\nWithout systemd: batond --config %s",
               output.complaint, wizard->file);
}

/* NULL if the node has no such probe. */
static const json_t *find_probe(const json_t *node, const char *name)
{
    const json_t *probe;
    size_t i;

    json_array_foreach(json_object_get(node, "probes"), i, probe)
    {
        if (strcmp(text_at(probe, "name"), name) == 0) {
            return probe;
        }
    }
    return NULL;
}

/* An active node counts as healthy before its address is probed and its watcher is armed. The
 * value of the probe "watcher" is the length of the lease that the node holds. */
static bool is_serving(const json_t *node)
{
    const json_t *address = find_probe(node, "floating"), *watcher = find_probe(node, "watcher");

    return strcmp(text_at(node, "state"), "Active") == 0 &&
           (address == NULL || strcmp(text_at(address, "status"), "ok") == 0) &&
           (watcher == NULL || json_number_value(json_object_get(watcher, "value")) > 0);
}

/* One server serves, and each other could take over. */
static bool is_guarded(const json_t *status)
{
    const json_t *group = json_array_get(json_object_get(status, "groups"), 0), *node;
    bool served = false;
    size_t i;

    json_array_foreach(json_object_get(group, "nodes"), i, node)
    {
        if (strcmp(text_at(node, "healthy"), "yes") != 0) {
            return false;
        }
        served = served || is_serving(node);
    }
    return served && !json_is_object(json_object_get(group, "move"));
}

static bool await_service(struct wizard *wizard, const struct args *args)
{
    json_t *status = NULL;
    bool guarded = false, gone = false;
    struct client *client = client_open(args);
    int waited_ms;

    fprintf(wizard->out, "Waiting until %s is served and its standby is healthy.\n", wizard->group);
    for (waited_ms = 0;
         client != NULL && !guarded && !gone && !new_stopped && waited_ms < SERVING_MS;
         waited_ms += POLL_MS) {
        usleep(POLL_MS * 1000);
        json_decref(status);
        status = client_say(client, client_status(wizard->group), SERVING_MS, &gone);
        guarded = is_guarded(status);
        gone = gone || !bool_at(status, "ok");
    }
    client_close(client);
    if (guarded && args->json) {
        print_json(status);
    } else if (bool_at(status, "ok")) {
        fputc('\n', wizard->out);
        status_print(wizard->out, status);
    }
    json_decref(status);
    return guarded || new_fail(
                          wizard, BATON_TIMEOUT,
                          "%s is not guarded yet. The status above says why; baton status --watch "
                          "shows what changes",
                          wizard->group);
}

static bool start_guarding(struct wizard *wizard)
{
    struct args args = *wizard->args;
    bool ok;

    args.n_words = 0;
    if (wizard->existing != NULL && strcmp(args.socket, SOCKET_DEFAULT) == 0) {
        args.socket = wizard->existing->control_socket;
    }
    ok = start_batond(wizard, &args) && await_service(wizard, &args);
    if (ok) {
        fprintf(
            wizard->out, "\n%s is guarded. Try a move there and back: baton drill %s --wait\n",
            wizard->group, wizard->group);
        new_print_fencing(wizard);
    }
    return ok;
}

/* ---- The command ------------------------------------------------------------------------- */

/* `left` says how things stand now. */
static int report_failure(const struct wizard *wizard, const char *left)
{
    if (new_stopped) {
        return print_error(wizard->args, BATON_INTERRUPTED, "stopped", "interrupted. %s", left);
    }
    return print_error(
        wizard->args, wizard->error.code == BATON_INVALID ? BATON_USAGE : BATON_NO,
        baton_err_name(wizard->error.code), "%s\n%s", wizard->error.text, left);
}

static int run_steps(struct wizard *wizard)
{
    static const char untouched[] = "Nothing was changed.";

    if (!new_read_existing(wizard) || !new_read_password(wizard) || !new_ask_all(wizard) ||
        !find_owner(wizard) || !servers_answer(wizard)) {
        return report_failure(wizard, untouched);
    }
    new_name_files(wizard);
    print_plan(wizard);
    if (wizard->args->dry_run) {
        fprintf(wizard->out, "%s\n", untouched);
        if (wizard->args->json) {
            printf("{\"ok\":true,\"dry_run\":true}\n");
        }
        return BATON_DONE;
    }
    if (!get_consent(wizard)) {
        return report_failure(wizard, untouched);
    }
    if (!make_changes(wizard)) {
        return report_failure(
            wizard,
            new_undo(wizard) ? "All changes were taken back." : "Some changes stay; see above.");
    }
    if (wizard->needs_set_up) {
        new_print_set_up(wizard);
        return BATON_DONE;
    }
    return start_guarding(wizard) ? BATON_DONE
                                  : report_failure(wizard, "The configuration and its files stay.");
}

static void new_fini(struct wizard *wizard)
{
    char *known_hosts = text_format("%s/known_hosts", wizard->folder);
    int i;

    for (i = 0; i < wizard->n_servers; i++) {
        new_log_out(wizard, &wizard->server[i]);
        json_decref(wizard->server[i].facts);
        free(wizard->server[i].password);
    }
    unlink(known_hosts);
    rmdir(wizard->folder);
    if (wizard->askpass >= 0) {
        close(wizard->askpass);
    }
    config_free(wizard->existing);
    free(known_hosts);
    free(wizard->password);
    free(wizard->share_password);
    free(wizard->password_file[0]);
    free(wizard->password_file[1]);
    free(wizard->key);
    free(wizard->public_key);
    free(wizard->known_hosts);
    free(wizard->draft);
}

int command_new(const struct args *args)
{
    struct wizard wizard = {
        .args = args,
        .out = args->json ? stderr : stdout,
        .file = args->config != NULL ? args->config : CONTEXT_CONFIG,
        .folder = "/tmp/baton-new-XXXXXX",
        .askpass = -1,
    };
    int code;

    if (mkdtemp(wizard.folder) == NULL) {
        return print_error(
            args, BATON_NO, "io", "can't make a folder in /tmp: %s", strerror(errno));
    }
    setvbuf(stdout, NULL, _IOLBF, 0);
    catch_signals();
    code = run_steps(&wizard);
    new_fini(&wizard);
    return code;
}
