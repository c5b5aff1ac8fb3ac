/* The headline of a group: one consequence, one cause, one action. */
#include "api/status/verdict_internal.h"

#include "base/date.h"
#include "base/text.h"
#include "engine/controller/controller.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ETCD         "To see why: etcdctl endpoint health --cluster"
#define LONG_WAIT_MS 2000 /* a shorter wait is not in the headline */

void verdict_say(char *text, size_t size, const char *format, ...)
{
    size_t used = strlen(text);
    va_list args;

    if (used > 0 && used + 1 < size) {
        text[used++] = ' ';
    }
    va_start(args, format);
    vsnprintf(text + used, size - used, format, args);
    va_end(args);
    text_mend(text);
}

/* Names of the elements whose `key` is `word`, as "a, b and c". Returns how many there are. */
static int names_with(const json_t *list, const char *key, const char *word, char names[256])
{
    const json_t *item;
    int count = 0, written = 0;
    size_t i;

    json_array_foreach(list, i, item)
    {
        count += is(item, key, word) && !is_set(item, "resting");
    }
    names[0] = '\0';
    json_array_foreach(list, i, item)
    {
        if (is(item, key, word) && !is_set(item, "resting")) {
            written++;
            snprintf(
                names + strlen(names), 256 - strlen(names), "%s%s", text_of(item, "name"),
                written == count       ? ""
                : written == count - 1 ? " and "
                                       : ", ");
        }
    }
    return count;
}

/* ---- The consequence ------------------------------------------------------------------------- */

/* An address on one node and a service on another are not two instances. */
static bool has_duplicate_resource(const json_t *group)
{
    int running[GROUP_RESOURCES_MAX] = {0};
    const json_t *node;
    size_t i;

    EACH_NODE(group, i, node)
    {
        const json_t *resources = json_object_get(node, "resources");

        for (size_t r = 0; r < json_array_size(resources) && r < GROUP_RESOURCES_MAX; r++) {
            if (is(json_array_get(resources, r), "state", "running") && ++running[r] > 1) {
                return true;
            }
        }
    }
    return false;
}

static void say_state(const json_t *group, struct verdict *verdict)
{
    const json_t *nodes = json_object_get(group, "nodes");
    int64_t down_ms = number_of(group, "down_for_ms");
    char names[256], span[64];
    int running = names_with(nodes, "status", "running", names);

    /* What peers say of each other comes late, so a move among them may look like two. */
    if (running > 1 && has_duplicate_resource(group) &&
        !json_is_object(json_object_get(group, "peers"))) {
        SAY(verdict->state, "runs TWICE, on %s", names);
    } else if (is(group, "serves", "yes")) {
        SAY(verdict->state, "runs on %s", text_of(group, "served_by"));
    } else {
        SAY(verdict->state, "%s DOWN", is(group, "serves", "no") ? "is" : "may be");
        if (down_ms >= 1000) {
            SAY(verdict->state, "for %s", date_span(down_ms / 1000 * 1000, span, sizeof span));
        }
    }
}

static void replace_state(struct verdict *verdict, const char *state)
{
    snprintf(verdict->state, sizeof verdict->state, "%s", state);
}

/* ---- Causes ---------------------------------------------------------------------------------- */

bool verdict_add_start_failure(const json_t *node, struct verdict *verdict)
{
    const json_t *failure = json_object_get(node, "start_failure");

    if (json_is_object(failure)) {
        SAY(verdict->text, "On %s, \"%s\" failed: %s.", text_of(node, "name"),
            text_of(failure, "step"), text_of(failure, "error"));
    }
    return json_is_object(failure);
}

/* Adds the most recent start that failed during this outage, on any node. */
static void add_last_start_failure(const json_t *group, struct verdict *verdict)
{
    const json_t *node, *last = NULL;
    int64_t age_ms = number_of(group, "down_for_ms");
    size_t i;

    EACH_NODE(group, i, node)
    {
        const json_t *failure = json_object_get(node, "start_failure");

        if (json_is_object(failure) && number_of(failure, "age_ms") <= age_ms) {
            age_ms = number_of(failure, "age_ms");
            last = node;
        }
    }
    verdict_add_start_failure(last, verdict);
}

