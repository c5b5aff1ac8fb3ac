/* Stores the epoch (the count of ownership changes) on the nodes as a fencing token, and passes the
 * tokens read back to the group. Tokens are checked at startup, with each new epoch, every 30 s,
 * and before a start or the stop of an extra instance, so that another controller's action is not
 * undone. In a planned move the check precedes the old node's stop, and so adds no downtime. */
#include "engine/controller/internal.h"

static void start_check(struct controller *c, int node, bool write);

/* Runs the step that has waited for a token. If a status check of another node has seen a resource
 * meanwhile, a start waits for the end of that check too. */
static void run_step(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct group_event event = controller_make_event(c, GROUP_EV_TICK);
    unsigned others = ~(1u << c->fencing_tokens.step.node);

    (void)request;
    (void)result;
    c->step.request = 0;
    policy_add_evidence(c->policy, &event);
    if (c->step.kind == GROUP_STEP_START && (event.sightings & others) != 0) {
        c->step.request = controller_start_timer(c, CONTROLLER_POLL_MS, run_step, c);
    } else {
        executor_run_step(c, &c->fencing_tokens.step.effect);
    }
}

/* Returns true if the node's fencing token was granted by another controller. */
static bool is_foreign_token(
    const struct controller *c, int node, const struct world_fencing_token *fencing_token)
{
    const struct fencing_tokens *m = &c->fencing_tokens;

    return fencing_token->epoch > m->asked_epoch[node] ||
           (fencing_token->epoch == m->asked_epoch[node] && m->asked_token[node] != 0 &&
            fencing_token->token != m->asked_token[node]);
}

struct group_event fencing_token_read_reply(
    struct controller *c, uint64_t request, const struct world_result *result)
{
    struct fencing_tokens *m = &c->fencing_tokens;
    struct group_event event = controller_make_event(c, GROUP_EV_FENCING_TOKEN);
    int node = 0;

    while (m->request[node] != request) {
        node++;
    }
    m->request[node] = 0;
    event.u.fencing_token.node = node;
    event.u.fencing_token.asked_epoch = m->asked_epoch[node];
    event.u.fencing_token.epoch = result->fencing_token.epoch;
    event.u.fencing_token.outcome = (enum group_outcome)result->outcome;
    if (result->outcome == WORLD_OK && is_foreign_token(c, node, &result->fencing_token)) {
        /* reading succeeds even if another controller wrote the fencing token */
        event.u.fencing_token.outcome = GROUP_FAIL;
    }
    if (event.u.fencing_token.outcome == GROUP_UNKNOWN) {
        controller_log(c, WORLD_DEBUG, node, "fencing-token", "%s", result->detail);
    }
    if (event.u.fencing_token.outcome != GROUP_FAIL) {
        m->done_epoch[node] = m->asked_epoch[node];
        m->good_ms[node] = m->sent_ms[node];
    }
    m->reported_epoch[node] = result->fencing_token.epoch;
    return event;
}

void fencing_token_continue(struct controller *c, int node, bool write_due)
{
    struct fencing_tokens *m = &c->fencing_tokens;

    if (m->done_epoch[node] == c->group->epoch && m->step.waits && m->step.node == node) {
        m->step.waits = false;
        run_step(c, 0, NULL);
    }
    if ((m->done_epoch[node] != c->group->epoch || write_due) &&
        c->group->blocked != GROUP_BLOCKED_EPOCH) {
        start_check(c, node, write_due); /* the epoch has risen, or a write was deferred */
    }
}

/* Writes the current fencing token to the node if `write` is set, else only reads it (faster). An
 * epoch that is not yet in the journal is written later: after a restart it would look like another
 * controller's. */
static void start_check(struct controller *c, int node, bool write)
{
    struct fencing_tokens *m = &c->fencing_tokens;
    struct world_request request = {.kind = WORLD_FENCING_TOKEN, .timeout_ms = TOKENS_MS};
    bool durable = c->group->recorded_seq >= c->group->grant_seq;
    /* If the node should have a fencing token, read first: a replaced machine has none. */
    bool met = !c->group->node[node].identity.has_token || m->reported_epoch[node] > 0;

    m->write_due[node] = m->request[node] != 0 && (m->write_due[node] || write);
    if (m->request[node] != 0) {
        return; /* the pending request's callback resends it if the epoch has changed */
    }
    request.group = c->group->name;
    /* There is no fencing token to write until this controller has made a node active. */
    request.u.fencing_token.op = write && durable && met && c->group->token != 0
                                     ? WORLD_FENCING_TOKEN_WRITE
                                     : WORLD_FENCING_TOKEN_READ;
    request.u.fencing_token.node = group_node_name(c->group, node);
    request.u.fencing_token.epoch = m->asked_epoch[node] = c->group->epoch;
    request.u.fencing_token.token = m->asked_token[node] = c->group->token;
    m->sent_ms[node] = world_now_ms(c->world);
    m->request[node] = world_start(c->world, &request, c->on->token_reply, c);
}

