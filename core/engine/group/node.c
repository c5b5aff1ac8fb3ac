/* One node: its transitions, what is seen of it, what is thought of it. */
#include "internal.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

bool node_in_plan(const struct group *g, int node)
{
    const struct group_plan *plan = &g->plan[0];

    if (plan->kind != GROUP_PLAN_NONE && (plan->from == node || plan->target == node)) {
        return true;
    }
    plan = &g->plan[1];
    return plan->kind != GROUP_PLAN_NONE && plan->target == node;
}

/* What C itself knows. Facts that depend on the occasion (IDLE, HOLDER_GONE,
 * FORCED, …) are the caller's. */
unsigned node_facts(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];
    unsigned facts = 0;

    facts |= g->holder == node ? FSM_HOLDS : 0;
    facts |= n->confirmed_out ? FSM_OUT : 0;
    facts |= n->serving == GROUP_YES ? FSM_VERIFIED : 0;
    if (g->holder != GROUP_NOBODY && g->holder != node) {
        facts |= n->priority < g->node[g->holder].priority ? FSM_PREFERRED : 0;
        facts |= g->node[g->holder].serving != GROUP_UNSURE ? FSM_REACHABLE : 0;
    }
    return facts;
}

/* The only place where a node's state changes. */
enum baton_err node_transit(
    struct group *g, struct group_effects *fx, int node, enum fsm_event event, unsigned more_facts,
    const char *why, struct baton_error *error)
{
    struct group_node *n = &g->node[node];
    enum fsm_state from = n->state;
    const struct fsm_row *row = NULL;
    struct group_record *record;
    struct baton_error refused;
    enum baton_err err;

    err = fsm_step(from, event, node_facts(g, node) | more_facts, &row, &refused);
    if (err != BATON_OK) {
        return baton_fail(error, err, "%s: %s", n->name, refused.text);
    }
    n->state = row->to;
    n->state_since_ms = g->now_ms;
    SET_TEXT(n->state_why, why);
    record = effects_record(g, fx, GROUP_REC_TRANSITION, why);
    record->node = node;
    record->from = (int)from;
    record->to = (int)row->to;
    record->row = row->id;
    SET_TEXT(record->name, fsm_event_name(event));
    return BATON_OK;
}

bool group_probe_rests(const struct group *group, int node, int probe)
{
    enum group_probe_on on = group->rules.probe[probe].on;

    return on != GROUP_ON_ALL && (group->holder == node) == (on == GROUP_ON_OTHERS);
}

static void begin_anew(struct group *g, int node, int probe)
{
    struct group_health *health = &g->node[node].health[probe];

    memset(health, 0, sizeof *health);
    health->since_ms = g->now_ms;
    health->resting = group_probe_rests(g, node, probe);
}

/* The node's part changes: looks that began before say nothing any more, and probes that
 * depend on who holds the baton begin anew. */
void node_new_role(struct group *g, int node)
{
    struct group_node *n = &g->node[node];
    int i;

    n->role_ms = g->now_ms;
    n->restore_owed = n->incomplete = n->proven = n->dropped = false;
    n->stop_fails = 0;
    n->retry_after_ms = n->part_ms = 0;
    for (i = 0; i < g->rules.n_probes; i++) {
        if (g->rules.probe[i].on != GROUP_ON_ALL) {
            begin_anew(g, node, i);
        }
    }
}

/* The holder is one no more. */
void node_release(struct group *g, struct group_effects *fx, int node, const char *why)
{
    effects_record(g, fx, GROUP_REC_RELEASE, why)->node = node;
    g->holder = GROUP_NOBODY;
    node_new_role(g, node);
}

/* It has become the holder, and nothing is known of what it is about to run. */
void node_granted(struct group *g, int node)
{
    struct group_node *n = &g->node[node];

    g->holder = node;
    node_new_role(g, node);
    n->confirmed_out = false;
    n->serving = GROUP_UNSURE;
    n->serving_run = 0;
}

