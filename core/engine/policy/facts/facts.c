/* The fields of the group, its nodes and their probes that a policy can read. */
#include "engine/policy/host.h"

#include <lauxlib.h>
#include <math.h>
#include <string.h>

enum fact {
    F_NAME = 1,
    F_ADDRESS,
    F_PRIORITY,
    F_TRANSPORT,
    F_IS_CONTROLLER,
    F_RUNS_BATOND,
    F_IDENTITY,
    F_LOGIN_PORT,
    F_STATE,
    F_STATE_WHY,
    F_STATE_FOR,
    F_HEALTHY,
    F_HEALTH_WHY,
    F_HEALTH_FOR,
    F_OWNS_GROUP,
    F_RUNNING,
    F_STATUS_WHY,
    F_CLEAR,
    F_SILENT,
    F_SHUTTING_DOWN,
    F_WITNESSED_FOR,
    F_REQUESTED_MOVE,
    F_REQUEST_REASON,
    F_INDEX,
    F_PROBES,
    F_FAILED_PROBES,
    F_GROUP_OWNER,
    F_NODES,
    F_FLOATING,
    F_ADDRESSES,
    F_INTERFACE,
    F_SHARE,
    F_GATEWAY,
    F_PING_HOSTS,
    F_GROUP_RESOURCES,
    F_GROUP_REQUIRES,
    F_GROUP_FENCES,
    F_EPOCH,
    F_PAUSED,
    F_STOPPED,
    F_MOVES,
    F_PLANNED_MOVES,
    F_KEPT,
    F_HOME,
    F_DOWN_FOR,
    F_ATTRIBUTES,
    F_OK,
    F_FAILED,
    F_UNKNOWN,
    F_RESTING,
    F_STATUS,
    F_LATENCY,
    F_VALUE,
    F_VALUE_FOR,
    F_DETAIL,
    F_RUN,
    F_SINCE_FOR,
    F_SEEN_FOR,
    F_LAST,
    F_REFUSED,
    F_REPLY,
};

struct field {
    const char *name;
    enum fact fact;
    enum host_read_kind read; /* the dependency that a read adds to a cached result */
};

static const struct field node_fields[] = {
    {"name", F_NAME, READ_CONSTANT},
    {"address", F_ADDRESS, READ_CONSTANT},
    {"priority", F_PRIORITY, READ_CONSTANT},
    {"attributes", F_ATTRIBUTES, READ_CONSTANT},
    {"transport", F_TRANSPORT, READ_CONSTANT},
    {"is_controller", F_IS_CONTROLLER, READ_CONSTANT},
    {"runs_batond", F_RUNS_BATOND, READ_CONSTANT},
    {"identity", F_IDENTITY, READ_CONSTANT},
    {"login_port", F_LOGIN_PORT, READ_CONSTANT},
    {"state", F_STATE, READ_STATE},
    {"state_why", F_STATE_WHY, READ_STATE_WHY},
    {"state_for", F_STATE_FOR, READ_STATE_AGE},
    {"healthy", F_HEALTHY, READ_HEALTHY},
    {"health_why", F_HEALTH_WHY, READ_HEALTH_WHY},
    {"health_for", F_HEALTH_FOR, READ_HEALTH_AGE},
    {"owns_group", F_OWNS_GROUP, READ_OWNER},
    {"running", F_RUNNING, READ_RUNNING},
    {"status_why", F_STATUS_WHY, READ_STATUS_WHY},
    {"clear", F_CLEAR, READ_CLEAR},
    {"silent", F_SILENT, READ_SILENT},
    {"shutting_down", F_SHUTTING_DOWN, READ_SHUTTING_DOWN},
    {"witnessed_for", F_WITNESSED_FOR, READ_WITNESSED_AGE},
    {"requested_move", F_REQUESTED_MOVE, READ_REQUESTED_MOVE},
    {"request_reason", F_REQUEST_REASON, READ_REQUESTED_MOVE},
    {"index", F_INDEX, READ_CONSTANT},
    {"probes", F_PROBES, READ_CONSTANT},
    {"failed_probes", F_FAILED_PROBES, READ_FAILED},
    {0},
};

