/* A program on the controller itself.
 *
 * It gets SIGTERM shortly before its deadline, so that it can tidy up, and is killed with its whole
 * process group at the deadline. The result is WORLD_UNKNOWN if the program did not end in time,
 * could not be run (126, 127), or was killed by a signal. */
#include "base/text.h"
#include "live/exec/child.h"
#include "live/request.h"
#include "live/secret.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EXEC_ERRORS_MIN 2048 /* bytes, for the sentence of what went wrong */
#define EXEC_GRACE_MS   1000 /* at most, between SIGTERM and SIGKILL */

struct exec {
    struct live_request head;
    struct child *child;
    char **secrets;
};

static void copy_child_output(
    const struct exec *exec, const struct child_result *child, struct world_result *result)
{
    secrets_blot(exec->secrets, (char *)child->out, child->out_len);
    secrets_blot(exec->secrets, (char *)child->err, child->err_len);
    result->out = child->out;
    result->out_len = child->out_len;
    result->err = child->err;
    result->err_len = child->err_len;
    result->cut = child->cut;
}

static void on_exec_ended(void *arg, const struct child_result *child)
{
    struct exec *exec = arg;
    char text[1024];
    struct world_result result = {.outcome = WORLD_UNKNOWN, .code = child->code, .detail = text};

    exec->child = NULL;
    copy_child_output(exec, child, &result);
    if (child->termed) {
        snprintf(
            text, sizeof text, "timed out after %.6g s: the command was terminated",
            (double)exec->head.timeout_ms / 1000);
    } else {
        child_say(child, text, sizeof text);
        if (child->code >= 0 && !CHILD_CODE_NOT_RUN(child->code)) {
            result.outcome = child->code == 0 ? WORLD_OK : WORLD_FAIL;
        }
    }
    live_request_end(&exec->head, &result);
}

/* Takes `assignment`, which replaces an earlier one to the same variable. */
static void assign_variable(char **env, char *assignment)
{
    while (*env != NULL && strncmp(*env, assignment, strcspn(assignment, "=") + 1) != 0) {
        env++;
    }
    free(*env);
    *env = assignment;
}

/* Freed with secrets_free. */
static char **make_environment(const struct world_request *wanted, char *const *secrets)
{
    const struct world_pair *pair = wanted->u.exec.env;
    int count = wanted->u.exec.n_env + wanted->u.exec.n_secrets;
    char **env = calloc((size_t)count + SPAWN_ENVIRONMENT_MAX, sizeof *env);

    for (const char *const *common = spawn_environment(); *common != NULL; common++) {
        assign_variable(env, strdup(*common));
    }
    for (int i = 0; i < wanted->u.exec.n_env; i++) {
        assign_variable(env, text_format("%s=%s", pair[i].name, pair[i].value));
    }
    for (int i = 0; i < wanted->u.exec.n_secrets; i++) {
        assign_variable(env, text_format("%s=%s", wanted->u.exec.secret[i].name, secrets[i]));
    }
    return env;
}

static bool exec_start(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    struct exec *exec = (struct exec *)request;
    int64_t grace_ms = request->timeout_ms / 10;
    struct child_setup setup = {
        .program.argv = wanted->u.exec.argv,
        .program.bound = wanted->starts && wanted->u.exec.asks == NULL,
        .input = wanted->u.exec.input,
        .input_len = wanted->u.exec.input_len,
        .output_max = wanted->u.exec.output_max,
        .errors_min = EXEC_ERRORS_MIN,
        .term_ms = request->timeout_ms - (grace_ms < EXEC_GRACE_MS ? grace_ms : EXEC_GRACE_MS),
        .runner = live_runner(request->live),
        .done = on_exec_ended,
        .arg = exec,
        .heard = wanted->u.exec.heard,
        .heard_arg = wanted->u.exec.heard_arg,
    };
    char **env = NULL;

    exec->secrets = secrets_read(live_config(request->live), wanted, why, why_size);
    if (exec->secrets == NULL) {
        return false;
    }
    if (wanted->u.exec.n_env + wanted->u.exec.n_secrets > 0) {
        env = make_environment(wanted, exec->secrets);
        setup.program.env = (const char *const *)env;
    }
    exec->child = child_start(live_children(request->live), &setup, why, why_size);
    secrets_free(env);
    return exec->child != NULL;
}

static void exec_at_deadline(struct live_request *request, struct world_result *result)
{
    const struct exec *exec = (struct exec *)request;
    struct child_result child;

    child_peek(exec->child, &child);
    copy_child_output(exec, &child, result);
}

static void exec_stop(struct live_request *request)
{
    struct exec *exec = (struct exec *)request;

    child_stop(exec->child);
    secrets_free(exec->secrets);
}

const struct live_kind live_kind_exec = {
    .size = sizeof(struct exec),
    .start = exec_start,
    .stop = exec_stop,
    .on_deadline = WORLD_UNKNOWN,
    .observes = true,
    .at_deadline = exec_at_deadline,
};
