/* Decides whether a node's server is silent: neither its login nor a service of any group answers.
 *
 * A login answers by completing a command or by refusing the credentials, and a service by passing
 * a probe. A ping, a TCP handshake and an ssh keepalive are no answers, because a hung server sends
 * them too. They only decide how long Baton waits for an answer:
 *
 *   a proven fence says "off"               one ping
 *   the heartbeat is lost                   `fall` pings
 *   the login probe gets no connection      `fall` probes, and one status check
 *   otherwise                               HUNG_MS
 *
 * Each answer to any group begins these waits again. */
#include "engine/group/knowledge/internal.h"

#define HUNG_MS 30000 /* a server that accepts connections is only slow for this long */

static bool is_run_elsewhere(const struct group *g, int node)
{
    for (int i = 0; i < g->n_nodes; i++) {
        if (i != node && g->node[i].status.running == GROUP_YES) {
            return true;
        }
    }
    return false;
}

/* Returns true if the probe connects to a service at the node's own address. */
static bool is_direct_probe(const struct group_probe_rules *rules)
{
    return rules->answers && rules->role != GROUP_ROLE_LOGIN;
}

/* Returns true if a service on the node has responded before, and now leaves a connection waiting.
 */
static bool has_hung_service(const struct group *g, int node)
{
    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_probe_rules *rules = &g->rules.probe[i];
        const struct group_health *health = &g->node[node].health.probe[i];
        bool has_timed_out =
            health->last == GROUP_FAIL && health->latency_us >= rules->response_timeout_ms * 1000;
        bool has_responded = (g->node[node].status.unproven_probes >> i & 1) == 0;

        if (rules->own && is_direct_probe(rules) && has_timed_out && has_responded) {
            return true;
        }
    }
    return false;
}

/* A mere connection counts as an answer only for want of better evidence. */
static bool is_pass_an_answer(
    const struct group *g, int node, const struct group_probe_rules *rules)
{
    return !rules->only_connects || !has_hung_service(g, node);
}

/* Returns true if the last run of a probe has reached a service on the node. An answer at the
 * floating address is the owner's, unless another node runs the service. */
bool silence_is_service_answering(const struct group *g, int node)
{
    bool has_address = node == g->owner && !is_run_elsewhere(g, node);

    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_probe_rules *rules = &g->rules.probe[i];
        const struct group_health *health = &g->node[node].health.probe[i];
        bool is_floating = has_address && rules->own && rules->response_timeout_ms > 0;
        bool has_passed = health->last == GROUP_OK && !group_reply_is_witnessed(health->reply);
        bool reaches_node = is_direct_probe(rules) || is_floating;

        if (has_passed && reaches_node && is_pass_an_answer(g, node, rules)) {
            return true;
        }
    }
    return false;
}

static void record_sign_of_life(struct group_contact *contact, int64_t at_ms)
{
    if (at_ms > contact->heard_ms) {
        contact->heard_ms = at_ms;
    }
    if (contact->ping.count > 0 && at_ms >= contact->ping.first_ms) {
        contact->ping = (struct group_misses){0};
        contact->drops_pings = true;
    }
}

static void forget_misses(struct group_misses *misses, int64_t answered_ms)
{
    if (answered_ms >= misses->first_ms) {
        *misses = (struct group_misses){0};
    }
}

/* If no node has given a status, the fault may have been the controller's or the storage's. So the
 * first answer gives all nodes time to follow. */
static void end_common_hang(struct group *g)
{
    for (int i = 0; i < g->n_nodes; i++) {
        if (g->node[i].contact.status.count == 0) {
            return;
        }
    }
    for (int i = 0; i < g->n_nodes; i++) {
        g->node[i].contact.status = (struct group_misses){0};
    }
}

void silence_record_answer(struct group *g, int node, int64_t at_ms)
{
    struct group_contact *contact = &g->node[node].contact;

    if (at_ms <= contact->answered_ms) {
        return;
    }
    contact->answered_ms = at_ms;
    end_common_hang(g);
    record_sign_of_life(contact, at_ms);
    forget_misses(&contact->login, at_ms);
    forget_misses(&contact->status, at_ms);
}

void silence_apply_answers(struct group *g, int node, const struct group_answers *answers)
{
    struct group_contact *contact = &g->node[node].contact;

    contact->server = *answers;
    silence_record_answer(g, node, answers->answered_ms);
    /* A transport repeats a refusal from memory, so that the account is not locked. The refusal
     * therefore counts only while the login probe gets a connection. */
    forget_misses(&contact->status, answers->denied_ms);
}