/* Adds what the group has been waiting for. */
static void add_wait(const json_t *group, struct verdict *verdict)
{
    const json_t *wait = json_object_get(group, "waiting");
    char span[64];

    if (number_of(wait, "for_ms") < LONG_WAIT_MS) {
        return;
    }
    SAY(verdict->text, "It has waited %s for \"%s\" on %s.",
        date_span(number_of(wait, "for_ms") / 1000 * 1000, span, sizeof span),
        text_of(wait, "what"), text_of(wait, "node"));
}

static void say_trouble(const json_t *group, const json_t *node, struct verdict *verdict)
{
    const char *name = text_of(node, "name");
    char failed[256];
    int count = names_with(json_object_get(node, "probes"), "status", "fail", failed);
    const json_t *probe = first_with(node, "probes", "name", failed);

    if (json_is_false(json_object_get(node, "alive"))) {
        SAY(verdict->text, "The Baton of %s is silent.", name);
    } else if (is_set(node, "owns_group") && text_of(group, "serves_why")[0] != '\0') {
        SAY(verdict->text, "%s.", text_of(group, "serves_why"));
    } else if (is(node, "status", "unknown") && count > 0 && !is_set(node, "answers")) {
        SAY(verdict->text, "%s does not answer.", name);
    } else if (count == 0 && verdict_add_start_failure(node, verdict)) {
        return;
    } else if (is(probe, "last", "ok")) {
        SAY(verdict->text, "On %s, %s had failed, and has just passed again.", name, failed);
    } else if (text_of(probe, "detail")[0] != '\0') {
        SAY(verdict->text, "On %s, the probe %s fails: %s.", name, failed,
            text_of(probe, "detail"));
    } else if (count > 0) {
        SAY(verdict->text, "On %s, %s %s.", name, failed, count == 1 ? "fails" : "fail");
    } else if (is(node, "healthy", "no")) {
        SAY(verdict->text, "%s is unhealthy: %s.", name, text_of(node, "health_why"));
    } else if (is(node, "state", "Active")) { /* so the reason to leave it came from outside */
        SAY(verdict->text, "Your monitoring system has raised an alarm about %s.", name);
    } else {
        SAY(verdict->text, "Baton is still checking %s.", name);
    }
}

/* Names of the standbys whose fitness is `fit`. A node stays Standby while that is not known. */
static int standbys_with(const json_t *group, const char *healthy, char names[256])
{
    json_t *standbys = json_array(), *node;
    int count;
    size_t i;

    EACH_NODE(group, i, node)
    {
        if (is(node, "state", "Standby")) {
            json_array_append(standbys, node);
        }
    }
    count = names_with(standbys, "healthy", healthy, names);
    json_decref(standbys);
    return count;
}

static void say_standbys(const json_t *group, struct verdict *verdict)
{
    char ready[256], unsure[256];
    int n_ready = standbys_with(group, "yes", ready);
    int n_unsure = standbys_with(group, "unsure", unsure);

    if (n_ready > 0) {
        SAY(verdict->text, "%s %s ready.", ready, n_ready == 1 ? "is" : "are");
    } else if (n_unsure > 0) {
        SAY(verdict->text, "Baton can't tell whether %s %s ready.", unsure,
            n_unsure == 1 ? "is" : "are");
    } else {
        SAY(verdict->text, "No %sserver is ready.", owner_of(group) != NULL ? "other " : "");
    }
}

/* The first node that is neither the owner nor a standby nor in maintenance, or NULL. */
static const json_t *first_unwell(const json_t *group)
{
    const json_t *node;
    size_t i;

    EACH_NODE(group, i, node)
    {
        if (!is_set(node, "owns_group") && !is(node, "state", "Standby") &&
            text_of(node, "maintenance")[0] == '\0') {
            return node;
        }
    }
    return NULL;
}

