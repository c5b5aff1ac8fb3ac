/* Converts the values of Baton's etcd keys to and from JSON objects with a format version. */
#include "internal.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- Texts and names ------------------------------------------------------------------------ */

typedef const char *name_fn(int value);

static const char *format_move_kind(int value)
{
    return group_move_kind_name((enum group_move_kind)value);
}

static const char *format_tristate(int value)
{
    return group_answer_name((enum group_answer)value);
}

static const char *format_outcome(int value)
{
    return group_outcome_name((enum group_outcome)value);
}

static const char *format_resource_state(int value)
{
    return group_resource_state_name((enum group_resource_state)value);
}

static const char *format_block_reason(int value)
{
    return group_blocked_name((enum group_blocked)value);
}

static const char *format_command(int value)
{
    return group_command_name((enum group_command)value);
}

/* Returns the enum value called `name`, or -1. `names` returns "?" after the last value. */
static int parse_enum(name_fn *names, const char *name)
{
    for (int i = 0; strcmp(names(i), "?") != 0; i++) {
        if (strcmp(names(i), name) == 0) {
            return i;
        }
    }
    return -1;
}

#define COPY(to, from) snprintf((to), sizeof(to), "%s", (from))

/* Parses a JSON value from etcd and checks its format version. Returns NULL and fills `why` on
 * failure. */
static json_t *parse_versioned_json(const char *text, size_t len, char *why, size_t size)
{
    json_error_t error;
    json_t *value = json_loadb(text, len, JSON_REJECT_DUPLICATES, &error);
    int version = 0;

    if (value == NULL) {
        snprintf(why, size, "not JSON: %.100s", error.text);
    } else if (json_unpack(value, "{s:i}", "version", &version) != 0) {
        snprintf(why, size, "no version");
    } else if (version != ETCD_VERSION) {
        snprintf(
            why, size,
            "format version %d, but this Baton reads version %d: run the same Baton on all nodes",
            version, ETCD_VERSION);
    } else {
        return value;
    }
    json_decref(value);
    return NULL;
}

/* ---- The owner key --------------------------------------------------------------------------- */

static json_t *owner_to_json(const struct kv_owner *grant)
{
    return json_pack(
        "{s:i, s:o, s:I, s:s, s:b, s:o}", "version", ETCD_VERSION, "owner",
        text_to_json(grant->owner), "epoch", (json_int_t)grant->epoch, "how",
        group_move_kind_name(grant->how), "passed", (int)grant->passed, "why",
        text_to_json(grant->why));
}

static bool parse_owner(json_t *value, struct kv_owner *grant, char *why, size_t size)
{
    const char *owner, *how, *reason;
    json_error_t error;
    json_int_t epoch;
    int passed, kind;

    if (json_unpack_ex(
            value, &error, 0, "{s:s, s:I, s:s, s:b, s:s}", "owner", &owner, "epoch", &epoch, "how",
            &how, "passed", &passed, "why", &reason) != 0) {
        snprintf(why, size, "%.100s", error.text);
    } else if ((kind = parse_enum(format_move_kind, how)) < 0) {
        snprintf(why, size, "\"%.32s\" is not a valid kind of move (such as failover)", how);
    } else if (epoch < 0 || epoch > GROUP_NUMBER_MAX) {
        snprintf(why, size, "%lld is not a valid epoch number", (long long)epoch);
    } else {
        *grant = (struct kv_owner){
            .epoch = epoch, .how = (enum group_move_kind)kind, .passed = passed != 0};
        COPY(grant->owner, owner);
        COPY(grant->why, reason);
        return true;
    }
    return false;
}

/* ---- A member -------------------------------------------------------------------------------- */

static json_t *probe_to_json(const struct group_member_probe *probe)
{
    return json_pack(
        "{s:o, s:s, s:s, s:b, s:i, s:I, s:f, s:o}", "name", text_to_json(probe->name), "status",
        group_outcome_name(probe->status), "last", group_outcome_name(probe->last), "resting",
        (int)probe->resting, "run", probe->run, "latency_us", (json_int_t)probe->latency_us,
        "value", isfinite(probe->value) ? probe->value : 0.0, "detail",
        text_to_json(probe->detail));
}

