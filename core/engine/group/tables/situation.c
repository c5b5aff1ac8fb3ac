#include "situation.h"

static bool can_run_service(const struct situation *now, int i)
{
    const struct situation_server *s = &now->server[i];

    return s->seen && !s->backs_off && !s->maintenance && !s->lacks && !s->forbidden;
}

static bool is_owner_running(const struct situation *now)
{
    return now->owner != GROUP_NOBODY && now->server[now->owner].seen &&
           now->server[now->owner].runs;
}

static bool has_failed_stop(const struct situation *now)
{
    return now->stuck != GROUP_NOBODY && now->server[now->stuck].seen &&
           !now->server[now->stuck].clear;
}

/* Returns true if server `a` is a better target than server `b`, which has the higher priority. */
static bool is_better_target(const struct situation *now, int a, int b)
{
    const struct situation_server *x = &now->server[a], *y = &now->server[b];

    if (x->runs != y->runs) {
        return x->runs;
    }
    if ((a == now->target) != (b == now->target)) {
        return a == now->target;
    }
    if (x->unhealthy != y->unhealthy) {
        return y->unhealthy;
    }
    if (x->fails != y->fails) {
        return x->fails < y->fails;
    }
    if (x->rank != y->rank && x->rank != 0 && y->rank != 0) {
        return x->rank < y->rank;
    }
    return a == now->worked;
}

static int find_best_server(const struct situation *now)
{
    int best = GROUP_NOBODY;

    for (int i = 0; i < now->n_servers; i++) {
        if (can_run_service(now, i) && (best == GROUP_NOBODY || is_better_target(now, i, best))) {
            best = i;
        }
    }
    return best;
}

/* A second instance that can't be stopped must be fenced, which a move's target never is. */
static bool is_move_requested(const struct situation *now)
{
    bool is_stuck = has_failed_stop(now) && now->stuck == now->target;

    return now->leaves && now->target != GROUP_NOBODY && now->server[now->target].seen &&
           !is_stuck && !now->server[now->target].maintenance &&
           !now->server[now->target].forbidden;
}

/* Returns the server that should run the service now, or GROUP_NOBODY. */
static int choose_server(const struct situation *now)
{
    bool unhealthy = now->owner != GROUP_NOBODY && now->server[now->owner].unhealthy;
    int best;

    if (is_owner_running(now)) {
        bool stays =
            has_failed_stop(now) && now->stuck == now->owner && !(now->may_fence && unhealthy);

        return !stays && is_move_requested(now) ? now->target : now->owner;
    }
    if (has_failed_stop(now) && !(now->stuck == now->owner && now->may_fence)) {
        return can_run_service(now, now->stuck) ? now->stuck
                                                : GROUP_NOBODY; /* restart the service in place */
    }
    best = find_best_server(now);

    bool prefers_home =
        now->needs_approval && now->home != GROUP_NOBODY && can_run_service(now, now->home);

    /* While a failover waits for approval, the server that last ran the service is tried again. */
    return prefers_home && !now->server[best].runs ? now->home : best;
}

/* Returns true if another server serves already, or could serve once `blocker` is fenced. */
static bool has_alternative(const struct situation *now, int blocker)
{
    for (int i = 0; i < now->n_servers; i++) {
        bool may_run = now->server[i].seen && !now->server[i].clear;
        bool runs = i == now->owner ? is_owner_running(now) : may_run;

        if (i != blocker && (can_run_service(now, i) || runs)) {
            return true;
        }
    }
    return false;
}

static bool is_fence_allowed(const struct situation *now, const struct situation_facts *facts)
{
    int node = facts->server[DECISION_IN_THE_WAY];

    if (!now->may_fence || now->held || node == GROUP_NOBODY) {
        return false;
    }

    bool is_in_the_way = now->server[node].fenceable || node == now->stuck;

    if (!is_in_the_way || node == facts->server[DECISION_NEXT] || !has_alternative(now, node)) {
        return false;
    }
    if ((facts->set & DECISION_RUNS) == 0) {
        return true;
    }
    /* While the owner serves, fence only if it is unhealthy or a second server runs the service. */
    return (facts->set & DECISION_OTHER) != 0 ? (facts->set & DECISION_HIDDEN) == 0
                                              : now->server[now->owner].unhealthy;
}

static enum decision_fact classify_owner(const struct situation *now, int owner)
{
    if (owner == GROUP_NOBODY || now->server[owner].clear) {
        return DECISION_CLEAR;
    }
    if (!now->server[owner].seen) {
        return DECISION_UNSEEN;
    }
    return now->server[owner].runs ? DECISION_RUNS : DECISION_PARTIAL;
}

static void set_fact(struct situation_facts *facts, enum decision_fact fact, bool is_true)
{
    facts->set |= is_true ? (unsigned)fact : 0;
}

/* Returns true if server `a` should be stopped before server `b`, which has the higher priority. */
static bool stops_before(const struct situation_server *a, const struct situation_server *b)
{
    bool is_more_urgent = a->newcomer && !a->stop_backs_off && !b->newcomer;

    return b->stop_backs_off || is_more_urgent;
}