static const struct field group_fields[] = {
    {"name", F_NAME, READ_CONSTANT},
    {"active_node", F_GROUP_OWNER, READ_OWNER},
    {"nodes", F_NODES, READ_CONSTANT},
    {"floating", F_FLOATING, READ_CONSTANT},
    {"addresses", F_ADDRESSES, READ_CONSTANT},
    {"interface", F_INTERFACE, READ_CONSTANT},
    {"share", F_SHARE, READ_CONSTANT},
    {"gateway", F_GATEWAY, READ_CONSTANT},
    {"ping_hosts", F_PING_HOSTS, READ_CONSTANT},
    {"resources", F_GROUP_RESOURCES, READ_CONSTANT},
    {"requires", F_GROUP_REQUIRES, READ_CONSTANT},
    {"fences", F_GROUP_FENCES, READ_CONSTANT},
    {"epoch", F_EPOCH, READ_EPOCH},
    {"paused", F_PAUSED, READ_WANTED},
    {"stopped", F_STOPPED, READ_WANTED},
    {"moves", F_MOVES, READ_MOVES},
    {"planned_moves", F_PLANNED_MOVES, READ_PLANNED_MOVES},
    {"kept", F_KEPT, READ_CONSTANT},
    {"last_active", F_HOME, READ_HOME},
    {"down_for", F_DOWN_FOR, READ_DOWN_AGE},
    {0},
};

static const struct field probe_fields[] = {
    {"ok", F_OK, READ_STATUS},
    {"failed", F_FAILED, READ_STATUS},
    {"unknown", F_UNKNOWN, READ_STATUS},
    {"resting", F_RESTING, READ_STATUS},
    {"status", F_STATUS, READ_STATUS},
    {"latency", F_LATENCY, READ_LATENCY},
    {"value", F_VALUE, READ_VALUE},
    {"value_for", F_VALUE_FOR, READ_SEEN_AGE},
    {"detail", F_DETAIL, READ_DETAIL},
    {"run", F_RUN, READ_RUN},
    {"since_for", F_SINCE_FOR, READ_SINCE_AGE},
    {"seen_for", F_SEEN_FOR, READ_SEEN_AGE},
    {"last", F_LAST, READ_LAST},
    {"refused", F_REFUSED, READ_REPLY},
    {"reply", F_REPLY, READ_REPLY},
    {0},
};

/* The fields that a policy can read of probes, nodes and the group. A field's ID is its index. */
static const struct field *const fields_of[] = {
    [FACTS_PROBE] = probe_fields,
    [FACTS_NODE] = node_fields,
    [FACTS_GROUP] = group_fields,
};

static const struct group *require_group(lua_State *L)
{
    const struct policy *policy = host_get_policy(L);

    if (policy->group == NULL) {
        host_raise_error(
            L, "the state of the group can't be read while the policy is being loaded");
    }
    return policy->group;
}

/* Pushes true, false, or nil for GROUP_UNSURE. [-0, +1] */
static void push_answer(lua_State *L, enum group_answer answer)
{
    if (answer == GROUP_UNSURE) {
        lua_pushnil(L);
    } else {
        lua_pushboolean(L, answer == GROUP_YES);
    }
}

/* Pushes the seconds that have passed since `since_ms`. [-0, +1] */
static void push_age_seconds(lua_State *L, const struct group *group, int64_t since_ms)
{
    lua_pushnumber(L, (lua_Number)(group->now_ms - since_ms) / 1000);
}

/* Pushes whether the probe's status is `outcome`, and records that the policy read the probe. */
static int push_has_status(lua_State *L, int node, int probe, enum group_outcome outcome)
{
    struct policy *policy = host_get_policy(L);
    const struct group_health *health = &policy->group->node[node].health.probe[probe];
    uint32_t bit = (uint32_t)1 << probe;

    if (outcome == GROUP_UNKNOWN) {
        policy->read_unknown[node] |= bit;
    } else {
        policy->read[node] |= bit;
    }
    lua_pushboolean(L, health->resting ? outcome == GROUP_OK : health->status == outcome);
    return 1;
}