static void on_check_timer(void *arg, uint64_t request, const struct world_result *result)
{
    struct controller *c = arg;
    struct fencing_tokens *m = &c->fencing_tokens;

    (void)request;
    (void)result;
    for (int i = 0; i < c->group->n_nodes; i++) {
        start_check(c, i, m->reported_epoch[i] != c->group->epoch);
    }
    m->timer = controller_start_timer(c, m->every_ms, on_check_timer, c);
    m->every_ms = m->every_ms * 2 < TOKENS_EVERY_MS ? m->every_ms * 2 : TOKENS_EVERY_MS;
}

void controller_set_endpoint(struct controller *controller, int node, const struct site *site)
{
    struct fencing_tokens *m = &controller->fencing_tokens;

    group_set_endpoint(controller->group, node, site);
    if (controller->group->node[node].identity.has_moved) {
        /* A reply from the old address must not count for the new one. */
        world_cancel_pending(controller->world, &m->request[node]);
        controller_restart_timer(controller, &m->timer, TOKENS_LATER_MS, on_check_timer);
    }
}

void fencing_token_start_checks(struct controller *c)
{
    for (int i = 0; i < GROUP_NODES_MAX; i++) {
        c->fencing_tokens.done_epoch[i] = -1;
    }
    if (c->group->fencing_tokens) {
        c->fencing_tokens.epoch = c->group->epoch;
        c->fencing_tokens.every_ms = TOKENS_SOON_MS;
        on_check_timer(c, 0, NULL);
    }
}

void fencing_token_schedule_checks(struct controller *c)
{
    if (c->group->fencing_tokens && c->fencing_tokens.epoch != c->group->epoch) {
        c->fencing_tokens.epoch = c->group->epoch;
        c->fencing_tokens.every_ms = TOKENS_SOON_MS;
        controller_restart_timer(c, &c->fencing_tokens.timer, TOKENS_LATER_MS, on_check_timer);
    }
    for (int i = 0; c->group->fencing_tokens && i < c->group->n_nodes; i++) {
        if (!c->group->token_asked[i]) {
            start_check(c, i, false);
        }
    }
}

static bool is_check_recent(const struct controller *c, int node)
{
    return c->fencing_tokens.done_epoch[node] >= 0 &&
           world_now_ms(c->world) - c->fencing_tokens.good_ms[node] < TOKENS_FRESH_MS;
}

/* Returns the node whose fencing token is checked before this step, or GROUP_NOBODY. The target of
 * a move is checked during the stop, so that the start need not wait. */
static int find_node_to_check(const struct controller *c, const struct group_effect *effect)
{
    const struct group *g = c->group;
    int node = effect->u.run.node;

    if (g->intent.kind == GROUP_MOVE_NONE && g->operation.row->operation != DECISION_REPAIR &&
        g->operation.cursor == 0) {
        return node;
    }
    if (effect->u.run.kind != GROUP_STEP_START) {
        node = g->intent.kind != GROUP_MOVE_NONE ? g->intent.target : GROUP_NOBODY;
    }
    return node == GROUP_NOBODY || is_check_recent(c, node) ? GROUP_NOBODY : node;
}

/* Returns true if a step of a move must wait for the fencing token check. Steps before the start
 * wait only if the old node is still serving. */
static bool must_wait(const struct controller *c, const struct group_effect *effect)
{
    enum group_move_kind intent = c->group->intent.kind;
    enum group_step_kind kind = effect->u.run.kind;

    return kind == GROUP_STEP_START || intent == GROUP_MOVE_NONE ||
           (kind == GROUP_STEP_STOP && intent != GROUP_MOVE_FAILOVER);
}

bool fencing_token_check_step(struct controller *c, const struct group_effect *effect)
{
    int node = c->group->fencing_tokens ? find_node_to_check(c, effect) : GROUP_NOBODY;

    if (node == GROUP_NOBODY) {
        return false;
    }
    c->fencing_tokens.done_epoch[node] = -1;
    if (must_wait(c, effect)) {
        c->fencing_tokens.step.waits = true;
        c->fencing_tokens.step.node = node;
        c->fencing_tokens.step.effect = *effect;
    }
    start_check(c, node, false);
    return c->fencing_tokens.step.waits;
}

void fencing_token_stop_checks(struct controller *c)
{
    world_cancel_pending(c->world, &c->fencing_tokens.timer);
    for (int i = 0; i < c->group->n_nodes; i++) {
        world_cancel_pending(c->world, &c->fencing_tokens.request[i]);
    }
}
