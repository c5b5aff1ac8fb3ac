/* Follows the world and Baton's actions, and calls the checks. */
#include "base/memory.h"
#include "base/text.h"
#include "internal.h"

#include <stdlib.h>
#include <string.h>

#define START_TIMEOUT_MS 302000    /* of a resource without a configured one */
#define MARGIN_MS        2000      /* by which a unit's own timeout comes before Baton's */
#define STOP_TIMEOUT_MS  MINUTE_MS /* of a unit that reports none, as the simulator's do */

void promise_break(struct promise *p, enum promise_kind kind, const char *clause, ...)
{
    static const char *const verdicts[] = {
        [PROMISE_NEVER_NONE] = "\"never none\" is broken",
        [PROMISE_NEVER_TWO] = "\"never two\" is broken",
        [PROMISE_DATA] = "\"never without its data\" is broken",
        [PROMISE_NO_HARM] = "\"no harm\" is broken",
        [PROMISE_TRUTH] = "Baton does not report the truth",
    };
    struct text_buffer out = {p->result.text, sizeof p->result.text, 0};
    char how[GROUP_TEXT_MAX];

    if (p->result.clause != NULL) {
        return;
    }
    TEXT_FORMAT_ARGUMENTS(how, sizeof how, clause);
    p->result.clause = clause;
    p->result.kind = kind;
    text_append(&out, "%s at %lld s: %s", verdicts[kind], (long long)p->sim->now_ms / 1000, how);
}

const struct promise_result *promise_get_result(const struct promise *p)
{
    return &p->result;
}

bool promise_is_service_owed(const struct promise *p)
{
    return p->owed.holds;
}

/* ---- The configuration ---- */

struct promise *promise_new(const struct sim *sim, bool needs_approval)
{
    struct promise *p = memory_calloc(1, sizeof *p);

    p->sim = sim;
    p->needs_approval = needs_approval;
    p->cost.cause = PROMISE_CAUSES;
    p->status.owner = p->failed_node = GROUP_NOBODY;
    return p;
}

bool promise_is_restart(const struct promise *p, int remediation)
{
    const struct group_remediation_rules *rules = &p->policy.rules.remediation[remediation];

    return !rules->on_any && strcmp(rules->action.name, "restart in place") == 0;
}

static bool tests_service(const struct promise *p, int probe)
{
    const struct group_probe_rules *rules = &p->policy.rules.probe[probe];

    return rules->own || rules->needed || rules->role == GROUP_ROLE_NONE;
}

static int64_t get_start_timeout_ms(const struct promise *p, int resource)
{
    int64_t ms = p->policy.rules.resource[resource].start_timeout_ms;

    return ms > 0 ? ms : START_TIMEOUT_MS;
}

bool promise_may_lift(const struct promise *p, enum hold_name name)
{
    uint64_t changed = p->policy.rules.dropped_holds | p->policy.replaced_holds;
    int64_t since_ms = sim_max_ms(p->served.since_ms, p->moved_ms);

    return (changed >> name & 1) != 0 ||
           (!p->served.holds && p->sim->now_ms - since_ms >= p->policy.hold_ms[name]);
}

/* A probe whose command an edit has changed is a new one, and has never passed. */
static void forget_edited_probes(struct promise *p, const struct policy_table *table)
{
    for (int i = 0; i < table->rules.n_probes; i++) {
        const char *query = world_request_query(&table->probe[i].request);
        uint64_t hash = query != nullptr ? text_hash(TEXT_HASH, query) : 0;
        uint32_t kept = hash == p->query_hash[i] ? UINT32_MAX : ~(UINT32_C(1) << i);

        p->query_hash[i] = hash;
        p->passed_probes &= kept;
        for (int node = 0; node < p->sim->n_nodes; node++) {
            p->node[node].outage_probes &= kept;
        }
    }
}

