/* A program, on the controller or by a node's transport.
 *
 * It is asked to end (SIGTERM) shortly before its deadline, so that it can tidy up, and is
 * killed with its whole process group at the deadline. What did not end in time says
 * nothing: WORLD_UNKNOWN. Nor does what could not be run (126, 127), was killed by a
 * signal, or ssh's own failure (255). */
#include "live/exec/child.h"
#include "live/request.h"
#include "live/ssh/ssh.h"
#include "live/windows/powershell.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>

#define EXEC_ERRORS_MIN 2048 /* bytes, for the sentence of what went wrong */
#define EXEC_GRACE_MS   1000 /* at most, between SIGTERM and SIGKILL */
#define EXEC_LATE       124  /* what timeout(1) on the node says */
#define EXEC_KILLED     137  /* what timeout(1) says if SIGTERM was not enough */

struct exec {
    struct live_request head;
    struct child *child;        /* a local command */
    struct ssh_call *call;      /* a command by ssh */
    struct powershell_job *job; /* a command on Windows */
    int64_t term_ms;
};

static bool ended_late(const struct exec *exec, const struct child_result *result)
{
    if (exec->call == NULL) {
        return result->termed;
    }
    return (result->code == EXEC_LATE || result->code == EXEC_KILLED ||
            result->signal == SIGKILL) &&
           (live_now_us() - exec->head.began_us) / 1000 >= exec->term_ms;
}

static void on_exec_ended(void *arg, const struct child_result *child)
{
    struct exec *exec = arg;
    char text[1024];
    struct world_result result = {
        .outcome = WORLD_UNKNOWN,
        .code = child->code,
        .detail = text,
        .out = child->out,
        .out_len = child->out_len,
        .err = child->err,
        .err_len = child->err_len,
        .cut = child->cut,
    };
    bool by_ssh = exec->call != NULL && child->code == SSH_FAILED;

    exec->child = NULL;
    if (exec->call != NULL && by_ssh) {
        ssh_call_explain(exec->call, child->err, child->err_len, text, sizeof text);
    } else if (ended_late(exec, child)) {
        snprintf(
            text, sizeof text, "timed out after %.6g s: the command was terminated",
            (double)exec->head.timeout_ms / 1000);
    } else {
        child_say(child, text, sizeof text);
        if (child->code >= 0 && !CHILD_CODE_NOT_RUN(child->code)) {
            result.outcome = child->code == 0 ? WORLD_OK : WORLD_FAIL;
        } else if (exec->call != NULL && strstr(text, SSH_OLD) != NULL) {
            live_order_refused(exec->head.live);
        }
    }
    ssh_call_free(exec->call, !by_ssh && child->code >= 0);
    exec->call = NULL;
    live_request_end(&exec->head, &result);
}

static void on_job_ended(void *arg, const struct world_result *result)
{
    struct exec *exec = arg;

    live_request_end(&exec->head, result);
}

static bool exec_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct exec *exec = (struct exec *)request;
    const char *name = wanted->u.exec.node;
    const struct config_node *node = name != NULL ? live_node(request->live, name) : NULL;
    int64_t grace_ms = request->timeout_ms / 10;
    struct child_setup setup = {
        .program.argv = wanted->u.exec.argv,
        .input = wanted->u.exec.input,
        .input_len = wanted->u.exec.input_len,
        .until = wanted->u.exec.until,
        .output_max = wanted->u.exec.output_max,
        .errors_min = EXEC_ERRORS_MIN,
        .runner = name == NULL ? live_runner(request->live) : NULL,
        .done = on_exec_ended,
        .arg = exec,
        .heard = wanted->u.exec.heard,
        .heard_arg = wanted->u.exec.heard_arg,
    };
    struct ssh_order order;

    exec->term_ms = request->timeout_ms - (grace_ms < EXEC_GRACE_MS ? grace_ms : EXEC_GRACE_MS);
    if (name != NULL && node == NULL) {
        snprintf(why, why_size, "the configuration has no node %s", name);
        return false;
    }
    if (wanted->u.exec.argv == NULL || wanted->u.exec.argv[0] == NULL) {
        snprintf(why, why_size, "no program named");
        return false;
    }
    if (node != NULL && config_node_is_windows(node)) {
        live_order(request, wanted, name, &order);
        exec->job = powershell_start(
            live_powershells(request->live), wanted, &order, on_job_ended, exec, why, why_size);
        return exec->job != NULL;
    }
    if (node != NULL && node->transport == CONFIG_SSH) {
        exec->call = ssh_call_new(
            live_ssh(request->live), node, wanted->u.exec.argv,
            wanted->u.exec.until == NULL ? exec->term_ms : 0, request->timeout_ms);
        if (wanted->u.exec.fresh) {
            ssh_call_require_new_login(exec->call);
        }
        live_order(request, wanted, name, &order);
        ssh_call_order(exec->call, &order);
        if (wanted->u.exec.prepared != NULL && setup.input_len == 0 && setup.heard == NULL) {
            ssh_call_prepared(exec->call, wanted->u.exec.prepared);
        }
        return ssh_call_start(exec->call, &setup, why, why_size);
    }
    setup.term_ms = exec->term_ms;
    setup.program.bound = wanted->starts && wanted->u.exec.asks == NULL;
    exec->child = child_start(live_children(request->live), &setup, why, why_size);
    return exec->child != NULL;
}

static void exec_at_deadline(struct live_request *request, struct world_result *result)
{
    struct exec *exec = (struct exec *)request;
    struct child_result child;

    if (exec->job != NULL) {
        powershell_peek(exec->job, result);
    } else if (exec->child != NULL || exec->call != NULL) {
        if (exec->call != NULL) {
            ssh_call_peek(exec->call, &child);
        } else {
            child_peek(exec->child, &child);
        }
        result->out = child.out;
        result->out_len = child.out_len;
        result->err = child.err;
        result->err_len = child.err_len;
        result->cut = child.cut;
    }
}

static void exec_stop(struct live_request *request)
{
    struct exec *exec = (struct exec *)request;

    powershell_stop(exec->job);
    child_stop(exec->child);
    ssh_call_free(exec->call, false);
}

const struct live_kind live_kind_exec = {
    .size = sizeof(struct exec),
    .start = exec_start,
    .stop = exec_stop,
    .on_deadline = WORLD_UNKNOWN,
    .observes = true,
    .at_deadline = exec_at_deadline,
};
