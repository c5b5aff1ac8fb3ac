/* C functions with which the runtime reports evidence to the engine, and learns what is going on.
 */
#include "base/memory.h"
#include "base/names.h"
#include "base/text.h"
#include "engine/policy/host.h"

#include <lauxlib.h>
#include <string.h>

#define NOTE_VALID_MS 1000

/* Implements operation_on(node): pushes the operation in progress on the node ("start", "fence" and
 * so on) or nil, whether the operation is a fence drill, whether it is an operator's stop or
 * restart, whether an operator has forced the move, and whether a restart leaves a later service
 * running. [-0, +5] MAY_THROW */
static int operation_on(lua_State *L)
{
    const struct group_operation *operation = &host_get_policy(L)->group->operation;

    memo_record_read(host_get_policy(L), READ_OPERATION, 0, 0);
    lua_pushstring(
        L, operation->row != NULL && operation->node == view_to_node(L, 1)
               ? decision_operation_name(operation->row->operation)
               : NULL);
    lua_pushboolean(L, operation->row != NULL && (operation->row->needs & DECISION_DRILL) != 0);
    lua_pushboolean(L, operation->row != NULL && (operation->row->needs & DECISION_ORDERED) != 0);
    lua_pushboolean(L, host_get_policy(L)->group->intent.forced);
    lua_pushboolean(
        L, operation->row != NULL &&
               memchr(operation->restart, GROUP_RESTART_SPARED, sizeof operation->restart) != NULL);
    return 5;
}

static int check_node(lua_State *L, int index)
{
    int node = view_to_node(L, index);

    luaL_argcheck(L, node != GROUP_NOBODY, index, "not a node");
    return node;
}

/* Converts an argument, in seconds from now, to a time. Lint's dry runs and 0 s give 0. */
static int64_t check_end_ms(lua_State *L, int index)
{
    const struct policy *policy = host_get_policy(L);
    lua_Number seconds = luaL_checknumber(L, index);

    return policy->start_record != NULL && seconds > 0
               ? world_now_ms(policy->world) + (int64_t)(seconds * 1000)
               : 0;
}

/* Implements report_sighting(node, seconds): a status check has seen a resource, and ends within
 * that time. [-0, +0] MAY_THROW */
static int report_sighting(lua_State *L)
{
    int node = check_node(L, 1);

    host_get_policy(L)->sighted_ms[node] = check_end_ms(L, 2);
    return 0;
}

/* Implements report_recovery(seconds): the time that the service gets to recover from an outage of
 * a requirement. [-0, +0] MAY_THROW */
static int report_recovery(lua_State *L)
{
    host_get_policy(L)->recovery_ms = check_end_ms(L, 1);
    return 0;
}

/* Implements report_shutdown(node, boot): the node has noted on the share that it ended this boot
 * with all resources stopped. [-0, +0] MAY_THROW */
static int report_shutdown(lua_State *L)
{
    struct policy *policy = host_get_policy(L);
    int node = check_node(L, 1);

    text_copy(policy->shutdown_boot, sizeof policy->shutdown_boot, luaL_checkstring(L, 2));
    policy->shutdown_node = node;
    policy->shutdown_ms = world_now_ms(policy->world);
    return 0;
}

/* Implements set_data_finding(node's number or 0, text). [-0, +0] MAY_THROW */
static int set_data_finding(lua_State *L)
{
    lua_Integer number = luaL_checkinteger(L, 1);
    char *finding;

    luaL_argcheck(L, number >= 0 && number <= GROUP_NODES_MAX, 1, "no such node");
    finding = host_get_policy(L)->data_finding[number];
    text_copy(finding, GROUP_TEXT_MAX, luaL_checkstring(L, 2));
    text_repair_utf8(finding);
    return 0;
}

const char *policy_data_finding(const struct policy *policy, int node)
{
    return policy->data_finding[node == GROUP_NOBODY ? 0 : 1 + node];
}