void promise_set_policy(struct promise *p, const struct policy_table *table)
{
    const struct group_rules *rules = &table->rules;

    for (int i = 0; i < p->sim->n_nodes; i++) {
        p->node[i].is_clear &= rules->n_resources <= p->policy.rules.n_resources;
        p->node[i].failed_probes = p->node[i].last_failed = p->node[i].left_for = 0;
        memset(p->node[i].attempts, 0, sizeof p->node[i].attempts);
    }
    if (memcmp(rules->resource, p->policy.rules.resource, sizeof rules->resource) != 0) {
        p->passed_probes = 0;
    }
    forget_edited_probes(p, table);
    p->policy = *table;
    p->notice_ms = MINUTE_MS;
    p->start_ms = 0;
    p->shortest_start_ms = START_TIMEOUT_MS;
    period_set(p, &p->running, false);
    for (int i = 0; i < rules->n_probes; i++) {
        if (tests_service(p, i) && !rules->probe[i].seldom) {
            p->notice_ms =
                sim_max_ms(p->notice_ms, (rules->probe[i].fall + 1) * table->probe[i].every_ms);
        }
    }
    for (int i = 0; i < group_count_judged(rules); i++) {
        int64_t ms = get_start_timeout_ms(p, i);

        p->start_ms = sim_max_ms(p->start_ms, ms);
        if (!rules->resource[i].address && ms < p->shortest_start_ms) {
            p->shortest_start_ms = ms;
        }
    }
}

/* ---- What happens ---- */

void promise_note_command(struct promise *p, enum group_command command, bool is_forced)
{
    p->change_ms = p->sim->now_ms;
    switch (command) {
    case GROUP_CMD_FAILOVER:
    case GROUP_CMD_FAILBACK:
    case GROUP_CMD_MAINTENANCE:
    case GROUP_CMD_DRILL:
    case GROUP_CMD_FENCE_DRILL:
    case GROUP_CMD_STOP:
    case GROUP_CMD_START:
    case GROUP_CMD_RESTART:
        p->command_ms = p->sim->now_ms;
        p->is_forced = is_forced || command == GROUP_CMD_FENCE_DRILL;
        break;
    case GROUP_CMD_RESUME: /* The operator asks for new tries. */
        p->overload.count = 0;
        break;
    default:
        break;
    }
}

bool promise_is_ordered(const struct promise *p, const struct promise_move *move)
{
    int64_t due_ms = p->command_ms + policy_max_move_ms(&p->policy);

    return move->by_operator && p->command_ms > 0 && (p->stopped.holds || move->began_ms < due_ms);
}

void promise_note_trace(struct promise *p, const struct sim_trace *trace)
{
    if (trace->kind == SIM_TRACE_SELF_FENCED) {
        no_harm_check_reset(p, trace->node);
    } else if (trace->kind == SIM_TRACE_FAULT) {
        if (trace->fault->kind == SIM_RESCUE) {
            p->node[trace->node].is_rescued = true;
            p->command_ms = 0; /* The rescue is a person's later word. */
        } else if (trace->fault->kind == SIM_ROLL_BACK_STORE) {
            p->is_rolled_back = true;
        }
    }
}

/* A probe of the nodes does not count if it fails on all of them, of which there must be several.
 */
static bool fails_everywhere(const struct promise *p, int probe)
{
    int count = 0;

    for (int i = 0; i < p->sim->n_nodes; i++) {
        if (p->node[i].silent.holds) {
            continue;
        }
        if (p->node[i].reachable.holds && (p->node[i].failed_probes >> probe & 1) == 0) {
            return false;
        }
        count++;
    }
    return count > 1;
}

bool promise_has_answer_probe(const struct promise *p)
{
    for (int i = 0; i < p->policy.rules.n_probes; i++) {
        const struct group_probe_rules *rules = &p->policy.rules.probe[i];

        if (rules->own && p->policy.probe[i].confirmable && !rules->only_connects) {
            return true;
        }
    }
    return false;
}

/* No harm 11: a slow disk is no cause. Baton can tell it from a hung one if a write completes in
 * time, or if the service answers. A service may answer without its share, so that does not do. */
static bool is_only_slow(const struct promise *p, int node, enum group_probe_role role)
{
    const struct sim_node *at = &p->sim->node[node];
    bool answers = node == p->status.owner && p->served.holds && promise_has_answer_probe(p);

    if (role == GROUP_ROLE_SHARE && p->node[node].can.has_share) {
        return at->share_write_ms > 0 && at->share_write_ms < SLOW_WRITE_MS;
    }
    if (role == GROUP_ROLE_DISK && !at->disk_full) {
        return at->disk_write_ms > 0 && (at->disk_write_ms < SLOW_WRITE_MS || answers);
    }
    return false;
}