static void hold_unconfirmed(const json_t *group, const char *name, struct verdict *verdict)
{
    const json_t *node = first_with(group, "nodes", "name", name);
    bool stop_failed = text_of(node, "stop_error")[0] != '\0' && is_set(node, "answers");
    bool runs_unseen = is(node, "status", "unknown") && is_set(node, "answers") &&
                       is_set(node, "owns_group") && is(group, "serves", "yes");

    if (text_of(node, "listener")[0] != '\0' && !is(node, "status", "unknown")) {
        SAY(verdict->text, "On %s, %s and belongs to no resource.", name,
            text_of(node, "listener"));
        SAY(verdict->advice,
            "Stop that process. If it is another service, set shared-port=\"true\".");
        return;
    }
    if (stop_failed) {
        SAY(verdict->text, "Baton can't stop it on %s (%s).", name, text_of(node, "stop_error"));
    } else if (is(node, "status", "running") || runs_unseen) {
        SAY(verdict->text, "Baton can't stop it on %s.", name);
    } else if (is_set(node, "answers")) {
        SAY(verdict->text, "Baton can't see whether it runs on %s.", name);
    } else {
        SAY(verdict->text, "%s does not answer.", name);
    }
    if (!is(group, "serves", "yes")) {
        say_standbys(group, verdict);
    }
    if (json_is_object(json_object_get(group, "peers")) && number_of(group, "epoch") == 0) {
        SAY(verdict->advice, "Check batond on %s. If that server is off: baton failover %s", name,
            text_of(group, "name"));
    } else if (json_is_object(json_object_get(group, "peers"))) {
        SAY(verdict->advice, "Repair %s, or switch it off: another server takes over then.", name);
    } else if (runs_unseen) {
        SAY(verdict->advice, "Repair Baton's login there. To see how: baton preflight %s",
            text_of(group, "name"));
    } else {
        SAY(verdict->advice,
            stop_failed || is(node, "status", "running") ? "Switch %s off."
            : is_set(node, "answers")                    ? "Is it stopped on %s?"
                                                         : "Is %s off?",
            name);
        SAY(verdict->advice, "Then: baton confirm-stopped %s %s --reason \"how I know\"",
            text_of(group, "name"), name);
    }
}

/* If all servers are silent to one monitor, the monitor may be the one that is cut off. */
static bool judge_silence(const json_t *group, struct verdict *verdict)
{
    const json_t *node;
    size_t i;

    EACH_NODE(group, i, node)
    {
        if (!is(node, "status", "unknown") || is_set(node, "answers")) {
            return false;
        }
    }
    if (i < 2 || is(group, "serves", "yes") || is(group, "phase", "settling") ||
        json_is_object(json_object_get(group, "peers"))) {
        return false;
    }
    verdict->level = VERDICT_CRITICAL;
    replace_state(verdict, "may be DOWN");
    SAY(verdict->text, "No server answers.");
    SAY(verdict->advice, "Is Baton's own machine cut off? Check its network, then the servers.");
    return true;
}

static bool judge_hold(const json_t *group, struct verdict *verdict)
{
    const json_t *blocked = json_object_get(group, "blocked");
    const json_t *cause = owner_of(group) != NULL ? owner_of(group) : first_unwell(group);
    const char *name = text_of(group, "name"), *node = text_of(blocked, "node");

    if (!json_is_object(blocked)) {
        return false;
    }
    verdict->level = VERDICT_CRITICAL;
    if (is(blocked, "name", "unconfirmed") && node[0] != '\0') {
        hold_unconfirmed(group, node, verdict);
    } else if (is(blocked, "name", "ask")) {
        if (cause != NULL) {
            say_trouble(group, cause, verdict);
        }
        say_standbys(group, verdict);
        SAY(verdict->advice, "Shall %s take over? Then: baton failover %s --to %s%s", node, name,
            node,
            is(first_with(group, "nodes", "name", node), "healthy", "yes")
                ? ""
                : " --force --reason TEXT");
    } else if (is(blocked, "name", "split-brain")) {
        SAY(verdict->text, "Baton has no record of which one may.");
        SAY(verdict->advice, "Stop it by hand on all but one; Baton adopts that one.");
    } else if (is(blocked, "name", "policy")) {
        SAY(verdict->text, "It can't fail over, the policy is broken: %s.",
            text_of(blocked, "why"));
        SAY(verdict->advice, "Correct %s. Then: baton reload",
            text_of(json_object_get(group, "policy"), "file"));
    } else if (is(blocked, "name", "epoch") && json_is_object(json_object_get(group, "peers"))) {
        SAY(verdict->text, "It can't fail over: etcd may be an old copy, or another cluster.");
        SAY(verdict->advice, "Is it the right etcd? Then: baton resume %s", name);
    } else if (is(blocked, "name", "epoch")) {
        SAY(verdict->text,
            "It can't fail over: a second batond may be at work, or the state is an old copy.");
        SAY(verdict->advice, "Is this the only batond, with the right state? Then: baton resume %s",
            name);
    } else if (is(blocked, "name", "journal")) {
        SAY(verdict->text, "It can't fail over: %s.", text_of(blocked, "why"));
        SAY(verdict->advice, "Make room on the disk of the state directory; Baton then goes on.");
    } else {
        SAY(verdict->text, "It can't fail over: %s.", text_of(blocked, "why"));
        SAY(verdict->advice,
            "This is a bug: keep the log and the journal, and report it. Then: baton resume %s",
            name);
    }
    return true;
}

