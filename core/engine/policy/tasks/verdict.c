#include "base/text.h"
#include "engine/policy/host.h"

#include <assert.h>
#include <lauxlib.h>
#include <stdio.h>
#include <string.h>

/* ---- Default reasons, built from the probes that a verdict read ------------------------- */

struct tally {
    int failed, unknown;
    char words[GROUP_TEXT_MAX];
};

static void describe_probe(
    const struct group_health *health, const struct group_probe_rules *rules, char *buffer,
    size_t size)
{
    bool is_fail = health->status == GROUP_FAIL;
    int len = snprintf(buffer, size, "%s %s", rules->name, is_fail ? "failed" : "unknown");

    if (len < 0 || (size_t)len >= size) {
        return;
    }
    if (health->last != health->status) {
        snprintf(
            buffer + len, size - (size_t)len, ", then %s %d/%d",
            health->last == GROUP_OK ? "ok" : group_outcome_name(health->last), health->run,
            health->last == GROUP_OK ? rules->rise : rules->fall);
    } else if (health->run > 0) {
        int run = health->run < rules->fall ? health->run : rules->fall;

        snprintf(
            buffer + len, size - (size_t)len, " %d/%d%s%s", run, rules->fall,
            health->detail[0] != '\0' ? ": " : "", health->detail);
    } else {
        snprintf(buffer + len, size - (size_t)len, ": no result yet");
    }
}

/* Makes the cached policy result depend on the probe fields that its explanation quotes. */
static void record_probe_reads(struct policy *policy, int node, int probe)
{
    const struct group_health *health = &policy->group->node[node].health.probe[probe];

    memo_record_read(policy, READ_STATUS, node, probe);
    if (!health->resting && health->status != GROUP_OK) {
        memo_record_read(policy, READ_LAST, node, probe);
        memo_record_read(policy, READ_RUN, node, probe);
        memo_record_read(policy, READ_DETAIL, node, probe);
    }
}

/* Counts and describes the failed and unknown probes that a policy function read. An unknown probe
 * is not counted if the policy tested it explicitly, by .unknown or .status. */
static void tally_probes(struct policy *policy, int judged, struct tally *tally)
{
    const struct group *group = policy->group;
    int n_probes = policy->table.rules.n_probes;
    char failed[GROUP_TEXT_MAX] = "", unknown[GROUP_TEXT_MAX] = "", word[GROUP_TEXT_MAX];

    *tally = (struct tally){0};
    for (int n = 0; n < group->n_nodes; n++) {
        for (int p = 0; policy->read[n] != 0 && p < n_probes; p++) {
            const struct group_health *health = &group->node[n].health.probe[p];
            bool read_unknown = policy->read_unknown[n] >> p & 1;
            size_t skip = 0;

            if (!(policy->read[n] >> p & 1)) {
                continue;
            }
            record_probe_reads(policy, n, p);
            if (health->resting || health->status == GROUP_OK) {
                continue;
            }
            if (n != judged) {
                skip = (size_t)snprintf(word, sizeof word, "%s: ", group->node[n].name);
            }
            describe_probe(health, &policy->table.rules.probe[p], word + skip, sizeof word - skip);
            if (health->status == GROUP_FAIL) {
                tally->failed++;
                text_join(failed, sizeof failed, "; ", "%s", word);
            } else {
                tally->unknown += !read_unknown;
                text_join(unknown, sizeof unknown, "; ", "%s", word);
            }
        }
    }
    text_join(tally->words, sizeof tally->words, "; ", "%s", failed);
    if (unknown[0] != '\0') {
        text_join(tally->words, sizeof tally->words, "; ", "%s", unknown);
    }
}

/* ---- Calling the policy's functions ------------------------------------------------------- */

int verdict_create_coroutine(lua_State *L)
{
    struct policy *policy = host_get_policy(L);

    policy->verdict_co = lua_newthread(L);
    lua_rawgeti(L, LUA_REGISTRYINDEX, policy->tasks_ref);
    lua_insert(L, -2);
    lua_rawseti(L, -2, POLICY_TASKS_MAX + 1);
    return 0;
}

void verdict_release_coroutine(struct policy *policy)
{
    policy->verdict_co = NULL;
    lua_rawgeti(policy->L, LUA_REGISTRYINDEX, policy->tasks_ref);
    lua_pushboolean(policy->L, 0);
    lua_rawseti(policy->L, -2, POLICY_TASKS_MAX + 1);
    lua_pop(policy->L, 1);
}