/* Adds a peer's resource states and last start failure to `value`. Omits trailing unknown
 * states. */
static void add_resources(json_t *value, const struct group_member *member)
{
    const struct group_start_failure *failure = &member->start_failure;
    json_t *states = json_array();
    int count = GROUP_RESOURCES_MAX;

    while (count > 0 && member->resource[count - 1] == GROUP_RESOURCE_UNKNOWN) {
        count--;
    }
    for (int i = 0; i < count; i++) {
        json_array_append_new(states, json_string(format_resource_state(member->resource[i])));
    }
    json_object_set_new(value, "resources", states);
    json_object_set_new(value, "resource_detail", text_to_json(member->resource_detail));
    if (failure->step[0] != '\0') {
        json_object_set_new(
            value, "start_failure",
            json_pack(
                "{s:o, s:o, s:I}", "step", text_to_json(failure->step), "error",
                text_to_json(failure->error), "time", (json_int_t)failure->wall_ms));
    }
}

static json_t *peer_to_json(const struct group_member *member)
{
    json_t *probes = json_array(), *value;
    char policy[24];

    for (int i = 0; i < member->n_probes; i++) {
        json_array_append_new(probes, probe_to_json(&member->probe[i]));
    }
    snprintf(policy, sizeof policy, "%016" PRIx64, member->policy);
    value = json_pack(
        "{s:i, s:s, s:o, s:s, s:o, s:s, s:o, s:b, s:s, s:s, s:o}", "version", ETCD_VERSION, "state",
        fsm_state_name(member->state), "state_why", text_to_json(member->state_why), "running",
        group_answer_name(member->running), "status_why", text_to_json(member->status_why),
        "healthy", group_answer_name(member->healthy), "health_why",
        text_to_json(member->health_why), "unavailable", (int)member->unavailable, "blocked",
        group_blocked_name((enum group_blocked)member->blocked), "policy", policy, "probes",
        probes);
    json_object_set_new(value, "may_run", json_boolean(member->may_run));
    json_object_set_new(value, "scope", json_integer(member->belief_scope));
    json_object_set_new(value, "listener", json_boolean(member->has_listener));
    json_object_set_new(value, "reported", json_integer(member->reported_wall_ms));
    add_resources(value, member);
    if (member->maintenance[0] != '\0') {
        json_object_set_new(
            value, "maintenance",
            json_pack(
                "{s:o, s:I, s:I}", "why", text_to_json(member->maintenance), "since",
                (json_int_t)member->maintenance_since_ms, "until",
                (json_int_t)member->maintenance_until_ms));
    }
    if (member->request.id != 0) {
        json_object_set_new(
            value, "request",
            json_pack(
                "{s:I, s:o}", "id", (json_int_t)member->request.id, "target",
                text_to_json(member->request.target)));
    }
    if (member->reply.id != 0) {
        json_object_set_new(
            value, "reply",
            json_pack(
                "{s:I, s:o}", "id", (json_int_t)member->reply.id, "refusal",
                text_to_json(member->reply.refusal)));
    }
    return value;
}

static bool parse_probe(json_t *value, struct group_member_probe *probe, char *why, size_t size)
{
    const char *name, *status, *last, *detail;
    json_int_t latency_us;
    json_error_t error;
    int resting, status_is, last_is;

    if (json_unpack_ex(
            value, &error, 0, "{s:s, s:s, s:s, s:b, s:i, s:I, s:F, s:s}", "name", &name, "status",
            &status, "last", &last, "resting", &resting, "run", &probe->run, "latency_us",
            &latency_us, "value", &probe->value, "detail", &detail) != 0) {
        snprintf(why, size, "%.100s", error.text);
        return false;
    }
    status_is = parse_enum(format_outcome, status);
    last_is = parse_enum(format_outcome, last);
    if (status_is < 0 || last_is < 0) {
        snprintf(why, size, "\"%.32s\" is not an outcome", status_is < 0 ? status : last);
        return false;
    }
    COPY(probe->name, name);
    COPY(probe->detail, detail);
    probe->status = (enum group_outcome)status_is;
    probe->last = (enum group_outcome)last_is;
    probe->resting = resting != 0;
    probe->latency_us = latency_us;
    return true;
}