static void count_miss(struct group_contact *contact, struct group_misses *misses, int64_t at_ms)
{
    if (contact->ping.count + contact->login.count + contact->status.count == 0) {
        contact->witnessed_ms = 0; /* The server may have died since. */
    }
    if (misses->count++ == 0) {
        misses->first_ms = at_ms;
    }
}

void silence_miss_status(struct group *g, int node, int64_t requested_ms)
{
    struct group_contact *contact = &g->node[node].contact;

    if (contact->answered_ms <= requested_ms && contact->server.denied_ms < requested_ms) {
        struct group_misses *misses = &contact->status;

        count_miss(contact, misses, requested_ms);
        misses->is_lost = requested_ms - misses->first_ms >= HUNG_MS;
    }
}

static void restart_waits(struct group *g, int node)
{
    struct group_contact *contact = &g->node[node].contact;

    contact->ping = contact->login = contact->status = (struct group_misses){0};
}

void silence_handle_stall(struct group *g, int node)
{
    restart_waits(g, node);
    g->node[node].contact.returned_ms = g->now_ms;
}

void silence_end_wait(struct group *g, int node)
{
    struct group_contact *contact = &g->node[node].contact;

    count_miss(contact, &contact->ping, g->now_ms);
    contact->ping.is_lost = contact->ping.is_off = true;
}

/* Counts a result of the heartbeat or the login probe. A server that returns gets time to answer.
 */
static void count_connection(
    struct group *g, int node, struct group_misses *misses, enum group_outcome outcome, int fall)
{
    struct group_contact *contact = &g->node[node].contact;

    if (outcome == GROUP_FAIL) {
        count_miss(contact, misses, g->now_ms);
        misses->is_lost = misses->is_off || misses->count >= fall;
    } else if (outcome == GROUP_OK) {
        bool was_lost = misses->is_lost;

        *misses = (struct group_misses){0};
        record_sign_of_life(contact, g->now_ms);
        if (was_lost) {
            restart_waits(g, node);
        }
    }
}

/* While there is no owner, Baton may adopt any node on which the service runs. */
static bool may_be_owner(const struct group *g, int node)
{
    return node == g->owner || g->owner == GROUP_NOBODY;
}

/* Discards what has failed on the owner during its silence. Call it before the silence ends. */
static void handle_return(struct group *g, struct group_effects *fx, int node)
{
    if (may_be_owner(g, node) && group_is_silent(g, node)) {
        g->node[node].contact.returned_ms = g->now_ms;
        node_handle_return(g, fx, node);
    }
}

/* A very slow link fails the login and the probes, but an answer now and then prevents a silence.
 */
void silence_handle_status(struct group *g, struct group_effects *fx, int node)
{
    struct group_node *n = &g->node[node];

    if (!may_be_owner(g, node) || n->status.is_current || group_is_silent(g, node)) {
        return;
    }
    for (int i = 0; i < g->rules.n_probes; i++) {
        if (g->rules.probe[i].role == GROUP_ROLE_LOGIN && n->health.probe[i].status == GROUP_FAIL) {
            n->contact.returned_ms = g->now_ms;
            node_handle_return(g, fx, node);
        }
    }
}

/* The controller's network may be back before any server has counted as silent. */
static void handle_uplink_return(struct group *g, struct group_effects *fx, int node)
{
    if (node == g->owner && !group_is_silent(g, node)) {
        g->node[node].contact.returned_ms = g->now_ms;
        node_handle_return(g, fx, node);
    }
}

static bool has_word_since(const struct group *g, const struct group_node *n, int64_t since_ms)
{
    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *health = &n->health.probe[i];

        if (g->rules.probe[i].response_timeout_ms > 0 && group_reply_is_witnessed(health->reply) &&
            health->passed_ms > since_ms) {
            return true;
        }
    }
    return false;
}

/* Keeps another node's word until the probes have failed for that node too. */
static void track_witness(struct group *g, struct group_effects *fx, const struct group_event *ev)
{
    struct group_node *n = &g->node[ev->u.observed.node];
    const struct group_health *health = &n->health.probe[ev->u.observed.probe];
    int earlier_failures = health->last == GROUP_FAIL ? health->run : 0;

    if (group_reply_is_witnessed(ev->u.observed.reply)) {
        n->contact.heard_ms = g->now_ms;
        if (n->contact.witnessed_ms == 0) {
            n->contact.witnessed_ms = g->now_ms;
            handle_return(g, fx, ev->u.observed.node);
        }
    } else if (
        ev->u.observed.outcome == GROUP_FAIL &&
        earlier_failures + 1 == g->rules.probe[ev->u.observed.probe].fall &&
        !has_word_since(g, n, health->seen_ms)) {
        n->contact.witnessed_ms = 0;
    }
}

