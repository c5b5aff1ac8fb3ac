/* Handles the requests that a node's script executes: commands, floating addresses and the fencing
 * token. Converts the script's response into a struct world_result. */
#include "base/text.h"
#include "live/exec/child.h"
#include "live/node/node_request.h"
#include "live/node/session.h"
#include "live/request.h"
#include "live/secret.h"
#include "live/windows/lockout.h"
#include "live/windows/wsman/wsman.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <net/if.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ERRORS_MIN     16384 /* minimum bytes of stderr to keep; CLIXML is verbose */
#define BUILTIN_MAX    256   /* maximum output of an address or fencing token request, in bytes */
#define SHARE_RETRY_US 50000

/* Maximum amount by which the epoch in a node's fencing token may exceed the controller's. `baton
 * resume` continues from the highest epoch, which one node could otherwise push out of range. */
#define EPOCH_LEAD_MAX INT64_C(1000000000)

/* Exit codes of node.sh and node.ps1. */
#define CODE_NO     3
#define CODE_DENIED 13
#define CODE_SIGNAL 128 /* a shell exits with this plus the signal number */

struct node_call {
    struct live_request head;
    struct session_job job;
    enum world_kind kind;
    bool windows, can_sudo;
    char **secrets;
    int64_t epoch; /* the controller's epoch, for a fencing token request */
    struct {
        enum world_address_op op;
        char ip[INET6_ADDRSTRLEN], interface[IF_NAMESIZE];
    } address;
    struct {                          /* login to a file share; Windows does not pass on our own */
        char *path, *user, *password; /* NULL if unused or not configured */
        struct lockout_attempt attempt;
        bool attempting;
        struct event *retry;
    } share;
    char last_line[256]; /* last line of the command's stderr */
    char detail[512];
};

__attribute__((format(printf, 2, 3))) static void format_detail(
    struct node_call *call, const char *format, ...)
{
    TEXT_FORMAT_ARGUMENTS(call->detail, sizeof call->detail, format);
}

static const char *get_separator(const char *text)
{
    return text[0] != '\0' ? ": " : "";
}

static void copy_output(
    struct node_call *call, struct frame_response *response, struct world_result *result)
{
    if (call->windows) {
        wsman_convert_clixml(&response->err.text, &response->err.len);
    }
    if (call->share.password != NULL && response->err.len > 0) {
        secret_redact(response->err.text, response->err.len, call->share.password);
    }
    secrets_redact(call->secrets, response->out.text, response->out.len);
    secrets_redact(call->secrets, response->err.text, response->err.len);
    child_last_line(response->err.text, response->err.len, call->last_line, sizeof call->last_line);
    result->out = response->out.len > 0 ? response->out.text : "";
    result->out_len = response->out.len;
    result->err = response->err.text;
    result->err_len = response->err.len;
    result->truncated = response->truncated;
}

/* Maps an exit code to an outcome, which is unknown if the command was not run or was killed. */
static enum world_outcome classify_exit(struct node_call *call, int code)
{
    int signal = code - CODE_SIGNAL;

    if (!call->windows && signal > 0 && signal <= SIGTERM) {
        format_detail(call, "killed by signal %d (%s)", signal, strsignal(signal));
        return WORLD_UNKNOWN;
    }
    if (code == 0 && call->job.new_login) {
        format_detail(call, "%s", call->job.login);
    } else {
        format_detail(call, "exit %d%s%s", code, get_separator(call->last_line), call->last_line);
    }
    if (code == 0) {
        return WORLD_OK;
    }
    return !call->windows && child_is_unrunnable(code) ? WORLD_UNKNOWN : WORLD_FAIL;
}

/* Converts a node's response to a floating address request, whose output is an interface or another
 * host's MAC address, into a result. */
static enum world_outcome interpret_address(
    struct node_call *call, const struct world_result *result)
{
    const char *ip = call->address.ip, *node = call->job.node, *error = call->last_line;
    enum world_address_op op = call->address.op;
    bool yes = result->code == 0;
    char name[32];