/* Sets the facts about the owner, and about the other servers that may run the service. */
static void set_running_facts(const struct situation *now, int owner, struct situation_facts *facts)
{
    facts->set = classify_owner(now, owner);
    for (int i = 0; i < DECISION_SERVERS; i++) {
        facts->server[i] = GROUP_NOBODY;
    }
    facts->server[DECISION_OWNER] = owner;
    for (int i = 0; i < now->n_servers; i++) {
        bool seen = now->server[i].seen;
        int *first = &facts->server[seen ? DECISION_OTHER_ONE : DECISION_HIDDEN_ONE];

        if (i != owner && !now->server[i].clear) {
            set_fact(facts, DECISION_OTHERS, seen && *first != GROUP_NOBODY);
            set_fact(facts, seen ? DECISION_OTHER : DECISION_HIDDEN, true);
            if (*first == GROUP_NOBODY || stops_before(&now->server[i], &now->server[*first])) {
                *first = i;
            }
        }
    }
}

static int find_fence_candidate(const struct situation *now, const struct situation_facts *facts)
{
    if (facts->server[DECISION_HIDDEN_ONE] != GROUP_NOBODY) {
        return facts->server[DECISION_HIDDEN_ONE];
    }
    if ((facts->set & DECISION_UNSEEN) != 0) {
        return facts->server[DECISION_OWNER];
    }
    return has_failed_stop(now) ? now->stuck : GROUP_NOBODY;
}

/* Returns true if a failing owner still counts as serving, as during a service reload. There is no
 * grace period if a repair is proposed, or another server runs the service (a manual move). */
static bool is_in_grace_period(const struct situation *now)
{
    for (int i = 0; i < now->n_servers; i++) {
        if (i != now->owner && now->server[i].seen && !now->server[i].clear) {
            return false;
        }
    }
    return now->owner != GROUP_NOBODY && now->server[now->owner].in_grace && !now->repair;
}

static void compute_facts(const struct situation *now, struct situation_facts *facts)
{
    int *server = facts->server;

    set_running_facts(now, now->owner, facts);
    if (now->recorded && (facts->set & DECISION_UNSEEN) != 0 &&
        (facts->set & DECISION_OTHER) != 0) {
        /* The service may have been moved by hand: a running server outranks the journal. */
        set_running_facts(now, GROUP_NOBODY, facts);
    }
    server[DECISION_NEXT] = choose_server(now);
    server[DECISION_IN_THE_WAY] = find_fence_candidate(now, facts);
    set_fact(facts, DECISION_UNSURE, now->unsure);
    set_fact(facts, DECISION_HELD, now->held);
    set_fact(facts, DECISION_OPTIONAL, now->optional);
    set_fact(facts, DECISION_READY, server[DECISION_NEXT] != GROUP_NOBODY);
    set_fact(
        facts, DECISION_AWAY,
        server[DECISION_NEXT] != GROUP_NOBODY && server[DECISION_NEXT] != server[DECISION_OWNER]);
    set_fact(
        facts, DECISION_ASK,
        now->needs_approval && (facts->set & DECISION_AWAY) != 0 &&
            server[DECISION_NEXT] != now->home);
    set_fact(
        facts, DECISION_REPAIRABLE,
        now->repair && (facts->set & (DECISION_RUNS | DECISION_PARTIAL)) != 0);
    set_fact(facts, DECISION_FENCEABLE, is_fence_allowed(now, facts));

    bool must_wait =
        (facts->set & DECISION_FENCEABLE) == 0 || server[DECISION_IN_THE_WAY] != now->busy_server;

    /* An operation on an unresponsive server that can be fenced does not make the group busy. */
    set_fact(facts, DECISION_BUSY, now->busy && must_wait);
}

/* Sets a fact about one server. The fact names the first server for which it is true. */
static void name_server(
    struct situation_facts *facts, enum decision_fact fact, enum decision_server name, int node,
    bool is_true)
{
    if (is_true && (facts->set & fact) == 0) {
        facts->set |= fact;
        facts->server[name] = node;
    }
}

static void set_server_facts(const struct situation *now, struct situation_facts *facts)
{
    bool has_other = (facts->set & DECISION_OTHER) != 0, away = (facts->set & DECISION_AWAY) != 0;
    bool owner_yields = !has_other || (away && (facts->set & DECISION_PARTIAL) != 0);
    int to_stop = facts->server[owner_yields ? DECISION_OWNER : DECISION_OTHER_ONE];

    for (int i = 0; i < now->n_servers; i++) {
        const struct situation_server *s = &now->server[i];
        bool can_be_stopped = s->seen && !s->clear && !s->stop_backs_off;
        bool must_be_clear = i != now->owner || (has_other && away);
        bool unproven = s->stopped && can_be_stopped && must_be_clear;

        name_server(facts, DECISION_UNPROVEN, DECISION_UNPROVEN_ONE, i, unproven && !now->held);
        name_server(
            facts, DECISION_FAILED_STOP, DECISION_TO_STOP, i, i == to_stop && s->stop_backs_off);
        name_server(facts, DECISION_UPKEEP, DECISION_TO_REPAIR, i, s->upkeep && !now->held);
        name_server(facts, DECISION_ORDERED, DECISION_ORDERED_ONE, i, s->ordered && can_be_stopped);
        set_fact(facts, DECISION_STARTING, i == now->owner && s->seen && s->starting);
        set_fact(facts, DECISION_DRILL, i == now->owner && s->drilled);
    }
}

const struct decision_row *situation_find_decision(
    const struct situation *now, struct situation_facts *facts)
{
    if (is_in_grace_period(now)) {
        struct situation lenient = *now;

        lenient.server[now->owner].seen = lenient.server[now->owner].runs = true;
        lenient.server[now->owner].clear = false;
        lenient.may_fence &= is_move_requested(now); /* No restart is due yet. */
        compute_facts(&lenient, facts);
    } else {
        compute_facts(now, facts);
    }
    set_server_facts(now, facts);
    return decision_find_row(facts->set);
}