/* A Baton on every node, and this one or the owner can't reach etcd. */
static bool judge_sight(const json_t *group, struct verdict *verdict)
{
    const json_t *peers = json_object_get(group, "peers");
    const json_t *failsafe = json_object_get(peers, "failsafe");
    const char *self = text_of(peers, "self"), *last = text_of(peers, "decides");
    bool is_renewed = text_of(json_object_get(peers, "lease"), "error")[0] == '\0';
    char stale[64];

    date_span(number_of(peers, "stale_ms") / 1000 * 1000, stale, sizeof stale);
    if (text_of(failsafe, "active_node")[0] != '\0') {
        verdict->level = VERDICT_WARNING;
        snprintf(
            verdict->state, sizeof verdict->state, "is held by %s",
            text_of(failsafe, "active_node"));
        SAY(verdict->text,
            "It can't reach etcd, and keeps the baton by failsafe (last heard %lld s ago).",
            (long long)number_of(failsafe, "asked_ago_ms") / 1000);
    } else if (number_of(peers, "stale_ms") == 0) {
        return false;
    } else if (is_set(peers, "blind") && is_renewed) {
        verdict->level = VERDICT_UNKNOWN;
        replace_state(verdict, "is in an UNKNOWN state");
        SAY(verdict->text, "etcd is back, but %s has had no news of the other nodes for %s.", self,
            stale);
        return true;
    } else if (is_set(peers, "blind") || !is(group, "active_node", self)) {
        verdict->level = is_set(peers, "blind") ? VERDICT_UNKNOWN : VERDICT_CRITICAL;
        replace_state(verdict, is_set(peers, "blind") ? "is in an UNKNOWN state" : "may be DOWN");
        SAY(verdict->text, "%s has not reached etcd for %s.", self, stale);
        if (!is_set(peers, "blind")) {
            SAY(verdict->text, "%s",
                last[0] != '\0' ? "It has lost the baton." : "Nobody held the baton then.");
        } else if (last[0] != '\0') {
            SAY(verdict->text, "The last known active node is %s.", last);
        }
    } else {
        verdict->level =
            is(owner_of(group), "state", "Active") ? VERDICT_WARNING : VERDICT_CRITICAL;
        SAY(verdict->text, "It can't fail over: %s has not reached etcd for %s%s.", self, stale,
            is_set(failsafe, "serves") ? ", and serves by failsafe" : "");
    }
    SAY(verdict->advice, ETCD);
    return true;
}

static bool judge_start(const json_t *group, struct verdict *verdict)
{
    if (!is(group, "phase", "settling")) {
        return false;
    }
    verdict->level = VERDICT_UNKNOWN;
    replace_state(verdict, "is being checked");
    SAY(verdict->text, "batond does not know yet who serves.");
    return true;
}