/* It is taken as the holder as it is. */
void node_adopted(struct group *g, struct group_effects *fx, int node, const char *why)
{
    struct group_node *n = &g->node[node];

    node_judge(g, node);
    if (n->state == FSM_STANDBY) {
        node_transit(g, fx, node, FSM_FORGOTTEN, FSM_IDLE, why, NULL);
    }
    if (n->state == FSM_UNKNOWN) {
        node_transit(g, fx, node, FSM_ADOPTED, 0, why, NULL);
    }
    effects_notice(
        fx, GROUP_NOTICE_ADOPTED, node, "%s is the holder with epoch %lld: %s", n->name,
        (long long)g->epoch, why);
}

/* It has given up the baton, or lost it: `how` is FSM_RELEASED or FSM_LOST. */
void node_stepped_down(
    struct group *g, struct group_effects *fx, int node, enum fsm_event how, const char *why)
{
    node_new_role(g, node);
    node_transit(g, fx, node, how, 0, why, NULL);
    node_judge(g, node);
}

static bool ask_anew(struct group *g, int node, int probe)
{
    const struct group_health *health = &g->node[node].health[probe];

    if (health->status != GROUP_FAIL && health->last != GROUP_FAIL) {
        return false;
    }
    begin_anew(g, node, probe);
    return true;
}

/* What has failed is asked anew: until it has failed often enough again it is not known. */
void node_forget_failures(struct group *g, int node)
{
    int i;

    for (i = 0; i < g->rules.n_probes; i++) {
        ask_anew(g, node, i);
    }
}

/* All that was seen of it is old: what can be asked is asked anew. */
void node_ask_anew(struct group *g, int node)
{
    int i;

    for (i = 0; i < g->rules.n_probes; i++) {
        if (!g->rules.probe[i].external) {
            begin_anew(g, node, i);
        }
    }
}

/* It is asked anew, and not judged until then. */
void node_forget(struct group *g, struct group_effects *fx, int node, const char *why)
{
    struct group_node *n = &g->node[node];

    node_ask_anew(g, node);
    n->serving_run = 0;
    n->verdict = GROUP_UNSURE;
    SET_TEXT(n->verdict_why, why);
    node_judge(g, node);
    effects_look(fx, node);
}

/* The start is over. Probes of what the holder serves have been made since the grant: those that
 * failed said no more than "not started yet", and so did a verdict that rests on them. `all`: it
 * was the holder before, and any probe may have failed for that. What had failed by `fit_ms`, when
 * it was fit all the same, is what a standby need not have; what fails since is news. */
void node_forget_starting(struct group *g, int node, bool all, int64_t fit_ms)
{
    struct group_node *n = &g->node[node];
    bool any = false;
    int i;

    for (i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *health = &n->health[i];
        bool tolerated = health->status == GROUP_FAIL && health->since_ms <= fit_ms;

        if (all || tolerated || g->rules.probe[i].on == GROUP_ON_HOLDER) {
            any |= ask_anew(g, node, i);
        }
    }
    if (any && n->verdict == GROUP_NO) {
        n->verdict = GROUP_UNSURE;
        SET_TEXT(n->verdict_why, "just started");
        node_judge(g, node);
    }
}

/* Who answers anything is there, though its heartbeats are missed. */
static void note_life(
    struct group_node *n, const struct group_probe_rules *rules, enum group_outcome seen)
{
    if (rules->heartbeat) {
        n->answered = n->answered && n->missed;
        n->missed = seen != GROUP_OK;
    } else if (rules->answers && seen == GROUP_OK) {
        n->answered = n->missed;
    }
}

/* A heartbeat that was never heard says nothing: a firewall may drop it. Nor does one that is
 * missed by a node that answers. */
