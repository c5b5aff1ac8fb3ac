/* Every grant is remembered by the nodes, and asked for: at the start, with each new epoch, every
 * half minute; and before anything is started or evicted, so that what another controller has done
 * a moment ago is not undone. In a planned move that is before the old owner stops, so that nobody
 * waits for it. What they say goes to the group. */
#include "internal.h"

#include <string.h>

static void fencing_token_ask(struct controller *c, int node, bool tell);

static void release_steps(struct controller *c, int node)
{
    if (c->fencing_tokens.step.waits && c->fencing_tokens.step.node == node) {
        c->fencing_tokens.step.waits = false;
        executor_run(c, &c->fencing_tokens.step.effect);
    }
}

/* Has somebody else granted what this node remembers? */
static bool is_strange(
    const struct controller *c, int node, const struct world_fencing_token *fencing_token)
{
    const struct fencing_tokens *m = &c->fencing_tokens;

    return fencing_token->epoch > m->asked_epoch[node] ||
           (fencing_token->epoch == m->asked_epoch[node] && m->asked_token[node] != 0 &&
            fencing_token->token != m->asked_token[node]);
}

static void fencing_token_answered(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct fencing_tokens *m = &c->fencing_tokens;
    struct group_event event = controller_event(c, GROUP_EV_FENCING_TOKEN);
    bool write_due;
    int node = 0;

    while (m->request[node] != request) {
        node++;
    }
    m->request[node] = 0;
    event.u.fencing_token.node = node;
    event.u.fencing_token.asked_epoch = m->asked_epoch[node];
    event.u.fencing_token.epoch = result->fencing_token.epoch;
    event.u.fencing_token.outcome = (enum group_outcome)result->outcome;
    if (result->outcome == WORLD_OK && is_strange(c, node, &result->fencing_token)) {
        event.u.fencing_token.outcome = GROUP_FAIL; /* it was only read */
    }
    if (event.u.fencing_token.outcome == GROUP_UNKNOWN) {
        controller_log(c, WORLD_DEBUG, node, "fencing-token", "%s", result->detail);
    }
    if (event.u.fencing_token.outcome != GROUP_FAIL) {
        m->done_epoch[node] = m->asked_epoch[node];
        m->good_ms[node] = m->sent_ms[node];
    }
    m->said_epoch[node] = result->fencing_token.epoch;
    write_due = m->write_due[node];
    controller_take(c, &event, NULL);
    if (m->done_epoch[node] == c->group->epoch) {
        release_steps(c, node);
    }
    if ((m->done_epoch[node] != c->group->epoch || write_due) &&
        c->group->blocked != GROUP_BLOCKED_EPOCH) {
        fencing_token_ask(c, node, write_due); /* the epoch has risen since, or it was only read */
    }
    controller_settle(c);
}

/* `tell`: this node is to remember our last grant; else it is only asked, which is quick. What the
 * journal does not have yet is told later: after a restart it would be another controller's. */
static void fencing_token_ask(struct controller *c, int node, bool tell)
{
    struct fencing_tokens *m = &c->fencing_tokens;
    struct world_request request = {.kind = WORLD_FENCING_TOKEN, .timeout_ms = TOKENS_MS};
    bool durable = c->group->recorded_seq >= c->group->grant_seq;
    /* Whoever was told before is asked first: another machine under its name has nothing. */
    bool met = !c->group->node[node].has_token || m->said_epoch[node] > 0;

    m->write_due[node] = m->request[node] != 0 && (m->write_due[node] || tell);
    if (m->request[node] != 0) {
        return; /* and then once more, where that was for an older epoch */
    }
    request.group = c->group->name;
    /* Before the first grant of ours there is nothing to be remembered. */
    request.u.fencing_token.op = tell && durable && met && c->group->token != 0
                                     ? WORLD_FENCING_TOKEN_WRITE
                                     : WORLD_FENCING_TOKEN_READ;
    request.u.fencing_token.node = group_node_name(c->group, node);
    request.u.fencing_token.epoch = m->asked_epoch[node] = c->group->epoch;
    request.u.fencing_token.token = m->asked_token[node] = c->group->token;
    m->sent_ms[node] = world_now_ms(c->world);
    m->request[node] = world_start(c->world, &request, fencing_token_answered, c);
}

static void ask_all(void *arg, uint64_t request, const struct world_result *result);