static void copy_text(lua_State *L, int index, char text[GROUP_TEXT_MAX])
{
    text_copy(text, GROUP_TEXT_MAX, luaL_optstring(L, index, ""));
    text_repair_utf8(text);
    text_replace_controls(text, "");
}

/* Implements set_mail_queue(node, needs_drain, count, blocked, seen_at, is_shared, is_stopped,
 * was_active, directory, reason); see struct policy_mail_queue. [-0, +0] MAY_THROW */
static int set_mail_queue(lua_State *L)
{
    struct policy *policy = host_get_policy(L);
    int node = check_node(L, 1);
    struct policy_mail_queue queue = {
        .needs_drain = lua_toboolean(L, 2),
        .count = luaL_optinteger(L, 3, -1),
        .blocked = luaL_optinteger(L, 4, 0),
        .seen_wall_ms = luaL_optinteger(L, 5, 0) * 1000,
        .is_shared = lua_toboolean(L, 6),
        .is_stopped = lua_toboolean(L, 7),
        .was_active = lua_toboolean(L, 8)};

    copy_text(L, 9, queue.directory);
    copy_text(L, 10, queue.reason);
    if (policy->mail_queue == NULL) {
        policy->mail_queue = memory_calloc((size_t)policy->site->n_nodes, sizeof queue);
    }
    policy->mail_queue[node] = queue;
    return 0;
}

const struct policy_mail_queue *policy_get_mail_queue(const struct policy *policy, int node)
{
    return policy->mail_queue != NULL ? &policy->mail_queue[node] : NULL;
}

void policy_add_evidence(const struct policy *policy, struct group_event *event)
{
    event->recovery_ms = policy->recovery_ms;
    if (policy->shutdown_boot[0] != '\0' && event->now_ms - policy->shutdown_ms < NOTE_VALID_MS) {
        event->shutdown_node = policy->shutdown_node;
        event->shutdown_boot = policy->shutdown_boot;
    }
    for (int i = 0; i < policy->site->n_nodes; i++) {
        bool has_finding = policy_data_finding(policy, GROUP_NOBODY)[0] != '\0' ||
                           policy_data_finding(policy, i)[0] != '\0';

        event->sightings |= (unsigned)(event->now_ms < policy->sighted_ms[i]) << i;
        event->local_data |= (unsigned)has_finding << i;
        if (policy->mail_queue != NULL && policy->mail_queue[i].needs_drain) {
            event->local_mail |= 1u << i;
        }
    }
}

const char *const policy_node_hook_names[] = {"on_gain", "on_loss", "on_standby", NULL};

static struct policy_node_hook *check_node_hook(lua_State *L)
{
    int node = check_node(L, 1), hook = luaL_checkoption(L, 2, NULL, policy_node_hook_names);

    return &host_get_policy(L)->node_hook[node][hook];
}

/* Implements report_hook(node, name, error): the error is nil unless the hook has failed.
 * [-0, +0] MAY_THROW */
static int report_hook(lua_State *L)
{
    struct policy_node_hook *hook = check_node_hook(L);
    const char *error = luaL_optstring(L, 3, NULL);

    memory_free(hook->error);
    *hook = (struct policy_node_hook){0};
    memory_replace_string(&hook->error, error);
    return 0;
}

/* Implements take_hook_retry(node, name): pushes true once for each request. [-0, +1] MAY_THROW */
static int take_hook_retry(lua_State *L)
{
    struct policy_node_hook *hook = check_node_hook(L);

    lua_pushboolean(L, hook->is_requested && !hook->is_sent);
    hook->is_sent = hook->is_requested;
    return 1;
}

const struct policy_node_hook *policy_get_node_hook(const struct policy *policy, int node, int hook)
{
    return &policy->node_hook[node][hook];
}