static enum group_outcome outcome_of_health(
    const struct group_node *n, const struct group_probe_rules *rules, const struct group_health *h,
    enum group_outcome seen)
{
    bool is_missed = rules->heartbeat && seen == GROUP_FAIL;

    return is_missed && (h->status == GROUP_UNKNOWN || n->answered) ? GROUP_UNKNOWN : seen;
}

void group_heard(struct group *group, int node, int64_t at_ms)
{
    struct group_node *n = &group->node[node];

    if (at_ms > n->heard_ms && peer_is_self(group, node)) {
        n->heard_ms = at_ms;
    }
}

void node_observed(struct group *g, const struct group_event *ev)
{
    const struct group_probe_rules *rules = &g->rules.probe[ev->u.observed.probe];
    struct group_node *n = &g->node[ev->u.observed.node];
    struct group_health *h = &n->health[ev->u.observed.probe];
    enum group_outcome outcome;
    int needed;

    note_life(n, rules, ev->u.observed.outcome);
    if ((rules->heartbeat || rules->answers) && ev->u.observed.outcome == GROUP_OK) {
        n->heard_ms = g->now_ms;
    }
    outcome = outcome_of_health(n, rules, h, ev->u.observed.outcome);
    h->run = h->seen_ms > 0 && h->last == outcome ? h->run + 1 : 1;
    if (outcome == GROUP_FAIL && rules->patience_ms > 0 && h->run < rules->fall &&
        ev->u.observed.latency_us >= rules->patience_ms * 1000) {
        h->run = rules->fall;
    }
    h->last = outcome;
    h->seen_ms = g->now_ms;
    h->latency_us = ev->u.observed.latency_us;
    h->value = ev->u.observed.value;
    SET_TEXT(h->detail, ev->u.observed.detail);
    needed = h->last == GROUP_OK ? rules->rise : rules->fall;
    if (h->run >= needed && h->status != h->last) {
        h->status = h->last;
        h->since_ms = g->now_ms;
    }
}

/* A "no" that was said before this machine slept: what was started since then it can't know. */
static bool is_old_news(const struct group *g, enum group_answer serving, int64_t began_ms)
{
    return serving == GROUP_NO && g->now_ms - began_ms > g->rules.look_deadline_ms + GROUP_LATE_MS;
}

/* A start there had no end that we saw: it may go on until its deadline, when the node itself ends
 * it. Among peers it was a child of ours, and is dead. */
void node_may_start(struct group *g, int node, int64_t deadline_ms)
{
    struct group_node *n = &g->node[node];

    if (!g->shadow && g->peers == NULL && deadline_ms + GROUP_LATE_MS > n->start_until_ms) {
        n->start_until_ms = deadline_ms + GROUP_LATE_MS;
    }
}

/* Others go first from now on, until it has served for a minute. */
void node_start_failed(struct group *g, int node)
{
    struct group_node *n = &g->node[node];

    n->start_fails++;
    n->start_rest_ms = g->now_ms + group_start_rest_ms(n->start_fails);
}

/* Clients are answered there, as far as can be seen. */
bool node_is_well(const struct group *g, int node)
{
    return g->node[node].serving == GROUP_YES && facts_own(g, node) != GROUP_NO;
}

/* It can't be seen since then; and why. */
int64_t node_unseen_ms(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    return n->serving_seen_ms > 0 ? n->serving_since_ms : g->born_ms;
}

const char *node_unseen_why(const struct group *g, int node)
{
    return g->node[node].serving_why[0] != '\0' ? g->node[node].serving_why : "no answer yet";
}

/* False where it says nothing any more: the node's role changed since it began, a look that
 * began later is in already, or it is old news. */
bool node_looked(
    struct group *g, int node, enum group_answer serving, int64_t began_ms, const char *detail)
{
    struct group_node *n = &g->node[node];