static void ask_after(struct controller *c, int64_t delay_ms)
{
    struct world_request wait = {.kind = WORLD_SLEEP, .timeout_ms = delay_ms};

    c->fencing_tokens.timer = world_start(c->world, &wait, ask_all, c);
}

static void ask_all(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct fencing_tokens *m = &c->fencing_tokens;
    int i;

    (void)request;
    (void)result;
    for (i = 0; i < c->group->n_nodes; i++) {
        fencing_token_ask(c, i, m->said_epoch[i] != c->group->epoch);
    }
    ask_after(c, m->every_ms);
    m->every_ms = m->every_ms * 2 < TOKENS_EVERY_MS ? m->every_ms * 2 : TOKENS_EVERY_MS;
}

void controller_set_endpoint(struct controller *controller, int node, const struct site *site)
{
    group_set_endpoint(controller->group, node, site);
}

void fencing_token_begin(struct controller *c)
{
    int i;

    for (i = 0; i < GROUP_NODES_MAX; i++) {
        c->fencing_tokens.done_epoch[i] = -1;
    }
    c->fencing_tokens.on = c->group->fencing_tokens;
    if (c->fencing_tokens.on) {
        c->fencing_tokens.epoch = c->group->epoch;
        c->fencing_tokens.every_ms = TOKENS_SOON_MS;
        ask_all(c, 0, NULL);
    }
}

void fencing_token_review(struct controller *c)
{
    if (c->fencing_tokens.on && c->fencing_tokens.epoch != c->group->epoch) {
        world_cancel(c->world, c->fencing_tokens.timer);
        c->fencing_tokens.epoch = c->group->epoch;
        c->fencing_tokens.every_ms = TOKENS_SOON_MS;
        ask_after(c, TOKENS_LATER_MS);
    }
    for (int i = 0; c->fencing_tokens.on && i < c->group->n_nodes; i++) {
        if (!c->group->token_asked[i]) {
            fencing_token_ask(c, i, false);
        }
    }
}

static bool is_fresh(const struct controller *c, int node)
{
    return c->fencing_tokens.done_epoch[node] >= 0 &&
           world_now_ms(c->world) - c->fencing_tokens.good_ms[node] < TOKENS_FRESH_MS;
}

/* The node that is asked before this step runs, or GROUP_NOBODY. The target of a move is asked
 * during the stop, so that the start need not wait. */
static int asked_before(const struct controller *c, const struct group_effect *effect)
{
    const struct group *g = c->group;
    int node = effect->u.run.node;

    if (g->intent.kind == GROUP_MOVE_NONE && g->operation.row->order != DECISION_REPAIR &&
        g->operation.cursor == 0) {
        return node;
    }
    if (effect->u.run.kind != GROUP_STEP_START) {
        node = g->intent.kind != GROUP_MOVE_NONE ? g->intent.target : GROUP_NOBODY;
    }
    return node == GROUP_NOBODY || is_fresh(c, node) ? GROUP_NOBODY : node;
}

/* What comes before a start waits for the target's answer only where the owner still serves. */
static bool waits(const struct controller *c, const struct group_effect *effect)
{
    enum group_move_kind intent = c->group->intent.kind;
    enum group_step_kind kind = effect->u.run.kind;

    return kind == GROUP_STEP_START || intent == GROUP_MOVE_NONE ||
           (kind == GROUP_STEP_STOP && intent != GROUP_MOVE_FAILOVER);
}

bool fencing_token_hold(struct controller *c, const struct group_effect *effect)
{

    int node = c->fencing_tokens.on ? asked_before(c, effect) : GROUP_NOBODY;

    if (node == GROUP_NOBODY) {
        return false;
    }
    c->fencing_tokens.done_epoch[node] = -1;
    if (waits(c, effect)) {
        c->fencing_tokens.step.waits = true;
        c->fencing_tokens.step.node = node;
        c->fencing_tokens.step.effect = *effect;
    }
    fencing_token_ask(c, node, false);
    return c->fencing_tokens.step.waits;
}

void fencing_token_forget(struct controller *c)
{
    c->fencing_tokens.step.waits = false;
}

void fencing_token_stop(struct controller *c)
{
    int i;

    if (!c->fencing_tokens.on) {
        return;
    }
    world_cancel(c->world, c->fencing_tokens.timer);
    for (i = 0; i < c->group->n_nodes; i++) {
        if (c->fencing_tokens.request[i] != 0) {
            world_cancel(c->world, c->fencing_tokens.request[i]);
        }
    }
}