    child_last_line(result->out, result->out_len, name, sizeof name);
    if (!yes && result->code != CODE_NO) {
        format_detail(call, "can't check %s on %s%s%s", ip, node, get_separator(error), error);
        return WORLD_UNKNOWN;
    }
    if (op == WORLD_ADDRESS_UNIQUE) {
        format_detail(call, "%s answers for %s", yes ? "no other machine" : name, ip);
    } else if (op == WORLD_ADDRESS_DELETE) {
        format_detail(
            call, "%s is %s on %s%s%s", ip, yes ? "not" : "still", node, get_separator(error),
            error);
    } else if (op == WORLD_ADDRESS_PRESENT) {
        format_detail(call, "%s is %s%s on %s", ip, yes ? "on " : "not", yes ? name : "", node);
    } else {
        format_detail(
            call, "%s is %s on %s on %s%s%s", ip, yes ? "announced" : "not",
            yes ? name : call->address.interface, node, get_separator(error), error);
    }
    return yes ? WORLD_OK : WORLD_FAIL;
}

static enum world_outcome interpret_token(struct node_call *call, struct world_result *result)
{
    struct world_fencing_token *token = &result->fencing_token;
    bool answered = result->code == 0 || result->code == CODE_NO;
    int end = 0;

    /* NOLINTNEXTLINE(*-string-to-number-conversion): the widths exclude an overflow */
    sscanf(result->out, "%18" SCNd64 "%*1[ ]%16" SCNx64 "%n", &token->epoch, &token->token, &end);
    if (!answered || end == 0 || result->out[end] != '\0' || token->epoch < 0 ||
        token->epoch > call->epoch + EPOCH_LEAD_MAX) {
        format_detail(
            call, "%s: can't read or write the fencing token: %s", call->job.node,
            answered ? "the file holds no valid fencing token" : call->last_line);
        return WORLD_UNKNOWN;
    }
    if (result->code == 0) {
        format_detail(call, "epoch %" PRId64, token->epoch);
        return WORLD_OK;
    }
    format_detail(
        call, "%s has a fencing token with epoch %" PRId64 " from another controller",
        call->job.node, token->epoch);
    return WORLD_FAIL;
}

/* Reports a rejected login to a Windows file share like a failed command, so that policies need no
 * special case. */
static void report_share_denied(
    struct node_call *call, bool remembered, struct world_result *result)
{
    if (call->share.user == NULL) {
        format_detail(
            call,
            "%s is denied access to %.100s: Windows does not pass Baton's login on to the share. "
            "Add the share's own user= and password= to <share>",
            call->job.node, call->share.path != NULL ? call->share.path : "the share");
    } else {
        format_detail(
            call,
            "%.100s refuses the account %.64s from %s: correct user= of <share>, or its <secret>. "
            "%s",
            call->share.path, call->share.user, call->job.node,
            lockout_advice(call->head.live->lockout, remembered));
    }
    *result =
        (struct world_result){.outcome = call->share.path != NULL ? WORLD_FAIL : WORLD_UNKNOWN,
                              .code = 1,
                              .detail = call->detail,
                              .err = call->detail,
                              .err_len = strlen(call->detail)};
}

static void interpret_response(
    struct node_call *call, const struct frame_response *response, struct world_result *result)
{
    switch (response->status) {
    case FRAME_EXITED:
        result->code = response->code;
        if (call->kind == WORLD_EXEC) {
            result->outcome = classify_exit(call, response->code);
        } else if (call->kind == WORLD_ADDRESS) {
            result->outcome = interpret_address(call, result);
        } else {
            result->outcome = interpret_token(call, result);
        }
        break;
    case FRAME_TIMEOUT:
        result->terminated = true;
        format_detail(
            call, "timed out after %.6g s: the command was terminated%s%s",
            (double)call->head.timeout_ms / 1000, get_separator(call->last_line), call->last_line);
        break;
    case FRAME_LATE:
        format_detail(call, WORLD_LATE);
        break;
    case FRAME_SUPERSEDED:
        format_detail(call, WORLD_SUPERSEDED);
        break;
    case FRAME_BLOCKED:
        format_detail(
            call,
            "an abandoned command is still running on %s (%s) and can't be killed: stop it "
            "manually. If it uses sudo, set sudo=\"true\"",
            call->job.node, call->last_line);
        break;
    case FRAME_SHARE_DENIED:
    case FRAME_SHARE_REFUSED:
        report_share_denied(call, false, result);
        break;
    }
}