/* Pushes the age of a probe's result; infinite if `at_ms` is 0. [-0, +1] */
static void push_result_age(lua_State *L, const struct group *group, int64_t at_ms)
{
    if (at_ms == 0) {
        lua_pushnumber(L, HUGE_VAL);
    } else {
        push_age_seconds(L, group, at_ms);
    }
}

/* Pushes the probe's last value. Without one it is NaN, which fails each comparison. [-0, +1] */
static void push_value(lua_State *L, int node, int probe)
{
    struct policy *policy = host_get_policy(L);
    const struct group_health *health = &policy->group->node[node].health.probe[probe];
    bool is_own_script =
        policy->table.rules.probe[probe].custom && policy->table.probe[probe].scripted;

    if (health->measured_ms != 0 || health->resting || !is_own_script) {
        lua_pushnumber(L, health->value);
        return;
    }
    policy->unmeasured[node] |= (uint32_t)1 << probe;
    lua_pushnumber(L, NAN);
}

int facts_push_probe_field(lua_State *L, int node, int probe, int id)
{
    static const char *const outcomes[] = {"unknown", "ok", "failed"};
    const struct group *group = require_group(L);
    const struct group_health *health = &group->node[node].health.probe[probe];

    host_get_policy(L)->touched |= (uint32_t)1 << probe;
    memo_record_read(host_get_policy(L), probe_fields[id].read, node, probe);
    switch (probe_fields[id].fact) {
    case F_OK:
        return push_has_status(L, node, probe, GROUP_OK);
    case F_FAILED:
        return push_has_status(L, node, probe, GROUP_FAIL);
    case F_UNKNOWN:
        return push_has_status(L, node, probe, GROUP_UNKNOWN);
    case F_STATUS:
        host_get_policy(L)->read_unknown[node] |= (uint32_t)1 << probe;
        lua_pushstring(L, health->resting ? "resting" : outcomes[health->status]);
        return 1;
    case F_RESTING:
        lua_pushboolean(L, health->resting);
        return 1;
    case F_LATENCY:
        lua_pushnumber(L, (lua_Number)health->latency_us / 1e6);
        return 1;
    case F_VALUE:
        push_value(L, node, probe);
        return 1;
    case F_VALUE_FOR:
        push_result_age(L, group, health->measured_ms);
        return 1;
    case F_DETAIL:
        lua_pushstring(L, health->detail);
        return 1;
    case F_RUN:
        lua_pushinteger(L, health->run);
        return 1;
    case F_SINCE_FOR:
        push_age_seconds(L, group, health->since_ms);
        return 1;
    case F_SEEN_FOR:
        push_result_age(L, group, health->seen_ms);
        return 1;
    case F_LAST:
        lua_pushstring(L, outcomes[health->last]);
        return 1;
    case F_REFUSED:
        lua_pushboolean(
            L, health->reply == GROUP_REPLY_CLOSED ||
                   (health->reply == GROUP_REPLY_REFUSED && health->last == GROUP_FAIL));
        return 1;
    case F_REPLY:
        lua_pushstring(L, group_reply_names[health->reply]);
        return 1;
    default:
        return 0;
    }
}

/* Pushes the values of the node's <attribute> elements, by name. [-0, +1] MAY_THROW */
static void push_attributes(lua_State *L, const struct site *site, int node)
{
    lua_newtable(L);
    for (int i = 0; i < site->n_attributes; i++) {
        const struct site_element *element = &site->attribute[i];

        if (strcmp(site_element_attribute(element, "node"), site->node[node].name) == 0) {
            table_set_string(
                L, site_element_attribute(element, "name"),
                site_element_attribute(element, "value"));
        }
    }
}