static bool judge_move(const json_t *group, struct verdict *verdict)
{
    const json_t *move = json_object_get(group, "move");
    bool planned = is(move, "kind", "failback") || is(move, "kind", "move");
    const char *target = text_of(move, "target");

    if (!json_is_object(move)) {
        return false;
    }
    if (planned && number_of(group, "down_for_ms") < CONTROLLER_PLANNED_OUTAGE_MS) {
        verdict->level = VERDICT_WARNING;
        snprintf(verdict->state, sizeof verdict->state, "is moving to %s", target);
        SAY(verdict->text, "This is a planned move.");
    } else if (planned || is(move, "kind", "failover") || is(move, "kind", "start")) {
        verdict->level = VERDICT_CRITICAL;
        SAY(verdict->text, "Baton is %s %s.",
            is(move, "kind", "start") ? "starting it on" : "moving it to", target);
        add_last_start_failure(group, verdict);
    } else if (is(move, "kind", "evict")) {
        bool stopped = is(first_with(group, "nodes", "name", target), "status", "stopped");

        verdict->level = stopped && is(group, "serves", "yes") ? VERDICT_WARNING : VERDICT_CRITICAL;
        SAY(verdict->text, "Baton is %s on %s%s.",
            stopped ? "making sure that it has stopped" : "stopping it", target,
            stopped || is(group, "active_node", target) ? "" : ", which is not the active node");
    } else if (is(group, "active_node", target) && !is(owner_of(group), "state", "Active")) {
        verdict->level = VERDICT_CRITICAL;
        say_trouble(group, owner_of(group), verdict);
        SAY(verdict->text, "Baton is repairing it there.");
    } else {
        return false;
    }
    add_wait(group, verdict);
    verdict->busy = true;
    return true;
}

static bool judge_pause(const json_t *group, struct verdict *verdict)
{
    if (!is_set(group, "paused")) {
        return false;
    }
    verdict->level = verdict->level == VERDICT_OK ? VERDICT_WARNING : verdict->level;
    verdict->topic = VERDICT_PAUSE;
    SAY(verdict->text, "Baton is paused and moves nothing (%s).", text_of(group, "paused_why"));
    SAY(verdict->advice, "Is the work done? Then: baton resume %s", text_of(group, "name"));
    return true;
}

/* One that may have been forgotten is named first. */
static bool judge_maintenance(const json_t *group, struct verdict *verdict)
{
    const json_t *node, *out = NULL;
    char when[96] = "", span[64];
    size_t i;

    EACH_NODE(group, i, node)
    {
        if (text_of(node, "maintenance")[0] != '\0' &&
            (out == NULL || is_set(node, "maintenance_forgotten"))) {
            out = node;
        }
    }
    if (out == NULL) {
        return false;
    }
    if (text_of(out, "maintenance_until")[0] != '\0') {
        snprintf(
            when, sizeof when, " for another %s",
            date_span(number_of(out, "maintenance_left_ms") / 1000 * 1000, span, sizeof span));
    } else if (is_set(out, "maintenance_forgotten")) {
        snprintf(
            when, sizeof when, " for %lld h and may be forgotten",
            (long long)(number_of(out, "maintenance_for_ms") / 3600000));
    }
    verdict->level = verdict->level == VERDICT_OK ? VERDICT_WARNING : verdict->level;
    verdict->topic = VERDICT_MAINTENANCE;
    SAY(verdict->text, "%s is in maintenance%s.", text_of(out, "name"), when);
    SAY(verdict->advice, "Is the work done? Then: baton maintenance %s %s --end",
        text_of(group, "name"), text_of(out, "name"));
    return true;
}

