/* The values of the keys: JSON objects, each with the version of its form. */
#include "internal.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- Texts and names ------------------------------------------------------------------------ */

typedef const char *name_fn(int value);

static const char *name_of_plan(int value)
{
    return group_move_name((enum group_move_kind)value);
}

static const char *name_of_answer(int value)
{
    return group_answer_name((enum group_answer)value);
}

static const char *name_of_outcome(int value)
{
    return group_outcome_name((enum group_outcome)value);
}

static const char *name_of_resource_state(int value)
{
    return group_resource_state_name((enum group_resource_state)value);
}

static const char *name_of_hold(int value)
{
    return group_blocked_name((enum group_blocked)value);
}

static const char *name_of_command(int value)
{
    return group_command_name((enum group_command)value);
}

/* The names end with "?". -1: there is none such. */
static int value_of_name(name_fn *names, const char *name)
{
    for (int i = 0; strcmp(names(i), "?") != 0; i++) {
        if (strcmp(names(i), name) == 0) {
            return i;
        }
    }
    return -1;
}

#define COPY(to, from) snprintf((to), sizeof(to), "%s", (from))

/* An object of our version, to be freed with json_decref. */
static json_t *value_load(const char *text, size_t len, char *why, size_t size)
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
            "version %d, and this Baton knows version %d: run the same Baton on all nodes", version,
            ETCD_VERSION);
    } else {
        return value;
    }
    json_decref(value);
    return NULL;
}

/* ---- The baton ------------------------------------------------------------------------------- */

static json_t *value_of_baton(const struct kv_baton *baton)
{
    return json_pack(
        "{s:i, s:o, s:I, s:s, s:b, s:o}", "version", ETCD_VERSION, "owner", text_json(baton->owner),
        "epoch", (json_int_t)baton->epoch, "how", group_move_name(baton->how), "passed",
        (int)baton->passed, "why", text_json(baton->why));
}

static bool value_to_baton(
    const char *text, size_t len, struct kv_baton *baton, char *why, size_t size)
{
    const char *owner, *how, *reason;
    json_t *value = value_load(text, len, why, size);
    json_error_t error;
    json_int_t epoch;
    int passed, kind;
    bool good = false;

    if (value == NULL) {
        return false;
    }
    if (json_unpack_ex(
            value, &error, 0, "{s:s, s:I, s:s, s:b, s:s}", "owner", &owner, "epoch", &epoch, "how",
            &how, "passed", &passed, "why", &reason) != 0) {
        snprintf(why, size, "%.100s", error.text);
    } else if ((kind = value_of_name(name_of_plan, how)) < 0) {
        snprintf(why, size, "\"%.32s\" is not a kind of move", how);
    } else if (epoch < 0 || epoch > GROUP_NUMBER_MAX) {
        snprintf(why, size, "%lld is not an epoch", (long long)epoch);
    } else {
        *baton = (struct kv_baton){
            .epoch = epoch, .how = (enum group_move_kind)kind, .passed = passed != 0};
        COPY(baton->owner, owner);
        COPY(baton->why, reason);
        good = true;
    }
    json_decref(value);
    return good;
}

/* ---- A member -------------------------------------------------------------------------------- */

static json_t *value_of_probe(const struct group_member_probe *probe)
{
    return json_pack(
        "{s:o, s:s, s:s, s:b, s:i, s:I, s:f, s:o}", "name", text_json(probe->name), "status",
        group_outcome_name(probe->status), "last", group_outcome_name(probe->last), "resting",
        (int)probe->resting, "run", probe->run, "latency_us", (json_int_t)probe->latency_us,
        "value", isfinite(probe->value) ? probe->value : 0.0, "detail", text_json(probe->detail));
}

/* The list of states ends with the last one that is known. */
static void add_resources(json_t *value, const struct group_member *member)
{
    const struct group_start_failure *failure = &member->start_failure;
    json_t *states = json_array();
    int count = GROUP_RESOURCES_MAX;

    while (count > 0 && member->resource[count - 1] == GROUP_RESOURCE_UNKNOWN) {
        count--;
    }
    for (int i = 0; i < count; i++) {
        json_array_append_new(states, json_string(name_of_resource_state(member->resource[i])));
    }
    json_object_set_new(value, "resources", states);
    json_object_set_new(value, "resource_detail", text_json(member->resource_detail));
    if (failure->step[0] != '\0') {
        json_object_set_new(
            value, "start_failure",
            json_pack(
                "{s:o, s:o, s:I}", "step", text_json(failure->step), "error",
                text_json(failure->error), "time", (json_int_t)failure->wall_ms));
    }
}

