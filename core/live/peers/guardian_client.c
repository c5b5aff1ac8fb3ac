/* Implements WORLD_GUARD: arms, disarms and queries baton-guardian, the process that stops the
 * service if batond hangs. */
#include "live/peers/guardian_client.h"

#include "live/request.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct guard {
    struct live_request head;
    enum world_guard_op op;
    struct guardian_link_call call;
};

static void format_state(const struct guardian_answer *answer, char *text, size_t size)
{
    int64_t ago_ms = live_uptime_us() / 1000 - answer->fired_ms;

    switch (answer->state) {
    case GUARDIAN_ARMED:
        snprintf(text, size, "armed, epoch %" PRId64, answer->epoch);
        break;
    case GUARDIAN_FIRING:
        snprintf(
            text, size, "baton-guardian is stopping the service, epoch %" PRId64, answer->epoch);
        break;
    case GUARDIAN_FIRED:
        snprintf(
            text, size, "baton-guardian stopped the service %.1f s ago, epoch %" PRId64,
            (double)ago_ms / 1000, answer->epoch);
        break;
    case GUARDIAN_FAILED:
        snprintf(
            text, size,
            "baton-guardian could not stop the service %.1f s ago, epoch %" PRId64
            ", and keeps retrying",
            (double)ago_ms / 1000, answer->epoch);
        break;
    default:
        snprintf(text, size, "not armed");
        break;
    }
}

static void on_response(void *arg, const struct guardian_answer *answer, const char *problem)
{
    struct guard *guard = arg;
    char text[320];
    struct world_result result = {.outcome = WORLD_FAIL, .code = -1, .detail = text};

    format_state(answer, text, sizeof text);
    if (answer->result != GUARDIAN_DONE) {
        snprintf(text, sizeof text, "baton-guardian refused the request: %s", answer->text);
    } else if (guard->op == WORLD_GUARD_ASK) {
        result.outcome = answer->state == GUARDIAN_ARMED ? WORLD_OK : WORLD_FAIL;
        result.value = answer->state == GUARDIAN_ARMED ? answer->until_ms : 0;
        result.refused = result.outcome == WORLD_FAIL && problem[0] != 0;
        if (result.refused) {
            snprintf(text, sizeof text, "baton-guardian is not armed, and %s", problem);
        }
    } else if (guard->op == WORLD_GUARD_ARM && problem[0] != 0) {
        snprintf(text, sizeof text, "baton-guardian is armed, but %s", problem);
    } else {
        result.outcome = WORLD_OK;
    }
    live_request_end(&guard->head, &result);
}

static bool start_request(
    struct live_request *request, const struct world_request *wanted, char *why, size_t why_size)
{
    static const enum guardian_op ops[] = {
        [WORLD_GUARD_ARM] = GUARDIAN_ARM,
        [WORLD_GUARD_DISARM] = GUARDIAN_DISARM,
        [WORLD_GUARD_ASK] = GUARDIAN_QUERY,
    };
    struct guard *guard = (struct guard *)request;
    struct live *live = request->live;
    const struct config *config = live->config;

    if (config->peers == NULL || !config->peers->guardian || wanted->group == NULL) {
        snprintf(why, why_size, "no guardian is configured");
        return false;
    }
    if (live->guard == NULL) {
        live->guard = guardian_link_new(live);
    }
    guard->op = wanted->u.guard.op;
    if (!guardian_request_init(&guard->call.request, ops[guard->op], 0, wanted->group)) {
        snprintf(why, why_size, "the group's name is too long for baton-guardian");
        return false;
    }
    guard->call.request.until_ms = wanted->u.guard.until_ms;
    guard->call.request.epoch = wanted->u.guard.epoch;
    if (guard->op == WORLD_GUARD_ARM) {
        guard->call.request.budget_ms = (int32_t)config->peers->times.guardian_ms;
        guard->call.stop_list = strdup(wanted->u.guard.stop_list);
    }
    guard->call.on_response = on_response;
    guard->call.arg = guard;
    guardian_link_submit(live->guard, &guard->call);
    return true;
}

static void on_timeout(struct live_request *request, struct world_result *result)
{
    const char *why = guardian_link_error(request->live->guard);

    if (why[0] != 0) {
        result->detail = why;
    }
}

static void stop_request(struct live_request *request)
{
    struct guard *guard = (struct guard *)request;

    guardian_link_cancel(&guard->call);
    free(guard->call.stop_list);
}

const struct live_kind live_kind_guard = {
    .size = sizeof(struct guard),
    .start = start_request,
    .stop = stop_request,
    .on_deadline = WORLD_UNKNOWN,
    .at_deadline = on_timeout,
};