static bool parse_probes(json_t *probes, struct group_member *member, char *why, size_t size)
{
    json_t *probe;
    size_t i;

    if (json_array_size(probes) > GROUP_PROBES_MAX) {
        snprintf(why, size, "more than %d probes", GROUP_PROBES_MAX);
        return false;
    }
    json_array_foreach(probes, i, probe)
    {
        if (!parse_probe(probe, &member->probe[i], why, size)) {
            return false;
        }
    }
    member->n_probes = (int)json_array_size(probes);
    return true;
}

static bool parse_resources(json_t *value, struct group_member *member, char *why, size_t size)
{
    const char *detail = json_string_value(json_object_get(value, "resource_detail")), *step,
               *error;
    json_t *states = json_object_get(value, "resources"), *name;
    json_int_t wall_ms;
    size_t i;

    if (json_array_size(states) > GROUP_RESOURCES_MAX) {
        snprintf(why, size, "more than %d resources", GROUP_RESOURCES_MAX);
        return false;
    }
    json_array_foreach(states, i, name)
    {
        const char *word = json_is_string(name) ? json_string_value(name) : "";
        int state = parse_enum(format_resource_state, word);

        if (state < 0) {
            snprintf(why, size, "\"%.32s\" is not a state of a resource", word);
            return false;
        }
        member->resource[i] = (uint8_t)state;
    }
    COPY(member->resource_detail, detail != NULL ? detail : "");
    if (json_unpack(
            value, "{s:{s:s, s:s, s:I}}", "start_failure", "step", &step, "error", &error, "time",
            &wall_ms) == 0) {
        COPY(member->start_failure.step, step);
        COPY(member->start_failure.error, error);
        member->start_failure.wall_ms = wall_ms > 0 ? wall_ms : 0;
    }
    return true;
}

/* The string fields of a peer's status; they point into the parsed JSON. */
struct member_words {
    const char *state, *state_why, *running, *status_why, *healthy, *health_why, *blocked, *policy;
};

static bool parse_peer_state(
    const struct member_words *words, struct group_member *member, char *why, size_t size)
{
    struct baton_error error;
    int running = parse_enum(format_tristate, words->running);
    int healthy = parse_enum(format_tristate, words->healthy);

    if (running < 0 || healthy < 0) {
        snprintf(
            why, size, "\"%.32s\" is not yes, no or unsure",
            running < 0 ? words->running : words->healthy);
        return false;
    }
    if (strcmp(words->state, fsm_state_name(FSM_UNKNOWN)) == 0) {
        member->state = FSM_UNKNOWN; /* the state at startup; fsm_state_parse rejects it */
    } else if (fsm_state_parse(words->state, &member->state, &error) != BATON_OK) {
        snprintf(why, size, "%.150s", error.text);
        return false;
    }
    member->blocked = parse_enum(format_block_reason, words->blocked);
    if (member->blocked < 0) {
        member->blocked = GROUP_BLOCKED_FROZEN; /* A peer of another version has other reasons. */
    }
    member->running = (enum group_answer)running;
    member->healthy = (enum group_answer)healthy;
    member->policy = strtoull(words->policy, NULL, 16);
    COPY(member->state_why, words->state_why);
    COPY(member->status_why, words->status_why);
    COPY(member->health_why, words->health_why);
    return true;
}

/* Parses the "maintenance" field of a peer's status, which exists only during maintenance. */
static void parse_maintenance(json_t *value, struct group_member *member)
{
    json_int_t since_ms, until_ms;
    const char *why;

    if (json_unpack(
            value, "{s:{s:s, s:I, s:I}}", "maintenance", "why", &why, "since", &since_ms, "until",
            &until_ms) == 0) {
        COPY(member->maintenance, why);
        member->maintenance_since_ms = since_ms;
        member->maintenance_until_ms = until_ms;
    }
}