static void record_share_login(struct node_call *call, enum lockout_answer response)
{
    if (call->share.attempting) {
        lockout_end_attempt(call->head.live->lockout, &call->share.attempt, response);
    }
    call->share.attempting = false;
}

/* Queues the request on a session to the node. Logins to a Windows share are rate-limited. */
static void submit_request(struct node_call *call)
{
    struct live *live = call->head.live;
    const struct config_node *node = live_find_node(live, call->job.group, call->job.node);
    enum lockout_verdict verdict = LOCKOUT_GO;
    struct world_result result;

    if (node == NULL || config_node_is_windows(node) != call->windows) {
        live_request_end_printf(
            &call->head, WORLD_UNKNOWN, -1,
            "not run: a reload has changed the node's configuration");
        return;
    }
    if (call->share.user != NULL) {
        call->share.attempt = lockout_make_attempt(
            LOCKOUT_SHARE, call->share.user, call->share.password, node->name, live_wall_ms());
        verdict = lockout_begin_attempt(live->lockout, &call->share.attempt);
        call->share.attempting = verdict == LOCKOUT_GO;
    }
    if (verdict == LOCKOUT_GO) {
        session_enqueue_job(live->sessions, node, &call->job);
    } else if (verdict == LOCKOUT_WAIT) {
        event_add(call->share.retry, &(struct timeval){0, SHARE_RETRY_US});
    } else {
        report_share_denied(call, true, &result);
        live_request_end(&call->head, &result);
    }
}

static void on_login_retry(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    submit_request(arg);
}

static void on_job_done(struct session_job *job, struct frame_response *response, const char *error)
{
    struct node_call *call = (struct node_call *)((char *)job - offsetof(struct node_call, job));
    struct world_result result = {.outcome = WORLD_UNKNOWN, .code = -1, .detail = call->detail};

    result.denied = job->denied;
    if (response != NULL) {
        copy_output(call, response, &result);
    } else if (job->account_refused) {
        result.code = WORLD_ACCOUNT_REFUSED;
    }
    if (response != NULL && error == NULL) {
        interpret_response(call, response, &result);
        result.denied = result.outcome == WORLD_UNKNOWN && !result.terminated;
        if (response->status == FRAME_SHARE_REFUSED) {
            record_share_login(call, LOCKOUT_REFUSED);
        } else if (result.outcome == WORLD_OK) {
            record_share_login(call, LOCKOUT_ACCEPTED);
        } else {
            record_share_login(call, LOCKOUT_UNANSWERED);
        }
    } else if (call->detail[0] == '\0') { /* keep the error from the earlier try without sudo */
        result.detail = error;
    }
    /* Retry with sudo: root owns the fencing token's directory, even if the group needs no sudo. */
    if (call->kind == WORLD_FENCING_TOKEN && result.code == CODE_DENIED && call->can_sudo &&
        !job->sudo) {
        job->sudo = true;
        submit_request(call);
    } else {
        live_request_end(&call->head, &result);
    }
}

static bool add_share_credentials(
    struct node_call *call, const struct config_group *group, char *why, size_t why_size)
{
    struct live *live = call->head.live;

    call->share.path = strdup(group->share);
    if (group->share_user == NULL) {
        return true;
    }
    call->share.user = strdup(group->share_user);
    call->share.password = calloc(1, SECRET_MAX + 1);
    call->share.retry = evtimer_new(live->base, on_login_retry, call);
    if (!secret_read(live->config, group->share_secret, call->share.password, why, why_size)) {
        live_request_end_printf(&call->head, WORLD_FAIL, 1, "%s", why);
        return false;
    }
    frame_add_field(&call->job.request, "user", call->share.user);
    frame_add_field(&call->job.request, "password", call->share.password);
    return true;
}

