/* The kind of request that a node's script carries out: a command, a floating address, or the
 * fencing token. This file turns the script's answer into the world's result. */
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

#define ERRORS_MIN     16384 /* bytes of stderr that are kept; CLIXML is wordy */
#define BUILTIN_MAX    256   /* bytes of output for an address or a token */
#define SHARE_RETRY_US 50000

/* `baton resume` goes on from the highest epoch that a node reports. No node may use that to take
 * the epoch out of the range that the others accept. */
#define EPOCH_LEAD_MAX INT64_C(1000000000)

/* Exit codes of the scripts. */
#define CODE_NO     3
#define CODE_DENIED 13
#define CODE_SIGNAL 128 /* a shell adds the number of the signal */

struct node_call {
    struct live_request head;
    struct session_job job;
    enum world_kind kind;
    bool windows, can_sudo;
    char **secrets;
    int64_t epoch; /* the controller's own, in a request for the token */
    struct {
        enum world_address_op op;
        char ip[INET6_ADDRSTRLEN], interface[IF_NAMESIZE];
    } address;
    struct {                          /* Windows does not pass a login on to a share */
        char *path, *user, *password; /* NULL: not used, or not configured */
        struct lockout_try attempt;
        bool attempting;
        struct event *retry;
    } share;
    char last_line[256]; /* of stderr */
    char detail[512];
};

__attribute__((format(printf, 2, 3))) static void set_detail(
    struct node_call *call, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    vsnprintf(call->detail, sizeof call->detail, format, args);
    va_end(args);
}

static const char *colon_before(const char *text)
{
    return text[0] != '\0' ? ": " : "";
}

/* ---- Results ---- */

static void copy_output(
    struct node_call *call, struct frame_answer *answer, struct world_result *result)
{
    if (call->windows) {
        wsman_clixml_replace(&answer->err.text, &answer->err.len);
    }
    if (call->share.password != NULL && answer->err.len > 0) {
        secret_blot(answer->err.text, answer->err.len, call->share.password);
    }
    secrets_blot(call->secrets, answer->out.text, answer->out.len);
    secrets_blot(call->secrets, answer->err.text, answer->err.len);
    child_last_line(answer->err.text, answer->err.len, call->last_line, sizeof call->last_line);
    result->out = answer->out.len > 0 ? answer->out.text : "";
    result->out_len = answer->out.len;
    result->err = answer->err.text;
    result->err_len = answer->err.len;
    result->cut = answer->cut;
}

/* A command that could not be run, or was killed, has given no answer. */
static enum world_outcome judge_command(struct node_call *call, int code)
{
    int signal = code - CODE_SIGNAL;

    if (!call->windows && signal > 0 && signal <= SIGTERM) {
        set_detail(call, "killed by signal %d (%s)", signal, strsignal(signal));
        return WORLD_UNKNOWN;
    }
    if (code == 0 && call->job.new_login) {
        set_detail(call, "%s", call->job.login);
    } else {
        set_detail(call, "exit %d%s%s", code, colon_before(call->last_line), call->last_line);
    }
    return code == 0                                    ? WORLD_OK
           : !call->windows && CHILD_CODE_NOT_RUN(code) ? WORLD_UNKNOWN
                                                        : WORLD_FAIL;
}

/* The output is an interface, or the MAC address of another machine. */
static enum world_outcome judge_address(struct node_call *call, const struct world_result *result)
{
    const char *ip = call->address.ip, *node = call->job.node, *error = call->last_line;
    enum world_address_op op = call->address.op;
    bool yes = result->code == 0;
    char name[32];