/* Calls a policy function with (node, group); leaves four results on its coroutine's stack. */
static enum baton_err call_function(
    struct policy *policy, int function_ref, int node, struct baton_error *error)
{
    struct run_failure failure = {.code = BATON_OK};
    lua_State *co;
    int nresults;
    enum baton_err err;

    assert(policy->group != NULL);
    assert(node >= 0 && node < policy->group->n_nodes);
    limits_reset_budget(policy);
    if (policy->verdict_co == NULL) {
        err = host_call_protected(policy, verdict_create_coroutine, NULL, error);
        if (err != BATON_OK) {
            return err;
        }
    }
    co = policy->verdict_co;
    lua_settop(co, 0);
    lua_rawgeti(co, LUA_REGISTRYINDEX, function_ref);
    lua_rawgeti(co, LUA_REGISTRYINDEX, policy->node_ref[node]);
    lua_rawgeti(co, LUA_REGISTRYINDEX, policy->group_ref);
    memset(policy->read, 0, sizeof policy->read);
    memset(policy->read_unknown, 0, sizeof policy->read_unknown);
    memset(policy->unmeasured, 0, sizeof policy->unmeasured);
    switch (host_resume(policy, co, 2, &nresults, &failure)) {
    case RUN_DONE:
        policy->no_result = nresults == 0;
        if (lua_checkstack(co, 4)) {
            lua_settop(co, 4);
        }
        return BATON_OK;
    case RUN_WAITS:
        assert(!"a health or guard function can't yield: blocking calls raise an error there");
        return BATON_BUG;
    case RUN_FAILED:
        break;
    }
    verdict_release_coroutine(policy);
    return baton_fail(error, failure.code, "%s", failure.text);
}

static void read_reevaluation_time(struct policy *policy, struct policy_verdict *verdict)
{
    lua_State *co = policy->verdict_co;
    lua_Number seconds = table_convert_duration(co, 3) == LUA_TNUMBER ? lua_tonumber(co, 3) : -1;

    if (seconds >= 0 && seconds < 1e9) {
        int64_t ms = (int64_t)(seconds * 1000);

        /* Round up, ignoring floating-point error. Use at least 1 ms, because a delay of 0 would
         * re-evaluate the verdict in an endless loop. */
        ms += (lua_Number)ms < seconds * 1000 - 1e-6;
        verdict->again_ms = policy->group->now_ms + (ms > 0 ? ms : 1);
    }
}

/* A condition may end without a return, which means false, if another path has a return. */
static bool must_return(const struct policy *policy, int ref)
{
    bool lacks_return;

    lua_rawgeti(policy->L, LUA_REGISTRYINDEX, ref);
    lacks_return = host_lacks_return(policy->L, -1);
    lua_pop(policy->L, 1);
    return lacks_return || ref == policy->health_ref;
}

/* Calls the policy function `ref`, and reads its answer, its reason and when to call it again. */
static enum baton_err compute_verdict(
    struct policy *policy, const char *what, int ref, int node, struct policy_verdict *verdict,
    struct baton_error *error)
{
    enum baton_err err;
    lua_State *co;

    err = call_function(policy, ref, node, error);
    co = policy->verdict_co;
    if (err != BATON_OK) {
        return err;
    }
    if (lua_isboolean(co, 1)) {
        verdict->answer = lua_toboolean(co, 1) ? GROUP_YES : GROUP_NO;
    } else if (!lua_isnil(co, 1)) {
        policy->wrong_result = true;
        return baton_fail(
            error, BATON_INVALID, "%s:%d: %s must return true, false or nil, not a %s",
            policy->file[1], host_function_line(policy, ref), what, luaL_typename(co, 1));
    }
    if (policy->no_result && must_return(policy, ref)) {
        policy->wrong_result = true;
        return baton_fail(
            error, BATON_INVALID, "%s:%d: %s must return true or false, but ends without a return",
            policy->file[1], host_function_line(policy, ref), what);
    }
    if (lua_type(co, 2) == LUA_TSTRING) {
        snprintf(verdict->why, sizeof verdict->why, "%s", lua_tostring(co, 2));
    }
    verdict->hold =
        lua_type(co, 4) == LUA_TSTRING ? holds_parse_name(lua_tostring(co, 4)) : HOLD_NONE;
    read_reevaluation_time(policy, verdict);
    return BATON_OK;
}

static void set_default_reason(
    struct policy *policy, int node, const char *yes, const char *no,
    struct policy_verdict *verdict)
{
    struct tally tally;