void promise_note_probe(
    struct promise *p, int node, int probe, enum group_outcome outcome, int64_t took_ms)
{
    const struct group_probe_rules *rules = &p->policy.rules.probe[probe];
    struct promise_node *n = &p->node[node];
    int64_t sent_ms = p->sim->now_ms - took_ms;
    uint32_t bit = UINT32_C(1) << probe;
    /* Work on the service explains no write that takes too long. */
    bool is_slow_disk = rules->role == GROUP_ROLE_DISK && p->sim->node[node].disk_write_ms > 0;
    bool is_due_to_work = has_occurred(n->worked_on, sent_ms) && !is_slow_disk;
    bool counts = outcome == GROUP_FAIL && !p->policy.probe[probe].warn_only &&
                  rules->role != GROUP_ROLE_UPLINK && !is_due_to_work &&
                  !has_occurred(n->hidden, sent_ms) && !is_only_slow(p, node, rules->role);

    n->last_failed = counts ? n->last_failed | bit : n->last_failed & ~bit;
    n->failures[probe] +=
        rules->response_timeout_ms > 0 && took_ms >= rules->response_timeout_ms ? rules->fall : 1;
    if (outcome == GROUP_OK) {
        n->failures[probe] = 0;
        p->passed_probes |= bit;
        n->failed_probes &= ~bit;
        n->is_unrepaired &= n->uncured_probes != bit;
        n->uncured_probes &= ~bit;
    }
    if (!counts || !has_lasted(p, n->reachable, took_ms + 1)) {
        return;
    }
    if ((n->failed_probes & bit) == 0) {
        n->left_for = 0;
    }
    n->failed_probes |= bit;
    n->outage_probes |= bit & p->passed_probes;
}

static bool has_failed_probe(const struct promise *p, uint32_t failed, bool by_any_probe)
{
    if (p->status.own_health == GROUP_YES) {
        return false; /* The policy overrules the probes. */
    }
    for (uint32_t left = failed; left != 0; left &= left - 1) {
        int i = __builtin_ctz(left);
        const struct group_probe_rules *rules = &p->policy.rules.probe[i];

        if (rules->own || rules->needed) {
            return true;
        }
        if (by_any_probe && tests_service(p, i) && !fails_everywhere(p, i)) {
            return true;
        }
    }
    return false;
}

static void forget_role_probes(struct promise *p, int node)
{
    for (int i = 0; i < p->policy.rules.n_probes; i++) {
        if (p->policy.rules.probe[i].on ==
            (node == p->status.owner ? GROUP_ON_OTHERS : GROUP_ON_OWNER)) {
            p->node[node].failed_probes &= ~(UINT32_C(1) << i);
            p->node[node].last_failed &= ~(UINT32_C(1) << i);
        }
    }
}

static bool fails_vital_probe(const struct promise *p, int node)
{
    for (uint32_t left = p->node[node].failed_probes; left != 0; left &= left - 1) {
        if (group_probe_is_vital(&p->policy.rules.probe[__builtin_ctz(left)])) {
            return true;
        }
    }
    return false;
}

static bool is_same_ability(const struct ability *a, const struct ability *b)
{
    return a->can_start == b->can_start && a->can_stop == b->can_stop &&
           a->is_reachable == b->is_reachable && a->has_share == b->has_share;
}

/* Returns for how long the condition table waits for somebody's work on the service. */
static int64_t get_patience_ms(const struct promise *p, const struct ability *can)
{
    if (can->is_upgraded) {
        return p->policy.rules.upgrade_wait_ms;
    }
    return can->is_stopping ? STOP_TIMEOUT_MS : p->shortest_start_ms - MARGIN_MS;
}

