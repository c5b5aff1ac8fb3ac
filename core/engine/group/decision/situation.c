#include "situation.h"

static bool is_place(const struct situation *now, int i)
{
    const struct situation_server *s = &now->server[i];

    return s->seen && !s->rests && !s->maintenance && !s->lacks;
}

static bool owner_serves(const struct situation *now)
{
    return now->owner != GROUP_NOBODY && now->server[now->owner].seen &&
           now->server[now->owner].serves;
}

static bool is_stuck(const struct situation *now)
{
    return now->stuck != GROUP_NOBODY && now->server[now->stuck].seen &&
           !now->server[now->stuck].clear;
}

/* Is `a` a better place than `b`, which has the higher priority, where nobody serves? */
static bool is_better(const struct situation *now, int a, int b)
{
    const struct situation_server *x = &now->server[a], *y = &now->server[b];

    if (x->serves != y->serves) {
        return x->serves;
    }
    if ((a == now->target) != (b == now->target)) {
        return a == now->target;
    }
    if (x->badly != y->badly) {
        return y->badly;
    }
    if (x->fails != y->fails) {
        return x->fails < y->fails;
    }
    return a == now->worked;
}

static int best_place(const struct situation *now)
{
    int i, best = GROUP_NOBODY;

    for (i = 0; i < now->n_servers; i++) {
        if (is_place(now, i) && (best == GROUP_NOBODY || is_better(now, i, best))) {
            best = i;
        }
    }
    return best;
}

static bool is_wanted_elsewhere(const struct situation *now)
{
    return now->leaves && now->target != GROUP_NOBODY && now->server[now->target].seen &&
           !now->server[now->target].maintenance;
}

/* The best place for the service now: the list behind "ready" and "away". */
static int next_place(const struct situation *now)
{
    bool badly = now->owner != GROUP_NOBODY && now->server[now->owner].badly;
    int best;

    if (owner_serves(now)) {
        bool stays = is_stuck(now) && now->stuck == now->owner && !(now->may_fence && badly);

        return !stays && is_wanted_elsewhere(now) ? now->target : now->owner;
    }
    if (is_stuck(now) && !(now->stuck == now->owner && now->may_fence)) {
        return is_place(now, now->stuck) ? now->stuck : GROUP_NOBODY; /* completed where it is */
    }
    best = best_place(now);
    /* While a failover waits for a person, the server that had the service is tried again. */
    return now->asks && now->home != GROUP_NOBODY && is_place(now, now->home) &&
                   !now->server[best].serves
               ? now->home
               : best;
}

/* Could a server serve once `in_the_way` is fenced, or does it already? */
static bool another_could(const struct situation *now, int in_the_way)
{
    for (int i = 0; i < now->n_servers; i++) {
        bool runs = now->server[i].seen && !now->server[i].clear;

        if (i != in_the_way && (is_place(now, i) || (runs && i != now->owner) ||
                                (i == now->owner && owner_serves(now)))) {
            return true;
        }
    }
    return false;
}

static bool may_fence(const struct situation *now, const struct situation_facts *facts)
{
    int node = facts->server[DECISION_IN_THE_WAY];

    if (!now->may_fence || now->paused || node == GROUP_NOBODY ||
        node == facts->server[DECISION_NEXT] || !(now->server[node].silent || node == now->stuck) ||
        !another_could(now, node)) {
        return false;
    }
    if ((facts->set & DECISION_SERVES) == 0) {
        return true;
    }
    /* Clients are answered. A planned move shoots nobody, nor does a server that is only unseen. */
    return (facts->set & DECISION_OTHER) != 0 ? (facts->set & DECISION_HIDDEN) == 0
                                              : now->server[now->owner].badly;
}

static enum decision_fact owner_is(const struct situation *now, int owner)
{
    if (owner == GROUP_NOBODY && now->elsewhere) {
        return DECISION_UNSEEN;
    }
    if (owner == GROUP_NOBODY || now->server[owner].clear) {
        return DECISION_CLEAR;
    }
    if (!now->server[owner].seen) {
        return DECISION_UNSEEN;
    }
    return now->server[owner].serves ? DECISION_SERVES : DECISION_PARTIAL;
}

static void add_fact(struct situation_facts *facts, enum decision_fact fact, bool is_true)
{
    facts->set |= is_true ? (unsigned)fact : 0;
}

/* Is `a` to be stopped before `b`, which has the higher priority? */
static bool is_more_urgent(const struct situation_server *a, const struct situation_server *b)
{
    return b->stop_rests || (a->newcomer && !a->stop_rests && !b->newcomer);
}

/* Who owns the group, and who may run the service beside it. */
static void find_servers(const struct situation *now, int owner, struct situation_facts *facts)
{
    facts->set = owner_is(now, owner);
    for (int i = 0; i < DECISION_SERVERS; i++) {
        facts->server[i] = GROUP_NOBODY;
    }
    facts->server[DECISION_OWNER] = owner;
    for (int i = 0; i < now->n_servers; i++) {
        bool seen = now->server[i].seen;
        int *first = &facts->server[seen ? DECISION_OTHER_ONE : DECISION_HIDDEN_ONE];

        if (i != owner && !now->server[i].clear) {
            add_fact(facts, DECISION_OTHERS, seen && *first != GROUP_NOBODY);
            add_fact(facts, seen ? DECISION_OTHER : DECISION_HIDDEN, true);
            if (*first == GROUP_NOBODY || is_more_urgent(&now->server[i], &now->server[*first])) {
                *first = i;
            }
        }
    }
}