static void parse_move_messages(json_t *value, struct group_member *member)
{
    json_int_t id;
    const char *text;

    if (json_unpack(value, "{s:{s:I, s:s}}", "request", "id", &id, "target", &text) == 0) {
        member->request.id = id;
        COPY(member->request.target, text);
    }
    if (json_unpack(value, "{s:{s:I, s:s}}", "reply", "id", &id, "refusal", &text) == 0) {
        member->reply.id = id;
        COPY(member->reply.refusal, text);
    }
}

static bool parse_peer(json_t *value, struct group_member *member, char *why, size_t size)
{
    json_t *probes;
    struct member_words words;
    json_error_t error;
    int unavailable;

    if (json_unpack_ex(
            value, &error, 0, "{s:s, s:s, s:s, s:s, s:s, s:s, s:b, s:s, s:s, s:o}", "state",
            &words.state, "state_why", &words.state_why, "running", &words.running, "status_why",
            &words.status_why, "healthy", &words.healthy, "health_why", &words.health_why,
            "unavailable", &unavailable, "blocked", &words.blocked, "policy", &words.policy,
            "probes", &probes) != 0) {
        snprintf(why, size, "%.100s", error.text);
        return false;
    }
    member->may_run = json_is_true(json_object_get(value, "may_run"));
    member->has_listener = json_is_true(json_object_get(value, "listener"));
    member->unavailable = unavailable != 0;
    member->reported_wall_ms = json_integer_value(json_object_get(value, "reported"));
    member->belief_scope = (uint32_t)json_integer_value(json_object_get(value, "scope"));
    parse_maintenance(value, member);
    parse_move_messages(value, member);
    return parse_peer_state(&words, member, why, size) && parse_probes(probes, member, why, size) &&
           parse_resources(value, member, why, size);
}

/* ---- Pause, forwarded command, answer -------------------------------------------------------- */

static json_t *pause_to_json(const struct kv_pause *pause)
{
    return json_pack(
        "{s:i, s:b, s:o*, s:o}", "version", ETCD_VERSION, "paused", (int)pause->paused, "stopped",
        pause->stopped ? json_true() : NULL, "why", text_to_json(pause->why));
}

static bool parse_pause(json_t *value, struct kv_pause *pause, char *why, size_t size)
{
    json_error_t error;
    const char *reason;
    int is;

    if (json_unpack_ex(value, &error, 0, "{s:b, s:s}", "paused", &is, "why", &reason) != 0) {
        snprintf(why, size, "%.100s", error.text);
        return false;
    }
    pause->paused = is != 0;
    pause->stopped = json_is_true(json_object_get(value, "stopped"));
    COPY(pause->why, reason);
    return true;
}

static json_t *command_to_json(const struct kv_command *wanted)
{
    const struct forwarded_command *forwarded = &wanted->command;
    char text[24];

    snprintf(text, sizeof text, "%016" PRIx64, wanted->nonce);
    return json_pack(
        "{s:i, s:s, s:o, s:b, s:o, s:o, s:s, s:I}", "version", ETCD_VERSION, "command",
        group_command_name(forwarded->command), "node",
        wanted->node[0] != '\0' ? text_to_json(wanted->node) : json_null(), "force",
        (int)forwarded->force, "by", text_to_json(forwarded->by), "reason",
        text_to_json(forwarded->reason), "nonce", text, "until",
        (json_int_t)forwarded->until_wall_ms);
}