static json_t *value_of_member(const struct group_member *member)
{
    json_t *probes = json_array(), *value;
    char policy[24];

    for (int i = 0; i < member->n_probes; i++) {
        json_array_append_new(probes, value_of_probe(&member->probe[i]));
    }
    snprintf(policy, sizeof policy, "%016" PRIx64, member->policy);
    value = json_pack(
        "{s:i, s:s, s:o, s:s, s:o, s:s, s:o, s:b, s:s, s:s, s:o}", "version", ETCD_VERSION, "state",
        fsm_state_name(member->state), "state_why", text_json(member->state_why), "running",
        group_answer_name(member->running), "status_why", text_json(member->status_why), "healthy",
        group_answer_name(member->healthy), "health_why", text_json(member->health_why), "rests",
        (int)member->rests, "blocked", group_blocked_name((enum group_blocked)member->blocked),
        "policy", policy, "probes", probes);
    json_object_set_new(value, "may_run", json_boolean(member->may_run));
    json_object_set_new(value, "scope", json_integer(member->belief_scope));
    json_object_set_new(value, "listener", json_boolean(member->has_listener));
    json_object_set_new(value, "reported", json_integer(member->reported_wall_ms));
    add_resources(value, member);
    if (member->maintenance[0] != '\0') {
        json_object_set_new(
            value, "maintenance",
            json_pack(
                "{s:o, s:I, s:I}", "why", text_json(member->maintenance), "since",
                (json_int_t)member->maintenance_since_ms, "until",
                (json_int_t)member->maintenance_until_ms));
    }
    if (member->request.id != 0) {
        json_object_set_new(
            value, "request",
            json_pack(
                "{s:I, s:o}", "id", (json_int_t)member->request.id, "target",
                text_json(member->request.target)));
    }
    if (member->reply.id != 0) {
        json_object_set_new(
            value, "reply",
            json_pack(
                "{s:I, s:o}", "id", (json_int_t)member->reply.id, "refusal",
                text_json(member->reply.refusal)));
    }
    return value;
}

static bool to_probe(json_t *value, struct group_member_probe *probe, char *why, size_t size)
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
    status_is = value_of_name(name_of_outcome, status);
    last_is = value_of_name(name_of_outcome, last);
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

static bool to_probes(json_t *probes, struct group_member *member, char *why, size_t size)
{
    json_t *probe;
    size_t i;

    if (json_array_size(probes) > GROUP_PROBES_MAX) {
        snprintf(why, size, "more than %d probes", GROUP_PROBES_MAX);
        return false;
    }
    json_array_foreach(probes, i, probe)
    {
        if (!to_probe(probe, &member->probe[i], why, size)) {
            return false;
        }
    }
    member->n_probes = (int)json_array_size(probes);
    return true;
}

static bool to_resources(json_t *value, struct group_member *member, char *why, size_t size)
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
        int state = value_of_name(name_of_resource_state, word);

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

/* The words of a member's value, still in it. */
struct member_words {
    const char *state, *state_why, *running, *status_why, *healthy, *health_why, *blocked, *policy;
};

static bool to_member(
    const struct member_words *words, struct group_member *member, char *why, size_t size)
{
    struct baton_error error;
    int running = value_of_name(name_of_answer, words->running);
    int healthy = value_of_name(name_of_answer, words->healthy);

    if (running < 0 || healthy < 0) {
        snprintf(
            why, size, "\"%.32s\" is not an answer", running < 0 ? words->running : words->healthy);
        return false;
    }
    if (strcmp(words->state, fsm_state_name(FSM_UNKNOWN)) == 0) {
        member->state = FSM_UNKNOWN; /* the way in, and no state of the machine */
    } else if (fsm_state_parse(words->state, &member->state, &error) != BATON_OK) {
        snprintf(why, size, "%.150s", error.text);
        return false;
    }
    member->blocked = value_of_name(name_of_hold, words->blocked);
    if (member->blocked < 0) {
        snprintf(why, size, "\"%.32s\" is not a hold", words->blocked);
        return false;
    }
    member->running = (enum group_answer)running;
    member->healthy = (enum group_answer)healthy;
    member->policy = strtoull(words->policy, NULL, 16);
    COPY(member->state_why, words->state_why);
    COPY(member->status_why, words->status_why);
    COPY(member->health_why, words->health_why);
    return true;
}