    if (verdict->why[0] != '\0') {
        return;
    }
    tally_probes(policy, node, &tally);
    const char *why = "the policy returned nil (unknown)";

    if (verdict->answer == GROUP_YES) {
        why = yes;
    } else if (tally.words[0] != '\0') {
        why = tally.words;
    } else if (verdict->answer == GROUP_NO) {
        why = no;
    }
    snprintf(verdict->why, sizeof verdict->why, "%s", why);
}

/* Explains why a node is healthy. A probe without a result does not count against it, but has not
 * passed either. */
static void explain_healthy(struct policy *policy, int node, char *why, size_t size)
{
    const struct group_rules *rules = &policy->table.rules;
    const char *failure = policy->group->node[node].standing.kept.why;

    for (int i = 0; i < rules->n_probes; i++) {
        const struct group_health *health = &policy->group->node[node].health.probe[i];

        if (rules->probe[i].custom) {
            memo_record_read(policy, READ_STATUS, node, i);
            if (health->resting && failure[0] != '\0') {
                snprintf(why, size, "ok as a standby, but not checked again: %.180s", failure);
                text_repair_utf8(why);
                return;
            }
            if (!health->resting && health->status == GROUP_UNKNOWN) {
                snprintf(why, size, "no fault so far; %s has no result yet", rules->probe[i].name);
                return;
            }
        }
    }
    snprintf(why, size, "all probes ok");
}

static enum baton_err evaluate_health(
    struct policy *policy, int ref, int node, struct policy_verdict *verdict,
    struct baton_error *error)
{
    struct tally tally = {0};
    char healthy[GROUP_TEXT_MAX];
    enum baton_err err;

    if (ref == LUA_NOREF) { /* without a health function, all probes must be ok */
        memset(policy->read, 0, sizeof policy->read);
        memset(policy->read_unknown, 0, sizeof policy->read_unknown);
        for (int i = 0; i < policy->table.rules.n_probes; i++) {
            policy->read[node] |= (uint32_t)!policy->table.probe[i].warn_only << i;
        }
        tally_probes(policy, node, &tally);
        verdict->answer = tally.failed + tally.unknown > 0 ? GROUP_NO : GROUP_YES;
    } else {
        err = compute_verdict(policy, "health", ref, node, verdict, error);
        if (err != BATON_OK) {
            return err;
        }
        if (verdict->answer == GROUP_NO) {
            tally_probes(policy, node, &tally);
        }
    }
    if (verdict->answer == GROUP_NO && tally.failed == 0 && tally.unknown > 0) {
        verdict->answer = GROUP_UNSURE;
    }
    explain_healthy(policy, node, healthy, sizeof healthy);
    set_default_reason(policy, node, healthy, "the health function returned false", verdict);
    return BATON_OK;
}

static enum baton_err evaluate_guard(
    struct policy *policy, int ref, int node, struct policy_verdict *verdict,
    struct baton_error *error)
{
    enum baton_err err =
        compute_verdict(policy, "a transition's `when`", ref, node, verdict, error);

    if (err != BATON_OK) {
        return err;
    }
    set_default_reason(
        policy, node, "the guard returned true", "the guard returned false", verdict);
    return BATON_OK;
}

static enum baton_err evaluate_remediation(
    struct policy *policy, int ref, int node, struct policy_verdict *verdict,
    struct baton_error *error)
{
    enum baton_err err =
        compute_verdict(policy, "a remediation's `when`", ref, node, verdict, error);

    if (err != BATON_OK) {
        return err;
    }
    if (verdict->answer == GROUP_YES && verdict->why[0] == '\0') {
        struct tally tally;

        tally_probes(policy, node, &tally);
        snprintf(verdict->why, sizeof verdict->why, "%s", tally.words);
    }
    set_default_reason(
        policy, node, "the remediation is needed", "the remediation is not needed", verdict);
    return BATON_OK;
}

/* Returns true if a probe that the last function has read on the node is about to change. */
static bool has_changing_probe(struct policy *policy, int node)
{
    for (int i = 0; i < policy->table.rules.n_probes; i++) {
        const struct group_health *health = &policy->group->node[node].health.probe[i];

        if ((policy->read[node] >> i & 1) != 0) {
            memo_record_read(policy, READ_LAST, node, i);
            if (health->last != health->status) {
                return true;
            }
        }
    }
    return false;
}

static enum baton_err evaluate_reason(
    struct policy *policy, int ref, int node, struct policy_verdict *verdict,
    struct baton_error *error)
{
    enum baton_err err =
        compute_verdict(policy, "a transition's `when`", ref, node, verdict, error);
    struct tally tally;