enum group_outcome silence_apply_probe(
    struct group *g, struct group_effects *fx, const struct group_event *ev)
{
    int node = ev->u.observed.node;
    const struct group_probe_rules *rules = &g->rules.probe[ev->u.observed.probe];
    const struct group_health *health = &g->node[node].health.probe[ev->u.observed.probe];
    struct group_contact *contact = &g->node[node].contact;
    enum group_outcome outcome = ev->u.observed.outcome;

    if (rules->role == GROUP_ROLE_HEARTBEAT) {
        if (outcome == GROUP_OK) {
            contact->drops_pings = false;
        } else if (health->status == GROUP_UNKNOWN || contact->drops_pings) {
            outcome = GROUP_UNKNOWN;
        }
        count_connection(g, node, &contact->ping, outcome, rules->fall);
    } else if (rules->role == GROUP_ROLE_LOGIN) {
        count_connection(g, node, &contact->login, outcome, rules->fall);
    } else if (rules->role == GROUP_ROLE_UPLINK) {
        if (outcome == GROUP_OK && health->status == GROUP_FAIL) {
            handle_uplink_return(g, fx, node);
        }
    } else if (
        is_direct_probe(rules) && outcome == GROUP_OK &&
        !group_reply_is_witnessed(ev->u.observed.reply)) {
        contact->witnessed_ms = 0;
        record_sign_of_life(contact, g->now_ms);
        if (is_pass_an_answer(g, node, rules)) {
            silence_record_answer(g, node, g->now_ms);
        }
    } else if (rules->response_timeout_ms > 0) {
        track_witness(g, fx, ev);
    }
    return outcome;
}

static enum group_answer judge_silence(const struct group *g, int node)
{
    const struct group_contact *contact = &g->node[node].contact;
    bool has_status = g->node[node].status.running != GROUP_UNSURE;
    int64_t asked_ms = contact->status.first_ms; /* 0 if no status check was missed */
    bool was_heard = contact->heard_ms > asked_ms || contact->server.denied_ms > asked_ms;

    if (contact->ping.is_lost) {
        return GROUP_YES;
    }
    if (has_status) {
        return contact->login.count > 0 ? GROUP_UNSURE : GROUP_NO;
    }
    if (contact->server.is_answering || silence_is_service_answering(g, node)) {
        return GROUP_NO;
    }
    if (contact->login.is_lost || contact->status.is_lost) {
        return GROUP_YES;
    }
    return contact->login.count > 0 || !was_heard ? GROUP_UNSURE : GROUP_NO;
}

void silence_update(struct group *g, struct group_effects *fx, int node)
{
    struct group_contact *contact = &g->node[node].contact;
    enum group_answer silent = judge_silence(g, node);
    bool has_changed = silent != contact->silent;
    bool is_unseen = silent == GROUP_YES || g->node[node].status.running == GROUP_UNSURE;

    if (has_changed) {
        handle_return(g, fx, node);
        contact->silent = silent;
        contact->since_ms = g->now_ms;
    }
    if (node == g->owner && (has_changed || is_unseen)) {
        node_update_health(g, node);
    }
}

void silence_track_all(struct group *g)
{
    bool is_any_silent = false;

    for (int i = 0; i < g->n_nodes; i++) {
        if (group_is_node_reachable(g, i)) {
            return;
        }
        is_any_silent |= group_is_silent(g, i);
    }
    if (is_any_silent) {
        g->all_silent_ms = g->now_ms;
    }
}

bool silence_awaits_return(const struct group *g)
{
    bool has_answer = false, lacks_status = false;

    if (g->all_silent_ms == 0 || g->now_ms >= g->all_silent_ms + GROUP_RETURN_MS) {
        return false;
    }
    for (int i = 0; i < g->n_nodes; i++) {
        has_answer |= group_is_node_reachable(g, i);
        lacks_status |= g->node[i].status.running == GROUP_UNSURE;
    }
    return has_answer && lacks_status;
}

bool group_is_silent(const struct group *group, int node)
{
    return group->node[node].contact.silent == GROUP_YES;
}

bool group_is_node_reachable(const struct group *group, int node)
{
    const struct group_node *n = &group->node[node];

    if (n->contact.silent == GROUP_UNSURE) {
        return n->status.running != GROUP_UNSURE;
    }
    return n->contact.silent == GROUP_NO;
}

/* Returns true if another node says that the group's service answers on `node`. A word that comes
 * long after the silence began may be about a rescued service, which has the floating address. */
static bool has_witness(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];
    bool is_late =
        !n->status.met || n->contact.witnessed_ms > n->contact.since_ms + GROUP_SILENT_MS;

    if (is_late && is_run_elsewhere(g, node)) {
        return false;
    }
    return n->contact.witnessed_ms != 0 && node == g->owner && n->status.running != GROUP_NO;
}