static void update_node(struct promise *p, int node)
{
    struct promise_node *n = &p->node[node];
    bool was_healthy = has_lasted(p, n->healthy, 3 * p->notice_ms);
    const struct ability before = n->can;

    n->can = ability_assess(p->sim, node);
    if (!is_same_ability(&before, &n->can)) {
        p->change_ms = p->sim->now_ms;
    }

    bool has_contact = n->can.is_reachable && p->running.holds;
    bool is_sound = n->can.is_reachable && n->can.can_start && n->can.has_services;
    /* Windows shows no sessions, so a full service is one that turns new clients away. */
    bool seems_hung = p->sim->node[node].system == SIM_WINDOWS && sim_is_service_full(p->sim, node);
    bool has_defect = n->can.has_defect || n->can.lacks_gateway || seems_hung;
    bool is_rejected =
        node == p->status.owner && (p->status.own_health == GROUP_NO || n->can.fails_probe);

    forget_role_probes(p, node);
    n->outage_probes &= p->sim->count.client ? 0 : n->failed_probes;
    period_set(p, &n->reachable, n->can.is_reachable);
    period_set(p, &n->silent, n->can.is_silent);
    period_set(p, &n->frozen, p->sim->node[node].hung || p->sim->node[node].disk_hangs);
    period_set(p, &n->instance, n->can.has_instance);
    period_set(p, &n->job, n->can.has_job);
    period_set(p, &n->worked_on, n->can.is_worked_on);
    period_set(p, &n->overdue, has_lasted(p, n->worked_on, get_patience_ms(p, &n->can)));
    period_set(p, &n->unfit, fails_vital_probe(p, node));
    period_set(p, &n->isolated, p->sim->node[node].hung || (!n->can.has_share && !has_contact));
    period_set(p, &n->hidden, p->sim->node[node].hides_ports);
    period_set(p, &n->rejects, p->sim->node[node].blocks_login);
    period_set(p, &n->unready, n->can.fails_check);
    period_set(p, &n->faulty, has_defect || n->failed_probes != 0 || is_rejected);
    period_set(p, &n->healthy, is_sound && n->failed_probes == 0);
    period_set(p, &n->lost, n->can.is_silent || (!n->can.has_share && n->failed_probes != 0));
    period_set(
        p, &n->flaky,
        !n->can.is_silent &&
            !ability_is_link_clean(p->sim, p->sim->controller_place, SIM_NODE + node));
    if (has_lasted(p, n->reachable, ANSWER_MS)) {
        n->answered_ms = p->sim->now_ms;
    }
    if (n->reachable.holds) {
        const struct promise_step *step = &p->status.step;
        bool is_started = step->id != 0 && step->kind == GROUP_STEP_START && step->node == node;

        n->was_incomplete = n->can.shows_defect || n->can.has_job || is_started;
    }
    n->has_hung_watcher = p->sim->node[node].watcher.hung_ms != 0;
    n->is_rescued &= n->can.has_instance;
    n->owes_message |= was_healthy;
}

/* With `by_any_check`, also checks count whose failure may leave clients unaffected, as far as
 * Baton knows: the policy's own probes, and the status of a resource without a port. */
static bool is_outage_visible(const struct promise *p, bool by_any_check)
{
    int owner = p->status.owner;

    if (!p->running.holds || p->served.holds) {
        return false;
    }
    for (int i = 0; i < p->sim->n_nodes; i++) {
        if (i != owner && sim_is_node_serving(p->sim, i)) {
            return false; /* The service is probed only on the owner. */
        }
    }
    if (owner == GROUP_NOBODY) {
        return true;
    }

    const struct promise_node *n = &p->node[owner];
    const struct sim_node *server = &p->sim->node[owner];
    bool has_open_port = n->can.accepts || n->can.hangs;
    bool has_failed_status = n->can.shows_defect && (by_any_check || !has_open_port);

    if (!server->on || server->hung || p->sim->unplugged[SIM_NODE + owner]) {
        return n->silent.holds;
    }
    if (!n->reachable.holds) { /* Its login or its link fails, so only the probes can tell. */
        uint32_t failed = n->last_failed & p->passed_probes;

        return by_any_check && (n->silent.holds || has_failed_probe(p, failed, false));
    }
    return has_failed_status || server->lacks_carrier ||
           has_failed_probe(p, n->outage_probes, by_any_check);
}

/* The services that run on all nodes are requirements only if more than addresses move. */
static bool lacks_requirement(const struct promise *p, int node)
{
    for (int i = 0; i < group_count_essential(&p->policy.rules); i++) {
        if (!p->policy.rules.resource[i].address && !p->node[node].can.has_services) {
            return true;
        }
    }
    return !p->node[node].can.has_share;
}

/* Returns the owner if its fault ends a calm time, otherwise GROUP_NOBODY. An outage that follows
 * other trouble continues the incident of that. */