/* Pushes a node's static field (name, address …) for Lua. Returns false for any other field. */
static bool push_node_config(lua_State *L, int node, enum fact fact)
{
    const struct policy *policy = host_get_policy(L);
    const struct site_node *site = &policy->site->node[node];

    switch (fact) {
    case F_NAME:
        lua_pushstring(L, site->name);
        return true;
    case F_ADDRESS:
        lua_pushstring(L, site->address);
        return true;
    case F_PRIORITY:
        lua_pushinteger(L, site->priority);
        return true;
    case F_ATTRIBUTES:
        push_attributes(L, policy->site, node);
        return true;
    case F_TRANSPORT:
        lua_pushstring(L, site->transport);
        return true;
    case F_IS_CONTROLLER:
        lua_pushboolean(L, policy->site->is_controller[node]);
        return true;
    case F_RUNS_BATOND:
        lua_pushboolean(L, policy->site->is_local[node] || policy->site->member[node] != NULL);
        return true;
    case F_IDENTITY:
        lua_pushstring(L, site->identity);
        return true;
    case F_LOGIN_PORT:
        if (site->login_port != 0) {
            lua_pushinteger(L, site->login_port);
        } else {
            lua_pushnil(L);
        }
        return true;
    case F_INDEX:
        lua_pushinteger(L, node + 1);
        return true;
    case F_PROBES:
        lua_createtable(L, policy->table.rules.n_probes, 0);
        for (int i = 0; i < policy->table.rules.n_probes; i++) {
            lua_pushstring(L, policy->table.rules.probe[i].name);
            lua_rawseti(L, -2, i + 1);
        }
        return true;
    default:
        return false;
    }
}

/* Pushes the move to `node` that an alarm requests: "failover", "failback" or nil. [-0, +1] */
static void push_requested_move(lua_State *L, const struct group *group, int node)
{
    if (group_alert_requests_move(group, node, FSM_PROMOTE)) {
        lua_pushstring(L, "failover");
    } else if (group_alert_requests_move(group, node, FSM_RECLAIM)) {
        lua_pushstring(L, "failback");
    } else {
        lua_pushnil(L);
    }
}

/* Pushes a read-only list of the names of the node's failed probes. [-0, +1] */
static void push_failed_probes(lua_State *L, const struct policy *policy, int node)
{
    uint32_t failed = group_failed_probes(policy->group, node);
    int n = 0;

    if (failed == 0) { /* common case: reuse the shared empty list */
        lua_rawgeti(L, LUA_REGISTRYINDEX, policy->none_ref);
        return;
    }
    lua_newtable(L);
    for (int i = 0; i < policy->table.rules.n_probes; i++) {
        if (failed >> i & 1) {
            lua_pushstring(L, policy->table.rules.probe[i].name);
            lua_rawseti(L, -2, ++n);
        }
    }
    lua_rawgeti(L, LUA_REGISTRYINDEX, policy->list_meta_ref);
    lua_setmetatable(L, -2);
}

/* Pushes for how long only other nodes have reached the service, or nil. [-0, +1] */
static void push_witnessed_age(lua_State *L, const struct group *group, int node)
{
    if (group_is_witnessed(group, node)) {
        push_age_seconds(L, group, group->node[node].contact.since_ms);
    } else {
        lua_pushnil(L);
    }
}