bool policy_retry_node_hook(struct policy *policy, const char *name)
{
    int index = names_find_word(policy_node_hook_names, name);
    bool has_failed = false;

    for (int node = 0; index >= 0 && node < policy->site->n_nodes; node++) {
        struct policy_node_hook *hook = &policy->node_hook[node][index];

        hook->is_requested = hook->error != NULL;
        has_failed |= hook->is_requested;
    }
    policy->memo_generation++; /* The housekeeping is due again. */
    return has_failed;
}

void evidence_fini(struct policy *policy)
{
    for (int node = 0; node < GROUP_NODES_MAX; node++) {
        for (int i = 0; i < POLICY_NODE_HOOKS; i++) {
            memory_free(policy->node_hook[node][i].error);
        }
    }
}

/* Implements probe_stub(node, name): pushes the result that a scenario prescribes, if any. [-0,
 * +(0|1)] MAY_THROW */
static int probe_stub(lua_State *L)
{
    enum group_outcome outcome =
        world_probe_stub(host_get_policy(L)->world, view_to_node(L, 1), luaL_checkstring(L, 2));

    lua_pushboolean(L, outcome == GROUP_OK);
    return outcome != GROUP_UNKNOWN;
}

/* Implements count_invented(): the task's results that the simulator has made up. [-0, +1] */
static int count_invented(lua_State *L)
{
    struct policy_task *task = host_get_policy(L)->current;

    lua_pushinteger(L, task != NULL ? task_find_root(task)->invented : 0);
    return 1;
}

/* Implements keep_off(node, why, switches_on): sets those fields of the node's server_member.
 * [-0, +0] MAY_THROW */
static int keep_off(lua_State *L)
{
    struct server_member *member = policy_get_member(host_get_policy(L), check_node(L, 1));

    if (member != NULL) {
        text_copy(member->keep_off, sizeof member->keep_off, luaL_optstring(L, 2, ""));
        member->switches_on = lua_toboolean(L, 3);
    }
    return 0;
}

static bool defers_power_on(const struct server_member *member)
{
    const struct group_operation *op = &member->group->operation;

    return member->group->wanted == GROUP_WANT_PAUSED ||
           member->group->node[member->node].fenced_ms != 0 ||
           (op->row != NULL && op->node == member->node && op->row->operation == DECISION_FENCE);
}

/* Implements other_groups_on(node): pushes the number of other groups on the node's server, whether
 * one needs it off for now, and the objection of one to
 * any power-on. [-0, +(2|3)] MAY_THROW */
static int other_groups_on(lua_State *L)
{
    const struct server_member *own = policy_get_member(host_get_policy(L), check_node(L, 1));
    const struct server_member *m =
        own != NULL && own->server != NULL ? own->server->members : NULL;
    const struct server_member *objector = NULL;
    bool defers = false;
    int count = 0;

    for (; m != NULL; m = m->next) {
        if (m != own) {
            count++;
            defers = defers || defers_power_on(m);
            objector = m->keep_off[0] != '\0' ? m : objector;
        }
    }
    memo_mark_uncacheable(host_get_policy(L));
    lua_pushinteger(L, count);
    lua_pushboolean(L, defers);
    if (objector != NULL) {
        lua_pushfstring(L, "group %s: %s", objector->group->name, objector->keep_off);
    }
    return objector != NULL ? 3 : 2;
}

bool evidence_is_switched_on_by_others(const struct policy *policy, int node)
{
    const struct server_member *own = policy_get_member(policy, node);

    if (own == NULL || own->server == NULL) {
        return false;
    }
    for (const struct server_member *m = own->server->members; m != NULL; m = m->next) {
        if (m != own && m->switches_on) {
            return true;
        }
    }
    return false;
}

/* Implements is_switched_on_by_others(node). [-0, +1] MAY_THROW */
static int is_switched_on_by_others(lua_State *L)
{
    int node = check_node(L, 1);

    memo_record_read(host_get_policy(L), READ_SWITCHED_ON, node, 0);
    lua_pushboolean(L, evidence_is_switched_on_by_others(host_get_policy(L), node));
    return 1;
}