/* A member that is not in maintenance has no such key. */
static void to_maintenance(json_t *value, struct group_member *member)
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

static void to_prepare(json_t *value, struct group_member *member)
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

static bool value_to_member(
    const char *text, size_t len, struct group_member *member, char *why, size_t size)
{
    json_t *value = value_load(text, len, why, size), *probes;
    struct member_words words;
    json_error_t error;
    int rests;
    bool good = false;

    if (value == NULL) {
        return false;
    }
    memset(member, 0, sizeof *member);
    if (json_unpack_ex(
            value, &error, 0, "{s:s, s:s, s:s, s:s, s:s, s:s, s:b, s:s, s:s, s:o}", "state",
            &words.state, "state_why", &words.state_why, "running", &words.running, "status_why",
            &words.status_why, "healthy", &words.healthy, "health_why", &words.health_why, "rests",
            &rests, "blocked", &words.blocked, "policy", &words.policy, "probes", &probes) != 0) {
        snprintf(why, size, "%.100s", error.text);
    } else {
        member->may_run = json_is_true(json_object_get(value, "may_run"));
        member->has_listener = json_is_true(json_object_get(value, "listener"));
        member->rests = rests != 0;
        member->reported_wall_ms = json_integer_value(json_object_get(value, "reported"));
        member->belief_scope = (uint32_t)json_integer_value(json_object_get(value, "scope"));
        to_maintenance(value, member);
        to_prepare(value, member);
        good = to_member(&words, member, why, size) && to_probes(probes, member, why, size) &&
               to_resources(value, member, why, size);
    }
    json_decref(value);
    return good;
}

/* ---- Pause, forwarded command, answer -------------------------------------------------------- */

static json_t *value_of_pause(const struct kv_pause *pause)
{
    return json_pack(
        "{s:i, s:b, s:o}", "version", ETCD_VERSION, "paused", (int)pause->paused, "why",
        text_json(pause->why));
}

static bool value_to_pause(
    const char *text, size_t len, struct kv_pause *pause, char *why, size_t size)
{
    json_t *value = value_load(text, len, why, size);
    json_error_t error;
    const char *reason;
    int is;
    bool good = false;

    if (value == NULL) {
        return false;
    }
    if (json_unpack_ex(value, &error, 0, "{s:b, s:s}", "paused", &is, "why", &reason) != 0) {
        snprintf(why, size, "%.100s", error.text);
    } else {
        pause->paused = is != 0;
        COPY(pause->why, reason);
        good = true;
    }
    json_decref(value);
    return good;
}

static json_t *value_of_forwarded(const struct kv_command *wanted)
{
    const struct forwarded_command *forwarded = &wanted->command;
    char text[24];

    snprintf(text, sizeof text, "%016" PRIx64, wanted->nonce);
    return json_pack(
        "{s:i, s:s, s:o, s:b, s:o, s:o, s:s, s:I}", "version", ETCD_VERSION, "command",
        group_command_name(forwarded->command), "node",
        wanted->node[0] != '\0' ? text_json(wanted->node) : json_null(), "force",
        (int)forwarded->force, "by", text_json(forwarded->by), "reason",
        text_json(forwarded->reason), "nonce", text, "until", (json_int_t)forwarded->until_wall_ms);
}