    if (began_ms < n->role_ms) {
        return false;
    }
    if (is_old_news(g, serving, began_ms)) {
        char words[GROUP_TEXT_MAX];

        FORMAT_TEXT(
            words, "the answer is from %lld s ago: %s", (long long)((g->now_ms - began_ms) / 1000),
            detail);
        node_looked(g, node, GROUP_UNSURE, began_ms, words);
        return false;
    }
    if (serving == GROUP_NO && n->stranger) {
        return node_looked(g, node, GROUP_UNSURE, began_ms, fencing_token_stranger);
    }
    if (serving == GROUP_NO && g->now_ms < n->start_until_ms && node != facts_holder(g)) {
        char words[GROUP_TEXT_MAX];

        FORMAT_TEXT(
            words, "a start that was not seen to end may still run there for %lld s: %s",
            seconds_until(g, n->start_until_ms), detail);
        return node_looked(g, node, GROUP_UNSURE, began_ms, words);
    }
    if (serving != GROUP_UNSURE) {
        n->role_ms = began_ms;
        n->heard_ms = g->now_ms;
        n->met = true;
        if (n->dropped && serving == GROUP_YES) {
            node_forget_failures(g, node); /* it serves: they said only "no answer" */
        }
        n->dropped = false;
        if (node == g->stuck && n->serving == GROUP_UNSURE) {
            /* It could not even be asked, and can be now. */
            g->stuck_until_ms =
                g->now_ms + (n->stop_fails <= 1 ? 0
                                                : hold_backoff_ms(
                                                      GROUP_START_REST_MS, 2, n->stop_fails - 1,
                                                      GROUP_START_REST_MAX_MS));
        }
    }
    n->serving_run = n->serving_seen_ms > 0 && n->serving == serving ? n->serving_run + 1 : 1;
    n->serving_since_ms = n->serving_run == 1 ? g->now_ms : n->serving_since_ms;
    n->serving = serving;
    n->serving_seen_ms = g->now_ms;
    SET_TEXT(n->serving_why, detail);
    if (serving == GROUP_YES) {
        n->must_stop = n->must_stop && facts_own(g, node) != GROUP_YES;
        n->restore_owed = n->incomplete;
        n->confirmed_out = false;
        n->may_serve = true;
        if (g->holder == node && g->now_ms - n->serving_since_ms >= GROUP_KEEP_MS &&
            node_is_well(g, node)) {
            n->proven = true; /* what failed before is forgiven */
            n->given_up = false;
            n->start_fails = 0;
        }
    } else if (serving == GROUP_NO && facts_holder(g) != node && !node_in_plan(g, node)) {
        n->confirmed_out = true; /* a fresh look saw it stopped, and nobody starts it */
    }
    if (serving != GROUP_YES) {
        n->rogue_reported = false;
    }
    if (serving == GROUP_NO) {
        n->may_serve = false;
    }
    node_judge(g, node);
    return true;
}

void node_set_resources(struct group *g, int node, const struct group_status *status)
{
    struct group_node *n = &g->node[node];

    if (status == NULL) {
        return;
    }
    for (int i = 0; i < g->rules.n_resources; i++) {
        if (n->resource[i].status.state != status->resource[i].state) {
            n->resource[i].since_ms = g->now_ms;
        }
        n->resource[i].status = status->resource[i];
    }
    SET_TEXT(n->listener, status->listener);
}

/* What a look saw of the parts of the service there. */
void node_counted(struct group *g, int node, enum group_answer whole)
{
    struct group_node *n = &g->node[node];

    n->whole = n->serving == GROUP_YES ? whole : GROUP_UNSURE;
    if (n->whole != GROUP_NO) {
        n->part_ms = 0;
    } else if (n->part_ms == 0) {
        n->part_ms = g->now_ms;
    }
    if (n->whole == GROUP_YES) {
        n->incomplete = n->restore_owed = false;
    }
}

