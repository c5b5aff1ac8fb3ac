/* What there is to know of the group, its nodes and probes: the names, and what each is worth now.
 */
#include "engine/policy/host.h"

#include <lauxlib.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

enum fact {
    F_NAME = 1,
    F_ADDRESS,
    F_PRIORITY,
    F_TRANSPORT,
    F_IS_CONTROLLER,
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
    F_WANTED,
    F_WANTED_WHY,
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
    F_PEERS,
    F_PING_HOSTS,
    F_GROUP_RESOURCES,
    F_GROUP_REQUIRES,
    F_GROUP_FENCES,
    F_EPOCH,
    F_PAUSED,
    F_MOVES,
    F_OK,
    F_FAILED,
    F_UNKNOWN,
    F_RESTING,
    F_STATUS,
    F_LATENCY,
    F_VALUE,
    F_DETAIL,
    F_RUN,
    F_SINCE_FOR,
    F_SEEN_FOR,
    F_LAST,
};

/* What each is for the memo; the site's own are constant. */
static const enum host_what noted_as[] = {
    [F_STATE] = READ_STATE,
    [F_STATE_WHY] = READ_STATE_WHY,
    [F_STATE_FOR] = READ_STATE_AGE,
    [F_HEALTHY] = READ_HEALTHY,
    [F_HEALTH_WHY] = READ_HEALTH_WHY,
    [F_HEALTH_FOR] = READ_HEALTH_AGE,
    [F_OWNS_GROUP] = READ_OWNER,
    [F_RUNNING] = READ_RUNNING,
    [F_STATUS_WHY] = READ_STATUS_WHY,
    [F_CLEAR] = READ_CLEAR,
    [F_WANTED] = READ_WANTED,
    [F_WANTED_WHY] = READ_WANTED,
    [F_FAILED_PROBES] = READ_FAILED,
    [F_GROUP_OWNER] = READ_OWNER,
    [F_EPOCH] = READ_EPOCH,
    [F_PAUSED] = READ_PAUSED,
    [F_MOVES] = READ_MOVES,
    [F_OK] = READ_STATUS,
    [F_FAILED] = READ_STATUS,
    [F_UNKNOWN] = READ_STATUS,
    [F_RESTING] = READ_STATUS,
    [F_STATUS] = READ_STATUS,
    [F_LATENCY] = READ_LATENCY,
    [F_VALUE] = READ_VALUE,
    [F_DETAIL] = READ_DETAIL,
    [F_RUN] = READ_RUN,
    [F_SINCE_FOR] = READ_SINCE_AGE,
    [F_SEEN_FOR] = READ_SEEN_AGE,
    [F_LAST] = READ_LAST,
};

static const struct name {
    const char *name;
    enum fact fact;
} node_names[] =
    {
        {"name", F_NAME},
        {"address", F_ADDRESS},
        {"priority", F_PRIORITY},
        {"transport", F_TRANSPORT},
        {"is_controller", F_IS_CONTROLLER},
        {"identity", F_IDENTITY},
        {"login_port", F_LOGIN_PORT},
        {"state", F_STATE},
        {"state_why", F_STATE_WHY},
        {"state_for", F_STATE_FOR},
        {"healthy", F_HEALTHY},
        {"health_why", F_HEALTH_WHY},
        {"health_for", F_HEALTH_FOR},
        {"owns_group", F_OWNS_GROUP},
        {"running", F_RUNNING},
        {"status_why", F_STATUS_WHY},
        {"clear", F_CLEAR},
        {"wanted", F_WANTED},
        {"wanted_why", F_WANTED_WHY},
        {"index", F_INDEX},
        {"probes", F_PROBES},
        {"failed_probes", F_FAILED_PROBES},
        {NULL, 0},
},
  group_names[] =
      {
          {"name", F_NAME},
          {"active_node", F_GROUP_OWNER},
          {"nodes", F_NODES},
          {"floating", F_FLOATING},
          {"addresses", F_ADDRESSES},
          {"interface", F_INTERFACE},
          {"share", F_SHARE},
          {"gateway", F_GATEWAY},
          {"ping_hosts", F_PING_HOSTS},
          {"resources", F_GROUP_RESOURCES},
          {"requires", F_GROUP_REQUIRES},
          {"fences", F_GROUP_FENCES},
          {"epoch", F_EPOCH},
          {"paused", F_PAUSED},
          {"moves", F_MOVES},
          {"peers", F_PEERS},
          {NULL, 0},
},
  probe_names[] = {
      {"ok", F_OK},
      {"failed", F_FAILED},
      {"unknown", F_UNKNOWN},
      {"resting", F_RESTING},
      {"status", F_STATUS},
      {"latency", F_LATENCY},
      {"value", F_VALUE},
      {"detail", F_DETAIL},
      {"run", F_RUN},
      {"since_for", F_SINCE_FOR},
      {"seen_for", F_SEEN_FOR},
      {"last", F_LAST},
      {NULL, 0},
};