static bool value_to_forwarded(
    const char *text, size_t len, struct kv_command *wanted, char *why, size_t size)
{
    struct forwarded_command *forwarded = &wanted->command;
    json_t *value = value_load(text, len, why, size), *node;
    const char *command, *by, *reason, *once;
    json_error_t error;
    int force, command_is;
    bool good = false;

    if (value == NULL) {
        return false;
    }
    if (json_unpack_ex(
            value, &error, 0, "{s:s, s:o, s:b, s:s, s:s, s:s}", "command", &command, "node", &node,
            "force", &force, "by", &by, "reason", &reason, "nonce", &once) != 0) {
        snprintf(why, size, "%.100s", error.text);
    } else if (
        (command_is = value_of_name(name_of_command, command)) != GROUP_CMD_FAILOVER &&
        command_is != GROUP_CMD_FAILBACK && command_is != GROUP_CMD_MAINTENANCE &&
        command_is != GROUP_CMD_MAINTAINED) {
        snprintf(why, size, "\"%.32s\" is not a command that can be forwarded", command);
    } else if (!json_is_null(node) && json_string_length(node) == 0) {
        snprintf(why, size, "it names a node that is not in the configuration");
    } else {
        forwarded->command = (enum group_command)command_is;
        forwarded->force = force != 0;
        forwarded->until_wall_ms = json_integer_value(json_object_get(value, "until"));
        COPY(forwarded->by, by);
        COPY(forwarded->reason, reason);
        COPY(wanted->node, json_is_null(node) ? "" : json_string_value(node));
        wanted->nonce = strtoull(once, NULL, 16);
        good = true;
    }
    json_decref(value);
    return good;
}

static json_t *value_of_answer(const struct lease_answer *answer)
{
    return json_pack(
        "{s:i, s:I, s:b, s:o}", "version", ETCD_VERSION, "id", (json_int_t)answer->id, "refused",
        (int)answer->refused, "text", text_json(answer->text));
}

static bool value_to_answer(
    const char *text, size_t len, struct lease_answer *answer, char *why, size_t size)
{
    json_t *value = value_load(text, len, why, size);
    json_error_t error;
    json_int_t id;
    const char *words;
    int refused;
    bool good = false;

    if (value == NULL) {
        return false;
    }
    if (json_unpack_ex(
            value, &error, 0, "{s:I, s:b, s:s}", "id", &id, "refused", &refused, "text", &words) !=
        0) {
        snprintf(why, size, "%.100s", error.text);
    } else {
        *answer = (struct lease_answer){.id = id, .refused = refused != 0};
        COPY(answer->text, words);
        good = true;
    }
    json_decref(value);
    return good;
}

/* ---- Any of them ----------------------------------------------------------------------------- */

char *value_write(const struct kv_value *value)
{
    const void *what = value->bytes;
    json_t *json = value->kind == KV_BATON     ? value_of_baton(what)
                   : value->kind == KV_MEMBER  ? value_of_member(what)
                   : value->kind == KV_PAUSE   ? value_of_pause(what)
                   : value->kind == KV_COMMAND ? value_of_forwarded(what)
                   : value->kind == KV_ANSWER  ? value_of_answer(what)
                                               : NULL;
    char *text = json != NULL ? json_dumps(json, JSON_COMPACT) : strdup(what);

    json_decref(json);
    return text;
}

/* A value of that kind if `read` takes the text into `into`. */
#define READ(kind, read, into)                                                                     \
    (read(text, len, &(into), why, sizeof why)                                                     \
         ? kv_value_new(kind, &(into), sizeof(into))                                               \
         : kv_value_new(KV_UNREADABLE, why, strlen(why) + 1))

struct kv_value *value_read(const char *key, const char *text, size_t len)
{
    union {
        struct kv_baton baton;
        struct group_member member;
        struct kv_pause pause;
        struct kv_command command;
        struct lease_answer answer;
    } as;
    char why[GROUP_TEXT_MAX] = "";

    memset(&as, 0, sizeof as);
    return strcmp(key, "baton") == 0          ? READ(KV_BATON, value_to_baton, as.baton)
           : kv_below(key, "member/") != NULL ? READ(KV_MEMBER, value_to_member, as.member)
           : strcmp(key, "pause") == 0        ? READ(KV_PAUSE, value_to_pause, as.pause)
           : strcmp(key, "wish") == 0         ? READ(KV_COMMAND, value_to_forwarded, as.command)
           : strcmp(key, "answer") == 0       ? READ(KV_ANSWER, value_to_answer, as.answer)
                                              : kv_text(text);
}