/* A probe of it has failed, and not often enough yet to count, or only now. What that means
 * is the policy's business in a moment: it restarts in place or moves, as it was told to. One
 * that has to fail a hundred times says nothing in a moment, so it has so long and no longer. */
bool node_about_to_fail(const struct group *g, int node)
{
    int i;

    if (g->now_ms - g->node[node].serving_since_ms >= GROUP_LEAVE_MS) {
        return false;
    }
    for (i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *health = &g->node[node].health[i];

        if (!health->resting && !g->rules.probe[i].seldom && health->last == GROUP_FAIL &&
            (health->status != GROUP_FAIL || health->since_ms == g->now_ms)) {
            return true;
        }
    }
    return false;
}

/* The policy judges probes; that a holder must serve is C's own rule. */
void node_judge(struct group *g, int node)
{
    struct group_node *n = &g->node[node];
    enum group_answer fit = n->verdict;
    char why[GROUP_TEXT_MAX];

    SET_TEXT(why, n->verdict_why);
    if (g->holder == node && g->phase == GROUP_RUNNING && n->serving == GROUP_NO &&
        n->serving_run >= g->rules.look_fall && fit != GROUP_NO && !node_about_to_fail(g, node)) {
        fit = GROUP_NO;
        FORMAT_TEXT(why, "it holds the baton but does not serve: %s", n->serving_why);
    } else if (g->holder != node && n->maintenance[0] != '\0') {
        fit = GROUP_NO;
        SET_TEXT(why, n->maintenance);
    } else if (g->holder != node && n->stranger) {
        fit = GROUP_NO;
        SET_TEXT(why, fencing_token_stranger);
    } else if (
        g->holder != node && g->peers != NULL && node == g->peers->self &&
        g->peers->difference[0] != '\0') {
        fit = GROUP_NO;
        SET_TEXT(why, g->peers->difference);
    }
    if (fit != n->fit) {
        n->fit = fit;
        n->fit_since_ms = g->now_ms;
    }
    SET_TEXT(n->fit_why, why);
}

static void follow_holder(struct group *g, struct group_effects *fx, int node)
{
    struct group_node *n = &g->node[node];

    if (n->state == FSM_ACTIVE && n->fit == GROUP_NO) {
        node_transit(g, fx, node, FSM_UNFIT, 0, n->fit_why, NULL);
    } else if (n->state == FSM_DEGRADED && n->fit == GROUP_YES && n->serving == GROUP_YES) {
        node_transit(g, fx, node, FSM_RECOVERED, 0, n->fit_why, NULL);
    }
}

static void follow_other(struct group *g, struct group_effects *fx, int node)
{
    struct group_node *n = &g->node[node];

    switch (n->state) {
    case FSM_UNKNOWN:
    case FSM_DEGRADED:
        if (n->fit == GROUP_YES && n->serving == GROUP_NO) {
            node_transit(g, fx, node, FSM_FIT, 0, n->fit_why, NULL);
        } else if (n->fit == GROUP_NO && n->state == FSM_UNKNOWN) {
            node_transit(g, fx, node, FSM_UNFIT, 0, n->fit_why, NULL);
        }
        break;
    case FSM_STANDBY:
        if (n->fit == GROUP_NO) {
            node_transit(g, fx, node, FSM_UNFIT, 0, n->fit_why, NULL);
        }
        break;
    default:
        break;
    }
}

/* Let the state follow the verdict, where no plan has the node in hand. */
void node_follow(struct group *g, struct group_effects *fx, int node)
{
    const struct group_plan *plan = &g->plan[0];

    if (!peer_is_self(g, node)) {
        return;
    }
    if ((plan_is_handover(plan->kind) || plan->kind == GROUP_PLAN_RESTORE) &&
        (plan->from == node || plan->target == node)) {
        return;
    }
    if (g->holder == node) {
        follow_holder(g, fx, node);
    } else if (g->phase == GROUP_RUNNING) {
        follow_other(g, fx, node);
    }
}