bool group_is_witnessed(const struct group *group, int node)
{
    const struct group_node *n = &group->node[node];

    if (node != group->owner || group_node_is_clear(n) || group_is_node_reachable(group, node)) {
        return false;
    }
    if (has_witness(group, node)) {
        return true;
    }
    return n->contact.server.witnessed_ms != 0 && serving_judge_health(group, node) != GROUP_NO;
}

/* Returns true if the group's service gives a standby a real answer at the floating address. */
static bool answers_clients(const struct group *g, int node)
{
    for (int i = 0; i < g->rules.n_probes; i++) {
        const struct group_health *health = &g->node[node].health.probe[i];

        if (g->rules.probe[i].response_timeout_ms > 0 &&
            health->passed_reply == GROUP_REPLY_SERVES_CLIENTS && health->status != GROUP_FAIL) {
            return serving_judge_health(g, node) != GROUP_NO;
        }
    }
    return false;
}

bool group_is_spared(const struct group *group, int node)
{
    if (!group_is_witnessed(group, node)) {
        return false;
    }
    if (group->rules.n_fences == 0 || answers_clients(group, node)) {
        return true;
    }
    /* A fence would end the other group's service too. */
    return group->node[node].contact.server.answers_clients &&
           serving_judge_health(group, node) != GROUP_NO;
}

void silence_explain(const struct group *g, int node, char why[GROUP_TEXT_MAX])
{
    const struct group_node *n = &g->node[node];

    if (n->contact.ping.is_off) {
        text_copy(why, GROUP_TEXT_MAX, "the server is silent: its fence says that it is off");
    } else if (n->contact.ping.is_lost) {
        text_copy(why, GROUP_TEXT_MAX, "the server is silent: it does not answer pings");
    } else if (n->contact.login.is_lost) {
        /* The status may still show a refusal that the transport repeats from memory. */
        text_copy(why, GROUP_TEXT_MAX, "the server is silent: its login gets no connection");
    } else {
        effects_format_text(
            why, GROUP_TEXT_MAX, "the server is silent: no status for more than %d s: %s",
            HUNG_MS / 1000, n->status.why);
    }
}

/* Returns true if the group is paused, and its service still answers on the node. A service without
 * a port answers as long as its server does. */
static bool is_paused_on(const struct group *g, int node)
{
    const struct group_node *n = &g->node[node];

    if (g->wanted != GROUP_WANT_PAUSED) {
        return false;
    }
    if (n->status.running == GROUP_YES && n->contact.silent == GROUP_NO) {
        return true;
    }
    if (group_node_is_clear(n) || n->status.running == GROUP_NO) {
        return false;
    }
    return silence_is_service_answering(g, node) || has_witness(g, node) ||
           serving_is_presumed(g, node);
}

void group_get_answers(const struct group *group, int node, struct group_answers *answers)
{
    const struct group_node *n = &group->node[node];
    bool has_login = n->status.running != GROUP_UNSURE && n->contact.silent == GROUP_NO;

    *answers = (struct group_answers){
        .answered_ms = n->contact.answered_ms,
        .denied_ms = n->contact.server.denied_ms,
        .is_answering = has_login || silence_is_service_answering(group, node),
    };
    if (has_witness(group, node)) {
        answers->witnessed_ms = n->contact.witnessed_ms;
        answers->answers_clients = answers_clients(group, node);
    }
    if (is_paused_on(group, node)) {
        SET_TEXT(answers->paused, group->name);
    }
}

void group_merge_answers(struct group_answers *into, const struct group_answers *other)
{
    if (other->answered_ms > into->answered_ms) {
        into->answered_ms = other->answered_ms;
    }
    if (other->denied_ms > into->denied_ms) {
        into->denied_ms = other->denied_ms;
    }
    if (other->witnessed_ms > into->witnessed_ms) {
        into->witnessed_ms = other->witnessed_ms;
    }
    into->is_answering |= other->is_answering;
    into->answers_clients |= other->answers_clients;
    if (other->paused[0] != '\0') {
        SET_TEXT(into->paused, other->paused);
    }
}

const char *group_find_paused_neighbour(const struct group *group, int node)
{
    const struct group_answers *server = &group->node[node].contact.server;
    /* With a heartbeat, this group notices a dead server before the paused one does. */
    bool is_outdated =
        group_is_silent(group, node) && server->witnessed_ms == 0 && !has_witness(group, node);

    if (server->paused[0] == '\0' || is_outdated || group->rules.n_fences == 0) {
        return NULL;
    }
    return server->paused;
}