static const struct name *const names_of[] = {
    [FACTS_PROBE] = probe_names,
    [FACTS_NODE] = node_names,
    [FACTS_GROUP] = group_names,
};

static const struct group *bound_group(lua_State *L)
{
    const struct policy *policy = host_policy(L);

    if (policy->group == NULL) {
        run_blame(L, "while the policy is loaded nothing has been observed yet");
    }
    return policy->group;
}

/* [-0, +1] */
static void push_answer(lua_State *L, enum group_answer answer)
{
    if (answer == GROUP_UNSURE) {
        lua_pushnil(L);
    } else {
        lua_pushboolean(L, answer == GROUP_YES);
    }
}

/* [-0, +1] */
static void push_age(lua_State *L, const struct group *group, int64_t since_ms)
{
    lua_pushnumber(L, (lua_Number)(group->now_ms - since_ms) / 1000);
}

/* ---- Probes ------------------------------------------------------------------------- */

static const char *status_word(const struct group_health *health)
{
    static const char *const words[] = {"unknown", "ok", "failed"};

    return health->resting ? "resting" : words[health->status];
}

/* Is the probe's status `outcome`? Noted for the verdict. */
static int push_status(lua_State *L, int node, int probe, enum group_outcome outcome)
{
    struct policy *policy = host_policy(L);
    const struct group_health *health = &policy->group->node[node].health[probe];
    uint32_t bit = (uint32_t)1 << probe;

    if (outcome == GROUP_UNKNOWN) {
        policy->asked[node] |= bit;
    } else {
        policy->read[node] |= bit;
    }
    lua_pushboolean(L, health->resting ? outcome == GROUP_OK : health->status == outcome);
    return 1;
}

int facts_push_probe(lua_State *L, int node, int probe, int fact)
{
    static const char *const outcomes[] = {"unknown", "ok", "failed"};
    const struct group *group = bound_group(L);
    const struct group_health *health = &group->node[node].health[probe];

    host_policy(L)->touched |= (uint32_t)1 << probe;
    memo_note(host_policy(L), noted_as[fact], node, probe);
    switch ((enum fact)fact) {
    case F_OK:
        return push_status(L, node, probe, GROUP_OK);
    case F_FAILED:
        return push_status(L, node, probe, GROUP_FAIL);
    case F_UNKNOWN:
        return push_status(L, node, probe, GROUP_UNKNOWN);
    case F_STATUS:
        host_policy(L)->asked[node] |= (uint32_t)1 << probe;
        lua_pushstring(L, status_word(health));
        return 1;
    case F_RESTING:
        lua_pushboolean(L, health->resting);
        return 1;
    case F_LATENCY:
        lua_pushnumber(L, (lua_Number)health->latency_us / 1e6);
        return 1;
    case F_VALUE:
        lua_pushnumber(L, health->value);
        return 1;
    case F_DETAIL:
        lua_pushstring(L, health->detail);
        return 1;
    case F_RUN:
        lua_pushinteger(L, health->run);
        return 1;
    case F_SINCE_FOR:
        push_age(L, group, health->since_ms);
        return 1;
    case F_SEEN_FOR:
        if (health->seen_ms == 0) {
            lua_pushnumber(L, HUGE_VAL);
        } else {
            push_age(L, group, health->seen_ms);
        }
        return 1;
    case F_LAST:
        lua_pushstring(L, outcomes[health->last]);
        return 1;
    default:
        return 0;
    }
}