static bool parse_command(json_t *value, struct kv_command *wanted, char *why, size_t size)
{
    struct forwarded_command *forwarded = &wanted->command;
    json_t *node;
    const char *command, *by, *reason, *once;
    json_error_t error;
    int force, command_is;

    if (json_unpack_ex(
            value, &error, 0, "{s:s, s:o, s:b, s:s, s:s, s:s}", "command", &command, "node", &node,
            "force", &force, "by", &by, "reason", &reason, "nonce", &once) != 0) {
        snprintf(why, size, "%.100s", error.text);
    } else if (
        (command_is = parse_enum(format_command, command)) != GROUP_CMD_FAILOVER &&
        command_is != GROUP_CMD_FAILBACK && command_is != GROUP_CMD_MAINTENANCE &&
        command_is != GROUP_CMD_MAINTAINED && command_is != GROUP_CMD_RESTART) {
        snprintf(why, size, "\"%.32s\" is not a command that can be forwarded", command);
    } else if (!json_is_null(node) && json_string_length(node) == 0) {
        snprintf(why, size, "the command names a node that is not in the configuration");
    } else {
        forwarded->command = (enum group_command)command_is;
        forwarded->force = force != 0;
        forwarded->until_wall_ms = json_integer_value(json_object_get(value, "until"));
        COPY(forwarded->by, by);
        COPY(forwarded->reason, reason);
        COPY(wanted->node, json_is_null(node) ? "" : json_string_value(node));
        wanted->nonce = strtoull(once, NULL, 16);
        return true;
    }
    return false;
}

static json_t *reply_to_json(const struct lease_answer *answer)
{
    return json_pack(
        "{s:i, s:I, s:b, s:o}", "version", ETCD_VERSION, "id", (json_int_t)answer->id, "refused",
        (int)answer->refused, "text", text_to_json(answer->text));
}

static bool parse_reply(json_t *value, struct lease_answer *answer, char *why, size_t size)
{
    json_error_t error;
    json_int_t id;
    const char *words;
    int refused;

    if (json_unpack_ex(
            value, &error, 0, "{s:I, s:b, s:s}", "id", &id, "refused", &refused, "text", &words) !=
        0) {
        snprintf(why, size, "%.100s", error.text);
        return false;
    }
    *answer = (struct lease_answer){.id = id, .refused = refused != 0};
    COPY(answer->text, words);
    return true;
}

/* ---- Any of them ----------------------------------------------------------------------------- */

char *etcd_serialize_value(const struct kv_value *value)
{
    const void *what = value->bytes;
    json_t *json = value->kind == KV_OWNER     ? owner_to_json(what)
                   : value->kind == KV_MEMBER  ? peer_to_json(what)
                   : value->kind == KV_PAUSE   ? pause_to_json(what)
                   : value->kind == KV_COMMAND ? command_to_json(what)
                   : value->kind == KV_ANSWER  ? reply_to_json(what)
                                               : NULL;
    char *text = json != NULL ? json_dumps(json, JSON_COMPACT) : strdup(what);

    json_decref(json);
    return text;
}

/* Parses `json` with `read` into a kv_value of `kind`; KV_UNREADABLE on failure. */
#define READ(kind, read, into)                                                                     \
    (json != NULL && read(json, &(into), why, sizeof why)                                          \
         ? kv_value_new(kind, &(into), sizeof(into))                                               \
         : kv_value_new(KV_UNREADABLE, why, strlen(why) + 1))

struct kv_value *etcd_parse_value(const char *key, const char *text, size_t len)
{
    union {
        struct kv_owner grant;
        struct group_member member;
        struct kv_pause pause;
        struct kv_command command;
        struct lease_answer answer;
    } as;
    char why[GROUP_TEXT_MAX] = "";
    json_t *json = parse_versioned_json(text, len, why, sizeof why);
    struct kv_value *value;

    memset(&as, 0, sizeof as);
    value = strcmp(key, "owner") == 0                 ? READ(KV_OWNER, parse_owner, as.grant)
            : kv_strip_prefix(key, "member/") != NULL ? READ(KV_MEMBER, parse_peer, as.member)
            : strcmp(key, "pause") == 0               ? READ(KV_PAUSE, parse_pause, as.pause)
            : strcmp(key, "command") == 0             ? READ(KV_COMMAND, parse_command, as.command)
            : strcmp(key, "answer") == 0              ? READ(KV_ANSWER, parse_reply, as.answer)
                                                      : kv_value_from_text(text);
    json_decref(json);
    return value;
}