    if (err != BATON_OK) {
        return err;
    }
    tally_probes(policy, node, &tally);
    bool holds = verdict->answer == GROUP_YES;
    bool is_proven = holds && tally.failed > 0;
    bool is_undecided = tally.unknown > 0 || has_changing_probe(policy, node);

    verdict->answer = holds ? GROUP_YES : GROUP_NO;
    if (is_undecided && !is_proven) {
        verdict->answer = GROUP_UNSURE;
        text_copy(
            verdict->why, sizeof verdict->why,
            tally.unknown > 0 ? tally.words : "a probe needs more results");
    } else if (verdict->why[0] == '\0') {
        text_copy(verdict->why, sizeof verdict->why, tally.words);
    }
    set_default_reason(
        policy, node, "the guard returned true", "the guard returned false", verdict);
    return BATON_OK;
}

struct function {
    enum baton_err (*evaluate)(
        struct policy *, int ref, int node, struct policy_verdict *, struct baton_error *);
    int account, ref;
    int fallback_ref; /* the function whose answer counts after an error; LUA_NOREF: "no" does */
};

static struct function find_function(const struct policy *policy, enum host_verdict kind, int i)
{
    switch (kind) {
    case HOST_HEALTH_VERDICT:
        return (struct function){evaluate_health, HOST_HEALTH, policy->health_ref,
                                 policy->function_ref[HOST_DEFAULT_HEALTH]};
    case HOST_GUARD_VERDICT:
        return (struct function){evaluate_guard, HOST_GUARDS + i, policy->guard_ref[i],
                                 policy->fallback_ref[i]};
    case HOST_REASON_VERDICT:
        return (struct function){evaluate_reason, HOST_GUARDS + i, policy->reason_ref[i],
                                 LUA_NOREF};
    case HOST_WHEN_VERDICT:
        return (struct function){evaluate_remediation, HOST_WHENS + i,
                                 policy->remediation_when_ref[i], LUA_NOREF};
    case HOST_REPAIR_VERDICT:
        return (struct function){evaluate_guard, HOST_RUNTIME, policy->repair_helps_ref[i],
                                 LUA_NOREF};
    case HOST_RELEASE_VERDICT:
        return (struct function){evaluate_guard, HOST_HOLDS, policy->release_ref[i], LUA_NOREF};
    default:
        return (struct function){evaluate_guard, HOST_RUNTIME, policy->helps_ref[i],
                                 policy->fallback_ref[i]};
    }
}

static bool is_builtin(const struct policy *policy, enum host_verdict kind, int i)
{
    if (kind == HOST_HEALTH_VERDICT) {
        return !policy->table.has_own_health;
    }
    if (kind == HOST_GUARD_VERDICT) {
        return policy->table.transition[i].is_builtin;
    }
    return kind == HOST_MOVE_VERDICT || kind == HOST_REPAIR_VERDICT;
}

/* Returns true, and writes the reason, if the last function has read a value that is unknown. */
static bool explain_unmeasured(const struct policy *policy, char why[GROUP_TEXT_MAX])
{
    for (int node = 0; node < policy->site->n_nodes; node++) {
        if (policy->unmeasured[node] != 0) {
            snprintf(
                why, GROUP_TEXT_MAX, "the probe %s has measured no value on %s yet",
                policy->table.rules.probe[__builtin_ctz(policy->unmeasured[node])].name,
                policy->site->node[node].name);
            return true;
        }
    }
    return false;
}

/* Calls the function. An unknown value is no error, and never makes a node unhealthy. */
static enum baton_err call_once(
    struct policy *policy, const struct function *f, int node, struct policy_verdict *verdict,
    struct baton_error *error)
{
    enum baton_err err = f->evaluate(policy, f->ref, node, verdict, error);
    bool is_true = err == BATON_OK && verdict->answer == GROUP_YES;
    char why[GROUP_TEXT_MAX];

    if (is_true || f->account == HOST_RUNTIME || f->ref == LUA_NOREF ||
        !explain_unmeasured(policy, why)) {
        return err;
    }
    if (f->account == HOST_HEALTH) {
        *verdict = (struct policy_verdict){.again_ms = GROUP_NEVER_MS};
        return f->evaluate(policy, f->fallback_ref, node, verdict, error);
    }
    verdict->answer = f->evaluate == evaluate_reason ? GROUP_UNSURE : GROUP_NO;
    text_copy(verdict->why, sizeof verdict->why, why);
    return BATON_OK;
}