int facts_push_node_field(lua_State *L, int index, int id)
{
    const struct field *field = &node_fields[id];
    const struct group *group;
    const struct group_node *node;

    if (push_node_config(L, index, field->fact)) {
        return 1;
    }
    group = require_group(L);
    node = &group->node[index];
    memo_record_read(host_get_policy(L), field->read, field->read == READ_OWNER ? 0 : index, 0);
    switch (field->fact) {
    case F_STATE:
        lua_pushstring(L, fsm_state_name(node->fsm.state));
        return 1;
    case F_STATE_WHY:
        lua_pushstring(L, node->fsm.why);
        return 1;
    case F_STATE_FOR:
        push_age_seconds(L, group, node->fsm.since_ms);
        return 1;
    case F_HEALTHY:
        push_answer(L, node->health.ok);
        return 1;
    case F_HEALTH_WHY:
        lua_pushstring(L, node->health.why);
        return 1;
    case F_HEALTH_FOR:
        push_age_seconds(L, group, node->health.since_ms);
        return 1;
    case F_OWNS_GROUP:
        lua_pushboolean(L, group->owner == index);
        return 1;
    case F_RUNNING:
        push_answer(L, node->status.running);
        return 1;
    case F_STATUS_WHY:
        lua_pushstring(L, node->status.why);
        return 1;
    case F_SILENT:
        push_answer(L, node->contact.silent);
        return 1;
    case F_SHUTTING_DOWN:
        lua_pushboolean(L, node->status.shutting_down);
        return 1;
    case F_WITNESSED_FOR:
        push_witnessed_age(L, group, index);
        return 1;
    case F_CLEAR:
        lua_pushboolean(L, group_node_is_clear(node));
        return 1;
    case F_REQUESTED_MOVE:
        push_requested_move(L, group, index);
        return 1;
    case F_REQUEST_REASON:
        lua_pushstring(L, group->alerts.why);
        return 1;
    case F_FAILED_PROBES:
        push_failed_probes(L, host_get_policy(L), index);
        return 1;
    default:
        return 0;
    }
}

/* Pushes the list of floating addresses, each as { cidr, interface, ip }. [-0, +1] MAY_THROW */
static void push_addresses(lua_State *L, const struct site *site)
{
    lua_createtable(L, site_count_floating_ips(site), 0);
    for (int i = 0; i < site_count_floating_ips(site); i++) {
        struct site_floating_ip address = site_get_floating_ip(site, i);

        lua_createtable(L, 0, 3);
        table_set_string(L, "cidr", address.ip);
        table_set_string(L, "interface", address.interface);
        lua_pushlstring(L, address.ip, strcspn(address.ip, "/"));
        lua_setfield(L, -2, "ip");
        lua_rawseti(L, -2, i + 1);
    }
}

void facts_push_pairs(lua_State *L, const struct world_pair *pair, int count)
{
    lua_createtable(L, 0, count);
    for (int i = 0; i < count; i++) {
        table_set_string(L, pair[i].name, pair[i].value);
    }
}

void facts_push_elements(lua_State *L, const struct site_element *element, int count)
{
    lua_createtable(L, count, 0);
    for (int i = 0; i < count; i++) {
        lua_createtable(L, 0, 5);
        table_set_string(L, "tag", element[i].tag);
        facts_push_pairs(L, element[i].attribute, element[i].n_attributes);
        lua_setfield(L, -2, "attributes");
        facts_push_pairs(L, element[i].setting, element[i].n_settings);
        lua_setfield(L, -2, "settings");
        facts_push_pairs(L, element[i].host, element[i].n_hosts);
        lua_setfield(L, -2, "hosts");
        lua_pushfstring(L, "%s:%d", element[i].file, element[i].line);
        lua_setfield(L, -2, "where");
        lua_rawseti(L, -2, i + 1);
    }
}