/* ---- Nodes ---------------------------------------------------------------------------- */

/* Fields that the configuration says; false if it is none of them. */
static bool push_node_site(lua_State *L, int node, enum fact fact)
{
    const struct policy *policy = host_policy(L);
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
    case F_TRANSPORT:
        lua_pushstring(L, site->transport);
        return true;
    case F_IS_CONTROLLER:
        lua_pushboolean(L, policy->site->is_controller[node]);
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

/* [-0, +1] */
static void push_wanted(lua_State *L, const struct group *group, int node)
{
    if (group_wanted(group, node, FSM_PROMOTE)) {
        lua_pushstring(L, "failover");
    } else if (group_wanted(group, node, FSM_RECLAIM)) {
        lua_pushstring(L, "failback");
    } else {
        lua_pushnil(L);
    }
}

/* [-0, +1] */
static void push_failed_probes(lua_State *L, const struct policy *policy, int node)
{
    uint32_t failed = memo_failed(policy->group, node);
    int n = 0;

    if (failed == 0) { /* as it is most of the time */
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

int facts_push_node(lua_State *L, int index, int fact)
{
    const struct group *group;
    const struct group_node *node;

    if (push_node_site(L, index, (enum fact)fact)) {
        return 1;
    }
    group = bound_group(L);
    node = &group->node[index];
    memo_note(host_policy(L), noted_as[fact], noted_as[fact] == READ_OWNER ? 0 : index, 0);
    switch ((enum fact)fact) {
    case F_STATE:
        lua_pushstring(L, fsm_state_name(node->state));
        return 1;
    case F_STATE_WHY:
        lua_pushstring(L, node->state_why);
        return 1;
    case F_STATE_FOR:
        push_age(L, group, node->state_since_ms);
        return 1;
    case F_HEALTHY:
        push_answer(L, node->healthy);
        return 1;
    case F_HEALTH_WHY:
        lua_pushstring(L, node->health_why);
        return 1;
    case F_HEALTH_FOR:
        push_age(L, group, node->health_since_ms);
        return 1;
    case F_OWNS_GROUP:
        lua_pushboolean(L, group->owner == index);
        return 1;
    case F_RUNNING:
        push_answer(L, node->running);
        return 1;
    case F_STATUS_WHY:
        lua_pushstring(L, node->status_why);
        return 1;
    case F_CLEAR:
        lua_pushboolean(L, group_is_clear(node));
        return 1;
    case F_WANTED:
        push_wanted(L, group, index);
        return 1;
    case F_WANTED_WHY:
        lua_pushstring(L, group->alerts.why);
        return 1;
    case F_FAILED_PROBES:
        push_failed_probes(L, host_policy(L), index);
        return 1;
    default:
        return 0;
    }
}

/* ---- The group ---------------------------------------------------------------------------- */

/* [-0, +1] MAY_THROW */
static void push_addresses(lua_State *L, const struct site *site)
{
    lua_createtable(L, site_n_addresses(site), 0);
    for (int i = 0; i < site_n_addresses(site); i++) {
        struct site_address address = site_address(site, i);

        lua_createtable(L, 0, 3);
        lua_pushstring(L, address.ip);
        lua_setfield(L, -2, "cidr");
        lua_pushstring(L, address.interface);
        lua_setfield(L, -2, "interface");
        lua_pushlstring(L, address.ip, strcspn(address.ip, "/"));
        lua_setfield(L, -2, "ip");
        lua_rawseti(L, -2, i + 1);
    }
}

/* [-0, +1] MAY_THROW */
static void push_pairs(lua_State *L, const struct world_pair *pair, int count)
{
    lua_createtable(L, 0, count);
    for (int i = 0; i < count; i++) {
        lua_pushstring(L, pair[i].value);
        lua_setfield(L, -2, pair[i].name);
    }
}

/* [-0, +1] MAY_THROW */
static void push_elements(lua_State *L, const struct site_element *element, int count)
{
    lua_createtable(L, count, 0);
    for (int i = 0; i < count; i++) {
        lua_createtable(L, 0, 5);
        lua_pushstring(L, element[i].tag);
        lua_setfield(L, -2, "tag");
        push_pairs(L, element[i].attribute, element[i].n_attributes);
        lua_setfield(L, -2, "attributes");
        push_pairs(L, element[i].setting, element[i].n_settings);
        lua_setfield(L, -2, "settings");
        push_pairs(L, element[i].host, element[i].n_hosts);
        lua_setfield(L, -2, "hosts");
        lua_pushfstring(L, "%s:%d", element[i].file, element[i].line);
        lua_setfield(L, -2, "where");
        lua_rawseti(L, -2, i + 1);
    }
}

/* Fields that the configuration says; false if it is none of them. */
static bool push_group_site(lua_State *L, enum fact fact)
{
    const struct policy *policy = host_policy(L);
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
        push_elements(L, site->resource, site->n_resources);
        return true;
    case F_GROUP_REQUIRES:
        push_elements(L, site->requirement, site->n_requirements);
        return true;
    case F_GROUP_FENCES:
        push_elements(L, site->fence, site->n_fences);
        return true;
    case F_INTERFACE:
        lua_pushstring(L, site->interface);
        return true;
    case F_SHARE:
        lua_pushstring(L, site->share);
        return true;
    case F_GATEWAY:
        lua_pushstring(L, site->gateway);
        return true;
    case F_PEERS:
        lua_pushboolean(L, site->self != NULL);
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

int facts_push_group(lua_State *L, int fact)
{
    struct policy *policy = host_policy(L);
    const struct group *group;

    if (push_group_site(L, (enum fact)fact)) {
        return 1;
    }
    group = bound_group(L);
    memo_note(policy, noted_as[fact], 0, 0);
    switch ((enum fact)fact) {
    case F_GROUP_OWNER:
        if (group->owner == GROUP_NOBODY) {
            lua_pushnil(L);
        } else {
            lua_rawgeti(L, LUA_REGISTRYINDEX, policy->node_ref[group->owner]);
        }
        return 1;
    case F_EPOCH:
        lua_pushinteger(L, group->epoch);
        return 1;
    case F_PAUSED:
        lua_pushboolean(L, group->paused);
        return 1;
    case F_MOVES: /* how long ago each recent unplanned handover was */
        lua_createtable(L, group->n_moves, 0);
        for (int i = 0; i < group->n_moves; i++) {
            push_age(L, group, group->move_ms[i]);
            lua_rawseti(L, -2, i + 1);
        }
        return 1;
    default:
        return 0;
    }
}

/* ---- Names ------------------------------------------------------------------------------- */

int facts_refuse(lua_State *L, enum facts_of what, const char *name)
{
    static const char *const whose[] = {
        [FACTS_PROBE] = "a probe", [FACTS_NODE] = "a node", [FACTS_GROUP] = "the group"};
    const struct group_rules *rules = &host_policy(L)->table.rules;
    const struct name *known;
    char text[700];

    text[0] = '\0';
    for (int i = 0; what == FACTS_NODE && i < rules->n_probes; i++) {
        names_append(text, sizeof text, rules->probe[i].name);
    }
    for (known = names_of[what]; known->name != NULL; known++) {
        names_append(text, sizeof text, known->name);
    }
    return run_blame(L, "%s has no '%s'; there are: %s", whose[what], name, text);
}

void facts_push_names(lua_State *L, enum facts_of what)
{
    lua_newtable(L);
    for (const struct name *known = names_of[what]; known->name != NULL; known++) {
        lua_pushinteger(L, known->fact);
        lua_setfield(L, -2, known->name);
    }
}