static int find_failed_owner(const struct promise *p)
{
    int owner = p->status.owner;
    bool was_calm =
        p->shown.calm_ms == p->shown.report_ms && has_lasted(p, p->served, p->notice_ms);

    if (owner == GROUP_NOBODY || !was_calm || p->status.move.kind != GROUP_MOVE_NONE) {
        return GROUP_NOBODY;
    }
    return p->node[owner].can.has_defect || p->node[owner].silent.holds ? owner : GROUP_NOBODY;
}

static void update_group(struct promise *p)
{
    int silent = 0, lacking = 0;

    for (int i = 0; i < p->sim->n_nodes; i++) {
        silent += p->node[i].silent.holds;
        lacking += !p->node[i].silent.holds && lacks_requirement(p, i);
    }
    if (p->served.holds && !p->sim->count.client) {
        p->failed_node = find_failed_owner(p);
    }
    period_set(p, &p->all_silent, silent == p->sim->n_nodes && p->running.holds);
    period_set(p, &p->no_share, lacking > 1 && lacking + silent == p->sim->n_nodes);
    period_set(p, &p->stopped, p->status.wanted == GROUP_WANT_STOPPED);
    period_set(p, &p->served, p->sim->count.client);
    period_set(p, &p->down, is_outage_visible(p, true));
    period_set(p, &p->proven, is_outage_visible(p, false));
}

/* True if a probe of the node fails in this outage, other than one that a standby shares with all.
 */
static bool has_own_outage_probe(const struct promise *p, int node)
{
    for (uint32_t left = p->node[node].outage_probes; left != 0; left &= left - 1) {
        int i = __builtin_ctz(left);

        if (node == p->status.owner || p->policy.rules.probe[i].own || !fails_everywhere(p, i)) {
            return true;
        }
    }
    return false;
}

/* An outage ends when the service has worked for a minute, and its required services work. */
static void update_attempts(struct promise *p, int node)
{
    struct promise_node *n = &p->node[node];
    bool is_owner = node == p->status.owner;
    bool has_other_failure = n->can.failed != n->failed_resource && p->status.step.id == 0;
    bool is_owner_sound =
        p->status.owner == GROUP_NOBODY || p->node[p->status.owner].can.has_services;

    period_set(p, &n->failing, is_owner && p->down.holds && n->reachable.holds);
    if (p->served.holds || p->status.wanted != GROUP_WANT_RUNNING) {
        memset(n->attempts, 0, sizeof n->attempts);
        n->failed_resource = -1;
    }
    if (!p->down.holds && p->status.step.id == 0) {
        memset(n->attempts, 0, sizeof n->attempts); /* They have cured all that a check can see. */
    }
    if (n->can.can_start || !p->sim->node[node].on || (is_owner && has_other_failure)) {
        n->failed_resource = -1;
    }
    if (is_owner) {
        n->had_two_faults |= p->sim->node[node].shuts_down;
        n->is_tried = true;
        n->has_failed = !p->served.holds || (n->has_failed && p->status.step.id != 0);
    } else if (has_lasted(p, p->served, MINUTE_MS) && is_owner_sound) {
        n->is_tried = false;
    }

    bool is_probed = is_owner ? !n->can.shows_defect : p->policy.rules.n_required > 0;

    if ((is_owner && !n->can.has_defect) || (is_probed && !has_own_outage_probe(p, node))) {
        n->is_unrepaired = false;
    }
    if (!is_owner && n->can.up_ms > n->failing.since_ms && n->outage_probes == 0) {
        n->failed_resource = -1; /* The restart of a required service has cured the check. */
    }
}

/* A start counts as failed only if the service stays for long enough to fail a check. */
static void forget_unseen_failure(struct promise *p, int node)
{
    struct promise_node *n = &p->node[node];

    if (n->failing.holds && !has_lasted(p, n->failing, p->notice_ms)) {
        n->is_unrepaired = false;
        n->failed_resource = -1;
    }
}

static void begin_move(struct promise *p, const struct promise_move *move)
{
    struct promise_node *n = &p->node[move->target];
    bool is_ordered = promise_is_ordered(p, move);

    if (is_ordered || move->kind == GROUP_MOVE_FAILBACK || move->kind == GROUP_MOVE_MANUAL) {
        p->failed_node = GROUP_NOBODY; /* The history may give the move as the cause. */
    }
    no_harm_check_move(p, move);
    if (is_ordered) {
        if (move->from != GROUP_NOBODY) {
            forget_unseen_failure(p, move->from);
        }
        return;
    }
    never_none_check_move(p, move);
    overload_note_move(p, move);
    if (move->kind != GROUP_MOVE_EVICT && p->down.holds) {
        n->attempts[move->kind == GROUP_MOVE_REMEDIATION ? move->remediation : ATTEMPT_START]++;
    }
}