/* Implements has_busy_server(). [-0, +1] */
static int has_busy_server(lua_State *L)
{
    memo_mark_uncacheable(host_get_policy(L));
    lua_pushboolean(L, policy_has_busy_server(host_get_policy(L)));
    return 1;
}

void policy_mark_address_reached(struct policy *policy)
{
    policy->has_reached_address = true;
}

bool policy_has_reached_address(const struct policy *policy)
{
    return policy->has_reached_address;
}

/* Implements has_reached_address(). [-0, +1] */
static int has_reached_address(lua_State *L)
{
    memo_mark_uncacheable(host_get_policy(L));
    lua_pushboolean(L, host_get_policy(L)->has_reached_address);
    return 1;
}

/* Returns the resource of the arguments (node, index), and records the read. [-0, +0] MAY_THROW */
static const struct group_resource *check_resource(lua_State *L)
{
    struct policy *policy = host_get_policy(L);
    int node = check_node(L, 1);
    lua_Integer index = luaL_checkinteger(L, 2);

    luaL_argcheck(L, policy->group != NULL, 1, "not available while the policy loads");
    luaL_argcheck(
        L, index >= 1 && index <= group_count_judged(&policy->group->rules), 2, "no such resource");
    memo_record_read(policy, READ_CONDITIONS, node, 0);
    return &policy->group->node[node].status.resource[index - 1];
}

/* Implements get_condition(node, index): pushes the condition, and the name of its row or nil.
 * [-0, +2] MAY_THROW */
static int get_condition(lua_State *L)
{
    const struct condition_result *result = &check_resource(L)->condition;

    lua_pushstring(L, condition_name(result->value));
    lua_pushstring(L, result->row != NULL ? result->row->name : NULL);
    return 2;
}

/* Implements explain_condition(node, index): pushes the reason. [-0, +1] MAY_THROW */
static int explain_condition(lua_State *L)
{
    char reason[GROUP_TEXT_MAX];

    check_resource(L);
    condition_format_reason(
        host_get_policy(L)->group, check_node(L, 1), (int)lua_tointeger(L, 2) - 1, reason,
        sizeof reason);
    lua_pushstring(L, reason);
    return 1;
}

/* Implements get_report(node, index): pushes the last known state, why the resource can't be
 * started or nil, and whether the service was outside its unit. [-0, +3] MAY_THROW */
static int get_report(lua_State *L)
{
    const struct group_resource_status *report = &check_resource(L)->status;

    lua_pushstring(L, group_resource_state_name(report->state));
    lua_pushstring(L, report->unready ? report->detail : NULL);
    lua_pushboolean(L, report->outside);
    return 3;
}

static bool is_resource_as_expected(const struct group *g, const struct group_node *n, int resource)
{
    enum group_resource_state state = n->status.resource[resource].status.state;
    uint32_t probes = g->rules.resource[resource].probes;

    if (resource < g->rules.n_resources && n->fsm.state != FSM_ACTIVE) {
        return state == GROUP_RESOURCE_STOPPED && group_node_is_clear(n);
    }
    for (int i = 0; i < g->rules.n_probes; i++) {
        if ((probes >> i & 1) != 0 && n->health.probe[i].last == GROUP_FAIL) {
            return false;
        }
    }
    return state == GROUP_RESOURCE_RUNNING;
}

/* Implements is_as_expected(node): whether every resource was last seen as the node's role demands,
 * and none of their probes has just failed. [-0, +1] MAY_THROW */
static int is_as_expected(lua_State *L)
{
    const struct group *g = host_get_policy(L)->group;
    const struct group_node *n = &g->node[check_node(L, 1)];
    bool all = true;

    for (int i = 0; all && i < group_count_judged(&g->rules); i++) {
        all = is_resource_as_expected(g, n, i);
    }
    memo_mark_uncacheable(host_get_policy(L));
    lua_pushboolean(L, all);
    return 1;
}