    child_last_line(result->out, result->out_len, name, sizeof name);
    if (!yes && result->code != CODE_NO) {
        set_detail(call, "can't check %s on %s%s%s", ip, node, colon_before(error), error);
        return WORLD_UNKNOWN;
    }
    if (op == WORLD_ADDRESS_UNIQUE) {
        set_detail(call, "%s answers for %s", yes ? "no other machine" : name, ip);
    } else if (op == WORLD_ADDRESS_DELETE) {
        set_detail(
            call, "%s is %s on %s%s%s", ip, yes ? "not" : "still", node, colon_before(error),
            error);
    } else if (op == WORLD_ADDRESS_PRESENT) {
        set_detail(call, "%s is %s%s on %s", ip, yes ? "on " : "not", name, node);
    } else {
        set_detail(
            call, "%s is %s on %s on %s%s%s", ip, yes ? "announced" : "not",
            yes ? name : call->address.interface, node, colon_before(error), error);
    }
    return yes ? WORLD_OK : WORLD_FAIL;
}

static enum world_outcome judge_token(struct node_call *call, struct world_result *result)
{
    struct world_fencing_token *token = &result->fencing_token;
    bool answered = result->code == 0 || result->code == CODE_NO;
    int end = 0;

    /* NOLINTNEXTLINE(cert-err34-c): the widths exclude an overflow */
    sscanf(result->out, "%18" SCNd64 "%*1[ ]%16" SCNx64 "%n", &token->epoch, &token->token, &end);
    if (!answered || end == 0 || result->out[end] != '\0' || token->epoch < 0 ||
        token->epoch > call->epoch + EPOCH_LEAD_MAX) {
        set_detail(
            call, "%s: the fencing token can't be kept: %s", call->job.node,
            answered ? "the file holds no valid fencing token" : call->last_line);
        return WORLD_UNKNOWN;
    }
    if (result->code == 0) {
        set_detail(call, "epoch %" PRId64, token->epoch);
        return WORLD_OK;
    }
    set_detail(
        call, "%s was given epoch %" PRId64 " by somebody else", call->job.node, token->epoch);
    return WORLD_FAIL;
}

/* The request fails as its script would have, so that a policy sees the same on all nodes. */
static void fail_at_share(struct node_call *call, bool remembered, struct world_result *result)
{
    if (call->share.user == NULL) {
        set_detail(
            call,
            "%s is denied access to %.100s: Windows does not pass Baton's login on to the share. "
            "Add the share's own user= and password= to <share>",
            call->job.node, call->share.path != NULL ? call->share.path : "the share");
    } else {
        set_detail(
            call,
            "%.100s refuses the account %.64s from %s: correct user= of <share>, or its <secret>. "
            "%s",
            call->share.path, call->share.user, call->job.node,
            lockout_advice(live_lockout(call->head.live), remembered));
    }
    *result =
        (struct world_result){.outcome = call->share.path != NULL ? WORLD_FAIL : WORLD_UNKNOWN,
                              .code = 1,
                              .detail = call->detail,
                              .err = call->detail,
                              .err_len = strlen(call->detail)};
}

static void judge_answer(
    struct node_call *call, const struct frame_answer *answer, struct world_result *result)
{
    switch (answer->status) {
    case FRAME_EXITED:
        result->code = answer->code;
        result->outcome = call->kind == WORLD_EXEC      ? judge_command(call, answer->code)
                          : call->kind == WORLD_ADDRESS ? judge_address(call, result)
                                                        : judge_token(call, result);
        break;
    case FRAME_TIMEOUT:
        result->terminated = true;
        set_detail(
            call, "timed out after %.6g s: the command was terminated%s%s",
            (double)call->head.timeout_ms / 1000, colon_before(call->last_line), call->last_line);
        break;
    case FRAME_LATE:
        set_detail(call, WORLD_LATE);
        break;
    case FRAME_SUPERSEDED:
        set_detail(call, WORLD_SUPERSEDED);
        break;
    case FRAME_BLOCKED:
        set_detail(
            call,
            "a command that was given up still runs on %s (%s) and can't be killed: end it there. "
            "If it uses sudo, set sudo=\"true\"",
            call->job.node, call->last_line);
        break;
    case FRAME_FORBIDDEN:
        set_detail(
            call, "not run: the restricted key on %s does not allow it; run `baton restrict` again",
            call->job.node);
        break;
    case FRAME_SHARE_DENIED:
    case FRAME_SHARE_REFUSED:
        fail_at_share(call, false, result);
        break;
    }
}