static bool judge_service(const json_t *group, struct verdict *verdict)
{
    const json_t *owner = owner_of(group);

    if (first_with(group, "nodes", "state", "Active") != NULL && !is(group, "serves", "no")) {
        return false;
    }
    verdict->level = VERDICT_CRITICAL;
    if (owner != NULL && (!is_set(group, "paused") || !is(group, "serves", "yes"))) {
        say_trouble(group, owner, verdict);
    } else if (owner == NULL && is(group, "serves", "unsure")) {
        SAY(verdict->text, "%s.", text_of(group, "serves_why"));
    } else if (owner == NULL) {
        add_last_start_failure(group, verdict);
    }
    if (judge_pause(group, verdict) || (first_with(group, "nodes", "state", "Standby") == NULL &&
                                        judge_maintenance(group, verdict))) {
        return true;
    }
    say_standbys(group, verdict);
    if (first_with(group, "nodes", "blocked", "ask") != NULL) {
        SAY(verdict->advice, "Shall another server take over? Then: baton failover %s",
            text_of(group, "name"));
    } else {
        SAY(verdict->advice, "To see what Baton waits for: baton why %s", text_of(group, "name"));
    }
    return true;
}

/* The active node is still Active, but it is not proven that clients are served. */
static bool judge_doubt(const json_t *group, struct verdict *verdict)
{
    if (!is(group, "serves", "unsure")) {
        return false;
    }
    verdict->level = VERDICT_WARNING;
    SAY(verdict->text, "%s.", text_of(group, "serves_why"));
    SAY(verdict->advice, "To see what Baton waits for: baton why %s", text_of(group, "name"));
    return true;
}

static bool judge_guardian(const json_t *peers, struct verdict *verdict)
{
    const char *error = text_of(json_object_get(peers, "guardian"), "error");

    if (error[0] != '\0') {
        verdict->level = VERDICT_WARNING;
        SAY(verdict->text, "%s can't serve without its guardian: %s.", text_of(peers, "self"),
            error);
        SAY(verdict->advice, "To see why: systemctl status baton-guardian");
    }
    return error[0] != '\0';
}

/* A Baton on every node, and a store that can only be read, or a guardian that is gone. */
static bool judge_store(const json_t *group, struct verdict *verdict)
{
    const json_t *lease = json_object_get(json_object_get(group, "peers"), "lease");

    if (text_of(lease, "refusal")[0] == '\0') {
        return judge_guardian(json_object_get(group, "peers"), verdict);
    }
    verdict->level = VERDICT_CRITICAL;
    SAY(verdict->text, "It can't fail over, etcd takes no writes: %s.", text_of(lease, "refusal"));
    SAY(verdict->advice, "To see why: etcdctl alarm list");
    return true;
}

static bool judge_standbys(const json_t *group, struct verdict *verdict)
{
    const json_t *node = first_unwell(group);

    if (node == NULL) {
        return false;
    }
    verdict->level = VERDICT_WARNING;
    say_trouble(group, node, verdict);
    if (json_is_false(json_object_get(node, "alive"))) {
        SAY(verdict->advice, "Is %s on? There: systemctl status batond", text_of(node, "name"));
    } else if (is(node, "healthy", "no")) {
        SAY(verdict->advice, "Repair %s: until then it can't take over.", text_of(node, "name"));
    }
    return true;
}

void verdict_judge(const json_t *group, struct verdict *verdict)
{
    /* The worst first. */
    static bool (*const judges[])(const json_t *, struct verdict *) = {
        judge_silence, judge_hold,     judge_sight,       judge_start,
        judge_move,    judge_service,  judge_store,       judge_pause,
        judge_doubt,   judge_standbys, judge_maintenance, verdict_judge_risks,
    };
    size_t i = 0;

    memset(verdict, 0, sizeof *verdict);
    say_state(group, verdict);
    while (i < sizeof judges / sizeof judges[0] && !judges[i](group, verdict)) {
        i++;
    }
    if (verdict->level == VERDICT_OK && is_set(group, "shadow")) {
        SAY(verdict->text, "This batond is a shadow, and moves nothing.");
    } else if (verdict->level == VERDICT_OK) {
        say_standbys(group, verdict);
    }
    verdict_add_controller(group, verdict);
    verdict_add_certificates(group, verdict);
}

char *verdict_headline(const json_t *group, const struct verdict *verdict, bool with_advice)
{
    bool advises = with_advice && verdict->advice[0] != '\0';

    return text_format(
        "%s %s. %s%s%s", text_of(group, "name"), verdict->state, verdict->text, advises ? " " : "",
        advises ? verdict->advice : "");
}