/* Implements get_boot(node): pushes the last known boot ID, or nil. [-0, +1] MAY_THROW */
static int get_boot(lua_State *L)
{
    struct policy *policy = host_get_policy(L);
    const char *boot = policy->group->node[check_node(L, 1)].status.boot_id;

    memo_mark_uncacheable(policy);
    lua_pushstring(L, boot[0] != '\0' ? boot : NULL);
    return 1;
}

/* Implements get_machine(node): pushes a hash of the node's login, or nil if another machine may
 * answer there. [-0, +1] MAY_THROW */
static int get_machine(lua_State *L)
{
    struct policy *policy = host_get_policy(L);
    const struct group_identity *identity = &policy->group->node[check_node(L, 1)].identity;

    memo_mark_uncacheable(policy);
    if (identity->stranger) {
        lua_pushnil(L);
    } else {
        lua_pushinteger(L, identity->endpoint);
    }
    return 1;
}

/* Implements get_confirmation(node): pushes the time, as of now(), at which an operator last
 * confirmed a reset of the node; or nil. [-0, +1] MAY_THROW */
static int get_confirmation(lua_State *L)
{
    struct policy *policy = host_get_policy(L);
    int64_t reset_ms = policy->group->node[check_node(L, 1)].reset_ms;

    memo_mark_uncacheable(policy);
    if (reset_ms == 0) {
        lua_pushnil(L);
    } else {
        lua_pushnumber(L, (lua_Number)reset_ms / 1000);
    }
    return 1;
}

/* Implements set_early_work(node, "ask" or "listen", can). [-0, +0] MAY_THROW */
static int set_early_work(lua_State *L)
{
    static const char *const names[] = {"ask", "listen", NULL};
    int node = check_node(L, 1), work = luaL_checkoption(L, 2, NULL, names);

    host_get_policy(L)->has_early_work[node][work] = lua_toboolean(L, 3);
    return 0;
}

bool policy_has_early_work(const struct policy *policy, int node, enum policy_early work)
{
    return policy->has_early_work[node][work];
}

void evidence_register_functions(lua_State *L)
{
    static const luaL_Reg functions[] = {
        {"operation_on", operation_on},
        {"get_condition", get_condition},
        {"explain_condition", explain_condition},
        {"get_report", get_report},
        {"get_boot", get_boot},
        {"get_machine", get_machine},
        {"get_confirmation", get_confirmation},
        {"set_early_work", set_early_work},
        {"is_as_expected", is_as_expected},
        {"is_switched_on_by_others", is_switched_on_by_others},
        {"report_sighting", report_sighting},
        {"report_recovery", report_recovery},
        {"report_shutdown", report_shutdown},
        {"report_hook", report_hook},
        {"take_hook_retry", take_hook_retry},
        {"probe_stub", probe_stub},
        {"count_invented", count_invented},
        {"keep_off", keep_off},
        {"has_busy_server", has_busy_server},
        {"has_reached_address", has_reached_address},
        {"other_groups_on", other_groups_on},
        {"set_data_finding", set_data_finding},
        {"set_mail_queue", set_mail_queue},
        {NULL, NULL},
    };

    luaL_setfuncs(L, functions, 0);
}

struct server_member *policy_get_member(const struct policy *policy, int node)
{
    return policy->member != NULL ? &policy->member[node] : NULL;
}

bool policy_has_busy_server(const struct policy *policy)
{
    for (int i = 0; i < policy->site->n_nodes; i++) {
        if (server_is_busy(policy_get_member(policy, i))) {
            return true;
        }
    }
    return false;
}

void policy_record_answer(struct policy *policy, int node, const struct world_result *result)
{
    if (result->outcome != WORLD_UNKNOWN || result->terminated) {
        policy->answered_ms[node] = world_now_ms(policy->world);
    } else if (result->denied) {
        policy->denied_ms[node] = world_now_ms(policy->world);
    }
}