/* ---- The request ---- */

static void end_share_attempt(struct node_call *call, enum lockout_answer answer)
{
    if (call->share.attempting) {
        lockout_end(live_lockout(call->head.live), &call->share.attempt, answer);
    }
    call->share.attempting = false;
}

/* A password for the share is sent only as often as lockout.h allows. */
static void submit_call(struct node_call *call)
{
    struct live *live = call->head.live;
    const struct config_node *node = live_node(live, call->job.group, call->job.node);
    enum lockout_verdict verdict = LOCKOUT_GO;
    struct world_result result;

    if (node == NULL || node->transport == CONFIG_PEER ||
        config_node_is_windows(node) != call->windows) {
        live_request_say(&call->head, WORLD_UNKNOWN, -1, "not run: a reload has changed the node");
        return;
    }
    if (call->share.user != NULL) {
        call->share.attempt = lockout_try(
            LOCKOUT_SHARE, call->share.user, call->share.password, node->name, live_wall_ms(live));
        verdict = lockout_begin(live_lockout(live), &call->share.attempt);
        call->share.attempting = verdict == LOCKOUT_GO;
    }
    if (verdict == LOCKOUT_GO) {
        session_submit(live_sessions(live), node, &call->job);
    } else if (verdict == LOCKOUT_WAIT) {
        event_add(call->share.retry, &(struct timeval){0, SHARE_RETRY_US});
    } else {
        fail_at_share(call, true, &result);
        live_request_end(&call->head, &result);
    }
}

static void on_share_retry(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    submit_call(arg);
}

static void on_job_done(struct session_job *job, struct frame_answer *answer, const char *error)
{
    struct node_call *call = (struct node_call *)((char *)job - offsetof(struct node_call, job));
    struct world_result result = {.outcome = WORLD_UNKNOWN, .code = -1, .detail = call->detail};

    if (answer != NULL) {
        copy_output(call, answer, &result);
    }
    if (answer != NULL && error == NULL) {
        judge_answer(call, answer, &result);
        end_share_attempt(
            call, answer->status == FRAME_SHARE_REFUSED ? LOCKOUT_REFUSED
                  : result.outcome == WORLD_OK          ? LOCKOUT_ACCEPTED
                                                        : LOCKOUT_UNANSWERED);
    } else if (call->detail[0] == '\0') { /* else the error of the attempt without sudo stays */
        result.detail = error;
    }
    /* The tokens' directory is root's, also where the group's own commands need no sudo. */
    if (call->kind == WORLD_FENCING_TOKEN && result.code == CODE_DENIED && call->can_sudo &&
        !job->sudo) {
        job->sudo = true;
        submit_call(call);
    } else {
        live_request_end(&call->head, &result);
    }
}

static bool add_share_login(
    struct node_call *call, const struct config_group *group, char *why, size_t why_size)
{
    struct live *live = call->head.live;

    call->share.path = strdup(group->share);
    if (group->share_user == NULL) {
        return true;
    }
    call->share.user = strdup(group->share_user);
    call->share.password = calloc(1, SECRET_MAX + 1);
    call->share.retry = evtimer_new(live_base(live), on_share_retry, call);
    if (!secret_read(live_config(live), group->share_secret, call->share.password, why, why_size)) {
        live_request_say(&call->head, WORLD_FAIL, 1, "%s", why);
        return false;
    }
    frame_add_field(&call->job.request, "user", call->share.user);
    frame_add_field(&call->job.request, "password", call->share.password);
    return true;
}

