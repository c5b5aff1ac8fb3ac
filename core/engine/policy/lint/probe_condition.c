/* A probe that is taken for a condition: `node.redis and …` instead of `node.redis.ok and …`.
 *
 * Lua takes the probe for true and tells nobody. So the verdict is asked again with nil, false or
 * true in the place of a probe that it fetched and did not read. Code that means the probe then
 * fails to read a field, or does not notice. If the verdict changes instead, it was a condition. */
#include "engine/policy/host.h"

bool probe_condition_fetched(lua_State *L, int probe)
{
    struct host_fetches *fetches = host_policy(L)->fetches;
    int at = fetches->count;

    if (at == HOST_FETCHES_MAX) {
        return false;
    }
    fetches->count++;
    fetches->fetch[at].probe = probe;
    fetches->fetch[at].read = false;
    if (at != fetches->replaced) {
        return false;
    }
    fetches->line = run_own_line(L);
    if (fetches->stand_in == GROUP_UNSURE) {
        lua_pushnil(L);
    } else {
        lua_pushboolean(L, fetches->stand_in == GROUP_YES);
    }
    return true;
}

void probe_condition_read(struct host_fetches *fetches, int probe)
{
    if (fetches->count > 0 && fetches->fetch[fetches->count - 1].probe == probe) {
        fetches->fetch[fetches->count - 1].read = true;
    }
}

/* The answer, or -1 if the verdict breaks. */
static int condition_ask(
    struct policy *policy, enum host_verdict kind, int index, int node,
    struct host_fetches *fetches)
{
    struct policy_verdict verdict;
    enum baton_err err;

    policy->fetches = fetches;
    policy->memo_age++;
    err = verdict_ask(policy, kind, index, node, &verdict, NULL);
    policy->memo_age++; /* Nobody may recall what a stand-in has made of it. */
    policy->fetches = NULL;
    if (err != BATON_OK) {
        return -1;
    }
    return (int)verdict.answer;
}

bool probe_condition_find(
    struct policy *policy, enum host_verdict kind, int index, int node, uint32_t known,
    struct host_condition *found)
{
    static const enum group_answer stand_ins[] = {GROUP_NO, GROUP_YES, GROUP_UNSURE};
    struct host_fetches plain = {.replaced = -1};
    int answer = condition_ask(policy, kind, index, node, &plain);

    for (int at = 0; at < plain.count && !policy->limits.broken; at++) {
        int probe = plain.fetch[at].probe;

        for (int i = 0; i < 3 && !plain.fetch[at].read && (known >> probe & 1) == 0; i++) {
            struct host_fetches changed = {.replaced = at, .stand_in = stand_ins[i]};
            int other = condition_ask(policy, kind, index, node, &changed);

            if (other >= 0 && other != answer) {
                *found = (struct host_condition){probe, changed.line, answer < 0};
                return true;
            }
        }
    }
    return false;
}