/* Notes a start or restart that has failed, with nothing else in its way. */
static void end_move(struct promise *p, const struct promise_move *move)
{
    struct promise_node *n = &p->node[move->target];
    bool is_undisturbed = p->change_ms < move->began_ms && p->running.since_ms < move->began_ms &&
                          p->status.wanted == GROUP_WANT_RUNNING &&
                          ability_can_lead(p->sim, p->sim->controller_place);
    bool has_started = move->kind != GROUP_MOVE_EVICT && (move->kind != GROUP_MOVE_REMEDIATION ||
                                                          promise_is_restart(p, move->remediation));

    if (p->sim->node[move->target].shuts_down || n->unfit.holds || n->can.is_upgraded) {
        return; /* The service is not at fault. */
    }
    if (has_started && is_undisturbed && n->failing.holds && n->can.can_stop && n->can.has_share &&
        !n->can.can_start) {
        n->is_unrepaired = true;
        n->uncured_probes = n->can.shows_defect ? 0 : n->outage_probes;
        n->had_two_faults = n->can.fails_probe;
        n->has_failed_status = n->can.shows_defect;
        n->has_looped =
            n->can.failed >= 0 && p->sim->node[move->target].resource[n->can.failed].loops;
        n->failed_resource = n->can.hangs ? -1 : n->can.failed;
    }
}

/* Notes a start that has run into its timeout, or whose command was lost on a frozen server. */
static void end_step(struct promise *p, const struct promise_step *step)
{
    int64_t took_ms = p->sim->now_ms - step->began_ms;

    if (step->kind == GROUP_STEP_START && p->doubled_ms < GROUP_DAY_MS &&
        took_ms >= get_start_timeout_ms(p, step->action) - MARGIN_MS) {
        p->doubled_ms = 2 * sim_max_ms(p->doubled_ms, took_ms);
    }
    if (step->kind == GROUP_STEP_START &&
        has_occurred(p->node[step->node].frozen, step->began_ms)) {
        p->node[step->node].lost_start_ms = p->sim->now_ms;
    }
}

void promise_observe(struct promise *p, const struct promise_status *status)
{
    const struct promise_status before = p->status;

    period_set(p, &p->running, status->has_controller);
    period_set(p, &p->unclaimed, status->has_member && !status->has_controller);
    period_set(
        p, &p->able, status->has_controller && ability_can_lead(p->sim, p->sim->controller_place));
    if (status->has_controller) {
        int64_t ahead_ms = status->wall_ms - p->sim->now_ms;

        p->shown.skew_ms += llabs(ahead_ms - p->ahead_ms);
        p->ahead_ms = ahead_ms;
        p->status = *status;
    }
    if (p->status.owner != before.owner) {
        p->owner_ms = p->sim->now_ms;
    }
    for (int i = 0; i < p->sim->n_nodes; i++) {
        update_node(p, i);
    }
    update_group(p);
    period_set(p, &p->outside, !ability_is_link_clean(p->sim, SIM_CONTROLLER, SIM_CLIENT));
    for (int i = 0; i < p->sim->n_nodes; i++) {
        update_attempts(p, i);
    }
    orders_update(p);
    takeover_update(p);
    no_harm_update(p);
    data_update(p);
    if (!status->has_controller) {
        never_none_check_pool(p);
        cost_update(p, PROMISE_CAUSES);
        return;
    }

    bool is_other_move = status->move.id != before.move.id || status->move.kind != before.move.kind;

    if (is_other_move && before.move.kind != GROUP_MOVE_NONE) {
        end_move(p, &before.move);
    }
    if (is_other_move && status->move.kind != GROUP_MOVE_NONE) {
        begin_move(p, &status->move);
    }
    if (before.step.id != 0 && status->step.id != before.step.id) {
        end_step(p, &before.step);
    }
    if (status->step.id != 0 && status->step.id != before.step.id) {
        data_check_step(p, &status->step);
        no_harm_check_step(p, &status->step);
    }
    never_none_check_second(p);
    cost_update(p, never_none_check(p));
}