static bool prepare_command(
    struct node_call *call, const struct config_group *group, const struct world_request *wanted,
    char *why, size_t why_size)
{
    struct session_job *job = &call->job;

    job->out_max = wanted->u.exec.output_max;
    job->err_max = job->out_max > ERRORS_MIN ? job->out_max : ERRORS_MIN;
    job->on_stdout = wanted->u.exec.heard;
    job->arg = wanted->u.exec.heard_arg;
    job->new_login = wanted->u.exec.fresh;
    job->urgent = job->urgent || job->new_login || wanted->u.exec.urgent;
    call->secrets = secrets_read(live_config(call->head.live), wanted, why, why_size);
    return call->secrets != NULL &&
           (!call->windows || !wanted->u.exec.share || group->share == NULL ||
            add_share_login(call, group, why, why_size));
}

static bool node_call_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct node_call *call = (struct node_call *)request;
    const struct config *config = live_config(request->live);
    const struct config_group *group = config_find_group(config, wanted->group);
    const struct config_node *node = config_find_node(group, world_node(wanted));
    struct baton_error error;

    call->kind = wanted->kind;
    call->windows = config_node_is_windows(node);
    call->can_sudo = config_node_can_sudo(node);
    call->job = (struct session_job){
        .began_ms = request->began_us / 1000,
        .timeout_ms = request->timeout_ms,
        .operation_ms = wanted->order,
        .sudo = node_request_uses_sudo(group, node, wanted),
        .ssh_user = wanted->login.user != NULL ? strdup(wanted->login.user) : NULL,
        .urgent = wanted->acts,
        .out_max = BUILTIN_MAX,
        .err_max = ERRORS_MIN,
        .done = on_job_done,
    };
    text_copy(call->job.group, sizeof call->job.group, group->name);
    text_copy(call->job.node, sizeof call->job.node, node->name);
    if (wanted->kind == WORLD_ADDRESS) {
        const char *cidr = wanted->u.address.address;

        call->address.op = wanted->u.address.op;
        snprintf(call->address.ip, sizeof call->address.ip, "%.*s", (int)strcspn(cidr, "/"), cidr);
        text_copy(call->address.interface, IF_NAMESIZE, wanted->u.address.interface);
    } else if (wanted->kind == WORLD_FENCING_TOKEN) {
        call->epoch = wanted->u.fencing_token.epoch;
        call->job.urgent = wanted->u.fencing_token.op != WORLD_FENCING_TOKEN_READ;
    } else if (!prepare_command(call, group, wanted, why, why_size)) {
        return false;
    }
    if (node_request_build(config, wanted, call->secrets, &call->job.request, &error) != BATON_OK) {
        snprintf(why, why_size, "%s", error.text);
        return false;
    }
    submit_call(call);
    return true;
}

static void node_call_at_deadline(struct live_request *request, struct world_result *result)
{
    struct node_call *call = (struct node_call *)request;
    struct frame_answer *answer = session_peek(&call->job);
    const char *wait = session_explain_wait(&call->job);

    if (answer != NULL) {
        copy_output(call, answer, result);
    } else if (wait != NULL) {
        set_detail(
            call, "timed out after %.6g s, without a session: %s",
            (double)request->timeout_ms / 1000, wait);
        result->detail = call->detail;
    }
}

static void node_call_stop(struct live_request *request)
{
    struct node_call *call = (struct node_call *)request;

    session_cancel(&call->job);
    end_share_attempt(call, LOCKOUT_UNANSWERED);
    if (call->share.retry != NULL) {
        event_free(call->share.retry);
    }
    free(call->job.ssh_user);
    free(call->share.path);
    free(call->share.user);
    frame_wipe(call->share.password);
    frame_wipe(call->job.request.fields);
    frame_wipe(call->job.request.input);
    secrets_free(call->secrets);
}

const struct live_kind live_kind_node = {
    .size = sizeof(struct node_call),
    .start = node_call_start,
    .stop = node_call_stop,
    .on_deadline = WORLD_UNKNOWN,
    .observes = true,
    .at_deadline = node_call_at_deadline,
};