static int in_the_way(const struct situation *now, const struct situation_facts *facts)
{
    if (facts->server[DECISION_HIDDEN_ONE] != GROUP_NOBODY) {
        return facts->server[DECISION_HIDDEN_ONE];
    }
    if ((facts->set & DECISION_UNSEEN) != 0) {
        return facts->server[DECISION_OWNER];
    }
    return is_stuck(now) ? now->stuck : GROUP_NOBODY;
}

/* A reload is no death: few bad answers of an owner don't count yet. But where another server runs,
 * it may have been moved there by hand, and they count at once. So they do for a repair: to restart
 * what is down is to start it. */
static bool still_serves(const struct situation *now)
{
    for (int i = 0; i < now->n_servers; i++) {
        if (i != now->owner && now->server[i].seen && !now->server[i].clear) {
            return false;
        }
    }
    return now->owner != GROUP_NOBODY && now->server[now->owner].wavers && !now->repair;
}

static void find_facts(const struct situation *now, struct situation_facts *facts)
{
    int *server = facts->server;

    find_servers(now, now->owner, facts);
    if (now->recorded && (facts->set & DECISION_UNSEEN) != 0 &&
        (facts->set & DECISION_OTHER) != 0) {
        /* Somebody may have moved it by hand: the record gives no right against one that runs. */
        find_servers(now, GROUP_NOBODY, facts);
    }
    server[DECISION_NEXT] = next_place(now);
    server[DECISION_IN_THE_WAY] = in_the_way(now, facts);
    add_fact(facts, DECISION_UNSURE, now->unsure);
    add_fact(facts, DECISION_PAUSED, now->paused);
    add_fact(facts, DECISION_READY, server[DECISION_NEXT] != GROUP_NOBODY);
    add_fact(
        facts, DECISION_AWAY,
        server[DECISION_NEXT] != GROUP_NOBODY && server[DECISION_NEXT] != server[DECISION_OWNER]);
    add_fact(
        facts, DECISION_ASK,
        now->asks && (facts->set & DECISION_AWAY) != 0 && server[DECISION_NEXT] != now->home);
    add_fact(
        facts, DECISION_REPAIRABLE,
        now->repair && (facts->set & (DECISION_SERVES | DECISION_PARTIAL)) != 0);
    add_fact(facts, DECISION_FENCEABLE, may_fence(now, facts));
    /* An order on a server that is silent, and may be fenced, is not waited for. */
    add_fact(
        facts, DECISION_BUSY,
        now->busy && ((facts->set & DECISION_FENCEABLE) == 0 ||
                      server[DECISION_IN_THE_WAY] != now->ordered));
}

/* The fact with a row of its own that is true of `node`, or 0. The other facts lead to `row`. */
static unsigned find_node_fact(
    const struct situation *now, const struct situation_facts *facts,
    const struct decision_row *row, int node)
{
    const struct situation_server *s = &now->server[node];
    bool alone = (facts->set & DECISION_OTHER) == 0;

    if (s->lease_free || s->lease_unused) {
        return s->lease_free ? DECISION_LEASE_FREE : DECISION_LEASE_UNUSED;
    }
    if (s->drilled && row->order == DECISION_STOP && facts->server[row->server] == node && alone) {
        return DECISION_DRILL;
    }
    if (s->stop_rests) {
        if (row->order == DECISION_STOP && facts->server[row->server] == node) {
            return DECISION_FAILED_STOP;
        }
    } else if (
        s->seen && s->stopped && !s->clear && !now->paused &&
        (node != now->owner || (!alone && (facts->set & DECISION_AWAY) != 0))) {
        return DECISION_UNPROVEN;
    }
    if (s->upkeep && !decision_acts(row) && !now->paused) {
        return DECISION_UPKEEP;
    }
    return s->starting && s->seen && node == now->owner && alone && !now->paused ? DECISION_STARTING
                                                                                 : 0;
}

const struct decision_row *situation_facts(
    const struct situation *now, struct situation_facts *facts)
{
    const struct decision_row *row;

    if (still_serves(now)) {
        struct situation lenient = *now;

        lenient.server[now->owner].seen = lenient.server[now->owner].serves = true;
        lenient.server[now->owner].clear = false;
        find_facts(&lenient, facts);
    } else {
        find_facts(now, facts);
    }
    row = decision_take(facts->set);
    for (int i = 0; i < now->n_servers; i++) {
        unsigned fact = find_node_fact(now, facts, row, i);

        if (fact != 0) {
            facts->set |= fact;
            facts->server[DECISION_THAT_ONE] = i;
            return decision_take(facts->set);
        }
    }
    return row;
}
