/* Groups judged, for monitoring systems. */
#include "control/verdict.h"

#include "base/text.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define UNSEEN_MS 60000 /* so long a look may fail before somebody is told */

static const char *text_of(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));

    return text == NULL ? "" : text;
}

static int64_t number_of(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

static bool is(const json_t *object, const char *key, const char *word)
{
    return strcmp(text_of(object, key), word) == 0;
}

__attribute__((format(printf, 4, 5))) static void set_verdict(
    struct verdict *verdict, enum verdict_level level, const char *advice, const char *format, ...)
{
    va_list args;

    verdict->level = level;
    snprintf(verdict->advice, sizeof verdict->advice, "%s", advice);
    va_start(args, format);
    vsnprintf(verdict->text, sizeof verdict->text, format, args);
    va_end(args);
    text_mend(verdict->text);
}

/* ---- What is wrong, the worst first ---------------------------------------------------------- */

static const json_t *verdict_find_node(const json_t *group, const char *key, const char *word)
{
    const json_t *node;
    size_t i;

    json_array_foreach(json_object_get(group, "nodes"), i, node)
    {
        if (is(node, key, word)) {
            return node;
        }
    }
    return NULL;
}

static const json_t *holder_of(const json_t *group)
{
    return verdict_find_node(group, "name", text_of(group, "holder"));
}

/* The handover that runs, or NULL. */
static const json_t *handover_of(const json_t *group)
{
    const json_t *plan;
    size_t i;

    json_array_foreach(json_object_get(group, "plans"), i, plan)
    {
        if (is(plan, "kind", "failover") || is(plan, "kind", "failback") ||
            is(plan, "kind", "move") || is(plan, "kind", "start")) {
            return plan;
        }
    }
    return NULL;
}

/* What to do about a hold; what ends with "then " or "or " is followed by a resume. */
static const struct hold {
    const char *name, *advice;
} holds[] = {
    {"two-serve", "stop the service where it should not run, then "},
    {"unconfirmed", "make sure that the node is off and say so with baton confirm-out, or "},
    {"moves", "find out why it moved so often, then "},
    {"policy", "correct the policy, then baton reload"},
    {"journal", "make room on the disk of the state directory"},
    {"frozen", "this is a bug: keep the log and the journal and report it, then "},
    {"epoch", "find out who else grants the baton, then "},
};

static bool judge_hold(const json_t *group, struct verdict *verdict)
{
    const json_t *hold = json_object_get(group, "hold");
    char advice[VERDICT_ADVICE_MAX] = "";
    size_t i;

    if (!json_is_object(hold)) {
        return false;
    }
    for (i = 0; i < sizeof holds / sizeof holds[0]; i++) {
        bool resume = holds[i].advice[strlen(holds[i].advice) - 1] == ' ';

        if (is(hold, "name", holds[i].name)) {
            snprintf(
                advice, sizeof advice, "%s%s%.64s", holds[i].advice, resume ? "baton resume " : "",
                resume ? text_of(group, "name") : "");
        }
    }
    set_verdict(
        verdict, VERDICT_CRITICAL, advice, "holds (%s), it will not move: %s",
        text_of(hold, "name"), text_of(hold, "why"));
    return true;
}

static bool judge_move(const json_t *group, struct verdict *verdict)
{
    const json_t *plan = handover_of(group);
    bool planned;

    if (plan == NULL) {
        return false;
    }
    planned = is(plan, "kind", "failback") || is(plan, "kind", "move");
    set_verdict(
        verdict, planned ? VERDICT_WARNING : VERDICT_CRITICAL, "", "%s to %s runs, step %d of %d",
        text_of(plan, "kind"), text_of(plan, "taker"), (int)number_of(plan, "step") + 1,
        (int)json_array_size(json_object_get(plan, "steps")));
    return true;
}

static bool judge_service(const json_t *group, struct verdict *verdict)
{
    const json_t *holder = holder_of(group);
    const char *name = text_of(group, "name");
    char advice[VERDICT_ADVICE_MAX];

    if (verdict_find_node(group, "state", "Active") != NULL) {
        return false;
    }
    snprintf(advice, sizeof advice, "baton why %.64s says what it waits for", name);
    if (holder == NULL) {
        set_verdict(verdict, VERDICT_CRITICAL, advice, "no node serves, and none holds the baton");
    } else {
        set_verdict(
            verdict, VERDICT_CRITICAL, advice, "%s holds the baton and is %s: %s",
            text_of(holder, "name"), text_of(holder, "state"),
            text_of(holder, is(holder, "fit", "yes") ? "state_why" : "fit_why"));
    }
    return true;
}

static bool judge_pause(const json_t *group, struct verdict *verdict)
{
    char advice[VERDICT_ADVICE_MAX];

    if (!json_is_true(json_object_get(group, "paused"))) {
        return false;
    }
    snprintf(
        advice, sizeof advice, "baton resume %.64s, when the work is done", text_of(group, "name"));
    set_verdict(
        verdict, VERDICT_WARNING, advice, "paused, it would not move: %s",
        text_of(group, "paused_why"));
    return true;
}

static bool judge_standbys(const json_t *group, struct verdict *verdict)
{
    const json_t *node;
    size_t i;

    json_array_foreach(json_object_get(group, "nodes"), i, node)
    {
        if (!json_is_true(json_object_get(node, "holder")) && !is(node, "state", "Standby") &&
            text_of(node, "maintenance")[0] == '\0') {
            set_verdict(
                verdict, VERDICT_WARNING, "", "%s is no standby but %s: %s", text_of(node, "name"),
                text_of(node, "state"),
                text_of(node, is(node, "fit", "yes") ? "state_why" : "fit_why"));
            return true;
        }
    }
    return false;
}

/* One that may have been forgotten is named first. */
static bool judge_maintenance(const json_t *group, struct verdict *verdict)
{
    const json_t *node, *out = NULL;
    const char *until;
    char advice[VERDICT_ADVICE_MAX], when[64] = "";
    size_t i;

    json_array_foreach(json_object_get(group, "nodes"), i, node)
    {
        if (json_is_true(json_object_get(node, "maintenance_forgotten"))) {
            snprintf(
                when, sizeof when, " for %lld h and may be forgotten",
                (long long)(number_of(node, "maintenance_for_ms") / 3600000));
            out = node;
            break;
        }
        out = out == NULL && text_of(node, "maintenance")[0] != '\0' ? node : out;
    }
    if (out == NULL) {
        return false;
    }
    until = text_of(out, "maintenance_until");
    if (until[0] != '\0') {
        snprintf(when, sizeof when, " until %.19sZ", until);
    }
    snprintf(
        advice, sizeof advice, "baton maintenance %.64s %.64s --end, when the work is done",
        text_of(group, "name"), text_of(out, "name"));
    set_verdict(
        verdict, VERDICT_WARNING, advice, "%s is in maintenance%s (%s)", text_of(out, "name"), when,
        text_of(out, "maintenance"));
    return true;
}

/* A node that answers its probes, and all the same can't be confirmed out when something moves. */
static bool judge_looks(const json_t *group, struct verdict *verdict)
{
    const json_t *node;
    char advice[VERDICT_ADVICE_MAX];
    size_t i;

    json_array_foreach(json_object_get(group, "nodes"), i, node)
    {
        if (is(node, "serving", "unsure") && number_of(node, "serving_for_ms") > UNSEEN_MS) {
            snprintf(
                advice, sizeof advice, "see why with baton status %.64s", text_of(group, "name"));
            set_verdict(
                verdict, VERDICT_WARNING, advice,
                "whether %s serves can't be seen, a failover would end on hold: %s",
                text_of(node, "name"), text_of(node, "serving_why"));
            return true;
        }
    }
    return false;
}

static bool judge_readiness(const json_t *group, struct verdict *verdict)
{
    const json_t *check;
    char advice[VERDICT_ADVICE_MAX];
    size_t i;

    json_array_foreach(json_object_get(json_object_get(group, "readiness"), "checks"), i, check)
    {
        if (is(check, "outcome", "fail") && !is(check, "name", "certificates")) {
            snprintf(advice, sizeof advice, "baton preflight %.64s", text_of(group, "name"));
            set_verdict(
                verdict, VERDICT_WARNING, advice, "not ready for a move: %s%s%s: %s",
                text_of(check, "node"), text_of(check, "node")[0] != '\0' ? ": " : "",
                text_of(check, "title"), text_of(check, "detail"));
            return true;
        }
    }
    return false;
}

/* A Baton on every node, and the store that can be read only. */
static bool judge_store(const json_t *group, struct verdict *verdict)
{
    const json_t *lease = json_object_get(json_object_get(group, "peers"), "lease");

    if (text_of(lease, "refusal")[0] == '\0') {
        return false;
    }
    set_verdict(
        verdict, VERDICT_CRITICAL, "", "it can't move, nothing can be written to the store: %s",
        text_of(lease, "refusal"));
    return true;
}

/* A Baton on every node, and this one or the holder can't reach etcd. */
static bool judge_sight(const json_t *group, struct verdict *verdict)
{
    static const char advice[] = "etcdctl endpoint health --cluster";
    const json_t *peers = json_object_get(group, "peers");
    const json_t *failsafe = json_object_get(peers, "failsafe");
    const char *self = text_of(peers, "self"), *last = text_of(peers, "decides");
    long long stale_s = number_of(peers, "stale_ms") / 1000;

    if (text_of(failsafe, "holder")[0] != '\0') {
        set_verdict(
            verdict, VERDICT_WARNING, advice,
            "%s can't reach etcd and keeps the baton by failsafe (last heard %lld s ago)",
            text_of(failsafe, "holder"), (long long)number_of(failsafe, "asked_ago_ms") / 1000);
    } else if (number_of(peers, "stale_ms") == 0) {
        return false;
    } else if (json_is_true(json_object_get(peers, "blind"))) {
        set_verdict(
            verdict, VERDICT_UNKNOWN, advice,
            "who serves is not known: %s has not reached etcd for %lld s%s%s", self, stale_s,
            last[0] != '\0' ? ". The last known holder is " : "", last);
    } else if (!is(group, "holder", self)) {
        set_verdict(
            verdict, VERDICT_CRITICAL, advice,
            "no node is known to serve: %s has not reached etcd for %lld s, and %s", self, stale_s,
            last[0] != '\0' ? "has lost the baton" : "nobody held the baton then");
    } else if (!judge_service(group, verdict)) {
        set_verdict(
            verdict, VERDICT_WARNING, advice,
            "%s is Active%s, but can't fail over: it has not reached etcd for %lld s", self,
            json_is_true(json_object_get(failsafe, "serves")) ? " by failsafe" : "", stale_s);
    }
    return true;
}

static void judge_state(const json_t *group, struct verdict *verdict)
{
    bool shadow = json_is_true(json_object_get(group, "shadow"));

    if (judge_hold(group, verdict) || judge_sight(group, verdict)) {
        return;
    }
    if (is(group, "phase", "settling")) {
        set_verdict(
            verdict, VERDICT_UNKNOWN, "",
            "batond has just started and does not know yet who serves");
        return;
    }
    if (judge_move(group, verdict) || judge_service(group, verdict) ||
        judge_store(group, verdict) || judge_pause(group, verdict) ||
        judge_standbys(group, verdict) || judge_maintenance(group, verdict) ||
        judge_looks(group, verdict) || judge_readiness(group, verdict)) {
        return;
    }
    set_verdict(
        verdict, VERDICT_OK, "", "%s is Active%s", text_of(group, "holder"),
        shadow ? ", seen by a shadow that moves nothing" : "");
}

/* It is added to any other finding: a pause may last for weeks and must not hide it, and a
 * certificate that has ended may be the cause of an outage. */
static void add_certificates(const json_t *check, struct verdict *verdict)
{
    struct verdict was = *verdict;
    const char *advice = was.advice[0] != '\0' ? was.advice : text_of(check, "advice");

    if (was.level == VERDICT_OK) {
        set_verdict(verdict, VERDICT_WARNING, advice, "%s", text_of(check, "detail"));
    } else {
        set_verdict(verdict, was.level, advice, "%s; also, %s", was.text, text_of(check, "detail"));
    }
}

void verdict_judge(const json_t *group, struct verdict *verdict)
{
    const json_t *check;
    size_t i;

    judge_state(group, verdict);
    json_array_foreach(json_object_get(json_object_get(group, "readiness"), "checks"), i, check)
    {
        if (is(check, "name", "certificates") && is(check, "outcome", "fail")) {
            add_certificates(check, verdict);
        }
    }
}