/* Pushes a group's static field (name, nodes …) for Lua. Returns false for any other field. */
static bool push_group_config(lua_State *L, enum fact fact)
{
    const struct policy *policy = host_get_policy(L);
    const struct site *site = policy->site;

    switch (fact) {
    case F_NAME:
        lua_pushstring(L, site->group);
        return true;
    case F_FLOATING:
        lua_pushstring(L, site->floating);
        return true;
    case F_ADDRESSES:
        push_addresses(L, site);
        return true;
    case F_GROUP_RESOURCES:
        facts_push_elements(L, site->resource, site->n_resources);
        return true;
    case F_GROUP_REQUIRES:
        facts_push_elements(L, site->requirement, site->n_requirements);
        return true;
    case F_GROUP_FENCES:
        facts_push_elements(L, site->fence, site->n_fences);
        return true;
    case F_INTERFACE:
        lua_pushstring(L, site->interface);
        return true;
    case F_SHARE:
        lua_pushstring(L, site->share);
        return true;
    case F_KEPT:
        kept_push_view(L);
        return true;
    case F_GATEWAY:
        lua_pushstring(L, site->gateway);
        return true;
    case F_NODES:
        lua_createtable(L, site->n_nodes, 0);
        for (int i = 0; i < site->n_nodes; i++) {
            lua_rawgeti(L, LUA_REGISTRYINDEX, policy->node_ref[i]);
            lua_rawseti(L, -2, i + 1);
        }
        return true;
    case F_PING_HOSTS:
        lua_createtable(L, site->n_ping_hosts, 0);
        for (int i = 0; i < site->n_ping_hosts; i++) {
            lua_pushstring(L, site->ping_host[i]);
            lua_rawseti(L, -2, i + 1);
        }
        return true;
    default:
        return false;
    }
}

static void push_node(lua_State *L, int node)
{
    if (node == GROUP_NOBODY) {
        lua_pushnil(L);
    } else {
        lua_rawgeti(L, LUA_REGISTRYINDEX, host_get_policy(L)->node_ref[node]);
    }
}

static void push_ages(lua_State *L, const struct group *group, const int64_t *at_ms, int count)
{
    lua_createtable(L, count, 0);
    for (int i = 0; i < count; i++) {
        push_age_seconds(L, group, at_ms[i]);
        lua_rawseti(L, -2, i + 1);
    }
}

int facts_push_group_field(lua_State *L, int id)
{
    struct policy *policy = host_get_policy(L);
    const struct group *group;

    if (push_group_config(L, group_fields[id].fact)) {
        return 1;
    }
    group = require_group(L);
    memo_record_read(policy, group_fields[id].read, 0, 0);
    switch (group_fields[id].fact) {
    case F_GROUP_OWNER:
        push_node(L, group->owner);
        return 1;
    case F_HOME:
        push_node(L, group->home);
        return 1;
    case F_DOWN_FOR:
        if (group->down_since_ms == GROUP_NEVER_MS) {
            lua_pushnil(L);
        } else {
            push_age_seconds(L, group, group->down_since_ms);
        }
        return 1;
    case F_EPOCH:
        lua_pushinteger(L, group->epoch);
        return 1;
    case F_STOPPED:
        lua_pushboolean(L, group->wanted == GROUP_WANT_STOPPED);
        return 1;
    case F_PAUSED:
        lua_pushboolean(L, group->wanted == GROUP_WANT_PAUSED);
        return 1;
    case F_MOVES:
        push_ages(L, group, group->move_ms, group->n_moves);
        return 1;
    case F_PLANNED_MOVES:
        push_ages(L, group, group->planned_ms, group->n_planned);
        return 1;
    default:
        return 0;
    }
}

int facts_raise_unknown_field(lua_State *L, enum facts_of what, const char *name)
{
    static const char *const whose[] = {
        [FACTS_PROBE] = "a probe", [FACTS_NODE] = "a node", [FACTS_GROUP] = "the group"};
    const struct group_rules *rules = &host_get_policy(L)->table.rules;
    char text[700];

    text[0] = '\0';
    for (int i = 0; what == FACTS_NODE && i < rules->n_probes; i++) {
        names_append(text, sizeof text, rules->probe[i].name);
    }
    for (const struct field *known = fields_of[what]; known->name != NULL; known++) {
        names_append(text, sizeof text, known->name);
    }
    return host_raise_error(L, "%s has no '%s'; there are: %s", whose[what], name, text);
}

void facts_push_field_ids(lua_State *L, enum facts_of what)
{
    lua_newtable(L);
    for (int id = 0; fields_of[what][id].name != NULL; id++) {
        lua_pushinteger(L, id);
        lua_setfield(L, -2, fields_of[what][id].name);
    }
}