static bool prepare_job(
    struct node_call *call, const struct config_group *group, const struct world_request *wanted,
    char *why, size_t why_size)
{
    struct session_job *job = &call->job;

    job->out_max = wanted->u.exec.output_max;
    job->err_max = job->out_max > ERRORS_MIN ? job->out_max : ERRORS_MIN;
    job->on_stdout = wanted->u.exec.on_output;
    job->arg = wanted->u.exec.output_arg;
    job->new_login = wanted->u.exec.fresh;
    job->urgent = job->urgent || job->new_login || wanted->u.exec.urgent;
    call->secrets = secrets_read(call->head.live->config, wanted, why, why_size);
    return call->secrets != NULL &&
           (!call->windows || !wanted->u.exec.share || group->share == NULL ||
            add_share_credentials(call, group, why, why_size));
}

static bool call_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct node_call *call = (struct node_call *)request;
    const struct config *config = request->live->config;
    const struct config_group *group = config_find_group(config, wanted->group);
    const struct config_node *node = config_find_node(group, world_request_node(wanted));
    struct baton_error error;

    call->kind = wanted->kind;
    call->windows = config_node_is_windows(node);
    call->can_sudo = config_node_supports_sudo(node);
    call->job = (struct session_job){
        .began_ms = request->began_us / 1000,
        .timeout_ms = request->timeout_ms,
        .operation_ms = wanted->operation_ms,
        .sudo = config_node_uses_sudo(group, node) && !node_request_is_events(wanted),
        .awaits_events = node_request_is_events(wanted),
        .urgent = wanted->acts,
        .out_max = BUILTIN_MAX,
        .err_max = ERRORS_MIN,
        .done = on_job_done,
    };
    text_copy(call->job.group, sizeof call->job.group, group->name);
    text_copy(call->job.node, sizeof call->job.node, node->name);
    if (wanted->kind == WORLD_ADDRESS) {
        const char *cidr = wanted->u.address.address, *interface = wanted->u.address.interface;

        call->address.op = wanted->u.address.op;
        snprintf(call->address.ip, sizeof call->address.ip, "%.*s", (int)strcspn(cidr, "/"), cidr);
        text_copy(
            call->address.interface, IF_NAMESIZE,
            interface[0] != '\0' ? interface : "an interface");
    } else if (wanted->kind == WORLD_FENCING_TOKEN) {
        call->epoch = wanted->u.fencing_token.epoch;
        call->job.urgent = wanted->u.fencing_token.op != WORLD_FENCING_TOKEN_READ;
    } else if (!prepare_job(call, group, wanted, why, why_size)) {
        return false;
    }
    if (node_request_build(config, wanted, call->secrets, &call->job.request, &error) != BATON_OK) {
        snprintf(why, why_size, "%s", error.text);
        return false;
    }
    submit_request(call);
    return true;
}

static void on_timeout(struct live_request *request, struct world_result *result)
{
    struct node_call *call = (struct node_call *)request;
    struct frame_response *response = session_peek_response(&call->job);
    const char *wait = session_wait_reason(&call->job);

    if (response != NULL) {
        copy_output(call, response, result);
    } else if (wait != NULL) {
        format_detail(
            call, "timed out after %.6g s, waiting for a session: %s",
            (double)request->timeout_ms / 1000, wait);
        result->detail = call->detail;
    }
}

static void call_stop(struct live_request *request)
{
    struct node_call *call = (struct node_call *)request;

    session_cancel_job(&call->job);
    record_share_login(call, LOCKOUT_UNANSWERED);
    if (call->share.retry != NULL) {
        event_free(call->share.retry);
    }
    free(call->share.path);
    free(call->share.user);
    frame_free_string(call->share.password);
    frame_free_string(call->job.request.fields);
    frame_free_string(call->job.request.input);
    secrets_free(call->secrets);
}

const struct live_kind live_kind_node = {
    .size = sizeof(struct node_call),
    .start = call_start,
    .stop = call_stop,
    .on_deadline = WORLD_UNKNOWN,
    .observes = true,
    .at_deadline = on_timeout,
};
