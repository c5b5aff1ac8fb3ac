/* Implements WORLD_EXEC requests that run a program on the controller itself.
 *
 * The program gets SIGTERM shortly before its deadline so that it can clean up, and its process
 * group is killed at the deadline. The result is WORLD_UNKNOWN if the program timed out, could not
 * be run (exit code 126 or 127), or was killed by a signal. */
#include "base/text.h"
#include "live/exec/child.h"
#include "live/request.h"
#include "live/secret.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EXEC_ERRORS_MIN 2048 /* minimum bytes of stderr kept for the error message */
#define EXEC_GRACE_MS   1000 /* maximum delay between SIGTERM and SIGKILL */

struct exec {
    struct live_request head;
    struct child *child;
    char **secrets;
};

static void copy_output(
    const struct exec *exec, const struct child_result *child, struct world_result *result)
{
    secrets_redact(exec->secrets, (char *)child->out, child->out_len);
    secrets_redact(exec->secrets, (char *)child->err, child->err_len);
    result->out = child->out;
    result->out_len = child->out_len;
    result->err = child->err;
    result->err_len = child->err_len;
    result->truncated = child->truncated;
}

static void on_exited(void *arg, const struct child_result *child)
{
    struct exec *exec = arg;
    char text[1024];
    struct world_result result = {.outcome = WORLD_UNKNOWN, .code = child->code, .detail = text};

    exec->child = NULL;
    copy_output(exec, child, &result);
    if (child->timed_out) {
        snprintf(
            text, sizeof text, "timed out after %.6g s: the command was terminated",
            (double)exec->head.timeout_ms / 1000);
    } else {
        child_format_exit(child, text, sizeof text);
        if (child->code >= 0 && !child_is_unrunnable(child->code)) {
            result.outcome = child->code == 0 ? WORLD_OK : WORLD_FAIL;
        }
    }
    live_request_end(&exec->head, &result);
}

/* Stores the malloc'd "NAME=value" in `env`, replacing any earlier value of the variable. */
static void set_variable(char **env, char *assignment)
{
    while (*env != NULL && strncmp(*env, assignment, strcspn(assignment, "=") + 1) != 0) {
        env++;
    }
    free(*env);
    *env = assignment;
}

/* Builds the program's environment, including secrets. The caller frees it with secrets_free. */
static char **build_environment(const struct world_request *wanted, char *const *secrets)
{
    const struct world_pair *pair = wanted->u.exec.env;
    int count = wanted->u.exec.n_env + wanted->u.exec.n_secrets;
    char **env = calloc((size_t)count + SPAWN_ENVIRONMENT_MAX, sizeof *env);

    for (const char *const *common = spawn_default_environment(); *common != NULL; common++) {
        set_variable(env, strdup(*common));
    }
    for (int i = 0; i < wanted->u.exec.n_env; i++) {
        set_variable(env, text_format_alloc("%s=%s", pair[i].name, pair[i].value));
    }
    for (int i = 0; i < wanted->u.exec.n_secrets; i++) {
        set_variable(env, text_format_alloc("%s=%s", wanted->u.exec.secret[i].name, secrets[i]));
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
        .program.bound = wanted->starts && wanted->u.exec.query == NULL,
        .input = wanted->u.exec.input,
        .input_len = wanted->u.exec.input_len,
        .output_max = wanted->u.exec.output_max,
        .errors_min = EXEC_ERRORS_MIN,
        .term_ms = request->timeout_ms - (grace_ms < EXEC_GRACE_MS ? grace_ms : EXEC_GRACE_MS),
        .runner = request->live->runner,
        .done = on_exited,
        .arg = exec,
        .on_stdout = wanted->u.exec.on_output,
        .output_arg = wanted->u.exec.output_arg,
    };
    char **env = NULL;

    exec->secrets = secrets_read(request->live->config, wanted, why, why_size);
    if (exec->secrets == NULL) {
        return false;
    }
    if (wanted->u.exec.n_env + wanted->u.exec.n_secrets > 0) {
        env = build_environment(wanted, exec->secrets);
        setup.program.env = (const char *const *)env;
    }
    exec->child = child_start(request->live->children, &setup, why, why_size);
    secrets_free(env);
    return exec->child != NULL;
}

static void on_timeout(struct live_request *request, struct world_result *result)
{
    const struct exec *exec = (struct exec *)request;
    struct child_result child;

    child_peek_output(exec->child, &child);
    copy_output(exec, &child, result);
}

static void exec_stop(struct live_request *request)
{
    struct exec *exec = (struct exec *)request;

    child_kill(exec->child);
    secrets_free(exec->secrets);
}

const struct live_kind live_kind_exec = {
    .size = sizeof(struct exec),
    .start = exec_start,
    .stop = exec_stop,
    .on_deadline = WORLD_UNKNOWN,
    .observes = true,
    .at_deadline = on_timeout,
};