/* Calls the function, and after an error its fallback. Returns false in that case. */
static bool call_with_fallback(
    struct policy *policy, const struct function *f, int node, struct policy_verdict *verdict)
{
    struct baton_error error;
    int64_t retry_ms;

    *verdict = (struct policy_verdict){.again_ms = GROUP_NEVER_MS};
    if (errors_retry_ms(policy, f->account, node) == 0) {
        policy->limits.account = f->account;
        policy->wrong_result = false; /* Only here: the fallback must not hide the mistake. */
        if (call_once(policy, f, node, verdict, &error) == BATON_OK) {
            /* A reason is only a part of its guard, whose error may remain. */
            if (f->evaluate != evaluate_reason) {
                errors_record(policy, f->account, node, NULL);
            }
            return true;
        }
        errors_record(policy, f->account, node, &error);
    }
    policy->limits.account = HOST_RUNTIME;
    /* While lint replaces a probe, it needs no answer. */
    if (f->fallback_ref == LUA_NOREF || policy->fetches != NULL ||
        f->evaluate(policy, f->fallback_ref, node, verdict, &error) != BATON_OK) {
        verdict->answer = f->account == HOST_HEALTH ? GROUP_UNSURE : GROUP_NO;
        text_copy(verdict->why, sizeof verdict->why, errors_last(policy, f->account)->text);
        verdict->why[strcspn(verdict->why, "\n")] = '\0';
    }
    retry_ms = errors_retry_ms(policy, f->account, node);
    if (retry_ms != 0 && retry_ms < verdict->again_ms) {
        verdict->again_ms = retry_ms;
    }
    return false;
}

enum baton_err verdict_evaluate(
    struct policy *policy, enum host_verdict kind, int index, int node,
    struct policy_verdict *verdict, struct baton_error *error)
{
    struct host_memo *memo = memo_find(policy, kind, index, node);
    const struct baton_error *last;

    if (!memo_get_verdict(policy, memo, verdict)) {
        struct function f = find_function(policy, kind, index);

        memo_begin_recording(policy, is_builtin(policy, kind, index));
        memo->failed = !call_with_fallback(policy, &f, node, verdict);
        text_repair_utf8(verdict->why);
        if (memo->failed) {
            memo_record_read(policy, READ_EPOCH, 0, 0); /* An error is dated by its epoch. */
        }
        memo_store_verdict(policy, memo, verdict);
    }
    if (!memo->failed) {
        return BATON_OK;
    }
    last = errors_last(policy, find_function(policy, kind, index).account);
    return baton_fail(error, last->code, "%s", last->text);
}

void policy_evaluate_reason(
    struct policy *policy, int index, int node, struct policy_verdict *verdict)
{
    (void)verdict_evaluate(policy, HOST_REASON_VERDICT, index, node, verdict, NULL);
}

void policy_evaluate_move(
    struct policy *policy, int index, int node, struct policy_verdict *verdict)
{
    (void)verdict_evaluate(policy, HOST_MOVE_VERDICT, index, node, verdict, NULL);
}

void policy_evaluate_repair(
    struct policy *policy, int index, int node, struct policy_verdict *verdict)
{
    (void)verdict_evaluate(policy, HOST_REPAIR_VERDICT, index, node, verdict, nullptr);
}

enum baton_err policy_evaluate_release(
    struct policy *policy, enum hold_name name, int node, struct policy_verdict *verdict)
{
    return verdict_evaluate(policy, HOST_RELEASE_VERDICT, name, node, verdict, nullptr);
}

enum baton_err policy_evaluate_health(
    struct policy *policy, int node, struct policy_verdict *verdict, struct baton_error *error)
{
    return verdict_evaluate(policy, HOST_HEALTH_VERDICT, 0, node, verdict, error);
}

enum baton_err policy_evaluate_guard(
    struct policy *policy, int index, int node, struct policy_verdict *verdict,
    struct baton_error *error)
{
    assert(index >= 0 && index < policy->table.rules.n_transitions);
    return verdict_evaluate(policy, HOST_GUARD_VERDICT, index, node, verdict, error);
}

enum baton_err policy_evaluate_remediation(
    struct policy *policy, int index, int node, struct policy_verdict *verdict,
    struct baton_error *error)
{
    assert(index >= 0 && index < policy->table.rules.n_remediations);
    return verdict_evaluate(policy, HOST_WHEN_VERDICT, index, node, verdict, error);
}
