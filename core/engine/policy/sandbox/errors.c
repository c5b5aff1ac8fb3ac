/* Tracks the errors of each function of a policy. An error is logged when it begins and when it
 * ends, not at each call. */
#include "base/memory.h"
#include "base/text.h"
#include "engine/policy/host.h"

#include <stdio.h>
#include <string.h>

#define RETRY_MS 5000   /* pause of a function that has exceeded a limit, which is expensive */
#define QUIET_MS 600000 /* an error that comes and goes is logged at most this often */

struct host_error {
    struct baton_error last;
    uint32_t nodes; /* bit set of the nodes for which the last call has failed */
    int64_t epoch;  /* of the last failure; after a move, the function may not be called any more */
    int64_t retry_ms[GROUP_NODES_MAX];
    int64_t quiet_until_ms;
    uint64_t places; /* bit set of the hashed places of the errors that were logged */
    bool logged;     /* the beginning of the error was logged, and its end is not yet */
};

/* Writes the name of the account's function, and returns what an error in it means. */
static const char *describe_account(
    const struct policy *policy, int account, char *name, size_t size)
{
    static const char *const parts[] = {
        [HOST_RUNTIME] = "the runtime",     [HOST_HOLDS] = "a guard in `holds`",
        [HOST_STATUS] = "the status check", [HOST_START] = "the start",
        [HOST_STOP] = "the stop",           [HOST_HEALTH] = "health"};
    const struct group_rules *rules = &policy->table.rules;
    const char *by_default = "the default policy's answer counts meanwhile";

    if (account >= HOST_PROBES) {
        snprintf(name, size, "the probe %s", rules->probe[account - HOST_PROBES].name);
        return "it has no result";
    }
    if (account >= HOST_WHENS) {
        int i = (account - HOST_WHENS) % GROUP_ACTIONS_MAX;

        snprintf(name, size, "the remediation \"%s\"", rules->remediation[i].action.name);
    } else if (account >= HOST_FENCES) {
        snprintf(name, size, "the fence \"%s\"", rules->fence[account - HOST_FENCES].name);
    } else if (account >= HOST_GUARDS) {
        const struct group_transition *transition = &rules->transition[account - HOST_GUARDS];

        snprintf(name, size, "the guard to %s", fsm_state_name(transition->to));
        return transition->on == FSM_PROMOTE ? by_default : "it counts as false";
    } else {
        snprintf(name, size, "%s", parts[account]);
    }
    if (account == HOST_HOLDS) {
        return "it counts as false";
    }
    return account == HOST_HEALTH ? by_default : "the attempt has failed";
}

static void log_change(
    struct policy *policy, int account, int node, const struct baton_error *failure)
{
    char name[GROUP_TEXT_MAX], text[2 * GROUP_TEXT_MAX + BATON_ERROR_TEXT_MAX];
    const char *effect = describe_account(policy, account, name, sizeof name);
    struct world_log line = {
        WORLD_INFO, policy->site->group, policy->site->node[node].name, POLICY_ERROR_EVENT, text};

    if (failure != NULL) {
        line.level = WORLD_ALERT;
        snprintf(text, sizeof text, "error in %s, so %s: %s", name, effect, failure->text);
    } else {
        snprintf(text, sizeof text, "%s works again", name);
    }
    policy->world->ops->log(policy->world, &line);
}

/* Returns a bit for the "FILE:LINE" with which the error begins. The rest of its text may vary. */
static uint64_t hash_place(const struct baton_error *failure)
{
    char place[HOST_FILE_MAX + 16];

    text_copy(place, sizeof place, failure->text);
    place[strcspn(place, " ")] = '\0';
    return UINT64_C(1) << text_hash(TEXT_HASH, place) % 64;
}

void errors_record(struct policy *policy, int account, int node, const struct baton_error *failure)
{
    struct host_error *error = policy->error[account];
    int64_t now_ms;

    if (account <= HOST_SETUP || (error == NULL && failure == NULL)) {
        return;
    }
    if (error == NULL) {
        error = policy->error[account] = memory_calloc(1, sizeof *error);
    }
    if (error->epoch != policy->group->epoch && failure != NULL) {
        error->nodes = 0;
    }
    if (failure == NULL) {
        error->nodes &= ~(1u << node);
        if (error->nodes == 0 && error->logged) {
            error->logged = false;
            log_change(policy, account, node, NULL);
        }
        return;
    }
    now_ms = world_now_ms(policy->world);
    error->last = *failure;
    error->nodes |= 1u << node;
    error->epoch = policy->group->epoch;
    error->retry_ms[node] = failure->code == BATON_LIMIT ? now_ms + RETRY_MS : 0;
    if (!error->logged && now_ms >= error->quiet_until_ms) {
        error->places = 0;
    }
    if ((error->places & hash_place(failure)) == 0) {
        error->places |= hash_place(failure);
        error->logged = true;
        error->quiet_until_ms = now_ms + QUIET_MS;
        log_change(policy, account, node, failure);
    }
}

const struct baton_error *errors_last(const struct policy *policy, int account)
{
    return &policy->error[account]->last;
}

int64_t errors_retry_ms(const struct policy *policy, int account, int node)
{
    const struct host_error *error = policy->error[account];

    return error != NULL && error->retry_ms[node] > world_now_ms(policy->world)
               ? error->retry_ms[node]
               : 0;
}

const char *policy_current_error(const struct policy *policy)
{
    for (int i = 0; i < HOST_ACCOUNTS; i++) {
        const struct host_error *error = policy->error[i];

        if (error != NULL && error->nodes != 0 && error->epoch == policy->group->epoch) {
            return error->last.text;
        }
    }
    return NULL;
}

void errors_fini(struct policy *policy)
{
    for (int i = 0; i < HOST_ACCOUNTS; i++) {
        memory_free(policy->error[i]);
    }
}
